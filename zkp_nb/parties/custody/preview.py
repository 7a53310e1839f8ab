"""What a custodian is shown of a handover: the rows that are read, and the figures that will be published."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property
from typing import Final, NamedTuple

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import count_of, first_few, listed
from zkp_nb.errors import TableError
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.files import with_default_files
from zkp_nb.formats.methods.notebook import ROW_COUNT
from zkp_nb.formats.published import MAX_CELLS, Rows
from zkp_nb.formats.records import DatasetRecord
from zkp_nb.methods.evaluation import Result
from zkp_nb.parties.custody.corrections import DIFFERENCING_RISK
from zkp_nb.parties.custody.inspection import InspectedSource, reading_notes
from zkp_nb.proving.bound_table import uncommitted
from zkp_nb.table import from_frame
from zkp_nb.table.cell_texts import cell_texts
from zkp_nb.util.text import printable
from zkp_nb.verification.disclosure.small_groups import FEW_ROWS
from zkp_nb.verification.published import PublishedTable

FEW_PEOPLE: Final = 5
_SHOWN_ROWS: Final = 50


class SmallFigure(NamedTuple):
    """A cell of an output that rests on fewer than five rows. `labels` are those of its row in the output."""

    output: str
    column: str
    labels: tuple[str, ...]
    rows: int

    def __str__(self) -> str:
        where = f" for {', '.join(self.labels)}" if self.labels else ""
        return f"In {fence(self.output)}, {fence(self.column)}{where} rests on {count_of(self.rows, 'row')}."


class CountedResult(NamedTuple):
    """An output, and the number of source rows behind each of its cells: None for a label or an empty cell.

    `supports` is None if they cannot be counted.
    """

    result: Result
    supports: Sequence[Sequence[int | None]] | None

    def small_figures(self, name: str, limit: int = FEW_PEOPLE) -> Iterator[SmallFigure]:
        """Yields its cells that rest on fewer rows than the limit."""
        supports = self.supports or ()
        keys = [at for at in range(len(self.result.columns)) if all(row[at] is None for row in supports)]
        for cells, counts in zip(self.result.cells, supports, strict=False):
            labels = tuple(str(cells[at]) for at in keys if cells[at] is not None)
            for column, count in zip(self.result.columns, counts, strict=True):
                if count and count < limit and column != ROW_COUNT:
                    yield SmallFigure(name, column, labels, count)


@dataclass(frozen=True, repr=False)
class HandoverPreview:
    """What a handover lets the analyst publish. Printing it shows all of this.

    Attributes:
        rows: the number of rows that the method reads from each source.
        accepted: a sentence for each finding that you accept.
        notes: sentences on what was left out or assumed.
    """

    method: Method
    rows: Mapping[str, int]
    accepted: tuple[str, ...]
    notes: tuple[str, ...]
    _places: Mapping[str, str] = field(default_factory=dict)
    _results: Mapping[str, CountedResult] = field(default_factory=dict)
    _is_correction: bool = False

    @cached_property
    def tables(self) -> dict[str, PublishedTable]:
        """The figures of each output. One that needs another custodian's table is left out."""
        files = with_default_files(self.method.files, self.method.outputs)
        labels = {table.output: len(table.index) for file in files for table in file.tables}
        return {
            name: PublishedTable._from_rows(record, rows, labels.get(name, 0))
            for name, (record, rows) in self._published.items()
        }

    @cached_property
    def small_figures(self) -> tuple[SmallFigure, ...]:
        """The figures that rest on fewer than five rows."""
        return tuple(
            figure for name, counted in self._results.items() for figure in counted.small_figures(name)
        )

    @cached_property
    def _published(self) -> dict[str, tuple[DatasetRecord, Rows]]:
        published = {}
        for name, (result, _) in self._results.items():
            if len(result.cells) * len(result.columns) > MAX_CELLS:
                continue
            try:
                table = from_frame(result.table)
                rows = tuple(zip(*map(cell_texts, table.columns), strict=True))
            except TableError:
                continue
            published[name] = (uncommitted(table, name).record, rows)
        return published

    def _reading_sentence(self) -> str:
        parts = [f"{count_of(rows, 'row')} from {self._places[name]}" for name, rows in self.rows.items()]
        return f"The method reads {listed(parts)}."

    def _figure_lines(self, *, is_complete: bool) -> Iterator[str]:
        if self.tables:
            yield "These figures will be published:"
        if self.method.notebook and self.tables.keys() == self.method.outputs.keys():
            from zkp_nb.verification.shown_cells import notebook_with  # Other methods need none of it.
            from zkp_nb.verification.shown_text import passage_lines

            for passage in notebook_with(self.method, self.tables, self._published).passages():
                if passage.status == "confirmed":
                    yield from _shortened([*passage_lines(passage, "Result", with_name=True)], is_complete)
        else:
            for name, table in self.tables.items():
                yield from _shortened([fence(name), *_table_lines(table)], is_complete)
        yield from _shortened([f"! {figure}" for figure in self.small_figures], is_complete)
        if later := [fence(name) for name in self.method.outputs if name not in self._results]:
            yield f"The figures of {listed(first_few(later, 5))} also depend on other tables, so they are not shown."
        if unfit := [fence(name) for name in self._results if name not in self.tables]:
            yield f"{listed(unfit)} cannot be published: there are too many cells, or cells without a text form."

    def _privacy_warning(self) -> str:
        """It has no value, so it can be a note."""
        sentences = []
        if self._is_correction:
            sentences.append(
                f"{DIFFERENCING_RISK} Compare the figures yourself before the analyst gets this correction."
            )
        # `zkp prove` warns below FEW_ROWS, and the custodian must know of that before signing.
        count = sum(len([*counted.small_figures(name, FEW_ROWS)]) for name, counted in self._results.items())
        if count:
            marked = len(self.small_figures)
            smallest = f" ({marked:,} on fewer than {FEW_PEOPLE} rows)" if marked else ""
            sentences.append(
                f"{count_of(count, 'figure')} would rest on fewer than {FEW_ROWS} rows{smallest}, and can identify "
                "individuals. If that is not acceptable, send no handover, and ask for an agreement on a script "
                "that suppresses small groups."
            )
        if uncounted := [fence(name) for name, counted in self._results.items() if counted.supports is None]:
            sentences.append(
                f"The rows behind {listed(uncounted)} could not be counted. Check that no group is small."
            )
        return " ".join(sentences)

    def __str__(self) -> str:
        lines = [
            *self.method.lines(),
            "",
            self._reading_sentence(),
            *self._figure_lines(is_complete=True),
            *(f"Accepted: {sentence}" for sentence in self.accepted),
            *self.notes,
        ]
        return "\n".join(map(printable, lines))

    __repr__ = __str__


def make_preview(
    method: Method,
    sources: Mapping[str, InspectedSource],
    results: Mapping[str, CountedResult],
    check_notes: Sequence[str],
    *,
    is_correction: bool = False,
) -> HandoverPreview:
    """The preview of sources that have passed their inspection."""
    preview = HandoverPreview(
        method,
        rows={name: source.cells.n_rows for name, source in sources.items()},
        accepted=tuple(
            replace(finding, advice="").summary()
            for source in sources.values()
            for finding in source.findings
        ),
        notes=(*check_notes, *reading_notes(sources)),
        _places={
            name: f"the sheet {fence(source.sheet)} of {source.file.name}"
            if source.sheet
            else source.file.name
            for name, source in sources.items()
        },
        _results=results,
        _is_correction=is_correction,
    )
    warning = preview._privacy_warning()
    return replace(preview, notes=(warning, *preview.notes)) if warning else preview


def _table_lines(table: PublishedTable) -> Iterator[str]:
    """All its rows. `PublishedTable.lines` stops after a page."""
    for start in range(0, max(len(table.values), 1), _SHOWN_ROWS):
        header, *rows = replace(table, values=table.values[start : start + _SHOWN_ROWS]).lines()
        yield from (f"    {line}" for line in (rows if start else [header, *rows]))


def _shortened(lines: Sequence[str], is_complete: bool) -> Sequence[str]:
    if is_complete or len(lines) <= _SHOWN_ROWS:
        return lines
    return [
        *lines[:_SHOWN_ROWS],
        f"… and {count_of(len(lines) - _SHOWN_ROWS, 'more line')}. Add --details for all.",
    ]
