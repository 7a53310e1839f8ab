"""Shown results from the cells of a running notebook, and at the handover."""

import pytest

import zkp_nb as zkp
from tests.stories.methods.shown.notebooks import FIRST_CELL, cell_texts, staff, write_notebook
from tests.stories.results.conftest import party
from zkp_nb.errors import MethodError
from zkp_nb.formats.methods.document import MethodSource


def test_a_running_notebook_agrees_on_what_its_cells_have_shown(notebook, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    staff().to_csv("staff.csv", index=False)
    for cell in (f"%zkp_begin\nimport zkp_nb as zkp\n{FIRST_CELL}", "len(df)  # rows", "df.pay.min();"):
        notebook.run(cell)
    method = notebook.run("df.pay.max()\nzkp.make_method(check=False)")
    assert cell_texts(method, staff(77)) == ["77", "", ""]


def test_a_further_column_is_refused_by_the_custodian_and_by_the_reader(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    write_notebook(tmp_path, ["df.shape"])
    wider = staff().assign(bonus=1)
    with party("all"):
        key = zkp.create_key("hr@example.org")
        agreement = zkp.agree("job.ipynb", by="Union", custodians=key, check=False)
        with pytest.raises(MethodError, match="has the further column 'bonus'"):
            zkp.make_handover(wider, agreement)
        with monkeypatch.context() as careless:
            careless.setattr(MethodSource, "header_difference", lambda *_: "")
            result = zkp.prove_result(zkp.make_handover(wider, agreement, on_findings="publish"))
        checked = zkp.check_result(result, agreement)
    assert not checked.ok
    assert "has the further column 'bonus'" in checked.failures[0].detail
