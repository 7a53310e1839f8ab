"""Work for provers on a server: tables, requests, tasks; and a prover that begins when a test lets it."""

from __future__ import annotations

import base64
import hashlib
import secrets
import threading
from pathlib import Path
from typing import Any

import pandas as pd
from fastapi import FastAPI

from tests.server.gate import Gated
from zkp_nb.ledger import ColumnRecord, DatasetRecord, ProofEntry
from zkp_nb.proving import CommittedTable, Task
from zkp_nb.proving.bound_table import BoundTable
from zkp_nb.proving.wire import table_chunks
from zkp_nb.server.jobs import SqlJobs
from zkp_nb.srs import srs_id_of, table_depth
from zkp_nb.table import Table, from_frame
from zkp_nb.verification.verdict import verify_entry

SEED = "5e" * 32


def loans(n_rows: int = 50) -> Table:
    return from_frame(pd.DataFrame({"age": range(n_rows), "town": ["Ulm", "Bonn"] * (n_rows // 2)}))


def commit_request(table: Table, **upload: Any) -> tuple[dict[str, Any], bytes]:
    """A request to commit the table, and its stream."""
    data = b"".join(table_chunks(table))
    announced = {"length": len(data), "sha256": hashlib.sha256(data).hexdigest(), "seed": SEED} | upload
    return {
        "task": "commit", "n_rows": table.n_rows, "depth": table_depth(table.n_rows), "columns": table.schema_json(),
        "uploads": [announced],
    }, data  # fmt: skip


def record_of(prover: Any, table: Table, name: str, seed: bytes) -> DatasetRecord:
    """The record of a table as a project would make it, committed by this prover."""
    depth = table_depth(table.n_rows)
    points = prover.commit(table, depth, seed)
    columns = tuple(
        ColumnRecord(
            name=column.name, type=column.type.to_json(), nullable=column.nullable,
            commitments={part: point.hex() for part, point in each.items()},
        )
        for column, each in zip(table.columns, points, strict=True)
    )  # fmt: skip
    return DatasetRecord(
        name=name, n_rows=table.n_rows, depth=depth, srs_id=srs_id_of(prover.verification_key()), columns=columns,
        created="2026-11-23T20:00:00Z",
    )  # fmt: skip


def task_of(prover: Any, claim: Any, context: str, table: Table | None = None, name: str = "loans") -> Task:
    """A claim about a table, `loans` where none is given, ready to prove."""
    table, seed = table or loans(), secrets.token_bytes(32)
    record = record_of(prover, table, name, seed)
    statement = claim.state(BoundTable(record.id, record, table, parents=(), resolve=lambda _: None))
    return Task(statement, context, {record.id: CommittedTable(record, table, seed)})


def verified(prover: Any, task: Task, progress: Any = None) -> bool:
    """Proves a task and verifies its proofs, which raises if they are wrong."""
    entry = ProofEntry(
        statement=task.statement.document(), layouts=task.statement.layouts(task.records), prover="test",
        proofs=tuple(base64.b64encode(proof).decode() for proof in prover.prove(task, progress)),
    )  # fmt: skip
    verify_entry(entry, task.records, prover.verification_key(), task.context)
    return bool(entry.proofs)


def left_behind(folder: Path) -> list[str]:
    """Files of uploads that are still there."""
    return [path.name for path in (folder / "uploads").rglob("*") if path.is_file() and path.name[0] != "."]


def jobs_with_uploads(app: FastAPI) -> list[str]:
    """Jobs of a running node, or of its cluster, for which something that was uploaded is still there."""
    jobs = app.state.node.jobs
    assert isinstance(jobs, SqlJobs)
    return jobs._uploads.jobs()


class Gate:
    """A gate that a test opens."""

    def __init__(self) -> None:
        self.opened = threading.Event()

    def prover(self) -> Gated:
        return Gated(self.opened.is_set)
