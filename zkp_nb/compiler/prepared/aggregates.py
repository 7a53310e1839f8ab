"""Finds the compiled tables of aggregates behind what a cell shows, such as the counts that a map colours."""

from __future__ import annotations

from collections.abc import Mapping

from zkp_nb.compiler.objects.values import Value
from zkp_nb.compiler.prepared.origins import Names, Origins
from zkp_nb.compiler.prepared.unknown_parts import AnyTable, cols_of, reach_of
from zkp_nb.frontends.relations.deferred import Groups


class Aggregates:
    """Follows the top-level statements of one run.

    Attributes:
        by_cell: the variables whose tables a cell depends on, and that still hold them at its end.
    """

    def __init__(self) -> None:
        self.by_cell: dict[int, list[str]] = {}
        self._origins = Origins()

    def note_statement(self, cell: int, names: Names, variables: Mapping[str, Value]) -> None:
        """Call it after the statement has run."""
        behind = self._origins.of(names.read)
        self._origins.add(names.changed, behind)
        for name in names.assigned:
            self._origins.by_variable[name] = (
                frozenset([name]) if is_aggregate(variables.get(name)) else behind
            )
        candidates = dict.fromkeys([*sorted(behind), *self.by_cell.get(cell, ())])
        self.by_cell[cell] = [name for name in candidates if is_aggregate(variables.get(name))]


def is_aggregate(value: Value) -> bool:
    """Whether it is a compiled table with a row for each of some groups."""
    if not (isinstance(value, AnyTable) and isinstance(value.rows.members.lineage[-1].step, Groups)):
        return False
    return reach_of(value.rows, cols_of(value)).is_known
