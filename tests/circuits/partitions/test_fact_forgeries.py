"""Provers that lie about rounded floats and hidden totals, and statements that say more than their totals."""

from __future__ import annotations

from contextlib import closing

import pyarrow as pa
import pytest

import zkp_nb as zkp
from tests.circuits.partitions.conftest import in_partitions
from tests.circuits.partitions.forgeries_helpers import UNSATISFIED, check, unchecked
from zkp_nb.circuits.facts.keys import Unique
from zkp_nb.circuits.operations.formulas import constant
from zkp_nb.circuits.partitions import facts, parts
from zkp_nb.circuits.partitions.statement import Outline
from zkp_nb.circuits.plans.circuit import Circuit
from zkp_nb.circuits.plans.floats import gadgets, reals, units
from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.circuits.plans.values import of_literal
from zkp_nb.circuits.statement import parse
from zkp_nb.errors import StatementError, StatementFalse
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Column, Literal, call
from zkp_nb.proving import LocalProver
from zkp_nb.proving.claim import Claim
from zkp_nb.proving.project import Project
from zkp_nb.proving.project.partitions import facts as stating
from zkp_nb.proving.project.partitions import proofs, work
from zkp_nb.proving.runner import Site
from zkp_nb.proving.statements.plans.statement import state_plan
from zkp_nb.table import ColumnType

pytestmark = pytest.mark.slow("circuits", one_in=3)

TABLE = pa.table({"x": [1 / 3, -20 / 7, None, 0.0, 9.5, 2.25], "n": [5, 1, 3, 3, 8, None]})


@pytest.fixture(scope="module")
def held(tmp_path_factory):
    with closing(Project(tmp_path_factory.mktemp("forgeries") / "project")) as project:
        yield project, project.commit(in_partitions(TABLE, 3), "t")


@pytest.fixture
def careless(monkeypatch):
    """The prover skips its own checks, so that only the constraints are in its way."""
    for module in (gadgets, units, parts):
        monkeypatch.setattr(module, "range_check", unchecked(module.range_check))
    monkeypatch.setattr(Rows, "require_zero", unchecked(Rows.require_zero))
    results = facts.Aggregated.results

    def without_limits(aggregated, groups):
        aggregated._limits = []
        return results(aggregated, groups)

    monkeypatch.setattr(facts.Aggregated, "results", without_limits)


@pytest.mark.parametrize("error", [1, -1])
def test_a_float_is_rounded_in_one_way_only(held, careless, monkeypatch, error):
    integer = gadgets.int_witness
    monkeypatch.setattr(
        gadgets, "int_witness", lambda rows, bits, cells: integer(rows, bits, lambda: cells() + error)
    )
    with pytest.raises(StatementFalse, match=UNSATISFIED):
        held[1].prove(zkp.variance("x"))


def test_a_float_takes_the_slope_of_its_own_exponent(held, careless, monkeypatch):
    look_up = units.look_up
    monkeypatch.setattr(units, "look_up", lambda *args: look_up(*args[:-1], lambda: args[-1]() - 1))
    with pytest.raises(StatementFalse, match=UNSATISFIED):
        held[1].prove(zkp.sum("x"))


@pytest.mark.parametrize("value", [1, 2, 4, 5], ids=["smaller", "absent below", "absent above", "greater"])
def test_a_wrong_median_has_no_proof(held, careless, monkeypatch, value):
    monkeypatch.setattr(stating, "values_by_rank", lambda *_: (5, {3: value}))
    with pytest.raises(StatementFalse, match=UNSATISFIED):
        held[1].prove(zkp.median("n"))


@pytest.mark.parametrize(
    "claim",
    [
        zkp.sum_between("n", 21, 30),
        zkp.sum_between("n", 0, 19),
        zkp.contains(n=2),
        zkp.conforms({"n": (2, 9)}),
    ],
    ids=repr,
)
def test_a_total_beyond_its_limits_has_no_proof(held, careless, claim):
    with pytest.raises(StatementFalse, match=UNSATISFIED):
        held[1].prove(claim)


def test_a_rounded_sum_is_the_nearest(held, careless, monkeypatch):
    written = facts.Aggregated._fill_in

    def raised(aggregated, shape, group):
        step = getattr(shape, "step", 1)
        return written(
            aggregated, shape, group._replace(cells=[it + step * (step > 1) for it in group.cells])
        )

    monkeypatch.setattr(facts.Aggregated, "_fill_in", raised)
    with pytest.raises(StatementFalse, match=UNSATISFIED):
        held[1].prove(zkp.sum("x"))


QUERY = "SELECT SUM(x) AS s FROM t"
WHOLE = ColumnType.rounded_to(0, 128)
"""With this unit the floats add up to 9."""


def test_a_query_cannot_leave_out_the_error_of_its_floats(held, monkeypatch):
    project, dataset = held
    rest_over, add_totals = Outline.rest_over, proofs.PartitionedProof._add_totals

    def honest_from_here(*args):
        monkeypatch.setattr(Outline, "rest_over", rest_over)
        return add_totals(*args)

    monkeypatch.setattr(Outline, "rest_over", lambda outline, totals: outline.rest)
    monkeypatch.setattr(proofs.PartitionedProof, "_add_totals", honest_from_here)
    monkeypatch.setattr(work, "totals_types", lambda *_: [ColumnType.integer(), WHOLE, ColumnType.integer()])
    with pytest.raises(StatementError, match="not those of its claim"):
        project.prove(pa.table({"s": [9]}), [zkp.query(QUERY)], parents=dataset)


def test_the_total_of_floats_has_a_rounded_type(held, monkeypatch):
    project, dataset = held
    exact = ColumnType.decimal(0, 128)
    monkeypatch.setattr(work, "totals_types", lambda *_: [ColumnType.integer(), exact, ColumnType.integer()])
    with pytest.raises(StatementError, match="must have a rounded type"):
        project.prove(pa.table({"s": [9]}), [zkp.query(QUERY)], parents=dataset)


def test_only_a_partitioned_fact_rounds_its_floats(held):
    receipt = held[0].prove(pa.table({"x": [1, 2]}), [zkp.sum("x")])
    statement = parse(receipt.file.entry.statement).model_copy(update={"decimals": (("x", 2),)})
    with pytest.raises(StatementError, match="Only a fact about a partitioned dataset"):
        check(receipt, statement=statement.document())


def dry_fact(held, claim):
    with held[0].dry_run() as dry:
        return parse(dry.prove(held[1], [claim]).file.entry.statement).parts[0]


@pytest.mark.parametrize(
    ("claim", "changes", "words"),
    [
        (zkp.minimum("x"), lambda fact: {"decimals": (("x", 2),)}, "can round only"),
        (zkp.variance("n"), lambda fact: {"decimals": (("x", 2),)}, "can round only"),
        (zkp.variance("x"), lambda fact: {"decimals": ()}, "no exact sum"),
        (zkp.sum("x"), lambda fact: {"decimals": (("x", 2),)}, "can round only"),
        (zkp.histogram("n", [0, 9]), lambda fact: {"counts": (5, 0)}, "other results"),
        (zkp.share("n > 1"), lambda fact: {"rows": 7}, "other results"),
        (zkp.group_by("n", "x"), lambda fact: {"values": (), "decimals": ()}, "other results"),
        (zkp.covariance("x", "n"), lambda fact: {"columns": ("n", "x")}, "other results"),
    ],
    ids=lambda value: getattr(value, "text", ""),
)
def test_a_fact_says_no_more_than_its_totals(held, claim, changes, words):
    fact, records = dry_fact(held, claim), {held[1].id: held[1].record}
    with pytest.raises(StatementError, match=words):
        Outline(fact.model_copy(update=changes(fact)), records).fact.stated_slots()


def test_only_floats_are_summed_as_floats(held):
    """An integer column among the `floats` would be left out of the range analysis."""
    project, dataset = held
    fact = dry_fact(held, zkp.sum("n")).model_copy(update={"floats": ("n",)})
    plan = Outline(fact, {dataset.id: dataset.record}).fact.plan
    partition = project._tables[project.commit(TABLE, "rows").id]
    with pytest.raises(StatementError, match="takes floats"):
        work.evaluate_part(Site(LocalProver()), plan, [partition], [partition.record.id])


def test_a_key_is_not_rounded(held):
    fact = Unique(inputs=(held[1].id,), columns=("x",), decimals=(("x", 0),))
    with pytest.raises(StatementError, match="no keys"):
        Outline(fact, {held[1].id: held[1].record})


@pytest.mark.parametrize(
    ("claim", "version"), [(zkp.sum("n"), 4), (zkp.sum("x"), 5), (zkp.histogram("n", [0, 9]), 5)], ids=repr
)
def test_only_the_claims_of_format_4_have_that_version(held, claim, version):
    """Whatever the version of their parts is."""
    with held[0].dry_run() as dry:
        assert parse(dry.prove(held[1], [claim]).file.entry.statement).format_version == version


def test_a_sum_that_rounds_to_zero_may_be_negative():
    """Otherwise the root of a small negative sum could be proven to be 0, where it is null."""
    rows = Rows(Circuit(64, version=2).space(1))
    total, error = (of_literal(Literal(type="number", value=text)) for text in ("0", "0.5"))
    assert not reals.approx_of(units.within_error(rows, total, error)).unsigned


def test_an_ordinary_plan_cannot_round_floats_or_hide_an_error(held):
    def proven(function, *constants):
        value = call(function, Column(name="x"), *map(constant, constants))
        plan = op.Project(input=op.Scan(table="few"), columns=(op.Named(name="y", expr=value),))
        claim = Claim("plan", lambda subject: state_plan(plan, {"few": subject.parents[0]}, subject))
        with held[0].dry_run() as dry:
            few = dry.commit(pa.table({"x": [1 / 3, 2 / 3]}), "few")
            return dry.prove(pa.table({"y": [1 / 3, 2 / 3]}), [claim], name="copy", parents=few)

    assert "to within" in proven("within_error", 1e-12).sentence
    with pytest.raises(StatementError, match="useful tolerance"):
        proven("within_error", 1)
    with pytest.raises(StatementError, match="floats of a partitioned dataset"):
        proven("float_units", 2, 3)
