"""Every test belongs to a suite that CI runs, and neither a failure nor a skip goes unnoticed."""

from __future__ import annotations

import fnmatch
import os
import re
import subprocess
import sys
from pathlib import Path

import pytest

from tests.selection import read_guards

ROOT = Path(__file__).parents[1]

PROJECT = {
    "pytest.ini": "[pytest]\ntestpaths = tests",
    ".ci/jobs/long": "pytest --suite=long",
    ".ci/jobs/by-path": "pytest tests/elsewhere",
    "tests/test_plain.py": "def test_unmarked(): pass",
    "tests/heavy/conftest.py": "pytestmark = mark.slow('long')",
    "tests/heavy/test_heavy.py": """
def test_slow(): pass

@mark.standard
def test_kept(): pass

@mark.slow("long", one_in=3)
@pytest.mark.quick(cases=["0"])
@mark.parametrize("number", [*range(7), pytest.param(7, marks=mark.slow("long"))])
def test_cases(number): pass
""",
}


def run_pytest(folder, files, *arguments):
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        imports = "import pytest\nfrom pytest import mark\n" if name.endswith(".py") else ""
        (folder / name).write_text(imports + text)
    environment = os.environ | {
        "PYTHONPATH": str(ROOT),
        "PYTEST_ADDOPTS": "-p tests.selection -p tests.skips",
        "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1",
    }
    command = [sys.executable, "-m", "pytest", "-v", *arguments]
    return subprocess.run(command, cwd=folder, env=environment, capture_output=True, text=True)


def passed_tests(folder, files, *arguments):
    run = run_pytest(folder, files, *arguments)
    assert run.returncode == 0, run.stdout + run.stderr
    return re.findall(r"::test_(\S+) PASSED", run.stdout)


def test_every_test_is_in_exactly_one_suite(tmp_path):
    quick = passed_tests(tmp_path, PROJECT)
    standard = passed_tests(tmp_path, PROJECT, "--suite=standard")
    slow = passed_tests(tmp_path, PROJECT, "--suite=long")
    assert quick == ["cases[0]"]
    assert [name.partition("[")[0] for name in standard] == ["kept", "cases", "cases", "unmarked"]
    assert {"slow", "cases[7]"} < set(slow)
    assert sorted(quick + standard + slow) == sorted(passed_tests(tmp_path, PROJECT, "tests"))


@pytest.mark.parametrize(
    ("guards", "left"),
    [("all *::test_slow\n1/2 heavy/*", ["cases"] * 4), ("none *::test_slow\nall heavy/*", ["slow"])],
)
def test_a_slow_marker_leaves_guards_in_the_standard_suite(tmp_path, guards, left):
    files = PROJECT | {"tests/guards.txt": guards}
    slow = passed_tests(tmp_path, files, "--suite=long")
    assert [name.partition("[")[0] for name in slow] == left
    assert len(passed_tests(tmp_path, files, "--suite=standard")) == 10 - len(left)


def test_no_guard_is_lost_by_a_rename():
    functions = [
        f"{path.relative_to(ROOT).as_posix()}::{name}"
        for path in ROOT.glob("tests/**/test_*.py")
        for name in re.findall(r"^(?:async )?def (test_\w+)", path.read_text("utf-8"), re.M)
    ]
    assert [pattern for pattern in read_guards(ROOT) if not fnmatch.filter(functions, pattern)] == []


def test_an_imported_test_is_in_the_suite_of_the_importing_module(tmp_path):
    files = PROJECT | {"tests/heavy/test_again.py": "from test_heavy import test_kept as test_again"}
    assert "again" in passed_tests(tmp_path, files, "--suite=long")


def test_the_quick_suite_imports_only_its_own_modules(tmp_path):
    broken = dict.fromkeys(
        ("tests/other/conftest.py", "tests/heavy/test_other.py"), "import a_missing_package"
    )
    assert passed_tests(tmp_path, PROJECT | broken) == ["cases[0]"]


@pytest.mark.parametrize(
    ("folder", "marker", "message"),
    [
        ("new", "slow", "No job would run"),
        ("new", "slow('misspelt')", "No job would run"),
        ("new", "slow('by-path')", "No job would run"),
        ("new", "quick", "in the test's own file"),
        ("new", "standard(cases=['renamed'])", "which this test does not have"),
        ("compatibility", "slow('long')", "released data cannot be marked slow"),
    ],
)
def test_a_marker_that_would_hide_a_test_fails_the_standard_suite(tmp_path, folder, marker, message):
    hidden = {f"tests/{folder}/test_new.py": f"@mark.{marker}\ndef test_new(): pass"}
    run = run_pytest(tmp_path, PROJECT | hidden, "--suite=standard")
    assert run.returncode == 1
    assert message in run.stdout


def test_a_job_names_each_file_that_pytest_does_not_collect():
    jobs = "".join(job.read_text("utf-8") for job in ROOT.glob(".ci/jobs/*"))
    files = [path.relative_to(ROOT).as_posix() for path in ROOT.glob("tests/**/slow_*.py")]
    assert files
    assert [name for name in files if name not in jobs] == []


@pytest.mark.skipif(sys.platform != "linux", reason="CI runs on Linux")
@pytest.mark.parametrize(
    ("steps", "failures"),
    [
        ("check first true", 0),
        ("check first false; check second fail why", 2),
        ("midway() { false; true; }; check first midway", 1),
        ("lane() { check first false; check second true; }; start_background lane; finish_background", 1),
        ("lane() { kill -9 $BASHPID; }; start_background lane; finish_background", 1),
    ],
)
def test_every_failed_check_is_reported_and_later_ones_run(tmp_path, steps, failures):
    script = f'source "$0"; work=.; {steps}; check last true; summarise'
    command = ["bash", "-euo", "pipefail", "-c", script, ROOT / ".ci" / "steps.sh"]
    run = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True)
    summary = run.stdout.partition("=== summary")[2]
    assert summary.count("FAILED") == failures
    assert re.search("passed .* last", summary)
    assert run.returncode == min(failures, 1)


@pytest.mark.parametrize(
    ("skip", "path", "code"),
    [
        ("def test_b(): pytest.skip('takes minutes: set ZKP_NB_DEEP=1')", ".", 0),
        ("def test_b(): pytest.skip('takes minutes: set ZKP_NB_DEEP=1')", "test_b.py", 1),
        ("def test_b(): pytest.skip('there is no etcd on this machine')", ".", 1),
        ("pytest.importorskip('a_missing_package')", ".", 1),
        ("def test_b(): pytest.skip('Pyodide, a part of the page, cannot be fetched.')", ".", 1),
    ],
)
def test_only_listed_skips_pass_and_only_beside_a_test_that_ran(tmp_path, skip, path, code):
    run = run_pytest(tmp_path, {"test_a.py": "def test_a(): pass", "test_b.py": skip}, path)
    assert "1 skipped" in run.stdout
    assert run.returncode == code


def test_no_test_module_imports_another():
    # These run the tests of other modules again, with the page as their verifier.
    replaying = {"test_arithmetic.py", "test_run_verdicts.py", "test_verdicts.py"}
    importing = re.compile(r"^from tests[\w.]*(\.(test|slow)_| import \(?\s*(test|slow)_)", re.MULTILINE)
    modules = [path for path in (ROOT / "tests").rglob("*.py") if importing.search(path.read_text("utf-8"))]
    assert set(modules) == {ROOT / "tests/views/page" / name for name in replaying}
