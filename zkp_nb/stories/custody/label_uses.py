"""Finds what a method does with the text in its sources, so that the handover does not warn of what it handles."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Mapping
from typing import Final, TypeAlias

from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Call, Column, Expr, Literal, walk
from zkp_nb.signing.files.values import LabelUse

_Origins: TypeAlias = Mapping[str, frozenset[str]]
"""For each column of an operator, the columns of the source whose text it may hold."""

_TRIMMING: Final = ("trim", "ltrim", "rtrim")
_CHANGING_CASE: Final = ("lower", "upper", "title")
_KEEPING_TEXT: Final = (
    *_TRIMMING,
    *_CHANGING_CASE,
    "coalesce",
    "checked",
    "to_string",
    "replace",
    "regexp_replace",
)
_COMPARING: Final = ("=", "!=", "in", "not_distinct", "map", "like", "ilike")


def label_uses(method: Method, source: str) -> Mapping[str, LabelUse]:
    """The use of each column of text in one source."""
    texts = [name for name, family in method.sources[source].columns.items() if family == "string"]
    uses = {name: LabelUse() for name in texts}
    done: dict[op.Plan, _Origins] = {}
    plans = [plan for template in method.outputs.values() for plan in template.plans] if texts else []
    for operator in dict.fromkeys(operator for plan in plans for operator in op.operators_of(plan)):
        known: dict[str, frozenset[str]] = defaultdict(frozenset)
        for parent in op.inputs_of(operator):
            for name, origins in done[parent].items():
                known[name] |= origins
        for expr in walk(*op.expressions_of(operator)) if any(known.values()) else ():
            if isinstance(expr, Call):
                _note_use(expr, known, uses)
        match operator:
            case op.Scan() if operator.table == source:
                done[operator] = {name: frozenset([name]) for name in texts}
            case op.Project(columns=columns) | op.Aggregate(keys=columns):
                done[operator] = {column.name: _origins_of(column.expr, known) for column in columns}
            case _:
                done[operator] = known
    return uses


def _note_use(call: Call, known: _Origins, uses: Mapping[str, LabelUse]) -> None:
    if call.function not in (*_TRIMMING, *_CHANGING_CASE, *_COMPARING):
        return
    for name in frozenset[str]().union(*(_origins_of(arg, known) for arg in call.args[:2])):
        use = uses[name]
        use.trims |= call.function in _TRIMMING
        use.ignores_case |= call.function in (*_CHANGING_CASE, "ilike")
        if call.function in _COMPARING:
            compared = call.args[1::2] if call.function == "map" else call.args
            use.constants.update(
                arg.value for arg in compared if isinstance(arg, Literal) and arg.type == "string"
            )


def _origins_of(expr: Expr, known: _Origins) -> frozenset[str]:
    origins = frozenset[str]()
    pending = [expr]
    seen = set[Expr]()
    while pending:
        part = pending.pop()
        if isinstance(part, Column):
            origins |= known[part.name]
        elif isinstance(part, Call) and part not in seen:
            seen.add(part)
            if part.function == "case":
                pending += [*part.args[1::2], part.args[-1]]
            elif part.function in _KEEPING_TEXT:
                pending += part.args
    return origins
