"""The alert rules with their production timings under promtool, Alertmanager's routes, and the generated files."""

from __future__ import annotations

import json
import re
import shlex
import subprocess
from contextlib import closing
from pathlib import Path
from typing import Any

import httpx
import pytest
import yaml

from deploy.make_monitoring import ROOT, generated
from tests.server import services
from tests.server.monitoring.receiver import receiving, until
from zkp_nb.server import Settings
from zkp_nb.server.deploy import grafana
from zkp_nb.server.deploy.configuration import Configuration
from zkp_nb.server.deploy.topology import Topology
from zkp_nb.server.node import Node

Series = dict[str, str]

DAY = 86400


def configuration(**variables: Any) -> Configuration:
    return Configuration(Topology.of_machines({"a": "127.0.0.1"}, {"a": "127.0.0.1"}), "a", variables)


def rules() -> list[dict[str, Any]]:
    return [
        rule
        for group in yaml.safe_load(configuration().render("alerts.yml"))["groups"]
        for rule in group["rules"]
        if "alert" in rule
    ]


def held(series: str, value: float) -> Series:
    return {series: f"{value}+0x200"}


def rising(series: str, each_minute: float) -> Series:
    return {series: f"0+{each_minute}x200"}


def histogram(name: str, slow_of_1000: int) -> Series:
    """A thousand observations a minute: these take 5 to 10 seconds, the others less."""
    buckets = {"5.0": 1000 - slow_of_1000, "10.0": 1000, "+Inf": 1000}
    return {f'{name}_bucket{{le="{le}"}}': f"0+{count}x200" for le, count in buckets.items()}


def disk(free: int) -> Series:
    return held("zkp_disk_free_bytes", free) | held("zkp_disk_used_bytes", 100 - free)


def filesystem(free: int, kind: str = "ext4") -> Series:
    labels = f'{{fstype="{kind}"}}'
    return held(f"node_filesystem_avail_bytes{labels}", free) | held(
        f"node_filesystem_size_bytes{labels}", 100
    )


def shrinking(series: str, each_minute: float) -> Series:
    return {series: f"39-{each_minute}x200"}


def changes(series: str, count: int) -> Series:
    return {series: " ".join(map(str, range(count))) + f" {count}+0x200"}


# An alert, the minute at which it starts to fire, series that make it fire, and series that never do.
# Samples are a minute apart, so a rate exists from minute 1.
CASES: list[tuple[str, int, Series, Series]] = [
    (
        "HighErrorRate", 6,
        rising('http_requests_total{status="500"}', 10) | rising('http_requests_total{status="503"}', 10),
        rising('http_requests_total{status="500"}', 2.9) | rising('http_requests_total{status="404"}', 600),
    ),
    (  # no route alone exceeds the limit, and the window must fill first
        "HighErrorRate", 10,
        rising('http_requests_total{status="500",route="a"}', 1.6)
        | rising('http_requests_total{status="500",route="b"}', 1.6),
        {'http_requests_total{status="500"}': "0 0 0 14+0x200"},
    ),
    ("HighMemoryUsage", 2, held("memory_usage_percent", 86), held("memory_usage_percent", 85)),
    ("HighMemoryUsage", 2, held("memory_usage_percent", 99), {"memory_usage_percent": "99 99 50+0x200"}),
    (
        "SlowProofGeneration", 6,
        histogram("proof_generation_duration_seconds", 51), histogram("proof_generation_duration_seconds", 49),
    ),
    (
        "SigningSlow", 11, histogram("zkp_log_signing_seconds", 11), histogram("zkp_log_signing_seconds", 9),
    ),
    ("LeaderChanges", 4, *(changes("zkp_cluster_leader_changes_total", count) for count in (4, 3))),
    ("LeaderChanges", 4, *(changes("etcd_server_leader_changes_seen_total", count) for count in (4, 3))),
    (
        "DatabaseFailover", 21,
        {"patroni_postgres_timeline": "1+0x20 2+0x200"}, {"patroni_postgres_timeline": "0+0x20 1+0x200"},
    ),
    (
        "CertificateExpires", 11,
        *(held("zkp_certificate_expiry_time_seconds", end) for end in (14 * DAY + 600, 15 * DAY)),
    ),
    ("LogInconsistent", 1, held("zkp_log_inconsistent", 1), held("zkp_log_inconsistent", 0)),
    ("LedgerDown", 2, held("zkp_node_ready", 0), held('zkp_node_ready{n="1"}', 0) | held('zkp_node_ready{n="2"}', 1)),
    ("LedgerDown", 2, held("up", 0), held("zkp_node_ready", 1)),
    *(
        ("PartDown", 5, held(name, 0), {name: "0 0 0 1+0x200"})
        for name in ("up", "zkp_node_ready", "patroni_postgres_running", "zkp_nginx_up")
    ),
    ("DiskFull", 5, filesystem(14), filesystem(16) | filesystem(1, "tmpfs")),
    ("DiskFull", 5, disk(14), disk(16)),
    *(  # 39 of 100 bytes are free. The healthy disk lasts 65 hours.
        ("DiskFilling", 31, *(shrinking(free, rate) | held(*other) for rate in (0.03, 0.01)))
        for free, other in (
            ("zkp_disk_free_bytes", ("zkp_disk_used_bytes", 61)),
            ("node_filesystem_avail_bytes", ("node_filesystem_size_bytes", 100)),
        )
    ),
    (
        "DiskFilling", 31,
        *(shrinking("zkp_disk_free_bytes", 0.1) | held("zkp_disk_used_bytes", used) for used in (61, 10)),
    ),
    (
        "NginxDown", 2,
        held('up{job="nginx"}', 1) | held("zkp_nginx_up", 0),
        held('up{job="nginx"}', 1) | held('zkp_nginx_up{n="1"}', 0) | held('zkp_nginx_up{n="2"}', 1),
    ),
    ("NginxDown", 2, held('up{job="nginx"}', 0), held('up{job="ledger"}', 1)),  # a single node has no nginx
    ("NginxDown", 2, held('up{job="patroni"}', 1), held('up{job="patroni"}', 1) | held("zkp_nginx_up", 1)),
    ("NginxErrors", 6, *(rising('zkp_nginx_errors_total{status="502"}', count) for count in (20, 2.9))),
    (
        "PublicCertificateExpires", 11,
        *(held(f'zkp_certificate_expiry_time_seconds{{use="{use}"}}', 2 * DAY + 600) for use in ("public", "etcd")),
    ),
    ("StandbyBehind", 10, *(held("zkp_database_replication_lag_bytes", lag) for lag in (2**26 + 1, 2**26))),
    ("ArchiveFails", 15, held("zkp_database_archive_fails", 1), held("zkp_database_archive_fails", 0)),
    ("BackupOld", 60, *(held("zkp_backup_time_seconds", end) for end in (-3 * DAY, -DAY))),
    ("BackupOld", 60, held("patroni_primary", 1), held("zkp_node_ready", 1)),
    ("BackupOld", 60, *(
        held('zkp_backup_time_seconds{repository="local"}', 0) | held('zkp_backup_time_seconds{repository="s3"}', end)
        for end in (-3 * DAY, -DAY)
    )),
    ("ArchiveBehind", 15, held("zkp_backup_wal_behind", 1), {"zkp_backup_wal_behind": "1+0x10 0+0x200"}),
    ("BackupDamaged", 1, {"zkp_backup_damaged_time_seconds": "_ 60+0x200"},
        held("zkp_backup_damaged_time_seconds", -DAY)),
    ("RecoveryDrillFailed", 1, {"zkp_backup_drill_failed": "0 1+0x200"}, held("zkp_backup_drill_failed", 0)),
    ("RecoveryDrillOld", 1, *(held("zkp_backup_drill_time_seconds", end) for end in (-8 * DAY, -7 * DAY))),
    ("RestoredDatabaseFenced", 5, held("zkp_backup_fenced", 1), {"zkp_backup_fenced": "1 1 0+0x200"}),
    ("RestoredDatabaseFenced", 5, *(held("zkp_backup_fenced", 1) | held("zkp_promotion_fenced", n) for n in (0, 1))),
    ("PromotedDatabaseFenced", 1, {"zkp_promotion_fenced": "0 1+0x200"}, held("zkp_promotion_fenced", 0)),
    # One failed minute is 1.6 % of an hour.
    ("ErrorBudgetBurnsFast", 72, {"zkp_probe_success": "1+0x69 0 1+0x200"},
        {'zkp_probe_success{n="1"}': "1+0x69 0+0x200"} | held('zkp_probe_success{n="2"}', 1)),
    # The exporters vanish. A cluster that is still being installed has no outage.
    ("ErrorBudgetBurnsFast", 72, {"zkp_probe_success": "1+0x69 stale"}, {"zkp_probe_success": "0+0x20 1+0x200"}),
    ("ErrorBudgetBurnsSlowly", 130, {"zkp_probe_success": "1+0x69 0 1+0x200"}, held("zkp_probe_success", 1)),
    ("BackupFailed", 1, {"zkp_backup_failed": "0 1+0x200"}, held("zkp_backup_failed", 0)),
    ("JobsWait", 5, held("zkp_jobs_queued_seconds", 901), held("zkp_jobs_queued_seconds", 900)),
    ("SetupDiffers", 30, held("zkp_setup_differs", 1), held("zkp_setup_differs", 0)),
    ("QuotaAlone", 10, held("zkp_quota_storage_away", 1), held("zkp_quota_storage_away", 0)),
]  # fmt: skip


def test_every_alert_fires_on_time_and_stays_silent_without_its_fault(tmp_path: Path) -> None:
    assert {name for name, *_ in CASES} == {rule["alert"] for rule in rules()}

    def case(name: str, series: Series, firing: dict[int, bool]) -> dict[str, Any]:
        ever = f'count(count_over_time(ALERTS{{alertname="{name}",alertstate="firing"}}[1d]))'
        return {
            "name": f"{name} {series}",
            "interval": "1m",
            "input_series": [{"series": each, "values": values} for each, values in series.items()],
            "promql_expr_test": [
                {
                    "expr": ever,
                    "eval_time": f"{minute}m",
                    "exp_samples": [{"labels": "{}", "value": 1}] * fired,
                }
                for minute, fired in firing.items()
            ],
        }

    tests = []
    for name, minute, faulty, healthy in CASES:
        tests += [case(name, faulty, {minute - 1: False, minute: True}), case(name, healthy, {90: False})]
    (tmp_path / "alerts.yml").write_text(configuration().render("alerts.yml"))
    content = {"rule_files": ["alerts.yml"], "evaluation_interval": "1m", "tests": tests}
    (tmp_path / "tests.yml").write_text(yaml.safe_dump(content))
    command = [services.program("promtool"), "test", "rules", "tests.yml"]
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True)
    assert done.returncode == 0, done.stdout + done.stderr


@pytest.mark.parametrize(
    ("slack", "pagerduty", "messages", "incidents"),
    [
        (True, True, {"Page is firing", "Ticket is firing"}, {"Page": "critical"}),
        (True, False, {"Page is firing", "Ticket is firing"}, {}),
        (False, True, set(), {"Page": "critical", "Ticket": "warning"}),
        (False, False, set(), {}),
    ],
)
def test_alerts_are_routed_by_severity(
    tmp_path: Path, slack: bool, pagerduty: bool, messages: set[str], incidents: dict[str, str]
) -> None:
    program, port, log = services.program("prometheus-alertmanager"), services.free_port(), tmp_path / "log"
    with receiving() as receiver, log.open("wb") as output:
        place = {
            "etc": str(tmp_path),
            "state": str(tmp_path),
            "ports": {"alertmanager": port, "prometheus": 0, "exporter": 0},
        }
        ours = configuration(**place, **receiver.variables(slack, pagerduty), alert_time_scale=0.01)
        (tmp_path / "alertmanager.yml").write_text(ours.render("alertmanager.yml"))
        (unit,) = [each for each in ours["monitoring_services"] if each["name"] == "prometheus-alertmanager"]
        process = subprocess.Popen([program, *shlex.split(unit["run"])[1:]], stderr=output)
        try:
            services.wait_for(lambda: services.listens(port), process, log)
            annotations = {"summary": "It broke.", "todo": "Mend it."}
            alerts = [
                {"labels": {"alertname": each.title(), "severity": each}, "annotations": annotations}
                for each in ("page", "ticket")
            ]
            url = f"http://127.0.0.1:{port}/api/v2/alerts"
            httpx.post(url, json=alerts, timeout=60).raise_for_status()
            listed = httpx.get(url, timeout=60).json()
            assert {each["labels"]["severity"]: each["receivers"] for each in listed} == {
                each: [{"name": each}] for each in ("page", "ticket")
            }
            until(
                lambda: (receiver.slack(), receiver.pagerduty()) == (messages, incidents),
                receiver.posted,
                120,
            )
        finally:
            process.kill()
            process.wait()
    assert all(each["routing_key"] == "a-test-key" for each in receiver.posted["/pagerduty"])
    assert all(each["attachments"][0]["text"] == "It broke. Mend it.\n" for each in receiver.posted["/slack"])


def test_the_generated_files_are_current() -> None:
    stale = [path for path, text in generated().items() if path.read_text() != text]
    assert not stale, "run deploy/make_monitoring.py"


def test_grafana_finds_five_dashboards_and_their_data_source() -> None:
    files = grafana.files("http://prometheus:9091", "/config", "http://jaeger:16686")
    sources = yaml.safe_load(files.pop("provisioning/datasources/prometheus.yml"))["datasources"]
    assert {each["uid"]: each["url"] for each in sources} == {
        "prometheus": "http://prometheus:9091",
        "jaeger": "http://jaeger:16686",
    }
    (provider,) = yaml.safe_load(files.pop("provisioning/dashboards/ledger.yml"))["providers"]
    assert provider["options"]["path"] == "/config/dashboards"
    boards = [json.loads(text) for text in files.values()]
    assert len({each["uid"] for each in boards}) == len(boards) == 5
    panels = [panel for board in boards for panel in board["panels"] if panel["type"] != "row"]
    assert {panel["datasource"]["uid"] for panel in panels} == {"prometheus"}


def test_a_single_node_exports_what_its_panels_ask_for(tmp_path: Path) -> None:
    asked, row = set(), ""
    for file in grafana.DASHBOARDS.glob("*.json"):
        for panel in json.loads(file.read_text())["panels"]:
            row = panel["title"] if panel["type"] == "row" else row
            for target in () if "cluster only" in row else panel.get("targets", ()):
                asked |= set(re.findall(r"\b(?:zkp|node|patroni|etcd|http|memory|proof)_\w+", target["expr"]))
    with closing(Node.open(Settings(server={"data_folder": tmp_path}))) as node:
        families = {each.name for each in node.metrics.registry.collect()}
    exported = {name + suffix for name in families for suffix in ("", "_total", "_bucket", "_count", "_sum")}
    assert asked - exported == {"zkp_backup_time_seconds"}  # which needs [backup] enabled


def test_the_manual_lists_every_alert() -> None:
    manual = (ROOT / "docs/specification/telemetry.md").read_text()
    listed = re.findall(r"^\| `(\w+)` \| (page|ticket) \|", manual, re.M)
    assert dict(listed) == {rule["alert"]: rule["labels"]["severity"] for rule in rules()}
