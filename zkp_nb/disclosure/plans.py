"""Which constants of a plan may be public (docs/disclosure.md)."""

from __future__ import annotations

import re
from collections import Counter
from typing import TYPE_CHECKING, Final

from zkp_nb.disclosure.report import Basis
from zkp_nb.disclosure.screen import Screen

if TYPE_CHECKING:
    from zkp_nb.plan.expressions import Literal
    from zkp_nb.planner.fitting import Planned

_SETTINGS: Final = {
    "date_trunc": slice(1), "regexp_extract": slice(2, 3), "round": slice(1, 2), "round_even": slice(1, 2),
    "split_part": slice(2, 3), "substring": slice(1, 3),
}  # fmt: skip
"""The arguments that choose what a function does."""


def private_literals(planned: Planned, screen: Screen, *, computed: bool) -> list[Literal]:
    """The constants that are neither written, nor labels, nor, unless `computed`, derived from literals alone."""
    labels, settings = _labels(planned, screen), _settings(planned)

    def is_public(literal: Literal) -> bool:
        text = literal.value
        if (
            literal.type in ("bool", "null")
            or literal in settings
            or text in labels
            or _is_written(text, screen)
        ):
            return True
        if literal.type == "string":
            # A column name, which melting turns into a constant, may be a private value itself.
            return text in screen.public or not (computed or screen.holds_private(text))
        return not computed or text in ("0", "1")

    return [each for each in dict.fromkeys(planned.literals) if not is_public(each)]


def basis_of(value: str, planned: Planned, screen: Screen) -> Basis:
    """Why a constant that `private_literals` let through is public."""
    if _is_written(value, screen):
        return "literal"
    if value in _labels(planned, screen):
        return "label"
    return "setting" if "values" in screen.policy.publish else "literal"


def _is_written(text: str, screen: Screen) -> bool:
    return text in screen.written or text.lstrip("-") in screen.written


def _labels(planned: Planned, screen: Screen) -> set[str]:
    """The constants that many rows hold: strings anywhere, others in a column that is tested for them."""
    from zkp_nb.plan.expressions import Call, Column, Literal, walk
    from zkp_nb.plan.operators import expressions_of, operators_of

    least = screen.policy.label_rows
    unwritten = [each for each in {*planned.literals} if not _is_written(each.value, screen)]
    found = {it.value for it in unwritten if it.type == "string" and screen.rows_of_string(it.value) >= least}
    parts = (
        part for each in operators_of(planned.plan) for expr in expressions_of(each) for part in walk(expr)
    )
    for part in parts:
        match part:
            case Call(function="=" | "in" | "not_distinct", args=(Column(name=name), *others)):
                columns = [it for table in screen.parents for it in table.columns if it.name == name]
                values = (each.value for each in others if isinstance(each, Literal) and each in unwritten)
                found.update(
                    it for it in values if any(screen.rows_with(each, it) >= least for each in columns)
                )
    return found


def _settings(planned: Planned) -> set[Literal]:
    """Small integers that occur only as a position or a number of digits, and units of time. A circuit needs them
    as constants, and a translation often shifts what the user wrote.
    """
    from zkp_nb.plan.expressions import Call, Literal, walk
    from zkp_nb.plan.operators import expressions_of, operators_of

    parts = (
        part for each in operators_of(planned.plan) for expr in expressions_of(each) for part in walk(expr)
    )
    found = Counter(
        arg
        for part in parts
        if isinstance(part, Call) and part.function in _SETTINGS
        for arg in part.args[_SETTINGS[part.function]]
        if isinstance(arg, Literal)
        and (part.function == "date_trunc" or re.fullmatch(r"-?\d{1,2}", arg.value))
    )
    used = Counter(planned.literals)
    return {each for each, count in found.items() if count == used[each]}
