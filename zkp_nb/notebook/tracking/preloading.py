"""Imports, in the kernel's thread, the modules that background threads need and that are imported lazily.

tests/notebook/test_isolation.py names any module that is missing.
"""

from __future__ import annotations

from contextlib import suppress
from functools import cache
from importlib import import_module
from pathlib import Path
from typing import Final

from zkp_nb.util.collector import collecting_rarely
from zkp_nb.util.connection import current_connection
from zkp_nb.util.modules import imported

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

_FOR_A_SERVER: Final = ("zkp_nb.ledger.remote", "zkp_nb.proving.remote", "httpcore")

_ONLY_WITH: Final = {
    "frontends.datasets": {"datasets"},
    "frontends.polars": {"polars"},
    "frontends.sklearn": {"sklearn", "xgboost", "lightgbm"},
    "frontends.trees": {"sklearn", "xgboost", "lightgbm"},
    "frontends.sql": {"duckdb", "sqlglot"},
    "frontends.linearmodels": {"linearmodels"},
    "frontends.regression": {"linearmodels", "statsmodels"},
    "frontends.statsmodels": {"statsmodels"},
    "table.readers": set(),
    "table.recorded": set(),
    "table.sources": set(),
}
"""Packages that import large libraries, and are needed only in a session that uses one of these."""

_LIBRARIES: Final = frozenset().union(*_ONLY_WITH.values())


def preload(*, receives: bool = False) -> None:
    """Imports what the session's libraries, its connection and a delivery call for. Mostly nothing is left to do."""
    _load(frozenset(filter(imported, _LIBRARIES)), uses_server=bool(current_connection().server))
    if receives:
        import_module("zkp_nb.signing.receiving")


@cache
def _load(libraries: frozenset[str], *, uses_server: bool) -> None:
    unused = tuple(f"zkp_nb.{name}" for name, users in _ONLY_WITH.items() if libraries.isdisjoint(users))
    with collecting_rarely():
        for name in (*_modules(), *(_FOR_A_SERVER if uses_server else ())):
            # The step that needs a module reports its failure.
            with suppress(Exception):
                if not name.startswith(unused):
                    import_module(name)


@cache
def _modules() -> list[str]:
    root = Path(__file__).parents[2]
    files = (file for name in _PACKAGES for file in sorted(root.joinpath(*name.split(".")).rglob("*.py")))
    names = (".".join(file.relative_to(root.parent).with_suffix("").parts) for file in files)
    return [*(name.removesuffix(".__init__") for name in names), *_MODULES]
