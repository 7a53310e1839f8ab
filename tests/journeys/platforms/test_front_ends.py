"""The magics in a real kernel, with pages that lack the extension."""

import os
import time
from contextlib import contextmanager

import nbformat
import pandas as pd
import pytest
from jupyter_client.manager import start_new_kernel

PATIENCE = 300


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


def open_widgets(client):
    """Runs the magic in a page without the extension, and returns the message with the widgets."""
    content = {"code": "%zkp_publish", "silent": False, "allow_stdin": False}
    client.shell_channel.send(client.session.msg("execute_request", content, metadata={"deletedCells": []}))
    while (message := client.get_iopub_msg(timeout=PATIENCE))["msg_type"] != "update_display_data":
        assert message["msg_type"] != "error", message["content"]
        if message["msg_type"] == "comm_open":
            closing = {"comm_id": message["content"]["comm_id"], "data": {}}
            client.shell_channel.send(client.session.msg("comm_close", closing))
    return message


@pytest.mark.slow("workflows")
def test_a_page_that_closes_the_comm_gets_widgets_or_the_way_without_them(tmp_path):
    (tmp_path / "pay.ipynb").write_text('{"cells": []}')
    with kernel_in(tmp_path, JPY_SESSION_NAME="pay.ipynb") as client:
        run_cell(client, "%load_ext zkp_nb")
        message = open_widgets(client)
    forms = message["content"]["data"]
    assert "%zkp_publish --text" in forms["text/plain"]
    assert "application/vnd.jupyter.widget-view+json" in forms


WIDGETS = """
from zkp_nb.stories.in_notebook.marks.comm import page
(dialog,) = (stand_in for stand_in in page.stand_ins.values() if hasattr(stand_in, "_consents"))
"""


def click(client, label):
    """Presses a button of the widgets, waits for its action, and returns the dialog's status line."""
    run_cell(client, f"next(b for b in dialog._actions.children if b.description == {label!r}).click()")
    for _ in range(PATIENCE):
        status = run_cell(client, "print(dialog._is_working, dialog._box.comm is None, dialog._status.value)")
        text = "".join(output.get("text", "") for output in status.outputs)
        if not text.startswith("True False"):
            return text
        time.sleep(1)
    raise AssertionError(f"{label} did not end")


@pytest.mark.slow("workflows")
def test_the_widgets_publish_a_small_group_only_after_a_tick(tmp_path):
    pd.DataFrame({"desk": ["legal"] * 3 + ["news"] * 37, "pay": range(3000, 3040)}).to_csv(
        tmp_path / "staff.csv"
    )
    code = "import pandas as pd\nstaff = pd.read_csv('staff.csv')\nstaff.groupby('desk').pay.sum()"
    variables = {"ZKP_NB_PROJECT": str(tmp_path / ".zkp"), "ZKP_NB_DATA": str(tmp_path / "data")}
    with kernel_in(tmp_path, JPY_SESSION_NAME="pay.ipynb", **variables) as client:
        nbformat.write(nbformat.v4.new_notebook(cells=[run_cell(client, code)]), tmp_path / "pay.ipynb")
        run_cell(client, "%load_ext zkp_nb")
        open_widgets(client)
        run_cell(client, WIDGETS)
        click(client, "Review")
        assert "have not accepted 1 warning" in click(client, "Publish")
        assert not (tmp_path / "pay.result").exists()
        run_cell(client, "for box in dialog._consents.values():\n    box.value = True")
        click(client, "Publish")
    assert (tmp_path / "pay.result").exists()
