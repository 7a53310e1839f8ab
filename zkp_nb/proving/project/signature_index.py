"""Finds the files of signatures and received frames by what they say, so that no process has to read them all.

The index only says where to look. Whoever uses it reads those files, and checks them.
"""

from __future__ import annotations

import json
from collections.abc import Iterable, Iterator
from contextlib import suppress
from pathlib import Path
from typing import Final, NamedTuple

from zkp_nb.errors import VaultError
from zkp_nb.formats.records import DatasetRecord
from zkp_nb.formats.signed_datasets import SignerStatement
from zkp_nb.proving.project.kept_datasets import noted_record
from zkp_nb.proving.project.received import read_received
from zkp_nb.proving.project.signatures import Revision, signatures_in
from zkp_nb.proving.vault import Vault

_NOTE: Final = "signature file "


class IndexedFile(NamedTuple):
    """What a file said when it was read.

    Attributes:
        modified: its time then, in nanoseconds.
        author: the key for which it is signed; "" for a received frame.
        terms: see `terms_of`.
    """

    name: str
    modified: int
    dataset: str
    author: str
    terms: list[str]


def terms_of(record: DatasetRecord, statements: Iterable[SignerStatement], *, is_received: bool) -> set[str]:
    """Returns the terms by which a signed dataset is found. What follows a `|` tells the signers of a source apart."""
    terms = {f"setup {record.srs_id}"}
    if not record.is_padded:
        terms.add(f"unpadded {record.srs_id}")
    for statement in statements:
        has_made_setup = bool(statement.contribution)
        terms.add(f"source {statement.dataset}|{statement.key} {statement.domain} {has_made_setup}")
        if has_made_setup:
            terms.add(f"signer's setup {record.srs_id}")
        if not is_received:
            terms.add(f"key {statement.key}")
    return terms


def indexed_files(project: Path, vault: Vault, revision: Revision) -> list[IndexedFile]:
    """Returns the usable files of a revision, the oldest first. It reads only those that the vault has not seen so."""
    if not revision:
        return []
    stored = {(file.name, file.modified): file for file in _stored_files(vault)}
    unseen = (_read(project, vault, name, modified) for name, modified in revision.difference(stored))
    new = [*filter(None, unseen)]
    if new:
        with suppress(VaultError):  # In a project that cannot be written, they are read again.
            vault.put_notes((_NOTE + json.dumps(file.name), file.dataset, json.dumps(file)) for file in new)
    unchanged = (file for version, file in stored.items() if version in revision)
    return sorted([*unchanged, *new], key=lambda file: file.modified)


def _stored_files(vault: Vault) -> Iterator[IndexedFile]:
    for _, note in vault.notes_by_dataset(f"{_NOTE}*"):
        try:
            yield IndexedFile(*json.loads(note))
        except ValueError, TypeError:
            continue


def _read(project: Path, vault: Vault, name: str, modified: int) -> IndexedFile | None:
    """It is None for a file of another kind, a damaged one, and one whose dataset the vault lacks."""
    path = project / "signatures" / name
    statements: tuple[SignerStatement, ...]
    if path.match("[!.]*.received") and (frames := read_received([path])):
        _, frame = frames[0]
        dataset, author, statements = frame.dataset, "", frame.statements
    elif path.match("[!.]*.json") and (signatures := signatures_in([path])):
        statement = signatures[0].statement
        dataset, author, statements = statement.dataset, statement.author, (statement,)
    else:
        return None
    if (record := noted_record(vault, dataset)) is None:
        return None
    terms = terms_of(record, statements, is_received=not author)
    return IndexedFile(name, modified, dataset, author, sorted(terms))
