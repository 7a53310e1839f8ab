"""Proves the types of a plan's columns inside its own circuit, from version 2 on (specification, plans: windows).

A *window* is a range of a few limbs, in a unit, that holds all cells of a column. It proves the type with fewer lookups
than the type's own range, and gives the lowering a tight interval.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from fractions import Fraction
from typing import Final, NamedTuple

from zkp_nb.circuits.plans.circuit import SMALL, Circuit, Subject
from zkp_nb.circuits.plans.constraints import Zero, wires_of
from zkp_nb.circuits.plans.floats.gadgets import range_check
from zkp_nb.circuits.plans.integers import Integers
from zkp_nb.circuits.plans.leaks import Leak
from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.circuits.plans.terms import Term, Wire
from zkp_nb.circuits.plans.values import Value, of_column
from zkp_nb.circuits.programs.size_classes import limb_bits
from zkp_nb.circuits.programs.sources import Source, SourceColumn
from zkp_nb.circuits.programs.usage import FLOAT_CODES, Property, properties_of
from zkp_nb.formats.plan.copies import column_uses
from zkp_nb.formats.plan.operators import Plan
from zkp_nb.srs import MAX_SMALL_ROWS
from zkp_nb.util.arrays import np

WINDOWED: Final = ("int", "decimal", "date", "timestamp", "duration")
"""The kinds of column that can have a window."""

_UNITS: Final = {86_400: "days", 1: "seconds"}
"""The units that a column of times may have, in seconds."""

_SLACK: Final = 8
"""Bits by which the interval of a large column exceeds its window, so that a comparison can stand in for the window."""

_TIGHT_SLACK: Final = 2

_FLOAT_WIDTH: Final = 62
"""Two intervals of this width cover the codes of one sign."""


class Window(NamedTuple):
    """All cells of a column are `step` times an integer in [low, low + 2^bits)."""

    step: int
    low: int
    bits: int

    @property
    def high(self) -> int:
        return self.low + (1 << self.bits) - 1


class ColumnTypes:
    """The committed columns of one plan, and how the type of each is established."""

    def __init__(
        self, circuit: Circuit, plan: Plan, sources: Mapping[str, Source], output: Source | None
    ) -> None:
        self._circuit = circuit
        self._sources = {source.dataset: source for source in (output, *sources.values()) if source}
        self._is_output_an_input = any(
            output and source.dataset == output.dataset for source in sources.values()
        )
        uses = column_uses(plan, {name: source.data_names for name, source in sources.items()})
        self._operands = {_key(sources[table].column(name)) for table, name in uses.operands}
        null_tested = {_key(sources[table].column(name)) for table, name in uses.null_tested}
        read = self._operands | (set() if circuit.is_lean else null_tested)
        moved = set[tuple[str, int]]()
        self.copies = set[int]()
        """The numbers of the output columns that hold cells of an input column of the same type."""
        for origin, shown in zip(uses.copies, output.columns if output else (), strict=False):
            if origin:
                own = sources[origin[0]].column(origin[1])
                is_equal = own.type == shown.type
                self.copies |= {shown.number} if is_equal else set()
                is_plain = is_equal and not (own.nullable and uses.has_outer_join)
                (moved if is_plain else read).add(_key(own))
        circuit.untyped |= moved - read
        self._null_tested = null_tested
        self._windows: dict[tuple[str, int], tuple[Window | None, Term]] = {}

    def value(self, column: SourceColumn) -> Value:
        """An input column, with the interval and the unit of its window if the plan computes with it."""
        rows = Rows(self._circuit.space(column.source.extent.rows))
        value = of_column(column, rows.space)
        if _key(column) not in self._operands:
            return value
        if _key(column) not in self._windows:
            window = self._choose_window(rows, column, with_units=not self._circuit.is_part)
            self._windows[_key(column)] = (
                window,
                self._window_term(rows, column, window) if window else value.number,
            )
        window, number = self._windows[_key(column)]
        return replace(value, number=number, unit=value.unit * window.step) if window else value

    def close(self, outputs: Sequence[Source] = ()) -> None:
        """Proves what the other constraints rely on. What is left takes a type proof, which later steps can reuse.

        Args:
            outputs: those of a shared circuit, in which no column counts as a copy.
        """
        self._sources |= {output.dataset: output for output in outputs}
        circuit, parts = self._circuit, dict[tuple[str, int], set[str]]()
        if self._is_output_an_input:
            circuit.untyped.clear()
        for wire in (it for constraint in circuit.constraints for it in wires_of(constraint) if it.dataset):
            parts.setdefault((wire.dataset, wire.column), set()).add(wire.part)
        circuit.untyped -= self._windows.keys()
        typed = (parts.keys() | self._windows.keys()) - circuit.untyped - circuit.proven_types.keys()
        # A lean circuit moves the values of such a column untyped, and relies only on its null flags.
        flags = self._null_tested & circuit.untyped & parts.keys() if circuit.is_lean else set()
        # Not by dataset id: the witness is computed before the output has one.
        for key in sorted(typed | flags, key=lambda key: ([*self._sources].index(key[0]), key[1])):
            column = self._sources[key[0]].columns[key[1]]
            reads_only_nulls = parts.get(key) == {"null"} and key not in self._windows
            self._prove(column, only_nulls=reads_only_nulls or key in flags)

    def _prove(self, column: SourceColumn, *, only_nulls: bool) -> None:
        rows, key = Rows(self._circuit.space(column.source.extent.rows)), _key(column)
        value, proven = of_column(column, rows.space), properties_of(column.type, column.nullable)
        if only_nulls:
            proven = Property.BOOLEAN_NULLS
        elif Property.IN_RANGE in proven and not self._try_prove_range(rows, column, value):
            return
        elif column.nullable:
            self._circuit.add(Zero(rows.count, value.null, (value.number, *value.rest)))
        rows.require_zero(value.null * (value.null - 1))
        self._circuit.proven_types[key] = proven

    def _try_prove_range(self, rows: Rows, column: SourceColumn, value: Value) -> bool:
        number = value.number
        if column.type.kind == "bool":
            rows.require_zero(number * (number - 1))
            return True
        is_large = rows.count > MAX_SMALL_ROWS
        if _key(column) in self._windows:
            window, number = self._windows[_key(column)]
        elif column.source.record.made_for_a_proof and is_large:
            return False  # The next statement is about this table, and needs the same proof.
        else:
            window = self._choose_window(rows, column, with_units=False)
        if window:
            if not any(
                number.low <= low <= high <= number.high for low, high in self._bounds(*number.wires())
            ):
                range_check(rows, number - window.low, window.bits)
        elif is_large:
            return False
        elif column.type.kind == "float64":
            _require_valid_float_code(rows, value)
        else:
            range_check(rows, number - number.low, (number.high - number.low).bit_length())
        return True

    def _bounds(self, wire: Wire) -> Iterator[tuple[int, int]]:
        """Yields the intervals that other constraints prove of a column, without relying on its window."""
        circuit = self._circuit
        if any(wire == source for _, source in circuit.looked_up):
            return  # Other columns rely on its range check.
        if wire in circuit.bounded:
            yield circuit.bounded[wire]
        sources = {source for key, source in circuit.looked_up if key == wire}
        for window, number in self._windows.values():
            if window and number.wire in sources:
                yield window.low, window.high

    def _window_term(self, rows: Rows, column: SourceColumn, window: Window) -> Term:
        wire = Wire(column.source.dataset, rows.count, column.number, step=window.step)
        low, high = window.low, window.high
        if rows.count > MAX_SMALL_ROWS and not self._circuit.is_part:
            least, most = _type_range_in_steps(column, window.step)
            reach = 1 << window.bits + (_TIGHT_SLACK if self._circuit.has_tight_windows else _SLACK)
            low, high = max(-reach, least), min(reach, most)
            self._circuit.replaceable_windows[wire] = low, high
        else:
            self._circuit.grounded[wire] = low, high
        return rows.space.term(wire, low, high)

    def _choose_window(self, rows: Rows, column: SourceColumn, *, with_units: bool) -> Window | None:
        options = [*_candidate_windows(column, rows.count, with_units=with_units), None]
        # A window would tell the size of the hidden totals that a partition is compared with.
        is_hidden = (
            self._circuit.is_part and self._circuit.version > 2 and column.source.record.made_for_a_proof
        )
        if len(options) == 1 or is_hidden:
            return None
        number = of_column(column, rows.space).number

        def valid_options() -> Iterator[int]:
            if self._circuit.hides_magnitudes:
                return iter([len(options) - 1])
            cells = rows.values(number)
            low, high = self._circuit.window_range(_key(column), cells)
            steps = {it.step for it in options if it and (it.step == 1 or not (cells % it.step).any())}
            return (
                at
                for at, window in enumerate(options)
                if window is None
                or (
                    window.step in steps
                    and window.low * window.step <= low
                    and high <= window.high * window.step
                )
            )

        def reveals(at: int) -> Leak | None:
            return None if self._circuit.hides_magnitudes else _window_leak(column, options, at)

        return options[
            self._circuit.choose(
                len(options), lambda: next(valid_options()), reveals, Subject.WINDOW, valid_options
            )
        ]


def _key(column: SourceColumn) -> tuple[str, int]:
    return column.source.dataset, column.number


def _type_range_in_steps(column: SourceColumn, step: int) -> tuple[int, int]:
    """The least and the greatest number of steps that the type holds."""
    low, high = column.type.interval() or (0, 0)
    return -(-low // step), high // step


def _candidate_windows(column: SourceColumn, rows: int, *, with_units: bool) -> Iterator[Window]:
    """The windows that lie inside the column's type, the cheapest first."""
    if column.type.kind not in WINDOWED:
        return
    steps = [seconds * column.unit for seconds in _UNITS] if column.type.unit and with_units else []
    grain = limb_bits(rows) * (2 if rows <= SMALL else 1)
    for bits in range(grain, 65, grain):
        for step in dict.fromkeys([*steps, 1]):
            least, most = _type_range_in_steps(column, step)
            windows = (Window(step, 0, bits), Window(step, -(1 << bits - 1), bits))
            yield from (it for it in windows if least <= it.low and it.high < most)


def _window_leak(column: SourceColumn, options: Sequence[Window | None], at: int) -> Leak:
    """The prover takes the first window that fits, so the choice also tells that those before it do not."""
    window = options[at]
    if window is None:
        return Leak("{subject} has a value beyond the widest range that the proof tries", column=_key(column))
    if not column.type.unit and column.type.kind != "date":
        sign, size = ("has a negative value", "magnitude") if window.low else ("is not negative", "value")
        narrower = (it.high + 1 for it in options[:at] if it and bool(it.low) == bool(window.low))
        text = f"{{subject}} {sign}, and its largest {size} is {{range}}"
        return Leak(text, max(narrower, default=None), window.high + 1, column=_key(column))
    seconds = Fraction(window.step, column.unit) if column.type.unit else Fraction(86_400)
    unit = f"whole {_UNITS[int(seconds)]}" if seconds in _UNITS else f"units of {column.type.unit}"
    text = (
        f"{{subject}} is between {window.low:,} and {window.high:,} in {unit} (dates count from 1970), "
        "and fits none of the ranges that the proof tries before that one"
    )
    return Leak(text, column=_key(column))


def _require_valid_float_code(rows: Rows, value: Value) -> None:
    """The code is that of a number or an infinity: it lies in one of four intervals, chosen by two bits."""
    (first, last), (zero, infinity) = FLOAT_CODES
    size, space = 1 << _FLOAT_WIDTH, rows.space
    negative_step, positive_step = last + 1 - size - first, infinity + 1 - size - zero

    def is_upper() -> Integers:
        codes = space.words(value.number)
        return np.where(codes >= zero, codes >= zero + size, codes >= first + size)

    positive, upper = space.bit(lambda: space.words(value.number) >= zero), space.bit(is_upper)
    start = (
        positive * (zero - first)
        + upper * (positive * (positive_step - negative_step) + negative_step)
        + first
    )
    range_check(rows.where(value.present), value.number - start, _FLOAT_WIDTH)
