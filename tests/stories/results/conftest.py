import shutil
from contextlib import contextmanager
from pathlib import Path
from types import SimpleNamespace
from zipfile import ZipFile

import pandas as pd
import pytest

import zkp_nb as zkp

SCRIPT = """\
import pandas as pd
payroll = pd.read_csv("payroll.csv")
payroll.groupby("sex", as_index=False)["pay"].sum().to_csv("total.csv", index=False)
"""
DUMMY = "sex,pay\nF,1\nM,2\n"
PAYROLL = pd.DataFrame(
    {"name": ["Ada Lovelace", "Bo", "Cy", "Di"], "sex": [*"FMMF"], "pay": [3100, 2900, 2000, 1000]}
)


@contextmanager
def party(name):
    """Its own keys, contributions and project, below the working directory."""
    with pytest.MonkeyPatch.context() as patch:
        patch.delenv("ZKP_NB_SIGNING_KEY", raising=False)
        patch.setenv("ZKP_NB_DATA", str(Path(name).absolute()))
        patch.setenv("ZKP_NB_PROJECT", str(Path(f"{name} project").absolute()))
        yield


def members_of(path):
    with ZipFile(path) as archive:
        return {name: archive.read(name) for name in archive.namelist()}


def repack(path, changes):
    members = members_of(path) | changes
    with ZipFile(path, "w") as archive:
        for name, data in members.items():
            archive.writestr(name, data)
    return path


@pytest.fixture(scope="session")
def finished_job(tmp_path_factory):
    folder, cache, stages = tmp_path_factory.mktemp("parties"), tmp_path_factory.mktemp("setups"), set()
    with pytest.MonkeyPatch.context() as patch:
        patch.chdir(folder)
        patch.setenv("ZKP_NB_CACHE", str(cache))
        Path("total.py").write_text(SCRIPT)
        Path("payroll.csv").write_text(DUMMY)
        with party("custodian"):
            key = zkp.create_key("payroll@example.org")
        with party("union"):
            agreement = zkp.agree("total.py", by="Union", custodians=key, period="2026", check=False)
        with party("custodian"):
            handover = zkp.make_handover(PAYROLL, agreement, on_findings="publish")
        with party("analyst"):
            result = zkp.prove_result(handover, progress=lambda stage, *_: stages.add(stage))
    return SimpleNamespace(
        folder=folder,
        cache=cache,
        stages=stages,
        key=key,
        agreement=agreement,
        handover=handover,
        result=result,
    )


@pytest.fixture
def job(finished_job, tmp_path, monkeypatch):
    """A copy of the job's files in the working directory, where the user is its custodian."""
    monkeypatch.chdir(shutil.copytree(finished_job.folder, tmp_path / "job"))
    monkeypatch.setenv("ZKP_NB_CACHE", str(finished_job.cache))
    with party("custodian"):
        yield finished_job
