"""Decides what `zkp.deliver` may replace: only files that this project can make again, and that it does not read."""

from __future__ import annotations

import os
from collections.abc import Collection, Iterable, Iterator, Mapping
from contextlib import suppress
from pathlib import Path
from typing import Final

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import first_few, listed
from zkp_nb.errors import ReceiptError
from zkp_nb.formats.file_names import normal_name
from zkp_nb.formats.trails import DATA_SUFFIX, TrailManifest
from zkp_nb.frontends.python.files import statements_of
from zkp_nb.ledger.keys import own_signer
from zkp_nb.notebook import session
from zkp_nb.notebook.code.step_code import reading_calls, text_read_by
from zkp_nb.notebook.shell import cells, variables
from zkp_nb.notebook.tracking import reads
from zkp_nb.proving.project.received import is_received
from zkp_nb.util.swapping import current_folder
from zkp_nb.verification.trails.chain import read_chain
from zkp_nb.verification.trails.delivery import holds_attachment
from zkp_nb.verification.trails.files import is_as_delivered
from zkp_nb.verification.trails.folders import entries_of, files_of, is_document, other_files
from zkp_nb.verification.trails.verdict import TrailAudit

_MAX_NAMED: Final = 4
_NOTE: Final = "delivery "
_ANOTHER_FOLDER: Final = "Name another folder, or delete this one yourself if you no longer need it."


def earlier_delivery(folder: Path, attached: Collection[str] = ()) -> TrailManifest | None:
    """Returns the manifest of this project's delivery in a folder; None if the folder is new, or holds no data.

    Args:
        attached: the names of the files that the new delivery attaches, which may lie there already.

    Raises:
        ReceiptError: it holds somebody else's delivery, or any other data.
    """
    place = current_folder(folder)
    if not place.exists():
        return None
    if not place.is_dir():
        raise ReceiptError(f"{folder} is a file.", todo="Name a folder that is new or empty.")
    chain = read_chain(place)
    own = files_of(chain.last) if chain else []
    if others := [
        path.name for path in other_files(entries_of(place), [*own, *attached]) if not is_document(path)
    ]:
        raise ReceiptError(
            f"{folder} holds {_some(others)}, so nothing was written.",
            why="A delivery replaces only an earlier one, and its reader takes every file for a part of it.",
            todo="Name another folder, or move those files away.",
        )
    if chain and not _is_own(chain.last):
        raise ReceiptError(
            f"{folder} holds a delivery that this project did not write, so nothing was written.",
            why="Its files cannot be made again here.",
            todo=_ANOTHER_FOLDER,
        )
    return chain.last if chain else None


def _is_own(manifest: TrailManifest) -> bool:
    """Whether the user has sealed a delivery, if anyone has, and this project has made or passed on all its frames."""
    signer = own_signer()
    if manifest.author and (signer is None or manifest.author != str(signer.key)):
        return False
    with session.lock:
        project = session.project()
        vault = project.workspace.tables.vault
        for dataset in manifest.frames:
            received = project._setups.signed.received(dataset)
            if received and received.trail not in manifest.continues:
                return False
            if not received and vault.opening(dataset) is None:
                return False
            # No seal says who has delivered a teammate's unsigned table.
            if not received and is_received(vault, dataset) and not vault.note(_NOTE + manifest.digest):
                return False
    return True


def note_own_delivery(manifest: TrailManifest) -> None:
    """Remembers that this project writes a delivery, if that passes on somebody else's table."""
    with session.lock:
        vault = session.project().workspace.tables.vault
        for dataset in manifest.frames:
            if is_received(vault, dataset):
                vault.put_note(_NOTE + manifest.digest, dataset, "own")


def replaced_files(folder: Path, files: Mapping[str, bytes], trail: TrailAudit) -> list[str]:
    """Returns the files of an earlier delivery that some new files, with their trail, would replace or leave out.

    Raises:
        ReceiptError: as `earlier_delivery`; or one of them was edited, or is read and would change.
    """
    attached = [attachment.name for attachment in trail.chain.last.attachments]
    manifest = earlier_delivery(folder, attached)
    entries = entries_of(folder) if folder.exists() else {}
    differing = [name for name in attached if name in entries and not _holds(entries[name], files[name])]
    if edited := [*_edited_frames(manifest, entries), *_users_own(differing, manifest, entries)]:
        raise ReceiptError(
            f"{folder} holds {_some(edited)}, so nothing was written.",
            why="That is not what this project has delivered, and may be the only copy.",
            todo="Name another folder, or move those files away.",
        )
    own = files_of(manifest) if manifest else []
    replaced = [entries[name].name for name in (*own, *differing) if name in entries]
    data_files = [name for name in replaced if name.endswith(DATA_SUFFIX)]
    tables = trail.trace.records
    inputs = {*_paths_read_by_notebook(), *_paths_of_sources(tables)} if data_files else set()
    read = [name for name in data_files if _is_among(folder / name, inputs)]
    if changed := [name for name in read if not _holds(folder / name, files.get(normal_name(name)))]:
        raise ReceiptError(
            f"Your code reads {_some(changed)} in {folder}, so nothing was written.",
            why="The new delivery would replace what it reads.",
            todo=_ANOTHER_FOLDER,
        )
    return replaced


def _edited_frames(manifest: TrailManifest | None, entries: Mapping[str, Path]) -> Iterator[str]:
    """Yields the data files that somebody has written to since their delivery."""
    vault = session.project().workspace.tables.vault
    for delivered in manifest.files if manifest else ():
        file = entries.get(normal_name(delivered.name + DATA_SUFFIX))
        seed = vault.opening(delivered.dataset)
        if file and seed and delivered.content and not is_as_delivered(file, delivered, seed.hex()):
            yield file.name


def _users_own(
    names: Iterable[str], manifest: TrailManifest | None, entries: Mapping[str, Path]
) -> list[str]:
    """Returns those of some files that are no attachments of the earlier delivery."""
    earlier = {attachment.name: attachment for attachment in manifest.attachments} if manifest else {}
    return [
        name for name in names if name not in earlier or not holds_attachment(entries[name], earlier[name])
    ]


def _paths_read_by_notebook() -> Iterator[str]:
    """Yields the paths and patterns that tracking has seen read, and those that the code spells out."""
    yield from map(str, [*reads.files_read])
    for code in cells():
        for statement in statements_of(code):
            for call in reading_calls(statement):
                yield text_read_by(call, _text_of_variable) or ""


def _text_of_variable(name: str) -> object:
    value = variables().get(name)
    return str(value) if isinstance(value, Path) else value


def _paths_of_sources(tables: Iterable[str]) -> list[str]:
    """Returns the files from which any notebook of the project has read some datasets."""
    with session.lock:
        notes = session.project()._step_notes
        return [file for table in tables for note in notes.all_of(table) for file in note.files]


def _is_among(file: Path, inputs: Iterable[str]) -> bool:
    """Whether one of some paths or patterns leads to a file, or to its folder."""
    real = file.resolve()
    for text in filter(None, inputs):
        with suppress(OSError, ValueError):  # It may be a query.
            path = Path(os.path.realpath(os.path.expanduser(text)))
            if path in (real, real.parent) or real.full_match(path):
                return True
    return False


def _holds(file: Path, content: bytes | None) -> bool:
    return file.is_file() and file.read_bytes() == content


def _some(names: Iterable[str]) -> str:
    return listed(first_few([*map(fence, names)], _MAX_NAMED))
