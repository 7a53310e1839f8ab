"""Strings parsed as numbers and dates: `pd.to_datetime(df.day)`, `df.price.str.replace("$",
"").astype(float)`.

This statement does not look into strings, which may be committed as hashes. A public rule enumerates the possible
strings and their values; the prover commits to this list, proves that it is the rule's list, and looks up
each row in it. Which strings occur is not disclosed.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from datetime import date
from decimal import Decimal
from fractions import Fraction
from functools import partial, reduce
from operator import add
from typing import Annotated, Any, ClassVar, Final, NamedTuple

import numpy as np
from pydantic import Field, model_validator

from zkp_nb.circuits.columns.format_inference import Value, bounds_of, formats_of
from zkp_nb.circuits.expressions.columns import Name
from zkp_nb.circuits.expressions.formats import Listing, Rule, listing
from zkp_nb.circuits.expressions.literals import Literal, literal, number_literal
from zkp_nb.circuits.expressions.range_analysis import Found, TableBounds, ValueBound, of_cells
from zkp_nb.circuits.expressions.values import COMMON, cells_of, data_of, present_of, some_values
from zkp_nb.circuits.gadgets.equations import Equations, aligned, check_follows
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.programs.compare import Mask
from zkp_nb.circuits.programs.expr import Expr
from zkp_nb.circuits.programs.packing import Task
from zkp_nb.circuits.programs.program import Extent
from zkp_nb.circuits.programs.sources import Listed, Source, SourceColumn
from zkp_nb.circuits.statement import DocumentModel, FormatVersion, Statement, register
from zkp_nb.circuits.wording import listed, name_of, quoted, value_text
from zkp_nb.errors import StatementError
from zkp_nb.formats.cells.columns import Column
from zkp_nb.formats.cells.encoding import hash_scalar
from zkp_nb.formats.cells.packed import pack_scalar
from zkp_nb.formats.cells.types import ColumnType
from zkp_nb.formats.cells.vectors import Places, places
from zkp_nb.proving.bound_table import BoundTable, records_of, source_of
from zkp_nb.srs import table_depth

_READ: Final = ("int", "decimal", "date", "timestamp")
_BLANKS: Final = " \t?*.-_#<>()[]"
_NOTHING: Final = ("", "na", "n/a", "nan", "null", "none", "nil", "unknown", "missing")
"""What people write where there is no value, without the blanks around it."""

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
    def _each_once(self) -> Parsed:
        if any(len(set(each)) != len(each) for each in (self.formats, self.missing)):
            raise StatementError("A format, or a string that means null, is named twice.")
        self.rule.examples()  # which there are of formats and bounds alone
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
        return not self.sides(source_of(parent), source_of(child)).wrong().any()

    def __str__(self) -> str:
        rule = self.rule
        told = f"{quoted(self.column)} read as a {rule.noun}"
        if self.into != self.column:
            told = f"{quoted(self.into)} = {told}"
        examples = (
            value_text(text) + (f" for {value}" if text != value else "") for text, value in rule.examples()
        )
        written = listed(examples, "or")
        told += f", from {self.low} to {self.high} and written like {written}"
        return told + (f", null for {listed(map(value_text, self.missing), 'or')}" if self.missing else "")


class _Sides(NamedTuple):
    """Both columns, and what the rule allows."""

    theirs: SourceColumn
    ours: SourceColumn
    listing: Listing

    def places(self) -> Places:
        """The row of the list that has each text; any where none has it. Heads tell texts apart, and a null has 0."""
        return places(self.listing.cells(0), cells_of(self.theirs))

    def wrong(self) -> Mask:
        """In which rows the output has another value than the text says, or the rule has no such text."""
        at = self.places()
        wrong: Mask = (
            (self.listing.cells(0)[at] != cells_of(self.theirs))
            | (self.listing.cells(-2)[at] != cells_of(self.ours))
            | ((at < self.listing.nulls) == present_of(self.ours))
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

    columns: Annotated[tuple[Parsed, ...], Field(min_length=1, max_length=16)]
    packed: bool = Field(default=False, exclude_if=lambda packed: not packed)

    @property
    def format_version(self) -> FormatVersion:
        return 5 if self.packed else 1

    @model_validator(mode="after")
    def _each_once(self) -> Parsing:
        if len({each.into for each in self.columns}) != len(self.columns):
            raise StatementError("A column is read twice.")
        return self

    def sentence(self, names: Mapping[str, str]) -> str:
        output, source = name_of(names, self.outputs[0]), name_of(names, self.inputs[0])
        return (
            f"{output} has the rows of {source} in the same order, with {'; '.join(map(str, self.columns))}."
        )

    def reaches(self, tables: Mapping[str, TableBounds]) -> Found:
        source, output = (tables[each].source for each in (*self.inputs, *self.outputs))
        found: dict[str | None, ValueBound] = {}
        for each in self.columns:
            _, ours, allowed = each.sides(source, output)
            found[each.into] = of_cells(ours, *(row[-2] for row in allowed.rows))
        return found

    def tasks(self, builder: Builder) -> Sequence[Task]:
        if self.packed != _reads_packed(builder.table(self.inputs[0]), self.columns):
            raise StatementError("The statement does not say correctly whether its strings are packed.")
        return [partial(self._read, at) for at in range(len(self.columns))]

    def _read(self, at: int, builder: Builder) -> None:
        source, output = (builder.table(each) for each in (*self.inputs, *self.outputs))
        sides = self.columns[at].sides(source, output)
        if at == 0:
            equations = Equations(builder, source, output)
            equations.carried({each.into for each in self.columns})
            equations.close()
        rows, nulls = sides.listing.rows, sides.listing.nulls
        table = Listed(Extent(table_depth(len(rows)), len(rows)))
        *parts, value = (
            builder.aux(table, f"{label}/{at}", partial(sides.listing.cells, slot))
            for slot, label in (*enumerate(sides.theirs.parts), (-2, "value"))
        )
        # What is null stands in places that everybody knows.
        slots = (*parts, builder.first(table, 1), value, builder.first(table, nulls))

        def fingerprint(alpha: Expr) -> Expr:
            return reduce(
                add,
                (power * slot for power, slot in zip(builder.powers(alpha, len(slots)), slots, strict=True)),
            )

        public = builder.family()
        public.left(table, fingerprint(public.alpha))
        public.listed([((1,), row) for row in rows])
        found = builder.family()
        found.left(source, builder.fingerprint([sides.theirs, sides.ours], found.alpha))
        found.among(
            table,
            fingerprint(found.alpha),
            f"occurrences/{at}",
            lambda: np.bincount(sides.places(), minlength=len(rows)),
        )


def _reads_packed(source: Source, columns: Sequence[Parsed]) -> bool:
    return any(source.column(parsed.column).type.words for parsed in columns)


def state_parsed(parent: BoundTable, child: BoundTable, columns: Sequence[Parsed]) -> Parsing:
    """States that columns of the child are what texts of the parent say.

    Raises:
        StatementFalse: they are not, or another column is not the parent's.
        StatementError: the rules do not fit the tables.
    """
    statement = Parsing(
        inputs=(parent.dataset_id,),
        outputs=(child.dataset_id,),
        columns=tuple(columns),
        packed=_reads_packed(source_of(parent), columns),
    )
    statement.programs(records_of(parent, child))
    source, output = source_of(parent), source_of(child)
    masks = {each.into: each.sides(source, output).wrong() for each in columns}
    check_follows(parent, child, masks)
    return statement


def made(table: BoundTable, column: Parsed, type_: ColumnType) -> Column:
    """The column that the texts of a table say.

    Raises:
        StatementError: the rule has not all of them.
    """
    theirs = text_column(source_of(table), column.column)
    allowed = listing(column.rule, type_, theirs.type)
    heads = allowed.cells(0)
    at = places(heads, cells_of(theirs))
    if (heads[at] != cells_of(theirs)).any():
        raise StatementError(f"The strings of column {column.column!r} do not match the parsing rule.")
    null = at < allowed.nulls
    return Column.of(column.into, type_, (allowed.cells(-2)[at],), null if null.any() else None)


def became_values(parent: BoundTable, child: BoundTable) -> list[str]:
    """Texts that became numbers, dates or times under the same names."""
    texts = {each.name for each in parent.table.columns if each.type.kind == "text"}
    return [each.name for each in child.table.columns if each.name in texts and each.type.kind in _READ]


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


class Asked(NamedTuple):
    """A column to parse, with the known parts of its rule; the rest is inferred from the data."""

    column: str
    into: str
    formats: tuple[str, ...] = ()
    low: object = None
    high: object = None
    missing: tuple[str, ...] | None = None

    def of(self, parent: BoundTable, child: BoundTable) -> Parsed:
        """The part of a document, with bounds that tell little of the values.

        Raises:
            StatementError: the texts are not at hand, or written in no known format, or one that became null is rare.
        """
        source, output = source_of(parent), source_of(child)
        aligned(source, output)
        theirs, ours = text_column(source, self.column), output.column(self.into)
        formats, missing = self.formats, self.missing
        if not formats or missing is None:
            meanings = _meanings(theirs, ours)
            if not formats and not any(each is not None for each in meanings.values()):
                raise StatementError(
                    f"The strings of column {theirs.name!r} are not available.", todo="Name their formats."
                )
            rows = partial(_rows_with, theirs)
            missing = _told(theirs, meanings) if missing is None else missing
            there = {text: each for text, each in meanings.items() if each is not None}
            formats = formats or formats_of(there, rows)
        cells = some_values(ours)
        least, most = (_value(ours, int(end)) for end in (cells.min(), cells.max()))
        bounds = bounds_of(least, most, ours.type.scale or 0)
        low, high = (
            bound(found if given is None else given)
            for given, found in zip((self.low, self.high), bounds, strict=True)
        )
        return Parsed(
            column=self.column, into=self.into, formats=formats, low=low, high=high, missing=missing
        )


def bound(value: object) -> Literal:
    """The least or greatest value of a rule, as documents have it."""
    return literal(value, ColumnType("date")) if isinstance(value, (str, date)) else number_literal(value)


def _value(column: SourceColumn, cell: int) -> Value:
    found = column.type.decode(cell)
    if isinstance(found, date):
        return found
    if not isinstance(found, (int, Decimal)) or isinstance(found, bool):
        raise StatementError(
            f"Column {column.name!r} is {column.type.describe()}, which strings cannot be parsed into.",
            todo=column.how_exact(),
        )
    return Fraction(found)


def _meanings(theirs: SourceColumn, ours: SourceColumn) -> dict[str, Value | None]:
    """What those texts were read as that are at hand."""
    texts = data_of(theirs).texts
    heads = np.array([_head(theirs, text) for text in texts], np.uint64)
    found: dict[str, Value | None] = {}
    for text, head, row in zip(texts, heads, places(cells_of(theirs), heads) if texts else (), strict=True):
        if cells_of(theirs)[row] == head:
            there = present_of(ours)[row]
            found[text] = _value(ours, int(cells_of(ours)[row])) if there else None
    return found


def _rows_with(column: SourceColumn, text: str) -> int:
    """How many rows hold a text."""
    return int(np.count_nonzero(cells_of(column) == np.uint64(_head(column, text))))


def _head(column: SourceColumn, text: str) -> int:
    encoded = text.encode()
    return pack_scalar(encoded, 0)[0] if column.type.words else hash_scalar("text", encoded)[0]


def worth_telling(text: str, rows: int) -> bool:
    """Whether everybody may be told that a text means null: it says nothing, or many rows hold it."""
    return text.strip(_BLANKS).casefold() in _NOTHING or rows >= COMMON


def _told(column: SourceColumn, meanings: Mapping[str, Value | None]) -> tuple[str, ...]:
    """The texts that became null."""
    found = [text for text, value in meanings.items() if value is None]
    for text in found:
        if not worth_telling(text, _rows_with(column, text)):
            raise StatementError(
                f"Few rows hold one of the texts of column {column.name!r} that became null.",
                why="Such texts are told to everybody.",
                todo="Name them as `missing`.",
            )
    return tuple(sorted(found))
