"""The worker runs a script like Python does, but changes no file."""

from contextlib import closing

import pytest

from zkp_nb.frontends.python.script import Script
from zkp_nb.stories.methods.running.runs import Request, Worker

START = """
import glob, os, shutil, sqlite3, sys, tempfile, pandas as pd, polars as pl, pyarrow.parquet as pq
from pathlib import Path
here = Path(__file__).resolve().parent
df, kept = pd.read_csv("data/in.csv"), here / "data" / "kept.csv"
"""


@pytest.fixture(scope="module")
def worker(tmp_path_factory):
    with closing(Worker(tmp_path_factory.mktemp("scratch"))) as shared:
        yield shared


@pytest.fixture
def run(tmp_path, worker):
    def contents():
        return {path: path.is_file() and path.read_bytes() for path in tmp_path.rglob("*")}

    def run_code(code, time_limit=300, is_module=False):
        (tmp_path / "job.py").write_text(START + code)
        before = contents()
        result = worker.run(
            Request(Script("job" if is_module else "job.py", tmp_path, (), is_module)), time_limit
        )
        assert contents() == before
        return result

    (tmp_path / "data").mkdir()
    for name, text in {"in.csv": "a\n1\n", "kept.csv": "old", "helper.py": "calls = []"}.items():
        (tmp_path / "data" / name).write_text(text)
    return run_code


@pytest.mark.slow("methods", one_in=4)
@pytest.mark.parametrize(
    "code",
    [
        "df.to_csv(kept, index=False); assert pd.read_csv('data/kept.csv').equals(df)",
        "df.to_parquet(path=str(kept)); assert pd.read_parquet(kept).equals(df)",
        "pl.scan_csv('data/in.csv').sink_parquet(kept); assert len(pl.read_parquet(kept)) == 1",
        "pq.write_table(pl.from_pandas(df).to_arrow(), kept); assert len(pq.read_table(kept)) == 1",
        "with open(kept, 'a') as file: file.write('er')\nassert kept.read_text() == 'older'",
        "kept.unlink(); assert not kept.exists() and 'kept.csv' not in os.listdir('data')",
        "shutil.rmtree(here / 'data'); os.makedirs('data/new'); assert os.listdir('data') == ['new']",
        "shutil.copy2('data/in.csv', kept); os.rename(kept, 'moved.csv'); assert glob.glob('*.csv') == ['moved.csv']",
        "os.chdir(here / 'data'); assert Path.cwd() == kept.parent; df.to_csv('../new.csv')",
        "df.to_sql('t', sqlite3.connect(here / 'new.db'))",
        "with tempfile.TemporaryDirectory() as folder: df.to_csv(f'{folder}/t.csv')",
        "with tempfile.NamedTemporaryFile(dir=here, delete=False) as file: pass\nos.replace(file.name, kept)",
        "sys.path.append('data'); import helper; helper.calls.append(1); assert helper.calls == [1]",
        "df.zkp.publish(kept); assert pd.read_csv(kept).equals(df)",
        "import duckdb; assert len(duckdb.connect().sql('FROM df').df()) == 1",
    ],
)
def test_a_script_sees_its_own_changes_and_nobody_else_does(run, code):
    assert run(code).failure is None
    assert run(code, is_module=True).failure is None


@pytest.mark.slow("methods", one_in=3)
@pytest.mark.parametrize(
    "code",
    [
        "import io; io.FileIO(kept, 'w')",
        "os.system(f'echo > {kept}')",
        "import duckdb; duckdb.sql(f\"COPY df TO '{kept}'\")",
    ],
)
def test_a_change_that_cannot_be_redirected_is_refused(run, code):
    assert "Permission" in run(code).failure.text


@pytest.mark.slow("methods")
def test_it_recovers_from_a_script_that_never_ends(run):
    assert "does not end" in run("while True: pass", time_limit=0.2).failure.text
    assert [path.name for path in run("df.to_csv('out.csv')").frames.written] == ["out.csv"]


@pytest.mark.slow("methods")
def test_options_are_restored_without_matplotlib(run):
    assert run("pd.options.display.max_rows = 3").failure is None
    assert run("assert pd.options.display.max_rows > 3 and not sys.modules.get('matplotlib')").failure is None


@pytest.mark.slow("methods")
def test_a_worker_that_dies_reports_its_traceback(run):
    text = run("import pickle; pickle.dumps = lambda _: 1 / 0").failure.text
    assert "in _answer" in text
    assert "ZeroDivisionError" in text


@pytest.mark.slow("methods")
def test_a_package_that_pip_put_beside_the_script_is_a_library(run, tmp_path):
    (tmp_path / "charts-1.dist-info").mkdir()
    (tmp_path / "charts-1.dist-info/RECORD").write_text("charts.py,,")
    (tmp_path / "charts.py").write_text("def draw(): raise ValueError")
    assert run("import charts; charts.draw()").failure.origin == "accident"
