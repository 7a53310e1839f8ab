"""What the marks of a notebook keep from one edit to the next. It is all in one process and its private folders.

Nothing has to be invalidated, since each result is found by all that it depends on:

    tables          by the times and the size of their files (`util.stamps`)
    figures         by their plans and the contents of their tables; so are the sizes of circuits
    plain runs      by the cells above, and the files that those have read (`running.checkpoints`)
    compilations    by the whole code, and the files that it names or has read
"""

from __future__ import annotations

from collections import ChainMap
from collections.abc import Hashable, Iterator
from contextlib import contextmanager
from typing import Final

import psutil

from zkp_nb.stories.methods.checks.rehearsal import Circuit
from zkp_nb.stories.methods.marks.compiling import CompiledNotebook
from zkp_nb.util.memory import available_memory
from zkp_nb.util.scratch import LastingFolder
from zkp_nb.util.shared_work import MAX_RESULTS, SharedResults, sharing_work

_EDITS: Final = 3
"""A figure that so many edits have not needed is forgotten, since it holds its witness."""

_MAX_COMPILATIONS: Final = 2
"""A notebook is compiled a second time if it needs values of the kernel."""


class KeptWork:
    """The work on one notebook.

    Attributes:
        folder: for the copy of the notebook. A checkpoint knows it by its path.
        evaluated: see `Evaluation`.
        circuits: see `rehearse_new_circuits`.
        compilations: see `compile_notebook`.
        last: the outcome of the latest checks, which the dialog asks for again.
    """

    def __init__(self) -> None:
        self.folder = LastingFolder()
        self.evaluated = ChainMap[Hashable, object]()
        self.circuits: dict[Hashable, Circuit] = {}
        self.compilations: dict[Hashable, CompiledNotebook] = {}
        self.last: object = None
        self._shared: SharedResults = {}

    @contextmanager
    def continued(self) -> Iterator[None]:
        """Encloses the work on one version of the notebook."""
        try:
            with sharing_work(self._shared):
                yield
        finally:
            self._trim()

    def _trim(self) -> None:
        if self.evaluated.maps[0]:  # An edit that came before the figures must not age them.
            self.evaluated.maps[:] = [{}, *self.evaluated.maps[:_EDITS]]
        _keep_latest(self.circuits, MAX_RESULTS)
        _keep_latest(self.compilations, _MAX_COMPILATIONS)
        if available_memory() < psutil.Process().memory_info().rss:  # The kernel comes first.
            self.evaluated.maps[:] = [{}]
            self.compilations.clear()
            self.last = None
            self._shared.clear()


def _keep_latest(results: dict[Hashable, Circuit] | dict[Hashable, CompiledNotebook], count: int) -> None:
    for key in list(results)[:-count]:
        del results[key]
