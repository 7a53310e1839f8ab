"""The main job as separate commands, without a shell. The job `windows` runs it under Wine."""

import json
import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from tests.stories.methods.marks.authoring import READ, run_notebook, staff_table

pytestmark = pytest.mark.slow("windows")

EXAMPLE = Path(__file__).parents[3] / "docs" / "examples" / "pay_gap"


def zkp(folder, *arguments):
    """Runs a command as the party of a folder, and returns what it prints."""
    variables = os.environ | {"ZKP_NB_DATA": str(folder / ".data"), "PYTHONIOENCODING": "utf-8"}
    command = [sys.executable, "-m", "zkp_nb", *map(str, arguments)]
    done = subprocess.run(command, cwd=folder, env=variables, input="", capture_output=True, encoding="utf-8")
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout.strip()


def test_an_author_publishes_from_a_folder_with_a_space(tmp_path):
    author = tmp_path / "Data désk"
    author.mkdir()
    run_notebook(author, [READ, "staff.groupby('sex').pay.sum()"])
    printed = zkp(author, "publish", "pay.ipynb", "--setup", "draft", "--yes")
    check = printed.rpartition("they run: zkp ")[2].splitlines()[0].split()
    assert json.loads(zkp(author, *check, "--json"))["verdict"] == "draft"


def test_a_delivery_is_replaced_and_checked(tmp_path):
    author = tmp_path / "Data désk"
    author.mkdir()
    staff_table().to_csv(author / "staff.csv", index=False)
    for name, age in (("older", 40), ("oldest", 50)):
        (author / "job.py").write_text(f"{READ}\nstaff[staff.age >= {age}].to_parquet('{name}.parquet')")
        zkp(author, "run", "--deliver", "out", "job.py")
    assert [file.name for file in (author / "out").glob("*.parquet")] == ["oldest.parquet"]
    assert json.loads(zkp(author, "check", "out", "--json"))["verdict"] == "draft"


def test_the_four_steps(tmp_path):
    provider, union = (shutil.copytree(EXAMPLE / name, tmp_path / name) for name in ("provider", "union"))
    employer = tmp_path / "employer"
    employer.mkdir()
    key = zkp(provider, "key", "create", "payroll@example.org")
    zkp(union, "agree", "pay_gap.py", "--by", "Union", "--custodian", key)
    agreement = union / "pay_gap.agreement"
    zkp(
        provider, "handover", "payroll.csv", "--method", agreement, "--to", zkp(employer, "key", "encryption")
    )
    zkp(employer, "prove", provider / "payroll.handover")
    checked = zkp(union, "check", employer / "pay_gap.result", "--method", agreement, "--json")
    assert json.loads(checked)["verdict"] == "confirmed"
