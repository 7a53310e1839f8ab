"""Registers `df.zkp` with pandas and polars, and cards with marimo, without importing any of them.

The `notebook` package is imported only once one of them is, so a program that only verifies never loads it.
"""

from __future__ import annotations

import sys
from typing import TYPE_CHECKING, Final

from zkp_nb.util.modules import AfterImport, imported

if TYPE_CHECKING:
    from types import ModuleType

NAMESPACE: Final = "zkp"


def register_accessors() -> None:
    """Adds `df.zkp` to pandas and polars, now or when they are imported. Safe to call again."""
    if _WATCH not in sys.meta_path:
        sys.meta_path.insert(0, _WATCH)
    for library in _ADD_ACCESSOR:
        if (module := imported(library)) is not None:
            _register_with(module)
    if imported("marimo") is not None:
        from zkp_nb.views.formatters import show_in_marimo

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
_WATCH: Final = AfterImport(_ADD_ACCESSOR, _register_with)
