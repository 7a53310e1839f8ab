"""Captures the frames that pandas and polars read from files and write to files."""

from __future__ import annotations

import inspect
import os
import re
import threading
from collections import Counter
from collections.abc import Callable, Iterator, Mapping
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import dataclass, field
from functools import wraps
from pathlib import Path
from typing import Final, NamedTuple, TypeAlias
from unittest.mock import patch

import pandas as pd
import polars as pl

from zkp_nb.methods.running.written import Frame, frame_as_written
from zkp_nb.methods.script import source_name

_WRITERS: Final = re.compile(r"(to|write|sink)_(csv|parquet|feather|ipc)")
_READERS: Final = re.compile(r"(read|scan)_(?!sql|database|clipboard)\w+")

Function: TypeAlias = Callable[..., object]


class ReadCall(NamedTuple):
    """A way to read a file. `options` has the name and the text of each other argument."""

    path: Path
    reader: str
    options: tuple[tuple[str, str], ...] = ()


@dataclass
class Captured:
    """Copies of the frames of a run.

    Attributes:
        read: without the files that the run had written itself.
        write_counts: how often each file was written.
    """

    read: dict[ReadCall, Frame] = field(default_factory=dict)
    written: dict[Path, Frame] = field(default_factory=dict)
    write_counts: Counter[Path] = field(default_factory=Counter)

    def calls_by_name(self) -> dict[str, ReadCall]:
        """Each way in which a file was read, under the name that it has as a source."""
        calls: dict[str, ReadCall] = {}
        for call in self.read:
            calls[source_name(call.path, calls)] = call
        return calls


class Capture:
    """Wraps the readers and writers of both libraries while it is `installed`.

    Args:
        replacements: the frames that some calls return in place of what their files hold.
        locate: the path under which a file is noted.
    """

    def __init__(
        self,
        replacements: Mapping[ReadCall, Frame] | None = None,
        locate: Callable[[str], str] = os.path.abspath,
    ) -> None:
        self.frames = Captured()
        self._replacements, self._locate = replacements or {}, locate
        self._thread = threading.local()

    @contextmanager
    def installed(self) -> Iterator[None]:
        """Captures what runs inside it."""
        targets = [
            *((library, _READERS, self._read) for library in (pd, pl)),
            *(
                (type_, _WRITERS, self._write)
                for type_ in (pd.DataFrame, pd.Series, pl.DataFrame, pl.LazyFrame)
            ),
            (os, re.compile("rename|replace"), self._rename),
        ]
        with ExitStack() as patches:
            for owner, names, handle in targets:
                for name in filter(names.fullmatch, dir(owner)):
                    patches.enter_context(patch.object(owner, name, self._wrap(getattr(owner, name), handle)))
            yield

    def _wrap(
        self, function: Function, handle: Callable[[str, dict[str, object], Function], object]
    ) -> Function:
        @wraps(function)
        def wrapper(*args: object, **kwargs: object) -> object:
            # One reader or writer often calls another.
            if getattr(self._thread, "is_inside", False):
                return function(*args, **kwargs)
            self._thread.is_inside = True
            try:
                arguments = _arguments_by_name(function, args, kwargs)
                return handle(function.__name__, arguments, lambda: function(*args, **kwargs))
            finally:
                self._thread.is_inside = False

        return wrapper

    def _path(self, file: object) -> Path | None:
        name = file if isinstance(file, str | os.PathLike) else getattr(file, "name", None)
        if not isinstance(name, str | os.PathLike) or name in ("<stdout>", "<stderr>"):
            return None
        return Path(self._locate(os.path.expanduser(name)))

    def _read(self, reader: str, arguments: dict[str, object], call: Function) -> object:
        options = (
            (name, re.sub(" at 0x[0-9A-Fa-f]+", "", repr(value))) for name, value in [*arguments.items()][1:]
        )
        path = self._path(next(iter(arguments.values()), None))
        if path is None:
            return call()
        key, is_own = ReadCall(path, reader, tuple(options)), path in self.frames.written
        if key in self._replacements and not is_own:
            copy = _copy(self._replacements[key])
            return copy.lazy() if isinstance(copy, pl.DataFrame) and reader.startswith("scan") else copy
        result = call()
        if not is_own and isinstance(result, pd.DataFrame | pl.DataFrame | pl.LazyFrame):
            # A scan may fail only in a column that the script never collects.
            with suppress(pl.exceptions.PolarsError, OSError):
                self.frames.read[key] = _copy(result)
        return result

    def _write(self, writer: str, arguments: dict[str, object], call: Function) -> object:
        result = call()
        file = next((arguments[name] for name in ("path_or_buf", "path", "file") if name in arguments), None)
        if path := self._path(file):
            self.frames.written[path] = frame_as_written(writer, path, arguments)
            self.frames.write_counts[path] += 1
        return result

    def _rename(self, _: str, arguments: dict[str, object], call: Function) -> object:
        result = call()
        before, after = self._path(arguments["src"]), self._path(arguments["dst"])
        for path in [*self.frames.written]:
            if before and after and path.is_relative_to(before):
                self.frames.written[after / path.relative_to(before)] = self.frames.written.pop(path)
        return result


def _arguments_by_name(
    function: Function, args: tuple[object, ...], kwargs: Mapping[str, object]
) -> dict[str, object]:
    """In the order of the signature. Unlike `Signature.bind`, it accepts the deprecated forms that decorators do."""
    names = inspect.signature(function).parameters
    given = {**dict(zip(names, args, strict=False)), **kwargs}
    return {name: given[name] for name in (*names, *given) if name in given}


def _copy(frame: Frame | pl.LazyFrame) -> Frame:
    if isinstance(frame, pl.LazyFrame):
        return frame.collect()
    return frame.copy(deep=True) if isinstance(frame, pd.DataFrame) else frame.clone()
