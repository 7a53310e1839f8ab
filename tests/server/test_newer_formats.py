"""Data that a later release wrote: what a node says about it, and the check before a rollback."""

import json
import runpy
from io import BytesIO
from pathlib import Path
from types import SimpleNamespace
from zipfile import ZipFile

import psycopg
import pytest

import zkp_nb as zkp
from tests.server.conftest import body_of, client_of, make_record
from tests.stories.results.conftest import DUMMY, PAYROLL, SCRIPT
from zkp_nb.errors import LedgerInconsistent, ZkpError
from zkp_nb.formats.bundles import MANIFEST
from zkp_nb.ledger import DatasetEntry, Ledger, UnreadableEntry, fsck
from zkp_nb.server import checked_sizes, format_check
from zkp_nb.server.format_check import FormatCheck
from zkp_nb.server.register.tables import RegisterTables

pytestmark = pytest.mark.anyio

ROOT = Path(__file__).parents[2]
METHOD = (ROOT / "tests/compatibility/methods/pay_gap.method").read_bytes()
NEWER = SimpleNamespace(leaf=lambda: b'{"kind":"from the future"}', named=dict, canonical=lambda: None)


def dataset(name):
    return DatasetEntry(record=make_record(name))


def append(store, *entries):
    Ledger(store).extend_verified(entries, ())


async def test_a_newer_entry_is_no_contradiction(app):
    node = app.state.node
    append(node.storage.written, dataset("a"), NEWER, dataset("b"))
    async with client_of(app) as client:
        ready = await client.get("/health/ready")
        assert (ready.status_code, "newer format" in ready.text) == (503, True)
        await node.work(node.watch.look)
        assert "zkp_log_inconsistent 0.0" in (await client.get("/metrics")).text
        assert (await client.post("/api/v1/entries", json=body_of(dataset("c")))).status_code == 201
        with pytest.raises(UnreadableEntry, match=r"Entry 1 .* newer format"):
            node.ledger.check()

        with node.storage.written.writing() as writer:  # It hides no damage behind it.
            writer.connection.execute("DELETE FROM mentions WHERE idx = 2")
        await node.work(node.watch.look)
        assert "zkp_log_inconsistent 1.0" in (await client.get("/metrics")).text
        with pytest.raises(LedgerInconsistent):
            node.ledger.check()


async def test_an_edited_entry_is_no_newer_format(app):
    node = app.state.node
    append(node.storage.written, dataset("a"))
    with node.storage.written.writing() as writer:
        writer.connection.execute("UPDATE leaves SET leaf = ?, leaf_hash = ?", (b"{}", fsck.leaf_hash(b"{}")))
    async with client_of(app) as client:
        await node.work(node.watch.look)
        assert "contradicts" in (await client.get("/health/ready")).text
        assert node.watch.formats.why_not_ready() == ""


async def test_a_node_is_ready_only_at_the_end_of_the_log(app, monkeypatch):
    monkeypatch.setattr(fsck, "_BATCH", 2)
    node = app.state.node
    append(node.storage.written, *map(dataset, "abc"))
    async with client_of(app) as client:
        node.watch.stop()
        node.watch.formats = FormatCheck(node.namespaces)
        for status in (503, 200):
            node.watch.formats.advance(0)
            assert (await client.get("/health/ready")).status_code == status


def first_index_read(node, monkeypatch):
    """Returns where a node that starts now begins to parse its log."""
    starts = []

    def parse(reader, start):
        starts.append(start)
        return fsck.parse_entries(reader, start)

    with monkeypatch.context() as patch:
        patch.setattr(format_check, "parse_entries", parse)
        formats = FormatCheck(node.namespaces)
        formats.advance(60)
    return starts[0], formats.why_not_ready()


@pytest.mark.parametrize("database", ["sqlite", "postgresql"])
async def test_a_start_goes_on_where_its_own_release_stopped(database, request, monkeypatch):
    monkeypatch.setattr(format_check, "_ENTRIES_PER_RECORD", 2)
    app = (
        request.getfixturevalue("app") if database == "sqlite" else request.getfixturevalue("join")("node-0")
    )
    node = app.state.node
    async with client_of(app):
        node.watch.stop()
        append(node.storage.written, *map(dataset, "abc"))
        assert first_index_read(node, monkeypatch) == (0, "")
        assert first_index_read(node, monkeypatch) == (3, "")

        with node.storage.written.writing() as writer:  # as after a restore of another history
            writer.connection.execute("UPDATE checked_sizes SET root = ?", (bytes(32),))
        assert first_index_read(node, monkeypatch) == (0, "")

        append(node.storage.written, NEWER, dataset("d"))
        with monkeypatch.context() as later_release:
            later_release.setattr(checked_sizes, "package_version", lambda: "99.0.0")
            checked_sizes.record_checked_size(node.storage.written, 5)
            assert first_index_read(node, monkeypatch) == (5, "")
        for _ in range(2):
            start, refusal = first_index_read(node, monkeypatch)
            assert (start, "newer format" in refusal) == (3, True)


def add_file(store, content):
    with store.writing() as writer:
        RegisterTables(writer).add_file(content)


def add_newer_method(store):
    add_file(store, json.dumps(json.loads(METHOD) | {"version": 999}).encode())


def add_newer_result(store):
    with BytesIO() as content:
        with ZipFile(content, "w") as archive:
            archive.writestr(MANIFEST, json.dumps({"kind": "result", "version": 999}))
        add_file(store, content.getvalue())


def migrate_tables(store):
    with store.writing() as writer:
        writer.connection.execute("UPDATE kinds SET version = 999")


@pytest.mark.slow("server")
@pytest.mark.parametrize(
    ("write", "message"),
    [
        (lambda store: append(store, NEWER), "entry 1 of the namespace team"),
        (add_newer_method, "in the register of the namespace team"),
        (add_newer_result, "in the register of the namespace team"),
        (migrate_tables, "have version 999"),
    ],
)
async def test_the_check_before_a_rollback_names_what_is_newer(join, capsys, write, message):
    check = runpy.run_path(ROOT / "scripts/deploy/check_data.py")["check"]
    app = join("node-0")
    node = app.state.node
    address = node.storage.release.__self__.conninfo
    async with client_of(app):
        node.storage.directory.open("team")
        store = node.namespaces.get("team").written
        append(store, dataset("a"))
        add_file(store, METHOD)
        with psycopg.connect(address) as session:
            assert check(session) == 0
        write(store)
        with psycopg.connect(address) as session:
            assert check(session) == 3
    assert message in capsys.readouterr().err


@pytest.mark.slow("server")
def test_the_check_accepts_a_result_of_its_own_release(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("ZKP_NB_DATA", str(tmp_path))
    Path("total.py").write_text(SCRIPT)
    Path("payroll.csv").write_text(DUMMY)
    terms = {"organisation": "Acme", "period": "2026"}
    agreement = zkp.agree("total.py", by="Union", custodians=zkp.create_key("payroll"), check=False, **terms)
    content = Path(
        zkp.prove_result(zkp.make_handover(PAYROLL, agreement, on_findings="publish"))
    ).read_bytes()
    parse_file = runpy.run_path(ROOT / "scripts/deploy/check_data.py")["parse_file"]
    parse_file(content)
    with pytest.raises(ZkpError):
        parse_file(content[:-100])
