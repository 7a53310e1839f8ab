"""Error bounds accumulated over steps. docs/specification/exactness.md has the rules."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import TYPE_CHECKING

from zkp_nb.circuits.bound_arithmetic import EXACT, compose, hull
from zkp_nb.circuits.freedom import UNLIMITED, Bound, Cause
from zkp_nb.circuits.statement import Records, Statement
from zkp_nb.verification.edges import ProvenanceEdge
from zkp_nb.verification.flow.catalogue import catalogue_flow
from zkp_nb.verification.flow.model import Aspect, Cell, Node

if TYPE_CHECKING:
    from zkp_nb.circuits.plans.sensitivity import Deviation


class Accumulation:
    """Follows steps from the sources on, and bounds the distance of each column from its exact value.

    Args:
        steps: parents first.
        facts: what is stated of the tables; only `sorted` matters.
        tolerances: False takes the steps' own bounds as 0, which leaves the effect of their other freedoms.
        choices: False takes those other freedoms and unproven values as given, which leaves the effect of errors.
    """

    def __init__(
        self,
        steps: Iterable[ProvenanceEdge],
        facts: Sequence[ProvenanceEdge],
        records: Records,
        *,
        tolerances: bool = True,
        choices: bool = True,
    ) -> None:
        self._records, self._tolerances, self._choices = records, tolerances, choices
        self._sorted_by = [
            (fact.inputs[0], name) for fact in facts if fact.statement for name in fact.statement.sort_key
        ]
        self._bounds: dict[str, dict[str, Bound]] = {}
        self._reordered: set[str] = set()
        """The tables whose row order depends on values that are not exact."""
        self.with_other_rows: set[str] = set()
        """The results of plans whose rows depend on such values."""
        for step in steps:
            self._add_step(step)

    def bounds_of(self, table: str) -> dict[str, Bound]:
        """The bounds of the columns that are not exact."""
        return self._bounds.get(table, {})

    def deviation_of(self, table: str) -> Deviation:
        """How a table can differ from the exact result of its steps."""
        from zkp_nb.circuits.plans.sensitivity import Deviation  # On first use, as in `_propagate_plan`.

        bounds = {name: self._bound((table, name)) for name in self._columns(table)}
        return Deviation(bounds, self._records[table].n_rows, same_order=table not in self._reordered)

    def _add_step(self, step: ProvenanceEdge) -> None:
        statement = step.statement
        is_free = any(freedom.cause not in (Cause.TOLERANCE, Cause.ASSERTED) for freedom in step.freedoms)
        if not (self._choices or step.proven):
            return
        # A small gradient does not bound the distance from the optimum.
        if statement is None or (is_free and self._choices) or not step.proven or step.kind == "trained":
            self._bounds |= {table: dict.fromkeys(self._columns(table), UNLIMITED) for table in step.outputs}
            self._reordered.update(step.outputs)
            return
        inherited: Mapping[Cell, Bound] = {}
        same_order = True
        if any(self.bounds_of(table) or table in self._reordered for table in step.inputs):
            follow = self._propagate_plan if statement.is_plan else self._propagate_copies
            inherited, same_order = follow(statement)
        own = statement.bounds(self._records) if self._tolerances else {}
        own = {**own, **dict.fromkeys(statement.unproven, UNLIMITED)}
        given = () if self._choices else statement.unproven
        for table in step.outputs:
            bounds = {
                name: compose(inherited.get((table, name), EXACT), own.get(name, EXACT))
                for name in self._columns(table)
                if name not in given
            }
            self._bounds[table] = {name: bound for name, bound in bounds.items() if bound != EXACT}
            # A `sorted` fact may be what fixes the order.
            if not same_order or any((table, name) in self._sorted_by for name in self.bounds_of(table)):
                self._reordered.add(table)

    def _propagate_plan(self, step: Statement) -> tuple[Mapping[Cell, Bound], bool]:
        """The bounds that the output inherits, and whether its order is that of the exact result."""
        # Imported here: building the classes of plans takes time, and most receipts have none.
        from zkp_nb.circuits.plans.sensitivity import deviation_of
        from zkp_nb.circuits.plans.statement import PlanStatement
        from zkp_nb.formats.plan.operators import tables_of

        assert isinstance(step, PlanStatement)
        plan, output = step.traced_plan, step.outputs[0]
        tables = {
            scanned: self.deviation_of(table)
            for scanned, table in zip(tables_of(plan), step.inputs, strict=True)
        }
        result = deviation_of(plan, tables)
        if not result.same_rows:
            self.with_other_rows.add(output)
        columns = zip(self._columns(output), result.columns.values(), strict=True)
        bounds = {(output, name): bound if result.same_rows else UNLIMITED for name, bound in columns}
        return bounds, result.same_rows and result.same_order

    def _propagate_copies(self, step: Statement) -> tuple[Mapping[Cell, Bound], bool]:
        """The same for the catalogue's statements, in which only copies keep a bound."""
        is_moved = not self._reordered.isdisjoint(step.inputs)
        reads_order = step.numbers_ties or bool(step.order_sensitive_inputs(self._records))
        flows = {table: catalogue_flow(step, table, self._records) for table in step.outputs}
        only_copies = all(column.copies for flow in flows.values() for column in flow.columns.values())
        if is_moved and reads_order and only_copies:
            return {
                (table, name): UNLIMITED for table in step.outputs for name in self._columns(table)
            }, False
        bounds = {}
        for table, flow in flows.items():
            of_rows = hull(EXACT, *self._bounds_of_nodes(flow.rows))
            for name, column in flow.columns.items():
                copied = column.copies
                worst = hull(of_rows, *self._bounds_of_nodes(column.selectors if copied else column.inputs))
                # A limited bound leaves the nulls where they are.
                is_decided = worst != UNLIMITED if step.reads_only_nulls else worst == EXACT
                if not is_decided or (is_moved and reads_order and not copied):
                    bounds[table, name] = UNLIMITED
                else:
                    bounds[table, name] = hull(EXACT, *self._bounds_of_nodes(copied))
        return bounds, not self._reordered.intersection(step.order_sources(self._records) or ())

    def _bounds_of_nodes(self, nodes: Iterable[Node]) -> Iterator[Bound]:
        for node in nodes:
            if node.aspect is Aspect.DUPLICATES:
                yield from self.bounds_of(node.table).values()
            elif node.column:
                yield self._bound((node.table, node.column))

    def _bound(self, cell: Cell) -> Bound:
        return self.bounds_of(cell[0]).get(cell[1], EXACT)

    def _columns(self, table: str) -> list[str]:
        return [column.name for column in self._records[table].data_columns]
