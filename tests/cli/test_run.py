"""Scripts as people write them, run by `zkp run` in a process of their own."""

from __future__ import annotations

import json
import shutil
import signal
import subprocess
import sys
import time
from pathlib import Path
from typing import Any

import numpy as np
import pandas as pd
import pytest

from zkp_nb import trace, verify
from zkp_nb.cli import run

pytestmark = pytest.mark.slow("workflows")

SCRIPTS = Path(__file__).with_name("scripts")


@pytest.fixture
def here(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """A working directory with people, whole and by state, and the scripts."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.delenv("ZKP_NB_PROJECT", raising=False)
    shutil.copytree(SCRIPTS, tmp_path, dirs_exist_ok=True)
    dice = np.random.default_rng(0)
    people = pd.DataFrame(
        {
            "age": dice.integers(12, 80, 120),
            "hours": dice.integers(10, 60, 120).astype(float),
            "income": dice.integers(10, 90, 120) * 1000,
            "state": dice.choice(["CA", "NY", "TX"], 120),
            "born": pd.date_range("1980-01-01", periods=120).astype(str),
        }
    )
    people["rich"] = (people.income > 50_000).astype(int)
    people.loc[::13, "hours"] = None
    people.to_parquet("people.parquet", index=False)
    people.to_csv("people.csv", index=False)
    for state, part in people.groupby("state"):
        part.to_csv(f"part_{state}.csv", index=False)
    return tmp_path


def _zkp_run(*words: str, code: int = 0) -> subprocess.CompletedProcess[str]:
    done = subprocess.run([*_COMMAND, *words], capture_output=True, text=True, check=False)
    assert done.returncode == code, done.stderr
    return done


_COMMAND = [sys.executable, "-m", "zkp_nb.cli", "run"]


def _told(*words: str, code: int = 0) -> dict[str, Any]:
    """What `--json` says of a run, its outputs by the names of their files."""
    told = json.loads(_zkp_run("--json", *words, code=code).stdout.splitlines()[-1])
    assert told["exit_code"] == code
    assert told["trouble"] == ""
    told["outputs"] = {Path(each["file"]).name: each for each in told["outputs"]}
    return dict(told)


def test_functions_and_arguments(here: Path, tmp_path_factory: pytest.TempPathFactory) -> None:
    done = _zkp_run("etl.py", "people.csv", "--least", "21")
    assert done.stdout.endswith(" adults\n")
    assert "✓ out/adults.parquet: `adults, version 3`, id " in done.stderr
    assert "`adults, version 3` came from `people` by 3 proven steps." in done.stderr
    assert "GROUP BY state" in done.stderr
    # Somebody else gets the folder, and nothing of the project.
    given = shutil.copytree(here / "out", tmp_path_factory.mktemp("given") / "out")
    shutil.rmtree(here / ".zkp")
    said = trace(given)
    assert said.came_from("states", "people")
    (step,) = said.table("adults").steps
    assert "FROM people WHERE age >= 21 ORDER BY rowid" in step.sentence
    for name in ("adults.parquet", "states.csv"):
        files = [f"{given / name}.zkp", "--table", str(given / name)]
        assert run(["verify", *files]) == 0
    (given / "states.csv").write_text((given / "states.csv").read_text().replace("CA", "WA"))
    table, opening = given / "states.csv", given / "states.csv.opening"
    assert not verify(given / "states.csv.zkp", table=table, opening=opening).valid


@pytest.mark.usefixtures("here")
def test_training() -> None:
    told = _told("training.py")
    assert [each["table"] for each in told["inputs"]] == ["people"]
    outputs = told["outputs"]
    for name in ("train.parquet", "test.parquet"):
        assert outputs[name]["status"] == "proven"
        assert "is exactly the result (the owner chose the seed 0" in outputs[name]["sentences"][0]
    assert outputs["scored.feather"]["status"] == "proven"
    assert "AS predicted" in outputs["scored.feather"]["sentences"][0]
    assert outputs["scored.feather"]["opening"]
    assert outputs["published.csv"]["status"] == "proven"
    assert any("risk" in each for each in outputs["published.csv"]["sentences"])


@pytest.mark.usefixtures("here")
def test_polars_and_lazy_frames() -> None:
    outputs = _told("lazy.py")["outputs"]
    assert {name: each["status"] for name, each in outputs.items()} == dict.fromkeys(
        ["states.csv", "adults.parquet", "ca.arrow"], "proven"
    )
    assert all("came from `people`" in each["sentences"][-1] for each in outputs.values())
    assert all(each["opening"] for each in outputs.values())


@pytest.mark.usefixtures("here")
def test_many_files_classes_and_modules() -> None:
    told = _told("--out", "receipts", "reports.py", ".", "--least", "30")
    outputs = told["outputs"]
    assert {name: each["status"] for name, each in outputs.items()} == dict.fromkeys(
        ["CA.parquet", "NY.parquet", "TX.parquet", "richest.parquet", "report.csv"], "proven"
    )
    parts = {each["id"] for each in told["inputs"] if each["table"].startswith("part_")}
    said = trace("receipts")
    assert {*said.roots(outputs["CA.parquet"]["id"])} == parts
    assert {*said.roots(outputs["richest.parquet"]["id"])} == parts
    assert "income > 60000" in outputs["richest.parquet"]["sentences"][0]
    # Whoever gets receipts need not get what opens the tables.
    assert not [*Path("receipts").rglob("*.opening")]


def test_a_script_that_fails(here: Path) -> None:
    (here / "fails.py").write_text(
        "import pandas as pd\n"
        "def check(df):\n"
        "    if (df.age < 18).any():\n"
        "        raise ValueError('minors')\n"
        "people = pd.read_parquet('people.parquet')\n"
        "few = people[people.state == 'CA']\n"
        "few.to_parquet('few.parquet')\n"
        "check(few)\n"
        "few.to_parquet('checked.parquet')\n"
    )
    done = _zkp_run("fails.py", code=1)
    assert "line 4, in check" in done.stderr
    assert "zkp_nb" not in done.stderr.partition("●")[0]
    assert "✓ few.parquet: `few`, id " in done.stderr
    assert trace("few.parquet.zkp").came_from("few", "people")
    assert not (here / "checked.parquet.zkp").exists()


@pytest.mark.usefixtures("here")
@pytest.mark.parametrize("end", ["raises", "three"])
def test_a_script_sees_and_says_what_it_does_with_python(end: str) -> None:
    plain = subprocess.run([sys.executable, "as_python.py", end], capture_output=True, text=True, check=False)
    done = subprocess.run([*_COMMAND, "-q", "as_python.py", end], capture_output=True, text=True, check=False)
    assert (done.returncode, done.stdout, done.stderr) == (plain.returncode, plain.stdout, plain.stderr)
    assert "bye" in done.stdout


def test_what_cannot_be_followed_is_not_called_proven(here: Path) -> None:
    """Variables that other functions change meanwhile, loops without end, and code that nobody can read."""
    (here / "odd.py").write_text(
        "import pandas as pd\n"
        "people = pd.read_parquet('people.parquet').dropna()\n"
        "def swapped(first, second):\n"
        "    return second, first\n"
        "old = people[people.age > 50]\n"
        "young = people[people.age < 30]\n"
        "young, old = swapped(young, old)\n"
        "young.to_parquet('young.parquet')\n"
        "exec('hidden = people.assign(age=people.age + people.index % 3)')\n"
        "hidden.to_parquet('hidden.parquet')\n"
        "other = people.head(20)\n"
        "for turn in range(100):\n"
        "    other = pd.DataFrame({'x': range(turn, turn + 3), 'y': [turn * turn, 5, 7]})\n"
        "last = other.assign(z=1)\n"
        "last.to_parquet('last.parquet')\n"
        "def least(df, age=None):\n"
        "    if age is None: return df\n"
        "    df = df[df.age > age]\n"
        "    return df\n"
        "least(people, 40).to_parquet('some.parquet')\n"
        "def load(path): return pd.read_csv(path)\n"
        "parts = [least(load(f'part_{state}.csv')) for state in ('NY', 'CA')]\n"
        "pd.concat(parts).to_parquet('both.parquet')\n"
        "often = pd.concat([pd.read_parquet('people.parquet') for _ in range(70)])\n"
        "often.to_parquet('often.parquet')\n"
    )
    outputs = _told("odd.py")["outputs"]
    assert "WHERE age > 40" in outputs["some.parquet"]["sentences"][0]
    assert all(f"FROM part_{state}" in outputs["both.parquet"]["sentences"][0] for state in ("NY", "CA"))
    # It holds what `old` was made of.
    assert "age > 50" in outputs["young.parquet"]["sentences"][0]
    assert outputs["hidden.parquet"]["status"] == "asserted"
    assert outputs["often.parquet"]["status"] == "committed"
    said = trace([each for output in outputs.values() for each in output["receipts"]])
    roots = [said.records[each] for each in said.roots(outputs["last.parquet"]["id"])]
    assert [(each.name.partition(",")[0], each.n_rows) for each in roots] == [("other", 3)]


def test_a_file_that_holds_another_table(here: Path) -> None:
    (here / "rounds.py").write_text(
        "import sys\n"
        "import pandas as pd\n"
        "people = pd.read_csv('people.csv')\n"
        "shares = people[['age']].assign(share=people.income / 7)\n"
        "shares.to_csv('shares.csv', float_format=sys.argv[1])\n"
    )
    exact = _told("rounds.py", "%.17g")["outputs"]["shares.csv"]
    assert exact["opening"]
    assert Path(exact["opening"]).exists()
    rounded = _told("rounds.py", "%.1f")["outputs"]["shares.csv"]
    assert rounded["opening"] is None
    assert rounded["remark"].startswith("Your table is not `shares`.")
    assert not Path(exact["opening"]).exists()


def test_a_notebook_is_run_as_a_script(here: Path) -> None:
    cells = [
        "%load_ext zkp_nb\n%zkp_track on\n%matplotlib inline",
        "import pandas as pd\npeople = pd.read_csv('people.csv')\npeople.head()",
        "def grown(df):\n    return df[df.age >= 18]",
        "adults = grown(people)\n!echo from a shell > said.txt",
        "%zkp_prove adults mean('income')\nadults.to_csv('adults.csv', index=False)",
    ]
    notebook = {"cells": [{"cell_type": "code", "source": each} for each in cells]}
    (here / "analysis.ipynb").write_text(json.dumps(notebook))
    done = _zkp_run("analysis.ipynb")
    assert (
        "from a shell" in (here / "said.txt").read_text()
    )  # a busy machine can lose the end of a pty's output
    assert "The mean of income in `adults`" in done.stdout
    assert "✓ adults.csv: `adults`, id " in done.stderr


def test_a_notebook_may_use_a_pool_of_processes(here: Path) -> None:
    source = "import multiprocessing\nwith multiprocessing.Pool(1) as pool: print(pool.map(abs, [-7]))"
    cell = {"cell_type": "code", "source": source, "execution_count": None}
    (here / "pool.ipynb").write_text(json.dumps({"cells": [cell]}))
    assert "[7]" in _zkp_run("pool.ipynb").stdout


@pytest.mark.skipif(sys.platform == "win32", reason="Ctrl-C is no signal there")
def test_it_can_be_stopped(here: Path) -> None:
    (here / "waits.py").write_text(
        "import pathlib, time, pandas as pd\n"
        "people = pd.read_csv('people.csv')\n"
        "pathlib.Path('ready').touch()\n"
        # Python does not wake from a sleep for a signal that arrived just before it began.
        "for _ in range(6000): time.sleep(0.1)\n"
    )
    process = subprocess.Popen([*_COMMAND, "waits.py"], stderr=subprocess.PIPE, text=True)
    while not (here / "ready").exists():
        time.sleep(0.01)
        assert process.poll() is None
    process.send_signal(signal.SIGINT)
    _, err = process.communicate(timeout=60)
    assert process.returncode == 130
    assert err.strip().endswith("KeyboardInterrupt")


@pytest.mark.usefixtures("here")
def test_no_such_script() -> None:
    done = _zkp_run("missing.py", code=1)
    assert done.stderr == "Error: missing.py cannot be read. No such file or directory. Check the path.\n"


@pytest.mark.skipif(sys.platform == "win32", reason="links need rights there")
def test_from_another_folder(here: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """By a path that leads up, and by a link; the modules of the script lie where the link leads to."""
    (here / "days.py").write_text("def late(df): return df[df.born >= '1980-02-01']\n")
    (here / "late.py").write_text(
        "import sys, pandas as pd\n"
        "from days import late\n"
        "people = pd.read_csv('../people.csv', parse_dates=['born'])\n"
        "late(people).to_csv(sys.argv[1], index=False)\n"
    )
    (here / "jobs").mkdir()
    (here / "jobs" / "linked.py").symlink_to(here / "late.py")
    monkeypatch.chdir(here / "jobs")
    for number, script in enumerate(["../late.py", "linked.py"]):
        output = _told(script, f"../jobs/{number}.csv")["outputs"][f"{number}.csv"]
        assert output["status"] == "proven"
        assert output["file"] == str(here / "jobs" / f"{number}.csv")
        assert output["opening"], output["remark"]  # midnights are days in CSV


def test_a_module_runs_as_with_python(here: Path) -> None:
    """It sees what `python -m` shows it, imports its neighbours, and is followed into them."""
    (here / "work").mkdir()
    (here / "work" / "__init__.py").write_text("LEAST = 40\n")
    (here / "work" / "steps.py").write_text("def older(df, least): return df[df.age > least]\n")
    (here / "work" / "__main__.py").write_text(
        "import sys, pandas as pd\n"
        "from . import LEAST\n"
        "from .steps import older\n"
        "print(sys.argv, sys.path[0], __name__, __package__, __file__, __spec__.name)\n"
        "older(pd.read_parquet('people.parquet'), LEAST).to_parquet(sys.argv[1])\n"
    )
    (here / "work" / "again.py").write_text("from .__main__ import *\n")
    for module in ("work", "work.again"):
        words = ["-m", module, "older.parquet", "-v"]
        plain = subprocess.run([sys.executable, *words], capture_output=True, text=True, check=True)
        told = _zkp_run("--json", *words).stdout.splitlines()
        assert told[:-1] == plain.stdout.splitlines()
        (output,) = json.loads(told[-1])["outputs"]
        assert "WHERE age > 40" in output["sentences"][0]


@pytest.mark.usefixtures("here")
def test_no_such_module() -> None:
    for name in ("work.missing", "missing", "sys"):
        done = _zkp_run("-m", name, code=1)
        assert done.stderr.startswith(f"Error: There is no module {name} that can be run. ")


def test_a_script_runs_without_a_project(here: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("ZKP_NB_PROJECT", str(here))
    (here / "copies.py").write_text(
        "import pandas as pd\npd.read_csv('people.csv').to_csv('copy.csv')\nprint('done')\n"
    )
    done = _zkp_run("copies.py")
    assert done.stdout == "done\n"
    assert done.stderr.startswith(f"Note: Nothing was followed. A project cannot be created in {here}")
    assert len(done.stderr.splitlines()) == 1


def test_the_summary_of_many_tables_is_short(here: Path) -> None:
    (here / "many.py").write_text(
        "import pandas as pd\n"
        "people = pd.read_csv('people.csv')\n"
        "for least in range(20, 32):\n"
        "    people[people.age > least].to_csv(f'over_{least}.csv', index=False)\n"
    )
    said = _zkp_run("many.py").stderr.splitlines()
    assert sum(line.startswith("✓ ") for line in said) == 10
    assert "and 2 tables more: 2 proven. --json tells all of them." in said
    assert sum(line.startswith("    table: ") for line in said) <= 11
    assert (here / "over_31.csv.zkp").exists()


def test_a_script_without_tables(here: Path) -> None:
    (here / "greets.py").write_text("print('hello')\n")
    done = _zkp_run("greets.py")
    assert (
        done.stderr == "Note: No table was seen that the script wrote to a file, so there are no receipts.\n"
    )


def test_an_asserted_step_before_one_of_several_parts(here: Path) -> None:
    (here / "cut.py").write_text(
        "import pandas as pd\n"
        "df = pd.read_parquet('people.parquet', columns=['state', 'income'])\n"
        "some = df.sample(11)\n"
        "some.to_parquet('some.parquet', index=False)\n"
        "df['income'] = [hash((v, 7)) % 1013 for v in df['income']]\n"
        "df['code'] = df['state'].map({'CA': 0, 'NY': 1, 'TX': 2})\n"
        "df.to_parquet('out.parquet', index=False)\n"
    )
    told = _told("cut.py")
    outputs = told["outputs"]
    assert {"people", "some"} <= {each["name"] for each in told["disclosed"]["tables"]}
    assert {"CA", "NY", "TX"} <= {each["value"] for each in told["disclosed"]["constants"]}
    assert (outputs["some.parquet"]["status"], outputs["some.parquet"]["exact"]) == ("proven", False)
    out = outputs["out.parquet"]
    assert (out["status"], out["exact"], len(out["receipts"])) == ("asserted", False, 2)
    assert [each.name for each in trace(out["receipts"]).sources] == ["people"]
