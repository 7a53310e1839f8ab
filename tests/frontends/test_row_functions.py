"""The branches of a row function are merged where they meet again, and give the values that Python gives."""

import numpy as np
import pandas as pd
import pytest

from tests.frontends.following import Followed
from zkp_nb.formats.plan.expressions import Unsupported, distinct_nodes

NAMES = [f"c{number}" for number in range(9)]


def generated(rows=40):
    draw = np.random.default_rng(3)
    frame = pd.DataFrame({name: draw.integers(0, 4, rows) for name in NAMES})
    frame["x"] = draw.choice([0.5, 2.25, -1.0, np.nan], rows)
    frame["s"] = draw.choice(["7", "n/a", " 3", "é", ""], rows)
    return frame


FUNCTIONS = {
    "nested tests": """
        total = 0
        for name in NAMES:
            if row[name] > 1:
                total += 2 if row.x > 0 else 1
            elif row[name] == 1 and not row.s:
                total -= row.c0
        return total""",
    "early exits": """
        total = 0
        for name in NAMES:
            if row[name] == 0:
                continue
            if row[name] == 3 and row.s == "é":
                return -1
            if total > 9:
                break
            total += row[name]
        return total""",
    "helper with floats on a boundary": """
        def points(value):
            for least, score in [(3, 1), (2, 0.5)]:
                if value >= least:
                    return score
            return 0
        score = 0
        for name in NAMES[:7]:
            score += points(row[name]) * 0.1
        return "high" if score > 0.3 else "low" if score < 0.3 else "equal" """,
    "filtered sum": "return sum(1 for name in NAMES if row[name] == 2) + len([n for n in NAMES if row[n] > row.x])",
    "expressions": "return sum(1 if row[name] > 1 or pd.isna(row.x) else 0 for name in NAMES)",
    "appended flags": """
        flags = []
        for name in NAMES[:8]:
            if row[name] == 3:
                flags.append(name)
        return ", ".join(flags) if flags else None""",
    "dictionary": """
        counts = {"low": 0, "high": 0}
        for name in NAMES:
            if row[name] < 2:
                counts["low"] += 1
            else:
                counts["high"] += row[name]
        return pd.Series(counts)""",
    "cells": """
        for name in NAMES:
            if row[name] == 0:
                row[name] = 50
        return row""",
    "try": """
        total = 0
        for name in NAMES[:8]:
            try:
                total += float(row.s)
            except ValueError:
                total += row[name]
        return total""",
}


def followed(body, use="t.apply(f, axis=1)", names=NAMES):
    return Followed(f"NAMES = {names}\ndef f(row): {body}\n{use}", {"t": generated()})


@pytest.mark.slow("workflows", one_in=5)
@pytest.mark.parametrize("name", FUNCTIONS)
def test_a_function_with_many_combinations_is_exact(name):
    assert followed(FUNCTIONS[name]).fit(partial=True).unproven == {}


@pytest.mark.parametrize("change", ["points.append(total)", "t.loc[label, 'c0'] = total"])
def test_a_loop_over_rows_is_merged_too(change):
    code = f"""
points = []
for label, row in t.iterrows():
    total = 0
    for name in {NAMES}:
        if row[name] > 1:
            total += 1
    {change}
t.assign(points=points or 0)""".replace("points or 0", "points" if "append" in change else "0")
    assert Followed(code, {"t": generated()}).fit(partial=True).unproven == {}


def test_polars_shares_the_merging():
    code = """
import polars as pl
def f(value):
    total = 0
    for limit in range(9):
        if value * 3 > limit:
            total += limit
    return total
t.select(pl.col("c0").map_elements(f, return_dtype=pl.Int64))"""
    polars = pytest.importorskip("polars")
    reading = Followed(code, {"t": polars.from_pandas(generated())})
    assert not reading.readings[0].computed
    assert reading.fit().unproven == {}


def test_the_plan_grows_with_the_tests():
    def size(count):
        result = followed(FUNCTIONS["nested tests"], names=NAMES[:count]).readings[0].result
        return len([*distinct_nodes([result.plan, *result.columns])])

    assert size(8) < 2.5 * size(4)


def test_a_value_that_must_be_constant_keeps_its_paths():
    body = """
        digits = 0
        for name in NAMES[:5]:
            if row[name] > 1:
                digits += 1
        return "abcdef"[:digits] + str(len(range(digits)))"""
    assert followed(body).fit().unproven == {}


@pytest.mark.slow("workflows")
def test_the_limit_names_the_branches():
    body = """
        seen = set()
        for name in NAMES:
            if row[name] > 1:
                seen.add(name)
        row["c0"] = len(seen)
        return row"""
    with pytest.raises(Unsupported, match="128 branches that cannot be merged"):
        followed(body).fit(partial=True)
