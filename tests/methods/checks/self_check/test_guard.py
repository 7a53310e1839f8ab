"""However a script writes or sends, checking it changes no file of the author's, and sends nothing."""

import socket
import sqlite3
from contextlib import closing
from textwrap import dedent

import duckdb
import h5py
import nbformat
import pandas as pd
import pytest

from tests.methods.marks.authoring import READ, staff_table
from tests.methods.running import zkp_in
from zkp_nb.frontends.python.script import Location, Script
from zkp_nb.stories.compiler import compile_script
from zkp_nb.stories.methods.making.scripts import make_method
from zkp_nb.stories.methods.marks.marking import mark_notebook
from zkp_nb.stories.methods.running import runs
from zkp_nb.stories.methods.running.runs import Request, Worker
from zkp_nb.stories.methods.running.shown_records import ShownRequest

IMPORTS = """
import asyncio, ctypes, dbm, gzip, io, logging, mmap, multiprocessing, os, pickle, shutil, smtplib, socket, sqlite3
import subprocess, sys, tarfile, urllib.request, zipfile
import duckdb, h5py, httpx, numpy as np, pandas as pd, polars as pl, pyarrow as pa, sqlalchemy
import pyarrow.dataset as ds, pyarrow.parquet as pq
from pathlib import Path
small = pd.DataFrame({"a": [1, 2]})
"""

# HERE is the author's folder. PORT and LOCAL are the addresses of the test's own servers.
PYTHON_ROUTES = [
    "open('HERE/kept.txt', 'w').write('new')",
    "io.FileIO('HERE/kept.txt', 'w')",
    "io.FileIO('kept.txt', 'w')",
    "os.write(os.open('HERE/kept.txt', os.O_WRONLY), b'new')",
    "mmap.mmap(os.open('HERE/kept.txt', os.O_RDWR), 0).write(b'new')",
    "Path('HERE/kept.txt').chmod(0o400)",
    "Path('HERE/kept.txt').touch()",
    "shutil.copy2('staff.csv', 'HERE/kept.txt')",
    "shutil.copytree('parts', 'HERE/copy', dirs_exist_ok=True)",
    "os.link('HERE/kept.txt', 'HERE/linked.txt')",
    "logging.FileHandler('HERE/job.log').close()",
    "gzip.open('HERE/new.gz', 'wb').close()",
    "tarfile.open('HERE/new.tar', 'w').close()",
    "zipfile.ZipFile('HERE/new.zip', 'w').close()",
    "np.save('HERE/new.npy', np.arange(3))",
    "np.arange(3).tofile('HERE/kept.txt')",
    "small.to_excel('HERE/new.xlsx')",
    "small.to_parquet('HERE/parts', partition_cols=['a'])",
    "small.to_sql('t', 'sqlite:///HERE/kept.db', if_exists='append', index=False)",
    "small.to_sql('t', sqlalchemy.create_engine('sqlite:///kept.db'), if_exists='replace')",
    "sqlite3.Connection('HERE/kept.db').executescript('DELETE FROM t')",
    "sqlite3.connect('file:HERE/kept.db?mode=rw', uri=True).executescript('DELETE FROM t')",
    "duckdb.connect('HERE/kept.duckdb').execute('DELETE FROM t').close()",
    "duckdb.sql(\"COPY (SELECT 1) TO 'HERE/kept.txt'\")",
    "ds.write_dataset(pa.table({'a': [1]}), 'HERE/parts', format='csv', existing_data_behavior='delete_matching')",
    "pl.DataFrame({'a': [1]}).write_ipc('HERE/kept.txt')",
    "pl.LazyFrame({'a': [1]}).sink_parquet('HERE/kept.txt')",
    "h5py.File('HERE/kept.h5', 'w').close()",
    "subprocess.run(['touch', 'HERE/new.txt'])",
    "os.system('echo new > HERE/kept.txt')",
    "socket.create_connection(('127.0.0.1', PORT))",
    "socket.socket(type=socket.SOCK_DGRAM).sendto(b'new', ('127.0.0.1', PORT))",
    "socket.socket(socket.AF_UNIX).connect('LOCAL/.s.PGSQL.5432')",
    "urllib.request.build_opener(urllib.request.ProxyHandler({})).open('http://127.0.0.1:PORT', b'new', 1)",
    "httpx.post('http://127.0.0.1:PORT', content=b'new', trust_env=False)",
    "smtplib.SMTP('127.0.0.1', PORT, 'localhost', 1)",
    "import psycopg; psycopg.connect(host='127.0.0.1', port=PORT, connect_timeout=2)",
    "import psycopg; psycopg.connect(host='LOCAL', port=5432, connect_timeout=2)",
    "os.replace('HERE/kept.txt', 'HERE/moved.txt')",
    "shutil.rmtree('HERE/parts')",
]
NATIVE_ROUTES = [
    "ctypes.CDLL(None).unlink(b'HERE/kept.txt')",
    "ctypes.CDLL(None).truncate(b'kept.txt', 0)",
    "ctypes.CDLL(None).chmod(b'HERE/kept.txt', 0o400)",
    "ctypes.CDLL(None).system(b'echo new > HERE/kept.txt; touch HERE/staff.csv; mkdir HERE/new')",
    "pa.OSFile('HERE/kept.txt', 'w')",
    "pa.fs.LocalFileSystem().delete_dir('HERE/parts')",
    "pl.LazyFrame({'a': [1]}).sink_csv(pl.PartitionBy('HERE/parts', key='a'))",
    "h5py.h5f.create(b'HERE/kept.h5')",
    "sqlite3.connect(':memory:').executescript(\"ATTACH 'HERE/kept.db' AS kept; DELETE FROM kept.t\")",
    "duckdb.connect().execute(\"ATTACH 'HERE/kept.duckdb' AS kept; DELETE FROM kept.t\")",
]
ROUTES = NATIVE_ROUTES + PYTHON_ROUTES


class Author:
    """A folder of files, and servers that nothing may reach."""

    def __init__(self, folder, stream, datagram, local):
        self.folder = folder
        self._servers = stream, datagram, local
        self._places = {
            "HERE": str(folder),
            "PORT": str(stream.getsockname()[1]),
            "LOCAL": local.getsockname().rpartition("/")[0],
        }

    def placed(self, code):
        for name, place in self._places.items():
            code = code.replace(name, place)
        return dedent(code)

    def script(self, code):
        (self.folder / "job.py").write_text(IMPORTS + self.placed(code))
        return Script("job.py", self.folder)

    def files(self):
        return {
            path: (path.stat().st_mode, path.is_file() and (path.stat().st_mtime_ns, path.read_bytes()))
            for path in self.folder.rglob("*")
        }

    def assert_untouched(self, before):
        assert self.files() == before
        for server in self._servers:
            server.setblocking(False)
            with pytest.raises(BlockingIOError):
                server.recv(1) if server.type == socket.SOCK_DGRAM else server.accept()

    def run(self, worker, code):
        script = self.script(code)
        before = self.files()
        run = worker.run(Request(script), 300)
        self.assert_untouched(before)
        return run


@pytest.fixture
def author(tmp_path, tmp_path_factory):
    staff_table().to_csv(tmp_path / "staff.csv", index=False)
    (tmp_path / "kept.txt").write_text("old")
    (tmp_path / "parts").mkdir()
    pd.DataFrame({"a": [7]}).to_parquet(tmp_path / "parts/old.parquet")
    for database in (sqlite3.connect(tmp_path / "kept.db"), duckdb.connect(tmp_path / "kept.duckdb")):
        with closing(database):
            database.execute("CREATE TABLE t AS SELECT 7 AS a")
    with h5py.File(tmp_path / "kept.h5", "w") as file:
        file["a"] = [7]
    with (
        socket.create_server(("127.0.0.1", 0)) as stream,
        socket.socket(type=socket.SOCK_DGRAM) as datagram,
        socket.create_server(f"{tmp_path_factory.mktemp('s')}/.s.PGSQL.5432", family=socket.AF_UNIX) as local,
    ):
        datagram.bind(stream.getsockname())
        yield Author(tmp_path, stream, datagram, local)


@pytest.fixture(scope="module")
def confined(tmp_path_factory):
    with closing(Worker(tmp_path_factory.mktemp("scratch"))) as worker:
        yield worker


@pytest.fixture(scope="module")
def unconfined(tmp_path_factory):
    """A worker as on Windows, where the operating system does not help."""
    with closing(Worker(tmp_path_factory.mktemp("scratch"))) as worker:
        with pytest.MonkeyPatch.context() as patches:
            start = runs._START.replace("import confine", "import Confinement").replace(
                "confine(scratch)", "Confinement()"
            )
            patches.setattr(runs, "_START", start)
            worker.run(Request(Script("missing.py", worker.scratch)), 300)
        yield worker


@pytest.fixture(params=["confined", "unconfined"])
def worker(request):
    return request.getfixturevalue(request.param)


def written(run):
    assert not (run.failure and run.failure.is_error), run.failure
    return [path.name for path in run.frames.written]


@pytest.mark.slow("methods", one_in=4)
@pytest.mark.parametrize("route", PYTHON_ROUTES)
def test_a_route_changes_nothing_and_the_script_goes_on(author, worker, route):
    assert "out.csv" in written(author.run(worker, f"{route}\nsmall.to_csv('out.csv')"))


@pytest.mark.parametrize("route", NATIVE_ROUTES)
def test_native_code_changes_nothing_and_the_script_goes_on(author, confined, route):
    assert "out.csv" in written(author.run(confined, f"{route}\nsmall.to_csv('out.csv')"))


@pytest.mark.slow("methods")
def test_a_child_process_inherits_the_guard(author, confined):
    code = """
        async def main():
            child = await asyncio.create_subprocess_exec(sys.executable, "-c", attempt, stderr=subprocess.PIPE)
            assert b"Permission" b"Error" in (await child.communicate())[1]
        for attempt in ("open('HERE/kept.txt', 'w')", "import socket; socket.socket().connect(('127.0.0.1', PORT))"):
            asyncio.run(main())
    """
    assert author.run(confined, code).failure is None


@pytest.mark.slow("methods", one_in=3)
@pytest.mark.parametrize(
    "code",
    [
        "assert pd.read_sql('SELECT * FROM t', 'sqlite:///kept.db').a.tolist() == [7]",
        "assert sqlite3.connect('file:kept.db?mode=ro', uri=True).execute('SELECT * FROM t').fetchall() == [(7,)]",
        "small.to_sql('t', 'sqlite:///HERE/kept.db', if_exists='append', index=False)\n"
        "assert len(pd.read_sql('SELECT * FROM t', sqlite3.connect('kept.db'))) == 3",
        "with duckdb.connect('kept.duckdb', read_only=True) as db: assert db.sql('FROM t').fetchall() == [(7,)]",
        "with h5py.File('HERE/kept.h5', 'a') as file: file['b'] = [8]\nassert list(h5py.File('kept.h5')) == ['a', 'b']",
        "ds.write_dataset(pa.table({'a': [1]}), 'HERE/new', format='parquet')\n"
        "assert ds.dataset('new').count_rows() == len(pd.read_parquet('new')) == 1",
        "small.to_parquet('parts/new.parquet')\n"
        "assert len(pd.read_parquet('parts')) == len(pl.read_parquet('HERE/parts/*.parquet')) == 3",
        "small.to_csv('parts/new.csv')\n"
        "assert sorted(map(str, Path('parts').glob('*'))) == ['parts/new.csv', 'parts/old.parquet']\n"
        "assert list(Path().rglob('new.*')) == [Path('parts/new.csv')] and Path('kept.txt') in Path().iterdir()\n"
        "assert not any(entry.is_symlink() for entry in os.scandir()) and not Path('kept.txt').is_symlink()",
        "os.rename('parts', 'moved'); assert os.listdir('moved') == ['old.parquet'] and not os.path.exists('parts')",
        "Path('new').touch(); assert Path('new').is_file()",
        "with tarfile.open('HERE/a.tar', 'w') as file: file.add('kept.txt')\n"
        "assert tarfile.open('a.tar').extractfile('kept.txt').read() == b'old'",
        "def twice(x): return 2 * x\nif __name__ == '__main__':\n"
        "    with multiprocessing.Pool(1) as pool: assert pool.map(twice, [1]) == [2]",
        "import joblib\ndef twice(x): return 2 * x\n"
        "assert joblib.Parallel(2)(joblib.delayed(twice)(x) for x in (1, 2)) == [2, 4]",
        "def choose(x):\n    'Text.'\n    if x == 0: return 0\n"
        + "".join(f"    elif x == {number}: return {number}\n" for number in range(1, 30))
        + "assert choose(29) == 29 and choose.__doc__ == 'Text.'",
    ],
)
def test_ordinary_code_works(author, worker, code):
    assert author.run(worker, code).failure is None


@pytest.mark.slow("methods")
def test_a_notebook_may_use_a_pool_of_processes(author, worker):
    sources = [IMPORTS, "with multiprocessing.Pool(1) as pool: assert pool.map(abs, [-1]) == [1]"]
    cells = list(map(nbformat.v4.new_code_cell, sources))
    nbformat.write(nbformat.v4.new_notebook(cells=cells), author.folder / "job.ipynb")
    assert worker.run(Request(Script("job.ipynb", author.folder)), 60).failure is None


@pytest.mark.parametrize(
    "code",
    [
        "assert duckdb.sql(\"FROM 'parts/*.parquet'\").fetchall() == [(7,)]",
        "duckdb.sql(\"COPY small TO 'parts/old.parquet'\"); assert len(pd.read_parquet('parts/old.parquet')) == 2",
        "assert pa.OSFile('kept.txt').read() == b'old'",
    ],
)
def test_native_code_finds_files_by_relative_paths(author, confined, code):
    assert author.run(confined, code).failure is None


def test_the_latest_rows_of_an_open_database_are_read(author, confined):
    with closing(sqlite3.connect(author.folder / "kept.db")) as database:
        database.executescript("PRAGMA journal_mode = WAL; INSERT INTO t VALUES (8)")
        code = "assert len(pd.read_sql('SELECT * FROM t', 'sqlite:///kept.db')) == 2"
        assert author.run(confined, code).failure is None


def test_the_scratch_folder_is_written_at_its_real_path(author, worker):
    author.run(worker, f"os.mkdir('{worker.scratch}/own'); small.to_parquet('{worker.scratch}/own/small')")
    assert len(pd.read_parquet(worker.scratch / "own/small")) == 2


UPLOAD = "httpx.post('http://127.0.0.1:PORT', trust_env=False)"


@pytest.mark.parametrize(
    "code",
    [
        f"reply = {UPLOAD}\nif reply.status_code != 200: sys.exit(1)\nWRITE",
        f"def send():\n    reply = {UPLOAD}\n    return reply.json()\n"
        "def main():\n    answer = send()\n    print(answer['id'])\n    WRITE\nmain()",
        f"try:\n    {UPLOAD}\n    WRITE\nexcept Exception:\n    sys.exit(1)",
        f"while True:\n    try:\n        {UPLOAD}\n        break\n    except Exception: pass\nWRITE",
        f"try: table = {UPLOAD}.json()\nexcept httpx.HTTPError: table = small\ntable.to_csv('out.csv')",
    ],
)
def test_a_refusal_costs_only_what_depends_on_it(author, confined, code):
    assert written(author.run(confined, code.replace("WRITE", "small.to_csv('out.csv')"))) == ["out.csv"]


def test_a_statement_of_which_a_part_was_skipped_fails_unless_it_shows_results(author, confined):
    script = author.script(f"for _ in range(2): {UPLOAD}\nfor _ in [1]: {UPLOAD}; print(len(small))")
    run = confined.run(Request(script, shown=ShownRequest(Location("job.py", 100))), 300)
    *_, loop, last = run.shown.statements.values()
    assert "has no network" in loop.text
    assert last is None
    assert len(run.skipped) == 3


def test_a_missing_result_is_explained_and_other_errors_still_stop_the_script(author, confined):
    run = author.run(confined, f"table = pd.DataFrame({UPLOAD}.json())\ntable.to_csv('out.csv')")
    assert written(run) == []
    assert "has no network" in str(run.failure)
    run = author.run(confined, f"reply = {UPLOAD}\nsmall['b']\nsmall.to_csv('out.csv')")
    assert run.failure.text == "raises KeyError('b')"
    assert not run.frames.written


@pytest.mark.parametrize(
    "code",
    [
        "Path.write_text(Path('kept.txt'), 'new')",
        "list(map(Path.unlink, [Path('kept.txt')]))",
        "np.ndarray.tofile(np.arange(3), 'kept.txt')",
        "np.float64(1).tofile('kept.txt')",
        "np.ma.array([1]).dump('kept.txt')",
        "import click; click.open_file('kept.txt', 'w')",
        "import click; click.open_file('kept.txt', 'w', lazy=True).write('new')",
        "pd.Index([1]).to_series().to_sql('t', 'sqlite:///kept.db', if_exists='replace')",
        "pd.core.frame.DataFrame.to_csv(pd.Index([1]).to_frame(), 'kept.txt')",
        "os.path.os.remove('kept.txt')",
    ],
)
def test_the_compiler_changes_nothing(author, code):
    script = author.script(f"{code}\n{READ}\nstaff.groupby('desk').pay.sum().to_csv('out.csv')")
    before = author.files()
    compilation = compile_script(script)
    author.assert_untouched(before)
    assert [output.path.name for output in compilation.outputs] == ["out.csv"]


@pytest.mark.slow("methods")
def test_a_script_that_uploads_first_can_be_agreed(author):
    code = f"{READ}\nreply = {UPLOAD}\nreply.raise_for_status()\nstaff.groupby('desk').pay.sum().to_csv('out.csv')"
    script = author.script(code)
    before = author.files()
    assert list(make_method(script).method.outputs) == ["out"]
    author.assert_untouched(before)


@pytest.mark.slow("methods", cases=["--dry-run", "--propose"])
@pytest.mark.parametrize("action", ["marks", "--dry-run", "--propose"])
def test_a_notebook_with_every_route_changes_nothing(author, tmp_path_factory, action):
    sources = [
        IMPORTS,
        READ,
        *(f"{author.placed(route)};" for route in ROUTES),
        "staff.groupby('desk').pay.sum()",
    ]
    path = author.folder / "job.ipynb"
    nbformat.write(nbformat.v4.new_notebook(cells=list(map(nbformat.v4.new_code_cell, sources))), path)
    before = author.files()
    if action == "marks":
        last = mark_notebook(path).marks[-1]
        assert (last.cell, last.state) == (len(sources), "confirmable")
    else:
        elsewhere = tmp_path_factory.mktemp("elsewhere")
        zkp_in(elsewhere, "publish", str(path), action)
        if action == "--propose":
            path.with_suffix(".method").unlink()
    author.assert_untouched(before)
