"""Reads the files that `--public` names, and finds out when that option would help."""

from __future__ import annotations

import os
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import replace
from pathlib import Path
from typing import Final

from zkp_nb.errors import MethodError, ZkpError
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.public_files import MAX_PUBLIC_BYTES, PublicFile, check_public_files
from zkp_nb.frontends.python.script import Script
from zkp_nb.stories.compiler.compilation import Compilation, Problem
from zkp_nb.util.files import beginning, path_from

_MAX_TRIALS: Final = 3
"""Of leaving out a file, once it is known that `--public` helps."""


def read_public_files(script: Script) -> tuple[PublicFile, ...]:
    """The public files of a script, sorted by path. Raises `ZkpError` if a method cannot hold them."""
    if script.public and (script.is_query or script.is_standard):
        raise MethodError(
            "Only a Python script or a notebook can have public files.", todo="Leave out --public."
        )
    paths = sorted({_relative_path(script.folder / name, script) for name in script.public})
    files = tuple(_read_public_file(script.folder, path) for path in paths)
    check_public_files(files)
    return files


def require_public_files_read(script: Script, compilation: Compilation) -> None:
    """Raises `MethodError` for a public file that the script never reads, which was probably named by mistake."""
    read = {path.resolve() for path in compilation.opened_files}
    for name in script.public:
        if (script.folder / name).resolve() not in read:
            raise MethodError(
                f"{script.path} does not read the public file {name}.",
                todo="Correct the path, or leave out that --public.",
            )


def with_public_files_of(method: Method, script: Script) -> Script:
    """The script with the public files of a method. Raises `MethodError` unless its folder has the same files."""
    for agreed in method.public_files:
        local = None
        with suppress(ZkpError):
            local = _read_public_file(script.folder, agreed.path)
        if local != agreed:
            raise MethodError(
                f"{agreed.path} is missing, or differs from the public file in the method.",
                todo="Put the agreed file there. `zkp method show` prints its text.",
            )
    return replace(script, public=tuple(file.path for file in method.public_files))


def public_file_advice(script: Script, compilation: Compilation) -> str:
    """A sentence that names `--public`, if more outputs compile once the script's smallest files are public."""
    from zkp_nb.stories.compiler import compile_script  # Proving needs no compiler.
    from zkp_nb.stories.compiler.file_access.public_advice import public_option_advice

    if any(problem.code == "needs-public-file" for problem in _problems_of(compilation)):
        return ""

    def count_with(names: Sequence[str]) -> int:
        trial = replace(script, public=(*script.public, *names), answers=compilation.answers)
        return _count_compiled(compile_script(trial))

    names = _small_files(script, compilation)
    if not names or (best := count_with(names)) <= _count_compiled(compilation):
        return ""
    for name in names[::-1][:_MAX_TRIALS]:
        others = [other for other in names if other != name]
        if others and count_with(others) >= best:
            names = others
    return f" {public_option_advice(names)}"


def _problems_of(compilation: Compilation) -> Iterator[Problem]:
    for output in compilation.outputs:
        yield from output.problems
    for result in compilation.shown:
        yield from result.problems


def _small_files(script: Script, compilation: Compilation) -> list[str]:
    """Those that could be public together, the smallest first. The largest file is taken to hold the data."""
    files = [path for path in compilation.opened_files if path.is_file() and not script.is_public(path)]
    files.sort(key=lambda path: (path.stat().st_size, path))
    names: list[str] = []
    for name in (_relative_path(path, script) for path in files[:-1]):
        with suppress(ZkpError):
            read_public_files(replace(script, public=(*script.public, *names, name)))
            names.append(name)
    return names


def _count_compiled(compilation: Compilation) -> int:
    return 0 if compilation.problems else sum(bool(output.template) for output in compilation.outputs)


def _relative_path(path: Path, script: Script) -> str:
    return Path(path_from(script.folder, path)).as_posix()


def _read_public_file(folder: Path, path: str) -> PublicFile:
    if not os.path.isfile(folder / path):
        raise MethodError(f"There is no file {path} to make public.", todo="Check the path.")
    data = beginning(folder / path, MAX_PUBLIC_BYTES, "The public file")
    if len(data) > MAX_PUBLIC_BYTES:
        raise MethodError(
            f"The public file {path} is larger than {MAX_PUBLIC_BYTES // 1024} KiB.",
            todo="Leave out that --public, and have the table handed over as a source.",
        )
    with suppress(UnicodeDecodeError):
        text = data.decode("utf-8-sig")
        if "\0" not in text:
            return PublicFile(path=path, text=text.replace("\r\n", "\n").replace("\r", "\n"))
    raise MethodError(
        f"The public file {path} is not UTF-8 text, so it cannot be shown to readers.",
        todo="Save it as CSV or JSON in UTF-8, and read that in the script.",
    )
