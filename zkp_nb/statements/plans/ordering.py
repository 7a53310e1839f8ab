"""The order of rows: the first rows of a relation, and the order of the output."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import replace
from fractions import Fraction
from functools import cache

import numpy as np

from zkp_nb.plan.operators import SortKey
from zkp_nb.statements.plans import integers
from zkp_nb.statements.plans.functions import difference
from zkp_nb.statements.plans.integers import Integers, Places
from zkp_nb.statements.plans.keys import Groups, copied, look_up
from zkp_nb.statements.plans.relation import Relation
from zkp_nb.statements.plans.rows import Rows
from zkp_nb.statements.plans.terms import ONE, ZERO, Term
from zkp_nb.statements.plans.values import Value, rebuilt, terms_of
from zkp_nb.statements.programs.compare import Mask


def sort_values(relation: Relation, keys: Sequence[SortKey]) -> dict[int, Value]:
    """Values that ascend as the rows do, for the keys before the first one that is hashed."""
    found: list[Value] = []
    for key in keys:
        value = relation.value(key.expr)
        if value.tail:
            break
        value = value.cleaned()
        found.append(Value("number", -value.null if key.nulls_first else value.null))
        found.append(replace(value, number=-value.number if key.descending else value.number, null=ZERO))
    return dict(enumerate(found))


def sort_ranks(rows: Rows, values: dict[int, Value]) -> Places:
    """The rank of each row in that order, for the prover."""

    def exact(value: Value) -> Integers:
        numbers = rows.values(value.number)
        if value.divisor == ONE:
            return numbers
        pairs = zip(numbers.tolist(), np.maximum(rows.values(value.divisor), 1).tolist(), strict=True)
        fractions = [Fraction(*pair) if pair[0] else 0 for pair in pairs]
        places = {each: at for at, each in enumerate(sorted({*fractions}))}
        return np.array([places[each] for each in fractions])

    return integers.ranks([*map(exact, values.values())], rows.count)


def _differences(rows: Rows, later: dict[int, Value], earlier: dict[int, Value]) -> list[Term]:
    return [difference(rows, later[at], value) for at, value in earlier.items()]


def limited(
    relation: Relation, keys: Sequence[SortKey], limit: int, preferred: Callable[[], Mask]
) -> Relation:
    """The first rows: none of them comes after a pivot row, and no other row comes before it.

    Args:
        preferred: the rows that the prover takes first among ties.
    """
    rows, values = relation.rows, sort_values(relation, keys)
    limit = min(limit, rows.count)

    @cache
    def first() -> Places:
        order = np.lexsort((~preferred(), sort_ranks(rows, values)))
        return order[rows.mask[order]][:limit]

    taken = rows.subset(lambda: np.isin(np.arange(rows.count), first()))
    pivot = rows.subset(lambda: np.isin(np.arange(rows.count), first()[-1:]))
    everything = Groups(rows, None)
    count, pivots, unit = everything.total(taken.live), everything.total(pivot.live), everything.heads
    everything.close()
    unit.zero(pivots * (pivots - 1))
    unit.nonnegative(limit - count)
    unit.zero((limit - count) * (everything.size - count))

    def places() -> Places:
        return np.where(rows.mask, first()[-1] if len(first()) else -1, -1)

    bound = rebuilt(values, look_up(rows, [ZERO], pivot, [ZERO], terms_of(values), places))
    sign = (2 * taken.live - 1).within(-1, 1)
    tied = rows.ordered([sign * each for each in _differences(rows, bound, values)])
    if len(values) < 2 * len(keys):
        # A later key has no provable order, so the earlier ones alone must decide which rows are taken.
        rows.zero(tied * (1 - taken.live))
    return Relation(taken, relation.columns)


def require_ascending(rows: Rows, values: dict[int, Value]) -> None:
    """Requires that no row of a whole space comes after the next one."""
    space, terms = rows.space, terms_of(values)
    if space.rows == 1 or all(each.constant is not None for each in terms):
        return
    before_last, after_first = rows.where(space.first(space.rows - 1)), rows.where(1 - space.first(1))
    following = copied(terms, space, space, lambda: np.append(np.arange(1, space.rows), -1))
    rows.circuit.balance(
        [before_last.side([space.index + 1, *following])], [after_first.side([space.index, *terms])]
    )
    before_last.ordered(_differences(before_last, rebuilt(values, following), values))
