"""The job store in the database of a single node or a cluster, together with the jobs' uploads."""

from __future__ import annotations

import json
from collections import Counter
from collections.abc import Callable, Collection, Mapping
from datetime import UTC, datetime, timedelta
from functools import partial
from io import BufferedReader
from typing import Any, Final

from pydantic import TypeAdapter

from zkp_nb.errors import LedgerError
from zkp_nb.server.jobs.model import (
    MAX_ATTEMPTS,
    OVER,
    UNLIMITED,
    AnyRequest,
    Claimed,
    Job,
    JobEvent,
    JobRequest,
    Part,
    SentSetup,
    State,
)
from zkp_nb.server.jobs.uploads import REQUEST, UploadLost, Uploads
from zkp_nb.server.problems import Problem
from zkp_nb.server.spans import parent
from zkp_nb.storage.sql import Connection, Database, Schema

SCHEMA: Final = Schema(
    label="list of jobs",
    application_id=0x7A6B706A,  # "zkpj"
    version=2,
    script="""
        CREATE TABLE jobs (
            number INTEGER PRIMARY KEY, id TEXT NOT NULL UNIQUE, owner TEXT NOT NULL, task TEXT NOT NULL,
            state TEXT NOT NULL, worker TEXT, attempts INTEGER NOT NULL, cancelled INTEGER NOT NULL,
            done INTEGER NOT NULL, total INTEGER NOT NULL, error TEXT, result TEXT,
            created TEXT NOT NULL, updated TEXT NOT NULL,
            memory INTEGER NOT NULL DEFAULT 0, parent TEXT NOT NULL DEFAULT ''
        );
        CREATE INDEX jobs_by_state ON jobs (state, number);
        CREATE INDEX jobs_by_owner ON jobs (owner, number);
        CREATE TABLE uploads (
            job TEXT NOT NULL, number INTEGER NOT NULL, length INTEGER NOT NULL, sha256 TEXT NOT NULL,
            "offset" INTEGER NOT NULL, PRIMARY KEY (job, number)
        ) WITHOUT ROWID;
        CREATE TABLE events (
            job TEXT NOT NULL, number INTEGER NOT NULL, name TEXT NOT NULL, data TEXT NOT NULL,
            PRIMARY KEY (job, number)
        ) WITHOUT ROWID;
    """,
    error=LedgerError,
    changes=(
        """
        ALTER TABLE jobs ADD COLUMN memory INTEGER NOT NULL DEFAULT 0;
        ALTER TABLE jobs ADD COLUMN parent TEXT NOT NULL DEFAULT ''
        """,
    ),
)
_REQUEST: Final[TypeAdapter[AnyRequest]] = TypeAdapter(JobRequest)
_DEAD: Final = ("internal", f"Its worker died {MAX_ATTEMPTS} times; it is given up.")
_GONE: Final = ("gone", "What was uploaded for the job is lost; submit it again.")
_TIME: Final = "%Y-%m-%dT%H:%M:%SZ"

MAX_SENT_SETUPS: Final = 16
"""The setups of one owner that are kept."""

_IS_SENT_SETUP: Final = "task = 'setup' AND result IS NOT NULL"

_ENDING: Final = "ending"
"""State in the database of a job whose end is decided, while what was uploaded for it is deleted.

Nobody can take it any more, and to its owner it is still running. Whoever finds it later, after a crash, ends it."""


class SqlJobs:
    """Keeps jobs in a database and hands each to one worker. Every method may raise `LedgerError`.

    A worker's name is for one claim alone: who had a job and lost it can then neither end it nor put it back, even
    where the same node has it again.

    No transaction waits for uploads: they may be large, and where they lie in a database themselves, they need a
    connection of their own.

    Args:
        database: its tables.
        uploads: where the data of unfinished jobs lie.
    """

    def __init__(self, database: Database, uploads: Uploads) -> None:
        self._database = database
        self._uploads = uploads
        self._clean()

    def close(self) -> None:
        """Release connections."""
        self._database.close()

    def create(self, job_id: str, owner: str, request: AnyRequest, memory: int = 0) -> Job:
        """Keep a new job; one with this id is left as it is.

        Args:
            job_id, owner, request: the job.
            memory: bytes that it may take.
        """
        with self._database.writing() as connection:
            row = connection.execute("SELECT state FROM jobs WHERE id = ?", (job_id,)).fetchone()
            if row is None:
                now = _text(_now(connection))
                connection.execute(
                    "INSERT INTO jobs"
                    " (number, id, owner, task, state, attempts, cancelled, done, total, created, updated,"
                    " memory, parent)"
                    " SELECT coalesce(max(number), 0) + 1, ?, ?, ?, 'waiting', 0, 0, 0, 0, ?, ?, ?, ? FROM jobs",
                    (job_id, owner, request.task, now, now, memory, parent()),
                )
                connection.executemany(
                    "INSERT INTO uploads VALUES (?, ?, ?, ?, 0)",
                    [(job_id, place, up.length, up.sha256) for place, up in enumerate(request.uploads)],
                )
                _event(connection, job_id, {"state": "waiting"})
        if row is None or row[0] == "waiting":
            # After the job itself: uploads of no job are deleted.
            self._uploads.begin(job_id, request.model_dump_json().encode())
            self._delete_if_over(job_id)  # cancelled meanwhile
        job = self.job(job_id)
        assert job is not None
        return job

    def job(self, job_id: str) -> Job | None:
        """The job, None where there is none."""
        with self._database.reading() as connection:
            row = connection.execute(f"SELECT {_COLUMNS} FROM jobs WHERE id = ?", (job_id,)).fetchone()
            return None if row is None else _job(connection, row)

    def jobs(self, owner: str, limit: int) -> list[Job]:
        """The owner's newest jobs, newest first."""
        with self._database.reading() as connection:
            rows = connection.execute(
                f"SELECT {_COLUMNS} FROM jobs WHERE owner = ? ORDER BY number DESC LIMIT ?", (owner, limit)
            ).fetchall()
            return [_job(connection, row) for row in rows]

    def unfinished(self, owner: str) -> int:
        """How many of the owner's jobs are not over."""
        with self._database.reading() as connection:
            (count,) = connection.execute(
                "SELECT count(*) FROM jobs WHERE owner = ? AND state IN ('waiting', 'queued', 'running')",
                (owner,),
            ).fetchone()
        return int(count)

    def write(self, job_id: str, number: int, offset: int, data: bytes) -> int:
        """Add to an upload; the last piece of the last upload queues the job.

        Returns:
            The upload's new offset.

        Raises:
            Problem: "conflict" where the offset is not the upload's, or the job is not waiting, as when what was
                uploaded before is lost, which ends it.
        """
        with self._database.reading() as connection:
            length, at = _upload(connection, job_id, number)
        end = offset + len(data)
        if offset != at or end > length:
            raise Problem("conflict", f"The upload goes on at byte {at} and ends at {length}.")
        try:
            self._uploads.write(job_id, f"{number}.arrow", offset, data)
        except UploadLost:
            self._lose(job_id)
            with self._database.reading() as connection:
                _upload(connection, job_id, number)  # refuses: the job is over
            raise
        # Only the last piece can queue the job, for which it must be the only writer.
        change = self._database.writing if end == length else self._database.noting
        try:
            with change() as connection:
                _advance(connection, job_id, number, at, end)
        except Problem:
            self._delete_if_over(job_id)  # cancelled while the data came in
            raise
        return end

    def cancel(self, job_id: str) -> Job | None:
        """End the job: at once, or as soon as its worker notices."""
        with self._database.writing() as connection:
            row = connection.execute("SELECT state FROM jobs WHERE id = ?", (job_id,)).fetchone()
            state = None if row is None else row[0]
            if state == "running":
                connection.execute("UPDATE jobs SET cancelled = 1 WHERE id = ?", (job_id,))
            elif state in ("waiting", "queued"):
                _decide(connection, job_id, None)
        if state in ("waiting", "queued", _ENDING):
            self._conclude(job_id)
        return self.job(job_id)

    def events(self, job_id: str, after: int) -> list[JobEvent]:
        """What happened after event number `after`."""
        with self._database.reading() as connection:
            rows = connection.execute(
                "SELECT number, name, data FROM events WHERE job = ? AND number > ? ORDER BY number",
                (job_id, after),
            ).fetchall()
        return [JobEvent(number, name, json.loads(data)) for number, name, data in rows]

    def claim(self, worker: str, free: int = UNLIMITED, most: int = UNLIMITED) -> Claimed | None:
        """The oldest queued job, now in the hands of this worker; None where there is none, or no room for it.

        Where this raises, the worker may have a job all the same, and must `release` it.

        Args:
            worker: its name.
            free: bytes of memory that are free now. A job that needs more is waited for: were younger ones to overtake
                it, its turn might never come.
            most: bytes that this node can ever give to a job. One that needs more is left to other nodes.
        """
        with self._database.reading() as connection:  # asked for all the time, and mostly there is none
            row = connection.execute(_OLDEST, (most,)).fetchone()
            if row is None or row[2] > free:
                return None
        with self._database.writing() as connection:
            row = connection.execute(_OLDEST, (most,)).fetchone()
            if row is None or row[2] > free:
                return None
            job_id, attempts, memory, traced = row
            dead = attempts >= MAX_ATTEMPTS
            if dead:
                _decide(connection, job_id, _DEAD)
            else:
                connection.execute(
                    "UPDATE jobs SET worker = ?, attempts = attempts + 1 WHERE id = ?", (worker, job_id)
                )
                _move(connection, job_id, "running")
        if dead:
            self._conclude(job_id)
            return None
        try:
            with self._uploads.open(job_id, REQUEST) as file:
                request = _REQUEST.validate_json(file.read())
        except UploadLost, ValueError:
            self.finish(job_id, worker, _GONE)
            return None
        return Claimed(job_id, request, partial(self.open_upload, job_id), memory, traced)

    def open_upload(self, job_id: str, number: int) -> BufferedReader:
        """An upload of a job. Opening or reading it raises `UploadLost` if it is gone."""
        return self._uploads.open(job_id, f"{number}.arrow")

    def sent_setups(self) -> list[SentSetup]:
        """The setups whose uploads are kept, newest first."""
        if not (job_ids := self._uploads.jobs()):
            return []
        marks = ",".join("?" * len(job_ids))
        with self._database.reading() as connection:
            rows = connection.execute(
                "SELECT id, owner, sha256, result, updated FROM jobs JOIN uploads ON job = id"
                f" WHERE id IN ({marks}) AND {_IS_SENT_SETUP} ORDER BY jobs.number DESC",
                tuple(job_ids),
            ).fetchall()
        return [
            SentSetup(job_id, owner, sha256, ended=updated, **json.loads(result))
            for job_id, owner, sha256, result, updated in rows
        ]

    def drop_if_lost(self, setup: SentSetup) -> bool:
        """Forgets a setup whose upload a database failover has emptied, and returns whether it did."""
        try:
            with self._uploads.open(setup.job, REQUEST) as request:
                request.read(1)
        except UploadLost:
            self._uploads.delete(setup.job)
            return True
        return False

    def progress(self, job_id: str, worker: str, done: int, total: int) -> bool:
        """Note progress. False where the work is to be given up: cancelled, or another worker's now."""
        mine = "id = ? AND worker = ? AND state = 'running'"
        with self._database.reading() as connection:
            row = connection.execute(
                f"SELECT cancelled, done, total FROM jobs WHERE {mine}", (job_id, worker)
            ).fetchone()
        if row is None or row[0]:
            return False
        if row[1:] != (done, total):
            with self._database.noting() as connection:
                connection.execute(
                    f"UPDATE jobs SET done = ?, total = ? WHERE {mine}", (done, total, job_id, worker)
                )
        return True

    def finish(self, job_id: str, worker: str, result: Mapping[str, Any] | tuple[str, str]) -> State | None:
        """End a job with its result, or with its error (slug, sentence). May be repeated.

        Returns:
            How it ended; None where it is no longer this worker's, and goes on without it.
        """
        with self._database.writing() as connection:
            row = connection.execute(
                "SELECT state, cancelled FROM jobs WHERE id = ? AND worker = ?", (job_id, worker)
            ).fetchone()
            if row is None or row[0] == "queued":
                return None
            if row[0] == "running":  # else this was begun before, and cut off
                _decide(connection, job_id, None if row[1] else result)
        return self._conclude(job_id)

    def release(self, worker: str) -> int:
        """Put what this worker has back into the queue, in good order; how many jobs that were."""
        return self._put_back([worker], died=False)

    def backlog(self) -> tuple[dict[str, int], float]:
        """Number of jobs by state, and the seconds for which the oldest queued one has waited."""
        with self._database.reading() as connection:
            rows = connection.execute("SELECT state, count(*) FROM jobs GROUP BY state").fetchall()
            (since,) = connection.execute("SELECT min(updated) FROM jobs WHERE state = 'queued'").fetchone()
            now = _now(connection)
        counts = Counter[str]()
        for state, count in rows:
            counts["running" if state == _ENDING else state] += count
        waited = 0.0 if since is None else (now - datetime.fromisoformat(since)).total_seconds()
        return counts, max(waited, 0.0)

    def recover(self, lost: Callable[[Collection[str]], Collection[str]]) -> int:
        """Put the jobs of dead workers back into the queue; `MAX_ATTEMPTS` deaths end a job.

        Args:
            lost: is given the names of all that have a job, and says which of them are dead.

        Returns:
            How many jobs there were.
        """
        # First who works, then who is dead: nobody can have come, and taken a job, in between.
        with self._database.reading() as connection:
            rows = connection.execute("SELECT worker FROM jobs WHERE state = 'running'").fetchall()
        dead = lost([worker for (worker,) in rows]) if rows else ()
        return self._put_back(dead, died=True) if dead else 0

    def tidy(self, hours: float) -> None:
        """Cancel jobs that have waited so long for their upload, drop setups as old, and clean up after a crash."""
        with self._database.reading() as connection:
            before = _text(_now(connection) - timedelta(hours=hours))
            late = connection.execute(
                "SELECT id FROM jobs WHERE state = 'waiting' AND updated < ?", (before,)
            ).fetchall()
        for (job_id,) in late:
            self.cancel(job_id)
        per_owner = Counter[str]()
        for setup in self.sent_setups():
            per_owner[setup.owner] += 1
            if setup.ended < before or per_owner[setup.owner] > MAX_SENT_SETUPS:
                self._uploads.delete(setup.job)
        self._clean()

    def _clean(self) -> None:
        """Finish what a crash, or a file that could not be deleted then, has left half done."""
        with self._database.reading() as connection:
            ending = connection.execute("SELECT id FROM jobs WHERE state = ?", (_ENDING,)).fetchall()
        for (job_id,) in ending:
            self._conclude(job_id)
        for job_id in self._uploads.jobs():
            self._delete_if_over(job_id)

    def _put_back(self, workers: Collection[str], died: bool) -> int:
        marks = ",".join("?" * len(workers))
        with self._database.writing() as connection:
            rows = connection.execute(
                f"SELECT id, cancelled FROM jobs WHERE state = 'running' AND worker IN ({marks})",
                tuple(workers),
            ).fetchall()
            for job_id, cancelled in rows:
                if cancelled:
                    _decide(connection, job_id, None)
                    continue
                if not died:
                    connection.execute("UPDATE jobs SET attempts = attempts - 1 WHERE id = ?", (job_id,))
                _move(connection, job_id, "queued")
        for job_id, cancelled in rows:
            if cancelled:
                self._conclude(job_id)
        return len(rows)

    def _conclude(self, job_id: str) -> State:
        """End a job whose end is decided: whoever sees the end finds no table that was uploaded."""
        self._delete_if_over(job_id)
        with self._database.writing() as connection:
            state, error, result = connection.execute(
                "SELECT state, error, length(result) FROM jobs WHERE id = ?", (job_id,)
            ).fetchone()
            ended: State = state
            if state == _ENDING:  # else somebody else was faster
                ended = "failed" if error is not None else "cancelled" if result is None else "succeeded"
                details = {} if error is None else {"detail": json.loads(error)[1]}
                _move(connection, job_id, ended, **details)
        return ended

    def _lose(self, job_id: str) -> None:
        """End a job that waits for the rest of what is lost."""
        with self._database.writing() as connection:
            row = connection.execute(
                "SELECT id FROM jobs WHERE id = ? AND state = 'waiting'", (job_id,)
            ).fetchone()
            if row is not None:
                _decide(connection, job_id, _GONE)
        if row is not None:
            self._conclude(job_id)

    def _delete_if_over(self, job_id: str) -> None:
        with self._database.reading() as connection:
            row = connection.execute(
                f"SELECT state, ({_IS_SENT_SETUP}) FROM jobs WHERE id = ?", (job_id,)
            ).fetchone()
        state, is_kept = row or (_ENDING, False)
        if (state in OVER or state == _ENDING) and not is_kept:
            self._uploads.delete(job_id)


_OLDEST: Final = (
    "SELECT id, attempts, memory, parent FROM jobs WHERE state = 'queued' AND memory <= ?"
    " ORDER BY number LIMIT 1"
)
_COLUMNS: Final = "number, id, owner, task, state, done, total, error, result, created, updated"


def _job(connection: Connection, row: tuple[Any, ...]) -> Job:
    number, job_id, owner, task, state, done, total, error, result, created, updated = row
    if state == _ENDING:
        state, error, result = "running", None, None
    parts = connection.execute(
        'SELECT length, "offset" FROM uploads WHERE job = ? ORDER BY number', (job_id,)
    ).fetchall()
    ahead = 0
    if state == "queued":
        earlier = connection.execute(
            "SELECT owner FROM jobs WHERE state IN ('queued', 'running') AND number < ?", (number,)
        ).fetchall()
        # An owner is "namespace/subject", or a bare subject in the home namespace. Other teams' jobs are not shown.
        ahead = sum(other.rpartition("/")[0] == owner.rpartition("/")[0] for (other,) in earlier)
    failure = None if error is None else tuple(json.loads(error))
    return Job(
        job_id, owner, task, state, done, total, tuple(Part(*part) for part in parts), ahead,
        failure, None if result is None else json.loads(result), created, updated,
    )  # fmt: skip


def _upload(connection: Connection, job_id: str, number: int) -> tuple[int, int]:
    """Length and offset of an upload that takes data."""
    row = connection.execute(
        'SELECT length, "offset", state FROM uploads JOIN jobs ON jobs.id = uploads.job'
        " WHERE job = ? AND uploads.number = ?",
        (job_id, number),
    ).fetchone()
    if row is None:
        raise Problem("not-found", "The job has no such upload.")
    if row[2] != "waiting":
        state = "over" if row[2] == _ENDING else row[2]
        raise Problem("conflict", f"The job is {state}; it takes no more data.")
    return row[0], row[1]


def _advance(connection: Connection, job_id: str, number: int, before: int, after: int) -> None:
    """Note how far an upload is, unless the same bytes came twice and the other request was first."""
    connection.execute(
        'UPDATE uploads SET "offset" = ? WHERE job = ? AND number = ? AND "offset" = ?',
        (after, job_id, number, before),
    )
    length, now = _upload(connection, job_id, number)
    if now != after:
        raise Problem("conflict", f"The upload goes on at byte {now} and ends at {length}.")
    (open_,) = connection.execute(
        'SELECT count(*) FROM uploads WHERE job = ? AND "offset" < length', (job_id,)
    ).fetchone()
    if not open_:
        _move(connection, job_id, "queued")


def _event(connection: Connection, job_id: str, data: Mapping[str, Any]) -> None:
    connection.execute(
        "INSERT INTO events SELECT ?, coalesce(max(number), 0) + 1, 'state', ? FROM events WHERE job = ?",
        (job_id, json.dumps(data), job_id),
    )


def _move(connection: Connection, job_id: str, state: State, **details: Any) -> None:
    now = _text(_now(connection))
    connection.execute("UPDATE jobs SET state = ?, updated = ? WHERE id = ?", (state, now, job_id))
    _event(connection, job_id, {"state": state, **details})


def _decide(connection: Connection, job_id: str, end: Mapping[str, Any] | tuple[str, str] | None) -> None:
    """Keep how a job ends: with its result, its error, or, where there is neither, cancelled."""
    text = None if end is None else json.dumps(end)
    failed = isinstance(end, tuple)
    connection.execute(
        "UPDATE jobs SET state = ?, error = ?, result = ? WHERE id = ?",
        (_ENDING, text if failed else None, None if failed else text, job_id),
    )


def _now(connection: Connection) -> datetime:
    """The time of the database, which is one for all nodes."""
    (now,) = connection.execute("SELECT CURRENT_TIMESTAMP").fetchone()
    moment = datetime.fromisoformat(str(now))
    return moment.replace(tzinfo=UTC) if moment.tzinfo is None else moment.astimezone(UTC)


def _text(moment: datetime) -> str:
    return moment.strftime(_TIME)
