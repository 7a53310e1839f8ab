"""Proves the earlier steps that `prove()` needs when tracking is off.

`prove()` makes one step of all code since the committed frames, which one unsupported statement can void. The frames
before and after that statement then get steps of their own, as they would under tracking.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import TYPE_CHECKING

from zkp_nb.errors import TableError
from zkp_nb.notebook.derivations import from_code
from zkp_nb.proving.project.committed_tables import VariableAt

if TYPE_CHECKING:
    from zkp_nb.proving.project import Project


class UnsupportedStatements:
    """Proves the uncommitted frames around each statement whose rows cannot be translated.

    Args:
        frames: those that variables hold now.
        prove: proves how the frame in a variable was derived.
    """

    def __init__(
        self, project: Project, frames: Mapping[VariableAt, object], prove: Callable[[str, object], object]
    ) -> None:
        self._project = project
        self._waiting = dict(frames)
        self._prove = prove
        self._is_unsupported: dict[VariableAt, bool] = {}

    def isolate(self, variable: VariableAt, frame: object) -> None:
        """Proves as few earlier frames as it takes for a variable's own step to have no other unsupported statement."""
        parents = self._waiting_parents(variable)
        if not parents or self._has_known_rows(variable, frame):
            return
        for parent in parents:
            if parent in self._waiting and self._loses_rows(parent):
                self._prove_once(parent)
        if not self._has_known_rows(variable, frame):
            for parent in parents:
                self._prove_once(parent)

    def _loses_rows(self, variable: VariableAt) -> bool:
        """Whether its own statement is unsupported. The earlier ones are isolated first."""
        if variable not in self._is_unsupported:
            frame = self._waiting[variable]
            self.isolate(variable, frame)
            self._is_unsupported[variable] = not self._has_known_rows(variable, frame)
        return self._is_unsupported[variable]

    def _prove_once(self, variable: VariableAt) -> None:
        if variable in self._waiting:
            self._prove(variable.name, self._waiting.pop(variable))

    def _waiting_parents(self, variable: VariableAt) -> list[VariableAt]:
        parentage = self._project.parentage
        nearest = parentage.made_from([variable], parentage.variables().union(self._waiting))
        return [
            parent
            for parent in nearest.get(variable, ())
            if parent in self._waiting and parentage.parents_in_code(parent) and self._is_new(parent)
        ]

    def _is_new(self, variable: VariableAt) -> bool:
        """Whether its frame can be committed, and is not yet."""
        try:
            return self._project.dataset(self._waiting[variable]) is None
        except TableError:
            return False

    def _has_known_rows(self, variable: VariableAt, frame: object) -> bool:
        workspace = self._project.workspace
        parents = self._project.parentage.parents_by_variable(variable)
        derivation = from_code(variable.name, variable, parents, frame)
        if derivation is None or not parents:
            return True
        like = workspace.tables.bound_table(next(iter(parents.values())))
        return workspace.start_planning(derivation, like, workspace.written_of(variable)).has_known_rows
