"""The OpenTelemetry Collector, with the receiver of the deployments' Jaeger, which demands mutual TLS."""

import json
import subprocess
from contextlib import contextmanager

import yaml

from tests.server import services
from zkp_nb.server.deploy.containers import jaeger


class Collector:
    """Writes the spans of a local cluster to a file in its folder."""

    def __init__(self, folder):
        self.folder, self.port, self.output = folder, services.free_port(), folder / "spans.jsonl"
        self.authority, self.certificate = str(folder / "authority.pem"), str(folder / "ledger-1/node.pem")

    def node_settings(self):
        return {
            "ZKP_LEDGER_MONITORING__TRACING_ENABLED": "true",
            "OTEL_EXPORTER_OTLP_ENDPOINT": f"https://127.0.0.1:{self.port}",
            "OTEL_EXPORTER_OTLP_CERTIFICATE": self.authority,
            "OTEL_EXPORTER_OTLP_CLIENT_CERTIFICATE": self.certificate,
            "OTEL_EXPORTER_OTLP_CLIENT_KEY": self.certificate,
            "OTEL_TRACES_SAMPLER": "parentbased_always_off",  # only the traces that a test starts
        }

    @contextmanager
    def run(self):
        receivers = yaml.safe_load(jaeger.configuration())["receivers"]
        http = receivers["otlp"]["protocols"]["http"]
        http["endpoint"] = f"127.0.0.1:{self.port}"
        http["tls"].update(
            cert_file=self.certificate, key_file=self.certificate, client_ca_file=self.authority
        )
        settings = {
            "receivers": receivers,
            "exporters": {"file": {"path": str(self.output)}},
            "service": {
                "pipelines": {"traces": {"receivers": ["otlp"], "exporters": ["file"]}},
                "telemetry": {"metrics": {"level": "none"}},
            },
        }
        file, log = self.folder / "collector.yml", self.folder / "collector.log"
        file.write_text(yaml.safe_dump(settings))
        command = [services.program("otelcol"), f"--config={file}"]
        with log.open("wb") as output, subprocess.Popen(command, stderr=output) as process:
            try:
                services.wait_for(lambda: services.listens(self.port), process, log)
                yield
            finally:
                process.kill()

    def spans(self):
        """The spans so far by their ids, each with its attributes as a dict."""
        *lines, _unfinished = self.output.read_text().split("\n")
        return {
            span["spanId"]: span | {"attributes": _attributes(resource["resource"]) | _attributes(span)}
            for line in lines
            for resource in json.loads(line)["resourceSpans"]
            for scope in resource["scopeSpans"]
            for span in scope["spans"]
        }


def _attributes(owner):
    return {pair["key"]: next(iter(pair["value"].values())) for pair in owner.get("attributes", ())}
