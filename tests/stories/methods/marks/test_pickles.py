"""A table from `read_pickle` is a source of an author's notebook. No other party opens a pickle."""

import pickle
from pathlib import Path

import pandas as pd
import pytest

from tests.stories.methods.marks.authoring import cleared_notebook, staff_table
from zkp_nb.errors import MethodError
from zkp_nb.formats.methods.document import Method
from zkp_nb.frontends.python.script import Script
from zkp_nb.stories.compiler import compile_script
from zkp_nb.stories.methods.marks.marking import Editing, mark_notebook
from zkp_nb.stories.methods.marks.purposes import PROPOSAL, PUBLICATION, unattended

READ = "import pandas as pd\nstaff = pd.read_pickle('people.pkl')"
COUNTS = "staff.groupby('age').size()"


class Telltale:
    """Makes a file when it is unpickled."""

    def __init__(self, path):
        self.path = path

    def __reduce__(self):
        return Path.touch, (self.path,)


def test_its_values_are_a_source_with_small_groups(tmp_path, worker):
    staff_table().iloc[:50].to_pickle(tmp_path / "people.pkl")
    own = "staff.groupby('age').size().truncate().to_frame('n').to_pickle('own.pkl')\npd.read_pickle('own.pkl').n"
    path = cleared_notebook(tmp_path, [READ, COUNTS, "staff.head()", own])
    marked = mark_notebook(path, unattended(PUBLICATION), editing=Editing(worker), person=["none"])
    assert [mark.is_published for mark in marked.marks] == [True, False, False]
    assert marked.marks[0].state == "prepared"
    (name,) = marked.method.sources
    assert (name, marked.method.sources[name].prepared.is_committed) == ("people", True)
    pd.testing.assert_frame_equal(pd.read_parquet(marked.sources[name]), staff_table().iloc[:50])
    assert tmp_path / "people.pkl" in marked.data_files

    forged = marked.method.model_dump_json().replace("pandas.read_parquet", "pandas.read_pickle")
    with pytest.raises(MethodError, match=r"cannot read a source with `pandas\.read_pickle`"):
        Method.model_validate_json(forged)


def test_a_proposal_and_a_script_are_refused_unread(tmp_path, worker):
    (tmp_path / "people.pkl").write_bytes(pickle.dumps(Telltale(tmp_path / "opened")))
    marked = mark_notebook(cleared_notebook(tmp_path, [READ, COUNTS]), PROPOSAL, editing=Editing(worker))
    assert marked.method is None
    assert "cannot read a source with `pandas.read_pickle`" in marked.marks[0].detail

    (tmp_path / "question.py").write_text(f"{READ}\n{COUNTS}.to_csv('counts.csv')")
    (output,) = compile_script(Script("question.py", tmp_path)).outputs
    assert "`pandas.read_pickle`" in output.problems[0].cause
    assert not (tmp_path / "opened").exists()
