from __future__ import annotations

import json
import os
import shutil
import signal
import stat
import subprocess
import sys
import time
from pathlib import Path

import pandas as pd
import pyarrow as pa
import pyarrow.feather
import pytest

from zkp_nb.cli import run
from zkp_nb.cli.commands import commands


@pytest.fixture
def here(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """A working directory with a table in several formats, and parts of it."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.delenv("ZKP_NB_PROJECT", raising=False)
    incomes = [1000 + 37 * number for number in range(40)]
    loans = pd.DataFrame({"age": range(8, 48), "income": incomes, "grade": ["a", "b"] * 20})
    loans.to_csv("loans.csv", index=False)
    loans.to_parquet("loans.parquet", index=False)
    pyarrow.feather.write_feather(pa.Table.from_pandas(loans, preserve_index=False), "loans.arrow")
    loans[loans.age >= 18].to_csv("adults.csv", index=False)
    loans[:30].to_csv("train.csv", index=False)
    loans[30:].to_csv("test.csv", index=False)
    return tmp_path


def test_commit_prove_verify_log(here: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert run(["commit", "loans.csv"]) == 0
    assert "`loans` is committed: 40 rows, 3 columns. [committed]" in capsys.readouterr().out
    assert run(["prove", "adults.csv", "--from", "loans.csv", "--where", "age >= 18"]) == 0
    out = capsys.readouterr().out
    assert "age >= 18" in out
    assert "[proven]" in out
    assert (here / "adults.zkp").exists()
    assert run(["verify", "adults.zkp", "--verifier", "native"]) == 0
    assert capsys.readouterr().out.startswith("✓ adults.zkp: ")
    assert run(["log"]) == 0
    assert "committed" in capsys.readouterr().out


@pytest.mark.parametrize("name", ["loans.parquet", "loans.arrow"])
@pytest.mark.usefixtures("here")
def test_formats_do_not_matter(name: str, capsys: pytest.CaptureFixture[str]) -> None:
    assert run(["commit", "loans.csv"]) == 0
    assert run(["commit", name]) == 0
    capsys.readouterr()
    assert run(["log", "--json"]) == 0
    assert len(json.loads(capsys.readouterr().out)) == 1


def test_a_split_and_several_claims(here: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert run(["prove", "train.csv", "test.csv", "--from", "loans.csv", "--out", "split.zkp"]) == 0
    assert run(["prove", "loans.csv", "--claim", 'mean("income")', "--claim", 'between("age", 0, 120)']) == 0
    assert "[proven]" in capsys.readouterr().out
    assert run(["verify", "split.zkp", "loans.zkp"]) == 0
    assert (here / "loans.zkp").stat().st_size < 20_000


def test_a_receipt_is_never_overwritten_by_default(here: Path) -> None:
    assert run(["prove", "loans.csv", "--claim", 'sum("income")']) == 0
    first = (here / "loans.zkp").read_bytes()
    assert run(["prove", "loans.csv", "--claim", 'nulls("income")']) == 0
    assert (here / "loans.zkp").read_bytes() == first
    assert len(list(here.glob("loans-*.zkp"))) == 1


@pytest.mark.slow("workflows")
def test_a_receipt_is_saved_before_it_is_printed(here: Path) -> None:
    """As in `zkp prove ... | head -1`, whose reader is soon gone."""
    reader, writer = os.pipe()
    os.close(reader)
    command = [sys.executable, "-m", "zkp_nb.cli", "prove", "loans.csv", "--claim", 'sum("income")']
    subprocess.run(command, cwd=here, stdout=writer, check=False)
    os.close(writer)
    assert (here / "loans.zkp").exists()


def test_verify_says_which_receipt_fails(here: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert run(["prove", "loans.csv", "--claim", 'sum("income")']) == 0
    good = (here / "loans.zkp").read_bytes()
    (here / "bad.zkp").write_bytes(good.replace(b'"loans"', b'"loams"', 1))
    (here / "empty.zkp").write_bytes(b"")
    (here / "picture.zkp").write_bytes(b"\x89PNG\r\n\x1a\n\x00\xff")
    capsys.readouterr()
    files = ["loans.zkp", "bad.zkp", "empty.zkp", "picture.zkp", "missing.zkp"]
    assert run(["verify", "--json", *files]) == 1
    verdicts = json.loads(capsys.readouterr().out)
    assert [verdict["ok"] for verdict in verdicts] == [True, False, False, False, False]
    assert all(verdict["failure"] for verdict in verdicts[1:])
    assert run(["verify", "bad.zkp"]) == 1
    said = capsys.readouterr()
    assert "REFUSED" in said.out
    assert said.err.startswith("Error: bad.zkp is not accepted. ")


def test_receipts_that_call_different_tables_alike(here: Path, capsys: pytest.CaptureFixture[str]) -> None:
    """A sum of other loans says nothing about these, whatever they are called."""
    assert run(["prove", "loans.csv", "--claim", 'sum("income")', "--out", "sum.zkp"]) == 0
    assert run(["prove", "loans.csv", "--claim", 'nulls("income")', "--out", "nulls.zkp"]) == 0
    pd.DataFrame({"income": [1, 2, 3]}).to_csv("loans.csv", index=False)
    assert (
        run(["prove", "loans.csv", "--claim", 'sum("income")', "--out", "other.zkp", "--project", "x"]) == 0
    )
    capsys.readouterr()
    assert run(["verify", "sum.zkp", "nulls.zkp", "--json"]) == 0
    first, second = (each["tables"]["loans"] for each in json.loads(capsys.readouterr().out))
    assert first == second
    assert run(["verify", "sum.zkp", "nulls.zkp"]) == 0
    said = capsys.readouterr().out
    assert said.count(f"    table  {first} is `loans`\n") == 2
    assert "Note:" not in said
    assert run(["verify", "sum.zkp", "nulls.zkp", "other.zkp"]) == 0
    assert "Note: what 3 receipts call `loans` is not one table" in capsys.readouterr().out


def test_a_folder_of_receipts(here: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert run(["verify", "."]) == 1
    assert "There are no receipts in ." in capsys.readouterr().err
    (here / "all").mkdir()
    for name in ("one", "two"):
        assert run(["prove", "loans.csv", "--claim", 'sum("income")', "--out", f"all/{name}.zkp"]) == 0
    capsys.readouterr()
    assert run(["verify", "all"]) == 0
    assert capsys.readouterr().out.count("✓ ") == 2


def test_a_refusal_is_explained_once(here: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert run(["prove", "adults.csv", "--from", "loans.csv"]) == 0
    (here / "bad.zkp").write_bytes((here / "adults.zkp").read_bytes()[:-9])
    capsys.readouterr()
    assert run(["verify", "bad.zkp"]) == 1
    said = capsys.readouterr()
    assert said.out == "✗ bad.zkp: REFUSED\n"
    assert said.err.count("damaged") == 1


@pytest.mark.skipif(os.name == "nt", reason="no file can have such a name there")
def test_a_file_name_forges_no_verdict(here: Path, capsys: pytest.CaptureFixture[str]) -> None:
    name = "a\n✓ good.zkp: `loans` has no nulls. [proven]\x1b[2K\u202e.zkp"
    (here / name).write_bytes(b"nothing")
    assert run(["verify", name, f"missing {name}"]) == 1
    said = capsys.readouterr()
    lines = (said.out + said.err).splitlines()
    assert not any(line.startswith("✓") for line in lines)
    assert all(line.isprintable() for line in lines)
    assert r"a\n✓ good.zkp" in lines[0]


def test_an_asserted_receipt_is_no_proof(here: Path, capsys: pytest.CaptureFixture[str]) -> None:
    pd.DataFrame({"other": [1, 2, 3]}).to_csv("other.csv", index=False)
    assert run(["prove", "other.csv", "--from", "loans.csv"]) == 0
    assert "[asserted]" in capsys.readouterr().out
    assert run(["verify", "other.zkp"]) == 1
    said = capsys.readouterr()
    assert said.out.startswith("~ other.zkp: ")
    assert said.err.startswith("Not confirmed.")
    assert "--allow asserted" in said.err
    assert run(["verify", "other.zkp", "--allow=asserted"]) == 0
    assert not capsys.readouterr().err


def test_a_log_that_the_reader_knows(here: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert run(["prove", "loans.csv", "--claim", 'sum("income")']) == 0
    capsys.readouterr()
    assert run(["log"]) == 0
    key = capsys.readouterr().out.splitlines()[1].removeprefix("key").strip()
    assert run(["verify", "loans.zkp", "--ledger-key", key, "--json"]) == 0
    assert json.loads(capsys.readouterr().out)[0]["log_known"]
    assert (here / ".zkp").is_dir()


@pytest.mark.usefixtures("here")
def test_a_log_that_the_reader_does_not_know(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    assert run(["commit", "loans.csv", "--project", "other"]) == 0
    capsys.readouterr()
    assert run(["log", "--project", "other"]) == 0
    other = capsys.readouterr().out.splitlines()[1].removeprefix("key").strip()
    assert run(["prove", "loans.csv", "--claim", 'sum("income")']) == 0
    monkeypatch.setenv("ZKP_NB_DATA", str(tmp_path / "an auditor's"))
    assert run(["verify", "loans.zkp"]) == 0
    assert run(["verify", "loans.zkp", "--ledger-key", other]) == 1
    assert "none of those that you know" in capsys.readouterr().err


@pytest.mark.usefixtures("here")
def test_receipts_of_a_log_with_two_histories(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    assert run(["commit", "loans.csv"]) == 0
    shutil.copytree(".zkp", "copy")
    assert run(["prove", "loans.csv", "--claim", 'sum("income")', "--out", "a.zkp"]) == 0
    monkeypatch.setenv("ZKP_NB_DATA", str(tmp_path / "nothing seen yet"))
    assert run(["prove", "loans.csv", "--claim", 'sum("age")', "--out", "b.zkp", "--project", "copy"]) == 0
    monkeypatch.setenv("ZKP_NB_DATA", str(tmp_path / "an auditor's"))
    assert run(["verify", "a.zkp"]) == run(["verify", "b.zkp"]) == run(["verify", "a.zkp", "a.zkp"]) == 0
    capsys.readouterr()
    assert run(["verify", "a.zkp", "b.zkp"]) == 1
    said = capsys.readouterr()
    assert "✓" not in said.out
    assert said.err.count("It signed two different histories of the same length.") == 2


@pytest.mark.usefixtures("here")
@pytest.mark.parametrize(
    ("arguments", "code", "words"),
    [
        (["commit", "missing.csv"], 1, "missing.csv"),
        (["commit", "notes.txt"], 1, "no file"),
        (["commit", "loans.csv", "--scale", "x"], 1, "column=digits"),
        (["commit"], 2, "Missing argument"),
        (["prove", "loans.csv", "--claim", "mean(income)"], 1, "not a constant"),
        (["prove", "loans.csv", "--claim", "__import__('os').abort()"], 1, "no claim called"),
        (["prove", "loans.csv", "--claim", 'mean("nothing")'], 1, "nothing"),
        (["prove", "loans.csv", "--claim", 'between("age", 9, 47)'], 1, "age"),
        (["prove", "loans.csv", "--where", "age >="], 1, "cannot be read"),
        (["prove", "train.csv", "test.csv", "--claim", 'mean("age")'], 1, "Several tables"),
        (["prove", "train.csv", "--from", "missing.csv"], 1, "missing.csv"),
        (
            ["prove", "loans.csv", "--claim", 'sum("age")', "--out", "no/such/folder.zkp"],
            1,
            "cannot be written",
        ),
        (["verify"], 2, "Missing argument"),
        (["verify", "x.zkp", "--verifier", "trust"], 2, "Invalid value"),
        (["verify", "x.zkp", "--ledger-key", "my city log"], 2, "name+id+base64"),
        (["log"], 1, "no project"),
        (["log", "-n", "0"], 2, "Invalid value"),
        (["setup", "prepare", "--rows", "20000000"], 1, "largest"),
        (["bench", "--rows", "many"], 2, "not a valid integer"),
        (["bench", "--statement", "nonsense"], 1, "nonsense"),
        (["fly"], 2, "No such command"),
    ],
)
def test_bad_input_gets_a_sentence(
    arguments: list[str], code: int, words: str, capsys: pytest.CaptureFixture[str]
) -> None:
    assert run(arguments) == code
    said = capsys.readouterr().err
    assert words in said
    assert "Traceback" not in said


@pytest.mark.parametrize("content", [b"", b"\x00\x01\x02", b"PAR1", b"a,b\n1\n2,3,4\n"])
@pytest.mark.parametrize("suffix", [".csv", ".parquet", ".arrow"])
def test_a_damaged_file_gets_a_sentence(
    here: Path, content: bytes, suffix: str, capsys: pytest.CaptureFixture[str]
) -> None:
    (here / f"damaged{suffix}").write_bytes(content)
    assert run(["commit", f"damaged{suffix}"]) == 1
    assert capsys.readouterr().err.startswith("Error: ")


def test_a_project_has_its_folder_for_itself(here: Path, capsys: pytest.CaptureFixture[str]) -> None:
    """Else `git add .` publishes its private key."""
    before = sorted(here.iterdir())
    assert run(["log", "--project", "."]) == 1
    assert "There is no project in" in capsys.readouterr().err
    assert run(["commit", "loans.csv", "--project", "."]) == 1
    assert "other files" in capsys.readouterr().err
    assert sorted(here.iterdir()) == before
    (here / "empty").mkdir(mode=0o755)
    assert run(["log", "--project", "empty"]) == 1
    assert not list((here / "empty").iterdir())
    assert run(["commit", "loans.csv", "--project", "empty"]) == 0
    assert (here / "empty" / ".gitignore").read_text() == "*\n"
    if os.name == "posix":
        assert stat.S_IMODE((here / "empty").stat().st_mode) == 0o700


def test_a_project_that_is_a_file(here: Path, capsys: pytest.CaptureFixture[str]) -> None:
    (here / ".zkp").write_text("a file where the folder should be")
    assert run(["commit", "loans.csv"]) == 1
    assert capsys.readouterr().err.startswith("Error: ")


@pytest.mark.slow("workflows")
@pytest.mark.skipif(os.name == "nt", reason="no process can send that to one other there")
def test_ctrl_c_ends_with_a_sentence(here: Path) -> None:
    draw = pd.DataFrame({f"c{number}": range(400_000) for number in range(8)})
    draw.to_parquet(here / "large.parquet")
    command = [sys.executable, "-m", "zkp_nb.cli", "commit", "large.parquet"]
    process = subprocess.Popen(command, cwd=here, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
    while not (here / ".zkp" / "vault.sqlite").exists():
        time.sleep(0.01)
        assert process.poll() is None
    process.send_signal(signal.SIGINT)
    out, err = process.communicate(timeout=60)
    # A shell shows both as 130. CPython ends by the signal if it arrived in generated code, such as a dataclass's.
    assert process.returncode in (130, -signal.SIGINT), (out, err)
    assert err.strip().startswith("Stopped.")
    assert "Traceback" not in err


def test_the_program_is_installed_under_its_name(here: Path) -> None:
    program = Path(sys.executable).with_name("zkp")
    command = [str(program)] if program.exists() else [sys.executable, "-m", "zkp_nb.cli"]
    done = subprocess.run([*command, "--help-all"], cwd=here, capture_output=True, text=True, check=True)
    assert all(command.name in done.stdout for command in commands if command.name)


@pytest.mark.slow("workflows")
@pytest.mark.parametrize("encoding", ["cp437", "cp1252", "utf-8"])
def test_output_fits_into_every_code_page(here: Path, encoding: str) -> None:
    """Windows gives files and pipes an old one."""
    assert run(["prove", "loans.csv", "--claim", 'sum("income")']) == 0
    (here / "loans.zkp").rename(here / "Δοκιμή.zkp")
    code = "from zkp_nb.cli import run; raise SystemExit(run(['verify', 'Δοκιμή.zkp']))"
    environment = os.environ | {"PYTHONIOENCODING": encoding}
    done = subprocess.run(
        [sys.executable, "-c", code], cwd=here, env=environment, capture_output=True, check=False
    )
    assert done.returncode == 0, done.stderr
    said = done.stdout.decode(encoding)
    assert said.startswith("✓ Δοκιμή.zkp: " if encoding == "utf-8" else "+ <U+0394><U+03BF>"), said


@pytest.mark.slow("workflows")
@pytest.mark.parametrize("command", ["verify", "trace"])
def test_receipts_need_no_compiled_module_and_no_frames_libraries(here: Path, command: str) -> None:
    assert run(["prove", "loans.csv", "--claim", 'sum("income")']) == 0
    missing = ["pandas", "polars", "IPython", "zkp_nb._core"]
    modules = f"sys.modules.update(dict.fromkeys({missing!r}))"
    code = f"import sys; {modules}; from zkp_nb.cli import main; main([{command!r}, 'loans.zkp', '--allow', 'draft'])"
    environment = {name: value for name, value in os.environ.items() if not name.startswith("ZKP_")}
    done = subprocess.run(
        [sys.executable, "-c", code], cwd=here, env=environment, capture_output=True, text=True, check=False
    )
    assert done.returncode == 0, done.stderr
    assert "The sum of income in `loans` is " in done.stdout
