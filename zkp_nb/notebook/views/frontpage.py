"""The first page of a report, which answers a reader's questions by itself, and the verdict of an audit's card."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from textwrap import shorten
from typing import Final

from zkp_nb.circuits.naming import fenced
from zkp_nb.circuits.wording import count_of
from zkp_nb.notebook.views.cards import quiet
from zkp_nb.notebook.views.markup import Content, Element, bullets, element, prose, table
from zkp_nb.notebook.views.summary import key_figures
from zkp_nb.verification.auditing import Audit
from zkp_nb.verification.auditing.conclusions import Outcome, gaps, outcomes, risks
from zkp_nb.verification.edges import ProvenanceEdge
from zkp_nb.verification.provenance import Trace

# Limits that keep the page to one sheet. The later sections have the rest.
_MAX_REASONS: Final = 3
_MAX_RESULTS: Final = 12
_MAX_GAPS: Final = 5
_MAX_LENGTH: Final = 240


def verdict_banner(audit: Audit, *, has_reasons: bool = True) -> Element:
    """Returns the outcome of an audit, and why. Only a pass without exceptions is green."""
    reasons = [
        f"{'Allowed by the policy: ' * finding.waived}{_short(finding.detail.partition(' Its id is ')[0])}"
        for finding in audit.failures or audit.findings
        if (finding.waived or not finding.ok) and not (audit.advice and finding.rule == "setup")
    ]
    tone, shape = ("failed", "✗") if not audit.ok else ("waived", "!") if reasons else ("passed", "✓")
    lines: list[Content] = [_limited(reasons, _MAX_REASONS, "Checks")] if has_reasons else []
    if audit.advice and has_reasons:
        holds = "Every other check passed, but the" if audit.is_draft else "The"
        forgeable = (
            f"{holds} proofs use the author's development setup, so the author could have forged them."
        )
        lines += [element("p", forgeable), element("p", element("strong", "Author: "), prose(audit.advice))]
    return element(
        "div",
        element("p", element("b", f"{shape} {headline(audit)}")),
        lines,
        class_=f"zkp-banner zkp-banner-{'draft' if audit.is_draft else tone}",
    )


def headline(audit: Audit) -> str:
    """The outcome in one sentence, for the author as well as for an auditor."""
    return "Not evidence yet: the audit fails on the setup." if audit.is_draft else audit.summary


def overview(trace: Trace) -> str:
    """The numbers of tables, steps and facts. A step counts as exact only if all of it is."""
    grades = Counter(map(_grade, trace.order.changes))
    steps = count_of(grades.total(), "step")
    if grades:
        steps += f" ({', '.join(f'{number:,} {grade}' for grade, number in grades.most_common())})"
    counts = [
        count_of(len(trace.tables) - len(trace.models), "table"),
        *([count_of(len(trace.models), "model")] if trace.models else []),
        steps,
        count_of(sum(fact.proven for fact in trace.order.facts), "proven fact"),
        count_of(len(trace.receipts), "receipt"),
    ]
    return " · ".join(counts)


def _grade(step: ProvenanceEdge) -> str:
    if not step.proven:
        return "unproven"
    return "with unproven columns" if step.unproven else "exact" if step.exact else "weak"


def proven_results(trace: Trace) -> Content:
    """Returns the key figures of each table, beside the data that it came from."""
    rows: list[Sequence[Content]] = []
    room, left_out = _MAX_RESULTS, 0
    found = outcomes(trace)
    for position, outcome in enumerate(found):
        claims = _claims(trace, outcome)
        # Later tables keep a line each, so that one table with many facts does not displace them.
        shown = claims[: max(room - (len(found) - position - 1), min(room, 1))]
        room, left_out = room - len(shown), left_out + len(claims) - len(shown)
        if shown:
            caveat = element("span", " ", prose(outcome.caveat), class_="zkp-caveat")
            origin = [prose(outcome.origin), caveat if outcome.caveat else None]
            rows.append((prose(fenced(outcome.table.name)), [element("p", it) for it in shown], origin))
    if not rows:
        return element("p", "No fact and no result is proven.")
    return [
        table("", ("Table", "Result", "From which data"), rows, "zkp-ruled zkp-results"),
        quiet([f"And {left_out:,} more, under Claims and results."] if left_out else []),
    ]


def _claims(trace: Trace, outcome: Outcome) -> list[Content]:
    statements = [fact.statement for fact in outcome.facts if fact.statement]
    if statements:
        return [key_figures(statement, trace.records, trace.names) for statement in statements]
    return [prose(_short(" ".join(action for step in outcome.table.steps for action in step.actions)))]


def not_proven(trace: Trace) -> Content:
    """Returns the gaps in the proofs."""
    *others, last = [*map(_short, gaps(trace))] or [""]
    selection = "That nothing was left out: the author chose which receipts to include."
    return bullets([*_cut(others, _MAX_GAPS, "Claims and results"), *filter(None, [last]), selection])


def who_could_cheat(audit: Audit) -> Content:
    """Returns the ways to cheat that remain, and those that are ruled out."""
    rows = [
        (
            element(
                "span",
                f"{'!' if risk.is_open else '✓'} {risk.topic}",
                class_="zkp-mark-waived" if risk.is_open else "zkp-mark-true",
            ),
            prose(risk.sentence),
        )
        for risk in risks(audit)
    ]
    return table("", (), rows, "zkp-findings zkp-risks") if rows else element("p", "No receipt verifies.")


def _limited(sentences: Sequence[str], limit: int, section: str) -> Element | None:
    return bullets(_cut(sentences, limit, section)) if sentences else None


def _cut(sentences: Sequence[str], limit: int, section: str) -> list[str]:
    more = len(sentences) - limit
    return [*sentences[:limit], f"And {more:,} more, under {section}."] if more > 1 else [*sentences]


def _short(text: str) -> str:
    return shorten(text, _MAX_LENGTH, placeholder=" …")
