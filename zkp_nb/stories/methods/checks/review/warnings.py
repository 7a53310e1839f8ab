"""Turns the findings of a review into warnings that an author will read: one for each set of people, or column.

Three women on one board may be behind a small figure in ten tables. That is ten findings, since a custodian accepts or
leaves out each result by itself. But it is one decision for an author, and so one warning.
"""

from __future__ import annotations

from collections.abc import Hashable, Iterable, Sequence
from dataclasses import dataclass, field
from typing import Final

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import listed
from zkp_nb.stories.methods.checks.review.findings import Kind, ReviewFinding

_WORST_FIRST: Final[tuple[Kind, ...]] = (
    "single-people", "condition", "extreme", "small-group", "difference", "unreviewed",
)  # fmt: skip
_SHARED: Final[dict[Kind, str]] = {
    "small-group": "Small groups of largely the same people are in {}.",
    "extreme": "Such values of the same column are in {}.",
    "difference": "Subtraction reveals one of these people in {}.",
}


@dataclass
class _Warning:
    """Some findings, and all that they are about. The first gives it its kind."""

    findings: list[ReviewFinding] = field(default_factory=list)
    subject: set[Hashable] = field(default_factory=set)


def new_findings(findings: Iterable[ReviewFinding]) -> list[ReviewFinding]:
    """Returns the findings without those that only repeat a subtraction which an earlier one has named.

    For example, a count omits one person of a team. Each later table with that team's size differs from it too.
    """
    named: set[Hashable] = set()
    kept = []
    for finding in findings:
        if not (finding._subtractions and named.issuperset(finding._subtractions)):
            kept.append(finding)
        named.update(finding._subtractions)
    return kept


def warning_sentences(findings: Iterable[ReviewFinding]) -> list[str]:
    """Returns the warnings, the worst first. Each names all results that it affects."""
    kept = new_findings(findings)
    warnings: list[_Warning] = []
    # The findings about the most people come first, so that those about some of them can join.
    for finding in sorted(kept, key=lambda finding: (finding.kind == "difference", -len(finding._subject))):
        warning = _warning_for(finding, warnings)
        warning.findings.append(finding)
        warning.subject.update(finding._subject)
    groups = [sorted(warning.findings, key=kept.index) for warning in warnings]
    groups.sort(key=lambda group: (min(map(_severity, group)), kept.index(group[0])))
    return list(map(_sentence, groups))


def _warning_for(finding: ReviewFinding, warnings: list[_Warning]) -> _Warning:
    """Returns the warning that has at least half of a finding's subject. Adds one if there is none."""
    kinds = ("small-group", "difference") if finding.kind == "difference" else (finding.kind,)
    alike = [warning for warning in warnings if warning.findings[0].kind in kinds]
    nearest = max(alike, key=lambda warning: len(warning.subject & finding._subject), default=None)
    if nearest and finding._subject and 2 * len(nearest.subject & finding._subject) >= len(finding._subject):
        return nearest
    warnings.append(_Warning())
    return warnings[-1]


def _severity(finding: ReviewFinding) -> tuple[bool, int, int]:
    return finding._is_advisory, _WORST_FIRST.index(finding.kind), finding._fewest_people


def _sentence(findings: Sequence[ReviewFinding]) -> str:
    worst = min(findings, key=_severity)
    sentences = [worst.sentence]
    for kind, pattern in _SHARED.items():
        others = [finding.result for finding in findings if finding.kind == kind and finding is not worst]
        if others:
            sentences.append(pattern.format(listed(map(fence, dict.fromkeys(others)))))
    return " ".join(sentences)
