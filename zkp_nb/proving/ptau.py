"""Reading parts of a snarkjs `.ptau` file from a disk or a web server.

The file is a list of sections. A setup needs only the header and the beginnings of the powers in G1 and G2, which are
a sixth of the smallest file that has enough.
"""

from __future__ import annotations

import os
import struct
from collections.abc import Callable, Iterator
from contextlib import closing
from pathlib import Path
from typing import Final, NamedTuple, Protocol

from zkp_nb.errors import SetupError
from zkp_nb.verification.public_ceremonies import POINTS

_MODULUS: Final = 21888242871839275222246405745257275088696311157297823662689037894645226208583
_HEADER, _TAU_G1, _TAU_G2 = 1, 2, 3
_POINT_BYTES: Final = {_TAU_G1: 64, _TAU_G2: 128}
_HEADER_BYTES: Final = 44
_MAX_SECTIONS: Final = 32
_CHUNK: Final = 1 << 20
_IDLE_ATTEMPTS: Final = 3
"""A download is given up after this many requests in a row that bring no data."""


class Source(Protocol):
    """A file that can be read in ranges. Its text is its name for messages."""

    def chunks(self, start: int, length: int) -> Iterator[bytes]:
        """The bytes of a range; fewer if the file ends before."""

    def close(self) -> None: ...


def is_url(location: str) -> bool:
    """Whether a location is on the web, and not a path."""
    return location.lower().startswith(("http://", "https://"))


def open_source(location: str) -> Source:
    """The file at a URL or a path."""
    return _Remote(location) if is_url(location) else _Local(Path(location))


class _Local:
    def __init__(self, path: Path) -> None:
        self._path = path

    def __str__(self) -> str:
        return str(self._path)

    def chunks(self, start: int, length: int) -> Iterator[bytes]:
        try:
            with self._path.open("rb") as file:
                file.seek(min(start, os.fstat(file.fileno()).st_size))
                while length and (chunk := file.read(min(length, _CHUNK))):
                    length -= len(chunk)
                    yield chunk
        except OSError as error:
            raise SetupError(
                f"{self} cannot be read.", why=f"{error.strerror}.", todo="Check the path."
            ) from None

    def close(self) -> None:
        pass


class _Remote:
    """Plain HTTP and redirects are fine: the content is checked against a built-in point."""

    def __init__(self, url: str) -> None:
        import httpx

        from zkp_nb.util.http_client import client_for

        try:
            self._url = httpx.URL(url)
        except httpx.InvalidURL:
            raise SetupError("The mirror's address is not a valid URL.") from None
        self._client = client_for(url, follow_redirects=True, timeout=httpx.Timeout(60.0, connect=15.0))

    def __str__(self) -> str:
        return str(self._url.copy_with(userinfo=b"", query=None))

    def chunks(self, start: int, length: int) -> Iterator[bytes]:
        import httpx
        from socksio import SOCKSError

        end, idle = start + length, 0
        while True:
            try:
                for chunk in self._request(start, end):
                    start, idle = start + len(chunk), 0
                    yield chunk
            except (httpx.HTTPError, SOCKSError) as error:
                if (idle := idle + 1) >= _IDLE_ATTEMPTS:
                    raise SetupError(
                        f"{self} cannot be downloaded.",
                        why=f"The connection failed ({type(error).__name__}).",
                        todo="Run the command again to resume, or name a mirror or a local file with --from.",
                    ) from None
            else:
                return

    def _request(self, start: int, end: int) -> Iterator[bytes]:
        headers = {"Range": f"bytes={start}-{end - 1}", "Accept-Encoding": "identity"}
        with self._client.stream("GET", self._url, headers=headers) as response:
            status = response.status_code
            if status == 416:  # the file ends before
                return
            partial = status == 206 and response.headers.get("Content-Range", "").startswith(
                f"bytes {start}-"
            )
            if not partial and status != 200:
                raise SetupError(
                    f"{self} cannot be downloaded.",
                    why=f"The server answered with status {status}.",
                    todo="Try again later, or name another mirror or a local file with --from.",
                )
            at = start if partial else 0  # a server without ranges sends the file from its beginning
            for chunk in response.iter_bytes():
                if wanted := chunk[max(start - at, 0) : end - at]:
                    yield wanted
                if (at := at + len(chunk)) >= end:
                    return

    def close(self) -> None:
        self._client.close()


class _Range(NamedTuple):
    start: int
    length: int


class Ptau:
    """The layout of a `.ptau` file, read with a few small requests.

    Raises:
        SetupError: it is unreadable, or no such file.
    """

    def __init__(self, source: Source) -> None:
        self._source = source
        self._sections: dict[int, _Range] = {}
        magic, version, count = struct.unpack("<4sII", self._read(0, 12))
        at = 12
        for _ in range(min(count, _MAX_SECTIONS) if (magic, version) == (b"ptau", 1) else 0):
            kind, length = struct.unpack("<IQ", self._read(at, 12))
            self._sections[kind] = _Range(at + 12, length)
            at += 12 + length
            if self._sections.keys() >= {_HEADER, *_POINT_BYTES}:
                return
        raise SetupError(
            f"{source} is not a powers-of-tau file of snarkjs.", todo="Check the address or path."
        )

    @property
    def ceremony(self) -> str:
        """The public ceremony whose `[tau]1` it has; "" if none. The other powers are not checked here."""
        point = self._read(self._sections[_TAU_G1].start + 64, 64)
        # Coordinates are little-endian, in Montgomery form.
        x, y = (
            int.from_bytes(point[at : at + 32], "little") * pow(2, -256, _MODULUS) % _MODULUS
            for at in (0, 32)
        )
        return POINTS.get((x | (0b11 if y > _MODULUS - y else 0b10) << 254).to_bytes(32), "")

    def extract(self, count: int, target: Path, progress: Callable[[int, int], None] | None = None) -> None:
        """Writes a `.ptau` file with only the first `count` powers. What `target` has already is not read again.

        Raises:
            SetupError: the file has too few powers or ends early, or the download fails.
            OSError: `target` cannot be written.
        """
        if (held := min(self._sections[kind].length // size for kind, size in _POINT_BYTES.items())) < count:
            raise SetupError(
                f"{self._source} has {held:,} powers, and a setup of this size needs {count:,}.",
                todo=f"Use the file whose name ends in _{count.bit_length() - 1:02}.ptau, or a larger one.",
            )
        pieces: list[bytes | _Range] = [struct.pack("<4sII", b"ptau", 1, 3)]
        for kind, length in {
            _HEADER: _HEADER_BYTES,
            **{k: size * count for k, size in _POINT_BYTES.items()},
        }.items():
            pieces += [struct.pack("<IQ", kind, length), _Range(self._sections[kind].start, length)]
        sizes = [len(each) if isinstance(each, bytes) else each.length for each in pieces]
        target.touch()
        # Not appended: two processes that download at once then write the same bytes to the same places.
        with target.open("r+b") as file:
            had = file.seek(0, os.SEEK_END)
            for piece, size in zip(pieces, sizes, strict=True):
                skipped, had = min(had, size), max(had - size, 0)
                if isinstance(piece, bytes):
                    file.write(piece[skipped:])
                elif skipped < size:
                    for chunk in self._chunks(piece.start + skipped, size - skipped):
                        file.write(chunk)
                        if progress:
                            progress(file.tell(), sum(sizes))

    def _read(self, start: int, length: int) -> bytes:
        return b"".join(self._chunks(start, length))

    def _chunks(self, start: int, length: int) -> Iterator[bytes]:
        for chunk in self._source.chunks(start, length):
            length -= len(chunk)
            yield chunk
        if length:
            raise SetupError(
                f"{self._source} is incomplete, or is not a powers-of-tau file of snarkjs.",
                todo="Get it again.",
            )


def ceremony_of(path: Path) -> str:
    """`Ptau.ceremony` of a local file."""
    with closing(_Local(path)) as source:
        return Ptau(source).ceremony
