"""Ranks of the values of a column, overall or among the rows with the same key.

One row for each value is its leader, and links to the next greater value by a non-negative gap; there the
rank is greater by the number of rows with the leader's value. Every row must match a leader. When ties are
broken by row order, every row links to the next row, which a witness table names. Links only go up, and there
is one start (with groups, a table with one start for each key), so the rows of a key form a single path from
its first value.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from typing import Annotated, ClassVar, Final, NamedTuple, Self

from pydantic import Field, model_validator

from zkp_nb.circuits.expressions.columns import Name
from zkp_nb.circuits.expressions.range_analysis import Found, TableBounds, ValueBound
from zkp_nb.circuits.expressions.resolved import interval
from zkp_nb.circuits.gadgets.distinct import require_distinct_keys
from zkp_nb.circuits.gadgets.equations import Equations
from zkp_nb.circuits.gadgets.matching import not_null_bit
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.programs.expr import Expr
from zkp_nb.circuits.programs.packing import Task
from zkp_nb.circuits.programs.sources import Cell, Source, SourceColumn, common_unit_factors
from zkp_nb.circuits.statement import Records, Statement, register
from zkp_nb.circuits.traits import RowOrder
from zkp_nb.circuits.windows.rank_order import Method
from zkp_nb.circuits.wording import listed, name_of, quoted
from zkp_nb.errors import StatementError
from zkp_nb.legacy.windows.shifting import whole
from zkp_nb.legacy.witness import no_witness

_EQUAL: Final[dict[Method, str]] = {
    "first": "are ranked in the order of their rows",
    "min": "have the least of their ranks",
    "max": "have the greatest of their ranks",
    "average": "have the mean of their ranks",
    "dense": "have one rank, and the next value has the next",
}

_STRANGE: Final = "A witness table of the statement does not have the columns that it needs."


class _Path(NamedTuple):
    """The number with which a path comes to a value that `m` rows have, and goes on.

    Attributes:
        times, back: it comes with `times * rank - back * m`.
        on, one: it goes on with `on * m + one` more.
        start: it begins with this.
    """

    times: int
    back: int
    on: int
    one: int
    start: int


_PATHS: Final[dict[Method, _Path]] = {
    "first": _Path(1, 0, 0, 1, 1),
    "min": _Path(1, 0, 1, 0, 1),
    "max": _Path(1, 1, 1, 0, 0),
    "average": _Path(2, 1, 2, 0, 1),
    "dense": _Path(1, 0, 0, 1, 1),
}


class _Starts(NamedTuple):
    """The columns of the table of starts.

    Attributes:
        keys: each stands there once.
        first: the value with which its path begins; and its row where rows are told apart.
    """

    keys: Sequence[SourceColumn]
    first: Sequence[SourceColumn]


@register
class Rank(Statement):
    """The rows of the input in the same order, with the ranks of a column.

    Attributes:
        by: key columns, among whose rows values are ranked; none for all rows.
        column: of the input; nulls have no rank, nor have rows with a null in their key.
        into: of the output; all others are the input's.
        method: which rank equal values have.
        descending: the greatest value has the first rank.
        witnesses: of `first` what comes next behind each row, and the start of its path; of the others that of each
            key's path, where there is a key.
    """

    kind: ClassVar[str] = "rank"
    strength: ClassVar[int] = 12
    shape: ClassVar[tuple[int, int, int] | None] = (1, 1, 1)
    row_order = RowOrder.KEPT
    numbers_ties = True

    by: Annotated[tuple[Name, ...], Field(max_length=4)]
    column: Name
    into: Name
    method: Method
    descending: bool

    @model_validator(mode="after")
    def _complete(self) -> Self:
        if len(self.witnesses) != (2 if self.method == "first" else len(self.by) > 0):
            raise StatementError(
                "The number of witness tables is wrong: ranks need two with method `first`, otherwise one if grouped."
            )
        if len(set(self.by)) != len(self.by) or self.into in self.by:
            raise StatementError("A group key is named twice, or is also the output column.")
        return self

    def sentence(self, names: Mapping[str, str]) -> str:
        output, source = name_of(names, self.outputs[0]), name_of(names, self.inputs[0])
        column, first = quoted(self.column), "greatest" if self.descending else "least"
        among, keys = "", ""
        if self.by:
            among, keys = f" among rows of the same {listed(map(quoted, self.by))}", " or a key"
        return (
            f"{output} has the rows of {source} in the same order, with {quoted(self.into)} = the rank of {column}"
            f"{among}, from the {first} value on; equal values {_EQUAL[self.method]}. Null where {column}{keys} is."
        )

    def value_bounds(self, tables: Mapping[str, TableBounds]) -> Found:
        # Nothing proves that its column can hold it. A mean of two ranks may be a half.
        return {self.into: ValueBound(2 * tables[self.inputs[0]].rows, 2)}

    def order_sensitive_inputs(self, records: Records) -> Collection[str]:
        return self.inputs if self.method == "first" else ()

    def tasks(self, builder: Builder) -> Sequence[Task]:
        return [*self.ordered, self._carried]

    @property
    def ordered(self) -> list[Task]:
        """Constrains the ranked rows to have the right rank; `placed` determines which rows those are."""
        if self.method == "first":
            steps = [self._upward, self._row_by_row]
        else:
            steps = [self._in_order]
        return [*([self._each_once] if self.by else []), *steps]

    def _each_once(self, builder: Builder) -> None:
        *_, known = self._tables(builder)
        require_distinct_keys(builder, known, self._starts(known).keys)

    def _carried(self, builder: Builder) -> None:
        source, output, *_ = self._tables(builder)
        equations = Equations(builder, source, output)
        equations.copy_unchanged({self.into})
        equations.close()
        self.placed(builder)

    def placed(self, builder: Builder) -> None:
        """Rows without a value or a key have no rank, and all others have one."""
        source, output, *_ = self._tables(builder)
        theirs, ours, keys = self.sides(source, output)
        there = not_null_bit(builder, [*keys, theirs])
        if ours.nullable or theirs.nullable or any(each.nullable for each in keys):
            missing = builder.negate(there)
            builder.require(output, builder.null(ours) - missing)
            builder.require(output, missing * builder.column(ours))
        if self.method == "average" and ours.unit == 1:
            # The path tells twice the rank, and half of an odd number is an element of the field, too.
            builder.nonnegative(output, builder.column(ours), output.extent.rows.bit_length(), there)

    def _upward(self, builder: Builder) -> None:
        """Each row's successor has a greater value, or the same value and a later position."""
        source, output, following, _ = self._tables(builder)
        theirs, ours, _ = self.sides(source, output)
        low, high = interval(theirs)
        reach, row = self._next(following)
        # They differ in the value and the row alone.
        here, onward = self._node(builder, [theirs]), self._node(builder, [reach, row])
        up, place = self._powers(builder)
        step = (onward - here - place * builder.column(row)) * builder.inverse(up)
        builder.set_values(step, no_witness)
        there = builder.negate(builder.null(ours))
        same = builder.bit(output, "same", no_witness)
        builder.require(output, same * step)
        further = builder.column(row) - builder.index(output)
        step = same * further + builder.negate(same) * step - 1
        builder.nonnegative(output, step, max(high - low, output.extent.rows - 1).bit_length(), there)

    def _row_by_row(self, builder: Builder) -> None:
        """Rows, and what comes next behind them, are the same paths."""
        source, output, following, known = self._tables(builder)
        theirs, ours, _ = self.sides(source, output)
        here, onward = self._node(builder, [theirs]), self._node(builder, self._next(following))
        start, null = self._start(builder, known), builder.null(ours)
        place = self._powers(builder)[1]
        family = builder.family()
        goes = builder.bit(output, "goes", no_witness)
        builder.require(output, null * goes)
        family.left(output, here + place * builder.index(output), builder.negate(null))
        family.right(output, onward + ours.unit, goes)
        family.right(known, start + ours.unit)

    def _in_order(self, builder: Builder) -> None:
        """Values, and those next above them, are the same paths."""
        source, output, *known = self._tables(builder)
        theirs, ours, _ = self.sides(source, output)
        path, unit = _PATHS[self.method], ours.unit
        here, null = self._node(builder, [theirs]), builder.null(ours)
        family = builder.family()
        # 1 where a value leads, 2 where it steps on, too.
        leads = builder.zero_padded_aux(
            output,
            "leads",
            no_witness,
        )
        builder.require(output, leads * (leads - 1) * (leads - 2))
        alike = builder.zero_padded_aux(output, "alike", no_witness)
        builder.require(output, null * leads)
        builder.require(output, (leads - 1) * (leads - 2) * alike)
        low, high = interval(theirs)
        gap = builder.number(
            output,
            (high - low).bit_length(),
            builder.negate(null),
            no_witness,
            below=None if known else no_witness,
        )
        up = self._powers(builder)[0]
        onward = here + up * (gap + 1) + alike * ((path.on - path.back) * unit) + path.one * unit
        # Without a mask where there need be none, as that would be one factor more.
        twice, counted = leads * (3 - leads), builder.apply_mask(output, 1 - null) - alike
        if path.back:
            family.tally(output, here - alike * (path.back * unit), twice, left=True)
            builder.family().tally(output, here, counted, left=True)
        else:
            family.tally(output, here, twice + builder.challenge("rank/beta") * counted, left=True)
        steps = leads * (leads - 1)
        if known:
            family.tally(output, onward, steps, left=False)
            start = self._start(builder, known[0])
            family.tally(known[0], start + path.start * unit, builder.constant(2), left=False)
            return
        # The free row has no more than its number, which leads to the first value.
        builder.require_zero_in_free_row(output, here)
        builder.require_zero_in_free_row(output, alike)
        least = -high if self.descending else low
        begin = builder.free_row(output) * (up * (least - 1) + (path.start - path.one) * unit)
        family.tally_with_free_row(output, onward + begin, steps, 2)

    def _powers(self, builder: Builder) -> list[Expr]:
        """What a value is multiplied by where it stands beside a rank, and what the number of its row is."""
        return builder.powers(builder.challenge("rank/alpha"), 3)[1:]

    def _places(self, builder: Builder, columns: Sequence[SourceColumn]) -> list[tuple[Expr, Cell]]:
        """Terms of a value, greater ones later, and of the number of its row."""
        up, place = self._powers(builder)
        powers = (0 - up if self.descending else up, place)
        return [(power, each.cell()) for power, each in zip(powers, columns, strict=False)]

    def _node(self, builder: Builder, columns: Sequence[SourceColumn]) -> Expr:
        """The rank and key of each row, with its own value, or with the next one and its row."""
        source, output, *others = self._tables(builder)
        _, ours, keys = self.sides(source, output)
        key = self._key(builder, keys, self._starts(others[-1]).keys if self.by else ())[0]
        rank = (builder.constant(_PATHS[self.method].times), ours.cell())
        label = "row" if columns[0].source is source else "next"
        return builder.operand(label, [rank, *self._places(builder, columns), *key])

    def _start(self, builder: Builder, known: Source) -> Expr:
        """The key and the first value of each path, and its row where rows are told apart."""
        source, output, *_ = self._tables(builder)
        starts = self._starts(known)
        key = self._key(builder, self.sides(source, output)[2], starts.keys)[1]
        return builder.operand("start", [*self._places(builder, starts.first), *key])

    def _key(
        self, builder: Builder, keys: Sequence[SourceColumn], known: Sequence[SourceColumn]
    ) -> tuple[list[tuple[Expr, Cell]], list[tuple[Expr, Cell]]]:
        """Terms of the key in both tables, of which no null is looked at."""
        alpha = builder.challenge("rank/alpha")
        ours: list[tuple[Expr, Cell]] = []
        theirs: list[tuple[Expr, Cell]] = []
        for mine, its in zip(keys, known, strict=True):
            units = common_unit_factors([mine, its])
            for part in mine.parts:
                power = builder.powers(alpha, 4 + len(ours))[-1]
                ours.append((power * units[0], mine.cell(part)))
                theirs.append((power * units[1], its.cell(part)))
        return ours, theirs

    def _tables(self, builder: Builder) -> list[Source]:
        return [builder.table(each) for each in (*self.inputs, *self.outputs, *self.witnesses)]

    def sides(self, source: Source, output: Source) -> tuple[SourceColumn, SourceColumn, list[SourceColumn]]:
        """The column that is ranked, that of its ranks, and the key's, as the output has them.

        Raises:
            StatementError: they do not fit the statement.
        """
        theirs, ours = source.column(self.column), output.column(self.into)
        interval(theirs)
        whole(ours, nulls=True)
        if ours.type.kind not in ("int", "decimal"):
            raise StatementError(f"Column {ours.name!r} is {ours.type.describe()}, and ranks are numbers.")
        return theirs, ours, [output.column(name) for name in self.by]

    def _next(self, table: Source) -> tuple[SourceColumn, SourceColumn]:
        """The columns of the table of what comes next: the value, and its row.

        Raises:
            StatementError: it has others.
        """
        if len(table.columns) != 2 or any(each.nullable for each in table.columns):
            raise StatementError(_STRANGE)
        return table.columns[0], table.columns[1]

    def _starts(self, table: Source) -> _Starts:
        """The columns of the table of starts.

        Raises:
            StatementError: it has others, or several rows without a key.
        """
        keys, first = table.columns[: len(self.by)], table.columns[len(self.by) :]
        if len(first) != 1 + (self.method == "first") or any(each.nullable for each in table.columns):
            raise StatementError(_STRANGE)
        if not self.by and table.extent.rows != 1:
            raise StatementError("The witness table of an ungrouped ranking must have exactly one row.")
        return _Starts(keys, first)
