"""A client's cache of a server's dataset records, so that a listing does not cost a request for each line."""

from __future__ import annotations

import threading
from collections.abc import Iterable
from itertools import islice
from typing import Final

from zkp_nb.formats.leaves import StoredEntry
from zkp_nb.formats.records import DatasetEntry, DatasetRecord
from zkp_nb.ledger.lineage import MAX_DATASETS

_CAPACITY: Final = 4096


class RecordCache:
    """Records by id, which is their hash, so they cannot go stale. Safe to use from several threads."""

    def __init__(self) -> None:
        self._records: dict[str, DatasetRecord] = {}
        self._expected: dict[str, None] = {}
        self._lock = threading.Lock()

    def get(self, dataset: str) -> DatasetRecord | None:
        """The record, if it was seen in the log."""
        return self._records.get(dataset)

    def note(self, entries: Iterable[StoredEntry]) -> None:
        """Keep the records among entries of the log, and expect requests for those that the others name."""
        with self._lock:
            for entry in entries:
                if isinstance(entry, DatasetEntry):
                    self._records[entry.record.id] = entry.record
                elif entry.kind not in ("register", "delivery"):
                    self._expected |= {each: None for ids in entry.named().values() for each in ids}
            for kept in (self._records, self._expected):
                for oldest in list(islice(kept, max(0, len(kept) - _CAPACITY))):
                    del kept[oldest]

    def to_fetch(self, dataset: str) -> list[str]:
        """The ids to ask for when this one is missing: itself, and those that are expected next."""
        with self._lock:
            missing = [each for each in self._expected if each not in self._records and each != dataset]
            self._expected = dict.fromkeys(missing[MAX_DATASETS - 1 :])
        return [dataset, *missing[: MAX_DATASETS - 1]]
