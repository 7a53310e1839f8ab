"""What runs on a Dask worker: committing to and proving the rows in its lanes."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field
from functools import lru_cache
from threading import Event
from typing import Any, Final, NoReturn
from weakref import WeakValueDictionary

import distributed
import numpy as np

from zkp_nb import _core
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.programs.program import Extent, element_budget
from zkp_nb.circuits.programs.sources import Source
from zkp_nb.circuits.statement import Statement
from zkp_nb.formats.cells.columns import Part
from zkp_nb.formats.cells.encoding import Cells
from zkp_nb.formats.records import DatasetRecord, Layout
from zkp_nb.proving.distributed.placement import Lanes, rows_in
from zkp_nb.proving.engine_errors import EngineFault, fault_of
from zkp_nb.srs import table_depth
from zkp_nb.table import Column, Table
from zkp_nb.verification.openings import blinding_label


class StateLost(Exception):
    """A worker cannot continue: Dask has made its shard again with new blinding, or its setup was replaced."""


@dataclass(frozen=True)
class Share:
    """A worker's share of a grid.

    Attributes:
        setup: the worker's folder with the files of the trusted setup.
    """

    setup: str
    srs_id: bytes
    lanes: Lanes
    threads: int


@dataclass(frozen=True)
class Seeds:
    """The seeds of commitments, kept out of what Dask logs about a task. Only the worker with lane 0 gets them."""

    values: Sequence[bytes] = field(default=(), repr=False)


class LocalRows:
    """The rows of a table in one worker's lanes. The engine caches partial results for those lanes with its columns."""

    def __init__(self, table: Table) -> None:
        self.table = table
        self._native: dict[tuple[int, str], _core.Column] = {}

    def column(self, number: int, label: str) -> _core.Column:
        """A part of a column, as the engine holds it."""
        if (number, label) not in self._native:
            part = next(each for each in self.table.columns[number].parts if each.label == label)
            self._native[number, label] = _core.Column(part.cells)
        return self._native[number, label]

    def __reduce__(self) -> tuple[Any, ...]:
        return LocalRows, (self.table,)


@dataclass(eq=False)
class Job:
    """Long work on a worker, which the client can watch and stop."""

    shard: _core.Shard | None = None
    share_done: float = 0.0
    cancelled: Event = field(default_factory=Event)

    def report(self, done: int, total: int) -> None:
        """The engine's progress callback."""
        self.share_done = done / total
        if self.cancelled.is_set():
            raise KeyboardInterrupt

    def __reduce__(self) -> NoReturn:
        raise TypeError("A shard cannot be copied, since each copy could answer another challenge.")


_jobs: Final[WeakValueDictionary[tuple[str, str], Job]] = WeakValueDictionary()
"""By name and worker, since workers may share a process."""


def progress_of(name: str, dask_worker: Any) -> float:
    """The share of a job that is done."""
    job = _jobs.get((name, dask_worker.address), Job())
    done, total = job.shard.progress if job.shard else (0, 0)
    return done / total if total else job.share_done


def end(name: str, dask_worker: Any) -> None:
    """Stops a job at the engine's next step, and frees its shard."""
    job = _jobs.get((name, dask_worker.address), Job())
    job.cancelled.set()
    if job.shard:
        job.shard.cancel()
    job.shard = None


def rows_of_table(table: Table, lanes: Lanes, extent: Extent, start: int = 0) -> Table:
    """The cells in these lanes of a table, or of a partition that begins at row `start`. Strings are left out."""
    rows = rows_in(lanes, extent, start, start + table.n_rows)
    taken = table.columns if len(rows) == table.n_rows else (each.take(rows) for each in table.columns)
    return Table(len(rows), tuple(Column(each.name, each.type, each.nullable, each.parts) for each in taken))


def local_rows(*slices: Table) -> LocalRows:
    """Concatenates tables of one schema."""

    def joined(columns: Sequence[Column]) -> Column:
        parts = zip(*(each.parts for each in columns), strict=True)
        whole = (Part(each[0].label, np.concatenate([it.cells for it in each])) for each in parts)
        return Column(columns[0].name, columns[0].type, columns[0].nullable, tuple(whole))

    if len(slices) == 1:
        return LocalRows(slices[0])
    columns = map(joined, zip(*(each.columns for each in slices), strict=True))
    return LocalRows(Table(sum(each.n_rows for each in slices), tuple(columns)))


def commit_rows(name: str, share: Share, rows: LocalRows, depth: int, seeds: Seeds) -> list[bytes]:
    """The worker's part of the commitment to each part of each column."""
    job, (seed,) = _register(name, Job()), seeds.values or [bytes(32)]  # other lanes have no blinding cell
    parts = [(number, part.label) for number, each in enumerate(rows.table.columns) for part in each.parts]
    columns, labels = [rows.column(*each) for each in parts], [blinding_label(*each) for each in parts]
    return _core.commit(_setup(share), depth, columns, labels, seed, job.report, share.threads)


class _RangeBuilder(Builder):
    """A worker may have no rows of a table."""

    def table(self, dataset: str, *, may_be_empty: bool = False) -> Source:
        return super().table(dataset, may_be_empty=True)


def witness_of_rows(
    statement: Statement,
    records: Mapping[str, DatasetRecord],
    layout: Layout,
    rows: Mapping[str, LocalRows],
    uncounted: Collection[str] = (),
) -> list[Cells] | None:
    """The aux columns of a program with a row-local witness, for these rows; None if there are none.

    The multiplicities of range checks, the last column, are whole but count only these rows.

    Args:
        uncounted: the ids of tables whose rows another worker has too, and counts.
    """
    tasks = statement.tasks(Builder(records))

    def witness(tables: Mapping[str, Table]) -> list[Cells]:
        own = {name: with_rows(record, tables[name].n_rows) for name, record in records.items()}
        builder = _RangeBuilder(own, tables, element_budget(statement.proof_limit)).new_draft(
            layout.limb_bits
        )
        for number in layout.task_numbers:
            tasks[number](builder)
        return builder.witness()

    tables = {name: each.table for name, each in rows.items()}
    if not any(table.n_rows for table in tables.values()):
        return None
    columns = witness(tables)
    if uncounted:
        empty = {name: _without_rows(table) for name, table in tables.items() if name not in uncounted}
        columns[-1] = columns[-1] - witness(tables | empty)[-1]
    return columns


def _without_rows(table: Table) -> Table:
    return Table(0, tuple(column.take(np.zeros(0, np.int64)) for column in table.columns))


def with_rows(record: DatasetRecord, n_rows: int) -> DatasetRecord:
    """A stand-in for the record, for working on some of its rows."""
    return record.model_copy(update={"n_rows": n_rows, "depth": table_depth(n_rows)})


def multiplicities_of(witness: Sequence[Cells] | None) -> Cells | int:
    """A worker's counts of the values that it looks up."""
    return 0 if witness is None else witness[-1]


def completed(
    witness: Sequence[Cells] | None, total: Cells | None, lanes: Lanes, extents: Sequence[Extent]
) -> list[Cells]:
    """A worker's aux columns, with the multiplicities of all workers. Those that it has whole are cut to its lanes."""
    columns = [np.zeros(0, np.uint64) for _ in extents] if witness is None else [*witness]
    if total is not None:
        columns[-1] = total
    return [
        cells[rows_in(lanes, extent)] if len(cells) == extent.rows else cells
        for cells, extent in zip(columns, extents, strict=True)
    ]


def start_shard(
    name: str,
    share: Share,
    program: bytes,
    commitments: Sequence[tuple[str, int, str]],
    rows: Mapping[str, LocalRows],
    seeds: Seeds,
    aux: Sequence[Cells],
) -> Job:
    """The worker's shard of one proof. It draws its own blinding, and lives as long as Dask keeps this result."""
    shard = _core.Shard(
        _setup(share),
        program,
        [rows[dataset].column(number, label) for dataset, number, label in commitments],
        [blinding_label(number, label) for _, number, label in commitments],
        seeds.values,
        [_core.Column(np.ascontiguousarray(cells)) for cells in aux],
        share.threads,
    )
    return _register(name, Job(shard))


def answer(job: Job, request: bytes) -> bytes:
    """The shard's reply to a round of the proof."""
    if (shard := job.shard) is None:
        raise StateLost
    try:
        return shard.answer(request)
    except _core.CoreError as error:
        if fault_of(error) is EngineFault.ROUND_OUT_OF_ORDER:
            raise StateLost from None
        raise


def _register(name: str, job: Job) -> Job:
    _jobs[name, distributed.get_worker().address] = job
    return job


@lru_cache(maxsize=2)
def _setup(share: Share) -> _core.Srs:
    """Cached, because it keeps the points of these lanes."""
    srs = _core.Srs.installed(share.setup)
    if srs.srs_id != share.srs_id:
        raise StateLost
    return srs.restricted(share.lanes)
