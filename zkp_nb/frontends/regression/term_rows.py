"""The rows of a table of estimates, of which code often reads only a few.

A fit that absorbs a factor needs no list of its levels, but has no rows for them. It is used wherever the code
selects other terms by their labels.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Final

from zkp_nb.formats.plan.expressions import NULL, TRUE, Call, Column, Expr, Literal
from zkp_nb.formats.plan.operators import Plan
from zkp_nb.frontends.pandas.table import Table
from zkp_nb.frontends.relations import deferred
from zkp_nb.frontends.relations.rows import FALSE, ascending
from zkp_nb.frontends.symbolic import literal

OMITTED: Final = literal("\0omitted")
"""Stands for the label of any term that a fit has no row for."""


@dataclass(frozen=True)
class TermRows(deferred.Base):
    """All terms. The key is their label.

    Attributes:
        subsets: plans of only some terms, with their labels, in order of preference.
        runs: see `Design`.
    """

    subsets: Sequence[tuple[Plan, Collection[object]]] = field(default=(), compare=False)
    runs: Sequence[Sequence[str]] = field(default=(), compare=False)

    def plan_for(self, uses: Sequence[deferred.Use]) -> Plan:
        for plan, labels in self.subsets:
            if all(map(TermRow({self.key[0]: OMITTED}, labels).is_skipped, uses)):
                return plan
        return self.plan


def has_term(index: Table, label: object) -> bool:
    """Whether it is the index of a table of estimates, and is known to have the label."""
    step = index.rows.members.step
    if not (isinstance(step, TermRows) and isinstance(label, str)) or index.group_scope:
        return False
    return (*(col.expr for col in index.cols),) == step.key and any(
        label in labels for _, labels in step.subsets
    )


def terms_between(table: Table, first: object, last: object) -> Sequence[str]:
    """The labels in a range of an unsorted table of estimates. It is empty if the data may decide them."""
    step = table.rows.members.step
    if not (isinstance(step, TermRows) and has_term(table.index, first) and isinstance(last, str)):
        return ()
    if table.rows.order != ascending([Column(name=step.names[0])]):
        return ()
    for labels in step.runs:
        if first in labels and last in labels:
            return labels[labels.index(first) : labels.index(last) + 1]
    return ()


class TermRow:
    """Folds constants in the expressions over one row.

    Args:
        known: the values of some expressions.
        labels: those that `OMITTED` is not.
    """

    def __init__(self, known: Mapping[Expr, Expr], labels: Collection[object]) -> None:
        self._known, self._labels = dict[Expr, Expr | None](known), {*map(literal, labels)}

    def is_skipped(self, use: deferred.Use) -> bool:
        return self.value(use.value) == NULL or any(
            self.value(test) in (FALSE, NULL) for test in use.predicates
        )

    def value(self, expr: Expr) -> Expr | None:
        """A literal, or None if the value is not known."""
        if expr not in self._known:
            self._known[expr] = self._fold(expr)
        return self._known[expr]

    def _fold(self, expr: Expr) -> Expr | None:
        if isinstance(expr, Column):
            definition = deferred.definitions_in([expr]).get(expr.name)
            return self.value(definition.expr) if isinstance(definition, deferred.Computed) else None
        if not isinstance(expr, Call):
            return expr if isinstance(expr, Literal) else None
        args = [*map(self.value, expr.args)]
        match expr.function:
            case "checked":
                return args[1]
            case "coalesce":
                return next((arg for arg in args if arg != NULL), NULL)
            case "=" | "in":
                return _decide([self._equals(args[0], other) for other in args[1:]], TRUE, FALSE)
            case "or":
                return _decide(args, TRUE, FALSE)
            case "and":
                return _decide(args, FALSE, TRUE)
            case "case":
                for test, value in zip(args[::2], args[1::2], strict=False):
                    if test not in (FALSE, NULL):
                        return value if test == TRUE else None
                return args[-1]
        return None

    def _equals(self, left: Expr | None, right: Expr | None) -> Expr | None:
        if not (
            isinstance(left, Literal) and isinstance(right, Literal) and left.type == right.type != "null"
        ):
            return None
        if OMITTED in (left, right):
            return FALSE if {left, right} & self._labels else None
        return literal(left.as_python() == right.as_python())


def _decide(tests: Sequence[Expr | None], dominant: Expr, neutral: Expr) -> Expr | None:
    return dominant if dominant in tests else neutral if {*tests} == {neutral} else None
