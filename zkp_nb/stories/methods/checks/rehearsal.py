"""Takes a method through every step of a run but the proof, so that it fails when it is made. No script is run."""

from __future__ import annotations

from collections.abc import Hashable, Iterator, Mapping, Sequence
from dataclasses import replace
from typing import NamedTuple, TypeAlias

from zkp_nb.errors import ZkpError
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.output_rules import guarded_output
from zkp_nb.formats.output_rules.overlaps import Overlap
from zkp_nb.formats.plan.operators import Plan, tables_of
from zkp_nb.proving.bound_table import uncommitted
from zkp_nb.proving.evaluation.plans import (
    ConditionFailed,
    Result,
    Tables,
    key_on,
    unwrap,
)
from zkp_nb.proving.project.outputs import OutputClaim
from zkp_nb.proving.statements.plans.shared import Evaluate, PlanResult
from zkp_nb.proving.statements.plans.statement import Evaluation as CircuitEvaluation
from zkp_nb.proving.statements.plans.strict_types import with_strict_types
from zkp_nb.stories.methods.assembly.blanking.templates import NOT_BLANKED, cannot_be_blanked
from zkp_nb.stories.methods.assembly.output_rules import check_together
from zkp_nb.stories.methods.checks.report import DUMMY, CheckReport, Difference, condition_cause
from zkp_nb.stories.methods.evaluation.comparison import typed_like_sources
from zkp_nb.stories.methods.evaluation.output_files import files_of, rehearse_writing
from zkp_nb.stories.methods.evaluation.outputs import Evaluation
from zkp_nb.stories.methods.evaluation.published import published_rows
from zkp_nb.stories.methods.proving.circuits import (
    MethodCircuit,
    RehearsedWork,
    build_circuits,
    can_share_proofs,
    circuit_settings,
)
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
    circuits = _circuits_of(evaluation, claims, publishes_values=False, guards=guards)
    differences = [*_rehearse_files(method, claims, circuits)]
    return replace(report, notes=(*report.notes, *notes)).with_differences(differences or refusals)


def rehearse_figures(evaluation: Evaluation) -> CheckReport:
    """The cheap part of `rehearse`, for a method without an output rule. It builds no circuit."""
    return CheckReport().with_differences(_rehearse_files(evaluation.method, _claims_of(evaluation), {}))


def rehearse_answer(evaluation: Evaluation) -> dict[str, Circuit]:
    """Builds the circuits of an answer, whose prover withholds its choices. No witness is kept."""
    return _circuits_of(evaluation, _claims_of(evaluation), publishes_values=False)


def rehearse_for_proof(evaluation: Evaluation) -> tuple[dict[str, Circuit], RehearsedWork]:
    """The other part. It also returns the figures and the witness, which a proof of this method can take over."""
    results = map(evaluation.result_of, evaluation.method.outputs)
    work = RehearsedWork(
        {key_on(result.plan, evaluation.tables): result for result in results if result.plan}
    )
    evaluate = work.witness.evaluate_and_keep
    return _circuits_of(evaluation, _claims_of(evaluation), publishes_values=True, evaluate=evaluate), work


def rehearse_new_circuits(evaluation: Evaluation, known: dict[Hashable, Circuit]) -> dict[str, Circuit]:
    """As `rehearse_for_proof`, but only for the outputs that are not known, which it adds. No witness is kept."""
    method = evaluation.method
    tables = evaluation.tables
    claims = _claims_of(evaluation)
    keys = {
        name: (key_on(unwrap(claim).plan, tables), can_share_proofs(method)) for name, claim in claims.items()
    }
    new = {name: claim for name, claim in claims.items() if keys[name] not in known}
    circuits = _circuits_of(evaluation, new, publishes_values=True)
    has_failed = any(isinstance(circuit, str) for circuit in circuits.values())
    if has_failed and len(new) < len(claims) and can_share_proofs(method):
        circuits = _circuits_of(evaluation, claims, publishes_values=True)  # It may pass in a shared circuit.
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


def _circuits_of(
    evaluation: Evaluation,
    results: Mapping[str, PlanResult | ZkpError],
    *,
    publishes_values: bool,
    guards: Mapping[str, Sequence[Plan]] | None = None,
    evaluate: Evaluate | None = None,
) -> dict[str, Circuit]:
    """Builds the circuits of the outputs that have a result, as their proof will.

    Args:
        guards: by the output that proves them.
    """
    method = evaluation.method
    circuits: dict[str, Circuit] = {}

    def refuse(name: str, error: ZkpError) -> None:
        circuits[name] = _cause_of(error, method, name)

    def sizes_in(circuit: MethodCircuit) -> dict[str, CircuitSize]:
        return dict.fromkeys(circuit.plans, CircuitSize.of(circuit.evaluation))

    claims = {}
    for name, result in results.items():
        if isinstance(result, ZkpError):
            continue
        try:
            rows = published_rows(result.output.table, name)
        except ZkpError as error:
            refuse(name, error)
            continue
        own_guards = guards.get(name, ()) if guards else ()
        claims[name] = OutputClaim(
            result.plan, evaluation.tables, result.output, method.rule, own_guards, rows
        )
    with circuit_settings(method, publishes_values=publishes_values):
        for sizes in build_circuits(
            claims, sizes_in, refuse, may_share=can_share_proofs(method), evaluate=evaluate
        ):
            circuits.update(sizes)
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
