"""Makers who hand over another table than the committed one, or files that are to do harm."""

from __future__ import annotations

import os
from datetime import UTC, date, datetime
from decimal import Decimal
from pathlib import Path
from typing import Any

import numpy as np
import pandas as pd
import pytest

from zkp_nb.errors import ProofRejected
from zkp_nb.formats.records import MADE_FOR_A_PROOF, DatasetEntry, DatasetRecord
from zkp_nb.proving import LocalProver, claims
from zkp_nb.proving.project import Project
from zkp_nb.table import from_frame
from zkp_nb.verification.openings import Opening
from zkp_nb.verification.verdict import verify
from zkp_nb.verification.verifiers import OpenedTable, check_table
from zkp_nb.verification.verifiers.reference import opened

KINDS = pd.DataFrame(
    {
        "count": [1, 0, 3],
        "price": [1.25, 0.0, 3.5],
        "real": [0.1 + 0.2, 0.0, np.inf],
        "flag": [True, False, True],
        "text": ["1", "é", ""],
        "code": [b"1", b"", b"x"],
        "day": [date(2024, 1, 2), date(2024, 1, 3), None],
        "time": pd.to_datetime(["2024-01-02", "2024-01-03", None]),
        "sum": [Decimal("1.10"), Decimal(2), None],
    }
)


@pytest.fixture(scope="module")
def project(tmp_path_factory: pytest.TempPathFactory) -> Any:
    project = Project(tmp_path_factory.mktemp("hostile"))
    yield project
    project.close()


@pytest.fixture(scope="module")
def kinds(project: Project) -> tuple[Any, Opening]:
    return project.commit(KINDS, "kinds").receipt, project.opening(KINDS)


@pytest.mark.parametrize(
    ("column", "values"),
    [
        ("count", ["1", "0", "3"]),
        ("price", [125, 0, 350]),
        ("price", [1.25, None, 3.5]),
        ("real", [0.3, 0.0, np.inf]),
        ("real", [0.1 + 0.2, 0.0, -np.inf]),
        ("flag", [1, 0, 1]),
        ("text", [b"1", "é".encode(), b""]),
        ("text", ["1", "e\u0301", ""]),
        ("text", ["1", "é", None]),
        ("code", ["1", "", "x"]),
        ("day", pd.to_datetime(["2024-01-02", "2024-01-03", None])),
        ("time", [datetime(2024, 1, 2, tzinfo=UTC), datetime(2024, 1, 3, tzinfo=UTC), None]),
        ("sum", [Decimal("1.1"), Decimal(2), Decimal(0)]),
    ],
)
def test_values_that_only_look_alike_are_others(kinds: Any, column: str, values: Any) -> None:
    receipt, opening = kinds
    other = KINDS.assign(**{column: pd.Series(values, dtype=None if column == "time" else "object")})
    assert verify(receipt, table=KINDS, opening=opening)
    assert not verify(receipt, table=other, opening=opening).valid


def test_columns_that_changed_their_names_are_others(kinds: Any) -> None:
    receipt, opening = kinds
    swapped = KINDS.rename(columns={"count": "price", "price": "count"})
    assert not verify(receipt, table=swapped, opening=opening).valid


def test_zeros_and_nulls_are_one_whatever_their_form(kinds: Any) -> None:
    receipt, opening = kinds
    same = KINDS.assign(price=[1.25, -0.0, 3.5], sum=[1.1, 2.0, np.nan])
    assert verify(receipt, table=same, opening=opening)


def test_a_date_is_its_midnight(kinds: Any) -> None:
    """CSV files have midnights as dates."""
    receipt, opening = kinds
    for third, same in ((None, True), (date(2024, 1, 3), False)):
        days = pd.Series([date(2024, 1, 2), date(2024, 1, 3), third])
        assert bool(verify(receipt, table=KINDS.assign(time=days), opening=opening)) is same


def test_cells_of_a_canonical_table_count_in_its_types(kinds: Any) -> None:
    """125 whole ones have the cells of 1.25 with two digits."""
    receipt, opening = kinds
    hundreds = from_frame(KINDS.assign(price=[125, 0, 350]))
    assert verify(receipt, table=from_frame(KINDS), opening=opening)
    assert not verify(receipt, table=hundreds, opening=opening).valid


def test_numbers_behind_rounded_ones_are_not_vouched_for(project: Project) -> None:
    frame = pd.DataFrame({"share": [1 / 3, 2 / 3], "id": [1, 2]})
    receipt = project.commit(frame, "shares", scales={"share": 1}).receipt
    opening = project.opening(frame)
    verdict = verify(receipt, table=frame.assign(share=[0.26, 0.74]), opening=opening)
    assert verdict
    assert verdict.checks[-1].detail == (
        "Your table is `shares`: 2 rows, 2 columns. Numbers were compared rounded: share to 1 digit."
    )


def test_who_made_the_set_up_could_hand_over_any_table(kinds: Any) -> None:
    receipt, opening = kinds
    assert "forge" not in str(verify(receipt))
    assert "its maker could forge" in str(verify(receipt, table=KINDS, opening=opening))


def test_a_table_of_the_provers_own_is_none_that_the_receipt_speaks_of(project: Project) -> None:
    frame = pd.DataFrame({"time": [5, 3, 8]})
    ranks = frame.assign(place=frame.time.rank(method="first"))
    receipt = project.prove(ranks, [claims.rank("time", into="place", method="first")], parents=(frame,))
    names = {record.id: record for record in receipt.datasets}
    witness = next(name for name in receipt.file.entry.named()["witnesses"])
    held = project._tables[witness]
    opening = Opening(dataset=witness, seed=held.seed.hex(), proof=project._prover.open(held).hex())
    opening.check(held.table, names[witness], project._prover.verification_key())
    verdict = verify(receipt, table=held.table, opening=opening)
    assert "does not mention the table" in verdict.failure


def logged(project: Project, **changes: Any) -> tuple[Any, Opening]:
    """A receipt for a record that its maker wrote by hand, which a log takes as it is."""
    record = project._tables.find(KINDS)
    assert record is not None
    other = DatasetRecord.model_validate(record.model_dump() | changes)
    index = project.ledger.append(DatasetEntry(record=other), verifier=lambda *_: None)
    receipt = project.ledger.receipt(index, verification_key=project._prover.verification_key())
    return receipt, project.opening(KINDS).model_copy(update={"dataset": other.id})


@pytest.mark.parametrize("verifier", ["native", "reference"])
@pytest.mark.parametrize(
    ("changes", "words"),
    [
        ({"depth": 2**31}, "names a depth that is not that of its rows"),
        ({"depth": 1024}, "names a depth that is not that of its rows"),
        ({"n_rows": 2**50}, "rows"),
        ({"columns": ()}, "has no columns"),
        ({"labels": MADE_FOR_A_PROOF}, "does not mention the table"),
        ({"name": "x` is yours. `y"}, "is yours. \\x60y`. At least one value"),
    ],
)
def test_strange_records_are_refused(
    project: Project, kinds: Any, verifier: Any, changes: dict[str, Any], words: str
) -> None:
    receipt, opening = logged(project, **changes)
    verdict = verify(receipt, table=KINDS, opening=opening, verifier=verifier)
    assert words in verdict.failure


def test_names_of_columns_write_nothing_else_on_a_terminal(project: Project, kinds: Any) -> None:
    record = project._tables.find(KINDS)
    assert record is not None
    first, *others = record.columns
    columns = (first.model_copy(update={"name": "\x1b[2J"}), *others)
    receipt, opening = logged(project, columns=tuple(each.model_dump() for each in columns))
    assert "\x1b" not in verify(receipt, table=KINDS, opening=opening).failure


@pytest.mark.skipif(not Path("/dev/zero").exists(), reason="no file without an end")
def test_a_file_without_an_end_is_no_opening(kinds: Any) -> None:
    assert "at most 256 KiB" in verify(kinds[0], table=KINDS, opening="/dev/zero").failure


class Changing(os.PathLike[str]):
    """A file that somebody writes over when it has been read."""

    def __init__(self, *paths: Path) -> None:
        self.paths = list(paths)

    def __fspath__(self) -> str:
        return str(self.paths.pop(0) if len(self.paths) > 1 else self.paths[0])


def test_what_is_taken_up_is_what_was_checked(project: Project, tmp_path: Path) -> None:
    mine = pd.DataFrame({"x": [1, 2]})
    receipt = project.commit(mine, "mine").receipt
    good = project.opening(mine)
    bad = good.model_copy(update={"seed": "0" * 64})
    changing = Changing(good.save(tmp_path / "good"), bad.save(tmp_path / "bad"))
    other = Project(tmp_path / "other")
    taken = other.adopt(mine, receipt, changing)
    assert other._vault.opening(taken.id) == bytes.fromhex(good.seed)
    other.close()


@pytest.mark.parametrize("rows", [1, 61, 62, 4 * 61, 4 * 61 + 1])
def test_both_verifiers_say_the_same_where_lanes_begin_and_end(project: Project, rows: int) -> None:
    frame = pd.DataFrame({"row": range(rows), "kind": ["a", "b", None, "c", "d"][rows % 5]})
    receipt, opening = project.commit(frame, f"{rows} rows").receipt, project.opening(frame)
    assert verify(receipt, table=frame, opening=opening, verifier="both")
    last = frame.assign(row=[*range(rows - 1), rows])
    assert not verify(receipt, table=last, opening=opening, verifier="both").valid


def test_the_reference_verifier_makes_no_grid_that_the_set_up_has_not(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(opened, "axis_points", lambda size: pytest.fail(f"made {size} points"))
    table = OpenedTable(2**27, [np.zeros(1, np.int64)], [b""], bytes(32), [b"\x40" + bytes(31)], b"")
    with pytest.raises(ProofRejected, match="no grid"):
        check_table(LocalProver().verification_key(), table, 3 * table.commitments[0], verifier="reference")
