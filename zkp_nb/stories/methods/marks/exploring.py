"""Tells an author whether readers can explore the tables that they have marked. The reader's own code decides."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import Final

from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.notebook import ShownResult
from zkp_nb.stories.compiler.shown.exploring import EXPLORE_COMMENT, explore_lines
from zkp_nb.stories.methods.evaluation.published import published_values
from zkp_nb.stories.methods.marks.draft import NotebookDraft
from zkp_nb.stories.methods.marks.mark import Mark
from zkp_nb.verification.explored import NotExplorable, exploration_of
from zkp_nb.verification.output_files.proven_digits import ProvenDigits
from zkp_nb.verification.output_files.shown import showings_of
from zkp_nb.verification.output_files.shown_tables import ShownTable

_NO_TABLE: Final = "Show a frame or a series below it that can be confirmed, without `style` or `to_string`."
_NO_PAGE: Final = "Only a notebook that you publish from your own data can be explored."


@dataclass
class ExploredTables:
    """A sentence for the mark of each such result, by its name, and the cautions for the author's preview."""

    details: dict[str, str] = field(default_factory=dict)
    cautions: list[str] = field(default_factory=list)

    def added_to(self, marks: Sequence[Mark]) -> list[Mark]:
        """Returns the marks with these sentences."""
        return [
            mark._replace(detail=f"{self.details[mark.name]} {mark.detail}".rstrip())
            if mark.name in self.details
            else mark
            for mark in marks
        ]


def review_explored_tables(draft: NotebookDraft, method: Method) -> ExploredTables:
    """Returns what becomes of each line `# zkp: explore` in a draft, given its finished method."""
    explored = ExploredTables()
    cells: set[int] = set()
    for compiled in draft.selection.all_results:
        if compiled.outputs and compiled.result._is_explored:
            cells.update((compiled.site.statement.cell, compiled.site.location.cell))
            detail = "Readers can explore all its rows."
            try:
                _check_result(compiled.result, draft, method)
            except NotExplorable as cause:
                detail = f"It stays a plain table, because {cause}."
                explored.cautions.append(f"Cell {compiled.site.statement.cell}: {detail}")
            explored.details[compiled.result.name] = detail
    advice = _NO_TABLE if draft.script.mode.keeps_looks else _NO_PAGE
    for number, cell in draft.document.code_cells.items():
        if number not in cells and explore_lines(cell.source):
            explored.cautions.append(f"Cell {number}: The line `{EXPLORE_COMMENT}` has no effect. {advice}")
    return explored


def _check_result(result: ShownResult, draft: NotebookDraft, method: Method) -> None:
    """Raises `NotExplorable` if a reader's program would."""
    if result.loops:
        raise NotExplorable("it is shown in a loop. Group by the column of the loop too, and show one table")
    evaluation = draft.evaluation()
    flow = draft.row_counts.flow_of(evaluation)
    published = {name: published_values(evaluation.result_of(name), name) for name in result.outputs}
    for showing in showings_of([result], method.files, published, ProvenDigits(method)):
        for block in showing.blocks:
            if isinstance(block, ShownTable) and block.explored:
                exploration_of(block, flow)
