"""The server that the user has chosen: in the environment, or for one call."""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import dataclass, field
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from distributed import Client


@dataclass(frozen=True)
class Connection:
    """A server's address, or "" for none, with the values of `$ZKP_NB_TOKEN` and `$ZKP_NB_PROVER`.

    Attributes:
        dask_client: replaces `prover`. A prover is bound to one setup, so each project makes its own on this client.
        custom_prover: any other `Prover` of the user, which replaces `prover` too.
    """

    server: str = ""
    token: str | None = field(default=None, repr=False)
    prover: str = "local"
    dask_client: Client | None = field(default=None, repr=False)
    custom_prover: object = field(default=None, repr=False)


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
