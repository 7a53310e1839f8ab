"""What the playbook lays out, without running it."""

from __future__ import annotations

import os
import subprocess
import tomllib
from pathlib import Path

import yaml

from deploy.make_secrets import make
from tests.deploy.cluster import ROOT, render
from tests.server import services
from zkp_nb.deploy.configuration import Configuration
from zkp_nb.deploy.topology import Topology


def test_backups_and_prometheus_are_only_where_the_inventory_has_them(tmp_path: Path) -> None:
    inventory = yaml.safe_load((ROOT / "deploy/inventory.example.yml").read_text())
    inventory["monitoring"]["hosts"] = {"watch": {"address": "10.0.0.4"}}
    machines = render(tmp_path, inventory, make(inventory, {}))
    names = {machine: {Path(path).name for path in files} for machine, files in machines.items()}
    only = {"prometheus.yml", "prometheus.pem", "alerts.yml", "prometheus.service"}
    only |= {"alertmanager.yml", "prometheus-alertmanager.service"}
    assert names.pop("watch") == only | {"authority.pem", "prometheus-node-exporter.service"}
    for machine, its in names.items():
        assert not its & only
        assert not [name for name in its if "backup" in name or "rclone" in name]
        settings = machines[machine]["/etc/zkp-ledger/patroni.yml"]
        assert "archive_mode" not in yaml.safe_load(settings)["postgresql"]["parameters"]
        assert "backup" not in tomllib.loads(machines[machine]["/etc/zkp-ledger/node.toml"])


def test_a_piece_of_an_ended_timeline_that_differs_does_not_stop_the_archive(tmp_path: Path) -> None:
    inventory = yaml.safe_load((ROOT / "deploy/inventory.example.yml").read_text())
    inventory["ledger"]["vars"] |= {"s3_endpoint": "https://s3", "s3_bucket": "b", "etc": str(tmp_path)}
    made = make(inventory, {"s3_access_key": "key", "s3_secret_key": "secret"})
    settings = render(tmp_path, inventory, made)["ledger-1"][f"{tmp_path}/patroni.yml"]
    command = yaml.safe_load(settings)["postgresql"]["parameters"]["archive_command"]
    (tmp_path / "rclone.conf").write_text(f"[backup]\ntype = alias\nremote = {tmp_path}/bucket\n")
    wal, bucket = tmp_path / "pg_wal", tmp_path / "bucket" / "wal"
    wal.mkdir()
    path = f"{Path(services.program('rclone')).parent}:{os.environ['PATH']}"

    def archive(name: str, content: str) -> bool:
        (wal / name).write_text(content)
        words = ["sh", "-c", command.replace("%p", f"pg_wal/{name}").replace("%f", name)]
        return subprocess.run(words, cwd=tmp_path, env={"PATH": path}, capture_output=True).returncode == 0

    piece = "000000020000000000000004"
    assert archive("00000002.history", "")
    assert archive(piece, "one")
    assert archive(piece, "one")
    assert not archive(piece, "two")  # of the timeline that goes on: two servers contradict each other
    assert archive("00000003.history", "")
    assert archive(piece, "two")
    assert (bucket / piece).read_text() == "one"
    assert (bucket / f"{piece}.ledger-1").read_text() == "two"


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
