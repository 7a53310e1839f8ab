"""A plan has one proof for each size class of its tables, up to a size that the user can cap."""

from __future__ import annotations

import numpy as np
import pandas as pd
import pytest

from tests.circuits.statements.plans.building import (
    J,
    K,
    X,
    Y,
    grouped,
    joined,
    measure,
    number,
    ordered,
    select,
    where,
)
from tests.circuits.statements.plans.forger import table
from tests.circuits.statements.plans.size_classes_helpers import VERIFIERS, T, U, proven, records_of, stated
from zkp_nb.circuits.programs.size_classes import size_class
from zkp_nb.errors import ProofRejected, StatementError, ZkpError
from zkp_nb.formats.plan.expressions import Column, call
from zkp_nb.table import from_frame
from zkp_nb.verification.verifiers import verify_all

GROUPED = (
    grouped(where(T, ">", X, number(10)), (K,), measure("max", X)),
    {"t": table(k=[1, 1, 2], x=[10, 20, 30])},
    table(k=[1, 2], m=[20, 30]),
)


def wide(count):
    """A filter that copies many columns and compares each of them."""
    names = [f"c{at}" for at in range(count)]
    plan = where(T, "and", *(call(">", Column(name=name), number(1)) for name in names))
    return plan, {"t": table(**{name: [1, 2] for name in names})}, table(**{name: [2] for name in names})


def programs_of(*case):
    statement, subjects = stated(*case)
    return statement.programs(records_of(subjects))


@pytest.fixture(scope="module")
def long_proof():
    """Its program has more than 64 columns, so a set of them takes more than one word."""
    *common, (claim,) = proven(*wide(28))
    assert len(claim.proof) > 1024
    assert claim.program.columns > 64
    assert claim.program.document()["version"] == 2
    return common, claim


@pytest.mark.parametrize("verifier", VERIFIERS)
def test_a_long_proof_verifies(long_proof, verifier):
    common, claim = long_proof
    verify_all(*common, [claim], verifier=verifier)


@pytest.mark.parametrize("verifier", VERIFIERS)
def test_a_changed_long_proof_is_rejected(long_proof, verifier):
    common, claim = long_proof
    proof, evaluation = claim.proof, len(claim.proof) - 7 * 32
    for changed in (
        proof[:evaluation] + bytes([proof[evaluation] ^ 1]) + proof[evaluation + 1 :],
        proof[32:64] + proof[:32] + proof[64:],
        proof[:-32],
    ):
        with pytest.raises(ProofRejected):
            verify_all(*common, [claim._replace(proof=changed)], verifier=verifier)


@pytest.mark.parametrize("verifier", VERIFIERS)
def test_a_long_program_of_version_1_is_refused(long_proof, verifier):
    common, claim = long_proof
    older = claim._replace(program=claim.program.document() | {"version": 1})
    with pytest.raises(ProofRejected, match="columns"):
        verify_all(*common, [older], verifier=verifier)


def test_a_time_is_read_both_whole_and_in_steps():
    times = pd.DataFrame({"x": pd.to_datetime(["2020-01-03", "2020-01-01"]), "y": [1, 2]})
    verify_all(*proven(ordered(T, X), {"t": from_frame(times)}, from_frame(times[::-1])), verifier="both")


def test_small_tables_share_one_proof():
    assert len(programs_of(*GROUPED)) == 1


def test_a_filtered_sum_of_a_small_table_has_one_short_proof():
    plan = grouped(where(T, ">", K, number(17)), (), measure("sum", X))
    *common, (claim,) = proven(plan, {"t": table(k=range(120), x=[2**40] * 120)}, table(m=[102 * 2**40]))
    assert len(claim.proof) <= 1024
    verify_all(*common, [claim], verifier="both")


def test_each_size_class_has_one_proof():
    rows, small = 5000, grouped(where(U, ">", Y, number(1)), (J,), measure("max", Y, name="y"))
    plan = grouped(select(joined(T, small, call("=", K, J)), Y), (), measure("sum", Y))
    inputs = {"t": from_frame(pd.DataFrame({"k": np.ones(rows, np.int64)})), "u": table(j=[1, 1], y=[2, 3])}
    programs = programs_of(plan, inputs, table(m=[3 * rows]))
    assert [size_class(max(extent.rows for extent in each.extents)) for each in programs] == [1, 0]


@pytest.mark.parametrize("case", [GROUPED, wide(20)], ids=["grouped", "wide"])
@pytest.mark.parametrize("cap", [1024, 1280])
def test_the_cap_bounds_every_proof(case, cap, monkeypatch):
    assert max(each.proof_bytes for each in programs_of(*case)) > cap
    monkeypatch.setenv("ZKP_NB_MAX_PROOF_BYTES", str(cap))
    assert max(each.proof_bytes for each in programs_of(*case)) <= cap


def test_capped_proofs_verify(monkeypatch):
    monkeypatch.setenv("ZKP_NB_MAX_PROOF_BYTES", "1024")
    *common, claims = proven(*GROUPED)
    assert max(len(claim.proof) for claim in claims) <= 1024
    verify_all(*common, claims, verifier="native")


@pytest.mark.parametrize("cap", ["1023", "16385", "1k"])
def test_a_cap_out_of_range_is_refused(cap, monkeypatch):
    monkeypatch.setenv("ZKP_NB_MAX_PROOF_BYTES", cap)
    with pytest.raises(ZkpError, match="ZKP_NB_MAX_PROOF_BYTES"):
        stated(*wide(1))


def test_layouts_must_list_each_task_once():
    statement, subjects = stated(*GROUPED)
    records = records_of(subjects)
    (layout,) = statement.layouts(records)
    _, end = layout.span
    for changes in (
        [{"span": (1, end)}],
        [{"span": (0, end - 1)}],
        [{"span": (0, end + 1)}],
        [{"span": (-1, end)}],
        [{"span": (0, 2**60)}],
        [{}, {"span": (0, 1)}],
        [{}, {"span": (0, 0)}],
        [{"span": (1, end), "tasks": (0,)}],
    ):
        with pytest.raises(StatementError, match=r"span of tasks|every task exactly once"):
            statement.programs(records, tuple(layout.model_copy(update=each) for each in changes))
