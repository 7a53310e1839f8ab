"""Writes the stored data of format version 4 with a build of commit 68f67a4, and that of later versions:

    python -m tests.compatibility.generate_v4 tests/compatibility/v4

All keys and seeds in it were made for this purpose and protect nothing.
"""

from __future__ import annotations

import json
import os
import sys
import tempfile
from contextlib import closing
from pathlib import Path
from typing import Any

import httpx
import pyarrow as pa
import pyarrow.parquet as pq

from tests.compatibility import fixtures
from tests.server.conftest import bearer, token
from zkp_nb.proving import claims as zkp
from zkp_nb.proving.project import Project
from zkp_nb.table.streams import Stream


def main(target: Path) -> None:
    if target.exists():
        sys.exit(f"{target} exists. Released fixtures are never regenerated.")
    with tempfile.TemporaryDirectory() as work:
        stored = Path(work, "stored")
        os.environ.pop("ZKP_NB_SETUP", None)
        os.environ |= {
            "ZKP_NB_CACHE": str(fixtures.unpack_setup(Path(work))),
            "ZKP_NB_DATA": str(stored / "data"),
        }
        expected = {
            "project": write_project(stored),
            "partitioned": write_partitioned(stored),
            "server": write_server(stored),
        }
        (stored / "expected.json").write_text(json.dumps(expected, indent=1))
        target.mkdir()
        fixtures.write_archive(stored, target / "stored.tar.xz")


def described(project: Project, **more: Any) -> dict[str, Any]:
    """What a project must still hold when it is opened."""
    return more | {
        "ledger_key": project.ledger.key,
        "entries": [logged.entry.model_dump(mode="json") for logged in project.ledger.entries()],
        "statuses": [line.status for line in reversed(project.log())],
        "verdicts": [project.receipt(index).verify().status for index in range(project.ledger.size)],
    }


def prove_speeds(project: Project) -> dict[str, str]:
    """A plan that reads packed strings and computes floats. Returns the ids of its input and output."""
    trips = project.commit(fixtures.trips(), "trips", widths={"city": 20})
    step = project.prove(fixtures.speeds(), [zkp.query(fixtures.SPEEDS)], name="speeds", parents=[trips])
    statement = step.file.entry.statement
    assert statement["kind"] == "plan"
    assert statement["parameters"]["floats"]
    return {"trips": trips.id, "speeds": statement["outputs"][0]}


def write_project(stored: Path) -> dict[str, Any]:
    """A project with a plan step and a fact about floats, and an opening with its receipt."""
    with closing(Project(stored / "project")) as project:
        ids = prove_speeds(project)
        project.prove(fixtures.trips(), [zkp.mean("hours")])
        project.dataset(fixtures.trips()).receipt.save(stored / "trips.zkp")
        project.opening(fixtures.trips()).save(stored / "trips.opening")
        return described(project, **ids)


def write_partitioned(stored: Path) -> dict[str, Any]:
    """A project with a partitioned dataset, a fact about it and an aggregate of it."""
    with closing(Project(stored / "partitioned")) as project:
        pq.write_table(fixtures.sales(), path := stored / "sales.parquet")
        sales = project.commit(Stream(path, partition_rows=2), widths={"shop": 8, "amount": 8})
        project.prove(sales, [zkp.sum("amount")])
        query = zkp.query("SELECT shop, sum(amount) AS total FROM sales GROUP BY shop")
        project.prove(
            pa.table({"shop": [1, 2, 3], "total": [25, 1, 7]}), [query], name="totals", parents=[sales]
        )
        return described(project, sales=sales.id)


def write_server(stored: Path) -> dict[str, Any]:
    """A node's folder with a plan step that it proved and a valid and a revoked API key; and its client's project."""
    with fixtures.server(stored / "server") as url, httpx.Client(base_url=f"{url}/api/v1") as client:
        client.headers.update(bearer(token()))
        roles = ["reader", "submitter", "prover", "auditor", "admin"]
        valid, revoked = (
            client.post("keys", json={"label": label, "roles": roles}).raise_for_status().json()
            for label in ("valid", "revoked")
        )
        client.delete(f"keys/{revoked['record']['id']}").raise_for_status()
        with closing(
            Project.connect(url, valid["key"], prover="remote", folder=stored / "client")
        ) as project:
            expected = described(project, **prove_speeds(project))
        client.headers.update(bearer(valid["key"]))
        answers = {name: client.get(name).raise_for_status().json() for name in fixtures.SERVER_ANSWERS}
    return expected | {"valid_key": valid["key"], "revoked_key": revoked["key"], "answers": answers}


if __name__ == "__main__":
    main(Path(sys.argv[1]))
