"""The compiler from statements to programs.

The author of a statement describes its meaning; the builder adds what soundness needs: masks, boolean
constraints, limbs, multiplicities, challenges, and the grouping of fractions into helpers. Unsound
constructions cannot be expressed: a sum or a constraint without its table's mask, a weight that is not known
to be 0 or 1, a helper in a denominator, or a positional comparison of tables with different extents. The
rules are specified in docs/specification/statements.md, so that two implementations agree bit for bit.

When the tables are available, the same run computes the witness. The program never depends on it.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from typing import TYPE_CHECKING, Final

from zkp_nb.circuits.programs.draft import Draft
from zkp_nb.circuits.programs.expr import Entry, Expr
from zkp_nb.circuits.programs.families import Family
from zkp_nb.circuits.programs.positional import Side
from zkp_nb.circuits.programs.program import ELEMENTS, Aux, Commitment, Extent, Operand, check_columns
from zkp_nb.circuits.programs.ranges import Values
from zkp_nb.circuits.programs.sources import Cell, Placed, Source, SourceColumn, common_units
from zkp_nb.circuits.programs.usage import Property, TypeUsage, holds_interval
from zkp_nb.circuits.programs.witness import LIMB_BITS, Words, evaluate, words
from zkp_nb.errors import StatementError
from zkp_nb.formats.cells.encoding import Cells
from zkp_nb.formats.records import DatasetRecord
from zkp_nb.srs import MAX_DEPTH
from zkp_nb.util.arrays import np

if TYPE_CHECKING:
    from zkp_nb.table import Table

LARGEST: Final = MAX_DEPTH
"""No program is deeper than a table of this depth."""

_HOPELESS: Final = 4
"""No other width of limbs brings down so many times the columns that a proof has room for."""

_FOREIGN = "A constraint may only speak of tables with the same rows in the same places."


class Builder(Draft):
    """Compiles one program.

    Args:
        records: the records of the datasets that the statement names, by id.
        tables: their data, where the witness is wanted.

    Attributes:
        usage: the column types that it relies on and proves, together with the builders derived from it.
    """

    shared = Draft.shared | {"_records", "_tables", "_known", "usage", "_copied"}

    def __init__(
        self, records: Mapping[str, DatasetRecord], tables: Mapping[str, Table] | None = None,
        elements: int = ELEMENTS,
    ) -> None:  # fmt: skip
        self._records = records
        self._tables = tables
        self._known: dict[str, Source] = {}
        self.usage = TypeUsage()
        self._copied: frozenset[SourceColumn] = frozenset()
        super().__init__(elements)

    def _empty(self, limb_bits: int = LIMB_BITS) -> None:
        super()._empty(limb_bits)
        self._sources: dict[str, Source] = {}
        self._numbers: dict[Commitment, int] = {}
        self._bits: set[Expr] = set()
        self._plain_cells: dict[Expr, Cell] = {}
        self._confined: dict[Expr, Extent] = {}
        self._cells: dict[Expr, Cells] = {}
        self._aux_cells: list[Cells] = []

    # -- tables, columns, scalars ---------------------------------------------------------------

    @property
    def proving(self) -> bool:
        """Whether the data are available, so that a witness is computed."""
        return self._tables is not None

    def table(self, dataset: str, *, may_be_empty: bool = False) -> Source:
        """The committed table of that id.

        Raises:
            StatementError: its record is missing, it has no rows, or its commitments belong to another trusted setup.
        """
        if dataset not in self._known:
            record = self._records.get(dataset)
            if record is None:
                raise StatementError(f"The record of dataset {dataset[:12]} is missing.")
            if record.partitions:
                raise StatementError(
                    f"`{record.name}` is partitioned, and this statement is about one table."
                )
            if any(each.record.srs_id != record.srs_id for each in self._known.values()):
                raise StatementError(
                    "The tables are committed under different setups.",
                    todo="Commit all of them again under one setup.",
                )
            table = None if self._tables is None else self._tables[dataset]
            self._known[dataset] = Source(dataset, record, table, self.usage)
        if not (self._known[dataset].extent.rows or may_be_empty):
            name = self._known[dataset].record.name
            raise StatementError(f"`{name}` has no rows.", todo="Leave it out of the claim.")
        return self._sources.setdefault(dataset, self._known[dataset])

    def half(self) -> Expr:
        """The inverse of 2."""
        return self.inverse(self.constant(2))

    def inverse(self, scalar: Expr) -> Expr:
        """The inverse of a scalar; the proof is rejected if the scalar is 0."""
        return self._graph.inv(scalar)

    def fractions(self, gamma: Expr, alpha: Expr, delta: Expr, entries: Sequence[Entry]) -> Expr:
        """The sum of public fractions; the proof is rejected if a denominator is 0."""
        return self._graph.fractions(gamma, alpha, delta, entries)

    def operand(self, label: str, terms: Sequence[tuple[Expr | int, Cell]]) -> Expr:
        """A linear combination of committed columns with scalar coefficients; equal ones are one operand."""
        extents = {cell.source.extent for _, cell in terms}
        if len(extents) != 1:
            raise StatementError("Columns of tables of different size cannot be added row by row.")
        numbered = []
        for coefficient, cell in terms:
            if cell.of not in self._copied:
                cell.of.rely(cell.part)
            commitment = Commitment(cell.source.dataset, cell.column, cell.part)
            self._commitments.setdefault(commitment, cell.source.extent)
            at = self._numbers.setdefault(commitment, len(self._numbers))
            scalar = self._graph.lift(coefficient)
            assert scalar.scalar
            numbered.append((scalar, at))
        key = tuple(numbered)
        if all(scalar.kind == "c" for scalar, _ in key):
            self._plain.add(
                tuple((scalar.value, cell) for (scalar, _), (_, cell) in zip(key, terms, strict=True))
            )
        if key not in self._operands:
            operand = self._graph.leaf("op", len(self._operands))
            self._operands[key] = operand
            self._operand_list.append(Operand(label, key))
            self._check_room()
            self._homes[operand] = extents.pop()
            if len(terms) == 1 and numbered[0][0] is self.constant(1):
                self._plain_cells[operand] = terms[0][1]
                if self.proving:
                    self._cells[operand] = _cells(terms[0][1])
        return self._operands[key]

    @contextmanager
    def copying(self, *tables: Sequence[SourceColumn]) -> Iterator[None]:
        """Operands made in this block only move cells between these columns, so their types are not relied on.

        The sequences correspond position by position. Columns of different types are still relied on.
        """
        for group in zip(*tables, strict=True):
            self.usage.link(group)
        before = self._copied
        self._copied = before.union(*tables)
        try:
            yield
        finally:
            self._copied = before

    def mention(self, column: SourceColumn) -> Expr:
        """A column that is listed only because a program needs at least one."""
        with self.copying([column]):
            return self.column(column, column.parts[0])

    def column(self, column: SourceColumn, part: str = "value") -> Expr:
        """The expression of one committed column, unchanged."""
        label = f"{column.source.dataset[:8]}/{column.number}/{part}"
        return self.operand(label, [(1, column.cell(part))])

    def null(self, column: SourceColumn) -> Expr:
        """The column's null flag: its null companion, proven boolean, or 0 if it has none."""
        if not column.nullable:
            return self.constant(0)
        return self.committed_bit(column, "null")

    def value(self, column: SourceColumn) -> tuple[Expr, Expr]:
        """The cells of a column that is not hashed, and its nulls, proven to be 0 where null."""
        value, null = self.column(column), self.null(column)
        self.require(column.source, null * value)
        column.proven(Property.ZERO_BEHIND_NULLS)
        return value, null

    def fingerprint(
        self, columns: Sequence[SourceColumn], alpha: Expr, units: Sequence[int] | None = None
    ) -> Expr:
        """One value for each row: sum of alpha^k f_k, each column's parts followed by its null companion."""
        return self.operand(f"{columns[0].source.dataset[:8]}/row", self.terms(columns, alpha, units))

    def terms(
        self, columns: Sequence[SourceColumn], alpha: Expr, units: Sequence[int] | None = None
    ) -> list[tuple[Expr, Cell]]:
        """The terms of a fingerprint.

        An absent null companion still takes its power, so nullable and non-nullable tables can be compared.
        """
        slots: list[tuple[int, Cell | None]] = []
        for column, unit in zip(columns, units or [1] * len(columns), strict=True):
            slots += [(unit, column.cell(part)) for part in column.parts]
            slots.append((1, column.null))
        powers = self.powers(alpha, len(slots))
        return [(power * unit, cell) for power, (unit, cell) in zip(powers, slots, strict=True) if cell]

    def powers_after(self, columns: Sequence[SourceColumn], alpha: Expr, count: int) -> list[Expr]:
        """The powers of `alpha` after those that a fingerprint of the columns uses."""
        slots = sum(len(column.parts) + 1 for column in columns)
        return self.powers(alpha, slots + count)[slots:]

    def fingerprints(self, tables: Sequence[Sequence[SourceColumn]], alpha: Expr) -> list[Expr]:
        """Fingerprints of the rows of several tables that can be compared, column by column.

        Raises:
            StatementError: the types of two columns cannot be compared.
        """
        units = [common_units(columns) for columns in zip(*tables, strict=True)]
        return [
            self.fingerprint(columns, alpha, [unit[at] for unit in units])
            for at, columns in enumerate(tables)
        ]

    def copies(self, tables: Sequence[Sequence[SourceColumn]], alpha: Expr, keys: int = 0) -> list[Expr]:
        """`fingerprints` of rows that are copied from one table to another; only the first `keys` are compared."""
        for key in (each for columns in tables for each in columns[:keys]):
            key.rely()  # also where the same column is among those that are copied
        with self.copying(*(columns[keys:] for columns in tables)):
            return self.fingerprints(tables, alpha)

    # -- bits -----------------------------------------------------------------------------------

    def aux(self, source: Placed, label: str, cells: Callable[[], Cells], *, below: bool = False) -> Expr:
        """An auxiliary column supplied by the prover, one cell for each row; `cells` computes its witness.

        Args:
            below: whether it has one more cell, in the free row `below` the table.
        """
        rows = source.extent.rows
        expr = self._graph.leaf("aux", len(self._aux))
        self._aux.append(Aux(label, Extent(source.extent.depth, rows + below)))
        self._check_room()
        self._homes[expr] = source.extent
        if self.proving:
            vector = cells()
            self._aux_cells.append(vector)
            if vector.ndim == 1:
                self._cells[expr] = vector[:rows]
        return expr

    def confined(self, source: Source, label: str, cells: Callable[[], Cells]) -> Expr:
        """Like `aux`, but for a large table proven to be 0 beyond its rows, so products with it need no mask.

        A small table may lie on a larger grid, where its blinding cells are among the cells beyond its rows.
        """
        column = self.aux(source, label, cells)
        if source.extent.depth == LARGEST:
            self._constraints[(1 - self.mask(source.extent)) * column] = None
            self._confined[column] = source.extent
        return column

    def bit(self, source: Placed, label: str, cells: Callable[[], Cells]) -> Expr:
        """An auxiliary column, proven to be 0 or 1 on every row."""
        bit = self.aux(source, label, cells)
        self.require(source, bit * (bit - 1))
        return self.certified(bit)

    def committed_bit(self, column: SourceColumn, part: str = "value") -> Expr:
        """A committed column, proven to be 0 or 1 on every row."""
        bit = self.column(column, part)
        self.require(column.source, bit * (bit - 1))
        if part == "null":
            column.proven(Property.BOOLEAN_NULLS)
        elif holds_interval(column.type, 0, 1):
            column.proven(Property.IN_RANGE)
        return self.certified(bit)

    def certified(self, bit: Expr, cells: Callable[[], Cells] | None = None) -> Expr:
        """Marks an expression that constraints of the caller force to be 0 or 1.

        Args:
            cells: its values, if they cannot be computed from the expression modulo 2^64.
        """
        self._bits.add(bit)
        if cells and self.proving:
            self._cells[bit] = cells()
        return bit

    def is_bit(self, expr: Expr) -> bool:
        """Whether the expression is known to be 0 or 1 on every row."""
        return expr in self._bits or (expr.kind == "c" and expr.value in (0, 1))

    def negated(self, bit: Expr) -> Expr:
        """1 - bit."""
        assert self.is_bit(bit)
        return self.certified(1 - bit)

    def both(self, a: Expr, b: Expr) -> Expr:
        """a and b."""
        assert self.is_bit(a)
        assert self.is_bit(b)
        return self.certified(a if a is b else a * b)

    # -- places ---------------------------------------------------------------------------------

    def index(self, source: Placed) -> Expr:
        """The number of a row, from 0."""
        rows = source.extent.rows
        return self._placed(self._publish("index", source.extent), lambda: np.arange(rows, dtype=np.uint64))

    def first(self, source: Placed, count: int) -> Expr:
        """1 on the first `count` rows, 0 on the others."""
        rows, depth = source.extent.rows, source.extent.depth
        assert 0 <= count <= rows
        if count in (0, rows):
            return self.constant(int(count == rows))
        cut = self._publish("mask", Extent(depth, count))
        return self.certified(self._placed(cut, lambda: np.repeat((True, False), (count, rows - count))))

    def cell_in_row(self, column: SourceColumn, row: int) -> Expr:
        """A committed column on one of its rows, and 0 on all other cells of the grid."""
        depth = column.source.extent.depth
        assert 0 <= row < column.source.extent.rows
        before = self.mask(Extent(depth, row)) if row else self.constant(0)
        return (self.mask(Extent(depth, row + 1)) - before) * self.column(column)

    def below(self, source: Source) -> Expr:
        """1 on the row after the table's last, which every table leaves free; 0 elsewhere."""
        return self._through(source) - self.mask(source.extent)

    def require_below(self, source: Source, expr: Expr) -> None:
        """Constrains `expr` to be 0 in the free row below the table, where honest columns are 0."""
        self.check_home(source, expr)
        self._constraints[self.below(source) * expr] = None

    # -- what is claimed ------------------------------------------------------------------------

    def require(self, source: Placed, expr: Expr) -> None:
        """Constrains `expr` to be 0 on every row of the table. A repeated constraint is added once."""
        self.check_home(source, expr)
        if expr.kind == "c" and expr.value == 0:
            return
        self._constraints[self.masked(source, expr)] = None

    def sum(self, source: Placed, expr: Expr, value: Expr) -> None:
        """Constrains the sum of `expr` over the rows of the table to equal `value`, a scalar."""
        self.check_home(source, expr)
        assert value.scalar
        for leaf in expr.leaves:
            if leaf.kind == "op":
                self._check_summable(leaf)
        self._sums[self.mask(source.extent), expr, value] = None

    def count(self, source: Source, bit: Expr, number: int) -> None:
        """Constrains the bit to be 1 on exactly that many rows."""
        assert self.is_bit(bit)
        self.check_home(source, bit)
        self._sums[self.mask(source.extent), bit, self.constant(number)] = None

    def cancel(self, expr: Expr) -> None:
        """Constrains the sum of `expr` over the whole grid to be 0. Each of its terms must have its table's mask."""
        self._sums[None, expr, self.constant(0)] = None

    def in_place(self, left: Side, right: Side) -> None:
        """Constrains both sides to have equal values at each position; they cover the same positions."""
        for source, value, _ in (left, right):
            self.check_home(source, value)
        # Separate masks restrict it to the rows of the stretches.
        self._sums[None, self._in_place.difference(self, (left, right)), self.constant(0)] = None

    def helper(self, number: int, numerator: Expr, denominator: Expr) -> Expr:
        """The helper of a fraction of public columns, for `InPlace`, which numbers them."""
        helper = self._graph.leaf("h", number)
        self._constraints[helper * denominator - numerator] = None
        return helper

    def family(self, alpha: str | None = None) -> Family:
        """A new equation between two multisets."""
        family = Family(self, len(self._families), alpha)
        self._families.append(family)
        return family

    def weighted_totals(self, sides: Sequence[tuple[Placed, Expr, Expr, Expr]]) -> None:
        """Constrains the amounts of each key to add up to 0, like `Family.tally`, for few distinct keys.

        Each side commits only `weight / (gamma + key)`, which then has few values and needs no full MSM.

        Args:
            sides: a table, and the weight, the key and the amount of its rows.
        """
        gamma = self.challenge(f"weighted/{len(self._weighted)}/gamma")
        for source, _, key, amount in sides:
            self.check_home(source, key)
            self.check_home(source, amount)
        self._weighted.append(
            [((self.masked(source, weight), gamma + key), amount) for source, weight, key, amount in sides]
        )

    def range(
        self,
        source: Placed,
        expr: Expr,
        width: int,
        weight: Expr | int = 1,
        cells: Callable[[], Words] | None = None,
    ) -> None:
        """Constrains `expr` to [0, 2^width) on every row of weight 1. A repeated constraint is added once.

        The value is split into limbs of `limb_bits` bits, which are looked up in one table of all limb
        values. The lowest limb is the expression minus the other limbs, and is not committed. If the width is
        not a multiple of the limb width, the highest limb is also looked up shifted left.

        Args:
            cells: the values of `expr` modulo 2^64, if they cannot be computed from the expression.
        """
        self._ranges.range(self, Values(source, expr, self._graph.lift(weight), cells), width)

    def nonnegative(
        self,
        source: Source,
        expr: Expr,
        width: int,
        weight: Expr | int = 1,
        cells: Callable[[], Words] | None = None,
    ) -> None:
        """Constrains `expr` to [0, 2^w) on every row of weight 1, where w is `width` rounded up to whole
        limbs.

        Use it when only the sign matters: `range` needs one more lookup if the width is not a multiple of the
        limb width.
        """
        self._ranges.nonnegative(self, Values(source, expr, self._graph.lift(weight), cells), width)

    def shared_range(
        self, source: Source, expr: Expr, width: int, weight: Expr, cells: Callable[[], Words], *, exact: bool
    ) -> None:
        """`range` if `exact`, and otherwise `nonnegative`, but the limbs of all tiny tables share one column."""
        self._ranges.shared(self, Values(source, expr, weight, cells), width, exact=exact)

    def number(
        self,
        source: Source,
        width: int,
        weight: Expr | int,
        cells: Callable[[], Words],
        below: Callable[[], int] | None = None,
    ) -> Expr:
        """A number supplied by the prover on each row; on rows of weight 1 it is constrained as by
        `nonnegative`.

        All of its limbs are committed, and the number itself is not.

        Args:
            cells: its values.
            below: its value in the free row `below` the table, if it has one. That value is unconstrained.
        """
        return self._ranges.number(self, source, self._graph.lift(weight), cells, width, below)

    def bound(
        self,
        source: Source,
        expr: Expr,
        width: int,
        weight: Expr | int,
        cells: Callable[[], Cells],
        *,
        lower: bool,
    ) -> Expr:
        """A lower or upper bound of `expr`, supplied by the prover for each row and enforced on rows of
        weight 1.

        The distance between the bound and `expr` is a `number`.

        Args:
            cells: the bounds, of any value on rows of weight 0.
            lower: whether they are lower bounds.
        """

        def distance() -> Words:
            ends = [self.evaluate(expr), words(cells())]
            with np.errstate(over="ignore"):
                return np.asarray(ends[0] - ends[1] if lower else ends[1] - ends[0])

        number = self.number(source, width, weight, distance)
        return expr - number if lower else expr + number

    def within(self, source: Source, expr: Expr, low: int, high: int, weight: Expr | int = 1) -> None:
        """Constrains `low <= expr <= high` on every row of weight 1. A repeated constraint is added once.

        One range check suffices if the interval has 2^w values. A narrow interval takes a range check from
        each end; a wide one is covered by two intervals of 2^w values, and a bit selects the one that holds
        the value.
        """
        lifted = self._graph.lift(weight)
        self._ranges.within(self, Values(source, expr, lifted), low, high)
        cell = self._plain_cells.get(expr)
        if cell is None or cell.part != "value":
            return
        if low <= high and holds_interval(cell.of.type, low, high) and self._is_present(cell.of, lifted):
            cell.of.proven(Property.IN_RANGE)

    def _is_present(self, column: SourceColumn, weight: Expr) -> bool:
        """Whether a weight is 1 on every row where the column is not null."""
        one = self.constant(1)
        if weight.kind == "-" and weight.args[0] is one and column.nullable:
            return self._plain_cells.get(weight.args[1]) == column.null
        return weight is one

    # -- checks ---------------------------------------------------------------------------------

    def weighted(self, source: Placed, weight: Expr | int) -> Expr:
        """The table's mask times a weight that is known to be 0 or 1."""
        lifted = self._graph.lift(weight)
        self.check_home(source, lifted)
        if not self.is_bit(lifted):
            raise StatementError("A weight must be proven to be 0 or 1.")
        return self.masked(source, lifted)

    def weighted_through(self, source: Source, weight: Expr | int) -> Expr:
        """Like `weighted`, but also 1 in the free row below the table."""
        weighted = self.weighted(source, weight)
        through = self._through(source)
        return through if weighted is self.mask(source.extent) else weighted + self.below(source)

    def masked(self, source: Placed, expr: Expr) -> Expr:
        """The table's mask times an expression of its cells, or just the expression if it is 0 beyond the rows."""
        self.check_home(source, expr)
        return expr if self._is_confined(source.extent, expr) else self.mask(source.extent) * expr

    def _is_confined(self, extent: Extent, expr: Expr) -> bool:
        """Whether each of its terms has a factor that is known to be 0 beyond the rows."""
        if not self._confined:
            return False
        if expr.kind in ("+", "-"):
            return all(self._is_confined(extent, arg) for arg in expr.args)
        if expr.kind == "*":
            return any(self._is_confined(extent, arg) for arg in expr.args)
        return self._confined.get(expr) == extent or expr is self.mask(extent)

    def check_home(self, source: Placed, expr: Expr) -> None:
        """Refuses an expression with cells of a table of another extent, or masks and indices of another depth."""
        for leaf in expr.leaves:
            home = self._homes.get(leaf)
            if (
                home is None
                or home.depth != source.extent.depth
                or (leaf.kind != "pub" and home != source.extent)
            ):
                raise StatementError(
                    "Rows of tables of different size cannot be compared by position.", why=_FOREIGN
                )

    def _check_room(self) -> None:
        """Rejects early what fits no proof with any limb width: the later work grows much faster than the columns."""
        columns = len(self._operands) + len(self._aux)
        if columns > _HOPELESS * max(self.elements, ELEMENTS):
            check_columns(columns, elements=self.elements)

    def _check_summable(self, operand: Expr) -> None:
        commitments = list(self._commitments)
        for _, at in self._operand_list[operand.value].terms:
            dataset, number, part = commitments[at]
            column = self._sources[dataset].columns[number]
            if part != "null" and not column.type.numeric:
                raise StatementError(f"Column {column.name!r} is {column.type.describe()} and has no sum.")

    # -- the witness ----------------------------------------------------------------------------

    def witness(self) -> list[Cells]:
        """The cells of the aux columns, in the program's order.

        Vectors of uint16, int64, uint64 or bool, or (n, 32) uint8: little-endian field elements.
        """
        assert self.proving
        return [
            *self._aux_cells,
            *(self._ranges.witness() if self.has_ranges else []),
        ]

    def known(self, expr: Expr, cells: Callable[[], Words]) -> None:
        """Records an expression's values modulo 2^64 when they cannot be computed from its columns."""
        if self.proving:
            self._cells[expr] = cells()

    def evaluate(self, expr: Expr) -> Words | np.uint64:
        """Values of an expression of plain columns, modulo 2^64; needs the data."""
        return evaluate(expr, self._cells)

    # -- inside ---------------------------------------------------------------------------------

    def _placed(self, public: Expr, cells: Callable[[], Cells]) -> Expr:
        if self.proving and public not in self._cells:
            self._cells[public] = cells()
        return public

    def _through(self, source: Source) -> Expr:
        """The mask of the table's rows and of the free one below them."""
        depth, rows = source.extent
        return self.mask(Extent(depth, rows + 1))


def _cells(cell: Cell) -> Cells:
    assert cell.source.table is not None
    column = cell.source.table.columns[cell.column]
    return next(part.cells for part in column.parts if part.label == cell.part)
