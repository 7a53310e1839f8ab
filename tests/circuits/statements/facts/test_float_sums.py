"""Sums of floats without a copy: against exact arithmetic, and against a prover that lies."""

from __future__ import annotations

from decimal import Decimal
from fractions import Fraction

import numpy as np
import pandas as pd
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

import zkp_nb as zkp
from zkp_nb.circuits.statement import parse
from zkp_nb.circuits.type_safety import unproven_types
from zkp_nb.errors import StatementError
from zkp_nb.formats.cells.encoding import float_codes
from zkp_nb.proving import claims
from zkp_nb.proving.row_local import is_row_local
from zkp_nb.proving.statements.facts.float_sums import rounded_sum
from zkp_nb.proving.statements.plans import fixed_point
from zkp_nb.table import Column, ColumnType
from zkp_nb.views.summary import summary_of

from ..forging import claimed, forged
from ..frames import Case, committed
from ..model import R

VALUES = [1 / 3, -22 / 7, 0.0, np.nan, 1e-9 / 3, 2.0, -0.5]
FRAME = pd.DataFrame({"x": VALUES, "n": range(7), "y": np.sqrt(np.arange(7) * 1e6)})


@pytest.fixture(autouse=True)
def every_table_is_large(monkeypatch):
    monkeypatch.setattr(fixed_point, "DIRECT_ROWS", 1)


@pytest.fixture
def table():
    return committed(FRAME, "t")


@pytest.fixture
def case(table):
    return Case(claims.mean("x"), table)


def exact_sum(values):
    return sum(Fraction(value) for value in values if not np.isnan(value))


def with_result(case, **changes):
    return {"columns": (case.statement.columns[0].model_copy(update=changes),)}


def test_a_mean_takes_one_proof_and_no_type_proof(case):
    assert case.holds()
    assert (len(case.programs), case.statement.format_version) == (1, 5)
    assert not unproven_types(case.statement, case.records)
    assert not is_row_local(case.statement)
    assert case.sentence.endswith(
        "(sum -1.30952380919 over 6 values). The sum of x is rounded, and proven to within 0.0000000000051."
    )


def test_exact_columns_stand_beside_floats(table):
    case = Case(claims.sum("y", "n", "x"), table)
    assert case.holds()
    assert (case.statement.floats, case.statement.rounding) == (("y", "x"), Decimal("1e-8"))
    assert {use.column for use in unproven_types(case.statement, case.records)} == {"n"}
    y, n, x = case.statement.columns
    assert claimed(case, columns=(y, n.model_copy(update={"sum": "22"}), x))


@settings(max_examples=40, deadline=None)
@given(
    st.lists(st.floats(1e-17, 1) | st.floats(-1, -1e-17) | st.just(0.0), min_size=1, max_size=9),
    st.integers(0, 38),
)
def test_the_sum_is_the_nearest_of_its_unit(values, scale):
    floats = np.array(values) * 10.0 ** (12 - scale) * 0.999 + 0.0
    column = Column.of("x", ColumnType("float64"), [float_codes(floats)], None)
    assert abs(rounded_sum(column, scale) - exact_sum(floats) * 10**scale) < 0.5 + 1e-9


@pytest.mark.parametrize("step", [1, -1])
def test_a_neighbouring_sum_is_refused_with_any_remainder(case, step):
    wrong = Decimal(case.statement.columns[0].sum) + step * Decimal("1e-11")
    assert claimed(case, **with_result(case, sum=str(wrong)))
    case.statement = case.statement.model_validate(dict(case.statement) | with_result(case, sum=str(wrong)))

    def carry(aux):
        aux["float-sum/0/remainder"][5] -= step << 16

    # The equation of the sum then holds, and only the range check does not.
    assert len(case.cheated(carry)) == 1


def test_another_count_is_refused(case):
    assert claimed(case, **with_result(case, count=7))


def test_a_sum_that_wraps_around_the_field_is_refused(case):
    total = int(case.statement.columns[0].sum.replace(".", ""))
    for wrong in (total + (R >> 96), 10**14):
        with pytest.raises(StatementError, match="does not fit"):
            claimed(case, **with_result(case, sum=f"{wrong // 10**11}.{wrong % 10**11:011}"))


@pytest.mark.parametrize("name", ["row-top", "top", "start", "slope", "place", "count", "lows", "remainder"])
def test_no_aux_column_is_free(case, name):
    def change(aux):
        aux[f"float-sum/0/{name}"][0] += 1

    assert case.cheated(change)


def test_a_row_cannot_move_to_another_segment(case):
    """Its low bits then leave their range, although the totals of the segments agree."""

    def move(aux):
        at = aux["float-sum/0/top"].index(aux["float-sum/0/row-top"][0])
        low = aux["float-sum/0/lows"][at]
        aux["float-sum/0/row-top"][0] += 1
        aux["float-sum/0/count"][at : at + 2] = 0, 1
        aux["float-sum/0/lows"][at : at + 2] = 0, low - 2**48

    assert len(case.cheated(move)) == 1


CODES = {
    "-0.0": 2**63 - 1,
    "NaN": 2**64 - 1,
    "negative NaN": 0,
    **{str(value): int(float_codes(np.array([value]))[0]) for value in (np.inf, 1e6, -1e-30)},
}


@pytest.mark.parametrize("code", CODES.values(), ids=CODES)
def test_a_code_outside_the_segments_is_refused(case, table, code):
    """In place of a 0, so that leaving it out gives the stated sum."""
    assert forged(case, (table, "x", "value", 2, np.uint64(code)))


def test_a_value_behind_a_null_is_refused(case, table):
    assert forged(case, (table, "x", "value", 3, np.uint64(1)))


def test_only_floats_among_the_columns_are_rounded(table):
    case = Case(claims.sum("n"), table)
    assert "floats" not in case.statement.document()["parameters"]
    with pytest.raises(StatementError, match="does not fit"):
        claimed(case, floats=("n",))
    with pytest.raises(StatementError, match="not among"):
        claimed(case, floats=("x",))
    document = Case(claims.sum("y"), table).statement.document()
    with pytest.raises(StatementError):
        parse(document | {"parameters": {}}).programs(case.records)


@pytest.fixture
def project(tmp_path):
    project = zkp.Project.open(tmp_path / "project")
    yield project
    project.close()


def test_a_policy_has_to_accept_the_rounding(project):
    receipt = project.prove(FRAME, [zkp.mean("x"), zkp.sum("n"), zkp.std("y")], name="t")
    assert receipt.results.one("mean", "x").value == pytest.approx(np.nanmean(VALUES), abs=1e-11)
    assert "digits of the sum of x" in str(receipt.disclosed)

    def audit(**rule):
        claim = {"tables": "t", "kind": "mean", "columns": "x", "results": {"mean": {"max": 0}}, **rule}
        return zkp.audit([receipt], {"allow": {"untrusted_setup": True}, "claims": [claim]})

    assert audit(rounding=1e-11), str(audit(rounding=1e-11))
    for refused in (audit(), audit(rounding=1e-12)):
        assert "set rounding = 1e-11" in refused.failures[0].detail


@pytest.mark.parametrize(("values", "most"), [([1 / 3, 1e-25 / 3], ""), ([1 / 3, 2 / 3], "1024")])
def test_a_wide_range_or_a_cap_on_proofs_takes_the_copy(project, monkeypatch, values, most):
    monkeypatch.setenv("ZKP_NB_MAX_PROOF_BYTES", most)
    with project.dry_run() as dry:
        assert "`t as decimals`" in dry.prove(pd.DataFrame({"x": values}), [zkp.mean("x")], name="t").sentence


@pytest.fixture
def coarse(project, monkeypatch):
    """Proves claims about floats whose sum is 0.4 with a prover that rounds to whole numbers."""
    monkeypatch.setattr(fixed_point, "scale_for", lambda column: 0)
    frame = pd.DataFrame({"x": [1 / 3, 1 / 15], "n": [1, 2]})
    return lambda *claims: project.prove(frame, claims, name="t")


def test_a_coarse_unit_is_shown_wherever_the_result_is(coarse):
    receipt = coarse(zkp.mean("x", "n"))
    verdict = zkp.verify(receipt)
    assert "The sum of x is rounded, and proven to within 0.51." in verdict.sentence
    rounded = {(it.kind, it.metric, *it.columns): it.to_json().get("rounding") for it in verdict.results}
    assert {key: unit for key, unit in rounded.items() if unit} == dict.fromkeys(
        [("mean", "mean", "x"), ("mean", "sum", "x")], "1"
    )
    assert coarse(zkp.sum("x")).results.one("sum").rounding == 1
    assert "is rounded to a multiple of 1." in str(summary_of(verdict.results, verdict.sentence).body)


def test_a_policy_refuses_a_coarse_unit_inside_a_conjunction(coarse):
    receipt = coarse(zkp.sum("n"), zkp.sum("x"))
    for rule in ({}, {"rounding": 0.1}):
        claim = {"tables": "t", "columns": "x", "results": {"sum": {"max": 0}}, **rule}
        audit = zkp.audit([receipt], {"allow": {"untrusted_setup": True}, "claims": [claim]})
        assert "set rounding = 1e+0" in audit.failures[0].detail
