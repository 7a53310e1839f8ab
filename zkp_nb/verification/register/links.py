"""Reads a link to a register, as `verdict_link` or an agreement's page has it."""

from __future__ import annotations

import os
import re
from pathlib import Path
from typing import Final, NamedTuple

from zkp_nb.errors import MethodError
from zkp_nb.formats.methods.ids import AGREED
from zkp_nb.formats.register import REFERENCE

_BARE_LINK: Final = re.compile(r"[\w-]+([.:][\w-]+)+(/.*)?/register/")


class Link(NamedTuple):
    """The parts of a link.

    Attributes:
        position: the entry of one particular result; None for the newest.
        agreement_id: "" if the link has none.
    """

    address: str
    reference: str
    position: int | None
    agreement_id: str


def is_link(text: object) -> bool:
    """Whether an argument is a web address, and no path. It may lack its https://, which `parse_link` reports."""
    if not isinstance(text, str | Path):
        return False
    return _has_scheme(str(text)) or bool(_BARE_LINK.match(str(text)) and not os.path.exists(text))


def _has_scheme(link: str) -> bool:
    return link.lower().startswith(("http://", "https://"))


def parse_link(link: str) -> Link:
    """Raises `MethodError` unless it leads to an agreement in a register."""
    if not _has_scheme(link):
        raise MethodError("That link does not begin with https://.", todo="Put https:// before it.")
    address, _, place = link.rpartition("/register/")
    named = re.search(rf"({REFERENCE})(?:/([0-9]{{1,9}})\.result)?", place)
    if not (address and named):
        raise MethodError(
            "That is not the link of a publication.", todo="Copy all of it, and put it in quotes."
        )
    agreement_id = re.search(rf"\bid=({AGREED}[a-z2-7-]+)", place)
    position = int(named[2]) if named[2] else None
    return Link(address, named[1], position, agreement_id[1] if agreement_id else "")
