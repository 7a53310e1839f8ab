"""A small text file that is part of a method, such as a code list."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Annotated, Final

from pydantic import AfterValidator, Field

from zkp_nb.errors import MethodError
from zkp_nb.formats.documents import Frozen, is_printable

MAX_PUBLIC_BYTES: Final = 128 * 1024
"""The size of all public files of one method together."""

MAX_PUBLIC_FILES: Final = 1_000
MAX_PUBLIC_FILES_IN_VERSION_3: Final = 32


class PublicFile(Frozen):
    """A file whose values the script uses as constants. The plans hold those values, so no proof reads the file.

    Attributes:
        path: relative to the folder in which the script runs. Nothing is ever written there.
        text: its content, with line feeds as line ends and without a byte order mark.
    """

    path: Annotated[str, Field(min_length=1, max_length=1000)]
    text: str


def check_public_files(files: Sequence[PublicFile]) -> Sequence[PublicFile]:
    """Returns the files. Raises `MethodError` unless one method can hold them all."""
    size = sum(len(file.text.encode(errors="replace")) for file in files)
    if size > MAX_PUBLIC_BYTES or len(files) > MAX_PUBLIC_FILES:
        raise MethodError(
            f"A method holds at most {MAX_PUBLIC_FILES:,} public files, of {MAX_PUBLIC_BYTES // 1024} KiB together.",
            todo="Leave out --public for a large table, and have it handed over as a source.",
        )
    paths = {file.path for file in files}
    if len(paths) < len(files) or not all(map(is_printable, paths)):
        raise MethodError("The path of a public file is repeated or unprintable.", todo="Rename the file.")
    return files


PublicFiles = Annotated[tuple[PublicFile, ...], AfterValidator(check_public_files)]
