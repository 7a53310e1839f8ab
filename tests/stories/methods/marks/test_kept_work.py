"""Marks that keep the work of earlier edits equal those of a fresh start."""

import os
import random
from contextlib import closing

import nbformat
import pytest

from tests.stories.methods.marks.authoring import READ, run_notebook, staff_table
from zkp_nb.frontends.python.script import ShownOptions
from zkp_nb.stories.methods.marks.kept_work import KeptWork
from zkp_nb.stories.methods.marks.marking import Editing, mark_notebook
from zkp_nb.stories.methods.running.runs import Worker

CELLS = (
    "staff = staff[staff.age > {n}0 / 2]",
    "staff['pay'] = staff.pay + {n}",
    "staff.groupby('sex').pay.sum() + {n}",
    "staff[staff.name != 'Person {n}'].groupby('sex').pay.sum()",
    "staff.groupby('name').pay.sum().head({n})",
    "print(f'{{staff.pay.mean():.{n}f}} of {{len(staff)}}')",
    "pivot = staff.pivot_table(index='sex', columns='hired', values='age', aggfunc='max')\npivot.iloc[:, 0] + {n}",
    "import zlib\nstaff['risk'] = [zlib.crc32(name.encode()) % 1{n} for name in staff.name]\n"
    "staff.groupby('sex').risk.mean()",
    "import pathlib, zlib\nsalt = pathlib.Path('salt.txt').read_bytes()\n"
    "staff['mark'] = [zlib.crc32(salt + name.encode()) % 7{n} for name in staff.name]\nstaff.mark.sum()",
    "staff.groupby('desk').size().to_csv('desks{n}.csv')",
    "len(staff[staff.age > 4{n}])",
)
SEEDS = range(8 if os.environ.get("ZKP_NB_DEEP") else 2)


@pytest.fixture(scope="module")
def workers(tmp_path_factory):
    with (
        closing(Worker(tmp_path_factory.mktemp("kept"), continues_runs=True)) as continuing,
        closing(Worker(tmp_path_factory.mktemp("fresh"))) as fresh,
    ):
        yield continuing, fresh


def write_data(folder, draw):
    """The files keep their sizes and their times, so only their contents change."""
    staff = staff_table()
    staff["pay"] = draw.sample(list(staff.pay), len(staff))
    name, text = draw.choice(
        [("staff.csv", staff.to_csv(index=False)), ("salt.txt", str(draw.randrange(10, 99)))]
    )
    before = (folder / name).stat()
    (folder / name).write_text(text)
    os.utime(folder / name, ns=(before.st_atime_ns, before.st_mtime_ns))


def change(cells, folder, draw):
    """Makes one random change, and returns its name."""
    kind = draw.choice(["edit last", "edit last", "edit", "insert", "delete", "move", "data", "nothing"])
    new = nbformat.v4.new_code_cell(draw.choice(CELLS).format(n=draw.randint(1, 5)))
    place = len(cells) - 1 if kind == "edit last" else draw.randrange(1, len(cells))
    if kind.startswith("edit"):
        cells[place].source = new.source
    elif kind == "insert":
        cells.insert(place + 1, new)
    elif kind == "delete" and len(cells) > 3:
        del cells[place]
    elif kind == "move":
        cells.insert(draw.randrange(1, len(cells)), cells.pop(place))
    elif kind == "data":
        write_data(folder, draw)
    return kind


def summary(marked):
    figures = {name: result.table.to_pylist() for name, result in marked.review.results.items()}
    return marked.marks, marked.method, marked.review.findings, marked.cautions, figures


@pytest.mark.slow("methods")
@pytest.mark.parametrize("seed", SEEDS)
def test_marks_after_random_changes_equal_those_of_a_fresh_start(tmp_path, workers, seed):
    draw = random.Random(seed)
    continuing, fresh = workers
    kept = KeptWork()
    (tmp_path / "salt.txt").write_text("10")
    path = run_notebook(tmp_path, [READ, *(cell.format(n=2) for cell in draw.sample(CELLS, 8))])
    history = []
    for _ in range(14):
        notebook = nbformat.read(path, 4)
        history.append(change(notebook.cells, tmp_path, draw))
        nbformat.write(notebook, path)
        edited = []
        if draw.random() < 0.6:
            run_notebook(tmp_path, [cell.source for cell in notebook.cells])
        elif draw.random() < 0.4:
            edited = [draw.randrange(2, len(notebook.cells) + 1)]
        marked = mark_notebook(path, editing=Editing(continuing, edited, kept=kept))
        assert summary(marked) == summary(mark_notebook(path, editing=Editing(fresh, edited))), history


@pytest.mark.slow("methods")
def test_a_switch_and_an_edit_keep_the_work_on_the_other_results(tmp_path, workers):
    kept = KeptWork()

    def mark(last, without=()):
        path = run_notebook(tmp_path, [READ, "staff.groupby('sex').pay.sum()", last])
        editing = Editing(workers[0], kept=kept)
        return mark_notebook(path, shown=ShownOptions(without=without), editing=editing)

    mark("len(staff)")
    first = mark("len(staff)")
    assert mark("len(staff)").review is first.review
    switched = mark("len(staff)", without=("cell_3",))
    assert [mark.state for mark in switched.marks] == ["confirmable", "withheld"]
    assert switched.prepared_folder is first.prepared_folder  # It belongs to one compilation.
    edited = mark("staff.age.sum()")
    assert [mark.state for mark in edited.marks] == ["confirmable", "confirmable"]
    assert edited.review.results["cell_2"] is first.review.results["cell_2"]
