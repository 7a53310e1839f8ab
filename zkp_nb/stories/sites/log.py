"""The log of a site. It has only the register's entries, since a project's own log holds private commits."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path
from typing import Final, Literal

from pydantic import ValidationError

from zkp_nb.errors import LedgerError
from zkp_nb.formats.documents import Frozen
from zkp_nb.formats.history import History, IncludedEntry
from zkp_nb.formats.merkle import leaf_hash
from zkp_nb.formats.note import Checkpoint, NoteError, Signer
from zkp_nb.formats.receipt import Inclusion
from zkp_nb.formats.register import RegisterEntry
from zkp_nb.ledger import tree
from zkp_nb.ledger.identity import derive_signer
from zkp_nb.ledger.keys import required_signer
from zkp_nb.util.swapping import current_folder

REGISTER: Final = "register"
LOG: Final = "log.json"

GET_IT_AGAIN: Final = "Get the site's folder again from its host or its repository."


class _LogFile(Frozen):
    kind: Literal["site"] = "site"
    version: Literal[1] = 1
    address: str
    checkpoint: str
    entries: tuple[RegisterEntry, ...]


class SiteLog:
    """The entries of a site, with the hashes of their Merkle tree."""

    def __init__(self, address: str, entries: Sequence[RegisterEntry] = ()) -> None:
        self._address = address
        self._hashes: list[bytes] = []
        self.signer = site_signer(address)
        self.entries: list[RegisterEntry] = []
        self.extend(entries)

    @classmethod
    def read(cls, folder: Path, address: str) -> SiteLog:
        """Returns the log in a site's folder, or an empty one. Raises `LedgerError` unless the user signed it."""
        stored = _read_file(folder)
        if stored is None:
            return cls(address)
        if stored.address != address:
            raise LedgerError(
                f"{folder} holds the site {stored.address}, and a site's address is permanent.",
                todo="Give that address, or a new folder for the other one.",
            )
        log = cls(address, stored.entries)
        try:
            checkpoint = Checkpoint.open(stored.checkpoint.encode(), log.signer.key)
        except NoteError:
            raise LedgerError(
                f"Another key than yours published the site in {folder}.",
                todo="Restore that key with `zkp key restore FILE`, or use a folder and an address of your own.",
            ) from None
        if checkpoint != log.checkpoint():
            raise LedgerError(f"The log of the site in {folder} was edited.", todo=GET_IT_AGAIN)
        return log

    def extend(self, entries: Sequence[RegisterEntry]) -> None:
        """Appends entries."""
        leaves = [leaf_hash(entry.leaf()) for entry in entries]
        self._hashes += tree.hashes_to_append(len(self.entries), leaves, self._read_hashes)
        self.entries += entries

    def checkpoint(self, size: int | None = None) -> Checkpoint:
        """The head of the log, or of its first entries."""
        size = len(self.entries) if size is None else size
        return Checkpoint(self.signer.name, size, tree.root(size, self._read_hashes))

    def history(self, reference: str) -> History:
        """Signs the entries of an agreement, as of the last update."""
        size = len(self.entries)
        included = tuple(
            IncludedEntry(
                entry=entry,
                inclusion=Inclusion.of(index, tree.inclusion_proof(index, size, self._read_hashes)),
            )
            for index, entry in enumerate(self.entries)
            if entry.agreement == reference
        )
        history = History(
            agreement=reference, included=included, checkpoint=self._signed_head(), time=self.entries[-1].time
        )
        return history.signed_by(self.signer)

    def to_bytes(self) -> bytes:
        """The content of its file."""
        stored = _LogFile(address=self._address, checkpoint=self._signed_head(), entries=tuple(self.entries))
        return stored.model_dump_json(indent=1).encode()

    def _signed_head(self) -> str:
        return self.signer.sign(self.checkpoint().text()).decode()

    def _read_hashes(self, positions: Sequence[int]) -> list[bytes]:
        return [self._hashes[position] for position in positions]


def site_signer(address: str) -> Signer:
    """The key of a site's log. It follows from the user's key, so that a backup needs no other."""
    return derive_signer(required_signer(), f"site {address}")


def logged_address(folder: Path) -> str:
    """The address of the site in a folder; "" if it has none. Nothing is verified."""
    stored = _read_file(folder)
    return stored.address if stored else ""


def _read_file(folder: Path) -> _LogFile | None:
    path = current_folder(folder / REGISTER) / LOG
    try:
        return _LogFile.model_validate_json(path.read_bytes().removeprefix(b"\xef\xbb\xbf"))
    except FileNotFoundError:
        return None
    except OSError as error:
        raise LedgerError(
            f"{path} cannot be read.", why=f"{error.strerror}.", todo="Name a folder that you can read."
        ) from None
    except ValidationError, LedgerError:
        raise LedgerError(
            f"{path} is damaged, or is of a later release.", todo=f"{GET_IT_AGAIN} Or upgrade zkp-nb."
        ) from None
