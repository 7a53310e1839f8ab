"""What a custodian is shown of a handover: the rows that are read, and the figures that will be published."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from functools import cached_property
from typing import Final

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import count_of, first_few, listed
from zkp_nb.errors import TableError
from zkp_nb.formats.handovers import LeftOutReason
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.left_out import narrowed
from zkp_nb.formats.published import Rows
from zkp_nb.formats.records import DatasetRecord
from zkp_nb.proving.evaluation.plans import Result
from zkp_nb.stories.custody.decision import Decision
from zkp_nb.stories.custody.inspection import InspectedSource, reading_notes
from zkp_nb.stories.methods.checks.review import Review, ReviewFinding
from zkp_nb.stories.methods.checks.review.figures import SmallFigure as SmallFigure
from zkp_nb.stories.methods.evaluation.published import published_tables, published_values
from zkp_nb.util.text import printable
from zkp_nb.verification.published import PublishedTable

_SHOWN_ROWS: Final = 50


@dataclass(frozen=True, repr=False)
class HandoverPreview:
    """What a handover lets the analyst publish. Printing it shows all of this.

    Attributes:
        rows: the number of rows that the method reads from each source.
        accepted: a sentence for each finding on the files that you accept.
        notes: sentences on what was left out or assumed, and on the findings that you have not accepted.
    """

    method: Method
    rows: Mapping[str, int]
    accepted: tuple[str, ...]
    notes: tuple[str, ...]
    _places: Mapping[str, str]
    _review: Review
    _decision: Decision
    _doubts: tuple[str, ...] = ()

    @property
    def findings(self) -> tuple[ReviewFinding, ...]:
        """How the results could tell something about a person, and why any is left out by default."""
        return self._decision.findings

    @property
    def assumptions(self) -> tuple[str, ...]:
        """A sentence for each source on who counts as a person."""
        return self._review.assumptions

    @property
    def left_out(self) -> Mapping[str, LeftOutReason]:
        """The shown results that will not be published: for a "condition", as "single-people", or by "choice"."""
        return self._decision.left_out

    @cached_property
    def _covered(self) -> Method:
        return narrowed(self.method, self.left_out)

    @cached_property
    def _results(self) -> dict[str, Result]:
        return {
            name: result for name, result in self._review.results.items() if name in self._covered.outputs
        }

    @cached_property
    def tables(self) -> dict[str, PublishedTable]:
        """The figures of each output. One that needs another custodian's table is left out."""
        return published_tables(self.method, self._published)

    @cached_property
    def small_figures(self) -> tuple[SmallFigure, ...]:
        """The figures that rest on fewer than five rows."""
        return tuple(figure for figure in self._review.small_figures if figure.output in self._results)

    @cached_property
    def _published(self) -> dict[str, tuple[DatasetRecord, Rows]]:
        published = {}
        for name, result in self._results.items():
            with suppress(TableError):
                published[name] = published_values(result, name)
        return published

    def _reading_sentence(self) -> str:
        parts = [f"{count_of(rows, 'row')} from {self._places[name]}" for name, rows in self.rows.items()]
        return f"The method reads {listed(parts)}."

    def _figure_lines(self, *, is_complete: bool) -> Iterator[str]:
        if self.tables:
            yield "These figures will be published:"
        if self.method.notebook and self.tables.keys() == self._covered.outputs.keys():
            from zkp_nb.verification.shown_cells import notebook_with  # Other methods need none of it.
            from zkp_nb.verification.shown_text import passage_lines

            for passage in notebook_with(self._covered, self.tables, self._published).passages():
                if passage.status == "confirmed":
                    yield from _shortened([*passage_lines(passage, "Result", with_name=True)], is_complete)
        else:
            for name, table in self.tables.items():
                if name != self.method.row_counts:
                    yield from _shortened([fence(name), *_table_lines(table)], is_complete)
        if self._covered.row_counts in self.tables:
            from zkp_nb.verification.shown_cells import flow_with  # Other methods need none of it.

            yield "These numbers of rows will be published:"
            yield from (f"    {line}" for line in flow_with(self._covered, self.tables, {}).lines())
        if later := [fence(name) for name in self._covered.outputs if name not in self._results]:
            yield f"The figures of {listed(first_few(later, 5))} also depend on other tables, so they are not shown."
        if unfit := [fence(name) for name in self._results if name not in self.tables]:
            yield f"{listed(unfit)} cannot be published: there are too many cells, or cells without a text form."

    def _other_notes(self) -> Sequence[str]:
        """Those that the review does not repeat."""
        repeated = review_notes(self._decision)
        return [note for note in self.notes if note not in repeated]

    def _review_lines(self, *, places: int | None) -> Iterator[str]:
        """Yields the review, with the labels of so many figures for each finding. None gives all that there is."""
        decision = self._decision
        lines = [f"– {sentence}" for sentence in _left_out_sentences(decision)]
        for finding in decision.open_findings:
            shown = finding.places[:places]
            more = "; …" if len(shown) < len(finding.places) else ""
            lines.append(f"! {finding}" + (f" See {'; '.join(shown)}{more}" if shown else ""))
        accepted = sum(finding.is_accepted_by(decision.accept) for finding in self.findings)
        outcome = (
            f"you accepted {count_of(accepted, 'finding')}. " if accepted else "" if lines else "no finding. "
        )
        yield f"Privacy review: {outcome}{' '.join(self.assumptions)}"
        yield from lines

    def __str__(self) -> str:
        lines = [
            *self.method.lines(),
            "",
            self._reading_sentence(),
            *self._figure_lines(is_complete=True),
            *(f"Accepted: {sentence}" for sentence in self.accepted),
            *self._other_notes(),
            *self._review_lines(places=None),
        ]
        return "\n".join(map(printable, lines))

    __repr__ = __str__


def make_preview(
    method: Method,
    sources: Mapping[str, InspectedSource],
    review: Review,
    decision: Decision,
    check_notes: Sequence[str],
) -> HandoverPreview:
    """The preview of sources that have passed their inspection."""
    return HandoverPreview(
        method,
        rows={name: source.cells.n_rows for name, source in sources.items()},
        accepted=tuple(
            replace(finding, advice="").summary()
            for source in sources.values()
            for finding in source.findings
        ),
        notes=(*check_notes, *review_notes(decision), *reading_notes(sources)),
        _places={
            name: f"the sheet {fence(source.sheet)} of {source.file.name}"
            if source.sheet
            else source.file.name
            for name, source in sources.items()
        },
        _review=review,
        _decision=decision,
    )


def review_notes(decision: Decision) -> list[str]:
    """What is left out, and the findings that are not accepted."""
    return [*_left_out_sentences(decision), *map(str, decision.open_findings)]


def _left_out_sentences(decision: Decision) -> Iterator[str]:
    causes = {finding.result: finding.sentence for finding in decision.findings}
    for name in decision.left_out:
        yield f"Left out: {causes.get(name, f'{fence(name)}.')}"
    if decision.leaves_nothing:
        yield "No result remains, so readers get no figure."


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
