"""Every module path of a release still imports. `modules.txt` lists those of e31a740 and 68f67a4."""

from __future__ import annotations

import subprocess
import sys
from importlib import import_module
from importlib.util import find_spec
from pathlib import Path

RELEASED = Path(__file__).with_name("modules.txt").read_text("utf-8").split()

# Internals of the first front end and of the multi-step search.
DELETED = {
    f"zkp_nb.{package}.{name}"
    for package, names in {
        "notebook.code": """
            aggregates changehints choicehints constants expressions fitted flaghints framewide grouphints hint hints
            huggingface inlining joinhints keyhints looping orderhints parsehints partitions replacing respelling
            rowhints sidebyside spelling suggested texttests timehints totalhints valuehints
        """,
        "notebook.sql": "queries ranges relations selecting values",
        "statements.inference": "columnsteps making makingtotals nearest paths precision readtexts remaking",
        "disclosure": "witnesses",
    }.items()
    for name in names.split()
}


def test_every_released_module_imports():
    missing = {name for name in RELEASED if find_spec(name) is None}
    assert missing == DELETED
    for name in RELEASED:
        if name not in DELETED and not name.endswith("__main__"):
            import_module(name)


def test_a_moved_package_runs_under_its_old_name():
    command = [sys.executable, "-m", "zkp_nb.deploy.containers", "unknown"]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    assert "The image cannot run 'unknown'" in done.stderr


def test_deferring_libraries_installs_no_import_hook():
    before = [*sys.meta_path]
    import_module("zkp_nb._deferred").defer_data_libraries()
    import_module("zkp_nb.util.lazy_imports").defer_missing_libraries()
    assert sys.meta_path == before


def test_a_split_module_keeps_its_names():
    from zkp_nb.statements.claims.basic import derive, mean
    from zkp_nb.statements.claims.rewrites import lag, rounded
    from zkp_nb.statements.statement import parse, quoted

    found = (derive, mean, lag, rounded, parse, quoted)
    assert [name.__name__ for name in found] == ["derive", "mean", "lag", "rounded", "parse", "quoted"]


def test_an_old_path_does_not_shadow_a_function():
    import_module("zkp_nb.verifiers.reference.verify")
    assert callable(import_module("zkp_nb.verification.verifiers.reference").verify)
