"""Workers: threads of the node that take jobs and prove, with whatever `Prover` they are given."""

from __future__ import annotations

import base64
import secrets
import threading
import time
from collections.abc import Callable, Mapping, Sequence
from contextlib import AbstractContextManager, nullcontext
from dataclasses import dataclass
from functools import partial
from io import BufferedReader
from typing import TYPE_CHECKING, Any, Final, TypeVar

from zkp_nb.errors import (
    LedgerError,
    ProvingInterrupted,
    SetupError,
    StatementError,
    TableError,
    WorkersError,
    ZkpError,
)
from zkp_nb.server.jobs.memory import setup_of
from zkp_nb.server.jobs.model import (
    UNLIMITED,
    Claimed,
    CommitRequest,
    OpenRequest,
    ProveRequest,
    SetupRequest,
    Upload,
    node_of_worker,
)
from zkp_nb.server.jobs.store import SqlJobs
from zkp_nb.server.jobs.uploads import Digested, UploadDamaged, UploadLost
from zkp_nb.server.logs import describe, log
from zkp_nb.server.problems import of_error
from zkp_nb.server.spans import note, span
from zkp_nb.srs import srs_id_of
from zkp_nb.verification.own_setups import remember_servers_setup

if TYPE_CHECKING:
    from zkp_nb._core import Srs
    from zkp_nb.formats.records import DatasetRecord
    from zkp_nb.progress import Progress
    from zkp_nb.proving.protocol import CommittedTable, Prover
    from zkp_nb.server.cluster.setups import ClusterSetups
    from zkp_nb.server.jobs.sent_setups import SentSetups
    from zkp_nb.server.tracing import Tracing
    from zkp_nb.table import Table

T = TypeVar("T")

_NOTE_SECONDS: Final = 0.25
"""Between two looks at the jobs in hand: how far they are, and whether they were cancelled."""

_IDLE_SECONDS: Final = 0.5
_TIDY_SECONDS: Final = 60.0


@dataclass(eq=False)
class _Hand:
    """What one worker has in hand.

    Attributes:
        worker: its name, for this job alone.
        job: id of the job, where it has one.
        steps: done and total.
        memory: bytes that the job may take, but for the setup.
        given_up: set where the job is to go no further: it was cancelled, or is another worker's now.
    """

    worker: str
    job: str | None = None
    steps: tuple[int, int] = (0, 0)
    memory: int = 0
    given_up: bool = False


class Workers:
    """Runs jobs until it is stopped; a job that is cut off goes back into the queue.

    Proving never waits for the storage, which may be away for minutes: one thread notes how far the jobs are.

    Args:
        jobs: where jobs come from.
        prover: makes the prover when the first job needs it.
        name: of this node among those that share the jobs; what it left running when it died is its own again.
        count: jobs to run at once.
        upload_hours: how long a job may wait for its data.
        willing: whether to take jobs. A node that is stopping, or that the others count as gone, would lose them again.
        memory: bytes for all jobs that run at once; a job waits until there is room for it.
        tracing: begins a trace for each job, where the node traces.
        ended: told the task, state and seconds of each job that ends here.
        uses_dask: whether the prover hands large tables to a Dask cluster, which saves memory here.
        setups: those of the node's cluster, whose provers take the place of `prover`.
        sent: the setups that clients send, unless the node has only `prover`.
    """

    def __init__(
        self,
        jobs: SqlJobs,
        prover: Callable[[], Prover],
        name: str,
        count: int,
        upload_hours: float,
        willing: Callable[[], bool] = lambda: True,
        memory: int = UNLIMITED,
        tracing: Tracing | None = None,
        ended: Callable[[str, str, float], None] = lambda *_: None,
        uses_dask: bool = False,
        setups: ClusterSetups | None = None,
        sent: SentSetups | None = None,
    ) -> None:
        self.setups = setups
        self._sent = sent
        self._jobs = jobs
        self._make = prover
        self._prover: Prover | None = None
        self._setup_id: str | None = None
        self._making = threading.Lock()
        self._name = name
        self._hours = upload_hours
        self._willing = willing
        self._tracing = tracing
        self._ended = ended
        self.memory = memory
        self.uses_dask = uses_dask
        self._choosing = threading.Lock()
        self._setup = 0
        self._stopping = threading.Event()
        self._work = threading.Event()
        self._hands: list[_Hand] = []
        self._threads = [
            threading.Thread(target=self._run, name=f"zkp-worker-{place}", daemon=True)
            for place in range(count)
        ]
        self._threads.append(threading.Thread(target=self._watch, name="zkp-jobs", daemon=True))

    def start(self) -> None:
        """Take back what an earlier life of this node left running, and begin."""
        self._jobs.recover(lambda workers: [each for each in workers if node_of_worker(each) == self._name])
        if self.setups is not None:
            self.setups.start()
        for thread in self._threads:
            thread.start()

    def notify(self) -> None:
        """There may be a job now."""
        self._work.set()

    def stop(self, seconds: float = 10.0) -> None:
        """Cut off what runs, within about a second, and put it back into the queue."""
        self._stopping.set()
        self._work.set()
        deadline = time.monotonic() + seconds
        for thread in self._threads:
            if thread.is_alive():
                thread.join(max(0.0, deadline - time.monotonic()))
        for hand in list(self._hands):  # of threads that did not notice in time
            if self._insist(partial(self._jobs.release, hand.worker)) is None:
                break  # the storage is away: whoever comes next finds them
        if self.setups is not None:
            self.setups.stop()

    def verification_key(self) -> bytes:
        """The key of the setup under which tables are committed."""
        if self.setups is not None:
            return self.setups.current().key
        key = self.prover().verification_key()
        self._setup_id = srs_id_of(key)
        return key

    def setup_id(self) -> str | None:
        """The id of that setup; None if this node would first have to make or load it."""
        if self.setups is not None:
            return self.setups.current_id()
        return self._setup_id

    def check_setup(self, records: Sequence[DatasetRecord]) -> str:
        """Returns the id of the records' setup. Raises `SetupError` unless this node can prove under it."""
        srs_id, *others = {record.srs_id for record in records}
        if others:
            raise SetupError(
                "The tables were committed under different setups.", todo="Commit them again on this server."
            )
        if not self.rows_under(srs_id):
            raise SetupError(
                "The tables were committed under another setup than that of this server.",
                why=f"Theirs is {srs_id[:16]}, and the server's is {srs_id_of(self.verification_key())[:16]}.",
                todo="Connect again and commit them on this server, or prove where their setup is installed.",
            )
        return srs_id

    def rows_under(self, srs_id: str) -> int:
        """The most rows of a table that this node can prove about under a setup; 0 if it lacks that setup."""
        sent = self._sent.find(srs_id) if self._sent else None
        return max(self.own_rows(srs_id), sent.rows if sent else 0)

    def own_setup(self, srs_id: str) -> Srs | None:
        """One of the server's own setups, with its first points loaded; None for any other."""
        from zkp_nb.proving import LocalProver

        prover = self.prover(srs_id) if self.own_rows(srs_id) else None
        return prover.srs() if isinstance(prover, LocalProver) else None

    def own_rows(self, srs_id: str) -> int:
        """As `rows_under`, without the setups that clients have sent."""
        from zkp_nb.proving.setup_size import capacity_of

        if self.setups is not None:
            return self.setups.rows_under(srs_id)
        key = self.verification_key()
        return capacity_of(key) if srs_id_of(key) == srs_id else 0

    def _prover_for(self, srs_id: str | None, claimed: Claimed, hand: _Hand) -> Prover:
        if srs_id is None:
            return self.prover()
        own_rows = self.own_rows(srs_id)
        if self._sent and (sent := self._sent.find(srs_id)) and sent.rows > own_rows:
            hand.memory = claimed.memory  # It shares its setup with no other job.
            return self._sent.prover(sent, self._reporter(hand))
        if not own_rows:
            raise UploadLost  # The setup was there when the job was submitted.
        return self.prover(srs_id)

    def prover(self, srs_id: str | None = None) -> Prover:
        """The prover for one of the server's own setups; by default for that under which tables are committed."""
        if self.setups is not None:
            return self.setups.prover(srs_id or self.setups.current().srs_id)
        with self._making:
            if self._prover is None:
                self._prover = self._make()
            return self._prover

    @property
    def memory_taken(self) -> int:
        """Bytes that the jobs of now may take, and those of the largest setup that was needed so far."""
        return self._setup + sum(each.memory for each in list(self._hands))

    def _run(self) -> None:
        while not self._stopping.is_set():
            if not (self._willing() and self._take()):
                self._work.wait(_IDLE_SECONDS)
                self._work.clear()

    def _take(self) -> bool:
        """Do one job; False where there is none."""
        hand = _Hand(f"{self._name}/{secrets.token_hex(8)}")
        self._hands.append(hand)
        try:
            claimed = self._claim(hand)
            if claimed is not None:
                with self._traced(claimed):
                    self._do(claimed, hand)
            return claimed is not None
        except Exception as error:  # noqa: BLE001  # a worker must go on, whatever it was
            log("error", "worker failed", **describe(error))
            # It may have a job without knowing, where only the answer was lost.
            self._insist(partial(self._jobs.release, hand.worker))
            return False
        finally:
            self._hands.remove(hand)

    def _claim(self, hand: _Hand) -> Claimed | None:
        with self._choosing:  # or two workers would count on the same memory
            alone = not any(each.job for each in list(self._hands))
            free = self.memory - (0 if alone else self.memory_taken)
            claimed = self._jobs.claim(hand.worker, free, self.memory)
            if claimed is not None:
                setup = setup_of(claimed.request, self.uses_dask)
                self._setup = max(self._setup, setup)
                hand.job, hand.memory = claimed.id, max(0, claimed.memory - setup)
        return claimed

    def _traced(self, claimed: Claimed) -> AbstractContextManager[None]:
        if self._tracing is None:
            return nullcontext()
        about = {"zkp.job.id": claimed.id, "zkp.job.task": claimed.request.task}
        return self._tracing.job(claimed.parent, about)

    def _watch(self) -> None:
        tidied = time.monotonic()
        while not self._stopping.wait(_NOTE_SECONDS):
            try:
                for hand in list(self._hands):
                    if hand.job is not None and not hand.given_up:
                        hand.given_up = not self._jobs.progress(hand.job, hand.worker, *hand.steps)
                if time.monotonic() - tidied > _TIDY_SECONDS:
                    tidied = time.monotonic()
                    self._jobs.tidy(self._hours)
                    if self._sent is not None:
                        self._sent.tidy()
            except Exception as error:  # noqa: BLE001  # mostly the storage is away: the work goes on
                log("error", "progress cannot be noted", **describe(error))

    def _do(self, claimed: Claimed, hand: _Hand) -> None:
        started = time.perf_counter()
        outcome: dict[str, Any] | tuple[str, str]
        try:
            outcome = self._result(claimed, hand)
        except ProvingInterrupted:
            if self._stopping.is_set():
                self._insist(partial(self._jobs.release, hand.worker))
                return
            outcome = ("conflict", "The job was cancelled.")
        except UploadLost as error:
            outcome = ("gone", str(error))
        except UploadDamaged as error:
            outcome = ("checksum-mismatch", str(error))
        except LedgerError as error:  # the storage is away; a job that always ends like this is given up
            log("error", "what was uploaded cannot be read", job=claimed.id, **describe(error))
            self._insist(partial(self._jobs.recover, lambda _: [hand.worker]))
            return
        except (
            WorkersError
        ) as error:  # its message is for the operator: it has addresses, and nothing of the job
            log("error", "the Dask cluster failed", job=claimed.id, reason=str(error))
            outcome = (
                "unavailable",
                "The server's Dask cluster could not do the job. Try again, or tell its operator.",
            )
        except (TableError, StatementError, SetupError) as error:
            problem = of_error(error)
            outcome = (problem.slug, problem.detail)
        except Exception as error:  # noqa: BLE001  # a job must end, whatever it was
            log("error", "job failed", job=claimed.id, **describe(error))
            outcome = ("internal", "The prover failed.")
        # The work is done: its end is written down however long the storage is away.
        state = self._insist(partial(self._jobs.finish, claimed.id, hand.worker, outcome))
        note({"zkp.job.state": state or ""}, failed=state == "failed")
        if state:
            self._ended(claimed.request.task, state, time.perf_counter() - started)
        log("info", "job ended" if state else "job is another worker's now",
            job=claimed.id, state=state or "", seconds=round(time.perf_counter() - started, 2))  # fmt: skip

    def _insist(self, write: Callable[[], T]) -> T | None:
        """Write something down as soon as the storage answers, or give up when the node stops.

        What is not written then is found by the next life of this node, or by the others.
        """
        while True:
            try:
                return write()
            except ZkpError as error:
                log("error", "a job's state cannot be written yet", **describe(error))
                if self._stopping.wait(_IDLE_SECONDS):
                    return None

    def _result(self, claimed: Claimed, hand: _Hand) -> dict[str, Any]:
        request = claimed.request
        report = self._reporter(hand)
        if isinstance(request, SetupRequest):
            if self._sent is None:
                raise SetupError("This server proves only under its own setup.", todo="Prove locally.")
            return self._sent.receive(claimed, report)
        if isinstance(request, CommitRequest):
            return self._commit(self._prover_for(request.srs_id, claimed, hand), request, claimed, report)
        if isinstance(request, OpenRequest):
            prover = self._prover_for(request.record.srs_id, claimed, hand)
            return {"opening": prover.open(_held(request.record, claimed, 0), report).hex()}
        return self._prove(
            self._prover_for(request.records[0].srs_id, claimed, hand), request, claimed, report
        )

    def _commit(
        self, prover: Prover, request: CommitRequest, claimed: Claimed, report: Progress
    ) -> dict[str, Any]:
        table = _table(claimed, 0, request.n_rows, [each.model_dump() for each in request.columns])
        seed = bytes.fromhex(request.uploads[0].seed.get_secret_value())
        points = prover.commit(table, request.depth, seed, report)
        commitments = [{part: point.hex() for part, point in column.items()} for column in points]
        srs_id = srs_id_of(prover.verification_key())
        if request.srs_id is None:
            remember_servers_setup(srs_id)  # It may be the development setup of whoever runs the server.
        return {"commitments": commitments, "srs_id": srs_id}

    def _prove(
        self, prover: Prover, request: ProveRequest, claimed: Claimed, report: Progress
    ) -> dict[str, Any]:
        from zkp_nb.circuits.statement import parse
        from zkp_nb.proving.protocol import Task

        tables = {record.id: _held(record, claimed, number) for number, record in enumerate(request.records)}
        statement = parse(dict(request.statement))
        proofs = prover.prove(Task(statement, request.context, tables), report)
        return {"proofs": [base64.b64encode(proof).decode() for proof in proofs]}

    def _reporter(self, hand: _Hand) -> Progress:
        def report(stage: str, done: int, total: int) -> None:
            if self._stopping.is_set():
                raise ProvingInterrupted("The node is stopping.")
            if hand.given_up:
                raise ProvingInterrupted("The job was cancelled.")
            hand.steps = (done, total)

        return report


def _held(record: DatasetRecord, claimed: Claimed, number: int) -> CommittedTable:
    """A table that was uploaded, with its record and what opens it."""
    from zkp_nb.proving.protocol import CommittedTable

    columns = [{"name": c.name, "type": c.type, "nullable": c.nullable} for c in record.columns]
    upload = claimed.request.uploads[number]
    assert isinstance(upload, Upload)
    seed = bytes.fromhex(upload.seed.get_secret_value())
    return CommittedTable(record, _table(claimed, number, record.n_rows, columns), seed)


def _table(claimed: Claimed, number: int, n_rows: int, columns: Sequence[Mapping[str, Any]]) -> Table:
    """A table that was uploaded, if it is what was announced."""
    from zkp_nb.proving.wire import read_table

    with span("upload read"), claimed.open(number) as file:
        digested = Digested(file, claimed.request.uploads[number].sha256)
        try:
            length = claimed.request.uploads[number].length
            table = read_table(BufferedReader(digested), n_rows, columns, length)
        except TableError:
            digested.check()  # damaged on its way: the sender is not to blame
            raise
        digested.check()
    return table
