"""One small pipeline, proven once. The libraries write to local files only, and send no telemetry."""

from __future__ import annotations

import os
from collections.abc import Iterator
from pathlib import Path

import pandas as pd
import pytest

import zkp_nb as zkp

os.environ |= {"MLFLOW_DISABLE_TELEMETRY": "true", "DO_NOT_TRACK": "true"}

SECRET = 987_654_321
"""A cell of the source that no statement publishes."""


@pytest.fixture(scope="session")
def pipeline(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A folder with `receipts/`, and the last table as `scored.parquet` with its opening."""
    folder = tmp_path_factory.mktemp("pipeline")
    (folder / "receipts").mkdir()
    project = zkp.Project(folder / "project")
    loans = pd.DataFrame({"age": [17, 40, 65, 30, 52], "debt": [SECRET, 2, 3, 4, 5], "late": [0, 1, 0, 1, 1]})
    adults = loans[loans.age >= 18].reset_index(drop=True)
    scored = adults.assign(guess=(adults.age < 50).astype(int))
    project.commit(loans, "loans")
    receipts = {
        "adults": project.prove(adults, [zkp.filter("age >= 18")], name="adults", parents=loans),
        "scored": project.prove(scored, [zkp.flag("guess", "age < 50")], name="scored", parents=adults),
        "quality": project.prove(scored, [zkp.accuracy("late", "guess"), zkp.count("age < 40", "age > 40")]),
    }
    for name, receipt in receipts.items():
        receipt.save(folder / "receipts" / name)
    scored.to_parquet(folder / "scored.parquet")
    project.opening(scored).save(folder / "scored.parquet.opening")
    project.close()
    return folder


@pytest.fixture
def forged(pipeline: Path) -> bytes:
    """The receipt of the accuracy, about a table of another name."""
    return (pipeline / "receipts" / "quality.zkp").read_bytes().replace(b'"scored"', b'"scores"')


@pytest.fixture(autouse=True)
def here(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Path]:
    """An empty working directory with a session's project of its own, and no configured server."""
    from zkp_nb.notebook import session

    monkeypatch.chdir(tmp_path)
    for name in [
        each for each in os.environ if each.startswith(("OPENLINEAGE", "MLFLOW_TRACKING", "MLFLOW_RUN"))
    ]:
        monkeypatch.delenv(name)
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.setenv("ZKP_NB_PROJECT", str(tmp_path / "project"))
    monkeypatch.setattr(session, "tracking", None)
    yield tmp_path
    session.close()
