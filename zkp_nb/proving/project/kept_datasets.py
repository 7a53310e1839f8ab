"""Finds and stores a project's datasets for publishing, without opening the project.

Opening a project creates its files, makes a trusted setup and contacts its server. A preview must do none of that.
"""

from __future__ import annotations

import hashlib
from contextlib import ExitStack, closing, suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import Final

from zkp_nb.errors import VaultError
from zkp_nb.formats.records import DatasetEntry, DatasetRecord
from zkp_nb.ledger import Ledger
from zkp_nb.ledger.log import UnknownDataset
from zkp_nb.proving.project.folders import LEDGER_FILE, create_folder, is_project
from zkp_nb.proving.vault import Vault
from zkp_nb.proving.vault.vault import FILE_NAME

_RECORD_NOTE: Final = "record "
_USE_NOTE: Final = "published "


@dataclass(frozen=True)
class KeptDataset:
    """A dataset with the seed that opens it.

    Attributes:
        is_published: it was committed or used for a publication.
    """

    record: DatasetRecord
    seed: bytes = field(repr=False)
    is_published: bool = False


def note_record(vault: Vault, record: DatasetRecord) -> None:
    """Keeps a copy of a record that the project's own ledger may lack."""
    vault.put_note(_RECORD_NOTE + record.id, record.id, record.canonical().decode())


def noted_record(vault: Vault, dataset_id: str) -> DatasetRecord | None:
    """The copy that `note_record` has kept, if there is one."""
    note = vault.note(_RECORD_NOTE + dataset_id)
    return DatasetRecord.model_validate_json(note) if note else None


def is_published(vault: Vault, dataset_id: str) -> bool:
    """Whether a publication has used the dataset."""
    return vault.note(_USE_NOTE + dataset_id) is not None


def find_datasets(folder: Path, digest: bytes) -> list[KeptDataset]:
    """The user's datasets with a content digest, under any setup, the oldest first.

    Raises:
        VaultError, LedgerError: the project cannot be read.
    """
    if not is_project(folder):
        return []
    datasets = []
    with ExitStack() as stack:
        vault = stack.enter_context(closing(Vault.open(folder / FILE_NAME)))
        ledger = None
        if (folder / LEDGER_FILE).exists():
            ledger = stack.enter_context(Ledger.open(folder / LEDGER_FILE))
        for dataset_id in vault.datasets_of(digest):
            record = _record_of(dataset_id, vault, ledger)
            seed = vault.opening(dataset_id)
            if record and seed and not record.made_for_a_proof:
                datasets.append(KeptDataset(record, seed, is_published(vault, dataset_id)))
    return datasets


def kept_dataset(folder: Path, dataset_id: str) -> KeptDataset:
    """A dataset of one of the project's publications. Raises `VaultError` if its seed is lost."""
    if is_project(folder):
        with closing(Vault.open(folder / FILE_NAME)) as vault:
            record = noted_record(vault, dataset_id)
            seed = vault.opening(dataset_id)
        if record and seed:
            return KeptDataset(record, seed, is_published=True)
    raise VaultError(
        f"The project {folder} no longer has the secret that opens the dataset {dataset_id[:12]}.",
        todo="Restore the project from a backup, or publish the notebook again.",
    )


def has_values(folder: Path, dataset_id: str, digest: bytes) -> bool:
    """Whether a dataset of the project has a content digest."""
    with closing(Vault.open(folder / FILE_NAME)) as vault:
        return any(dataset_id in vault.datasets_of(own) for own in (digest, _fresh_digest(digest)))


def ensure_project(folder: Path) -> None:
    """Creates a project's private folder and its vault, so that other files can be kept there. Raises `VaultError`."""
    if not is_project(folder):
        create_folder(folder)
        Vault.open(folder / FILE_NAME).close()


def keep_dataset(
    folder: Path, dataset: KeptDataset, digest: bytes, *, is_logged: bool, is_fresh: bool
) -> None:
    """Stores a publication's dataset in a project, which is created if needed.

    Args:
        is_logged: a server's ledger has its record, so the project's own ledger does not get it.
        is_fresh: its id is for one publication alone, so no frame or file is ever recognised as this dataset.

    Raises:
        VaultError, LedgerError: the project cannot be written.
    """
    record = dataset.record
    if is_fresh:
        digest = _fresh_digest(digest)
    ensure_project(folder)
    with closing(Vault.open(folder / FILE_NAME)) as vault:
        vault.put_opening(record.id, dataset.seed, digest, record.name)
        note_record(vault, record)
        vault.put_note(_USE_NOTE + record.id, record.id, "")
    if not is_logged:
        with Ledger.open(folder / LEDGER_FILE) as ledger:
            # Only proofs go to the verifier.
            ledger.append(DatasetEntry(record=record), verifier=lambda *_: None)


def _fresh_digest(digest: bytes) -> bytes:
    return hashlib.sha256(b"fresh" + digest).digest()


def _record_of(dataset_id: str, vault: Vault, ledger: Ledger | None) -> DatasetRecord | None:
    if record := noted_record(vault, dataset_id):
        return record
    if ledger is not None:
        with suppress(UnknownDataset):
            return ledger.dataset(dataset_id)
    return None
