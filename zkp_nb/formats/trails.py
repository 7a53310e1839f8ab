"""What makes a report the trail of some frames, and the author's seals (docs/specification/trails.md).

A signer who made the trusted setup could forge receipts and openings. So a signature counts only in a trail that the
author has sealed, and a file counts as the frame only if the author has signed its values.
"""

from __future__ import annotations

import base64
import hashlib
import hmac
import operator
import re
import secrets
from collections.abc import Iterable, Sequence
from functools import cached_property
from pathlib import PurePosixPath
from typing import TYPE_CHECKING, Annotated, BinaryIO, Final, Literal, NamedTuple, Self, TypeAlias

from pydantic import AfterValidator, Field, ValidationError, model_validator

from zkp_nb.errors import ReceiptError, ZkpError
from zkp_nb.formats.canonical import canonical_json
from zkp_nb.formats.cells.encoding import FIELD_MODULUS, big_endian_elements, row_blocks
from zkp_nb.formats.documents import Document, Frozen, first_error_text, sha256_hex
from zkp_nb.formats.file_names import is_plain_name, normal_name
from zkp_nb.formats.note import NoteError, Signer, VerifierKey, decode_base64
from zkp_nb.formats.receipt import ReceiptFile
from zkp_nb.formats.signed_datasets import Key, SignerStatement

if TYPE_CHECKING:
    from zkp_nb.formats.cells.encoding import Cells

TRAIL_FILE: Final = "trail.html"
SETUP_FILE: Final = "setup.bases"
DATA_SUFFIX: Final = ".parquet"
"""A delivery has its trail, a data file and an opening for each frame, and perhaps the public part of its setup."""

MAX_FILES: Final = 100
MAX_ATTACHMENT_BYTES: Final = 2**26
MAX_STRETCHES: Final = 64
MAX_STATEMENTS: Final = 1024
_MAX_NAME: Final = 100
_MAX_BYTES: Final = 2**24

TABLE_SUFFIXES: Final = frozenset({
    DATA_SUFFIX, ".pq", ".csv", ".tsv", ".arrow", ".feather", ".ipc", ".jsonl", ".ndjson", ".npy", ".npz", ".pkl",
    ".xls", ".xlsx", ".ods",
})  # fmt: skip
"""A reader would take a file with one of these for a delivered frame."""

_Hex32: TypeAlias = Annotated[str, Field(pattern="^[0-9a-f]{64}$")]
_Signature: TypeAlias = Annotated[str, Field(max_length=100)]
_Parts: TypeAlias = "Iterable[Cells | list[int]]"


def is_frame_name(name: str) -> bool:
    """Whether a frame of a delivery may have this name. Its files must be valid on every system."""
    return len(name) <= _MAX_NAME and bool(re.fullmatch(r"\w[\w-]*", name)) and is_plain_name(name)


def _check_name(name: str) -> str:
    if not is_frame_name(name):
        raise ValueError("a file's name is not a plain word")
    return name


def is_attachment_name(name: str) -> bool:
    """Whether a further file of a delivery may have this name. It must not pass for a frame, or a part of the trail."""
    is_own = name.casefold() in (TRAIL_FILE, SETUP_FILE)
    is_data = PurePosixPath(name).suffix.lower() in (*TABLE_SUFFIXES, ".opening")
    is_portable = (
        is_plain_name(name) and name.isprintable() and "`" not in name and not name.endswith((".", " "))
    )
    return len(name) <= _MAX_NAME and is_portable and not (is_own or is_data)


def _check_attachment_name(name: str) -> str:
    if not is_attachment_name(name):
        raise ValueError("an attachment has the name of a table, or one that is not portable")
    return name


class DeliveredFile(Frozen):
    """A frame of a delivery.

    The digests are keyed with the seed of the frame's opening. A trail travels without its files too, and a plain
    hash would let its reader test guesses about them.

    Attributes:
        name: of its files, without their suffixes.
        dataset: the id of its dataset.
        content, columns: the digests of its Parquet file and of the column names in that file; None before version 3.
    """

    name: Annotated[str, AfterValidator(_check_name)]
    dataset: _Hex32
    content: _Hex32 | None = Field(default=None, exclude_if=operator.not_)
    columns: _Hex32 | None = Field(default=None, exclude_if=operator.not_)


def content_digest(seed: str, file: BinaryIO) -> str:
    """Returns the `content` of a `DeliveredFile`, given the seed of its opening."""
    digest = hmac.new(bytes.fromhex(seed), b"zkp-nb/file/v1\n", "sha256")
    while block := file.read(2**20):
        digest.update(block)
    return digest.hexdigest()


def columns_digest(seed: str, names: Sequence[str]) -> str:
    """Returns the `columns` of a `DeliveredFile`, given the seed of its opening."""
    return hmac.new(
        bytes.fromhex(seed), b"zkp-nb/columns/v1\n" + canonical_json([*names]), "sha256"
    ).hexdigest()


class Attachment(Frozen):
    """A file such as a README, which the author has sealed with a delivery. No proof covers what it says."""

    name: Annotated[str, AfterValidator(_check_attachment_name)]
    sha256: _Hex32

    @classmethod
    def of(cls, name: str, content: bytes) -> Attachment:
        """Describes a file. The line endings of a text do not count, since git and mail convert them."""
        is_text = b"\0" not in content
        return cls(name=name, sha256=sha256_hex(content.replace(b"\r\n", b"\n") if is_text else content))


class DeliveryContents(NamedTuple):
    """What the manifest of a delivery says beside its receipts."""

    files: tuple[DeliveredFile, ...]
    attachments: tuple[Attachment, ...] = ()
    label: str | None = None


class TrailManifest(Document):
    """Names the frames of a trail, and the receipts of its last stretch.

    A *stretch* is the part of a trail that one author has proven. A trail that nobody has continued has only one.

    Attributes:
        version: 3 if its `files` have digests, or else 2 if it has `files` or `continues`.
        frame: the id of its one dataset; None in a delivery.
        files: the frames of a delivery.
        attachments: the further files of a delivery, in version 3.
        label: the name of the column that the author calls the label, in version 3.
        receipts: the SHA-256 of each receipt, in ascending order.
        statements: what signers have said to this author of its sources.
        continues: the `digest` of each earlier stretch from whose frames it goes on, in ascending order.
        author, signature: the seal, which it has if and only if it has statements or continues a stretch.
    """

    kind: Literal["trail"] = "trail"
    version: Literal[1, 2, 3] = 1
    frame: _Hex32 | None = Field(default=None, exclude_if=lambda frame: frame is None)
    files: tuple[DeliveredFile, ...] = Field(default=(), max_length=MAX_FILES, exclude_if=operator.not_)
    attachments: tuple[Attachment, ...] = Field(default=(), max_length=MAX_FILES, exclude_if=operator.not_)
    label: str | None = Field(default=None, min_length=1, exclude_if=lambda label: label is None)
    receipts: tuple[_Hex32, ...]
    statements: Annotated[tuple[SignerStatement, ...], Field(max_length=MAX_STATEMENTS)] = ()
    continues: tuple[_Hex32, ...] = Field(default=(), max_length=MAX_STRETCHES, exclude_if=operator.not_)
    author: Key | None = None
    signature: _Signature = ""

    @model_validator(mode="after")
    def _check_fields(self) -> Self:
        if not self.needs_seal and (self.author or self.signature):
            raise ValueError("only a trail with signed sources has a seal")
        if (self.frame is None) != bool(self.files):
            raise ValueError("a trail has either one frame or files")
        if (self.version >= 2) != bool(self.files or self.continues):
            raise ValueError("a trail has version 1 if and only if it has no files and continues no other")
        has_digests = {digest is not None for file in self.files for digest in (file.content, file.columns)}
        if (has_digests or {False}) != {self.version == 3} or (self.attachments and self.version < 3):
            raise ValueError("a delivery has digests of its files if and only if it has version 3")
        if self.label is not None and self.version < 3:
            raise ValueError("only a delivery of version 3 names a label")
        if len({normal_name(attachment.name).casefold() for attachment in self.attachments}) < len(
            self.attachments
        ):
            raise ValueError("two attachments have the same name")
        if len({file.name.casefold() for file in self.files}) < len(self.files):
            raise ValueError("two files have the same name")
        return self

    @classmethod
    def of(
        cls,
        frames: str | DeliveryContents,
        receipts: Iterable[ReceiptFile],
        continues: Iterable[TrailManifest] = (),
    ) -> TrailManifest:
        """Returns a manifest without a seal, given the id of one frame, or the contents of a delivery."""
        earlier = tuple(sorted({stretch.digest for stretch in continues}))
        digests = receipt_digests(receipts)
        if isinstance(frames, str):
            return cls(version=2 if earlier else 1, frame=frames, receipts=digests, continues=earlier)
        return cls(
            version=3,
            files=frames.files,
            attachments=frames.attachments,
            label=frames.label,
            receipts=digests,
            continues=earlier,
        )

    @property
    def frames(self) -> tuple[str, ...]:
        """The ids of its datasets."""
        return (self.frame,) if self.frame else tuple(dict.fromkeys(file.dataset for file in self.files))

    @property
    def needs_seal(self) -> bool:
        """Whether a signature is to count in it."""
        return bool(self.statements or self.continues)

    @cached_property
    def digest(self) -> str:
        """The hash by which a later stretch names it. It covers the seal."""
        return sha256_hex(self.canonical())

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
        return f"zkp-nb/trail/v{self.version}\n{sha256_hex(content)}\n".encode()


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
        of_part = hashlib.sha256()
        if isinstance(part, list):  # The browser has no numpy.
            of_part.update(b"".join((cell % FIELD_MODULUS).to_bytes(32, "big") for cell in part))
        else:
            for block in row_blocks(len(part)):
                of_part.update(big_endian_elements(part[block]))
        digest.update(of_part.digest())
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
