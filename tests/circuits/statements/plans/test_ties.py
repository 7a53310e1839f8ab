"""Ties: which ones the plan alone excludes, what version 2 proves of the others, and forgeries of that."""

from __future__ import annotations

from dataclasses import replace
from itertools import product

import numpy as np
import pandas as pd
import pytest

from tests.circuits.statements.frames import committed
from tests.circuits.statements.plans.building import (
    J,
    K,
    M,
    P,
    Y,
    by,
    measure,
    number,
    ordered,
    select,
    window,
)
from tests.circuits.statements.plans.checking import holds, run
from tests.circuits.statements.plans.float_forgeries_helpers import Liar
from zkp_nb.circuits.freedom import Cause
from zkp_nb.circuits.plans.lowering import Lowering
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.sentences import sentence_with_notes
from zkp_nb.errors import StatementError
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import call
from zkp_nb.formats.plan.ties import tie_sensitive_operators
from zkp_nb.frontends.sql import plan_of
from zkp_nb.proving.bound_table import records_of, uncommitted
from zkp_nb.proving.statements.plans.statement import evaluated, state_plan

T = pd.DataFrame(
    {
        "id": [1, 2, 3, 4, 5],
        "k": [1, 2, 2, 3, 3],
        "v": [10, 20, 20, 40, 50],
        "x": np.array([1, 2, 2, 4, 5]) / 7,
        "g": [0, 0, 0, 1, 1],
    }
)
SCHEMAS = {"t": [*T.columns]}


def planned(query):
    return plan_of(query, SCHEMAS, {"t": dict.fromkeys(T.columns, "int") | {"x": "float64"}})


def stated(query, result=None):
    table = committed(T, "t")
    output = committed(run(query, {"t": T}) if result is None else pd.DataFrame(result), "result")
    circuit, _ = evaluated(planned(query), {"t": table}, output)
    assert all(holds(circuit, constraint) for constraint in circuit.constraints)
    witnesses = []

    def commit(witness, name):
        witnesses.append(uncommitted(witness, name, table))
        return witnesses[-1]

    statement = state_plan(planned(query), {"t": table}, replace(output, commit=commit))
    records = records_of(table, output, *witnesses)
    assert statement.circuit(Builder(records)).constraints == circuit.constraints
    return statement, records


def causes(query, result=None):
    statement, records = stated(query, result)
    return {freedom.cause for freedom in statement.freedoms(records, {})}


@pytest.mark.parametrize(
    ("query", "is_open"),
    [
        ("SELECT id FROM t ORDER BY k LIMIT 2", True),
        ("SELECT k FROM t ORDER BY k LIMIT 2", False),
        ("SELECT id FROM t ORDER BY k LIMIT 1", True),
        ("SELECT id FROM (SELECT id, k FROM t GROUP BY id, k) ORDER BY k, id LIMIT 2", False),
        ("SELECT g, sum(v) AS s FROM t GROUP BY g ORDER BY s, g LIMIT 1", False),
        ("SELECT id, rank() OVER (ORDER BY k) AS n FROM t", False),
        ("SELECT id, row_number() OVER (ORDER BY k) AS n FROM t", True),
        ("SELECT id FROM (SELECT id, row_number() OVER (ORDER BY k) AS n FROM t)", False),
        ("SELECT id FROM t QUALIFY row_number() OVER (PARTITION BY g ORDER BY k) = 1", True),
        (
            "SELECT id, sum(v) OVER (PARTITION BY g ORDER BY k) AS s, max(v) OVER (ORDER BY k) AS m FROM t",
            False,
        ),
        ("SELECT id, sum(v) OVER (ORDER BY k ROWS UNBOUNDED PRECEDING) AS s FROM t", True),
        ("SELECT id, last_value(v) OVER (ORDER BY k) AS s FROM t", True),
        ("SELECT any_value(v) AS v FROM t", True),
        ("SELECT g, any_value(g + 1) AS h FROM t GROUP BY g", False),
    ],
)
def test_what_the_plan_alone_tells(query, is_open):
    assert bool(tie_sensitive_operators(planned(query), SCHEMAS)) == is_open


@pytest.mark.parametrize(
    ("query", "cause"),
    [
        ("SELECT id FROM t ORDER BY k LIMIT 3", None),
        ("SELECT id FROM t ORDER BY k LIMIT 2", Cause.TIES),
        ("SELECT k, v FROM t ORDER BY k LIMIT 2", None),
        ("SELECT k, v FROM t ORDER BY k LIMIT 4", Cause.TIES),
        ("SELECT id FROM t ORDER BY k LIMIT 2 OFFSET 1", None),
        ("SELECT id FROM t ORDER BY k LIMIT 1 OFFSET 2", Cause.TIES),
        ("SELECT id FROM t ORDER BY g LIMIT 9", None),
        ("SELECT id, row_number() OVER (ORDER BY id) AS n FROM t", None),
        ("SELECT id, row_number() OVER (ORDER BY k) AS n FROM t", Cause.TIES),
        ("SELECT v, row_number() OVER (ORDER BY v) AS n FROM t", None),
        ("SELECT v, lag(id) OVER (ORDER BY v) AS n FROM t", Cause.TIES),
        (
            "SELECT v, row_number() OVER (ORDER BY v) AS n, row_number() OVER (ORDER BY -v) AS m FROM t",
            Cause.TIES,
        ),
        ("SELECT arg_min(id, k) AS id FROM t", None),
        ("SELECT arg_max(id, k) AS id FROM t", Cause.TIES),
        ("SELECT arg_max(v, k) AS v FROM t WHERE g = 0", None),
        ("SELECT k, any_value(g) AS g FROM t GROUP BY k", None),
        ("SELECT id FROM t ORDER BY ln(x) LIMIT 3", None),
        ("SELECT id FROM (SELECT DISTINCT id, x FROM t) ORDER BY ln(x), x, id LIMIT 2", Cause.MARGIN),
        ("SELECT arg_max(id, ln(x)) AS id FROM t", None),
        ("SELECT id, rank() OVER (ORDER BY ln(x)) AS n FROM t WHERE id != 2", None),
        ("SELECT id, rank() OVER (ORDER BY ln(x)) AS n FROM t", Cause.MARGIN),
    ],
)
def test_what_the_data_tell(query, cause):
    assert causes(query) == ({cause} if cause else set())


@pytest.mark.parametrize(
    ("keys", "is_total"), [("v, id", True), ("k", False), ("ln(x)", False), ("ln(x) + id", True)]
)
def test_the_order_of_the_output_is_total_only_without_ties(keys, is_total):
    statement, records = stated(f"SELECT id FROM t ORDER BY {keys}")
    assert (statement.order_dependence(records)[1] is not None, [*statement.freedoms(records, {})]) == (
        is_total,
        [],
    )


@pytest.mark.parametrize(
    ("query", "words"),
    [
        ("SELECT id FROM t ORDER BY id LIMIT 4", "is exactly the result of"),
        ("SELECT id FROM t ORDER BY k LIMIT 4", "is a possible result of"),
        ("SELECT id, ln(x) AS r FROM t ORDER BY k LIMIT 4", "is a possible result (r to within"),
    ],
)
def test_the_sentence_says_when_ties_decide_the_result(query, words):
    assert words in sentence_with_notes(*stated(query))


def test_a_statement_cannot_overstate_what_it_proves_of_ties():
    statement, records = stated("SELECT id FROM t ORDER BY k LIMIT 4")
    for change in ({"ties": (0,)}, {"total_order": True}, {"version": 1, "ties": (0,), "choices": ()}):
        with pytest.raises(StatementError, match="do not fit its plan"):
            statement.model_copy(update=change).circuit(Builder(records))


@pytest.mark.slow("circuits", one_in=6)
@pytest.mark.parametrize(
    "query",
    [
        "SELECT id FROM t ORDER BY k LIMIT 2",
        "SELECT id FROM t ORDER BY k LIMIT 1 OFFSET 2",
        "SELECT id, row_number() OVER (ORDER BY k) AS n FROM t",
        "SELECT v, lag(id) OVER (ORDER BY v) AS n FROM t",
        "SELECT arg_max(id, k) AS id FROM t",
        "SELECT id FROM t ORDER BY k",
    ],
)
def test_ties_that_matter_cannot_be_denied(query):
    table, output = committed(T, "t"), committed(run(query, {"t": T}), "result")
    honest, _ = evaluated(planned(query), {"t": table}, output)
    denied = 0
    for choices in product(range(3), repeat=len(honest.choices)):
        liar = Liar([table, output], choices, honest=honest)
        source = Builder(records_of(table, output)).table(table.dataset_id)
        try:
            Lowering(liar, planned(query), {"t": source}, output.source).run()
        except StatementError:
            continue
        if {*liar.settled_ties} > {*honest.settled_ties} or liar.has_total_order > honest.has_total_order:
            denied += 1
            assert liar.is_caught(), choices
    assert denied


def test_first_values_of_one_order_come_from_one_row():
    query = "SELECT arg_max(id, k) AS id, arg_max(v, k) AS v FROM t"
    for row in ((4, 40), (5, 50)):
        assert causes(query, {"id": [row[0]], "v": [row[1]]}) == {Cause.TIES}
    mixed = committed(pd.DataFrame({"id": [4], "v": [50]}), "result")
    evaluated(planned(query), {"t": committed(T, "t")}, mixed, 1)
    with pytest.raises(StatementError):
        evaluated(planned(query), {"t": committed(T, "t")}, mixed)


def test_two_numberings_can_tell_equal_rows_apart():
    query = "SELECT v, row_number() OVER (ORDER BY v) AS n, row_number() OVER (ORDER BY v DESC) AS m FROM t"
    assert tie_sensitive_operators(plan_of(query, {"t": ["v"]}, {"t": {"v": "int"}}), {"t": ["v"]})


def test_only_one_numbering_may_have_equal_rows_tied():
    counts = (
        measure("count", name="m", order=by(K), frame=(1, 0)),
        measure("count", name="y", order=by(J), frame=(0, 1)),
    )
    plan, rows = select(window(op.Scan(table="t"), (), *counts), M, Y), {"k": [0, 0, 1], "j": [0, 1, 1]}
    result = committed(pd.DataFrame({"m": [1, 2, 2], "y": [2, 2, 1]}), "result")
    assert evaluated(plan, {"t": committed(pd.DataFrame(rows), "t")}, result)[0].settled_ties == ()


@pytest.mark.parametrize(("key", "is_total"), [("k", False), ("id", True)])
def test_an_order_by_open_ties_is_open(key, is_total):
    statement, records = stated(
        f"SELECT v FROM (SELECT v, row_number() OVER (ORDER BY {key}) AS n FROM t) ORDER BY n"
    )
    assert (statement.order_dependence(records)[1] is not None) == is_total


@pytest.mark.parametrize(("added", "is_open"), [(1, False), ("inf", True), ("-inf", True)])
def test_adding_an_infinity_makes_all_keys_equal(added, is_open):
    plan = select(ordered(op.Scan(table="t", position="p"), call("+", P, number(added)), limit=1), K)
    assert bool(tie_sensitive_operators(plan, SCHEMAS)) == is_open


def test_the_guide_among_ties_adds_nothing_to_the_circuit():
    query = "SELECT arg_max(v, k) AS v, arg_max(sqrt(x), k) AS r, sum(x) AS s FROM t"
    assert causes(query) == {Cause.TIES}
