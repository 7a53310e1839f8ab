"""The files of a job and its end: whoever sees the end finds no files."""

from __future__ import annotations

import json
from collections.abc import Callable, Iterator
from contextlib import ExitStack, closing
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Any

import pytest

from tests.server.conftest import Sections
from tests.server.work import commit_request, loans
from zkp_nb.errors import LedgerError
from zkp_nb.server import Settings
from zkp_nb.server.cluster.postgres import PostgresDatabase, open_pool
from zkp_nb.server.jobs import SqlJobs
from zkp_nb.server.jobs.model import MAX_ATTEMPTS, OVER, CommitRequest
from zkp_nb.server.jobs.store import SCHEMA
from zkp_nb.server.jobs.uploads import FolderUploads
from zkp_nb.server.problems import Problem
from zkp_nb.server.storage import open_storage
from zkp_nb.storage.sql import Database, Schema
from zkp_nb.storage.sqlite import Database as SqliteDatabase

JOB = "a" * 36


@pytest.fixture(params=["single", "member"])
def jobs(request: pytest.FixtureRequest, settings: Callable[..., Settings]) -> Iterator[SqlJobs]:
    """Jobs of a single node, and of a cluster's member that has a single connection to the database."""
    if request.param == "member":
        member: Callable[..., Sections] = request.getfixturevalue("member")
        one = {"max_connections": 1, "connection_timeout_seconds": 2}
        with closing(open_storage(Settings(**member("node-0", database=one)))) as storage:
            assert isinstance(storage.jobs, SqlJobs)
            yield storage.jobs
    else:
        with closing(open_storage(settings())) as storage:
            assert isinstance(storage.jobs, SqlJobs)
            yield storage.jobs


def upload(jobs: SqlJobs, cut: int = 0) -> bytes:
    """A job whose data are there but for some bytes, which are returned."""
    request, data = commit_request(loans())
    jobs.create(JOB, "somebody", CommitRequest.model_validate_json(json.dumps(request)))
    jobs.write(JOB, 0, 0, data[: len(data) - cut])
    return data[len(data) - cut :]


def test_a_job_waits_for_memory_and_none_overtakes_it(jobs: SqlJobs) -> None:
    request, data = commit_request(loans())
    for job_id, memory in (("large", 10), ("small", 5)):
        jobs.create(job_id, "somebody", CommitRequest.model_validate_json(json.dumps(request)), memory)
        jobs.write(job_id, 0, 0, data)
    assert jobs.claim("one", free=7, most=20) is None
    left = jobs.claim("a node that is too small for the large one", free=7, most=8)
    assert left is not None
    assert (left.id, left.memory) == ("small", 5)
    first = jobs.claim("one", free=10, most=20)
    assert first is not None
    assert (first.id, first.memory) == ("large", 10)


@pytest.mark.parametrize("kind", ["sqlite", "postgresql"])
def test_tables_of_an_older_version(kind: str, request: pytest.FixtureRequest, tmp_path: Path) -> None:
    """Jobs that an older node took are done by a newer one."""
    since = """,
            memory INTEGER NOT NULL DEFAULT 0, parent TEXT NOT NULL DEFAULT ''"""
    assert since in SCHEMA.script
    older = replace(SCHEMA, version=1, script=SCHEMA.script.replace(since, ""), changes=())
    with ExitStack() as stack:
        if kind == "sqlite":
            open_: Callable[[Schema], Database] = partial(SqliteDatabase, tmp_path / "jobs.sqlite")
        else:
            member: Callable[..., Sections] = request.getfixturevalue("member")
            open_ = partial(PostgresDatabase, stack.enter_context(open_pool(Settings(**member("node-0")))))
        with closing(open_(older)) as database, database.writing() as connection:
            connection.execute(
                "INSERT INTO jobs VALUES (1, ?, 'somebody', 'commit', 'queued', NULL, 0, 0, 0, 0, NULL, NULL, '', '')",
                (JOB,),
            )
        for _ in range(2):
            uploads = FolderUploads(tmp_path / "uploads")
            uploads.begin(JOB, json.dumps(commit_request(loans())[0]).encode())
            with closing(SqlJobs(open_(SCHEMA), uploads)) as jobs:
                claimed = jobs.claim("node/worker")
                assert claimed is not None
                assert (claimed.id, claimed.memory, claimed.parent) == (JOB, 0, "")
                jobs.release("node/worker")


def begun(jobs: SqlJobs) -> None:
    upload(jobs)
    assert jobs.claim("worker")


def given_up(jobs: SqlJobs) -> None:
    upload(jobs)
    for life in range(MAX_ATTEMPTS):
        assert jobs.claim(f"worker/{life}")
        assert jobs.recover(lambda workers: workers) == 1
    assert jobs.claim("worker") is None


def failed(jobs: SqlJobs) -> None:
    begun(jobs)
    jobs.finish(JOB, "worker", ("statement-rejected", "It is false."))


def succeeded(jobs: SqlJobs) -> None:
    begun(jobs)
    jobs.finish(JOB, "worker", {"commitments": []})


def cancelled_before(jobs: SqlJobs) -> None:
    upload(jobs)
    jobs.cancel(JOB)


def cancelled_at_work(jobs: SqlJobs) -> None:
    begun(jobs)
    jobs.cancel(JOB)
    jobs.release("worker")


ENDS = [failed, succeeded, given_up, cancelled_before, cancelled_at_work]


@pytest.mark.parametrize("end", ENDS, ids=lambda end: end.__name__)
def test_the_end_is_seen_once_the_files_are_gone(
    jobs: SqlJobs, monkeypatch: pytest.MonkeyPatch, end: Callable[[SqlJobs], None]
) -> None:
    """What others see while the files are being deleted."""
    seen = []
    delete = jobs._uploads.delete

    def watched(job_id: str) -> None:
        if (job := jobs.job(JOB)) is not None:
            seen.append((job.state, [event.data.get("state") for event in jobs.events(JOB, 0)][-1]))
        delete(job_id)

    monkeypatch.setattr(jobs._uploads, "delete", watched)
    end(jobs)
    assert seen
    assert not [state for state, event in seen if state in OVER or event in OVER]
    assert state_of(jobs) in OVER
    assert jobs._uploads.jobs() == []


def state_of(jobs: SqlJobs) -> str:
    job = jobs.job(JOB)
    assert job is not None
    return job.state


def test_an_end_that_is_cut_off_comes_later(jobs: SqlJobs, monkeypatch: pytest.MonkeyPatch) -> None:
    begun(jobs)
    with monkeypatch.context() as away:
        away.setattr(jobs._uploads, "delete", unavailable)
        with pytest.raises(LedgerError):
            jobs.finish(JOB, "worker", {"commitments": []})
    assert state_of(jobs) == "running"
    assert jobs.recover(lambda workers: workers) == 0  # it is done: nobody is to do it again
    jobs.cancel(JOB)
    assert state_of(jobs) == "succeeded"
    assert jobs.finish(JOB, "worker", {"commitments": []}) == "succeeded"
    assert [event.data["state"] for event in jobs.events(JOB, 0)].count("succeeded") == 1
    assert jobs._uploads.jobs() == []


def unavailable(*_: Any) -> None:
    raise LedgerError("It is away.")


def test_who_lost_a_job_can_neither_end_it_nor_put_it_back(jobs: SqlJobs) -> None:
    upload(jobs)
    assert jobs.claim("node/first")
    assert jobs.recover(lambda workers: workers) == 1
    assert jobs.finish(JOB, "node/first", {"commitments": []}) is None
    assert jobs.claim("node/second")
    assert not jobs.progress(JOB, "node/first", 1, 2)
    assert jobs.release("node/first") == 0
    assert jobs.finish(JOB, "node/first", ("internal", "The prover failed.")) is None
    assert jobs.progress(JOB, "node/second", 1, 2)
    assert jobs.finish(JOB, "node/second", {"commitments": []}) == "succeeded"


def test_orderly_stops_are_not_held_against_a_job(jobs: SqlJobs) -> None:
    upload(jobs)
    for life in range(2 * MAX_ATTEMPTS):
        assert jobs.claim(f"worker/{life}")
        assert jobs.release(f"worker/{life}") == 1


@pytest.mark.parametrize("first", [300, 700])
def test_pieces_that_overlap(jobs: SqlJobs, monkeypatch: pytest.MonkeyPatch, first: int) -> None:
    """A client that gave up waiting sends less, or more, while its first request is still under way."""
    request, data = commit_request(loans())
    jobs.create(JOB, "somebody", CommitRequest.model_validate_json(json.dumps(request)))
    write = jobs._uploads.write

    def overtaken(*args: Any) -> None:
        monkeypatch.undo()
        write(*args)
        assert jobs.write(JOB, 0, 0, data[:first]) == first

    monkeypatch.setattr(jobs._uploads, "write", overtaken)
    with pytest.raises(Problem, match=f"goes on at byte {first}"):
        jobs.write(JOB, 0, 0, data[:500])
    assert jobs.write(JOB, 0, first, data[first:]) == len(data)
    claimed = jobs.claim("worker")
    assert claimed is not None
    with claimed.open(0) as file:
        assert file.read() == data


def test_what_is_lost_ends_the_job(jobs: SqlJobs) -> None:
    rest = upload(jobs, cut=10)
    jobs._uploads.delete(JOB)
    _, data = commit_request(loans())
    with pytest.raises(Problem, match="takes no more data"):
        jobs.write(JOB, 0, len(data) - len(rest), rest)
    job = jobs.job(JOB)
    assert job is not None
    assert job.error is not None
    assert (job.state, job.error[0]) == ("failed", "gone")
    assert jobs._uploads.jobs() == []


def test_a_job_that_waits_too_long_is_cancelled(jobs: SqlJobs) -> None:
    upload(jobs, cut=10)
    jobs.tidy(1)
    assert state_of(jobs) == "waiting"
    jobs.tidy(-1)
    assert state_of(jobs) == "cancelled"
    assert jobs._uploads.jobs() == []


def test_data_that_come_in_while_their_job_is_cancelled_do_not_stay(
    jobs: SqlJobs, monkeypatch: pytest.MonkeyPatch
) -> None:
    rest = upload(jobs, cut=10)
    write = jobs._uploads.write

    def cancelled(*args: Any) -> None:
        jobs.cancel(JOB)
        write(*args)

    monkeypatch.setattr(jobs._uploads, "write", cancelled)
    _, data = commit_request(loans())
    with pytest.raises(Problem, match="cancelled"):
        jobs.write(JOB, 0, len(data) - len(rest), rest[:4])
    assert jobs._uploads.jobs() == []


def test_a_request_repeated_after_the_end_leaves_nothing(jobs: SqlJobs) -> None:
    succeeded(jobs)
    request, _ = commit_request(loans())
    again = jobs.create(JOB, "somebody", CommitRequest.model_validate_json(json.dumps(request)))
    assert again.state == "succeeded"
    assert jobs._uploads.jobs() == []
