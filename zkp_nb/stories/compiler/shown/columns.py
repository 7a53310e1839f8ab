"""Keeps the other columns of a table of aggregates in which some column has no proof."""

from __future__ import annotations

from collections.abc import Sequence

from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.cols import Col
from zkp_nb.frontends.pandas.frame import DataFrame
from zkp_nb.frontends.python.script import Location
from zkp_nb.stories.compiler.compilation import OMITTED_CELL, Problem
from zkp_nb.stories.compiler.outputs import draft_table
from zkp_nb.stories.compiler.prepared.unknown_parts import are_rows_of_file, reach_of
from zkp_nb.stories.compiler.session import current
from zkp_nb.stories.compiler.shown.log import Piece, Tabulated
from zkp_nb.table.index import name_text


def without_unknown_columns(
    pieces: Sequence[Piece], location: Location
) -> tuple[Sequence[Piece], tuple[Problem, ...]]:
    """The pieces with a mark in each cell of such a column, and its problems. Some figure of its table must be left."""
    kept = []
    problems: list[Problem] = []
    for piece in pieces:
        if isinstance(piece, Tabulated) and (lost := _lost_columns(piece, location)):
            piece = _with_marks(piece, [*lost])
            problems += (problem for causes in lost.values() for problem in causes)
        kept.append(piece)
    return kept, tuple(dict.fromkeys(problems))


def _lost_columns(table: Tabulated, location: Location) -> dict[int, Sequence[Problem]]:
    """The problems of each column that has no proof, by its position. Empty if the others cannot do without them."""
    frame = table.frame
    if len(frame.cols) < 2 or table.part.shadings or are_rows_of_file(frame.rows):
        return {}
    if not reach_of(frame.rows).is_known or not _problems_of(frame, frame.cols, location):
        return {}
    lost = {}
    has_figure = False
    for place, col in enumerate(frame.cols):
        if problems := _problems_of(frame, [col], location):
            lost[place] = problems
        else:
            has_figure |= col.kind in ("int", "float", "mixed") and col.expr not in frame.rows.key
    return lost if has_figure else {}


def _problems_of(frame: DataFrame, cols: Sequence[Col], location: Location) -> Sequence[Problem]:
    """Why some of these columns cannot be compiled, or only repeat the values of a plain run."""
    session = current()
    reach = reach_of(frame.rows, cols)
    if not reach.is_known:
        alone = DataFrame(frame.rows, None, range(len(cols)), [*cols])
        return draft_table([(True, alone)], location, ()).problems
    assert session.cutter
    problems = []
    for source in sorted(reach.sources):
        if session.cutter.added_to.get(source) == frame.rows.members.lineage[-1]:
            step = session.files.step_of(source)
            assert step
            problems.append(Problem(step.statement, "This step cannot be compiled."))
    return problems


def _with_marks(table: Tabulated, places: Sequence[int]) -> Tabulated:
    frame = table.frame
    cols = [c.constant(OMITTED_CELL) if place in places else col for place, col in enumerate(frame.cols)]
    names = {name_text(frame.columns[place]) for place in places}
    formats = {name: spec for name, spec in table.part.formats.items() if name not in names}
    return table._replace(frame=frame.but(cols=cols), part=table.part.model_copy(update={"formats": formats}))
