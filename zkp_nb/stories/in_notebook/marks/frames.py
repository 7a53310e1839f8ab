"""The kernel's values that marks and publishing use: the frames of `%zkp_commit`, and what no run can repeat."""

from __future__ import annotations

import atexit
import hashlib
import pickle
from collections.abc import Sequence
from contextlib import ExitStack, suppress
from functools import cache
from pathlib import Path
from typing import Any

from zkp_nb.errors import TableError
from zkp_nb.notebook.shell import variables
from zkp_nb.util.files import write_private
from zkp_nb.util.modules import imported
from zkp_nb.util.scratch import private_folder

_unwritten: dict[str, Any] = {}
_files: dict[str, Path] = {}


def remember_frame(variable: str, frame: Any) -> None:
    """Keeps a frame as it is now. Another kind of table, or an expression, cannot be a source."""
    if not variable.isidentifier():
        return
    if (pandas := imported("pandas")) and isinstance(frame, pandas.DataFrame):
        # pandas copies on write.
        _unwritten[variable] = frame.copy(deep=False)
    elif (polars := imported("polars")) and isinstance(frame, polars.DataFrame):
        _unwritten[variable] = frame.clone()


def frame_files() -> dict[str, Path]:
    """A Parquet file for each variable. Raises `TableError` if one cannot be written."""
    for variable, frame in [*_unwritten.items()]:
        path = session_folder() / f"{variable}.parquet"
        write = frame.write_parquet if hasattr(type(frame), "write_parquet") else frame.to_parquet
        try:
            write(path)
        except OSError as error:
            raise TableError(f"A copy of `{variable}` cannot be written.", why=f"{error.strerror}.") from None
        except ValueError, TypeError, NotImplementedError:
            raise TableError(
                f"The committed frame `{variable}` cannot be a source, because Parquet cannot hold it.",
                todo="Give each column one type and a name of its own, and commit it again.",
            ) from None
        _files[variable] = path
        del _unwritten[variable]
    return {**_files}


def save_variables(names: Sequence[str]) -> dict[str, Path]:
    """A file for each of these variables that holds rows now."""
    from zkp_nb.stories.compiler.conventions.saved_rows import holds_rows  # It imports pandas.

    folder = session_folder() / "variables"
    folder.mkdir(exist_ok=True)
    files = {}
    for name in filter(str.isidentifier, names):
        value = variables().get(name)
        # A cell may be changing the value, and the objects in it can raise any error.
        with suppress(Exception):
            if holds_rows(value):
                # The digest tells apart names that differ only in case.
                path = folder / f"{hashlib.sha256(name.encode()).hexdigest()}.pickle"
                write_private(path, pickle.dumps(value))
                files[name] = path
    return files


@cache
def session_folder() -> Path:
    """A private folder that lasts as long as this process."""
    stack = ExitStack()
    atexit.register(stack.close)
    return stack.enter_context(private_folder())
