"""The clients of one namespace, and all that they have seen of its log."""

from __future__ import annotations

import uuid
from dataclasses import dataclass
from datetime import UTC, datetime

import httpx

from zkp_nb.formats.merkle import EMPTY_ROOT, leaf_hash, node_hash
from zkp_nb.formats.note import Checkpoint, VerifierKey
from zkp_nb.formats.records import ColumnRecord, DatasetRecord, utc_now
from zkp_nb.ledger import DatasetEntry
from zkp_nb.server.backups.config import BackupError
from zkp_nb.server.deploy.local.cluster import LocalCluster
from zkp_nb.srs import MIN_DEPTH, srs_id_of


@dataclass(frozen=True)
class Acknowledged:
    """An entry, and when the cluster acknowledged it."""

    entry: DatasetEntry
    index: int
    time: datetime


def new_entry() -> DatasetEntry:
    """Returns the record of a table that does not exist."""
    column = ColumnRecord(
        name="x", type={"kind": "int", "bits": 64}, nullable=False, commitments={"value": "00" * 32}
    )
    record = DatasetRecord(
        name=f"drill {uuid.uuid4().hex}", n_rows=1, depth=MIN_DEPTH, srs_id=srs_id_of(b"drill"),
        columns=(column,), created=utc_now(),
    )  # fmt: skip
    return DatasetEntry(record=record)


class Team:
    """Logs entries through nginx, and keeps every checkpoint that it is shown."""

    def __init__(self, cluster: LocalCluster, token: str) -> None:
        self._cluster, self._token = cluster, token
        self.acknowledged: list[Acknowledged] = []
        self.notes: dict[bytes, Checkpoint] = {}
        self._key = VerifierKey.parse(self._get("log").json()["key"])

    def submit(self) -> httpx.Response:
        """Submits a new entry."""
        entry = new_entry()
        answer = self._ask("POST", "entries", {"entry": entry.model_dump(mode="json")})
        if answer.is_success:
            self.acknowledged.append(Acknowledged(entry, answer.json()["index"], datetime.now(UTC)))
        self.checkpoint()
        return answer

    def checkpoint(self) -> bytes:
        """Returns the log's newest checkpoint."""
        note = self._get("checkpoint").content
        self.notes[note] = Checkpoint.open(note, self._key)
        return note

    def lost(self, before: datetime) -> int:
        """Counts the entries acknowledged before a time that the log does not show at their index."""
        lost = 0
        for each in self.acknowledged:
            if each.time <= before:
                answer = self._ask("GET", f"entries/{each.index}")
                lost += not answer.is_success or answer.json()["entry"] != each.entry.model_dump(mode="json")
        return lost

    def forks(self) -> int:
        """Counts the checkpoints seen so far that are not of the history of the entries that were acknowledged."""
        hashes = [leaf_hash(each.entry.leaf()) for each in self.acknowledged]
        return sum(
            each.size > len(hashes) or _root(hashes[: each.size]) != each.root for each in self.notes.values()
        )

    def _get(self, path: str) -> httpx.Response:
        answer = self._ask("GET", path)
        if not answer.is_success:
            raise BackupError(f"The cluster answers {answer.status_code} to a request for its {path}.")
        return answer

    def _ask(self, method: str, path: str, body: object = None) -> httpx.Response:
        try:
            return httpx.request(
                method, f"{self._cluster.url}/api/v1/{path}", json=body, verify=self._cluster.tls(),
                headers={"Authorization": f"Bearer {self._token}"}, timeout=120, trust_env=False,
            )  # fmt: skip
        except httpx.TransportError as error:
            raise BackupError("The cluster does not answer.", why=f"{type(error).__name__}.") from None


def _root(hashes: list[bytes]) -> bytes:
    """The root of a tree from its leaves alone (RFC 9162, section 2.1.1)."""
    if len(hashes) < 2:
        return hashes[0] if hashes else EMPTY_ROOT
    left = 1 << (len(hashes) - 1).bit_length() - 1
    return node_hash(_root(hashes[:left]), _root(hashes[left:]))
