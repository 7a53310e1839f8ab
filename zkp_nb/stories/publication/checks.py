"""The purpose of an article: the checks that a notebook's finished method passes before its author is asked.

Its results have passed the checks of `PUBLICATION`, so these leave none out. They raise, or add a warning.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Final, NamedTuple

from zkp_nb.formats.methods.document import Method
from zkp_nb.progress import Progress
from zkp_nb.signing.files.findings import Finding
from zkp_nb.signing.source_values import SourceValues
from zkp_nb.stories.methods.checks.review import Review
from zkp_nb.stories.methods.evaluation.outputs import Evaluation
from zkp_nb.stories.methods.making.draft import Draft
from zkp_nb.stories.methods.making.pipeline import Purpose
from zkp_nb.stories.methods.marks.finishing import MarkedNotebook
from zkp_nb.stories.publication.disclosure import naming_warnings
from zkp_nb.stories.publication.earlier import uncompared_editions, with_earlier_findings
from zkp_nb.stories.publication.editions import EditionRequest
from zkp_nb.stories.publication.registers import Registers
from zkp_nb.stories.publication.sources import digest_of, inspect_sources, refuse_written_since


class ArticleSource(NamedTuple):
    """A notebook with its marks, and what its author wants to do with it.

    Attributes:
        method: that of the marks, without their row counts.
        started: when its run began, in seconds since the epoch.
        edition: what it will replace.
    """

    notebook: Path
    marked: MarkedNotebook
    method: Method
    started: float
    registers: Registers
    edition: EditionRequest | None

    def draft_for(self, purpose: Purpose[ArticleDraft], progress: Progress | None) -> ArticleDraft:
        """See `Source`. The marks have compiled it."""
        return ArticleDraft(self)


class ArticleDraft(Draft):
    """An article, and what each check has found. The attributes are those of `Publication`."""

    digests: Mapping[str, str]
    file_findings: Mapping[str, Sequence[Finding]]
    values: Mapping[str, SourceValues]
    review: Review
    uncompared: Sequence[str]

    def __init__(self, source: ArticleSource) -> None:
        self.source = source
        self.marked = source.marked
        self.method = source.marked.row_counts.added_to(source.method)
        self.content_warnings: list[str] = []

    def evaluation(self) -> Evaluation:
        """See `Draft`."""
        return Evaluation(self.method, {}, self.marked.tables)


def check_unchanged_files(draft: ArticleDraft, progress: Progress | None) -> None:
    """Takes the digest of each data file. Raises `TableError` if one was written while the notebook ran."""
    draft.digests = {name: digest_of(path) for name, path in draft.marked.sources.items()}
    for name, path in draft.marked.sources.items():
        if not draft.method.sources[name].prepared:
            refuse_written_since(path, draft.source.started)


def check_data_files(draft: ArticleDraft, progress: Progress | None) -> None:
    """Looks for probable misreadings. Raises `DataRefused` for a fault that cannot be accepted."""
    draft.file_findings, draft.values = inspect_sources(draft.source.method, draft.marked.sources)


def check_earlier_figures(draft: ArticleDraft, progress: Progress | None) -> None:
    """Compares the figures with all that the project has published."""
    marked = draft.marked
    assert marked.footprint
    draft.review = with_earlier_findings(marked.review, marked.footprint, draft.source.registers.project)


def check_earlier_editions(draft: ArticleDraft, progress: Progress | None) -> None:
    """Warns of the earlier publications whose figures the project lacks."""
    source = draft.source
    draft.uncompared = uncompared_editions(source.notebook, source.registers, source.edition)


def check_names(draft: ArticleDraft, progress: Progress | None) -> None:
    """Warns of the names of people in the public steps."""
    draft.content_warnings += naming_warnings(draft.method, draft.marked)


def check_kept_outputs(draft: ArticleDraft, progress: Progress | None) -> None:
    """Warns of the outputs that the author keeps as their own words, if they may show rows."""
    cells = (mark.cell for mark in draft.marked.marks if mark.state == "kept" and mark.detail)
    for cell in dict.fromkeys(cells):
        draft.content_warnings.append(f"The kept output of cell {cell} may show rows of the data.")


ARTICLE: Final = Purpose[ArticleDraft](
    "article",
    checks=(
        check_unchanged_files,
        check_data_files,
        check_earlier_figures,
        check_earlier_editions,
        check_names,
        check_kept_outputs,
    ),
)
