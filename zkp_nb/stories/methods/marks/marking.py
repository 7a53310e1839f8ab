"""Makes the marks of a notebook together with its method, so that they cannot disagree."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from contextlib import ExitStack, closing
from dataclasses import replace
from pathlib import Path
from typing import TypeAlias

from zkp_nb.formats.methods.document import output_name
from zkp_nb.frontends.python.document import read_document
from zkp_nb.frontends.python.script import Script, ShownOptions
from zkp_nb.progress import Progress
from zkp_nb.stories.methods.assembly.public_files import read_public_files
from zkp_nb.stories.methods.making.draft import MakingOptions
from zkp_nb.stories.methods.making.pipeline import Purpose, make
from zkp_nb.stories.methods.marks.analysis import extract_analysis
from zkp_nb.stories.methods.marks.draft import NotebookDraft
from zkp_nb.stories.methods.marks.editing import Editing as Editing
from zkp_nb.stories.methods.marks.finishing import MarkedNotebook, finish
from zkp_nb.stories.methods.marks.hidden_content import without_hidden_content
from zkp_nb.stories.methods.marks.input_tables import drawn_cells
from zkp_nb.stories.methods.marks.prepared import committed_values
from zkp_nb.stories.methods.marks.purposes import MARKS
from zkp_nb.stories.methods.marks.second_try import is_improvement, needs_second_try
from zkp_nb.stories.methods.marks.source import NotebookSource
from zkp_nb.stories.methods.running.runs import Worker
from zkp_nb.util.scratch import confidential_folder
from zkp_nb.util.shared_work import sharing_work

KernelValues: TypeAlias = Callable[[Sequence[str]], Mapping[str, Path]]
"""Saves those of some variables that hold rows in the author's kernel, and returns the file of each."""


@sharing_work()
def mark_notebook(
    notebook: Path,
    purpose: Purpose[NotebookDraft] = MARKS,
    *,
    content: bytes | None = None,
    frames: Mapping[str, Path] | None = None,
    name: str | None = None,
    signers: Sequence[tuple[str, str]] = (),
    public: Sequence[str] = (),
    shown: ShownOptions | None = None,
    progress: Progress | None = None,
    person: Sequence[str] = (),
    editing: Editing | None = None,
    kernel_values: KernelValues | None = None,
) -> MarkedNotebook:
    """Compiles a notebook on the real files in its folder, and takes it through the checks of a purpose.

    Args:
        content: the notebook's JSON, if its file may be out of date.
        frames: a Parquet file for each variable that was given to `%zkp_commit`.
        name, signers, public, shown: as for `make_method`.
        person: as for `review_method`.
        kernel_values: supplies the tables that a second run cannot repeat.

    Raises:
        ZkpError: the notebook or a public file cannot be read, or an option is wrong.
    """
    document = read_document(notebook, content)
    if purpose.mode.allows_unproven:
        document = without_hidden_content(document)
    drawn = drawn_cells(document) if purpose.mode.allows_unproven else ()
    folder = notebook.parent.resolve()
    analysis = extract_analysis(document, frames or {}, folder, purpose.mode)
    with ExitStack() as stack:
        scratch = stack.enter_context(confidential_folder())
        editing = editing or Editing(stack.enter_context(closing(Worker(scratch))))
        if editing.kept:
            stack.enter_context(editing.kept.continued())
            scratch = editing.kept.folder.path
        copy = scratch / f"{notebook.stem}.ipynb"
        analysis.document.write(copy)
        script = Script(
            str(copy),
            folder,
            public=(*public, *analysis.public),
            shown=(shown or ShownOptions())._replace(is_on=True, is_reviewed=True, drawn_cells=drawn),
            is_copy=True,
            mode=purpose.mode,
        )
        public_files = read_public_files(script)
        source = NotebookSource(
            script,
            document,
            analysis,
            MakingOptions(name or output_name(notebook), signers=signers),
            list(dict.fromkeys([*person, *analysis.person])),
            editing,
            committed_values(script, analysis, frames or {}),
        )
        draft = make(source, purpose, progress)
        wanted = draft.wanted_values()
        if kernel_values and wanted and (values := kernel_values(list(wanted))):
            given = {wanted[variable]: path for variable, path in values.items()}
            draft.rehearsed.witness.clear()
            source = replace(source, given={**source.given, **given})
            draft = make(source, purpose, progress)
        if needs_second_try(draft):
            second_source = replace(source, tries_steps=True, editing=editing._replace(show_first=None))
            draft.rehearsed.witness.clear()
            if is_improvement(draft, second := make(second_source, purpose, progress)):
                source, draft = second_source, second
        if finer_columns := draft.wanted_decimals():
            script = replace(script, shown=script.shown._replace(finer_columns=finer_columns))
            draft.rehearsed.witness.clear()
            draft = make(replace(source, script=script), purpose, progress)
        return finish(draft, purpose, public_files)
