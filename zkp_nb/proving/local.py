"""The in-process prover: the native engine with the trusted setup in use."""

from __future__ import annotations

import os
import weakref
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from itertools import count
from typing import Final

import numpy as np

from zkp_nb import _core
from zkp_nb.circuits.programs.program import Extent, Program
from zkp_nb.errors import OutOfMemory, SetupError, StatementFalse, interrupted
from zkp_nb.formats.cells.columns import CodedPart, IntegerPart, held_cells
from zkp_nb.formats.cells.encoding import Cells
from zkp_nb.progress import Progress, stage
from zkp_nb.proving.engine_errors import EngineFault, fault_of
from zkp_nb.proving.protocol import CommittedTable, Task
from zkp_nb.srs import MIN_DEPTH, check_mixed_sizes, current_srs, is_unmade, table_depth, wrong_bases
from zkp_nb.table import Table
from zkp_nb.util.interruption import interruptible
from zkp_nb.util.threads import map_in_threads
from zkp_nb.verification.openings import blinding_label, opened_table

_SMALL_DEPTH: Final = 64
"""Proofs on grids up to this depth take a fraction of a second and little memory, and cannot use all threads, so
those of one statement run concurrently."""


class LocalProver:
    """Proves with `zkp_nb._core`.

    The engine keeps a vector of cells, and its commitment before blinding, as long as any table has that vector. A
    column that a step leaves unchanged is therefore neither converted nor committed again.

    Args:
        srs: the trusted setup; by default the one in use.
        alone: commit and prove on one thread, and not on one for each core.
    """

    def __init__(self, srs: _core.Srs | None = None, *, alone: bool = False) -> None:
        self._srs = srs
        self._alone = alone
        # By id(), as arrays cannot be keys of a weak dictionary.
        self._native: dict[int, _core.Column] = {}

    def srs(
        self, depth: int = MIN_DEPTH, lanes: int = 1, progress: Callable[[int, int], None] | None = None
    ) -> _core.Srs:
        """The trusted setup, with the bases for that many lanes of a grid."""
        self._srs = current_srs(depth, lanes, progress, self._srs)
        return self._srs

    @contextmanager
    def _loading_bases(self, rows: int) -> Iterator[None]:
        """Reads the stored bases for a table in the background. Other errors than wrong points recur later."""
        depth = table_depth(rows)
        with ThreadPoolExecutor(1) as thread:
            loading = thread.submit((self._srs or self.srs()).prepare, depth, Extent(depth, rows).lanes)
            try:
                yield
            finally:
                if isinstance(error := loading.exception(), _core.Rejected):
                    raise wrong_bases(error) from None

    def has_no_setup_yet(self) -> bool:
        """Whether its setup is a development setup that has yet to be generated."""
        return self._srs is None and is_unmade()

    def verification_key(self) -> bytes:
        """The encoded verification key of the trusted setup."""
        return (self._srs or self.srs()).verification_key

    def commit(
        self, table: Table, depth: int, seed: bytes, progress: Progress | None = None
    ) -> list[dict[str, bytes]]:
        srs = self.srs(depth, Extent(depth, table.n_rows).lanes, stage(progress, "set-up"))
        parts = [(number, part.label) for number, column in enumerate(table.columns) for part in column.parts]
        with translated():
            if depth > _SMALL_DEPTH and not (self._alone or table.is_remote):
                map_in_threads(lambda part: self._column(table, *part), parts)
            points = _core.commit(
                srs,
                depth,
                [self._column(table, number, label) for number, label in parts],
                [blinding_label(number, label) for number, label in parts],
                seed,
                stage(progress, "commit"),
                threads=1 if self._alone else 0,
            )
        commitments: list[dict[str, bytes]] = [{} for _ in table.columns]
        for (number, label), point in zip(parts, points, strict=True):
            commitments[number][label] = point
        return commitments

    def prove(self, task: Task, progress: Progress | None = None) -> tuple[bytes, ...]:
        layouts = task.statement.layouts(task.records)
        programs, said = (
            task.statement.programs(task.records, layouts),
            task.statement.transcript_bytes(layouts, task.records),
        )
        tables = {name: held.table for name, held in task.tables.items()}
        pending = task.statement.witness(task.records, tables, layouts)
        witnesses = iter(interruptible(lambda: next(pending, None)), None)
        self._prepare_for(programs, progress)
        srs = self._srs or self.srs()
        for program in programs:
            check_mixed_sizes(srs, [extent.rows for extent in program.extents])
        together = len(programs) > 1 and all(program.depth <= _SMALL_DEPTH for program in programs)

        def proof(part: int, program: Program, aux: list[Cells]) -> bytes:
            return _core.prove(
                srs,
                program.to_json(),
                task.context.encode(),
                said,
                part,
                [
                    self._column(task.tables[name].table, number, label)
                    for name, number, label in program.commitments
                ],
                [blinding_label(number, label) for _, number, label in program.commitments],
                [task.tables[name].seed for name, _, _ in program.commitments],
                [_core.Column(np.ascontiguousarray(cells)) for cells in aux],
                alone=together or self._alone,
                progress=None if together else share_of(progress, part, len(programs)),
            )

        with translated():
            if together:
                with ThreadPoolExecutor(min(len(programs), os.cpu_count() or 1)) as threads:
                    proofs: list[bytes] = []
                    for finished in threads.map(proof, count(), programs, witnesses):
                        proofs.append(finished)
                        if progress:
                            progress("prove", len(proofs), len(programs))
                    return tuple(proofs)
            return tuple(map(proof, count(), programs, witnesses))

    def _prepare_for(self, programs: Sequence[Program], progress: Progress | None) -> None:
        """Gets the points for some programs that the engine cannot compute or read. This prover lacks none."""

    def cache_depth_sums(self, task: Task) -> None:
        """Speeds up later proofs about a task's columns that have no aux or helper. The sums stay in memory only."""
        for program in task.statement.programs(task.records):
            columns = [
                self._column(task.tables[name].table, number, label)
                for name, number, label in program.commitments
            ]
            with translated():
                _core.cache_depth_sums(self._srs or self.srs(), program.depth, columns)

    def open(self, held: CommittedTable, progress: Progress | None = None) -> bytes:
        table, record = held.table, held.record
        srs = self.srs(record.depth, Extent(record.depth, table.n_rows).lanes, stage(progress, "set-up"))
        opened = opened_table(table, record, held.seed)
        parts = [
            (number, part) for number, column in enumerate(record.columns) for part in column.commitments
        ]
        columns = [self._column(table, number, label) for number, label in parts]
        with translated():
            return _core.open_table(srs, opened.with_columns(columns), stage(progress, "open"))

    def close(self) -> None:
        self._native.clear()

    def _column(self, table: Table, number: int, label: str) -> _core.Column:
        part = next(part for part in table.columns[number].parts if part.label == label)
        cells, codes = (part.values, part.codes) if isinstance(part, CodedPart) else (held_cells(part), None)
        key = id(cells)
        if key not in self._native:
            given = cells.astype(np.int64, copy=False) if isinstance(part, IntegerPart) else cells
            self._native[key] = _core.Column(given, codes)
            weakref.finalize(cells, self._native.pop, key, None)
        return self._native[key]


def share_of(progress: Progress | None, part: int, parts: int) -> Callable[[int, int], None] | None:
    """The progress callback for one of a statement's proofs."""
    if progress is None:
        return None
    report = progress
    return lambda done, total: report("prove", part * total + done, parts * total)


@contextmanager
def translated() -> Iterator[None]:
    """Translates the engine's errors into this package's."""
    try:
        yield
    except (_core.Interrupted, KeyboardInterrupt) as error:
        raise interrupted() from error
    except _core.CoreError as error:
        if fault_of(error) is EngineFault.FALSE_STATEMENT:
            raise StatementFalse("The statement does not hold for these cells.", why=str(error)) from error
        raise SetupError("The native engine refused the work.", why=str(error)) from error
    except MemoryError as error:
        raise OutOfMemory(
            "There is not enough memory for this proof.", todo="Close other kernels, or prove fewer rows."
        ) from error
