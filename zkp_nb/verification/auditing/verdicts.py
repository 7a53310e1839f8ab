"""The verdict of an audit as a record, and its words for every medium.

`conclude` reduces an audit to a `Conclusion`, and `verdict_words` turns that into one line and some notes:

    ○ Draft. The proofs are valid, but the author could have forged them.
      The author vouches for the data. 2 of 9 results rest on data that the author prepared in unproven steps.

To add to the verdict, give `Conclusion` a field, and `_notes` a sentence for it.

Each status word has one meaning:

    Confirmed      The reader's own check passed, for the id that they gave.
    Proven         Someone else's check passed, such as a register's.
    Draft          The check passed, but the author may have made the trusted setup.
    No figures     The proofs are valid, but no result remains, so it is no success.
    Not confirmed  The proofs are valid, but something is open that no proof can settle, or a reservation is.
    Failed         A proof is invalid, or something is not as required.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field, replace
from typing import TYPE_CHECKING, Final, Literal, NamedTuple, TypeAlias

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import count_of, listed
from zkp_nb.formats.handovers import HandoverStatement
from zkp_nb.formats.methods.headline import headline_of
from zkp_nb.formats.methods.left_out import narrowed
from zkp_nb.formats.methods.questions import question_of
from zkp_nb.verification.auditing.conclusions import author_vouches, is_draft, is_publication
from zkp_nb.verification.auditing.signed_data import SignedData
from zkp_nb.verification.editions.words import edition_label
from zkp_nb.verification.handovers import accepted_sentence
from zkp_nb.verification.prepared import prepared_sentence
from zkp_nb.verification.register.wording import minute_text
from zkp_nb.verification.reservations import Reservation

if TYPE_CHECKING:
    from zkp_nb.verification.auditing.findings import Audit, Standing, Unconfirmed

Verdict: TypeAlias = Literal["confirmed", "draft", "no-figures", "unconfirmed", "failed"]

Medium: TypeAlias = Literal[
    "terminal", "card", "viewer", "page", "sent-page", "sent-link", "report", "register"
]
"""Where a verdict is read. In "sent-page" and "sent-link", the verifier page got the id from its sender. The readers
of a report and of a register did not run the audit."""

Tone: TypeAlias = Literal["confirmed", "vouched", "draft", "waived", "unconfirmed", "failed"]

SHAPES: Final[dict[Tone, str]] = {
    "confirmed": "✓",
    "vouched": "◐",
    "draft": "○",
    "waived": "!",
    "unconfirmed": "?",
    "failed": "✗",
}

_AUTHOR_MADE_SETUP: Final = "The proofs are valid, but the author could have forged them."
_AUTHOR_VOUCHES: Final = "The author vouches for the data."
_MAKER_COULD_FORGE: Final = (
    "Whoever made the trusted setup, who may be the author, could have forged the proofs."
)
_PASSED: Final[dict[Medium, str]] = {"report": "Confirmed by the report's writer", "register": "Proven"}


class Checks(NamedTuple):
    """The numbers of an audit's checks, and of the open risks behind its metrics."""

    total: int
    passed: int
    failed: int
    waived: int
    unchecked_files: int
    open_risks: int


@dataclass(frozen=True)
class Conclusion:
    """All that a verdict says. A failed one has only its checks and its policy.

    Attributes:
        missing: what the reader has yet to confirm.
        reservations: what the reader has yet to accept.
        is_own_draft: the proofs are under the reader's own setup.
        standing: what its register says, if it names one.
        is_publication: an author published alone, so there is no custodian, handover or agreement to speak of.
        author_vouches: no other party signed or pinned the data.
        has_blanks: the method blanks small groups.
        statements: what the signers stated about the data.
        coverage: a sentence on the results that are left out; "" if there are none.
        prepared: a sentence on the results that rest on prepared data; "" if there are none.
        edition: its number and the gist of its changes; "" for a first edition.
        answer: sentences on the question that it answers; "" if it is no answer.
        signed: the signatures on an author's tables.
        may_be_forged: the custodian is the author, and nothing shows that someone else made the private setup.
    """

    verdict: Verdict
    checks: Checks
    policy_name: str = ""
    missing: tuple[Unconfirmed, ...] = ()
    reservations: tuple[Reservation, ...] = ()
    is_own_draft: bool = False
    standing: Standing | None = None
    is_publication: bool = False
    author_vouches: bool = False
    has_blanks: bool = False
    statements: tuple[HandoverStatement, ...] = ()
    coverage: str = ""
    prepared: str = ""
    edition: str = ""
    answer: str = ""
    signed: SignedData = field(default_factory=SignedData)
    may_be_forged: bool = False


class Note(NamedTuple):
    """A sentence that qualifies a verdict. While it is folded, a banner shows its `label`, if it has one."""

    sentence: str
    label: str = ""


class Words(NamedTuple):
    """A verdict in words.

    Attributes:
        tone: the colour of its banner. Only a verdict without any reservation is "confirmed".
        line: the verdict itself.
        notes: what qualifies the result.
        checks: how the audit went.
    """

    tone: Tone
    shape: str
    line: str
    notes: tuple[Note, ...] = ()
    checks: tuple[Note, ...] = ()

    @property
    def headline(self) -> str:
        """The line and its notes."""
        return " ".join([self.line, *(note.sentence for note in self.notes)])

    @property
    def summary(self) -> str:
        """All of its sentences."""
        return " ".join([self.headline, *(note.sentence for note in self.checks)])


def conclude(audit: Audit) -> Conclusion:
    """Returns what the verdict of an audit says."""
    unchecked = sum(finding.rule == "unchecked" for finding in audit.findings)
    checks = Checks(
        total=len(audit.findings) - unchecked,
        passed=sum(finding.ok for finding in audit.findings) - unchecked,
        failed=sum(finding.status == "failed" for finding in audit.findings),
        waived=sum(finding.waived for finding in audit.findings),
        unchecked_files=unchecked,
        open_risks=len(audit.unaccounted),
    )
    if audit.status == "failed":
        return Conclusion("failed", checks, audit.policy_name)
    method = audit.method
    return Conclusion(
        _verdict_of(audit),
        checks,
        audit.policy_name,
        missing=audit.unconfirmed,
        reservations=audit.reservations,
        is_own_draft=bool(audit.advice),
        standing=audit.standing,
        is_publication=is_publication(method),
        author_vouches=author_vouches(audit),
        has_blanks=bool(method and method.rule and method.rule.blank),
        statements=tuple(audit.handovers.values()),
        coverage=audit.coverage,
        prepared=prepared_sentence(narrowed(method, audit.left_out)) if method else "",
        edition=edition_label(method, audit.changes) if method else "",
        answer=_answer_sentence(audit),
        signed=audit._signed,
        may_be_forged=_may_be_forged(audit),
    )


def _may_be_forged(audit: Audit) -> bool:
    method = audit.method
    if method is None or method.setup is None or method.setup.is_public or is_publication(method):
        return False
    is_unknown = any(receipt.verdict.origin == "strangers" for receipt in audit.trace.receipts)
    return is_unknown and author_vouches(audit)


def _answer_sentence(audit: Audit) -> str:
    if audit.method is None or audit._article is None:
        return ""
    question = f"the question {fence(audit.method.name)} with the id {question_of(audit.method).id}"
    asker = "Its title and its text are the words of the asker, who may be the author."
    if audit._is_own_question:
        question = f"your question {fence(audit.method.name)}"
        asker = "Its title and its text are the asker's words."
    article = f"the article {fence(headline_of(audit._article))}"
    if edition := edition_label(audit._article, None):
        article = f"{edition} of {article}"
    return f"It answers {question}, on the same dataset as {article}. {asker}"


def _verdict_of(audit: Audit) -> Verdict:
    if audit.checks_status != "confirmed":
        return audit.checks_status
    if audit.lacks_figures:
        return "no-figures"
    return "draft" if is_draft(audit) else "confirmed"


def verdict_words(conclusion: Conclusion, medium: Medium = "terminal", *, who_has: str = "") -> Words:
    """Returns the words of a verdict. `who_has` replaces the subject in "you have not confirmed"."""
    under = f" under the policy {conclusion.policy_name!r}" if conclusion.policy_name else ""
    if conclusion.verdict == "failed":
        failed = f"{conclusion.checks.failed:,} of {count_of(conclusion.checks.total, 'check')}"
        return Words("failed", SHAPES["failed"], f"The audit FAILED{under}: {failed} did not pass.")
    if medium == "register":  # What is left out, and what is accepted, depends on who reads its page.
        conclusion = replace(conclusion, coverage="", reservations=())
    who_has = who_has or ("the report's writer has" if medium == "report" else "you have")
    tone = _tone(conclusion)
    words = Words(
        tone,
        SHAPES[tone],
        _line(conclusion, medium, who_has),
        tuple(note for note in _notes(conclusion, medium) if note.sentence),
        tuple(_check_notes(conclusion, under)),
    )
    if conclusion.missing:
        return words
    return with_senders_id(words, medium, is_publication=conclusion.is_publication)


def with_senders_id(words: Words, medium: Medium, *, is_publication: bool = False) -> Words:
    """Adds to the words of a passed check that its sender supplied the id, if that is so in this medium."""
    name = "id" if is_publication else "agreement id"
    trusted = "the author's identity" if is_publication else "the custodian and any private setup"
    if medium == "sent-link":
        sentence = (
            f"The {name} came from the link that you followed. Unless you entered it yourself, this verdict is only "
            f"as reliable as the link's sender, on whose word you take {trusted}."
        )
    elif medium == "sent-page":
        sentence = (
            f"The {name} came with this page, and so did the program that checked it. This verdict is only as "
            f"reliable as the page's sender, on whose word you take {trusted}. "
            "For your own verdict, save the result file below and check it elsewhere."
        )
    else:
        return words
    # The line of a draft already says that its figures rest on somebody's word.
    checker = "you trust this page's own check" if medium == "sent-page" else "you trust the link's sender"
    label = f"if {checker}" if is_publication else "on the sender's word"
    note = Note(sentence, "" if words.tone == "draft" else label)
    tone = "vouched" if words.tone == "confirmed" else words.tone
    return words._replace(tone=tone, notes=(*words.notes, note))


def unconfirmed_sentence(missing: Iterable[Unconfirmed], who_has: str = "you have") -> str:
    """The verdict on a result that is valid, and not confirmed."""
    subjects = dict.fromkeys(item.subject for item in missing)
    return f"Valid, but {who_has} not confirmed {listed(subjects, 'or')}."


def _tone(conclusion: Conclusion) -> Tone:
    if conclusion.verdict == "no-figures":
        return "waived"
    if conclusion.verdict != "confirmed":
        return conclusion.verdict
    if conclusion.reservations:
        return "unconfirmed"
    if conclusion.author_vouches or conclusion.signed.typed_results or conclusion.signed.differences:
        return "vouched"
    is_offline = conclusion.standing is not None and not conclusion.standing.is_online
    has_exceptions = conclusion.checks.waived or conclusion.checks.open_risks
    return "waived" if is_offline or has_exceptions else "confirmed"


def _line(conclusion: Conclusion, medium: Medium, who_has: str) -> str:
    standing = conclusion.standing
    if standing and standing.verdict and standing.state != "current":
        line = standing.verdict
    elif conclusion.missing:
        line = unconfirmed_sentence(conclusion.missing, who_has)
        if conclusion.is_own_draft:
            line = f"Draft. {line}"
    elif conclusion.verdict == "confirmed" and conclusion.reservations:
        line = "Not confirmed."
    else:
        line = f"{_status_word(conclusion.verdict, medium)}{_as_of(standing)}."
    if conclusion.verdict == "draft":
        return f"{line} {_AUTHOR_MADE_SETUP}"
    if conclusion.signed.summary and conclusion.verdict == "confirmed":
        return f"{line} {conclusion.signed.summary}"
    if conclusion.author_vouches and _line_says_who_vouches(conclusion, medium):
        return f"{line} {_authors_word(conclusion)}"
    return line


def _authors_word(conclusion: Conclusion) -> str:
    return f"{_AUTHOR_VOUCHES} {_MAKER_COULD_FORGE}" if conclusion.may_be_forged else _AUTHOR_VOUCHES


def _line_says_who_vouches(conclusion: Conclusion, medium: Medium) -> bool:
    """A banner folds its notes away. A terminal shows them all, and programs read their order in `Audit.summary`."""
    return conclusion.verdict == "confirmed" and medium != "terminal"


def _status_word(verdict: Verdict, medium: Medium) -> str:
    if verdict == "confirmed":
        return _PASSED.get(medium, "Confirmed")
    return "Draft" if verdict == "draft" else "No figures"


def _as_of(standing: Standing | None) -> str:
    if standing and standing.why_offline and standing.history:
        return f" as of {minute_text(standing.history.time)}"
    return ""


def _notes(conclusion: Conclusion, medium: Medium) -> Iterator[Note]:
    """Yields what qualifies the result. A note without a sentence does not apply."""
    yield Note(conclusion.answer, "an answer on the article's data")
    if conclusion.standing and conclusion.standing.why_offline:
        yield Note(f"A later correction would not show. {conclusion.standing.why_offline}")
    if conclusion.standing:
        yield Note(conclusion.standing._site_note)
    if conclusion.edition:
        yield Note(f"This is {conclusion.edition}.", conclusion.edition)
    yield Note(conclusion.coverage, "some results left out")
    if conclusion.has_blanks:
        yield Note("Figures that could reveal a small group are blank or NaN.", "small groups blanked")
    statements = conclusion.statements
    if reasons := dict.fromkeys(fence(statement.reason) for statement in statements if statement.reason):
        yield Note(f"The data are a correction: {listed(reasons)}.", "corrected data")
    yield from (Note(sentence, "not the signer's terms") for sentence in conclusion.signed.differences)
    yield from map(Note, conclusion.signed.sentences())
    is_said = conclusion.signed.summary or _line_says_who_vouches(conclusion, medium)
    if conclusion.author_vouches and not is_said:
        yield Note(_authors_word(conclusion))
    yield Note(conclusion.signed.unknown_signers)
    yield Note(conclusion.prepared, "prepared data")
    yield Note(accepted_sentence(statements, by_author=conclusion.is_publication), "warnings about the data")


def _check_notes(conclusion: Conclusion, under: str) -> Iterator[Note]:
    checks = conclusion.checks
    if checks.passed == checks.total:
        exceptions = count_of(checks.waived, "exception") if checks.waived else ""
        counts = ", ".join(filter(None, [count_of(checks.total, "check"), exceptions]))
        yield Note(f"The audit passed{under}: {counts}.", exceptions)
    if checks.unchecked_files:
        yield Note("Some files were NOT checked.", "some files not checked")
    if checks.open_risks:
        risks = count_of(checks.open_risks, "open risk")
        yield Note(f"Its metrics have {risks}.", risks)
