"""The frames that `%zkp_commit` was given. Marks and publishing take each for a source."""

from __future__ import annotations

import atexit
from contextlib import ExitStack
from functools import cache
from pathlib import Path
from typing import Any

from zkp_nb.errors import TableError
from zkp_nb.util.modules import imported
from zkp_nb.util.scratch import private_folder

_unwritten: dict[str, Any] = {}
_files: dict[str, Path] = {}


def remember_frame(variable: str, frame: Any) -> None:
    """Keeps a frame as it is now. Another kind of table, or an expression, cannot be a source."""
    if not variable.isidentifier():
        return
    if (pandas := imported("pandas")) and isinstance(frame, pandas.DataFrame):
        # From version 3 on, pandas copies on write.
        _unwritten[variable] = frame.copy(deep=pandas.__version__.startswith("2."))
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
        except (ValueError, TypeError, NotImplementedError):
            raise TableError(
                f"The committed frame `{variable}` cannot be a source, because Parquet cannot hold it.",
                todo="Give each column one type and a name of its own, and commit it again.",
            ) from None
        _files[variable] = path
        del _unwritten[variable]
    return {**_files}


@cache
def session_folder() -> Path:
    """A private folder that lasts as long as this process."""
    stack = ExitStack()
    atexit.register(stack.close)
    return stack.enter_context(private_folder())
