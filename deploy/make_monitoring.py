"""Generates the Grafana dashboards, and the alert rules for a Prometheus of your own.

Run `python deploy/make_monitoring.py` after changing this file or `alerts.yml.j2`. It needs the extra `test`.
"""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence
from pathlib import Path
from string import ascii_uppercase

from grafana_foundation_sdk.builders import common, dashboard, prometheus, stat, timeseries
from grafana_foundation_sdk.cog.encoder import JSONEncoder
from grafana_foundation_sdk.models import dashboard as model
from grafana_foundation_sdk.models.common import (
    GraphTresholdsStyleMode,
    LegendDisplayMode,
    LineInterpolation,
    VisibilityMode,
)

from zkp_nb.server.deploy import grafana
from zkp_nb.server.deploy.configuration import Configuration
from zkp_nb.server.deploy.topology import PORTS, Topology

ROOT = Path(__file__).parents[1]
SOURCE = model.DataSourceRef(type_val="prometheus", uid="prometheus")
TAG = "zkp-ledger"
OBJECTIVE = 0.999

Panel = stat.Panel | timeseries.Panel
Rows = Mapping[str, Sequence[Panel]]


def rate(series: str, by: str = "") -> str:
    """Events a second, summed over everything but `by`."""
    return f"sum by ({by}) (rate({series}[$__rate_interval]))"


def quantile(share: float, histogram: str, by: str = "") -> str:
    """A quantile of a histogram, over everything but `by`."""
    return f"histogram_quantile({share}, {rate(f'{histogram}_bucket', f'le, {by}' if by else 'le')})"


def percentiles(histogram: str) -> dict[str, str]:
    """The median, the 95th and the 99th percentile, by their legends."""
    return {f"p{each}": quantile(each / 100, histogram) for each in (50, 95, 99)}


def in_range(series: str) -> str:
    """Events in the dashboard's time range. Without any there is no series, so a working node counts as 0."""
    # `increase` misses the events with which a series begins, such as the first API key.
    first = f"min_over_time({series}[$__range]) unless last_over_time({series}[1d] offset $__range)"
    return (
        f"round(sum(increase({series}[$__range])) + (sum({first}) or vector(0))) or 0 * count(zkp_node_ready)"
    )


def thresholds(above: float | None, below: float | None) -> dashboard.ThresholdsConfig:
    """Red from `above` upwards or under `below`, and green otherwise."""
    steps = [(None, "green")] if below is None else [(None, "red"), (below, "green")]
    steps += [] if above is None else [(above, "red")]
    config = dashboard.ThresholdsConfig().mode(model.ThresholdsMode.ABSOLUTE)
    return config.steps([model.Threshold(value, color) for value, color in steps])


def number(
    title: str,
    unit: str,
    query: str,
    above: float | None = None,
    below: float | None = None,
    absent: str = "Unknown",
) -> Panel:
    """One current value. Without one it shows `absent`, in a colour that means neither good nor bad."""
    missing = model.DashboardSpecialValueMapOptions(
        model.SpecialValueMatch.NULL_AND_NAN, model.ValueMappingResult(text=absent, color="text")
    )
    return (
        stat.Panel()
        .title(title)
        .unit(unit)
        .height(4)
        .no_value(absent)
        .mappings([model.SpecialValueMap(options=missing)])
        .thresholds(thresholds(above, below))
        .reduce_options(common.ReduceDataOptions().calcs(["lastNotNull"]))
        .with_target(prometheus.Dataquery().ref_id("A").expr(query).instant())
    )


def graph(title: str, unit: str, queries: Mapping[str, str], alert: float | None = None) -> timeseries.Panel:
    """Values over time, by their legends, with a line where an alert fires."""
    legend = common.VizLegendOptions().show_legend(True).display_mode(LegendDisplayMode.LIST)
    panel = timeseries.Panel().title(title).unit(unit).height(8).min(0).legend(legend)
    # The axis reaches the alert's line. Without a soft maximum, that of a series of zeros would reach 100.
    panel.axis_soft_max(round(1.1 * alert, 3) if alert else {"s": 0.01, "bytes": 1024}.get(unit, 0.1))
    for letter, (name, query) in zip(ascii_uppercase, queries.items(), strict=False):
        panel.with_target(prometheus.Dataquery().ref_id(letter).expr(query).legend_format(name).range())
    if alert is not None:
        style = common.GraphThresholdsStyleConfig().mode(GraphTresholdsStyleMode.DASHED)
        panel.thresholds(thresholds(alert, None)).thresholds_style(style)
    return panel


def counts(title: str, queries: Mapping[str, str]) -> timeseries.Panel:
    """Whole numbers over time."""
    panel = graph(title, "none", queries).decimals(0).axis_soft_max(4).show_points(VisibilityMode.NEVER)
    return panel.line_interpolation(LineInterpolation.STEP_AFTER)


def flags(title: str, metric: str) -> timeseries.Panel:
    """Yes or no over time."""
    return (
        counts(title, {"{{instance}}": metric}).unit("bool_yes_no").axis_soft_max(1).max(1).fill_opacity(10)
    )


def rare_requests(selector: str, by: str) -> str:
    """Their rate. Before the first one it is 0, with the route "none" for the legend."""
    zero = 'label_replace(0 * count(zkp_node_ready), "route", "none", "", "")'
    return f"{rate(f'http_requests_total{{{selector}}}', by)} or on() {zero}"


def availability(operation: str) -> str:
    """The share of the last 30 days in which the probe of an operation succeeded."""
    return f'avg_over_time(zkp:available{{operation="{operation}"}}[30d])'


def system() -> Rows:
    """System overview."""
    idle, total = (rate(f"zkp_machine_{each}_seconds_total", "instance") for each in ("cpu_idle", "cpu"))
    disk = "zkp_disk_used_bytes / (zkp_disk_used_bytes + zkp_disk_free_bytes)"
    budget = f"1 - (1 - min(avg_over_time(zkp:available[30d]))) / (1 - {OBJECTIVE})"
    failed = "1 - avg_over_time(zkp:available[1h])"
    return {
        "Status": [
            number("Nodes ready", "none", "sum(zkp_node_ready)", below=1),
            number("Targets down", "none", "count(up) - sum(up)", above=1),
            number("Entries", "none", "max(zkp_log_size)"),
            number("Since the newest entry", "s", "time() - max(zkp_log_newest_entry_time_seconds)"),
        ],
        "Availability (cluster only)": [
            number("Reads, 30 days", "percentunit", availability("read"), below=OBJECTIVE).decimals(3),
            number("Writes, 30 days", "percentunit", availability("write"), below=OBJECTIVE).decimals(3),
            number("Error budget left", "percentunit", budget, below=0),
        ],
        "Probes (cluster only)": [
            graph("Failed probes, last hour", "percentunit", {"{{operation}}": failed}, alert=0.0144),
            graph("Probe time", "s", {"{{instance}} {{operation}}": "zkp_probe_duration_seconds"}),
        ],
        "Processor": [
            graph("Machine CPU", "percentunit", {"{{instance}}": f"1 - {idle} / {total}"}),
            graph(
                "Node CPU, in cores", "none", {"{{instance}}": rate("zkp_node_cpu_seconds_total", "instance")}
            ),
        ],
        "Memory": [
            graph("Fullest memory limit", "percent", {"{{instance}}": "memory_usage_percent"}, alert=85),
            graph(
                "Use of each memory limit",
                "percentunit",
                {"{{instance}} {{scope}}": "zkp_memory_used_bytes / zkp_memory_limit_bytes"},
            ),
        ],
        "Disk and network": [
            graph("Data disk used", "percentunit", {"{{instance}} {{volume}}": disk}, alert=0.85),
            graph(
                "Network traffic",
                "Bps",
                {"{{instance}} {{direction}}": rate("zkp_network_bytes_total", "instance, direction")},
            ),
        ],
        "Membership": [
            counts("Nodes that each node sees", {"{{instance}}": "zkp_cluster_members"}),
            flags("Leader of the nodes", "zkp_cluster_leader"),
        ],
    }


def application() -> Rows:
    """Application performance."""
    requests, latency = "http_requests_total", "zkp_http_request_seconds"
    in_flight = "avg_over_time(zkp_http_requests_in_flight[$__rate_interval])"
    errors = rare_requests('status=~"5.."', "route")
    return {
        "Throughput": [
            graph("Requests by status", "reqps", {"{{status}}": rate(requests, "status")}),
            graph("Requests by node", "reqps", {"{{instance}}": rate(requests, "instance")}),
            graph("Mean requests in flight", "none", {"{{instance}}": in_flight}),
        ],
        "Latency": [graph("Time to first byte", "s", percentiles(latency))],
        "Routes": [graph("99th percentile by route", "s", {"{{route}}": quantile(0.99, latency, "route")})],
        "Errors": [
            graph("5xx responses", "reqps", {"{{route}}": errors}, alert=0.05),
            flags("Readiness", "zkp_node_ready"),
        ],
        "nginx (cluster only)": [
            flags("nginx answers", "zkp_nginx_up"),
            graph(
                "nginx's own 5xx",
                "reqps",
                {"{{status}}": rate("zkp_nginx_errors_total", "status")},
                alert=0.05,
            ),
        ],
        "Ledger": [
            graph("Entries appended", "ops", {"{{kind}}": rate("zkp_log_entries_total", "kind")}),
            graph("Cache reads", "ops", {"found: {{found}}": rate("zkp_cache_requests_total", "found")}),
            graph("Cache size", "bytes", {"{{instance}}": "zkp_cache_bytes"}),
        ],
    }


def cryptography() -> Rows:
    """Cryptographic operations."""
    succeeded = 'sum(increase(zkp_jobs_ended_total{task="prove",state="succeeded"}[$__range]))'
    ended = 'sum(increase(zkp_jobs_ended_total{task="prove",state!="cancelled"}[$__range]))'
    return {
        "In this time range": [
            number(
                "Proof success rate", "percentunit", f"{succeeded} / {ended}", below=0.95, absent="No proofs"
            ),
            number("Proving jobs succeeded", "none", in_range("proof_generation_duration_seconds_count")),
            number(
                "Proof entries accepted", "none", in_range('zkp_proof_verifications_total{result="accepted"}')
            ),
        ],
        "Proving": [
            graph("Proving time", "s", percentiles("proof_generation_duration_seconds"), alert=5),
            graph("Jobs ended", "ops", {"{{task}} {{state}}": rate("zkp_jobs_ended_total", "task, state")}),
        ],
        "Queue": [
            counts("Open jobs", {"{{state}}": 'max by (state) (zkp_jobs{state=~"waiting|queued|running"})'}),
            graph("Oldest queued job", "s", {"wait": "max(zkp_jobs_queued_seconds)"}, alert=900),
            graph("Memory reserved for jobs", "bytes", {"{{instance}}": "zkp_jobs_memory_bytes"}),
        ],
        "Verification and signing": [
            graph("Verifications", "ops", {"{{result}}": rate("zkp_proof_verifications_total", "result")}),
            graph("Verification time", "s", percentiles("zkp_proof_verification_seconds")),
            graph("Signing time", "s", percentiles("zkp_log_signing_seconds"), alert=5),
        ],
    }


def database() -> Rows:
    """Database performance."""
    time = "zkp_database_transaction_seconds"
    # Seconds of transactions in each second are the mean number of connections in use.
    pool = f"{rate(f'{time}_sum', 'instance')} / on(instance) zkp_database_connections_max"
    unpublished = "clamp_min(max(zkp_log_stored_size) - max(zkp_log_size), 0)"  # sampled at different times
    fsync = "etcd_disk_wal_fsync_duration_seconds"
    return {
        "Status": [
            number(
                "Since the last verified backup",
                "s",
                "time() - min(max by (repository) (zkp_backup_time_seconds))",
                above=2 * 86400,
                absent="No backup",
            ),
            number("WAL archiving fails", "bool_yes_no", "max(zkp_database_archive_fails)", above=1),
            number("Entries not yet published", "none", unpublished),
        ],
        "Recovery drill (cluster only)": [
            number(
                "Since a drill last passed",
                "s",
                "time() - min(max by (repository) (zkp_backup_drill_time_seconds))",
                above=8 * 86400,
                absent="Never",
            ),
            number("Last drill failed", "bool_yes_no", "max(zkp_backup_drill_failed)", above=1),
        ],
        "Transactions": [
            graph("Transactions", "ops", {"{{tables}}, {{mode}}": rate(f"{time}_count", "tables, mode")}),
            graph("99th percentile", "s", {"{{tables}}, {{mode}}": quantile(0.99, time, "tables, mode")}),
        ],
        "Connections": [graph("Connection pool use", "percentunit", {"{{instance}}": pool})],
        "PostgreSQL (cluster only)": [
            flags("Primary", "patroni_primary"),
            graph(
                "Replication lag",
                "bytes",
                {"slowest": "max(zkp_database_replication_lag_bytes)"},
                alert=2**26,
            ),
            graph("Failed calls", "ops", {"{{service}}": rate("zkp_service_failures_total", "service")}),
        ],
        "etcd (cluster only)": [
            graph("fsync time, 99th percentile", "s", {"{{instance}}": quantile(0.99, fsync, "instance")}),
            flags("Leader", "etcd_server_is_leader"),
        ],
    }


def security() -> Rows:
    """Security."""
    refused = rare_requests('status=~"401|403|429"', "status, route")
    expiry = "zkp_certificate_expiry_time_seconds - time()"
    keys = 'http_requests_total{route=~"/api/v1/keys.*",method!="GET",status=~"2.."}'
    return {
        "Integrity": [
            number("Log inconsistent", "bool_yes_no", "max(zkp_log_inconsistent)", above=1),
            number("Since the log was last re-read", "s", "time() - max(zkp_log_read_time_seconds)"),
            number(
                "Proofs rejected",
                "none",
                in_range('zkp_proof_verifications_total{result="rejected"}'),
                above=1,
            ),
            number("First certificate expires in", "s", f"min({expiry})", below=14 * 86400, absent="No TLS"),
        ],
        "Access in this time range": [
            number("Unauthenticated (401)", "none", in_range('http_requests_total{status="401"}')),
            number("Forbidden (403)", "none", in_range('http_requests_total{status="403"}')),
            number("Rate limited (429)", "none", in_range('http_requests_total{status="429"}')),
            number("API keys created or revoked", "none", in_range(keys)),
        ],
        "Over time": [
            graph("Refused requests", "reqps", {"{{status}} {{route}}": refused}),
            counts("Days until certificates expire", {"{{use}}": f"min by (use) ({expiry}) / 86400"}),
            flags("Rate limit storage down", "zkp_quota_storage_away"),
        ],
    }


def build(uid: str, title: str, rows: Rows) -> str:
    """A dashboard as JSON, with a line for each panel so that changes are easy to review."""
    others = (
        dashboard.DashboardLink("Ledger").type(model.DashboardLinkType.DASHBOARDS).tags([TAG]).keep_time(True)
    )
    board = dashboard.Dashboard(title).uid(uid).tags([TAG]).link(others).readonly()
    board.refresh("30s").time("now-1h", "now").timezone("utc").tooltip(model.DashboardCursorSync.CROSSHAIR)
    for name, panels in rows.items():
        board.with_row(dashboard.Row(name))
        for panel in panels:
            board.with_panel(panel.datasource(SOURCE).span(24 // len(panels)))
    document = json.loads(JSONEncoder().encode(board.build()))
    lines = [json.dumps(panel | {"id": index}) for index, panel in enumerate(document.pop("panels"), 1)]
    return json.dumps(document).removesuffix("}") + ', "panels": [\n' + ",\n".join(lines) + "\n]}\n"


def generated() -> dict[Path, str]:
    """The text of every generated file, by its path."""
    boards = {
        "system": ("zkp-ledger", "System overview", system()),
        "application": ("zkp-ledger-application", "Application performance", application()),
        "cryptography": ("zkp-ledger-cryptography", "Cryptographic operations", cryptography()),
        "database": ("zkp-ledger-database", "Database performance", database()),
        "security": ("zkp-ledger-security", "Security", security()),
    }
    files = {
        ROOT / f"zkp_nb/server/deploy/dashboards/{name}.json": build(*board) for name, board in boards.items()
    }
    header = "# Generated by deploy/make_monitoring.py.\n"
    for path, text in grafana.files(f"http://127.0.0.1:{PORTS['prometheus']}").items():
        if path.startswith("provisioning/"):  # deploy/grafana/dashboards is a link
            files[ROOT / "deploy/grafana" / path] = header + text
    alone = Configuration(Topology.of_machines({"node": "127.0.0.1"}), "node")
    return files | {ROOT / "deploy/prometheus/alerts.yml": header + alone.render("alerts.yml")}


if __name__ == "__main__":
    for file, content in generated().items():
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(content, encoding="utf-8")
