"""The circuit of plan statements that are proven together. The first of them has its choices and its witness tables."""

from __future__ import annotations

from collections.abc import Sequence
from functools import lru_cache

from zkp_nb.circuits.compilation import Source as StatementSource
from zkp_nb.circuits.plans.circuit import LEAN, Circuit
from zkp_nb.circuits.plans.floats.leeway import leeway_of
from zkp_nb.circuits.plans.shared.outputs import Claim, SharedLowering
from zkp_nb.circuits.plans.statement import PlanStatement, table_fields
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.programs.packing import Task
from zkp_nb.circuits.programs.program import MAX_LARGE_PROOF
from zkp_nb.circuits.programs.sources import Source
from zkp_nb.circuits.statement import Statement
from zkp_nb.errors import StatementError
from zkp_nb.formats.plan.operators import tables_of


def shared_tasks(conjunction: Statement, builder: Builder) -> Sequence[Task]:
    """The constraints of a conjunction whose plans share a circuit."""
    first = _plans_of(conjunction)[0]
    return first.tasks_of(shared_circuit(conjunction, builder), _tables_of(conjunction, builder), builder)


def shared_circuit(conjunction: Statement, builder: Builder) -> Circuit:
    """Its circuit, which callers must not change. Raises as `PlanStatement.circuit`."""
    records = {table.dataset: table.record for table in _tables_of(conjunction, builder)}
    return _circuit_of(StatementSource(conjunction, records))


def withhold_choices(circuit: Circuit, claims: Sequence[Claim]) -> None:
    """Turns on the defaults, with room for the strings of all outputs."""
    rows = sum(claim.output.extent.rows for claim in claims)
    circuit.withhold_choices(rows, max(len(claim.output.columns) for claim in claims))


@lru_cache(maxsize=1)
def _circuit_of(stated: StatementSource) -> Circuit:
    builder = Builder(stated.records)
    plans = _plans_of(stated.statement)
    sources = _sources_of(plans, builder)
    claims = [
        Claim(plan.plan, builder.table(plan.outputs[0], may_be_empty=True), plan.published_order)
        for plan in plans
    ]
    first = plans[0]
    circuit = Circuit(first.width, first.choices, version=first.version)
    circuit.is_strict = True
    circuit.hides_magnitudes = first.hides_magnitudes
    circuit.has_tight_windows = first.tight_windows
    if first.withholds_choices:
        withhold_choices(circuit, claims)
    leeway_of(circuit).allows_compact = bool(first.floats and first.floats.compact)

    derived = SharedLowering(circuit, claims, sources).run_all()

    if tuple(circuit.choices) != first.choices:
        raise StatementError("The choices of the statement do not fit its plans.")
    for plan, claim, proven in zip(plans, claims, derived, strict=True):
        own_sources = {name: sources[name] for name in tables_of(plan.plan)}
        fields = table_fields(plan.plan, own_sources, claim.output) | proven._asdict()
        if any(getattr(plan, name) != value for name, value in fields.items()):
            raise StatementError("The parameters of the statement do not fit its plan.")
    return circuit


def _plans_of(conjunction: Statement) -> list[PlanStatement]:
    plans = [part for part in conjunction.parts if type(part) is PlanStatement and _is_plain(part)]
    settings = {
        (plan.version, plan.width, plan.hides_magnitudes, plan.withholds_choices, plan.tight_windows)
        for plan in plans
    }
    if len(plans) < len(conjunction.parts) or len(settings) > 1:
        raise StatementError("Only strict plans with the same settings can share a circuit.")
    if any(plan.choices or plan.witnesses for plan in plans[1:]):
        raise StatementError("Only the first plan of a shared circuit has choices and witness tables.")
    return plans


def _is_plain(plan: PlanStatement) -> bool:
    if plan.narrow or plan.shares or plan.version >= LEAN:
        return False
    return plan.strict and plan.scans == "all" and plan.max_proof == MAX_LARGE_PROOF


def _sources_of(plans: Sequence[PlanStatement], builder: Builder) -> dict[str, Source]:
    """Scans are merged by the names of their tables, so a name must mean one dataset."""
    datasets: dict[str, str] = {}
    for plan in plans:
        for name, dataset in zip(tables_of(plan.plan), plan.inputs, strict=True):
            if datasets.setdefault(name, dataset) != dataset:
                raise StatementError("Two plans of a shared circuit read different tables under one name.")
    return {name: builder.table(dataset, may_be_empty=True) for name, dataset in datasets.items()}


def _tables_of(conjunction: Statement, builder: Builder) -> list[Source]:
    return [
        builder.table(dataset, may_be_empty=True) for dataset in (*conjunction.inputs, *conjunction.outputs)
    ]
