"""Compares two editions: their data by dataset ids, their steps by plans, and their figures as they are shown.

Names prove nothing, since a new cell renames every result below it, and a new file renames its source. So sources are
paired by their ids first, and results by their plans and labels. A label that has moved to another plan is a change of
steps, since a reader knows a figure by its label.
"""

from __future__ import annotations

from collections import Counter, defaultdict, deque
from collections.abc import Callable, Hashable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property, partial
from typing import Final, Self, TypeAlias

from zkp_nb.formats.methods.document import Method, MethodSource
from zkp_nb.formats.methods.left_out import narrowed
from zkp_nb.formats.methods.notebook import ShownResult, TablePart, ValuePart
from zkp_nb.formats.plan.operators import with_renamed_tables
from zkp_nb.verification.auditing import Audit
from zkp_nb.verification.editions.changes import Changes, Move, ResultChange, SourceChange
from zkp_nb.verification.joined_figures import words_before_figure
from zkp_nb.verification.output_files.proven_digits import ProvenDigits
from zkp_nb.verification.output_files.shown import Block, Figure, showings_of
from zkp_nb.verification.output_files.shown_tables import ShownTable
from zkp_nb.verification.shown_text import safe_line
from zkp_nb.verification.shown_values import shown_outputs

_MAX_PLACE: Final = 40

_Key: TypeAlias = Callable[[str], Hashable]


@dataclass(frozen=True)
class Edition:
    """One side of a comparison.

    Attributes:
        datasets: the id of each source, or "" if it is unknown.
        audit: of its result. Without it, the figures and the row counts are unknown.
    """

    method: Method
    datasets: Mapping[str, str]
    audit: Audit | None = None

    @classmethod
    def of(cls, audit: Audit) -> Self:
        """The edition of an audit that has not failed."""
        assert audit.method
        method = narrowed(audit.method, audit.left_out)
        return cls(method, {name: audit.method_tables[name] for name in method.sources}, audit)

    @classmethod
    def without_result(cls, method: Method) -> Self:
        """The edition as its method fixes it. A handover will not do, since an author can file one at any time."""
        return cls(method, {name: source.dataset for name, source in method.sources.items()})

    @cached_property
    def results(self) -> dict[str, ShownResult]:
        """Its proven results. A written table that the notebook does not show counts as one."""
        notebook = self.method.notebook
        shown = {result.name: result for result in notebook.results() if result.outputs} if notebook else {}
        covered = {output for result in shown.values() for output in result.outputs}
        for name in self.method._result_outputs:
            if name not in covered:
                parts = (TablePart(output=name),)
                shown[name] = ShownResult(name="cell_0", kind="file", status="confirmed", parts=parts)
        return shown

    @cached_property
    def blocks(self) -> dict[str, list[Block]]:
        """What each result shows, unless it cannot be laid out."""
        if self.audit is None or self.audit._shown is None:
            return {}
        outputs = shown_outputs(self.method, self.audit.trace, self.audit.method_tables)
        published = {name: (output.record, output.rows) for name, output in outputs.items()}
        proven = ProvenDigits(self.method)
        blocks = defaultdict[str, list[Block]](list)
        for cell, _, problem in self.audit._shown.cells:
            for showing in showings_of(() if problem else cell.results, self.method.files, published, proven):
                is_markdown = showing.result.is_markdown
                blocks[showing.result.name] += (
                    words_before_figure(block) if is_markdown and isinstance(block, str) else block
                    for block in showing.blocks
                )
        return {passage.names[0]: passage.blocks for passage in self.audit._shown.others} | blocks

    @cached_property
    def numbers(self) -> dict[str, int]:
        """The number under which the article shows each result."""
        passages = self.audit._shown.passages() if self.audit is not None and self.audit._shown else ()
        return {name: passage.number for passage in passages for name in passage.names}

    def row_count(self, source: str) -> int | None:
        """None if it is not public."""
        record = self.audit.trace.records.get(self.datasets[source]) if self.audit is not None else None
        return None if record is None or record.is_padded else record.n_rows


def compare_editions(earlier: Edition, later: Edition, gap: str = "") -> Changes:
    """Returns the differences. `gap` says why `earlier` has no audit."""
    sources = _pair(
        earlier.datasets,
        later.datasets,
        (earlier.datasets.get, later.datasets.get),
        (str, str),
        (partial(_columns, earlier), partial(_columns, later)),
    )
    # Both sides get one neutral name for each pair, so that no other source can pass for its partner.
    earlier_steps = partial(_steps, earlier, _neutral_names(earlier, sources.values(), "earlier"))
    later_steps = partial(_steps, later, _neutral_names(later, sources, "later"))
    partners = _pair(
        earlier.results,
        later.results,
        (
            lambda name: (earlier_steps(name), _appearance(earlier, name)),
            lambda name: (later_steps(name), _appearance(later, name)),
        ),
        (partial(_appearance, earlier), partial(_appearance, later)),
        (earlier_steps, later_steps),
        (str, str),
    )
    unrepeated = later.method.replaces[-1].unrepeated if later.method.replaces else ()
    results = []
    for name in later.results:
        number = later.numbers.get(name, 0)
        if (partner := partners.get(name)) is None:
            results.append(ResultChange(name, "added", number=number))
            continue
        moves = _moves(earlier.blocks.get(partner), later.blocks.get(name))
        is_same = earlier_steps(partner) == later_steps(name)
        change = ResultChange(name, "same" if is_same else "changed", moves, number)
        if moves and partner in unrepeated:
            change = change._replace(moves=None, unlisted_moves=len(moves))
        results.append(change)
    paired = set(partners.values())
    results += (ResultChange(name, "removed") for name in earlier.results if name not in paired)

    order = [partners.get(name) for name in later.results]
    has_same_text = _wording(earlier.method) == _wording(later.method)
    # Two results that trade places may also trade their labels.
    has_same_text &= [name for name in order if name] == [name for name in earlier.results if name in paired]
    return Changes(tuple(_source_changes(earlier, later, sources)), tuple(results), has_same_text, gap)


def _pair(earlier: Iterable[str], later: Iterable[str], *keys: tuple[_Key, _Key]) -> dict[str, str]:
    """Maps later names to earlier ones, by the first pair of key functions under which they are equal."""
    pairs: dict[str, str] = {}
    for earlier_key, later_key in keys:
        taken = set(pairs.values())
        waiting = defaultdict[Hashable, deque[str]](deque)
        for name in earlier:
            if name not in taken:
                waiting[earlier_key(name)].append(name)
        for name in later:
            if name not in pairs and (candidates := waiting[later_key(name)]):
                pairs[name] = candidates.popleft()
    return pairs


def _columns(edition: Edition, source: str) -> Hashable:
    return tuple(sorted(edition.method.sources[source].columns))


def _neutral_names(edition: Edition, paired: Iterable[str], side: str) -> dict[str, str]:
    names = {name: f"{side} {name}" for name in edition.method.sources}
    return names | {name: f"pair {number}" for number, name in enumerate(paired)}


def _steps(edition: Edition, names: Mapping[str, str], result: str) -> Hashable:
    """The plans of a result without their notes, the values that it shows, and how its sources were made."""
    templates = [edition.method.outputs[output] for output in edition.results[result].outputs]
    plans = tuple(
        with_renamed_tables(template.model_copy(update={"notes": ()}), names) for template in templates
    )
    read = {source for template in templates for source in template.sources}
    values = tuple(part.column for part in edition.results[result].parts if isinstance(part, ValuePart))
    return (
        plans,
        values,
        frozenset((names[source], _making(edition.method.sources[source])) for source in read),
    )


def _making(source: MethodSource) -> Hashable:
    if source.prepared:
        return "prepared", source.prepared.code
    # These options only select columns, and the plans name the ones that count.
    options = source.reading.options.items() if source.reading else ()
    return frozenset(option for option in options if option[0] not in ("usecols", "columns"))


def _appearance(edition: Edition, name: str) -> Hashable:
    """What makes a result recognisable after its steps have changed: its fixed text and its headings."""
    result = edition.results[name]
    templates = (edition.method.outputs[output] for output in result.outputs)
    headings = tuple(column.name for template in templates for column in template.plan.columns)
    return result.kind, tuple(part for part in result.parts if isinstance(part, str)), headings


def _wording(method: Method) -> object:
    """All that a reader sees besides the figures, without the names that depend on the numbers of cells."""
    notebook = method.notebook
    if notebook is None:
        return method.name, method.organisation
    tables = (table for file in method.files for table in file.tables)
    headings = {table.output: (table.index, table.column_levels) for table in tables}
    shown: list[object] = []
    for cell in notebook.cells:
        shown += filter(None, [cell.source, cell.kept])
        for part in (part for result in cell.results for part in result.parts):
            if isinstance(part, TablePart):
                shown.append((part.model_copy(update={"output": ""}), headings.get(part.output)))
            else:
                shown.append(part)
    return method.name, method.organisation, notebook.pictures, shown


def _source_changes(earlier: Edition, later: Edition, partners: Mapping[str, str]) -> Iterator[SourceChange]:
    for name, dataset in later.datasets.items():
        partner = partners.get(name)
        if partner is None:
            yield SourceChange(name, "added")
            continue
        if earlier.datasets[partner] == dataset:
            change = SourceChange(name, "same")
        else:
            before, after = earlier.row_count(partner), later.row_count(name)
            rows = None if before is None or after is None else (before, after)
            change = SourceChange(name, "new", rows, later.method.sources[name].prepared is not None)
        old, new = earlier.method.sources[partner], later.method.sources[name]
        yield change._replace(lost_signers=_signers_only_in(old, new), new_signers=_signers_only_in(new, old))
    yield from (SourceChange(name, "removed") for name in earlier.datasets if name not in partners.values())


def _signers_only_in(source: MethodSource, other: MethodSource) -> tuple[str, ...]:
    keys = {statement.key for statement in other.signatures}
    return tuple(statement.key_name for statement in source.signatures if statement.key not in keys)


def _moves(earlier: Sequence[Block] | None, later: Sequence[Block] | None) -> tuple[Move, ...] | None:
    if earlier is None or later is None:
        return None
    before, after = _figures(earlier), _figures(later)
    moves = []
    for key in after | before:
        place, new = after.get(key) or (before[key][0], None)
        old = before[key][1] if key in before else None
        if old != new:
            moves.append(Move(place, old, new))
    return tuple(moves)


def _figures(blocks: Sequence[Block]) -> dict[tuple[str, int], tuple[str, str]]:
    """The place and the text of each figure. One in a table is found by its labels, and any other by its position."""
    figures = {}
    seen = Counter[str]()
    for label, place, text in _labelled_figures(blocks):
        seen[label] += 1
        figures[label, seen[label]] = safe_line(place), safe_line(text)
    return figures


def _labelled_figures(blocks: Sequence[Block]) -> Iterator[tuple[str, str, str]]:
    words = ""
    for block in blocks:
        if isinstance(block, Figure):
            yield "", words, block.text
        elif isinstance(block, ShownTable):
            yield from ((place, place, text) for place, text in _cells(block))
        words = _last_words(block) if isinstance(block, str) else ""


def _last_words(text: str) -> str:
    line = text.rpartition("\n")[2].strip(" :=,;")
    return line if len(line) <= _MAX_PLACE else "…" + line[-_MAX_PLACE:]


def _cells(table: ShownTable) -> Iterator[tuple[str, str]]:
    headings = [" ".join(filter(None, column)) for column in zip(*table.header, strict=False)]
    for number, row in enumerate(table.rows, 1):
        labels = list(row[: table.labels]) or [f"row {number}"]
        if len(row) == table.labels:  # Its labels are all that it shows.
            yield ", ".join(labels), "listed"
        for column in range(table.labels, len(row)):
            is_named = len(row) > table.labels + 1 and column < len(headings)
            yield ", ".join([*labels, headings[column]] if is_named else labels), row[column]
    if table.footer:
        yield "length", table.footer
