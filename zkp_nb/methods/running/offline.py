"""Keeps a run from repeating what the author's own run has done elsewhere, such as an upload or an insert.

It guards against accidents, not against malice. It changes its process for good, so only a worker may call it.
"""

from __future__ import annotations

import sys
from functools import cache
from typing import Final

_NETWORK_EVENTS: Final = ("socket.connect", "socket.getaddrinfo", "socket.sendto")
_NATIVE_CLIENTS: Final = (
    "adbc_driver_manager", "confluent_kafka", "connectorx", "cx_Oracle", "grpc", "mariadb", "mysql", "MySQLdb",
    "oracledb", "psycopg", "psycopg2", "pymssql", "pyodbc",
)  # fmt: skip
"""These connect without Python's sockets."""

_MESSAGE: Final = "A notebook that is run again for its marks has no network"


@cache
def go_offline() -> None:
    """Refuses connections from now on."""
    sys.addaudithook(_refuse_network)


def _refuse_network(event: str, arguments: tuple[object, ...]) -> None:
    if event in _NETWORK_EVENTS:
        raise PermissionError(_MESSAGE)
    if event == "import" and str(arguments[0]).partition(".")[0] in _NATIVE_CLIENTS:
        raise ImportError(_MESSAGE)
