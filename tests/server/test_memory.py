"""Memory of jobs: what is told beforehand is a bound, and a node begins no more than it has room for."""

from __future__ import annotations

import io
import json
import os
import subprocess
import sys
from collections.abc import Callable
from contextlib import closing
from functools import partial
from pathlib import Path
from typing import Any

import numpy as np
import pandas as pd
import pyarrow as pa
import pytest

import zkp_nb as zkp
from tests.server.conftest import client_of
from tests.server.dask_cluster import Dask
from tests.server.jobs_helpers import UPLOAD, until
from tests.server.ledger_api_helpers import problem
from tests.server.work import Gate, commit_request, loans, task_of
from zkp_nb.errors import TableError
from zkp_nb.proving import LocalProver
from zkp_nb.proving.upload import Source
from zkp_nb.proving.wire import read_table, table_chunks
from zkp_nb.server import Settings, SettingsError, create_app
from zkp_nb.server.jobs.memory import memory_of, setup_of
from zkp_nb.server.jobs.model import CommitRequest, ProveRequest
from zkp_nb.server.settings import NODE_MEMORY
from zkp_nb.srs import table_depth
from zkp_nb.table import Table, from_frame

pytestmark = pytest.mark.slow("server")

ROWS = 200_000


def keys(columns: int = 1) -> Table:
    """A table whose first column has no value twice."""
    draw = np.random.default_rng(7)
    return from_frame(pd.DataFrame({f"c{n}": draw.permutation(ROWS) for n in range(columns)}))


@pytest.mark.skipif(sys.platform != "linux", reason="only Linux tells the peak of a process")
@pytest.mark.parametrize(
    ("table", "claim", "uses_dask"),
    [
        (loans, zkp.unique("age"), False),
        (keys, zkp.unique("c0"), False),
        (partial(keys, 20), zkp.between("c3", 0, ROWS), False),
        (partial(keys, 20), zkp.between("c3", 0, ROWS), True),
    ],
    ids=["small", "dear", "wide", "wide-on-dask"],
)
def test_no_job_takes_more_than_was_told(
    table: Callable[[], Table], claim: Any, uses_dask: bool, tmp_path: Path
) -> None:
    task = task_of(LocalProver(), claim, "log", table())
    held = list(task.tables.values())
    request = ProveRequest.model_validate_json(
        json.dumps(
            {
                "task": "prove",
                "context": task.context,
                "statement": task.statement.document(),
                "records": [each.record.model_dump(mode="json") for each in held],
                "uploads": [Source.of_table(each.table, each.seed).announcement() for each in held],
            }
        )
    )
    (tmp_path / "request.json").write_text(request.model_dump_json())
    for number, each in enumerate(held):
        (tmp_path / f"{number}.arrow").write_bytes(b"".join(table_chunks(each.table)))
    root = Path(__file__).parents[2]
    command = [sys.executable, str(Path(__file__).with_name("peak.py")), str(tmp_path)]
    with closing(Dask()) as dask:
        if uses_dask:
            dask.start()
            command.append(dask.setting["dask_scheduler"])
        ran = subprocess.run(
            command,
            env=os.environ | {"PYTHONPATH": os.pathsep.join([str(root), os.environ.get("PYTHONPATH", "")])},
            capture_output=True,
        )
    assert ran.returncode == 0, ran.stderr.decode()
    told, taken = memory_of(request, uses_dask), int(ran.stdout)
    assert taken <= told
    assert told <= 4 * taken + 2**26  # a bound that is far too high would keep jobs waiting for nothing


def test_no_stream_grows_while_it_is_read() -> None:
    """A compressed one would take more memory than was told."""
    table = from_frame(pd.DataFrame({"zeros": np.zeros(ROWS, np.int64)}))
    stream = b"".join(table_chunks(table))
    with pa.ipc.open_stream(stream) as reader:
        sink = io.BytesIO()
        with pa.ipc.new_stream(
            sink, reader.schema, options=pa.ipc.IpcWriteOptions(compression="zstd")
        ) as writer:
            for batch in reader:
                writer.write_batch(batch)
    small = sink.getvalue()
    assert len(small) < len(stream) / 100
    arrived = read_table(io.BufferedReader(io.BytesIO(stream)), ROWS, table.schema_json(), len(stream))
    assert arrived.n_rows == ROWS
    with pytest.raises(TableError, match="damaged"):
        read_table(io.BufferedReader(io.BytesIO(small)), ROWS, table.schema_json(), len(small))


def room_for(settings: Callable[..., Settings], megabytes: int) -> Settings:
    """Settings of a node that has so much memory for jobs."""
    return settings(
        performance={"max_memory_usage_mb": NODE_MEMORY + megabytes, "proof_cache_size_mb": 0},
        crypto={"max_proving_threads": 3},
    )


@pytest.mark.anyio
async def test_jobs_wait_until_there_is_room(settings: Callable[..., Settings], gate: Gate) -> None:
    """Each may take some 64 MB: two have room, three have not."""
    app = create_app(room_for(settings, 150), prover=gate.prover)
    request, data = commit_request(loans())
    async with client_of(app) as client:
        paths = []
        for _ in range(3):
            paths.append((await client.post("/api/v1/jobs", json=request)).headers["location"])
            await client.patch(
                f"{paths[-1]}/uploads/0", content=data, headers=UPLOAD | {"Upload-Offset": "0"}
            )
        for path in paths[:2]:
            await until(client, path, "running")
        assert app.state.node.workers._take() is False  # a worker that is free, and asks
        assert (await client.get(paths[2])).json()["state"] == "queued"
        gate.opened.set()
        for path in paths:
            assert (await until(client, path, "succeeded", "failed"))["state"] == "succeeded"
    # The set-up stays.
    assert app.state.node.workers.memory_taken == setup_of(
        CommitRequest.model_validate_json(json.dumps(request))
    )


@pytest.mark.anyio
async def test_a_job_that_never_has_room_is_refused_at_once(settings: Callable[..., Settings]) -> None:
    request, _ = commit_request(loans())
    large = request | {"n_rows": 10_000_000, "depth": table_depth(10_000_000)}
    async with client_of(create_app(room_for(settings, 150))) as client:
        answer = await client.post("/api/v1/jobs", json=large)
        said = problem(answer, "too-large", 413)["detail"]
        needed = memory_of(CommitRequest.model_validate_json(json.dumps(large))) / 2**20
        assert said == f"The job may need {needed:,.0f} MB of memory; this server has 150 MB for jobs."
        assert (await client.get("/api/v1/jobs")).json()["jobs"] == []


def test_settings_that_leave_no_memory_for_jobs() -> None:
    with pytest.raises(SettingsError, match="max_memory_usage_mb leaves nothing for jobs"):
        Settings(performance={"max_memory_usage_mb": 800}).check()
