"""The file system as a script sees it during compilation. Nothing is written."""

from __future__ import annotations

import glob
import os
from collections.abc import Callable
from contextlib import suppress
from fnmatch import fnmatch
from functools import partial
from io import BytesIO, TextIOWrapper
from pathlib import Path, PurePath
from typing import Final

from zkp_nb.frontends.symbolic import Unknown
from zkp_nb.methods.compiler.records import has_items
from zkp_nb.methods.compiler.session import current
from zkp_nb.methods.compiler.truth import flag_of
from zkp_nb.methods.compiler.unknown_code import derive
from zkp_nb.methods.compiler.values import Foreign, Value, is_constant

_MAX_SETTINGS_BYTES: Final = 2**20


class OpenFile(Foreign):
    """A file object. Its text is unknown, but readers and writers of tables take its path."""

    def __init__(self, path: Path, mode: str, encoding: str | None) -> None:
        reason = current().reason(
            f"The value comes from {path.name}, which is not read as a table.",
            "Write the value in the script, or read the file with pandas or polars.",
        )
        super().__init__(reason, is_display="r" not in mode)
        self.path, self.mode, self.encoding = path, mode, encoding
        with suppress(OSError):
            if "r" in mode and path.stat().st_size <= _MAX_SETTINGS_BYTES:
                data = BytesIO(path.read_bytes())
                self.real = data if "b" in mode else TextIOWrapper(data, encoding)


def path_of(file: Value) -> Path | None:
    """The absolute path that a value names; None if the data or unknown code decide it."""
    if isinstance(file, OpenFile):
        return file.path
    file = file.real if isinstance(file, Foreign) else file
    if not isinstance(file, str | os.PathLike) and is_constant(file):
        file = getattr(file, "name", None)
    return Path(os.path.abspath(os.path.expanduser(file))) if isinstance(file, str | os.PathLike) else None


def unknown_path(file: Value) -> Foreign:
    """What stands for a file whose name is not known."""
    if isinstance(file, Unknown):
        return derive([file], is_text=True)
    return current().unknown(
        "The name of this file is not a constant.", "Use one file, with the key as a column."
    )


def open_file(
    file: Value, mode: str = "r", buffering: int = -1, encoding: str | None = None, **_: Value
) -> Value:
    """`open`."""
    if (path := path_of(file)) is None:
        return unknown_path(file)
    if mode.strip("bt") != "r" and path in current().written:
        current().written[path] = current().unknown("The script changes this file after it wrote the table.")
    return OpenFile(path, mode, encoding)


def test_file(test: Callable[[Path], bool], file: Value) -> Value:
    """`exists`, `isfile` or `isdir`."""
    session, path = current(), path_of(file)
    if path is None:
        return unknown_path(file)
    if path in session.written and test is not os.path.isdir:
        return flag_of(has_items([session.written[path]]))
    if path in session.folders:
        return test is not os.path.isfile
    if test is not os.path.isdir and not path.is_dir():
        session.tested_files.setdefault(path, session.location())
    return test(path)


def make_folder(path: Value, *_: Value, **__: Value) -> None:
    """`mkdir` and `makedirs`."""
    if folder := path_of(path):
        current().folders.update([folder, *folder.parents])


def move_file(src: Value, dst: Value) -> Value:
    """`rename`, `replace` and `move`."""
    session, before, after = current(), path_of(src), path_of(dst)
    for path in [*session.written]:
        if before and after and path.is_relative_to(before):
            moved = after / path.relative_to(before)
            session.written[moved], session.write_locations[moved] = (
                session.written.pop(path),
                session.location(),
            )
    return dst


def remove_file(path: Value, *_: Value, **__: Value) -> None:
    """`remove`, `unlink` and `rmtree`."""
    session, removed = current(), path_of(path)
    for file in [*session.written]:
        if removed and file.is_relative_to(removed):
            del session.written[file]


def list_files(function: Callable[..., Value], *args: Value, **options: Value) -> Value:
    """`glob`, `listdir` and `iterdir`, in a fixed order."""
    if not is_constant([args, options]):
        return unknown_path(args[0])
    pattern = os.path.abspath(os.path.join(".", *args, *["*"] * ("glob" not in function.__name__)))
    if any(fnmatch(str(path), pattern) for path in current().written):
        return current().unknown(
            "The script lists files that it has written.", "Keep their tables in a list."
        )
    is_new = args and path_of(args[0]) in current().folders and not os.path.exists(args[0])
    names = [] if is_new else sorted(function(*args, **options))
    return current().files.note_listing(Path(pattern), names, current().location())


def _read_whole(mode: str, path: Path, encoding: str | None = None, **_: Value) -> Value:
    return derive([open_file(path, mode, encoding=encoding)], lambda file: file.read())


_PATH_METHODS: Final[dict[str, Callable[..., Value]]] = {
    "exists": partial(test_file, os.path.exists),
    "is_file": partial(test_file, os.path.isfile),
    "is_dir": partial(test_file, os.path.isdir),
    "mkdir": make_folder,
    "open": open_file,
    "read_text": partial(_read_whole, "r"),
    "read_bytes": partial(_read_whole, "rb"),
    **dict.fromkeys(("write_text", "write_bytes"), lambda path, *_, **__: open_file(path, "w")),
    **dict.fromkeys(("rename", "replace"), move_file),
    **dict.fromkeys(("unlink", "rmdir"), remove_file),
    **{name: partial(list_files, getattr(Path, name)) for name in ("glob", "rglob", "iterdir")},
}

FUNCTIONS: Final[dict[str, Callable[..., Value]]] = {
    **{
        f"os.path.{name}": partial(test_file, getattr(os.path, name))
        for name in ("exists", "isfile", "isdir")
    },
    **dict.fromkeys(("os.mkdir", "os.makedirs"), make_folder),
    **dict.fromkeys(("os.rename", "os.replace", "shutil.move"), move_file),
    **dict.fromkeys(("os.remove", "os.unlink", "shutil.rmtree"), remove_file),
    **dict.fromkeys(("glob.glob", "glob.iglob"), partial(list_files, glob.glob)),
    "os.listdir": partial(list_files, os.listdir),
    "io.open": open_file,
    "argparse.FileType": lambda mode="r", encoding=None: partial(open_file, mode=mode, encoding=encoding),
}
"""Take the place of these members of modules."""


def attribute_of_path(path: PurePath, name: str) -> Value:
    """`path.name`."""
    if name in _PATH_METHODS:
        return partial(_PATH_METHODS[name], path)
    if (
        hasattr(PurePath, name)
        or name in ("resolve", "absolute", "expanduser", "cwd", "home")
        or not hasattr(path, name)
    ):
        return getattr(path, name)
    return Foreign(current().reason(f"`{name}` depends on the machine."), is_display=True)
