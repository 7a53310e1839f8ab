"""An ordered balance holds only for the live rows in their order, even for a prover who knows its weights."""

from dataclasses import replace
from functools import partial
from itertools import permutations

import numpy as np
import pandas as pd
import pytest

from tests.circuits.statements.frames import committed
from tests.circuits.statements.plans.building import K, P, T, X, number, ordered, select, where
from tests.circuits.statements.plans.forger import table
from tests.circuits.statements.plans.forgeries_helpers import proven
from tests.circuits.statements.plans.lean.helpers import POSITIVE, assert_both_reject, deduplicated, forge
from tests.circuits.statements.plans.shortcut_forgeries_helpers import prove_regardless
from tests.circuits.statements.plans.shortcuts_helpers import stated
from zkp_nb import _core
from zkp_nb.circuits.plans import constraint_compiler, ordered_balances, statement
from zkp_nb.circuits.plans.circuit import LEAN_FORMAT
from zkp_nb.circuits.plans.constraints import Balance
from zkp_nb.circuits.plans.inlining import WitnessLayout
from zkp_nb.errors import StatementFalse
from zkp_nb.formats.cells.columns import Part
from zkp_nb.formats.cells.encoding import FIELD_MODULUS, ints_to_field_bytes
from zkp_nb.formats.plan.expressions import call
from zkp_nb.formats.plan.operators import Filter
from zkp_nb.proving.row_local import has_row_local_witness
from zkp_nb.proving.statements.plans import statement as prover
from zkp_nb.srs import MAX_SMALL_ROWS
from zkp_nb.table import Table
from zkp_nb.verification.verifiers import verify_all

pytestmark = [pytest.mark.standard, pytest.mark.usefixtures("compiled_anew")]

SOURCE = table(k=[1, 1, 0, 1, 1], x=[10, 11, 12, 13, 14])
KNOWN_RHO = 5


@pytest.fixture
def for_any_size(monkeypatch):
    monkeypatch.setattr(ordered_balances, "MAX_COUNTED_ROWS", 1)


@pytest.fixture
def known_weights(for_any_size, monkeypatch):
    monkeypatch.setattr(constraint_compiler, "base_of_weights", lambda _: KNOWN_RHO)


def is_ordered(circuit):
    return any(isinstance(balance, Balance) and balance.is_ordered for balance in circuit.constraints)


def prove_anyway(monkeypatch):
    monkeypatch.setattr(_core, "prove", partial(prove_regardless, _core.prove))


def divide(numerator, denominator):
    return numerator * pow(denominator, -1, FIELD_MODULUS) % FIELD_MODULUS


def power_sum(cells):
    return sum(cell * KNOWN_RHO**row for row, cell in enumerate(cells))


HONEST = {
    "the first row is dead": (POSITIVE, table(k=[0, 1, 1, 1, 1], x=[*range(5)]), [1, 2, 3, 4]),
    "the last row is dead": (POSITIVE, table(k=[1, 1, 1, 1, 0], x=[*range(5)]), [0, 1, 2, 3]),
    "two dead rows": (POSITIVE, table(k=[1, 0, 0, *[1] * 7], x=[*range(10)]), [0, *range(3, 10)]),
    "first rows": (deduplicated(), table(k=[7, 5, 7, 6, 4], x=[*range(5)]), [0, 1, 3, 4]),
    "a product": (
        select(ordered(where(T, ">", K, number(0)), P), x=call("+", call("*", X, X), P)), SOURCE,
        [100, 122, 172, 200],
    ),
}  # fmt: skip


@pytest.mark.slow("circuits", one_in=9)
@pytest.mark.parametrize("inlines", [True, False])
@pytest.mark.parametrize("name", HONEST)
def test_both_verifiers_accept_the_live_rows(name, inlines, for_any_size, monkeypatch):
    plan, source, rows = HONEST[name]
    monkeypatch.setattr(statement.PlanStatement, "keep_inline_cells", lambda *_: None)
    if not inlines:
        monkeypatch.setattr(prover, "inline_layout", lambda _: None)
    forger = forge(plan, source, table(x=rows))
    assert is_ordered(forger)
    verify_all(*proven(plan, forger, monkeypatch), verifier="both")


def test_the_engine_proves_no_other_order(for_any_size, monkeypatch):
    proven_orders = []
    for order in permutations([10, 11, 13]):
        try:
            proven(POSITIVE, forge(POSITIVE, SOURCE, table(x=[*order, 14])), monkeypatch)
        except StatementFalse:
            continue
        proven_orders.append(order)
    assert proven_orders == [(10, 11, 13)]


FALSE_OUTPUTS = {
    "exchanged rows": (SOURCE, [10, 13, 11, 14]),
    "a dead row in place of a live one": (SOURCE, [10, 11, 12, 14]),
    "a last row of zeros is left out": (table(k=[1] * 5, x=[1, 2, 3, 4, 0]), [1, 2, 3, 4]),
    "a last row of zeros is added": (table(k=[1, 0, 0, 1, 1], x=[1, 2, 3, 4, 5]), [1, 4, 5, 0]),
}


@pytest.mark.slow("circuits", one_in=9)
@pytest.mark.parametrize("name", FALSE_OUTPUTS)
def test_both_verifiers_reject_other_rows(name, for_any_size, monkeypatch):
    source, rows = FALSE_OUTPUTS[name]
    forger = forge(POSITIVE, source, table(x=rows))
    assert is_ordered(forger)
    assert forger.violated() == [Balance]
    prove_anyway(monkeypatch)
    assert_both_reject(proven(POSITIVE, forger, monkeypatch))


FORGED_CORRECTIONS = {
    # Five equal rows have the sum of four, if all weights shrink alike.
    "require_in_first_row": (
        table(k=[1] * 5, x=[7] * 5), [7] * 4, [divide(power_sum([1] * 4), power_sum([1] * 5))] * 5,
    ),
    # The live rows 1 and 3 exchange their weights.
    "equate_with_next_row": (
        SOURCE, [10, 13, 11, 14], [1, KNOWN_RHO, 0, divide(1, KNOWN_RHO**2), divide(1, KNOWN_RHO)],
    ),
}  # fmt: skip
"""For each rule on the aux column, a source, a false output and a column that breaks only that rule."""


@pytest.mark.slow("circuits", one_in=9)
@pytest.mark.parametrize("is_dropped", [False, True])
@pytest.mark.parametrize("rule", FORGED_CORRECTIONS)
def test_each_rule_stops_a_column_that_is_fitted_to_the_weights(rule, is_dropped, known_weights, monkeypatch):
    source, rows, cells = FORGED_CORRECTIONS[rule]
    monkeypatch.setattr(constraint_compiler, "powers_by_dead_rows", lambda *_: ints_to_field_bytes(cells))
    forger = forge(POSITIVE, source, table(x=rows))
    if is_dropped:
        monkeypatch.setattr(constraint_compiler.Builder, rule, lambda *_: None)
        verify_all(*proven(POSITIVE, forger, monkeypatch), verifier="both")
    else:
        prove_anyway(monkeypatch)
        assert_both_reject(proven(POSITIVE, forger, monkeypatch))


@pytest.mark.parametrize("are_hashed", [False, True])
def test_a_prover_who_fits_the_output_to_known_weights_changes_them(are_hashed, for_any_size, monkeypatch):
    """The second cell is 1 too large, and the first makes up the sum."""
    forger = forge(POSITIVE, SOURCE, table(x=[10, 11, 13, 14]))
    with monkeypatch.context() as patch:
        bases = record_bases(patch)
        proven(POSITIVE, forger, patch)
    (rho,) = bases
    (column,) = forger.output.table.columns
    cells = Part("value", ints_to_field_bytes([10 - rho, 12, 13, 14]))
    forger = forge(POSITIVE, SOURCE, Table(4, (replace(column, parts=(cells,)),)))
    if are_hashed:
        prove_anyway(monkeypatch)
        assert_both_reject(proven(POSITIVE, forger, monkeypatch))
    else:
        monkeypatch.setattr(constraint_compiler, "base_of_weights", lambda _: rho)
        verify_all(*proven(POSITIVE, forger, monkeypatch), verifier="both")


def record_bases(monkeypatch):
    """Returns a set that gets each `rho` of a program that is compiled for a proof."""
    bases = set()

    def powers(inverse, is_dead):
        bases.add(divide(1, inverse))
        return ordered_balances.powers_by_dead_rows(inverse, is_dead)

    monkeypatch.setattr(constraint_compiler, "powers_by_dead_rows", powers)
    return bases


def test_the_weights_change_with_each_table_and_each_coefficient(for_any_size, monkeypatch):
    def plan(factor, constant):
        shown = call("+", call("*", X, number(factor)), number(constant))
        return select(ordered(where(T, ">", K, number(0)), P), x=shown)

    output = table(x=[21, 23, 27, 29])
    attempts = [
        (plan(2, 1), SOURCE, output, {}),
        (plan(3, 1), SOURCE, output, {}),
        (plan(2, 2), SOURCE, output, {}),
        (plan(2, 1), table(k=[1, 1, 0, 1, 1], x=[10, 11, 99, 13, 14]), output, {}),
        (plan(2, 1), SOURCE, table(x=[21, 23, 27, 30]), {}),
        (plan(2, 1), SOURCE, output, {"is_nonnegative 0": [1, 0, 1, 1, 1]}),
    ]
    bases = record_bases(monkeypatch)
    prove_anyway(monkeypatch)
    for attempt in attempts:
        proven(attempt[0], forge(*attempt), monkeypatch)
    assert len(bases) == len(attempts)


def test_the_bit_of_the_live_rows_is_never_inline(for_any_size):
    forger = forge(POSITIVE, SOURCE, table(x=[10, 11, 13, 14]))
    assert WitnessLayout(forger).tabled == {5: [forger.columns_by_name["is_nonnegative 0"]]}


@pytest.mark.parametrize(
    ("rows", "dead", "helpers"),
    [(MAX_SMALL_ROWS + 4, 6247, 0), (MAX_SMALL_ROWS + 4, 6248, 1), (MAX_SMALL_ROWS, 1, 1)],
)
def test_a_large_table_that_loses_at_most_a_fifth_of_its_rows_needs_no_helper(rows, dead, helpers):
    frame = pd.DataFrame({"k": np.arange(rows) >= dead, "x": np.arange(rows)})
    plan = select(ordered(Filter(input=T, predicate=K), P), X)
    source = replace(committed(frame, "t"), newest_format=LEAN_FORMAT)
    claim, records = stated(plan, source, committed(frame[frame.k][["x"]].reset_index(drop=True), "result"))
    (program,) = claim.programs(records)
    assert len(program.helpers) == helpers


def test_its_witness_is_not_computed_in_ranges_of_rows(monkeypatch):
    """A Dask worker that has only some rows cannot count the dead rows before them."""
    monkeypatch.setattr(prover, "inline_layout", lambda _: None)  # as for a very large table
    rows = np.arange(MAX_SMALL_ROWS + 1)
    frame = pd.DataFrame({"k": rows % 9 > 0, "x": rows})
    plan = select(ordered(Filter(input=T, predicate=K), P), X)
    source = replace(committed(frame, "t"), newest_format=LEAN_FORMAT)
    claim, records = stated(plan, source, committed(frame[frame.k][["x"]].reset_index(drop=True), "result"))
    (program,) = claim.programs(records)
    assert "order" in [column.label for column in program.aux]
    assert not has_row_local_witness(claim, records)


@pytest.mark.slow("circuits")
def test_the_output_may_have_a_smaller_depth(monkeypatch):
    rows = np.arange(MAX_SMALL_ROWS + 1)
    forger = forge(POSITIVE, table(k=rows % 9, x=rows), table(x=rows[rows % 9 > 0]))
    assert is_ordered(forger)
    assert forger.output.record.depth < forger.inputs["t"].record.depth
    verify_all(*proven(POSITIVE, forger, monkeypatch), verifier="both")
