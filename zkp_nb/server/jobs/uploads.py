"""Storage for the data of unfinished jobs: the request with its seeds, and the uploaded tables."""

from __future__ import annotations

import hashlib
import io
import os
import shutil
from pathlib import Path
from typing import TYPE_CHECKING, Final, Protocol

from zkp_nb.errors import LedgerError
from zkp_nb.storage.sqlite import make_private_file

if TYPE_CHECKING:
    from _typeshed import WriteableBuffer

REQUEST: Final = "request.json"
"""Name of the request beside the tables, which are "0.arrow", "1.arrow" and so on. Without it all counts as lost."""

_CHUNK: Final = 1024 * 1024


class UploadLost(LedgerError):
    """What was uploaded for a job is no longer there."""

    def __init__(self) -> None:
        super().__init__("What was uploaded for the job is lost.", todo="Submit it again.")


class UploadDamaged(LedgerError):
    """What was uploaded is not what was announced."""

    def __init__(self) -> None:
        super().__init__("What was uploaded is not what was announced.", todo="Submit the job again.")


class Uploads(Protocol):
    """Files of jobs by job and name. Every method may raise `LedgerError`."""

    def begin(self, job_id: str, request: bytes) -> None:
        """Make room for a job, and keep its request; what is there already stays."""

    def write(self, job_id: str, name: str, offset: int, data: bytes) -> None:
        """Put data into a file at `offset`. A client that gave up waiting may send a part of them again meanwhile:
        pieces that overlap are of one stream, and none takes away what another has brought.

        Raises:
            UploadLost: what was written before is not there.
        """

    def open(self, job_id: str, name: str) -> io.BufferedReader:
        """A file, to read from its beginning. This or the reading raises `UploadLost` where it is not there."""

    def delete(self, job_id: str) -> None:
        """Delete all files of a job."""

    def jobs(self) -> list[str]:
        """Jobs that have files."""


class FolderUploads:
    """`Uploads` in files that only the node's user can read.

    Args:
        folder: has a folder for each unfinished job.
    """

    def __init__(self, folder: Path) -> None:
        self._folder = folder

    def begin(self, job_id: str, request: bytes) -> None:
        self._put(self._folder / job_id / REQUEST, 0, request)

    def write(self, job_id: str, name: str, offset: int, data: bytes) -> None:
        if not (self._folder / job_id / REQUEST).exists():
            raise UploadLost
        self._put(self._folder / job_id / name, offset, data)

    def open(self, job_id: str, name: str) -> io.BufferedReader:
        try:
            return (self._folder / job_id / name).open("rb")
        except FileNotFoundError:
            raise UploadLost from None
        except OSError as error:
            raise LedgerError("The upload cannot be read.", why=f"{error.strerror}.") from None

    def delete(self, job_id: str) -> None:
        shutil.rmtree(self._folder / job_id, ignore_errors=True)

    def jobs(self) -> list[str]:
        return (
            [each.name for each in self._folder.iterdir() if each.is_dir()] if self._folder.exists() else []
        )

    def _put(self, path: Path, offset: int, data: bytes) -> None:
        """Write durably."""
        try:
            make_private_file(path)
            with path.open("r+b") as file:
                file.seek(offset)
                file.write(data)
                file.flush()
                os.fsync(file.fileno())
        except OSError as error:
            raise LedgerError("The upload cannot be written.", why=f"{error.strerror}.") from None


class Digested(io.RawIOBase):
    """A stream that is hashed while it is read: a table may be too large to read it twice, or to let its sender wait.

    Args:
        file: the stream.
        sha256: what it must have, hexadecimal.
    """

    def __init__(self, file: io.BufferedReader, sha256: str) -> None:
        self._file = file
        self._wanted = sha256
        self._digest = hashlib.sha256()

    def readable(self) -> bool:
        return True

    def readinto(self, buffer: WriteableBuffer, /) -> int:
        count = self._file.readinto(buffer)
        self._digest.update(memoryview(buffer).cast("B")[:count])
        return count

    def check(self) -> None:
        """Read what is left, and compare. Raises `UploadDamaged`."""
        rest = bytearray(_CHUNK)
        while self.readinto(rest):
            pass
        if self._digest.hexdigest() != self._wanted:
            raise UploadDamaged
