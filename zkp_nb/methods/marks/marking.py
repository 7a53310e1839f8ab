"""Makes the marks of a notebook together with its method, so that they cannot disagree."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from contextlib import ExitStack, closing
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Final, NamedTuple

from zkp_nb.compiler import compile_script
from zkp_nb.compiler.compilation import ADD_DUMMY_DATA, Compilation, CompiledResult, Problem
from zkp_nb.compiler.source.document import Document, read_document
from zkp_nb.compiler.source.script import Script, ShownOptions
from zkp_nb.formats.methods.document import Method, output_name
from zkp_nb.formats.methods.notebook import Status
from zkp_nb.methods.assembly.assembling import ScriptRefused, method_notes
from zkp_nb.methods.assembly.cells import notebook_of, removed_cells
from zkp_nb.methods.assembly.public_files import read_public_files, require_public_files_read
from zkp_nb.methods.assembly.selection import ShownSelection
from zkp_nb.methods.checks.rehearsal import dummy_tables
from zkp_nb.methods.checks.review import Review
from zkp_nb.methods.checks.review.reviewing import Evaluated, reviewer_of
from zkp_nb.methods.making.shown import ShownMaker
from zkp_nb.methods.marks.analysis import extract_analysis
from zkp_nb.methods.marks.file_faults import find_file_faults
from zkp_nb.methods.marks.mark import Mark, State, tally
from zkp_nb.methods.marks.outcomes import Outcome, apply_findings, compare_results
from zkp_nb.methods.running.runs import Worker
from zkp_nb.progress import Progress
from zkp_nb.proving.evaluation.plans import Tables
from zkp_nb.util.scratch import confidential_folder
from zkp_nb.util.shared_work import sharing_work

_ROWS: Final = "It shows rows of the data, which stay private."
_OTHER_PICTURE: Final = (
    "This cell's picture is not published. If it presents figures, show them as a table, or draw them in this cell "
    "with pandas, matplotlib, seaborn, plotly or Altair."
)
_LEFT_OUT_AS: Final[dict[State, tuple[Status, str]]] = {
    "different": ("unconfirmed", "Its compiled steps did not give what the notebook showed."),
    "unconfirmed": ("unconfirmed", "It could not be compared with the notebook."),
    "pending": ("unconfirmed", "Its cell had not been run."),
    "withheld": ("withheld", ""),
}
"""The status and the reason in the method. Unlike the detail of a mark, a reason is public."""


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
        evaluated: the witnesses of the review, which give the size of the setup.
    """

    marks: Sequence[Mark]
    method: Method | None = None
    sources: Mapping[str, Path] = field(default_factory=dict)
    tables: Tables = field(default_factory=dict, repr=False)
    notes: Sequence[str] = ()
    review: Review = field(default_factory=Review)
    person: Sequence[str] = ()
    evaluated: Sequence[Evaluated] = field(default=(), repr=False)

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
        marker = _Marker(script, document, analysis.problems, progress)
        if editing.show_first:
            editing.show_first(marker.marks())
        person = [*dict.fromkeys([*person, *analysis.person])]
        return marker.finish(name or output_name(notebook), signers, person, editing, check=check)


class _Marker:
    """Creating it compiles the notebook."""

    def __init__(
        self, script: Script, document: Document, problems: Sequence[Mark], progress: Progress | None
    ) -> None:
        self._document = document
        self._problems = problems
        self._progress = progress
        self._public_files = read_public_files(script)
        self._report("Compiling the notebook")
        self._compilation = _with_complete_categories(compile_script(script))
        self._script = replace(script, answers=self._compilation.answers)
        self._selection = ShownSelection(self._script, self._compilation, ())
        for name, problem in self._selection.problems.items():
            # A reason is public, and here the cause may quote a real category or a path.
            self._selection.leave_out(
                name, "unconfirmed", f"{problem.location}: This step cannot be compiled."
            )
        self._removed_cells = removed_cells(script)
        self._outcomes: dict[str, Outcome] = {}

    def finish(
        self,
        title: str,
        signers: Sequence[tuple[str, str]],
        person: Sequence[str],
        editing: Editing,
        *,
        check: bool,
    ) -> MarkedNotebook:
        compilation = self._compilation
        selection = self._selection
        maker = ShownMaker(self._script, compilation, selection, title, {}, signers, None)
        try:
            self._report("Computing the figures")
            method = maker.make(check=check, progress=self._progress, rows=None).method
            self._report("Comparing them with the notebook")
            outcomes = compare_results(
                method,
                self._script,
                compilation,
                selection.all_results,
                self._document,
                editing.worker,
                editing.edited,
            )
            faults = find_file_faults(method, self._script.folder, compilation, selection.outputs)
            selection.drop(faults, "Its data file has a fault.")
            self._record(
                {name: outcome for name, outcome in outcomes.items() if name not in selection.details}
            )
            self._report("Counting the people behind them")
            method, review, evaluated = self._review(maker, person)
        except ScriptRefused:
            if selection.outputs:
                raise
            return MarkedNotebook(self.marks())
        # The method's code is what the author typed, without the paths of committed frames.
        self._document.write(Path(self._script.path))
        fields = {name: getattr(method, name) for name in Method.model_fields}
        method = Method.model_validate(fields | {"notebook": notebook_of(self._script, selection.results)})
        if self._public_files:
            require_public_files_read(replace(self._script, path=Path(self._script.path).name), compilation)
            method = method.with_public_files(self._public_files)
        return MarkedNotebook(
            self.marks(),
            method,
            {name: self._script.folder / compilation.sources[name].path for name in method.sources},
            dummy_tables(method, compilation, {}),
            [*method_notes(method, compilation)],
            review,
            person,
            evaluated,
        )

    def _record(self, outcomes: Mapping[str, Outcome]) -> None:
        self._outcomes |= outcomes
        for name, outcome in outcomes.items():
            if outcome.state in _LEFT_OUT_AS:
                self._selection.leave_out(name, *_LEFT_OUT_AS[outcome.state])

    def _review(self, maker: ShownMaker, person: Sequence[str]) -> tuple[Method, Review, list[Evaluated]]:
        """Removes what a handover would leave out, since even the plan of such a result may list names."""
        while True:
            method = maker.assemble()
            frames = {name: self._compilation.sources[name].frame for name in method.sources}
            reviewer = reviewer_of(method, frames, person)
            review = reviewer.review()
            outcomes = apply_findings(self._outcomes, self._selection.all_results, method, review)
            left_out = {name: outcome for name, outcome in outcomes.items() if outcome.state in _LEFT_OUT_AS}
            self._record(left_out or outcomes)
            if not left_out:
                return method, review, [*reviewer.evaluated.values()]

    def marks(self) -> list[Mark]:
        marks = [*self._problems, *map(self._mark_result, self._selection.all_results)]
        omitted = (problem for compiled in self._selection.all_results for problem in compiled.omitted)
        for problem in (*self._compilation.problems, *omitted):
            if problem not in self._selection.problems.values():
                _, line, cell = problem.location
                marks.append(_with_problem(Mark("", cell or 1, line, "value", "unconfirmed"), problem))
        marks += self._mark_other_pictures({mark.cell for mark in marks if mark.state != "constant"})
        # Fixed text is mostly a heading for the figures of its cell, and then needs no mark.
        others = [mark for mark in marks if mark.state != "constant"]
        marked_cells = {mark.cell for mark in others}
        constants = {mark.cell: mark for mark in reversed(marks) if mark.cell not in marked_cells}
        return sorted([*others, *constants.values()], key=lambda mark: (mark.cell, mark.line))

    def _mark_other_pictures(self, marked_cells: set[int]) -> Iterator[Mark]:
        """The compiler cannot tell that a call of an unknown library draws, but the cell's output can."""
        changes = (compiled.changed_at for compiled in self._selection.all_results)
        known = marked_cells | {change.cell for change in changes if change}
        for number, cell in self._document.code_cells.items():
            if number not in known and any(output.data and output.data.png for output in cell.outputs):
                yield Mark("", number, 1, "chart", "unconfirmed", _OTHER_PICTURE)

    def _mark_result(self, compiled: CompiledResult) -> Mark:
        result = compiled.result
        statement, location, kind = compiled.site
        line = location.line if location.cell == statement.cell else statement.line
        mark = Mark(result.name, statement.cell or len(self._document.code_cells), line, kind, "unconfirmed")
        if outcome := self._outcomes.get(result.name):
            return mark._replace(state=outcome.state, detail=outcome.detail)
        if compiled.outputs:
            return mark._replace(state="pending")
        is_removed = statement.cell in self._removed_cells and not result.file
        if is_removed or result.name in self._script.shown.without:
            return mark._replace(state="withheld", detail="You have left it out.")
        if result.status == "withheld":
            return mark._replace(state="withheld", detail=_ROWS)
        if result.status == "constant":
            return mark._replace(state="constant", detail="It is published as your own words.")
        if problem := self._selection.problems.get(result.name):
            return _with_problem(mark, problem)
        return mark._replace(detail=_for_author(self._selection.details.get(result.name, result.reason)))

    def _report(self, stage: str) -> None:
        if self._progress:
            self._progress(stage, 0, 0)


def _with_complete_categories(compilation: Compilation) -> Compilation:
    """Unlike dummy data, the real data lack no category."""
    outputs = (replace(output, lists_rare_category=False) for output in compilation.outputs)
    return replace(compilation, outputs=tuple(outputs))


def _with_problem(mark: Mark, problem: Problem) -> Mark:
    _, line, cell = problem.location
    if problem.rewrite == ADD_DUMMY_DATA:
        problem = replace(problem, rewrite="Give its path from the notebook's folder.")
    if not cell:
        return mark._replace(detail=_for_author(str(problem)))
    return mark._replace(detail=_for_author(f"{problem.cause} {problem.rewrite}"), cause=(cell, line))


def _for_author(advice: str) -> str:
    """The compiler addresses a reader, who has dummy data and a command line."""
    if "--public" in advice:
        advice += (
            " In a notebook, the option goes on a line `%zkp_marks --public FILE`, after `%load_ext zkp_nb`."
        )
    return advice.replace("the dummy data", "the data").strip()
