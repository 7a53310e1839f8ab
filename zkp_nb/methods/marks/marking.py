"""Makes the marks of a notebook together with its method, so that they cannot disagree."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from contextlib import ExitStack, closing
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import NamedTuple

from zkp_nb.compiler.source.document import read_document
from zkp_nb.compiler.source.script import Script, ShownOptions
from zkp_nb.formats.methods.document import Method, output_name
from zkp_nb.formats.methods.public_files import PublicFile
from zkp_nb.methods.assembly.assembling import ScriptRefused, method_notes
from zkp_nb.methods.assembly.cells import notebook_of
from zkp_nb.methods.assembly.public_files import read_public_files, require_public_files_read
from zkp_nb.methods.checks.review import Review
from zkp_nb.methods.evaluation.outputs import Evaluation
from zkp_nb.methods.marks.analysis import extract_analysis
from zkp_nb.methods.marks.checks import (
    check_against_notebook,
    check_on_generated_tables,
    check_privacy,
    check_provable,
)
from zkp_nb.methods.marks.draft import Draft
from zkp_nb.methods.marks.listing import list_marks
from zkp_nb.methods.marks.mark import Mark, tally
from zkp_nb.methods.running.runs import Worker
from zkp_nb.progress import Progress
from zkp_nb.proving.evaluation.plans import Tables
from zkp_nb.util.scratch import confidential_folder
from zkp_nb.util.shared_work import sharing_work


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
        evaluation: of the method. Its witnesses give the size of the setup.
    """

    marks: Sequence[Mark]
    method: Method | None = None
    sources: Mapping[str, Path] = field(default_factory=dict)
    tables: Tables = field(default_factory=dict, repr=False)
    notes: Sequence[str] = ()
    review: Review = field(default_factory=Review)
    person: Sequence[str] = ()
    evaluation: Evaluation | None = field(default=None, repr=False)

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
    """

    worker: Worker
    edited: Collection[int] = ()
    show_first: Callable[[Sequence[Mark]], None] | None = None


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
) -> MarkedNotebook:
    """Compiles a notebook on the real files in its folder, runs it again, and compares the figures.

    Args:
        content: the notebook's JSON, if its file may be out of date.
        frames: a Parquet file for each variable that was given to `%zkp_commit`.
        name, signers, public, shown: as for `make_method`.
        person: as for `review_method`.
        check: also run the self-check on generated tables, for a method that will get other data.

    Raises:
        ZkpError: the notebook or a public file cannot be read, or an option is wrong.
    """
    document = read_document(notebook, content)
    analysis = extract_analysis(document, frames or {})
    with ExitStack() as stack:
        scratch = stack.enter_context(confidential_folder())
        editing = editing or Editing(stack.enter_context(closing(Worker(scratch))))
        copy = scratch / f"{notebook.stem}.ipynb"
        analysis.document.write(copy)
        script = Script(
            str(copy),
            notebook.parent.resolve(),
            public=(*public, *analysis.public),
            shown=(shown or ShownOptions())._replace(is_on=True, is_reviewed=True, is_own_data=not check),
            is_copy=True,
        )
        _report_stage(progress, "Compiling the notebook")
        public_files = read_public_files(script)
        draft = Draft(script, document, analysis.problems, name or output_name(notebook), signers)
        if editing.show_first:
            editing.show_first(list_marks(draft))
        person = [*dict.fromkeys([*person, *analysis.person])]
        try:
            _report_stage(progress, "Computing the figures")
            check_provable(draft)
            if check:
                check_on_generated_tables(draft, progress)
            _report_stage(progress, "Comparing them with the notebook")
            check_against_notebook(draft, editing.worker, editing.edited)
            _report_stage(progress, "Counting the people behind them")
            review = check_privacy(draft, person)
        except ScriptRefused:
            if draft.selection.outputs:
                raise
            return MarkedNotebook(list_marks(draft))
        method = _final_method(draft, public_files)
    compilation = draft.compilation
    evaluation = draft.evaluation().for_method(method)
    return MarkedNotebook(
        list_marks(draft),
        method,
        {name: script.folder / compilation.sources[name].path for name in method.sources},
        evaluation.tables,
        [*method_notes(method, compilation)],
        review,
        person,
        evaluation,
    )


def _report_stage(progress: Progress | None, stage: str) -> None:
    if progress:
        progress(stage, 0, 0)


def _final_method(draft: Draft, public_files: tuple[PublicFile, ...]) -> Method:
    """The method's code is what the author typed, without the paths of committed frames."""
    script = draft.script
    method = draft.evaluation().method
    draft.document.write(Path(script.path))
    fields = {name: getattr(method, name) for name in Method.model_fields}
    method = Method.model_validate(fields | {"notebook": notebook_of(script, draft.selection.results)})
    if not public_files:
        return method
    require_public_files_read(replace(script, path=Path(script.path).name), draft.compilation)
    return method.with_public_files(public_files)
