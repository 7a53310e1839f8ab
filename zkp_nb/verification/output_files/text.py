"""The bytes of an output file in a text format."""

from __future__ import annotations

import csv
from collections.abc import Iterator, Sequence
from itertools import groupby
from typing import Final

from zkp_nb.errors import TableError
from zkp_nb.formats.methods.files import OutputFile
from zkp_nb.verification.output_files.grid import Cell, Grid, Published, is_number
from zkp_nb.verification.output_files.json_text import json_text
from zkp_nb.verification.output_files.shown import showings_of

_LATEX_ESCAPES: Final = {ord(sign): f"\\{sign}" for sign in "&%$#_{}"} | {
    ord("~"): r"\textasciitilde ", ord("^"): r"\textasciicircum ", ord("\\"): r"\textbackslash ",
}  # fmt: skip


def text_bytes(file: OutputFile, published: Published, newline: str = "\n") -> bytes:
    """Raises as `file_bytes`."""
    grids = [Grid(table, published, file.library) for table in file.tables]
    options = grids[0].options
    if file.format == "json":
        text = json_text(grids)
    elif file.format == "text":
        text = "".join(showing.text for showing in showings_of(file.shown, [file], published))
    else:
        text = {"csv": _csv_text, "latex": _latex_text, "markdown": _markdown_text}[file.format](grids[0])
    try:
        return (text + options.end).replace("\n", newline).encode(options.encoding)
    except LookupError:
        raise ImportError(f"This Python lacks the encoding {options.encoding}") from None
    except UnicodeEncodeError:
        raise TableError(
            f"{file.name} would have a character that {options.encoding} lacks.",
            todo="Agree on a method that writes UTF-8.",
        ) from None


def _csv_text(grid: Grid) -> str:
    """The quoting of the module `csv` differs between versions of Python, and from that of polars."""
    options = grid.options

    def field(cell: Cell) -> str:
        text = grid.spell(cell)
        is_quoted = (
            options.quoting == csv.QUOTE_ALL
            or (
                options.quoting == csv.QUOTE_NONNUMERIC
                and not (isinstance(cell, int | float) and text == str(cell))
            )
            or any(sign in text for sign in f'{options.sep}"\r\n')
            or (cell == "" if grid.library == "polars" else not text and len(grid.columns) == 1)
        )
        return '"' + text.replace('"', '""') + '"' if is_quoted else text

    rows: list[Sequence[Cell]] = [*grid.header(), *grid.rows]
    return "".join(options.sep.join(map(field, row)) + options.lineterminator for row in rows)


def _latex_text(grid: Grid) -> str:
    options, labels = grid.options, len(grid.index)

    def field(cell: Cell) -> str:
        text = grid.spell(cell, "NaN", "{:.6f}")
        return text.translate(_LATEX_ESCAPES) if options.escape and isinstance(cell, str) else text

    def spans(headings: Sequence[str]) -> Iterator[str]:
        for heading, run in groupby(headings):
            yield rf"\multicolumn{{{count}}}{{r}}{{{heading}}}" if (count := len([*run])) > 1 else heading

    levels = [[*map(field, row)] for row in grid.level_rows(labels - 1) if options.header]
    header = [[*row[:labels], *spans(row[labels:])] for row in levels[:-1]] + levels[-1:]
    header += [[*map(field, row)] for row in grid.index_row() if options.header]
    alignment = "l" * labels + "".join("lr"[_is_numeric(column)] for column in grid.columns[labels:])
    lines = [
        rf"\begin{{tabular}}{{{options.column_format or alignment}}}",
        r"\toprule",
        *(" & ".join(row) + r" \\" for row in header),
        r"\midrule",
        *(" & ".join(map(field, row)) + r" \\" for row in grid.rows),
        r"\bottomrule",
        r"\end{tabular}",
    ]
    titles = [
        rf"\{name}{{{text}}}"
        for name, text in (("caption", options.caption), ("label", options.label))
        if text
    ]
    if titles or options.position:
        lines = [
            r"\begin{table}" + f"[{options.position}]" * bool(options.position),
            *titles,
            *lines,
            r"\end{table}",
        ]
    return "\n".join(lines) + "\n"


def _markdown_text(grid: Grid) -> str:
    """The `pipe` format of tabulate. Unlike that, it escapes what would start another cell or row."""
    columns = []
    for heading, cells in zip([*grid.index, *grid.names], grid.columns, strict=True):
        spelled = (grid.spell(cell, "nan", "{:g}") for cell in (heading, *cells))
        title, *texts = (" ".join(text.replace("|", r"\|").splitlines()) for text in spelled)
        if is_numeric := _is_numeric(cells):
            decimals = [
                len(text) - at if (at := text.find("." if "." in text else "e")) >= 0 else 0 for text in texts
            ]
            most = max(decimals, default=0)
            texts = [text + " " * (most - count) for text, count in zip(texts, decimals, strict=True)]
        width = max([len(title) + 2, *map(len, texts)])
        title, *texts = (
            f" {text.rjust(width) if is_numeric else text.ljust(width)} " for text in (title, *texts)
        )
        rule = "-" * (width + 1)
        columns.append([title, f"{rule}:" if is_numeric else f":{rule}", *texts])
    return "\n".join(f"|{'|'.join(row)}|" for row in zip(*columns, strict=True))


def _is_numeric(cells: Sequence[Cell]) -> bool:
    return all(cell is None or is_number(cell) for cell in cells)
