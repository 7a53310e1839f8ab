"""Times the database transactions of this process, for whoever observes them: a node's metrics."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Final

Observer = Callable[[str, bool, float], None]
"""Called when a transaction ends, with its schema's label, whether it wrote, and its seconds."""

observers: Final[set[Observer]] = set()


@contextmanager
def timed(label: str, writes: bool) -> Iterator[None]:
    """Time one transaction, including its wait for a connection and for other writers."""
    started = time.perf_counter()
    try:
        yield
    finally:
        for observer in tuple(observers):
            observer(label, writes, time.perf_counter() - started)
