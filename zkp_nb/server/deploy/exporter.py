"""Exports the metrics that no node can see: those of nginx, and of a database server's volumes and backups.

A deployment runs it beside each nginx, and beside each PostgreSQL server that has no node exporter.
"""

from __future__ import annotations

import shutil
import socket
import ssl
import threading
from collections.abc import Iterator, Mapping
from contextlib import suppress
from pathlib import Path
from typing import Final

import click
from cryptography import x509
from prometheus_client import CollectorRegistry, Counter
from prometheus_client.core import GaugeMetricFamily, Metric
from prometheus_client.parser import text_string_to_metric_families
from prometheus_client.registry import Collector

from zkp_nb.server.deploy.probe import Probe
from zkp_nb.server.metrics_server import MetricsServer, application, tls_context

_PROBE_SECONDS: Final = 2
_PATH: Final = click.Path(path_type=Path)


class Volumes(Collector):
    """The space on some folders' file systems, under the names that a node uses for its own."""

    def __init__(self, folders: Mapping[str, Path]) -> None:
        self._folders = folders

    def collect(self) -> Iterator[Metric]:
        """See `Collector`."""
        free = GaugeMetricFamily("zkp_disk_free_bytes", "Free space on a volume.", labels=["volume"])
        used = GaugeMetricFamily("zkp_disk_used_bytes", "Used space on a volume.", labels=["volume"])
        for name, folder in self._folders.items():
            usage = shutil.disk_usage(folder)
            free.add_metric([name], usage.free)
            used.add_metric([name], usage.used)
        yield from (free, used)


class Textfile(Collector):
    """The metrics that another process writes to a file."""

    def __init__(self, path: Path) -> None:
        self._path = path

    def collect(self) -> Iterator[Metric]:
        """See `Collector`."""
        with suppress(FileNotFoundError):  # not written yet
            yield from text_string_to_metric_families(self._path.read_text("utf-8"))


class Handshake(Collector):
    """Connects to nginx as a client does. The certificate on disk may be one that nginx has not loaded."""

    def __init__(self, address: tuple[str, int]) -> None:
        self._address = address
        # Nothing is sent, and an expired certificate must be reported, not refused.
        self._tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        self._tls.check_hostname, self._tls.verify_mode = False, ssl.CERT_NONE

    def collect(self) -> Iterator[Metric]:
        """See `Collector`."""
        shown = None
        with (
            suppress(OSError),
            socket.create_connection(self._address, _PROBE_SECONDS) as connection,
            self._tls.wrap_socket(connection) as secured,
        ):
            shown = secured.getpeercert(binary_form=True)
        yield GaugeMetricFamily("zkp_nginx_up", "Whether nginx completes a TLS handshake.", bool(shown))
        if shown:
            expiry = GaugeMetricFamily(
                "zkp_certificate_expiry_time_seconds", "When a certificate expires.", labels=["use"]
            )
            expiry.add_metric(
                ["public"], x509.load_der_x509_certificate(shown).not_valid_after_utc.timestamp()
            )
            yield expiry


def count_errors(path: Path, registry: CollectorRegistry) -> None:
    """Counts, in a thread, the syslog messages that nginx sends to a Unix socket. Each ends with a status."""
    errors = Counter("zkp_nginx_errors", "5xx answers that no node made.", ["status"], registry=registry)
    for status in ("500", "502", "504"):  # a rate misses the first increase of a new series
        errors.labels(status)
    path.unlink(missing_ok=True)
    listener = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
    listener.bind(str(path))

    def receive() -> None:
        while True:
            if (status := listener.recv(1024)[-3:]).isdigit():
                errors.labels(status.decode()).inc()

    threading.Thread(target=receive, name="zkp-nginx-errors", daemon=True).start()


def _address(text: str) -> tuple[str, int]:
    """Reads `[HOST:]PORT`, as in nginx's `listen`."""
    host, _, port = text.split()[0].rpartition(":")
    return "127.0.0.1" if host in ("", "*") else host.strip("[]"), int(port)


@click.command()
@click.option("--listen", required=True, metavar="HOST:PORT")
@click.option("--certificate", type=_PATH, required=True, help="With its key.")
@click.option("--authority", type=_PATH, required=True, help="Of the clients' certificates.")
@click.option("--plain-metrics", type=click.Choice(["anywhere", "local"]), default="local")
@click.option("--volume", type=_PATH, multiple=True, help="A folder whose free space is reported.")
@click.option("--textfile", type=_PATH, help="A file of further metrics.")
@click.option("--nginx", metavar="[HOST:]PORT", help="Where nginx takes clients.")
@click.option("--nginx-log", type=_PATH, help="The socket to which nginx logs its own errors.")
@click.option("--probe-seconds", default=15.0, help="Time between two probes of the ledger through nginx.")
def main(
    *,
    listen: str,
    certificate: Path,
    authority: Path,
    plain_metrics: str,
    volume: tuple[Path, ...],
    textfile: Path | None,
    nginx: str | None,
    nginx_log: Path | None,
    probe_seconds: float,
) -> None:
    """Serve metrics until the process is stopped."""
    registry = CollectorRegistry()
    if volume:
        registry.register(Volumes({folder.name: folder for folder in volume}))
    if textfile is not None:
        registry.register(Textfile(textfile))
    if nginx is not None:
        registry.register(Handshake(_address(nginx)))
        registry.register(Probe(_address(nginx), probe_seconds))
    if nginx_log is not None:
        count_errors(nginx_log, registry)
    tls = tls_context(certificate, None, authority)
    server = MetricsServer(*_address(listen), tls, plain_anywhere=plain_metrics == "anywhere")
    server.set_app(application(registry, lambda: ""))
    server.serve_forever()


if __name__ == "__main__":
    main()
