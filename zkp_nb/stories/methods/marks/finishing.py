"""Turns a notebook's checked draft into its marks and its method."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path

from zkp_nb.formats.methods.document import Method, output_name
from zkp_nb.formats.methods.gaps import IS_INPUT_TABLE, UNSUPPORTED_CHART
from zkp_nb.formats.methods.notebook import ShownResult
from zkp_nb.formats.methods.public_files import PublicFile
from zkp_nb.frontends.python.script import Location
from zkp_nb.proving.evaluation.plans import Tables
from zkp_nb.stories.compiler.compilation import CompiledResult, ShownSite
from zkp_nb.stories.compiler.result_names import next_name
from zkp_nb.stories.methods.assembly.assembling import method_notes
from zkp_nb.stories.methods.assembly.cells import notebook_of
from zkp_nb.stories.methods.assembly.public_files import require_public_files_read
from zkp_nb.stories.methods.checks.cumulative.footprint import Footprint
from zkp_nb.stories.methods.checks.cumulative.recording import article_footprint
from zkp_nb.stories.methods.checks.rehearsal import CircuitSize
from zkp_nb.stories.methods.checks.review import Review
from zkp_nb.stories.methods.checks.review.row_counts import RowCounts
from zkp_nb.stories.methods.making.pipeline import Purpose
from zkp_nb.stories.methods.marks.draft import NotebookDraft
from zkp_nb.stories.methods.marks.exploring import review_explored_tables
from zkp_nb.stories.methods.marks.listing import list_cautions, list_marks, with_lines
from zkp_nb.stories.methods.marks.looks import dress_results
from zkp_nb.stories.methods.marks.mark import Mark, tally
from zkp_nb.stories.methods.marks.own_content import OwnContent
from zkp_nb.stories.methods.marks.prepared import with_prepared_steps
from zkp_nb.stories.methods.marks.untyped_text import TypedWords, fixed_texts
from zkp_nb.stories.methods.proving.circuits import RehearsedWork
from zkp_nb.util.scratch import LastingFolder


@dataclass(frozen=True)
class MarkedNotebook:
    """The marks of a notebook, and the method that has exactly the results which can be confirmed.

    Attributes:
        method: None if there is no such result.
        sources: the real file of each of its sources.
        tables: their data.
        notes: what the method assumes.
        review: of the results that are in the method.
        person: who counts as a person in it, from the caller and from the notebook.
        circuits: the sizes of the circuits that prove the method.
        prepared_folder: holds the files of the prepared sources for as long as this record lives.
        own_content: what the method publishes without a proof, beside the text.
        cautions: what else the author should know before publishing. None of them stops it.
        untyped_words: those of the method's fixed text that the notebook does not spell.
        constants: the numbers and strings in the notebook's code.
        written_outputs: the outputs of each table file that is published, by the name of its mark.
        row_counts: publishing adds them to the method.
        footprint, rehearsed: the rows behind each figure, and the work for its proof, if it is for publishing.
        data_files: all that the notebook reads as tables, except for public files.
    """

    marks: Sequence[Mark]
    method: Method | None = None
    sources: Mapping[str, Path] = field(default_factory=dict)
    tables: Tables = field(default_factory=dict, repr=False)
    notes: Sequence[str] = ()
    review: Review = field(default_factory=Review)
    person: Sequence[str] = ()
    circuits: Collection[CircuitSize] = ()
    prepared_folder: LastingFolder | None = field(default=None, repr=False)
    own_content: OwnContent = field(default_factory=OwnContent, repr=False)
    cautions: Sequence[str] = ()
    untyped_words: Sequence[str] = field(default=(), repr=False)
    constants: frozenset[object] = field(default=frozenset(), repr=False)
    written_outputs: Mapping[str, Sequence[str]] = field(default_factory=dict)
    row_counts: RowCounts = field(default_factory=RowCounts, repr=False)
    footprint: Footprint | None = field(default=None, repr=False)
    rehearsed: RehearsedWork = field(default_factory=RehearsedWork, repr=False)
    data_files: Sequence[Path] = ()

    def lines(self) -> Iterator[str]:
        """Yields the marks and their tally as text."""
        yield from map(str, self.marks)
        yield f"Results: {tally(self.marks)}."


def finish(
    draft: NotebookDraft, purpose: Purpose[NotebookDraft], public_files: tuple[PublicFile, ...]
) -> MarkedNotebook:
    """Returns the marks of a draft that has passed its checks, with the method of the results that are left."""
    if not draft.selection.outputs:
        return MarkedNotebook(list_marks(draft))
    own_content = draft.kept_outputs()
    typed = draft.typed_words()
    method = _final_method(draft, own_content, typed, public_files)
    compilation = draft.compilation
    footprint = None
    if draft.reviewer and purpose.leaves_footprint:
        footprint = article_footprint(
            method, draft.evaluation().tables, draft.reviewer, draft.row_counts.exact_rows
        )
    written = [compiled for compiled in draft.selection.all_results if not compiled.result.outputs]
    explored = review_explored_tables(draft, method)
    return MarkedNotebook(
        marks=explored.added_to(with_lines(list_marks(draft), draft, method)),
        method=method,
        sources={name: draft.script.folder / compilation.sources[name].path for name in method.sources},
        tables=draft.evaluation().for_method(method).tables,
        notes=list(method_notes(method, compilation)),
        review=draft.review,
        person=draft.person_in(method.sources),
        circuits=draft.circuits,
        prepared_folder=draft.compiled.prepared_folder,
        own_content=own_content,
        cautions=[*list_cautions(draft), *explored.cautions],
        untyped_words=_untyped_words(method, typed),
        constants=compilation.constants,
        data_files=_data_files(draft),
        written_outputs={
            compiled.result.name: list(map(output_name, compiled.outputs)) for compiled in written
        },
        row_counts=draft.row_counts,
        footprint=footprint,
        rehearsed=draft.rehearsed if purpose.leaves_footprint else RehearsedWork(),
    )


def _untyped_words(method: Method, typed: TypedWords) -> list[str]:
    assert method.notebook
    texts = [text for result in method.notebook.results() for text in fixed_texts(result)]
    shown = {output for result in method.notebook.results() for output in result.outputs}
    texts += (file.path for file in method.files if file.tables[0].output not in shown)
    return typed.untyped_in("\n".join(texts))


def _with_typed_file_name(compiled: CompiledResult, typed: TypedWords) -> CompiledResult:
    """The name of a file that is left out may still hold a value, as in a file for each person."""
    if compiled.outputs or not compiled.result.file:
        return compiled
    return replace(
        compiled, result=compiled.result.model_copy(update={"file": typed.masked(compiled.result.file)})
    )


def _as_published(compiled: CompiledResult) -> CompiledResult:
    """Tells readers of an input table. Their program does so by itself for a chart without a drawing."""
    if not (compiled.replacement and compiled.outputs) or compiled.result.kind == "chart":
        return compiled
    return replace(
        compiled, result=compiled.result.model_copy(update={"kind": "value", "reason": IS_INPUT_TABLE})
    )


def _lost_pictures(draft: NotebookDraft) -> Iterator[CompiledResult]:
    """Yields a result for each picture of which the compiler has seen nothing, so that readers know of the gap."""
    taken = {compiled.result.name for compiled in draft.selection.all_results}
    for mark in list_marks(draft):
        is_lost = not mark.name and mark.kind == "chart" and mark.state == "unconfirmed"
        if is_lost and mark.cell not in draft.removed_cells:
            location = Location(draft.script.path, mark.line, mark.cell)
            site = ShownSite(location, location, "chart")
            counts = Counter[str]()
            name = next_name(site, counts)
            while name in taken:
                name = next_name(site, counts)
            result = ShownResult(name=name, kind="chart", status="unconfirmed", reason=UNSUPPORTED_CHART)
            yield CompiledResult(result, site, is_once=True)


def _final_method(
    draft: NotebookDraft, own_content: OwnContent, typed: TypedWords, public_files: tuple[PublicFile, ...]
) -> Method:
    """The method's code is what the author typed, without the paths of committed frames."""
    script = draft.script
    method = with_prepared_steps(draft.evaluation().method, script, draft.compilation, draft.analysis)
    document = draft.document
    results = dress_results(draft).results
    if script.mode.allows_unproven:
        results = [compiled for compiled in results if not compiled.shows_only_time]
        results = [_with_typed_file_name(_as_published(compiled), typed) for compiled in results]
        results += _lost_pictures(draft)
        document = own_content.with_numbered_pictures(document, script.folder)
    document.write(Path(script.path))
    notebook = own_content.added_to(notebook_of(script, results))
    method = method._with_fields(
        notebook=notebook, author_vouches=method.author_vouches or notebook._has_unproven_content
    )
    if not public_files:
        return method
    require_public_files_read(replace(script, path=Path(script.path).name), draft.compilation)
    return method.with_public_files(public_files)


def _data_files(draft: NotebookDraft) -> list[Path]:
    compilation = draft.compilation
    folder = draft.script.folder
    read = [source.path for source in (*compilation.sources.values(), *compilation._unread)]
    paths = dict.fromkeys(folder / path for path in (*read, *sorted(compilation.opened_files)))
    public = {folder / path for path in draft.script.public}
    return [path for path in paths if path not in public]
