"""A ledger's signed list of all entries of one agreement (docs/specification/register.md)."""

from __future__ import annotations

import base64
from collections.abc import Sequence
from datetime import datetime, timedelta
from itertools import pairwise
from typing import Annotated, Final, Literal

from pydantic import Field, ValidationError

from zkp_nb.errors import LedgerError
from zkp_nb.formats.canonical import canonical_json
from zkp_nb.formats.documents import Document, first_error_text, sha256_hex, utc_now
from zkp_nb.formats.note import Checkpoint, Signer, VerifierKey, decode_base64
from zkp_nb.formats.receipt import Inclusion
from zkp_nb.formats.register import Reference, RegisterEntry, RegisterError, Time

MAX_HISTORY_BYTES: Final = 16 * 1024 * 1024
CHALLENGE: Final = "^([0-9a-f]{32})?$"

_CLOCK_TOLERANCE: Final = timedelta(minutes=5)


def is_later(time: str, other: str) -> bool:
    """Whether a time follows another by more than a slow commit and two different clocks explain."""
    return datetime.fromisoformat(time) - datetime.fromisoformat(other) > _CLOCK_TOLERANCE


class IncludedEntry(Document):
    """An entry with its place in the log."""

    entry: RegisterEntry
    inclusion: Inclusion


class History(Document):
    """The ledger's statement that an agreement had exactly these entries at `time`.

    Inclusion proofs cannot show that nothing is left out. The signature makes an omission provable.

    Attributes:
        challenge: the random digits of whoever asked, which show that this is no replayed answer.
    """

    kind: Literal["history"] = "history"
    version: Literal[1] = 1
    agreement: Reference
    included: tuple[IncludedEntry, ...]
    checkpoint: str
    time: Time
    challenge: Annotated[str, Field(pattern=CHALLENGE)] = ""
    signature: Annotated[str, Field(max_length=100)] = ""

    @property
    def entries(self) -> Sequence[RegisterEntry]:
        """The entries, the oldest first."""
        return [included.entry for included in self.included]

    def is_dated_now(self) -> bool:
        """Whether its time agrees with this machine's clock. A false date would excuse an omission."""
        return not is_later(self.time, utc_now()) and not is_later(utc_now(), self.time)

    def extends(self, earlier: History) -> bool:
        """Whether it begins with all entries of another history."""
        return self.entries[: len(earlier.entries)] == earlier.entries

    def signed_by(self, signer: Signer) -> History:
        """The history with the ledger's signature."""
        signature = base64.b64encode(signer.private.sign(self._message())).decode()
        return self.model_copy(update={"signature": signature})

    @classmethod
    def parse(cls, data: bytes) -> History:
        """Reads a history without verifying it. Raises `RegisterError` if it is malformed."""
        why = f"It is larger than {MAX_HISTORY_BYTES >> 20} MiB."
        try:
            if len(data) <= MAX_HISTORY_BYTES:
                return cls.model_validate_json(data)
        except ValidationError as error:
            why = first_error_text(error)
        except LedgerError as error:
            why = error.what
        raise RegisterError("The history cannot be read.", why=why, todo="Get it again, or upgrade zkp-nb.")

    def check_signature(self, key: VerifierKey) -> None:
        """Raises `LedgerError` unless the ledger with this key signed it."""
        if not key.verify(self._message(), decode_base64(self.signature, "a signature")):
            raise RegisterError(f"The history is not signed by the ledger {key.name}.")

    def verify(self, key: VerifierKey) -> Checkpoint:
        """Returns its checkpoint, or raises `LedgerError` unless it is signed and its entries are in the log."""
        self.check_signature(key)
        head = Checkpoint.open(self.checkpoint.encode(), key)
        for included in self.included:
            if included.entry.agreement != self.agreement:
                raise RegisterError("The history has an entry of another agreement.")
            if is_later(included.entry.time, self.time):
                raise RegisterError("The history is dated before one of its entries.")
            included.inclusion.check(included.entry.leaf(), head)
        indices = (included.inclusion.index for included in self.included)
        if any(earlier >= later for earlier, later in pairwise(indices)):
            raise RegisterError("The entries of the history are not in the order of the log.")
        return head

    def _message(self) -> bytes:
        # Two lines, so it is no checkpoint, which the same key signs.
        content = canonical_json(self.model_dump(mode="json", exclude={"signature"}))
        return f"zkp-nb/history/v1\n{sha256_hex(content)}\n".encode()
