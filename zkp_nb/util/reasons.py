"""A message that keeps its parts, so that no program has to read its English."""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING, Self

if TYPE_CHECKING:
    from zkp_nb.util.reason_kinds import ReasonCode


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
