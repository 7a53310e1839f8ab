"""The register on a real local cluster: races between its nodes, a failover, and a restore."""

import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, suppress
from pathlib import Path
from threading import Barrier

import httpx
import pytest

import zkp_nb as zkp
from tests.server.conftest import bearer
from tests.stories.register.events import file_agreement, handover, post_events
from tests.stories.results.conftest import DUMMY, PAYROLL, SCRIPT
from zkp_nb.cli import run
from zkp_nb.formats.bundles import with_history
from zkp_nb.formats.history import History
from zkp_nb.server.deploy.local import parts
from zkp_nb.server.deploy.local.cluster import LocalCluster

PAIRS = 20


def is_accepted(start, node, method, event):
    """Repeats the request until the ledger decides, as the commands do."""
    start.wait()
    deadline = time.monotonic() + 240
    while time.monotonic() < deadline:
        with suppress(httpx.TransportError):
            response = post_events(node, method, event)
            if response.status_code != 503:
                assert response.is_success or "already handed over" in response.text, response.text
                return response.is_success
        time.sleep(0.5)
    pytest.fail("The cluster did not recover.")


def race(cluster, nodes):
    """Returns each agreement with its accepted handover. The primary database dies during the middle pair."""
    methods = [file_agreement(nodes[0], f"Employer {number}") for number in range(PAIRS)]
    primary = cluster.require_primary()
    winners = []
    with ThreadPoolExecutor(2) as threads:
        for number, method in enumerate(methods):
            start = Barrier(3)
            events = [handover(method, 10), handover(method, 11)]
            answers = [
                threads.submit(is_accepted, start, nodes[(number + side) % len(nodes)], method, event)
                for side, event in enumerate(events)
            ]
            start.wait()
            if number == PAIRS // 2:
                parts.kill_part(cluster, "primary")
            (winner,) = [event for event, answer in zip(events, answers, strict=True) if answer.result()]
            winners.append((method, winner))
    assert cluster.require_primary() != primary
    return winners


def assert_only_winners(node, winners):
    for method, winner in winners:
        history = History.parse(node.get(f"/register/{method.reference}/history").content)
        assert [entry.event for entry in history.entries[1:]] == [winner]


@pytest.mark.timeout(1800)  # It starts a cluster twice.
def test_one_handover_wins_each_race_and_a_restore_keeps_the_results(home, monkeypatch):
    folder = home / "zkp-cluster"
    monkeypatch.chdir(home)
    monkeypatch.setenv("ZKP_NB_DATA", str(home / "data"))
    monkeypatch.setenv("ZKP_NB_CLUSTER", str(folder))
    up = ["cluster", "up", "--no-monitoring", "--backups"]
    assert run(up) == 0
    cluster = LocalCluster(folder)
    lines = (folder / "client.env").read_text().splitlines()
    variables = dict(line.removeprefix("export ").split("=", 1) for line in lines)
    for name, value in variables.items():
        monkeypatch.setenv(name, value)

    with ExitStack() as stack:
        options = {
            "headers": bearer(variables["ZKP_NB_TOKEN"]),
            "verify": cluster._machine_tls,
            "timeout": 60,
        }
        nodes = [
            stack.enter_context(
                httpx.Client(base_url=cluster.url_of(machine, "node"), trust_env=False, **options)
            )
            for machine in cluster.machines
        ]
        winners = race(cluster, nodes)
        assert_only_winners(nodes[0], winners)

        Path("total.py").write_text(SCRIPT)
        Path("payroll.csv").write_text(DUMMY)
        terms = {"organisation": "Acme", "period": "2026", "ledger": cluster.url}
        agreement = zkp.agree(
            "total.py", by="Union", custodians=zkp.create_key("payroll"), check=False, **terms
        )
        result = zkp.prove_result(zkp.make_handover(PAYROLL, agreement, accept="small-group"))
        assert zkp.check_result(result, agreement.id, online=True)

        assert run(["cluster", "backup"]) == 0
        assert run(["cluster", "down", "--delete"]) == 0
        assert run(["cluster", "restore", f"--restore-from={cluster.backup_folder}"]) == 0
        assert run(up) == 0
        # Until it is resumed, the log may lack a correction.
        assert zkp.check_result(result, agreement.id, online=True).standing.state == "unknown"
        assert run(["cluster", "resume", "total.result"]) == 0
        stored = nodes[1].get(f"/register/{agreement.method.reference}/2.result").content
        assert with_history(stored, None) == with_history(result, None)
        assert zkp.check_result(stored, agreement.id, online=True)
        assert "1 of 21 reported" in nodes[2].get("/register/?q=ac&period=2026&reported=yes").text
        assert_only_winners(nodes[2], winners)
        assert run(["log", "--audit", "total.result"]) == 0
