"""Marks in a kernel: their process, and the magics without the extension."""

import json
import time
from contextlib import closing
from queue import SimpleQueue

import pytest

from tests.stories.methods.marks.authoring import READ, edit_cells, run_notebook, staff_table
from zkp_nb.errors import ZkpError
from zkp_nb.frontends.python.document import Cell
from zkp_nb.stories.in_notebook.marks.background import BackgroundMarker
from zkp_nb.util.author_outputs import AUTHOR_METADATA


@pytest.fixture
def saved(tmp_path):
    """It must come before the fixture `notebook`, since it runs a shell of its own."""
    path = run_notebook(tmp_path, [READ, "staff.head()", "staff.pay += 1\nstaff.groupby('sex').pay.sum()"])
    edit_cells(path, {1: "%zkp_commit staff"})
    return path


@pytest.mark.slow("workflows")
def test_the_magic_gives_a_table_for_the_frame_as_it_was_committed(saved, notebook):
    with pytest.raises(ZkpError, match="--notebook"):
        notebook.run("%zkp_marks table")
    assert notebook.run("%zkp_marks --person none") is None
    notebook.set(staff=staff_table(), __vsc_ipynb_file__=str(saved))
    notebook.run("%zkp_commit staff\nstaff.pay += 1")
    table = notebook.run("%zkp_marks")
    assert repr(table).startswith("pay.ipynb, as last saved: 1 from prepared data, 1 withheld.")
    assert "<td>◐ From prepared data</td>" in table._repr_mimebundle_()["text/html"]


@pytest.mark.slow("workflows")
def test_the_magic_publishes_only_with_consent(saved, notebook, monkeypatch):
    monkeypatch.setenv("ZKP_NB_DATA", str(saved.with_name("keys")))
    notebook.set(staff=staff_table(), __vsc_ipynb_file__=str(saved))
    notebook.run("%zkp_commit staff")
    with pytest.raises(ZkpError, match="--yes"):
        notebook.run("%zkp_publish --setup draft")
    assert not saved.with_suffix(".result").exists()
    notebook.run("%zkp_publish --setup draft --by 'Data desk' --yes")
    assert saved.with_suffix(".result").exists()


@pytest.mark.slow("workflows")
def test_a_newer_edit_cancels_a_run_that_does_not_end(tmp_path):
    def submit(number, code):
        content = json.dumps({"cells": [{"cell_type": "code", "source": f"{READ}\n{code}\nlen(staff)"}]})
        marker.submit(
            {
                "id": number,
                "path": str(tmp_path / "job.ipynb"),
                "content": content,
                "frames": {},
                "edited": [],
            }
        )

    staff_table().to_csv(tmp_path / "staff.csv", index=False)
    (tmp_path / "scratch").mkdir()
    answers = SimpleQueue()
    with closing(BackgroundMarker(tmp_path / "scratch", answers.put)) as marker:
        submit(1, "import threading\nthreading.Event().wait()")
        assert answers.get(timeout=120)["tally"] == "1 not compared yet"
        while not any((tmp_path / "scratch").glob("*/*/errors.txt")):  # The plain run starts.
            time.sleep(0.1)
        submit(2, "")
        assert answers.get(timeout=120)["id"] == 2
        assert answers.get(timeout=120)["tally"] == "1 can be confirmed"


def test_the_marks_in_a_cell_are_not_among_its_outputs():
    outputs = [
        {"data": {"text/plain": "3 withheld"}, "metadata": AUTHOR_METADATA},
        {"data": {"text/plain": "80"}, "metadata": {}},
    ]
    cell = Cell.model_validate({"cell_type": "code", "outputs": outputs})
    assert [output.data.plain for output in cell.outputs] == ["80"]
