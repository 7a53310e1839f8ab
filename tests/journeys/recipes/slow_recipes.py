"""The recipes of docs/large-tables.md, run by DVC and Dagster themselves. The job `integrations` installs those."""

from __future__ import annotations

import json
import os
import re
import subprocess
import sys
from pathlib import Path

import pytest

import zkp_nb as zkp

PAGE = (Path(__file__).parents[3] / "docs" / "large-tables.md").read_text("utf-8")


def recipe(heading: str) -> str:
    return re.search(rf"^### {heading}\n.*?^```\w+\n(.*?)^```", PAGE, re.M | re.S)[1]


def run(*command: str) -> str:
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


@pytest.fixture(autouse=True)
def loans(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.delenv("ZKP_NB_PROJECT", raising=False)
    quiet = {"DVC_NO_ANALYTICS": "1", "DVC_TEST": "1", "DAGSTER_DISABLE_TELEMETRY": "1"}
    for name, value in (quiet | {"DVC_SITE_CACHE_DIR": str(tmp_path / "site")}).items():
        monkeypatch.setenv(name, value)
    monkeypatch.setenv("PATH", f"{Path(sys.executable).parent}{os.pathsep}{os.environ['PATH']}")
    Path("loans.csv").write_text("age,income\n17,1\n40,20\n65,50\n")
    Path("adults.csv").write_text("age,income\n40,20\n65,50\n")


def test_dvc() -> None:
    Path("dvc.yaml").write_text(recipe("DVC"))
    run("dvc", "init", "--no-scm")
    run("dvc", "config", "core.check_update", "false")
    run("dvc", "repro")
    shown = json.loads(run("dvc", "metrics", "show", "--json"))
    assert shown[""]["data"]["metrics.json"]["data"]["adults.mean.income"] == 35
    assert zkp.trace("receipts").came_from("adults", "loans")


def test_dagster() -> None:
    main = """
result = dg.materialize([loans, adults, adults_are_proven])
mean = result.asset_materializations_for_node("adults")[0].metadata["adults.mean.income"]
print(mean.value, [each.passed for each in result.get_asset_check_evaluations()])
"""
    Path("assets.py").write_text(recipe("Dagster") + main)
    assert run(sys.executable, "assets.py").strip() == "35.0 [True]"
    assert zkp.trace("adults.zkp").came_from("adults", "loans")
