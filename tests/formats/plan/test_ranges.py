"""A subplan that only lists numbers is one step of a method, and nothing else passes for one."""

import pandas as pd
import pytest

from tests.circuits.statements.plans import building as b
from tests.circuits.statements.plans.building import X, Y, number, select
from tests.circuits.statements.plans.checking import check
from zkp_nb.formats.methods.steps import step_numbers, step_sentences
from zkp_nb.formats.methods.template import Template
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import TRUE, call
from zkp_nb.formats.plan.ranges import find_ranges
from zkp_nb.frontends.relations import combining
from zkp_nb.frontends.relations.deferred import Base, RowSet
from zkp_nb.frontends.relations.rows import Rows
from zkp_nb.frontends.sql import plan_of
from zkp_nb.frontends.symbolic import CONTEXT, Context
from zkp_nb.proving.planner.templates import canonical_plan

SCHEMAS, ONE_ROW = {"t": ["x"]}, b.grouped(b.T, [])


def digits(name, *values, rows=ONE_ROW):
    return op.Union(inputs=tuple(select(rows, **{name: number(value)}) for value in values))


@pytest.mark.parametrize("count", [3, 4, 53, 4096])
def test_counted_rows_are_one_step(count):
    token = CONTEXT.set(Context())
    rows = combining.counted(Rows(RowSet(Base(b.T, ("x", "p"), (b.P,)))), count)
    CONTEXT.reset(token)
    template = Template(plan=canonical_plan(select(rows.members.step.plan, n=rows.key[0]), SCHEMAS))
    listing, _ = step_sentences(template)
    assert listing.startswith(f"List the numbers from 0 to {count - 1} as number")
    assert step_numbers(template).keys() == {*op.operators_of(template.plan)}
    assert len(step_sentences(template, version=1)) > 5
    check(template.plan, {"t": pd.DataFrame({"x": [7]})}, pd.DataFrame({"n": range(count)}))


def test_a_series_of_sql_is_a_range():
    assert range(5, 100, 3) in find_ranges(plan_of("SELECT * FROM t, range(5, 100, 3)", SCHEMAS)).values()


PAIRS = b.joined(digits("x", 0, 1, 2), digits("y", 0, 3), TRUE)


@pytest.mark.parametrize(
    "plan",
    [
        select(PAIRS, X),
        select(PAIRS, x=call("+", call("+", X, Y), call("*", X, number(6)))),
        select(PAIRS, x=call("+", X, call("*", Y, number(2)))),
        select(PAIRS, x=call("checked", TRUE, call("+", X, Y))),
        select(b.joined(PAIRS.left, PAIRS.right, call("=", X, Y)), x=call("+", X, Y)),
        select(digits("x", 0, 1, 3), X),
        select(digits("x", 1, 1, 1), X),
        select(digits("x", 0, 1, 2, rows=b.T), X),
        select(digits("x", 0, 1, 2, rows=b.grouped(b.T, [X])), X),
    ],
)
def test_a_similar_plan_is_no_range(plan):
    assert plan not in find_ranges(plan)
