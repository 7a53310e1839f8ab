"""The order of rows: the first rows of a relation, and the order of the output."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from fractions import Fraction
from functools import cache

from zkp_nb.circuits.plans import integers
from zkp_nb.circuits.plans.floats.decisions import Blur, key_with_blur
from zkp_nb.circuits.plans.floats.leeway import Decision
from zkp_nb.circuits.plans.functions import difference
from zkp_nb.circuits.plans.integers import Integers, Places
from zkp_nb.circuits.plans.keys import Groups, copy_terms, look_up
from zkp_nb.circuits.plans.neighbours import next_row_terms
from zkp_nb.circuits.plans.relation import Relation
from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.circuits.plans.strings.order import sort_key
from zkp_nb.circuits.plans.terms import ONE, ZERO, Term
from zkp_nb.circuits.plans.ties import Site, Ties, ties_between, variable_terms
from zkp_nb.circuits.plans.values import Value, kind_name, rebuild, terms_of
from zkp_nb.formats.cells.vectors import Mask
from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.formats.plan.operators import SortKey
from zkp_nb.util.arrays import np


class OrderNotShown(Unsupported):
    """The cells of the output are not exactly its sort keys."""

    def __init__(self) -> None:
        super().__init__("The order of the output cannot be read from its values.")


def numeric_sort_keys(rows: Rows, value: Value) -> tuple[list[Value] | None, Blur | None]:
    """Numbers without nulls whose lexicographic order is that of the value; None if its order cannot be proven.

    Where the value is null they must be the same on every row.
    """
    if value.rest:
        return sort_key(rows, value), None
    value, blur = key_with_blur(rows, value, "order")
    value = value.zero_nulls()
    return [Value("number", value.number, divisor=value.divisor)], blur


@dataclass(frozen=True)
class Order:
    """Numbers that ascend lexicographically as the rows do.

    Attributes:
        keys: how many sort keys they stand for: those before the first one whose order cannot be proven.
        blurs: of the approximate values, by their index. Whoever orders rows by them must call `settle_ties`.
    """

    values: tuple[Value, ...]
    keys: int
    blurs: Mapping[int, Blur] = field(default_factory=dict, compare=False)

    @classmethod
    def by_keys(cls, relation: Relation, keys: Sequence[SortKey]) -> Order:
        """The order by these keys."""
        rows, parts, blurs = relation.rows, list[Value](), dict[int, Blur]()
        for at, key in enumerate(keys):
            value = relation.value(key.expr)
            numbers, blur = numeric_sort_keys(rows, value)
            if numbers is None:
                return cls(tuple(parts), at, blurs)
            null = Value("number", -value.null if key.nulls_first else value.null)
            for part in (null, *(replace(it, number=-it.number) if key.descending else it for it in numbers)):
                if part.number.constant is None or part.divisor.constant is None:
                    blurs |= {len(parts): blur} if blur and part is not null else {}
                    parts.append(part)
                elif blur and part is not null:
                    blur.leave_open("order")
            if rows.is_key([each.number for each in parts if each.divisor == ONE]):
                break
        return cls(tuple(parts), len(keys), blurs)

    @classmethod
    def by_all_keys(cls, relation: Relation, keys: Sequence[SortKey]) -> Order:
        """Like `by_keys`, but refuses keys whose order cannot be proven."""
        order = cls.by_keys(relation, keys)
        if order.keys < len(keys):
            raise _order_error(relation.value(keys[order.keys].expr))
        return order

    @classmethod
    def of(cls, rows: Rows, value: Value) -> Order:
        """The order of a value that is not null on these rows."""
        numbers, blur = numeric_sort_keys(rows, replace(value, null=ZERO))
        if numbers is None:
            raise _order_error(value)
        if blur:
            blur.leave_open("order")
        return cls(tuple(numbers), 1)

    def reversed(self) -> Order:
        """The opposite order."""
        return replace(self, values=tuple(replace(each, number=-each.number) for each in self.values))

    def is_key(self, rows: Rows, partition: Sequence[Term] = ()) -> bool:
        """Whether it is proven already that no two rows of a partition tie."""
        return rows.is_key([*partition, *(value.number for value in self.values if value.divisor == ONE)])

    def settle_ties(
        self, rows: Rows, site: Site, find_ties: Callable[[], Ties], partition: Sequence[Term] = (),
        decision: Decision = "order", *, allows_equal: bool = True,
    ) -> Ties | None:  # fmt: skip
        """What the caller must prove of tied rows; None if there is nothing to prove.

        Args:
            find_ties: inspects the data for what can be proven of the ties.
            decision: the kind of margin to record if approximate keys cannot be told apart.
            allows_equal: whether `Ties.EQUAL` is an option. It never is for approximate keys.
        """
        if rows.circuit.version == 1 or (not self.blurs and self.is_key(rows, partition)):
            return None
        ties = site.choose(find_ties, allows_equal=allows_equal and not self.blurs)
        for blur in self.blurs.values() if ties is Ties.OPEN else ():
            blur.leave_open(decision)
        return ties

    def subtract_blur(self, steps: Sequence[Term], where: Term = ONE) -> list[Term]:
        """Adjusts two rows' key differences so that the first nonzero one is positive only if the true keys differ.

        Args:
            where: on other rows they have the sign of the approximations' difference.
        """
        if not self.blurs:
            return [*steps]
        at = min(self.blurs)
        return [*steps[:at], steps[at] - where * self.blurs[at].gap]

    def are_tied(self, rows: Rows, ours: Places, theirs: Places) -> Mask:
        """Which pairs of rows `subtract_blur` cannot tell apart; for the prover."""
        at = min(self.blurs, default=len(self.values))
        is_tied = np.ones(len(ours), np.bool_)
        for keys in Order(self.values[:at], 0)._sortable_cells(rows):
            is_tied &= keys[ours] == keys[theirs]
        if self.blurs:
            numbers = rows.values(self.values[at].number).astype(object)
            is_tied &= np.abs(numbers[ours] - numbers[theirs]) <= self.blurs[at].gap
        return np.asarray(is_tied)

    def is_physical_order(self, rows: Rows) -> bool:
        """Whether it is the order in which the rows lie in their space."""
        if not self.values or self.values[0].divisor != ONE:
            return False
        number = self.values[0].number
        return number - number.linear[1] == rows.space.index

    def with_position_packed(self, rows: Rows) -> Order:
        """Returns the same order with one number for the row number and the value before it, if they fit 64 bits."""
        if len(self.values) < 2 or self.blurs:
            return self
        *leading, value, position = self.values
        last = Order((position,), 1)
        is_position = last.is_physical_order(rows) or last.reversed().is_physical_order(rows)
        span = (value.number.high - value.number.low + 1) * rows.count
        if not is_position or value.divisor != ONE or max(span, value.number.size * rows.count) > 2**64:
            return self
        return replace(self, values=(*leading, Value("number", value.number * rows.count + position.number)))

    def terms(self) -> list[Term]:
        """The linear terms that make it up."""
        return terms_of(dict(enumerate(self.values)))

    def of_terms(self, terms: Sequence[Term]) -> Order:
        """The same order, from copies of its terms."""
        return replace(self, values=tuple(rebuild(dict(enumerate(self.values)), terms).values()))

    def differences(self, rows: Rows, other: Order) -> list[Term]:
        """Terms with the signs of the differences from the values of another row."""
        return [difference(rows, *pair) for pair in zip(self.values, other.values, strict=True)]

    def ranks(self, rows: Rows) -> Places:
        """The rank of each row, for the prover."""
        return integers.ranks(self._sortable_cells(rows), rows.count)

    def sorted_rows(self, rows: Rows) -> Places:
        """The live rows in this order, and tied ones as they lie in their space; for the prover."""
        live = np.flatnonzero(rows.mask)
        return live[integers.stable_order([keys[live] for keys in self._sortable_cells(rows)], len(live))]

    def _sortable_cells(self, rows: Rows) -> list[Integers]:
        def sortable_cells(value: Value) -> Integers:
            numbers = rows.values(value.number)
            if value.divisor == ONE:
                return numbers
            pairs = zip(numbers.tolist(), np.maximum(rows.values(value.divisor), 1).tolist(), strict=True)
            fractions = [Fraction(*pair) if pair[0] else 0 for pair in pairs]
            places = {each: at for at, each in enumerate(sorted({*fractions}))}
            return np.array([places[each] for each in fractions])

        return [*map(sortable_cells, self.values)]


def _order_error(value: Value) -> Unsupported:
    return Unsupported(f"The order of {kind_name(value)} cannot be proven.")


def limit_rows(
    relation: Relation, keys: Sequence[SortKey], offset: int, limit: int | None, shown: Callable[[], Mask],
    site: Site,
) -> Relation:  # fmt: skip
    """At most `limit` rows after the first `offset`.

    Args:
        shown: the rows that the prover keeps among ties.
    """
    rows, order = relation.rows, Order.by_keys(relation, keys)
    end = rows.count if limit is None else min(offset + limit, rows.count)
    if offset >= rows.count:
        return relation.where(ZERO)
    if rows.live == ONE and order.is_physical_order(rows):
        return relation.where((rows.space.first(end) - rows.space.first(offset)).within(0, 1))
    is_partial = order.keys < len(keys)
    if end < rows.count:
        rows = _top_rows(rows, order, end, shown, site, strict=is_partial)
    if offset:
        rows = rows.where(1 - _top_rows(rows, order, offset, lambda: ~shown(), site, strict=is_partial).live)
    return Relation(rows, relation.columns)


def _top_rows(
    rows: Rows, order: Order, limit: int, preferred: Callable[[], Mask], site: Site, *, strict: bool
) -> Rows:
    """The first rows: none of them comes after a pivot row, and no other row comes before it.

    Args:
        strict: a later key has no provable order, so this order alone must decide which rows are taken.
    """

    @cache
    def first() -> Places:
        places = np.lexsort((~preferred(), order.ranks(rows)))
        return places[rows.mask[places]][:limit]

    taken = rows.subset(lambda: np.isin(np.arange(rows.count), first()))
    pivot = rows.subset(lambda: np.isin(np.arange(rows.count), first()[-1:]))
    everything = Groups.of(rows, None)
    count, pivots, unit = everything.total(taken.live), everything.total(pivot.live), everything.heads
    unit.require_zero(pivots * (pivots - 1))
    unit.require_nonnegative(limit - count)
    unit.require_zero((limit - count) * (everything.size - count))

    def places() -> Places:
        return np.where(rows.mask, first()[-1] if len(first()) else -1, -1)

    def find_ties() -> Ties:
        live = np.flatnonzero(rows.mask)
        tied = live[order.are_tied(rows, live, places()[live])]
        return Ties.NONE if taken.mask[tied].all() else ties_between(rows, tied, places()[tied], site.values)

    ties = None if strict and not order.blurs else order.settle_ties(rows, site, find_ties)
    own, compared = order.terms(), variable_terms(site.values) if ties is Ties.EQUAL else []
    of_pivot = look_up(rows, [ZERO], pivot, [ZERO], [*own, *compared], places)
    sign = (2 * taken.live - 1).within(-1, 1)
    steps = [sign * each for each in order.of_terms(of_pivot[: len(own)]).differences(rows, order)]
    if ties is Ties.NONE:
        steps = order.subtract_blur(steps, 1 - taken.live)
    if strict or ties is Ties.NONE:
        rows.require_zero(rows.require_order(steps) * (1 - taken.live))
    elif ties is Ties.EQUAL:
        tied = rows.require_order(steps)
        for term, other in zip(compared, of_pivot[len(own) :], strict=True):
            rows.require_zero(tied * (term - other))
    else:
        rows.require_lex_nonnegative(steps)
    return taken


def require_ascending(rows: Rows, order: Order, site: Site) -> None:
    """Requires that no row of a whole space comes after the next one; or, if the prover can, that it comes before."""
    space, terms = rows.space, order.terms()
    if space.rows == 1 or all(each.constant is not None for each in terms):
        site.is_open = space.rows > 1
        return
    rows.circuit.check_whole()
    before_last, after_first = rows.where(space.first(space.rows - 1)), rows.where(1 - space.first(1))
    if rows.circuit.is_lean:
        following = next_row_terms(space, terms)
    else:
        following = copy_terms(terms, space, space, lambda: np.append(np.arange(1, space.rows), -1))
        rows.circuit.balance(
            [before_last.side([space.index + 1, *following])], [after_first.side([space.index, *terms])]
        )

    def find_ties() -> Ties:
        places = np.arange(space.rows)
        return Ties.OPEN if order.are_tied(rows, places[:-1], places[1:]).any() else Ties.NONE

    steps = order.of_terms(following).differences(before_last, order)
    ties = order.settle_ties(rows, site, find_ties, decision="output order")
    if ties is Ties.NONE:
        before_last.require_order(order.subtract_blur(steps), strict=True)
    else:
        site.is_open |= ties is not None
        before_last.require_lex_nonnegative(steps)
