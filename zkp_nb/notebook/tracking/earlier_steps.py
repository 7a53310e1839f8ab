"""Finds the frames that code made from committed ones before tracking was turned on. They are no sources."""

from __future__ import annotations

from collections.abc import Mapping
from graphlib import TopologicalSorter
from typing import NamedTuple

from zkp_nb.notebook import session
from zkp_nb.notebook.code.lineage import Made, Ref, read_cell
from zkp_nb.notebook.shell import cells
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
    """A frame that the user has committed stays as it is, and so does one without a committed ancestor."""
    project = session.opened_project()
    if project is None:
        return EarlierSteps({}, {})
    with session.lock:
        committed = project.parentage.ids_by_variable()
        held = [session.at_this_moment(name) for name in frames]
        ancestors = project.parentage.made_from(held, committed)
        derived = [at for at in held if ancestors.get(at) and project.dataset(frames[at.name]) is None]
        parents = project.parentage.made_from(derived, {*committed, *held})
        replaced = {
            parent: project._recorder.dataset(project.workspace.tables[committed[parent]].record)
            for parent in set[VariableAt]().union(*parents.values()).difference(held)
        }

    def reference(parent: VariableAt) -> Ref:
        return (parent.name, "after") if parent in held else (committed[parent], "before")

    made = {}
    for variable in TopologicalSorter(parents).static_order():
        if variable in held:
            sources = frozenset(map(reference, parents.get(variable, ())))
            made[variable.name] = Made(sources, _code_of(variable.name) if sources else "")
    return EarlierSteps(made, replaced)


def _code_of(name: str) -> str:
    return next((made[name].code for made in map(read_cell, reversed(cells())) if name in made), "")
