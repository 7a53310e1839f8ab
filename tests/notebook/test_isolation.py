"""The tracking thread changes nothing that the user's code can observe."""

import json
import subprocess
import sys
import threading
import warnings
from pathlib import Path

import pytest

from zkp_nb.notebook.tracking.isolation import Isolation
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


@pytest.fixture
def isolation():
    made = Isolation()
    made.prepare()
    yield made
    made.pause()
    made.close()


@pytest.fixture
def library(tmp_path, monkeypatch):
    """A module that nobody has imported, which notes the thread that does."""
    (tmp_path / "late_library.py").write_text("import threading\nimporter = threading.current_thread()\n")
    monkeypatch.syspath_prepend(tmp_path)
    yield tmp_path / "late_library.py"
    sys.modules.pop("late_library", None)


def started(isolation, work):
    thread = threading.Thread(target=isolation.run, args=(work,), daemon=True)
    thread.start()
    return thread


@pytest.mark.parametrize("release", ["pause", "prepare"])
def test_an_import_waits_for_the_users_code(isolation, library, release):
    tried = threading.Event()

    def work():
        try:
            import late_library  # noqa: F401
        finally:
            tried.set()

    thread = started(isolation, work)
    tried.wait()
    assert "late_library" not in sys.modules
    getattr(isolation, release)()
    thread.join()
    assert sys.modules["late_library"].importer is (
        thread if release == "pause" else threading.current_thread()
    )


def test_the_users_code_waits_for_an_import(isolation, library, monkeypatch):
    began, may_end = threading.Event(), threading.Event()
    monkeypatch.setattr(sys, "test_events", (began, may_end), raising=False)
    library.write_text("import sys\nsys.test_events[0].set()\nsys.test_events[1].wait()\ncomplete = True\n")
    # The import can end only once `resume` has found it in progress.
    monkeypatch.setattr("zkp_nb.notebook.tracking.isolation.time.sleep", lambda seconds: may_end.set())
    isolation.pause()
    thread = started(isolation, lambda: __import__("late_library"))
    began.wait()
    isolation.resume()
    assert sys.modules["late_library"].complete
    thread.join()


def test_a_missing_module_fails_at_once(isolation):
    errors = []

    def work():
        try:
            import library_that_nobody_has  # noqa: F401
        except ImportError as error:
            errors.append(error.name)

    started(isolation, work).join()
    assert errors == ["library_that_nobody_has"]


def test_warning_filters_belong_to_the_user(isolation):
    entered, may_leave = threading.Event(), threading.Event()

    def work():
        with warnings.catch_warnings():
            warnings.simplefilter("error")
            warnings.warn("from the background", stacklevel=1)
            entered.set()
            may_leave.wait()

    with warnings.catch_warnings(record=True) as shown:
        warnings.simplefilter("always")
        before = [*warnings.filters]
        thread = started(isolation, work)
        entered.wait()
        assert warnings.filters == before
        warnings.filterwarnings("ignore", "unwanted")
        may_leave.set()
        thread.join()
        warnings.warn("unwanted", stacklevel=1)
        warnings.warn("wanted", stacklevel=1)
    assert [str(warning.message) for warning in shown] == ["wanted"]


def test_only_the_outermost_cell_lets_the_thread_import(notebook):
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
