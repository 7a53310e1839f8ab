"""Which trusted setups are the reader's own.

Only the user's folders can say so. A project may have come with the sender's files, a configured server may be
anybody's, and an installed setup was made by somebody else.
"""

from __future__ import annotations

from contextlib import suppress
from pathlib import Path
from typing import Final

from zkp_nb.srs import DEVELOPMENT_FOLDER, cache_folder, srs_id_of
from zkp_nb.util.files import data_folder
from zkp_nb.verification.trust import YOU, Trust

DRAFT_CONTRIBUTOR: Final = "the author"
"""The name in a setup for drafts. It outlives its publication, and the next one may appear under another name."""


def is_own_setup(srs_id: str, trust: Trust | None = None) -> bool:
    """Whether it is the user's development setup, one of their drafts, or that of a server that has proven for them.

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
        if srs_id == srs_id_of((cache_folder() / DEVELOPMENT_FOLDER / "vk").read_bytes()):
            return True
    with suppress(OSError):
        return _marker(srs_id).exists()
    return False


def remember_servers_setup(srs_id: str) -> None:
    """Records that a server has worked for this user under its own setup."""
    with suppress(OSError):  # The proof is still good. Its check then needs `--allow draft`.
        _marker(srs_id).parent.mkdir(parents=True, exist_ok=True)
        _marker(srs_id).touch()


def _marker(srs_id: str) -> Path:
    return data_folder() / "own-setups" / srs_id
