"""Which constants of a plan may be public (docs/specification/public-values.md)."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Collection, Container, Iterator
from functools import cached_property
from typing import TYPE_CHECKING, Final

from zkp_nb.proving.disclosure import arguments
from zkp_nb.proving.disclosure.screen import Screen
from zkp_nb.proving.disclosure.written import Written
from zkp_nb.verification.disclosure.constants import NOUNS, Use, constant_uses
from zkp_nb.verification.disclosure.fields import Role
from zkp_nb.verification.disclosure.report import Basis

if TYPE_CHECKING:
    from zkp_nb.formats.plan.expressions import Expr, Literal
    from zkp_nb.proving.planner.fitting import Planned

_PATTERN_SYNTAX: Final = re.compile(r"\\[A-Za-z]|%[A-Za-z]|\(\?[a-z]+[:)]")
_LEVEL: Final = re.compile(r"\[(?:[TSH]\.)?(.*?)\](?=:|$)")
"""In the label of a regression's term."""


def unnumbered(name: str) -> str:
    """A name without the number that makes it unique in a translation."""
    return re.sub(r"#\d+", "", name)


def private_argument(planned: Planned, written: Written, independent: Container[object]) -> str:
    """What the first private constant that is no `Literal` is used as; "" if there is none."""
    for use in constant_uses(planned.plan, seen=set()):
        if use.role is Role.ARGUMENT:
            if not _argument_basis(use, planned, written) and use not in independent:
                return NOUNS[use.key]
        elif use.key != "Literal.value" and use.value not in written and use not in independent:
            return f"value of {use.key}"
    return ""


def _argument_basis(use: Use, planned: Planned, written: Written) -> Basis:
    if arguments.is_written(use, written, [bound.table.n_rows for bound in planned.tables.values()]):
        return "literal"
    return "aggregate" if arguments.is_from_row_count(use, written) else ""


class PlanConstants:
    """The constants of one plan, judged by the rule for its step."""

    def __init__(self, planned: Planned, screen: Screen) -> None:
        self._planned, self._screen = planned, screen

    def private(
        self, *, computed: bool, codes: Collection[object], places: Collection[object]
    ) -> list[Literal]:
        """Those that are neither written, nor labels, nor, unless `computed`, derived from literals alone.

        Args:
            codes, places: see `Gate.private_literals`.
        """
        screen, used = self._screen, Counter[object](self._planned.literals)
        # The same constant may stand for a private value elsewhere in the plan.
        settings, ranks = (
            {each for each, count in Counter(uses).items() if count == used[each]}
            for uses in (
                [*self._settings(), *self._term_labels()],
                filter(places.__contains__, self._beside_ranks()),
            )
        )

        def is_public(literal: Literal) -> bool:
            text = literal.value
            if screen.written.withholds(text):
                return False
            if literal in ranks or literal in codes:
                return literal in ranks
            if literal.type in ("bool", "null") or literal in settings:
                return True
            if self._is_written(text) or text in self._labels:
                return True
            if literal.type == "string":
                # A column name, which melting turns into a constant, may be a private value itself.
                return text in screen.public or not (computed or screen.holds_private(text))
            return not computed or text in ("0", "1")

        return [each for each in dict.fromkeys(self._planned.literals) if not is_public(each)]

    def basis_of(self, use: Use) -> Basis:
        """Why a constant that was let through is public."""
        if use.role is Role.ARGUMENT and (basis := _argument_basis(use, self._planned, self._screen.written)):
            return basis
        value = str(use.value)
        if "class-sizes" in self._screen.policy.publish and re.search(" classes( [0-9]+)+$", value):
            return "setting"
        if self._is_written(value):
            return "literal"
        if value in self._labels:
            return "label"
        return "setting" if "values" in self._screen.policy.publish else "literal"

    def label_lists(self) -> Iterator[tuple[str, ...]]:
        """The constants that each CASE can give, and those of each IN, in their order."""
        from zkp_nb.formats.plan.expressions import NULL, Call, Literal

        for part in self._planned.expressions:
            match part:
                case (
                    Call(function="case", args=(*branches, default))
                    | Call(function="map", args=(_, *branches, default))
                ):
                    items = [*branches[1::2], default]
                case Call(function="in"):
                    items = [*part.args[1:]]
                case _:
                    continue
            if labels := [item.value for item in items if isinstance(item, Literal) and item != NULL]:
                yield tuple(dict.fromkeys(labels))

    def _is_written(self, text: str) -> bool:
        return text in self._screen.written or text.lstrip("-") in self._screen.written

    @cached_property
    def _labels(self) -> set[str]:
        """The constants that many people hold: strings anywhere, others in a column that is tested for them."""
        from zkp_nb.formats.plan.expressions import Call, Column, Literal

        screen, least = self._screen, self._screen.policy.label_rows
        unwritten = {each for each in self._planned.literals if not self._is_written(each.value)}
        strings = (each.value for each in unwritten if each.type == "string")
        found = {each for each in strings if screen.rows_of_string(each) >= least}
        for part in self._planned.expressions:
            match part:
                case Call(function="=" | "in" | "not_distinct", args=(Column(name=name), *others)):
                    columns = [it for table in screen.parents for it in table.columns if it.name == name]
                    values = (
                        each.value for each in others if isinstance(each, Literal) and each in unwritten
                    )
                    found.update(
                        it for it in values if any(screen.rows_with(each, it) >= least for each in columns)
                    )
                case Call(
                    function="=",
                    args=(Call(function="year" | "month" | "quarter" | "weekday"), Literal(value=value)),
                ):
                    found.add(value)  # a coarse part of a date
        return found

    def _settings(self) -> Iterator[Expr]:
        """Each use of a constant that a translation derives from what the user wrote: small positions and digits,
        units of time, and patterns whose words are all written or names.
        """
        from zkp_nb.formats.plan.expressions import Call, Literal

        for part in self._planned.expressions:
            if isinstance(part, Call) and (settings := part.definition.settings):
                given = (each for each in part.args[settings] if isinstance(each, Literal))
                yield from (each for each in given if self._is_harmless(part.function, each))

    def _term_labels(self) -> Iterator[Expr]:
        """Each use of a constant as the number of a regression's term, or as a label that has only public parts."""
        from zkp_nb.formats.plan.expressions import Call, Column, Literal, distinct_nodes
        from zkp_nb.formats.plan.operators import Estimate

        estimates = (node for node in distinct_nodes([self._planned.plan]) if isinstance(node, Estimate))
        terms = {estimate.name for estimate in estimates if estimate.quantity == "term"}
        for part in self._planned.expressions:
            match part:
                case Call(function="map", args=(Column(name=name), *pairs, _)) if name in terms:
                    if pairs[::2] == [
                        Literal(type="number", value=str(term)) for term in range(len(pairs) // 2)
                    ]:
                        yield from pairs[::2]
                        yield from (
                            label
                            for label in pairs[1::2]
                            if isinstance(label, Literal) and self._is_term_label(label)
                        )

    def _is_term_label(self, label: Literal) -> bool:
        levels = {level.removesuffix(".0") for level in _LEVEL.findall(label.value)} - {"True", "False"}
        factors = label.model_copy(update={"value": _LEVEL.sub("", label.value)})
        return label.value in ("Intercept", "const") or (
            label.type == "string"
            and all(level in self._labels or self._is_written(level) for level in levels)
            and self._is_harmless("map", factors)
        )

    def _beside_ranks(self) -> Iterator[Expr]:
        """Each use of a constant as `rank - 1` or as what `column - 1` is compared with; and as a row count or a bound
        of the places that a split takes.
        """
        from zkp_nb.formats.plan.expressions import Call, Column, Literal
        from zkp_nb.formats.plan.operators import Scan, Window, operators_of

        windows = (each for each in operators_of(self._planned.plan) if isinstance(each, Window))
        ranks = {it.name for each in windows for it in each.measures if it.function == "dense_rank"}
        positions = {step.position for step in operators_of(self._planned.plan) if isinstance(step, Scan)}
        for part in self._planned.expressions:
            match part:
                case Call(function="-", args=(Column(name=name), Literal(value="1") as one)) if name in ranks:
                    yield one
                case Call(
                    function="=", args=(Call(function="-", args=(Column(), Literal(value="1"))), place)
                ):
                    yield place
                case Call(function="shuffled", args=(_, rows, _, *draw)):
                    yield from (rows, *draw)
                case Call(function="<" | ">=", args=(Call(function="shuffled"), bound)):
                    yield bound
                case Call(
                    function="<" | ">=", args=(Call(function="-", args=(Column(), Literal(value="1"))), bound)
                ):
                    yield bound
                case Call(function="<" | ">=", args=(Column(name=name), bound)) if name in positions:
                    yield bound

    def _is_harmless(self, function: str, literal: Literal) -> bool:
        if literal.type != "string":
            return bool(re.fullmatch(r"-?\d{1,2}", literal.value))
        words = re.findall(r"[^\W_]+", _PATTERN_SYNTAX.sub(" ", literal.value))
        known = all(each in self._screen.written.words or each in self._planned.names for each in words)
        return function == "date_trunc" or (known and not self._screen.holds_private(literal.value))
