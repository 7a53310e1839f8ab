"""What a project remembers of the signatures on its datasets. All of it is private.

signatures/DATASET.KEY.json     a `KeptSignature`; a hash of its period, if it has one, follows the key
signatures/ID.use               an empty file, by which the user lets frames use that setup
signatures/setups/ID.bases      a trusted setup that a signer made
signatures/requests/ID/         a request that was written, with the rows of any frame until a reply is adopted
"""

from __future__ import annotations

import os
import time
from collections.abc import Iterable
from contextlib import suppress
from pathlib import Path
from typing import Final, NamedTuple

from pydantic import ValidationError

from zkp_nb.errors import ZkpError
from zkp_nb.formats.documents import Frozen, sha256_hex
from zkp_nb.formats.signed_datasets import SignerStatement
from zkp_nb.util.files import write_private

type Revision = frozenset[tuple[str, int]]
"""The name of each file in `signatures`, and its time in nanoseconds."""

_FEW_FILES: Final = 32
"""So many are listed each time."""

_CLOCK_TICK: Final = 0.03
"""Seconds within which two changes may give a folder the same time."""

_MAX_LISTING_AGE: Final = 2.0
"""Seconds after which a listing is repeated, since a file that is overwritten in place leaves its folder's time."""


class _Listing(NamedTuple):
    """A folder's files, and its own inode and times then. `first_seen` and `valid_until` are by the monotonic clock."""

    revision: Revision = frozenset()
    folder_state: tuple[int, ...] = ()
    first_seen: float = 0.0
    valid_until: float = 0.0


_listings: Final[dict[Path, _Listing]] = {}


class KeptSignature(Frozen):
    """A signer's statement on one of the project's datasets.

    Attributes:
        table: the name under which it was signed.
        file: where its values were read from, relative to the project's folder.
    """

    statement: SignerStatement
    table: str
    file: str

    def save(self, project: Path) -> None:
        """Keeps it in the place of any earlier statement of its key on its dataset for the same period."""
        dataset, key, period = _subject(self.statement)
        hashes = [sha256_hex(text.encode())[:16] for text in (key, period) if text]
        name = f"{dataset[:24]}.{'.'.join(hashes)}.json"
        write_private(project / "signatures" / name, self.model_dump_json(indent=2))


def _subject(statement: SignerStatement) -> tuple[str, str, str]:
    return statement.dataset, statement.key, " ".join(statement.period.split())


def order_of(statement: SignerStatement) -> tuple[str, ...]:
    """Returns the key that sorts statements, the oldest first."""
    return statement.date, *_subject(statement)[1:]


def read_signatures(project: Path) -> list[KeptSignature]:
    """The signatures that a project has adopted, the oldest first. A damaged one is skipped."""
    return signatures_in(project.glob("signatures/[!.]*.json"))


def signatures_in(files: Iterable[Path]) -> list[KeptSignature]:
    """Returns the valid signatures in some files, the oldest first, without any that another of them replaces."""
    signatures = []
    for path in files:
        with suppress(OSError, ValidationError, ZkpError):
            signature = KeptSignature.model_validate_json(path.read_bytes())
            if signature.statement.is_signed():
                signatures.append(signature)
    signatures.sort(key=lambda signature: order_of(signature.statement))
    # Up to 0.5.0 a file's name had no period, so such a file may have been replaced under another name.
    latest = {_subject(signature.statement): signature for signature in signatures}
    return [signature for signature in signatures if latest[_subject(signature.statement)] is signature]


def signatures_revision(project: Path) -> Revision:
    """Returns a value that changes whenever a reply is adopted, also by another process.

    A step asks many times, so a large folder is not listed again while its own time shows no change.
    """
    folder = project / "signatures"
    last = _listings.get(folder, _Listing())
    try:
        status = folder.stat()
        state = status.st_ino, status.st_mtime_ns, status.st_ctime_ns
        now = time.monotonic()
        if state == last.folder_state and now < last.valid_until:
            return last.revision
        with os.scandir(folder) as files:
            revision = frozenset((file.name, file.stat().st_mtime_ns) for file in files if file.is_file())
    except OSError:
        return frozenset()
    if len(revision) <= _FEW_FILES:
        return revision
    first_seen = last.first_seen if state == last.folder_state else now
    is_lasting = now - first_seen > _CLOCK_TICK and _shows_changes(status.st_mtime_ns, revision)
    _listings[folder] = _Listing(revision, state, first_seen, now + _MAX_LISTING_AGE if is_lasting else now)
    return revision


def _shows_changes(folder_time: int, revision: Revision) -> bool:
    """Whether a folder's time follows its files closely. Some file systems round it, and some never change it."""
    return folder_time % 10**9 != 0 and all(modified <= folder_time for _, modified in revision)


def signers_setups_folder(project: Path) -> Path:
    """Where a project keeps the setups that came with signers' replies."""
    return project / "signatures" / "setups"


def request_folder(project: Path, request_id: str) -> Path:
    """Where a project keeps what it needs to check the replies to a request."""
    return project / "signatures" / "requests" / request_id
