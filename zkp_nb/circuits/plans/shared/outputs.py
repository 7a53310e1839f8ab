"""Ties each plan of a shared circuit to its output."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import NamedTuple

from zkp_nb.circuits.plans.circuit import SMALL, Circuit
from zkp_nb.circuits.plans.floats.leeway import FloatTerms, Leeway, leeway_of
from zkp_nb.circuits.plans.lowering import row_count_source
from zkp_nb.circuits.plans.meaning.resolution import resolve
from zkp_nb.circuits.plans.ordering import Order, OrderNotShown
from zkp_nb.circuits.plans.output import require_output
from zkp_nb.circuits.plans.placement import Placement
from zkp_nb.circuits.plans.quantizing import find_quantize_calls
from zkp_nb.circuits.plans.relation import Relation
from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.circuits.plans.scans.published_order import shown_sort_keys
from zkp_nb.circuits.plans.shared.steps import SharedSteps, merge, separate
from zkp_nb.circuits.plans.strict.mode import StrictMode
from zkp_nb.circuits.plans.strings.order import Budget
from zkp_nb.circuits.plans.values import Value
from zkp_nb.circuits.programs.sources import Source
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.formats.plan.positions import top_sort
from zkp_nb.formats.plan.ties import number_tie_sites


class Claim(NamedTuple):
    """A table is the result of a plan. `published_order` is as in `PlanStatement`."""

    plan: op.Plan
    output: Source
    published_order: int


class Proven(NamedTuple):
    """The fields of one plan's statement that follow from the circuit."""

    ordered_by: int
    total_order: bool
    ties: tuple[int, ...]
    floats: FloatTerms | None


class _Tied(NamedTuple):
    ordered_by: int
    total_order: bool
    leeway: Leeway


def strict_mode_of(plan: op.Plan, sources: Mapping[str, Source]) -> StrictMode:
    """The classes and the margins that a plan has in a circuit of its own."""
    records = {name: source.record for name, source in sources.items()}
    separation, _ = separate(plan, {name: source.data_names for name, source in sources.items()})
    resolved, conditions = separation.split(resolve(separation.bundle, records))
    return StrictMode(resolved, records, [test for _, test in conditions])


class SharedLowering(SharedSteps):
    """Two or more claims with distinct outputs, none of which is a source."""

    def __init__(self, circuit: Circuit, claims: Sequence[Claim], sources: Mapping[str, Source]) -> None:
        self._claims = claims
        self._modes = [strict_mode_of(claim.plan, sources) for claim in claims]
        self._outputs = [claim.output for claim in claims]
        compared = min(mode.compared for mode in self._modes)
        plans = [claim.plan for claim in claims]
        super().__init__(circuit, plans, sources, self._outputs, compared)
        self._merged = merge(plans, self._schemas)
        self._row_counts = {
            row_count_source(member.plan): output.extent.rows
            for member, output in zip(self.members, self._outputs, strict=True)
        }

    def run_all(self) -> list[Proven]:
        """Adds all constraints."""
        assert self._types
        for number, member in enumerate(self.members):
            self.mark(member, [key.expr for key in self._proven_keys(number)])
        relations = [self.rows_of(member) for member in self.members]
        Budget.of(self._circuit).limit_for_output()
        outputs = [self._tie_output(number, relation) for number, relation in enumerate(relations)]
        self._circuit.run_deferred()
        self._types.close(self._outputs)
        self._finish(self._outputs)
        settled = self._settled_sites()
        return [
            Proven(
                tied.ordered_by,
                tied.total_order,
                self._tie_numbers(claim.plan, settled),
                self._float_terms(tied.leeway, mode),
            )
            for claim, mode, tied in zip(self._claims, self._modes, outputs, strict=True)
        ]

    def _proven_keys(self, number: int) -> Sequence[op.SortKey]:
        sort = top_sort(self.members[number].plan)
        return sort.keys if sort and not self._claims[number].published_order else ()

    def _tie_output(self, number: int, relation: Relation) -> _Tied:
        circuit = self._circuit
        claim = self._claims[number]
        plan = self.members[number].plan
        if any(find_quantize_calls([column.expr for column in plan.columns])):
            raise Unsupported("A plan with a quantized column cannot share a circuit.")

        # All that a circuit holds by the number or the name of an output column starts anew.
        assert circuit.strict
        circuit.strict.outputs = self._modes[number].outputs
        circuit.strict.estimates = self._modes[number].estimates
        circuit.copied = frozenset()
        leeway = leeway_of(circuit)
        leeway.tolerances = {}
        leeway.relative = {}

        order = Order.by_keys(relation, self._proven_keys(number))
        values = [self._value(relation, column.name, column.expr) for column in plan.columns]
        placement = Placement(relation.rows, order, [])
        require_output(placement, values, claim.output)
        if not claim.published_order:
            return _Tied(order.keys, bool(order.values and not placement.site.is_open), replace(leeway))

        shown = shown_sort_keys(claim.plan, [column.type for column in claim.output.columns])
        labels = [column for _, column in shown[: claim.published_order]]
        sort = top_sort(plan)
        if not sort or len(labels) < claim.published_order or not circuit.copied.issuperset(labels):
            raise OrderNotShown
        return _Tied(len(sort.keys), True, replace(leeway))

    def _group_count(self, plan: op.Aggregate, rows: Rows, keys: Sequence[Value]) -> int | None:
        count = self._row_counts.get(plan, 0)
        return count if keys and 0 < 2 * count <= rows.count > SMALL else None

    def _settled_sites(self) -> set[op.Plan]:
        """The merged operators whose ties are proven not to matter. Resolving them kept their order."""
        pairs = zip(number_tie_sites(self._stated_plan), number_tie_sites(self._bundle), strict=True)
        return {
            merged for merged, resolved in pairs if (site := self._sites.get(resolved)) and not site.is_open
        }

    def _tie_numbers(self, plan: op.Plan, settled: set[op.Plan]) -> tuple[int, ...]:
        separation, _ = separate(plan, self._schemas)
        sites = number_tie_sites(separation.bundle).items()
        return separation.original_ties(
            {number for site, number in sites if self._merged.operator_for(site) in settled}
        )

    def _float_terms(self, own: Leeway, mode: StrictMode) -> FloatTerms | None:
        """The tolerances of one output, with the margins of the circuit as far as its plan can have them."""
        shared = leeway_of(self._circuit)
        margin = shared.tie_margin and mode.widest_margin and min(shared.tie_margin, mode.widest_margin)
        return replace(shared, tolerances=own.tolerances, relative=own.relative, tie_margin=margin).terms()
