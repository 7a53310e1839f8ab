"""The datasets of a project that a signer has signed or a colleague has delivered."""

from __future__ import annotations

from collections.abc import Hashable, Iterable
from dataclasses import dataclass, field
from pathlib import Path
from typing import TYPE_CHECKING, Final, NamedTuple

from zkp_nb.formats.documents import sha256_hex
from zkp_nb.formats.records import AssertedEntry, DatasetRecord, ProofEntry
from zkp_nb.formats.signed_datasets import MAX_SIGNERS, SignerStatement
from zkp_nb.ledger.keys import own_signer
from zkp_nb.proving.project.kept_datasets import noted_record
from zkp_nb.proving.project.received import EarlierTrail, ReceivedFrame, read_received
from zkp_nb.proving.project.signatures import read_signatures, signatures_revision
from zkp_nb.proving.vault import Vault

if TYPE_CHECKING:
    pass

_OWN_NOTE: Final = "own entry "


class SignedDataset(NamedTuple):
    """A dataset at which the project's own stretch of a trail begins, and the digest of its values.

    Attributes:
        statements: those that the user's key may show; for a received frame, those on the sources of its trail.
        received: set if a colleague has delivered it.
    """

    record: DatasetRecord
    digest: bytes
    statements: tuple[SignerStatement, ...]
    received: ReceivedFrame | None = None

    @property
    def signers(self) -> list[str]:
        """The domain or the name of each signer."""
        return [*dict.fromkeys(statement.domain or statement.key_name for statement in self.statements)]


@dataclass
class _Adopted:
    """The project's signatures at one `signatures_revision`, by dataset id. `of_other_keys` has digests of values."""

    revision: Hashable = ()
    datasets: dict[str, SignedDataset] = field(default_factory=dict)
    of_other_keys: set[bytes] = field(default_factory=set)


class SignedDatasets:
    """Reads a project's adopted signatures and received frames, and again whenever their files change."""

    def __init__(self, folder: Path, vault: Vault) -> None:
        self._folder = folder
        self._vault = vault
        self._adopted = _Adopted()

    def by_id(self) -> dict[str, SignedDataset]:
        """The signed datasets by their ids, the oldest signature first."""
        return self._current().datasets

    def _current(self) -> _Adopted:
        revision = signatures_revision(self._folder)
        if revision != self._adopted.revision:
            self._adopted = self._read_adopted(revision)
        return self._adopted

    def _read_adopted(self, revision: Hashable) -> _Adopted:
        adopted = _Adopted(revision)
        for frame in read_received(self._folder):
            record = noted_record(self._vault, frame.dataset)
            digest = self._vault._digest_of(frame.dataset)
            if record and digest:
                adopted.datasets[record.id] = SignedDataset(record, digest, frame.statements, frame)
        signatures = read_signatures(self._folder)
        author = own_signer() if signatures else None
        for statement in (signature.statement for signature in signatures):
            record = noted_record(self._vault, statement.dataset)
            digest = self._vault._digest_of(statement.dataset)
            if record is None or digest is None:
                continue
            if author is None or statement.author != str(author.key):
                adopted.of_other_keys.add(digest)
                continue
            known = adopted.datasets.get(record.id)
            earlier = known.statements if known and not known.received else ()
            adopted.datasets[record.id] = SignedDataset(record, digest, (*earlier, statement)[-MAX_SIGNERS:])
        return adopted

    def with_values(self, digest: bytes | None) -> list[SignedDataset]:
        """The signed datasets whose values have this digest."""
        return [dataset for dataset in self.by_id().values() if dataset.digest == digest]

    def is_for_other_key(self, digest: bytes | None) -> bool:
        """Whether these values were signed for an author with another key than the user's."""
        return digest in self._current().of_other_keys

    def is_signers(self, srs_id: str) -> bool:
        """Whether one of the project's signers made a setup."""
        datasets = (dataset for dataset in self.by_id().values() if dataset.record.srs_id == srs_id)
        return any(statement.contribution for dataset in datasets for statement in dataset.statements)

    def signers_of(self, dataset_id: str) -> list[str]:
        """The domain or the name of each signer of a dataset."""
        signed = self.by_id().get(dataset_id)
        return signed.signers if signed and not signed.received else []

    def received(self, dataset_id: str) -> ReceivedFrame | None:
        """How a colleague has delivered a dataset, if one has."""
        signed = self.by_id().get(dataset_id)
        return signed.received if signed else None

    def earlier_trails(self, dataset_ids: Iterable[str]) -> list[EarlierTrail]:
        """The trails of those among some datasets that colleagues have delivered. May raise `VaultError`."""
        signed = self.by_id()
        frames = (signed[table].received for table in dataset_ids if table in signed)
        by_trail = {frame.trail: frame for frame in frames if frame}
        return [frame.earlier_trail(self._folder) for frame in by_trail.values()]

    # -- own entries --------------------------------------------------------------------------

    def note_own(self, entry: ProofEntry | AssertedEntry) -> None:
        """Remembers that this project made an entry. Its index would not do, since a server could serve another."""
        named = entry.named()
        table = next(iter(named["outputs"] or named["inputs"]))
        self._vault.put_note(_OWN_NOTE + sha256_hex(entry.canonical()), table, "")

    def is_own(self, entry: ProofEntry | AssertedEntry) -> bool:
        """Whether this project made an entry."""
        return self._vault.note(_OWN_NOTE + sha256_hex(entry.canonical())) is not None

    def may_rely_on(self, entry: object, srs_id: str) -> bool:
        """Whether an entry counts for this project. A signer can forge entries under their setup, and log them."""
        if not isinstance(entry, ProofEntry | AssertedEntry):
            return True
        is_signed = any(dataset.record.srs_id == srs_id for dataset in self.by_id().values())
        return not is_signed or self.is_own(entry)
