"""The server that the user has chosen: in the environment, or for one call."""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import dataclass, field


@dataclass(frozen=True)
class Connection:
    """A server's address, or "" for none, with the values of `$ZKP_NB_TOKEN` and `$ZKP_NB_PROVER`."""

    server: str = ""
    token: str | None = field(default=None, repr=False)
    prover: str = "local"


_chosen: ContextVar[Connection | None] = ContextVar("connection", default=None)


def current_connection() -> Connection:
    """That of `using_connection`, or else of the environment."""
    return _chosen.get() or Connection(
        os.environ.get("ZKP_NB_SERVER", ""),
        os.environ.get("ZKP_NB_TOKEN") or None,
        os.environ.get("ZKP_NB_PROVER") or "local",
    )


@contextmanager
def using_connection(connection: Connection) -> Iterator[None]:
    """Overrides the environment in this thread. Setting its variables would pass the token to child processes."""
    previous = _chosen.set(connection)
    try:
        yield
    finally:
        _chosen.reset(previous)
