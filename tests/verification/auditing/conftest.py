"""Receipts of a small model evaluation, and readers with home folders of their own."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path

import pandas as pd
import pytest

import zkp_nb as zkp
from tests.verification.auditing.services import Authority, timestamp_authority
from zkp_nb.ledger.keys import create_key

PATIENTS = pd.DataFrame(
    {"patient": range(30), "ill": [0, 1] * 15, "guess": [0, 1] * 14 + [1, 0], "age": range(20, 50)}
)
"""The last 20 rows are the test set, on which the accuracy is exactly 0.9."""


@dataclass(frozen=True)
class Release:
    """What a team hands to an auditor, and what the auditor knew beforehand."""

    receipts: Path
    asserted: Path
    weak: Path
    signer: str
    setup: str
    log: str
    ids: dict[str, str]


@pytest.fixture(scope="session")
def release(tmp_path_factory: pytest.TempPathFactory) -> Release:
    folder = tmp_path_factory.mktemp("release")
    (receipts := folder / "receipts").mkdir()
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("ZKP_NB_DATA", str(folder / "home"))
        signer = create_key("ada@example.org")
        project = zkp.Project(folder / "project")
        patients = project.commit(PATIENTS, "patients")
        train, test = PATIENTS.iloc[:10], PATIENTS.iloc[10:]
        datasets = [patients, project.commit(train, "train"), project.commit(test, "test")]
        project.prove(train, [zkp.split(test)], parents=patients).save(receipts / "split")
        project.prove(test, [zkp.disjoint_keys(train, "patient")]).save(receipts / "leakage")
        project.prove(test, [zkp.confusion("ill", "guess"), zkp.mean("age")]).save(receipts / "model")
        asserted = project.prove(PATIENTS**5 % 97, name="mixed", parents=patients).save(folder / "asserted")
        picked = PATIENTS.iloc[[3, 8, 21]]
        weak = project.prove(picked, [zkp.rows_of()], name="picked", parents=patients).save(folder / "weak")
        ids = {each.name: each.id for each in datasets}
        made = Release(receipts, asserted, weak, signer, patients.record.srs_id, project.ledger.key, ids)
        project.close()
    return made


@pytest.fixture(autouse=True)
def become(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Callable[[str], None]:
    """Switches to somebody's home folder. Each test starts as an auditor who knows nobody."""

    def switch(who: str) -> None:
        monkeypatch.setenv("ZKP_NB_DATA", str(tmp_path / who))

    monkeypatch.delenv("ZKP_NB_SIGNING_KEY", raising=False)
    switch("auditor")
    return switch


@pytest.fixture(scope="session")
def authority(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Authority]:
    with timestamp_authority(tmp_path_factory.mktemp("tsa")) as started:
        yield started
