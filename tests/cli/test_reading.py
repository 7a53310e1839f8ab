"""Every command reads a file the same way, and a file opens the commitment that was made of it."""

from __future__ import annotations

import uuid
from collections.abc import Callable
from datetime import time
from decimal import Decimal
from pathlib import Path

import pandas as pd
import pytest

from zkp_nb.cli import run
from zkp_nb.proving.project import Project
from zkp_nb.table.readers.legacy import read_as_first_release
from zkp_nb.verification.openings import READ_AS_BEFORE, Opening
from zkp_nb.verification.verdict import verify

FIRST_RELEASE = Path(__file__).parents[1] / "table" / "first_release"
OLD_FILES = sorted(
    each.name for each in FIRST_RELEASE.iterdir() if each.suffix in (".csv", ".tsv", ".parquet")
)

Zkp = Callable[..., tuple[int, str]]


@pytest.fixture
def zkp(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]) -> Zkp:
    """Runs a command in a folder of its own; gives the exit code and all output."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("ZKP_NB_PROJECT", "project")

    def command(*arguments: str) -> tuple[int, str]:
        return run(arguments), "".join(capsys.readouterr())

    return command


def test_commit_lists_columns_and_notes(zkp: Zkp) -> None:
    Path("a.csv").write_text("zip;price;n\n02134;2,50;1\n10115;;2\n")
    code, said = zkp("commit", "a.csv", "--type", "n=text")
    assert code == 0
    assert (
        "  columns     zip    text(31)\n              price  decimal(1), with nulls\n              n      text(31)\n"
        in said
    )
    assert "Note on a.csv: Column 'zip' was read as text" in said


@pytest.mark.parametrize("option", ["--type=n", "--type=n=number", "--skip-rows=x", "--encoding=none"])
def test_wrong_options_are_usage_errors(zkp: Zkp, option: str) -> None:
    code, said = zkp("commit", "a.csv", option)
    assert code == 2
    assert option.partition("=")[0] in said


def test_advice_works_for_every_command(zkp: Zkp) -> None:
    Path("a.tsv").write_text("item\tunits\nbolts\t1,200\nnuts\t950\nscrews\t12,500\n")
    for command, result in (
        (("commit", "a.tsv"), "3 rows"),
        (("prove", "a.tsv", "--claim", 'sum("units")'), "is 14,650."),
        (("open", "a.tsv"), "a.opening opens"),
        (("verify", "a.zkp", "--table", "a.tsv", "--opening", "a.opening"), "Your table is"),
    ):
        code, said = zkp(*command)
        assert code == 1
        assert "--thousands comma" in said
        code, said = zkp(*command, "--thousands", "comma")
        assert code == 0
        assert result in said


def test_options_for_one_of_several_files(zkp: Zkp) -> None:
    Path("all.csv").write_text("n;x\n1.200;0\n950;1\n")
    Path("some.csv").write_text("n,x\n1200.0,0\n")
    command = ("prove", "some.csv", "--from", "all.csv", "--where", "n > 1000")
    assert "--thousands all.csv:point" in zkp(*command)[1]
    assert zkp(*command, "--thousands", "all.csv:point")[0] == 0


@pytest.mark.parametrize("name", OLD_FILES)
def test_files_committed_by_the_first_release_still_verify(name: str, tmp_path: Path) -> None:
    file = FIRST_RELEASE / name
    receipt, opening = file.with_suffix(".zkp"), Opening.read(file.with_suffix(".opening"))
    verdict = verify(receipt, table=file, opening=opening)
    assert verdict.valid, verdict.failure
    was_misread = name not in ("plain.csv", "heading.csv", "total.csv")
    assert (READ_AS_BEFORE in verdict.checks[-1].detail) is was_misread
    # An opening of today gets no such allowance.
    assert (
        verify(receipt, table=file, opening=opening.model_copy(update={"version": 2})).valid
        is not was_misread
    )
    if file.suffix != ".parquet":
        edited = tmp_path / name
        edited.write_bytes(file.read_bytes().replace(b"2", b"5").replace(b"1.0", b"1.1"))
        assert not verify(receipt, table=edited, opening=opening).valid


def test_a_file_committed_by_the_first_release_can_be_opened(zkp: Zkp) -> None:
    file = FIRST_RELEASE / "thousands.tsv"
    project = Project(Path("project"))
    project.commit(read_as_first_release(file), "thousands").receipt.save("old.zkp")
    project.close()
    code, said = zkp("open", str(file))
    assert code == 0
    assert "first release" in said
    code, said = zkp("verify", "old.zkp", "--table", str(file), "--opening", "thousands.opening")
    assert code == 0
    assert "first release" in said


def test_a_file_is_opened_under_its_own_name(zkp: Zkp) -> None:
    Path("a.csv").write_text("x\n1\n2\n")
    zkp("commit", "a.csv")
    zkp("commit", "a.csv", "--name", "other")
    zkp("prove", "a.csv", "--claim", 'sum("x")')
    zkp("open", "a.csv")
    assert verify("a.zkp", table="a.csv", opening="a.opening").ok


def test_edited_codes_are_another_table(zkp: Zkp) -> None:
    Path("a.csv").write_text("account,x\n7,1\n7,2\n")
    Path("b.csv").write_text("account,x\n007,1\n07,2\n")
    zkp("prove", "a.csv", "--claim", 'sum("x")')
    zkp("open", "a.csv")
    assert verify("a.zkp", table="a.csv", opening="a.opening").ok
    assert "leading zero" in verify("a.zkp", table="b.csv", opening="a.opening").failure


def test_a_frames_own_csv_is_its_table(project: Project, tmp_path: Path) -> None:
    frame = pd.DataFrame(
        {
            "zoned": pd.date_range("2024-03-30", periods=3, tz="Europe/Berlin"),
            "took": pd.to_timedelta([1, -2, None], unit="h"),
            "country": ["NA", "DE", None],
            "blank": ["", "null", "Total"],
            " code": ["007", "1", "2"],
            "real": [0.1 + 0.2, 1e-300, float("inf")],
            "exact": [Decimal("0.30000000000000004"), Decimal(1), Decimal(2)],
            "day": pd.period_range("2024-01-01", periods=3, freq="D"),
            "clock": [time(1, 2), time(23, 59, 59, 5), None],
            "id": [uuid.UUID(int=each) for each in range(3)],
        },
        index=pd.date_range("2024-01-01", periods=3),
    )
    receipt, opening = project.commit(frame, "t").receipt, project.opening(frame)
    frame.to_csv(tmp_path / "t.csv")
    verdict = verify(receipt, table=tmp_path / "t.csv", opening=opening)
    assert verdict.ok, verdict.failure
    frame.assign(country=["N/A", "DE", None]).to_csv(tmp_path / "t.csv")
    assert not verify(receipt, table=tmp_path / "t.csv", opening=opening).valid


@pytest.mark.parametrize(
    ("columns", "opens"),
    [
        ({"x": [1, None, 2, None]}, True),
        ({"a": ["x", "y", "Total"], "n": [1, 2, 3]}, True),
        ({"1.5": [1, 2]}, True),
        ({"a": ["", None, "x"], "n": [1, 2, 4]}, False),
    ],
)
def test_the_record_settles_the_layout(
    project: Project, tmp_path: Path, columns: dict[str, list[object]], opens: bool
) -> None:
    frame = pd.DataFrame(columns)
    frame.to_csv(tmp_path / "t.csv", index=False)
    receipt = project.commit(frame, "t").receipt
    verdict = verify(receipt, table=tmp_path / "t.csv", opening=project.opening(frame))
    assert verdict.ok if opens else "ask for it as Parquet" in verdict.failure


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
def test_openings_with_a_byte_order_mark(encoding: str) -> None:
    data = (FIRST_RELEASE / "plain.opening").read_bytes()
    assert Opening.read(data.decode().replace("\n", "\r\n").encode(encoding)) == Opening.read(data)
