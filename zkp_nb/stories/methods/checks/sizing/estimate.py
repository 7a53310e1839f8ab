"""The largest table that the proof of some outputs commits, for sources of a given size.

That table can be far larger than any source: a string function takes a row for each character that it reads. The
outputs' circuit is built for a few small samples, and the tables that differ between them are extrapolated.
"""

from __future__ import annotations

from collections.abc import Sequence, Set
from contextlib import suppress
from math import ceil
from typing import Final, TypeAlias

from zkp_nb.circuits.plans.circuit import MANY_ROWS
from zkp_nb.circuits.plans.conditions import UnmetCondition
from zkp_nb.circuits.plans.lowering import has_groups
from zkp_nb.circuits.wording import first_few, listed
from zkp_nb.errors import MethodError, ZkpError
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.steps import step_numbers
from zkp_nb.formats.methods.template import Template, stated_categories
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.conditions import Condition
from zkp_nb.formats.plan.expressions import Call, Column, walk
from zkp_nb.proving.evaluation.plans import Evaluator, Tables, evaluate_plans, instantiate_outputs, unwrap
from zkp_nb.stories.methods.checks.sizing.growth import SAMPLE_ROWS, grown_tables
from zkp_nb.stories.methods.evaluation.origins import step_text

_Steps: TypeAlias = tuple[tuple[str, op.Plan], ...]
"""A step of each of some outputs."""

_MEDIUM: Final = 2 * SAMPLE_ROWS + 1
_LARGE: Final = MANY_ROWS + 5
"""From this size on, groups move into small tables, so a larger source can need less."""

_BETWEEN: Final = 4 * _MEDIUM + 1

_MAX_BUILT: Final = 600_000
"""A sample is skipped if its strings or pairs would take more rows."""

_ACTIONS: Final = {
    op.Union: "stacks tables",
    op.Join: "joins tables",
    op.Regress: "fits a regression",
    op.Predict: "evaluates trees",
}


class _Unchecked(Evaluator):
    """Repeated rows may fail a condition that real ones meet. Its steps count towards the size all the same."""

    def _require_condition(self, condition: Condition, test: op.Plan) -> None:
        with suppress(UnmetCondition):
            super()._require_condition(condition, test)


class OutputSize:
    """Estimates for one output, or for several in one circuit.

    Its methods raise `ZkpError` if the grown dummy data have no result.
    """

    def __init__(self, method: Method, names: str | Sequence[str], dummies: Tables) -> None:
        self._templates = {
            name: method.outputs[name] for name in ([names] if isinstance(names, str) else names)
        }
        self._dummies = dummies
        self._is_padded = method.rule is not None
        self._instances = instantiate_outputs(self._templates, dummies)
        self._plans = tuple((name, template.plan) for name, template in self._templates.items())
        self._sizes: dict[tuple[_Steps, int], Set[int]] = {}

    def setup_rows(self, rows: int) -> int:
        """The rows of a setup that suffices for any sources of up to `rows` rows."""
        medium = self._measure(self._plans, _MEDIUM)
        if max(medium) <= _MEDIUM:
            return rows
        padded = _next_power(rows) if self._is_padded else rows
        # Sizes are rounded up, so only samples that are far apart show whether and how fast a table grows.
        fixed, largest, power = self._growth(SAMPLE_ROWS, _MEDIUM)
        sample = _MEDIUM
        if self.depends_on_values() and _extrapolate(largest, _BETWEEN / _MEDIUM, power) <= _MAX_BUILT:
            fixed, largest, power = self._growth(SAMPLE_ROWS, _BETWEEN)
            sample = _BETWEEN
        if largest <= sample:
            return max([rows, *fixed])
        needed = _extrapolate(largest, padded / sample, power)
        before_large = _extrapolate(largest, MANY_ROWS / sample, power)
        is_affordable = before_large <= _MAX_BUILT or (power == 1 and not _is_rounded(largest))
        if padded > MANY_ROWS and is_affordable and any(has_groups(plan) for _, plan in self._plans):
            large = max(self._measure(self._plans, _LARGE) - fixed, default=0)
            beyond = _extrapolate(large, padded / _LARGE, power) if large > _LARGE else rows
            needed = max(before_large, min(needed, beyond))
        return max(rows, needed, *fixed)

    def depends_on_values(self) -> bool:
        """Whether a table that outgrows the sources holds characters or pairs, of which real data may have more."""
        return any(size > _MEDIUM and _is_rounded(size) for size in self._measure(self._plans, _MEDIUM))

    def has_one_growing_size(self) -> bool:
        """Whether each of its tables has either the rows of the source, or a small number that does not grow."""
        fixed = self._measure(self._plans, SAMPLE_ROWS)
        others = self._measure(self._plans, _MEDIUM) - {_MEDIUM}
        return all(size in fixed and size <= MANY_ROWS for size in others)

    def costly_output(self) -> str:
        """The first output that needs most of those rows alone, or else the one that needs the most."""
        enough = max(self._measure(self._plans, _MEDIUM)) // 2
        costly = (name for name, plan in self._plans if self._largest_table(name, plan) > enough)
        return next(costly, None) or max(self._plans, key=lambda output: self._largest_table(*output))[0]

    def costly_step(self) -> str:
        """Names the first step of that output to need most of its rows, with its line and what it does."""
        name = self.costly_output()
        template = self._templates[name]
        step: op.Plan = template.plan
        threshold = max(_MEDIUM, self._largest_table(name, step) // 2)
        while costly := next(
            (source for source in op.inputs_of(step) if self._largest_table(name, source) > threshold), None
        ):
            step = costly
        return step_text(template, step_numbers(template)[step]) + _action_of(step)

    def _growth(self, few: int, many: int) -> tuple[Set[int], int, int]:
        """The sizes that two samples have in common, the largest other, and the power of the rows that it follows."""
        before = self._measure(self._plans, few)
        after = self._measure(self._plans, many)
        fixed = before & after
        largest = max(after - fixed, default=0)
        # A growing table may have had the size that another one has now.
        earlier = max([few, *(size for size in before if size < largest)])
        return fixed, largest, 2 if largest > earlier * (many / few) ** 1.6 else 1

    def _largest_table(self, name: str, step: op.Plan) -> int:
        with suppress(ZkpError):  # The whole plan may be provable where a part alone is not.
            return max(self._measure(((name, step),), _MEDIUM))
        return 0

    def _measure(self, steps: _Steps, rows: int) -> Set[int]:
        if (steps, rows) not in self._sizes:
            plans = {name: self._expanded(name, step) for name, step in steps}
            tables = grown_tables([*plans.values()], self._dummies, rows)
            results = evaluate_plans(
                plans, tables, hides_groups=self._is_padded, runs_deferred=True, lowering=_Unchecked
            )
            try:
                sizes = frozenset(size for result in results.values() for size in unwrap(result).sizes)
            except ZkpError:
                sizes = frozenset()
            self._sizes[steps, rows] = sizes
        if not self._sizes[steps, rows]:
            raise MethodError("The step has no result on the grown dummy data.")
        return self._sizes[steps, rows]

    def _expanded(self, name: str, step: op.Plan) -> op.Project:
        template = Template(plan=self._as_output(step), categories=self._templates[name].categories)
        return template.expand(stated_categories(unwrap(self._instances[name])), ())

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
