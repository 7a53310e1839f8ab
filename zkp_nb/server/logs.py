"""Logging for a node: one JSON object per line, never with request content.

An exception is logged by its class name and code locations, never by its message, which may quote the
request.
"""

from __future__ import annotations

import json
import logging
import re
import traceback
from typing import Any, Final

LOGGER: Final = logging.getLogger("zkp_nb.server")
"""Logger of a node."""

_FRAMES: Final = 6
_DASK_ADDRESS: Final = re.compile(r"(tcp|tls)://[\w.\[\]:-]+")


def describe(error: BaseException) -> dict[str, Any]:
    """A failure without its message: the class, and the last places in the code."""
    frames = traceback.extract_tb(error.__traceback__)[-_FRAMES:]
    return {
        "error": type(error).__name__,
        "at": [f"{frame.filename.rpartition('/')[2]}:{frame.lineno} {frame.name}" for frame in frames],
    }


def log(level: str, event: str, **fields: Any) -> None:
    """Write one line."""
    LOGGER.log(logging.getLevelNamesMapping()[level.upper()], event, extra={"fields": fields})


def _without_values(record: logging.LogRecord) -> tuple[str, dict[str, Any]]:
    """Dask's warnings quote a task's arguments and its exception. Only the template and the addresses are kept."""
    message = record.msg if isinstance(record.msg, str) else type(record.msg).__name__
    addresses = [
        each for each in record.args or () if isinstance(each, str) and _DASK_ADDRESS.fullmatch(each)
    ]
    return message, {"addresses": addresses} if addresses else {}


class JsonLines(logging.Formatter):
    """Every record as one compact JSON object; of an exception only what `describe` gives.

    `event` repeats `msg`, and `at` repeats `time` unless it locates a failure: log queries use both names.
    """

    def format(self, record: logging.LogRecord) -> str:
        time = self.formatTime(record, "%Y-%m-%dT%H:%M:%S%z")
        if record.name.partition(".")[0] == "distributed" and record.levelno >= logging.WARNING:
            message, fields = _without_values(record)
        else:
            message, fields = record.getMessage(), getattr(record, "fields", {})
        line: dict[str, Any] = {
            "time": time,
            "level": "error" if record.levelno > logging.ERROR else record.levelname.lower(),
            "msg": message,
            "event": message,
            "at": time,
            **fields,
        }
        if record.exc_info and record.exc_info[1] is not None:
            line |= describe(record.exc_info[1])
        return json.dumps(line, ensure_ascii=True, separators=(",", ":"))
