"""Evaluates all outputs of a method on the adopted tables, and commits them for their proofs."""

from __future__ import annotations

from collections.abc import Hashable, Mapping, Sequence
from typing import NamedTuple

from zkp_nb.errors import ZkpError
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.headings import names_in_pandas
from zkp_nb.formats.methods.output_rules import guarded_output, method_overlaps
from zkp_nb.formats.methods.template import stated_categories
from zkp_nb.formats.plan import operators as op
from zkp_nb.progress import Progress
from zkp_nb.proving.evaluation.plans import (
    ConditionFailed,
    LoweredPlan,
    Result,
    Tables,
    instantiate_outputs,
    key_on,
    read_plans,
    result_of,
    unwrap,
)
from zkp_nb.proving.project.output_rules import check_overlaps
from zkp_nb.proving.project.outputs import OutputClaim, OutputStep, unmet_condition_error
from zkp_nb.proving.project.workspace import Workspace
from zkp_nb.proving.statements.plans.evaluator import Reading
from zkp_nb.stories.methods.evaluation.doubtful import DoubtfulOutput
from zkp_nb.stories.methods.evaluation.library_checks import library_errors
from zkp_nb.stories.methods.evaluation.output_files import files_of
from zkp_nb.stories.methods.evaluation.published import published_rows
from zkp_nb.stories.methods.proving.sources import MethodSources


class CommittedOutput(NamedTuple):
    """An output that waits for its proof.

    Attributes:
        labels: how many of its last columns label the rows.
        warnings: of doubtful bins, unless the handover was reviewed.
    """

    step: OutputStep
    result: Result
    claim: OutputClaim
    labels: int
    warnings: Sequence[str]


def commit_outputs(
    workspace: Workspace,
    method: Method,
    sources: MethodSources,
    known: Mapping[Hashable, Result],
    progress: Progress | None,
    *,
    is_reviewed: bool = False,
) -> dict[str, CommittedOutput]:
    """Returns each output once, in the order of the files. They must be proven in the caller's `step_scope`.

    Args:
        known: results that need no evaluation; see `RehearsedWork`.
    """
    labels: dict[str, int] = {}
    for layout in (table for file in files_of(method) for table in file.tables):
        labels.setdefault(layout.output, len(layout.index))
    steps = {name: OutputStep(workspace, None, name, sources, method, progress) for name in labels}
    tables = {name: table for step in steps.values() for name, table in step.agreed_sources().items()}
    # With one name too many, they spell the categories but do not order the columns.
    spellings = {name: (*names_in_pandas(method, name), "") for name in steps}
    instances = instantiate_outputs(method.outputs, tables, spellings)
    plans = {name: _unless_failed(instances[name], method, name) for name in steps}
    results = _evaluate(plans, tables, known, progress)
    guards = _guards_across_outputs(method, plans, tables)
    errors = {} if is_reviewed else library_errors(method, plans, tables)
    outputs = {}
    for name, plan in plans.items():
        result = _unless_failed(results[plan], method, name)
        error = errors.get(name)
        if error and not isinstance(error, DoubtfulOutput):
            raise unmet_condition_error(name, error.describe(method.outputs[name]))
        table = steps[name].commit_result(plan, result.table)
        own_guards = guards if name == guarded_output(method) else []
        claim = OutputClaim(plan, tables, table, method.rule, own_guards, published_rows(table.table, name))
        # Nothing can be left out now.
        warnings = [error.warning(name)] if isinstance(error, DoubtfulOutput) else []
        outputs[name] = CommittedOutput(steps[name], result, claim, labels[name], warnings)
    return outputs


def _evaluate(
    plans: Mapping[str, op.Project],
    tables: Tables,
    known: Mapping[Hashable, Result],
    progress: Progress | None,
) -> dict[op.Project, Result | ZkpError]:
    computed: set[op.Project] = set()

    def read(lowered: LoweredPlan) -> Result:
        result = result_of(lowered)
        computed.add(lowered.stated)
        if progress:
            progress("Computing the results", sum(plan in computed for plan in plans.values()), len(plans))
        return result

    wanted = [plan for plan in plans.values() if plan.columns]
    results: dict[op.Project, Result | ZkpError] = {}
    if known:
        results = {plan: known[key] for plan in wanted if (key := key_on(plan, tables)) in known}
    return results | read_plans({plan: plan for plan in wanted if plan not in results}, tables, read)


def _unless_failed(entry: Reading | ZkpError, method: Method, name: str) -> Reading:
    if isinstance(entry, ConditionFailed):
        raise unmet_condition_error(name, entry.describe(method.outputs[name]))
    return unwrap(entry)


def _guards_across_outputs(method: Method, plans: Mapping[str, op.Project], tables: Tables) -> list[op.Plan]:
    if not method.rule:
        return []
    overlaps = method_overlaps(method, {name: stated_categories(plan) for name, plan in plans.items()})
    check_overlaps(overlaps, tables)
    return [overlap.guard for overlap in overlaps]
