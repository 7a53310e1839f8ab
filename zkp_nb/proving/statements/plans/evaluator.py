"""Lowers plans with their data, to read values from the witness. Steps that plans have in common are lowered once."""

from __future__ import annotations

from collections.abc import Callable, Hashable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from typing import ClassVar, NamedTuple, TypeVar

from zkp_nb.circuits.plans.circuit import LATEST, WIDTHS, TooNarrow
from zkp_nb.circuits.plans.conditions import UnmetCondition
from zkp_nb.circuits.plans.relation import Relation
from zkp_nb.circuits.plans.shared.steps import SharedSteps
from zkp_nb.errors import ProvingInterrupted, StatementError, ZkpError
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.conditions import has_one_row
from zkp_nb.formats.plan.expressions import TRUE, Call, cached_on_node, columns_of, conjuncts
from zkp_nb.formats.plan.positions import top_sort
from zkp_nb.formats.plan.precision import Precision
from zkp_nb.formats.plan.shuffles import shuffles_of
from zkp_nb.proving.bound_table import BoundTable
from zkp_nb.proving.statements.plans.distinct import empty_output
from zkp_nb.proving.statements.plans.witness import Witness

Key = TypeVar("Key", bound=Hashable)
Reading = TypeVar("Reading")


class Evaluator(SharedSteps):
    """The witness of some plans. One that fails does not stop the others."""

    witness_class: ClassVar[type[Witness]] = Witness

    def __init__(
        self, plans: Sequence[op.Project], tables: Mapping[str, BoundTable], width: int, hides_groups: bool
    ) -> None:
        data = {table.dataset_id: table.table for table in tables.values()}
        circuit = self.witness_class(width, tables=data, version=LATEST)
        circuit.is_strict = True
        circuit.hides_groups = hides_groups
        sources = {name: tables[name].source for plan in plans for name in op.tables_of(plan)}
        # A plan with approximate keys that tie then fails, and gets its own margin when it is evaluated alone.
        compared = Precision.CONSTANT if len(plans) > 1 else Precision.IRRATIONAL
        super().__init__(circuit, plans, sources, [empty_output().source], compared)
        self._errors: dict[op.Plan, ZkpError] = {}
        for member in self.members:
            sort = top_sort(member.plan)
            self.mark(member, [key.expr for key in sort.keys] if sort else [])

    def table_sizes(self) -> frozenset[int]:
        """The row counts of the witness tables, with those that no cell needs. No plan can be read after it."""
        with self._remembering_error(self._bundle):
            self._circuit.run_deferred()
        return frozenset(self._circuit.witness_types)

    def _lower(self, plan: op.Plan) -> Relation:
        with self._remembering_error(plan):
            return super()._lower(plan)

    @contextmanager
    def _remembering_error(self, plan: op.Plan) -> Iterator[None]:
        if plan in self._errors:
            raise self._errors[plan]
        try:
            yield
        except ZkpError as error:
            self._errors[plan] = error
            raise


class LoweredPlan(NamedTuple):
    """A plan whose conditions hold.

    Attributes:
        plan: `stated` as `lowering` has it: merged, resolved, and without checks.
        relation: that of `plan.input`.
    """

    stated: op.Project
    plan: op.Project
    relation: Relation
    lowering: Evaluator


def read_witnesses(
    plans: Mapping[Key, op.Project], tables: Mapping[str, BoundTable], read: Callable[[LoweredPlan], Reading],
    *, lowering: type[Evaluator] = Evaluator, hides_groups: bool = False,
) -> dict[Key, Reading | ZkpError]:  # fmt: skip
    """What `read` gives for each plan, or the error that the plan has on its own."""
    readings: dict[op.Project, Reading | ZkpError] = {}

    def read_at(group: Sequence[op.Project], width: int) -> Iterator[Reading | ZkpError]:
        try:
            evaluator = lowering(group, tables, width, hides_groups)
        except ZkpError as error:
            yield from [error] * len(group)
            return
        for plan, member in zip(group, evaluator.members, strict=True):
            try:
                yield read(LoweredPlan(plan, member.plan, evaluator.rows_of(member), evaluator))
            except ProvingInterrupted:
                raise
            except ZkpError as error:
                yield error

    def read_group(group: Sequence[op.Project]) -> None:
        for width in WIDTHS:
            readings.update(zip(group, read_at(group, width), strict=True))
            group = [plan for plan in group if isinstance(readings[plan], TooNarrow)]
            if not group:
                return

    distinct = dict.fromkeys(plans.values())
    if len(distinct) > 1 and len(shared := [*filter(suits_merging, distinct)]) > 1:
        read_group(shared)
    for plan in distinct:
        # Any error but a condition's may come from a column that only another plan has.
        reading = readings.get(plan)
        is_suspect = isinstance(reading, StatementError) and not isinstance(reading, UnmetCondition)
        if is_suspect or plan not in readings:
            read_group([plan])
    return {key: readings[plan] for key, plan in plans.items()}


@cached_on_node
def suits_merging(plan: op.Plan) -> bool:
    """Whether it can be merged with others, and loses none of the cheap circuits that depend on its form."""
    return all(map(_suits_merging, op.operators_of(plan))) and not shuffles_of(plan)


def _suits_merging(operator: op.Plan) -> bool:
    match operator:
        case op.Aggregate():
            return all(measure.function not in op.PAIRED for measure in operator.measures)
        case op.Filter(predicate=test) | op.Join(how="inner", on=test):
            # As in `FROM a, b WHERE a.x = b.x`. With a second reader, all pairs would be listed.
            has_keys = any(
                isinstance(term, Call) and term.function == "=" and all(map(columns_of, term.args))
                for term in conjuncts(test)
            )
            return not (has_keys and any(map(_is_product, op.inputs_of(operator))))
    return not isinstance(operator, op.Predict)


@cached_on_node
def _is_product(plan: op.Plan) -> bool:
    inputs = op.inputs_of(plan)
    if isinstance(plan, op.Join) and plan.how == "inner":
        return (plan.on == TRUE and not any(map(has_one_row, inputs))) or any(map(_is_product, inputs))
    return isinstance(plan, op.Filter) and _is_product(plan.input)
