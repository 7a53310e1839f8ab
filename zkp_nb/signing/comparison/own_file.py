"""Reads a signer's own file as `zkp commit` would.

The request has no say in it. Otherwise an author could choose the sheet, the separators or the empty cells under which
the file looks like their table.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from functools import cached_property
from typing import Any, Final

import pyarrow as pa

from zkp_nb.formats.methods.heading_rules import match_key
from zkp_nb.signing.files.located import FrameTexts, LocatedFile
from zkp_nb.signing.values import Mask
from zkp_nb.table import DataFile
from zkp_nb.table.files import read, spells_times
from zkp_nb.table.readers.options import Reading
from zkp_nb.table.recorded.names import format_suffix
from zkp_nb.table.recorded.stored import StoredReading, given_options

_UNNAMED: Final = {"Unnamed: 0": "index", "": "index"}
"""What pandas and polars call a first column without a heading, and what our readers call it."""


class OwnFile:
    """A signer's file.

    Args:
        names: the columns of the request.

    Attributes:
        headings: for each of those that the file has, its heading. It may differ from the name in spaces or case.
        notes: sentences on what was left out or assumed.

    Raises:
        TableError: the file cannot be read, or is ambiguous.
    """

    def __init__(self, file: DataFile, names: Sequence[str]) -> None:
        reading = Reading(file)
        self.table = read(reading)
        # The reader leaves out a first column of row numbers, and says how to keep it.
        keeps_index = file.type_option("index", "int")
        if not _UNNAMED.keys().isdisjoint(names) and any(keeps_index in note for note in reading.notes):
            reading = Reading(replace(file, types={**file.types, "index": "int"}))
            self.table = read(reading)
        self.file = reading.file
        self.headings = _find_headings(names, self.table.column_names)
        self.notes = [*reading.omitted, *reading.notes]

    @cached_property
    def located(self) -> LocatedFile:
        """The place of each row in the file. Finding them reads the file again."""
        stored = StoredReading(suffix=format_suffix(self.file.name), options=given_options(self.file))
        return LocatedFile(self.file, stored, FrameTexts(self.table))

    def written_times(self, heading: str) -> Any:
        """Returns a column of times as the file spells it, with their offsets from UTC; None if it stores them."""
        if not spells_times(self.file):
            return None
        as_text = replace(self.file, types={**self.file.types, heading: "text"})
        return read(Reading(as_text))[heading].cast(pa.large_string()).combine_chunks()

    def stored_as_text(self, heading: str) -> Mask | None:
        """Returns for each row whether a sheet stores its cell as text; None if the file is no workbook."""
        raw, rows = self.located.raw, self.located.grid_rows
        position = self.located.positions.get(heading)
        if raw is None or raw.sheet is None or rows is None or position is None:
            return None
        flags: Mask = raw.text_cells[position][rows]
        return flags


def _find_headings(names: Sequence[str], headings: Sequence[str]) -> dict[str, str]:
    by_key: dict[str, list[str]] = {}
    for heading in headings:
        by_key.setdefault(match_key(heading), []).append(heading)
    found = {name: name for name in {*names} & {*headings}}
    for name in names:
        similar = by_key.get(match_key(_UNNAMED.get(name, name)), [])
        if name not in found and len(similar) == 1 and similar[0] not in found.values():
            found[name] = similar[0]
    return found
