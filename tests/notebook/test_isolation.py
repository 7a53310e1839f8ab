"""The tracking thread changes nothing that the user's code can observe."""

import json
import subprocess
import sys
import threading
import warnings
from pathlib import Path

import pytest

from zkp_nb.notebook.tracking.isolation import become_background, isolate_background
from zkp_nb.notebook.tracking.tracker import current

pytestmark = pytest.mark.slow("workflows")


@pytest.mark.parametrize(("library", "proven"), [("pandas", 11), ("polars", 3)])
def test_the_thread_imports_and_changes_nothing(library, proven, tmp_path, monkeypatch):
    """If this names an import, add the module to those of `zkp_nb.notebook.tracking.preloading`."""
    monkeypatch.setenv("ZKP_NB_PROJECT", str(tmp_path / "project"))
    monkeypatch.setenv("IPYTHONDIR", str(tmp_path / "ipython"))
    script = Path(__file__).with_name("background_audit.py")
    run = subprocess.run(
        [sys.executable, script, library], cwd=tmp_path, capture_output=True, text=True, check=False
    )
    assert run.returncode == 0, run.stderr
    report = json.loads(run.stdout.splitlines()[-1])
    assert report["changes"] == []
    assert report["states"].keys() <= {"committed", "proven", "asserted"}
    assert report["states"]["proven"] >= proven


def test_warning_filters_belong_to_the_user():
    entered, may_leave = threading.Event(), threading.Event()

    def work():
        become_background()
        with warnings.catch_warnings():
            warnings.simplefilter("error")
            warnings.warn("from the background", stacklevel=1)
            entered.set()
            may_leave.wait()

    with warnings.catch_warnings(record=True) as shown:
        warnings.simplefilter("always")
        before = [*warnings.filters]
        isolate_background()
        thread = threading.Thread(target=work, daemon=True)
        thread.start()
        entered.wait()
        assert warnings.filters == before
        warnings.filterwarnings("ignore", "unwanted")
        may_leave.set()
        thread.join()
        warnings.warn("unwanted", stacklevel=1)
        warnings.warn("wanted", stacklevel=1)
    assert [str(warning.message) for warning in shown] == ["wanted"]


def test_only_the_outermost_cell_ends_the_users_code(notebook):
    notebook.run("%zkp_track on")
    try:
        notebook.set(isolation=current()._worker.isolation)
        notebook.run("get_ipython().run_cell('1')\nassert isolation._user_runs")
        assert not current()._worker.isolation._user_runs
    finally:
        notebook.run("%zkp_track off")


def test_threads_switch_sooner_only_between_cells(notebook):
    sys.setswitchinterval(0.005)  # An earlier test may have left its tracking on.
    original = sys.getswitchinterval()
    notebook.run("%zkp_track on")
    try:
        assert sys.getswitchinterval() < original
        assert notebook.run("import sys\nsys.getswitchinterval()") == original
        chosen = notebook.run("sys.setswitchinterval(0.007)\nsys.getswitchinterval()")
        assert notebook.run("sys.getswitchinterval()") == chosen
        notebook.run("%zkp_track off")
        assert sys.getswitchinterval() == chosen
    finally:
        sys.setswitchinterval(original)
