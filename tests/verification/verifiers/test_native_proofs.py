"""Proofs of the native prover before both verifiers."""

from __future__ import annotations

import json
import secrets
from typing import Any

import numpy as np
import pytest
from hypothesis import HealthCheck, assume, given, settings
from hypothesis import strategies as st
from toy.programs import Builder, column_sum, shuffle
from toy.worlds import RealWorld

from zkp_nb.errors import ProofRejected
from zkp_nb.verification.verifiers import has_native, verify
from zkp_nb.verification.verifiers.reference.field import ORDER
from zkp_nb.verification.verifiers.reference.program import read

pytestmark = pytest.mark.skipif(not has_native(), reason="the compiled module is not built")

WORLD = RealWorld()
VALUES = [3, 1, 4, 1, 5, 9, 2, 6]


@pytest.fixture(scope="module")
def srs(tmp_path_factory: pytest.TempPathFactory) -> Any:
    from zkp_nb import _core

    return _core.Srs.dev(str(tmp_path_factory.mktemp("srs")))


class Table:
    """Committed columns of one depth with what opens them."""

    def __init__(self, srs: Any, depth: int, *columns: list[int]) -> None:
        from zkp_nb import _core

        self.columns = [_core.Column(np.array(c, dtype=np.int64)) for c in columns]
        self.labels = [k.to_bytes(4, "big") + b"value" for k in range(len(columns))]
        self.seed = secrets.token_bytes(32)
        self.commitments = _core.commit(srs, depth, self.columns, self.labels, self.seed)


def prove(srs: Any, program: dict[str, Any], *tables: Table, aux: tuple[list[int], ...] = ()) -> bytes:
    from zkp_nb import _core

    proof: bytes = _core.prove(
        srs,
        json.dumps(program).encode(),
        b"a ledger",
        b"a statement",
        0,
        [c for t in tables for c in t.columns],
        [label for t in tables for label in t.labels],
        [t.seed for t in tables for _ in t.columns],
        [_core.Column(np.array(a, dtype=np.int64)) for a in aux],
    )
    return proof


def check(srs: Any, program: dict[str, Any], proof: bytes, *tables: Table) -> None:
    commitments = [c for t in tables for c in t.commitments]
    key = srs.verification_key
    verify(key, program, b"a ledger", b"a statement", 0, commitments, proof, verifier="both")
    with pytest.raises(ProofRejected):
        verify(key, program, b"a ledger", b"another statement", 0, commitments, proof, verifier="native")


def lookup() -> dict[str, Any]:
    """A range, an aux column, and an index."""
    b = Builder(64)
    f, multiplicity = b.table("t", 64, 8), b.aux(64, 10)
    rows, cut, index = b.mask(64, 8), b.mask(64, 10), b.public("index", 64, 10)
    h = b.family(b.challenge("gamma"), (rows, f), (b.negative(b.times(cut, multiplicity)), index))
    b.zero(b.times(rows, b.minus(f, f)))
    b.sum(b.sel(), h, b.constant(0))
    return b.build()


@pytest.mark.slow("circuits")
def test_sum(srs: Any) -> None:
    table = Table(srs, 64, VALUES)
    program = column_sum(64, 8, sum(VALUES))
    check(srs, program, prove(srs, program, table), table)


@pytest.mark.slow("circuits")
def test_small_table_on_a_larger_grid(srs: Any) -> None:
    left, right = Table(srs, 64, VALUES), Table(srs, 1024, sorted(VALUES))
    program = shuffle(1024, (8, 8), tables=(64, 1024))
    check(srs, program, prove(srs, program, left, right), left, right)


@pytest.mark.slow("workflows")
def test_lookup(srs: Any) -> None:
    table = Table(srs, 64, VALUES)
    counts = [VALUES.count(i) for i in range(10)]
    check(srs, lookup(), prove(srs, lookup(), table, aux=(counts,)), table)


numbers = st.lists(st.integers(-(10**77), 10**77), min_size=1, max_size=4)


@settings(max_examples=25, deadline=None, suppress_health_check=[HealthCheck.function_scoped_fixture])
@given(
    st.lists(st.tuples(numbers, numbers), min_size=1, max_size=5),
    st.lists(st.integers(), min_size=3, max_size=3),
)
def test_both_verifiers_add_up_the_same_public_fractions(
    srs: Any, entries: list[tuple[list[int], list[int]]], scalars: list[int]
) -> None:
    gamma, alpha, delta = scalars
    below = [gamma + sum(v * alpha**k for k, v in enumerate(value)) for _, value in entries]
    above = [sum(n * delta**i for i, n in enumerate(amount)) for amount, _ in entries]
    assume(all(each % ORDER for each in below))
    total = sum(a * pow(b, -1, ORDER) for a, b in zip(above, below, strict=True))
    b = Builder(64)
    f = b.table("t", 64, 8)
    listed = [[list(map(str, side)) for side in entry] for entry in entries]
    nodes = [b.constant(each % ORDER) for each in scalars]
    b.sum(
        b.mask(64, 8),
        f,
        b.plus(b.constant((sum(VALUES) - total) % ORDER), b.node("fractions", *nodes, listed)),
    )
    program = b.build()
    read_back = read(program, lanes=WORLD.lanes)
    columns = {"op": [0], "aux": [], "h": [], "pub": [0]}
    assert read_back.evaluate([], columns)[program["sums"][0]["value"]] == sum(VALUES) % ORDER
    # The native prover finds no sum that is wrong, the native verifier a proof that is right.
    table = Table(srs, 64, VALUES)
    proof = prove(srs, program, table)
    verify(
        srs.verification_key,
        program,
        b"a ledger",
        b"a statement",
        0,
        table.commitments,
        proof,
        verifier="native",
    )


def test_reused_blinding(srs: Any) -> None:
    """Two proofs of one statement share no element, nor do two commitments to one table."""
    values = VALUES[:7]  # As many as lanes would make Q' zero, as f(beta, X) is of low degree.
    tables = [Table(srs, 64, values) for _ in range(2)]
    assert tables[0].commitments != tables[1].commitments
    program = column_sum(64, 7, sum(values))
    proofs = [prove(srs, program, tables[0]) for _ in range(2)]
    elements = [{proof[i : i + 32] for i in range(0, len(proof), 32)} for proof in proofs]
    assert [len(found) for found in elements] == [13, 13]
    assert not elements[0] & elements[1]
