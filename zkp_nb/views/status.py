"""What the status bar says of a notebook's graph: the count of its steps, and the first cell that needs attention."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Sequence
from typing import NamedTuple

from zkp_nb.views.graph_nodes import Node
from zkp_nb.views.graph_words import count_states


class Status(NamedTuple):
    """The status of a graph.

    Attributes:
        counts: as from `count_states`.
        problem: the id and the name of the cell to run again, or else of the first with a step that is not exact.
    """

    counts: Counter[str]
    problem: tuple[str, str] | None


def status_of(nodes: Sequence[Node], number_of: Callable[[str], int | None]) -> Status:
    """Returns the status of some nodes.

    Args:
        number_of: gives the number that the notebook shows beside a cell, given its id.
    """
    to_run = [node._rerun_from for node in nodes if node._rerun_from]
    notes = (node._note for node in nodes if node.state in ("weak", "asserted") and not node._colleague)
    inexact = sorted((note for note in notes if note and note.cell_id), key=lambda note: note.cell or 0)
    problem = None
    if to_run:
        problem = _named(to_run[0], number_of(to_run[0]))
    elif inexact:
        problem = _named(inexact[0].cell_id, inexact[0].cell)
    return Status(count_states(nodes), problem)


def _named(cell_id: str, number: int | None) -> tuple[str, str]:
    return cell_id, "the cell" if number is None else f"cell {number}"
