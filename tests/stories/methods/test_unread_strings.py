"""A string function is dropped only where no result can tell."""

import pandas as pd
import pytest

from tests.circuits.statements.plans.building import (
    K,
    M,
    S,
    T,
    X,
    grouped,
    measure,
    number,
    select,
    string,
    where,
)
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import call, distinct_nodes
from zkp_nb.proving.evaluation.plans import bind_frames, evaluate_plan
from zkp_nb.proving.planner.null_tests import without_unread_strings

TRIMMED = call("trim", S, string(" "))
CLEAN = select(T, K, x=call("upper", TRIMMED))


def count(rows, value, **options):
    return select(grouped(rows, [], measure("count", value, **options)), M)


@pytest.mark.parametrize(
    ("plan", "expected", "is_dropped"),
    [
        (count(T, TRIMMED), 3, True),
        (count(CLEAN, X), 3, True),
        (count(where(CLEAN, "is_null", X), K), 1, True),
        (count(op.Union(inputs=(CLEAN, select(CLEAN, K, y=X))), X), 6, True),
        (count(CLEAN, X, distinct=True), 2, False),
        (count(grouped(CLEAN, [X]), X), 2, False),
        (count(where(CLEAN, "!=", X, string("")), X), 2, False),
        (count(CLEAN, call("split_part", X, string(" "), number(2))), 0, False),
    ],
)
def test_the_result_stays_the_same(plan, expected, is_dropped):
    tables = bind_frames({"t": pd.DataFrame({"k": [1, 2, 3, 4], "s": ["a", " a", " ", None]})})
    simplified = without_unread_strings(plan, {"t": ["k", "s"]})
    assert (TRIMMED not in distinct_nodes([simplified])) == is_dropped
    assert evaluate_plan(simplified, tables).cells == [(expected,)]
