"""The purposes of an author's notebook, each with its checks in their order."""

from __future__ import annotations

from dataclasses import replace
from typing import Final

from zkp_nb.frontends.python.script import FOR_THESE_FILES
from zkp_nb.stories.methods.making.checks import check_on_generated_tables
from zkp_nb.stories.methods.making.pipeline import Purpose
from zkp_nb.stories.methods.marks.checks import (
    add_row_counts,
    check_against_notebook,
    check_aggregates,
    check_figures,
    check_fixed_text,
    check_privacy,
    check_privacy_unattended,
    check_provable,
)
from zkp_nb.stories.methods.marks.draft import NotebookDraft

MARKS: Final = Purpose[NotebookDraft](
    "marks",
    checks=(check_figures, check_against_notebook, check_aggregates),
    joint_checks=(check_privacy, check_fixed_text, add_row_counts, check_provable),
    mode=FOR_THESE_FILES,
)

PUBLICATION: Final = replace(MARKS, name="publication", leaves_footprint=True)
"""It has the checks of the marks, so that the two cannot disagree."""

PROPOSAL: Final = Purpose[NotebookDraft](
    "proposal",
    checks=(check_figures, check_on_generated_tables, check_against_notebook, check_aggregates),
    joint_checks=(check_privacy, check_provable),
)
"""A custodian's data may differ from the author's, so it gets the self-check, and has no prepared data."""


def unattended(purpose: Purpose[NotebookDraft]) -> Purpose[NotebookDraft]:
    """The purpose for a job in which nobody can be asked about the findings of the privacy review."""
    checks = [check_privacy_unattended if check is check_privacy else check for check in purpose.joint_checks]
    return replace(purpose, joint_checks=tuple(checks))


def without_row_counts(purpose: Purpose[NotebookDraft]) -> Purpose[NotebookDraft]:
    """The purpose under `--no-row-counts`."""
    return purpose.without(add_row_counts)
