"""Takes a method through every step of a run but the proof, so that it fails when it is made. No script is run."""

from __future__ import annotations

from collections.abc import Hashable, Iterator, Mapping, Sequence
from contextlib import nullcontext, suppress
from dataclasses import replace
from typing import NamedTuple, TypeAlias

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
from zkp_nb.methods.proving.committed_outputs import hand_on_results
from zkp_nb.methods.proving.shared_proofs import can_share_proofs
from zkp_nb.proving.bound_table import uncommitted
from zkp_nb.proving.evaluation.plans import (
    ConditionFailed,
    Result,
    Tables,
    key_on,
    unwrap,
)
from zkp_nb.proving.project.output_rules import fit_with_rule
from zkp_nb.proving.project.outputs import fit_plan
from zkp_nb.proving.statements.plans.settings import publishing_values, strict_plans, withholding_choices
from zkp_nb.proving.statements.plans.shared import PlanResult, share_circuits
from zkp_nb.proving.statements.plans.statement import Evaluation as CircuitEvaluation
from zkp_nb.proving.statements.plans.strict_types import with_strict_types
from zkp_nb.table import from_frame


class CircuitSize(NamedTuple):
    """The rows of a circuit's largest witness table, and the cells of all. The rest is as in its evaluation."""

    rows: int
    cells: int
    width: int
    deviations: Sequence[str]

    @classmethod
    def of(cls, evaluation: CircuitEvaluation) -> CircuitSize:
        """The size of a circuit that was built."""
        tables = evaluation.witnesses
        rows = max((table.n_rows for table in tables), default=1)
        cells = sum(table.n_rows * len(table.columns) for table in tables)
        return cls(rows, cells, evaluation.fields["width"], evaluation.deviations)


Circuit: TypeAlias = CircuitSize | str
"""The size of an output's circuit, or why it has none."""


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
    claims = _claims_of(evaluation)
    guards = {guarded_output(method): [overlap.guard for overlap in overlaps]}
    circuits = _build_circuits(method, claims, evaluation.tables, guards)
    differences = [*_rehearse_files(method, claims, circuits)]
    return replace(report, notes=(*report.notes, *notes)).with_differences(differences or refusals)


def rehearse_figures(evaluation: Evaluation) -> CheckReport:
    """The cheap part of `rehearse`, for a method without an output rule. It builds no circuit."""
    return CheckReport().with_differences(_rehearse_files(evaluation.method, _claims_of(evaluation), {}))


def rehearse_withheld(evaluation: Evaluation) -> dict[str, Circuit]:
    """The circuits of a method without an output rule, if its prover withholds its choices. No witness is kept."""
    with withholding_choices():
        return _build_circuits(evaluation.method, _claims_of(evaluation), evaluation.tables, {})


def rehearse_for_proof(evaluation: Evaluation) -> dict[str, Circuit]:
    """The other part. If the same command then proves this method, it takes over the figures and the witness."""
    method = evaluation.method
    hand_on_results(map(evaluation.result_of, method.outputs), evaluation.tables)
    with publishing_values():
        return _build_circuits(method, _claims_of(evaluation), evaluation.tables, {}, keeps_witness=True)


def rehearse_new_circuits(evaluation: Evaluation, known: dict[Hashable, Circuit]) -> dict[str, Circuit]:
    """As `rehearse_for_proof`, but only for the outputs that are not known, which it adds. No witness is kept."""
    method = evaluation.method
    tables = evaluation.tables
    claims = _claims_of(evaluation)
    keys = {
        name: (key_on(unwrap(claim).plan, tables), can_share_proofs(method)) for name, claim in claims.items()
    }
    new = {name: claim for name, claim in claims.items() if keys[name] not in known}
    with publishing_values():
        circuits = _build_circuits(method, new, tables, {})
        has_failed = any(isinstance(circuit, str) for circuit in circuits.values())
        if has_failed and len(new) < len(claims) and can_share_proofs(method):
            circuits = _build_circuits(method, claims, tables, {})  # It may pass in a shared circuit.
    for name, key in keys.items():
        earlier = known.pop(key, "")  # The latest come last.
        known[key] = circuits.get(name, earlier)
    return {name: known[key] for name, key in keys.items()}


def report_on(circuits: Mapping[str, Circuit]) -> CheckReport:
    """The report of the outputs that have no circuit."""
    failures = {name: cause for name, cause in circuits.items() if isinstance(cause, str)}
    return CheckReport(tuple(Difference(name, DUMMY, cause) for name, cause in failures.items()))


def _claims_of(evaluation: Evaluation) -> dict[str, PlanResult | ZkpError]:
    """In the order in which they are proven."""
    method = evaluation.method
    evaluated = evaluation.evaluated(method.outputs)
    claims: dict[str, PlanResult | ZkpError] = {}
    for name in dict.fromkeys(table.output for file in files_of(method) for table in file.tables):
        own = evaluated[name]
        claims[name] = own if isinstance(own, ZkpError) else _claim_of(name, own.result, evaluation.tables)
    return claims


def _rehearse_files(
    method: Method, claims: Mapping[str, PlanResult | ZkpError], circuits: Mapping[str, Circuit]
) -> Iterator[Difference]:
    for file in files_of(method):
        values = {}
        for name in (table.output for table in file.tables):
            try:
                claim = unwrap(claims[name])
                rows = published_rows(claim.output.table, name)
                if isinstance(cause := circuits.get(name), str):
                    yield Difference(name, DUMMY, cause)
                    continue
                values[name] = claim.output.record, rows
                if len(values) == len(file.tables):
                    rehearse_writing(file, values)
            except ZkpError as error:
                yield Difference(name, DUMMY, _cause_of(error, method, name))


def _cause_of(error: ZkpError, method: Method, output: str) -> str:
    if isinstance(error, ConditionFailed):
        return condition_cause(error.describe(method.outputs[output]))
    return f"it cannot be published. {error}"


def _build_circuits(
    method: Method,
    claims: Mapping[str, PlanResult | ZkpError],
    tables: Tables,
    guards: Mapping[str, Sequence[Plan]],
    *,
    keeps_witness: bool = False,
) -> dict[str, Circuit]:
    circuits: dict[str, Circuit] = dict(_rehearse_together(method, claims, tables, guards, keeps_witness))
    for name, claim in claims.items():
        if name in circuits or isinstance(claim, ZkpError):
            continue
        try:
            published_rows(claim.output.table, name)  # An output that is too large takes long to fail later.
            with strict_plans():
                circuits[name] = _rehearse_alone(name, claim, tables, method.rule, guards.get(name, ()))
        except ZkpError as error:
            circuits[name] = _cause_of(error, method, name)
    return circuits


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
    keeps_witness: bool,
) -> dict[str, CircuitSize]:
    """Builds the shared circuits of a run, and returns the size for each output that they prove."""

    def sizes_of(group: Mapping[str, CircuitEvaluation]) -> dict[str, CircuitSize]:
        return dict.fromkeys(group, CircuitSize.of(next(iter(group.values()))))

    if not can_share_proofs(method):
        return {}
    checked = {}
    for name, claim in claims.items():
        with suppress(ZkpError):  # Its own rehearsal reports it.
            plan, _, output = unwrap(claim)
            plan = with_checks(plan, method.rule, guards.get(name, ()), tables)
            check_limits(plan)
            checked[name] = PlanResult(plan, {source: tables[source] for source in tables_of(plan)}, output)
    with withholding_choices() if method.rule else nullcontext():
        groups = share_circuits(checked, sizes_of, is_rehearsal=keeps_witness)
        return {name: size for sizes in groups for name, size in sizes.items()}


def _rehearse_alone(
    name: str, claim: PlanResult, tables: Tables, rule: OutputRule | None, guards: Sequence[Plan]
) -> CircuitSize:
    """Builds the whole circuit with its witness, which also counts its constraints."""
    plan = claim.plan
    sources = {**claim.tables}
    output = claim.output.table
    size = CircuitSize.of(fit_plan(plan, sources, output).evaluate(output))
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
    return size
