"""The server that the user has chosen: in the environment, or for one call."""

from __future__ import annotations

import os
import re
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
        fallbacks: further addresses of the same ledger, for when `server` fails.
    """

    server: str = ""
    token: str | None = field(default=None, repr=False)
    prover: str = "local"
    dask_client: Client | None = field(default=None, repr=False)
    custom_prover: object = field(default=None, repr=False)
    fallbacks: tuple[str, ...] = ()


def split_addresses(text: str) -> list[str]:
    """The addresses in a list that the user wrote. A comma within an address is kept.

    >>> split_addresses("https://eu.example.org, https://us.example.org")
    ['https://eu.example.org', 'https://us.example.org']
    """
    return re.split(r"\s*,\s*(?=\w+://)", text)


_chosen: ContextVar[Connection | None] = ContextVar("connection", default=None)


def current_connection() -> Connection:
    """That of `using_connection`, or else of the environment."""
    server, *fallbacks = split_addresses(os.environ.get("ZKP_NB_SERVER", ""))
    return _chosen.get() or Connection(
        server,
        os.environ.get("ZKP_NB_TOKEN") or None,
        os.environ.get("ZKP_NB_PROVER") or "local",
        fallbacks=tuple(fallbacks),
    )


@contextmanager
def using_connection(connection: Connection) -> Iterator[None]:
    """Overrides the environment in this thread. Setting its variables would pass the token to child processes."""
    previous = _chosen.set(connection)
    try:
        yield
    finally:
        _chosen.reset(previous)
