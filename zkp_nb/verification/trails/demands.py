"""Checks what a reader demands of a trail beyond its signers: its steps, its period, and answers about its files."""

from __future__ import annotations

import os
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Final

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import listed
from zkp_nb.errors import MethodError, ZkpError
from zkp_nb.verification.auditing.findings import Finding
from zkp_nb.verification.trails.checking import read_trail
from zkp_nb.verification.trails.steps import Steps, steps_of_trail
from zkp_nb.verification.trails.verdict import TrailAudit
from zkp_nb.verification.verdict import Verifier

_GIVE_STEPS: Final = (
    "Give --steps a trail or a folder that you have accepted, or all 64 digits of the id of its steps."
)
_ABOUT_THE_LABEL: Final = frozenset({"paired", "label", "columns"})
_LOST_SORT_KEYS: Final = (
    "An earlier release computed that id without the keys of a sort with ties, so it fits a sort by any column. "
    "Give --steps the earlier trail or folder, and note the id that the check then prints."
)


def parse_steps_id(steps: str | os.PathLike[str] | None) -> str | None:
    """Returns the id that was given in place of a file, if any. A sender could supply a file of that name."""
    text = steps.strip().lower() if isinstance(steps, str) else ""
    return text if re.fullmatch("[0-9a-f]{64}", text) else None


def earlier_steps(path: Path, verifier: Verifier = "auto") -> Steps:
    """Returns the steps of a trail that the reader has accepted before. Raises `MethodError` if they have no id."""
    try:
        earlier = read_trail(path, verifier)
    except ZkpError as error:
        raise MethodError(error.what, why=error.why, todo=_GIVE_STEPS) from None
    if earlier is None:
        raise MethodError(f"{str(path)!r} is no trail, no delivery and no id.", todo=_GIVE_STEPS)
    if earlier.status == "failed":
        raise MethodError(f"The earlier trail {path} is not valid.", why=earlier.first_line, todo=_GIVE_STEPS)
    if earlier.steps.fault:
        raise MethodError(f"The steps of {path} have no id.", why=earlier.steps.fault, todo=_GIVE_STEPS)
    return earlier.steps


def with_demands(trail: TrailAudit, earlier: Steps | None = None) -> TrailAudit:
    """Adds the checks of the policy's `[trail]`. `earlier` are the steps whose id it has, if the reader gave them."""
    if trail.status == "failed" or trail.course is None:
        return trail
    return trail.with_findings(
        *_check_steps(trail, earlier), *_check_period(trail), *_check_label(trail), *_check_answers(trail)
    )


def _check_steps(trail: TrailAudit, earlier: Steps | None) -> Iterator[Finding]:
    required, steps = trail.policy.trail.steps, trail.steps
    if required is None:
        return
    if steps.id == required:
        yield Finding("required", True, "The steps are those that you gave.")
        if steps.uncompared:
            yield Finding("unchecked", True, steps.uncompared)
        return
    if steps.fault:
        causes = [steps.fault]
    elif earlier:
        causes = steps.differences_from(earlier)
    elif required == _id_without_sort_keys(trail):
        causes = [_LOST_SORT_KEYS]
    else:
        causes = [f"Their id is {steps.id}. To see what differs, give --steps the earlier trail or folder."]
    yield Finding(
        "required", False, " ".join(["The steps are not shown to be those that you gave.", *causes])
    )


def _id_without_sort_keys(trail: TrailAudit) -> str | None:
    chain = trail.chain
    if trail.course is None:
        return None
    return steps_of_trail(trail.course, chain.last, chain.signed_tables, keeps_sort_keys=False).id


def _check_period(trail: TrailAudit) -> Iterator[Finding]:
    period = trail.policy.trail.period
    if period is None or trail.course is None:
        return
    for source in trail.course.sources:
        periods = {signature.statement.period for signature in trail.signatures_on(source.id)}
        name = fence(source.name)
        if period in periods:
            yield Finding("required", True, f"{name} is signed for the period {fence(period)}.")
        elif others := sorted(filter(None, periods)):
            yield Finding(
                "required", False, f"{name} is signed for {fence(others[0])}, and not for {fence(period)}."
            )
        else:
            yield Finding("required", False, f"No signature on {name} names the period {fence(period)}.")


def _check_label(trail: TrailAudit) -> Iterator[Finding]:
    """An author could name a harmless column, and so get ticks that say nothing of the reader's label."""
    rule, named = trail.policy.trail, trail.chain.last.label
    if rule.label is None:
        if named is not None and not _ABOUT_THE_LABEL.isdisjoint(rule.answers):
            remedy = "If you agree, name it as `label` under [trail]."
            yield Finding("required", False, f"The author chose {fence(named)} as the label. {remedy}")
        return
    labels = trail.answers.label_names if trail.answers else ()
    if labels != (rule.label,):
        theirs = f"The delivery has {listed(map(fence, labels))}." if labels else "The delivery shows none."
        yield Finding("required", False, f"You require the label {fence(rule.label)}. {theirs}")


def _check_answers(trail: TrailAudit) -> Iterator[Finding]:
    for question in dict.fromkeys(trail.policy.trail.answers):
        answer = trail.answers.by_question[question] if trail.answers else None
        if answer and answer.outcome == "fine":
            continue
        accepted = trail.policy.allow.columns
        if answer and answer.outcome == "fine apart from columns" and {*answer.apart_from} <= {*accepted}:
            continue
        cause = answer.doubt if answer else "Only the folder of a delivery has such answers."
        yield Finding("required", False, f"You require the answer {fence(question)} to be fine. {cause}")
