"""Who was given a table sees whether it is the committed one, and can go on from there."""

from __future__ import annotations

import os
from collections.abc import Callable
from pathlib import Path
from typing import Any

import numpy as np
import pandas as pd
import polars as pl
import pytest

from zkp_nb.errors import ReceiptError, SetupError, StatementError
from zkp_nb.proving import claims
from zkp_nb.proving.project import Project
from zkp_nb.receipt import Receipt
from zkp_nb.verification.openings import Opening
from zkp_nb.verification.verdict import verify
from zkp_nb.verification.verifiers.reference.transcript import Transcript

LOANS = pd.DataFrame(
    {
        "id": range(70),
        "town": ["Ulm", "Bonn", None, "é", "Ulm"] * 14,
        "price": [0.1 * each for each in range(70)],
        "score": np.sin(np.arange(70)),
        "rate": pd.array([None, 1, 2, 3, 4] * 14, "Int64"),
        "day": pd.date_range("2024-01-30", periods=70),
        "paid": [True, False] * 35,
    }
)


@pytest.fixture(scope="module")
def given(tmp_path_factory: pytest.TempPathFactory) -> tuple[Receipt, Opening]:
    """A receipt that speaks of loans, and what came with the table."""
    project = Project(tmp_path_factory.mktemp("given"))
    project.commit(LOANS, "loans", scales={"score": 6}, widths={"id": 8})
    receipt = project.prove(LOANS, [claims.sum("score")])
    opening = project.opening(LOANS)
    project.close()
    return receipt, opening


def test_on_either_ledger(project: Project, tmp_path: Path) -> None:
    small = LOANS[LOANS.id < 40]
    receipt = project.prove(
        small, [claims.filter("id < 40")], name="small", parents=(project.commit(LOANS, "loans"),)
    )
    path = project.opening(small).save(tmp_path / "small")
    assert path.name == "small.opening"
    assert os.name == "nt" or path.stat().st_mode & 0o077 == 0
    verdict = verify(receipt, table=small, opening=path)
    assert verdict.ok
    assert verdict.checks[-1].detail == "Your table is `small`: 40 rows, 7 columns."
    other = verify(receipt, table=small.assign(id=small.id + (small.id == 39)), opening=path)
    assert not other
    assert other.failure.startswith("Your table is not `small`.")


@pytest.mark.parametrize(
    "form",
    [
        lambda frame: frame,
        lambda frame: frame[frame.columns[::-1]],
        lambda frame: pl.from_pandas(frame),
        lambda frame: frame.astype({"id": "int8", "town": "category"}).set_axis(range(5, 75)),
        lambda frame: frame.assign(day=frame.day.dt.date),
    ],
    ids=["as it was", "columns turned round", "polars", "other types", "midnights as days"],
)
def test_the_form_of_a_table_does_not_matter(given: Any, form: Callable[[pd.DataFrame], object]) -> None:
    receipt, opening = given
    verdict = verify(receipt, table=form(LOANS), opening=opening, verifier="both")
    assert verdict.ok, verdict.failure


@pytest.mark.parametrize(
    ("edit", "words"),
    [
        (lambda frame: frame.assign(town=frame.town.where(frame.id != 3, "e")), "At least one value differs"),
        (lambda frame: frame.assign(rate=frame.rate.where(frame.id != 1, 7)), "At least one value differs"),
        (lambda frame: frame.assign(score=frame.score + 1e-6), "At least one value differs"),
        (lambda frame: frame.iloc[::-1], "At least one value differs, or stands in another row"),
        (lambda frame: frame.assign(rate=frame.rate.fillna(0)), "At least one value differs"),
        (lambda frame: frame.assign(paid=frame.paid.where(frame.id != 1)), "'paid'"),
        (lambda frame: frame.assign(id=frame.id + 100), "'id'"),
        (lambda frame: frame.assign(day=frame.day.dt.date.shift(-1)), "'day'"),
        (lambda frame: frame.assign(day=frame.day.dt.date[::-1].array), "At least one value differs"),
        (lambda frame: frame.iloc[1:], "It has 69 rows, and not 70."),
        (lambda frame: frame.drop(columns="day"), "Its columns are not id, town, price"),
        (lambda _: 70, "frame"),
        (lambda _: "loans.csv", "There is no file 'loans.csv'"),
    ],
)
def test_another_table_is_refused(given: Any, edit: Callable[[pd.DataFrame], object], words: str) -> None:
    receipt, opening = given
    for verifier in ("native", "reference"):
        verdict = verify(receipt, table=edit(LOANS), opening=opening, verifier=verifier)  # type: ignore[arg-type]
        assert not verdict.valid
        assert verdict.checks[-1].name == "table"
        assert words in verdict.failure


def test_an_opening_shows_no_secret(given: Any) -> None:
    _, opening = given
    assert opening.seed not in f"{opening!r} {opening}"


def test_openings_of_other_tables_and_damaged_ones(given: Any, tmp_path: Path) -> None:
    receipt, opening = given
    data = opening.to_bytes()
    assert Opening.read(data) == Opening.read(data.replace(b"\n", b"\r\n") + b"\n") == opening
    elsewhere = opening.model_copy(update={"dataset": "0" * 64})
    for wrong, words in (
        (elsewhere, "does not mention the table"),
        (data[:-9], "damaged"),
        (data.replace(b'"version":2', b'"version":1'), "damaged"),
        (b"", "damaged"),
        (b"\xff" * 5000, "damaged"),
        (tmp_path / "none.opening", "cannot be read"),
        (None, "its opening"),
    ):
        verdict = verify(receipt, table=LOANS, opening=wrong)
        assert not verdict.valid
        assert words in verdict.failure
    assert not verify(receipt, opening=opening).valid, "no table"


@pytest.mark.parametrize("part", ["seed", "proof"])
def test_any_other_digit_is_refused_by_both_verifiers(given: Any, part: str) -> None:
    receipt, opening = given
    digits = getattr(opening, part)
    for place in range(0, len(digits), 37):
        changed = digits[:place] + "123456789abcdef0"[int(digits[place], 16)] + digits[place + 1 :]
        spoilt = opening.model_copy(update={part: changed})
        assert not verify(receipt, table=LOANS, opening=spoilt, verifier="both").valid


def test_a_frame_that_was_not_committed_has_no_opening(tmp_path: Path) -> None:
    project = Project(tmp_path)
    with pytest.raises(StatementError, match="Only a committed frame has an opening"):
        project.opening(LOANS)
    project.close()


def test_proofs_go_on_from_what_somebody_else_committed(given: Any, tmp_path: Path) -> None:
    receipt, opening = given
    project = Project(tmp_path)
    mine = LOANS.copy()
    with pytest.raises(ReceiptError, match="At least one value differs"):
        project.adopt(mine.assign(id=7), receipt, opening)
    assert project.ledger.size == 0
    taken = project.adopt(mine, receipt, opening)
    assert taken.id == opening.dataset
    assert project.adopt(mine, receipt, opening).id == taken.id
    proven = project.prove(mine[mine.paid], [claims.filter("paid")], parents=(mine,))
    assert taken.id in {record.id for record in proven.datasets}
    assert proven.verify().ok
    project.close()


def test_another_set_up_is_not_crossed(given: Any, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    receipt, opening = given
    monkeypatch.setenv("ZKP_NB_CACHE", str(tmp_path / "cache"))
    project = Project(tmp_path / "project")
    assert verify(receipt, table=LOANS, opening=opening).valid, "whoever has no bases can check"
    with pytest.raises(SetupError, match="under another setup"):
        project.adopt(LOANS, receipt, opening)
    project.close()


def test_challenges_follow_from_the_cells(given: Any, monkeypatch: pytest.MonkeyPatch) -> None:
    """Else a maker could look for other cells that have the same fold, and hand these over."""
    receipt, opening = given
    drawn: list[int] = []
    challenge = Transcript.challenge

    def noted(transcript: Transcript, label: str) -> int:
        drawn.append(challenge(transcript, label))
        return drawn[-1]

    monkeypatch.setattr(Transcript, "challenge", noted)
    seen = []
    for table in (LOANS, LOANS, LOANS.assign(paid=LOANS.paid ^ (LOANS.id == 69))):
        drawn.clear()
        verify(receipt, table=table, opening=opening, verifier="reference")
        *_, rho, beta, z, xi = drawn
        seen.append({rho, beta, z, xi})
    assert seen[0] == seen[1]
    assert not seen[0] & seen[2]
