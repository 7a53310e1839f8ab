"""The guards on overlapping figures, against linear algebra on tiny tables."""

from itertools import combinations

import numpy as np
import pandas as pd
import pytest

from zkp_nb.formats.methods.document import Method, MethodSource
from zkp_nb.formats.methods.template import Template
from zkp_nb.formats.output_rules.rule import OutputRule, OutputRuleError
from zkp_nb.frontends.sql import plan_of
from zkp_nb.proving.evaluation.plans import bind_frames
from zkp_nb.stories.methods.assembly.output_rules import check_together

THRESHOLD = 2
KEYS = ["", "a", "b", "c", "ab", "ac"]
FILTERS = ["id >= 0"] * 6 + ["id > 0", "id > 3", "a == 1", "b != 2"]
COPIES = "(SELECT DISTINCT x, top, CASE WHEN id > 0 THEN x END y FROM t)"


def is_accepted(frame, queries, rule=f"threshold={THRESHOLD}"):
    outputs = {
        f"q{place}": Template(plan=plan_of(query, {"t": [*frame]})) for place, query in enumerate(queries)
    }
    source = MethodSource(columns=dict.fromkeys(frame, "number"))
    method = Method(name="m", sources={"t": source}, outputs=outputs, rule=OutputRule.read(rule))
    try:
        check_together(method, bind_frames({"t": frame}))
    except OutputRuleError as error:
        if "could" not in str(error):
            raise
        return False
    return True


def query_of(keys, where="true", figure="count(*)"):
    size = "count(*)" if figure == "count(*)" else "count(CASE WHEN x != 0 THEN 1 END)"
    columns = ", ".join([*keys, f"CASE WHEN {size} > {THRESHOLD} THEN {figure} END AS v"])
    return f"SELECT {columns} FROM t WHERE {where}" + (f" GROUP BY {', '.join(keys)}" if keys else "")


def has_small_difference(frame, tables):
    """Whether a combination of published cells weights only a few rows: leaving those out lowers the rank."""
    cells = [
        frame.index.isin(group.index)
        for keys, where in tables
        for _, group in frame.query(where).assign(one=1).groupby(["one", *keys])
        if len(group) > THRESHOLD
    ]
    matrix = np.array([*cells, np.zeros(len(frame))])
    reduced = [np.delete(matrix, rows, axis=1) for rows in combinations(range(len(frame)), THRESHOLD)]
    return np.linalg.matrix_rank(reduced).min() < np.linalg.matrix_rank(matrix)


def compare(seed):
    """Whether a random release is accepted, and whether it is safe."""
    rng = np.random.default_rng(seed)
    size = rng.integers(12, 40)
    shares = {"a": [0.5, 0.5], "b": [0.5, 0.38, 0.12], "c": [0.7, 0.3], "x": [0.1, 0.3, 0.6]}
    frame = pd.DataFrame({name: rng.choice(len(p), size, p=p) for name, p in shares.items()}).assign(
        id=range(size)
    )
    tables = [(str(rng.choice(KEYS)), str(rng.choice(FILTERS))) for _ in range(rng.integers(2, 4))]
    figures = ["count(*)"] if seed % 2 else ["sum(x)", "avg(x)", "sum(x * 3)"]
    queries = [query_of(keys, where, rng.choice(figures)) for keys, where in tables]
    return is_accepted(frame, queries), not has_small_difference(
        frame if seed % 2 else frame[frame.x != 0], tables
    )


def test_no_accepted_release_has_a_small_difference():
    outcomes = [*map(compare, range(20))]
    assert (True, False) not in outcomes
    assert {(True, True), (False, False)} <= {*outcomes}


@pytest.mark.parametrize(
    ("sizes", "is_safe"), [((9, 1, 9, 9), True), ((9, 1, 1, 9), False), ((9, 0, 0, 9), True)]
)
def test_two_margins_may_share_a_small_cell_that_does_not_follow(sizes, is_safe):
    frame = pd.DataFrame({"a": np.repeat([0, 0, 1, 1], sizes), "b": np.repeat([0, 1, 0, 1], sizes)})
    assert is_accepted(frame, [query_of("a"), query_of("b")]) == is_safe


@pytest.mark.parametrize(
    ("first", "second", "is_safe"),
    [
        ("sum(x) FROM t", "avg(x) FROM t WHERE id > 9", True),
        ("sum(x) FROM t", "sum(x + id) FROM t", True),
        ("sum(x) FROM t", "sum(x + rare) FROM t", False),
        ("sum(x) FROM t", "sum(x * common) FROM t", False),
        ("sum(x) FROM t", "sum(abs(x)) FROM t", False),
        ("sum(x) FROM t", "sum(CASE WHEN id = 4 THEN 0 ELSE -x END) FROM t", False),
        ("sum(x) FROM t", "sum(x) FROM (FROM t ORDER BY x LIMIT 19)", False),
        (f"sum(x) FROM {COPIES}", f"sum(y) FROM {COPIES}", False),
        (f"sum(x) FROM {COPIES}", f"sum(top) FROM {COPIES}", True),
        ("sum(id), avg(id) FROM t", "count(*) FROM t WHERE x > 50", False),
        ("sum(top) FROM t", "sum(top) FROM t WHERE id > 3", False),
        ("count(*) FROM t", "avg(common) FROM t", False),
        ("count(*) FROM t", "avg(id) FROM t", True),
        ("count(*) > 19, count(*) > 20 FROM t", "count(*) FROM t WHERE id > 0", False),
        ("count(DISTINCT x) FROM t", "count(DISTINCT x) FROM t WHERE id > 9", False),
    ],
)
def test_other_spellings_of_a_difference(first, second, is_safe):
    frame = pd.DataFrame(
        {"id": range(20), "x": range(50, 70), "rare": [7] + [0] * 19, "common": [0] + [1] * 19}
    )
    frame["top"] = [900, 900, 1, 1] + [500] * 16
    assert is_accepted(frame, [f"SELECT {first}", f"SELECT {second}"], "threshold=2,dominance=90") == is_safe
