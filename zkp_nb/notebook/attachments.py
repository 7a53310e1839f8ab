"""Reads the further files that an author seals with a delivery."""

from __future__ import annotations

from collections.abc import Sequence
from os import PathLike
from pathlib import Path
from typing import Any, TypeAlias

from zkp_nb.circuits.naming import fence
from zkp_nb.errors import ReceiptError
from zkp_nb.formats.file_names import normal_name
from zkp_nb.formats.trails import MAX_ATTACHMENT_BYTES, MAX_FILES, is_attachment_name
from zkp_nb.util.files import beginning

Attached: TypeAlias = "str | PathLike[str] | Sequence[str | PathLike[str]]"


def read_attachments(attach: Attached) -> dict[str, bytes]:
    """Returns the content of each file by its name. Raises `ReceiptError` if one cannot be attached."""
    paths: Sequence[Any] = attach if isinstance(attach, list | tuple) else [attach]
    if len(paths) > MAX_FILES or not all(isinstance(path, str | PathLike) for path in paths):
        raise ReceiptError(
            f"`attach` takes the paths of up to {MAX_FILES} files.",
            todo='Write attach=["README.md", "LICENSE"], and give a frame another name.',
        )
    contents: dict[str, bytes] = {}
    for path in paths:
        name = normal_name(Path(path).name)
        if not is_attachment_name(name) or name.casefold() in map(str.casefold, contents):
            raise ReceiptError(
                f"{fence(name)} cannot be attached.",
                why="Its name is repeated, is not valid on every system, or is that of a table or a trail.",
                todo="Rename the file. Deliver a table as a frame, so that it has a trail.",
            )
        contents[name] = beginning(path, MAX_ATTACHMENT_BYTES, "The attachment")
        if len(contents[name]) > MAX_ATTACHMENT_BYTES:
            raise ReceiptError(
                f"{fence(name)} is larger than {MAX_ATTACHMENT_BYTES >> 20} MiB.",
                todo="Send it beside the folder.",
            )
    return contents
