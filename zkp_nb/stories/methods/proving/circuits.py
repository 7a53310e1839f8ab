"""Builds the circuits that prove the outputs of a method.

Every route comes through `build_circuits`, so that a rehearsal and a proof cannot build different circuits:

    the rehearsal                               keeps the size of each circuit, or why an output has none
    `zkp prove` and `zkp publish`               prove all outputs from the method alone
    `zkp run --method` and `df.zkp.publish`     prove one output at a time, after comparing it with the script's
"""

from __future__ import annotations

from collections.abc import Callable, Hashable, Iterator, Mapping
from contextlib import contextmanager, nullcontext, suppress
from dataclasses import dataclass, field
from functools import partial
from typing import Final, Literal, NamedTuple, TypeVar

from zkp_nb.circuits.conjunctions import MAX_CLAIMS
from zkp_nb.circuits.programs.program import MAX_LARGE_PROOF
from zkp_nb.errors import ZkpError
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.plan.guards import with_guards
from zkp_nb.formats.plan.operators import Plan, tables_of
from zkp_nb.formats.plan.sharing import check_limits, to_shared
from zkp_nb.formats.records import canonical_json
from zkp_nb.proving.evaluation.plans import Result
from zkp_nb.proving.planner.fitting import Planned
from zkp_nb.proving.project.output_rules import fit_with_rule
from zkp_nb.proving.project.outputs import OutputClaim, fit_plan
from zkp_nb.proving.statements.plans import settings
from zkp_nb.proving.statements.plans.shared import (
    Evaluate,
    KeptWitness,
    PlanResult,
    share_circuits,
)
from zkp_nb.proving.statements.plans.statement import Evaluation
from zkp_nb.stories.methods.assembly.output_rules import with_checks

Outcome = TypeVar("Outcome")

MIN_OUTPUTS: Final = 8
"""Fewer outputs have a receipt each, which released programs rely on."""

MAX_BYTES: Final = 1024 * 1024
"""The estimated size of a batch's receipt. A verifier reads up to four times as much."""


class MethodCircuit(NamedTuple):
    """A circuit with its witness.

    Attributes:
        kind: several outputs share it; or it is for one, and joins others in a receipt; or it has a receipt alone.
        plans: by output, with the checks of any output rule.
        evaluation: has its witness tables and its choices.
    """

    kind: Literal["shared", "joined", "alone"]
    plans: Mapping[str, Planned]
    evaluation: Evaluation


@dataclass(frozen=True, repr=False)
class RehearsedWork:
    """What a proof takes over from the rehearsal of its method. It computes anew whatever does not match.

    Attributes:
        results: by their `key_on` the tables.
    """

    results: Mapping[Hashable, Result] = field(default_factory=dict)
    witness: KeptWitness = field(default_factory=KeptWitness)


@dataclass
class Batch:
    """The outputs of one receipt.

    Attributes:
        filled: the fraction of a receipt's limits that they take.
    """

    names: list[str] = field(default_factory=list)
    filled: float = 0

    def has_room(self, load: float) -> bool:
        """Whether it takes an output that fills this fraction. An empty one takes any."""
        return not self.names or (len(self.names) < MAX_CLAIMS and self.filled + load <= 1)

    def add(self, name: str, load: float) -> None:
        """Adds an output."""
        self.names.append(name)
        self.filled += load


def can_share_proofs(method: Method) -> bool:
    """Whether the outputs of a method may share circuits and receipts."""
    # Which outputs can share a circuit depends on the data, and an answer must not show that.
    if method.about:
        return False
    is_large = len(method._result_outputs) >= MIN_OUTPUTS
    return is_large and method.version > 1 and settings.max_proof() == MAX_LARGE_PROOF


@contextmanager
def circuit_settings(method: Method, *, publishes_values: bool, hides_values: bool = False) -> Iterator[None]:
    """Encloses `build_circuits`, and the proofs of what it builds.

    Args:
        publishes_values: every verifier will have the values of the outputs.
        hides_values: padding or the user's settings hide something, whether or not the method has an output rule.
    """
    # The prover's choices could tell what padding or a suppressed cell hides, or answer an asker's guess.
    withholds = hides_values or method.rule or method.about
    with (
        settings.strict_plans(),
        settings.publishing_values() if publishes_values else nullcontext(),
        settings.withholding_choices() if withholds else nullcontext(),
    ):
        yield


def build_circuits(
    claims: Mapping[str, OutputClaim],
    use: Callable[[MethodCircuit], Outcome],
    refuse: Callable[[str, ZkpError], object],
    *,
    may_share: bool = False,
    evaluate: Evaluate | None = None,
    announce: Callable[[int], object] = lambda _: None,
) -> Iterator[Outcome]:
    """Builds a circuit for every output, and yields what `use` makes of each. Shared circuits come first.

    They are built one at a time, since a witness can take gigabytes.

    Args:
        use: if it finds the proof of a shared circuit too large, that circuit is split.
        refuse: gets each output that has no circuit, with the cause.
        may_share: see `can_share_proofs`.
        evaluate: gives the witness of a shared circuit; see `KeptWitness`.
        announce: gets the number of outputs for which a shared circuit is tried next.
    """
    left = dict(claims)

    def use_shared(batch: Mapping[str, PlanResult], evaluations: Mapping[str, Evaluation]) -> Outcome:
        plans = {
            name: Planned(batch[name].plan, batch[name].tables, evaluation=evaluation)
            for name, evaluation in evaluations.items()
        }
        outcome = use(MethodCircuit("shared", plans, next(iter(evaluations.values()))))
        for name in plans:
            del left[name]
        return outcome

    for batch in _batches_to_share(claims) if may_share else ():
        announce(len(batch))
        yield from share_circuits(batch, partial(use_shared, batch), evaluate)

    # A conjunction of circuits cannot read a padded table.
    joins = may_share and not settings.withholds_choices()
    for name, claim in left.items():
        with settings.sharing_proofs() if joins else nullcontext():
            try:
                planned = _fit_alone(name, claim)
            except ZkpError as error:
                refuse(name, error)
                continue
            evaluation = planned.evaluate(claim.output.table)
            outcome = use(MethodCircuit("joined" if joins else "alone", {name: planned}, evaluation))
        yield outcome


def checked_result(claim: OutputClaim) -> PlanResult:
    """Returns a claim as it is proven, with the checks of its rule. Raises `OutputRuleError` if it cannot meet that."""
    plan = with_checks(claim.plan, claim.rule, claim.guards, claim.tables)
    return PlanResult(plan, {source: claim.tables[source] for source in tables_of(plan)}, claim.output)


def _batches_to_share(claims: Mapping[str, OutputClaim]) -> list[dict[str, PlanResult]]:
    results = {}
    batches = [Batch()]
    for name, claim in claims.items():
        with suppress(ZkpError):  # Its own circuit reports that.
            result = checked_result(claim)
            check_limits(result.plan)
            results[name] = result
            load = len(canonical_json([to_shared(result.plan), claim.rows])) / MAX_BYTES
            if not batches[-1].has_room(load):
                batches.append(Batch())
            batches[-1].add(name, load)
    return [{name: results[name] for name in batch.names} for batch in batches if batch.names]


def _fit_alone(name: str, claim: OutputClaim) -> Planned:
    def fit(plan: Plan) -> Planned:
        return fit_plan(
            plan, {source: claim.tables[source] for source in tables_of(plan)}, claim.output.table
        )

    if claim.rule is None:
        return fit(claim.plan)
    schemas = {source: claim.tables[source].data_names for source in tables_of(claim.plan)}
    return fit_with_rule(
        claim.plan, claim.rule, schemas, name, lambda checked: fit(with_guards(checked, claim.guards))
    )
