"""Plans that take the lean circuits, and provers of them."""

from itertools import product

import numpy as np
import pytest

from tests.circuits.statements.plans.building import (
    K,
    M,
    P,
    T,
    X,
    by,
    measure,
    number,
    ordered,
    select,
    where,
    window,
)
from tests.circuits.statements.plans.forger import Forger
from zkp_nb.circuits.plans import integers
from zkp_nb.circuits.plans.circuit import LEAN
from zkp_nb.errors import ProofRejected
from zkp_nb.formats.plan.shuffles import shuffles_of
from zkp_nb.verification.verifiers import verify_all

POSITIVE = select(ordered(where(T, ">", K, number(0)), P), X)
SORTED = select(ordered(T, K, P), X)


def deduplicated(source=T, keys=(K,), *, descending=False):
    numbered = window(source, keys, measure("row_number", order=by(P, descending=descending)))
    return select(ordered(where(numbered, "=", M, number(1)), P), X)


def forge(plan, source, output, lies=()):
    return Forger(plan, {"t": source}, output, lies, version=LEAN, sums_shuffles=bool(shuffles_of(plan)))


def set_cells(forger, name, cells):
    """Replaces a witness column, and leaves those that were computed from it as they are."""
    forger._cells[forger.columns_by_name[name]] = integers.downcast(np.array([*cells], object))


def bit_columns(rows):
    return product((0, 1), repeat=rows)


def assert_both_reject(proofs):
    for verifier in "native", "reference":
        with pytest.raises(ProofRejected):
            verify_all(*proofs, verifier=verifier)
