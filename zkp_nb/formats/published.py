"""The values of a table, as a receipt holds them (docs/specification/receipts.md, "Published values")."""

from __future__ import annotations

import re
from os import PathLike
from pathlib import Path
from typing import Annotated, Final, TypeAlias

from pydantic import Field

from zkp_nb.formats.documents import Document

MAX_CELLS: Final = 10_000
"""Rows times columns of a published table."""

MAX_BYTES: Final = 1024 * 1024
"""Of its rows as canonical JSON."""

Rows: TypeAlias = tuple[tuple[str | None, ...], ...]


def output_name(file: str | PathLike[str]) -> str:
    """The name of the output that a file holds: its own, without the suffixes of its format."""
    return re.sub(r"(?<=.)\.[A-Za-z]+(\.(gz|bz2|xz|zst|zip))?$", "", Path(file).name)


class PublishedValues(Document):
    """An output of a receipt's entry, with its opening.

    Attributes:
        rows: the canonical text of each value, or None for null, in the record's order of columns.
        labels: how many of the last columns label the rows, and are shown first. No proof covers it.
        seed, proof: as in an opening.
    """

    rows: Annotated[Rows, Field(max_length=MAX_CELLS)]
    labels: Annotated[int, Field(ge=0, le=MAX_CELLS)]
    seed: Annotated[str, Field(pattern=r"^[0-9a-f]{64}$", repr=False)]
    proof: Annotated[str, Field(pattern=r"^[0-9a-f]{192}$", repr=False)]
