"""Grafana's provisioning files. `deploy/make_monitoring.py` generates the dashboards in `dashboards/`."""

from __future__ import annotations

from pathlib import Path

import yaml

DASHBOARDS = Path(__file__).with_name("dashboards")


def files(
    prometheus_url: str, folder: str = "/etc/grafana", jaeger_url: str = "", authority: str = ""
) -> dict[str, str]:
    """Returns the text of the data sources and dashboards, by their path within `folder`.

    Args:
        prometheus_url: as Grafana's server reaches it.
        folder: where Grafana will find these files.
        jaeger_url: of Jaeger's query service, if there is one.
        authority: the certificate, as PEM, that signed those of the data sources.
    """
    sources = [_source("Prometheus", prometheus_url) | {"isDefault": True}]
    if jaeger_url:
        sources.append(_source("Jaeger", jaeger_url))
    if authority:
        for source in sources:
            source |= {"jsonData": {"tlsAuthWithCACert": True}, "secureJsonData": {"tlsCACert": authority}}
    provider = {"name": "ledger", "type": "file", "options": {"path": f"{folder}/dashboards"}}
    provisioning = {
        "provisioning/datasources/prometheus.yml": {"apiVersion": 1, "datasources": sources},
        "provisioning/dashboards/ledger.yml": {"apiVersion": 1, "providers": [provider]},
    }
    return {path: yaml.safe_dump(content) for path, content in provisioning.items()} | {
        f"dashboards/{each.name}": each.read_text(encoding="utf-8")
        for each in sorted(DASHBOARDS.glob("*.json"))
    }


def _source(name: str, url: str) -> dict[str, object]:
    return {"name": name, "uid": name.lower(), "type": name.lower(), "access": "proxy", "url": url}
