"""What test_remote.py shares with other tests."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping
from pathlib import Path
from typing import Any

import pytest

from tests.server.conftest import (
    VERIFICATION_KEY,
    make_record,
    token,
)
from zkp_nb.ledger import DatasetEntry, DatasetRecord, KnownLogs, ProofEntry
from zkp_nb.ledger.remote import RemoteLedger

Connect = Callable[..., RemoteLedger]


def accept(entry: ProofEntry, records: Mapping[str, DatasetRecord]) -> None:
    """The caller's own verifier: it must be given the records that the entry names."""
    assert set(records) == {each for ids in entry.named().values() for each in ids}


def dataset(name: str) -> DatasetEntry:
    return DatasetEntry(record=make_record(name))


@pytest.fixture
def connect(tmp_path: Path) -> Iterator[Connect]:
    """Connects, with one memory for the whole test unless another is named."""
    opened: list[Any] = []

    def make(url: str, memory: str = "memory", **more: Any) -> RemoteLedger:
        known = KnownLogs.open(tmp_path / memory / "logs.sqlite")
        opened.append(known)
        given: dict[str, Any] = {
            "token": token(), "known": known, "pins": tmp_path / memory / "servers.json",
            "verification_key": lambda: VERIFICATION_KEY, "patience": 20.0,
        } | more  # fmt: skip
        ledger = RemoteLedger(url, **given)
        opened.append(ledger)
        return ledger

    yield make
    for each in opened:
        each.close()
