"""Explains why a file does not fit a method: the cells that are no numbers, or where the headings really are."""

from __future__ import annotations

import warnings
from collections.abc import Collection, Iterator
from pathlib import Path
from typing import Final, NamedTuple, TypeAlias

import numpy as np
import numpy.typing as npt
import pandas as pd
import pyarrow as pa
import pyarrow.compute as pc

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import first_few, listed
from zkp_nb.formats.methods.heading_rules import READER
from zkp_nb.signing.files.findings import Finding
from zkp_nb.signing.files.located import LocatedFile
from zkp_nb.signing.files.raw import Mask, as_mask, locate_header, matches
from zkp_nb.signing.files.values import parse_numbers
from zkp_nb.table.readers.fields import NULL_WORDS
from zkp_nb.table.readers.options import WORDS

_Values: TypeAlias = "pd.Series[float] | pd.Series[bool] | pd.Series[str] | pd.Series[pd.Timestamp]"

NEEDED_VALUES: Final = {
    "number": (
        "a number",
        "Write plain numbers with the agreed decimal mark. Write 0 for no amount, and leave an unknown one empty.",
    ),
    "bool": ("True or False", "Write one of these two words."),
    "time": ("a date", "Write all dates in the same form."),
    "string": ("text", "Store these cells as text."),
}
"""For each type of column, what its cells must hold and how to correct them."""


class UnfitCells(NamedTuple):
    """The findings on one column and the rows that they list. `values` replaces a column of the wrong type."""

    findings: list[Finding]
    is_bad: Mask
    values: _Values | None


def unfit_cells(part: LocatedFile, mistyped: Collection[str]) -> dict[str, UnfitCells]:
    """For each column of the method, the cells that it cannot read.

    Args:
        mistyped: the columns that were read with another type than the method needs.
    """
    failed = _failed_cells(part)
    columns = {}
    for name in part.families:
        errors = failed.get(part.positions.get(name, -1), {})
        rows = [part.bad_row(row, {name: text}) for row, text in errors.items()]
        is_bad = np.isin(part.row_numbers, [*errors])
        values = None
        findings = []
        if rows:
            sentence = f"{fence(name)} has an error such as #N/A, or a formula without a stored result."
            advice = "Recalculate the workbook in a spreadsheet program, correct or clear these cells, and save it."
            findings.append(Finding(sentence, advice, rows=rows.copy, count=len(rows)))
        if name in mistyped:
            values, is_other = _typed_values(part, name)
            needed, advice = NEEDED_VALUES[part.families[name]]
            sentence = f"The method needs {needed} in {fence(name)}, but some cells have something else."
            findings += part.finding("", sentence, advice, is_other & ~is_bad, name)
            is_bad |= is_other
            if part.families[name] == "bool" and not is_bad.any():
                is_bad = values.isna().to_numpy()
                sentence = (
                    f"{fence(name)} has empty cells, so the method's reader takes True and False for numbers."
                )
                advice = "Fill in these cells, or ask for an agreement whose dummy data have an empty cell there too."
                findings += part.finding("", sentence, advice, is_bad, name)
        columns[name] = UnfitCells(findings, is_bad, values)
    return columns


def _typed_values(part: LocatedFile, name: str) -> tuple[_Values, Mask]:
    """A column in the type that the method needs, and the cells that do not have that type."""
    family = part.families[name]
    if family == "number":
        numbers, is_text = _numbers_and_text(part, name)
        return pd.Series(numbers), is_text
    assert part.frame
    texts = part.frame[name].to_pandas()
    is_filled = (texts != "").to_numpy()
    values = texts.where(is_filled)
    if family == "bool":
        # Beside an empty cell, pandas turns the booleans of a workbook into numbers.
        words = part.written(name).to_pandas().str.lower()
        values = words.map({"true": True, "false": False}).astype("boolean")
    elif family == "time":
        form = part.options.text("date_format") or None
        with warnings.catch_warnings(action="ignore"):  # They quote cells.
            times = pd.to_datetime(
                values, errors="coerce", format=form, dayfirst=bool(part.options.get("dayfirst")), utc=True
            )
        values = times.dt.tz_localize(None)
    elif part.raw and part.raw.sheet and part.grid_rows is not None and name in part.positions:
        values = values.where(part.raw.text_cells[part.positions[name]][part.grid_rows])
    return values, is_filled & values.isna().to_numpy()


def _numbers_and_text(part: LocatedFile, name: str) -> tuple[npt.NDArray[np.float64], Mask]:
    options = part.options
    texts = part.frame[name] if part.frame else part.written(name)
    numbers = parse_numbers(texts, options.decimal, options.text("thousands"))
    if not (options.is_text and options.is_library):
        # Such a reader converts cell by cell, so the good cells are numbers already.
        converted = parse_numbers(texts)
        numbers = np.where(np.isnan(converted), numbers, converted)
    if options.reader == READER:  # Unlike the libraries, it takes no infinity for an amount.
        numbers = np.where(np.isinf(numbers), np.nan, numbers)
    markers = {""}
    if part.frame is None:
        stated = options.get("na_values null_values") or []
        markers.update(map(str, stated if isinstance(stated, list | tuple) else [stated]))
        if not options.reader.startswith("polars") and options.get("keep_default_na") is not False:
            markers |= NULL_WORDS
    return numbers, np.isnan(numbers) & ~as_mask(pc.is_in(texts, pa.array([*markers], pa.large_string())))


def fraction_findings(part: LocatedFile, name: str) -> list[Finding]:
    """The cells because of which a column that must hold integers is read as floats."""
    assert part.frame
    numbers = parse_numbers(part.frame[name])
    is_fraction = (numbers != np.trunc(numbers)) & ~np.isnan(numbers)
    if part.options.is_text and not part.options.get("thousands"):
        is_fraction |= matches(part.written(name), r"\d[.,eE]")
    if part.options.reader.startswith("pandas"):
        is_fraction |= np.isnan(numbers)
    return part.finding(
        "", f"The method needs an integer in every row of {fence(name)}.", "", is_fraction, name
    )


def _failed_cells(part: LocatedFile) -> dict[int, dict[int, str]]:
    """The errors of a sheet in the rows that were read, by the position of the column and the number of the row."""
    failed: dict[int, dict[int, str]] = {}
    if part.raw and part.raw.sheet:
        from zkp_nb.table.readers.sheets import failed_cells_of  # It imports calamine.

        read = {*part.row_numbers.tolist()}
        for row, column, text in failed_cells_of(Path(part.file), part.raw.sheet.name):
            # If the rows cannot be matched to the sheet, any below the header may have been read.
            if row > part.raw.grid.above if part.grid_rows is None else row + 1 in read:
                failed.setdefault(column, {})[row + 1] = text
    return failed


def layout_causes(part: LocatedFile) -> Iterator[tuple[str, str]]:
    """Yields each probable cause, with its fix, of a library's failure to find the method's columns."""
    raw = part.raw
    if part.failure:
        yield part.failure, "Correct the file, or ask for an agreement that fits it."
    if raw is None or part.options.get("names new_columns"):
        return
    missing = [name for name in part.families if name not in part.positions]
    for sheet in raw.other_sheets if missing else ():
        if raw.sheet and locate_header(sheet.head, part.families)[0] == len(part.families):
            yield (
                f"The method reads the {'hidden ' * raw.sheet.is_hidden}sheet {fence(raw.sheet.name)}, "
                f"but its columns are in the sheet {fence(sheet.name)}.",
                "Put that sheet in the place of the other.",
            )
            return
    if not raw.has_header:
        return
    stated = part.options.get("header")
    expected = part.options.skipped_rows + (stated if isinstance(stated, int) else 0)
    if raw.grid.above > expected and not part.options.get("comment comment_prefix"):
        yield (
            f"The header is in row {raw.grid.above + 1}, but the method expects it in row {expected + 1}.",
            f"Delete rows above the header until it is in row {expected + 1}.",
        )
    agreed = part.options.delimiter or ("\t" if part.options.reader.endswith("table") else ",")
    if raw.grid.delimiter not in ("", agreed):
        yield (
            f"The separator of the file is a {WORDS[raw.grid.delimiter]}, but the method expects {agreed!r}.",
            "Save the file with the expected separator.",
        )
    for name, position in part.positions.items():
        if raw.header[position] != name:
            yield (
                f"The heading {fence(raw.header[position])} differs from {fence(name)} in spaces or case.",
                "Correct the heading.",
            )
    if len(missing) > 1:
        yield f"The missing columns are {listed(first_few([*map(fence, missing)], 20))}.", ""
    if raw.irregularity:
        yield raw.irregularity, "Correct that line."
