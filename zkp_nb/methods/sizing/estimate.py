"""The largest table that the proof of one output commits, for sources of a given size.

That table can be far larger than any source: a string function takes a row for each character that it reads. The
output's circuit is built for two small samples, and the tables that differ between them are extrapolated.
"""

from __future__ import annotations

from collections.abc import Set
from contextlib import suppress
from math import ceil
from typing import Final

from zkp_nb.circuits.plans.circuit import MANY_ROWS
from zkp_nb.circuits.plans.lowering import has_groups
from zkp_nb.circuits.wording import first_few, listed
from zkp_nb.errors import MethodError, ZkpError
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.steps import step_numbers
from zkp_nb.formats.methods.template import Template, stated_categories
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.conditions import without_checks
from zkp_nb.formats.plan.expressions import Call, Column, walk
from zkp_nb.methods.checking.origins import step_text
from zkp_nb.methods.evaluation import Tables, evaluate_plan, instantiate
from zkp_nb.methods.sizing.growth import SAMPLE_ROWS, grown_tables

_MEDIUM: Final = 2 * SAMPLE_ROWS + 1
_LARGE: Final = MANY_ROWS + 5
"""From this size on, groups move into small tables, so a larger source can need less."""

_MAX_BUILT: Final = 300_000
"""The large sample is skipped if its strings or pairs would take more rows."""

_ACTIONS: Final = {
    op.Union: "stacks tables",
    op.Join: "joins tables",
    op.Regress: "fits a regression",
    op.Predict: "evaluates trees",
}


class OutputSize:
    """Estimates for one output. Its methods raise `ZkpError` if the grown dummy data have no result."""

    def __init__(self, method: Method, name: str, dummies: Tables) -> None:
        self._template = method.outputs[name]
        self._dummies = dummies
        self._is_padded = method.rule is not None
        self._categories = stated_categories(instantiate(self._template, dummies))
        self._sizes: dict[tuple[op.Plan, int], Set[int]] = {}

    def setup_rows(self, rows: int) -> int:
        """The rows of a setup that suffices for any sources of up to `rows` rows."""
        plan = self._template.plan
        if max(self._measure(plan, _MEDIUM)) <= _MEDIUM:
            return rows
        padded = _next_power(rows) if self._is_padded else rows
        fixed = self._measure(plan, SAMPLE_ROWS) & self._measure(plan, _MEDIUM)
        small = max(self._measure(plan, SAMPLE_ROWS) - fixed, default=0)
        medium = max(self._measure(plan, _MEDIUM) - fixed, default=0)
        if medium <= _MEDIUM:
            return max([rows, *fixed])
        power = 2 if medium > 3 * max(small, SAMPLE_ROWS) else 1
        needed = _extrapolate(medium, padded / _MEDIUM, power)
        before_large = _extrapolate(medium, MANY_ROWS / _MEDIUM, power)
        is_affordable = before_large <= _MAX_BUILT or (power == 1 and not _is_rounded(medium))
        if padded > MANY_ROWS and has_groups(plan) and is_affordable:
            large = max(self._measure(plan, _LARGE) - fixed, default=0)
            beyond = _extrapolate(large, padded / _LARGE, power) if large > _LARGE else rows
            needed = max(before_large, min(needed, beyond))
        return max(rows, needed, *fixed)

    def has_one_growing_size(self) -> bool:
        """Whether each of its tables has either the rows of the source, or a small number that does not grow."""
        plan = self._template.plan
        fixed = self._measure(plan, SAMPLE_ROWS)
        others = self._measure(plan, _MEDIUM) - {_MEDIUM}
        return all(size in fixed and size <= MANY_ROWS for size in others)

    def costly_step(self) -> str:
        """Names the first step that needs most of those rows, with its line in the script and what it does."""
        step: op.Plan = self._template.plan
        threshold = max(_MEDIUM, self._largest_table(step) // 2)
        while costly := next(
            (source for source in op.inputs_of(step) if self._largest_table(source) > threshold), None
        ):
            step = costly
        return step_text(self._template, step_numbers(self._template)[step]) + _action_of(step)

    def _largest_table(self, step: op.Plan) -> int:
        with suppress(ZkpError):  # The whole plan may be provable where a part alone is not.
            return max(self._measure(step, _MEDIUM))
        return 0

    def _measure(self, step: op.Plan, rows: int) -> Set[int]:
        if (step, rows) not in self._sizes:
            template = Template(plan=self._as_output(step), categories=self._template.categories)
            # Repeated rows may fail a condition that real ones meet.
            plan = without_checks(template.expand(self._categories, ()))
            tables = grown_tables(plan, self._dummies, rows)
            try:
                sizes = evaluate_plan(plan, tables, hides_groups=self._is_padded, runs_deferred=True).sizes
            except ZkpError:
                sizes = frozenset()
            self._sizes[step, rows] = sizes
        if not self._sizes[step, rows]:
            raise MethodError("The step has no result on the grown dummy data.")
        return self._sizes[step, rows]

    def _as_output(self, step: op.Plan) -> op.Project:
        if isinstance(step, op.Project):
            return step
        schemas = {name: dummy.data_names for name, dummy in self._dummies.items()}
        columns = (op.Named(name=name, expr=Column(name=name)) for name in op.names_of(step, schemas))
        return op.Project(input=step, columns=tuple(columns))


def _extrapolate(size: int, factor: float, power: int) -> int:
    estimate = ceil(size * factor**power)
    return _next_power(estimate) if _is_rounded(size) else estimate


def _is_rounded(size: int) -> bool:
    """Whether the prover rounded it up, as it does the numbers of characters and pairs, to hide them."""
    return size in (_next_power(size), _next_power(size) * 3 // 4)


def _next_power(number: int) -> int:
    return 1 << (number - 1).bit_length()


def _action_of(step: op.Plan) -> str:
    if type(step) in _ACTIONS:
        return f", which {_ACTIONS[type(step)]}"
    calls = [part for part in walk(*op.expressions_of(step)) if isinstance(part, Call)]
    functions = dict.fromkeys(
        f"`{call.function}`" for call in calls if call.definition.result == "text" or call.definition.settings
    )
    return f", which calls {listed(first_few([*functions], 4))}" if functions else ""
