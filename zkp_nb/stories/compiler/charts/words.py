"""The titles and tick labels that an author gives a chart."""

from __future__ import annotations

from collections.abc import Iterable
from contextlib import suppress
from typing import Final

from zkp_nb.errors import ZkpError
from zkp_nb.formats.methods.looks import MAX_WORDS
from zkp_nb.frontends.pandas.table import Table
from zkp_nb.stories.compiler.charts.arguments import constant_list
from zkp_nb.stories.compiler.objects.values import unknowns_in
from zkp_nb.stories.compiler.shown.log import Piece
from zkp_nb.stories.compiler.shown.pieces import pieces_of
from zkp_nb.stories.compiler.shown.tables import as_table

_GAP: Final = "…"


def text_pieces(value: object) -> list[Piece]:
    """The pieces of a title."""
    return [] if value is None else pieces_of(value)


def without_figures(pieces: Iterable[Piece]) -> str:
    """The text of some pieces, with a gap for whatever depends on the data."""
    text = "".join(piece if isinstance(piece, str) else _GAP for piece in pieces)
    return text if len(text) <= MAX_WORDS else text[: MAX_WORDS - 1] + _GAP


def fixed_text(value: object) -> str:
    """A title, with a gap for whatever depends on the data."""
    return without_figures(text_pieces(value))


def tick_labels(value: object) -> tuple[str, ...] | Table | None:
    """A list of labels, as constants or as a column. None if they are not known."""
    if (constants := constant_list(value)) is not None:
        return tuple(str(label)[:MAX_WORDS] for label in constants)
    with suppress(ZkpError):
        table = None if unknowns_in(value) else as_table(value)
        return table.but() if table is not None and len(table.cols) == 1 else None
    return None
