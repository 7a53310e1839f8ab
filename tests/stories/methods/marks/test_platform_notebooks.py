"""Notebooks that need a newer Python, or that meet the limits of Windows."""

from contextlib import closing

import pytest

from tests.stories.methods.marks.authoring import READ, run_notebook, staff_table
from zkp_nb.frontends.python.script import Script
from zkp_nb.stories.methods.marks.marking import mark_notebook
from zkp_nb.stories.methods.running.runs import Request, Worker

IN_A_DEEP_FOLDER = """
import os
from pathlib import Path
import pandas as pd

assert len(os.getcwdb()) < 200  # It is not redirected, so it gives the place in the scratch folder.
here = Path.cwd()
assert here.name == "d" * 90
assert os.listdir("..") == [here.name]
Path("../note.txt").write_text("kept")
assert (here.parent / "note.txt").read_text() == "kept"
pd.read_csv(f"../{here.name}/staff.csv").head().to_csv("out.csv")
assert sorted(os.listdir(here)) == ["job.py", "out.csv", "staff.csv"]
"""


@pytest.mark.slow("methods")
def test_a_deep_folder_has_a_short_mirror(tmp_path, tmp_path_factory):
    folder = tmp_path / ("c" * 60) / ("d" * 90)
    folder.mkdir(parents=True)
    staff_table().to_csv(folder / "staff.csv", index=False)
    (folder / "job.py").write_text(IN_A_DEEP_FOLDER)
    with closing(Worker(tmp_path_factory.mktemp("scratch"))) as worker:
        run = worker.run(Request(Script("job.py", folder)), 300)
    assert not run.failure
    assert [path.name for path in run.frames.written] == ["out.csv"]
    assert {path.name for path in tmp_path.rglob("*.*")} == {"job.py", "staff.csv"}


@pytest.mark.quick
def test_a_notebook_in_the_style_of_this_python_is_confirmed(tmp_path):
    cells = [
        f"{READ}\nfrom pathlib import Path\ntype Columns = list[str]\nwanted: Columns = ['pay']",
        "pd.concat([pd.read_csv(file) for file in Path().glob('*.csv')]).groupby('sex')[wanted].sum()",
        "len(pd.concat([pd.read_csv(file) for file in Path().iterdir() if file.suffix == '.csv']))",
    ]
    assert [mark.state for mark in mark_notebook(run_notebook(tmp_path, cells)).marks] == ["confirmable"] * 2
