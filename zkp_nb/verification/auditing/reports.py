"""Checks that an HTML report was not edited, and shows the values of its receipts.

The checksum reveals an edit anywhere, but anyone can compute it again. So the tables are also compared with the proofs.
"""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from html import unescape
from pathlib import Path
from typing import Final

from zkp_nb.circuits.naming import fence
from zkp_nb.formats.embedded import MAX_HTML_BYTES, has_checksum, matches_checksum
from zkp_nb.formats.methods.document import Method
from zkp_nb.util.files import beginning
from zkp_nb.util.text import printable
from zkp_nb.verification.auditing.findings import Finding
from zkp_nb.verification.auditing.versions import split_version
from zkp_nb.verification.provenance import Trace
from zkp_nb.verification.published import PublishedTable

_TABLE_START: Final = b'<table class="zkp-values" aria-label="'
_CELL: Final = re.compile(r'<t[hd](?: class="zkp-number")?(?: scope="\w+")?>(<i>null</i>|[^<]*)</t[hd]>')
_FIGURE: Final = re.compile(rb' class="zkp-(?:figure|cell)"[^<>]{0,20}>([^<]*)(</(?:mark|td|th)>)?')
_FRAME: Final = re.compile(r"</?t(?:head|body|r)>")


def check_report(
    path: Path, trace: Trace, method: Method | None = None, table_ids: Mapping[str, str] | None = None
) -> Finding:
    """The finding on an HTML file whose receipts are in the trace. `table_ids` are those of the method's names."""

    def failure(reason: str) -> Finding:
        return Finding("file", False, f"{path} was edited: {reason}. Ask for the file as zkp-nb wrote it.")

    html = beginning(path, MAX_HTML_BYTES, "The report")
    own = (receipt.verdict for receipt in trace.receipts if receipt.name.startswith(f"{path}#"))
    tables = [table for verdict in own for table in verdict.published_tables]
    shown = set[str]()
    for part in html.split(_TABLE_START)[1:]:
        label, _, markup = part.partition(b"</table>")[0].decode(errors="replace").partition('">')
        name = unescape(label)
        matches = {table.id for table in tables if _is_called(table, name) and _shows(markup, table, trace)}
        if not matches:
            return failure(f"it shows other values of {fence(name)} than its receipts prove")
        shown |= matches
    is_page = b'<script type="text/plain" data-receipt="' in html and not has_checksum(html)
    if not is_page and (hidden := [table.name for table in tables if table.id not in shown]):
        return failure(f"it does not show the values of {fence(hidden[0])}")
    if method and not _shows_proven_figures(html, method, trace, table_ids or {}):
        return failure("its notebook shows other figures than its receipts prove")
    if not has_checksum(html):
        detail = f"NOT checked: the text of {path}, which has no checksum. Rely on the results of this audit."
        return Finding("unchecked", True, detail)
    if not matches_checksum(html):
        return failure("its text does not match its checksum")
    if method and method.notebook and not _FIGURE.search(html):
        detail = f"NOT checked: the notebook in {path}, where no figure was found. Rely on the results of this audit."
        return Finding("unchecked", True, detail)
    values = ", and holds the published values of its receipts" if tables else ""
    detail = f"{path} matches its checksum{values}. Its charts, wording and layout are not proven: rely on this audit."
    return Finding("file", True, detail)


def _shows_proven_figures(html: bytes, method: Method, trace: Trace, table_ids: Mapping[str, str]) -> bool:
    """Whether the figures of its notebook, if it has one, are all the proven ones in their order."""
    figures = _FIGURE.findall(html)
    if not figures:
        return True
    # Imported on first use: most reports have no notebook.
    from zkp_nb.verification.shown_cells import fill_notebook
    from zkp_nb.verification.shown_text import figure_texts

    # Earlier releases highlighted typed text. Some showed all digits, and the earliest also kept the prover's types.
    spellings = ((False, False, False), (False, False, True), (False, True, True), (True, True, True))
    notebooks = (
        fill_notebook(
            method,
            trace,
            table_ids,
            as_committed=as_committed,
            has_all_digits=has_all_digits,
            highlights_text=highlights_text,
        )
        for as_committed, has_all_digits, highlights_text in spellings
    )
    texts = [unescape(text.decode(errors="replace")) if end_tag else None for text, end_tag in figures]
    return any(shown is not None and texts == [*figure_texts(shown)] for shown in notebooks)


def _is_called(table: PublishedTable, name: str) -> bool:
    """Under a method, a name is shown without its version."""
    return name in (printable(table.name), printable(split_version(table.name)[0]))


def _shows(markup: str, table: PublishedTable, trace: Trace) -> bool:
    """Whether an HTML table is nothing but the first rows of some of the columns, under their names."""
    rows = [
        [None if text == "<i>null</i>" else unescape(text) for text in _CELL.findall(row)]
        for row in markup.split("<tr>")[1:]
    ]
    if _FRAME.sub("", _CELL.sub("", markup)) or len({*map(len, rows)}) != 1:
        return False
    unmatched = {*zip(*rows, strict=True)} - _columns_of(table, len(rows) - 1)
    if unmatched:
        # Imported on first use: building the classes of plans takes time.
        from zkp_nb.verification.shown_values import possible_spellings

        # A report that was written under a method may be checked without it.
        for spelled in possible_spellings(trace.table(table.id), trace):
            unmatched -= _columns_of(spelled, len(rows) - 1)
    return not unmatched


def _columns_of(table: PublishedTable, height: int) -> set[tuple[str | None, ...]]:
    proven: list[Sequence[str | None]] = [table.columns, *table.values[:height]]
    texts = ([text and printable(text) for text in row] for row in proven)
    return {*zip(*texts, strict=True)}
