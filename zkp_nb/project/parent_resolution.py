"""Finds the committed tables that a frame may derive from, when the user names none.

The notebook's code is the best evidence. Without it, every loaded table is a candidate, except those derived
from the frame itself: a table has the same rows as its sorted copy, but does not derive from it.
"""

from __future__ import annotations

import copy
from collections.abc import Callable, Collection, Mapping, Sequence
from typing import TYPE_CHECKING, NamedTuple

from zkp_nb.ledger import Ledger
from zkp_nb.project.committed_tables import CommittedTables, VariableAt

if TYPE_CHECKING:
    from zkp_nb.ledger.remote import RemoteLedger


MadeFrom = Callable[
    [Collection[VariableAt], Collection[VariableAt]], Mapping[VariableAt, Sequence[VariableAt]]
]


class Tracked(NamedTuple):
    """What tracking saw of a table: the variables that got its content, and the tables that it was made from."""

    variables: Collection[VariableAt] = ()
    parents: Sequence[str] = ()


class Parentage:
    """The parents of frames among the committed tables of a project.

    Attributes:
        made_from: what code says: for each of some variables, those of others that its value was made from.
        chosen_from: the same, but only those whose rows and columns the code chose for it, and nothing calculated.
        tracked: what tracking saw of a table, by its id.
    """

    def __init__(self, tables: CommittedTables, ledger: Ledger | RemoteLedger) -> None:
        self._tables = tables
        self._ledger = ledger
        self.made_from: MadeFrom = lambda variables, among: {}
        self.chosen_from: MadeFrom = lambda variables, among: {}
        self.tracked: Callable[[str], Tracked] = lambda dataset_id: Tracked()

    def among(self, tables: CommittedTables) -> Parentage:
        """The same knowledge, about another set of tables at hand."""
        other = copy.copy(self)
        other._tables = tables
        return other

    def said(self, variable: VariableAt | None) -> list[str]:
        """Ids of the tables that a variable's value was made from, the likeliest first; none where no code says so."""
        return [] if variable is None else [*dict.fromkeys(self.nearest(variable).values())]

    def chosen(self, variable: VariableAt | None) -> list[str]:
        """Ids of those of them whose rows and columns the code chose for it."""
        return [] if variable is None else [*self._read(variable, self.chosen_from).values()]

    def nearest(self, variable: VariableAt) -> dict[VariableAt, str]:
        """The same by the variables that held them when the code read these."""
        return self._read(variable, self.made_from)

    def _read(self, variable: VariableAt, made_from: MadeFrom) -> dict[VariableAt, str]:
        oldest_first = reversed([*self._tables])
        held = {variable: each for each in oldest_first for variable in self._variables(each)}
        return {each: held[each] for each in made_from([variable], held).get(variable, ())}

    def possible(self, dataset_id: str) -> list[str]:
        """Ids of all tables at hand that were not made from this one: first those with the fewest columns that only one
        of the two has, then the newest.
        """
        held = {each: self._variables(each) for each in self._tables if each != dataset_id}
        if not held:
            return []
        later = self.made_from(set().union(*held.values()), self._variables(dataset_id))
        offspring = self._offspring(dataset_id)
        found = [
            each
            for each, variables in held.items()
            if each not in offspring and not any(later.get(variable) for variable in variables)
        ]
        names = {*self._tables[dataset_id].table.names}
        return sorted(found, key=lambda each: len(names.symmetric_difference(self._tables[each].table.names)))

    def variables(self) -> set[VariableAt]:
        """Those that held a table at hand."""
        return {variable for each in self._tables for variable in self._variables(each)}

    def _variables(self, dataset_id: str) -> set[VariableAt]:
        return self._tables.variables(dataset_id).union(self.tracked(dataset_id).variables)

    def _offspring(self, dataset_id: str) -> set[str]:
        """The table, and what the ledger says was made from it."""
        found, waiting = {dataset_id}, [dataset_id]
        while waiting:
            for logged in self._ledger.find(waiting.pop(), ("inputs",)):
                new = {*logged.entry.named().get("outputs", ())} - found
                found |= new
                waiting += new
        return found
