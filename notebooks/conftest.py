"""Notebooks as tests, by nbval: a project of their own, no bars, and only what is not salted is compared."""

from __future__ import annotations

import os
import shutil
import tempfile
from typing import Any

import pytest

collect_ignore = ["08-a-failover.ipynb", "zkp-tutorial"]
"""The first starts a whole cluster, so the slow job `cluster` runs it, by name. The second holds a tutorial's files."""

_made: dict[str, str] = {}
"""The temporary folders, by the variable that names each."""


def pytest_configure() -> None:
    """Each run begins with an empty project and no known logs, unless the caller named them."""
    os.environ.setdefault("ZKP_NB_QUIET", "1")
    for name in ("ZKP_NB_PROJECT", "ZKP_NB_DATA"):
        if name not in os.environ:
            os.environ[name] = _made[name] = tempfile.mkdtemp(prefix="zkp-notebooks-")


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup(item: pytest.Item) -> None:
    """Gives each notebook its own project before its kernel starts, so that their order does not matter."""
    if projects := _made.get("ZKP_NB_PROJECT"):
        os.environ["ZKP_NB_PROJECT"] = os.path.join(projects, item.path.stem)


def pytest_unconfigure() -> None:
    """Removes them again."""
    for folder in _made.values():
        shutil.rmtree(folder, ignore_errors=True)


def pytest_collectstart(collector: Any) -> None:
    """Cards and receipts carry commitments and times; their text does not, and is compared."""
    if hasattr(collector, "skip_compare"):
        collector.skip_compare += (
            "text/html",
            "image/svg+xml",
            "application/vnd.zkp.receipt+json",
            "application/vnd.zkp.graph+json",
            "application/vnd.zkp.notes+json",  # It has the address of the server.
        )
        collector.sanitize_patterns[r", in cell \d+,"] = ""  # nbval's kernel does not number its cells.
        if os.environ.get("ZKP_NB_PROVER") == "remote":
            collector.skip_compare += ("stdout",)  # says once that the server will see the rows
