"""What test_fits.py shares with other tests."""

import numpy as np
import pandas as pd


def panel(towns, years, first=0):
    """Unbalanced, with ties, and with nulls in `x`."""
    rng, rows = np.random.default_rng(towns), towns * years - 2
    town, year = np.divmod(np.arange(rows), years)
    z, q = rng.integers(0, 5, (2, rows))
    x = (q / 2 + rng.normal(size=rows)).round(1)
    return pd.DataFrame({
        "town": [f"t{number + first}" for number in town], "state": town // 2 + first, "year": year + 2000 + first,
        "sex": rng.choice([*"FM"], rows), "x": np.where(np.arange(rows) % 13 == 3, np.nan, x), "z": z, "q": q,
        "w": rng.integers(1, 4, rows), "y": (x + town % 3 + rng.normal(size=rows)).round(2),
        "visits": rng.poisson(2, rows), "passed": rng.integers(0, 2, rows),
    }).sample(frac=1, random_state=0).reset_index(drop=True)  # fmt: skip
