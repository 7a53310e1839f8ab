"""The development setup, which is made once for a user."""

from __future__ import annotations

import os
import shutil
from pathlib import Path

import pandas as pd
import pytest

from zkp_nb import srs
from zkp_nb.proving import claims
from zkp_nb.proving.project import Project

pytestmark = pytest.mark.slow("workflows")

LOANS = pd.DataFrame({"id": range(70)})


def test_an_emptied_cache_costs_no_table(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    cache = tmp_path / "cache"
    monkeypatch.delenv("ZKP_NB_CACHE")
    monkeypatch.setenv("ZKP_NB_DATA", str(tmp_path / "data"))
    monkeypatch.setattr(srs.platformdirs, "user_cache_path", lambda _: cache)
    project = Project(tmp_path / "project")
    project.commit(LOANS, "loans")
    project.close()
    shutil.rmtree(cache)
    project = Project(tmp_path / "project")
    assert project.prove(LOANS, [claims.sum("id")]).verify().ok
    assert project.ledger.size == 2, "the table was not committed again"
    project.close()
    if os.name == "posix":
        for secret in (tmp_path / "data" / "development-set-up", cache / "dev-srs" / "trapdoor"):
            assert secret.stat().st_mode & 0o077 == 0
