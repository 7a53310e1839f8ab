"""The name and the key under which an author publishes."""

from __future__ import annotations

import getpass
import re
import unicodedata

from zkp_nb.ledger.keys import create_key, own_signer


def default_author() -> str:
    """The name of the user's signing key, or else of their account."""
    if signer := own_signer():
        return signer.name
    try:
        return getpass.getuser()
    except (KeyError, OSError):  # A container may run under an id without a name.
        return "author"


def ensure_key(author: str) -> str:
    """Returns the user's public key. If they have none, one is created with a name like the author's."""
    if signer := own_signer():
        return str(signer.key)
    letters = unicodedata.normalize("NFKD", author).encode("ascii", "ignore").decode()
    name = re.sub(r"[^\w@.]+", "-", letters).strip("-")
    return create_key(name[:100] or "author")
