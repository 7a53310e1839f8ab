"""Captures the frames that pandas and polars read from files and write to files."""

from __future__ import annotations

import inspect
import os
import re
import threading
from collections import Counter
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import dataclass, field
from functools import cache, wraps
from pathlib import Path
from typing import Final, TypeAlias
from unittest.mock import patch

import pandas as pd

from zkp_nb.formats.methods.files import OutputFile
from zkp_nb.formats.methods.table_calls import OUTPUT_WRITERS, TABLE_WRITERS
from zkp_nb.stories.methods.running.reads import ReadCall as ReadCall
from zkp_nb.stories.methods.running.reads import describe_call, reader_targets, replay, tables_read
from zkp_nb.stories.methods.running.reports import Reports
from zkp_nb.stories.methods.running.written import frame_as_written
from zkp_nb.table.recorded.libraries import Frame
from zkp_nb.util.lazy_polars import pl

_WRITERS: Final = re.compile("|".join(TABLE_WRITERS))
_REPORT_WRITERS: Final = re.compile("|".join(OUTPUT_WRITERS - TABLE_WRITERS))
_SLOW_READERS: Final = ("read_excel", "read_ods", "parse", "read_stata", "read_spss", "read_sas")

Function: TypeAlias = Callable[..., object]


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


class Capture:
    """Wraps the readers and writers of both libraries while it is `installed`.

    Args:
        replacements: the frames that some calls return in place of what their files hold.
        locate: the path under which a file is noted.
        files: those of the method. Only these are captured as `Reports`.
    """

    def __init__(
        self,
        replacements: Mapping[ReadCall, Frame] | None = None,
        locate: Callable[[str], str] = os.path.abspath,
        files: Sequence[OutputFile] = (),
    ) -> None:
        self.frames = Captured()
        self._replacements, self._locate = replacements or {}, locate
        self._thread = threading.local()
        self._reports = Reports(files, self._path)

    @contextmanager
    def installed(self) -> Iterator[None]:
        """Captures what runs inside it."""
        targets = [
            *((owner, names, self._read) for owner, names in reader_targets()),
            *(
                (type_, _WRITERS, self._write)
                for type_ in (pd.DataFrame, pd.Series, pl.DataFrame, pl.LazyFrame)
            ),
            *(
                (type_, _REPORT_WRITERS, self._reports.write)
                for type_ in (pd.DataFrame, pd.Series, pl.DataFrame)
                if self._reports.files
            ),
            (os, re.compile("rename|replace"), self._rename),
        ]
        with ExitStack() as patches:
            for owner, names, handle in targets:
                for name in _matching_names(owner, names):
                    patches.enter_context(patch.object(owner, name, self._wrap(getattr(owner, name), handle)))
            with self._reports.installed():
                yield
        self.frames.written.update(self._reports.tables())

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
        key = describe_call(reader, arguments, self._path)
        if key is None or key.path in self.frames.write_counts or key.path in self.frames.written:
            return call()
        if self._replacements:
            # Parsing a workbook can take longer than all the rest of a script.
            if key in self._replacements and reader in _SLOW_READERS:
                return replay(key, None, self._replacements)
            return replay(key, call(), self._replacements)
        result = call()
        # The script may never collect a scan that fails.
        with suppress(pl.exceptions.PolarsError, OSError):
            self.frames.read.update(tables_read(key, result))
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
        if before and after:
            self._reports.rename(before, after)
        for path in [*self.frames.written]:
            if before and after and path.is_relative_to(before):
                self.frames.written[after / path.relative_to(before)] = self.frames.written.pop(path)
        return result


@cache
def _matching_names(owner: object, names: re.Pattern[str]) -> list[str]:
    return [*filter(names.fullmatch, dir(owner))]


def _arguments_by_name(
    function: Function, args: tuple[object, ...], kwargs: Mapping[str, object]
) -> dict[str, object]:
    """In the order of the signature. Unlike `Signature.bind`, it accepts the deprecated forms that decorators do."""
    names = inspect.signature(function).parameters
    given = {**dict(zip(names, args, strict=False)), **kwargs}
    return {name: given[name] for name in (*names, *given) if name in given}
