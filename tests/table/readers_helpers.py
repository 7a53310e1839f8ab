"""What test_readers.py shares with other tests."""

from __future__ import annotations

import shlex
from pathlib import Path
from typing import Any

import openpyxl
import pytest

from zkp_nb.cli.reading import FileOptions
from zkp_nb.errors import TableError
from zkp_nb.table.files import read
from zkp_nb.table.readers.options import Reading

TABLE = {"item": ["bolts", "nüts", "screws"], "units": [1200, 950, 12500], "price": [2.5, -0.1, 1234.75]}
ROWS = [list(TABLE), *map(list, zip(*TABLE.values(), strict=True))]


def saved(content: str | bytes, name: str = "a.csv") -> str:
    Path(name).write_bytes(content.encode() if isinstance(content, str) else content)
    return name


def workbook(**sheets: list[list[Any]]) -> str:
    book = openpyxl.Workbook()
    book.remove(book.active)
    for name, rows in sheets.items():
        sheet = book.create_sheet(name)
        for row in rows:
            sheet.append(row)
    book.save("a.xlsx")
    return "a.xlsx"


def told(name: str, flags: str = "") -> tuple[dict[str, list[Any]], str]:
    """The table under the options of a command line, and the notes."""
    words, values = shlex.split(flags), {}
    for flag, value in zip(words[::2], words[1::2], strict=True):
        option = flag[2:].replace("-", "_")
        values.setdefault(f"{option}s" if option in ("type", "null_value") else option, []).append(value)
    reading = Reading(FileOptions(values).file(Path(name)))
    return read(reading).to_pydict(), " ".join([*reading.omitted, *reading.notes])


def refusal(name: str, flags: str = "") -> str:
    with pytest.raises(TableError) as caught:
        told(name, flags)
    return str(caught.value)
