"""Waits for a condition."""

from __future__ import annotations

from collections.abc import Callable
from typing import TypeVar

from tenacity import Retrying, retry_if_not_result, stop_after_delay, wait_fixed

_Result = TypeVar("_Result")


def wait_for(ask: Callable[[], _Result], seconds: float, pause: float) -> _Result:
    """Calls `ask` until it returns a true value or time is up, and returns its last value. Exceptions pass through."""
    attempts = Retrying(
        retry=retry_if_not_result(bool),
        stop=stop_after_delay(seconds),
        wait=wait_fixed(pause),
        retry_error_callback=lambda state: state.outcome and state.outcome.result(),
    )
    return attempts(ask)
