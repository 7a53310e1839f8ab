"""What makes a report the trail of a frame, and the author's seals (docs/specification/trails.md).

A signer who made the trusted setup could forge receipts and openings. So a signature counts only in a trail that the
author has sealed, and a file counts as the frame only if the author has signed its values.
"""

from __future__ import annotations

import base64
import hashlib
import secrets
from collections.abc import Iterable, Sequence
from typing import TYPE_CHECKING, Annotated, Final, Literal, Self, TypeAlias

from pydantic import Field, ValidationError, model_validator

from zkp_nb.errors import ReceiptError, ZkpError
from zkp_nb.formats.canonical import canonical_json
from zkp_nb.formats.cells.encoding import FIELD_MODULUS, to_ints
from zkp_nb.formats.documents import Document, Frozen, first_error_text, sha256_hex
from zkp_nb.formats.note import NoteError, Signer, VerifierKey, decode_base64
from zkp_nb.formats.receipt import ReceiptFile
from zkp_nb.formats.signed_datasets import Key, SignerStatement

if TYPE_CHECKING:
    from zkp_nb.formats.cells.encoding import Cells

MAX_STATEMENTS: Final = 1024
_MAX_BYTES: Final = 2**24

_Hex32: TypeAlias = Annotated[str, Field(pattern="^[0-9a-f]{64}$")]
_Signature: TypeAlias = Annotated[str, Field(max_length=100)]
_Parts: TypeAlias = "Iterable[Cells | list[int]]"


class TrailManifest(Document):
    """Names the frame of a trail, and all of its receipts.

    Attributes:
        frame: the id of its dataset.
        receipts: the SHA-256 of each receipt, in ascending order.
        statements: what signers have said of its sources.
        author, signature: the seal, which it has if and only if it has statements.
    """

    kind: Literal["trail"] = "trail"
    version: Literal[1] = 1
    frame: _Hex32
    receipts: tuple[_Hex32, ...]
    statements: Annotated[tuple[SignerStatement, ...], Field(max_length=MAX_STATEMENTS)] = ()
    author: Key | None = None
    signature: _Signature = ""

    @model_validator(mode="after")
    def _check_seal_fields(self) -> Self:
        if not self.statements and (self.author or self.signature):
            raise ValueError("only a trail with signed sources has a seal")
        return self

    @classmethod
    def of(cls, frame: str, receipts: Iterable[ReceiptFile]) -> TrailManifest:
        """Returns the manifest of a trail without signatures."""
        return cls(frame=frame, receipts=receipt_digests(receipts))

    @classmethod
    def parse(cls, content: bytes, name: str) -> TrailManifest:
        """Reads the manifest of the file with that name. Raises `ReceiptError` if it is damaged, or too new."""
        why = f"It is larger than {_MAX_BYTES:,} bytes."
        if len(content) <= _MAX_BYTES:
            try:
                return cls.model_validate_json(content)
            except ValidationError as error:
                why = first_error_text(error)
            except ZkpError as error:
                why = error.what
        raise ReceiptError(
            f"The trail in {name} is damaged, or was written by a newer zkp-nb.",
            why=why,
            todo="Upgrade zkp-nb, or ask for the file again.",
        )

    def sealed(self, statements: Sequence[SignerStatement], author: Signer) -> TrailManifest:
        """Returns the manifest with these statements and the author's seal."""
        unsigned = self.model_copy(update={"statements": tuple(statements), "author": str(author.key)})
        return unsigned.model_copy(update={"signature": _sign(author, unsigned._message())})

    def is_sealed(self) -> bool:
        """Whether its author has signed all that it says."""
        return self.author is not None and _is_signed(self.author, self._message(), self.signature)

    def _message(self) -> bytes:
        content = canonical_json(self.model_dump(mode="json", exclude={"signature"}))
        return f"zkp-nb/trail/v1\n{sha256_hex(content)}\n".encode()


class ValuesSeal(Frozen):
    """The author's signature on the values of a dataset, which its opening holds.

    Attributes:
        salt, digest: without the salt, the digest confirms no guess of the values.
    """

    author: Key
    salt: _Hex32 = Field(repr=False)
    digest: _Hex32 = Field(repr=False)
    signature: _Signature

    @classmethod
    def of(cls, dataset_id: str, parts: _Parts, author: Signer) -> ValuesSeal:
        """Signs the cells of every part of every column, in the order of the dataset's record."""
        salt = secrets.token_hex(32)
        digest = _values_digest(salt, parts)
        signature = _sign(author, _values_message(dataset_id, digest))
        return cls(author=str(author.key), salt=salt, digest=digest, signature=signature)

    def covers(self, dataset_id: str, parts: _Parts) -> bool:
        """Whether its author has signed that the dataset has these cells."""
        message = _values_message(dataset_id, self.digest)
        return (
            _is_signed(self.author, message, self.signature)
            and _values_digest(self.salt, parts) == self.digest
        )


def receipt_digests(receipts: Iterable[ReceiptFile]) -> tuple[str, ...]:
    """Returns the `receipts` of a manifest."""
    return tuple(sorted({sha256_hex(receipt.to_bytes()) for receipt in receipts}))


def _values_digest(salt: str, parts: _Parts) -> str:
    digest = hashlib.sha256(bytes.fromhex(salt))
    for part in parts:
        cells = part if isinstance(part, list) else to_ints(part)
        encoded = b"".join((cell % FIELD_MODULUS).to_bytes(32, "big") for cell in cells)
        digest.update(hashlib.sha256(encoded).digest())
    return digest.hexdigest()


def _values_message(dataset_id: str, digest: str) -> bytes:
    return f"zkp-nb/values/v1\n{dataset_id}\n{digest}\n".encode()


def _sign(author: Signer, message: bytes) -> str:
    return base64.b64encode(author.private.sign(message)).decode()


def _is_signed(key: str, message: bytes, signature: str) -> bool:
    try:
        return VerifierKey.parse(key, "signer").verify(message, decode_base64(signature, "a signature"))
    except NoteError:
        return False
