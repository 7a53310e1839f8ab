"""The magics in a real kernel, with pages that lack the extension."""

import os
from contextlib import contextmanager

import nbformat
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
