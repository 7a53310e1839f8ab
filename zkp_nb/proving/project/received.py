"""What a project remembers of the delivered frames whose trails it continues. All of it was checked on arrival.

signatures/DATASET.received     a `ReceivedFrame`
signatures/trails/DIGEST.html   the trail that came with it, under the digest of its manifest
"""

from __future__ import annotations

from collections.abc import Iterable
from contextlib import suppress
from dataclasses import dataclass
from functools import cached_property, lru_cache
from pathlib import Path
from typing import Final

from pydantic import ValidationError

from zkp_nb.errors import ReceiptError, VaultError, ZkpError
from zkp_nb.formats.documents import Frozen, sha256_hex
from zkp_nb.formats.embedded import embedded_receipts
from zkp_nb.formats.note import VerifierKey
from zkp_nb.formats.receipt import ReceiptFile
from zkp_nb.formats.records import AssertedEntry, ProofEntry
from zkp_nb.formats.signed_datasets import SignerStatement
from zkp_nb.proving.vault import Vault
from zkp_nb.util.files import write_private
from zkp_nb.verification.logged_edges import LoggedEdges
from zkp_nb.verification.trails.chain import Chain, read_chain

_NOTE: Final = "received "


@dataclass(frozen=True)
class EarlierTrail:
    """The stretches that lead to a received frame, and their receipts."""

    chain: Chain
    receipts: tuple[ReceiptFile, ...]

    @cached_property
    def edges(self) -> list[tuple[str, LoggedEdges]]:
        """The edges of each of its entries, after the name on the key that has sealed them."""
        stretches = reversed(self.chain.stretches)
        authors = {digest: stretch.author or "" for stretch in stretches for digest in stretch.receipts}
        edges = {}
        for receipt in self.receipts:
            author = _name_on(authors[sha256_hex(receipt.to_bytes())])
            records = receipt.records()
            for entry in receipt.entries:
                if isinstance(entry, ProofEntry | AssertedEntry):
                    label = f"earlier {sha256_hex(entry.canonical())}"
                    named = {table: records[table] for tables in entry.named().values() for table in tables}
                    edges[label] = author, LoggedEdges(label, entry, named)
        return [*edges.values()]


class ReceivedFrame(Frozen):
    """A dataset that a colleague has delivered.

    Attributes:
        trail: the digest of their manifest.
        author: their key.
        statements: what signers have said of the trail's sources.
    """

    dataset: str
    trail: str
    author: str
    statements: tuple[SignerStatement, ...]

    @property
    def author_name(self) -> str:
        """The name on the colleague's key."""
        return _name_on(self.author)

    def save(self, project: Path, trail: bytes) -> None:
        """Keeps it with the file of its trail. That comes first, so that no frame is ever without one."""
        write_private(_trail_file(project, self.trail), trail)
        write_private(
            project / "signatures" / f"{self.dataset[:24]}.received", self.model_dump_json(indent=2)
        )

    def has_trail(self, project: Path) -> bool:
        """Whether the project still has the file of its trail."""
        return _trail_file(project, self.trail).is_file()

    def earlier_trail(self, project: Path) -> EarlierTrail:
        """Returns the trail that came with it. Raises `VaultError` if the project has lost that."""
        try:
            return _read_trail(_trail_file(project, self.trail), self.trail)
        except ZkpError:
            raise VaultError(
                "The project has lost the trail of a delivered frame.",
                todo="Read the delivered file again, with tracking on.",
            ) from None


def note_received(vault: Vault, dataset_id: str, author: str = "") -> None:
    """Remembers that the project has the opening of a dataset from somebody else."""
    vault.put_note(_NOTE + dataset_id, dataset_id, author)


def is_received(vault: Vault, dataset_id: str) -> bool:
    """Whether `note_received` was called for a dataset."""
    return vault.note(_NOTE + dataset_id) is not None


def read_received(files: Iterable[Path]) -> list[tuple[int, ReceivedFrame]]:
    """Returns the frames in some files, each after its file's time, the oldest first. A damaged one is skipped."""
    frames = []
    for path in files:
        with suppress(OSError, ValidationError, ZkpError):
            frames.append((path.stat().st_mtime_ns, ReceivedFrame.model_validate_json(path.read_bytes())))
    return sorted(frames, key=lambda pair: pair[0])


def _name_on(key: str) -> str:
    return VerifierKey.parse(key, "signer").name


def _trail_file(project: Path, digest: str) -> Path:
    return project / "signatures" / "trails" / f"{digest}.html"


@lru_cache(maxsize=8)
def _read_trail(file: Path, digest: str) -> EarlierTrail:
    chain = read_chain(file)
    if chain is None or chain.last.digest != digest:
        raise ReceiptError("It is another trail.")
    receipts = tuple(ReceiptFile.parse(content) for _, content in embedded_receipts(file))
    chain.check_seals(receipts)
    return EarlierTrail(chain, receipts)
