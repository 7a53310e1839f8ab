"""Tracking sees files that are read and changed at once, displayed results, and plain columns."""

from __future__ import annotations

import pytest

from zkp_nb.errors import ZkpError
from zkp_nb.notebook import session
from zkp_nb.notebook.tracking.tracker import current
from zkp_nb.proving.project import Project

FILES = """
import pandas as pd
for name, start in (("a.csv", 0), ("b.csv", 12)):
    pd.DataFrame({"id": range(start, start + 12), "n": [i * 7 % 10 for i in range(12)]}).to_csv(name, index=False)
"""


@pytest.fixture
def tracked(notebook):
    notebook.run(FILES)
    notebook.run("%zkp_track on --log-all")

    def run(*cells):
        for cell in cells:
            notebook.run(cell)
        notebook.run("%zkp_track wait")
        return {each.name: each for each in current().versions()}

    yield run
    notebook.run("%zkp_track off")


@pytest.mark.slow("workflows", one_in=3)
@pytest.mark.parametrize(
    ("cell", "files"),
    [
        ("out = pd.read_csv('a.csv').query('n > 3').sort_values('n')", 1),
        ("out = pd.read_csv('a.csv')\nout['twice'] = out.n * 2", 1),
        (
            "def read_all(p):\n    t = pd.read_csv(p)\n    t['m'] = t.n + 1\n    return t\nout = read_all('a.csv')",
            1,
        ),
        ("out = pd.concat([pd.read_csv(each) for each in ('a.csv', 'b.csv')], ignore_index=True)", 2),
    ],
)
def test_a_file_that_is_changed_as_it_is_read_is_the_source(tracked, cell, files):
    out = tracked(cell)["out"]
    assert out.receipt.exact
    assert [(each.state, each.dataset.record.n_rows) for each in out.parents] == [("committed", 12)] * files


def test_a_file_that_is_only_read_is_one_source(tracked):
    versions = tracked("raw = pd.read_csv('a.csv')\nout = raw[raw.n > 3]")
    assert [*versions] == ["raw", "out"]
    assert versions["out"].parents == (versions["raw"],)


def test_a_function_that_reads_works_after_tracking(notebook, tracked):
    tracked("def load():\n    return pd.read_csv('a.csv')")
    notebook.run("%zkp_track off")
    assert len(notebook.run("load()")) == 12


@pytest.mark.slow("workflows", one_in=3)
@pytest.mark.parametrize(
    "cell", ["raw.groupby('n').id.sum()", "raw.n.sum()", "raw.head(3)", "twice = raw.n * 2"]
)
def test_displayed_results_and_columns_are_proven(tracked, cell):
    raw, result = tracked("raw = pd.read_csv('a.csv')", cell).values()
    assert result.parents == (raw,)
    assert result.receipt.exact


def test_a_displayed_result_that_cannot_be_proven_is_not_logged(tracked):
    assert [*tracked("raw = pd.read_csv('a.csv')", "raw.sample(3)", "raw")] == ["raw"]
    assert session.project().ledger.size == 1
    assert "not logged" in repr(current().status())


def test_a_displayed_result_that_depends_on_an_unproven_order_is_not_logged(tracked):
    shuffled = "some = raw.sample(frac=1, random_state=__import__('numpy').random.default_rng(1))"
    assert [*tracked("raw = pd.read_csv('a.csv')", shuffled, "some.head(2)")] == ["raw", "some"]
    assert "row order" in repr(current().status())


def test_a_result_that_was_displayed_first_can_be_a_parent(notebook, tracked):
    with session.lock:  # so that all cells have run before the first proof
        for cell in ("raw = pd.read_csv('a.csv')", "raw.assign(m=raw.n + 1)", "raw['m'] = raw.n + 1"):
            notebook.run(cell)
        notebook.run("out = raw.assign(k=raw.m * 2)")
    assert tracked()["out"].receipt.exact


def test_a_bug_in_the_prover_thread_is_called_one(tracked, monkeypatch):
    monkeypatch.setattr(Project, "commit", lambda *_, **__: []["secret".count("x")])
    with pytest.raises(ZkpError, match=r"could not log `raw`\. A bug in zkp-nb stopped this proof"):
        tracked("raw = pd.read_csv('a.csv')")


def test_variables_are_proven_before_displayed_results(notebook, tracked):
    tracked("raw = pd.read_csv('a.csv')")
    with session.lock:  # the first job waits here, and the others in the queue
        for cell in ("first = raw.head(9)", "raw.head(3)", "twice = raw.n * 2", "last = raw.head(5)"):
            notebook.run(cell)
    versions = sorted(tracked().values(), key=lambda version: version.receipt.index)
    assert [version.name.split()[0] for version in versions] == ["raw", "first", "last", "twice", "output"]


def test_a_displayed_result_has_the_number_of_its_cell(notebook, tracked):
    tracked("raw = pd.read_csv('a.csv')")
    number = notebook.shell.run_cell("raw.head(3)", store_history=True).execution_count
    assert [*tracked()] == ["raw", f"output {number}"]


def test_displayed_results_can_be_skipped(notebook, tracked):
    cells = "%zkp_track on --skip-displayed", "raw = pd.read_csv('a.csv')", "raw.head(3)", "twice = raw.n * 2"
    assert [*tracked(*cells)] == ["raw", "twice"]
    assert len(tracked("%zkp_track on", "raw.n.sum()")) == 3
    with pytest.raises(ZkpError, match="option of `on`"):
        notebook.run("%zkp_track wait --skip-displayed")
