"""As-of joins: each left row with the last right row that is not later, or with the next one.

A witness table holds the breakpoints (*turns* in the code), by key and time, at which the matching right row
changes or expires. One chain runs through all breakpoints, and after each through the output rows that carry
its match. Along the chain, time decreases only where a greater key begins. For a forward join, time is
reversed.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import replace
from typing import ClassVar, Final, Self

from pydantic import model_validator

from zkp_nb.circuits.expressions.literals import Literal
from zkp_nb.circuits.expressions.values import cell_of, cells_of
from zkp_nb.circuits.freedom import Cause, Freedom
from zkp_nb.circuits.gadgets.distinct import SMALLER_KEY, Key
from zkp_nb.circuits.gadgets.equations import Equations
from zkp_nb.circuits.gadgets.matching import non_null_rows, not_null_bit, require_null_where, split_key_table
from zkp_nb.circuits.joins.asof_breakpoints import Moments, time_range
from zkp_nb.circuits.joins.left import Join, JoinTables, Taken, require_key_table, require_same_rows
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.programs.packing import Task
from zkp_nb.circuits.programs.program import ProgramTooLarge
from zkp_nb.circuits.programs.sources import SourceColumn, common_unit_factors
from zkp_nb.circuits.programs.witness import Words
from zkp_nb.circuits.statement import Records, register
from zkp_nb.circuits.traits import Nulls, RowOrder
from zkp_nb.circuits.wording import listed, name_of, quoted, value_text
from zkp_nb.errors import StatementError
from zkp_nb.formats.cells.types import ColumnType
from zkp_nb.formats.cells.vectors import argsort
from zkp_nb.util.arrays import np

BIT: Final = ColumnType("bool")
NUMBER: Final = ColumnType.integer(32, signed=False)
"""The type of row numbers."""
_MOMENT: Final = ColumnType.integer(64)
BEFORE: Final = {"last": _MOMENT, "size": NUMBER, "some": BIT, "same": BIT, "until": _MOMENT}
"""What a breakpoint stores about its predecessor, besides the key and the match. `until` is for a tolerance."""


@register
class AsofJoin(Join):
    """Every row of the left table, with the columns of the nearest right row with its key that is no later, or nulls.

    Attributes:
        on, right_on: key columns, where there are any, and at last that of the times.
        forward: the nearest right row that is no earlier.
        exact: whether one at the very time counts.
        tolerance: how far away it may be at most, as a length of time or a number.
        ordered: whether the output has the left rows in their order.
        witnesses: the breakpoints; and for each output row, its breakpoint and its position after that.
    """

    kind: ClassVar[str] = "asof-join"
    strength: ClassVar[int] = 14
    row_order = RowOrder.KEPT
    null_rule = Nulls.UNMATCHED

    forward: bool
    exact: bool
    tolerance: Literal | None
    ordered: bool

    @model_validator(mode="after")
    def _check_witnesses(self) -> Self:
        if len(self.witnesses) not in (0, 2):
            raise StatementError("The as-of join does not have its two witness tables.")
        return self

    def sentence(self, names: Mapping[str, str]) -> str:
        left, right = (name_of(names, each) for each in self.inputs)
        *by, (time, moment) = zip(self.on, self.right_on, strict=True)
        same = f"the same {listed(str(Taken(name=a, column=b)) for a, b in by)} and " if by else ""
        which = "the first row" if self.forward else "the last row"
        how = {
            (False, True): "up to",
            (False, False): "before",
            (True, True): "from",
            (True, False): "after",
        }[self.forward, self.exact]
        order = "the same" if self.ordered else "any"
        far = "" if self.tolerance is None else f", at most {value_text(self.tolerance)} away"
        return (
            f"{name_of(names, self.outputs[0])} is the as-of join of {left} with {right}: each row of "
            f"{left}{self._renames_text()} once{self._kept_text()}, in {order} order, "
            f"with {self._right_text()} of {which} of {right} "
            f"with {same}{quoted(moment)} {how} its {quoted(time)}{far}, nulls where there is none. Of several at the "
            "same time it is one."
        )

    def freedoms(self, records: Records, names: Mapping[str, str]) -> Iterator[Freedom]:
        if any(taken.column not in self.right_on for taken in self.right):
            right, key = name_of(names, self.inputs[1]), listed(map(quoted, self.right_on))
            yield Freedom(
                Cause.TIES,
                f"Rows of {right} are not proven to be unique in {key}: "
                "the prover could pick the match among tied rows.",
            )

    def tie_key(self) -> tuple[str, Collection[str]]:
        """The right rows with the same key and time are tied."""
        return self.inputs[1], self.right_on

    def tasks(self, builder: Builder) -> Sequence[Task]:
        tasks = [
            self._require_left_rows,
            self._chain_rows,
            self._require_order,
            self._require_key,
            self._require_breakpoints,
        ]
        return tasks if self.tolerance is None else [*tasks, self._require_tolerance]

    def _require_left_rows(self, builder: Builder) -> None:
        tables = JoinTables(self, builder)
        if not self.ordered:
            require_same_rows(builder, tables.left, tables.output_left, 1)
            return
        equations = Equations(builder, tables.left[0].source, tables.output)
        for theirs, ours in zip(tables.left, tables.output_left, strict=True):
            equations.equal(ours, theirs)
        equations.close()

    def _chain_rows(self, builder: Builder) -> None:
        """One chain runs from breakpoint to breakpoint, and between two of them through the rows of the output.

        No row is earlier than its predecessor, and all carry the match of their breakpoint.
        """
        line = _Timeline(self, builder)
        tables, turns, way = line.tables, line.source, line.way
        there = not_null_bit(builder, tables.output_key)
        gap = builder.number(tables.output, line.width, there, line.gaps)
        family = builder.family()
        sides = [
            [*tables.output_key[:-1], *tables.output_right],
            [*line.keys, *line.rest],
            [*line.keys_before, *line.rest_before],
        ]
        units = [common_unit_factors(columns) for columns in zip(*sides, strict=True)]
        ours, now, before = (
            builder.terms(columns, family.alpha, [unit[side] for unit in units])
            for side, columns in enumerate(sides)
        )
        turn, moment, number = builder.powers_after(sides[0], family.alpha, 3)
        time, nth = tables.output_key[-1], (number, line.nth.cell())
        with builder.copy_scope(tables.output_right, line.rest):
            row = builder.operand("row", [*ours, (turn, line.turn.cell()), (moment * way, time.cell()), nth])
        family.left(tables.output, row - moment * gap, there)
        family.right(tables.output, row + number, there)
        last = [(moment, line.last.cell()), (number, line.size.cell())]
        family.left(turns, builder.operand("before", [*before, *last]) + turn * line.index_before)
        begin = [(moment * way, line.time.cell()), (moment * line.apart, line.side.cell())]
        family.right(turns, builder.operand("turn", [*now, *begin]) + turn * builder.index(turns))
        if there.kind != "c":
            require_null_where(builder, tables.output_right, builder.negate(there))

    def _require_order(self, builder: Builder) -> None:
        """From one breakpoint to the next, the key or the time increases. The first breakpoint follows the last."""
        line = _Timeline(self, builder)
        source, same = line.source, builder.column(line.same)
        later = builder.operand(
            "later",
            [
                (line.way, line.time.cell()),
                (line.apart, line.side.cell()),
                (-1, line.last.cell()),
                (-1, line.some.cell()),
            ],
        )
        higher, width = builder.constant(-1), line.width
        if line.keys:
            key, before = Key(line.keys), Key(line.keys_before)
            if not key.narrow:
                raise ProgramTooLarge("The key of an as-of join may have at most 64 bits.", todo=SMALLER_KEY)
            less = [(-factor, cell) for factor, cell in before.terms]
            higher, width = builder.operand("higher", [*key.terms, *less]) - 1, max(width, key.width)
        up = higher + same * (later - higher)
        builder.nonnegative(source, up, width, builder.negate(line.is_first), line.steps)

    def _require_key(self, builder: Builder) -> None:
        """Where `same` is set, the key is the previous breakpoint's. Where `some` is not, `size` is 0."""
        line = _Timeline(self, builder)
        source, same, some = line.source, builder.committed_bit(line.same), builder.committed_bit(line.some)
        equations = Equations(builder, source, source)
        for ours, theirs in zip(line.keys, line.keys_before, strict=True):
            equations.equal(ours, theirs)
        equations.close(same)
        builder.require(source, builder.negate(some) * builder.column(line.size))

    def _require_breakpoints(self, builder: Builder) -> None:
        """Each right row has a breakpoint. The other breakpoints have no match, and mark a new key or an expired
        row.
        """
        line = _Timeline(self, builder)
        require_key_table(builder, line.tables, [*line.keys, line.time], line.rest, line.side)
        ends = builder.both(
            builder.committed_bit(line.same), builder.negate(builder.committed_bit(line.side))
        )
        if line.until is not None:
            ends = ends * (line.way * builder.column(line.time) - builder.column(line.until) - 1)
        builder.require(line.source, ends)

    def _require_tolerance(self, builder: Builder) -> None:
        """Each breakpoint carries the expiry time of the previous match, and no row is later than that."""
        line = _Timeline(self, builder)
        assert line.until is not None
        assert line.reach is not None
        source, forever = line.source, line.forever
        until, side = builder.column(line.until), builder.committed_bit(line.side)
        family = builder.family()
        own = line.way * builder.column(line.time) + line.apart + line.reach
        family.left(source, until + family.alpha * line.index_before)
        family.right(source, forever + side * (own - forever) + family.alpha * builder.index(source))
        width = max(line.width, line.reach.bit_length())
        builder.nonnegative(source, until - builder.column(line.last), width)


class _Timeline:
    """The columns of an as-of join and of its breakpoints. For a forward join, time is reversed.

    Attributes:
        source: the table of breakpoints, sorted by key and then by time.
        keys, time, rest, side: each breakpoint's key, time and matched values, and whether it is a right row.
        keys_before, rest_before: those of the previous breakpoint, cyclically.
        last, size, some: of the previous breakpoint's output rows, the last time, the count, and whether any exist.
        same: whether both breakpoints have the same key.
        until: the last time at which the previous match is valid; None without a tolerance.
        turn, nth: each output row's breakpoint, and its position among that breakpoint's rows.
        way: -1 where time runs backwards, else 1.
        apart: the minimum time from a right row to a row that matches it.
        reach: the maximum such time, minus `apart`.
        forever, width: the latest possible time, and the bit width of a difference of times.
    """

    def __init__(self, join: AsofJoin, builder: Builder) -> None:
        if len(join.witnesses) != 2:
            raise StatementError("The as-of join does not have its two witness tables.")
        self.tables = tables = JoinTables(join, builder)
        self.way, self.apart = (-1 if join.forward else 1), int(not join.exact)
        self.reach = tolerance_in_cells(join.tolerance, tables.right_key[-1], self.apart)
        by, taken = len(join.on) - 1, len(join.right)
        kinds = [*BEFORE.values()][: 4 if self.reach is None else 5]
        self.keys, columns, self.side = split_key_table(
            builder, join.witnesses[0], tables.right_key[:-1], 1 + by + 2 * taken + len(kinds)
        )
        self.time, *columns = columns
        self.rest, columns = columns[:taken], columns[taken:]
        self.keys_before, columns = columns[:by], columns[by:]
        self.rest_before, columns = columns[:taken], columns[taken:]
        self.last, self.size, self.some, self.same, *until = columns
        self.until = until[0] if until else None
        self.source = self.side.source
        numbering = builder.table(join.witnesses[1])
        if (
            numbering.extent != tables.output.extent
            or [one.type for one in numbering.columns] != [NUMBER] * 2
        ):
            raise StatementError("The witness table of an as-of join does not number the rows of its output.")
        self.turn, self.nth = numbering.columns
        times = [tables.output_key[-1], tables.right_key[-1]]
        now, before = [*self.keys, *self.rest], [*self.keys_before, *self.rest_before]
        if (
            any(each.nullable for each in (self.time, *self.keys_before, *columns, self.turn, self.nth))
            or [each.type for each in columns] != kinds
            or [each.type for each in now] != [each.type for each in before]
            or self.time.type not in {each.type for each in times}
        ):
            raise StatementError(
                "The breakpoints of an as-of join do not have the columns that its statement needs."
            )
        low, self.forever = time_range(times, self.way, self.apart)
        self.width = (self.forever - low).bit_length()
        self.is_first = builder.first(self.source, 1)
        self.index_before = builder.index(self.source) - 1 + self.is_first * self.source.extent.rows

    def gaps(self) -> Words:
        """The time from each output row's predecessor to the row."""
        keyed = np.flatnonzero(non_null_rows(self.tables.output_key))
        turn, nth = (cells_of(each)[keyed].astype(np.uint64) for each in (self.turn, self.nth))
        order = argsort((turn << np.uint64(32)) + nth)
        moments = self.way * cells_of(self.tables.output_key[-1])[keyed[order]].astype(np.int64)
        first = np.append(True, turn[order[1:]] != turn[order[:-1]])[: len(order)]
        begin = self._breakpoint_times[turn[order] % np.uint64(len(self._breakpoint_times))]
        gaps = np.zeros(self.tables.output.extent.rows, np.uint64)
        gaps[keyed[order]] = (moments - np.where(first, begin, np.roll(moments, 1))).view(np.uint64)
        return gaps

    @property
    def _breakpoint_times(self) -> Moments:
        moments: Moments = self.way * cells_of(self.time).astype(np.int64) + self.apart * cells_of(self.side)
        return moments

    def steps(self) -> Words:
        """The time from each breakpoint's predecessor to it, or the increase of its key's number minus 1."""
        later = (self._breakpoint_times - cells_of(self.last) - cells_of(self.some)).view(np.uint64)
        if not self.keys:
            return np.asarray(later)
        key, before = (Key(each).numbers[0] for each in (self.keys, self.keys_before))
        with np.errstate(over="ignore"):
            return np.where(cells_of(self.same), later, key - before - np.uint64(1))


# -- from the data ----------------------------------------------------------------------------------


def tolerance_in_cells(tolerance: Literal | None, column: SourceColumn, apart: int) -> int | None:
    """For how long a right row is the nearest at most, from the first moment on at which it can be.

    Raises:
        StatementError: it is no distance of such times.
    """
    if tolerance is None:
        return None
    reach = cell_of(tolerance, with_difference_type(column)) - apart
    if reach < 0:
        raise StatementError("The tolerance of an as-of join allows no row at all.")
    return reach


def with_difference_type(column: SourceColumn) -> SourceColumn:
    """The column as if it held distances of its values.

    Raises:
        StatementError: differences of its cells have no meaning, as for floats, whose codes only keep order.
    """
    if column.type.kind == "timestamp":
        return replace(column, type=ColumnType("duration", unit=column.type.unit))
    if not column.type.numeric:
        raise StatementError(
            f"Column {column.name!r} is {column.type.describe()}, for which an as-of join cannot prove a tolerance.",
            todo="Commit the times as whole or decimal numbers, or as timestamps.",
        )
    return column
