"""The options of `DataFile` from the flags of a command line."""

from __future__ import annotations

import shlex
from collections.abc import Iterable
from dataclasses import fields
from pathlib import Path
from typing import Any, Final

from zkp_nb.errors import TableError
from zkp_nb.table.readers.options import DataFile
from zkp_nb.util.flags import flag_of

_COUNTS: Final = ("skip_rows", "header_rows", "skip_footer")


def options_of(values: Iterable[tuple[str, str]]) -> dict[str, Any]:
    """Returns the keywords of `DataFile` for pairs of an option's name and its text. A later value wins.

    Raises:
        TableError: a value lacks its equals sign.
    """
    options: dict[str, Any] = {"types": {}, "null_values": [], "storage_options": {}}
    for name, value in values:
        if name in ("types", "storage_options"):
            key, equals, setting = value.rpartition("=") if name == "types" else value.partition("=")
            if not equals:
                form = "COLUMN=TYPE, such as zip=text" if name == "types" else "KEY=VALUE"
                raise TableError(f"Invalid value for {flag_of(name)}: Write {form}.")
            options[name][key] = setting
        elif name == "null_values":
            options[name].append(value)
        else:
            options[name] = int(value) if name in _COUNTS and value.isdecimal() else value
    return options


def file_with_flags(path: Path, flags: str) -> DataFile:
    """Returns a file with the options in a text such as `--sheet June`, as the readers' messages advise them.

    Raises:
        TableError: the text holds something else.
    """
    names = {flag_of(option.name): option.name for option in fields(DataFile)[1:] if option.repr}
    try:
        words = shlex.split(flags)
        values = [(names[flag], value) for flag, value in zip(words[::2], words[1::2], strict=True)]
    except ValueError, KeyError:
        raise TableError(
            "The reading options cannot be understood.",
            todo='Write each as a flag and its value, such as --sheet "June 2026" --decimal comma.',
        ) from None
    return DataFile(path, flag_prefix="", **options_of(values))
