"""Registers `df.zkp` with pandas and polars, and cards with marimo, without importing any of them.

The `notebook` package is imported only once one of them is, so a program that only verifies never loads it.
"""

from __future__ import annotations

import sys
from collections.abc import Sequence
from typing import TYPE_CHECKING, Any, Final

from zkp_nb.util.modules import imported

if TYPE_CHECKING:
    from importlib.machinery import ModuleSpec
    from types import ModuleType

NAMESPACE: Final = "zkp"


class _Watch:
    """An import hook that registers the accessor after pandas or polars is imported."""

    def find_spec(
        self, name: str, path: Sequence[str] | None, target: ModuleType | None = None
    ) -> ModuleSpec | None:
        if name not in _ADD_ACCESSOR:
            return None
        others = (finder for finder in sys.meta_path if finder is not self)
        spec = next(filter(None, (finder.find_spec(name, path, target) for finder in others)), None)
        loader: Any = None if spec is None else spec.loader
        if loader is None:
            return spec

        def exec_module(module: ModuleType) -> None:
            # Restored first, because the same loader may load the library's other modules.
            vars(loader).pop("exec_module", None)
            loader.exec_module(module)
            _register_with(module)

        loader.exec_module = exec_module
        return spec


_WATCH: Final = _Watch()


def register_accessors() -> None:
    """Adds `df.zkp` to pandas and polars, now or when they are imported. Safe to call again."""
    if _WATCH not in sys.meta_path:
        sys.meta_path.insert(0, _WATCH)
    for library in _ADD_ACCESSOR:
        if (module := imported(library)) is not None:
            _register_with(module)
    if imported("marimo") is not None:
        from zkp_nb.notebook.views.formatters import show_in_marimo

        show_in_marimo()


def _register_with(library: ModuleType) -> None:
    # A user's own file may have the library's name.
    if hasattr(library, "api") and not hasattr(library.DataFrame, NAMESPACE):
        from zkp_nb.notebook.accessors import ZkpAccessor

        _ADD_ACCESSOR[library.__name__](library, ZkpAccessor)


def _add_to_pandas(pandas: ModuleType, accessor: type) -> None:
    pandas.api.extensions.register_dataframe_accessor(NAMESPACE)(accessor)
    pandas.api.extensions.register_series_accessor(NAMESPACE)(accessor)


def _add_to_polars(polars: ModuleType, accessor: type) -> None:
    polars.api.register_dataframe_namespace(NAMESPACE)(accessor)
    polars.api.register_series_namespace(NAMESPACE)(accessor)
    # So that committing a LazyFrame gives advice, not an AttributeError.
    polars.api.register_lazyframe_namespace(NAMESPACE)(accessor)


_ADD_ACCESSOR: Final = {"pandas": _add_to_pandas, "polars": _add_to_polars}
