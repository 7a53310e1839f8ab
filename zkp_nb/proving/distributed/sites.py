"""What runs on a Dask worker for a job: a local prover, and requests to the client for what the worker lacks."""

from __future__ import annotations

import io
import pickle
import secrets
import traceback
from collections.abc import Callable
from contextlib import closing, suppress
from dataclasses import dataclass, field
from functools import lru_cache
from importlib.metadata import version
from pathlib import Path
from queue import Empty, SimpleQueue
from threading import Lock
from typing import Any, Final, NamedTuple

import cloudpickle
import distributed

from zkp_nb import _core
from zkp_nb.errors import SetupError
from zkp_nb.formats.records import TypeProof
from zkp_nb.progress import Progress
from zkp_nb.proving.distributed.cluster import PACKAGE, POLL_S, wrong_version
from zkp_nb.proving.distributed.setup_files import folder_for
from zkp_nb.proving.local import LocalProver
from zkp_nb.proving.protocol import Task
from zkp_nb.proving.runner import Site
from zkp_nb.srs import MIN_DEPTH, current_srs
from zkp_nb.table import Table

TOPIC: Final = "zkp-nb"
"""Of the Dask events by which jobs report progress and make requests. These have no secrets."""

_REPORT_STEP: Final = 0.02
"""The least progress that is reported, so that the number of events does not grow with the rows."""


@dataclass(frozen=True)
class Sealed:
    """A pickled value. Dask logs the arguments of tasks, and this one may have seeds or rows."""

    pickled: bytes = field(repr=False)


class Call(NamedTuple):
    """What the jobs of one call have in common.

    Attributes:
        name: a random one.
        version: of the client's package.
    """

    name: str
    stage: str
    version: str
    verification_key: bytes


class Failure(NamedTuple):
    """What a job raised. It is returned, since Dask would log it."""

    error: Exception
    trace: str


@dataclass
class _Shared:
    """What a worker keeps from one job of a call for the next."""

    call: str
    tables: dict[int, Table] = field(default_factory=dict, repr=False)
    type_proofs: list[TypeProof] = field(default_factory=list)


# By address, since workers may share a process.
_turns: Final[dict[str, Lock]] = {}
_shared: Final[dict[str, _Shared]] = {}

_replies: Final[dict[str, SimpleQueue[Sealed | None]]] = {}


class _Cancelled(Exception):
    """The client has released the task, or is gone."""


class _Link:
    """A running job's connection to the client."""

    def __init__(self, call: Call, index: int) -> None:
        self.worker = distributed.get_worker()
        self._call, self._index, self._reported = call, index, 0.0
        self.is_cancelled = False
        self._task = self.worker.state.tasks[self.worker.get_current_task()]

    def check(self) -> None:
        """Dask cannot stop a running task, and only marks it."""
        self.is_cancelled |= self._task.state == "cancelled" or self.worker.status.name == "closed"
        if self.is_cancelled:
            raise _Cancelled

    def progress(self, stage: str, done: int, total: int) -> None:
        """The job's progress callback."""
        self.check()
        if stage == self._call.stage and total and done / total >= self._reported + _REPORT_STEP:
            self._reported = done / total
            self._send("progress", self._index, self._reported)

    def ask(self, kind: str, *details: object) -> Sealed | None:
        """Waits for the client's `reply`."""
        request = secrets.token_hex(8)
        _replies[request] = SimpleQueue()
        try:
            self._send(kind, self.worker.address, request, *details)
            while True:
                self.check()
                with suppress(Empty):
                    return _replies[request].get(timeout=POLL_S)
        finally:
            del _replies[request]

    def _send(self, kind: str, *details: object) -> None:
        self.worker.log_event(TOPIC, {"call": self._call.name, "kind": kind, "details": details})


class _Prover(LocalProver):
    """Proves with the client's trusted setup."""

    def __init__(self, key: bytes, link: _Link) -> None:
        super().__init__(alone=link.worker.state.nthreads == 1)
        self._key, self._link = key, link

    def verification_key(self) -> bytes:
        return self._key

    def srs(
        self, depth: int = MIN_DEPTH, lanes: int = 1, progress: Callable[[int, int], None] | None = None
    ) -> _core.Srs:
        folder = folder_for(self._key)
        self._srs = _opened(folder, self._key)
        with suppress(SetupError):
            return current_srs(depth, lanes, progress, self._srs)
        self._link.ask("setup", str(folder), depth, lanes)
        return current_srs(depth, lanes, progress, self._srs)

    def prove(self, task: Task, progress: Progress | None = None) -> tuple[bytes, ...]:
        for program in task.statement.programs(task.records):
            self.srs(program.depth, _core.lanes_in_use(program.to_json()))
        return super().prove(task, progress)


@lru_cache(maxsize=1)
def _opened(folder: Path, _key: bytes) -> _core.Srs:
    """Cached, because it keeps the points. A development setup of this machine generates those that it lacks."""
    return _core.Srs.dev(folder.parent) if (folder / "trapdoor").exists() else _core.Srs.installed(folder)


class _Unpickler(pickle.Unpickler):
    """Fetches the tables of a job, once for all jobs of the call."""

    def __init__(self, job: Sealed, link: _Link, tables: dict[int, Table]) -> None:
        super().__init__(io.BytesIO(job.pickled))
        self._link, self._tables = link, tables

    def persistent_load(self, number: Any) -> Table:
        if number not in self._tables:
            table = self._link.ask("table", number)
            assert table is not None
            self._tables[number] = pickle.loads(table.pickled)
        return self._tables[number]


def run_job(index: int, job: Sealed, call: Call) -> Sealed:
    """The job's result, or its `Failure`.

    A worker runs one job at a time, with all its threads: a partition is sized to fill the memory budget.
    """
    link = _Link(call, index)
    address, turn = link.worker.address, _turns.setdefault(link.worker.address, Lock())
    try:
        if version(PACKAGE) != call.version:
            raise wrong_version(address, version(PACKAGE), call.version)
        with turn, closing(_Prover(call.verification_key, link)) as prover:
            link.check()
            if (shared := _shared.get(address)) is None or shared.call != call.name:
                shared = _shared[address] = _Shared(call.name)
            result = _Unpickler(job, link, shared.tables).load()(
                Site(prover, link.progress, shared.type_proofs)
            )
    except Exception as error:  # noqa: BLE001 - the client raises it
        if link.is_cancelled:  # Dask drops the task, or runs it anew if it wants the result after all.
            raise distributed.Reschedule from None
        result = Failure(error, "".join(traceback.format_tb(error.__traceback__)))
    return Sealed(cloudpickle.dumps(result))


def reply(request: str, value: Sealed | None) -> None:
    """Answers a job's request, unless it was cancelled meanwhile."""
    _replies.get(request, SimpleQueue()).put(value)


def forget(call: str, dask_worker: Any) -> None:
    """Frees the tables of a call that has ended."""
    if (shared := _shared.get(dask_worker.address)) and shared.call == call:
        shared.tables.clear()
