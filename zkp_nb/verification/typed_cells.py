"""Finds the columns of an output in which typed numbers stand among figures from the data.

    means.loc["national"] = 31234       # a typed row
    means.loc["north"] = 31234          # a typed cell
    means.reindex(teams).fillna(31234)  # a typed figure for each gap

A later summary takes such a number in like any operand, and its definition shows it.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from enum import Enum, auto
from functools import cache
from typing import Final

from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.conditions import without_checks
from zkp_nb.formats.plan.expressions import Call, Column, Expr, Literal, columns_of

_NEUTRAL: Final = ("0", "1", "0.0", "1.0")
"""Plans use these for an empty sum, or for a column's correlation with itself."""


class _Origin(Enum):
    FIGURE = auto()
    LABEL = auto()
    NUMBER = auto()
    OTHER_CONSTANT = auto()
    MIXED = auto()


def partly_typed_columns(plan: op.Plan) -> set[str]:
    """Returns the columns that may have a typed number in some rows, and a figure in others."""
    origins = op.fold(plan, _origins_of)[plan]
    return {name for name, origin in origins.items() if origin is _Origin.MIXED}


def _origins_of(plan: op.Plan, inputs: list[dict[str, _Origin]]) -> dict[str, _Origin]:
    """The origins of an operator's columns. One that is not listed is a figure."""
    match plan:
        case op.Project():
            return _projected(plan, inputs[0])
        case op.Aggregate():
            measures = {measure.name: _Origin.FIGURE for measure in plan.measures}
            return {key.name: _Origin.LABEL for key in plan.keys} | measures
        case op.Union():
            # Its inputs are matched by position, and it has the names of the first.
            stacked = zip(*(origins.values() for origins in inputs), strict=False)
            return dict(zip(inputs[0], map(_origin_of_choice, stacked), strict=False))
        case op.Filter() | op.Sort() | op.Window() | op.Join():
            return {name: origin for origins in inputs for name, origin in origins.items()}
    return {}


def _projected(plan: op.Project, columns: Mapping[str, _Origin]) -> dict[str, _Origin]:
    @cache
    def origin_of(expr: Expr) -> _Origin:
        match expr:
            case Column():
                return columns.get(expr.name, _Origin.FIGURE)
            case Literal():
                return _Origin.NUMBER if expr.type == "number" else _Origin.OTHER_CONSTANT
            case Call(function="coalesce"):
                return _origin_of_choice(map(origin_of_branch, expr.args))
            case Call(function="case", args=(*pairs, otherwise)):
                branches = [*pairs[1::2], otherwise]
                tested = {columns.get(name, _Origin.FIGURE) for name in columns_of(*pairs[::2])}
                tests_for_gaps = all(
                    isinstance(test, Call) and test.function == "is_null" for test in pairs[::2]
                )
                if _Origin.FIGURE not in tested or tests_for_gaps:
                    return _origin_of_choice(map(origin_of_branch, branches))
                # The figures choose the number, as in a formula with several pieces.
                return _Origin.MIXED if _Origin.MIXED in map(origin_of, branches) else _Origin.FIGURE
            case Call():
                operands = set(map(origin_of, expr.args))
                order = (_Origin.FIGURE, _Origin.MIXED, _Origin.LABEL, _Origin.NUMBER)
                return next((origin for origin in order if origin in operands), _Origin.OTHER_CONSTANT)
        return _Origin.FIGURE

    def origin_of_branch(expr: Expr) -> _Origin:
        is_neutral = isinstance(expr, Literal) and expr.value in _NEUTRAL
        return _Origin.OTHER_CONSTANT if is_neutral else origin_of(expr)

    return {column.name: origin_of(without_checks(column.expr)) for column in plan.columns}


def _origin_of_choice(options: Iterable[_Origin]) -> _Origin:
    origins = set(options)
    if origins >= {_Origin.FIGURE, _Origin.NUMBER}:
        return _Origin.MIXED
    order = (_Origin.MIXED, _Origin.FIGURE, _Origin.LABEL, _Origin.NUMBER)
    return next((origin for origin in order if origin in origins), _Origin.OTHER_CONSTANT)
