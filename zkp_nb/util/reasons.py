"""A message that keeps its parts, so that no program has to read its English."""

from __future__ import annotations

from typing import Literal, Self, TypeAlias

ReasonCode: TypeAlias = Literal[
    "",
    "display-only",
    "failed-condition",
    "fitted-model",
    "infinite-value",
    "missing-label",
    "public-option",
    "several-values",
    "unlabelled-bins",
    "unsupported-argument",
    "unsupported-call",
    "unsupported-format",
    "unsupported-name",
]
"""The kinds of reason that some code treats apart from the others, which have none."""


class Reason(str):
    """Why something is refused. It is a string, because errors and unknown values pass on only one text.

    Attributes:
        cause: The sentences that say what is wrong.
        rewrite: The sentences that say what to do. They follow the cause in the text.
        subject: The name of the function or attribute at fault.
    """

    cause: str
    rewrite: str
    code: ReasonCode
    subject: str

    def __new__(cls, cause: str, rewrite: str = "", *, code: ReasonCode = "", subject: str = "") -> Self:
        """Joins the cause and the rewrite."""
        reason = super().__new__(cls, f"{cause} {rewrite}" if rewrite else cause)
        reason.cause = cause
        reason.rewrite = rewrite
        reason.code = code
        reason.subject = subject
        return reason

    def with_rewrite(self, rewrite: str) -> Reason:
        """The same cause with other advice, if there is any."""
        return Reason(self.cause, rewrite or self.rewrite, code=self.code, subject=self.subject)


def as_reason(text: str) -> Reason:
    """The parts of a message. A plain string is a cause without a code."""
    return text if isinstance(text, Reason) else Reason(text)


def unsupported_name(name: str, scope: str = "") -> Reason:
    """The reason for a function or an attribute that has no translation, perhaps in a scope such as "for tables"."""
    claim = f"`{name}` is not supported {scope}".rstrip()
    return Reason(f"{claim}.", code="unsupported-name", subject=name)


def unsupported_call(operation: str) -> Reason:
    """The reason for an operation whose translation fails on its arguments."""
    return Reason(f"{operation} is not supported with these arguments.", code="unsupported-call")
