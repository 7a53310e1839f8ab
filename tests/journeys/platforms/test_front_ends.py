"""The magics in a real kernel, with pages that lack the extension. The job `colab` uses Colab's versions."""

import json
import os
import threading
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from textwrap import dedent

import nbformat
import pytest
from jupyter_client.manager import start_new_kernel

import zkp_nb as zkp
from tests.stories.methods.marks.authoring import READ, staff_table

README = Path(__file__).parents[3] / "README.md"
PATIENCE = 300

COLAB = {
    "_kernel.py": """
        from ipykernel import ipkernel, zmqshell
        class Shell(zmqshell.ZMQInteractiveShell): pass
        class Kernel(ipkernel.IPythonKernel):
            shell_class = Shell
    """,
    "_message.py": """
        import json, os, pathlib
        class MessageError(Exception): pass
        def blocking_request(request_type, request="", timeout_sec=5, parent=None):
            assert request_type == "get_ipynb"
            page = pathlib.Path(os.environ["PAGE"])
            return {"ipynb": json.loads(page.read_text())} if page.exists() else None
    """,
    "files.py": """
        import os
        def download(filename): print(f"Downloading {os.path.basename(filename)}", os.path.getsize(filename))
    """,
}
"""Stands in for `google.colab`, which works only with Google's page."""

IMPORT_PREINSTALLED = """
import sys
for name in [name for name in sys.modules if name.partition(".")[0] == "psutil"]:
    del sys.modules[name]
sys.path.insert(0, {folder!r})
import psutil, duckdb, polars, sqlglot
sys.path.remove({folder!r})
"""


@contextmanager
def kernel_in(folder, *arguments, **variables):
    manager, client = start_new_kernel(
        cwd=folder, env=os.environ | variables, extra_arguments=list(arguments), startup_timeout=PATIENCE
    )
    try:
        yield client
    finally:
        client.stop_channels()
        manager.shutdown_kernel(now=True)


def run_cell(client, code, answers=()):
    """Returns the cell with its outputs."""
    cell = nbformat.v4.new_code_cell(code)
    replies = iter(answers)

    def keep(message):
        if message["msg_type"] in ("stream", "display_data", "execute_result", "error"):
            cell.outputs.append(nbformat.v4.output_from_msg(message))

    reply = client.execute_interactive(
        code,
        output_hook=keep,
        allow_stdin=True,
        stdin_hook=lambda _: client.input(next(replies)),
        timeout=PATIENCE,
    )
    cell.execution_count = reply["content"]["execution_count"]
    return cell


@contextmanager
def colab_server(runtime, kernel_id):
    """Stands in for the Jupyter server of Colab, which lists each notebook under its title."""
    sessions = [
        {"name": "other.ipynb", "kernel": {"id": "other"}},
        {"name": "pay.ipynb", "kernel": {"id": kernel_id}},
    ]

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self):
            self.send_response(200 if self.path == "/api/sessions" else 404)
            self.end_headers()
            self.wfile.write(json.dumps(sessions).encode())

    with HTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        listing = {"url": f"http://127.0.0.1:{server.server_port}/", "token": "", "pid": os.getpid()}
        (runtime / "jpserver-1.json").write_text(json.dumps(listing))
        try:
            yield
        finally:
            server.shutdown()


@pytest.mark.slow("colab")
def test_colab_gives_the_notebook_and_downloads_the_result(tmp_path):
    folder, package, page = tmp_path / "content", tmp_path / "google/colab", tmp_path / "page.json"
    folder.mkdir()
    package.mkdir(parents=True)
    for name, code in COLAB.items():
        (package / name).write_text(dedent(code))
    staff_table().to_csv(folder / "staff.csv", index=False)
    kernel = "--IPKernelApp.kernel_class=google.colab._kernel.Kernel"
    variables = {"PYTHONPATH": str(tmp_path), "PAGE": str(page), "JUPYTER_RUNTIME_DIR": str(tmp_path)}
    with (
        kernel_in(folder, kernel, **variables) as client,
        colab_server(tmp_path, Path(client.connection_file).stem),
    ):
        # Colab's kernel has imported these before pip replaces them.
        if preinstalled := os.environ.get("ZKP_NB_COLAB_PACKAGES"):
            run_cell(client, IMPORT_PREINSTALLED.format(folder=preinstalled))
        cells = [
            run_cell(client, code) for code in ("%load_ext zkp_nb", READ, "staff.groupby('sex').pay.sum()")
        ]
        assert "Colab did not hand over this notebook" in str(run_cell(client, "%zkp_marks").outputs)
        page.write_text(json.dumps({"cells": cells, "metadata": {"colab": {"provenance": []}}}))
        assert "Marks: 1 can be confirmed." in str(run_cell(client, "%zkp_marks").outputs)
        answers = ["y", "n", "a secret", "a sceret", "a secret", "a secret"]
        printed = str(run_cell(client, "%zkp_publish", answers=answers).outputs)
        first_cell = README.read_text("utf-8").partition("```python\n")[2].partition("```")[0]
        assert "[proven" in str(run_cell(client, first_cell).outputs)
        assert "'ename'" not in str(run_cell(client, "%zkp_graph").outputs)
    assert "What readers see" in printed
    assert "Downloading pay.result.html" in printed
    (backup,) = folder.glob("backup-*.age")
    assert f"Downloading {backup.name}" in printed
    assert "a secret" not in printed
    assert zkp.restore_backup(backup, passphrase="a secret", project=tmp_path / "next session").key
    agreement_id = zkp.check_result(folder / "pay.result").method.agreement_id
    assert zkp.check_result(folder / "pay.result", agreement_id).verdict == "draft"


@pytest.mark.slow("workflows")
def test_a_page_that_closes_the_comm_gets_widgets_or_the_way_without_them(tmp_path):
    (tmp_path / "pay.ipynb").write_text('{"cells": []}')
    with kernel_in(tmp_path, JPY_SESSION_NAME="pay.ipynb") as client:
        run_cell(client, "%load_ext zkp_nb")
        content = {"code": "%zkp_publish", "silent": False, "allow_stdin": False}
        client.shell_channel.send(
            client.session.msg("execute_request", content, metadata={"deletedCells": []})
        )
        while (message := client.get_iopub_msg(timeout=PATIENCE))["msg_type"] != "update_display_data":
            assert message["msg_type"] != "error", message["content"]
            if message["msg_type"] == "comm_open":
                closing = {"comm_id": message["content"]["comm_id"], "data": {}}
                client.shell_channel.send(client.session.msg("comm_close", closing))
    forms = message["content"]["data"]
    assert "%zkp_publish --text" in forms["text/plain"]
    assert "application/vnd.jupyter.widget-view+json" in forms
