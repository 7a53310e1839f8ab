"""Running tasks on chosen Dask workers: waiting for them, progress, cancellation and lost workers."""

from __future__ import annotations

import secrets
import time
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from concurrent.futures import CancelledError
from contextlib import contextmanager, suppress
from importlib.metadata import PackageNotFoundError, version
from typing import Any, Final, TypeAlias

import distributed

from zkp_nb.errors import WorkersError
from zkp_nb.progress import Progress
from zkp_nb.proving.distributed import worker as on_worker
from zkp_nb.util.waiting import wait_for

Future: TypeAlias = Any

POLL_S: Final = 0.25
"""Time between two checks for progress and lost workers."""

WAIT_FOR_WORKERS_S: Final = 60.0
"""How long a cluster may be without workers, and a worker may be paused."""

_STARTING_FACTOR: Final = 15
"""That much longer it may wait for workers that it has requested, since machines take minutes to start."""

PACKAGE: Final = "zkp-nb"


class WorkerLost(Exception):
    """A worker or its results are gone. The work starts again on the workers that are left."""


class Cluster:
    """A Dask client, used to run each task on one particular worker."""

    def __init__(self, client: Any) -> None:
        self.client = client
        self._checked: set[str] = set()

    def workers(self, progress: Progress | None = None) -> dict[str, int]:
        """The number of threads of each worker, by address. Waits if there is none.

        Raises:
            WorkersError: none appears, or one has another version of this package.
        """
        threads = self._some_threads(progress)
        self._check_versions(threads.keys() - self._checked)
        return dict(sorted(threads.items()))

    def on(self, worker: str, function: Callable[..., object], *arguments: object) -> Future:
        """Starts a task on that worker. Dask never shares its result with another call."""
        return self.client.submit(function, *arguments, workers=[worker], pure=False)

    def call(self, worker: str, function: Callable[..., Any], *arguments: object) -> Any:
        """Calls a quick function on a worker, even if tasks occupy all its threads.

        Raises:
            WorkerLost: it has left.
            WorkersError: the function cannot use the worker's disk.
        """
        try:
            if not self.client.nthreads([worker]):  # The scheduler would try to connect for half a minute.
                raise WorkerLost
            return self.client.run(function, *arguments, workers=[worker])[worker]
        except (OSError, CancelledError) as error:
            time.sleep(POLL_S)  # The scheduler may not have noticed yet.
            if worker not in self._known():
                raise WorkerLost from error
            raise WorkersError(
                f"The Dask worker {worker} cannot be given what it needs.",
                why=str(error),
                todo="See that the scheduler reaches it, and that its ZKP_NB_CACHE can be written and has room.",
            ) from None

    def wait_unless_busy(self, progress: Progress | None) -> None:
        """Waits until a worker takes tasks, unless one is still running a task. Raises as `workers`."""
        if not any(
            each["metrics"].get("task_counts", {}).get("executing") for each in self._known().values()
        ):
            self._some_threads(progress)

    def send(self, worker: str, value: object) -> Future:
        """Puts a value into that worker's memory."""
        try:
            (future,) = self.client.scatter([value], workers=[worker], hash=False, timeout=POLL_S)
        except OSError as error:  # timeouts and closed connections
            raise WorkerLost from error
        return future

    def map(
        self, function: Callable[..., Any], futures: Sequence[Future], *arguments: object
    ) -> list[Future]:
        """Starts a function of each future, wherever Dask runs it."""
        return [
            *self.client.map(function, futures, *([each] * len(futures) for each in arguments), pure=False)
        ]

    def each(self, function: Callable[..., Any], futures: Sequence[Future], *arguments: object) -> list[Any]:
        """The results of `map`; raises as `gather`."""
        return self.gather(self.map(function, futures, *arguments))

    def gather(self, futures: Sequence[Future]) -> list[Any]:
        """Waits for tasks that any worker may run, and that Dask repeats if one is lost.

        Raises:
            WorkersError: no worker is left, or the tasks kill them.
        """
        try:
            while not self._finished(futures):
                self._some_threads()
            return [each.result(WAIT_FOR_WORKERS_S) for each in futures]
        except CancelledError, TimeoutError, distributed.KilledWorker:
            raise WorkersError(
                "The Dask cluster has lost partitions of the frame.",
                why="Its workers were restarted, or ran out of memory.",
                todo="Commit the frame again, with smaller partitions if they are large.",
            ) from None

    def results(self, futures: Mapping[str, Future], waiting: Callable[[], None] | None = None) -> list[Any]:
        """Waits for one task on each of some workers.

        Args:
            waiting: called a few times a second meanwhile.

        Raises:
            WorkerLost: one of the workers has left, is retiring, or stays paused for lack of memory. Dask itself would
                wait for it forever.
        """
        running = time.monotonic()
        try:
            while not self._finished([*futures.values()]):
                known = self._known()
                states = {known[each]["status"] if each in known else "gone" for each in futures}
                running = time.monotonic() if states == {"running"} else running
                if states - {"running", "paused"} or time.monotonic() - running > WAIT_FOR_WORKERS_S:
                    raise WorkerLost
                if waiting:
                    waiting()
            # A result that is lost before it is fetched must not be waited for either.
            return [each.result(WAIT_FOR_WORKERS_S) for each in futures.values()]
        except (CancelledError, TimeoutError, distributed.KilledWorker, on_worker.StateLost) as error:
            raise WorkerLost from error

    @contextmanager
    def job(
        self, workers: Collection[str], report: Callable[[int, int], None] | None
    ) -> Iterator[tuple[str, Callable[[], None] | None]]:
        """Yields a name under which workers register long work, and a function that reports its progress.

        The workers are told when the block ends, because Dask cannot stop a running task and frees results late.
        """
        name, shown = secrets.token_hex(16), 0

        def look() -> None:
            nonlocal shown
            found = self.broadcast(workers, on_worker.progress_of, name)
            shown = max(shown, int(1000 * sum(found.values()) / len(workers)))
            assert report is not None
            report(shown, 1000)

        try:
            yield name, look if report else None
        finally:
            with suppress(WorkersError):
                self.broadcast(workers, on_worker.end, name)
        if report:
            report(1000, 1000)

    def broadcast(self, workers: Collection[str], function: Callable[..., Any], name: str) -> dict[str, Any]:
        """Calls a quick function on those of some workers that are left."""
        alive = workers and [*self._known().keys() & workers]
        return self.client.run(function, name, workers=alive, on_error="ignore") if alive else {}

    def _finished(self, futures: Sequence[Future]) -> bool:
        """Waits a moment. `distributed.wait` would need a default client."""
        return wait_for(lambda: all(future.done() for future in futures), POLL_S, pause=POLL_S / 50)

    def _some_threads(self, progress: Progress | None = None) -> dict[str, int]:
        started, demand = time.monotonic(), None
        while not (threads := self._threads()):
            # An adaptive cluster starts workers only for tasks that wait.
            if demand is None or demand.done():
                demand = self.client.submit(int, pure=False)
            is_starting = len(getattr(self.client.cluster, "requested", ())) > len(self._known())
            limit = WAIT_FOR_WORKERS_S * (_STARTING_FACTOR if is_starting else 1)
            if time.monotonic() - started > limit:
                raise WorkersError(
                    f"The Dask cluster has had no worker that takes tasks for {limit:.0f} s.",
                    todo="Start one with `dask worker SCHEDULER`, or raise the memory limit of paused ones.",
                )
            if progress:
                progress("waiting for workers", 0, 0)
            time.sleep(POLL_S)
        return threads

    def _threads(self) -> dict[str, int]:
        return {name: each["nthreads"] for name, each in self._known().items() if each["status"] == "running"}

    def _known(self) -> dict[str, dict[str, Any]]:
        """The scheduler's view of all workers. `Client.scheduler_info` lists only a few."""
        try:
            if self.client.status == "running" and self.client.scheduler:
                return dict(self.client.sync(self.client.scheduler.identity)["workers"])
        except OSError:
            pass
        raise WorkersError(
            "The connection to the Dask scheduler is closed.",
            todo="See that the scheduler runs, and connect again with a new client.",
        )

    def _check_versions(self, workers: Collection[str]) -> None:
        for worker in workers:
            try:
                (theirs,) = self.results({worker: self.on(worker, version, PACKAGE)})
            except PackageNotFoundError:
                theirs = "not installed"
            if theirs != version(PACKAGE):
                raise wrong_version(worker, theirs, version(PACKAGE))
            self._checked.add(worker)


def wrong_version(worker: str, theirs: str, ours: str) -> WorkersError:
    """The error for a worker that has another version of this package than the client."""
    return WorkersError(
        f"On the Dask worker {worker}, {PACKAGE} is {theirs}.",
        todo=f"Install {PACKAGE}[distributed]=={ours} on every worker.",
    )
