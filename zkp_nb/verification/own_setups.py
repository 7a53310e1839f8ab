"""Which trusted setups and which drafts are the reader's own.

Only the user's folders can say so. A project may have come with the sender's files, a configured server may be
anybody's, and an installed setup was made by somebody else.

A whole team works under its server's setup. Such a *shared* setup is not the user's own, and a draft under it is their
own only if they logged each of its entries.
"""

from __future__ import annotations

from collections.abc import Iterable
from contextlib import suppress
from pathlib import Path
from typing import Final, TypeAlias

from zkp_nb.formats.records import AssertedEntry, DatasetEntry, ProofEntry, sha256_hex
from zkp_nb.srs import DEVELOPMENT_FOLDER, cache_folder, srs_id_of
from zkp_nb.util.files import data_folder
from zkp_nb.verification.trust import YOU, Trust

Entry: TypeAlias = DatasetEntry | ProofEntry | AssertedEntry

DRAFT_CONTRIBUTOR: Final = "the author"
"""The name in a setup for drafts. It outlives its publication, and the next one may appear under another name."""


def is_own_setup(srs_id: str, trust: Trust | None = None) -> bool:
    """Whether it is the user's development setup, or that of one of their drafts.

    Args:
        trust: in that setup. Only its contributions show that it was made for a draft.
    """
    # A setup that the user made for an agreement, or as a signer, is for the proofs of others.
    if (
        trust
        and trust.known == (YOU,)
        and [maker.name for maker in trust.contributions] == [DRAFT_CONTRIBUTOR]
    ):
        return True
    with suppress(OSError):
        return srs_id == srs_id_of((cache_folder() / DEVELOPMENT_FOLDER / "vk").read_bytes())
    return False


def is_own_work(srs_id: str, entries: Iterable[Entry], trust: Trust | None = None) -> bool:
    """Whether some entries under a setup are a draft that nobody but the user can have made."""
    with suppress(OSError):
        if _marker(srs_id).exists():
            return all(_entry_marker(entry).exists() for entry in entries)
        return is_own_setup(srs_id, trust)
    return False


def remember_entries(setups: Iterable[str], entries: Iterable[Entry]) -> None:
    """Records that the user has made some entries, if any of their setups is shared."""
    with suppress(OSError):  # The entries are still good. Their check then needs `--allow draft`.
        if any(_marker(srs_id).exists() for srs_id in setups):
            for marker in map(_entry_marker, entries):
                marker.parent.mkdir(parents=True, exist_ok=True)
                marker.touch()


def remember_servers_setup(srs_id: str) -> None:
    """Records that a setup is shared: this user works under a server's, or a server shares theirs."""
    with suppress(OSError):  # The proof is still good. Its check then needs `--allow draft`.
        _marker(srs_id).parent.mkdir(parents=True, exist_ok=True)
        _marker(srs_id).touch()


def _marker(srs_id: str) -> Path:
    return data_folder() / "own-setups" / srs_id


def _entry_marker(entry: Entry) -> Path:
    digest = sha256_hex(entry.canonical())
    return data_folder() / "own-entries" / digest[:2] / digest
