"""Every test run has folders of its own: no setup, ledger list or vault of the user is touched."""

from __future__ import annotations

import gc
import os
import shutil
import sys
from collections.abc import Iterator
from contextlib import suppress
from functools import cache
from pathlib import Path
from typing import TYPE_CHECKING

import pytest
from hypothesis import HealthCheck, settings

from zkp_nb import srs
from zkp_nb.circuits import statement
from zkp_nb.proving.project import Project

if TYPE_CHECKING:
    from playwright.sync_api import Browser

pytest_plugins = ["tests.selection"]

DEEP = bool(os.environ.get("ZKP_NB_DEEP"))

_RECURSION_LIMIT = sys.getrecursionlimit()

# No deadline and no check of speed in either profile: a busy machine must not fail a test.
settings.register_profile(
    "quick", derandomize=True, database=None, deadline=None, suppress_health_check=[HealthCheck.too_slow]
)
settings.register_profile(
    "deep", derandomize=False, print_blob=True, deadline=None, suppress_health_check=[HealthCheck.too_slow]
)
settings.load_profile("deep" if DEEP else "quick")


def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    """Scales each property test's `max_examples`: a third of it in the quick profile, five times in the deep one.

    A profile alone cannot do that, because a test's own `@settings` overrides it.
    """
    functions = (getattr(item, "function", None) for item in items)
    for test in {each for each in functions if hasattr(each, "hypothesis")}:
        own = test._hypothesis_internal_use_settings
        declared = own.max_examples
        examples = declared * 5 if DEEP else max(declared // 3, min(declared, 10))
        test._hypothesis_internal_use_settings = settings(own, max_examples=examples)


def pytest_collection_finish() -> None:
    """Restores the recursion limit, keeps the garbage collector off what stays, and makes it run less often."""
    # Test modules import py_ecc, which raises the limit to 100,000. Deeply nested JSON then overflows the C stack.
    sys.setrecursionlimit(_RECURSION_LIMIT)
    gc.collect()
    gc.freeze()
    gc.set_threshold(100_000)


@pytest.fixture(scope="session", autouse=True)
def own_folders(tmp_path_factory: pytest.TempPathFactory) -> Iterator[None]:
    """A cache and a data folder for the run; a cache that the caller names is kept, as setups take time to make."""
    with pytest.MonkeyPatch.context() as patch:
        if "ZKP_NB_CACHE" not in os.environ:
            patch.setenv("ZKP_NB_CACHE", str(tmp_path_factory.mktemp("cache")))
        patch.setenv("ZKP_NB_DATA", str(tmp_path_factory.mktemp("data")))
        # No test, and no process that it starts, may reach the hosts of the public setup.
        patch.setenv("ZKP_NB_PTAU_MIRROR", str(tmp_path_factory.mktemp("empty-mirror")))
        yield


@pytest.fixture(scope="session", autouse=True)
def one_set_up(own_folders: None) -> Iterator[None]:
    """The run's setup is read once, and not by each of thousands of projects. Those of other folders are each time."""
    ours, read = srs.cache_folder(), srs._development
    once = cache(read)
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(srs, "_development", lambda folder: once(folder) if folder == ours else read(folder))
        yield


@pytest.fixture(autouse=True)
def new_servers(own_folders: None) -> None:
    """Servers of one test are strangers to the next: the system gives out their addresses again."""
    Path(os.environ["ZKP_NB_DATA"], "servers.json").unlink(missing_ok=True)
    # A server of the tests proves under the run's development setup, which would count as a team's from then on.
    with suppress(OSError):
        own_setup = srs.srs_id_of((srs.cache_folder() / srs.DEVELOPMENT_FOLDER / "vk").read_bytes())
        Path(os.environ["ZKP_NB_DATA"], "own-setups", own_setup).unlink()


@pytest.fixture(autouse=True)
def no_key_left_behind(own_folders: None) -> Iterator[None]:
    """Removes a key that a test makes in the run's data folder, since it would sign the receipts of later tests."""
    key = Path(os.environ["ZKP_NB_DATA"], "signing.key")
    had_key = key.exists()
    yield
    if not had_key:
        key.unlink(missing_ok=True)


_KEPT = ("fastest_layouts", "compile_programs")
"""What keeps programs for a while."""


@pytest.fixture
def compiled_anew() -> Iterator[None]:
    """No program of another test is taken, nor handed on: for tests that begin with another compiler."""
    for when in ("before", "after"):
        for name in _KEPT:
            getattr(statement, name).cache_clear()
        if when == "before":
            yield


@pytest.fixture
def always_compiled(monkeypatch: pytest.MonkeyPatch) -> None:
    """Programs are made each time that they are asked for: for tests that replace parts of the compiler midway."""
    for name in _KEPT:
        monkeypatch.setattr(statement, name, getattr(statement, name).__wrapped__)


@pytest.fixture
def project(tmp_path: Path) -> Iterator[Project]:
    """A new project in a folder of its own."""
    opened = Project(tmp_path / "project")
    yield opened
    opened.close()


@pytest.fixture(scope="module")
def browser() -> Iterator[Browser]:
    """Chromium without a window; what it opens gets nothing from the network.

    Of one module: as long as it is open, its event loop runs in this thread, and nobody else's can.
    """
    from playwright.sync_api import sync_playwright

    path = next(filter(None, map(shutil.which, ("chromium", "chromium-browser", "google-chrome"))), None)
    if path is None:
        pytest.skip("there is no Chromium on this machine")
    quiet = ("background-networking", "component-update", "sync", "gpu", "quic")
    with sync_playwright() as driver:
        started = driver.chromium.launch(
            executable_path=path,
            args=["--no-sandbox", "--no-first-run", *(f"--disable-{each}" for each in quiet)],
        )
        yield started
        started.close()
