"""Finds the frames that code made from others before tracking was turned on. They are no sources."""

from __future__ import annotations

from collections.abc import Mapping
from graphlib import TopologicalSorter
from typing import NamedTuple

from zkp_nb.notebook import session
from zkp_nb.notebook.code.lineage import Made, Ref, read_cell
from zkp_nb.notebook.shell import cells
from zkp_nb.notebook.state import at_this_moment, current_state
from zkp_nb.proving.project.committed_tables import VariableAt
from zkp_nb.receipt import Dataset


class EarlierSteps(NamedTuple):
    """What the cells so far made, as if they were one cell.

    Attributes:
        made: those frames and their parents, the parents first.
        replaced: the committed parents that no variable holds any more. In `made`, their ids stand for names.
    """

    made: Mapping[str, Made]
    replaced: Mapping[VariableAt, Dataset]


def earlier_steps(frames: Mapping[str, object]) -> EarlierSteps:
    """Returns the steps to the frames that variables hold. A frame that the user has committed stays as it is."""
    state, project = current_state(), session.opened_project()
    held = [at_this_moment(name) for name in frames]
    with session.lock:
        committed = project.parentage.ids_by_variable() if project else {}
        loaded = {variable.name for variable in committed}
        derived = [
            at for at in held if not (project and at.name in loaded and project.dataset(frames[at.name]))
        ]
        parents = {at: found for at, found in state.made_from(derived, {*committed, *held}).items() if found}
        replaced = {}
        for parent in set[VariableAt]().union(*parents.values()).difference(held):
            assert project is not None
            replaced[parent] = project.workspace.recorder.dataset(
                project.workspace.tables[committed[parent]].record
            )

    def reference(parent: VariableAt) -> Ref:
        return (parent.name, "after") if parent in held else (committed[parent], "before")

    made = {}
    for variable in TopologicalSorter(parents).static_order():
        if variable in held:
            sources = frozenset(map(reference, parents.get(variable, ())))
            made[variable.name] = Made(sources, code_of(variable.name) if sources else "")
    return EarlierSteps(made, replaced)


def code_of(name: str) -> str:
    """The statements of the last cell that wrote a variable; empty if none did."""
    return next((made[name].code for made in map(read_cell, reversed(cells())) if name in made), "")
