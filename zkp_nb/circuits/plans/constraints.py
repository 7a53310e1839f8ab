"""The four kinds of constraint that plans are lowered to. Each is one task of the statement."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from dataclasses import dataclass
from functools import cached_property, lru_cache
from itertools import chain
from typing import TYPE_CHECKING, Final, NamedTuple, TypeAlias

from zkp_nb.circuits.plans import integers
from zkp_nb.circuits.plans.integers import Integers
from zkp_nb.circuits.plans.terms import ONE, Term, Wire, lift
from zkp_nb.circuits.programs.expr import Entry
from zkp_nb.formats.cells.encoding import Cells
from zkp_nb.formats.plan.shuffles import Shuffle
from zkp_nb.srs import MAX_SMALL_ROWS
from zkp_nb.util.arrays import np

if TYPE_CHECKING:
    from zkp_nb.table import Table

_FEW: Final = 32
"""A table counts as small relative to one with this many times its rows."""


class Copy(NamedTuple):
    """Two committed columns between which a constraint only moves cells, so it does not rely on their type."""

    dataset: str
    column: int
    target: str
    target_column: int


@dataclass(frozen=True)
class Zero:
    """`weight * term` is 0 on every row, for each of the terms. Several terms are linear, and folded into one."""

    rows: int
    weight: Term
    terms: tuple[Term, ...]
    copies: tuple[Copy, ...] = ()


@dataclass(frozen=True)
class Nonnegative:
    """On rows of weight 1, the term lies in [0, 2^w), where w is `width` rounded up to whole limbs unless `exact`."""

    rows: int
    weight: Term
    term: Term
    width: int
    exact: bool = False


@dataclass(frozen=True)
class IsZero:
    """On rows of weight 1, `result` is 1 where the term is 0, and 0 elsewhere."""

    rows: int
    weight: Term
    term: Term
    result: Term


class Side(NamedTuple):
    """Each row adds `weight` times its amounts to the totals of its key, which is linear."""

    rows: int
    weight: Term
    key: tuple[Term, ...]
    amounts: tuple[Term, ...] = (ONE,)

    @property
    def is_public(self) -> bool:
        """Whether it reads no column."""
        return all(each.constant is not None for each in (self.weight, *self.key, *self.amounts))


class PublicRows(ABC):
    """The right sides of a public table, one for each row. There are thousands, so programs read only `entries`."""

    @staticmethod
    @lru_cache(maxsize=64)
    def of(table: tuple[tuple[int, ...], ...]) -> PublicRows:
        """The sides of a table of integers."""
        lift(max(map(abs, chain.from_iterable(table)), default=0))  # It refuses a number that is too large.
        return _ListedRows(table)

    @abstractmethod
    def rows(self) -> Iterable[tuple[int, ...]]:
        """The cells of each row."""

    @cached_property
    def entries(self) -> list[Entry]:
        """The fraction of each row."""
        return [((1,), row) for row in self.rows()]

    def __iter__(self) -> Iterator[Side]:
        return (Side(1, ONE, (*map(lift, row),)) for row in self.rows())


@dataclass(frozen=True)
class _ListedRows(PublicRows):
    table: tuple[tuple[int, ...], ...]

    def rows(self) -> Iterable[tuple[int, ...]]:
        return self.table

    def __hash__(self) -> int:
        return len(self.table)


@dataclass(frozen=True)
class ShuffleRows(PublicRows):
    """Each row number with the `columns` of a shuffle. They are drawn only when a program is compiled.

    Attributes:
        is_summed: the program has a weighted sum of each column, and does not list them.
        is_lean: the weights of that sum are powers, which need no helper.
    """

    shuffle: Shuffle
    is_summed: bool
    is_lean: bool = False

    def rows(self) -> Iterable[tuple[int, ...]]:
        return zip(range(self.shuffle.rows), *self.shuffle.columns(), strict=True)


@dataclass(frozen=True)
class Balance:
    """For every key, the left sides have the same totals as the right sides.

    Attributes:
        is_wiring: there is one left side. Each right side has one row, the weight 1, one constant as its key, and
            linear amounts, so their fractions add up to one operand.
        is_product: the left sides differ only in their weights and in their keys 0, 1, ..., and so do the right ones.
        is_weighted: it may be compiled to weighted totals although it has several right sides.
        is_shift: it relates each row of one space to the next, as `require_shift` does.
        is_ordered: there is one side each, with the amount 1, and their rows of weight 1 also have the same order.
    """

    left: tuple[Side, ...]
    right: tuple[Side, ...] | PublicRows
    copies: tuple[Copy, ...] = ()
    is_wiring: bool = False
    is_product: bool = False
    is_weighted: bool = False
    is_shift: bool = False
    is_ordered: bool = False

    @cached_property
    def summed_sides(self) -> list[Side]:
        """The sides that a program sums. The verifier sums the others, which are public."""
        sides = self.left if isinstance(self.right, PublicRows) else (*self.left, *self.right)
        return [each for each in sides if not each.is_public] or [*self.left, *self.right]

    @cached_property
    def split(self) -> tuple[list[tuple[Side, bool]], list[Entry]]:
        """The tallied sides, each with whether it is on the left, and the others as fractions on the right.

        It is cached because a public table has thousands of sides, and packing compiles a balance many times.
        """
        if isinstance(self.right, PublicRows) and self.summed_sides == [*self.left]:
            return [(side, True) for side in self.left], self.right.entries
        own, tallied, entries = {*map(id, self.summed_sides)}, list[tuple[Side, bool]](), list[Entry]()
        for sides, left in ((self.left, True), (self.right, False)):
            for side in sides:
                if id(side) in own:
                    tallied.append((side, left))
                else:
                    factor = side.rows * side.weight.linear[1] * (-1 if left else 1)
                    amounts = tuple(factor * each.linear[1] for each in side.amounts)
                    entries.append((amounts, tuple(each.linear[1] for each in side.key)))
        return tallied, entries

    @property
    def max_distinct(self) -> int | None:
        """For a lookup of many rows in a small table, how many distinct values its fractions take at most."""
        *small, large = sorted(self.summed_sides, key=lambda side: side.rows)
        count = sum(each.rows for each in small)
        is_lookup = all(each.constant is not None for each in large.amounts)
        return 2 * count if is_lookup and 0 < _FEW * count <= large.rows else None

    @property
    def has_few_keys(self) -> bool:
        """Whether it adds up amounts of a large table into a few totals."""
        *small, large = sorted(self.summed_sides, key=lambda side: side.rows)
        is_few = (len(small) == 1 or self.is_weighted) and _FEW * small[0].rows <= large.rows > MAX_SMALL_ROWS
        return is_few and large in self.left and any(term.constant is None for term in large.amounts)


Constraint: TypeAlias = Zero | Nonnegative | IsZero | Balance


def term_groups(constraint: Constraint) -> Iterator[Sequence[Term]]:
    """The terms of a constraint. Those of one sequence are folded with a challenge."""
    match constraint:
        case Balance(left=(table,), is_wiring=True):
            yield from ([table.weight], table.key, table.amounts)
            yield [term for side in constraint.right for term in side.amounts]
        case Balance(is_product=True):
            for sides in (constraint.left, [*constraint.right]):
                yield from ([side.weight for side in sides], sides[0].amounts)
        case Balance():
            yield from (
                terms for side in constraint.summed_sides for terms in ([side.weight], side.key, side.amounts)
            )
        case Zero():
            yield from ([constraint.weight], constraint.terms)
        case Nonnegative():
            yield from ([constraint.weight], [constraint.term])
        case IsZero():
            yield from ([constraint.weight], [constraint.term], [constraint.result])


def wires_of(constraint: Constraint) -> Iterator[Wire]:
    """The columns that a constraint reads."""
    return (wire for terms in term_groups(constraint) for term in terms for wire in term.wires())


def shuffle_columns(constraints: Iterable[Constraint]) -> set[Wire]:
    """Returns the columns that must stay in a witness table, since the weights of a shuffle are hashed from its id."""
    return {
        wire
        for constraint in constraints
        if isinstance(constraint, Balance) and isinstance(constraint.right, ShuffleRows)
        for wire in wires_of(constraint)
    }


def weighed_columns(constraints: Collection[Constraint]) -> set[Wire]:
    """Returns the columns that must be in a table, since their weights are known before the proof begins."""
    ordered = filter(_is_ordered, constraints)
    return shuffle_columns(constraints).union(*map(wires_of, ordered))


def reads_positions(constraints: Collection[Constraint]) -> bool:
    """Whether any depends on where a row is."""
    wires = (wire for constraint in constraints for wire in wires_of(constraint))
    return any(map(_is_ordered, constraints)) or any(wire.part in ("index", "first") for wire in wires)


def _is_ordered(constraint: Constraint) -> bool:
    return isinstance(constraint, Balance) and constraint.is_ordered


def rows_of(constraint: Constraint) -> int:
    """The rows of its largest space."""
    return (
        max(side.rows for side in constraint.summed_sides)
        if isinstance(constraint, Balance)
        else constraint.rows
    )


def plain_wires(constraints: Iterable[Constraint]) -> frozenset[Wire]:
    """The columns that are operands of their own, from version 2 on. A sum of these needs no further operand."""
    combinations: dict[frozenset[Wire], None] = {}
    for terms in (it for constraint in constraints for it in term_groups(constraint)):
        forms = [[term.linear for term in terms]]
        forms += [[form] for term in terms for _, factors in term.products for form in factors]
        for folded in forms:
            wires = (wire for form in folded for wire, _ in form[0] if wire.part not in ("index", "first"))
            combinations[frozenset(wires)] = None
    plain = set[Wire]()
    for combination in sorted(combinations, key=len):
        if len(others := combination - plain) == 1:
            plain |= others
    return frozenset(plain)


def cells_of(
    wire: Wire, table: Table | None, read: Callable[[Cells], Integers] = integers.of_cells
) -> Integers:
    """The cells of a public column, or of a column of this table."""
    if wire.part in ("index", "first"):
        index = np.arange(wire.rows)
        return index if wire.part == "index" else (index < wire.column).astype(np.int64)
    from zkp_nb.formats.cells.columns import held_cells  # A verifier needs no cells.

    assert table is not None
    cells = next(held_cells(it) for it in table.columns[wire.column].parts if it.label == wire.part)
    return read(cells if wire.step == 1 else cells // wire.step)
