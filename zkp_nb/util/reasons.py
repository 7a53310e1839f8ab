"""A message that keeps its parts, so that no program has to read its English."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from typing import Literal, Self, TypeAlias

ReasonCode: TypeAlias = Literal[
    "",
    "about-columns",
    "about-command",
    "about-order",
    "compared-output",
    "development-setup",
    "differencing-risk",
    "differing-step",
    "display-only",
    "failed-condition",
    "fitted-model",
    "inexact",
    "infinite-value",
    "located",
    "missing-label",
    "no-output",
    "no-statement",
    "not-tracked",
    "other-cell",
    "other-shape",
    "public-option",
    "row-numbers",
    "several-values",
    "skipped-content",
    "tolerance",
    "unlabelled-bins",
    "unsupported-argument",
    "unsupported-call",
    "unsupported-format",
    "unsupported-name",
    "warning",
]
"""The kinds of reason that some code treats apart from the others, which have none."""


class Reason(str):
    """A refusal or a note. It is a string, because errors and unknown values pass on only one text.

    Attributes:
        cause: The sentences that say what is wrong.
        rewrite: The sentences that say what to do. They follow the cause in the text.
        aside: The last sentence of the text, which a summary omits.
        subject: What the code is about, such as the name of the function at fault.
    """

    cause: str
    rewrite: str
    aside: str
    code: ReasonCode
    subject: str

    def __new__(
        cls, cause: str, rewrite: str = "", *, aside: str = "", code: ReasonCode = "", subject: str = ""
    ) -> Self:
        """Joins the cause, the rewrite and the aside."""
        reason = super().__new__(cls, " ".join([cause, *filter(None, [rewrite, aside])]))
        reason.cause = cause
        reason.rewrite = rewrite
        reason.aside = aside
        reason.code = code
        reason.subject = subject
        return reason

    def with_rewrite(self, rewrite: str) -> Reason:
        """The same cause with other advice, if there is any."""
        return Reason(
            self.cause, rewrite or self.rewrite, aside=self.aside, code=self.code, subject=self.subject
        )

    @property
    def summary(self) -> str:
        """The text without its aside."""
        return f"{self.cause} {self.rewrite}" if self.rewrite else self.cause


def as_reason(text: str) -> Reason:
    """The parts of a message. A plain string is a cause without a code."""
    return text if isinstance(text, Reason) else Reason(text)


def edit_parts(text: str, edit: Callable[[str], str]) -> str:
    """Edits a message. The methods of `str` would turn a `Reason` into a plain string."""
    if not isinstance(text, Reason):
        return edit(text)
    cause, rewrite, aside = map(edit, (text.cause, text.rewrite, text.aside))
    return Reason(cause, rewrite, aside=aside, code=text.code, subject=text.subject)


def join_sentences(sentences: Iterable[str]) -> str:
    """Joins messages into one, which has the first of their codes."""
    reasons = [as_reason(sentence) for sentence in sentences if sentence]
    text = " ".join(map(str, reasons))
    return next((Reason(text, code=reason.code) for reason in reasons if reason.code), text)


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
