"""The one file that a party sends: a ZIP archive with a method (docs/specification/bundles.md)."""

from __future__ import annotations

import hashlib
import os
import re
import shutil
import stat
import unicodedata
import zlib
from collections.abc import Container, Iterable, Iterator, Mapping, Sequence
from contextlib import ExitStack, contextmanager, suppress
from io import BufferedReader, BytesIO, FileIO
from pathlib import Path
from typing import Annotated, BinaryIO, Final, Literal, TypeAlias
from zipfile import ZIP_DEFLATED, ZIP_STORED, BadZipFile, ZipFile, ZipInfo

from pydantic import Field, ValidationError

from zkp_nb.errors import ZkpError
from zkp_nb.formats.documents import Document, first_error_text, is_printable
from zkp_nb.formats.file_names import is_plain_name
from zkp_nb.util.files import open_atomically

Kind: TypeAlias = Literal["agreement", "handover", "result", "request", "signed"]
AnyBundle: TypeAlias = str | os.PathLike[str] | bytes

MANIFEST: Final = "bundle.json"
METHOD: Final = "method.method"
SETUP: Final = "setup.powers"
BASES: Final = "setup.bases"
NOTICE: Final = "CONFIDENTIAL.txt"
HISTORY: Final = "history.json"
ARTICLE: Final = "article.method"
"""In the result of an answer, the method of its article."""
SEAL: Final = "author.signature"
"""In a result with signed datasets; see `seals`."""
REQUEST: Final = "request.json"
REPLY: Final = "reply.json"
FILES: Final = "files"
REVIEW: Final = f"{FILES}/review.txt"
"""Of a handover. Earlier releases refuse a further member outside that folder."""

MAX_MEMBERS: Final = 25_000
MAX_UNPACKED_BYTES: Final = 256 * 1024 * 1024
"""A larger archive may unpack to its own size, so only compression is limited."""

MAX_READ_BYTES: Final = 16 * 1024 * 1024
"""Of the central directory, and of a member that is read into memory."""

_MAX_MANIFEST_BYTES: Final = 1024 * 1024
_AGE_HEADERS: Final = (b"age-encryption.org/", b"-----BEGIN AGE ENCRYPTED FILE-----")
_AGE_START_BYTES: Final = 2048
"""White space may precede the header of an armored file."""
_MAX_EXPANSION: Final = 8
"""How many times its own size a result may unpack to."""

_ZIP_SIGNATURE: Final = re.compile(rb"PK(\x01\x02|\x03\x04|\x05\x06|\x06\x06|\x06\x07|\x07\x08)")
_MAX_DEPTH: Final = 32
_UTF8_NAME: Final = 0x800
_ENTRY_BYTES: Final = 46
_END_BYTES: Final = 22
"""The fixed parts of an entry in the central directory, and of its end record."""

_MEMBERS: Final[Mapping[Kind, set[str]]] = {
    "agreement": {MANIFEST, METHOD, SETUP},
    "handover": {MANIFEST, METHOD, SETUP, NOTICE},
    "result": {MANIFEST, METHOD},
    "request": {MANIFEST, REQUEST, NOTICE},
    "signed": {MANIFEST, REPLY, NOTICE},
}
_CONFIDENTIAL_KINDS: Final[tuple[Kind, ...]] = ("handover", "request", "signed")
_NOUNS: Final[Mapping[Kind, str]] = {"request": "request for a signature", "signed": "reply of a signer"}
_PURPOSES: Final[Mapping[Kind, str]] = {
    "agreement": "It is an agreement, which the custodian gives to `zkp handover FILE --method`.",
    "handover": "It is a handover, which holds CONFIDENTIAL data. The analyst gives it to `zkp prove`.",
    "result": "It is a result, which a reader gives to `zkp check`. The method inside it confirms nothing.",
    "request": "It is a request for a signature, which holds CONFIDENTIAL data. Its signer gives it to `zkp sign`.",
    "signed": "It is a signer's reply, which the author gives to `zkp adopt`.",
}


class BundleError(ZkpError):
    """A file that one party sends to another cannot be read or written."""


class Manifest(Document):
    """What an archive is.

    Attributes:
        tables: of a handover or a request, the path or pattern of each signed file below `FILES`.
    """

    kind: Kind
    version: Literal[1, 2, 3]
    tables: Annotated[tuple[str, ...], Field(max_length=1024)] = ()


class Bundle:
    """An open archive whose names and sizes are checked. Its content is not trusted."""

    def __init__(self, archive: ZipFile, size: int, name: str) -> None:
        self._archive, self._size, self.name = archive, size, name
        entries = archive.infolist()
        self._members = [entry for entry in entries if not entry.is_dir()]
        self.names = names = [member.filename for member in self._members]
        # zipfile never reads more of a member than its stated size.
        if len(entries) > MAX_MEMBERS or sum(entry.file_size for entry in entries) > max(
            size, MAX_UNPACKED_BYTES
        ):
            raise BadZipFile(f"It unpacks to over {MAX_MEMBERS:,} files or {MAX_UNPACKED_BYTES >> 20} MiB")
        if not all(map(_is_plain_file, self._members)):
            raise BadZipFile("It has a link, encryption, or another compression than deflate")
        self.manifest = Manifest.model_validate_json(self.read(MANIFEST, _MAX_MANIFEST_BYTES))
        patterns = {table.replace("*", "x").replace("?", "x") for table in self.manifest.tables}
        if fault := name_fault(names) or name_fault(patterns):
            raise BadZipFile(fault)
        kind = self.manifest.kind
        own = {name for name in names if kind in ("agreement", "signed") or not name.startswith(f"{FILES}/")}
        if kind == "result" and self.manifest.version > 1:
            own.discard(HISTORY)
        if kind == "result":
            own.discard(ARTICLE)
        if kind == "signed":
            own.discard(BASES)
        self._setup_member = BASES if BASES in own and self.manifest.version > 1 else SETUP
        expected = {self._setup_member if name == SETUP else name for name in _MEMBERS[kind]}
        if self.manifest.version > 2 and kind not in ("request", "signed"):
            expected.add(SEAL)
        if odd := own ^ expected:
            raise BadZipFile(f"{min(odd)!r} is missing, or does not belong in it")

    def read(self, member: str, limit: int) -> bytes:
        """A member of at most that many bytes."""
        with _reading(self.name):
            if self._archive.getinfo(member).file_size > limit:
                raise BadZipFile(f"{member} is larger than {limit:,} bytes")
            with self._archive.open(member) as file:
                return file.read(limit)

    def peek(self, member: str, length: int) -> tuple[bytes, int]:
        """Returns the first bytes of a member, and its size."""
        with _reading(self.name), self._archive.open(member) as file:
            return file.read(length), self._archive.getinfo(member).file_size

    def digest_of(self, member: str) -> str:
        """The SHA-256 of a member, in hexadecimal."""
        digest = hashlib.sha256()
        with _reading(self.name), self._archive.open(member) as file:
            while chunk := file.read(MAX_READ_BYTES):
                digest.update(chunk)
        return digest.hexdigest()

    def holds_only_members(self) -> bool:
        """Whether every byte belongs to a member or its headers, so that all programs unpack the same."""
        stream, offset, directory = self._archive.fp, 0, _END_BYTES
        assert stream
        if sum(member.file_size for member in self._members) > _MAX_EXPANSION * self._size:
            return False
        for member in self._members:
            is_stored = member.compress_type == ZIP_STORED and member.compress_size == member.file_size
            is_deflated = member.compress_type == ZIP_DEFLATED and self.manifest.version > 1
            if (
                not (is_stored or (is_deflated and _may_be_deflated(member.filename, member.compress_size)))
                or member.extra
                or member.flag_bits & ~_UTF8_NAME
                or member.header_offset != offset
            ):
                return False
            header = member.FileHeader()
            stream.seek(offset)
            if stream.read(len(header)) != header:
                return False
            if is_deflated and not _is_one_stream(stream.read(member.compress_size), member.file_size):
                return False
            offset += len(header) + member.compress_size
            directory += _ENTRY_BYTES + len(member.filename.encode())
        return offset + directory == self._size

    def packed_size(self, folder: str) -> int:
        """The bytes that a top-level folder takes in the archive."""
        sizes = (member.compress_size for member in self._members if member.filename.startswith(f"{folder}/"))
        return min(sum(sizes), self._size)

    def extract(self, part: str, folder: Path) -> Path:
        """Unpacks a top-level file or folder into a folder that lacks it, and returns its path.

        `SETUP` stands for the trusted setup in either form, so the file may be named `BASES`.
        """
        if part == SETUP:
            part = self._setup_member
        with _reading(self.name):
            for member in self._members:
                if member.filename.partition("/")[0] == part:
                    target = folder / member.filename
                    target.parent.mkdir(parents=True, exist_ok=True)
                    with self._archive.open(member) as source, target.open("xb") as file:
                        shutil.copyfileobj(source, file)
        return folder / part


class _ShortReads(BufferedReader):
    """zipfile reads the central directory in one piece, and makes an object of every entry before we count them."""

    def read(self, size: int | None = -1, /) -> bytes:
        if size and size > MAX_READ_BYTES:
            raise BadZipFile(f"Its list of files takes over {MAX_READ_BYTES >> 20} MiB")
        return super().read(size)


@contextmanager
def open_bundle(source: AnyBundle, *kinds: Kind, name: str = "") -> Iterator[Bundle]:
    """Raises `BundleError` if it is unreadable, unsafe, or of none of the given kinds."""
    name = name or ("The file" if isinstance(source, bytes) else os.fspath(source))
    if is_encrypted(source):
        kind = bundle_kind(source)
        advice = "If it is a handover, its analyst gives it to `zkp prove`."
        raise BundleError(
            f"{name} is encrypted.", todo=_PURPOSES[kind] if kind and kind in _NOUNS else advice
        )
    with ExitStack() as opened:
        with _reading(name, _NOUNS.get(kinds[0], "") if kinds else ""):
            size = len(source) if isinstance(source, bytes) else os.path.getsize(source)
            stream = opened.enter_context(
                _ShortReads(BytesIO(source) if isinstance(source, bytes) else FileIO(source))
            )
            bundle = Bundle(opened.enter_context(ZipFile(stream)), size, name)
        if kinds and bundle.manifest.kind not in kinds:
            noun = _NOUNS.get(kinds[0], kinds[0])
            raise BundleError(f"{name} is no {noun}.", why=_PURPOSES[bundle.manifest.kind])
        yield bundle


def is_encrypted(source: AnyBundle) -> bool:
    """Whether it is in the age format, as a handover is that was made for an analyst's key."""
    if isinstance(source, bytes):
        return source[:_AGE_START_BYTES].lstrip().startswith(_AGE_HEADERS)
    if os.path.isfile(source):  # Reading a pipe would consume it.
        with suppress(OSError), open(source, "rb") as file:
            return is_encrypted(file.read(_AGE_START_BYTES))
    return False


def bundle_kind(source: AnyBundle) -> Kind | None:
    """What a file is. A damaged or encrypted one counts by its suffix, so that opening it can say what is wrong."""
    suffix = "" if isinstance(source, bytes) or os.path.isdir(source) else Path(source).suffix
    by_suffix = next((kind for kind in _MEMBERS if suffix == f".{kind}"), None)
    if is_encrypted(source):
        return by_suffix if by_suffix in _CONFIDENTIAL_KINDS else "handover"
    if isinstance(source, bytes) or os.path.isfile(source):  # Reading a pipe would consume it.
        with suppress(BundleError), open_bundle(source) as bundle:
            return bundle.manifest.kind
    return by_suffix


def bundle_path(path: str | os.PathLike[str], kind: Kind) -> Path:
    """Where to write one. The suffix is always its kind, so it replaces no table and passes for no other kind."""
    target = Path(f"{os.fspath(path).removesuffix(f'.{kind}')}.{kind}")
    if not target.parent.is_dir() or target.is_dir() or target.name == f".{kind}":
        raise BundleError(f"{target} cannot be written.", todo="Name a file in a folder that exists.")
    return target


def write_bundle(
    path: Path, kind: Kind, members: Mapping[str, Path | bytes], tables: Sequence[str] = ()
) -> None:
    """Writes an archive atomically, without file times. Only its owner can read a confidential one."""
    manifest = Manifest(kind=kind, version=_least_version(kind, members), tables=tuple(tables)).canonical()
    try:
        with open_atomically(path, private=kind in _CONFIDENTIAL_KINDS) as file:
            _write_archive(file, {MANIFEST: manifest, **members})
            size = file.tell()
            with ZipFile(file) as written:  # Its recipient will make the same checks.
                Bundle(written, size, str(path))
            if kind == "result" and size <= MAX_READ_BYTES:
                file.seek(0)
                compressed = with_history(file.read(), None)
                file.seek(0)
                file.write(compressed)
                file.truncate()
    except (OSError, BadZipFile) as error:
        raise BundleError(f"{path} cannot be written.", why=f"{error}.") from None


def _write_archive(file: BinaryIO, members: Mapping[str, Path | bytes]) -> None:
    with ZipFile(file, "w") as archive:
        for name, content in members.items():
            if isinstance(content, bytes):
                archive.writestr(ZipInfo(name), content)
                continue
            member = ZipInfo(name)
            member.file_size = content.stat().st_size  # It decides whether ZIP64 is needed.
            with content.open("rb") as source, archive.open(member, "w") as target:
                shutil.copyfileobj(source, target)


def _least_version(kind: Kind, members: Container[str]) -> Literal[1, 2, 3]:
    if kind in ("request", "signed") or SEAL in members:
        return 3
    return 2 if BASES in members else 1


def with_history(result: AnyBundle, history: bytes | None) -> bytes:
    """A result with this history of its ledger in place of its own, or with none."""
    with open_bundle(result, "result") as bundle:
        names = [name for name in bundle.names if name not in (MANIFEST, HISTORY)]
        members = {name: bundle.read(name, MAX_READ_BYTES) for name in names}
    if history is not None:
        members[HISTORY] = history
    compressed = _packed_result(members, compresses=True)
    with suppress(BundleError), open_bundle(compressed) as bundle:
        if bundle.holds_only_members():
            return compressed
    return _packed_result(members, compresses=False)


def _packed_result(members: Mapping[str, bytes], *, compresses: bool) -> bytes:
    packed = BytesIO()
    with ZipFile(packed, "w") as archive:
        archive.writestr(
            ZipInfo(MANIFEST), Manifest(kind="result", version=3 if SEAL in members else 2).canonical()
        )
        for name, content in members.items():
            is_deflated = compresses and _may_be_deflated(name, len(content))
            archive.writestr(ZipInfo(name), content, ZIP_DEFLATED if is_deflated else ZIP_STORED)
    return packed.getvalue()


def _may_be_deflated(name: str, size: int) -> bool:
    """The files that people open stay as they are."""
    return (name in (METHOD, ARTICLE) or name.endswith(".zkp")) and size <= MAX_READ_BYTES


def _is_one_stream(data: bytes, size: int) -> bool:
    """Whether it inflates to exactly that size, and holds nothing that a program could take for another member."""
    inflater = zlib.decompressobj(-zlib.MAX_WBITS)
    try:
        inflated = inflater.decompress(data, min(size, MAX_READ_BYTES) + 1)
    except zlib.error:
        return False
    return (
        len(inflated) == size
        and inflater.eof
        and not inflater.unused_data
        and not _ZIP_SIGNATURE.search(data)
    )


def name_fault(names: Iterable[str]) -> str:
    """Why these paths would not be distinct, visible files inside one folder on every system; "" if they would."""
    seen = set[str]()
    for name in names:
        parts, folded = name.split("/"), unicodedata.normalize("NFC", name).casefold()
        is_plain = all(is_plain_name(part) and not part.endswith((".", " ")) for part in parts)
        if not (is_plain and is_printable(name)) or len(parts) > _MAX_DEPTH or folded in seen:
            return f"The name {name[:100]!r} is repeated, hidden, not portable, or outside the folder"
        seen.add(folded)
    return ""


def _is_plain_file(member: ZipInfo) -> bool:
    is_regular = stat.S_IFMT(member.external_attr >> 16) in (0, stat.S_IFREG)
    return is_regular and member.compress_type in (ZIP_STORED, ZIP_DEFLATED) and not member.flag_bits & 1


@contextmanager
def _reading(name: str, noun: str = "") -> Iterator[None]:
    try:
        yield
    except OSError as error:
        todo = "Check the path, and that the temporary folder has room."
        raise BundleError(f"{name} cannot be unpacked.", why=f"{error.strerror}.", todo=todo) from None
    except (
        BadZipFile,
        KeyError,
        ValueError,
        OverflowError,
        EOFError,
        NotImplementedError,
        zlib.error,
    ) as error:
        raise BundleError(
            f"{name} is damaged, or is no {noun or 'agreement, handover or result'}.",
            why=first_error_text(error)
            if isinstance(error, ValidationError)
            else f"{str(error)[:300] or 'It ends early'}.",
            todo="Ask its sender for it again, or upgrade zkp-nb.",
        ) from None
