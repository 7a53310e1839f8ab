"""A trail is the same however a delivery is read, whenever its job runs, and from a notebook or from a script."""

import json
import os
import subprocess
import sys
from collections import Counter
from contextlib import contextmanager
from functools import partial
from pathlib import Path

import pandas as pd
import pytest

import zkp_nb as zkp
from tests.stories.results.conftest import party
from tests.verification.trails.conftest import PARTS, READ, SPLIT, STEPS, check, kernel
from tests.verification.trails.deliveries_helpers import TRACK
from zkp_nb import _core
from zkp_nb.notebook import session

pytestmark = pytest.mark.slow("workflows")

PAID = 'paid = pd.read_parquet("clean/paid.parquet")'
OLDER = "out = paid[paid.age >= 30]"
DELIVER = 'zkp.deliver("next", out=out)'


@contextmanager
def colleague():
    with party("colleague"):
        zkp.create_key("colleague@example.org")
        yield


def assert_confirmed(folder, signed):
    audit = check(folder, signed.editor)
    assert audit.verdict == "confirmed", "\n".join(audit.lines())


@pytest.mark.parametrize(
    "cells",
    [
        [f"{TRACK}\n{PAID}", OLDER],
        [TRACK, 'paid = pd.read_parquet("clean/paid.parquet", columns=["pay", "age"])', OLDER],
        [TRACK, 'pay = pd.read_parquet("out/y_train.parquet").squeeze()', "out = pay[pay > 30_000]"],
    ],
    ids=["first cell", "some columns", "series"],
)
def test_a_delivered_file_continues_its_trail_however_it_is_read(delivered, cells):
    with colleague(), kernel(*cells, DELIVER):
        pass
    assert_confirmed("next", delivered)


def test_a_later_cell_may_move_the_delivery_before_its_job_runs(delivered):
    with colleague(), kernel(TRACK) as notebook:
        with session.lock:
            for cell in (PAID, "import os\nos.rename('clean', 'archived')", OLDER):
                notebook.run(cell)
        notebook.run(DELIVER)
    assert_confirmed("next", delivered)


def test_a_read_that_failed_is_tried_again(delivered):
    os.rename("clean/paid.opening", "late")
    with colleague(), kernel(TRACK, PAID, OLDER, "%zkp_track wait") as notebook:
        os.rename("late", "clean/paid.opening")
        with session.lock:
            notebook.run(PAID)
            notebook.run(OLDER)
        notebook.run(DELIVER)
    assert_confirmed("next", delivered)


def test_each_iteration_of_nested_loops_delivers_its_own_steps(signed):
    loops = """
for least in (25, 35):
    for column in ("age", "pay"):
        part = staff.loc[staff.age >= least, ["team", column]]
        if (least, column) != (25, "age"):
            zkp.deliver(f"{column}_{least}", part=part)
"""
    with kernel(TRACK, READ, loops):
        pass
    for folder in ("pay_25", "age_35", "pay_35"):
        assert_confirmed(folder, signed)
        assert f"age >= {folder[-2:]}" in "\n".join(check(folder, signed.editor).lines())


def test_a_second_run_of_untracked_and_tracked_cells_adds_no_step(signed):
    cells = (
        f"{READ}\n%zkp_commit staff\nolder = staff[staff.age >= 30]",
        "counts = older.groupby('team', as_index=False).size()\ncounts.zkp.prove()",
        f"{TRACK}\nyoung = staff[staff.age < 45]\nzkp.deliver('young', young=young)",
        "%zkp_track wait",
    )
    logs = []
    for _ in range(2):
        with kernel(*cells):
            logs.append([line.sentence for line in session.project().log(100)])
    assert logs[1] == logs[0]


def test_a_second_run_delivers_without_a_proof_an_opening_or_a_commitment(signed, monkeypatch):
    parts = ", ".join(f"{part}={part}" for part in PARTS)
    cells = TRACK, READ, *STEPS, *SPLIT, f'zkp.deliver("out", {parts})'
    calls = Counter()

    def counted(name, function, *args, **options):
        calls[name] += 1
        return function(*args, **options)

    for name in ("commit", "prove", "open_table"):
        monkeypatch.setattr(_core, name, partial(counted, name, getattr(_core, name)))
    with kernel(*cells):
        assert calls.keys() == {"commit", "prove", "open_table"}
    calls.clear()
    with kernel(*cells):
        assert not calls
    assert_confirmed("out", signed)


def test_a_block_continues_a_delivery(delivered):
    with colleague():
        with zkp.track():
            paid = pd.read_parquet("clean/paid.parquet", columns=["age", "pay"])
            older = paid[paid.age >= 30]
        zkp.deliver("next", older=older)
        session.close()
    assert_confirmed("next", delivered)


def zkp_run(script, *options):
    Path("job.py").write_text(script)
    command = [sys.executable, "-m", "zkp_nb.cli", "run", "--json", *options, "job.py"]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    assert done.stdout, done.stderr
    return json.loads(done.stdout.splitlines()[-1])


def test_a_script_delivers_the_tables_of_pandas_and_of_duckdb(signed):
    script = """
import duckdb, pandas as pd
from pathlib import Path
source = Path("staff.csv")
staff = pd.read_csv(source)
staff[staff.age >= 30].to_csv("older.csv", index=False)
teams = duckdb.sql(f"SELECT team, max(age) AS age FROM '{source}' GROUP BY team ORDER BY team").df()
teams.to_parquet("teams.parquet")
with duckdb.connect() as database:
    database.execute("COPY (SELECT team, age FROM read_csv('staff.csv') WHERE age < 40) TO 'young.parquet'")
    database.sql("SELECT age FROM 'staff.csv' WHERE age > 25").write_parquet("ages.parquet")
"""
    told = zkp_run(script, "--deliver", "next")
    grades = {Path(output["file"]).stem: output["exact"] for output in told["outputs"]}
    assert grades == dict.fromkeys(["older", "teams", "young", "ages"], True), told
    assert (told["exit_code"], told["trouble"]) == (0, "")
    assert {file.stem for file in Path("next").glob("*.parquet")} == grades.keys()
    assert {source["table"] for source in told["inputs"]} == {"staff"}
    assert check("next", signed.editor).status != "failed"


def test_no_written_table_passes_in_silence(signed):
    script = """
import csv, pandas as pd, pyarrow as pa, pyarrow.parquet as pq
staff = pd.read_csv("staff.csv")
pq.write_table(pa.table(staff), "arrow.parquet")
with open("rows.csv", "w") as file:
    csv.writer(file).writerows(staff.values.tolist())
"""
    told = zkp_run(script, "--deliver", "next")
    assert {Path(output["file"]).name: output["status"] for output in told["outputs"]} == {
        "arrow.parquet": "failed",
        "rows.csv": "failed",
    }
    assert told["exit_code"] == 1
    assert "Nothing was delivered. No step to arrow.parquet and rows.csv is logged." in told["trouble"]
    assert not Path("next").exists()
