"""Version 2 of `plan` against a dishonest owner: windows, widths, untyped columns and weighted totals."""

from __future__ import annotations

from contextlib import suppress
from dataclasses import replace
from itertools import product

import numpy as np
import pandas as pd
import pytest

from tests.circuits.statements import model
from tests.circuits.statements.frames import committed, edited
from tests.circuits.statements.plans.building import (
    J,
    K,
    S,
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
from tests.circuits.statements.plans.forger import Forger, table
from zkp_nb.circuits.plans.circuit import SMALL
from zkp_nb.circuits.plans.constraints import Balance, Nonnegative, Zero, cells_of
from zkp_nb.circuits.programs.usage import Property
from zkp_nb.circuits.type_safety import unproven_types
from zkp_nb.errors import StatementError, ZkpError
from zkp_nb.formats.cells.encoding import FIELD_MODULUS, to_signed
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Literal, call
from zkp_nb.proving.statements.plans import statement as plan_statement
from zkp_nb.proving.statements.plans.statement import evaluated, state_plan
from zkp_nb.srs import MAX_SMALL_ROWS
from zkp_nb.table import Column, ColumnType, Table, from_frame
from zkp_nb.verification.disclosure.choices import describe_circuit_leaks

pytestmark = pytest.mark.slow("circuits", one_in=4)

T, U = op.Scan(table="t"), op.Scan(table="u")
LARGE = MAX_SMALL_ROWS + 1
HALF = pow(2, -1, FIELD_MODULUS)
TOTAL = grouped(T, (), measure("sum", X))


class FieldForger(Forger):
    """Divides cells by their step in the field, as a program does."""

    def __init__(self, plan, inputs, output, lies=(), choices=()):
        super().__init__(plan, inputs, output, lies, choices, version=2)

    def cells(self, wire):
        if wire.step == 1:
            return super().cells(wire)
        whole = cells_of(wire._replace(step=1), self._tables[wire.dataset]).astype(object)
        quotients = whole * pow(wire.step, -1, FIELD_MODULUS) % FIELD_MODULUS
        return np.array([*map(to_signed, quotients)], object)


class Stated:
    """The statement of a plan with all of its tables."""

    def __init__(self, plan, inputs, output):
        self.inputs = {name: committed(each, name) for name, each in inputs.items()}
        self.output = committed(output, "result")
        self.subjects = [*self.inputs.values(), self.output]
        self.statement = state_plan(plan, self.inputs, replace(self.output, commit=self._commit))
        self.records = {each.dataset_id: each.record for each in self.subjects}
        self.tables = {each.dataset_id: each.table for each in self.subjects}
        self.programs = self.statement.programs(self.records)

    def _commit(self, witness, name):
        self.subjects.append(committed(witness, name))
        return self.subjects[-1]

    def violations(self):
        witness = self.statement.witness(self.records, self.tables)
        pairs = zip(self.programs, witness, strict=True)
        return [fault for program, aux in pairs for fault in model.check(program, self.tables, aux)]

    def typed(self):
        """The properties that the entry proves, in its own programs or in type proofs, by table and column."""
        uses = self.statement.type_usage(self.records).proven | unproven_types(self.statement, self.records)
        return {f"{self.records[use.dataset].name}.{use.column}": use.properties for use in uses}

    def disclosed(self):
        names = {dataset: record.name for dataset, record in self.records.items()}
        return " | ".join(describe_circuit_leaks(self.statement, self.records, names))


def forged(monkeypatch, plan, forger):
    """The statement that takes its choices and its witness tables from a forger."""
    monkeypatch.setattr(plan_statement, "evaluated", lambda *_: (forger, forger.ordered_by))
    return Stated(plan, {name: each.table for name, each in forger.inputs.items()}, forger.output.table)


def honest_choices(plan, inputs, output):
    tables = {name: committed(each, name) for name, each in inputs.items()}
    return evaluated(plan, tables, committed(output, "result"))[0].choices


def changed(honest, name, cell, part="value"):
    return edited(committed(honest), name, part, 0, cell)


def numbers(rows, first=0):
    return from_frame(pd.DataFrame({"x": np.append(first, np.ones(rows - 1, np.int64))}))


def counted(function, *args):
    return grouped(where(T, function, *args), (), measure("count"))


def range_checks(circuit, rows):
    return [it for it in circuit.constraints if isinstance(it, Nonnegative) and it.rows == rows]


# -- windows ------------------------------------------------------------------------------------------


@pytest.mark.parametrize(("rows", "bits"), [(3, 22), (SMALL + 1, 11), (LARGE, 16)])
def test_a_cell_outside_its_window_is_refused(rows, bits):
    for cell, violated in ((0, []), (2**bits - 1, []), (2**bits, [Nonnegative]), (-1, [Nonnegative])):
        forger = FieldForger(TOTAL, {"t": numbers(rows, cell)}, table(m=[cell + rows - 1]))
        assert forger.violated() == violated


@pytest.mark.parametrize("rows", [3, LARGE])
def test_fractions_that_add_up_to_an_integer_are_refused(rows):
    halves = edited(committed(changed(numbers(rows), "x", HALF)), "x", "value", 1, HALF)
    assert FieldForger(TOTAL, {"t": halves}, table(m=[rows - 1])).violated() == [Nonnegative]


@pytest.mark.parametrize("rows", [3, LARGE])
def test_a_time_that_is_no_multiple_of_its_step_is_refused(rows):
    plan = counted(">", X, Literal(type="date", value="1970-01-02"))
    days = from_frame(pd.DataFrame({"x": np.full(rows, "1970-01-02", "datetime64[us]")}))
    choices, later = honest_choices(plan, {"t": days}, table(m=[0])), changed(days, "x", 86_400 * 10**6 + 1)
    assert FieldForger(plan, {"t": days}, table(m=[0]), choices=choices).violated() == []
    for bit in (0, 1):
        forger = FieldForger(plan, {"t": later}, table(m=[bit]), {"is_nonnegative 0": {0: 1 - bit}}, choices)
        assert {*forger.violated()} == {Nonnegative}


def test_the_program_divides_by_the_step_in_the_field():
    days = from_frame(pd.DataFrame({"x": np.full(2, "1970-01-02", "datetime64[us]")}))
    stated = Stated(counted(">", X, Literal(type="date", value="1970-01-02")), {"t": days}, table(m=[0]))
    assert stated.violations() == []
    stated.tables[stated.inputs["t"].dataset_id] = changed(days, "x", 86_400 * 10**6 + 1)
    assert stated.violations() != []


def test_a_comparison_that_stands_in_for_a_window_bounds_every_cell():
    plan, honest = counted(">=", X, number(1)), numbers(LARGE)
    forger = FieldForger(plan, {"t": honest}, table(m=[LARGE - 1]))
    assert forger.violated() == []
    assert len(range_checks(forger, LARGE)) == 1
    for cell, bit in product((2**16 + 1, -(2**16), 2**200, HALF), (0, 1)):
        inputs, lies = {"t": changed(honest, "x", cell)}, {"is_nonnegative 0": {0: bit}}
        assert FieldForger(plan, inputs, table(m=[LARGE - 1 + bit]), lies).violated() == [Nonnegative]


def reads_alone(circuit, column):
    """Whether a range check on all rows reads nothing but this column of `t`."""
    wanted = [(circuit.inputs["t"].dataset_id, column)]
    return any(
        check.weight.constant == 1 and [(wire.dataset, wire.column) for wire in check.term.wires()] == wanted
        for check in range_checks(circuit, LARGE)
    )


@pytest.mark.parametrize(
    ("plan", "choices"),
    [
        (counted(">=", X, Y), ()),
        (counted(">=", call("*", X, number(2)), number(3)), ()),
        (counted(">=", call("*", X, X), number(3)), ()),
        (counted(">=", X, number(1)), (0, 1)),
        (counted(">=", X, number(2**24 - 1)), ()),
        (grouped(where(T, "=", Y, number(1)), (), measure("sum", call("abs", X))), ()),
    ],
    ids=["two columns", "a multiple", "a product", "a wide check", "a far constant", "some rows"],
)
def test_other_comparisons_do_not_stand_in_for_a_window(plan, choices):
    both = from_frame(pd.DataFrame({"x": np.ones(LARGE, np.int64), "y": 1}))
    assert reads_alone(FieldForger(plan, {"t": both}, table(m=[0]), choices=choices), 0)


def test_two_small_columns_do_not_vouch_for_each_other():
    honest = table(x=[5, 1], y=[3, 2])
    shifted = changed(changed(honest, "x", HALF + 5), "y", HALF + 3)
    forger = FieldForger(counted(">=", X, Y), {"t": shifted}, table(m=[1]))
    assert forger.violated() == [Nonnegative, Nonnegative]


def test_a_window_does_not_let_a_null_hide_a_value():
    honest = table(x=[None, 4])
    assert FieldForger(TOTAL, {"t": honest}, table(m=[4])).violated() == []
    assert FieldForger(TOTAL, {"t": changed(honest, "x", 3)}, table(m=[7])).violated() == [Zero]


@pytest.mark.parametrize("cell", [-(2**63), -5, 2**11, 2**63 - 1])
def test_no_choice_of_window_and_width_gives_a_false_count(cell):
    rows, plan, accepted = SMALL + 1, counted(">=", X, number(1)), set()
    inputs = {"t": numbers(rows, cell)}
    for choices, bit in product(product(range(11), range(6)), (0, 1)):
        with suppress(StatementError):  # There is no such option.
            lies = {"is_nonnegative 0": {0: bit}}
            if not FieldForger(plan, inputs, table(m=[rows - 1 + bit]), lies, choices).violated():
                accepted.add(bit)
    assert accepted == {int(cell >= 1)}


@pytest.mark.parametrize(
    ("type_", "outside"),
    [
        (ColumnType.integer(8), [128, -129]),
        (ColumnType.integer(32, signed=False), [-1, 2**32]),
        (ColumnType.integer(), [2**63, -(2**63) - 1]),
        (ColumnType.decimal(2), [2**63, HALF]),
    ],
)
def test_no_window_admits_a_cell_outside_the_type(type_, outside):
    honest, tried = Table(1, (Column.of("x", type_, [np.array([1])], None),)), 0
    plan = grouped(T, (), measure("count", call("neg", X)))
    for cell, choice in product(outside, range(6)):
        with suppress(StatementError):
            forger = FieldForger(plan, {"t": changed(honest, "x", cell)}, table(m=[1]), choices=[choice])
            tried += 1
            assert forger.violated() or (forger.inputs["t"].dataset_id, 0) not in forger.proven_types
    assert tried


# -- comparisons --------------------------------------------------------------------------------------


def between(low, high):
    return counted("and", call(">=", X, number(low)), call("<", X, number(high)))


def weight_of_count(circuit):
    (balance,) = (it for it in circuit.constraints if isinstance(it, Balance))
    return balance.left[0].weight


def test_the_range_check_of_a_comparison_is_linear():
    forger = FieldForger(counted(">=", X, number(1)), {"t": numbers(LARGE)}, table(m=[LARGE - 1]))
    assert [check.term.products for check in range_checks(forger, LARGE)] == [()]


@pytest.mark.parametrize(("low", "high"), [(2, 5), (3, 4), (3, 3), (4, 3), (5, 2)])
def test_no_bits_give_a_false_count_of_an_interval(low, high):
    for cell in range(1, 7):
        accepted = set()
        for above, below, count in product((0, 1, 2), (0, 1, -1), (-1, 0, 1, 2)):
            lies = {"is_nonnegative 0": [above]} | ({"is_nonnegative 1": [below]} if low != high else {})
            if not FieldForger(between(low, high), {"t": table(x=[cell])}, table(m=[count]), lies).violated():
                accepted.add(count)
        assert accepted == {int(low <= cell < high)}


@pytest.mark.parametrize(
    ("plan", "count", "is_merged"),
    [
        (between(2, 5), 2, True),
        (between(3, 4), 1, True),
        (between(4, 3), 0, False),
        (counted("and", call(">", X, number(1)), call("<=", X, number(3))), 2, True),
        (counted("and", call(">=", X, number(2)), call(">=", X, number(3))), 1, False),
        (counted("and", call(">=", X, number(2)), call("<", Y, number(5))), 1, False),
    ],
    ids=["interval", "one value", "crossed", "other ends", "one side", "two columns"],
)
def test_only_the_two_ends_of_an_interval_need_no_product(plan, count, is_merged):
    forger = FieldForger(plan, {"t": table(x=[1, 2, 3], y=[9, 0, 9])}, table(m=[count]))
    assert forger.violated() == []
    assert len([*weight_of_count(forger).wires()]) == (2 if is_merged else 1)


def test_the_ends_of_an_interval_that_hold_on_some_rows_stay_a_product():
    """The bits are free on the other rows, where their sum less 1 could be a weight of -1."""
    inner = where(where(T, "=", Y, number(0)), "and", call(">=", X, number(2)), call("<", X, number(5)))
    plan, inputs = grouped(inner, (), measure("count")), {"t": table(x=[3, 3], y=[0, 9])}
    for above, below, count in product((0, 1), (0, 1), (0, 1, 2)):
        lies = {"is_nonnegative 0": {1: above}, "is_nonnegative 1": {1: below}}
        assert FieldForger(plan, inputs, table(m=[count]), lies).violated() or count == 1


@pytest.mark.parametrize(("count", "holds"), [(3, True), (1, False)])
def test_a_square_beside_an_interval_stays_a_square(count, holds, monkeypatch):
    """The bit of an infinity is the square of its sign. With the sign as its weight, a row could count as -1."""
    is_infinite = call("not", call("is_finite", call("*", Y, number(2))))
    plan = counted("and", call(">=", X, number(2)), call("<", X, number(5)), is_infinite)
    inputs = {"t": from_frame(pd.DataFrame({"x": [3] * 4, "y": [np.inf, np.inf, -np.inf, 1.0]}))}
    choices = honest_choices(plan, inputs, table(m=[3]))
    forger = FieldForger(plan, inputs, table(m=[count]), {"total 0": [count]}, choices)
    assert (forged(monkeypatch, plan, forger).violations() == []) == holds


# -- weighted totals and sums without a key -----------------------------------------------------------


@pytest.mark.parametrize(
    ("keys", "totals", "holds"),
    [([0, 1], [7, LARGE - 1], True), ([0, 1], [8, LARGE - 2], False), ([0, 1], [LARGE - 1, 7], False)],
    ids=["honest", "moved", "swapped"],
)
def test_weighted_totals(keys, totals, holds, monkeypatch):
    plan = grouped(T, (K,), measure("sum", X))
    rest = np.ones(LARGE - 1, np.int64)
    inputs = {"t": from_frame(pd.DataFrame({"k": np.append(0, rest), "x": np.append(7, rest)}))}
    stated = forged(
        monkeypatch, plan, FieldForger(plan, inputs, table(k=keys, m=totals), {"total 1": totals})
    )
    assert any(helper.label.startswith("weight/") for it in stated.programs for helper in it.helpers)
    assert [fault.split()[0] for fault in stated.violations()] == ([] if holds else ["sum"])


@pytest.mark.parametrize(("size", "violated"), [(0, [Nonnegative]), (1, [Balance])])
def test_a_group_that_has_no_rows_is_refused(size, violated):
    plan, inputs = grouped(T, (X,), measure("count")), {"t": numbers(SMALL + 1)}
    honest = FieldForger(plan, inputs, table(x=[0, 1], m=[1, SMALL]))
    assert honest.violated() == []
    assert not any(name.startswith("use_counts") for name in honest.columns_by_name)
    lies = {
        "copy_terms 0": [0, 1, 2],
        "chain 0": [1, 2, 3],
        "_sentinel_key 0": [3],
        "total 0": [1, SMALL, size],
    }
    assert FieldForger(plan, inputs, table(x=[0, 1, 2], m=[1, SMALL, size]), lies).violated() == violated


def test_a_value_that_is_not_part_of_its_key_comes_from_a_row_of_its_group():
    """The key has 0 behind a null, where `x + 1` is 1, so the value itself is looked up."""
    keys = (op.Named(name="k", expr=call("+", X, number(1))),)
    plan = op.Aggregate(input=T, keys=keys, measures=(measure("count"),))
    inputs = {"t": table(x=[None, 4, *[7] * SMALL])}
    assert FieldForger(plan, inputs, table(k=[None, 5, 8], m=[1, 1, SMALL])).violated() == []
    swapped = FieldForger(plan, inputs, table(k=[None, 8, 5], m=[1, 1, SMALL]), {"copy_terms 2": [1, 8, 5]})
    assert swapped.violated(with_output=False) == [Balance]


@pytest.mark.parametrize(("count", "total", "holds"), [(2, 5, True), (2, 6, False), (3, 4, False)])
def test_sums_without_a_key(count, total, holds, monkeypatch):
    plan = grouped(where(T, ">", X, number(1)), (), measure("count", name="n"), measure("sum", X))
    lies = {"total 0": [count], "total 1": [total]}
    forger = FieldForger(plan, {"t": table(x=[1, 2, 3])}, table(n=[count], m=[total]), lies)
    faults = forged(monkeypatch, plan, forger).violations()
    assert [fault.split()[0] for fault in faults] == ([] if holds else ["sum"])


# -- columns without a type ---------------------------------------------------------------------------

KEYED = {"t": table(k=[1, 2]), "u": table(j=[1, 2], y=[5, 6])}
JOINED = select(joined(T, U, call("=", K, J)), Y)


def test_an_ill_typed_cell_is_copied_as_it_is_and_no_type_is_claimed():
    honest, result = Stated(JOINED, KEYED, table(y=[5, 6])), table(y=[5, 6])
    assert {*honest.typed()} == {"t.k", "u.j"}
    inputs, choices = KEYED | {"u": changed(KEYED["u"], "y", HALF)}, honest.statement.choices
    assert FieldForger(JOINED, inputs, changed(result, "y", HALF), choices=choices).violated() == []
    assert FieldForger(JOINED, inputs, result, choices=choices).violated() != []


@pytest.mark.parametrize(
    ("plan", "result"),
    [
        (select(T, X), from_frame(pd.DataFrame({"x": [1, 2]}), widths={"x": "uint8"})),
        (select(T, X, y=call("neg", X)), table(x=[1, 2], y=[-1, -2])),
        (select(where(T, ">", X, number(1)), X), table(x=[2])),
        (ordered(select(T, X), X), table(x=[1, 2])),
        (grouped(T, (X,)), table(x=[1, 2])),
        (op.Union(inputs=(select(T, X), select(T, X))), table(x=[1, 2, 1, 2])),
    ],
    ids=["another type", "arithmetic", "a filter", "an order", "a key", "a union"],
)
def test_a_copied_column_that_is_also_read_is_typed(plan, result):
    assert Stated(plan, {"t": table(x=[1, 2])}, result).typed()["t.x"] == Property.IN_RANGE


def test_a_nullable_column_in_an_outer_join_is_typed():
    plan = select(joined(T, U, call("=", K, J), "left"), Y)
    stated = Stated(
        plan, {"t": table(k=[1, 2, 3]), "u": table(j=[1, 2], y=[5, None])}, table(y=[5, None, None])
    )
    assert Property.ZERO_BEHIND_NULLS | Property.BOOLEAN_NULLS in stated.typed()["u.y"]


def test_a_fraction_in_a_rounded_column_does_not_become_a_number():
    """If a rounded copy were only near its value, 5.5 could be copied to both 5 and 6."""

    def rounded(*cells):
        return Column.of("y", ColumnType.rounded_to(0), [np.array(cells)], None)

    honest = KEYED | {"u": Table(2, (KEYED["u"].column("j"), rounded(5, 6)))}
    choices = honest_choices(JOINED, honest, Table(2, (rounded(5, 6),)))
    assert FieldForger(JOINED, honest, Table(2, (rounded(5, 6),)), choices=choices).violated() == []
    inputs = honest | {"u": changed(honest["u"], "y", 5 + HALF)}
    for cell in (5, 6):
        forger = FieldForger(JOINED, inputs, Table(2, (rounded(cell, 6),)), choices=choices)
        assert forger.violated() == [Balance]


def test_an_output_string_in_another_encoding_hides_nothing_behind_its_nulls():
    """Only its hash is compared, and only where it is not null."""
    frame = pd.DataFrame({"s": pd.array(["a" * 300, "a", None])})
    plan = select(where(op.Scan(table="t", position="x"), ">", X, number(0)), S)
    stated = Stated(plan, {"t": from_frame(frame)}, from_frame(frame[1:], widths={"s": 8}))
    assert not stated.inputs["t"].table.column("s").type.words
    assert Property.ZERO_BEHIND_NULLS in stated.typed().get("result.s", Property.NONE)


# -- disclosure ---------------------------------------------------------------------------------------


def summed(*cells):
    return Stated(TOTAL, {"t": table(x=[*cells])}, table(m=[sum(cells)]))


@pytest.mark.parametrize(
    ("cells", "clause"),
    [
        ((1, 2), "is not negative, and its largest value is at most 4,200,000"),
        ((1, 2**22), "is not negative, and its largest value is between 4,100,000 and 1.8e13"),
        ((-1, 2), "has a negative value, and its largest magnitude is at most 2,100,000"),
        ((-1, 2**21), "has a negative value, and its largest magnitude is between 2,000,000 and 8.8e12"),
    ],
)
def test_a_window_discloses_that_the_cheaper_ones_do_not_fit(cells, clause):
    assert summed(*cells).disclosed() == f"x in `t` {clause}"


@pytest.mark.parametrize(
    ("time", "clause"),
    [
        ("2020-01-01", "is between 0 and 4,194,303 in whole days"),
        ("1969-12-31T23:59:59", "is between -2,097,152 and 2,097,151 in whole seconds"),
        ("2020-01-01T12", f"is between {-(2**43):,} and {2**43 - 1:,} in whole seconds"),
    ],
)
def test_a_window_of_times_discloses_its_unit_and_sign(time, clause):
    times = from_frame(pd.DataFrame({"x": np.full(2, time, "datetime64[us]")}))
    stated = Stated(counted(">", X, Literal(type="date", value="2030-01-01")), {"t": times}, table(m=[0]))
    assert stated.disclosed().startswith(f"x in `t` {clause} (dates count from 1970), and fits none of")


def test_a_column_without_a_window_beside_one_with_a_window_is_disclosed_as_large():
    stated = Stated(counted(">", X, Y), {"t": table(x=[1, 2], y=[1, 2**50])}, table(m=[0]))
    assert "y in `t` has a value beyond the widest range that the proof tries" in stated.disclosed()


@pytest.mark.parametrize("rows", [3, SMALL + 1, LARGE])
def test_without_windows_the_choices_do_not_depend_on_magnitudes(rows, monkeypatch):
    plan = counted(">=", X, number(1))

    def choices():
        return {
            (*honest_choices(plan, {"t": numbers(rows, cell)}, table(m=[rows - (cell < 1)])),)
            for cell in (0, -7, 2**30, 2**62)
        }

    assert len(choices()) == 4
    monkeypatch.setenv("ZKP_NB_WINDOWS", "off")
    assert len(choices()) == 1


def test_turning_windows_off_applies_to_tables_that_were_tried_before(monkeypatch):
    inputs, output = {"t": table(x=[1, 2])}, table(m=[3])
    assert Stated(TOTAL, inputs, output).disclosed()
    monkeypatch.setenv("ZKP_NB_WINDOWS", "off")
    assert Stated(TOTAL, inputs, output).disclosed() == ""


def test_a_misspelt_switch_is_refused(monkeypatch):
    monkeypatch.setenv("ZKP_NB_WINDOWS", "0")
    with pytest.raises(ZkpError, match="ZKP_NB_WINDOWS"):
        summed(1, 2)
