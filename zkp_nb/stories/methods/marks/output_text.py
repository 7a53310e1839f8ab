"""The outputs of a cell as lines of text, with each row of a table on one line."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from html.parser import HTMLParser
from itertools import groupby, zip_longest
from typing import Final

from zkp_nb.frontends.python.document import Output

_CELL_END: Final = "\N{UNIT SEPARATOR}"
"""Follows each cell of an HTML table. Python takes it for white space."""

_RICH_HTML: Final = '<pre style="white-space:pre;'
_RICH_WIDTH: Final = 115
"""The columns of rich's console in Jupyter."""


def output_lines(outputs: Sequence[Output]) -> list[str]:
    """What a cell has printed and displayed, without its errors and warnings."""
    texts = []
    for output in outputs:
        if output.name == "stdout":
            texts.append(output.text)
        elif output.data and output.data.html.startswith(_RICH_HTML):
            texts.append(_rich_text(output.data.plain))
        elif data := output.data:
            is_source = data.plain == "<IPython.core.display.HTML object>"  # A method shows its source text.
            html = data.html if is_source else _HtmlText(data.html).text.strip(" \n")
            texts.append(f"\n{data.markdown or html or data.plain}\n")
    return [*_unwrap_tables("".join(texts).splitlines())]


def _rich_text(coloured: str) -> str:
    """What rich was asked to print. It colours the parts of a number separately, and wraps long lines."""
    text = ""
    width = 0
    for line in re.sub(r"\x1b\[[0-9;]*m|\x1b\]8;.*?\x1b\\", "", coloured).splitlines():
        first_word = line.partition(" ")[0]
        is_wrapped = bool(first_word) and width + len(first_word) >= _RICH_WIDTH
        text += (" " if is_wrapped else "\n") + line
        width = len(line)
    return f"{text}\n"


def find_tables(lines: Sequence[str]) -> Iterator[range]:
    """Yields the line numbers of each HTML table, and of each run of padded lines that have one width."""

    def shape_of(line: str) -> str | int | None:
        if _CELL_END in line:
            return "html"
        return len(line) if "  " in line or "|" in line else None

    start = 0
    for shape, run in groupby(lines, shape_of):
        numbers = range(start, start + len([*run]))
        if shape:
            yield numbers
        start = numbers.stop


class _HtmlText(HTMLParser):
    def __init__(self, html: str) -> None:
        super().__init__()
        self._pieces: list[str] = []
        self.feed(html)
        self.close()
        self.text = "".join(self._pieces)

    def handle_endtag(self, tag: str) -> None:
        if tag in ("td", "th"):
            self._pieces.append(_CELL_END)
        elif tag not in ("thead", "tbody"):
            self._pieces.append("\n")

    def handle_data(self, data: str) -> None:
        if self.lasttag not in ("style", "script"):
            self._pieces.append(re.sub(r"\s+", " ", data))


def _unwrap_tables(lines: list[str]) -> Iterator[str]:
    """pandas prints a wide table in blocks of equal height. A backslash says that another block follows."""
    start = 0
    while start < len(lines):
        if not lines[start].endswith("  \\") or "" not in lines[start:]:
            yield lines[start]
            start += 1
            continue
        height = lines.index("", start) - start
        blocks = [lines[start : start + height]]
        while blocks[-1] and blocks[-1][0].endswith("  \\"):
            start += height + 1
            blocks.append(lines[start : start + height])
        start += height
        yield from map(" ".join, zip_longest(*blocks, fillvalue=""))
