"""Tells from the form of a plan which of its joins cannot multiply rows, and which keep rows without a partner."""

from __future__ import annotations

from collections.abc import Sequence

from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.conditions import has_one_row, without_checks
from zkp_nb.formats.plan.expressions import Call, Column, conjuncts


class Joins:
    """The joins of one plan."""

    def __init__(self, plan: op.Plan, schemas: op.Schemas) -> None:
        self._names = op.names_by_operator(plan, schemas)

    def compared_columns(self, join: op.Join) -> frozenset[str]:
        """The columns of either side that must equal one of the other side."""
        left = self._names[join.left]
        columns = set[str]()
        for part in conjuncts(without_checks(join.on)):
            match part:
                case Call(function="=" | "not_distinct", args=(Column(name=first), Column(name=second))):
                    if (first in left) != (second in left):
                        columns |= {first, second}
        return frozenset(columns)

    def is_keyed(self, join: op.Join) -> bool:
        """Whether the rows of one side can each have only one partner."""
        keys = op.fold(join, self._unique_key)
        compared = self.compared_columns(join)
        return any((key := keys[side]) is not None and key <= compared for side in op.inputs_of(join))

    def _unique_key(
        self, operator: op.Plan, inputs: Sequence[frozenset[str] | None]
    ) -> frozenset[str] | None:
        """Some columns in which any two of its rows differ, if its form shows that."""
        if has_one_row(operator):
            return frozenset()
        match operator, inputs:
            case op.Aggregate(keys=keys), _:
                return frozenset(key.name for key in keys)
            case op.Filter() | op.Sort() | op.Window(), _:
                return inputs[0]
            case op.Project(columns=columns), [frozenset() as key]:
                copies = {own.expr.name: own.name for own in columns if isinstance(own.expr, Column)}
                return frozenset(copies[name] for name in key) if key <= copies.keys() else None
            case op.Join(how="inner" | "left") as join, [left, frozenset() as right]:
                return left if right <= self.compared_columns(join) else None
        return None


def optional_sides(join: op.Join) -> list[op.Plan]:
    """The inputs in which a row of the result may have no partner."""
    sides = {
        "left": [join.right],
        "anti": [join.right],
        "right": [join.left],
        "full": [join.left, join.right],
    }
    return sides.get(join.how, [])
