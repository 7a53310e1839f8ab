"""A PostgreSQL server with two logs, and an S3 server. PostgreSQL refuses root: see `.ci/jobs/backups`."""

from __future__ import annotations

import os
import re
import shutil
import signal
import subprocess
import tempfile
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import psycopg
import pytest
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from psycopg_pool import ConnectionPool

from tests.server.conftest import make_record
from zkp_nb.formats.note import Signer, local_log_name
from zkp_nb.ledger import DatasetEntry, Ledger
from zkp_nb.ledger.rows import SCHEMA
from zkp_nb.server.backups.programs import environment, find, run
from zkp_nb.server.cluster.log import ClusterStore
from zkp_nb.server.cluster.postgres import PostgresDatabase
from zkp_nb.server.deploy.drill.s3 import s3_server, variables_of
from zkp_nb.server.deploy.local import layout
from zkp_nb.server.deploy.local.cluster import LocalCluster

pytestmark = pytest.mark.slow("backups")

SCHEMAS = ("public", "ns_team")


def new_signer():
    private = Ed25519PrivateKey.generate()
    return Signer(local_log_name(private.public_key().public_bytes_raw()), private)


SIGNERS = {schema: new_signer() for schema in SCHEMAS}


def pytest_collection_modifyitems(items):
    reason = None
    if not shutil.which("pgbackrest") or not version():
        reason = "pgBackRest and Debian's PostgreSQL are not installed"
    elif os.geteuid() == 0:
        reason = "PostgreSQL refuses root: run .ci/jobs/backups"
    for item in items:
        if reason and Path(__file__).parent in item.path.parents:
            item.add_marker(pytest.mark.skip(reason=reason))


def version():
    """Debian's PostgreSQL, which Debian's pgBackRest supports."""
    return max((each.parts[-3] for each in Path("/usr/lib/postgresql").glob("*/bin/postgres")), default="")


def until(ready):
    end = time.monotonic() + 300
    while not ready():
        assert time.monotonic() < end
        time.sleep(0.1)


class Database:
    """A running server, whose socket is beside its data folder."""

    def __init__(self, data):
        self.data = data
        self.address = f"host={data.parent} port=5432 user=postgres"

    def ask(self, query, name="zkp_ledger"):
        with psycopg.connect(self.address, dbname=name, autocommit=True) as session:
            cursor = session.execute(query)
            return cursor.fetchone()[0] if cursor.description else None

    def pool(self, schema="public"):
        given = {"dbname": "zkp_ledger", "user": "zkp_ledger", "options": f"-c search_path={schema}"}
        return ConnectionPool(self.address, kwargs=given, min_size=1, open=True)

    def append(self, name):
        """One entry in each log; their checkpoints."""
        notes = []
        for schema in SCHEMAS:
            with self.pool(schema) as pool:
                store = ClusterStore(PostgresDatabase(pool, SCHEMA), SIGNERS[schema])
                store.begin()
                Ledger(store).append(DatasetEntry(record=make_record(name)), verifier=None)
                notes.append(Ledger(store).checkpoint())
        return notes

    def archive(self):
        """Finish the current WAL segment and wait until it is archived; its name."""
        name = self.ask("SELECT pg_walfile_name(pg_switch_wal())")
        until(lambda: not any(self.data.glob("pg_wal/archive_status/*.ready")))
        until((self.data / f"pg_wal/archive_status/{name}.done").exists)
        return name


@contextmanager
def running(data, parameters=None):
    new = not data.exists()
    if new:
        options = ("-U", "postgres", "-A", "trust", "-E", "UTF8", "--no-sync", "--wal-segsize=1", "-k")
        run(find("initdb", version()), "-D", data, *options)
    given = {"listen_addresses": "", "unix_socket_directories": data.parent, "fsync": "off"}
    words = [f"--{name}={value}" for name, value in (given | (parameters or {})).items()]
    variables = environment({"PATH": f"{Path(find('rclone')).parent}:{os.environ['PATH']}"})
    process = subprocess.Popen([find("postgres", version()), "-D", data, *words], env=variables)
    database = Database(data)
    try:
        probe = [find("pg_isready", version()), "-q", "-d", database.address]
        until(lambda: process.poll() is not None or subprocess.run(probe).returncode == 0)
        if new:
            database.ask("CREATE ROLE zkp_ledger LOGIN", "postgres")
            database.ask("CREATE DATABASE zkp_ledger OWNER zkp_ledger", "postgres")
            database.ask("CREATE SCHEMA ns_team AUTHORIZATION zkp_ledger")
        yield database
    finally:
        process.send_signal(signal.SIGQUIT)
        process.wait()


@contextmanager
def keeping_one_backup(folder):
    """Meanwhile a full backup expires all others, as if the retention period had passed."""
    config = folder / "pgbackrest.conf.local"
    original = config.read_text()
    config.write_text(re.sub(r"full=\d+", "full=1", original.replace("full-type=time", "full-type=count")))
    try:
        yield
    finally:
        config.write_text(original)


def stored_files(location):
    return {file: file.stat().st_mtime_ns for file in (location / "pgbackrest").rglob("*")}


@pytest.fixture
def home():
    """For local clusters; with a short name, for PostgreSQL's socket."""
    with tempfile.TemporaryDirectory(prefix="zkp-") as name:
        yield Path(name)
        for folder in filter(layout.exists, Path(name).iterdir()):
            LocalCluster(folder).stop()


@pytest.fixture(scope="module")
def folder() -> Iterator[Path]:
    """With a short name, for PostgreSQL's socket."""
    with tempfile.TemporaryDirectory(prefix="zkp-") as name:
        yield Path(name)


@pytest.fixture(scope="module")
def bucket(folder):
    with s3_server(folder / "s3") as served, pytest.MonkeyPatch.context() as patch:
        for name, value in variables_of(served).items():
            patch.setenv(name, value)
        yield served
