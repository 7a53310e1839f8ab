"""Finds the names and constants of a plan that did not come from the data.

The code is translated twice more, with placeholders for every value that the user did not write. What all three plans
share was made by the code, a public column name or the translator. So a translation marks none of its own constants.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Collection
from functools import cached_property
from typing import TYPE_CHECKING, TypeAlias

from zkp_nb.formats.plan.expressions import Literal
from zkp_nb.formats.plan.operators import Plan, Project, Sort
from zkp_nb.frontends.masking import Mask
from zkp_nb.frontends.symbolic import Result
from zkp_nb.proving.disclosure.plans import unnumbered
from zkp_nb.proving.planner.rewriting import column_names
from zkp_nb.verification.disclosure.constants import Use, constant_uses

if TYPE_CHECKING:
    from zkp_nb.proving.disclosure.written import Written

Masked: TypeAlias = Callable[[Mask], "Result | Plan"]
"""Repeats a translation behind a mask."""


class Provenance:
    """The names and constants of one translation that are independent of the data. They are found on first use.

    Args:
        masked: None if the translation cannot be repeated; then nothing is known to be independent.
        public: the names of the committed tables and their columns.
        label_lists: see `Gate.label_lists`.
    """

    def __init__(
        self,
        result: Result | Plan,
        masked: Masked | None,
        written: Written,
        public: Collection[str],
        label_lists: Collection[tuple[str, ...]] = (),
    ) -> None:
        self._label_lists = label_lists
        self._result, self._masked, self._written, self._public = result, masked, written, public

    def __contains__(self, item: object) -> bool:
        """Whether a column name, a `Literal` or the `Use` of another constant is independent."""
        if isinstance(item, str):
            return unnumbered(item) in self._names
        if isinstance(item, Literal | Use) and self._written.withholds(item.value):
            return False
        return (_key(item) if isinstance(item, Use) else item) in self._constants

    @cached_property
    def _plans(self) -> list[Plan]:
        def is_public(value: object) -> bool:
            return value in self._written or value in self._public

        if self._masked is None:
            return []
        masks = (
            Mask(is_public, self._written.words, second=second, label_lists=self._label_lists)
            for second in (False, True)
        )
        try:
            return [_plan(self._masked(mask)) for mask in masks]
        except Exception:  # noqa: BLE001 - code may fail on a placeholder in any way
            return []

    @cached_property
    def _names(self) -> set[str]:
        names = [{*map(unnumbered, column_names(plan))} for plan in self._plans]
        return set.intersection(*names) if names else set()

    @cached_property
    def _constants(self) -> set[object]:
        if not self._plans:
            return set()
        real, *masked = (
            Counter(map(_key, constant_uses(plan))) for plan in (_plan(self._result), *self._plans)
        )
        # A private value may equal a constant of the translator. The real plan then has it more often.
        return {key for key, uses in real.items() if all(other[key] >= uses for other in masked)}


def _key(use: Use) -> object:
    return use.holder if isinstance(use.holder, Literal) else (use.key, use.value)


def _plan(result: Result | Plan) -> Plan:
    if not isinstance(result, Result):
        return result
    rows = Sort(input=result.plan, keys=result.order) if result.order else result.plan
    return Project(input=rows, columns=result.columns)
