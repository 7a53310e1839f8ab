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

_WITH_SETTINGS: Final = """contains ends_with ilike like ltrim regexp_extract regexp_full_match regexp_matches
    regexp_replace replace round round_even rtrim split_part starts_with strptime substring trim"""

_SETTINGS: Final = dict.fromkeys(_WITH_SETTINGS.split(), slice(1, None)) | {"date_trunc": slice(1)}
"""The arguments that choose what a function does."""

_PATTERN_SYNTAX: Final = re.compile(r"\\[A-Za-z]|%[A-Za-z]|\(\?[a-z]+[:)]")


def private_literals(planned: Planned, screen: Screen, *, computed: bool) -> list[Literal]:
    """The constants that are neither written, nor labels, nor, unless `computed`, derived from literals alone."""
    labels, settings = _labels(planned, screen), _settings(planned, screen)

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
            case Call(
                function="=",
                args=(Call(function="year" | "month" | "quarter" | "weekday"), Literal(value=value)),
            ):
                found.add(value)  # a coarse part of a date
    return found


def _settings(planned: Planned, screen: Screen) -> set[Literal]:
    """Constants that a circuit needs as such and that a translation derives from what the user wrote, if they occur
    nowhere else: small positions and digits, units of time, and patterns whose words are all written or names.
    """
    from zkp_nb.plan.expressions import Call, Literal, walk
    from zkp_nb.plan.operators import expressions_of, operators_of

    names = planned.names

    def is_harmless(function: str, literal: Literal) -> bool:
        if literal.type != "string":
            return bool(re.fullmatch(r"-?\d{1,2}", literal.value))
        words = re.findall(r"[^\W_]+", _PATTERN_SYNTAX.sub(" ", literal.value))
        known = all(each in screen.written.words or each in names for each in words)
        return function == "date_trunc" or (known and not screen.holds_private(literal.value))

    parts = (
        part for each in operators_of(planned.plan) for expr in expressions_of(each) for part in walk(expr)
    )
    found = Counter(
        arg
        for part in parts
        if isinstance(part, Call) and part.function in _SETTINGS
        for arg in part.args[_SETTINGS[part.function]]
        if isinstance(arg, Literal) and is_harmless(part.function, arg)
    )
    used = Counter(planned.literals)
    return {each for each, count in found.items() if count == used[each]}
