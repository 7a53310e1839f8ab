"""Tells a header from a first row of data. A dummy file copies the header, so it must not be somebody's row."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from typing import Final

from zkp_nb.errors import TableError
from zkp_nb.stories.dummies.forms import shape_of
from zkp_nb.table.readers import layout
from zkp_nb.table.readers.options import DataFile

_EMAIL: Final = re.compile(r"\S+@\S+\.\w+")
_SERIAL: Final = re.compile(r"\d{3}")


def require_header(file: DataFile, header: layout.Row, body: Sequence[layout.Row]) -> None:
    """Raises `TableError` if the first row has a cell that is evidently data."""
    numbers = [heading for heading in header if layout.is_value(heading)]
    has_number = numbers and not layout._is_series(numbers)
    if has_number or any(_is_data(heading, cells) for heading, cells in _columns(header, body)):
        raise TableError(
            f"The first row of {file.name!r} may be data, so it is not copied as a header.",
            todo=f"Add {file.option('header_rows', 0)} if it is data, or "
            f"{file.option('header_rows', 1)} if it holds the column names.",
        )


def is_like_its_rows(header: layout.Row, body: Sequence[layout.Row]) -> bool:
    """Whether nothing marks the row as a header."""
    return all(shape_of(heading) in map(shape_of, cells) for heading, cells in _columns(header, body))


def continues_its_rows(header: layout.Row, body: Sequence[layout.Row]) -> bool:
    """Whether one of the row's cells seems to continue its column, so that the row is probably somebody's."""
    return any(_continues(heading, cells) for heading, cells in _columns(header, body))


def _columns(header: layout.Row, body: Sequence[layout.Row]) -> Iterator[tuple[str, list[str]]]:
    for place, heading in enumerate(header):
        cells = [row[place] for row in body if row != header and place < len(row) and row[place].strip()]
        if heading.strip() and cells:
            yield heading, cells


def _is_data(heading: str, cells: Sequence[str]) -> bool:
    is_address = bool(_EMAIL.fullmatch(heading)) and any(map(_EMAIL.fullmatch, cells))
    return is_address or heading in cells


def _continues(heading: str, cells: Sequence[str]) -> bool:
    shape = shape_of(heading)
    alike = [cell for cell in cells if shape_of(cell) == shape]
    if layout.is_value(heading) or 2 * len(alike) <= len(cells):
        return False
    # Such as E1000 above E1001, or Ada Ames above Ada Bell and Bo Ames.
    words_below = {word for cell in alike for word in cell.split()}
    return bool(_SERIAL.search(heading)) or words_below.issuperset(heading.split())
