"""One-hot flags admit the dummies of pandas, and no other flags."""

from functools import partial
from itertools import product

import numpy as np
import pandas as pd
import pytest

from tests.circuits.statements.frames import committed
from tests.circuits.statements.plans.building import K, P, S, T, number, ordered, select, string
from tests.circuits.statements.plans.checking import holds
from tests.circuits.statements.plans.forger import Forger, table
from tests.circuits.statements.plans.forgeries_helpers import proven
from tests.circuits.statements.plans.lean.helpers import assert_both_reject
from tests.circuits.statements.plans.shortcut_forgeries_helpers import prove_regardless
from zkp_nb import _core
from zkp_nb.circuits.plans import one_hot
from zkp_nb.circuits.plans.circuit import LEAN, SMALL
from zkp_nb.circuits.plans.constraints import IsZero, Zero
from zkp_nb.circuits.plans.terms import Wire
from zkp_nb.formats.cells.encoding import FIELD_MODULUS
from zkp_nb.formats.plan.expressions import call
from zkp_nb.proving.statements.plans.statement import evaluated
from zkp_nb.verification.verifiers import verify_all

pytestmark = pytest.mark.standard

HALF = pow(2, -1, FIELD_MODULUS)
FLAGS = select(ordered(T, P), a=call("=", K, number(1)), b=call("=", K, number(2)))


@pytest.fixture
def forge_flags(monkeypatch):
    """Returns a forger that claims one flag for every row, which tables of any size may do here."""
    monkeypatch.setattr(one_hot, "SMALL", 1)

    def forged(keys, a, b):
        output = table(a=[*map(bool, a)], b=[*map(bool, b)])
        forger = Forger(FLAGS, {"t": table(k=keys)}, output, (), [0, 1], LEAN)
        assert not any(isinstance(constraint, IsZero) for constraint in forger.constraints)
        return forger

    return forged


@pytest.mark.parametrize(("key", "flags"), [(1, {(1, 0)}), (2, {(0, 1)}), (3, set())])
def test_only_the_true_flags_hold_among_field_elements(key, flags, forge_flags):
    forger = forge_flags([key, 1], [0, 1], [0, 0])
    accepted = set()
    for cells in product((0, 1, 2, -1, HALF), repeat=2):
        for column, (cell, other) in enumerate(zip(cells, (1, 0), strict=True)):
            forger._cells[Wire(forger.output.dataset_id, 2, column)] = np.array([cell, other], object)
        if not forger.violated():
            accepted.add(cells)
    assert accepted == flags


@pytest.mark.parametrize(
    ("keys", "a", "b"),
    [([1, 2], [0, 0], [0, 1]), ([1, 2], [1, 0], [1, 1]), ([1, 2], [0, 1], [1, 0]), ([3, 2], [1, 0], [0, 1])],
    ids=["no flag", "two flags", "exchanged flags", "a flag for another value"],
)
def test_both_verifiers_reject(keys, a, b, forge_flags, monkeypatch):
    forger = forge_flags(keys, a, b)
    assert {*forger.violated()} == {Zero}
    monkeypatch.setattr(_core, "prove", partial(prove_regardless, _core.prove))
    assert_both_reject(proven(FLAGS, forger, monkeypatch))


def test_both_verifiers_accept_the_true_flags(forge_flags, monkeypatch):
    verify_all(*proven(FLAGS, forge_flags([1, 2], [1, 0], [0, 1]), monkeypatch), verifier="both")


@pytest.mark.parametrize(("labels", "inverses"), [("abc", 0), ("bc", 2), ("a", 1)])
def test_the_dummies_of_pandas_need_inverses_only_if_a_row_has_none(labels, inverses):
    frame = pd.DataFrame({"s": np.random.default_rng(0).choice([*"abc"], SMALL + 1)})
    plan = select(ordered(T, P), **{label: call("=", S, string(label)) for label in labels})
    source = committed(frame, "t")
    circuit, _ = evaluated(plan, {"t": source}, committed(pd.get_dummies(frame.s)[[*labels]], "result"), LEAN)
    assert all(holds(circuit, constraint) for constraint in circuit.constraints)
    assert sum(isinstance(constraint, IsZero) for constraint in circuit.constraints) == inverses
