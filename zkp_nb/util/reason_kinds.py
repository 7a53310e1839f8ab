"""The codes of reasons, and the functions that make reasons for several packages."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Literal, TypeAlias

from zkp_nb.util.reasons import Reason, as_reason

ReasonCode: TypeAlias = Literal[
    "",
    "about-columns",
    "about-command",
    "about-order",
    "assumed-encoding",
    "assumed-separator",
    "compared-output",
    "differing-step",
    "display-only",
    "failed-condition",
    "fitted-model",
    "inexact",
    "infinite-value",
    "loads-otherwise",
    "located",
    "missing-label",
    "no-output",
    "no-statement",
    "not-tracked",
    "other-cell",
    "other-order",
    "other-shape",
    "public-option",
    "row-numbers",
    "several-values",
    "setup-in-policy",
    "skipped-content",
    "tolerance",
    "unfit-test",
    "unknown-fields",
    "unlabelled-bins",
    "unsupported-argument",
    "unsupported-call",
    "unsupported-format",
    "unsupported-name",
    "warning",
]
"""The kinds of reason that some code treats apart from the others, which have none."""


def warning_note(text: str) -> Reason:
    """A note that a card shows apart from the others."""
    return Reason(f"Warning: {text}", code="warning")


def skipped_content(content: str) -> Reason:
    """The note on a part of a file that is not in its table. An audit refuses an output file that has one."""
    return Reason(f"Left out: {content}", code="skipped-content")


def unsupported_name(name: str, scope: str = "") -> Reason:
    """The reason for a function or an attribute that has no translation, perhaps in a scope such as "for tables"."""
    claim = f"`{name}` is not supported {scope}".rstrip()
    return Reason(f"{claim}.", code="unsupported-name", subject=name)


def unsupported_call(operation: str) -> Reason:
    """The reason for an operation whose translation fails on its arguments."""
    return Reason(f"{operation} is not supported with these arguments.", code="unsupported-call")


def join_sentences(sentences: Iterable[str]) -> str:
    """Joins messages into one, which has the first of their codes."""
    reasons = [as_reason(sentence) for sentence in sentences if sentence]
    text = " ".join(map(str, reasons))
    return next((Reason(text, code=reason.code) for reason in reasons if reason.code), text)
