"""The datasets of a project that a signer has signed or a colleague has delivered."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress
from pathlib import Path
from typing import TYPE_CHECKING, Final, NamedTuple

from zkp_nb.formats.documents import sha256_hex
from zkp_nb.formats.records import AssertedEntry, DatasetRecord, ProofEntry
from zkp_nb.formats.signed_datasets import MAX_SIGNERS, SignerStatement
from zkp_nb.ledger.keys import own_signer
from zkp_nb.proving.project.kept_datasets import noted_record
from zkp_nb.proving.project.received import EarlierTrail, ReceivedFrame, read_received
from zkp_nb.proving.project.signature_index import IndexedFile, indexed_files, terms_of
from zkp_nb.proving.project.signatures import Revision, order_of, signatures_in, signatures_revision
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


class _Reading(NamedTuple):
    """What the files on one dataset say.

    Attributes:
        order: sorts received frames before signed datasets, and each kind from the oldest.
        has_other_author: it is signed for another key than the user's.
    """

    dataset: SignedDataset | None = None
    order: tuple[int, int, tuple[str, ...]] = (0, 0, ())
    has_other_author: bool = False


class _Adopted(Mapping[str, SignedDataset]):
    """The signed datasets at one `signatures_revision`, by id. Each is read from its files when it is asked for."""

    def __init__(self, folder: Path, vault: Vault, revision: Revision) -> None:
        self.revision = revision
        self._folder = folder / "signatures"
        self._vault = vault
        files = indexed_files(folder, vault, revision)
        signer = own_signer() if any(file.author for file in files) else None
        self._author = str(signer.key) if signer else ""
        self._readings: dict[str, tuple[dict[Path, int], _Reading]] = {}
        self._files = defaultdict[str, list[IndexedFile]](list)
        self._ids_by_term = defaultdict[str, list[str]](list)
        self._own_ids: list[str] = []
        for file in files:
            self._files[file.dataset].append(file)
            if file.author in ("", self._author):
                self._own_ids.append(file.dataset)
                for term in file.terms:
                    self._ids_by_term[term].append(file.dataset)
        self._terms_by_source = defaultdict[str, list[str]](list)
        for term in self._ids_by_term:
            if term.startswith("source "):
                self._terms_by_source[term.removeprefix("source ").partition("|")[0]].append(term)

    def __getitem__(self, dataset_id: str) -> SignedDataset:
        if (dataset := self._reading(dataset_id).dataset) is None:
            raise KeyError(dataset_id)
        return dataset

    def __bool__(self) -> bool:
        return any(dataset_id in self for dataset_id in reversed(self._own_ids))

    def __iter__(self) -> Iterator[str]:
        return (dataset.record.id for dataset in self._in_order(self._own_ids))

    def __len__(self) -> int:
        return len(self._in_order(self._own_ids))

    def first_with(self, term: str) -> SignedDataset | None:
        """Returns the oldest dataset whose files still have one of the `terms_of`."""
        for dataset in filter(None, map(self.get, self._ids_by_term.get(term, ()))):
            if term in terms_of(dataset.record, dataset.statements, is_received=bool(dataset.received)):
                return dataset
        return None

    def naming_signers_of(self, source: str) -> list[SignedDataset]:
        """Returns a dataset with a statement on a source for each of its signers. Many deliveries may repeat one."""
        datasets = map(self.first_with, self._terms_by_source.get(source, ()))
        return self._in_order(dataset.record.id for dataset in datasets if dataset)

    def with_values(self, digest: bytes | None) -> list[SignedDataset]:
        """See `SignedDatasets`."""
        return [dataset for dataset in self._in_order(self._ids_of(digest)) if dataset.digest == digest]

    def is_for_other_key(self, digest: bytes | None) -> bool:
        """See `SignedDatasets`."""
        return any(self._reading(dataset_id).has_other_author for dataset_id in self._ids_of(digest))

    def _ids_of(self, digest: bytes | None) -> list[str]:
        return self._vault.datasets_of(digest) if digest and self._files else []

    def _in_order(self, dataset_ids: Iterable[str]) -> list[SignedDataset]:
        readings = sorted(map(self._reading, dict.fromkeys(dataset_ids)), key=lambda reading: reading.order)
        return [reading.dataset for reading in readings if reading.dataset]

    def _reading(self, dataset_id: str) -> _Reading:
        """The times are looked up afresh, since a revision may be late to show a file that was changed in place."""
        times = {}
        for file in self._files.get(dataset_id, ()):
            path = self._folder / file.name
            with suppress(OSError):
                times[path] = path.stat().st_mtime_ns
        if not times:
            return _Reading()
        if dataset_id not in self._readings or self._readings[dataset_id][0] != times:
            self._readings[dataset_id] = times, self._read(dataset_id, [*times])
        return self._readings[dataset_id][1]

    def _read(self, dataset_id: str, files: list[Path]) -> _Reading:
        record = noted_record(self._vault, dataset_id)
        digest = self._vault._digest_of(dataset_id)
        if record is None or digest is None:
            return _Reading()
        received = read_received(file for file in files if file.match("*.received"))
        received = [(modified, frame) for modified, frame in received if frame.dataset == dataset_id]
        signatures = signatures_in(file for file in files if file.match("*.json"))
        statements = [kept.statement for kept in signatures if kept.statement.dataset == dataset_id]
        own = tuple(statement for statement in statements if statement.author == self._author)
        has_other_author = len(own) < len(statements)
        if own:
            dataset = SignedDataset(record, digest, own[-MAX_SIGNERS:])
        elif received:
            _, frame = received[-1]
            dataset = SignedDataset(record, digest, frame.statements, frame)
        else:
            return _Reading(has_other_author=has_other_author)
        order = (0, received[0][0], ()) if received else (1, 0, order_of(own[0]))
        return _Reading(dataset, order, has_other_author)


class SignedDatasets:
    """Looks up a project's adopted signatures and received frames, and follows each change of their files."""

    def __init__(self, folder: Path, vault: Vault) -> None:
        self._folder = folder
        self._vault = vault
        self._adopted = _Adopted(folder, vault, frozenset())

    def by_id(self) -> Mapping[str, SignedDataset]:
        """The signed datasets by their ids, the oldest signature first. Only iterating or counting reads them all."""
        return self._current()

    def _current(self) -> _Adopted:
        revision = signatures_revision(self._folder)
        adopted = self._adopted
        if revision is not adopted.revision and revision != adopted.revision:
            adopted = self._adopted = _Adopted(self._folder, self._vault, revision)
        return adopted

    def with_values(self, digest: bytes | None) -> list[SignedDataset]:
        """The signed datasets whose values have this digest."""
        return self._current().with_values(digest)

    def is_for_other_key(self, digest: bytes | None) -> bool:
        """Whether these values were signed for an author with another key than the user's."""
        return self._current().is_for_other_key(digest)

    def is_signers(self, srs_id: str) -> bool:
        """Whether one of the project's signers made a setup."""
        return self._current().first_with(f"signer's setup {srs_id}") is not None

    def has_unpadded(self, srs_id: str) -> bool:
        """Whether a signed dataset without padding is under a setup."""
        return self._current().first_with(f"unpadded {srs_id}") is not None

    def has_adopted(self, key: str) -> bool:
        """Whether the user has adopted a reply of a signer's key."""
        return self._current().first_with(f"key {key}") is not None

    def statements_on(self, sources: Iterable[str]) -> list[SignerStatement]:
        """Returns a statement of each signer of some sources, which are the project's or behind a received frame."""
        adopted = self._current()
        return [
            statement
            for source in sources
            for dataset in adopted.naming_signers_of(source)
            for statement in dataset.statements
            if statement.dataset == source
        ]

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
        is_signed = self._current().first_with(f"setup {srs_id}") is not None
        return not is_signed or self.is_own(entry)
