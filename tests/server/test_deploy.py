"""The deployment's configuration agrees with the node, and `zkp cluster` refuses what cannot work. No server runs."""

from __future__ import annotations

import doctest
import re
import shutil
import tempfile
from collections.abc import Iterator
from pathlib import Path

import pytest
import yaml

from zkp_nb.cli import run
from zkp_nb.errors import ZkpError
from zkp_nb.server import Settings
from zkp_nb.server.api import health
from zkp_nb.server.deploy import configuration
from zkp_nb.server.deploy.configuration import Configuration
from zkp_nb.server.deploy.credentials import make
from zkp_nb.server.deploy.local import programs
from zkp_nb.server.deploy.local.cluster import SERVICE_PORTS
from zkp_nb.server.deploy.topology import PORTS, PROBES, Member, Topology

MACHINES = {"a": "10.0.0.1", "b": "10.0.0.2", "c": "10.0.0.3"}
OTHER_PORTS = {name: 20_000 + place for place, name in enumerate(PORTS)}


def configured(**variables: object) -> Configuration:
    hosts = {name: {"address": address} for name, address in MACHINES.items()}
    secrets = make({"ledger": {"hosts": hosts, "vars": {"public_name": "ledger.example.org"}}}, {})
    return Configuration(
        Topology.of_machines(MACHINES, {"b": MACHINES["b"]}, OTHER_PORTS), "b", secrets | variables
    )


def test_the_node_accepts_its_settings(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    for path, text in configured(etc=str(tmp_path)).files("files").items():
        path.touch(0o600)
        path.write_text(text)
    for line in (tmp_path / "node.env").read_text().splitlines():
        if line.startswith(("ZKP_LEDGER_", "DB_", "JWT_", "GRAFANA_")):
            monkeypatch.setenv(*line.split("=", 1))
    settings = Settings.load(tmp_path / "node.toml")
    assert settings.server.bind_address == f"10.0.0.2:{OTHER_PORTS['node']}"
    assert settings.monitoring.prometheus_port == OTHER_PORTS["metrics"]
    assert list(settings.database.hosts) == [f"10.0.0.{each}:{OTHER_PORTS['postgres']}" for each in (2, 1, 3)]


def test_the_node_has_the_probe() -> None:
    assert {PROBES["node"], PROBES["public"]} <= {route.path for route in health.router.routes}


def test_no_file_or_service_has_a_port_of_its_own() -> None:
    ours = configured(public_listen=OTHER_PORTS["public"])
    texts = [*ours.files("files").values(), *ours.files("monitoring_files").values()]
    texts += [each["run"] for each in ours["services"] + ours["monitoring_services"]]
    default = re.compile(rf"(:|port |port = |listen )({'|'.join(map(str, PORTS.values()))})\b")
    assert [found[0] for text in texts for found in default.finditer(text)] == []
    assert {each["name"] for each in ours["services"]} <= set(SERVICE_PORTS)


def test_parts_may_be_on_separate_hosts() -> None:
    topology = Topology((
        Member("proxy", "proxy", {"public": 443}),
        Member("one", "one.internal", {"node": 8080}, weight=3),
        Member("two", "two.internal", {"node": 8081}, weight=2),
        Member("db", "db.internal", {"postgres": 5433, "patroni": 8008}),
        Member("cache", "cache", {"valkey": 6379}),
    ))  # fmt: skip
    servers = re.findall(r"server (\S+) weight=(\d)", Configuration(topology, "proxy").render("nginx.conf"))
    assert servers == [("one.internal:8080", "3"), ("two.internal:8081", "2")]
    secrets = {"database_password": "p", "jwt_secret": "{{ literal }}", "counters_password": "c"}
    environment = Configuration(topology, "one", secrets).render("node.env")
    assert "=rediss://:c@cache:6379?ssl_check_hostname=true&" in environment
    assert "JWT_SECRET={{ literal }}\n" in environment
    given = {
        "postgres_password": "a",
        "replication_password": "b",
        "database_clients": ["10.1.0.0/16", "10.2.0.1"],
    }
    patroni = yaml.safe_load(
        Configuration(topology, "db", given | {"listen": "0.0.0.0"}).render("patroni.yml")
    )
    assert patroni["postgresql"]["listen"] == "0.0.0.0:5433"
    assert patroni["postgresql"]["connect_address"] == "db.internal:5433"
    assert [line.split()[3] for line in patroni["postgresql"]["pg_hba"] if "hostssl" in line] == [
        "10.1.0.0/16", "10.2.0.1/32",
    ]  # fmt: skip
    with pytest.raises(ZkpError, match="postgres_password"):
        Configuration(topology, "db").render("patroni.yml")


def test_the_example_runs() -> None:
    failed, attempted = doctest.testmod(configuration)
    assert (failed, attempted) == (0, 2)


@pytest.fixture
def folder() -> Iterator[Path]:
    """With a path short enough for a cluster."""
    try:
        programs.check_machine()
    except ZkpError as error:
        pytest.skip(str(error))
    made = Path(tempfile.mkdtemp(dir="/tmp"))
    yield made
    shutil.rmtree(made, ignore_errors=True)


def test_up_names_every_missing_program(
    folder: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setattr(programs, "search_path", lambda: str(folder))
    assert run(["cluster", "up", "--folder", str(folder)]) == 1
    said = capsys.readouterr().err
    assert "valkey-server, valkey-sentinel, nginx, postgres, pgbackrest." in said
    assert "conda-forge etcd valkey-server nginx postgresql=15`" in said
    assert run(["cluster", "status", "--folder", str(folder)]) == 1
    assert re.search(r"node-2 +ledger-2 +\d+ +stopped", capsys.readouterr().out)
    assert run(["cluster", "down", "--delete", "--folder", str(folder)]) == 0
    assert not folder.exists()


def test_the_hint_for_a_further_program_keeps_the_installed_ones(tmp_path, monkeypatch):
    monkeypatch.setenv("HOME", str(tmp_path))
    assert "micromamba create -p ~/zkp-programs" in programs.missing(["prometheus"]).todo
    (tmp_path / "zkp-programs/conda-meta").mkdir(parents=True)
    assert "micromamba install -p ~/zkp-programs" in programs.missing(["prometheus"]).todo


def test_the_manual_lists_every_port_for_a_firewall():
    manual = (Path(__file__).parents[2] / "docs/specification/stack.md").read_text("utf-8")
    table = manual.partition("## Services on machines")[2].partition("\n## ")[0]
    assert set(PORTS.values()) <= set(map(int, re.findall(r"\d+", table)))


@pytest.mark.parametrize(
    ("command", "name", "said"),
    [
        ("up", ".", "is not empty"),
        ("up", "a space", "cannot run in"),
        ("up", "x" * 70, "at most 69"),
        ("down --delete", ".", "There is no cluster"),
    ],
)
def test_another_folder_is_left_alone(
    folder: Path, capsys: pytest.CaptureFixture[str], command: str, name: str, said: str
) -> None:
    (folder / "mine").touch()
    assert run(["cluster", *command.split(), "--folder", str(folder / name)]) == 1
    assert said in capsys.readouterr().err
    assert [each.name for each in folder.iterdir()] == ["mine"]
