"""Finds the committed tables that a frame may derive from, when the user names none.

The notebook's code is the best evidence. Without it, every loaded table is a candidate, except those derived
from the frame itself: a table has the same rows as its sorted copy, but does not derive from it.
"""

from __future__ import annotations

import copy
from collections.abc import Collection, Iterator, Mapping, Sequence
from itertools import islice
from typing import TYPE_CHECKING

from zkp_nb.ledger import Ledger
from zkp_nb.proving.project.committed_tables import CommittedTables, VariableAt
from zkp_nb.proving.project.session_code import SessionCode, Tracked
from zkp_nb.util.graphs import reachable

if TYPE_CHECKING:
    from zkp_nb.ledger.remote import RemoteLedger


class Parentage:
    """The parents of frames among the committed tables of a project.

    Attributes:
        code: what is known of the code that made the frames.
    """

    def __init__(self, tables: CommittedTables, ledger: Ledger | RemoteLedger) -> None:
        self._tables = tables
        self._ledger = ledger
        self.code = SessionCode()

    def with_code(self, code: SessionCode) -> Parentage:
        """The same tables, seen from other code."""
        other = copy.copy(self)
        other.code = code
        return other

    def made_from(
        self, variables: Collection[VariableAt], among: Collection[VariableAt]
    ) -> Mapping[VariableAt, Sequence[VariableAt]]:
        """The nearest ancestors that each variable has among some others, according to the code."""
        return self.code.made_from(variables, among)

    def is_derived(self, variable: VariableAt) -> bool:
        """Whether the code made a variable from another frame, committed or not."""
        return self.code.is_derived(variable, self.variables())

    def tracked(self, dataset_id: str) -> Tracked:
        """What tracking recorded about a table."""
        return self.code.tracked(dataset_id)

    def with_tables(self, tables: CommittedTables) -> Parentage:
        """The same knowledge, for another set of loaded tables."""
        other = copy.copy(self)
        other._tables = tables
        return other

    def parents_in_code(self, variable: VariableAt | None) -> list[str]:
        """Ids of the tables that a variable's value derives from, the most likely first; empty if no code says so."""
        return [] if variable is None else [*dict.fromkeys(self.parents_by_variable(variable).values())]

    def selection_parents(self, variable: VariableAt | None) -> list[str]:
        """Ids of the tables from which the code only selected rows and columns for a variable's value."""
        return [] if variable is None else [*self._find_parents(variable, chosen=True).values()]

    def parents_by_variable(self, variable: VariableAt) -> dict[VariableAt, str]:
        """Ids of a variable's parent tables, by the variables from which the code read them."""
        return self._find_parents(variable, chosen=False)

    def ids_by_variable(self) -> dict[VariableAt, str]:
        """The id of the loaded table that each variable held."""
        return {variable: table for table in reversed([*self._tables]) for variable in self._variables(table)}

    def _find_parents(self, variable: VariableAt, *, chosen: bool) -> dict[VariableAt, str]:
        held = self.ids_by_variable()
        parents = self.code.made_from([variable], held, chosen=chosen).get(variable, ())
        return {parent: held[parent] for parent in parents}

    def candidate_parents(self, dataset_id: str) -> list[str]:
        """Ids of all loaded tables that do not derive from this one: those with the fewest differing columns first,
        then the newest.
        """
        held = {each: self._variables(each) for each in self._tables if each != dataset_id}
        if not held:
            return []
        later = self.made_from(set().union(*held.values()), self._variables(dataset_id))
        offspring = self._descendants(dataset_id)
        ids = [
            table
            for table, variables in held.items()
            if table not in offspring and not any(later.get(variable) for variable in variables)
        ]
        names = {*self._tables[dataset_id].table.names}
        return sorted(ids, key=lambda table: len(names.symmetric_difference(self._tables[table].table.names)))

    def variables(self, *ids: str) -> set[VariableAt]:
        """The variables that held one of these tables; by default any loaded one."""
        return {variable for each in ids or self._tables for variable in self._variables(each)}

    def latest_sources(self, count: int) -> dict[str, VariableAt]:
        """The newest loaded tables that no code made from others, each with a variable that held it."""
        held = ((each, max(names)) for each in self._tables if (names := self._variables(each)))
        return dict(islice(((each, at) for each, at in held if not self.parents_in_code(at)), count))

    def _variables(self, dataset_id: str) -> set[VariableAt]:
        return self._tables.variables(dataset_id).union(self.tracked(dataset_id).variables)

    def _descendants(self, dataset_id: str) -> set[str]:
        """The table and its descendants according to the ledger."""

        def children(parent: str) -> Iterator[str]:
            for logged in self._ledger.find(parent, ("inputs",)):
                yield from logged.entry.named().get("outputs", ())

        return reachable([dataset_id], children)
