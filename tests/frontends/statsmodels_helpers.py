"""What test_statsmodels.py shares with other tests."""

import numpy as np
import pandas as pd


def survey(rows=60):
    rng = np.random.default_rng(1)
    x = rng.normal(size=rows)
    return pd.DataFrame({
        "x": x, "z": rng.lognormal(10, 0.6, rows).round(2), "g": rng.choice([*"abc"], rows),
        "school": rng.integers(0, 7, rows), "flag": rng.random(rows) < 0.5,
        "y": (x + rng.normal(size=rows)).round(3), "passed": (x > rng.normal(size=rows)).astype(int),
        "visits": rng.poisson(np.exp(x / 2)), "gaps": np.where(rng.random(rows) < 0.2, np.nan, rng.random(rows)),
    })  # fmt: skip
