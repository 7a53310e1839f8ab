"""Counts steps for the reader's verdict, cards, the graph and the status bar.

Each derived table is one step, but the parts of a split are one together. `train_test_split(X, y)` gives four tables
with a proof each. They belong together because they draw from one shuffle, and each pair has all of its rows.
"""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Hashable, Iterable, Mapping
from typing import TYPE_CHECKING, Final, NamedTuple, TypeVar

if TYPE_CHECKING:
    from zkp_nb.circuits.statement import Records
    from zkp_nb.verification.edges import ProvenanceEdge
    from zkp_nb.verification.provenance import Table

Frame = TypeVar("Frame", bound=Hashable)

_BEST_FIRST: Final = ("proven", "weak", "asserted")


class Draw(NamedTuple):
    """The rows that a table has taken from a shuffle or from a statement with several results.

    Attributes:
        key: names that shuffle or statement.
        whole: the ids of the table's parents and the names of its columns, which tell X from y.
        rows, all_rows: how many it has taken, of how many.
    """

    key: str
    whole: tuple[str, ...]
    rows: int
    all_rows: int


def draw_of(table: Table, records: Records) -> Draw | None:
    """Returns what the step to a table has drawn; None if it cannot be a part of a split."""
    for step in reversed(table.steps):
        if drawn := _drawn_by(step, records):
            key, all_rows = drawn
            columns = (column.name for column in table.record.data_columns)
            return Draw(key, (*table.parents, *columns), table.rows, all_rows)
    return None


def _drawn_by(step: ProvenanceEdge, records: Records) -> tuple[str, int] | None:
    if step.statement is None:
        return None
    if len(step.outputs) > 1:
        return min(step.outputs), records[step.inputs[0]].n_rows
    if step.kind != "plan":
        return None
    # Imported on first use: building the classes of plans takes time.
    from zkp_nb.formats.plan.shuffles import is_free_numbering, shuffles_of

    plan = vars(step.statement)["plan"]
    if shuffles := shuffles_of(plan):
        return repr(shuffles), shuffles[-1].rows
    # A split without a known shuffle first numbers the rows, in an order that its prover chooses.
    return (step.outputs[0], records[step.outputs[0]].n_rows) if is_free_numbering(plan) else None


def splits_among(draws: Mapping[Frame, Draw | None]) -> dict[Frame, str]:
    """Returns, for each frame that is a part of a split, a key that it shares with the other parts."""
    candidates = defaultdict[tuple[str, tuple[str, ...]], dict[Frame, Draw]](dict)
    for frame, draw in draws.items():
        if draw is not None:
            candidates[draw.key, draw.whole][frame] = draw
    splits: dict[Frame, str] = {}
    for parts in candidates.values():
        rows = sum(draw.rows for draw in parts.values())
        if len(parts) > 1:  # One draw from a shuffle is a sample.
            splits |= {frame: draw.key for frame, draw in parts.items() if rows == draw.all_rows}
    return splits


def count_steps(steps: Iterable[tuple[str, Draw | None]]) -> Counter[str]:
    """Returns the number of steps in each state, given the state and the draw of each frame.

    A split has the worst grade of its parts. A part without a grade, such as a deferred one, is counted alone.
    """
    frames = [*steps]
    splits = splits_among({at: draw for at, (state, draw) in enumerate(frames) if state in _BEST_FIRST})
    counts = Counter(state for at, (state, _) in enumerate(frames) if at not in splits)
    grades = defaultdict[str, list[str]](list)
    for at, split in splits.items():
        grades[split].append(frames[at][0])
    counts.update(max(of_parts, key=_BEST_FIRST.index) for of_parts in grades.values())
    return counts
