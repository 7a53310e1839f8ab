"""What the marks of a notebook need while its author writes."""

from __future__ import annotations

from collections.abc import Callable, Collection, Sequence
from typing import NamedTuple

from zkp_nb.stories.methods.marks.kept_work import KeptWork
from zkp_nb.stories.methods.marks.mark import Mark
from zkp_nb.stories.methods.running.runs import Worker


class Editing(NamedTuple):
    """The state of an open notebook.

    Attributes:
        worker: is kept from one edit to the next.
        edited: the cells that the author has not run as they stand. The worker does not run them either.
        show_first: gets the marks as soon as the notebook is compiled.
        kept: the work on earlier versions of the notebook. Its worker must continue runs.
    """

    worker: Worker
    edited: Collection[int] = ()
    show_first: Callable[[Sequence[Mark]], None] | None = None
    kept: KeptWork | None = None
