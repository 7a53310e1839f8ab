"""The prover that gives Dask workers whole partitions, or the lanes of a single grid."""

from __future__ import annotations

import weakref
from collections.abc import Callable, Generator, Iterable, Iterator, Mapping, Sequence
from functools import partial
from typing import Any, Final, TypeVar

import distributed

from zkp_nb import _core
from zkp_nb.circuits.programs.pool import POOLED_ROWS
from zkp_nb.circuits.programs.program import Extent, Program
from zkp_nb.circuits.programs.ranges import POOL, has_multiplicities
from zkp_nb.errors import WorkersError
from zkp_nb.formats.cells.encoding import Cells
from zkp_nb.formats.records import Layout
from zkp_nb.progress import Progress, stage
from zkp_nb.proving.distributed import worker as on_worker
from zkp_nb.proving.distributed.cluster import Cluster, Future, WorkerLost
from zkp_nb.proving.distributed.frames import Natural, read_frame
from zkp_nb.proving.distributed.jobs import Batch
from zkp_nb.proving.distributed.placement import Lanes, holders_in, lanes_with_rows, placed, rows_in
from zkp_nb.proving.distributed.setup_files import provide_setup
from zkp_nb.proving.distributed.tables import RemoteTable
from zkp_nb.proving.local import LocalProver, share_of, translated
from zkp_nb.proving.protocol import CommittedTable, Task
from zkp_nb.proving.row_local import has_row_local_witness
from zkp_nb.proving.runner import Job, Site
from zkp_nb.srs import MAX_DEPTH, check_grid, table_depth
from zkp_nb.table import Table

T = TypeVar("T")

ATTEMPTS: Final = 4
"""How often a commitment or a proof is started before lost workers count as a failure."""

_CONNECT_S: Final = 10


class Distributed:
    """A prover that commits and proves on the workers of a Dask cluster.

    Its proofs are ordinary ones. The workers read, commit and prove the partitions of a dataset side by side, and
    divide any other table of more than 31,231 rows among them. They and the scheduler see rows and seeds, so connect
    them by TLS unless they are on this machine.

    Args:
        client: a `dask.distributed.Client`, or the address of a scheduler.
        srs: the trusted setup; by default the one in use.

    Raises:
        WorkersError: the scheduler cannot be reached.

    Examples:
        >>> from dask.distributed import Client
        >>> with Client(processes=False, dashboard_address="127.0.0.1:0") as client:
        ...     project = zkp.Project("audit", prover=zkp.Distributed(client))
        ...     project.commit(pd.DataFrame({"id": range(50_000)}), "loans").n_rows
        50000
    """

    def __init__(self, client: distributed.Client | str, *, srs: _core.Srs | None = None) -> None:
        self._owns_client = isinstance(client, str)
        self.client = _connected(client)
        self._cluster = Cluster(self.client)
        self._local = LocalProver(srs)
        # By id(), as in `LocalProver`.
        self._rows: dict[int, dict[str, tuple[Lanes, Future]]] = {}
        self._holders: weakref.WeakKeyDictionary[RemoteTable, list[str]] = weakref.WeakKeyDictionary()

    def verification_key(self) -> bytes:
        """The encoded verification key of this process's trusted setup, which the workers use too."""
        return self._local.verification_key()

    def commit(
        self, table: Table, depth: int, seed: bytes, progress: Progress | None = None
    ) -> list[dict[str, bytes]]:
        """See `Prover.commit`."""
        if depth < MAX_DEPTH:
            return self._local.commit(table, depth, seed, progress)
        parts = self._retried(partial(self._commit, table, seed, progress))
        points = map(_core.add_commitments, zip(*parts, strict=True))
        return [{part.label: next(points) for part in column.parts} for column in table.columns]

    def prove(self, task: Task, progress: Progress | None = None) -> tuple[bytes, ...]:
        """See `Prover.prove`."""
        layouts = task.statement.layouts(task.records)
        programs = task.statement.programs(task.records, layouts)
        if all(program.depth < MAX_DEPTH for program in programs):
            return self._local.prove(task, progress)
        tables = {name: held.table for name, held in task.tables.items()}
        witnesses: Iterator[list[Cells] | None] = (None for _ in programs)
        if any(program.aux for program in programs) and not has_row_local_witness(
            task.statement, task.records
        ):
            witnesses = task.statement.witness(task.records, tables, layouts)
        return tuple(
            self._retried(partial(self._prove, task, part, aux, progress))
            for part, aux in enumerate(witnesses)
        )

    def run(self, stage: str, jobs: Sequence[Job[T]], progress: Progress | None) -> Generator[tuple[int, T]]:
        """See `RunsJobs.run`."""
        with translated():
            yield from Batch(self._cluster, self._local.srs(), stage, jobs, Site(self, progress)).results()

    def open(self, held: CommittedTable, progress: Progress | None = None) -> bytes:
        """See `Prover.open`. An opening is made in this process."""
        return self._local.open(held, progress)

    def read(self, frame: Any) -> Natural:
        """Computes a Dask DataFrame on the workers, and leaves its rows there.

        Raises:
            TableError: it cannot be computed or committed.
            WorkersError: the cluster has no worker.
        """
        self._retried(self._cluster.workers)
        return read_frame(self._cluster, frame, [*self._holders])

    def close(self) -> None:
        """Releases the rows on the workers. A client that the caller made stays open."""
        self._rows.clear()
        self._local.close()
        if self._owns_client:
            self.client.close()

    def _retried(self, attempt: Callable[[], T]) -> T:
        """Every attempt has new shards and a new coordinator, so no blinding is used twice."""
        for _ in range(ATTEMPTS):
            try:
                with translated():
                    return attempt()
            except WorkerLost:
                self._rows.clear()
        raise WorkersError(
            f"Dask workers were lost in each of {ATTEMPTS} attempts.",
            why="They may have run out of memory.",
            todo="Add workers, or raise their memory limit.",
        )

    def _shares(
        self, tables: Iterable[Table], depth: int, lanes: int, progress: Progress | None
    ) -> dict[str, on_worker.Share]:
        """Divides the first lanes among the workers, so that the largest table on them need not move."""
        srs = self._local.srs()
        check_grid(srs, depth, lanes)
        threads = self._cluster.workers(progress)
        remote = [each for each in tables if isinstance(each, RemoteTable)]
        holders = self._holders_of(max(remote, key=lambda each: each.n_rows)) if remote else []
        placement = placed([*threads], [*holders, *[None] * (lanes - len(holders))])
        self._holders.update(dict.fromkeys(remote, holders_in(placement)))
        placement = {worker: own for worker, own in placement.items() if own[0] < lanes}
        folders = provide_setup(self._cluster, srs, depth, placement, stage(progress, "set-up"))
        return {
            worker: on_worker.Share(folders[worker], srs.srs_id, own, threads[worker])
            for worker, own in placement.items()
        }

    def _holders_of(self, table: RemoteTable) -> Sequence[str | None]:
        """The worker that should have each lane: the one that has it already, or else the one that has that lane of a
        frame that the table is derived from. A proof about both needs them together, and they share the setup's points.
        """
        if table in self._holders:
            return self._holders[table]
        parents = [
            each
            for each in [*self._holders]
            if each.lineage.name in table.lineage.sources and each.n_rows >= table.n_rows
        ]
        return self._holders[min(parents, key=lambda each: each.n_rows)] if parents else table.holders()

    def _rows_on(self, worker: str, lanes: Lanes, table: Table) -> Future:
        """The table's rows in these lanes, in the worker's memory. They stay there as long as the table lives."""
        if id(table) not in self._rows:
            self._rows[id(table)] = {}
            weakref.finalize(table, self._rows.pop, id(table), None)
        extent, held = Extent(table_depth(table.n_rows), table.n_rows), self._rows[id(table)]
        lanes = lanes_with_rows(lanes, extent)
        if worker not in held or held[worker][0] != lanes:
            if isinstance(table, RemoteTable):
                slices = table.slices(lanes)
            else:
                slices = [self._cluster.send(worker, on_worker.rows_of_table(table, lanes, extent))]
            held[worker] = lanes, self._cluster.on(worker, on_worker.local_rows, *slices)
        return held[worker][1]

    def _commit(self, table: Table, seed: bytes, progress: Progress | None) -> list[list[bytes]]:
        shares = self._shares([table], MAX_DEPTH, Extent(MAX_DEPTH, table.n_rows).lanes, progress)
        with self._cluster.job(shares, stage(progress, "commit")) as (name, waiting):
            futures = {
                worker: self._cluster.on(
                    worker,
                    on_worker.commit_rows,
                    name,
                    share,
                    self._rows_on(worker, share.lanes, table),
                    MAX_DEPTH,
                    on_worker.Seeds([seed] if share.lanes[0] == 0 else []),
                )
                for worker, share in shares.items()
            }
            return self._cluster.results(futures, waiting=waiting)

    def _prove(self, task: Task, part: int, aux: Sequence[Cells] | None, progress: Progress | None) -> bytes:
        """One proof. Without `aux`, each worker computes the witness of its own rows."""
        cluster, layouts = self._cluster, task.statement.layouts(task.records)
        program = task.statement.programs(task.records, layouts)[part]
        encoded, tables = program.to_json(), {name: held.table for name, held in task.tables.items()}
        shares = self._shares(tables.values(), program.depth, _core.lanes_in_use(encoded), progress)
        used = tables.keys() if aux is None else {name for name, _, _ in program.commitments}
        rows = {
            worker: {name: self._rows_on(worker, share.lanes, tables[name]) for name in used}
            for worker, share in shares.items()
        }
        witnesses = self._witnesses(task, program, layouts[part], aux, shares, rows)
        commitments = [tuple(each) for each in program.commitments]
        seeds = [task.tables[name].seed for name, _, _ in program.commitments]
        said = task.statement.transcript_bytes(layouts, task.records)
        coordinator = _core.Coordinator(self._local.srs(), encoded, task.context.encode(), said, part)
        with cluster.job(shares, share_of(progress, part, len(layouts))) as (name, waiting):
            shards = {
                worker: cluster.on(
                    worker,
                    on_worker.start_shard,
                    *(name, share, encoded, commitments, rows[worker]),
                    on_worker.Seeds(seeds if share.lanes[0] == 0 else []),
                    witnesses[worker],
                )
                for worker, share in shares.items()
            }
            done, message = coordinator.advance([])
            while not done:
                asked = {
                    worker: cluster.on(worker, on_worker.answer, each, message)
                    for worker, each in shards.items()
                }
                done, message = coordinator.advance(cluster.results(asked, waiting=waiting))
        return message

    def _witnesses(
        self,
        task: Task,
        program: Program,
        layout: Layout,
        aux: Sequence[Cells] | None,
        shares: Mapping[str, on_worker.Share],
        rows: Mapping[str, Mapping[str, Future]],
    ) -> dict[str, Future]:
        """The aux columns in each worker's lanes."""
        cluster, extents = self._cluster, [each.extent for each in program.aux]
        if not extents:
            return {worker: [] for worker in shares}
        if aux is not None:
            return {
                worker: cluster.send(
                    worker,
                    tuple(
                        cells[rows_in(share.lanes, each)] for cells, each in zip(aux, extents, strict=True)
                    ),
                )
                for worker, share in shares.items()
            }
        # The limbs of all tiny tables share one column, so every worker gets those tables whole.
        is_pooled = any(each.label == POOL for each in program.aux)
        tiny = {
            name: (tuple(range(Extent(held.record.depth, held.record.n_rows).lanes)), held.table)
            for name, held in task.tables.items()
            if is_pooled and held.record.n_rows <= POOLED_ROWS
        }
        own = {
            worker: cluster.on(
                worker,
                on_worker.witness_of_rows,
                *(task.statement, task.records, layout),
                {**rows[worker], **{name: self._rows_on(worker, *whole) for name, whole in tiny.items()}},
                [*tiny] if share.lanes[0] else [],
            )
            for worker, share in shares.items()
        }
        total = None
        if has_multiplicities(program):
            counts = [cluster.on(worker, on_worker.multiplicities_of, each) for worker, each in own.items()]
            total = self.client.submit(sum, counts)
        return {
            worker: cluster.on(worker, on_worker.completed, own[worker], total, share.lanes, extents)
            for worker, share in shares.items()
        }


def _connected(client: object) -> Any:
    if isinstance(client, distributed.Client):
        return client
    if not isinstance(client, str):
        raise WorkersError(
            f"An object of type {type(client).__name__} is not a Dask client.",
            todo='Pass dask.distributed.Client(...), or an address such as "tcp://scheduler:8786".',
        )
    try:
        return distributed.Client(client, timeout=_CONNECT_S, set_as_default=False)
    except (OSError, ValueError, TypeError) as error:
        raise WorkersError(
            f"The Dask scheduler at {client} cannot be reached.",
            why=str(error),
            todo="Check the address, and that `dask scheduler` runs there.",
        ) from None
