"""The configuration file of Jaeger 2, which keeps traces in memory."""

from __future__ import annotations

import yaml

from zkp_nb.server.deploy.containers import layout


def configuration() -> str:
    """Returns its text. Only a holder of one of the deployment's certificates may send traces."""
    tls = {
        "cert_file": str(layout.CERTS / "server.crt"),
        "key_file": str(layout.CERTS / "server.key"),
        "min_version": "1.3",
        "reload_interval": "1h",  # a deployment that renews the certificate does not restart Jaeger
    }
    mutual = tls | {"client_ca_file": str(layout.CERTS / "authority.pem")}
    extensions = {
        "jaeger_storage": {"backends": {"traces": {"memory": {"max_traces": 20_000}}}},
        "jaeger_query": {
            "storage": {"traces": "traces"},
            "http": {"endpoint": f"0.0.0.0:{layout.JAEGER}", "tls": tls},
            "grpc": {"endpoint": "127.0.0.1:16685"},  # unused, but it cannot be turned off
        },
        "healthcheckv2": {"use_v2": True, "http": {"endpoint": f"0.0.0.0:{layout.JAEGER_HEALTH}"}},
    }
    pipeline = {"receivers": ["otlp"], "processors": ["batch"], "exporters": ["jaeger_storage_exporter"]}
    document = {
        "service": {"extensions": list(extensions), "pipelines": {"traces": pipeline}},
        "extensions": extensions,
        "receivers": {"otlp": {"protocols": {"http": {"endpoint": f"0.0.0.0:{layout.OTLP}", "tls": mutual}}}},
        "processors": {"batch": None},
        "exporters": {"jaeger_storage_exporter": {"trace_storage": "traces"}},
    }
    return yaml.safe_dump(document, sort_keys=False)
