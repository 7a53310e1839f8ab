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

Reference: TypeAlias = Annotated[str, Field(pattern=f"^{REFERENCE}$")]
Time: TypeAlias = Annotated[str, AfterValidator(check_time)]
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
        signature = base64.b64encode(signer.private.sign(unsigned._message())).decode()
        return unsigned.model_copy(update={"signature": signature})

    @property
    def id(self) -> str:
        """The id by which a later event names this one."""
        return sha256_hex(self._message())

    def check_signature(self) -> None:
        """Raises `NoteError` unless its key signed it."""
        key = VerifierKey.parse(self.key, "signer")
        if not key.verify(self._message(), decode_base64(self.signature, "a signature")):
            raise NoteError(f"The signature of {key.name} on a withdrawal is wrong.")

    def _message(self) -> bytes:
        content = canonical_json(self.model_dump(mode="json", exclude={"signature"}))
        return f"zkp-nb/withdrawal/v1\n{sha256_hex(content)}\n".encode()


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
        signature = base64.b64encode(signer.private.sign(unsigned._message())).decode()
        return unsigned.model_copy(update={"signature": signature})

    def check_signature(self) -> None:
        """Raises `NoteError` unless its key signed it."""
        key = VerifierKey.parse(self.key, "signer")
        if not key.verify(self._message(), decode_base64(self.signature, "a signature")):
            raise NoteError(f"The signature of {key.name} on the request is wrong.")

    def _message(self) -> bytes:
        content = canonical_json(self.model_dump(mode="json", exclude={"signature"}))
        return f"zkp-nb/unpublish/v1\n{sha256_hex(content)}\n".encode()


CustodyEvent: TypeAlias = HandoverEvent | WithdrawalEvent
Event: TypeAlias = AgreementEvent | HandoverEvent | WithdrawalEvent | ResultEvent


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
        """The key under which the log indexes it. It names no dataset, since the log need not hold any."""
        return {AGREEMENT_ROLE: (self.agreement,)}

    def leaf(self) -> bytes:
        """The leaf of the log."""
        return self.canonical()
