"""Roughly how long the proofs of some results take, and how much memory they need."""

from __future__ import annotations

import os
from collections.abc import Collection, Iterator, Sequence
from math import ceil
from typing import Final, NamedTuple

from zkp_nb.circuits.wording import count_of
from zkp_nb.proving.evaluation.plans import Result
from zkp_nb.proving.statements.plans.shared import BYTES_PER_CELL, local_cell_limit
from zkp_nb.util.memory import available_memory
from zkp_nb.util.reason_kinds import warning_note

# Rough figures for two cores of a 2 GHz Intel Xeon. The work on cells uses all cores, and that on columns one.
_SECONDS_PER_CELL: Final = 3e-6
_SECONDS_PER_COLUMN: Final = 6e-3
_BASE_BYTES: Final = 400_000_000

_NOTICEABLE_SECONDS: Final = 5


class Effort(NamedTuple):
    """An estimate."""

    results: int
    seconds: float
    memory: int

    def sentences(self) -> Iterator[str]:
        """Yields what somebody who waits for the proofs should know; nothing if they take a moment."""
        if self.seconds < _NOTICEABLE_SECONDS:
            return
        time = f"{10 * ceil(self.seconds / 10)} s" if self.seconds < 90 else f"{ceil(self.seconds / 60)} min"
        results = count_of(self.results, "result")
        yield f"Proving {results} takes roughly {time} and {self.memory / 1e9:.1f} GB of memory."
        if shortage := _shortage(self.memory):
            yield warning_note(shortage)


def memory_warnings(cells: Collection[int]) -> Iterator[str]:
    """Yields a warning if circuits of so many cells, which may share a proof, need more memory than is free."""
    held = max([min(sum(cells), local_cell_limit()), *cells])
    memory = _BASE_BYTES + BYTES_PER_CELL * held
    if shortage := _shortage(memory):
        yield f"The proofs need roughly {memory / 1e9:.1f} GB of memory, but {shortage}"


def _shortage(memory: int) -> str:
    if memory - _BASE_BYTES > (free := available_memory()):
        return f"only {free / 1e9:.1f} GB are free. Close other programs, or use a larger machine."
    return ""


def effort_of(results: Sequence[Result], source_rows: int) -> Effort:
    """From the witness tables of their evaluation, for a largest source of that many rows."""
    witnesses = {id(result.witness): result.witness for result in results}.values()
    cells = [source_rows + sum(rows * len(types) for rows, types in witness.items()) for witness in witnesses]
    columns = sum(len(types) for witness in witnesses for types in witness.values())
    seconds = _SECONDS_PER_CELL * sum(cells) / (os.cpu_count() or 1) + _SECONDS_PER_COLUMN * columns
    # A larger circuit is split, unless it is that of one result.
    held = max(min(max(cells), local_cell_limit()), max(cells) // len(results))
    return Effort(len(results), seconds, _BASE_BYTES + BYTES_PER_CELL * held)
