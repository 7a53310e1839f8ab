"""An in-memory LRU cache of immutable responses: entries, tiles and receipts."""

from __future__ import annotations

import threading
from typing import Final

from cachetools import LRUCache

from zkp_nb.server.metrics import Metrics

_OVERHEAD: Final = 500
"""Bytes that an answer takes beside its own."""


class Cache:
    """Keeps answers by whatever tells them apart. Safe to use from several threads.

    Args:
        size: bytes for all of them; 0 keeps none.
        metrics: told of hits and misses, and of the bytes in use.
    """

    def __init__(self, size: int, metrics: Metrics) -> None:
        self._kept: LRUCache[str, bytes] = LRUCache(size, getsizeof=_size)
        self._lock = threading.Lock()
        self._hits, self._misses = (metrics.cached.labels(found) for found in ("yes", "no"))
        metrics.cache_size.set_function(lambda: self._kept.currsize)

    def get(self, key: str) -> bytes | None:
        """The answer, None where it is not kept."""
        with self._lock:
            found = self._kept.get(key)
        (self._misses if found is None else self._hits).inc()
        return found

    def put(self, key: str, answer: bytes) -> None:
        """Keep an answer, unless it is larger than all there is room for."""
        with self._lock:
            if _size(answer) <= self._kept.maxsize:
                self._kept[key] = answer

    def clear(self) -> None:
        """Forget everything."""
        with self._lock:
            self._kept.clear()


def _size(answer: bytes) -> int:
    return len(answer) + _OVERHEAD
