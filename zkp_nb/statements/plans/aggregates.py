"""Aggregates of groups, and of the partitions of a window."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

import numpy as np

from zkp_nb.plan.expressions import Unsupported
from zkp_nb.plan.operators import Measure
from zkp_nb.statements.plans import integers
from zkp_nb.statements.plans.functions import check_orderable
from zkp_nb.statements.plans.keys import Groups
from zkp_nb.statements.plans.relation import Relation
from zkp_nb.statements.plans.terms import ONE, ZERO, Term
from zkp_nb.statements.plans.values import Value, as_number, key_of
from zkp_nb.statements.programs.compare import Mask


def aggregate(
    relation: Relation, keys: Sequence[Value], measures: Sequence[Measure]
) -> tuple[Groups, dict[str, Value]]:
    """The groups, and the value of each measure on their representatives."""
    groups = Groups.of(relation.rows, key_of(keys, nulls=True) if keys else None)
    found = {each.name: _measure(relation, groups, keys, each) for each in measures}
    return groups, found


def _measure(relation: Relation, groups: Groups, keys: Sequence[Value], measure: Measure) -> Value:
    function = measure.function
    if function not in ("count", "sum", "avg", "min", "max") or measure.frame != (None, None):
        raise Unsupported(f"The aggregate {function} is not supported.")
    if measure.arg is None:
        if function != "count" or measure.distinct:
            raise Unsupported(f"The aggregate {function} needs an argument.")
        return Value("number", groups.size)
    value = relation.value(measure.arg)
    counted = value.present
    if measure.distinct and function not in ("min", "max"):
        distinct = Groups(relation.rows.where(counted), key_of([*keys, value], nulls=True))
        counted = distinct.heads.live
    count = groups.size if counted == ONE else groups.total(counted)
    if function == "count":
        return Value("number", count)
    if value.divisor != ONE:
        raise Unsupported(
            f"The aggregate {function} is not supported for quotients.", todo="Round them first."
        )
    null = ZERO if count.low > 0 else groups.heads.is_zero(count)
    if function in ("min", "max"):
        check_orderable(value)
        extreme = _extreme(groups, value, null, -1 if function == "min" else 1)
        return replace(value, number=extreme, null=null, clean=True, literal=None)
    value = value if value.kind == "duration" else as_number(value, f"The aggregate {function}")
    total = groups.total(value.number * counted if measure.distinct else value.cleaned().number)
    divisor = (count + null).within(1, max(count.high, 1)) if function == "avg" else ONE
    return Value(value.kind, total, null, value.unit, divisor, clean=True)


def _extreme(groups: Groups, value: Value, null: Term, sign: int) -> Term:
    """The value of one row of each group that no other row of it exceeds; 0 for a group without values."""
    rows, number = groups.rows.where(value.present), value.number.flat()

    def best() -> Mask:
        live = np.flatnonzero(rows.mask)
        places, ranks = groups.places()[live], integers.ranks([rows.values(number)[live]], len(live))
        order = np.lexsort((-sign * ranks, places))
        found = np.zeros(rows.count, np.bool_)
        found[live[order[np.unique(places[order], return_index=True)[1]]]] = True
        return found

    picked = rows.subset(best).live
    groups.heads.zero(groups.total(picked) + null - 1)
    extreme = groups.total(picked * number).within(min(number.low, 0), max(number.high, 0))
    (spread,) = groups.spread([extreme])
    rows.nonnegative((spread - number) * sign)
    return extreme
