"""Makes the templates of outputs, in which the categories of pivots are either open or listed.

A run with placeholders for the labels shows whether an output treats all categories alike. If it does not, its
template requires the categories of the given data, for the pivots that `probing` finds it to depend on.
In an author's notebook, the statements behind an output mostly tell that without a further run.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Hashable
from contextlib import suppress
from functools import cached_property, partial
from pathlib import Path
from typing import Final, NamedTuple, Protocol

from pydantic import ValidationError

from zkp_nb.circuits.naming import fence
from zkp_nb.errors import ZkpError
from zkp_nb.formats.methods.template import Template
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Literal, Unsupported, distinct_nodes
from zkp_nb.frontends.categories import PLACEHOLDER, Spread
from zkp_nb.proving.planner.templates import general_template, listing_template
from zkp_nb.stories.compiler.allowance import WORK_OF_OPERATOR, TooSlow
from zkp_nb.stories.compiler.probing import relevant_pivots
from zkp_nb.stories.compiler.run import Run
from zkp_nb.stories.compiler.session import MAX_OPERATIONS
from zkp_nb.util.interruption import uninterruptible
from zkp_nb.util.shared_work import shared_by

_MAX_PROBING: Final = 2 * MAX_OPERATIONS
"""Operations of the runs that find the spreads which an output ignores. Beyond that, all are taken to matter."""

_MAX_PROBED_PIVOTS: Final = 1_000
"""The most pivots in all probing runs together. A pivot takes much longer than most other operations."""

_MAX_UNPROBED: Final = 6
"""The most pivots that an output lists without a probe. Each adds a check to its proof."""


class Probe(NamedTuple):
    """A run with placeholders for only some pivots. It stops after `last_cell`, and needs only some outputs."""

    pivots: frozenset[int]
    last_cell: int | None
    outputs: set[Path]


class Rerun(Protocol):
    """Repeats the run from which the templates are made."""

    def __call__(self, is_written: Callable[[object], bool], probe: Probe | None = None, /) -> Run:
        """Placeholders replace the labels that are not written in the script."""


class PivotTemplates:
    """The templates of one run.

    Args:
        canonical: gives the canonical form of a plan.
        settings: all that decides what `rerun` does, beside the code and the data.

    Attributes:
        with_rare_categories: the shown outputs that list a category which other data may lack.
    """

    def __init__(
        self,
        first: Run,
        rerun: Rerun,
        canonical: Callable[[op.Project], op.Project],
        settings: Hashable,
    ) -> None:
        self._first = first
        self._rerun = rerun
        self._canonical = canonical
        self._settings = settings
        self._script = first.session.script
        self._files = first.session.files
        self._allowance = first.session.allowance
        self._probes: dict[frozenset[int], Run] = {}
        self.with_rare_categories: set[Path] = set()

    @cached_property
    def general(self) -> Run:
        """The run with placeholders for all labels that the script does not spell."""
        constants = {*self._first.session.notes.constants, *self._script.arguments}
        texts = [str(constant) for constant in constants]
        words = {*texts, *(word for text in texts for word in re.findall(r"[^\W_]+", text))}
        return self._rerun(lambda label: label in constants or str(label) in words)

    def template_of(self, path: Path, plan: op.Project) -> tuple[Run, op.Project, Template]:
        """The template of an output, after the run and the plan that it was made from."""
        self._check_plan(plan)
        schemas, listing = self._files.schemas, Template(plan=self._canonical(plan))
        if general := self._generalized.get(path):
            return self.general, *general
        spreads = [self._first.spreads[number] for number in self._relevant_spreads(path, listing.plan)]
        if not all(spread.is_ordered for spread in spreads):
            raise Unsupported(
                "The script takes the columns of a pivot or transpose one by one, and their order is not known.",
                todo="Select them by name first.",
            )
        self._first.session.notes.assumptions.extend(
            f"The method sorts the columns that `unstack` makes of {fence(spread.name)}. pandas may not, if a filter "
            "or an empty key drops a whole category. If their order matters, select them by name."
            for spread in spreads
            if spread.is_unstacked
        )
        is_shown = any(path in result.outputs for result in self._first.shown)
        # Unlike dummy data, an author's data lack no category.
        if is_shown and not self._script.is_copy and any(map(self._has_rare_category, spreads)):
            self.with_rare_categories.add(path)
        return self._first, plan, listing_template(plan, spreads, schemas)

    def _relevant_spreads(self, path: Path, plan: op.Project) -> list[int]:
        """Returns the numbers of the spreads whose categories an output must list."""
        spreads = self._first.spreads
        ignored_among = partial(self._ignored_by, path, plan)
        behind = self._first.spreads_behind(path) if spreads else None
        if not behind or len(behind) > _MAX_UNPROBED:
            return relevant_pivots(len(spreads), ignored_among)
        # To list a spread that the output ignores does no harm if the plan has all its categories anyway.
        literals = {node for node in distinct_nodes([plan]) if isinstance(node, Literal)}
        spelled = {
            number
            for number in behind
            if spreads[number].is_ordered and literals.issuperset(spreads[number].values)
        }
        return sorted([*spelled, *relevant_pivots(len(spreads), ignored_among, behind - spelled)])

    @cached_property
    @uninterruptible
    def _generalized(self) -> dict[Path, tuple[op.Project, Template]]:
        """For each output that treats all categories alike, its plan in the general run and its template."""
        templates = {}
        for path, draft in self._first.drafts.items():
            if not (draft.plan and self._first.spreads and (general := self.general.plan_of(path))):
                continue
            # `_output` reports a plan that has no template.
            with suppress(ZkpError, ValidationError, TooSlow):
                template = self._allowance.run(partial(self._general_template, draft.plan, general))
                if template and not self._must_list_order(path, general):
                    templates[path] = general, template
        return templates

    def _general_template(self, plan: op.Project, general: op.Project) -> Template | None:
        self._check_plan(plan)
        listing = Template(plan=self._canonical(plan))
        return general_template(general, self.general.spreads, listing, self._files.schemas)

    def _check_plan(self, plan: op.Project) -> None:
        """Raises `ZkpError` if it is not valid, and `TooSlow` if it is too large."""
        operators = op.names_by_operator(plan, self._files.schemas)
        self._allowance.spend(WORK_OF_OPERATOR * len(operators))

    @cached_property
    def _listing_outputs(self) -> set[Path]:
        """The outputs that must list their categories. Only they need probes."""
        return {path for path, draft in self._first.drafts.items() if draft.plan} - self._generalized.keys()

    @cached_property
    def _last_probed_cell(self) -> int | None:
        cells = [self._first.last_cell_behind(path) for path in self._listing_outputs]
        return None if None in cells else max(filter(None, cells), default=None)

    def _must_list_order(self, path: Path, general: op.Project) -> bool:
        """Whether an output has columns in the script's own order. A template for any categories sorts them."""
        names = " ".join(column.name for column in general.columns)
        numbers = {int(match["rule"]) for match in PLACEHOLDER.finditer(names)}
        spreads = [self.general.spreads[number] for number in numbers]
        if not any(spread.has_own_order for spread in spreads):
            return False
        if not all(spread.is_ordered for spread in self._first.spreads):
            return False
        # Other data must have all listed categories, or the output fails. Only a shown result can be left out then.
        is_shown = any(path in result.outputs for result in self._first.shown)
        return self._script.mode.may_guess or (is_shown and not any(map(self._has_rare_category, spreads)))

    def _has_rare_category(self, spread: Spread) -> bool:
        return spread.has_empty_category or self._files.has_rare_value(self._canonical(spread.rows))

    def _ignored_by(self, path: Path, plan: op.Project, numbers: frozenset[int]) -> set[int]:
        """As `_ignored_among`. An author's result needs no run for the pivots below it, or after an edit there."""
        cell = self._first.last_cell_behind(path)
        if cell is None:
            return self._ignored_among(path, plan, numbers)
        below = self._pivots_below(cell, numbers)
        if below == numbers:
            return below
        return below | self._ignored_above(cell, path, plan, numbers)

    def _pivots_below(self, cell: int | None, numbers: frozenset[int]) -> set[int]:
        return {number for number in numbers if cell is not None and self._first.spread_cells[number] > cell}

    def _key_above(self, cell: int, path: Path, plan: op.Project, numbers: frozenset[int]) -> Hashable:
        """All that decides what a run does up to the end of a cell."""
        first = self._first
        code = tuple(text.cells[:cell] or text.code for text in first.session.code.texts.values())
        spreads = zip(first.spreads, first.spread_cells, strict=False)
        values = tuple(tuple(spread.values) for spread, own in spreads if own <= cell)
        above = numbers - self._pivots_below(cell, numbers)
        return code, values, self._settings, path, plan, above

    @shared_by(_key_above)
    def _ignored_above(self, cell: int, path: Path, plan: op.Project, numbers: frozenset[int]) -> set[int]:
        # The results of all cells share one probe.
        probed = numbers - self._pivots_below(self._last_probed_cell, numbers)
        return self._ignored_among(path, plan, probed) - self._pivots_below(cell, numbers)

    def _ignored_among(self, path: Path, plan: op.Project, numbers: frozenset[int]) -> set[int]:
        """The spreads among these that an output ignores, as far as one run with placeholders for them shows."""
        spreads = self._first.spreads
        if numbers not in self._probes:
            spent = sum(run.session.operations for run in self._probes.values())
            is_ordered = all(spreads[number].is_ordered for number in numbers)
            probed_pivots = len(spreads) * (len(self._probes) + 1)
            if (spent > _MAX_PROBING and is_ordered) or probed_pivots > _MAX_PROBED_PIVOTS:
                return set()
            probe = Probe(numbers, self._last_probed_cell, self._listing_outputs)
            self._probes[numbers] = self._rerun(lambda _: False, probe)
        run = self._probes[numbers]
        probed_plan = run.plan_of(path)
        if probed_plan is None or self._canonical(probed_plan) != plan:
            return set()
        # Placeholders can make the script skip or repeat a pivot, and later numbers then mean other pivots.
        aligned = set()
        for number, (first, probed) in enumerate(zip(spreads, run.spreads, strict=False)):
            if self._canonical(first.rows) != self._canonical(probed.rows):
                break
            aligned.add(number)
        return aligned & numbers
