"""Reads a custodian's files for a method, and collects everything that is wrong with them before it refuses any."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cache, partial
from itertools import chain
from typing import NamedTuple

import numpy as np

from zkp_nb.circuits.naming import fence
from zkp_nb.errors import MethodError, TableError, ZkpError
from zkp_nb.formats.handovers import AcceptedFinding
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.heading_rules import READER
from zkp_nb.proving.project.source_files import ReadTable, read_checked_source, read_tables
from zkp_nb.signing.files.findings import BadRow, DataRefused, Finding, parse_accepted
from zkp_nb.signing.files.inspection import inspect_file
from zkp_nb.signing.files.located import LocatedTable
from zkp_nb.signing.files.raw import Mask, Positions
from zkp_nb.signing.files.structure import (
    lone_text_rows,
)
from zkp_nb.signing.files.unread_columns import unread_columns
from zkp_nb.signing.files.values import (
    infinity_findings,
)
from zkp_nb.stories.custody.label_uses import label_uses
from zkp_nb.stories.custody.relevance import harmless_findings
from zkp_nb.table import DataFile, Table
from zkp_nb.util.reasons import as_reason


class SourceCells(NamedTuple):
    """Some columns of a source, in the rows at these positions."""

    source: str
    columns: tuple[str, ...]
    rows: Positions


class Violation(NamedTuple):
    """A condition of a method that the data do not meet, and the cells at fault if it can be traced to any."""

    sentence: str
    cells: Sequence[SourceCells]


class UnmetConditions(MethodError):
    """The data do not meet some conditions of a method."""

    def __init__(self, violations: Sequence[Violation], todo: str) -> None:
        self.violations = violations
        why = " ".join(violation.sentence for violation in violations)
        super().__init__("The data do not fit the method, so nothing is signed.", why=why, todo=todo)


@dataclass
class InspectedSource:
    """A table to sign, with the findings on its file.

    Attributes:
        cells: what the conditions are tested on. In it, the `unfit` cells, which the method cannot read, are null.
        sheet: the sheet that was read, or "".
        unread_columns: those of its file that no source loads.
    """

    file: DataFile
    table: ReadTable
    cells: Table
    findings: list[Finding] = field(default_factory=list)
    unfit: dict[str, Mask] = field(default_factory=dict)
    sheet: str = ""
    unread_columns: Sequence[str] = ()

    @property
    def accepted(self) -> tuple[AcceptedFinding, ...]:
        """What its statement says, once the inspection has passed."""
        names = sorted({(finding.kind, finding.column) for finding in self.findings})
        return tuple(AcceptedFinding(kind=kind, column=column) for kind, column in names)

    def locate(self) -> LocatedTable:
        """Reads the raw cells of its file. They are not kept, since they take as much memory as the table."""
        return LocatedTable(self.file, self.table.reading, self.table.frame)


class Inspection:
    """The sources of one handover.

    Args:
        method: without one, our own reader reads the file, and refuses what is ambiguous.
        accept: the values of `--accept`.
    """

    def __init__(self, method: Method | None, accept: str | Iterable[str] = ()) -> None:
        self.method = method
        self.sources: dict[str, InspectedSource] = {}
        self._accepted = parse_accepted(accept)
        if self._accepted and method is None:
            raise MethodError(
                "Findings can be accepted only in a handover for a method.",
                todo="Give the method, or the reading option that the refusal names.",
            )

    def add(self, file: DataFile, name: str | None) -> list[str]:
        """Reads and inspects a file, and returns the names of its sources. Raises if it cannot be read at all."""
        tables = read_tables(file, name, self.method, self._read_source)
        for source, table in tables.items():
            self.sources.setdefault(source, InspectedSource(file, table, table.cells))
        names = list(tables)
        if self.method:
            located = {source: self.sources[source].locate() for source in names}
            sheets = {source: _sheet_of(table) for source, table in located.items()}
            agreed = [source.reading.part for source in self.method.sources.values() if source.reading]
            for source, cells in located.items():
                self.sources[source].sheet = sheets[source]
                on_sheet = (other for name, other in located.items() if sheets[name] == sheets[source])
                loaded = {column for other in on_sheet for column in other.frame.names}
                self.sources[source].unread_columns = [
                    name for name in unread_columns(cells) if name not in loaded
                ]
                self._inspect(self.method, source, cells, [*sheets.values(), *agreed])
        return names

    def conclude(self, check: Callable[[Mapping[str, Table]], list[str]]) -> list[str]:
        """Runs a check of the method's conditions on all sources, and returns its notes.

        Raises:
            DataRefused: with all findings that are not accepted, and all unmet conditions.
        """
        self._dismiss_harmless_findings()
        every = [finding for source in self.sources.values() for finding in source.findings]
        findings = [finding for finding in every if not finding.is_accepted_by(self._accepted)]
        try:
            notes = check({name: source.cells for name, source in self.sources.items()})
        except UnmetConditions as error:
            raise DataRefused(
                [*findings, *self.condition_findings(error.violations)],
                error.todo,
                reading_notes(self.sources),
            ) from None
        except ZkpError as error:
            if as_reason(error.why).code == "infinite-value":
                parts = (part for source in self.sources.values() for part in source.locate().parts)
                findings += [
                    replace(finding, advice=error.why)
                    for part in parts
                    for finding in infinity_findings(part)
                ]
            if not findings:
                raise
        if findings:
            raise DataRefused(findings, notes=reading_notes(self.sources))
        unused = [
            name for name in self._accepted if not any(finding.is_accepted_by([name]) for finding in every)
        ]
        return notes + [f"There is no finding {fence(name)} to accept." for name in sorted(unused)]

    def _dismiss_harmless_findings(self) -> None:
        """Turns each finding on which no figure depends into a note."""
        if self.method is None or any(source.unfit for source in self.sources.values()):
            return
        doubts = [
            (name, finding)
            for name, source in self.sources.items()
            for finding in source.findings
            if (finding.kind or finding.is_correctable) and not finding.is_accepted_by(self._accepted)
        ]
        tables = {name: source.cells for name, source in self.sources.items()}
        for name, finding in harmless_findings(self.method, tables, doubts):
            self.sources[name].findings.remove(finding)
            self.sources[name].table.notes.append(f"{finding.sentence} No figure depends on that.")

    def _read_source(self, file: DataFile, method: Method, name: str) -> ReadTable:
        if name in self.sources:
            raise MethodError(f"Two files are given for the source {fence(name)}.", todo="Leave one out.")
        try:
            return read_checked_source(file, method, name)
        except (TableError, MethodError) as error:
            from zkp_nb.stories.custody.unfit_sources import diagnose  # Only a refusal needs it.

            self.sources[name] = diagnose(file, method, name, error)
            return self.sources[name].table

    def _inspect(self, method: Method, name: str, table: LocatedTable, read_sheets: Sequence[str]) -> None:
        source = self.sources[name]
        findings, notes = inspect_file(
            table, label_uses(method, name), read_sheets, is_unfit=bool(source.unfit)
        )
        source.findings += findings
        source.table.notes.extend(notes)

    def condition_findings(self, violations: Sequence[Violation]) -> Iterable[Finding]:
        """Yields the unmet conditions with the rows at fault."""
        locate = cache(lambda name: self.sources[name].locate())

        def list_rows(parts: Sequence[SourceCells]) -> Iterable[BadRow]:
            return chain.from_iterable(
                locate(part.source).bad_rows(part.rows, part.columns) for part in parts
            )

        has_unfit_cells = any(
            mask.any() for source in self.sources.values() for mask in source.unfit.values()
        )
        blamed = [cells for violation in violations for cells in violation.cells]
        text_rows = {}
        for name in dict.fromkeys(cells.source for cells in blamed):
            failing = np.concatenate([cells.rows for cells in blamed if cells.source == name])
            text_rows[name] = _text_rows_among(locate(name), failing)
            if len(text_rows[name]):
                yield Finding(
                    "Rows with text in only one cell look like subheadings or footnotes.",
                    "Delete such rows from the file. If one is a person, fill in its other cells.",
                    rows=partial(list_rows, [SourceCells(name, (), text_rows[name])]),
                    count=len(text_rows[name]),
                )
        for violation in violations:
            parts = [*map(self._without_unfit, violation.cells)]
            has_rows = any(len(part.rows) for part in parts)
            parts = [
                part._replace(rows=part.rows[~np.isin(part.rows, text_rows[part.source])]) for part in parts
            ]
            count = sum(len(part.rows) for part in parts)
            # A condition may fail only because the unfit cells were left empty, or only in the rows of text.
            if count or not (has_unfit_cells or has_rows):
                yield Finding(violation.sentence, rows=partial(list_rows, parts), count=count)

    def _without_unfit(self, cells: SourceCells) -> SourceCells:
        rows = cells.rows
        for column, is_unfit in self.sources[cells.source].unfit.items():
            if column in cells.columns:
                rows = rows[~is_unfit[rows]]
        return cells._replace(rows=rows)


def reading_notes(sources: Mapping[str, InspectedSource]) -> list[str]:
    """What was left out or assumed in reading the sources, each sentence with its file."""
    notes = (f"{source.file.name}: {note}" for source in sources.values() for note in source.table.notes)
    return [*dict.fromkeys(notes)]


def _text_rows_among(table: LocatedTable, rows: Positions) -> Positions:
    """Those that look like subheadings or footnotes in the file of a standard method."""
    if len(table.parts) > 1 or table.parts[0].options.reader != READER:
        return rows[:0]
    return np.unique(rows[lone_text_rows(table.parts[0])[rows]])


def _sheet_of(table: LocatedTable) -> str:
    raw = table.parts[0].raw
    return raw.sheet.name if raw and raw.sheet else ""
