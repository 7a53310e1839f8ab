"""CI leaves out a slow job only when nothing that it covers changed, and fails on a skip that it does not expect."""

from __future__ import annotations

import os
import re
import runpy
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from tests import selection
from zkp_nb.notebook.page import runtime

ROOT = Path(__file__).parents[1]
JOBS = sorted((ROOT / ".ci" / "jobs").iterdir())
job_inputs = runpy.run_path(str(ROOT / ".ci" / "inputs.py"))["job_inputs"]

JOB = """#!/bin/sh
# covers: code :!code/other pyproject.toml docs/covered.md
echo working on tests/slow scripts/outer.sh
! grep -qr broken code
"""


@pytest.mark.parametrize("job", JOBS, ids=lambda job: job.name)
def test_a_job_is_run_and_covers_files_that_exist(job: Path) -> None:
    covered = " ".join(re.findall(r"^# covers: (.*)", job.read_text("utf-8"), re.M)).split()
    assert covered
    assert [path for path in covered if not path.startswith(":!") and not (ROOT / path).exists()] == []
    callers = "".join(
        (ROOT / ".ci" / name).read_text("utf-8") for name in ("run", "core", "packages", "services")
    )
    assert re.search(rf"^run_job {job.name}\b", callers, re.M)


@pytest.mark.parametrize("job", selection.RULES)
def test_a_job_runs_what_the_default_run_leaves_to_it(job: str) -> None:
    assert f"--slow={job}\n" in (ROOT / ".ci" / "jobs" / job).read_text("utf-8")


NODE = ("zkp_nb/server/", "zkp_nb/ledger/", "zkp_nb/storage/", "zkp_nb/util/")
SUBJECTS = {
    **dict.fromkeys(("backups", "cluster", "containers", "monitoring"), NODE),
    "server": (*NODE, "zkp_nb/proving/", "core/engine/src/", "core/python/src/"),
    "page": tuple(f"zkp_nb/{path}" for path in runtime.INCLUDED),
    "methods": ("README.md",),
    "miri": ("core/kernels/src/",),
    "cargo": (".ci/steps.sh",),
    "lowest": ("tests/table/test_files.py",),
}
"""What jobs read or run in other processes, which no import of their tests shows."""


@pytest.mark.parametrize("job", sorted({*SUBJECTS, *selection.RULES}))
def test_a_job_depends_on_its_tests_and_on_what_they_start(
    job: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(ROOT)
    # An empty repository, since the source may be an export.
    monkeypatch.setenv("GIT_DIR", str(tmp_path))
    monkeypatch.setenv("GIT_WORK_TREE", str(ROOT))
    subprocess.run(["git", "init", "-q"], check=True)
    subprocess.run(["git", "add", "--intent-to-add", ".ci", "core"], check=True)
    tests = ["tests/" + re.split(r"::|\*", pattern)[0] for pattern in selection.RULES.get(job, ())]
    roots = [*map(Path, (*tests, *SUBJECTS.get(job, ())))]
    needed = {root for root in roots if root.suffix}
    needed |= {file for root in roots for file in root.rglob("*") if file.suffix in (".py", ".rs")}
    assert needed - job_inputs(job) == set()


def test_the_default_run_keeps_a_fixed_sample_of_each_test() -> None:
    many = [f"tests/soundness/test_search.py::test_many[{case}]" for case in range(24)]
    kept = ["tests/soundness/test_search.py::test_few[0]", "tests/new/test_new.py::test_new"]
    served = [f"tests/end_to_end/test_a.py::test_a[{case}]" for case in ("server", "server-1", "1-server")]
    tests = [*many, *kept, *served]
    jobs = selection.slow_jobs(tests)
    assert jobs == selection.slow_jobs(reversed(tests))
    assert [jobs[test] for test in many if test in jobs] == ["circuits"] * 22
    assert [jobs.get(test) for test in (*kept, *served)] == [None, None, "server", "server", "server"]


@pytest.mark.skipif(sys.platform != "linux", reason="CI runs on Linux")
def test_a_job_runs_until_it_passes_and_again_after_a_change(tmp_path: Path) -> None:
    def write(path: str, text: str) -> None:
        (tmp_path / path).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / path).write_text(text)

    def outcome(all_jobs: str = "") -> str:
        command = ["bash", "-euo", "pipefail", "-c", 'source "$0"; run_job slow', ROOT / ".ci" / "steps.sh"]
        environment = os.environ | {"ALL_JOBS": all_jobs, "GIT_CEILING_DIRECTORIES": str(tmp_path.parent)}
        done = subprocess.run(command, cwd=tmp_path, env=environment, capture_output=True, text=True)
        return "failed" if done.returncode else "passed" if "working" in done.stdout else "not run"

    write(".ci/jobs/slow", JOB)
    (tmp_path / ".ci/jobs/slow").chmod(0o755)
    write("code/a.py", "one")
    subprocess.run("git init -q && git add .", shell=True, cwd=tmp_path, check=True)
    assert [outcome(), outcome(), outcome(all_jobs="1")] == ["passed", "not run", "passed"]
    for path in ("elsewhere.py", "code/other/b.py", "code/README.md"):
        write(path, "new")
    assert outcome() == "not run"
    write("code/a.py", "broken")
    assert [outcome(), outcome()] == ["failed", "failed"]
    for path, text in (("code/a.py", "two"), ("code/new file.py", ""), (".ci/jobs/slow", f"{JOB}\n")):
        write(path, text)
        assert [outcome(), outcome()] == ["passed", "not run"], path
    for path, text in (
        ("tests/slow/test_a.py", "from ..tools import helper"),
        ("tests/tools/helper.py", "import package.used"),
        ("package/used.py", ""),
        ("tests/conftest.py", ""),
        ("scripts/outer.sh", "pytest tests/test_{one,two}.py"),
        ("tests/test_two.py", 'PAGES = [DOCS / "read.md", *(f"docs/{name}.md" for name in ["guide"])]'),
        ("docs/covered.md", ""),
        ("docs/reference/read.md", ""),
        ("docs/guide.md", ""),
        ("pyproject.toml", "project.dependencies = []"),
        ("pyproject.toml", "project.dependencies = ['a']"),
    ):
        write(path, text)
        assert outcome() == "passed", path
    write("pyproject.toml", "project.dependencies = ['a']  # why\ntool.ruff.line-length = 1")
    write("docs/unread.md", "")
    write("tests/test_three.py", "")
    assert outcome() == "not run"
    (tmp_path / "code/a.py").unlink()
    assert [outcome(), outcome()] == ["passed", "not run"]
    shutil.rmtree(tmp_path / ".git")
    assert [outcome(), outcome()] == ["passed", "passed"]


@pytest.mark.parametrize(
    ("skip", "hosted", "code"),
    [
        ("def test_b(): pytest.skip('takes minutes: set ZKP_NB_DEEP=1')", "true", 0),
        ("def test_b(): pytest.skip('there is no etcd on this machine')", "", 1),
        ("pytest.importorskip('a_missing_package')", "", 1),
        ("def test_b(): pytest.skip('Pyodide, a part of the page, cannot be fetched.')", "", 0),
        ("def test_b(): pytest.skip('Pyodide, a part of the page, cannot be fetched.')", "true", 1),
    ],
)
def test_only_listed_skips_pass(tmp_path: Path, skip: str, hosted: str, code: int) -> None:
    (tmp_path / "test_a.py").write_text("def test_a(): pass")
    (tmp_path / "test_b.py").write_text(f"import pytest\n{skip}")
    environment = os.environ | {
        "GITHUB_ACTIONS": hosted,
        "PYTHONPATH": str(ROOT),
        "PYTEST_ADDOPTS": "-p tests.skips",
        "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1",
    }
    command = [sys.executable, "-m", "pytest"]
    done = subprocess.run(command, cwd=tmp_path, env=environment, capture_output=True, text=True)
    assert "1 passed, 1 skipped" in done.stdout
    assert done.returncode == code
