"""The cells of a confirmed notebook: the method's notebook, filled with the published values.

The terminal, the report, the verifier page and the .ipynb file are all written from these cells.
"""

from __future__ import annotations

from collections.abc import Container, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from itertools import count
from typing import TYPE_CHECKING, Final, NamedTuple

from zkp_nb.errors import TableError
from zkp_nb.formats.handovers import Gap
from zkp_nb.formats.methods.gaps import IS_INPUT_TABLE, LEFT_OUT, REASONS
from zkp_nb.formats.methods.left_out import NarrowedMethod
from zkp_nb.formats.methods.notebook import (
    KeptOutput,
    Kind,
    NotebookCell,
    ShownResult,
    Status,
    TablePart,
    ValuePart,
    iteration_column,
)
from zkp_nb.formats.methods.questions import writer_of
from zkp_nb.formats.records import DatasetRecord
from zkp_nb.verification.joined_figures import joins_figures
from zkp_nb.verification.output_files.grid import Published
from zkp_nb.verification.output_files.proven_digits import ProvenDigits
from zkp_nb.verification.output_files.shown import Block, Figure, Showing, showings_of
from zkp_nb.verification.output_files.shown_tables import ShownTable
from zkp_nb.verification.prepared import PreparedSource, prepared_results, prepared_sources
from zkp_nb.verification.published import PublishedTable
from zkp_nb.verification.result_lines import (
    Grade,
    ResultLine,
    ResultLines,
    common_grade,
    with_joined_figures,
)
from zkp_nb.verification.row_flow import RowFlow
from zkp_nb.verification.shown_values import shown_outputs

if TYPE_CHECKING:
    from zkp_nb.formats.methods.document import Method
    from zkp_nb.verification.provenance import Trace

_KNOWN_REASONS: Final = {"withheld": REASONS, "confirmed": (IS_INPUT_TABLE,), "unconfirmed": (LEFT_OUT,)}

_MAX_SIZE: Final = 5_000_000
"""Characters in all cells. A stranger's method could show one long table in each of them."""

_SHOWING_SIZE: Final = 200
"""What each showing counts beside its text, for its mark."""


@dataclass
class Passage:
    """One output of a cell. As in Jupyter, consecutive printed results share one.

    Attributes:
        names: of its results. For an output that no result shows, the name of that output.
        outputs: the outputs of the method that its figures come from.
        file: the file that the script writes it to, if any.
        reason: the author's words for why it is unconfirmed.
        left_out: why it is withheld, if its custodian decided that.
        prepared: the prepared sources that its figures rest on.
        lines: what each of its results is, in an author's story.
        kept: set if it is an output that the author publishes as their own words.
        flow: of the whole method.
        number: its place among the outputs that have proven figures, from 1.
        writer: who wrote its text and typed its constants; see `writer_of`.
        known_reason: its `reason` in an author's own story, if that is one of our sentences.
        is_markdown: its text is Markdown.
    """

    names: list[str]
    kind: Kind
    status: Status
    blocks: list[Block] = field(default_factory=list)
    outputs: list[str] = field(default_factory=list)
    file: str = ""
    reason: str = ""
    left_out: Gap | None = None
    prepared: Sequence[PreparedSource] = ()
    lines: list[ResultLine] = field(default_factory=list)
    kept: KeptOutput | None = None
    flow: RowFlow | None = field(default=None, repr=False, compare=False)
    number: int = 0
    writer: str = "author"
    known_reason: str = ""
    is_markdown: bool = False

    @property
    def rests_on(self) -> str:
        """The rows behind its figures in a sentence, or "" if readers are not told."""
        return self.flow.summary(self.outputs) if self.flow and self.outputs else ""

    @property
    def grade(self) -> Grade | None:
        """What decides on its mark in an author's story; otherwise None."""
        return common_grade(self.lines)

    @property
    def told(self) -> list[str]:
        """What stands in view with its figures: the line of each result, or else the rows behind them."""
        # Beside figures, a text that the data chose is like any other text of the author.
        lines = [line for line in self.lines if line.grade != "text"] or self.lines[:1]
        return [line.text for line in lines] or list(filter(None, [self.rests_on]))

    @property
    def is_left_out(self) -> bool:
        """Whether it is withheld or unconfirmed, and so has no content."""
        return self.status in ("withheld", "unconfirmed")


class ShownCell(NamedTuple):
    """A cell of the method with its outputs. `problem` says why its results cannot be laid out."""

    cell: NotebookCell
    passages: Sequence[Passage]
    problem: str = ""


class ShownNotebook(NamedTuple):
    """The cells, and the outputs of the method that none of them shows whole."""

    cells: Sequence[ShownCell]
    others: Sequence[Passage]
    left_out: Mapping[str, Gap] = {}
    flow: RowFlow | None = None
    writer: str = "author"

    def passages(self) -> Iterator[Passage]:
        """Yields all outputs, in their order."""
        for cell in self.cells:
            yield from cell.passages
        yield from self.others


def fill_notebook(
    method: Method,
    trace: Trace,
    table_ids: Mapping[str, str],
    *,
    as_committed: bool = False,
    has_all_digits: bool = False,
    highlights_text: bool = False,
) -> ShownNotebook | None:
    """Returns the cells, or None if an output has no published values.

    The arguments are those of `shown_outputs` and `notebook_with`.
    """
    outputs = shown_outputs(method, trace, table_ids, as_committed=as_committed)
    if len(outputs) < len(method.outputs):
        return None
    tables = {name: output.table for name, output in outputs.items()}
    published = {name: (output.record, output.rows) for name, output in outputs.items()}
    sources = {name: trace.records[table_ids[name]] for name in method.sources if name in table_ids}
    return notebook_with(
        method, tables, published, sources, has_all_digits=has_all_digits, highlights_text=highlights_text
    )


def notebook_with(
    method: Method,
    tables: Mapping[str, PublishedTable],
    published: Published,
    sources: Mapping[str, DatasetRecord] | None = None,
    *,
    has_all_digits: bool = False,
    highlights_text: bool = False,
) -> ShownNotebook:
    """Returns the cells with the values of all outputs, which are given both as tables and with their records.

    Args:
        sources: the records of the sources, if they are committed.
        has_all_digits: also show digits that are not proven, as the reports of earlier releases do.
        highlights_text: show typed text that the data chose as a figure, as those reports do too.
    """
    flow = flow_with(method, tables, sources or {})
    # The reader of an agreement has approved its steps and its constants.
    lines = ResultLines(flow) if method.author_vouches else None
    proven = None if has_all_digits else ProvenDigits(method)
    cells = [*_fill_cells(method, published, proven, None if highlights_text else lines)]
    shown = {
        name
        for cell, _, problem in cells
        if not problem
        for result in cell.results
        for name in _wholly_shown(result, tables)
    }
    if method.row_counts and flow.shows_all_counts:
        shown.add(method.row_counts)
    others = [_plain_passage(name, table) for name, table in tables.items() if name not in shown]
    for passage in others:
        passage.lines = [lines.of_output(passage.outputs[0])] if lines else []
    left_out = method.left_out if isinstance(method, NarrowedMethod) else {}
    for passage in (passage for cell in cells for passage in cell.passages):
        passage.left_out = left_out.get(passage.names[0])
    notebook = ShownNotebook(cells, others, left_out, flow, writer_of(method))
    numbers = count(1)
    number = picture = 0
    for passage in notebook.passages():
        passage.flow = flow
        passage.writer = notebook.writer
        previous, picture = picture, _picture_of(passage, picture)
        if passage.outputs:
            number = number if picture and picture == previous else next(numbers)
            passage.number = number
        passage.prepared = prepared_sources(method, passage.outputs, sources or {})
        is_known = passage.reason in _KNOWN_REASONS.get(passage.status, ())
        if method.author_vouches and is_known:
            passage.known_reason = passage.reason
    return notebook


def flow_with(
    method: Method, tables: Mapping[str, PublishedTable], sources: Mapping[str, DatasetRecord]
) -> RowFlow:
    """The flow of rows, with the row counts among these outputs."""
    table = tables.get(method.row_counts)
    counts = dict(zip(table.columns, table.values[0], strict=True)) if table and table.values else {}
    return RowFlow(method, sources, counts)


def _picture_of(passage: Passage, previous: int) -> int:
    """A number that is the same for the layers, lines and subplots of one picture. It is 0 without a chart."""
    chart = next((it.chart for it in passage.blocks if isinstance(it, ShownTable) and it.chart), None)
    if chart is None:
        return 0
    if chart.description.mark == "rule":
        return previous
    return -chart.look.figure or chart.description.axes or id(passage)


def _wholly_shown(result: ShownResult, tables: Mapping[str, PublishedTable]) -> Iterator[str]:
    """Yields the outputs of which a result shows every row and column. Nothing may be published unseen."""
    if result.values is None:
        yield from result.outputs
        return
    values = tables[result.values]
    counters = [*map(iteration_column, range(len(result.loops)))]
    if not {*counters} <= {*values.columns}:
        return
    used = {*counters, *(part.column for part in result.parts if isinstance(part, ValuePart))}
    unused = [number for number, name in enumerate(values.columns) if name not in used]
    # Text without a figure has a column of `true`, which only says that the text is shown.
    if all(row[number] == "true" for row in values.values for number in unused):
        yield result.values
    places = [*map(values.columns.index, counters)]
    iterations = {tuple(row[place] for place in places) for row in values.values}
    for name in {part.output for part in result.parts if isinstance(part, TablePart)}:
        if all(row[: len(counters)] in iterations for row in tables[name].values):
            yield name


def _fill_cells(
    method: Method, published: Published, proven: ProvenDigits | None = None, lines: ResultLines | None = None
) -> Iterator[ShownCell]:
    room = _MAX_SIZE
    prepared = prepared_results(method)
    number = 0
    for cell in method.notebook.cells if method.notebook else ():
        number += cell.kind == "code"
        showings = []
        try:
            _check_room(room if cell.results else 0)
            for showing in showings_of(cell.results, method.files, published, proven):
                room -= len(showing.text) + _SHOWING_SIZE
                _check_room(room)
                showings.append(showing)
        except TableError as error:
            # A failure may have cost much work, so only a few are allowed.
            room -= _MAX_SIZE // 10
            yield ShownCell(
                cell, (), f"{error.what} The values of this cell are at the end, as plain tables."
            )
        else:
            passages = _passages_of(showings, prepared, lines)
            if cell.kept:
                passages.append(
                    Passage([f"cell_{number}_kept"], "text", "constant", [cell.kept.text], kept=cell.kept)
                )
            yield ShownCell(cell, passages)


def _check_room(room: int) -> None:
    if room < 0:
        raise TableError("The notebook is too long to show.")


def _passages_of(
    showings: Iterable[Showing], prepared: Container[str], lines: ResultLines | None
) -> list[Passage]:
    passages: list[Passage] = []
    was_prepared = False
    for result, blocks in showings:
        line = lines.of_result(result) if lines and result.outputs else None
        passage = Passage([], result.kind, result.status, file=result.file, reason=result.reason)
        passage.is_markdown = result.is_markdown
        # Figures from a file never share a mark with figures from prepared data, nor do those of different grades.
        changes_mark = result.status == "confirmed" and (result.name in prepared) != was_prepared
        if passages and line:
            changes_mark |= len({line.grade, passages[-1].grade} - {"text", None}) > 1
        if passages and _continues(passages[-1], passage) and not (changes_mark and passages[-1].outputs):
            passage = passages.pop()
        if result.status == "confirmed":
            was_prepared = result.name in prepared
            passage.status = "confirmed"
        if result.name not in passage.names:
            passage.names.append(result.name)
            passage.outputs += [name for name in result.outputs if name not in passage.outputs]
            passage.lines += filter(None, [line])
        if lines:
            blocks = tuple(_without_false_highlights(result, blocks, lines))
        passage.blocks += blocks
        passages.append(passage)
    for passage in passages:  # Results that are printed with `end=""` share a line of text.
        printed = (block for block in passage.blocks if not isinstance(block, ShownTable))
        pieces = (block if isinstance(block, str) else None for block in printed)
        if passage.grade == "complete" and joins_figures(pieces, is_markdown=passage.is_markdown):
            passage.lines = list(map(with_joined_figures, passage.lines))
    return [passage for passage in passages if not _is_blank(passage)]


def _without_false_highlights(
    result: ShownResult, blocks: Sequence[Block], lines: ResultLines
) -> Iterator[Block]:
    """Yields the blocks of a result. A value that may be the author's text becomes such text."""
    for part, block in zip(result.parts, blocks, strict=True):
        is_typed = isinstance(part, ValuePart) and lines.is_typed_text(result, part)
        yield block.text if is_typed and isinstance(block, Figure) else block


def _continues(last: Passage, following: Passage) -> bool:
    is_same_stream = (
        last.kind == following.kind and last.kind in ("text", "file") and last.file == following.file
    )
    return is_same_stream and not last.is_left_out and not following.is_left_out


def _is_blank(passage: Passage) -> bool:
    return passage.status == "constant" and not "".join(map(str, passage.blocks)).strip()


def _plain_passage(name: str, table: PublishedTable) -> Passage:
    rows = [["NaN" if text is None else text for text in row] for row in table.values]
    shown = ShownTable("frame", [table.columns], rows, table.labels, "" if rows else "[0 rows]")
    return Passage([name], "file", "confirmed", [shown], [name])
