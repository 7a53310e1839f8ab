"""The entry of a log which says that some tables were delivered together."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Annotated, Final, Literal

from pydantic import Field

from zkp_nb.formats.documents import Document

DELIVERY_FORMAT: Final = 12
"""The first format version whose readers know this entry."""

DELIVERY_ROLE: Final = "delivered"

_MAX_TABLES: Final = 100


def delivery_key(dataset_id: str) -> str:
    """Returns what the log's index calls the deliveries of a table. They are no part of that table's history."""
    return f"{DELIVERY_ROLE} {dataset_id}"


class DeliveryEntry(Document):
    """The ids of the tables of a delivery. It has no path and no recipient, and no proof covers it."""

    version: Literal[12] = 12
    kind: Literal["delivery"] = "delivery"
    tables: Annotated[
        tuple[Annotated[str, Field(pattern=r"^[0-9a-f]{64}$")], ...],
        Field(min_length=1, max_length=_MAX_TABLES),
    ]

    @classmethod
    def of(cls, dataset_ids: Iterable[str]) -> DeliveryEntry:
        """Returns the entry of some tables. It is the same whenever they are delivered, so it is logged once."""
        return cls(tables=tuple(sorted({*dataset_ids})))

    def named(self) -> dict[str, tuple[str, ...]]:
        """Returns the keys under which the log's index lists it, by role."""
        return {DELIVERY_ROLE: tuple(map(delivery_key, self.tables))}

    def leaf(self) -> bytes:
        """Returns its leaf in the log."""
        return self.canonical()
