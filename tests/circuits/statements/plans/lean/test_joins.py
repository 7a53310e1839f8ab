"""Ascending keys and spare columns admit the rows of a join, and no others."""

from functools import partial
from itertools import product

import numpy as np
import pandas as pd
import pytest

from tests.circuits.statements.frames import committed
from tests.circuits.statements.plans.building import (
    J,
    K,
    P,
    Q,
    T,
    U,
    X,
    Y,
    joined,
    named,
    number,
    ordered,
    select,
    where,
)  # fmt: skip
from tests.circuits.statements.plans.checking import holds
from tests.circuits.statements.plans.forger import Forger, table
from tests.circuits.statements.plans.forgeries_helpers import proven
from tests.circuits.statements.plans.lean.helpers import assert_both_reject, forge, set_cells
from tests.circuits.statements.plans.shortcut_forgeries_helpers import prove_regardless
from tests.circuits.statements.plans.shuffles_helpers import PLACE, ROWS, SHUFFLE
from zkp_nb import _core
from zkp_nb.circuits.plans import ascending_keys
from zkp_nb.circuits.plans.circuit import LEAN, SMALL
from zkp_nb.circuits.plans.constraints import Balance, Nonnegative, Zero, wires_of
from zkp_nb.circuits.plans.inlining import WitnessLayout
from zkp_nb.circuits.plans.joins import Strategy
from zkp_nb.circuits.plans.terms import Wire
from zkp_nb.errors import StatementFalse
from zkp_nb.formats.cells.encoding import FIELD_MODULUS
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Column, call
from zkp_nb.proving.statements.plans import settings
from zkp_nb.proving.statements.plans.statement import evaluated
from zkp_nb.verification.verifiers import verify_all

pytestmark = pytest.mark.standard

ON_KEY = call("=", K, J)
ON_PAIR = call("and", ON_KEY, call("=", X, Y))
JOIN = select(ordered(joined(T, U, ON_KEY), P, Q), X, Y)
PEOPLE = table(k=[7, 5], x=[10, 11])
HOMES = table(j=[5, 6, 7], y=[20, 21, 22])
REPEATED = table(j=[5, 7, 7], y=[20, 21, 22])
JOINED = table(x=[10, 11], y=[22, 20])


@pytest.fixture
def forge_join(monkeypatch):
    """Returns a forger that claims ascending keys, which tables of any size may do here."""
    monkeypatch.setattr(ascending_keys, "SMALL", 1)

    def forged(homes, output, lies=(), plan=JOIN):
        windows = [0] * (4 if plan is not JOIN else 2)
        choices = [*windows, Strategy.FOREIGN_KEY, 1]
        forger = Forger(plan, {"t": PEOPLE, "u": homes}, output, lies, choices, LEAN)
        assert "next_row_terms 0" in forger.columns_by_name
        return forger

    return forged


FORGERIES = {
    "a repeated key": (REPEATED, [22, 20], {}, {Nonnegative}),
    "a false step over a repeated key": (REPEATED, [22, 20], {"next_row_terms 0": [2, 1, 0]}, {Balance}),
    "a step back to a key": (table(j=[7, 5, 7], y=[21, 20, 22]), [22, 20], {}, {Nonnegative}),
    "the value of another row": (HOMES, [21, 20], {"use_counts 0": [1, 1, 0]}, {Balance}),
    "a false value behind a true copy": (HOMES, [23, 20], {}, {Balance}),
    "uses that cancel": (HOMES, [23, 20], {"use_counts 0": [1, -1, 2]}, {Balance}),
}


@pytest.mark.slow("circuits", one_in=9)
@pytest.mark.parametrize("name", FORGERIES)
def test_both_verifiers_reject(name, forge_join, monkeypatch):
    homes, values, lies, kinds = FORGERIES[name]
    forger = forge_join(homes, table(x=[10, 11], y=values), lies)
    assert {*forger.violated()} == kinds
    monkeypatch.setattr(_core, "prove", partial(prove_regardless, _core.prove))
    assert_both_reject(proven(JOIN, forger, monkeypatch))


def test_both_verifiers_accept_any_step_after_the_last_row(forge_join, monkeypatch):
    forger = forge_join(HOMES, JOINED, {"next_row_terms 0": {2: FIELD_MODULUS // 2}})
    verify_all(*proven(JOIN, forger, monkeypatch), verifier="both")


def test_steps_exist_only_for_pairs_that_ascend(forge_join):
    """Tries every table of three pairs of bits, with each choice of the bit that the first parts are equal."""
    plan = select(ordered(joined(T, U, ON_PAIR, "semi"), P), X)
    for cells in product((0, 1), repeat=6):
        pairs = [*zip(cells[:3], cells[3:], strict=True)]
        forger = forge_join(table(j=[*cells[:3]], y=[*cells[3:]]), table(x=[10, 11]), plan=plan)
        ascent = [each for each in forger.constraints if {wire.rows for wire in wires_of(each)} == {3}]
        is_accepted = False
        for ties, gaps in product(product((0, 1), repeat=2), product((-2, -1, 0), repeat=2)):
            set_cells(forger, "prefix_ties 0", [*gaps, 0])
            set_cells(forger, "prefix_ties 1", [*ties, 0])
            is_accepted = is_accepted or all(map(forger._holds, ascent))
        assert is_accepted == (pairs[0] < pairs[1] < pairs[2])


def test_a_join_reads_its_output_in_place_of_copies_and_keeps_the_types_of_its_keys(forge_join):
    forger = forge_join(HOMES, JOINED)
    read = {wire for constraint in forger.constraints for wire in wires_of(constraint)}
    names = {name for name, wire in forger.columns_by_name.items() if wire in read}
    assert names == {"next_row_terms 0", "use_counts 0"}
    assert {(forger.inputs[name].dataset_id, 0) for name in "tu"} <= forger.proven_types.keys()


def range_checked(forger):
    """Returns the names of the tables with a column whose window has a range check."""
    checks = (constraint for constraint in forger.constraints if isinstance(constraint, Nonnegative))
    read = {wire.dataset for check in checks for wire in wires_of(check)}
    return {name for name, source in forger.inputs.items() if source.dataset_id in read}


def test_a_key_beyond_its_window_fails_the_lookup_that_replaces_its_range_check(forge_join):
    forger = forge_join(HOMES, JOINED)
    assert range_checked(forger) == {"u"}
    left, right = (Wire(forger.inputs[name].dataset_id, rows, 0) for name, rows in (("t", 2), ("u", 3)))
    forger._cells[left] = np.array([2**100 + 2, 2**100], object)
    assert forger.violated() == [Balance]
    forger._cells[right] = np.array([2**100, 2**100 + 1, 2**100 + 2], object)
    assert forger.violated() == [Nonnegative]


def test_a_key_keeps_its_range_check_unless_all_rows_look_it_up_in_a_narrow_window():
    def checked(plan, *choices):
        return range_checked(Forger(plan, {"t": PEOPLE, "u": HOMES}, JOINED, (), choices, LEAN))

    wide, none = 2, 4
    assert checked(JOIN, 0, wide, Strategy.FOREIGN_KEY) == {"t", "u"}
    assert checked(JOIN, 0, none, Strategy.FOREIGN_KEY) == {"t", "u"}
    assert checked(JOIN, wide, 0, Strategy.FOREIGN_KEY) == {"u"}
    some = select(ordered(joined(where(T, "=", P, number(0)), U, ON_KEY), P, Q), X, Y)
    assert checked(some, 0, 0, Strategy.FOREIGN_KEY) == {"t", "u"}


def test_keys_that_look_each_other_up_keep_their_range_checks():
    partners = joined(U, op.Project(input=T, columns=named(z=K)), call("=", J, Column(name="z")), "semi")
    plan = select(ordered(joined(T, partners, ON_KEY), P, Q), X, Y)
    choices = [0, 0, Strategy.FOREIGN_KEY, Strategy.FOREIGN_KEY]
    forger = Forger(plan, {"t": PEOPLE, "u": table(j=[5, 7], y=[20, 22])}, JOINED, (), choices, LEAN)
    assert len(forger.looked_up) == 2
    windows = [each for each in forger.constraints if isinstance(each, Nonnegative) and each.term.wire]
    assert {check.term.wire for check in windows} == {key for key, _ in forger.looked_up}


def test_a_copy_that_a_filter_reads_stays_in_its_lookup(forge_join):
    plan = select(ordered(joined(T, U, call("and", ON_KEY, call("<", X, Y))), P), X)
    forger = forge_join(HOMES, table(x=[11]), {"copy_terms 0": [0, 20]}, plan)
    assert forger.violated() == [Balance]


def test_places_that_the_output_shows_stay_in_the_table_that_their_weights_are_hashed_from():
    plan = select(ordered(T, P), place=PLACE)
    places = [*SHUFFLE.columns()[0]]
    forger = forge(plan, ROWS["t"], table(place=places))
    assert forger.violated() == []
    assert WitnessLayout(forger).tabled == {5: [forger.columns_by_name["_shuffle_table 0"]]}
    assert forge(plan, ROWS["t"], table(place=places[::-1])).violated() == [Zero]


def lean_join(people, homes, result):
    tables = {"t": committed(people, "t"), "u": committed(homes, "u")}
    circuit, _ = evaluated(JOIN, tables, committed(result[["x", "y"]], "result"), LEAN)
    assert [constraint for constraint in circuit.constraints if not holds(circuit, constraint)] == []
    return circuit


def disclosed_order(circuit):
    leaks = (choice.reveals(choice.chosen) for choice in circuit.described_choices)
    return [leak.text.rpartition(" are ")[2] for leak in leaks if leak and "sorted" in leak.text]


@pytest.mark.parametrize("is_sorted", [True, False])
def test_only_the_join_of_pandas_has_a_witness_and_the_order_of_its_keys_is_disclosed(is_sorted):
    random = np.random.default_rng(0)
    keys = random.choice(10**6, SMALL + 1, replace=False) - 500_000
    homes = pd.DataFrame({"j": np.sort(keys) if is_sorted else keys, "y": random.integers(9, size=len(keys))})
    people = pd.DataFrame({"k": random.choice(keys, 400), "x": np.arange(400)})
    result = people.merge(homes, left_on="k", right_on="j")
    circuit = lean_join(people, homes, result)
    assert disclosed_order(circuit) == ["sorted by its key" if is_sorted else "not sorted by its key"]
    assert any(isinstance(each, Balance) and each.is_shift for each in circuit.constraints) == is_sorted
    with pytest.raises(StatementFalse):
        lean_join(people, homes, result.assign(y=result.y.shift(fill_value=9)))
    with settings.withholding_choices():
        assert disclosed_order(lean_join(people, homes, result)) == []
