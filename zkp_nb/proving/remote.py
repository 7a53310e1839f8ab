"""The remote prover: the rows are sent to a server, and its proofs are verified locally before use.

Interrupted uploads and event streams are resumed, and a job that nobody waits for any more is cancelled.
Commitments computed by the server are not checked: commit locally if the server must not be trusted.
"""

from __future__ import annotations

import base64
import binascii
import copy
import ssl
import time
import uuid
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Annotated, Any, Final

from pydantic import FailFast, TypeAdapter, ValidationError
from pydantic_core import from_json
from tenacity import retry, retry_if_exception_type, stop_after_attempt

from zkp_nb.errors import (
    LedgerError,
    ProvingInterrupted,
    SetupError,
    StatementError,
    StatementFalse,
    ZkpError,
)
from zkp_nb.formats.parsing import check_weight
from zkp_nb.formats.receipt import VERSION
from zkp_nb.formats.records import ProofEntry, canonical_json
from zkp_nb.ledger.http import Http, newest_format_in, nonsense, safe_urls
from zkp_nb.progress import Progress, stage
from zkp_nb.proving.ceremony import write_installed_bases
from zkp_nb.proving.protocol import CommittedTable, Task
from zkp_nb.proving.setup_size import key_grids
from zkp_nb.proving.upload import Source, send_upload
from zkp_nb.srs import SetupOverride, known_key, most_rows, other_setup, override, srs_id_of
from zkp_nb.table import Table
from zkp_nb.verification.openings import opened_table
from zkp_nb.verification.own_setups import remember_servers_setup
from zkp_nb.verification.verifiers import check_table


class _UploadLost(LedgerError):
    """The server no longer has the tables of a job, or has them damaged."""


_PAUSE: Final = 0.2
_PATIENCE_TO_CANCEL: Final = 3.0
_PATIENCE_AT_WORK: Final = 5
"""The factor on `patience` while the server has a job, whose proof may have taken hours."""

_announced: Final = set[str]()
"""The servers of which `announce` has told."""

_AWAY: Final = "waiting for the server"
_OVER: Final = ("succeeded", "failed", "cancelled")
_ERRORS: Final[Mapping[str, type[ZkpError]]] = {
    "statement-false": StatementFalse,
    "statement-rejected": StatementError,
    "setup-rejected": SetupError,
    "gone": _UploadLost,
    "checksum-mismatch": _UploadLost,
}


@dataclass(frozen=True)
class RemoteJob:
    """A job of this caller's on the server.

    Attributes:
        id, task: names; the task is "commit", "prove", "open" or "setup".
        state: "waiting" (for data), "queued", "running", "succeeded", "failed" or "cancelled".
        done, total: steps of the work.
        ahead: queued jobs that were submitted earlier.
    """

    id: str
    task: str
    state: str
    done: int
    total: int
    ahead: int

    @property
    def is_over(self) -> bool:
        """Whether the job has ended, with any outcome."""
        return self.state in _OVER


_JOBS: Final = TypeAdapter[list[RemoteJob]](Annotated[list[RemoteJob], FailFast()])


class RemoteProver:
    """A `Prover` that works on a server.

    While it works, `progress` is told of the stages "upload", "waiting on the server" (with the number of jobs
    ahead), "commit", "prove" or "open", and "waiting for the server" while it cannot be reached.

    In the steps of an agreement it works under the agreement's setup, which it sends to a server that lacks it.

    Args:
        url: of the server, "https://ledger.example.org".
        token: a JWT or an API key with the role prover.
        tell: called once before the first upload, with a notice that the server will see the rows.
        tls: trusted certificates; by default the system's.
        patience: seconds to keep retrying while the server is unreachable; five times as long once it has a job.

    Raises:
        LedgerError: the address is not safe to send a token and rows to.
    """

    def __init__(
        self,
        url: str,
        token: str | None = None,
        *,
        tell: Callable[[str], object] = print,
        tls: ssl.SSLContext | None = None,
        patience: float = 60.0,
    ) -> None:
        self.url, *fallbacks = safe_urls(url)
        self._http = Http(self.url, token, tls, patience, fallbacks)
        self._patience = _PATIENCE_AT_WORK * patience
        self._tell: Callable[[str], object] | None = tell
        self._agreed = override()
        self._key = known_key(self._agreed.srs_id) if self._agreed else None
        self._newest_format = VERSION  # Until the server says otherwise, here or as the project's ledger.

    def __repr__(self) -> str:
        return f"RemoteProver({self.url!r})"

    def close(self) -> None:
        """End the connections."""
        self._http.close()

    def under(self, setup: SetupOverride) -> RemoteProver:
        """The same connection for another installed setup, which the server gets as it gets an agreement's."""
        other = copy.copy(self)
        other._agreed, other._key = setup, known_key(setup.srs_id)
        other._tell = lambda _: self._warn()
        return other

    def verification_key(self) -> bytes:
        """The encoded verification key of the agreement's trusted setup, or else of the server's."""
        if self._key is None:
            shown = self._http.json("/api/v1/prover")
            key = _decoded(shown.get("verification_key"))
            if srs_id_of(key) != shown.get("srs_id"):
                raise nonsense()
            self._newest_format, self._key = newest_format_in(shown), key
        return self._key

    def commit(
        self, table: Table, depth: int, seed: bytes, progress: Progress | None = None
    ) -> list[dict[str, bytes]]:
        """Commits every part of every column, on the server; see `Prover`."""
        request = {
            "task": "commit",
            "n_rows": table.n_rows,
            "depth": depth,
            "columns": table.schema_json(),
        }
        result, srs_id = self._run(request, [(table, seed)], progress), srs_id_of(self.verification_key())
        # The setup may change while a job waits.
        if (used := str(result.get("srs_id"))) != srs_id:
            raise other_setup(srs_id, used)
        shown = result.get("commitments")
        wanted = [{part.label for part in column.parts} for column in table.columns]
        if not isinstance(shown, list) or [set(each) for each in shown] != wanted:
            raise nonsense()
        self._remember_setup()
        return [{part: _point(text) for part, text in each.items()} for each in shown]

    def _remember_setup(self) -> None:
        """A server that has the user's rows is trusted anyway. An agreement's setup is not the server's."""
        if self._agreed is None:
            remember_servers_setup(srs_id_of(self.verification_key()))

    def prove(self, task: Task, progress: Progress | None = None) -> tuple[bytes, ...]:
        """One proof for each program of the statement, each verified here; see `Prover`.

        Raises:
            ProofRejected: the server's proof does not verify.
        """
        tables = [(held.table, held.seed) for held in task.tables.values()]
        request = {
            "task": "prove",
            "context": task.context,
            "statement": task.statement.document(),
            "records": [held.record.model_dump(mode="json") for held in task.tables.values()],
        }
        shown = self._run(request, tables, progress).get("proofs")
        if not isinstance(shown, list):
            raise nonsense()
        self._believe(task, shown)
        self._remember_setup()
        return tuple(map(_decoded, shown))

    def open(self, held: CommittedTable, progress: Progress | None = None) -> bytes:
        """Opens the commitments of a table, checked here; see `Prover`.

        Raises:
            ProofRejected: the server's opening does not verify.
        """
        request = {"task": "open", "record": held.record.model_dump(mode="json")}
        shown = self._run(request, [(held.table, held.seed)], progress).get("opening")
        try:
            opening = bytes.fromhex(str(shown))
        except ValueError:
            raise nonsense() from None
        check_table(self.verification_key(), opened_table(held.table, held.record, held.seed), opening)
        return opening

    def jobs(self) -> list[RemoteJob]:
        """The caller's newest jobs on the server, newest first; those of other kernels among them."""
        shown = self._http.json("/api/v1/jobs").get("jobs")
        try:
            return _JOBS.validate_python(shown)
        except ValidationError:
            raise nonsense() from None

    def cancel(self, job_id: str | None = None) -> int:
        """Cancel a job, or all of the caller's that are not over; the server deletes what it was sent.

        A cell, or another kernel, that waits for the job gets a `ProvingInterrupted`.

        Args:
            job_id: of one of `jobs()`; None for all.

        Returns:
            How many were cancelled.
        """
        wanted = [job for job in self.jobs() if not job.is_over and job_id in (None, job.id)]
        for job in wanted:
            self._http.answer(f"/api/v1/jobs/{job.id}/cancel", method="POST")
        return len(wanted)

    def _believe(self, task: Task, proofs: Sequence[Any]) -> None:
        from zkp_nb.verification.entries import verify_without_type_proofs

        document = task.statement.document()
        texts = tuple(base64.b64encode(_decoded(each)).decode() for each in proofs)
        if not texts:
            raise nonsense()
        layouts = task.statement.layouts(task.records)
        entry = ProofEntry(statement=document, proofs=texts, layouts=layouts, prover="remote")
        verify_without_type_proofs(entry, task.records, self.verification_key(), task.context)

    @retry(retry=retry_if_exception_type(_UploadLost), stop=stop_after_attempt(3), reraise=True)
    def _run(
        self, request: dict[str, Any], tables: Sequence[tuple[Table, bytes]], progress: Progress | None
    ) -> Mapping[str, Any]:
        """Runs a job about some tables.

        Where the server has lost what was uploaded, as a cluster may when its database fails over, it is sent again.
        """
        report = progress or (lambda *_: None)
        if self._agreed and self._provide_setup(self._agreed, report) and request["task"] == "commit":
            request["srs_id"] = self._agreed.srs_id
        self._warn()
        return self._submit(request, [Source.of_table(table, seed) for table, seed in tables], report)

    def _provide_setup(self, agreed: SetupOverride, report: Progress) -> bool:
        """Sends the agreement's bases unless the server has them. False for a server that knows only its own setup."""
        _, depths = key_grids(self.verification_key())
        rows = most_rows(agreed.lanes, depths)
        path = f"/api/v1/prover/setups/{agreed.srs_id}"
        shown = self._http.json(path, missing=True, waiting=lambda: report(_AWAY, 0, 0))
        if not shown:
            if self._http.json("/api/v1/prover").get("srs_id") == agreed.srs_id:
                return False
            raise SetupError(
                "The server lacks the agreement's trusted setup, and is too old to receive it.",
                todo="Ask its operator to upgrade zkp-nb, or prove here with ZKP_NB_PROVER=local.",
            )
        if not isinstance(held_rows := shown.get("rows"), int):
            raise nonsense()
        if held_rows < rows:
            with TemporaryDirectory() as scratch:
                bases = Path(scratch, "bases")
                write_installed_bases(bases, agreed.srs_id, rows, stage(report, "set-up"))
                self._submit({"task": "setup"}, [Source.of_file(bases)], report)
        return True

    def _submit(
        self, request: dict[str, Any], sources: Sequence[Source], report: Progress
    ) -> Mapping[str, Any]:
        """Submits, uploads and waits. Any interruption, including an exception from `report`, cancels the job."""
        request["uploads"] = [source.announcement() for source in sources]
        job = self._http.json(
            "/api/v1/jobs",
            method="POST",
            content=canonical_json(request),
            headers={
                "Content-Type": "application/json",
                "Idempotency-Key": uuid.uuid4().hex,
                "Zkp-Setup-Id": srs_id_of(self.verification_key()),
            },
            waiting=lambda: report(_AWAY, 0, 0),
        )
        path = f"/api/v1/jobs/{job.get('id')}"
        try:
            self._upload(path, sources, request["uploads"], report)
            return self._wait(path, str(request["task"]), report)
        except BaseException as error:
            self._abandon(path)
            if isinstance(error, KeyboardInterrupt):
                raise ProvingInterrupted(
                    "Proving was stopped; the server deletes what it was sent."
                ) from None
            raise

    def _warn(self) -> None:
        tell, self._tell = self._tell, None
        if tell is not None and not (tell is print and self.url in _announced):
            tell(_upload_notice(self.url))

    def _upload(
        self, path: str, sources: Sequence[Source], announced: Sequence[Mapping[str, Any]], report: Progress
    ) -> None:
        lengths = [int(each["length"]) for each in announced]
        before = 0

        def sent(offset: int) -> None:
            report("upload", before + offset, sum(lengths))

        for number, (source, length) in enumerate(zip(sources, lengths, strict=True)):
            send_upload(
                self._http,
                f"{path}/uploads/{number}",
                source,
                length,
                sent,
                waiting=lambda: report(_AWAY, 0, 0),
                check=lambda: self._result(path, report),
            )
            before += length

    def _wait(self, path: str, task: str, report: Progress) -> Mapping[str, Any]:
        last = 0
        while True:
            for event in self._http.events(f"{path}/events", last):
                last = int(event.id) if event.id.isdigit() else last
                _tell_of(event.event, event.data, task, report)
            # The stream also ends if the server or the network fails, so ask whether the job has finished.
            result = self._result(path, report)
            if result is not None:
                return result
            report(_AWAY, 0, 0)
            time.sleep(_PAUSE)

    def _result(self, path: str, report: Progress) -> Mapping[str, Any] | None:
        """The job's result, or None if it is not finished; raises its error if it failed."""
        job = self._http.json(path, patience=self._patience, waiting=lambda: report(_AWAY, 0, 0))
        if job.get("state") not in _OVER:
            return None
        result = job.get("result")
        if job["state"] != "succeeded" or not isinstance(result, dict):
            raise _failure(job)
        return result

    def _abandon(self, path: str) -> None:
        """Cancels a job that nobody waits for. An unreachable server deletes it when the upload deadline passes."""
        with suppress(ZkpError):
            self._http.answer(f"{path}/cancel", method="POST", patience=_PATIENCE_TO_CANCEL)


def announce(addresses: str, prover: object) -> None:
    """Gives the notice of uploads to a server ahead of time, through its prover if there is one yet."""
    url = safe_urls(addresses)[0]
    if isinstance(prover, RemoteProver):
        prover._warn()
    elif url not in _announced:
        print(_upload_notice(url))
    _announced.add(url)


def _upload_notice(url: str) -> str:
    return (
        f"The tables are sent to {url}, which sees their rows while it works on them and then"
        " deletes them. Verifiers see no rows."
    )


def _tell_of(name: str, data: str, task: str, report: Progress) -> None:
    """Passes an event of the job to the progress callback."""
    if name == "queue":
        (ahead,) = _numbers(data, "ahead")
        others = "" if ahead == 0 else f", {ahead} job{'s' if ahead > 1 else ''} ahead"
        report(f"waiting on the server{others}", 0, 0)
    elif name == "progress":
        done, total = _numbers(data, "done", "total")
        report(task, done, total)


def _numbers(text: str, *names: str) -> tuple[int, ...]:
    """Numbers of an event."""
    try:
        document = from_json(check_weight(text.encode()))
    except ValueError:
        document = None
    found = [document.get(name) for name in names] if isinstance(document, dict) else []
    numbers = tuple(each for each in found if type(each) is int)
    if len(numbers) != len(names):
        raise nonsense()
    return numbers


def _failure(job: Mapping[str, Any]) -> ZkpError:
    if job.get("state") == "cancelled":
        return ProvingInterrupted("The job was cancelled on the server; its step is not logged.")
    error = job.get("error")
    fields = error if isinstance(error, dict) else {}
    slug = str(fields.get("type", "")).rpartition("/")[2]
    said = str(fields.get("detail", ""))[:500]
    return _ERRORS.get(slug, LedgerError)(said or "The server could not prove it.")


def _decoded(text: object) -> bytes:
    try:
        return base64.b64decode(text if isinstance(text, str) else "!", validate=True)
    except binascii.Error:
        raise nonsense() from None


def _point(text: object) -> bytes:
    try:
        point = bytes.fromhex(text if isinstance(text, str) else "")
    except ValueError:
        point = b""
    if len(point) != 32:
        raise nonsense()
    return point
