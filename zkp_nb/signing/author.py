"""The name and the key under which an author publishes."""

from __future__ import annotations

import getpass
import re
import unicodedata
from contextlib import suppress
from pathlib import Path
from typing import Final

from zkp_nb.ledger.keys import create_key, key_path, own_signer

_WITHOUT_ACCENT: Final = str.maketrans(
    {"ß": "ss", "Æ": "Ae", "æ": "ae", "Œ": "Oe", "œ": "oe", "Þ": "Th", "þ": "th"}
    | dict(zip("ØøŁłĐđÐðı", "OoLlDdDdi", strict=True))
)
"""Latin letters that Unicode does not decompose."""


def default_author() -> str:
    """The name of the user's signing key, or else of their account."""
    if signer := own_signer():
        return _remembered_name(str(signer.key)) or signer.name
    try:
        return getpass.getuser()
    except KeyError, OSError:  # A container may run under an id without a name.
        return "author"


def unasked_author() -> str:
    """The name for a key that is made without showing it first. That of the account would become public."""
    return default_author() if own_signer() else "author"


def ensure_key(author: str) -> str:
    """Returns the user's public key. If they have none, one is created with a name like the author's.

    The first name that they give is remembered, so that a register lists them under one spelling.
    """
    signer = own_signer()
    key = str(signer.key) if signer else create_key(_key_name(author) or "author")
    _remember_name(key, author)
    return key


def create_key_for(name: str) -> str:
    """Creates the user's key, and returns its public half. A name with accents is spelled in ASCII there."""
    key = create_key(name if name.isascii() else _key_name(name))
    _remember_name(key, name)
    return key


def _remember_name(key: str, author: str) -> None:
    if not _remembered_name(key) and author != key.partition("+")[0]:
        with suppress(OSError):  # It only saves typing the name again.
            _name_file().write_text(f"{key}\n{author}", "utf-8")


def _key_name(author: str) -> str:
    letters = (
        unicodedata.normalize("NFKD", author.translate(_WITHOUT_ACCENT)).encode("ascii", "ignore").decode()
    )
    return re.sub(r"[^\w@.]+", "-", letters).strip("-")[:100]


def _remembered_name(key: str) -> str:
    with suppress(OSError, ValueError):
        owner, _, author = _name_file().read_text("utf-8").partition("\n")
        if owner == key:
            return author
    return ""


def _name_file() -> Path:
    return Path(f"{key_path()}.author")
