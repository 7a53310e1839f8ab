"""What the worker of the self-check is asked, and what it answers, about shown results."""

from __future__ import annotations

import sys
from collections.abc import Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import TYPE_CHECKING, Final, NamedTuple

import pandas as pd

from zkp_nb.frontends.python.script import Location
from zkp_nb.stories.compiler.compilation import InputTable, ShownSite
from zkp_nb.stories.compiler.conventions.cut_points import CutPoint, RefusedStep, RowsRequest
from zkp_nb.stories.methods.running.drawings.records import Drawing
from zkp_nb.stories.methods.running.pictures import PictureRecorder

if TYPE_CHECKING:
    from zkp_nb.stories.methods.running.runs import Failure

TABLE: Final = "\N{OBJECT REPLACEMENT CHARACTER}"


class ShownRequest(NamedTuple):
    """Asks a run to record what it shows.

    Attributes:
        last: the last top-level statement to run. Its file is the script's main one.
        draws: whether to make all plotting calls, and read their charts. They take most of a notebook's time.
        is_repeat: the user has run it on the same data. It then goes on after any error.
        failing: statements of a notebook that raise. As in Jupyter, each ends only its cell.
        pictured: the cells whose charts to render.
        rows: the values to save as prepared data.
        input_tables: the tables to look for on their lines.
    """

    last: Location
    draws: bool = False
    is_repeat: bool = False
    failing: tuple[Location, ...] = ()
    pictured: tuple[int, ...] = ()
    rows: RowsRequest | None = None
    input_tables: tuple[InputTable, ...] = ()


class RealShowing(NamedTuple):
    """What one call has shown. Its text has `TABLE` in the place of each table, or of its drawing."""

    text: str
    tables: Sequence[pd.DataFrame]
    drawing: Drawing | None = None

    @staticmethod
    def of(pieces: Sequence[str | pd.DataFrame]) -> RealShowing:
        """Joins texts and tables."""
        text = "".join(piece if isinstance(piece, str) else TABLE for piece in pieces)
        return RealShowing(text, [piece for piece in pieces if not isinstance(piece, str)])


@dataclass
class ShownRun:
    """What a run has shown.

    Attributes:
        lines: the reference lines that each site has drawn.
        statements: the top-level statements that it has started, each with its failure or None.
        first_tie: in a repeat, the first cell in which a stable sort has changed the order of some rows.
        saved: the files of the values that `ShownRequest.rows` asked for.
        passed: for each of `ShownRequest.input_tables`, the real tables that may be it.
        incomplete: the top-level statements of which any part did not run.
        refusal: the first one that may have changed a value.
    """

    showings: dict[ShownSite, list[RealShowing]] = field(default_factory=dict)
    lines: dict[ShownSite, list[Drawing]] = field(default_factory=dict)
    statements: dict[Location, Failure | None] = field(default_factory=dict)
    first_tie: int = sys.maxsize
    rendered: PictureRecorder = field(default_factory=PictureRecorder)
    saved: dict[CutPoint, Path] = field(default_factory=dict)
    passed: dict[InputTable, list[pd.DataFrame]] = field(default_factory=dict)
    incomplete: set[Location] = field(default_factory=set)
    refusal: RefusedStep | None = None
