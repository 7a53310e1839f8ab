"""Listings of a log that continue past entries which this version cannot read.

A log is append-only and may be shared, so an entry written by a newer version stays in it for good.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from typing import Protocol, TypeVar

from zkp_nb.errors import StatementError, TableError
from zkp_nb.formats.records import UnreadableEntry
from zkp_nb.ledger.log import LoggedEntry

T = TypeVar("T")


class Listable(Protocol):
    """An embedded or a remote ledger."""

    @property
    def size(self) -> int:
        """Number of entries."""

    def entries(self, start: int = 0, limit: int = 100) -> list[LoggedEntry]:
        """At most `limit` entries from index `start`, ascending."""


@dataclass(frozen=True)
class Unreadable:
    """Takes the place of an entry in a listing.

    Attributes:
        index: the entry's index in the log.
        reason: why it cannot be read.
        logged_at: when it was logged; empty if unknown.
    """

    index: int
    reason: str
    logged_at: str = ""


def listing(
    ledger: Listable, start: int, limit: int, describe: Callable[[LoggedEntry], T]
) -> list[T | Unreadable]:
    """At most `limit` entries from index `start`, ascending, each as `describe` returns it.

    An entry is `Unreadable` if it, its statement or a dataset that it names cannot be parsed. Other errors, such as
    a damaged file or an unreachable server, are raised.
    """
    try:
        page = ledger.entries(start, limit)
    except UnreadableEntry as error:
        count = min(limit, ledger.size - start)
        if count <= 1:
            return [Unreadable(start, str(error))]
        half = count // 2  # Bisection needs few requests to a server.
        return listing(ledger, start, half, describe) + listing(ledger, start + half, count - half, describe)
    return [described(logged, describe) for logged in page]


def described(logged: LoggedEntry, describe: Callable[[LoggedEntry], T]) -> T | Unreadable:
    """What `describe` returns, or `Unreadable` if the entry's statement or datasets cannot be parsed."""
    try:
        return describe(logged)
    except (UnreadableEntry, StatementError, TableError) as error:
        return Unreadable(logged.index, str(error), logged.logged_at)
