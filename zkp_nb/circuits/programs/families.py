"""Multiset equations (logUp): both sides have the same values with the same multiplicities.

Sum over the left of weight / (gamma + value) = the same over the right, at a random gamma.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING, Final

from zkp_nb.circuits.programs.expr import Entry, Expr
from zkp_nb.circuits.programs.sources import Placed, Source
from zkp_nb.formats.cells.encoding import Cells

if TYPE_CHECKING:
    from zkp_nb.circuits.programs.builder import Builder

_MAX_LIST: Final = 2**16
"""Entries of one list of a program."""


class Family:
    """One equation between two multisets of values, each with 0/1 weights (logUp).

    Has its own challenges `family/<i>/alpha`, for fingerprints, and `family/<i>/gamma`.

    Args:
        alpha: the label of a challenge for fingerprints that it shares with other families.
    """

    def __init__(self, builder: Builder, number: int, alpha: str | None = None) -> None:
        self._builder = builder
        self._number = number
        self._alpha = alpha or f"family/{number}/alpha"
        self.fractions: list[tuple[Expr, Expr]] = []
        self.public = builder.constant(0)
        self.distinct: int | None = None
        """For the cost model: how many distinct values its fractions take at most, if that is few."""

    @property
    def alpha(self) -> Expr:
        """The challenge whose powers combine a row into one value."""
        return self._builder.challenge(self._alpha)

    def left(self, source: Placed, value: Expr, weight: Expr | int = 1) -> None:
        """Puts the values of the rows of weight 1 on the left."""
        self._add(source, value, weight, left=True)

    def right(self, source: Source, value: Expr, weight: Expr | int = 1) -> None:
        """Puts the values of the rows of weight 1 on the right."""
        self._add(source, value, weight, left=False)

    def right_with_free_row(self, source: Source, value: Expr, weight: Expr | int = 1) -> None:
        """Like `right`, but also includes the value in the free row below the table."""
        numerator = self._builder.weight_with_free_row(source, weight)
        self._builder.check_extent(source, value)
        self.fractions.append((0 - numerator, self._gamma + value))

    def tally(self, source: Placed, value: Expr, amount: Expr, *, left: bool) -> None:
        """Each row adds its amount to the total of its value; the totals of both sides are compared for each
        value.

        Unlike a weight, an amount can cancel (1 and -1), and an amount of 0 constrains nothing. So the caller
        adds a row count to each amount, separated by powers of a challenge, so that no value can be omitted.
        """
        for expr in (value, amount):
            self._builder.check_extent(source, expr)
        numerator = self._builder.apply_mask(source, amount)
        self.fractions.append((numerator if left else 0 - numerator, self._gamma + value))

    def reciprocal(self, value: Expr) -> Expr:
        """What `tally` multiplies the amount of a public value by."""
        return self._builder.inverse(self._gamma + value)

    def subtract(self, source: Placed, total: Expr) -> None:
        """`tally` on the right for several public values: `total` sums each amount times its `reciprocal`."""
        self._builder.check_extent(source, total)
        self.fractions.append((0 - self._builder.apply_mask(source, total), self._builder.constant(1)))

    def tally_by_value_pair(self, source: Source, value: Expr, other: Expr, amount: Expr) -> None:
        """`tally` on the left for a pair of values: no sum over other pairs can substitute for it.

        Args:
            other: the second value, with a challenge of its own that is drawn after all columns are fixed.
        """
        for expr in (value, other, amount):
            self._builder.check_extent(source, expr)
        self.fractions.append((self._builder.apply_mask(source, amount), (self._gamma + value) * other))

    def tally_with_free_row(self, source: Source, value: Expr, amount: Expr, first: int) -> None:
        """`tally` on the right, with the free row below the table adding the amount `first` to its value."""
        for expr in (value, amount):
            self._builder.check_extent(source, expr)
        numerator = self._builder.apply_mask(source, amount) + self._builder.free_row(source) * first
        self.fractions.append((0 - numerator, self._gamma + value))

    def add_public(self, entries: Sequence[Entry], delta: Expr | None = None) -> None:
        """Puts public values on the right, all of them at once: a list that a statement publishes.

        Args:
            entries: an amount and a value for each entry, as the coefficients of the powers of `delta` and of
                `alpha`, from power 0. An amount of one number is the multiplicity of the value.
            delta: needed if an amount has more than one number.
        """
        if entries:
            gamma = self._gamma
            alpha = self.alpha if any(len(value) > 1 for _, value in entries) else gamma
            if all(len(amount) == 1 for amount, _ in entries):
                delta = gamma
            assert delta
            for start in range(0, len(entries), _MAX_LIST):
                listed = entries[start : start + _MAX_LIST]
                self.public = self.public + self._builder.fractions(gamma, alpha, delta, listed)

    def look_up_in(self, source: Placed, value: Expr, label: str, counts: Callable[[], Cells]) -> Expr:
        """A lookup: every value on the left is a value of this table, with any multiplicity.

        The prover supplies the multiplicities, which need no constraint: a left value that is not in the
        table cannot cancel, as long as its rows have weight 1 each and are fewer than r.

        Returns:
            How often each row's value is on the left. For a value that is in several rows, only the total is fixed.
        """
        self._builder.check_extent(source, value)
        count = self._builder.aux(source, label, counts)
        self.fractions.append((0 - self._builder.mask_weight(source, 1) * count, self._gamma + value))
        return count

    @property
    def _gamma(self) -> Expr:
        return self._builder.challenge(f"family/{self._number}/gamma")

    def _add(self, source: Placed, value: Expr, weight: Expr | int, *, left: bool) -> None:
        gamma, numerator = self._gamma, self._builder.mask_weight(source, weight)
        self._builder.check_extent(source, value)
        self.fractions.append((numerator if left else 0 - numerator, gamma + value))
