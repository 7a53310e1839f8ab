"""Writes an author's request for a signature on some tables. Nothing is published."""

from __future__ import annotations

import base64
import os
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Final, NamedTuple

from pyrage import x25519

from zkp_nb import srs
from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import listed
from zkp_nb.errors import VaultError
from zkp_nb.formats.bundles import FILES, NOTICE, REQUEST
from zkp_nb.formats.documents import Frozen
from zkp_nb.formats.handovers import check_label
from zkp_nb.progress import Progress
from zkp_nb.proving.disclosure.policy import Policy
from zkp_nb.proving.project.kept_datasets import KeptDataset, ensure_project, keep_dataset
from zkp_nb.proving.project.signatures import request_folder
from zkp_nb.proving.project.source_files import ReadTable
from zkp_nb.proving.vault.step_notes import StepNote
from zkp_nb.signing.author import ensure_key
from zkp_nb.signing.committing import commit_tables, offline_project, opening_of
from zkp_nb.signing.data_files import enclosed_files, relative_path
from zkp_nb.signing.encryption import check_stays_encrypted, encryption_key, parse_recipients
from zkp_nb.signing.messages import (
    MAX_KNOWN_SETUPS,
    MAX_QUERY,
    OfferedDataset,
    Request,
    RequestedTable,
    check_self_contained,
    setup_mark,
    write_message,
)
from zkp_nb.signing.setups import UsableSetup, signers_setups, using_setup
from zkp_nb.table.files import data_file
from zkp_nb.util.commands import shell_command
from zkp_nb.util.files import path_from, write_private
from zkp_nb.util.scratch import confidential_folder
from zkp_nb.util.text import printable

PENDING_FILE: Final = "request.json"

_CONFIDENTIAL: Final = (
    "This file is CONFIDENTIAL. It holds the whole data files, with every column and sheet. "
    "Send it only to the signer, as securely as the data themselves."
)
_ROOM: Final = 2
"""A signer's setup holds this many times the rows that the first story needs, as for a union of two tables."""


class PendingRequest(Frozen):
    """A request as its author's project keeps it.

    Attributes:
        files: where each table's values are, relative to the project's folder.
    """

    request: Request
    files: dict[str, str]


class RequestTerms(NamedTuple):
    """The file of a request, the keys that can open it, its author's name, and what its tables are said to cover."""

    target: Path
    recipients: list[x25519.Recipient]
    author: str
    organisation: str
    period: str

    @classmethod
    def read(
        cls, target: Path, to: str | Sequence[str], author: str, organisation: str, period: str
    ) -> RequestTerms:
        """Checks them before any long work."""
        recipients = parse_recipients(to, "signer")
        check_stays_encrypted(target, recipients, "request", "signer")
        return cls(target, recipients, author, check_label(organisation.strip()), check_label(period.strip()))


class TableToSign(NamedTuple):
    """A table of a request.

    Attributes:
        file: the copy that the signer gets, from which it was `read`.
        origin: the author's own file; None if their notebook made the table.
        kept: its dataset under the request's setup, if it has one.
        note: for a frame, how the notebook got it.
    """

    file: Path
    read: ReadTable
    origin: Path | None
    kept: KeptDataset | None
    note: StepNote | None = None

    @property
    def is_a_file(self) -> bool:
        """Whether it is a file of the author's, as it is."""
        return self.origin is not None or bool(self.note and self.note.files and self.note.is_as_read)

    @property
    def query(self) -> str:
        """The query of which it is the unchanged result, if any."""
        query = self.note.query if self.note and self.note.is_as_read else ""
        return query if len(query) <= MAX_QUERY else f"{query[: MAX_QUERY - 1]}…"


@dataclass(frozen=True, repr=False)
class SignatureRequest:
    """The outcome of `request_signature`. It can be passed wherever its path can.

    Attributes:
        path: the file for the signer. Unless it is encrypted, it is as confidential as the data.
        tables: the names of those that it holds.
        left_out: the names of the story's other tables.
    """

    path: Path
    tables: tuple[str, ...]
    left_out: tuple[str, ...]
    is_encrypted: bool
    _is_of_frame: bool = False
    _replaces_another: bool = False

    def __fspath__(self) -> str:
        return str(self.path)

    def __repr__(self) -> str:
        return "\n".join(map(printable, self.lines()))

    def lines(self) -> Iterator[str]:
        """Yields what the file holds, and the next steps."""
        replaced = ", in place of an earlier request" if self._replaces_another else ""
        yield f"Wrote {self.path}{replaced}. Nothing was published."
        protection = "encrypted to the signer" if self.is_encrypted else "and is NOT encrypted"
        extent = "with every row and column" if self._is_of_frame else "with their whole files"
        yield f"It holds the data of {listed(map(fence, self.tables))}, {extent}, {protection}."
        if self.left_out:
            yield (
                f"It does not hold {listed(map(fence, self.left_out))}. Prepared data may stay unsigned, "
                "but for a reader who names a signer, a story with an unsigned file fails."
            )
        files = ["FILE"] if len(self.tables) == 1 else [f"{table}=FILE" for table in self.tables]
        comparisons = [word for file in files for word in ("--compare", file)]
        command = shell_command("zkp", "sign", self.path.name, *comparisons, "--statement", "TEXT")
        yield f"Send it to your signer, who opens it in JupyterLab or runs: {command}"
        reply = self.path.with_suffix(".signed").name
        yield f"Open their reply in JupyterLab, or run: {shell_command('zkp', 'adopt', reply)}"


def send_request(
    terms: RequestTerms,
    title: str,
    tables: Mapping[str, TableToSign],
    project: Path,
    shared: UsableSetup | None,
    setup_rows: int,
    largest_rows: int,
    progress: Progress | None,
) -> None:
    """Writes a request, and keeps in the project what is needed to check its reply.

    Args:
        shared: a setup that the signer can trust. Under it, the datasets are committed here, and so keep their ids.
        setup_rows, largest_rows: the size of setup that the proofs need, and their largest table.
    """
    is_padded = Policy.from_environment().pads_sources
    offered = _offer(tables, project, shared, setup_rows, is_padded, progress) if shared else {}
    key = srs.known_key(shared.srs_id) if shared else None
    request_id = os.urandom(16).hex()
    known = [setup.srs_id for setup in signers_setups(project, largest_rows or 1)][:MAX_KNOWN_SETUPS]
    request = Request(
        id=request_id,
        title=title,
        author=ensure_key(terms.author),
        organisation=terms.organisation,
        period=terms.period,
        reply_to=encryption_key(),
        rows=min(_ROOM * largest_rows, srs.MAX_ROWS) or 1,
        is_padded=is_padded,
        verification_key=base64.b64encode(key or b"").decode(),
        known_setups=tuple(setup_mark(request_id, srs_id) for srs_id in known),
        tables=tuple(
            RequestedTable(
                name=name,
                reading=table.read.reading,
                digest=table.read.cells.digest.hex(),
                is_prepared=not table.is_a_file,
                query=table.query,
                dataset=offered.get(name),
            )
            for name, table in tables.items()
        ),
    )
    for requested in request.tables:
        check_self_contained(requested)
    _keep(request, tables, project.absolute())
    members: dict[str, Path | bytes] = {
        NOTICE: f"{_CONFIDENTIAL}\n".encode(),
        REQUEST: request.model_dump_json().encode(),
    }
    places = []
    for number, table in enumerate(tables.values()):
        file = data_file(table.file)
        places.append(f"{number}/{relative_path(file)}")
        members.update({f"{FILES}/{number}/{place}": path for place, path in enclosed_files(file).items()})
    write_message(terms.target, "request", members, terms.recipients, places)


def _offer(
    tables: Mapping[str, TableToSign],
    folder: Path,
    setup: UsableSetup,
    setup_rows: int,
    is_padded: bool,
    progress: Progress | None,
) -> dict[str, OfferedDataset]:
    """Commits the tables that have no dataset yet, keeps them in the project, and returns all with their openings."""
    read = {name: table.read for name, table in tables.items()}
    kept = {name: table.kept for name, table in tables.items() if table.kept}
    offered = {}
    with (
        confidential_folder() as scratch,
        using_setup(setup, setup_rows, progress),
        offline_project(scratch / "project", is_padded=is_padded) as project,
    ):
        for name, dataset in commit_tables(project, read, kept, progress).items():
            opening = opening_of(project, read[name], dataset, progress)
            offered[name] = OfferedDataset(record=dataset.record, opening=opening)
            if name not in kept:
                keep_dataset(folder, dataset, read[name].cells.digest, is_logged=True, is_fresh=False)
    return offered


def _keep(request: Request, tables: Mapping[str, TableToSign], project: Path) -> None:
    """A reply is checked against the author's own values, so the project must find them again."""
    folder = request_folder(project, request.id)
    files = {}
    try:
        ensure_project(project)
        for number, (name, table) in enumerate(tables.items()):
            file = table.origin or folder / f"{number}{table.file.suffix}"
            if table.origin is None:
                write_private(file, table.file.read_bytes())
            files[name] = path_from(project, file)
        write_private(folder / PENDING_FILE, PendingRequest(request=request, files=files).model_dump_json())
    except OSError as error:
        raise VaultError(
            f"The project {project} cannot keep the request, so none was written.",
            why=f"{error.strerror}.",
            todo="Name a folder that you can write to, with --project.",
        ) from None
