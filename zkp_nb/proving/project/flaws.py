"""Tells an author what to do about a step that the reader's check would not call exact."""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING, Final

from zkp_nb.proving.project.weakness import why_weak
from zkp_nb.util.reasons import Reason

if TYPE_CHECKING:
    from zkp_nb.proving.project.workspace import Workspace
    from zkp_nb.receipt import Receipt
    from zkp_nb.verification.trails.flaws import Flaw


_AVOID_ROUNDED_VALUES: Final = (
    "It tests, groups or scales values that an earlier step may round. "
    "Round those where they are calculated, as with `.round(6)`."
)


def why_flawed(workspace: Workspace, flaw: Flaw, receipt: Callable[[], Receipt]) -> Reason:
    """Returns the cause of a flaw, with a remedy if one is known. `receipt` fetches that of its step."""
    if flaw.kind == "rounding":
        return Reason(flaw.cause, _AVOID_ROUNDED_VALUES)
    if flaw.kind in ("grows", "unbounded") or flaw.step.doubt:
        return Reason(flaw.cause)
    reason = why_weak(workspace, receipt())
    return reason if reason.cause else Reason(flaw.cause, reason.rewrite)
