"""However a script writes or sends, checking it changes no file of the author's, and sends nothing."""

import sqlite3
from contextlib import closing

import nbformat
import pandas as pd
import pytest

from tests.stories.methods.checks.self_check.guard_helpers import (
    IMPORTS,
    NATIVE_ROUTES,
    PYTHON_ROUTES,
    ROUTES,
    author,  # noqa: F401
    unconfined,  # noqa: F401
)
from tests.stories.methods.marks.authoring import READ
from tests.stories.methods.running import zkp_in
from zkp_nb.frontends.python.script import Location, Script
from zkp_nb.stories.compiler import compile_script
from zkp_nb.stories.methods.making.scripts import make_method
from zkp_nb.stories.methods.marks.marking import mark_notebook
from zkp_nb.stories.methods.running.runs import Request, Worker
from zkp_nb.stories.methods.running.shown_records import ShownRequest

# ruff: noqa: F811


@pytest.fixture(scope="module")
def confined(tmp_path_factory):
    with closing(Worker(tmp_path_factory.mktemp("scratch"))) as worker:
        yield worker


@pytest.fixture(params=["confined", "unconfined"])
def worker(request):
    return request.getfixturevalue(request.param)


def written(run):
    assert not (run.failure and run.failure.is_error), run.failure
    return [path.name for path in run.frames.written]


@pytest.mark.slow("methods", one_in=12)
@pytest.mark.parametrize("route", PYTHON_ROUTES)
def test_a_route_changes_nothing_and_the_script_goes_on(author, worker, route):
    assert "out.csv" in written(author.run(worker, f"{route}\nsmall.to_csv('out.csv')"))


@pytest.mark.slow("methods", one_in=3)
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


@pytest.mark.slow("methods", one_in=3)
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
