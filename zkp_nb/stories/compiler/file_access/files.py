"""The file system as a script sees it during compilation. Nothing is written."""

from __future__ import annotations

import glob
import os
import re
from collections.abc import Callable, Sequence
from contextlib import suppress
from dataclasses import replace
from fnmatch import fnmatch
from functools import partial
from io import BytesIO, TextIOWrapper
from pathlib import Path, PurePath
from typing import Final

from zkp_nb.formats.methods.table_calls import TABLE_FORMATS
from zkp_nb.frontends.symbolic import Unknown
from zkp_nb.stories.compiler.control_flow.truth import flag_of
from zkp_nb.stories.compiler.conventions.write_options import recorded_options
from zkp_nb.stories.compiler.file_access.layouts import Layout
from zkp_nb.stories.compiler.libraries.unknown_code import derive
from zkp_nb.stories.compiler.objects.records import has_items
from zkp_nb.stories.compiler.objects.values import ABSENT, Foreign, Value, is_constant
from zkp_nb.stories.compiler.session import current
from zkp_nb.util.reasons import Reason

_MAX_SETTINGS_BYTES: Final = 2**20
_SETTINGS: Final = re.compile(r"(?i).*\.(ya?ml|toml)|.*(config|settings|params|parameters).*\.json")
"""Files that count as part of the script. Any other JSON may hold data, of which a method must take no value."""
_OTHER_TEXT: Final = "The script puts more than its tables into this file.", "Write the rest to another file."


class OpenFile(Foreign):
    """A file object. Its text is unknown, but readers and writers of tables take its path."""

    def __init__(self, path: Path, mode: str, encoding: str | None) -> None:
        reason = current().reason(
            Reason(f"The value comes from {path.name}, which is not read as a table.", code="public-option"),
            "Read a table with pandas or polars. If neither can read this file, save its table as CSV beforehand, and "
            "read that. If the file is small and not confidential, name it with --public.",
        )
        super().__init__(reason, is_display="r" not in mode)
        self.path, self.mode, self.encoding = path, mode, encoding
        self.has_other_text = False
        self.is_gzip = False
        with suppress(OSError):
            if "r" in mode and path.stat().st_size <= _MAX_SETTINGS_BYTES:
                data = BytesIO(path.read_bytes())
                self.real = data if "b" in mode else TextIOWrapper(data, encoding)


class TableText(Foreign):
    """The text of some tables, such as that of `json.dumps`. It is unknown, but a file can hold it."""

    is_text = True

    def __init__(self, tables: Sequence[tuple[Layout, Value]]) -> None:
        super().__init__(current().reason("The text of a table cannot be computed."), is_display=True)
        self.tables = tables

    def with_newline(self) -> TableText:
        """The text and a line end."""
        return TableText([(layout.with_options(end="\n"), table) for layout, table in self.tables])


def store(file: Value, layout: Layout, table: Value, mode: Value = "w") -> None:
    """Notes that a table is written to a path or an open file."""
    session, path = current(), path_of(file)
    if path is None:
        path, table = (
            session.script.folder / f"the file of line {session.location().line}",
            unknown_path(file),
        )
    layout = replace(
        layout, file=path, is_optional=layout.format not in TABLE_FORMATS or isinstance(file, Unknown)
    )
    if isinstance(file, OpenFile):
        mode = "a" if layout.path in session.disk.written else file.mode
        encoded, ignored = recorded_options({"encoding": file.encoding})
        layout = layout.with_options(encoding=encoded.encoding) if file.encoding else layout
        layout = replace(layout, ignored=(*layout.ignored, *ignored))
        table = session.unknown(*_OTHER_TEXT) if file.has_other_text else table
    else:
        remove_file(path)
    if (not isinstance(mode, str) or "a" in mode) and not isinstance(table, Unknown):
        table = session.unknown(
            "The table is appended to a file.", "Use `concat`, and write the result once."
        )
    if layout.places and layout.path in session.disk.layouts:  # Another branch may have other keys.
        layout = replace(layout, places={**session.disk.layouts[layout.path].places, **layout.places})
    session.disk.written[layout.path], session.disk.layouts[layout.path] = table, layout
    session.disk.write_locations[layout.path] = session.location()


def write_text(file: OpenFile, text: Value) -> Foreign:
    """`file.write`."""
    session, paths = current(), _tables_at(file.path)
    if isinstance(text, TableText) and not paths:
        for layout, table in text.tables:
            store(file, layout, table)
    elif isinstance(text, str) and text == "\n" and paths:
        session.disk.layouts |= {path: session.disk.layouts[path].with_options(end=text) for path in paths}
    else:
        file.has_other_text = True
        session.disk.written.update(dict.fromkeys(paths, session.unknown(*_OTHER_TEXT)))
    return derive([file], is_text=True)


def print_text(*values: Value, file: Value = None, end: Value = "\n", **_: Value) -> None:
    """`print`."""
    if isinstance(file, OpenFile):
        for text in values if isinstance(end, str) and not end else (*values, end):
            write_text(file, text)


def attribute_of_file(file: OpenFile, name: str) -> Value:
    """What changes an open file or an `ExcelWriter`; None for any other attribute."""
    if name in ("book", "sheets"):
        write_text(file, name)
    return partial(write_text, file) if name in ("write", "writelines") else None


def _tables_at(path: Path | None) -> list[Path]:
    """The keys in `Session.written` of the tables in a file or below a folder."""
    session = current()
    return [
        table
        for table in session.disk.written
        if path and session.disk.layouts[table].file.is_relative_to(path)
    ]


def _write_whole(path: Path, data: Value, encoding: str | None = None, **_: Value) -> Value:
    return write_text(open_file(path, "w", encoding=encoding), data)


def path_of(file: Value) -> Path | None:
    """The absolute path that a value names; None if the data or unknown code decide it."""
    current().require_known_files()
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
    session = current()
    for table in _tables_at(path) if mode.strip("bt") != "r" else ():
        if "w" in mode and session.disk.layouts[table].format not in TABLE_FORMATS:
            del session.disk.written[table]
        else:
            session.disk.written[table] = session.unknown(
                "The script changes this file after it wrote the table."
            )
    opened = OpenFile(path, mode, encoding)
    if mode.strip("bt") != "r":
        session.disk.changed_files.add(path)
    elif (
        session.script.is_public(path)
        and path not in session.disk.changed_files | session.disk.layouts.keys()
    ):
        session.files.opened.add(path)
        content = BytesIO(path.read_bytes())
        content.name = str(path)
        return content if "b" in mode else TextIOWrapper(content, encoding)
    elif (
        _SETTINGS.fullmatch(path.name)
        and opened.real is not ABSENT
        and is_constant(file)
        and path not in session.disk.changed_files | session.disk.layouts.keys()
    ):
        session.notes.assumptions.append(
            f"{session.location()} reads {path.name}. The method takes its present settings."
        )
        return opened.real
    return opened


def _open_gzip(filename: Value, mode: str = "rb", *, encoding: str | None = None, **_: Value) -> Value:
    """`gzip.open`. A reader of tables gets from the file what it would get from the path."""
    path = path_of(filename)
    if path is None:
        return unknown_path(filename)
    if mode.strip("bt") != "r":
        open_file(path, mode)
        return current().unknown(
            "The script compresses this file itself.",
            "Give `to_csv` a path that ends in .gz.",
        )
    opened = OpenFile(path, mode, encoding)
    opened.is_gzip = True
    opened.real = ABSENT
    return opened


def test_file(test: Callable[[Path], bool], file: Value) -> Value:
    """`exists`, `isfile` or `isdir`."""
    session, path = current(), path_of(file)
    if path is None:
        return unknown_path(file)
    if path in session.disk.written and test is not os.path.isdir:
        return flag_of(has_items([session.disk.written[path]]))
    if path in session.disk.folders:
        return test is not os.path.isfile
    if test is not os.path.isdir and not path.is_dir():
        session.disk.tested_files.setdefault(path, session.location())
    return test(path)


def make_folder(path: Value, *_: Value, **__: Value) -> None:
    """`mkdir` and `makedirs`."""
    if folder := path_of(path):
        current().disk.folders.update([folder, *folder.parents])


def move_file(src: Value, dst: Value) -> Value:
    """`rename`, `replace` and `move`."""
    session, before, after = current(), path_of(src), path_of(dst)
    if before and after:
        for path in _tables_at(before):
            moved = replace(
                session.disk.layouts[path], file=after / session.disk.layouts[path].file.relative_to(before)
            )
            session.disk.written[moved.path] = session.disk.written.pop(path)
            session.disk.layouts[moved.path] = moved
            session.disk.write_locations[moved.path] = session.location()
    return dst


def remove_file(path: Value, *_: Value, **__: Value) -> None:
    """`remove`, `unlink` and `rmtree`."""
    for table in _tables_at(path_of(path)):
        del current().disk.written[table]


def list_files(function: Callable[..., Value], *args: Value, **options: Value) -> Value:
    """`glob`, `listdir` and `iterdir`, in a fixed order."""
    if not is_constant([args, options]):
        return unknown_path(args[0])
    pattern = os.path.abspath(os.path.join(".", *args, *["*"] * ("glob" not in function.__name__)))
    if any(fnmatch(str(path), pattern) for path in current().disk.written):
        return current().unknown(
            "The script lists files that it has written.", "Keep their tables in a list."
        )
    is_new = args and path_of(args[0]) in current().disk.folders and not os.path.exists(args[0])
    names = [] if is_new else sorted(function(*args, **options))
    return current().files.note_listing(Path(pattern), names, current().location())


def _read_whole(mode: str, path: Path, encoding: str | None = None, **_: Value) -> Value:
    opened = open_file(path, mode, encoding=encoding)
    return derive([opened], lambda file: file.read()) if isinstance(opened, Unknown) else opened.read()


_PATH_METHODS: Final[dict[str, Callable[..., Value]]] = {
    "exists": partial(test_file, os.path.exists),
    "is_file": partial(test_file, os.path.isfile),
    "is_dir": partial(test_file, os.path.isdir),
    "mkdir": make_folder,
    "open": open_file,
    "read_text": partial(_read_whole, "r"),
    "read_bytes": partial(_read_whole, "rb"),
    **dict.fromkeys(("write_text", "write_bytes"), _write_whole),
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
    "pandas.ExcelWriter": lambda path, *_, mode="w", **__: open_file(path, mode),
    "io.open": open_file,
    **dict.fromkeys(("gzip.open", "gzip.GzipFile"), _open_gzip),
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
