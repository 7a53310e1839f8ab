"""What a signer keeps in their data folder: the setups that they made, and what they committed and signed. No cells."""

from __future__ import annotations

from collections.abc import Collection
from contextlib import suppress
from pathlib import Path

from pydantic import Field, ValidationError

from zkp_nb.errors import LedgerError, ZkpError
from zkp_nb.formats.documents import Frozen, sha256_hex
from zkp_nb.formats.records import DatasetRecord
from zkp_nb.formats.signed_datasets import SignerStatement
from zkp_nb.util.files import data_folder, write_private


class OwnSignature(Frozen):
    """A statement as its signer keeps it.

    Attributes:
        digest: of the table's values. An author can have the same ones signed again under another id.
    """

    statement: SignerStatement
    digest: str = Field(repr=False)
    is_withdrawn: bool = False

    def save(self) -> None:
        """Keeps it, in the place of any earlier record of the statement."""
        _save(self, data_folder() / "signing" / f"{sha256_hex(self.statement.canonical())[:32]}.json")


class OwnDataset(Frozen):
    """A dataset that the signer has committed. If the same table is signed for another period, it keeps its id."""

    record: DatasetRecord
    seed: str = Field(pattern="^[0-9a-f]{64}$", repr=False)

    @classmethod
    def find(cls, purpose: str) -> OwnDataset | None:
        """Returns the one that was saved for a purpose, unless it is lost or damaged."""
        with suppress(OSError, ValidationError, ZkpError):
            return cls.model_validate_json(_dataset_file(purpose).read_bytes())
        return None

    def save(self, purpose: str) -> None:
        """Keeps it under a text that says which table it is, for whom, and under which setup."""
        _save(self, _dataset_file(purpose))


def _dataset_file(purpose: str) -> Path:
    return data_folder() / "signing" / "datasets" / f"{sha256_hex(purpose.encode())[:32]}.json"


def _save(record: Frozen, path: Path) -> None:
    try:
        write_private(path, record.model_dump_json())
    except OSError as error:
        raise LedgerError(
            f"The signature cannot be recorded in {path.parent}.",
            why=f"{error.strerror}.",
            todo="Set ZKP_NB_DATA to a folder that you can write to.",
        ) from None


def own_setups_folder() -> Path:
    """Where the bases of the signer's setups are, each in a file that is named after its id."""
    return data_folder() / "signing" / "setups"


def own_signatures(key: str) -> list[OwnSignature]:
    """What a key has signed on this account, the oldest first."""
    signatures = []
    for path in data_folder().glob("signing/[!.]*.json"):
        with suppress(OSError, ValidationError, ZkpError):
            signature = OwnSignature.model_validate_json(path.read_bytes())
            if signature.statement.key == key:
                signatures.append(signature)
    return sorted(signatures, key=lambda signature: signature.statement.date)


def signatures_on_same_values(key: str, datasets: Collection[str]) -> list[OwnSignature]:
    """The signatures of a key on these datasets, and on all others with their values."""
    signatures = own_signatures(key)
    digests = {signature.digest for signature in signatures if signature.statement.dataset in datasets}
    return [signature for signature in signatures if signature.digest in digests]


def usual_domain(key: str) -> str:
    """The domain in the latest statement of a key that names one, or ""."""
    domains = [signature.statement.domain for signature in own_signatures(key) if signature.statement.domain]
    return domains[-1] if domains else ""
