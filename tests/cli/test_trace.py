"""What an auditor sees who has nothing but a folder of receipts."""

from __future__ import annotations

import json
import os
import shutil
from collections.abc import Callable
from hashlib import sha256
from pathlib import Path

import pandas as pd
import pytest

import zkp_nb as zkp
from zkp_nb.cli import run
from zkp_nb.errors import ZkpError
from zkp_nb.formats.receipt import ReceiptFile

LOANS = pd.DataFrame({"age": range(8, 48), "income": range(1000, 1040), "grade": ["a", "b"] * 20})
GRADES = pd.DataFrame({"grade": ["a", "b"], "rate": [3, 4]})


@pytest.fixture(scope="module")
def made(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Receipts of loans that became adults, got a rate, and were split; and of a score that is only asserted."""
    folder = tmp_path_factory.mktemp("receipts")
    project = zkp.Project(tmp_path_factory.mktemp("project") / "p")
    adults = LOANS[LOANS.age >= 18].reset_index(drop=True)
    rated = adults.merge(GRADES, on="grade")
    train, test = rated[:20], rated[20:]
    scored = test.assign(score=[int(sha256(bytes([each % 251])).hexdigest()[:4], 16) for each in test.income])
    steps = {
        "loans": lambda: project.commit(LOANS, "loans").receipt,
        "adults": lambda: project.prove(adults, [zkp.filter("age >= 18")], name="adults", parents=LOANS),
        "mean": lambda: project.prove(adults, [zkp.mean("income")]),
        "rated": lambda: project.prove(
            rated, [zkp.left_join(project.commit(GRADES, "grades"), "grade")], name="rated", parents=adults
        ),
        "split": lambda: project.prove(
            train, [zkp.split(project.commit(test, "test"))], name="train", parents=rated
        ),
        "scored": lambda: project.prove(scored, name="scored", parents=test),
    }
    for name, prove in steps.items():
        prove().save(folder / f"{name}.zkp")
    project.close()
    return folder


@pytest.fixture
def receipts(made: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """A copy of them in the working directory."""
    monkeypatch.chdir(tmp_path)
    shutil.copytree(made, "receipts")
    return tmp_path / "receipts"


Said = Callable[..., tuple[int, str, str]]


@pytest.fixture
def said(receipts: Path, capsys: pytest.CaptureFixture[str]) -> Said:
    """Runs `zkp trace receipts`: gives the exit code, and both outputs."""

    def trace(*options: str) -> tuple[int, str, str]:
        capsys.readouterr()
        code = run(["trace", "receipts", *options])
        return code, *capsys.readouterr()

    return trace


def test_each_table_with_where_it_came_from(said: Said, receipts: Path) -> None:
    (receipts / "scored.zkp").unlink()
    code, out, err = said()
    assert (code, err) == (0, "")
    blocks = out.partition("\n\n")[0].replace("\n    ", " | ").splitlines()
    assert [block.split("`")[1] for block in blocks] == [
        "loans",
        "adults",
        "grades",
        "rated",
        "train",
        "test",
    ]
    assert blocks[0].startswith("● `loans`, 40 rows, id ")
    assert blocks[0].endswith(" | A source. Nothing is said of where it came from.")
    assert " | From `loans`, proven: `adults` is exactly the rows of `loans` with age >= 18" in blocks[1]
    assert " | Also proven: The mean of income in `adults` is 1,024.5 " in blocks[1]
    assert " | From `adults` and `grades`, proven: " in blocks[3]
    assert "`train` came from `loans` and `grades` by 3 proven steps. One step is weak. How the rows" in out


def test_an_asserted_step_is_no_proof(said: Said) -> None:
    code, out, err = said()
    assert (code, "--allow asserted" in err) == (1, True)
    assert "~ `scored`, 10 rows" in out
    assert (
        "`scored` is said to have come from `loans` and `grades` by 4 steps, of which one is only asserted: "
        in out
    )
    assert said("--allow=asserted")[0] == 0
    assert said("--to", "scored", "--from", "test")[0] == 1
    assert said("--to", "scored", "--from", "test", "--allow=asserted")[0] == 0
    assert said("--to", "train")[0] == 0, "the asserted step is not on its way"


@pytest.mark.parametrize(
    ("options", "code", "sentence"),
    [
        ("--to train --from rated", 0, "`train` came from `rated` by 1 proven step."),
        (
            "--to train --from loans --from grades",
            0,
            "`train` came from `loans` and `grades` by 3 proven steps.",
        ),
        (
            "--to train --from loans",
            1,
            "`train` did not come from `loans` alone, but also from `grades`, of which",
        ),
        (
            "--to adults --from train",
            1,
            "It is the other way round: `train` is said to have come from `adults`.",
        ),
        ("--to adults --from grades", 1, "No receipt links `adults` to `grades`: it goes back to `loans`."),
        ("--to loans", 1, "Nothing is said of where `loans` came from."),
        ("--to adults --from adults", 0, "`adults` is that table itself."),
    ],
)
def test_a_question_about_two_tables(said: Said, options: str, code: int, sentence: str) -> None:
    found, out, _ = said(*options.split())
    assert found == code
    assert f"\n\n{sentence}" in out


def test_a_missing_step(said: Said, receipts: Path) -> None:
    (receipts / "rated.zkp").unlink()
    code, out, _ = said("--to", "train", "--from", "loans")
    assert code == 1
    assert "No receipt links `train` to `loans`: it goes back to `rated`." in out


def test_a_damaged_receipt_links_nothing(said: Said, receipts: Path) -> None:
    file = receipts / "rated.zkp"
    file.write_bytes(file.read_bytes().replace(b'"loans"', b'"loams"').replace(b'"adults"', b'"adulds"'))
    code, out, err = said("--allow=asserted")
    assert (code, err) == (1, "Error: Not all of this is proven: 1 receipt does not verify.\n")
    assert (
        f"✗ {Path('receipts/rated.zkp')} does not verify, and links nothing: The receipt is damaged." in out
    )
    assert "`test` came from `rated` by 1 proven step." not in said("--to", "train", "--from", "loans")[1]
    assert said("--to", "adults", "--from", "loans")[0] == 0, "it is not on the way"


def test_a_proof_of_something_else_links_nothing(said: Said, receipts: Path) -> None:
    """Whoever changes what a receipt says writes its digest anew."""
    file = ReceiptFile.parse((receipts / "adults.zkp").read_bytes())
    text = file.entry.model_dump_json().replace('"value":18', '"value":17')
    (receipts / "adults.zkp").write_bytes(
        file.model_copy(update={"entry": type(file.entry).model_validate_json(text)}).to_bytes()
    )
    code, out, _ = said("--to", "adults", "--from", "loans")
    assert code == 1
    assert "adults.zkp does not verify, and links nothing: " in out


@pytest.mark.slow("workflows")
def test_different_tables_of_one_name(said: Said, receipts: Path, tmp_path: Path) -> None:
    """Another project calls 3 rows `adults`, too."""
    project = zkp.Project(tmp_path / "other")
    fake = project.prove(LOANS[:3], [zkp.sum("income")], name="adults")
    fake.save(receipts / "fake.zkp")
    ids = [table.id for table in zkp.trace(receipts).tables if table.record.name == "adults"]
    assert len(ids) == 2
    _, out, _ = said()
    assert "2 different tables are called `adults`: " in out
    assert all(f"`adults {each[:8]}`, " in out for each in ids)
    assert f"`adults {fake.datasets[0].id[:8]}` is exactly" not in out
    assert f"{Path('receipts/fake.zkp')} speaks of no table that another receipt names." in out
    code, _, err = said("--to", "adults", "--from", "loans")
    assert code == 1
    assert err.startswith("Error: `adults` is ambiguous: it matches 2 tables: ")
    assert all(each in err for each in ids)
    by_id = {each: said("--to", each, "--from", "loans")[0] for each in ids}
    assert by_id == {each: int(each == fake.datasets[0].id) for each in ids}


@pytest.mark.parametrize("called", ["{id}", "{id:.16}", "loans {id:.8}"])
def test_a_table_called_as_the_id_of_another_is_not_that_one(
    called: str, made: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Whoever knows the id of the true loans, and gets receipts of false ones alone, is told no chain to them."""
    (loans,) = ReceiptFile.parse((made / "loans.zkp").read_bytes()).records()
    name = called.format(id=loans)
    project = zkp.Project(tmp_path / "a forger's")
    false = project.commit(LOANS[:30], name)
    receipt = project.prove(LOANS[10:30], [zkp.filter("age >= 18")], name="adults", parents=false)
    receipt.save(tmp_path / "adults.zkp")
    trace = zkp.trace(tmp_path / "adults.zkp")
    assert trace.came_from("adults", false.id)
    assert f"`{name} {false.id[:8]}`" in str(trace)
    assert trace.came_from("adults", false.id[:16])
    for other in (name, false.id[:15]):  # an id that begins with fewer digits of another is soon found
        with pytest.raises(ZkpError, match="No valid receipt mentions a table"):
            trace.came_from("adults", other)


def test_json_says_the_same(said: Said) -> None:
    code, out, _ = said("--json", "--to", "adults", "--from", "loans")
    document = json.loads(out)
    assert (code, document["ok"]) == (0, True)
    sentence = "`adults` came from `loans` by 1 proven step."
    assert document["answers"] == [
        {"ok": True, "exact": True, "assumptions": [], "sentence": sentence, "bounds": {}}
    ]
    tables = {table["name"]: table for table in document["tables"]}
    assert tables["adults"]["parents"] == [tables["loans"]["id"]]
    assert tables["adults"]["steps"][0]["receipts"] == [str(Path("receipts/adults.zkp"))]
    assert tables["scored"]["steps"][0]["status"] == "asserted"
    assert {receipt["valid"] for receipt in document["receipts"]} == {True}


def test_a_log_that_the_reader_does_not_know(
    said: Said, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("ZKP_NB_DATA", str(tmp_path / "an auditor's"))
    assert "You do not know the key of zkp-nb.local/" in said()[1]


@pytest.mark.skipif(os.name == "nt", reason="no file can have such a name there")
@pytest.mark.usefixtures("receipts")
def test_a_file_name_forges_no_line() -> None:
    name = "a\n✓ `train` came from `loans` by 1 proven step.zkp"
    Path(name).write_bytes(b"nothing")
    assert not any(line.startswith("✓") for line in str(zkp.trace(name)).splitlines())


@pytest.mark.usefixtures("receipts")
def test_in_python() -> None:
    trace = zkp.trace(["receipts/adults.zkp", zkp.trace("receipts").receipts[0].file])
    assert trace
    assert [table.name for table in trace.sources] == ["loans"]
    assert trace.came_from("adults", "loans")
    with pytest.raises(ZkpError, match="No valid receipt mentions a table `train`"):
        trace.came_from("train", "loans")
    Path("empty").mkdir()
    with pytest.raises(ZkpError, match="There are no receipts in empty"):
        zkp.trace("empty")


def test_tables_that_came_from_each_other_begin_with_the_first(tmp_path: Path) -> None:
    project = zkp.Project(tmp_path / "project")
    turned = LOANS[::-1].reset_index(drop=True)
    there = project.prove(turned, [zkp.same_rows()], name="turned", parents=project.commit(LOANS, "loans"))
    back = project.prove(LOANS, [zkp.same_rows()], parents=turned)
    trace = zkp.trace([back, there])
    assert [table.name for table in trace.sources] == ["loans"]
    assert [table.name for table in trace.tables] == ["loans", "turned"]
    assert trace.came_from("turned", "loans")
    assert trace.came_from("loans", "turned")
    assert str(trace).endswith("forge them.")


def test_numbers_do_not_grow_on_a_way_there_and_back(tmp_path: Path) -> None:
    project = zkp.Project(tmp_path / "project")
    project.commit(LOANS, "loans")
    cents = LOANS.assign(income=LOANS.income * 100, age=LOANS.age + 1)
    there = [zkp.derive(income="income * 100", age="age + 1")]
    back = [zkp.derive(income="income * 0.01", age="age - 1")]
    receipts = [project.prove(cents, there, name="cents", parents=LOANS)]
    receipts.append(project.prove(LOANS, back, parents=cents))
    trace = zkp.trace(receipts)
    assert trace
    assert trace.came_from("cents", "loans")
    assert trace.came_from("loans", "cents")


def test_a_proof_counts_for_more_than_an_assertion(tmp_path: Path) -> None:
    project = zkp.Project(tmp_path / "project")
    loans, grades = project.commit(LOANS, "loans"), project.commit(GRADES, "grades")
    adults = LOANS[LOANS.age >= 18]
    said = project.prove(adults, name="adults", parents=grades)
    trace = zkp.trace([said, project.prove(adults, [zkp.filter("age >= 18")], parents=loans)])
    assert trace.came_from("adults", "loans")
    assert not trace.came_from("adults", "grades")
    assert not trace, "it holds something that has no proof"
    assert "Also asserted: `adults` is said to come from `grades`; nothing about it is proven." in str(trace)


def test_rows_that_were_appended_came_from_nowhere(tmp_path: Path) -> None:
    project = zkp.Project(tmp_path / "project")
    loans, more = project.commit(LOANS, "loans"), LOANS.assign(income=1)
    both = pd.concat([LOANS, more], ignore_index=True)
    grown = project.prove(both, [zkp.append()], name="grown", parents=loans)
    old = project.prove(both[both.age > 30], [zkp.filter("age > 30")], name="old", parents=both)
    sums = pd.DataFrame({"grade": ["a", "b", "invented"], "n": [20, 20, 0]})
    rates = project.prove(sums, [zkp.grouped("grade", n="size")], name="rates", parents=loans)
    trace = zkp.trace([grown, old, rates])
    for table, longer in (("grown", "grown"), ("old", "grown"), ("rates", "rates")):
        answer = trace.came_from(table, "loans")
        assert not answer
        assert f"But `{longer}` has further rows" in str(answer)
        assert trace.came_from(table, "loans", allow_asserted=True)
    # Where another proof says what was appended, that one counts.
    whole = project.prove(both, [zkp.concat(loans, project.commit(more, "more"))])
    trace = zkp.trace([grown, old, whole])
    assert trace.came_from("old", "loans", "more")
    assert not trace.came_from("old", "loans")
