"""Lowers the steps and the conditions of merged plans, each once."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Final, NamedTuple

from zkp_nb.circuits.plans.circuit import Circuit
from zkp_nb.circuits.plans.column_types import ColumnTypes
from zkp_nb.circuits.plans.conditions import Separation
from zkp_nb.circuits.plans.lowering import Lowering
from zkp_nb.circuits.plans.relation import Relation, union
from zkp_nb.circuits.plans.shared.merging import Merged
from zkp_nb.circuits.plans.strings.labels import choose_label_encoding
from zkp_nb.circuits.programs.sources import Source
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.conditions import Condition
from zkp_nb.formats.plan.expressions import Expr, Unsupported, columns_of
from zkp_nb.formats.plan.precision import Precision
from zkp_nb.formats.plan.sharing import check_extent
from zkp_nb.formats.plan.shuffles import shuffles_of
from zkp_nb.util.shared_work import shared_by

_MAX_STACKED: Final = 128
"""The inputs and columns of one balance of a union, which must fit one proof."""


class Member(NamedTuple):
    """One plan without its checks, and for each of its conditions a filter that must keep all rows."""

    plan: op.Project
    conditions: Sequence[tuple[Condition, op.Plan]]


@shared_by()
def separate(plan: op.Plan, schemas: op.Schemas) -> tuple[Separation, Member]:
    """Takes the conditions out of a plan, exactly as for a circuit of its own."""
    separation = Separation(plan, schemas)
    bare, conditions = separation.split(separation.bundle)
    if not isinstance(plan, op.Project) or not isinstance(bare, op.Project):
        raise Unsupported("Only plans that end in a projection can share a circuit.")
    return separation, Member(bare, conditions)


@shared_by(limit=16)
def merge(plans: Sequence[op.Plan], schemas: op.Schemas) -> Merged:
    """All operators of the plans and of their conditions, but the last projections."""
    members = [separate(plan, schemas)[1] for plan in plans]
    tests = [test for member in members for _, test in member.conditions]
    return Merged([*(member.plan.input for member in members), *tests], schemas)


@shared_by()
def _bundle_of(plans: Sequence[op.Plan], schemas: op.Schemas) -> op.Plan:
    """One plan that holds each plan and then its filters, for passes such as `resolve`. It is not lowered."""
    merged = merge(plans, schemas) if len(plans) > 1 else None
    roots: list[op.Plan] = []
    for plan in plans:
        _, member = separate(plan, schemas)
        roots.append(merged.projection_for(member.plan) if merged else member.plan)
        roots += (merged.operator_for(test) if merged else test for _, test in member.conditions)
    bundle = op.Union.model_construct(inputs=tuple(op.Project(input=root, columns=()) for root in roots))
    if merged:
        check_extent([bundle])
        if shuffles_of(bundle):
            raise Unsupported("A plan with a shuffle cannot share a circuit.")
    return bundle


class SharedSteps(Lowering):
    """Several plans in one strict circuit. Call `mark` for each of them before the first `rows_of`.

    Args:
        compared: keys and orders have at most the tie margin of this class.

    Attributes:
        members: the plans, merged and resolved.
    """

    def __init__(
        self, circuit: Circuit, plans: Sequence[op.Plan], sources: Mapping[str, Source],
        outputs: Sequence[Source], compared: Precision,
    ) -> None:  # fmt: skip
        schemas = {name: source.data_names for name, source in sources.items()}
        super().__init__(circuit, _bundle_of(plans, schemas), sources, outputs[0])
        assert circuit.strict
        circuit.strict.compare_as(compared)
        choose_label_encoding(circuit, sources.values(), *outputs)
        self._types = ColumnTypes(circuit, self._bundle, sources, None)
        self._required: set[op.Plan] = set()
        self.members: list[Member] = []
        roots = (op.inputs_of(projection)[0] for projection in op.inputs_of(self._bundle))
        for plan in plans:
            root = next(roots)
            assert isinstance(root, op.Project)
            conditions = [(condition, next(roots)) for condition, _ in separate(plan, schemas)[1].conditions]
            self.members.append(Member(root, conditions))

    def mark(self, member: Member, keys: Sequence[Expr]) -> None:
        """Notes what a plan's columns, its conditions and some of its sort keys read."""
        self._mark_needed(member.plan, self._names[member.plan], {})
        self._mark_needed(member.plan.input, columns_of(*keys), {})
        for _, test in member.conditions:
            self._mark_needed(test, (), {})

    def rows_of(self, member: Member) -> Relation:
        """Requires the conditions of a plan, and returns the input of its last projection."""
        for condition, test in member.conditions:
            if test not in self._required:
                self._require_condition(condition, test)
                self._required.add(test)
        return self._lower(member.plan.input)

    def _stack(self, relations: Sequence[Relation]) -> Relation:
        """Stacks many inputs at once. One by one, the eleven columns of a `melt` would take 65 times their rows."""
        kinds = [{relation.columns[name].kind for relation in relations} for name in relations[0].columns]
        # The units and errors of reals, and conversions between kinds, are defined pair by pair.
        if any(len(own) > 1 or "real" in own for own in kinds):
            return super()._stack(relations)
        step = max(1, _MAX_STACKED // max(map(_width_of, relations)) - 1)
        stacked = relations[0]
        for start in range(1, len(relations), step):
            stacked = union(stacked, *relations[start : start + step])
        return stacked


def _width_of(relation: Relation) -> int:
    wires = {wire for value in relation.columns.values() for term in value.terms for wire in term.wires()}
    return 2 + len(wires)
