"""Witnesses that an honest prover would never choose, against the constraints and against both verifiers."""

from functools import partial
from itertools import permutations, product

import numpy as np
import pandas as pd
import pytest

from tests.circuits.statements.plans.building import K, P, S, T, X, by, number, ordered, select, where
from tests.circuits.statements.plans.forger import table
from tests.circuits.statements.plans.forgeries_helpers import proven
from tests.circuits.statements.plans.lean.helpers import (
    POSITIVE,
    SORTED,
    assert_both_reject,
    bit_columns,
    deduplicated,
    forge,
    set_cells,
)  # fmt: skip
from tests.circuits.statements.plans.shortcut_forgeries_helpers import prove_regardless
from tests.circuits.statements.plans.shuffles_helpers import FIRST_TWO, PLACE, ROWS, SHUFFLE
from zkp_nb import _core
from zkp_nb.circuits.plans import circuit, constraint_compiler, constraints, statement
from zkp_nb.circuits.plans.constraints import Balance, Nonnegative, Zero
from zkp_nb.circuits.plans.inlining import WitnessLayout
from zkp_nb.circuits.plans.shuffle_sums import shuffle_sums
from zkp_nb.circuits.plans.terms import Wire
from zkp_nb.circuits.programs.usage import Property
from zkp_nb.formats.cells.encoding import FIELD_MODULUS
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import call
from zkp_nb.table import ColumnType, from_frame
from zkp_nb.verification.verifiers import verify_all

pytestmark = pytest.mark.standard

HALF = pow(2, -1, FIELD_MODULUS)
FILTERED = table(k=[1, 0, 1, 1], x=[10, 11, 12, 13])
UNSORTED = table(k=[5, 3, 5], x=[10, 11, 12])
REPEATED = table(k=[7, 5, 7], x=[10, 11, 12])
ASCENDING = table(k=[5, 7], x=[10, 11])
FIVE = ROWS["t"]


def test_a_count_admits_only_the_order_of_the_source():
    accepted = set()
    for order in permutations([10, 12, 13]):
        forger = forge(POSITIVE, FILTERED, table(x=[*order]))
        for counts in product(range(-1, 4), repeat=4):
            # The balance forces the counts of the live rows, so only those are worth a check.
            if sorted(counts[row] for row in (0, 2, 3)) == [0, 1, 2]:
                set_cells(forger, "count_before 0", counts)
                if not forger.violated():
                    accepted.add((order, counts))
    assert accepted == {((10, 12, 13), (0, 1, 1, 2))}


def test_a_packed_key_admits_only_the_stable_order():
    accepted = set()
    for order in permutations(range(3)):
        keys = [[5, 3, 5][row] * 3 + row for row in order]
        if not forge(
            SORTED, UNSORTED, table(x=[10 + row for row in order]), {"copy_terms 0": keys}
        ).violated():
            accepted.add(order)
    assert accepted == {(1, 0, 2)}


@pytest.mark.parametrize("keys", [(7, 7, 7), (7, 5, 7), (5, 7, 7)])
@pytest.mark.parametrize("from_end", [False, True])
def test_every_path_marks_the_same_rows_as_first(keys, from_end):
    """Tries each start, each way to give the rows predecessors, and each choice of bits."""
    forger = forge(deduplicated(descending=from_end), table(k=[*keys], x=[0, 1, 2]), table(x=[0]))
    path = [constraint for constraint in forger.constraints if not _is_about_the_output(constraint, forger)]
    pairs = [(key, 2 - row if from_end else row) for row, key in enumerate(keys)]
    accepted = set()
    for start in (4, 5, 6, 7, 8):
        for *predecessors, end in permutations([*pairs, (start, 3)]):
            steps = [(a - c, b - d) for (a, b), (c, d) in zip(pairs, predecessors, strict=True)]
            columns = [key for key, _ in steps], [start], end[:1], [row for _, row in steps], end[1:]
            for number_, cells in enumerate(columns):
                set_cells(forger, f"is_first_of_key {number_}", cells)
            for bits in bit_columns(3):
                set_cells(forger, "_require_ascent 0", bits)
                if all(map(forger._holds, path)):
                    accepted.add(bits)
    others = [keys[row + 1 :] if from_end else keys[:row] for row in range(3)]
    assert accepted == {tuple(int(key in seen) for key, seen in zip(keys, others, strict=True))}


def _is_about_the_output(constraint, forger):
    reads_output = any(wire.dataset == forger.output.dataset_id for wire in constraints.wires_of(constraint))
    return reads_output or (isinstance(constraint, Balance) and constraint.is_shift)


def test_the_balance_forces_the_bit_of_a_part():
    accepted = set()
    for rows in permutations(range(10, 15), 2):
        forger = forge(FIRST_TWO, FIVE, table(x=[*rows]))
        for bits in (*bit_columns(5), (2, -1, 1, 0, 0), (1, HALF, 1, -HALF, 0)):
            set_cells(forger, "has_place_in 0", bits)
            if not forger.violated():
                accepted.add((rows, bits))
    assert accepted == {((12, 10), (1, 0, 1, 0, 0))}


PART = where(T, "<", PLACE, number(2))
BACKWARD = select(op.Sort(input=PART, keys=by(PLACE, descending=True)), X)
TEXTS = table(s=["a" * 300, "b" * 300], x=[10, 11])

FORGERIES = {
    "exchanged rows": (POSITIVE, FILTERED, [12, 10, 13], {"count_before 0": [1, 1, 0, 2]}, {Balance}),
    "a count that starts late": (POSITIVE, FILTERED, [10, 12, 13], {"count_before 0": [1, 2, 2, 3]}, {Balance}),
    "a wrong last count": (POSITIVE, FILTERED, [10, 13, 12], {"count_before 0": [0, 1, 2, 1]}, {Balance}),
    "a false step to the next row": (
        SORTED, UNSORTED, [11, 12, 10], {"copy_terms 0": [10, 17, 15], "next_row_terms 0": [7, 1, 0]}, {Balance},
    ),
    "a step around the field": (SORTED, UNSORTED, [11, 12, 10], {"copy_terms 0": [10, 17, 15]}, {Nonnegative}),
    "a repeat as first": (deduplicated(), REPEATED, [10, 11, 12], {"_require_ascent 0": [0, 0, 0]}, {Nonnegative}),
    "a new key as repeated": (deduplicated(), ASCENDING, [10], {"_require_ascent 0": [0, 1]}, {Zero}),
    "a bit of 1/2": (deduplicated(), REPEATED, [10, 11], {"_require_ascent 0": {2: HALF}}, {Zero, Balance}),
    "a repeated pair as first": (
        deduplicated(keys=[K, call("neg", K)]), REPEATED, [10, 11, 12],
        {"prefix_ties 1": [0, 0, 0], "prefix_ties 2": [0, 0, 0]}, {Zero},
    ),
    "a key that is lost at the start": (
        deduplicated(), REPEATED, [10], {"is_first_of_key 0": {1: 0}, "is_first_of_key 1": [5]}, {Nonnegative},
    ),
    "a row that precedes itself": (
        deduplicated(), REPEATED, [10],
        {"is_first_of_key 0": [3, 0, 0], "is_first_of_key 3": [-3, 0, 2]}, {Nonnegative},
    ),
    "other places": (FIRST_TWO, FIVE, [13, 14], {"_shuffle_table 0": [2, 3, 4, 0, 1]}, {Balance}),
    "a part that is too short": (FIRST_TWO, FIVE, [12], {"has_place_in 0": [0, 0, 1, 0, 0]}, {Zero}),
    "a part that is not listed": (BACKWARD, FIVE, [14, 13], {"has_place_in 0": [0, 0, 0, 1, 1]}, {Zero}),
}  # fmt: skip


@pytest.mark.parametrize("name", FORGERIES)
def test_both_verifiers_reject(name, monkeypatch):
    plan, source, rows, lies, kinds = FORGERIES[name]
    forger = forge(plan, source, table(x=rows), lies)
    assert {*forger.violated()} == kinds
    monkeypatch.setattr(_core, "prove", partial(prove_regardless, _core.prove))
    assert_both_reject(proven(plan, forger, monkeypatch))


def test_an_empty_part_needs_its_range_checks():
    forger = forge(FIRST_TWO, FIVE, from_frame(pd.DataFrame({"x": [0]})[:0]), {"has_place_in 0": [0] * 5})
    assert forger.violated() == [Zero]


def test_texts_with_equal_heads_are_not_one_key():
    """The heads stand for a collision: all constraints but that of the tails then hold."""
    forger = forge(deduplicated(keys=[S]), TEXTS, table(x=[10]))
    (head,) = {
        wire for each in forger.constraints for wire in constraints.wires_of(each) if wire.part == "head"
    }
    cells = forger.cells(head).copy()
    cells[:] = cells[0]
    columns = {head: cells}
    with pytest.MonkeyPatch.context() as patch:
        honest = circuit.Circuit.cells
        patch.setattr(circuit.Circuit, "cells", lambda self, wire: columns.get(wire, honest(self, wire)))
        patch.setattr(circuit.Circuit, "stored_cells", circuit.Circuit.cells)
        assert forge(deduplicated(keys=[S]), TEXTS, table(x=[10])).violated() == [Zero]


HONEST = {
    "filter": (POSITIVE, FILTERED, [10, 12, 13]),
    "sort": (SORTED, UNSORTED, [11, 10, 12]),
    "first rows": (deduplicated(), REPEATED, [10, 11]),
    "part": (FIRST_TWO, FIVE, [12, 10]),
    "part that is not listed": (BACKWARD, FIVE, [10, 12]),
}


@pytest.mark.parametrize("name", HONEST)
def test_both_verifiers_accept_a_prover_that_has_only_the_statement_and_the_tables(name, monkeypatch):
    plan, source, rows = HONEST[name]
    monkeypatch.setattr(statement.PlanStatement, "keep_inline_cells", lambda *_: None)
    verify_all(*proven(plan, forge(plan, source, table(x=rows)), monkeypatch), verifier="both")


def test_a_sort_key_in_the_output_is_compared_in_place_and_keeps_its_type_proof():
    plan = select(ordered(T, K), K)
    honest = forge(plan, UNSORTED, table(k=[3, 5, 5]))
    assert honest.violated() == []
    assert not any(name.startswith("copy_terms") for name in honest.columns_by_name)
    assert (honest.inputs["t"].dataset_id, 0) in honest.proven_types
    assert forge(plan, UNSORTED, table(k=[5, 3, 5])).violated() == [Nonnegative]
    assert forge(plan, UNSORTED, table(k=[3, 4, 5])).violated() == [Balance]


PRESENT = op.Filter(input=T, predicate=call("not", call("is_null", K)))
WITH_NULLS = table(k=[1, None, 3], x=[10, 11, 12])


def test_a_column_that_is_only_tested_for_null_keeps_the_proof_of_its_flags():
    forger = forge(select(ordered(PRESENT, P), K), WITH_NULLS, table(k=[1, 3]))
    key = forger.inputs["t"].dataset_id, 0
    assert forger.violated() == []
    assert forger.proven_types == {key: Property.BOOLEAN_NULLS}
    forger._cells[Wire(key[0], 3, 0, "null")] = np.array([0, 2, 0])
    assert Zero in forger.violated()


@pytest.mark.parametrize(
    ("plan", "output"),
    [
        (select(ordered(where(PRESENT, ">", K, number(1)), P), K), table(k=[3])),
        (select(ordered(PRESENT, P), K, x=call("neg", K)), table(k=[1, 3], x=[-1, -3])),
        (
            select(ordered(PRESENT, P), K),
            from_frame(pd.DataFrame({"k": [1, 3]}), types={"k": ColumnType.integer(8)}),
        ),
    ],
    ids=["compared", "computed with", "converted"],
)
def test_any_other_use_of_such_a_column_keeps_its_whole_type(plan, output):
    forger = forge(plan, WITH_NULLS, output)
    key = forger.inputs["t"].dataset_id, 0
    assert key not in forger.untyped
    assert Property.IN_RANGE in forger.proven_types[key]


def test_the_places_of_a_shuffle_are_in_the_table_that_its_weights_are_hashed_from():
    forger = forge(FIRST_TWO, FIVE, table(x=[12, 10]))
    layout = WitnessLayout(forger)
    assert layout.tabled == {5: [forger.columns_by_name["_shuffle_table 0"]]}
    assert layout.inline == {forger.columns_by_name["has_place_in 0"]}


def test_a_prover_who_fits_the_places_to_known_weights_changes_the_weights(monkeypatch):
    known_id = "a" * 64
    (_, rho), (total,) = shuffle_sums(SHUFFLE, known_id, by_powers=True)
    # The rows 3 and 4 take the first places, and row 0 makes up the sum.
    places = [0, 3, 4, 0, 1]
    places[0] = (total - sum(place * rho**row for row, place in enumerate(places))) % FIELD_MODULUS
    monkeypatch.setattr(circuit, "_WORD", circuit._FIELD)
    forger = forge(FIRST_TWO, FIVE, table(x=[13, 14]), {"_shuffle_table 0": places})
    with monkeypatch.context() as patch:
        patch.setattr(
            constraint_compiler,
            "shuffle_sums",
            lambda shuffle, _, **options: shuffle_sums(shuffle, known_id, **options),
        )
        verify_all(*proven(FIRST_TWO, forger, patch), verifier="both")
    monkeypatch.setattr(_core, "prove", partial(prove_regardless, _core.prove))
    forger = forge(FIRST_TWO, FIVE, table(y=[13, 14]), {"_shuffle_table 0": places})
    assert_both_reject(proven(FIRST_TWO, forger, monkeypatch))
