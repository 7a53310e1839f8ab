"""Tracking while the ledger server is down or hangs."""

import signal
import time
from contextlib import closing
from queue import SimpleQueue

import pandas as pd
import pytest
from fastapi.responses import JSONResponse
from jupyter_client.manager import start_new_kernel

from tests.notebook.conftest import notebook as notebook
from tests.server.conftest import serving, token
from zkp_nb.errors import LedgerError
from zkp_nb.notebook import session
from zkp_nb.notebook.delivering import deliver
from zkp_nb.notebook.graphcomm import TARGET
from zkp_nb.notebook.server_watch import ServerWatch
from zkp_nb.notebook.tracking.tracker import current
from zkp_nb.server import create_app
from zkp_nb.views.cards import receipt_bundle

AGES = "import pandas as pd\nages = pd.DataFrame({'age': range(40)})"


@pytest.mark.slow("server")
def test_steps_wait_and_are_logged_in_order_when_the_server_is_back(notebook, settings, monkeypatch):
    app, failures = create_app(settings()), []

    @app.middleware("http")
    async def proxy(request, call_next):
        return JSONResponse({}, failures[0]) if failures else await call_next(request)

    with serving(app) as url:
        session.connect(url, token()).ledger._http._patience = 0.1
        notebook.run("%zkp_track on")
        failures.append(503)
        for cell in (AGES, "older = ages[ages.age > 20]", "oldest = older[older.age > 25]"):
            notebook.run(cell)
        with pytest.raises(LedgerError, match="503"):
            notebook.run("%zkp_track wait")
        said = repr(notebook.run("%zkp_track status"))
        assert "3 pending" in said
        assert "logged when it is back" in said
        with pytest.raises(LedgerError, match="503"):
            notebook.run("oldest.zkp.prove()")

        failures.clear()
        worker = current()._worker
        with worker._changed:  # Nobody asks again.
            assert worker._changed.wait_for(lambda: not worker._schedule.jobs, 120)
        assert repr(current().status()) == "Tracking is on: 1 committed, 2 proven."
        assert "FROM older WHERE" in current().versions()[-1].receipt.sentence
        notebook.run("%zkp_track off")

        receipt = notebook.run("oldest.zkp.prove()")
        assert "by 2 steps, all exact" in receipt_bundle(receipt)["text/html"]
        session.project().ledger._http._patience = 3600  # A card does not wait that long.
        failures.append(503)
        assert "earlier steps could not be read" in receipt_bundle(receipt)["text/html"]
        graph = session.graph().read()
        assert [node.state for node in graph.nodes] == ["committed", "proven", "proven"]
        assert "server does not answer" in graph.note

        monkeypatch.setattr("zkp_nb.notebook.server_watch._PAUSE", 0.01)
        changes = SimpleQueue()
        with closing(ServerWatch(lambda: changes.put(watch.is_away))) as watch:
            watch.start()
            assert changes.get(timeout=60)
            failures.clear()
            assert not changes.get(timeout=60)


def test_a_garbled_answer_is_retried(notebook, settings):
    app, garbled = create_app(settings()), []

    @app.middleware("http")
    async def proxy(request, call_next):
        return JSONResponse({}, headers=garbled.pop()) if garbled else await call_next(request)

    with serving(app) as url:
        project = session.connect(url, token())
        garbled.append({"Content-Encoding": "gzip"})
        assert project.commit(pd.DataFrame({"age": range(20)}), "ages").n_rows == 20
    assert not garbled


@pytest.mark.parametrize("is_connected_first", [True, False])
def test_the_notice_of_uploads_comes_from_the_cell_that_causes_them(notebook, settings, is_connected_first):
    told = []
    with serving(create_app(settings())) as url:
        notebook.set(connect=lambda: session.connect(url, token(), prover="remote", tell=told.append))
        cells = ["connect()", "%zkp_track on"]
        for cell in cells if is_connected_first else reversed(cells):
            notebook.run(cell)
        assert len(told) == 1
        notebook.run(f"{AGES}\n%zkp_track wait\n%zkp_track off")
    assert len(told) == 1
    assert "sees their rows" in told[0]


@pytest.mark.slow("server")
@pytest.mark.filterwarnings("default")
def test_cells_run_beside_an_open_panel_while_the_server_hangs(running, tmp_path, monkeypatch):
    monkeypatch.setenv("ZKP_NB_PROJECT", str(tmp_path / "project"))
    node = running().wait()
    manager, client = start_new_kernel(kernel_name="python3")
    messages = []

    def run(code):
        # A cell that asks the stopped server cannot end, since it is given more patience than this.
        reply = client.execute_interactive(code, output_hook=messages.append, timeout=100)
        assert reply["content"]["status"] == "ok", reply["content"]
        return str(
            [message["content"] for message in messages if message["msg_type"] == "execute_result"][-1:]
        )

    def show_panel():
        (comm,) = client.comm_info(TARGET, reply=True, timeout=100)["content"]["comms"]
        client.shell_channel.send(client.session.msg("comm_msg", {"comm_id": comm, "data": {"show": True}}))

    try:
        run(f"%load_ext zkp_nb\nimport zkp_nb as zkp\nproject = zkp.connect({node.url!r}, {token()!r})")
        run("project.ledger._http._patience = 3600")
        node.process.send_signal(signal.SIGSTOP)
        show_panel()
        for cell in ("1 + 1", "%zkp_track on", AGES, "years = pd.DataFrame({0: range(30)})"):
            run(cell)
        assert "2 pending" in run("%zkp_track status")
        show_panel()
        time.sleep(0.5)
        run("1 + 1")
        node.process.send_signal(signal.SIGCONT)
        assert "2 committed" in run("%zkp_track wait")
        told = [message["content"]["data"] for message in messages if message["msg_type"] == "comm_msg"]
        assert any("graph" in state for state in told)
    finally:
        client.stop_channels()
        manager.shutdown_kernel(now=True)


@pytest.mark.slow("server")
def test_a_delivery_that_the_server_does_not_log_is_not_written(notebook, settings, tmp_path):
    app, folder, is_failing = create_app(settings()), tmp_path / "out", True

    @app.middleware("http")
    async def proxy(request, call_next):
        if is_failing and b'"kind":"delivery"' in await request.body():
            return JSONResponse({}, 500)
        return await call_next(request)

    with serving(app) as url:
        project = session.connect(url, token())
        ages = pd.DataFrame({"age": range(40)})
        project.commit(ages, "ages")
        with pytest.raises(LedgerError, match="500"):
            deliver(folder, ages=ages)
        assert not folder.exists()
        is_failing = False
        deliver(folder, ages=ages)
        assert (folder / "ages.parquet").exists()
        assert project.ledger.entry(project.ledger.size - 1).entry.kind == "delivery"
