"""The checks of a method that is compiled on dummy data, and will get other data."""

from __future__ import annotations

from typing import Final

from zkp_nb.progress import Progress
from zkp_nb.stories.methods.assembly.selection import unprovable_reason
from zkp_nb.stories.methods.checks.rehearsal import rehearse
from zkp_nb.stories.methods.checks.report import CheckReport
from zkp_nb.stories.methods.checks.sizing.setup import oversized_outputs
from zkp_nb.stories.methods.making.draft import ScriptDraft

_TOO_LARGE: Final = "Its proof would be too large."
_FAILS_SELF_CHECK: Final = "Its compiled steps did not match the script on test data."


def check_size(draft: ScriptDraft, progress: Progress | None) -> None:
    """Rejects the outputs that would not fit a setup for sources of the agreed size."""
    if rows := draft.options.rows:
        evaluation = draft.evaluation()
        oversized = oversized_outputs(evaluation.method, evaluation.tables, rows)
        draft.reject(CheckReport(tuple(oversized)), _TOO_LARGE)


def check_rehearsal(draft: ScriptDraft, progress: Progress | None) -> None:
    """Rejects the outputs that cannot be computed, written or given a circuit."""
    while True:
        evaluation = draft.evaluation()
        draft.rehearsal = rehearse(evaluation, CheckReport())
        draft.reject(draft.rehearsal, unprovable_reason(draft.script))
        # Under a rule, one of the outputs carries the checks of all, so the rest is rehearsed again.
        if not draft.options.rule or draft.method() is evaluation.method:
            return


def check_on_generated_tables(draft: ScriptDraft, progress: Progress | None) -> None:
    """Rejects the outputs that differ from the script's on other data."""
    from zkp_nb.stories.methods.checks.self_check import check_method  # Marks and publications never need it.

    if method := draft.compared_method():
        draft.comparison = check_method(
            method, draft.script, draft.compilation, draft.options.renames, progress
        )
        draft.reject(draft.comparison, _FAILS_SELF_CHECK)


def drop_failed_files(draft: ScriptDraft, progress: Progress | None) -> None:
    """Leaves out the reports with a rejected table, and has the rest checked again."""
    draft.needs_recheck |= draft.drop_failed_files()
