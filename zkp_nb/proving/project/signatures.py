"""What a project remembers of the signatures on its datasets. All of it is private.

signatures/DATASET.KEY.json     a `KeptSignature`; a hash of its period, if it has one, follows the key
signatures/ID.use               an empty file, by which the user lets frames use that setup
signatures/setups/ID.bases      a trusted setup that a signer made
signatures/requests/ID/         a request that was written, with the rows of any frame until a reply is adopted
"""

from __future__ import annotations

import os
from collections.abc import Hashable
from contextlib import suppress
from pathlib import Path

from pydantic import ValidationError

from zkp_nb.errors import ZkpError
from zkp_nb.formats.documents import Frozen, sha256_hex
from zkp_nb.formats.signed_datasets import SignerStatement
from zkp_nb.util.files import write_private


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


def read_signatures(project: Path) -> list[KeptSignature]:
    """The signatures that a project has adopted, the oldest first. A damaged one is skipped."""
    signatures = []
    for path in project.glob("signatures/[!.]*.json"):
        with suppress(OSError, ValidationError, ZkpError):
            signature = KeptSignature.model_validate_json(path.read_bytes())
            if signature.statement.is_signed():
                signatures.append(signature)
    signatures.sort(key=lambda signature: (signature.statement.date, *_subject(signature.statement)[1:]))
    # Up to 0.5.0 a file's name had no period, so such a file may have been replaced under another name.
    latest = {_subject(signature.statement): signature for signature in signatures}
    return [signature for signature in signatures if latest[_subject(signature.statement)] is signature]


def signatures_revision(project: Path) -> Hashable:
    """A value that changes whenever a reply is adopted, also by another process."""
    try:
        with os.scandir(project / "signatures") as files:
            return frozenset((file.name, file.stat().st_mtime_ns) for file in files if file.is_file())
    except OSError:
        return frozenset()


def signers_setups_folder(project: Path) -> Path:
    """Where a project keeps the setups that came with signers' replies."""
    return project / "signatures" / "setups"


def request_folder(project: Path, request_id: str) -> Path:
    """Where a project keeps what it needs to check the replies to a request."""
    return project / "signatures" / "requests" / request_id
