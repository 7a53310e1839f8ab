"""The metrics port: `/metrics`, `/health` and `/health/ready`, without a token.

Prometheus and the kubelet use it, since the API's port may demand a client certificate.
"""

from __future__ import annotations

import threading
from collections.abc import Callable

from zkp_nb.server.metrics_server import MetricsServer, application, tls_context
from zkp_nb.server.node import Node
from zkp_nb.server.settings import SettingsError


def serve_metrics(node: Node, listening: Callable[[], bool]) -> None:
    """Serve `[monitoring] prometheus_port` in a thread, if it is enabled. It also speaks TLS if the API does.

    Args:
        node: to report on.
        listening: whether the API's port is open; until then the node is not ready.

    Raises:
        SettingsError: the port is taken.
    """
    monitoring, host = node.settings.monitoring, node.settings.server.address[0]
    if not monitoring.enabled or monitoring.prometheus_port == 0:
        return
    security, tls = node.settings.security, None
    if security.enable_tls and security.tls_certificate is not None:
        tls = tls_context(security.tls_certificate, security.tls_private_key, security.client_authority)
    try:
        server = MetricsServer(
            host, monitoring.prometheus_port, tls, plain_anywhere=monitoring.plain_metrics == "anywhere"
        )
    except OSError:
        raise SettingsError(
            f"Metrics cannot be served on port {monitoring.prometheus_port}.",
            why=f"The port is taken, or {host} is not an address of this machine.",
            todo="Set [monitoring] prometheus_port to another one, or to 0.",
        ) from None
    server.set_app(
        application(node.metrics.registry, lambda: node.ready() if listening() else "The node is starting.")
    )
    threading.Thread(target=server.serve_forever, name="zkp-metrics", daemon=True).start()
