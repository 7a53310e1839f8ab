"""Logging for a node: one JSON object per line, never with request content.

An exception is logged by its class name and code locations, never by its message, which may quote the
request.
"""

from __future__ import annotations

import json
import logging
import traceback
from typing import Any, Final

LOGGER: Final = logging.getLogger("zkp_nb.server")
"""Logger of a node."""

_FRAMES: Final = 6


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


class JsonLines(logging.Formatter):
    """Every record as one compact JSON object; of an exception only what `describe` gives.

    `event` repeats `msg`, and `at` repeats `time` unless it locates a failure: log queries use both names.
    """

    def format(self, record: logging.LogRecord) -> str:
        time, message = self.formatTime(record, "%Y-%m-%dT%H:%M:%S%z"), record.getMessage()
        line: dict[str, Any] = {
            "time": time,
            "level": "error" if record.levelno > logging.ERROR else record.levelname.lower(),
            "msg": message,
            "event": message,
            "at": time,
            **getattr(record, "fields", {}),
        }
        if record.exc_info and record.exc_info[1] is not None:
            line |= describe(record.exc_info[1])
        return json.dumps(line, ensure_ascii=True, separators=(",", ":"))
