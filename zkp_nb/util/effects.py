"""Tells from Python's audit events what a call is about to change, whichever library makes it."""

from __future__ import annotations

import os
import re
from collections.abc import Sequence
from typing import Final
from urllib.parse import urlsplit
from urllib.request import url2pathname

WRITING_FLAGS: Final = os.O_WRONLY | os.O_RDWR | os.O_CREAT | os.O_TRUNC

NETWORK_EVENTS: Final = frozenset({
    "socket.connect", "socket.getaddrinfo", "socket.gethostbyname", "socket.sendmsg", "socket.sendto",
})  # fmt: skip
PROGRAM_EVENTS: Final = frozenset({
    "os.exec", "os.posix_spawn", "os.spawn", "os.startfile", "os.system", "subprocess.Popen",
})  # fmt: skip

NATIVE_CLIENTS: Final = (
    "adbc_driver_manager", "confluent_kafka", "connectorx", "cx_Oracle", "grpc", "mariadb", "mysql", "MySQLdb",
    "oracledb", "psycopg", "psycopg2", "pycurl", "pymssql", "pyodbc", "pythoncom", "win32com",
)  # fmt: skip
"""These libraries connect without Python's sockets, and so without an event."""

_CHANGED_ARGUMENTS: Final = {
    "open": (0,), "sqlite3.connect": (0,), "os.chflags": (0,), "os.chmod": (0,), "os.chown": (0,), "os.link": (0, 1),
    "os.mkdir": (0,), "os.remove": (0,), "os.removexattr": (0,), "os.rename": (0, 1), "os.rmdir": (0,),
    "os.setxattr": (0,), "os.symlink": (1,), "os.truncate": (0,), "os.utime": (0,), "_winapi.CopyFile2": (1,),
    "_winapi.CreateJunction": (1,),
}  # fmt: skip
"""For each event, the positions of the paths that it changes."""

EFFECT_EVENTS: Final = NETWORK_EVENTS | PROGRAM_EVENTS | _CHANGED_ARGUMENTS.keys()

_NO_FILE: Final = re.compile(r"\w\w+://|:(memory|default):|/dev/(null|std|fd|tty|u?random)|nul$|$")


def is_file_name(name: str) -> bool:
    """False for a URL, a device, or a database in memory."""
    return not _NO_FILE.match(name)


def changed_files(event: str, arguments: Sequence[object]) -> list[str]:
    """The paths that an audit event may create, change or remove."""
    if event == "open" and not (isinstance(arguments[2], int) and arguments[2] & WRITING_FLAGS):
        return []
    names = []
    for position in _CHANGED_ARGUMENTS.get(event, ()):
        path = arguments[position]
        if isinstance(path, str | bytes | os.PathLike):
            names.append(os.fsdecode(path))
    if event == "sqlite3.connect":
        names = [sqlite_file(name) for name in names if "mode=ro" not in name]
    return list(filter(is_file_name, names))


def sqlite_file(database: str) -> str:
    """The path in the name of a SQLite database, which may be a URI."""
    if not database.startswith("file:"):
        return database
    uri = urlsplit(database)
    if "mode=memory" in uri.query:
        return ":memory:"
    return url2pathname(uri.path)
