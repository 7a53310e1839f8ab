"""What a custodian signs when they hand a table over (docs/specification/custody.md)."""

from __future__ import annotations

import base64
from collections.abc import Mapping, Sequence
from typing import Annotated, Final, Literal, Self, TypeAlias

from pydantic import AfterValidator, Field, model_validator

from zkp_nb.formats.canonical import canonical_json
from zkp_nb.formats.datasets import DatasetRecord
from zkp_nb.formats.documents import Document, Frozen, check_time, is_printable, sha256_hex, utc_now
from zkp_nb.formats.note import NoteError, Signer, VerifierKey, decode_base64

METHOD_ID: Final = "[a-z2-7]{6}(-[a-z2-7]{6}){4}"


def check_label(text: str) -> str:
    """Returns an organisation or a period, or raises `NoteError` if it cannot be shown as it is."""
    if len(text) > 180 or text != text.strip() or "`" in text or not is_printable(text):
        raise NoteError(
            "An organisation or a period is invalid.",
            todo="Use at most 180 printable characters, without backticks or surrounding spaces.",
        )
    return text


def check_reason(text: str) -> str:
    """Returns the reason for a correction or a withdrawal, or raises `NoteError` if it cannot be shown as it is."""
    if len(text) > 300 or text != text.strip() or not is_printable(text):
        raise NoteError("The reason is invalid.", todo="Use at most 300 printable characters.")
    return text


Label: TypeAlias = Annotated[str, AfterValidator(check_label)]
Reason: TypeAlias = Annotated[str, AfterValidator(check_reason)]


FINDING_KINDS: Final = {
    "hidden-sheet": "the sheet that was read is hidden",
    "unread-sheet": "a sheet with a similar table was not read",
    "unread-rows": "rows that look like data were not read",
    "irregular-lines": "some lines have a stray quote or the wrong number of fields",
    "totals-row": "rows that look like totals were read as data",
    "note-row": "rows that look like footnotes were read as data",
    "heading-row": "rows that repeat the headings were read as data",
    "empty-row": "empty rows were read as data",
    "repeated-heading": "several columns have the heading {column}, and only one was read",
    "merged-cells": "merged cells in {column} were read as empty",
    "thousands": "a point or comma in {column} may have been misread",
    "similar-labels": "labels in {column} that differ only in spaces or case were kept apart",
    "different-values": "the method's reader changed some numbers in {column}",
    "uncalculated": "formulas in {column} that were never calculated were read as 0",
}
"""The probable misreadings that a custodian can accept, with the words in which a reader is told."""


class AcceptedFinding(Frozen):
    """A probable misreading of a file that its custodian accepted. It holds no cell, row number or sheet name.

    Attributes:
        kind: a key of `FINDING_KINDS`. Any such word parses, so that a later release can add kinds.
        column: a column that the method names; "" if the finding is about rows or sheets.
    """

    kind: Annotated[str, Field(pattern="^[a-z-]{1,40}$")]
    column: str = Field(default="", max_length=10_000, exclude_if=lambda column: not column)


LeftOutReason: TypeAlias = Literal["condition", "single-people", "choice"]
Gap: TypeAlias = Literal[LeftOutReason, "unaccepted"]
"""Why a view lacks an agreed result. Only a register's public page has the last reason."""

_ResultName: TypeAlias = Annotated[str, Field(min_length=1, max_length=200)]


class LeftOut(Frozen):
    """A shown result of the method that is not proven or published. The reason is only the custodian's word."""

    result: Annotated[str, Field(pattern=r"^(cell|line)(_[0-9]{1,9}){1,2}$")]
    reason: LeftOutReason


class HandoverStatement(Document):
    """A custodian's word that a table is the real one. A signature on its record only shows who committed it.

    Attributes:
        dataset, name: the table's id and name.
        organisation, period: what the table covers; "" if that is not stated.
        date: when it was signed by the custodian's clock, RFC 3339 UTC.
        method: the id of the only method that it is for; "" for any.
        key, signature: the custodian's vkey, and Ed25519 in base64.
        reason: why it corrects an earlier handover; "" if it is no correction.
        corrects: the id of the statement or withdrawal that it follows; "" if the custodian has no record of one.
        accepted: the findings on the file that the custodian signed it in spite of.
        left_out: the shown results of the method that no result from this table may have.
        unaccepted: the results that a register must keep off its public pages, since the custodian has not
            accepted a finding of the review on them.
    """

    dataset: str
    name: str
    organisation: Label
    period: Label
    date: Annotated[str, AfterValidator(check_time)]
    method: Annotated[str, Field(pattern=f"^({METHOD_ID})?$")]
    key: Annotated[str, Field(max_length=300)]
    signature: Annotated[str, Field(max_length=100)]
    reason: Reason = Field(default="", exclude_if=lambda reason: not reason)
    corrects: str = Field(default="", pattern="^([0-9a-f]{64})?$", exclude_if=lambda earlier: not earlier)
    accepted: tuple[AcceptedFinding, ...] = Field(
        default=(), max_length=10_000, exclude_if=lambda findings: not findings
    )
    left_out: tuple[LeftOut, ...] = Field(
        default=(), max_length=2_000, exclude_if=lambda results: not results
    )
    unaccepted: tuple[_ResultName, ...] = Field(
        default=(), max_length=10_000, exclude_if=lambda results: not results
    )

    @model_validator(mode="after")
    def _check_results(self) -> Self:
        if (self.left_out or self.unaccepted) and not self.method:
            raise NoteError("A handover that lists results must name their method.")
        if len({item.result for item in self.left_out}) < len(self.left_out):
            raise NoteError("A handover leaves out one result twice.")
        return self

    @model_validator(mode="after")
    def _check_correction(self) -> Self:
        if self.corrects and not self.reason:
            raise NoteError("A correction must give its reason.")
        return self

    @property
    def id(self) -> str:
        """The SHA-256 of what was signed."""
        return sha256_hex(self._message())

    @classmethod
    def sign(
        cls,
        signer: Signer,
        record: DatasetRecord,
        organisation: str,
        period: str,
        method: str,
        corrects: str = "",
        reason: str = "",
        accepted: Sequence[AcceptedFinding] = (),
        left_out: Sequence[LeftOut] = (),
        unaccepted: Sequence[str] = (),
    ) -> HandoverStatement:
        """Signs it now."""
        unsigned = cls(
            dataset=record.id,
            name=record.name,
            organisation=organisation,
            period=period,
            date=utc_now(),
            method=method,
            key=str(signer.key),
            signature="",
            reason=reason,
            corrects=corrects,
            accepted=tuple(accepted),
            left_out=tuple(left_out),
            unaccepted=tuple(unaccepted),
        )
        signature = base64.b64encode(signer.private.sign(unsigned._message())).decode()
        return unsigned.model_copy(update={"signature": signature})

    def check(self, records: Mapping[str, DatasetRecord]) -> None:
        """Raises `NoteError` unless its key signed it about one of these records, which are given by id."""
        if self.dataset not in records or records[self.dataset].name != self.name:
            raise NoteError("A handover is of a table that the file lacks.")
        self.check_signature()

    def check_signature(self) -> None:
        """Raises `NoteError` unless its key signed it."""
        key = VerifierKey.parse(self.key, "signer")
        if not key.verify(self._message(), decode_base64(self.signature, "a signature")):
            raise NoteError(f"The signature of {key.name} on a handover is wrong.")

    def _message(self) -> bytes:
        # Two lines, so it is no checkpoint of a log.
        content = canonical_json(self.model_dump(mode="json", exclude={"signature"}))
        return f"zkp-nb/handover/v1\n{sha256_hex(content)}\n".encode()
