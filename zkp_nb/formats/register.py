"""The entries in which a ledger records the course of an agreement (docs/specification/register.md)."""

from __future__ import annotations

import base64
from typing import Annotated, Final, Literal, TypeAlias

from pydantic import AfterValidator, Field

from zkp_nb.errors import LedgerError
from zkp_nb.formats.canonical import canonical_json
from zkp_nb.formats.documents import Document, check_time, sha256_hex, utc_now
from zkp_nb.formats.handovers import HandoverStatement, Label, Reason
from zkp_nb.formats.note import NoteError, Signer, VerifierKey, decode_base64

REFERENCE: Final = "[0-9a-f]{40}"
"""The form of `Method.reference`, under which a ledger files an agreement."""

AGREEMENT_ROLE: Final = "agreement"
ARTICLE_ROLE: Final = "article"

Reference: TypeAlias = Annotated[str, Field(pattern=f"^{REFERENCE}$")]
Time: TypeAlias = Annotated[str, AfterValidator(check_time)]
_OptionalReference: TypeAlias = Annotated[str, Field(pattern=f"^({REFERENCE})?$")]
_Digest: TypeAlias = Annotated[str, Field(pattern="^[0-9a-f]{64}$")]
_Text: TypeAlias = Annotated[str, Field(max_length=300)]


class RegisterError(LedgerError):
    """An entry or a history breaks the rules of the register."""


class AgreementEvent(Document):
    """An agreement was filed. It repeats what the rules need, so that the log alone can be audited.

    Attributes:
        method: the method's id, which handover statements name.
        setup: the id of the last contribution to its setup, or that of its development setup.
        custodians: the keys that may hand over each source.
        key, signature: the approval of the party that filed it.
        file: the SHA-256 of the method file, which the ledger stores.
        replaces: the reference of the previous edition, if it is an edition of a publication.
        about: the reference of the article, if it is an answer.
    """

    kind: Literal["agreement"] = "agreement"
    method: _Text
    title: _Text
    organisation: Label
    period: Label
    setup: _Text
    custodians: dict[str, tuple[_Text, ...]]
    key: _Text
    signature: _Text
    file: _Digest
    replaces: _OptionalReference = Field(default="", exclude_if=lambda reference: not reference)
    about: _OptionalReference = Field(default="", exclude_if=lambda reference: not reference)


class HandoverEvent(Document):
    """A custodian handed a table over, for the first time or as a correction."""

    kind: Literal["handover"] = "handover"
    statement: HandoverStatement

    @property
    def id(self) -> str:
        """The id by which a later event names this one."""
        return self.statement.id


class WithdrawalEvent(Document):
    """A custodian withdrew the handover statement whose id is `withdraws`."""

    kind: Literal["withdrawal"] = "withdrawal"
    withdraws: _Digest
    reason: Annotated[Reason, Field(min_length=1)]
    date: Time
    key: _Text
    signature: _Text

    @classmethod
    def sign(cls, signer: Signer, statement: HandoverStatement, reason: str) -> WithdrawalEvent:
        """Withdraws a statement now."""
        unsigned = cls(
            withdraws=statement.id, reason=reason, date=utc_now(), key=str(signer.key), signature=""
        )
        return unsigned.model_copy(update={"signature": _signature(signer, _message("withdrawal", unsigned))})

    @property
    def id(self) -> str:
        """The id by which a later event names this one."""
        return sha256_hex(_message("withdrawal", self))

    def check_signature(self) -> None:
        """Raises `NoteError` unless its key signed it."""
        _check_signature(self, _message("withdrawal", self), "a withdrawal")


class EditionEvent(Document):
    """An author replaced the publication `replaced` with the edition `successor`."""

    kind: Literal["edition"] = "edition"
    replaced: Reference
    successor: Reference
    reason: Annotated[Reason, Field(min_length=1)]
    key: _Text
    signature: _Text

    def signed_by(self, signer: Signer) -> EditionEvent:
        """The event with its signature."""
        return self.model_copy(update={"signature": _signature(signer, _message("edition", self))})

    def check_signature(self) -> None:
        """Raises `NoteError` unless its key signed it."""
        _check_signature(self, _message("edition", self), "an edition")


class ResultEvent(Document):
    """A result passed the ledger's check.

    Attributes:
        handovers: the sorted ids of the statements on which it rests.
        values: a digest of its published tables.
        file: the SHA-256 of the result file, which the ledger stores.
    """

    kind: Literal["result"] = "result"
    handovers: tuple[_Digest, ...]
    values: _Digest
    file: _Digest


class UnpublishRequest(Document):
    """A custodian asks a register to stop serving some results to the public. It changes no verdict, and is no event.

    Attributes:
        positions: those of the results' entries.
    """

    agreement: Reference
    positions: Annotated[
        tuple[Annotated[int, Field(ge=0, lt=2**31)], ...], Field(min_length=1, max_length=1024)
    ]
    key: _Text
    signature: _Text

    @classmethod
    def sign(cls, signer: Signer, agreement: str, positions: tuple[int, ...]) -> UnpublishRequest:
        """Signs a request."""
        unsigned = cls(agreement=agreement, positions=positions, key=str(signer.key), signature="")
        return unsigned.model_copy(update={"signature": _signature(signer, _message("unpublish", unsigned))})

    def check_signature(self) -> None:
        """Raises `NoteError` unless its key signed it."""
        _check_signature(self, _message("unpublish", self), "the request")


def _message(purpose: str, signed: Document) -> bytes:
    content = canonical_json(signed.model_dump(mode="json", exclude={"signature"}))
    return f"zkp-nb/{purpose}/v1\n{sha256_hex(content)}\n".encode()


def _signature(signer: Signer, message: bytes) -> str:
    return base64.b64encode(signer.private.sign(message)).decode()


def _check_signature(
    signed: WithdrawalEvent | EditionEvent | UnpublishRequest, message: bytes, subject: str
) -> None:
    key = VerifierKey.parse(signed.key, "signer")
    if not key.verify(message, decode_base64(signed.signature, "a signature")):
        raise NoteError(f"The signature of {key.name} on {subject} is wrong.")


class ListedAnswer(Document):
    """An answer whose result was filed.

    Attributes:
        about: the edition that it is about.
        time: when its result was filed.
        is_current: it is not withdrawn.
    """

    reference: Reference
    about: Reference
    title: _Text
    time: Time
    is_current: bool


class Story(Document):
    """A register's index of one publication. It is unsigned, so a client checks each method that it names.

    Attributes:
        newest: the reference of its newest edition.
        answers: the answers about any of its editions, the oldest first.
    """

    newest: Reference
    answers: tuple[ListedAnswer, ...] = ()


CustodyEvent: TypeAlias = HandoverEvent | WithdrawalEvent
Event: TypeAlias = AgreementEvent | HandoverEvent | WithdrawalEvent | ResultEvent | EditionEvent


class RegisterEntry(Document):
    """An event as the log holds it. Only the ledger itself writes these.

    Attributes:
        position: its place among the entries of its agreement, from 0, so that a gap is evident.
        time: when it was accepted, by the ledger's clock.
    """

    version: Literal[1] = 1
    kind: Literal["register"] = "register"
    agreement: Reference
    position: Annotated[int, Field(ge=0, lt=2**31)]
    time: Time
    event: Annotated[Event, Field(discriminator="kind")]

    def named(self) -> dict[str, tuple[str, ...]]:
        """The keys under which the log indexes it. It names no dataset, since the log need not hold any."""
        if isinstance(self.event, AgreementEvent) and self.event.about:
            return {AGREEMENT_ROLE: (self.agreement,), ARTICLE_ROLE: (self.event.about,)}
        return {AGREEMENT_ROLE: (self.agreement,)}

    def leaf(self) -> bytes:
        """The leaf of the log."""
        return self.canonical()
