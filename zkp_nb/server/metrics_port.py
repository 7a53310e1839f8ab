"""The metrics port: `/metrics`, `/health` and `/health/ready` over plain HTTP, without a token.

Prometheus and the kubelet use it, since the API's port may demand a client certificate.
"""

from __future__ import annotations

import json
import socket
import threading
from collections.abc import Callable, Iterable
from socketserver import ThreadingMixIn
from typing import Any
from wsgiref.simple_server import WSGIRequestHandler, WSGIServer
from wsgiref.types import StartResponse, WSGIApplication, WSGIEnvironment

from prometheus_client import make_wsgi_app

from zkp_nb.server.node import Node
from zkp_nb.server.settings import SettingsError


class _Handler(WSGIRequestHandler):
    timeout = 30  # a client that sends nothing must not hold its thread

    def log_message(self, format: str, *args: Any) -> None:
        """Nothing: the node's log is JSON, and has no client addresses."""


class _Server(ThreadingMixIn, WSGIServer):
    daemon_threads = True

    def __init__(self, host: str, port: int) -> None:
        self.address_family = socket.getaddrinfo(host, port, type=socket.SOCK_STREAM)[0][0]
        super().__init__((host, port), _Handler)

    def handle_error(self, request: Any, client_address: Any) -> None:
        """Nothing: a client has gone, and the default would print its address."""


def serve_metrics(node: Node, listening: Callable[[], bool]) -> None:
    """Serve `[monitoring] prometheus_port` in a thread, if it is enabled.

    Args:
        node: to report on.
        listening: whether the API's port is open; until then the node is not ready.

    Raises:
        SettingsError: the port is taken.
    """
    monitoring, host = node.settings.monitoring, node.settings.server.address[0]
    if not monitoring.enabled or monitoring.prometheus_port == 0:
        return
    try:
        server = _Server(host, monitoring.prometheus_port)
    except OSError:
        raise SettingsError(
            f"Metrics cannot be served on port {monitoring.prometheus_port}.",
            why=f"The port is taken, or {host} is not an address of this machine.",
            todo="Set [monitoring] prometheus_port to another one, or to 0.",
        ) from None
    server.set_app(_application(node, listening))
    threading.Thread(target=server.serve_forever, name="zkp-metrics", daemon=True).start()


def _application(node: Node, listening: Callable[[], bool]) -> WSGIApplication:
    metrics: WSGIApplication = make_wsgi_app(node.metrics.registry)

    def answer(environ: WSGIEnvironment, start: StartResponse) -> Iterable[bytes]:
        path = environ["PATH_INFO"]
        if path not in ("/health", "/health/ready"):
            return metrics(environ, start)
        why = "" if path == "/health" else node.ready() if listening() else "The node is starting."
        start("503 Service Unavailable" if why else "200 OK", [("Content-Type", "application/json")])
        document = {"status": "unavailable", "detail": why} if why else {"status": "ok"}
        return [json.dumps(document, separators=(",", ":")).encode()]

    return answer
