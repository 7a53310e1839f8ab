"""Window functions within groups: `groupby(...)` followed by `shift`, `diff`, `ffill`, `cumsum` or
`cumcount`.

Each row is related to the previous row with the same key along that key's chain (`chains`).
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence
from typing import Annotated, ClassVar, Final, Self
from typing import Literal as OneOf

from pydantic import Field, model_validator

from zkp_nb.circuits.expressions.columns import Name, get_columns
from zkp_nb.circuits.expressions.range_analysis import Found, TableBounds, ValueBound
from zkp_nb.circuits.gadgets.distinct import require_distinct_keys
from zkp_nb.circuits.gadgets.equations import Equations
from zkp_nb.circuits.gadgets.matching import not_null_bit
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.programs.expr import Expr
from zkp_nb.circuits.programs.packing import Task
from zkp_nb.circuits.programs.sources import Source, SourceColumn, common_unit_factors
from zkp_nb.circuits.statement import KeysOf, Statement, register
from zkp_nb.circuits.traits import RowOrder
from zkp_nb.circuits.wording import listed, name_of, quoted
from zkp_nb.errors import StatementError
from zkp_nb.legacy.gadgets.chains import SLOTS, ChainPayload, Chains
from zkp_nb.legacy.windows.partitioned_fill import fill_nulls, keep_values
from zkp_nb.legacy.windows.shifting import as_counted, as_lengths, whole
from zkp_nb.legacy.witness import no_witness

Function = OneOf["lag", "lead", "difference", "fill", "fill-back", "running-sum", "running-count"]
_BACK: Final = ("lead", "fill-back")
"""What looks at the rows after each."""
_FILLS: Final = ("fill", "fill-back")
_RUNNING: Final = ("running-sum", "running-count")


@register
class InGroups(Statement):
    """The rows of the input in the same order, with a column that follows from the rows of the same key before each.

    Attributes:
        by: key columns; rows with a null in one of them belong to no group, and are null in the column.
        column: of the input; none of a count.
        into: of the output; all others are the input's.
        function: `lag`, the value of the row before, `lead`, that of the row after, both null where there is none;
            `difference`, the row's own value less the one before; `fill`, the row's own value, or where that is null
            the last one before, `fill-back` the next one after; `running-sum`, of all rows up to this one;
            `running-count`, of the rows before this one.
        witnesses: a table with every key once.
    """

    kind: ClassVar[str] = "in-groups"
    strength: ClassVar[int] = 12
    shape: ClassVar[tuple[int, int, int] | None] = (1, 1, 1)
    row_order = RowOrder.READ

    by: Annotated[tuple[Name, ...], Field(min_length=1, max_length=4)]
    column: Name | None
    into: Name
    function: Function

    @model_validator(mode="after")
    def _complete(self) -> Self:
        if len(self.witnesses) != 1:
            raise StatementError("The statement needs exactly one witness table of keys.")
        if (self.column is None) != (self.function == "running-count"):
            raise StatementError(
                "A running count takes no column, and every other window function needs one."
            )
        if self.into in self.by:
            raise StatementError("The output column cannot be one of the group keys.")
        return self

    def sentence(self, names: Mapping[str, str]) -> str:
        output, source = name_of(names, self.outputs[0]), name_of(names, self.inputs[0])
        column = "" if self.column is None else quoted(self.column)
        what = {
            "lag": f"{column} of the row before",
            "lead": f"{column} of the row after",
            "difference": f"{column} less that of the row before",
            "fill": f"{column}, or where that is null the last one before it",
            "fill-back": f"{column}, or where that is null the next one after it",
            "running-sum": f"the sum of {column} up to this row",
            "running-count": "the number of rows before",
        }[self.function]
        return (
            f"{output} has the rows of {source} in the same order, with {quoted(self.into)} = {what}, among rows of "
            f"the same {listed(map(quoted, self.by))}; null where a key is."
        )

    def value_bounds(self, tables: Mapping[str, TableBounds]) -> Found:
        source = tables[self.inputs[0]]
        if self.column is None:
            return {self.into: ValueBound(source.rows)}
        value = source[self.column]
        match self.function:
            case "difference":
                value += value
            case "running-sum":
                value = value.sum_over(source.rows)
        return {self.into: value}

    def unique_keys(self, known: KeysOf) -> Iterable[Collection[str]]:
        yield from (key for key in known(self.inputs[0]) if self.into not in key)
        if self.function == "running-count":
            yield (*self.by, self.into)

    def tasks(self, builder: Builder) -> Sequence[Task]:
        return [self._each_once, self._by_row, self._in_order]

    def _each_once(self, builder: Builder) -> None:
        keys = builder.table(self.witnesses[0])
        require_distinct_keys(builder, keys, keys.columns)

    def _by_row(self, builder: Builder) -> None:
        """The constraints that concern each row on its own."""
        source, output = (builder.table(each) for each in (*self.inputs, *self.outputs))
        equations = Equations(builder, source, output)
        equations.copy_unchanged({self.into})
        equations.close()
        theirs, ours = self.sides(source, output)
        keys = get_columns(output, self.by)
        there = not_null_bit(builder, keys)
        if self.function in _FILLS:
            assert theirs is not None
            keep_values(builder, theirs, ours, there)
        elif self.function == "difference":
            builder.value(ours)
        elif self.function in _RUNNING:
            builder.require(output, builder.null(ours) - builder.negate(there))
        if any(key.nullable for key in keys):
            equations = Equations(builder, source, output)
            equations.require_null(ours)
            equations.close(builder.negate(there))

    def _in_order(self, builder: Builder) -> None:
        source, output, known = (
            builder.table(each) for each in (*self.inputs, *self.outputs, *self.witnesses)
        )
        keys = get_columns(output, self.by)
        theirs, ours = self.sides(source, output)
        chains = Chains(keys, forward=self.function not in _BACK)
        chains.compile(builder, known, lambda alpha: self._told(builder, chains, known, theirs, ours, alpha))

    def _told(
        self,
        builder: Builder,
        chains: Chains,
        known: Source,
        theirs: SourceColumn | None,
        ours: SourceColumn,
        alpha: Expr,
    ) -> ChainPayload:
        if len(ours.parts) + 2 > SLOTS:
            raise StatementError(
                f"Column {ours.name!r} is {ours.type.describe()}, which is too wide for this statement.",
                todo="Prove the step as a query.",
            )
        value, *_ = powers = builder.powers(alpha, len(ours.parts) + 1)
        null = powers[-1]
        if theirs is None:
            # A row says of the one before how many it has before it, and that one more than it has itself.
            count = [(value, ours.cell())]
            return ChainPayload(count, count, builder.constant(0), more=1)
        if self.function in _FILLS:
            return fill_nulls(builder, chains, known, theirs, ours, alpha)
        if self.function in ("lag", "lead"):
            left, right = common_unit_factors([ours, theirs])
            return ChainPayload(
                builder.terms([ours], alpha, [left]), builder.terms([theirs], alpha, [right]), null
            )
        theirs = as_lengths(theirs)
        left, right = common_unit_factors([ours, theirs])
        total, x = (value * left, ours.cell()), (value * right, theirs.cell())
        if self.function == "running-sum":
            return ChainPayload([total, (-1 * x[0], x[1])], [total], builder.constant(0))
        assert ours.null
        # The first difference is null. What its row says beside that is for nobody to compare.
        free = builder.aux(known, "first", no_witness)
        return ChainPayload([x, (-1 * total[0], total[1]), (null, ours.null)], [x], x[0] * free + null)

    def sides(self, source: Source, output: Source) -> tuple[SourceColumn | None, SourceColumn]:
        """The column of the input, where there is one, and that of the output.

        Raises:
            StatementError: they do not fit the statement.
        """
        theirs = None if self.column is None else source.column(self.column)
        ours = output.column(self.into)
        if self.function in ("lag", "lead", *_FILLS):
            assert theirs is not None
            common_unit_factors([ours, theirs])
            if self.function in _FILLS and not theirs.nullable:
                raise StatementError(f"Column {theirs.name!r} has no nulls to fill.")
        else:
            whole(ours, nulls=True)
            if theirs is not None:
                theirs = as_lengths(theirs) if self.function == "difference" else as_counted(theirs)
                whole(theirs)
                common_unit_factors([ours, theirs], source.extent.rows)
            elif ours.type.kind not in ("int", "decimal") or ours.unit != 1:
                raise StatementError(f"Column {ours.name!r} holds row counts, but is not an integer column.")
        if not ours.nullable and self.function in ("lag", "lead", "difference"):
            raise StatementError(
                f"Column {ours.name!r} is not nullable, but the first or last row of each group must be null."
            )
        return theirs, ours
