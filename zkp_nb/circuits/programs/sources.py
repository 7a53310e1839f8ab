"""The tables of a program: committed columns by name, with their types, checked for compatibility."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from functools import cached_property
from typing import TYPE_CHECKING, NamedTuple, Protocol

from zkp_nb.circuits.programs.program import Extent
from zkp_nb.circuits.programs.usage import Property, TypeUsage, properties_of
from zkp_nb.errors import ColumnMissing, StatementError
from zkp_nb.formats.cells.encoding import FIELD_MODULUS, Cells
from zkp_nb.formats.cells.rounding import rounding_advice
from zkp_nb.formats.cells.types import UNITS, ColumnType
from zkp_nb.formats.records import SAFE_INTEGER, DatasetRecord
from zkp_nb.srs import MAX_ROWS, table_depth
from zkp_nb.util.suggestions import column_advice

if TYPE_CHECKING:
    from zkp_nb.formats.cells.columns import Column
    from zkp_nb.table import Table


class Placed(Protocol):
    """A table whose rows have known positions: a committed table, or a `Listed` one."""

    @property
    def extent(self) -> Extent:
        """Where its rows lie."""


class Listed(NamedTuple):
    """A table of auxiliary columns, made for one proof."""

    extent: Extent


class Cell(NamedTuple):
    """One committed vector of a table: what a term of an operand refers to."""

    source: Source
    column: int
    part: str

    @property
    def of(self) -> SourceColumn:
        """The column that it is a part of."""
        return self.source.columns[self.column]


@dataclass(frozen=True, eq=False)
class SourceColumn:
    """A column of a record."""

    source: Source
    number: int
    name: str
    type: ColumnType
    nullable: bool

    @property
    def parts(self) -> tuple[str, ...]:
        """Labels of the parts that hold the value."""
        return self.type.parts

    def cell(self, part: str = "value") -> Cell:
        """The committed vector of that part.

        Raises:
            StatementError: the column has no such part, for example a string column used as a number.
        """
        if part not in (*self.parts, "null"):
            raise StatementError(
                f"Column {self.name!r} is {self.type.describe()}, which this statement cannot use."
            )
        return Cell(self.source, self.number, part)

    @property
    def null(self) -> Cell | None:
        """The null companion, None where the column has none."""
        return self.cell("null") if self.nullable else None

    @cached_property
    def json_integer_range(self) -> range:
        """The integers that statements write as JSON numbers and that equal their own cells."""
        low, high = self.type.interval() or (0, -1)
        whole = self.type.kind == "int" and not self.type.wide
        return range(max(low, -SAFE_INTEGER), min(high, SAFE_INTEGER) + 1) if whole else range(0)

    @property
    def unit(self) -> int:
        """The number of cell units in one unit of the value."""
        return UNITS[self.type.unit] if self.type.unit else int(10 ** (self.type.scale or 0))

    @property
    def family(self) -> tuple[str, str | None]:
        """Columns of one family hold values that can be compared cell by cell, once their units agree."""
        if self.type.words:
            return self.type.describe(), None
        return ("number" if self.type.kind in ("int", "decimal") else self.type.kind), self.type.zone

    def rely(self, part: str = "value") -> None:
        """Records that the statement holds only if the column is well typed; for "null", if its null flags are."""
        needed = Property.BOOLEAN_NULLS if part == "null" else properties_of(self.type, self.nullable)
        self.source.usage.relied.add(self.source.dataset, self.name, needed)

    def proven(self, properties: Property) -> None:
        """Records that the constraints just added prove these properties on every row."""
        self.source.usage.proven.add(self.source.dataset, self.name, properties)

    def exactness_advice(self, digits: int | None = None) -> str:
        """Advice for an error message: how to turn a float column into exact numbers with that many digits."""
        table = self.source.table
        return rounding_advice(
            self.name, None if table is None else table.columns[self.number].data[0], digits
        )


class FloatColumn(StatementError):
    """A statement calculates with cells, and those of this column are codes of floats."""

    def __init__(self, column: SourceColumn, what: str) -> None:
        super().__init__(
            what, why="It is committed in an order-preserving code.", todo=column.exactness_advice()
        )
        self.dataset, self.name = column.source.dataset, column.name


class Source:
    """A table of a program.

    Args:
        dataset: its id.
        record: its record.
        table: its data, where a witness is made.
        usage: where the use of its columns' types is recorded.

    Raises:
        StatementError: the record does not describe a table.
        TableError: the record holds a column type that is not known.
    """

    def __init__(
        self, dataset: str, record: DatasetRecord, table: Table | None = None, usage: TypeUsage | None = None
    ) -> None:
        self.usage = usage or TypeUsage()
        self.dataset = dataset
        self.record = record
        self.table = table
        self.extent = Extent(record.depth, record.n_rows)
        grids = record.partitions or (record,)
        if any(each.n_rows > MAX_ROWS or each.depth != table_depth(each.n_rows) for each in grids):
            # The same commitment read at two depths would be two tables.
            raise StatementError(f"The record of `{record.name}` names a depth that is not that of its rows.")
        if not record.columns:
            raise StatementError(f"The record of `{record.name}` has no columns.")
        self.columns = tuple(
            SourceColumn(self, number, column.name, ColumnType.from_json(column.type), column.nullable)
            for number, column in enumerate(record.columns)
        )
        self.data_columns = self.columns[: len(record.data_columns)]
        self._by_name = {column.name: column for column in self.columns}
        for column in self.columns:
            labels = {*column.parts, *(("null",) if column.nullable else ())}
            if any(set(each.columns[column.number].commitments) != labels for each in grids):
                raise StatementError(
                    f"Column {column.name!r} of `{record.name}` is not committed in the parts its type has."
                )
        if len(self._by_name) != len(self.columns):
            raise StatementError(f"The record of `{record.name}` names a column twice.")

    def column(self, name: str) -> SourceColumn:
        """The column of that name.

        Raises:
            StatementError: there is none.
        """
        column = self._by_name.get(name)
        if column is None:
            error = ColumnMissing(
                f"`{self.record.name}` has no column {name!r}.",
                todo=column_advice(name, self.names),
            )
            error._table = self.record.name
            raise error
        return column

    def has_column(self, name: str) -> bool:
        """Whether it has a column of that name."""
        return name in self._by_name

    @cached_property
    def names(self) -> tuple[str, ...]:
        """Names of the columns, in record order."""
        return tuple(column.name for column in self.columns)

    @cached_property
    def data_names(self) -> tuple[str, ...]:
        """The schema of a scan: the column names without the marker of a padded table."""
        return tuple(column.name for column in self.data_columns)


def _conversion_advice(first: SourceColumn, other: SourceColumn) -> str:
    floats = [column for column in (first, other) if column.type.kind == "float64"]
    if floats and "number" in (first.family[0], other.family[0]):
        return floats[0].exactness_advice()
    if first.type.kind == other.type.kind == "text":
        return "Commit both with the same width, or prove the step as a query."
    return "Convert one of them in its frame to the type of the other."


def common_unit_factors(columns: Sequence[SourceColumn], terms: int = 1) -> tuple[int, ...]:
    """Factors that bring the cells of comparable columns to one unit.

    Args:
        terms: how many cells of each column are summed before the comparison.

    Raises:
        StatementError: their types cannot be compared, or distinct values of these types can be equal modulo r.
    """
    first = columns[0]
    for other in columns[1:]:
        if other.family != first.family:
            raise StatementError(
                f"Column {first.name!r} is {first.type.describe()} in `{first.source.record.name}` and "
                f"{other.type.describe()} as {other.name!r} in `{other.source.record.name}`.",
                why="Cells of different types cannot be compared.",
                todo=_conversion_advice(first, other),
            )
    unit = max(column.unit for column in columns)
    units = tuple(unit // column.unit for column in columns)
    largest = sorted(
        factor << (column.type.bits or 64) - bool(column.type.signed)
        for factor, column in zip(units, columns, strict=True)
    )
    if terms * sum(largest[-2:]) >= FIELD_MODULUS:
        raise StatementError(
            f"The cells of column {first.name!r} are too wide, and their units too far apart, for a proof.",
            todo="Declare a smaller width, or the same scale in both tables.",
        )
    return units


def data_of(column: SourceColumn) -> Column:
    """The column's cells; needs the data."""
    assert column.source.table is not None
    return column.source.table.columns[column.number]


def part_cells(column: SourceColumn, label: str) -> Cells:
    """The cells of one committed part of the column; needs the data."""
    from zkp_nb.formats.cells.columns import held_cells  # A verifier needs no cells.

    return next(held_cells(part) for part in data_of(column).parts if part.label == label)
