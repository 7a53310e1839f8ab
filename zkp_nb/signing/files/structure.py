"""Findings on which sheets, rows and columns of a file were read."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from dataclasses import replace
from typing import Final

import numpy as np
import pyarrow as pa
import pyarrow.compute as pc

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import listed
from zkp_nb.formats.methods.heading_rules import match_key
from zkp_nb.signing.files.findings import BadRow, Finding
from zkp_nb.signing.files.located import LocatedFile
from zkp_nb.signing.files.raw import (
    Mask,
    RawTable,
    Sheet,
    as_mask,
    blank_cells,
    locate_header,
    matches,
)
from zkp_nb.table.readers.layout import Footer, find_footer, is_value
from zkp_nb.table.readers.options import DataFile, Reading

_SUMMARY_WORD: Final = r"(?i)\b(?:(?:sub)?totals?|sum|summe|gesamt|average|mean|median)\b"
_DELETE: Final = "Delete such rows from the file."


def unread_sheets(part: LocatedFile, read_elsewhere: Collection[str]) -> list[Sheet]:
    """The sheets with content that no source of the method reads."""
    return [sheet for sheet in part.raw.other_sheets if sheet.name not in read_elsewhere] if part.raw else []


def sheet_findings(part: LocatedFile, read_elsewhere: Collection[str]) -> Iterator[Finding]:
    """Yields the signs that the wrong sheet was read, or too few. A sheet that was chosen by name is the right one."""
    raw = part.raw
    if raw is None or raw.sheet is None or part.options.text("sheet_name sheet"):
        return
    reads = f"The method reads the sheet {fence(raw.sheet.name)} of {part.file.name}"
    if raw.sheet.is_hidden:
        yield Finding(f"{reads}, which is hidden.", "Delete that sheet if it is outdated.", "hidden-sheet")
    similar = [
        f"the {'hidden ' * sheet.is_hidden}sheet {fence(sheet.name)}"
        for sheet in unread_sheets(part, read_elsewhere)
        if _is_similar(sheet, raw.sheet, part.families or raw.header)
    ]
    if similar:
        yield Finding(
            f"{reads}, and leaves out a similar table in {listed(similar)}.",
            "Put all rows that count into one sheet, and delete the others.",
            "unread-sheet",
        )


def _is_similar(other: Sheet, read: Sheet, names: Collection[str]) -> bool:
    """Whether a sheet has most of the headings and rows below them, or continues the table without a header."""
    count, header = locate_header(other.head, names)
    if count:
        return 3 * count > 2 * len(names) and header + 1 < len(other.head)
    types = [*map(is_value, read.head[-1])]
    return len(types) > 2 and any(types) and types == [*map(is_value, other.head[header])]


def layout_findings(part: LocatedFile) -> Iterator[Finding]:
    """Yields the findings on the lines and headings of a text file or a sheet."""
    raw = part.raw
    if raw is None:
        return
    if raw.irregularity:
        advice = "Correct that line, and check that the file is complete."
        yield Finding(raw.irregularity, advice, "irregular-lines")
    for name in part.families:
        same = [str(at) for at, heading in enumerate(raw.header, 1) if match_key(heading) == match_key(name)]
        # A script that also reads the second column, under the name that its library gives it, knows of both.
        second_names = (match_key(name), f"{match_key(name)}.1", f"{match_key(name)}_duplicated_0")
        if name and len(same) > 1 and sum(match_key(other) in second_names for other in part.families) == 1:
            yield Finding(
                f"Columns {listed(same)} of {part.file.name} have the same heading, {fence(name)}. "
                "The method reads only one of them.",
                "Rename the columns that it should not read.",
                "repeated-heading",
                name,
            )
        if name in part.positions and part.grid_rows is not None and raw.merged:
            yield from part.finding(
                "merged-cells",
                f"{fence(name)} has merged cells. All but the first would be read as empty, or as a hidden value.",
                "Unmerge them, and give every row its value.",
                _misread_merged_cells(part, raw, name),
                name,
            )
    yield from _unread_rows(part, raw)


def _misread_merged_cells(part: LocatedFile, raw: RawTable, name: str) -> Mask:
    """A covered cell can keep a value of its own, which some readers take and others drop."""
    column = part.positions[name]
    texts = np.array([""] * raw.grid.above + raw.grid.columns[column].to_pylist(), object)
    is_covered = np.zeros(len(texts), np.bool_)
    shown = np.full(len(texts), "", object)
    for (top, left), (bottom, right) in raw.merged:
        if left <= column <= right and top < len(texts):
            is_covered[top + (column == left) : bottom + 1] = True
            shown[top : bottom + 1] = texts[top] if column == left else ""
    rows = part.row_numbers - 1
    is_empty = blank_cells(part.frame[name] if part.frame else part.written(name))
    is_misread: Mask = is_covered[rows] & (is_empty | (texts != shown)[rows])
    return is_misread


def _unread_rows(part: LocatedFile, raw: RawTable) -> Iterator[Finding]:
    """A reader may drop data as a footer or a bad line. A row limit or a list of rows is the method's own choice."""
    options = part.options
    is_chosen = options.get("nrows n_rows") or isinstance(options.get("skiprows"), list | tuple)
    if part.grid_rows is None or not part.n_rows or not options.is_library or is_chosen:
        return
    is_unread = ~np.logical_and.reduce(raw.blank)
    is_unread[: part.grid_rows[0]] = False
    is_unread[part.grid_rows] = False
    rows = np.flatnonzero(is_unread)
    first = raw.grid.columns[0].take(rows)
    is_data = ~matches(first, _SUMMARY_WORD)
    if comment := options.text("comment comment_prefix"):
        is_data &= ~as_mask(pc.starts_with(first, comment))
    for everywhere, where_read in zip(raw.blank, part.blank, strict=True):
        is_data &= ~everywhere[rows] | where_read.any()
    for name in part.positions.keys() & part.columns_of("number"):
        is_data &= matches(raw.grid.columns[part.positions[name]].take(rows), r"^\W*(?:\d|$)")

    def list_rows() -> Iterator[BadRow]:
        for row in rows[is_data].tolist():
            values = {name: raw.grid.columns[at][row].as_py() for name, at in [*part.positions.items()][:4]}
            yield part.bad_row(row + raw.grid.above + 1, values)

    if is_data.any():
        yield Finding(
            "The method's reader skips rows that look like data.",
            "Lay the file out like the dummy data of the method, with the same footer.",
            "unread-rows",
            rows=list_rows,
            count=int(is_data.sum()),
        )


def row_findings(part: LocatedFile, known_labels: Collection[str]) -> Iterator[Finding]:
    """Yields the findings on rows that were read and are probably no data.

    Args:
        known_labels: the strings that the method tests for. A script that mentions `Total` expects such rows.
    """
    if part.n_rows < 2 or not part.fields:
        return
    is_empty = np.logical_and.reduce(part.blank)
    yield from _surplus_rows(part, "empty-row", "Empty rows", _empty_in_all_columns(part, is_empty))
    if len(part.fields) > 1:
        is_heading = np.ones(part.n_rows, np.bool_)
        headings = part.raw.header if part.raw and part.grid_rows is not None else []
        for column, heading in zip(
            part.fields, headings or [field.name for field in part.fields], strict=True
        ):
            if is_heading.any():
                is_heading &= as_mask(pc.equal(column.text, pa.scalar(heading))) & (not is_value(heading))
        yield from _surplus_rows(part, "heading-row", "Rows that repeat the headings", is_heading)
    footer = _footer_of(part, is_empty)
    is_total = _labelled_totals(part, footer.labelled, is_empty)
    is_total[footer.start : footer.notes_start] = True
    is_total &= ~is_empty
    is_total[footer.notes_start :] = False
    for column in part.fields if is_total.any() else ():
        labels = column.text.filter(is_total)
        is_known = as_mask(pc.is_in(labels, pa.array([*known_labels], labels.type)))
        is_total[is_total.copy()] = ~(is_known & matches(labels, _SUMMARY_WORD))
    yield from _surplus_rows(part, "totals-row", "Rows that look like totals", is_total)
    if part.grid_rows is not None:
        is_note = (np.arange(part.n_rows) >= footer.notes_start) & ~is_empty
        yield from _surplus_rows(part, "note-row", "Rows that look like footnotes", is_note)


def _surplus_rows(part: LocatedFile, kind: str, subject: str, where: Mask) -> Iterator[Finding]:
    for finding in part.finding(kind, f"{subject} would be counted as data.", _DELETE, where):
        yield replace(finding, surplus_rows=np.flatnonzero(where) + part.first_row)


def lone_text_rows(part: LocatedFile) -> Mask:
    """The rows of a wide table that have words in one cell and nothing else, as a subheading or a footnote has."""
    has_words = np.zeros(part.n_rows, np.bool_)
    if part.grid_rows is not None and len(part.fields) > 2:
        is_lone = np.sum(part.blank, axis=0) == len(part.fields) - 1
        for column in part.fields:
            has_words[is_lone] |= matches(column.text.filter(is_lone), r"\pL")
    return has_words


def _footer_of(part: LocatedFile, is_empty: Mask) -> Footer:
    """As `zkp commit` finds it, which skips empty rows."""
    rows = np.flatnonzero(~is_empty)
    labelled = np.zeros_like(is_empty)
    if len(rows) < 2:
        return Footer(part.n_rows, part.n_rows, "", labelled)
    fields = part.fields
    blank = part.blank
    if is_empty.any():
        fields = [replace(column, text=column.text.take(rows), rows=column.rows[rows]) for column in fields]
        blank = [column[rows] for column in blank]
    delimiter = part.raw.grid.delimiter if part.raw else ""
    footer = find_footer(Reading(DataFile(part.file.path)), fields, blank, delimiter)
    labelled[rows] = footer.labelled
    positions = np.append(rows, part.n_rows)
    return Footer(positions[footer.start], positions[footer.notes_start], footer.why, labelled)


def _empty_in_all_columns(part: LocatedFile, is_empty: Mask) -> Mask:
    """In a narrow table, or among a few selected columns, an empty row is just a record with missing values."""
    if part.grid_rows is not None:
        return is_empty & (len(part.fields) > 1)
    if part.frame is None or len(part.frame.names) < 3 or part.options.get("columns usecols"):
        return np.zeros_like(is_empty)
    for name in part.frame.names:
        if is_empty.any():
            is_empty = is_empty & as_mask(pc.equal(part.frame[name], pa.scalar("")))
    return is_empty


def _labelled_totals(part: LocatedFile, labelled: Mask, is_empty: Mask) -> Mask:
    """Sum is also a surname, and Total Rewards a department. So such a row must lack a cell that all others have."""
    has_gap = np.logical_or.reduce(part.blank) & ~is_empty
    candidates = labelled.copy()
    is_total = np.zeros_like(labelled)
    for column in part.fields[:3]:
        candidates[has_gap] |= matches(column.text.filter(has_gap), _SUMMARY_WORD)
        is_total[labelled] |= matches(column.text.filter(labelled), r"(?i)total|zwischensumme")
    is_data = ~candidates & ~is_empty
    if not is_data.any():
        return np.zeros_like(labelled)
    for blank in part.blank:
        if not (blank & is_data).any():
            is_total |= candidates & blank
    return is_total
