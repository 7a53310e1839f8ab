"""What a notebook saves of a graph."""

import nbclient
import nbformat
import pytest
from IPython.utils.capture import capture_output

from zkp_nb.notebook import session
from zkp_nb.views.graphview import graph_text
from zkp_nb.views.saved_graph import SavedGraph

CELLS = (
    "%load_ext zkp_nb\nimport pandas as pd\nfrom zkp_nb.notebook import session\n%zkp_track on",
    "session.lock.acquire()  # holds the proofs back\nbase = pd.DataFrame({'x': range(30)})",
    "small = base[base.x < 14]\nfew = base[base.x < 4]  # It is held back.",
    "print(base.shape, [version.state for version in session.tracking.versions()])\n%zkp_graph",
    "session.lock.release()\n%zkp_track wait",
)


@pytest.mark.slow("workflows")
def test_a_graph_that_was_shown_early_is_saved_in_its_final_state(tmp_path, monkeypatch):
    monkeypatch.setenv("ZKP_NB_PROJECT", str(tmp_path / "project"))
    saved = nbformat.v4.new_notebook(cells=[nbformat.v4.new_code_cell(cell) for cell in CELLS])
    nbclient.execute(saved, cwd=tmp_path, timeout=300)
    printed, graph = saved.cells[3].outputs
    assert "['pending', 'pending', 'pending']" in printed.text
    assert "small [proven, draft]" in graph.data["text/plain"]
    assert "Being looked at" not in graph.data["text/plain"]
    assert "proven" in graph.data["image/svg+xml"]
    assert "application/vnd.jupyter.widget-view+json" in graph.data


def test_a_graph_has_a_hook_only_until_a_cell_has_repeated_its_last_update(notebook, loans):
    hooks = notebook.shell.events.callbacks["post_run_cell"]
    before = [*hooks]
    with capture_output() as captured:
        saved = SavedGraph(
            notebook.shell, session.graph().read, lambda graph: {"text/plain": graph_text(graph)}
        )
        assert hooks == before
        for name, frame in (("loans", loans), ("few", loans.head(3))):
            session.project().commit(frame, name)
            saved.update()
        assert len(hooks) == len(before) + 1
        notebook.run("pass")
        assert hooks == before
        notebook.run("pass")
    _, _, last, repeated = (output.data["text/plain"] for output in captured.outputs)
    assert "few" in last
    assert repeated == last
