"""The prover of a node that hands jobs on large tables to a Dask cluster."""

from __future__ import annotations

import ssl
import time
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager
from typing import Any, Final, TypeVar

import dask
import distributed
from anyio.from_thread import start_blocking_portal
from tornado.ioloop import IOLoop

from zkp_nb import _core
from zkp_nb.errors import ProvingInterrupted, WorkersError
from zkp_nb.progress import Progress
from zkp_nb.proving import LocalProver, Task
from zkp_nb.proving.distributed import Distributed
from zkp_nb.server.logs import log
from zkp_nb.server.settings import CryptoSection, SettingsError
from zkp_nb.srs import MAX_DEPTH
from zkp_nb.table import Table

T = TypeVar("T")

PATIENCE_S: Final = 60.0
"""How long a job waits for the scheduler and a first worker."""

CONNECT_S: Final = 5.0
"""The timeout of one attempt to connect, during which a job cannot be cancelled."""

LOCK: Final = "zkp-ledger-job"
"""Jobs of all nodes take turns. Each uses all workers, so running two at once would only double their memory."""

_ATTEMPTS: Final = 3
_POLL_S: Final = 0.25


class DaskProver(LocalProver):
    """Commits and proves large tables on the cluster, and does everything else on the node.

    Each job has its own connection. The node therefore starts without the scheduler, and Dask drops a job's rows when
    the job ends, even if the node crashes.

    Raises:
        SettingsError: the certificates cannot be used.
    """

    def __init__(self, settings: CryptoSection, srs: _core.Srs | None = None) -> None:
        super().__init__(srs)
        self._address = settings.dask_scheduler
        self._security = _security(settings)

    def commit(
        self, table: Table, depth: int, seed: bytes, progress: Progress | None = None
    ) -> list[dict[str, bytes]]:
        if depth < MAX_DEPTH:
            return super().commit(table, depth, seed, progress)
        return self._on_cluster(lambda prover: prover.commit(table, depth, seed, progress), progress)

    def prove(self, task: Task, progress: Progress | None = None) -> tuple[bytes, ...]:
        if all(record.depth < MAX_DEPTH for record in task.records.values()):
            return super().prove(task, progress)
        return self._on_cluster(lambda prover: prover.prove(task, progress), progress)

    def _on_cluster(self, work: Callable[[Distributed], T], progress: Progress | None) -> T:
        """Starts the work again if the scheduler is lost. `Distributed` deals with lost workers."""

        def waiting() -> None:
            if progress:  # it raises if the job is cancelled
                progress("waiting for workers", 0, 0)

        for _ in range(_ATTEMPTS):
            with self._connection(waiting) as (client, scheduler_id):
                try:
                    with _turn(client, waiting), closing(Distributed(client, srs=self._srs)) as prover:
                        _refuse_spilling(client)
                        return work(prover)
                except ProvingInterrupted:
                    raise
                except Exception:  # Dask raises many classes when its connection breaks
                    if _identity(client).get("id") == scheduler_id:
                        raise
            log("warning", "the Dask scheduler was lost during a job")
        raise WorkersError(
            f"The Dask scheduler was lost in each of {_ATTEMPTS} attempts.",
            todo="See whether it runs out of memory: the rows pass through it.",
        )

    @contextmanager
    def _connection(self, waiting: Callable[[], None]) -> Iterator[tuple[Any, str]]:
        """Yields a client and the scheduler's id, once the cluster has a worker."""
        deadline = time.monotonic() + PATIENCE_S
        # A client that fails to connect would never stop an event loop of its own.
        with start_blocking_portal() as portal:
            while True:
                waiting()
                try:
                    client = distributed.Client(
                        self._address,
                        loop=portal.call(IOLoop.current),
                        security=self._security,
                        timeout=CONNECT_S,
                        set_as_default=False,
                        direct_to_workers=False,
                    )
                except (OSError, distributed.comm.core.FatalCommClosedError) as error:
                    fault = f"It cannot be reached: {error.__cause__ or error}."
                    time.sleep(_POLL_S)
                else:
                    with closing(client):
                        while (found := _identity(client)) and time.monotonic() < deadline:
                            if found["workers"]:
                                yield client, found["id"]
                                return
                            waiting()
                            time.sleep(_POLL_S)
                    fault = "It has no workers."
                if time.monotonic() >= deadline:
                    raise WorkersError(
                        f"The Dask cluster at {self._address} was not ready within {PATIENCE_S:.0f} s.",
                        why=fault,
                        todo="Check [crypto] dask_scheduler, the certificates, and that scheduler and workers run.",
                    )


def _security(settings: CryptoSection) -> Any:
    if not settings.dask_scheduler.startswith("tls://"):
        return distributed.Security(require_encryption=False)
    security = distributed.Security(
        require_encryption=True,
        tls_min_version=ssl.TLSVersion.TLSv1_3,
        tls_ca_file=str(settings.dask_authority),
        tls_client_cert=str(settings.dask_certificate),
        tls_client_key=str(settings.dask_private_key),
    )
    try:
        security.get_connection_args("client")
    except OSError:
        raise SettingsError(
            "The certificates for the Dask cluster cannot be used.",
            why="They are damaged or unreadable, or the key does not belong to the certificate.",
            todo="Check [crypto] dask_authority, dask_certificate and dask_private_key.",
        ) from None
    return security


def _identity(client: Any) -> dict[str, Any]:
    """The scheduler's id and workers, or nothing if it is gone. `Client.scheduler_info` may answer from a cache."""
    scheduler = client.scheduler
    try:
        return dict(client.sync(scheduler.identity)) if scheduler and client.status == "running" else {}
    except OSError, RuntimeError:
        return {}


@contextmanager
def _turn(client: Any, waiting: Callable[[], None]) -> Iterator[None]:
    """Holds `LOCK`. The scheduler takes it from a node that has crashed, by default after 30 s."""
    lock = distributed.Semaphore(1, LOCK, client.scheduler, client.loop)
    while not lock.acquire(_POLL_S):
        waiting()
    try:
        yield
    finally:
        lock.release()


def _refuse_spilling(client: Any) -> None:
    """With a memory limit, Dask by default writes what a worker holds to its disk."""
    limited = [address for address, each in _identity(client)["workers"].items() if each["memory_limit"]]
    if not limited:
        return
    for address, memory in client.run(dask.config.get, "distributed.worker.memory", workers=limited).items():
        if memory["target"] or memory["spill"]:
            raise WorkersError(
                f"The Dask worker {address} may spill rows to disk.",
                todo="Start every worker with --memory-limit 0.",
            )
