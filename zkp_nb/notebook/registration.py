"""Registers `df.zkp` with pandas and polars, and cards with marimo, without importing any of them."""

from __future__ import annotations

import sys
import warnings
from collections.abc import Sequence
from typing import TYPE_CHECKING, Any, Final

if TYPE_CHECKING:
    from importlib.machinery import ModuleSpec
    from types import ModuleType

NAMESPACE: Final = "zkp"

_accessor: type
"""Set by `register`, which `import zkp_nb` calls."""


class _Watch:
    """An import hook that registers the accessor after pandas or polars is imported."""

    def find_spec(
        self, name: str, path: Sequence[str] | None, target: ModuleType | None = None
    ) -> ModuleSpec | None:
        if name not in ("pandas", "polars"):
            return None
        others = (finder for finder in sys.meta_path if finder is not self)
        spec = next(filter(None, (finder.find_spec(name, path, target) for finder in others)), None)
        loader: Any = None if spec is None else spec.loader
        if loader is None:
            return spec

        def exec_module(module: ModuleType) -> None:
            # The loader is itself again before it runs: it may load the library's other modules, too.
            vars(loader).pop("exec_module", None)
            loader.exec_module(module)
            refresh()

        loader.exec_module = exec_module
        return spec


_WATCH: Final = _Watch()


def register(accessor: type) -> None:
    """Makes a class the `zkp` namespace of pandas and polars, now or when they are imported."""
    global _accessor
    _accessor = accessor
    refresh()


def refresh() -> None:
    """Registers with the libraries that were loaded since the last call; otherwise does nothing."""
    if _WATCH not in sys.meta_path:
        sys.meta_path.insert(0, _WATCH)
    pandas: Any = sys.modules.get("pandas")
    # A module still being imported has no `api` yet; the next call finds it.
    if pandas is not None and hasattr(pandas, "api") and not _has(pandas.DataFrame):
        pandas.api.extensions.register_dataframe_accessor(NAMESPACE)(_accessor)
        pandas.api.extensions.register_series_accessor(NAMESPACE)(_accessor)
    polars: Any = sys.modules.get("polars")
    if polars is not None and hasattr(polars, "api") and not _has(polars.DataFrame):
        with warnings.catch_warnings():
            warnings.simplefilter("error", UserWarning)
            polars.api.register_dataframe_namespace(NAMESPACE)(_accessor)
            polars.api.register_series_namespace(NAMESPACE)(_accessor)
            # It cannot be committed, and says why and what to do.
            polars.api.register_lazyframe_namespace(NAMESPACE)(_accessor)
    if "marimo" in sys.modules:
        from zkp_nb.notebook.views.formatters import show_in_marimo

        show_in_marimo()


def _has(frame_type: type) -> bool:
    return hasattr(frame_type, NAMESPACE)
