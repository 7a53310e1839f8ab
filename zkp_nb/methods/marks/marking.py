"""Makes the marks of a notebook together with its method, so that they cannot disagree."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from contextlib import ExitStack, closing
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import NamedTuple, TypeAlias

from zkp_nb.compiler.compilation import CompiledResult
from zkp_nb.compiler.conventions.cut_points import CutPoint
from zkp_nb.compiler.source.document import read_document
from zkp_nb.compiler.source.script import Script, ShownOptions
from zkp_nb.formats.methods.document import Method, output_name
from zkp_nb.formats.methods.public_files import PublicFile
from zkp_nb.methods.assembly.assembling import ScriptRefused, method_notes
from zkp_nb.methods.assembly.cells import notebook_of
from zkp_nb.methods.assembly.public_files import read_public_files, require_public_files_read
from zkp_nb.methods.checks.cumulative.footprint import Footprint
from zkp_nb.methods.checks.cumulative.recording import article_footprint
from zkp_nb.methods.checks.rehearsal import CircuitSize
from zkp_nb.methods.checks.review import Review
from zkp_nb.methods.checks.review.row_counts import RowCounts
from zkp_nb.methods.marks.analysis import extract_analysis
from zkp_nb.methods.marks.checks import (
    add_row_counts,
    check_against_notebook,
    check_aggregates,
    check_figures,
    check_fixed_text,
    check_on_generated_tables,
    check_privacy,
    check_provable,
)
from zkp_nb.methods.marks.compiling import compile_notebook
from zkp_nb.methods.marks.draft import Draft
from zkp_nb.methods.marks.hidden_content import without_hidden_content
from zkp_nb.methods.marks.kept_work import KeptWork
from zkp_nb.methods.marks.listing import list_cautions, list_marks, with_rows_behind
from zkp_nb.methods.marks.looks import dress_results
from zkp_nb.methods.marks.mark import Mark, tally
from zkp_nb.methods.marks.own_content import OwnContent
from zkp_nb.methods.marks.prepared import committed_values, with_prepared_steps
from zkp_nb.methods.marks.untyped_text import TypedWords, fixed_texts
from zkp_nb.methods.running.runs import Worker
from zkp_nb.progress import Progress
from zkp_nb.proving.evaluation.plans import Tables
from zkp_nb.util.scratch import LastingFolder, confidential_folder
from zkp_nb.util.shared_work import sharing_work

KernelValues: TypeAlias = Callable[[Sequence[str]], Mapping[str, Path]]
"""Saves those of some variables that hold rows in the author's kernel, and returns the file of each."""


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
        footprint: the rows behind each figure, if the method is for publishing.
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

    def lines(self) -> Iterator[str]:
        """Yields the marks and their tally as text."""
        yield from map(str, self.marks)
        yield f"Results: {tally(self.marks)}."


class Editing(NamedTuple):
    """What marks need while the author writes.

    Attributes:
        worker: is kept from one edit to the next.
        edited: the cells that the author has not run as they stand. The worker does not run them either.
        show_first: gets the marks as soon as the notebook is compiled.
        kept: the work on earlier versions of the notebook. Its worker must continue runs.
        is_for_publishing: the method may be published, so it needs its footprint.
    """

    worker: Worker
    edited: Collection[int] = ()
    show_first: Callable[[Sequence[Mark]], None] | None = None
    kept: KeptWork | None = None
    is_for_publishing: bool = False


class _Checked(NamedTuple):
    """A draft after its checks, with all that they were given beside its compilation."""

    inputs: object
    draft: Draft
    review: Review | None


@sharing_work()
def mark_notebook(
    notebook: Path,
    *,
    content: bytes | None = None,
    frames: Mapping[str, Path] | None = None,
    name: str | None = None,
    signers: Sequence[tuple[str, str]] = (),
    public: Sequence[str] = (),
    shown: ShownOptions | None = None,
    progress: Progress | None = None,
    person: Sequence[str] = (),
    check: bool = False,
    editing: Editing | None = None,
    kernel_values: KernelValues | None = None,
    is_attended: bool = True,
    row_counts: bool = True,
) -> MarkedNotebook:
    """Compiles a notebook on the real files in its folder, runs it again, and compares the figures.

    Args:
        content: the notebook's JSON, if its file may be out of date.
        frames: a Parquet file for each variable that was given to `%zkp_commit`.
        name, signers, public, shown: as for `make_method`.
        person: as for `review_method`.
        check: also run the self-check on generated tables, for a method that will get other data. It has no
            prepared sources.
        kernel_values: supplies the tables that a second run cannot repeat.
        is_attended: the author will be asked about the findings of the review.
        row_counts: also count the rows that each step leaves.

    Raises:
        ZkpError: the notebook or a public file cannot be read, or an option is wrong.
    """
    document = read_document(notebook, content)
    if not check:
        document = without_hidden_content(document)
    folder = notebook.parent.resolve()
    analysis = extract_analysis(document, frames or {}, folder, is_own_data=not check)
    person = [*dict.fromkeys([*person, *analysis.person])]
    with ExitStack() as stack:
        scratch = stack.enter_context(confidential_folder())
        editing = editing or Editing(stack.enter_context(closing(Worker(scratch))), is_for_publishing=True)
        worker, edited, show_first, kept, is_for_publishing = editing
        if kept:
            stack.enter_context(kept.continued())
        copy = (kept.folder.path if kept else scratch) / f"{notebook.stem}.ipynb"
        analysis.document.write(copy)
        options = (shown or ShownOptions())._replace(is_on=True, is_reviewed=True, is_own_data=not check)
        script = Script(str(copy), folder, public=(*public, *analysis.public), shown=options, is_copy=True)
        public_files = read_public_files(script)

        def checked_draft(given: Mapping[CutPoint, Path]) -> tuple[Draft, Review | None]:
            _report_stage(progress, "Compiling the notebook")
            compiled = compile_notebook(script, worker, edited, given, kept.compilations if kept else {})
            inputs = (
                script,
                document,
                analysis,
                name,
                signers,
                person,
                sorted(edited),
                is_attended,
                row_counts,
            )
            last = kept.last if kept else None
            if isinstance(last, _Checked) and last.inputs == inputs and last.draft.compiled is compiled:
                return last.draft, last.review
            draft = Draft(script, document, analysis, compiled, kept, name or output_name(notebook), signers)
            review = check_draft(draft)
            if kept:
                kept.last = _Checked(inputs, draft, review)
            return draft, review

        def check_draft(draft: Draft) -> Review | None:
            """The review is None if no result is left."""
            if show_first:
                show_first(list_marks(draft))
            try:
                _report_stage(progress, "Computing the figures")
                check_figures(draft)
                if check:
                    check_on_generated_tables(draft, progress)
                _report_stage(progress, "Comparing them with the notebook")
                check_against_notebook(draft, worker, edited)
                _report_stage(progress, "Counting the people behind them")
                check_aggregates(draft)
                while True:
                    review = check_privacy(draft, person, is_attended=is_attended)
                    if not check:
                        check_fixed_text(draft, edited)
                    if row_counts and not check:
                        add_row_counts(draft)
                    _report_stage(progress, "Building their circuits")
                    if check_provable(draft):
                        return review
            except ScriptRefused:
                if draft.selection.outputs:
                    raise
                return None

        committed = committed_values(script, analysis, frames or {})
        draft, review = checked_draft(committed)
        wanted = draft.wanted_values()
        values = kernel_values(list(wanted)) if kernel_values and wanted else {}
        if values:
            draft, review = checked_draft(
                committed | {wanted[variable]: path for variable, path in values.items()}
            )
        if review is None:
            return MarkedNotebook(list_marks(draft))
        own_content = draft.kept_outputs()
        typed = draft.typed_words()
        method = _final_method(draft, own_content, typed, public_files)
    compilation = draft.compilation
    evaluation = draft.evaluation().for_method(method)
    footprint = None
    if draft.reviewer and is_for_publishing and not check:
        footprint = article_footprint(
            method, draft.evaluation().tables, draft.reviewer, draft.row_counts.exact_rows
        )
    return MarkedNotebook(
        with_rows_behind(list_marks(draft), draft),
        method,
        {name: folder / compilation.sources[name].path for name in method.sources},
        evaluation.tables,
        [*method_notes(method, compilation)],
        review,
        draft.person_in(person, method.sources),
        draft.circuits,
        draft.compiled.prepared_folder,
        own_content,
        [*list_cautions(draft)],
        _untyped_words(method, typed),
        compilation.constants,
        {
            compiled.result.name: [*map(output_name, compiled.outputs)]
            for compiled in draft.selection.all_results
            if not compiled.result.outputs
        },
        draft.row_counts,
        footprint,
    )


def _report_stage(progress: Progress | None, stage: str) -> None:
    if progress:
        progress(stage, 0, 0)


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


def _final_method(
    draft: Draft, own_content: OwnContent, typed: TypedWords, public_files: tuple[PublicFile, ...]
) -> Method:
    """The method's code is what the author typed, without the paths of committed frames."""
    script = draft.script
    method = with_prepared_steps(draft.evaluation().method, script, draft.compilation, draft.analysis)
    document = draft.document
    results = dress_results(draft).results
    if script.shown.is_own_data:
        results = [_with_typed_file_name(compiled, typed) for compiled in results]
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
