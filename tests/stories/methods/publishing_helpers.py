"""What test_publishing.py shares with other tests."""

import shutil

import pytest

from tests.stories.methods.running import zkp_in

JOB = """import pandas as pd
staff = pd.read_csv("staff.csv")
totals = staff.groupby("sex")[["pay"]].sum()
totals.to_csv("sent/totals.csv")
top = staff.groupby("sex")[["pay"]].max()
top.to_parquet("sent/top.parquet")
"""


@pytest.fixture(scope="module")
def owner(tmp_path_factory):
    folder = tmp_path_factory.mktemp("owner")
    (folder / "sent").mkdir()
    (folder / "job.py").write_text(JOB)
    (folder / "staff.csv").write_text("sex,pay\nF,10\nM,20\nF,30\nM,40\n")
    zkp_in(folder, "method", "make", "job.py")
    (folder / "sent/top.png").touch()
    (folder / "run.json").write_text(zkp_in(folder, "run", "--json", "--method", "job.method", "job.py"))
    (folder / "sent/top.png").unlink()
    return folder


@pytest.fixture
def sent(owner, tmp_path, monkeypatch):
    shutil.copytree(owner, tmp_path / "reader")
    monkeypatch.chdir(tmp_path / "reader")
