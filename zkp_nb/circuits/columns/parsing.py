"""Strings parsed as numbers and dates: `pd.to_datetime(df.day)`, `df.price.str.replace("$",
"").astype(float)`.

This statement does not look into strings, which may be committed as hashes. A public rule enumerates the possible
strings and their values; the prover commits to this list, proves that it is the rule's list, and looks up
each row in it. Which strings occur is not disclosed.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from functools import partial, reduce
from operator import add
from typing import TYPE_CHECKING, Annotated, Any, ClassVar, NamedTuple

from pydantic import Field, model_validator

from zkp_nb.circuits.expressions.columns import Name
from zkp_nb.circuits.expressions.formats import Listing, Rule, listing
from zkp_nb.circuits.expressions.range_analysis import Found, TableBounds, ValueBound, cell_bound
from zkp_nb.circuits.expressions.values import cells_of, not_null_mask
from zkp_nb.circuits.gadgets.equations import Equations
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.programs.expr import Expr
from zkp_nb.circuits.programs.packing import Task
from zkp_nb.circuits.programs.program import Extent
from zkp_nb.circuits.programs.sources import Listed, Source, SourceColumn
from zkp_nb.circuits.statement import DocumentModel, FormatVersion, Statement, register
from zkp_nb.circuits.traits import RowOrder
from zkp_nb.circuits.wording import listed, name_of, quoted, value_text
from zkp_nb.errors import StatementError
from zkp_nb.formats.cells.vectors import Mask, Places, first_indices
from zkp_nb.srs import table_depth
from zkp_nb.util.arrays import np

if TYPE_CHECKING:
    from zkp_nb.proving.bound_table import BoundTable

Text = Annotated[str, Field(max_length=80)]


class Parsed(DocumentModel):
    """An output column that holds the parsed values of an input column's strings.

    Attributes:
        column: of the input, of texts.
        into: of the output, of numbers, dates or times.
        formats, low, high, missing: as in `Rule`.
    """

    column: Name
    into: Name
    formats: Annotated[tuple[Text, ...], Field(min_length=1, max_length=8)]
    low: Any
    high: Any
    missing: Annotated[tuple[Text, ...], Field(max_length=12)]

    @model_validator(mode="after")
    def _check_formats(self) -> Parsed:
        if any(len(set(each)) != len(each) for each in (self.formats, self.missing)):
            raise StatementError("A format, or a string that means null, is named twice.")
        self.rule.examples()  # raises if a format or a bound is invalid
        return self

    @property
    def rule(self) -> Rule:
        """Which texts there may be."""
        return Rule(self.formats, self.low, self.high, self.missing)

    def sides(self, source: Source, output: Source) -> _Sides:
        """Both columns, and what the rule allows.

        Raises:
            StatementError: the one is no text, or the rule does not fit the type of the other.
        """
        ours, theirs = output.column(self.into), text_column(source, self.column)
        return _Sides(theirs, ours, listing(self.rule, ours.type, theirs.type))

    def holds(self, parent: BoundTable, child: BoundTable) -> bool:
        """Whether it is true of every row; raises as `sides`."""
        return not self.sides(parent.source, child.source).wrong_rows().any()

    def __str__(self) -> str:
        rule = self.rule
        phrase = f"{quoted(self.column)} read as a {rule.noun}"
        if self.into != self.column:
            phrase = f"{quoted(self.into)} = {phrase}"
        examples = (
            value_text(text) + (f" for {value}" if text != value else "") for text, value in rule.examples()
        )
        written = listed(examples, "or")
        phrase += f", from {self.low} to {self.high} and written like {written}"
        return phrase + (f", null for {listed(map(value_text, self.missing), 'or')}" if self.missing else "")


class _Sides(NamedTuple):
    """Both columns, and what the rule allows."""

    theirs: SourceColumn
    ours: SourceColumn
    listing: Listing

    def places(self) -> Places:
        """Each string's row in the list, found by its head (0 for a null); arbitrary if it is not listed."""
        return first_indices(self.listing.cells(0), cells_of(self.theirs))

    def wrong_rows(self) -> Mask:
        """In which rows the output has another value than the text says, or the rule has no such text."""
        at = self.places()
        wrong: Mask = (
            (self.listing.cells(0)[at] != cells_of(self.theirs))
            | (self.listing.cells(-2)[at] != cells_of(self.ours))
            | ((at < self.listing.nulls) == not_null_mask(self.ours))
        )
        return wrong


@register
class Parsing(Statement):
    """Output columns hold the parsed values of input strings; nulls stay null, and other columns are carried over.

    Attributes:
        columns: what is read. The output has all columns of the input, and those.
        packed: whether a column that is read holds packed strings.
    """

    kind: ClassVar[str] = "parsed"
    strength: ClassVar[int] = 12
    shape: ClassVar[tuple[int, int, int] | None] = (1, 1, 1)
    row_order = RowOrder.KEPT

    columns: Annotated[tuple[Parsed, ...], Field(min_length=1, max_length=16)]
    packed: bool = Field(default=False, exclude_if=lambda packed: not packed)

    @property
    def format_version(self) -> FormatVersion:
        return 5 if self.packed else 1

    @model_validator(mode="after")
    def _check_targets(self) -> Parsing:
        if len({each.into for each in self.columns}) != len(self.columns):
            raise StatementError("A column is read twice.")
        return self

    def sentence(self, names: Mapping[str, str]) -> str:
        output, source = name_of(names, self.outputs[0]), name_of(names, self.inputs[0])
        return (
            f"{output} has the rows of {source} in the same order, with {'; '.join(map(str, self.columns))}."
        )

    def value_bounds(self, tables: Mapping[str, TableBounds]) -> Found:
        source, output = (tables[each].source for each in (*self.inputs, *self.outputs))
        bounds: dict[str | None, ValueBound] = {}
        for parsed in self.columns:
            _, ours, allowed = parsed.sides(source, output)
            bounds[parsed.into] = cell_bound(ours, *(row[-2] for row in allowed.rows))
        return bounds

    def tasks(self, builder: Builder) -> Sequence[Task]:
        if self.packed != reads_packed(builder.table(self.inputs[0]), self.columns):
            raise StatementError("The statement does not say correctly whether its strings are packed.")
        return [partial(self._require_parsed, at) for at in range(len(self.columns))]

    def _require_parsed(self, at: int, builder: Builder) -> None:
        source, output = (builder.table(each) for each in (*self.inputs, *self.outputs))
        sides = self.columns[at].sides(source, output)
        if at == 0:
            equations = Equations(builder, source, output)
            equations.copy_unchanged({each.into for each in self.columns})
            equations.close()
        rows, nulls = sides.listing.rows, sides.listing.nulls
        table = Listed(Extent(table_depth(len(rows)), len(rows)))
        *parts, value = (
            builder.aux(table, f"{label}/{at}", partial(sides.listing.cells, slot))
            for slot, label in (*enumerate(sides.theirs.parts), (-2, "value"))
        )
        # The nulls come first in the list, so their flags are public masks.
        slots = (*parts, builder.first(table, 1), value, builder.first(table, nulls))

        def fingerprint(alpha: Expr) -> Expr:
            return reduce(
                add,
                (power * slot for power, slot in zip(builder.powers(alpha, len(slots)), slots, strict=True)),
            )

        public = builder.family()
        public.left(table, fingerprint(public.alpha))
        public.add_public([((1,), row) for row in rows])
        lookup = builder.family()
        lookup.left(source, builder.fingerprint([sides.theirs, sides.ours], lookup.alpha))
        lookup.look_up_in(
            table,
            fingerprint(lookup.alpha),
            f"occurrences/{at}",
            lambda: np.bincount(sides.places(), minlength=len(rows)),
        )


def reads_packed(source: Source, columns: Sequence[Parsed]) -> bool:
    return any(source.column(parsed.column).type.words for parsed in columns)


def text_column(source: Source, name: str) -> SourceColumn:
    """The column of that name.

    Raises:
        StatementError: it holds no texts.
    """
    column = source.column(name)
    if column.type.kind != "text":
        raise StatementError(
            f"Column {name!r} of `{source.record.name}` is {column.type.describe()}, not a string column.",
            todo="Name a column of texts.",
        )
    return column
