"""Runs every inspection on the file of a table."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import first_few, listed
from zkp_nb.signing.files.findings import Finding
from zkp_nb.signing.files.located import LocatedTable
from zkp_nb.signing.files.structure import (
    layout_findings,
    row_findings,
    sheet_findings,
    unread_sheets,
)
from zkp_nb.signing.files.values import (
    LabelUse,
    label_findings,
    null_word_notes,
    number_findings,
)


def inspect_file(
    table: LocatedTable, uses: Mapping[str, LabelUse], read_sheets: Sequence[str], *, is_unfit: bool = False
) -> tuple[list[Finding], list[str]]:
    """Returns the findings and the notes on the file of a table.

    Args:
        uses: what is done with each column of labels.
        read_sheets: the sheets that any source reads.
    """
    findings: list[Finding] = []
    notes: list[str] = []
    known_labels = {label for use in uses.values() for label in use.constants}
    for part in table.parts:
        findings += sheet_findings(part, read_sheets)
        findings += layout_findings(part)
        findings += row_findings(part, known_labels)
        findings += number_findings(part)
        # The errors of an unfit source are listed already.
        if part.raw and part.raw.sheet and not is_unfit:
            # Imported on first use, since it loads pandas and calamine.
            from zkp_nb.signing.files.formulas import inspect_formulas

            on_formulas, formula_notes = inspect_formulas(part, part.raw.sheet.name)
            findings += on_formulas
            notes += formula_notes
        notes += null_word_notes(part)
        if not part.options.reader:
            continue  # The reader of `zkp commit` has made its own notes.
        if unread := [fence(sheet.name) for sheet in unread_sheets(part, read_sheets)]:
            notes.append(f"These sheets are not read: {listed(first_few(unread, 10))}.")
        if part.failure or (part.raw and part.grid_rows is None):
            notes.append(f"Only the values that the method read could be inspected. {part.failure}".strip())
    for column, use in uses.items():
        if column in table.frame.names:
            findings += label_findings(table, column, use)
    return findings, notes
