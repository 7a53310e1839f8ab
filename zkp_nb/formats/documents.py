"""Base classes of stored documents, and checks of their common fields: hashes, times and names."""

from __future__ import annotations

import hashlib
import re
from collections.abc import Iterable, Mapping
from datetime import UTC, datetime
from functools import cached_property
from typing import Final, Self

from pydantic import ConfigDict, ValidationError

from zkp_nb.errors import LedgerError
from zkp_nb.formats.canonical import canonical_json
from zkp_nb.formats.parsing import FailFastModel
from zkp_nb.util.text import UNPRINTABLE

_TIME: Final = "%Y-%m-%dT%H:%M:%SZ"
_TIME_FORM: Final = re.compile(r"[0-9]{4}-[0-9]{2}-[0-9]{2}T([01][0-9]|2[0-3]):[0-9]{2}:[0-9]{2}Z")
_HEX32 = re.compile(r"[0-9a-f]{64}")


def is_printable(text: str) -> bool:
    """Like `str.isprintable`, but independent of the interpreter's Unicode version: unassigned code points pass."""
    return UNPRINTABLE.search(text) is None


def sha256_hex(data: bytes) -> str:
    """SHA-256 as 64 lower-case hexadecimal digits."""
    return hashlib.sha256(data).hexdigest()


def check_hex32(text: str, what: str) -> str:
    """`text`, if it is 32 bytes in lower-case hexadecimal; else a `LedgerError` that names `what`."""
    if not _HEX32.fullmatch(text):
        raise LedgerError(f"{what} is not 64 lower-case hexadecimal digits.")
    return text


def check_time(text: str) -> str:
    """`text`, if it is an RFC 3339 time in UTC with whole seconds; else a `LedgerError`."""
    try:
        # What `fromisoformat` accepts and how `strftime` pads years depend on the interpreter; the pattern does not.
        exact = bool(_TIME_FORM.fullmatch(text) and datetime.fromisoformat(text))
    except ValueError:
        exact = False
    if not exact:
        raise LedgerError("A time is not written like 2026-11-23T20:00:00Z.")
    return text


def utc_now() -> str:
    """The current time, in the format of all documents here."""
    return datetime.now(UTC).strftime(_TIME)


class Frozen(FailFastModel):
    """Base of documents and their parts: frozen, no unknown fields, no silent conversion.

    Derived values are cached on the instance (`cached_property`), and are not carried over to modified
    copies.
    """

    model_config = ConfigDict(frozen=True, extra="forbid", strict=True, defer_build=True)

    def model_copy(self, *, update: Mapping[str, object] | None = None, deep: bool = False) -> Self:
        """A copy with other values in some fields, which are not validated."""
        copied = super().model_copy(update=update, deep=deep)
        for name in copied.__dict__.keys() - type(self).model_fields.keys():
            del copied.__dict__[name]
        return copied


class Document(Frozen):
    """A document with a canonical serialization."""

    def canonical(self) -> bytes:
        """RFC 8785 bytes of the whole document."""
        return self._canonical

    @cached_property
    def _canonical(self) -> bytes:
        return canonical_json(self.model_dump(mode="json"))


def first_error_text(error: ValidationError) -> str:
    """The location and kind of a document's first validation error, without its content, which may be
    secret or huge.
    """
    first = error.errors(include_input=False, include_url=False, include_context=False)[0]
    where = ".".join(str(part)[:40] for part in first["loc"]) or "the document"
    return f"At {where}: {first['msg']}."


def strings_in(document: object) -> Iterable[str]:
    """Every key and string of a JSON document."""
    if isinstance(document, Mapping):
        return [*document, *strings_in([*document.values()])]
    if isinstance(document, (list, tuple)):
        return [text for part in document for text in strings_in(part)]
    return [document] if isinstance(document, str) else []
