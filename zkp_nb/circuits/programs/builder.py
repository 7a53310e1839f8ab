"""The compiler from statements to programs.

The author of a statement describes its meaning; the builder adds what soundness needs: masks, boolean
constraints, limbs, multiplicities, challenges, and the grouping of fractions into helpers. Unsound
constructions cannot be expressed: a sum or a constraint without its table's mask, a weight that is not known
to be 0 or 1, a helper in a denominator, or a positional comparison of tables with different extents. The
rules are specified in docs/specification/statements.md, so that two implementations agree bit for bit.

When the tables are available, the same run computes the witness. The program never depends on it.
"""

from __future__ import annotations

from collections.abc import Callable

from zkp_nb.circuits.programs.assembly import Assembly
from zkp_nb.circuits.programs.expr import Expr
from zkp_nb.circuits.programs.families import Family
from zkp_nb.circuits.programs.positional import Side, Weights
from zkp_nb.circuits.programs.program import Extent
from zkp_nb.circuits.programs.ranges import Values
from zkp_nb.circuits.programs.selectors import Selectors
from zkp_nb.circuits.programs.sources import Placed, Source, SourceColumn
from zkp_nb.circuits.programs.usage import Property, holds_interval
from zkp_nb.circuits.programs.witness import Words, words
from zkp_nb.formats.cells.encoding import Cells
from zkp_nb.util.arrays import np


class Builder(Selectors, Assembly):
    """Compiles one program. To the columns, constraints and selectors of its bases it adds lookups and ranges.

    Args:
        records: the records of the datasets that the statement names, by id.
        tables: their data, where the witness is wanted.
    """

    def equate_by_position(self, left: Side, right: Side) -> None:
        """Constrains both sides to have equal values at each position; they cover the same positions."""
        for source, value, _ in (left, right):
            self.check_extent(source, value)
        # Separate masks restrict it to the rows of the stretches.
        self._sums[None, self._in_place.difference(self, (left, right)), self.constant(0)] = None

    def equate_with_next_row(self, source: Placed, ahead: Expr, value: Expr) -> None:
        """Constrains `ahead` on each row but the last to equal `value` on the next row."""
        for expr in (ahead, value):
            self.check_extent(source, expr)
        rho, (depth, rows) = self.challenge("shift/rho"), source.extent
        before_last = self.row_powers(Extent(depth, rows - 1), rho) * rho
        after_first = self.row_powers(source.extent, rho) - self.mask(Extent(depth, 1))
        self.cancel(before_last * ahead - after_first * value)

    def require_power_sum(self, source: Placed, value: Expr, base: int, total: int) -> None:
        """Constrains the sum of `value base^row` over a table's rows to be a constant.

        The base must be hashed from the commitments of all columns of the value.
        """
        self.check_extent(source, value)
        powers = self.row_powers(source.extent, self.constant(base))
        self._sums[None, powers * value, self.constant(total)] = None

    def equate_power_sums(self, left: tuple[Placed, Expr], right: tuple[Placed, Expr], base: int) -> None:
        """Constrains the sums of `value base^row` over the rows of two tables to be equal.

        The base must be hashed from all that decides both values, except for challenges.
        """
        for source, value in (left, right):
            self.check_extent(source, value)
        ours, theirs = (
            self.row_powers(source.extent, self.constant(base)) * value for source, value in (left, right)
        )
        self.cancel(ours - theirs)

    def require_in_first_row(self, source: Placed, expr: Expr) -> None:
        """Constrains `expr` to be 0 on the first row of the table."""
        self.check_extent(source, expr)
        self._constraints[self.mask(Extent(source.extent.depth, 1)) * expr] = None

    def require_weighted_sum(self, source: Placed, value: Expr, weights: Weights, total: int) -> None:
        """Constrains the values of a table's rows to add up to a constant, each with the weight of its position."""
        self.check_extent(source, value)
        weighted = self._in_place.weigh_rows(self, source, value, weights)
        self._sums[None, weighted, self.constant(total)] = None

    def family(self, alpha: str | None = None) -> Family:
        """A new equation between two multisets."""
        family = Family(self, len(self._families), alpha)
        self._families.append(family)
        return family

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
        source: Placed,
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

    def pooled_range_check(
        self, source: Placed, expr: Expr, width: int, weight: Expr, cells: Callable[[], Words], *, exact: bool
    ) -> None:
        """`range` if `exact`, and otherwise `nonnegative`, but the limbs of all tiny tables share one column."""
        self._ranges.shared_range(self, Values(source, expr, weight, cells), width, exact=exact)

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

    def require_within(self, source: Source, expr: Expr, low: int, high: int, weight: Expr | int = 1) -> None:
        """Constrains `low <= expr <= high` on every row of weight 1. A repeated constraint is added once.

        One range check suffices if the interval has 2^w values. A narrow interval takes a range check from
        each end; a wide one is covered by two intervals of 2^w values, and a bit selects the one that holds
        the value.
        """
        lifted = self._graph.lift(weight)
        self._ranges.require_within(self, Values(source, expr, lifted), low, high)
        cell = self._plain_cells.get(expr)
        if cell is None or cell.part != "value":
            return
        if (
            low <= high
            and holds_interval(cell.of.type, low, high)
            and self._covers_non_null_rows(cell.of, lifted)
        ):
            cell.of.proven(Property.IN_RANGE)

    def _covers_non_null_rows(self, column: SourceColumn, weight: Expr) -> bool:
        """Whether a weight is 1 on every row where the column is not null."""
        one = self.constant(1)
        if weight.kind == "-" and weight.args[0] is one and column.nullable:
            return self._plain_cells.get(weight.args[1]) == column.null
        return weight is one
