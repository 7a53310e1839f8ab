"""The witness of a large table is stored in narrow integers, and has the commitments of its field elements."""

from __future__ import annotations

import gc
import os
import weakref

import numpy as np
import pytest

from tests.circuits.statements.plans.building import K, X, grouped, measure, number, where
from tests.circuits.statements.plans.forger import table
from tests.circuits.statements.plans.size_classes_helpers import VERIFIERS, T, proven
from zkp_nb.circuits.plans import integers
from zkp_nb.circuits.plans.circuit import MANY_ROWS, Circuit
from zkp_nb.errors import ProofRejected
from zkp_nb.formats.cells.columns import Column
from zkp_nb.formats.cells.encoding import ints_to_field_bytes
from zkp_nb.proving.local import LocalProver
from zkp_nb.proving.statements.witness_tables import witness_tables_of
from zkp_nb.srs import table_depth
from zkp_nb.table import Table
from zkp_nb.util.garbage import free_dead_arrays
from zkp_nb.verification.verifiers import verify_all

ROWS = MANY_ROWS + 1


@pytest.mark.parametrize(
    ("extreme", "bytes_per_cell"),
    [(127, 1), (-127, 1), (128, 2), (-(2**15), 4), (2**31 - 1, 4), (2**31, 8), (1 - 2**63, 8), (2**63, 32)],
)
def test_a_narrow_column_has_the_commitment_of_its_field_elements(extreme, bytes_per_cell):
    numbers = [extreme, *(row % 5 - 2 for row in range(ROWS - 1))]
    circuit = Circuit(64, tables={})
    space = circuit.space(ROWS)
    term = space.wire(0, 0, lambda: np.array(numbers, object))
    assert space.values(term * term).tolist() == [number**2 for number in numbers]

    (witness,) = witness_tables_of(circuit)
    (column,) = witness.columns
    assert column.parts[0].nbytes == ROWS * bytes_per_cell
    elements = ints_to_field_bytes(numbers)
    assert np.array_equal(column.data[0], elements)
    plain = Table(ROWS, (Column.of(column.name, column.type, [elements], None),))
    prover = LocalProver()
    seed = os.urandom(32)
    assert prover.commit(witness, table_depth(ROWS), seed) == prover.commit(plain, table_depth(ROWS), seed)


def test_both_verifiers_accept_a_proof_from_a_narrow_witness():
    source = table(k=[row % 2 for row in range(ROWS)], x=[-row for row in range(ROWS)])
    plan = grouped(where(T, "<", X, number(-10)), (K,), measure("max", X))
    key, ledger, statement, claims = proven(plan, {"t": source}, table(k=[0, 1], m=[-12, -11]))
    for verifier in VERIFIERS:
        verify_all(key, ledger, statement, claims, verifier=verifier)
    with pytest.raises(ProofRejected):
        verify_all(key, b"another ledger", statement, claims)


def test_distinct_rows_are_numbered_by_their_first_occurrence():
    large = np.array([2**200, 7, 2**200, 7, 2**200], object)
    firsts, places = integers.distinct_rows([large, np.array([1, 1, 0, 1, 1])], 5)
    assert firsts.tolist() == [0, 1, 2]
    assert places.tolist() == [0, 1, 2, 1, 0]
    assert [len(part) for part in integers.distinct_rows([large[:0]], 0)] == [0, 0]


@pytest.mark.slow("circuits")
def test_a_finished_circuit_is_freed_before_work_on_a_large_table():
    circuit = Circuit(64, tables={})
    circuit.space(ROWS)
    reference = weakref.ref(circuit)
    gc.disable()
    try:
        del circuit
        free_dead_arrays([ROWS])
        assert reference()
        free_dead_arrays([ROWS, 1_000_000])
        assert reference() is None
    finally:
        gc.enable()
