"""An author's notebook on its real files, as the source of a method."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import NamedTuple

from zkp_nb.frontends.python.document import Document
from zkp_nb.frontends.python.script import Script
from zkp_nb.progress import Progress, report_stage
from zkp_nb.stories.compiler.conventions.cut_points import CutPoint
from zkp_nb.stories.methods.making.draft import MakingOptions
from zkp_nb.stories.methods.making.pipeline import Purpose
from zkp_nb.stories.methods.marks.analysis import Analysis
from zkp_nb.stories.methods.marks.compiling import compile_notebook
from zkp_nb.stories.methods.marks.draft import NotebookDraft
from zkp_nb.stories.methods.marks.editing import Editing
from zkp_nb.stories.methods.marks.listing import list_marks


class _KeptDraft(NamedTuple):
    """A draft, with all that its checks were given beside its compilation."""

    inputs: object
    draft: NotebookDraft


@dataclass(frozen=True)
class NotebookSource:
    """A notebook that has been read.

    Attributes:
        document: the notebook as the author wrote it. `script` is a copy of its `analysis`.
        person: who counts as a person, from the caller and from the notebook.
        given: the file of each value that comes from the author's kernel.
        tries_steps: see `Preparation`.
    """

    script: Script
    document: Document
    analysis: Analysis
    options: MakingOptions
    person: Sequence[str]
    editing: Editing
    given: Mapping[CutPoint, Path]
    tries_steps: bool = False

    def draft_for(self, purpose: Purpose[NotebookDraft], progress: Progress | None) -> NotebookDraft:
        """See `Source`. The dialog gets the draft of the marks, unless something has changed since."""
        worker, edited, show_first, kept = self.editing
        report_stage(progress, "Compiling the notebook")
        compiled = compile_notebook(
            self.script,
            worker,
            edited,
            self.given,
            kept.compilations if kept else {},
            tries_steps=self.tries_steps,
        )
        checks = purpose.checks, purpose.joint_checks
        inputs = self.script, self.document, self.analysis, self.options, self.person, sorted(edited), checks
        last = kept.last if kept else None
        if isinstance(last, _KeptDraft) and last.inputs == inputs:
            is_current = last.draft.is_settled and last.draft.compiled is compiled
            if is_current:
                return last.draft
        draft = NotebookDraft(
            self.script, self.document, self.analysis, compiled, self.options, self.person, self.editing
        )
        if kept:
            kept.last = _KeptDraft(inputs, draft)
        if show_first:
            show_first(list_marks(draft))
        return draft
