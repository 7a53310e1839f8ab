"""The client of a real server: it works, it goes on after interruptions, and it catches a dishonest log."""

from __future__ import annotations

import shutil
import signal
import socket
import threading
import time
from collections.abc import Callable, Mapping
from pathlib import Path

import httpx
import pytest

from tests.ledger.listing_helpers import NewerEntry
from tests.server.conftest import (
    JWT_SECRET,
    VERIFICATION_KEY,
    RunningNode,
    bearer,
    check_proof,
    make_proof,
    make_record,
    serving,
    token,
)
from tests.server.network import BadNetwork
from tests.server.remote_helpers import (
    Connect,
    accept,
    connect,  # noqa: F401
    dataset,
)
from zkp_nb.errors import LedgerError, LedgerInconsistent, ProofRejected
from zkp_nb.ledger import AssertedEntry, DatasetEntry, DatasetRecord, KnownLogs, Ledger, ProofEntry
from zkp_nb.ledger.listing import Unreadable, listing
from zkp_nb.server import Settings, create_app

# ruff: noqa: F811

pytestmark = pytest.mark.slow("server")

Start = Callable[..., RunningNode]


def test_it_does_what_the_embedded_ledger_does(served: str, connect: Connect, tmp_path: Path) -> None:
    parent, child = dataset("loans"), dataset("adults")
    statement = {"version": 1, "kind": "asserted", "inputs": [parent.record.id], "outputs": [child.record.id]}
    entries = [
        parent,
        child,
        make_proof(parent.record, child.record),
        AssertedEntry(statement=statement, reason="no statement holds", code="df.apply(f)"),
    ]
    remote = connect(served)
    with Ledger.open(tmp_path / "embedded.sqlite") as embedded:
        for ledger in (embedded, remote):
            assert [ledger.append(each, verifier=accept) for each in entries] == [0, 1, 2, 3]
            assert ledger.append(child, verifier=accept) == 1
            assert ledger.size == 4
            assert ledger.index_of(entries[2]) == 2
            assert ledger.index_of(dataset("other")) is None
            assert [each.entry for each in ledger.entries(1, 2)] == entries[1:3]
            assert [each.entry for each in ledger.entries(10, 5)] == []
            assert ledger.entry(3).entry == entries[3]
            assert [each.index for each in ledger.find(parent.record.id)] == [0, 2, 3]
            assert [each.index for each in ledger.find(child.record.id, ("outputs",))] == [2, 3]
            assert ledger.find("0" * 64) == []
            assert ledger.dataset(child.record.id) == child.record
            receipt = ledger.receipt(2, verification_key=VERIFICATION_KEY)
            receipt.verify_inclusion()
            assert (receipt.entry, receipt.ledger_id) == (entries[2], ledger.id)
            for wrong in (lambda ledger=ledger: ledger.entry(9), lambda ledger=ledger: ledger.receipt(9)):
                with pytest.raises(LedgerError):
                    wrong()
            with pytest.raises(LedgerError, match="not in this log"):
                ledger.dataset("0" * 64)
            with pytest.raises(LedgerError, match="not in this log"):
                ledger.append(make_proof(parent.record, make_record("other")), verifier=accept)


def test_a_proof_is_refused_by_whoever_looks(served: str, connect: Connect) -> None:
    remote = connect(served)
    parent, child = dataset("loans"), dataset("adults")
    for entry in (parent, child):
        remote.append(entry, verifier=accept)
    forged = make_proof(parent.record, child.record, proof="QkFE")
    with pytest.raises(ProofRejected, match="pairing"):
        remote.append(forged, verifier=accept)

    def refuse(_: ProofEntry, __: Mapping[str, DatasetRecord]) -> None:
        raise ProofRejected("The own verifier refuses.")

    with pytest.raises(ProofRejected, match="own verifier"):
        remote.append(make_proof(parent.record, child.record), verifier=refuse)
    assert remote.size == 2


def test_a_server_that_comes_back_is_waited_for(running: Start, connect: Connect) -> None:
    node = running().wait()
    remote = connect(node.url, patience=60.0)
    node.stop()
    restart = threading.Timer(0.7, node.start)
    restart.start()
    assert remote.append(dataset("loans"), verifier=accept) == 0
    restart.join()


def test_a_server_that_is_killed_under_load_loses_nothing(running: Start, connect: Connect) -> None:
    """Whoever was appending goes on with the node that takes its place, and each entry is there once."""
    node = running().wait()
    acknowledged: dict[str, int] = {}
    killed = threading.Event()

    def append(who: int) -> None:
        remote = connect(node.url, f"memory-{who}", patience=120.0)
        after = 0
        for number in range(1000):
            name = f"{who} {number}"
            acknowledged[name] = remote.append(dataset(name), verifier=accept)
            after += killed.is_set()
            if after == 5:
                return

    clients = [threading.Thread(target=append, args=(who,)) for who in range(4)]
    for client in clients:
        client.start()
    while len(acknowledged) < 20:
        time.sleep(0.01)
    node.stop(signal.SIGKILL)
    killed.set()
    node.start().wait()
    for client in clients:
        client.join()
    assert node.stop() == 0
    with Ledger.open(node.folder / "data" / "ledger.sqlite") as ledger:
        assert ledger.check().size == len(acknowledged)
        logged = [each.entry for each in ledger.entries(0, 10**6)]
    assert {
        each.record.name: index for index, each in enumerate(logged) if isinstance(each, DatasetEntry)
    } == (acknowledged)


def test_a_lost_answer_does_not_append_twice(served: str, connect: Connect) -> None:
    with BadNetwork(int(served.rpartition(":")[2])) as proxy:
        remote = connect(f"http://127.0.0.1:{proxy.port}")
        proxy.lose = 2
        assert remote.append(dataset("loans"), verifier=accept) == 0
        assert proxy.lose == 0
        assert remote.size == 1
        remote.close()


def backup(node: RunningNode) -> None:
    """Stop the node and set a copy of its files aside."""
    node.stop()
    shutil.copytree(node.folder / "data", node.folder / "backup")


def restore(node: RunningNode) -> RunningNode:
    """Let the node go on with the copy: what an operator must never do, by mistake or not."""
    shutil.rmtree(node.folder / "data")
    shutil.copytree(node.folder / "backup", node.folder / "data")
    return node.start().wait()


def test_a_log_that_shrinks_is_caught(running: Start, connect: Connect) -> None:
    node = running().wait()
    remote = connect(node.url)
    remote.append(dataset("loans"), verifier=accept)
    backup(node)
    node.start().wait()
    remote.append(dataset("adults"), verifier=accept)
    node.stop()
    restore(node)
    with pytest.raises(LedgerInconsistent, match="had 2 entries and now shows 1") as caught:
        remote.receipt(0)
    assert len(caught.value.evidence) == 2
    with pytest.raises(LedgerInconsistent, match="had 2 entries and now shows 1"):
        connect(node.url)
    assert connect(node.url, memory="another reader").size == 1


def test_a_node_that_is_late_for_a_moment_raises_no_alarm(
    settings: Callable[..., Settings], connect: Connect, monkeypatch: pytest.MonkeyPatch
) -> None:
    app = create_app(settings(), verify=check_proof)
    with serving(app) as url:
        remote = connect(url)
        remote.append(dataset("loans"), verifier=accept)
        late = [remote.checkpoint()] * 2
        remote.append(dataset("adults"), verifier=accept)
        ledger = app.state.node.ledger
        now = ledger.checkpoint
        monkeypatch.setattr(ledger, "checkpoint", lambda size=None: late.pop() if late else now(size))
        assert remote.size == 2
        assert late == []


def test_a_log_that_forks_is_caught(running: Start, connect: Connect, tmp_path: Path) -> None:
    node = running().wait()
    remote = connect(node.url)
    remote.append(dataset("loans"), verifier=accept)
    backup(node)
    node.start().wait()
    remote.append(dataset("adults"), verifier=accept)
    node.stop()
    restore(node)
    other = connect(node.url, memory="another reader")
    other.append(dataset("another second"), verifier=accept)
    with pytest.raises(LedgerInconsistent, match="two different histories of the same length"):
        remote.append(dataset("third"), verifier=accept) if remote.size else None
    other.append(dataset("another third"), verifier=accept)
    with pytest.raises(LedgerInconsistent, match="are not the beginning of its"):
        remote.receipt(0)
    with pytest.raises(LedgerInconsistent, match="are not the beginning of its"):
        remote.append(dataset("fourth"), verifier=accept)
    known = KnownLogs.open(tmp_path / "memory" / "logs.sqlite")
    assert len(known.evidence()) >= 2
    known.close()
    assert other.size >= 3


def test_a_server_with_another_log_is_caught(running: Start, connect: Connect) -> None:
    node = running().wait()
    connect(node.url)
    node.stop()
    shutil.rmtree(node.folder / "data")
    node.start().wait()
    with pytest.raises(LedgerInconsistent, match="shows another log than before"):
        connect(node.url)


def test_what_cannot_work_is_said(served: str, connect: Connect) -> None:
    with pytest.raises(LedgerError, match=r"not encrypted.*https"):
        connect("http://ledger.example.org")
    for wrong in ("ledger.example.org", "ftp://x", "https://user:pass@host", ""):
        with pytest.raises(LedgerError, match="not that of a server") as caught:
            connect(wrong)
        assert "pass" not in str(caught.value)
    secret = token(exp=1)
    with pytest.raises(LedgerError, match="does not accept the token") as caught:
        connect(served, token=secret)
    assert secret not in str(caught.value)
    assert JWT_SECRET not in str(caught.value)
    reader = connect(served, token=token(roles={"default": ["reader"]}))
    with pytest.raises(LedgerError, match="role submitter"):
        reader.append(dataset("loans"), verifier=accept)
    with socket.socket() as unheard:
        unheard.bind(("127.0.0.1", 0))
        with pytest.raises(LedgerError, match="cannot be reached"):
            connect(f"http://127.0.0.1:{unheard.getsockname()[1]}", patience=0.5)


def test_listings_continue_past_an_entry_of_a_newer_version(
    settings: Callable[..., Settings], connect: Connect
) -> None:
    app = create_app(settings(), verify=check_proof)
    app.state.node.ledger.extend(
        [dataset("a"), NewerEntry(record=make_record("b")), dataset("c")], verifier=accept
    )
    with serving(app) as url:
        page = httpx.get(f"{url}/api/v1/entries", headers=bearer(token())).json()
        assert ([each["index"] for each in page["entries"]], page["unreadable"]) == ([0, 2], [1])
        ledger = connect(url)
        first, second, third = listing(ledger, 0, 10, lambda logged: logged.entry.record.name)
        assert (first, type(second), third) == ("a", Unreadable, "c")
        with pytest.raises(LedgerError, match="server's version cannot read it"):
            ledger.entry(1)


def test_a_page_with_too_many_values_is_fetched_in_parts(served, connect, monkeypatch):
    ledger, entries = connect(served), [dataset(f"table{number}") for number in range(20)]
    for entry in entries:
        ledger.append(entry, verifier=accept)
    monkeypatch.setattr("zkp_nb.formats.parsing.MAX_WEIGHT", 500)
    assert [logged.entry for logged in ledger.entries()] == entries
    lineage = ledger.lineage([entry.record.id for entry in entries])
    assert [logged.entry for logged in lineage.entries] == entries
    assert not lineage.complete
    monkeypatch.setattr("zkp_nb.formats.parsing.MAX_WEIGHT", 10)
    with pytest.raises(LedgerError, match="too many values"):
        ledger.entries()
