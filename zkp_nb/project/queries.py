"""Proves the result of a SQL query as one plan."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import TYPE_CHECKING

from zkp_nb.errors import StatementError
from zkp_nb.statements.bound_table import BoundTable
from zkp_nb.table import Table

if TYPE_CHECKING:
    from zkp_nb.planner.fitting import Planned


@dataclass(frozen=True)
class Query:
    """The query that a frame may be the result of. Like every hint, it is checked against the data.

    Attributes:
        tables: the dataset id of each table that it names.
    """

    text: str
    tables: Mapping[str, str]

    def resolved(self, datasets: Mapping[str, str]) -> Query:
        """The same query, given the dataset id of each variable that `tables` names in place of an id."""
        return Query(self.text, {name: datasets[it] for name, it in self.tables.items() if it in datasets})


def planned(query: Query, table: Table, bound: Callable[[str], BoundTable]) -> tuple[Planned, Table] | None:
    """The query's plan, and the table in the types in which it is its result; None if the plan does not prove it."""
    # Imported on first use: the SQL parser takes a second to load.
    from zkp_nb.frontends.sql import plan_of
    from zkp_nb.plan.operators import tables_of
    from zkp_nb.planner.fitting import Planned

    tables = {name: bound(each) for name, each in query.tables.items()}
    try:
        plan = plan_of(query.text, {name: each.table.names for name, each in tables.items()})
        found = Planned(plan, {name: tables[name] for name in tables_of(plan)})
        return found, found.fitted(table)
    except StatementError:
        return None
