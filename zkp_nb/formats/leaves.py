"""Parses the leaves of a log. Verifying a receipt needs none of this."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from functools import lru_cache
from typing import Annotated, TypeAlias

from pydantic import ConfigDict, Field, TypeAdapter, ValidationError

from zkp_nb.errors import LedgerError
from zkp_nb.formats.deliveries import DeliveryEntry
from zkp_nb.formats.documents import first_error_text, sha256_hex
from zkp_nb.formats.records import (
    AssertedEntry,
    DatasetEntry,
    DatasetRecord,
    HashedDatasetLeaf,
    HashedProofLeaf,
    ProofEntry,
    UnreadableEntry,
)
from zkp_nb.formats.register import RegisterEntry

StoredEntry: TypeAlias = Annotated[
    DatasetEntry | ProofEntry | AssertedEntry | DeliveryEntry | RegisterEntry, Field(discriminator="kind")
]
"""Any entry of a log, including those that a server writes for its register."""

_Leaf: TypeAlias = (
    DatasetEntry
    | ProofEntry
    | AssertedEntry
    | DeliveryEntry
    | RegisterEntry
    | HashedDatasetLeaf
    | HashedProofLeaf
)
_LEAVES: TypeAdapter[_Leaf] = TypeAdapter(
    Annotated[_Leaf, Field(discriminator="kind")],
    config=ConfigDict(defer_build=True),
)


@lru_cache(maxsize=256)
def parse_leaf(leaf: bytes, record: bytes | None = None) -> StoredEntry:
    """Parses a leaf into its entry. Cached, because a notebook asks for the same datasets repeatedly.

    Args:
        leaf: the leaf's bytes.
        record: canonical record or proof entry kept beside the log, where the leaf holds only its hash.

    Raises:
        UnreadableEntry: the leaf is not one that this version writes.
        LedgerError: the record is missing or another one.
    """
    with wrap_entry_errors():
        entry = _LEAVES.validate_json(leaf)
    if isinstance(entry, HashedDatasetLeaf):
        if record is None or sha256_hex(record) != entry.record_sha256:
            raise LedgerError("The record kept beside the log is missing, or not the one the log names.")
        with wrap_entry_errors():
            entry = DatasetEntry(record=DatasetRecord.model_validate_json(record))
    elif isinstance(entry, HashedProofLeaf):
        if record is None or sha256_hex(record) != entry.entry_sha256:
            raise LedgerError("The entry kept beside the log is missing, or not the one the log names.")
        with wrap_entry_errors():
            entry = ProofEntry.model_validate_json(record)
    if entry.leaf() != leaf:
        raise UnreadableEntry("An entry of the log is not in canonical form.")
    return entry


@contextmanager
def wrap_entry_errors() -> Iterator[None]:
    """Turns the errors of validating a logged entry into `UnreadableEntry`."""
    try:
        yield
    except ValidationError as error:
        raise UnreadableEntry(why=first_error_text(error)) from None
    except LedgerError as error:
        raise UnreadableEntry(why=error.what) from None
