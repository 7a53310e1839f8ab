"""Finds the formulas of a workbook that were read as 0 or as empty, although their results are something else."""

from __future__ import annotations

import json
import subprocess
import sys
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Final, TypeAlias

import numpy as np

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import count_of
from zkp_nb.signing.files import recalculate
from zkp_nb.signing.files.findings import Finding, Replacement
from zkp_nb.signing.files.located import LocatedFile
from zkp_nb.signing.files.unfit import unfit_cells
from zkp_nb.table.readers.sheet_xml import is_xlsx
from zkp_nb.table.readers.sheets import stored_zeros_of

_Value: TypeAlias = str | float | None

_MAX_SECONDS: Final = 300
_ROUNDING_ERROR: Final = 1e-9
_ANY_NUMBER: Final = (np.nan, -1e9, 1e9)
"""An error has no value, so it is harmless only if the figures are the same with each of these."""

_RECALCULATE: Final = "Open the workbook in a spreadsheet program, recalculate all formulas, and save it."


def inspect_formulas(part: LocatedFile, sheet: str) -> tuple[list[Finding], list[str]]:
    """The findings and the notes on the method's columns. The errors of .xlsx files are found while reading."""
    if not is_xlsx(Path(part.file)):
        return [*_error_findings(part)], []
    findings = []
    notes = []
    for name, values in _results_of_stored_zeros(part, sheet).items():
        wrong = {row: value for row, value in values.items() if value is not None and not _is_zero(value)}
        if wrong:
            rows = [part.bad_row(row, {name: "0"}) for row in wrong]
            sentence = f"{fence(name)} stores 0 for formulas that were never calculated, and that give something else."
            finding = Finding(sentence, _RECALCULATE, "uncalculated", name, rows.copy, len(rows))
            findings.append(replace(finding, replacements=_replacements(part, name, wrong)))
        if unknown := sum(value is None for value in values.values()):
            notes.append(
                f"{fence(name)} stores 0 for {count_of(unknown, 'formula')} that may never have been calculated, "
                f"and that could not be checked. {_RECALCULATE}"
            )
    return findings, notes


def _is_zero(value: str | float) -> bool:
    return not isinstance(value, str) and abs(value) < _ROUNDING_ERROR


def _error_findings(part: LocatedFile) -> Iterator[Finding]:
    for name, column in unfit_cells(part, mistyped=()).items():
        for finding in column.findings:
            errors = {row.row: "#" for row in finding.rows()}
            yield replace(finding, column=name, replacements=_replacements(part, name, errors))


def _replacements(part: LocatedFile, name: str, values: Mapping[int, str | float]) -> tuple[Replacement, ...]:
    """What a numeric column could hold instead, given the results of formulas by the numbers of their rows."""
    if part.grid_rows is None or part.families[name] != "number":
        return ()
    places = np.searchsorted(part.row_numbers, [*values]) + part.first_row
    has_text = any(isinstance(value, str) for value in values.values())
    return tuple(
        Replacement(places, [other if isinstance(value, str) else value for value in values.values()])
        for other in (_ANY_NUMBER if has_text else _ANY_NUMBER[:1])
    )


def _results_of_stored_zeros(part: LocatedFile, sheet: str) -> dict[str, dict[int, _Value]]:
    """By column and by the number of the row, for the cells that the method reads."""
    names = {part.positions[name]: name for name in part.families if name in part.positions}
    read = {*part.row_numbers.tolist()}
    cells = [
        (row, column)
        for row, column in stored_zeros_of(Path(part.file), sheet)
        if column in names and (part.grid_rows is None or row + 1 in read)
    ]
    if not cells:
        return {}
    results: dict[str, dict[int, _Value]] = {}
    for (row, column), value in zip(cells, _calculate(Path(part.file), sheet, cells), strict=True):
        results.setdefault(names[column], {})[row + 1] = value
    return results


def _calculate(workbook: Path, sheet: str, cells: Sequence[tuple[int, int]]) -> list[_Value]:
    request = json.dumps([str(workbook), sheet, cells]).encode()
    command = [sys.executable, "-P", recalculate.__file__]
    try:
        process = subprocess.run(
            command, input=request, capture_output=True, timeout=_MAX_SECONDS, check=True
        )
    except OSError, subprocess.SubprocessError:
        return [None] * len(cells)
    return [*json.loads(process.stdout.splitlines()[-1])]
