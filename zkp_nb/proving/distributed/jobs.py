"""Runs jobs as ordinary Dask tasks, which Dask places, steals, repeats and scales the cluster for.

A job draws its seeds and blinding where it runs and has a single result, so a repetition shares no blinding with the
first run. Its tables and the trusted setup are no dependencies of its task, which would tie it to the workers that have
them: a worker asks for what it lacks.
"""

from __future__ import annotations

import io
import pickle
import secrets
import time
import warnings
from collections.abc import Generator, Sequence
from concurrent.futures import CancelledError
from contextlib import suppress
from importlib.metadata import version
from queue import Empty, SimpleQueue
from typing import Any, Final, Generic, TypeVar

import cloudpickle
import distributed

from zkp_nb import _core
from zkp_nb.errors import TableError, WorkersError, ZkpError
from zkp_nb.progress import stage
from zkp_nb.proving.distributed import sites
from zkp_nb.proving.distributed.cluster import PACKAGE, POLL_S, Cluster, Future, WorkerLost
from zkp_nb.proving.distributed.setup_files import proving_files, send_files
from zkp_nb.proving.distributed.sites import Call, Failure, Sealed
from zkp_nb.proving.distributed.tables import RemoteTable
from zkp_nb.proving.runner import Job, Site
from zkp_nb.table import Table

T = TypeVar("T")

_CHECK_S: Final = 5.0
"""After this long without a message, the client checks that the cluster still has a worker."""

_inboxes: Final[dict[str, SimpleQueue[tuple[str, Sequence[Any]]]]] = {}
"""By the name of the call. Dask has one handler for each client and topic."""


def _deliver(event: tuple[float, dict[str, Any]]) -> None:
    _, message = event
    if inbox := _inboxes.get(message["call"]):
        inbox.put((message["kind"], message["details"]))


class _Pickler(cloudpickle.Pickler):  # type: ignore[misc]
    """Leaves the tables out of a job, and collects them by number."""

    def __init__(self, file: io.BytesIO, tables: dict[int, Table]) -> None:
        super().__init__(file)
        self._tables = tables

    def persistent_id(self, value: object) -> int | None:
        if not isinstance(value, Table):
            return None
        self._tables[id(value)] = value
        return id(value)


class Batch(Generic[T]):
    """The jobs of one call.

    Args:
        here: runs a job whose files a worker cannot read.
    """

    def __init__(
        self, cluster: Cluster, srs: _core.Srs, name: str, jobs: Sequence[Job[T]], here: Site
    ) -> None:
        self._cluster, self._srs, self._jobs, self._here = cluster, srs, jobs, here
        self._call = Call(secrets.token_hex(16), name, version(PACKAGE), srs.verification_key)
        self._inbox = SimpleQueue[tuple[str, Sequence[Any]]]()
        self._tables: dict[int, Table] = {}
        self._holders: set[str] = set()
        self._shares_done = [0.0] * len(jobs)
        self._heard = time.monotonic()

    def results(self) -> Generator[tuple[int, T]]:
        """The index and result of each job as it finishes. Closing the generator stops the others.

        Raises:
            WorkersError: there is no worker, or a job kills those that run it.
        """
        client, name = self._cluster.client, self._call.name
        with suppress(WorkerLost):
            self._cluster.workers(self._here.progress)
        # The largest first, so that the workers finish together.
        order = sorted(range(len(self._jobs)), key=lambda index: -self._jobs[index].rows)
        sealed = [self._sealed(self._jobs[index]) for index in order]
        keys = [(f"zkp-{self._call.stage.replace(' ', '-')}-{name}", place) for place in range(len(order))]
        _inboxes[name], pending = self._inbox, dict[int, Future]()
        try:
            client.subscribe_topic(sites.TOPIC, _deliver)
            pending.update(
                zip(order, client.map(sites.run_job, order, sealed, key=keys, call=self._call), strict=True)
            )
            for future in pending.values():
                future.add_done_callback(lambda _: self._inbox.put(("done", ())))
            while pending:
                self._report()
                self._serve()
                for index in [index for index, future in pending.items() if future.done()]:
                    with suppress(TimeoutError):  # It was lost with its worker, and Dask runs it again.
                        outcome = _fetched(pending[index])
                        pending.pop(index).release()
                        yield index, self._result(index, outcome)
                if pending and time.monotonic() - self._heard > _CHECK_S:
                    self._cluster.wait_unless_busy(self._here.progress)
                    self._heard = time.monotonic()
            self._report()
        finally:
            del _inboxes[name]
            for future in pending.values():
                future.release()
            with suppress(WorkersError):
                self._cluster.broadcast(self._holders, sites.forget, name)

    def _sealed(self, job: Job[T]) -> Sealed:
        _Pickler(file := io.BytesIO(), self._tables).dump(job)
        return Sealed(file.getvalue())

    def _report(self) -> None:
        if self._here.progress:
            sizes = [job.rows + 1 for job in self._jobs]
            done = sum(int(share * size) for share, size in zip(self._shares_done, sizes, strict=True))
            self._here.progress(self._call.stage, done, sum(sizes))

    def _serve(self) -> None:
        """Waits a moment for messages of the jobs, and answers them."""
        with suppress(Empty):
            message = self._inbox.get(timeout=POLL_S)
            self._heard = time.monotonic()
            while True:
                kind, details = message
                if kind == "progress":
                    index, share = details
                    self._shares_done[index] = max(self._shares_done[index], share)
                elif kind != "done":
                    with suppress(WorkerLost):  # Dask repeats the job, which then asks again.
                        self._answer(kind, *details)
                message = self._inbox.get_nowait()

    def _answer(self, kind: str, worker: str, request: str, *details: Any) -> None:
        value = None
        if kind == "table":
            table = self._tables[details[0]]
            value = Sealed(cloudpickle.dumps(table.fetched() if isinstance(table, RemoteTable) else table))
            self._holders.add(worker)
        else:
            folder, depth, lanes = details
            progress = stage(self._here.progress, "set-up")
            send_files(
                self._cluster, worker, folder, proving_files(self._srs, depth, lanes, progress), progress
            )
        self._cluster.call(worker, sites.reply, request, value)

    def _result(self, index: int, outcome: T | Failure) -> T:
        self._shares_done[index] = 1.0
        if not isinstance(outcome, Failure):
            return outcome
        if not isinstance(outcome.error, ZkpError):
            raise outcome.error from RuntimeError(f"On a Dask worker:\n{outcome.trace}")
        if not isinstance(outcome.error, TableError):
            raise outcome.error
        # The files may be on this machine only. If they are at fault, this raises too.
        result = self._jobs[index](self._here)
        warnings.warn(
            f"A Dask worker cannot read a partition, so this process reads it, which is slow. {outcome.error.what} "
            "Put the table where every worker can read it at the same address, such as in object storage.",
            stacklevel=1,
        )
        return result


def _fetched(future: Future) -> Any:
    try:
        return pickle.loads(future.result(POLL_S).pickled)
    except distributed.KilledWorker:
        raise WorkersError(
            "Several Dask workers died while they worked on one partition.",
            why="They may have run out of memory. The partitions that were finished are kept.",
            todo="Raise their memory limit, or commit the table under a new name with a smaller memory budget.",
        ) from None
    except CancelledError:
        raise WorkersError(
            "The Dask cluster was restarted, or the connection to its scheduler was lost.",
            why="The partitions that were finished are kept.",
            todo="Run it again to continue.",
        ) from None
