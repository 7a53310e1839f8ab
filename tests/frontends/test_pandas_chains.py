"""Random chains of pandas operations over random tables fit exactly, and no longer once a cell is changed."""

from __future__ import annotations

import random

import numpy as np
import pandas as pd
import pytest

from tests.frontends.following import Followed
from zkp_nb.errors import StatementError

CHAINS = 40
STEPS = [
    "t[t.{number} > {small}]",
    "t[(t.{any} != t.{any}.iloc[0]) | t.{other}.isna()]",
    "t[~(t.{number} <= t.{number}.mean())]",
    "t.dropna(subset=['{any}'])",
    "t.drop_duplicates('{any}', keep='last')",
    "t.sort_values(['{any}', '{other}'], ascending=[False, True])",
    "t.sort_values('{number}', kind='stable', na_position='first').head(7)",
    "t.iloc[1:].reset_index(drop=True)",
    "t.assign({new}=t.{number} * {small} - t.{second})",
    "t.assign({new}=t.{number}.fillna(t.{second}.max()).clip(upper={small}))",
    "t.assign({new}=np.where(t.{any}.isna(), t.{second}, t.{number}.abs()))",
    "t.assign({new}=t.{number}.apply(lambda v: 1 if v > {small} else 2 if v < 0 else 3))",
    "t.assign({new}=t.groupby('{any}').{number}.transform('sum'))",
    "t.assign({new}=t.groupby('{any}').{number}.cumsum())",
    "t.assign({new}=t.{number}.shift({small}))",
    "t.assign({new}=t.{number}.rank(method='min'))",
    "t.groupby('{any}', as_index=False, dropna=False).agg({new}=('{number}', 'sum'), {new}n=('{other}', 'count'))",
    "t.groupby('{any}', sort=False).{number}.agg({new}='max', {new}n='size').reset_index()",
    "t.merge(u.add_suffix('{new}'), how='{how}', left_on='{number}', right_on='i{new}')",
    "pd.concat([t, t[t.{number} < {small}]], ignore_index=True)",
    "t.melt('{any}', ['{number}'], var_name='{new}n', value_name='{new}')",
]


def random_table(rng, rows):
    def some_null(values):
        return pd.Series(values).mask(rng.random(rows) < 0.2)

    return pd.DataFrame(
        {
            "i": rng.integers(-3, 4, rows),
            "j": some_null(rng.integers(0, 4, rows)),
            "x": some_null(rng.integers(-20, 20, rows) / 4),
            "s": some_null(rng.choice(["ash", "elm", "oak"], rows)),
            "f": rng.random(rows) < 0.5,
            "d": some_null(pd.Timestamp("2020-02-27") + pd.to_timedelta(rng.integers(0, 4, rows), "D")),
        }
    )


def random_chain(seed):
    """Code, and the frames that it reads. A step is drawn again if pandas refuses it or too few rows are left."""
    choose, rng = random.Random(seed), np.random.default_rng(seed)
    frames = {"t": random_table(rng, 12), "u": random_table(rng, 4)[["i", "s"]]}
    lines, t, depth = [], frames["t"], 1 + seed % 5
    while len(lines) < depth:
        numbers = [*t.select_dtypes("number")]
        step = choose.choice(STEPS).format(
            number=choose.choice(numbers),
            second=choose.choice(numbers),
            any=choose.choice([*t]),
            other=choose.choice([*t]),
            small=choose.randint(-2, 3),
            how=choose.choice(["inner", "left", "right", "outer"]),
            new=f"c{len(lines)}",
        )
        try:
            found = eval(step, {"pd": pd, "np": np, "t": t, "u": frames["u"]})  # noqa: S307
        except ValueError, TypeError, KeyError:
            continue
        if 2 <= len(found) <= 40 and len(found.select_dtypes("number").dropna(axis=1, how="all").columns):
            lines, t = [*lines, f"t = {step}"], found
    return "\n".join(lines), frames


@pytest.mark.slow("workflows", one_in=8)
@pytest.mark.parametrize("seed", range(CHAINS))
def test_a_random_chain_fits_and_a_changed_cell_does_not(seed):
    followed = Followed(*random_chain(seed))
    assert followed.fit().unproven == {}
    changed, choose = followed.real.copy(), random.Random(seed)
    label, row = choose.choice([*changed.select_dtypes("number")]), choose.randrange(len(changed))
    cell = changed[label].iloc[row]
    changed.iloc[row, changed.columns.get_loc(label)] = 1 if pd.isna(cell) else cell + 1
    with pytest.raises(StatementError):
        followed.fit(changed)
