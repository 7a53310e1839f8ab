"""The purposes of methods that are compiled on dummy data, each with its checks in their order."""

from __future__ import annotations

from dataclasses import replace
from typing import Final

from zkp_nb.stories.methods.making.checks import (
    check_on_generated_tables,
    check_rehearsal,
    check_size,
    drop_failed_files,
)
from zkp_nb.stories.methods.making.draft import ScriptDraft
from zkp_nb.stories.methods.making.pipeline import Purpose

AGREEMENT: Final = Purpose[ScriptDraft](
    "agreement",
    joint_checks=(check_size, check_rehearsal, check_on_generated_tables, drop_failed_files),
)

QUESTION: Final = replace(AGREEMENT.without(check_size), name="question")
"""A question has its own limits of size, which its asker and its author both apply."""


def without_self_check(purpose: Purpose[ScriptDraft]) -> Purpose[ScriptDraft]:
    """The purpose under `--no-check`."""
    return purpose.without(check_size, check_on_generated_tables)
