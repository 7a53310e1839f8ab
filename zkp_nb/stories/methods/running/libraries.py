"""Sets up the libraries of a worker: nothing is drawn, shown or proven, and no run affects the next."""

from __future__ import annotations

import logging
import os
import sys
import warnings
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, contextmanager
from functools import wraps
from importlib.machinery import ModuleSpec, PathFinder, SourceFileLoader
from pathlib import Path
from types import ModuleType
from typing import Final
from unittest.mock import patch

import numpy as np
import pandas as pd
import polars as pl

from zkp_nb.stories.methods.running.confinement import Confinement
from zkp_nb.stories.methods.running.overlay import Overlay
from zkp_nb.table.frames import as_frame
from zkp_nb.table.index import index_columns

_SKIPPED: Final = {
    "matplotlib.figure": ("Figure.savefig", "Figure.tight_layout", "Figure.draw"),
    "matplotlib.pyplot": ("show", "pause", "savefig"),
    "plotly.basedatatypes": ("BaseFigure.show", "BaseFigure.write_image", "BaseFigure.write_html"),
    "webbrowser": ("open",),
}

_READERS: Final = r"(read|scan)_(?!database)\w+"
_WRITERS: Final = r"(write|sink)_(?!database|clipboard)\w+"
_NATIVE_READERS: Final = {
    "pandas": [("", "read_(parquet|feather|orc|spss)", 0)],
    "polars": [("", _READERS, 0)],
    "pyarrow.csv": [("", _READERS, 0)],
    "pyarrow.dataset": [("", "dataset", 0)],
    "pyarrow.feather": [("", _READERS, 0)],
    "pyarrow.parquet": [("", _READERS, 0)],
    "pyreadstat": [("", r"read_(?!file_)\w+", 0)],
}
_NATIVE_WRITERS: Final = {
    "duckdb": [("", "connect", 0)],
    "h5py": [("File", "__init__", 1)],
    "pandas": [("DataFrame", "to_(parquet|feather|orc)", 1), ("HDFStore", "__init__", 1)],
    "polars": [("DataFrame", _WRITERS, 1), ("LazyFrame", _WRITERS, 1)],
    "pyarrow.csv": [("", _WRITERS, 1)],
    "pyarrow.dataset": [("", "write_dataset", 1)],
    "pyarrow.feather": [("", _WRITERS, 1)],
    "pyarrow.parquet": [("", _WRITERS, 1), ("ParquetWriter", "__init__", 1)],
    "pyreadstat": [("", r"write_\w+", 1)],
}
"""Functions that open files in native code: their class, their names, and the position of the path.

With an entry, a script can read back what it wrote there. The safety of the user's files rests on `confinement`.
"""


def prepare_libraries(overlay: Overlay, confinement: Confinement) -> None:
    """Patches the libraries now, or when they are imported."""
    patcher = _Patcher(overlay, confinement)
    sys.meta_path.insert(0, patcher)
    for module in filter(None, map(sys.modules.get, patcher.names)):
        patcher.patch(module)
    for type_ in (pd.DataFrame, pd.Series, pl.DataFrame):
        patch.object(getattr(type_, "zkp"), "publish", _write_without_proof).start()  # noqa: B009


@contextmanager
def fresh_state() -> Iterator[None]:
    """Restores the settings that a script may change."""
    with ExitStack() as stack:
        for context in (patch.dict(os.environ), warnings.catch_warnings(action="ignore"), np.errstate()):
            stack.enter_context(context)
        stack.enter_context(patch.object(logging.root, "handlers", []))
        for name in ("stdin", "stdout", "stderr"):
            stream = stack.enter_context(open(os.devnull, "r" if name == "stdin" else "w", encoding="utf-8"))
            stack.enter_context(patch.object(sys, name, stream))
        options = dict(_pandas_options(pd.options))
        yield
        # Not `reset_option("all")`: setting a plotting option imports matplotlib, which may be missing.
        for name, value in _pandas_options(pd.options):
            if value is not options.get(name, value):
                pd.set_option(name, options[name])
        if pyplot := sys.modules.get("matplotlib.pyplot"):
            pyplot.close("all")
            pyplot.matplotlib.rc_file_defaults()


def _pandas_options(group: object, prefix: str = "") -> Iterator[tuple[str, object]]:
    for name in dir(group):
        with warnings.catch_warnings(action="ignore"):  # Some are deprecated.
            value = getattr(group, name)
        if isinstance(value, type(pd.options)):
            yield from _pandas_options(value, f"{prefix}{name}.")
        else:
            yield prefix + name, value


def _write_without_proof(accessor: object, path: str | Path, **_: object) -> None:
    frame, is_csv = as_frame(vars(accessor)["_frame"]), Path(path).suffix.lower() == ".csv"
    Path(path).parent.mkdir(parents=True, exist_ok=True)
    if isinstance(frame, pl.DataFrame):
        (frame.write_csv if is_csv else frame.write_parquet)(path)
    else:
        (frame.to_csv if is_csv else frame.to_parquet)(path, index=bool(index_columns(frame)))


class _Patcher:
    """An import hook."""

    names = tuple(_SKIPPED | _NATIVE_READERS | _NATIVE_WRITERS)

    def __init__(self, overlay: Overlay, confinement: Confinement) -> None:
        self._confinement = confinement
        self._overlay = overlay

    def find_spec(
        self, name: str, path: Sequence[str] | None, target: ModuleType | None = None
    ) -> ModuleSpec | None:
        spec, patch_module = PathFinder.find_spec(name, path) if name in self.names else None, self.patch
        if not (spec and spec.origin):
            return None

        class Loader(SourceFileLoader):
            def exec_module(self, module: ModuleType) -> None:
                super().exec_module(module)
                patch_module(module)

        spec.loader = Loader(name, spec.origin)
        return spec

    def patch(self, module: ModuleType) -> None:
        if module.__name__ == "duckdb" and not self._confinement.files:
            self._confine_duckdb(module)
        overlay = self._overlay
        for functions, locate in (
            (_NATIVE_READERS, overlay.readable_tree),
            (_NATIVE_WRITERS, overlay.writable_tree),
        ):
            for owner, names, position in functions.get(module.__name__, ()):
                overlay.redirect(getattr(module, owner) if owner else module, names, position, locate)
        for target in _SKIPPED.get(module.__name__, ()):
            owner, _, name = target.rpartition(".")
            _skip(getattr(module, owner) if owner else module, name)

    def _confine_duckdb(self, duckdb: ModuleType) -> None:
        """A path inside a query cannot be redirected, so without `confinement` DuckDB gets no access to files."""
        connect = duckdb.connect

        def confined(database: str = ":memory:", *args: object, **kwargs: object) -> object:
            return connect(database, *args, **kwargs).execute("SET disabled_filesystems = 'LocalFileSystem'")

        duckdb.set_default_connection(confined())
        vars(duckdb)["connect"] = confined


def _skip(owner: object, name: str) -> None:
    # pyplot looks at the names of the methods that it wraps.
    setattr(owner, name, wraps(getattr(owner, name))(lambda *_, **__: None))
