"""Keeps what is rendered from a stored file, which never changes and takes long to check."""

from __future__ import annotations

from collections.abc import Callable
from threading import Lock
from typing import Final

from zkp_nb.server.cache import Cache

_rendering: Final = Lock()


def rendered_once(cache: Cache, name: str, render: Callable[[], bytes]) -> bytes:
    """Returns what `render` gives, from the cache if it has that name."""
    key = f"/register {name}"
    content = cache.get(key)
    if content is None:
        with _rendering:  # The first readers of a new result share one check.
            content = cache.get(key) or render()
            cache.put(key, content)
    return content
