"""Evaluates the production alert rules with promtool, on metrics that a backup scheduler exported."""

from __future__ import annotations

import subprocess
import tempfile
import time
from collections.abc import Mapping, Sequence
from pathlib import Path

import yaml

from zkp_nb.server.deploy.configuration import Configuration
from zkp_nb.server.deploy.local import programs
from zkp_nb.server.deploy.topology import Topology

_MINUTES = 20


def mismatch(metrics: Mapping[str, float], expected: Mapping[str, Sequence[str]]) -> str:
    """Returns promtool's report unless the expected alerts fire once these values have lasted 20 minutes.

    Args:
        metrics: the value of each series.
        expected: for each alert, the repositories for which it fires; "" for an alert without that label.
    """
    machines = {"drill": "127.0.0.1"}
    rules = Configuration(Topology.of_machines(machines, machines), "drill", {}).render("alerts.yml")
    now = time.time()  # promtool's clock starts at 0
    series = [
        {"series": name, "values": f"{value - now if '_time_seconds' in name else value:.0f}+0x{_MINUTES}"}
        for name, value in metrics.items()
    ]
    checks = [
        {
            "expr": f'count by (repository) (ALERTS{{alertname="{alert}",alertstate="firing"}})',
            "eval_time": f"{_MINUTES}m",
            "exp_samples": [
                {"labels": f'{{repository="{name}"}}' if name else "{}", "value": 1} for name in repositories
            ],
        }
        for alert, repositories in expected.items()
    ]
    test = {"interval": "1m", "input_series": series, "promql_expr_test": checks}
    with tempfile.TemporaryDirectory(prefix="zkp-") as folder:
        Path(folder, "alerts.yml").write_text(rules)
        Path(folder, "test.yml").write_text(yaml.safe_dump({"rule_files": ["alerts.yml"], "tests": [test]}))
        command = [*programs.command("promtool"), "test", "rules", "test.yml"]
        ended = subprocess.run(command, cwd=folder, capture_output=True, text=True, check=False)
    return f"promtool: {ended.stdout} {ended.stderr}" if ended.returncode else ""
