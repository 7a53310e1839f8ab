"""The modules that the tracking thread needs and that are imported lazily.

tests/notebook/test_isolation.py names any module that is missing.
"""

from __future__ import annotations

import sys
from contextlib import suppress
from functools import cache
from importlib import import_module
from pathlib import Path
from typing import Final

_PACKAGES: Final = (
    "formats.plan",
    "formats.cells",
    "table",
    # Lower layers come first, since a cell waits for all that one import pulls in.
    "circuits.plans",
    "circuits",
    "frontends.relations",
    "frontends.signatures",
    "frontends.pandas",
    "frontends",
    "proving.statements",
    "proving.planner",
    "proving.claims",
    "proving.inference",
    "proving.project",
    "verification.results",
    "verification.disclosure",
    "legacy",  # for the entries of a project that an earlier release wrote
)
_MODULES: Final = (
    "zkp_nb.verification.verifiers.native",
    "zkp_nb.notebook.tracking.looks",
    "encodings.utf_8_sig",
)

_ONLY_WITH: Final = {
    "frontends.datasets": {"datasets"},
    "frontends.polars": {"polars"},
    "frontends.sklearn": {"sklearn", "xgboost", "lightgbm"},
    "frontends.trees": {"sklearn", "xgboost", "lightgbm"},
    "frontends.sql": {"duckdb", "polars", "sqlglot"},
    "frontends.linearmodels": {"linearmodels"},
    "frontends.regression": {"linearmodels", "statsmodels"},
    "frontends.statsmodels": {"statsmodels"},
    "table.readers": set(),
    "table.recorded": set(),
    "table.sources": set(),
}
"""Packages that import large libraries, and are needed only in a session that uses one of these."""

_tried: Final = set[str]()


def next_module() -> str | None:
    """A module that is still to be loaded, if there is one."""
    unused = (name for name, libraries in _ONLY_WITH.items() if not any(map(sys.modules.get, libraries)))
    prefixes = tuple(f"zkp_nb.{name}" for name in unused)
    missing = (name for name in _modules() if name not in _tried and name not in sys.modules)
    return next((name for name in missing if not name.startswith(prefixes)), None)


def load(name: str) -> None:
    """Imports a module if it can. The step that needs it reports a failure."""
    with suppress(Exception):
        import_module(name)
    _tried.add(name)


@cache
def _modules() -> list[str]:
    root = Path(__file__).parents[2]
    files = (file for name in _PACKAGES for file in sorted(root.joinpath(*name.split(".")).rglob("*.py")))
    names = (".".join(file.relative_to(root.parent).with_suffix("").parts) for file in files)
    return [*(name.removesuffix(".__init__") for name in names), *_MODULES]
