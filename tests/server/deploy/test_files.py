"""What the playbook lays out, without running it."""

from __future__ import annotations

import getpass
import json
import os
import re
import subprocess
import sys
import tomllib
from pathlib import Path

import pytest
import yaml

from deploy.make_secrets import make
from tests.server import services
from zkp_nb.server.deploy.configuration import Configuration
from zkp_nb.server.deploy.topology import Topology

ROOT = Path(__file__).parents[3]


def render(folder: Path, inventory: object, secrets: object) -> dict[str, dict[str, str]]:
    """What the playbook would lay out: for each machine, texts by their path."""
    for name, content in (("inventory.yml", inventory), ("secrets.yml", secrets)):
        (folder / name).write_text(yaml.safe_dump(content))
    words = ["-i", folder / "inventory.yml", "-e", f"@{folder / 'secrets.yml'}"]
    words += ["-e", f"deploy={ROOT / 'deploy'} folder={folder}"]
    words += ["-e", f"ansible_connection=local ansible_python_interpreter={sys.executable}"]
    ended = subprocess.run(
        [sys.executable, "-m", "ansible", "playbook", *words, Path(__file__).with_name("render.yml")],
        env=os.environ | {"ANSIBLE_LOCALHOST_WARNING": "0"}, capture_output=True, text=True,
    )  # fmt: skip
    assert ended.returncode == 0, ended.stdout + ended.stderr
    return {file.stem: json.loads(file.read_text()) for file in folder.glob("*.json")}


def test_backups_and_prometheus_are_only_where_the_inventory_has_them(tmp_path: Path) -> None:
    inventory = yaml.safe_load((ROOT / "deploy/inventory.example.yml").read_text())
    inventory["monitoring"]["hosts"] = {"watch": {"address": "10.0.0.4"}}
    machines = render(tmp_path, inventory, make(inventory, {}))
    names = {machine: {Path(path).name for path in files} for machine, files in machines.items()}
    only = {"prometheus.yml", "alerts.yml", "prometheus.service"}
    only |= {"alertmanager.yml", "prometheus-alertmanager.service"}
    watching = names.pop("watch")
    assert watching >= only | {"authority.pem", "prometheus.pem", "prometheus-node-exporter.service"}
    assert not watching & {"log.key", "node.env", "patroni.yml"}
    for machine, its in names.items():
        assert not its & only
        assert not [name for name in its if "backup" in name or "rclone" in name]
        settings = machines[machine]["/etc/zkp-ledger/patroni.yml"]
        assert "archive_mode" not in yaml.safe_load(settings)["postgresql"]["parameters"]
        assert "backup" not in tomllib.loads(machines[machine]["/etc/zkp-ledger/node.toml"])


def test_the_playbook_and_the_package_render_the_same_files(tmp_path: Path) -> None:
    inventory = yaml.safe_load((ROOT / "deploy/inventory.example.yml").read_text())
    settings = {"s3_endpoint": "https://s3", "s3_bucket": "b", "requests_per_minute": 70}
    inventory["ledger"]["vars"] |= settings
    inventory["ledger"]["hosts"]["ledger-1"]["weight"] = 3
    inventory["monitoring"]["hosts"] = {"ledger-2": None}
    made = make(inventory, {"s3_access_key": "key", "s3_secret_key": "secret"})
    addresses = {name: its["address"] for name, its in inventory["ledger"]["hosts"].items()}
    topology = Topology.of_machines(addresses, {"ledger-2": addresses["ledger-2"]}, weights={"ledger-1": 3})
    ours = Configuration(topology, "ledger-2", inventory["ledger"]["vars"] | made)
    files = ours.files("files") | ours.files("backup_files") | ours.files("monitoring_files")
    for each in ours["services"] + ours["monitoring_services"]:
        files[Path(ours["units"], f"{each['name']}.service")] = ours.render("unit.service", item=each)
    theirs = render(tmp_path, inventory, made)["ledger-2"]
    assert {str(path): text.strip() for path, text in files.items()} == {
        path: text.strip() for path, text in theirs.items()
    }
    assert "server 10.0.0.1:8080 weight=3 " in theirs["/etc/zkp-ledger/nginx.conf"]


def test_systemd_takes_every_unit(tmp_path: Path) -> None:
    inventory = yaml.safe_load((ROOT / "deploy/inventory.example.yml").read_text())
    variables = make(inventory, {"s3_access_key": "key", "s3_secret_key": "secret"})
    variables |= {"s3_endpoint": "https://s3", "s3_bucket": "b"}
    ours = Configuration(Topology.of_machines({"ledger-1": "10.0.0.1"}), "ledger-1", variables)
    listed = ours["services"] + ours["monitoring_services"]
    units = {f"{each['name']}.service": ours.render("unit.service", item=each) for each in listed}
    for name, text in units.items():  # the programs of a real machine are not here
        (tmp_path / name).write_text(re.sub(r"^(Exec\w+=\+?)\S+", r"\1/bin/true", text, flags=re.MULTILINE))
    words = [services.program("systemd-analyze"), "verify", "--man=no", *tmp_path.iterdir()]
    ended = subprocess.run(words, capture_output=True, text=True)
    assert (ended.returncode, ended.stderr) == (0, "")


@pytest.mark.slow("cluster")
def test_the_playbook_permits_one_database_for_a_new_key_only(tmp_path: Path) -> None:
    names = ["ledger-1", "ledger-2", "ledger-3"]
    # A task that is delegated to another machine still sees its own variables, so the machines share one `etc`.
    variables = {"etc": str(tmp_path), "database_permit": f"{tmp_path}/permit-{{{{ inventory_hostname }}}}"}
    variables |= {"users": {"postgres": getpass.getuser()}, "ansible_python_interpreter": sys.executable}
    inventory = {"ledger": {"hosts": dict.fromkeys(names), "vars": variables}}
    task = {"ansible.builtin.import_role": {"name": str(ROOT / "deploy/ledger"), "tasks_from": "permit"}}
    (tmp_path / "inventory.yml").write_text(yaml.safe_dump(inventory))
    (tmp_path / "play.yml").write_text(
        yaml.safe_dump([{"hosts": "ledger", "gather_facts": False, "tasks": [task]}])
    )

    def permits(key: str, **more: object) -> list[str]:
        given = json.dumps({"log_signing_key": f"{key}\n", **more})
        words = ["-i", tmp_path / "inventory.yml", "-c", "local", "-e", given, tmp_path / "play.yml"]
        ended = subprocess.run(
            [sys.executable, "-m", "ansible", "playbook", *words], capture_output=True, text=True
        )
        assert ended.returncode == 0, ended.stdout + ended.stderr
        assert "Warning" not in ended.stdout
        files = list(tmp_path.glob("permit-*"))
        for file in files:
            file.unlink()
        return [file.name for file in files]

    assert permits("new") == ["permit-ledger-1"]
    assert permits("new") == []  # on new machines
    assert permits("restored", restoring=True) == []
    (tmp_path / "log.key").write_text("of an older release\n")
    assert permits("of an older release") == []
    assert len(list(tmp_path.glob("deployed-key-*"))) == 3


def in_regions(*regions: str, **settings: object) -> dict:
    inventory = yaml.safe_load((ROOT / "deploy/inventory.example.yml").read_text())
    for machine, region in zip(inventory["ledger"]["hosts"].values(), regions, strict=False):
        machine["ledger_region"] = region
    inventory["ledger"]["vars"] |= settings
    return inventory


BUCKET = {"s3_endpoint": "https://s3", "s3_bucket": "b"}


@pytest.mark.parametrize(
    ("inventory", "refusal"),
    [
        (in_regions(), ""),
        (in_regions("a", "b", "c", **BUCKET), ""),
        (in_regions("a", "b", "c", **BUCKET, s3_region="b", s3_replicated=True), ""),
        (in_regions("a", "b", "c", **BUCKET, s3_region="b"), "The backups could be lost with one region"),
        (in_regions("a", "b", "c", backups=True), "The backups could be lost with one region"),
        (in_regions("a", "b", "a", **BUCKET), "Without the region a, etcd has no majority."),
    ],
)
@pytest.mark.slow("cluster")
def test_the_playbook_refuses_an_indispensable_region(tmp_path: Path, inventory: dict, refusal: str) -> None:
    (tmp_path / "inventory.yml").write_text(yaml.safe_dump(inventory))
    words = ["-i", tmp_path / "inventory.yml", "-c", "local", "--tags=regions", ROOT / "deploy/cluster.yml"]
    ended = subprocess.run(
        [sys.executable, "-m", "ansible", "playbook", *words], capture_output=True, text=True
    )
    assert bool(ended.returncode) == bool(refusal), ended.stdout + ended.stderr
    assert refusal in ended.stdout


@pytest.mark.parametrize(
    ("regions", "problems"),
    [
        ("abc", []),
        ("ab", ["No region is given for 2"]),
        ("aab", ["Without the region a, etcd", "The region a has 0 and 1, which could be the primary"]),
        ("aabcd", ["The region a has 0 and 1"]),
    ],
)
def test_each_fault_of_a_layout_is_named(regions: str, problems: list[str]) -> None:
    machines = {str(number): f"10.0.0.{number}" for number in range(max(3, len(regions)))}
    topology = Topology.of_machines(machines, regions=dict(zip(machines, regions, strict=False)))
    for problem, beginning in zip(topology.region_problems(), problems, strict=True):
        assert problem.startswith(beginning)


def test_regions_get_longer_timeouts_and_their_own_node(tmp_path: Path) -> None:
    inventory = in_regions("a", "b", "c", election_timeout_ms=3000)
    files = render(tmp_path, inventory, make(inventory, {}))["ledger-2"]
    timeouts = yaml.safe_load(files["/etc/zkp-ledger/patroni.yml"])["bootstrap"]["dcs"]
    assert (timeouts["retry_timeout"], timeouts["ttl"]) == (12, 26)
    assert timeouts["synchronous_mode"] == "quorum"
    stand_ins = re.findall(r"server (\S+):8080 .* backup;", files["/etc/zkp-ledger/nginx.conf"])
    assert stand_ins == ["10.0.0.1", "10.0.0.3"]
