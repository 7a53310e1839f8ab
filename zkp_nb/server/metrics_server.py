"""A server for metrics and health checks that speaks TLS and plain HTTP on one port.

Prometheus connects with a certificate. Health checks and an operator's `curl` have none.
"""

from __future__ import annotations

import ipaddress
import json
import socket
import ssl
from collections.abc import Callable, Iterable
from pathlib import Path
from socketserver import ThreadingMixIn
from typing import Any, Final
from wsgiref.simple_server import WSGIRequestHandler, WSGIServer
from wsgiref.types import StartResponse, WSGIApplication, WSGIEnvironment

from prometheus_client import CollectorRegistry, make_wsgi_app

_HEALTH_PATHS: Final = ("/health", "/health/ready")

_TLS_HANDSHAKE: Final = b"\x16"
_TIMEOUT_SECONDS: Final = 30
"""A client that sends nothing must not hold its thread."""


def tls_context(certificate: Path, key: Path | None, authority: Path | None) -> ssl.SSLContext:
    """Returns a context for TLS 1.3. With an authority, clients must show a certificate that it issued."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.minimum_version = ssl.TLSVersion.TLSv1_3
    context.load_cert_chain(certificate, key)
    if authority is not None:
        context.load_verify_locations(authority)
        context.verify_mode = ssl.CERT_REQUIRED
    return context


class _Handler(WSGIRequestHandler):
    server: MetricsServer

    def parse_request(self) -> bool:
        if not super().parse_request():
            return False
        if self.path.partition("?")[0] in _HEALTH_PATHS or self.server.may_read(self.connection):
            return True
        self.send_error(403, "Metrics need TLS, except on the same host")
        return False

    def log_message(self, format: str, *args: Any) -> None:
        """Nothing: the log is JSON, and has no client addresses."""


class MetricsServer(ThreadingMixIn, WSGIServer):
    """Serves a WSGI application.

    Args:
        tls: for clients that begin a handshake.
        plain_anywhere: whether other hosts get more than the health checks without TLS.
    """

    daemon_threads = True

    def __init__(self, host: str, port: int, tls: ssl.SSLContext | None, *, plain_anywhere: bool) -> None:
        self.address_family = socket.getaddrinfo(host, port, type=socket.SOCK_STREAM)[0][0]
        self._tls, self._plain_anywhere = tls, plain_anywhere
        super().__init__((host, port), _Handler)

    def may_read(self, connection: socket.socket) -> bool:
        """Whether a client gets the metrics."""
        if self._plain_anywhere or isinstance(connection, ssl.SSLSocket):
            return True
        peer = connection.getpeername()[0]
        return bool(peer == connection.getsockname()[0] or ipaddress.ip_address(peer).is_loopback)

    def finish_request(self, request: Any, client_address: Any) -> None:
        """Answers in the protocol that the client's first byte shows. This runs in the connection's thread."""
        request.settimeout(_TIMEOUT_SECONDS)
        if self._tls is not None and request.recv(1, socket.MSG_PEEK) == _TLS_HANDSHAKE:
            with self._tls.wrap_socket(request, server_side=True) as secured:
                super().finish_request(secured, client_address)
        else:
            super().finish_request(request, client_address)

    def handle_error(self, request: Any, client_address: Any) -> None:
        """Nothing: a client has gone or was refused, and the default would print its address."""


def application(registry: CollectorRegistry, why_unready: Callable[[], str]) -> WSGIApplication:
    """Returns an application that answers the health checks, and every other path with the metrics."""
    metrics: WSGIApplication = make_wsgi_app(registry)

    def answer(environ: WSGIEnvironment, start: StartResponse) -> Iterable[bytes]:
        path = environ["PATH_INFO"]
        if path not in _HEALTH_PATHS:
            return metrics(environ, start)
        why = "" if path == "/health" else why_unready()
        start("503 Service Unavailable" if why else "200 OK", [("Content-Type", "application/json")])
        document = {"status": "unavailable", "detail": why} if why else {"status": "ok"}
        return [json.dumps(document, separators=(",", ":")).encode()]

    return answer
