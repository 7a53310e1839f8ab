"""A plain run continues from the cells that an earlier one had in common with it."""

import sys
from contextlib import closing

import nbformat
import pandas as pd
import psutil
import pytest

from zkp_nb.frontends.python.script import Location, Script
from zkp_nb.stories.methods.running.checkpoints import MAX_CHECKPOINTS
from zkp_nb.stories.methods.running.runs import Request, Worker
from zkp_nb.stories.methods.running.shown_records import ShownRequest
from zkp_nb.util.stamps import stamp_of

pytestmark = pytest.mark.skipif(sys.platform != "linux", reason="checkpoints need Linux")

TOKEN = "import os\nprint(os.urandom(8).hex())"
"""It prints the same again only if it was not run again."""


@pytest.fixture(scope="module")
def worker(tmp_path_factory):
    with closing(Worker(tmp_path_factory.mktemp("scratch"), continues_runs=True)) as worker:
        yield worker


@pytest.fixture
def printed(worker, tmp_path):
    def run(*sources, series="test"):
        cells = [*map(nbformat.v4.new_code_cell, sources)]
        nbformat.write(nbformat.v4.new_notebook(cells=cells), tmp_path / "job.ipynb")
        shown = ShownRequest(Location("job.ipynb", sys.maxsize, sys.maxsize), is_repeat=True)
        run = worker.run(Request(Script("job.ipynb", tmp_path), shown=shown, series=series), 120)
        assert not any(run.shown.statements.values())
        texts = [showings for site, showings in run.shown.showings.items() if site.kind == "text"]
        return [showing.text.strip() for showings in texts for showing in showings]

    return run


def age(path):
    """A file that was changed a moment ago could change again unseen."""
    while isinstance(stamp_of(path), bytes):
        pass


@pytest.mark.slow("methods")
def test_only_the_cells_from_the_edit_on_run_again(printed):
    first = printed(TOKEN, "numbers = [1]", "numbers.append(2)\nprint(numbers)")
    second = printed(TOKEN, "numbers = [1]", "numbers.append(3)\nprint(numbers)")
    assert second == [first[0], "[1, 3]"]
    assert printed(TOKEN + " ", "numbers = [1]", "print(numbers)")[0] != first[0]


@pytest.mark.slow("methods")
def test_the_cell_that_is_being_edited_gets_a_checkpoint(printed):
    def run(number):
        return printed("x = 0", TOKEN, f"x = {number}", "y = 1", "print(x)")

    run(1)
    token, _ = run(2)
    assert run(3) == [token, "3"]


@pytest.mark.slow("methods")
def test_files_and_random_numbers_are_as_they_were_above_the_edit(printed, tmp_path):
    (tmp_path / "lines.txt").write_text("abc")
    (tmp_path / "old.txt").write_text("")
    age(tmp_path / "old.txt")
    above = f"""{TOKEN}
import pathlib, random
random.seed(1)
os.mkdir("out")
os.remove("old.txt")
pathlib.Path("out/log.txt").write_text("above")
lines = open("lines.txt", "rb", buffering=0)
first = lines.read(1)
"""
    below = """log = pathlib.Path("out/log.txt").read_text()
print(lines.read(1), random.random(), log, os.listdir("out"), os.path.exists("old.txt"))
count = pathlib.Path("out/log.txt").write_text("below")
pathlib.Path("out/new.txt").touch()
"""
    first = printed(above, below)
    assert first[1].endswith("above ['log.txt'] False")
    assert printed(above, below + " ") == printed(above, below + "  ") == first
    assert not (tmp_path / "out").exists()


@pytest.mark.slow("methods")
@pytest.mark.parametrize("reading", ["open('da' + 'ta.txt').read()", "len(os.listdir())", "'data.txt'"])
def test_a_changed_file_ends_the_checkpoints_below_its_use(printed, tmp_path, reading):
    (tmp_path / "data.txt").write_text("old")
    age(tmp_path / "data.txt")
    cells = f"{TOKEN}\nvalue = {reading}", "print(1)"
    assert printed(*cells) == (first := printed(*cells))
    (tmp_path / "data.txt").write_text("new")
    assert printed(*cells) != first


@pytest.mark.slow("methods")
def test_arrow_and_polars_work_in_a_fork(printed, tmp_path):
    pd.DataFrame({"x": [2, 1]}).to_parquet(tmp_path / "rows.parquet")
    age(tmp_path / "rows.parquet")
    above = f"{TOKEN}\nimport pandas as pd, polars as pl\nrows = pd.read_parquet('rows.parquet')"
    token, _ = printed(above, "print(1)")
    below = "print(len(pd.read_parquet('rows.parquet')), pl.read_parquet('rows.parquet').sort('x')['x'][0])"
    assert printed(above, below) == [token, "2 1"]


@pytest.mark.slow("methods")
def test_two_series_share_no_random_numbers(printed):
    cells = "import numpy as np", "print(np.random.rand())"
    for series in ("one", "two"):
        printed(cells[0], "print(1)", series=series)
    assert printed(*cells, series="one") != printed(*cells, series="two")


@pytest.mark.slow("methods")
def test_a_fork_that_dies_is_no_answer(printed):
    above = "import os\nworker = os.getpid()"
    printed(above, "print(1)")
    assert printed(above, "if os.getpid() != worker:\n    os._exit(1)\nprint(2)") == ["2"]


@pytest.mark.slow("methods")
def test_there_is_no_checkpoint_beside_a_file_that_is_being_written(printed):
    cells = f"{TOKEN}\nlog = open('log.txt', 'w')", "log.close()"
    assert printed(*cells) != printed(*cells)


@pytest.mark.slow("methods")
def test_checkpoints_are_bounded_and_end_with_their_worker(printed, worker):
    for number in range(MAX_CHECKPOINTS + 4):
        printed(f"x = {number}", "print(x)")
    children = psutil.Process(worker._process.pid).children()
    assert MAX_CHECKPOINTS <= len(children) < MAX_CHECKPOINTS + 4
    worker.close()
    _, alive = psutil.wait_procs(children, timeout=3)
    assert all(process.status() == psutil.STATUS_ZOMBIE for process in alive)


@pytest.mark.slow("methods")
def test_there_is_no_checkpoint_beside_a_thread(printed, worker):
    cells = (
        f"{TOKEN}\nimport polars as pl\nrows = pl.DataFrame({{'x': [2, 1]}}).lazy().sort('x').collect()",
        "print(rows.sort('x').height)",
    )
    assert printed(*cells) != printed(*cells)
    worker.close()
