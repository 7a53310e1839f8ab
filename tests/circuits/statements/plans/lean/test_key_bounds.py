"""The ends of the path through the first rows prove the type of its key."""

from dataclasses import replace
from functools import partial

import pytest

from tests.circuits.statements.plans.building import K, T, X, number, where
from tests.circuits.statements.plans.forger import table
from tests.circuits.statements.plans.forgeries_helpers import proven
from tests.circuits.statements.plans.lean.helpers import assert_both_reject, deduplicated, forge
from tests.circuits.statements.plans.shortcut_forgeries_helpers import prove_regardless
from zkp_nb import _core
from zkp_nb.circuits.plans import column_types
from zkp_nb.circuits.plans.constraints import Balance, Nonnegative, wires_of
from zkp_nb.circuits.programs.usage import Property
from zkp_nb.formats.cells.columns import Part
from zkp_nb.formats.cells.encoding import FIELD_MODULUS, ints_to_field_bytes
from zkp_nb.formats.plan.expressions import call
from zkp_nb.table import Table
from zkp_nb.verification.verifiers import verify_all

pytestmark = [pytest.mark.standard, pytest.mark.usefixtures("compiled_anew")]

REACH = 2**30
"""The interval of the first window of a table of three rows."""

HALF = pow(2, -1, FIELD_MODULUS)
FIRST_TWO_ROWS = table(x=[10, 11])


@pytest.fixture(autouse=True)
def as_large_tables(monkeypatch):
    monkeypatch.setattr(column_types, "MAX_SMALL_ROWS", 0)


def source(keys):
    """A table whose column of integers holds any field elements."""
    key, other = table(k=[0, 0, 0], x=[10, 11, 12]).columns
    return Table(3, (replace(key, parts=(Part("value", ints_to_field_bytes(keys)),)), other))


def checks_every_key(forger):
    key = forger.inputs["t"].dataset_id, 0
    assert Property.IN_RANGE in forger.proven_types[key]
    checks = (check for check in forger.constraints if isinstance(check, Nonnegative))
    return any((wire.dataset, wire.column) == key for check in checks for wire in wires_of(check))


@pytest.mark.parametrize("keys", [(7, 5, 7), (REACH, -REACH, REACH)])
def test_both_verifiers_accept_keys_within_the_interval(keys, monkeypatch):
    forger = forge(deduplicated(), source(keys), FIRST_TWO_ROWS)
    assert not checks_every_key(forger)
    verify_all(*proven(deduplicated(), forger, monkeypatch), verifier="both")


FORGERIES = {
    "a key that is too large": ((REACH + 1, 5, REACH + 1), {}, [Nonnegative]),
    "a key that is too small": ((7, -REACH - 1, 7), {}, [Nonnegative]),
    "a false end": ((REACH + 1, 5, REACH + 1), {"is_first_of_key 2": [REACH]}, [Balance]),
    "a false start": ((7, -REACH - 1, 7), {"is_first_of_key 1": [-REACH - 1]}, [Balance]),
    "a start at the least key": (
        (7, -REACH - 1, 7), {"is_first_of_key 0": {1: 0}, "is_first_of_key 1": [-REACH - 1],
        "_require_ascent 0": [0, 0, 1]}, [Nonnegative],
    ),
    "fractions with whole steps": ((HALF + 7, HALF + 5, HALF + 7), {}, [Nonnegative, Nonnegative]),
}  # fmt: skip


@pytest.mark.slow("circuits", one_in=9)
@pytest.mark.parametrize("name", FORGERIES)
def test_both_verifiers_reject(name, monkeypatch):
    keys, lies, kinds = FORGERIES[name]
    forger = forge(deduplicated(), source(keys), FIRST_TWO_ROWS, lies)
    assert forger.violated() == kinds
    monkeypatch.setattr(_core, "prove", partial(prove_regardless, _core.prove))
    assert_both_reject(proven(deduplicated(), forger, monkeypatch))


@pytest.mark.parametrize(
    "plan",
    [
        deduplicated(where(T, ">", X, number(0))),
        deduplicated(keys=[X, K]),
        deduplicated(keys=[call("*", K, K)]),
    ],
    ids=["some rows", "a later part", "a square"],
)
def test_a_column_that_does_not_ascend_on_all_rows_keeps_its_range_check(plan):
    assert checks_every_key(forge(plan, source([7, 5, 7]), FIRST_TWO_ROWS))
