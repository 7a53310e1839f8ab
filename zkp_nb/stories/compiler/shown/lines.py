"""Keeps the other lines of a printed text in which some value cannot be compiled."""

from __future__ import annotations

from collections.abc import Callable, Sequence

from zkp_nb.frontends.symbolic import Unknown
from zkp_nb.stories.compiler.compilation import OMITTED_LINE, Problem
from zkp_nb.stories.compiler.session import current
from zkp_nb.stories.compiler.shown.log import Formatted, Piece, Tabulated


def without_unknown_lines(
    pieces: Sequence[Piece], problems_of: Callable[[Sequence[Formatted]], Sequence[Problem]]
) -> tuple[Sequence[Piece], tuple[Problem, ...]]:
    """The pieces with a mark in place of each such line, and its problems. Some figure must be left."""
    lines = _lines_of(pieces)
    if sum(map(_has_figure, lines)) < 2 or any(isinstance(piece, Tabulated) for piece in pieces):
        return pieces, ()
    session = current()
    kept: list[Piece] = []
    problems: list[Problem] = []
    for line in lines:
        own: Sequence[Problem] = ()
        if unknowns := [piece for piece in line if isinstance(piece, Unknown)]:
            own = session.causes[session.joint_reason(unknowns)]
        elif fields := [piece for piece in line if isinstance(piece, Formatted)]:
            own = problems_of(fields)
        kept += [OMITTED_LINE, "\n"] if own else [*line, "\n"]
        problems += own
    return (kept[:-1], tuple(dict.fromkeys(problems))) if problems and _has_figure(kept) else (pieces, ())


def _has_figure(pieces: Sequence[Piece]) -> bool:
    return not all(isinstance(piece, str) for piece in pieces)


def _lines_of(pieces: Sequence[Piece]) -> list[list[Piece]]:
    lines: list[list[Piece]] = [[]]
    for piece in pieces:
        if isinstance(piece, str):
            first, *others = piece.split("\n")
            lines[-1].append(first)
            lines += ([text] for text in others)
        else:
            lines[-1].append(piece)
    return lines
