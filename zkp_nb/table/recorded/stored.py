"""How a handover read its file. It travels in the opening, and the commitment shows whether it is true."""

from __future__ import annotations

import json
import os
from collections.abc import Hashable, Mapping
from dataclasses import fields, replace
from pathlib import Path
from typing import Any, Final

from pydantic import Field, JsonValue, ValidationError

from zkp_nb.errors import ReceiptError
from zkp_nb.formats.documents import Frozen, first_error_text
from zkp_nb.formats.methods.reading import SourceReading
from zkp_nb.formats.records import DatasetRecord
from zkp_nb.table import ColumnType, DataFile
from zkp_nb.table.files import read
from zkp_nb.table.readers.options import Expected, Reading
from zkp_nb.table.recorded.columns import committable_part, names_in
from zkp_nb.table.recorded.names import format_suffix
from zkp_nb.util.addresses import scheme_of
from zkp_nb.util.shared_work import shared_by
from zkp_nb.util.text import printable

_OPTIONS: Final = frozenset(option.name for option in fields(DataFile)[1:] if option.repr)
"""Credentials are not among them."""


def given_options(file: DataFile) -> dict[str, JsonValue]:
    """The reading options that are not left to detection."""
    options = {name: json.loads(json.dumps(getattr(file, name), default=dict)) for name in sorted(_OPTIONS)}
    return {name: value for name, value in options.items() if value not in (None, [], {})}


def chosen_part(file: DataFile) -> str | None:
    """The sheet or the table that its options name."""
    return file.db_table if file.sheet is None else str(file.sheet)


class StoredReading(Frozen):
    """A method's reader, or else ours with the options of a `DataFile`.

    Attributes:
        suffix: that of the file's format.
        families: the type family of each column that a method reads.
        takes_recorded_types: the handover stored no reading for this file, so its record guides our reader.
    """

    suffix: str
    library: SourceReading | None = None
    options: Mapping[str, JsonValue] = Field(default_factory=dict)
    families: Mapping[str, str] = Field(default_factory=dict)
    takes_recorded_types: bool = False

    @classmethod
    def parse(cls, text: str) -> StoredReading | None:
        """That of an opening, if it has one."""
        try:
            return cls.model_validate_json(text) if text else None
        except ValidationError as error:
            raise ReceiptError("The opening is malformed.", why=first_error_text(error)) from None

    @property
    def part(self) -> str:
        """The sheet or the table within the file, or ""."""
        return (
            self.library.part
            if self.library
            else str(self.options.get("sheet", self.options.get("db_table", "")))
        )

    def sentence(self) -> str:
        """It in words, since the sender chose it; "" if everything is detected."""
        if self.library:
            return f"{printable(self.library.sentence())}."
        return f"It is read with the options {json.dumps(self.options)}." if self.options else ""

    def applies_to(self, file: DataFile) -> bool:
        """Whether the file has the format of the signed one, and no option that says otherwise."""
        agrees = all(str(self.options.get(name)) == str(value) for name, value in given_options(file).items())
        return self.suffix == format_suffix(file.name) and (not scheme_of(file) if self.library else agrees)

    def read(self, file: DataFile, *, is_stored: bool = False) -> tuple[object, list[str]]:
        """Returns the frame, and sentences on what was left out or assumed.

        Args:
            is_stored: a commitment or a digest fixes the table already, as in `Expected`.
        """
        frame: object
        if self.library:
            from zkp_nb.table.recorded.libraries import read_source  # It imports pandas and polars.

            frame = read_source(self.library, Path(file), self.families)
            notes = [*getattr(frame, "attrs", {}).get("notes", ())] if self.library.is_by_headings else []
        else:
            reading = Reading(self.with_options(file), Expected(is_stored=is_stored))
            frame = read(reading)
            notes = [*reading.omitted, *reading.notes]
        if not (self.library or self.families):
            return frame, notes
        fitted = committable_part(frame, self.families)
        dropped = sorted({*names_in(frame)} - {*names_in(fitted)})
        return fitted, notes + [f"Column {name!r} cannot be committed, and is left out." for name in dropped]

    def with_options(self, file: DataFile) -> DataFile:
        """A file with the stored options."""
        options: dict[str, Any] = {name: self.options[name] for name in self.options.keys() & _OPTIONS}
        try:
            return replace(file, **options)
        except TypeError, AttributeError:
            raise ReceiptError(
                "The opening is malformed.", why="A reading option has the wrong type."
            ) from None


def reading_for(file: DataFile, stored: StoredReading | None) -> StoredReading:
    """The stored reading if it applies to a file, or else one with the file's own options."""
    if stored and stored.applies_to(file):
        return stored
    return StoredReading(
        suffix=format_suffix(file.name), options=given_options(file), takes_recorded_types=True
    )


def _state_of(file: DataFile, record: DatasetRecord, stored: StoredReading | None) -> Hashable:
    if not os.path.isfile(file.path):
        return object()
    status = os.stat(file.path)
    reading = reading_for(file, stored).model_dump_json()
    return os.path.abspath(file.path), status.st_mtime_ns, status.st_size, record.id, reading


# A file is read to adopt it and again to prove from it, and a workbook takes seconds.
@shared_by(_state_of, limit=16)
def read_as_signed(file: DataFile, record: DatasetRecord, stored: StoredReading | None) -> object:
    """The frame of a signed file."""
    reading = reading_for(file, stored)
    if not reading.takes_recorded_types:
        return reading.read(file, is_stored=True)[0]
    types = {column.name: ColumnType.from_json(column.type) for column in record.data_columns}
    dense = frozenset(
        column.name
        for column in record.data_columns
        if types[column.name].kind == "text" and not column.nullable
    )
    expected = Expected(types, record.n_rows, dense, dense, is_stored=True)
    return read(Reading(reading.with_options(file), expected))
