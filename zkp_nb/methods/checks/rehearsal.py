"""Takes a method through every step of a run but the proof, so that it fails when it is made. No script is run."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from contextlib import nullcontext, suppress
from dataclasses import replace

from zkp_nb.errors import ZkpError
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.output_rules import guarded_output
from zkp_nb.formats.output_rules.overlaps import Overlap
from zkp_nb.formats.output_rules.rule import OutputRule
from zkp_nb.formats.plan.guards import with_guards
from zkp_nb.formats.plan.operators import Plan, tables_of
from zkp_nb.formats.plan.sharing import check_limits
from zkp_nb.methods.assembly.blanking.templates import NOT_BLANKED, cannot_be_blanked
from zkp_nb.methods.assembly.output_rules import check_together, with_checks
from zkp_nb.methods.checks.report import DUMMY, CheckReport, Difference, condition_cause
from zkp_nb.methods.evaluation.comparison import typed_like_sources
from zkp_nb.methods.evaluation.output_files import files_of, rehearse_writing
from zkp_nb.methods.evaluation.outputs import Evaluation
from zkp_nb.methods.evaluation.published import published_rows
from zkp_nb.methods.proving.shared_proofs import can_share_proofs
from zkp_nb.proving.bound_table import uncommitted
from zkp_nb.proving.evaluation.plans import (
    ConditionFailed,
    Result,
    Tables,
    unwrap,
)
from zkp_nb.proving.project.output_rules import fit_with_rule
from zkp_nb.proving.project.outputs import fit_plan
from zkp_nb.proving.statements.plans.settings import strict_plans, withholding_choices
from zkp_nb.proving.statements.plans.shared import PlanResult, share_circuits
from zkp_nb.proving.statements.plans.strict_types import with_strict_types
from zkp_nb.table import from_frame


def rehearse(evaluation: Evaluation, report: CheckReport) -> CheckReport:
    """The report with why outputs cannot be published from these data, and with notes on those that overlap."""
    method = evaluation.method
    if unblanked := [name for name in method.outputs if cannot_be_blanked(method, name)]:
        return report.with_differences([Difference(name, DUMMY, NOT_BLANKED) for name in unblanked])
    overlaps: list[Overlap] = []
    refusals: list[Difference] = []
    try:
        overlaps = check_together(method, evaluation.tables) if method.rule else []
    except ZkpError as error:
        refusals = [Difference("", DUMMY, str(error))]
    notes = (
        f"{overlap.subject}. The run proves that no small group follows from them, or publishes nothing."
        for overlap in overlaps
    )
    differences = [*_rehearse_files(evaluation, [overlap.guard for overlap in overlaps])]
    return replace(report, notes=(*report.notes, *notes)).with_differences(differences or refusals)


def _rehearse_files(evaluation: Evaluation, guards: Sequence[Plan]) -> Iterator[Difference]:
    method = evaluation.method
    tables = evaluation.tables
    claims = {
        name: evaluated if isinstance(evaluated, ZkpError) else _claim_of(name, evaluated.result, tables)
        for name, evaluated in evaluation.evaluated(method.outputs).items()
    }
    guards_by_output = {guarded_output(method): guards}
    shared = _rehearse_together(method, claims, tables, guards_by_output)
    for file in files_of(method):
        values = {}
        for name in (table.output for table in file.tables):
            try:
                claim = unwrap(claims[name])
                rows = published_rows(claim.output.table, name)
                if name not in shared:
                    with strict_plans():
                        _rehearse_alone(name, claim, tables, method.rule, guards_by_output.get(name, ()))
                values[name] = claim.output.record, rows
                if len(values) == len(file.tables):
                    rehearse_writing(file, values)
            except ConditionFailed as error:
                yield Difference(name, DUMMY, condition_cause(error.describe(method.outputs[name])))
            except ZkpError as error:
                yield Difference(name, DUMMY, f"it cannot be published. {error}")


def _claim_of(name: str, result: Result, tables: Tables) -> PlanResult | ZkpError:
    """An output with the types that it would be committed with."""
    assert result.plan
    sources = {source: tables[source] for source in tables_of(result.plan)}
    try:
        output = with_strict_types(
            typed_like_sources(from_frame(result.table), sources), result.plan, sources
        )
        return PlanResult(result.plan, sources, uncommitted(output, name))
    except ZkpError as error:
        return error


def _rehearse_together(
    method: Method,
    claims: Mapping[str, PlanResult | ZkpError],
    tables: Tables,
    guards: Mapping[str, Sequence[Plan]],
) -> set[str]:
    """Builds the shared circuits of a run, and returns the outputs that they prove."""
    if not can_share_proofs(method):
        return set()
    checked = {}
    for name, claim in claims.items():
        with suppress(ZkpError):  # Its own rehearsal reports it.
            plan, _, output = unwrap(claim)
            plan = with_checks(plan, method.rule, guards.get(name, ()), tables)
            check_limits(plan)
            checked[name] = PlanResult(plan, {source: tables[source] for source in tables_of(plan)}, output)
    with withholding_choices() if method.rule else nullcontext():
        return {name for names in share_circuits(checked, list) for name in names}


def _rehearse_alone(
    name: str, claim: PlanResult, tables: Tables, rule: OutputRule | None, guards: Sequence[Plan]
) -> None:
    """Builds the whole circuit with its witness, which also counts its constraints."""
    plan = claim.plan
    sources = {**claim.tables}
    output = claim.output.table
    fit_plan(plan, sources, output)
    if rule:
        schemas = {source: table.data_names for source, table in sources.items()}
        sources |= {source: tables[source] for guard in guards for source in tables_of(guard)}
        with withholding_choices():
            fit_with_rule(
                plan,
                rule,
                schemas,
                name,
                lambda checked: fit_plan(with_guards(checked, guards), sources, output),
            )
