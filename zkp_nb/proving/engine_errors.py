"""Tells the errors of the native engine apart. It raises one class for them, so only this module reads their text."""

from __future__ import annotations

from enum import Enum


class EngineFault(Enum):
    """A cause, with the start of its message in `core/engine`."""

    FALSE_STATEMENT = "the statement is false for these cells"
    ROUND_OUT_OF_ORDER = "a shard answers each round once"


def fault_of(error: Exception) -> EngineFault | None:
    """The cause of a `CoreError`, if it is one that callers treat apart."""
    return next((fault for fault in EngineFault if str(error).startswith(fault.value)), None)
