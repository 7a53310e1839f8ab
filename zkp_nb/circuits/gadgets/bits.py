"""The bits of a predicate: one expression, constrained to be 0 or 1, for each test on a row.

Ordered comparisons (specification, statements: comparisons): b(x-c) + (1-b)(c-1-x) lies in [0, 2^w), so
b = 1 where x >= c and b = 0 where x < c. Membership: b prod(x - u_i) = 0, and prod(x - h_i) has an
inverse where b = 0. Nulls are exempt from both, and their bit is 0.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping

from zkp_nb.circuits.expressions.resolved import (
    All,
    AtLeast,
    Atom,
    Complement,
    IsTrue,
    Missing,
    NotLess,
    OneOf,
    Opposite,
    Same,
    Tree,
    Within,
    columns_of,
    holds,
    interval,
    parts_of,
)
from zkp_nb.circuits.gadgets.near import near_width, thresholds_of
from zkp_nb.circuits.programs import witness
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.programs.expr import Expr
from zkp_nb.circuits.programs.ranges import MAX_WIDTH
from zkp_nb.circuits.programs.sources import Source, SourceColumn, data_of
from zkp_nb.circuits.programs.usage import Property
from zkp_nb.circuits.programs.words import fold_cells, tail_terms
from zkp_nb.formats.cells.encoding import Cells, row_blocks
from zkp_nb.util.arrays import np, npt


class Bits:
    """Compiles the atoms of one predicate, each once.

    Args:
        given: bits that are proven elsewhere.
        near: names of the columns whose comparisons also prove their types (near.py).
    """

    def __init__(
        self,
        builder: Builder,
        source: Source,
        tree: Tree,
        given: Mapping[Atom, Expr] | None = None,
        near: Iterable[str] = (),
    ) -> None:
        self._builder = builder
        self._source = source
        self._bits: dict[Atom, Expr] = dict(given or {})
        self._ways: dict[SourceColumn, tuple[Expr, Expr, Expr]] = {}
        self._thresholds = thresholds_of(tree)
        self._near = {
            column: near_width(column, self._thresholds.get(column, ()))
            for column in map(source.column, near)
        }

    def of(self, tree: Tree) -> Expr:
        """An expression that is 1 where the tree holds and 0 elsewhere."""
        b = self._builder
        match tree:
            case All(terms=terms):
                result = b.constant(1)
                for term in terms:
                    result = b.both(result, self.of(term))
                return result
            case Opposite(term=term):
                return b.negate(self.of(term))
            case Complement(atom=atom):
                return b.assume_bit(1 - self._null(atom) - self.of(atom))
        if tree not in self._bits:
            self._bits[tree] = self._compile_atom(tree)
        return self._bits[tree]

    def prove(self, atom: Atom, bit: Expr) -> None:
        """Constrains the given boolean column to be the bit of the atom."""
        self._builder.require(self._source, bit * self._null(atom))
        match atom:
            case AtLeast() | NotLess():
                self._require_order(atom, bit)
            case OneOf() | Same():
                self._require_membership(atom, bit)

    def _compile_atom(self, atom: Atom) -> Expr:
        b = self._builder
        match atom:
            case Missing(column=column):
                return b.null(column)
            case IsTrue(column=column):
                b.value(column)
                return b.committed_bit(column)
            case Within(column=column, first=first, last=last):
                if len(self._thresholds[column]) == 2:
                    return self._interval_bits(column)[1]
                return b.both(self.of(AtLeast(column, first)), self.of(Complement(AtLeast(column, last))))
            case AtLeast(column=column, threshold=threshold):
                if len(self._thresholds[column]) == 2:
                    below, _, above = self._interval_bits(column)
                    return above if threshold == max(self._thresholds[column]) else b.negate(below)
                return self._order_bit(atom)
            case NotLess():
                return self._order_bit(atom)
            case OneOf(members=members) if len(members) > 1:
                bit = self._bit(atom)
                self._require_membership(atom, bit)
                return bit
            case OneOf() | Same():
                return self._equality_bit(atom)

    def _bit(self, atom: AtLeast | OneOf | NotLess) -> Expr:
        """An auxiliary bit, 0 where an operand is null."""
        b = self._builder
        bit = b.bit(self._source, f"bit/{len(self._bits)}", lambda: holds(atom, self._source.extent.rows))
        b.require(self._source, bit * self._null(atom))
        return bit

    def _null(self, atom: Atom) -> Expr:
        return any_null(self._builder, columns_of(atom))

    def _order_bit(self, atom: AtLeast | NotLess) -> Expr:
        bit = self._bit(atom)
        self._require_order(atom, bit)
        return bit

    def _require_order(self, atom: AtLeast | NotLess, bit: Expr) -> None:
        b = self._builder
        if isinstance(atom, NotLess):
            x, null, c = atom.difference.expr(b), self._null(atom), 0
            column, width = None, min(atom.difference.bits, MAX_WIDTH)
        else:
            (x, null), c = b.value(atom.column), atom.threshold
            low, high = interval(atom.column)
            column, width = atom.column, max(high - c, c - 1 - low).bit_length()
        self._range_check(column, bit * (2 * (x - c) + 1) - (x - (c - 1)), width, b.negate(null))

    def _range_check(
        self,
        column: SourceColumn | None,
        distance: Expr,
        width: int,
        present: Expr,
        cells: Callable[[], witness.Words] | None = None,
    ) -> None:
        """Range-checks the distance between a column and one of its thresholds, on every row that is not null."""
        if column is not None and column in self._near:
            self._builder.range(self._source, distance, self._near[column], present, cells)
            column.proven(Property.IN_RANGE)
        else:
            self._builder.nonnegative(self._source, distance, width, present, cells)

    def _new_interval_bits(self, column: SourceColumn) -> tuple[Expr, Expr, Expr]:
        """Bits of x < first or null, first <= x < last, last <= x, from one column of -1, 0, 1."""
        b, source = self._builder, self._source
        first, last = sorted(self._thresholds[column])
        low, high = interval(column)
        null, (x, _) = b.null(column), b.value(column)
        place = b.aux(source, f"place/{column.number}", lambda: self._selector(column, first, last))
        half = b.half()
        inside = b.assume_bit(1 - place * place)
        below, above = (b.assume_bit(half * (place * (place + side))) for side in (-1, 1))
        b.require(source, place * inside)
        b.require(source, null * (place + 1))
        distance = inside * (x - first) + below * (first - 1 - x) + above * (x - last)
        width = max(high - last, first - 1 - low, last - 1 - first).bit_length()
        self._range_check(
            column, distance, width, b.negate(null), lambda: self._distances(column, place, first, last)
        )
        b.nonnegative(source, last - 1 - x, (last - 1 - first).bit_length(), inside)
        return below, inside, above

    def _interval_bits(self, column: SourceColumn) -> tuple[Expr, Expr, Expr]:
        if column not in self._ways:
            self._ways[column] = self._new_interval_bits(column)
        return self._ways[column]

    def _selector(self, column: SourceColumn, first: int, last: int) -> npt.NDArray[np.int64]:
        rows = self._source.extent.rows
        place = holds(AtLeast(column, first), rows).astype(np.int64)
        place += holds(AtLeast(column, last), rows)
        place -= 1
        return place

    def _distances(self, column: SourceColumn, place: Expr, first: int, last: int) -> witness.Words:
        x = witness.words(data_of(column).data[0])
        places = np.asarray(self._builder.evaluate(place)).view(np.int64)
        distances = np.empty(len(x), np.uint64)
        with np.errstate(over="ignore"):
            for block in row_blocks(len(x)):
                up, down = (x[block] - np.uint64(each % 2**64) for each in (first, last))
                sides = places[block]
                outside = np.where(sides < 0, ~up, down)
                distances[block] = np.where(sides == 0, up, outside)
        return distances

    def _equality_bit(self, atom: OneOf | Same) -> Expr:
        """1 - d * inv, where inv is the inverse of the difference d if that exists; no separate bit is needed."""
        b, source = self._builder, self._source
        ((gap, tails),) = self._gaps(atom)
        present = b.negate(self._null(atom))
        equal = 1 - gap * self._inverse_aux(atom)
        b.require(source, present * (gap * equal))
        bit = b.assume_bit(present * equal)
        if tails is not None:
            b.require(source, bit * tails)
        return bit

    def _require_membership(self, atom: OneOf | Same, bit: Expr) -> None:
        b, source = self._builder, self._source
        gaps = self._gaps(atom)
        inverse = self._inverse_aux(atom)
        among = absent = b.constant(1)
        for gap, tails in gaps:
            absent = absent * gap
            among = among * (gap if tails is None else gap + b.challenge("delta") * tails)
        b.require(source, bit * among)
        b.require(source, (1 - bit - self._null(atom)) * (absent * inverse - 1))

    def _gaps(self, atom: OneOf | Same) -> list[tuple[Expr, Expr | None]]:
        """Differences that are 0 where the column is a member or both sides are equal; heads and tails for
        hashed cells.
        """
        b = self._builder
        if isinstance(atom, Same):
            return [
                (atom.difference.expr(b), atom.difference.tails(b) if atom.difference.is_hashed else None)
            ]
        column = atom.column
        if not column.type.is_hashed:
            x, _ = b.value(column)
            return [(x - member, None) for member in atom.members]  # type: ignore[operator]
        head, _ = b.column(column, "head"), b.null(column)
        members = [*map(parts_of, atom.members)]
        if len(column.parts) == 2:
            return [(head - each[0], b.column(column, column.parts[1]) - each[1]) for each in members]
        tail = b.operand("words", tail_terms(b, column))
        return [(head - each[0], tail - fold_cells(each[1:], b.challenge("words"))) for each in members]

    def _inverse_aux(self, atom: OneOf | Same) -> Expr:
        """An auxiliary column: the inverse of all differences combined, where it exists."""
        about = "difference" if isinstance(atom, Same) else atom.column.number
        label = f"inverse/{about}/{len(self._bits)}"
        return self._builder.aux(self._source, label, lambda: self._inverses(atom))

    def _inverses(self, atom: OneOf | Same) -> Cells:
        if isinstance(atom, Same):
            return atom.difference.inverses()
        cells = data_of(atom.column).data[0]
        roots = [parts_of(member)[0] for member in atom.members]
        return witness.vanishing_poly_inverses(witness.words(cells), cells.dtype == np.int64, roots)


def any_null(builder: Builder, columns: Iterable[SourceColumn]) -> Expr:
    """1 where one of the columns is null."""
    missing = builder.constant(0)
    for column in columns:
        null = builder.null(column)
        missing = builder.assume_bit(missing + null - missing * null)
    return missing
