"""Writes files from the published values."""

from __future__ import annotations

from contextlib import suppress
from pathlib import Path
from tempfile import TemporaryDirectory

from zkp_nb.errors import MethodError, ZkpError
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.files import OutputFile, with_default_files
from zkp_nb.verification.output_files.check import check_output_file
from zkp_nb.verification.output_files.content import file_bytes
from zkp_nb.verification.output_files.grid import Published


def files_of(method: Method) -> list[OutputFile]:
    """The files that it records, and `out/NAME.csv` for each other output."""
    return with_default_files(method.files, method.outputs)


def path_in(folder: Path, file: OutputFile) -> Path:
    """Where a file goes. Raises `MethodError` if a link leads out of the folder."""
    if not (folder / file.path).resolve().is_relative_to(folder.resolve()):
        raise MethodError(f"{file.path} leads out of this folder.", todo="Remove the symbolic link.")
    return folder / file.path


def write_output_file(path: Path, file: OutputFile, published: Published, *, exact: bool = True) -> bool:
    """Writes a file, unless it already passes `check_output_file`. Returns whether it wrote.

    Raises:
        ZkpError: it cannot be written, or cannot hold the values.
    """
    try:
        with suppress(ZkpError):
            check_output_file(path, file, published, exact=exact)
            return False
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(file_bytes(file, published))
    except (OSError, ImportError) as error:
        raise ZkpError(
            f"{path} cannot be written.",
            why=f"{error}.",
            todo="Check the folder, and close the file if it is open.",
        ) from None
    return True


def rehearse_writing(file: OutputFile, values: Published) -> None:
    """Raises `ZkpError` unless the file can hold these values and pass an audit."""
    with TemporaryDirectory() as scratch:
        write_output_file(Path(scratch, file.name), file, values)
