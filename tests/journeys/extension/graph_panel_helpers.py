"""What test_graph_panel.py shares with other tests."""

from __future__ import annotations

import tempfile
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import TYPE_CHECKING

import httpx
import nbformat
import pytest

from tests.journeys.extension.conftest import TOKEN, Jupyter

if TYPE_CHECKING:
    from playwright.sync_api import Page


@pytest.fixture
def at_work(jupyter: Jupyter) -> Iterator[Path]:
    """A folder of its own for each test, so that each has a project of its own; kernels end with the test."""
    folder = Path(tempfile.mkdtemp(prefix="at-work-", dir=jupyter.folder))
    yield folder
    with httpx.Client(base_url=jupyter.url, headers={"Authorization": f"token {TOKEN}"}) as client:
        for session in client.get("/api/sessions").json():
            client.delete(f"/api/sessions/{session['id']}")


def opened(page: Page, jupyter: Jupyter, path: Path) -> None:
    """Opens a notebook in JupyterLab and waits for its kernel."""
    page.goto(f"{jupyter.url}/lab/workspaces/w/tree/{path.relative_to(jupyter.folder)}?reset")
    ready(page)


def bring_to_front(page: Page, jupyter: Jupyter, path: Path) -> None:
    name = str(path.relative_to(jupyter.folder))
    page.evaluate("path => void jupyterapp.commands.execute('docmanager:open', { path })", name)
    page.wait_for_function("path => jupyterapp.shell.currentWidget?.context?.path === path", arg=name)
    ready(page)


def ready(page: Page) -> None:
    """Waits until the notebook in front has a kernel with nothing to do."""
    page.wait_for_function(
        "window.jupyterapp?.shell.currentWidget?.sessionContext?.session?.kernel?.status === 'idle'"
    )


def run_all(page: Page) -> None:
    page.evaluate("jupyterapp.commands.execute('notebook:run-all-cells')")


def done(page: Page, cells: int) -> None:
    """Waits until that many cells have run."""
    page.get_by_text(f"[{cells}]:", exact=True).first.wait_for()


def show_panel(page: Page) -> None:
    page.evaluate("jupyterapp.commands.execute('zkp-nb:show-graph')")
    page.locator(".zkp-side").wait_for()


def written(path: Path, cells: Sequence[str]) -> Path:
    notebook = nbformat.v4.new_notebook(cells=[nbformat.v4.new_code_cell(code) for code in cells])
    notebook.metadata["kernelspec"] = {"name": "python3", "display_name": "Python 3", "language": "python"}
    nbformat.write(notebook, path)
    return path


def run_cell(page, index, code=None):
    page.evaluate(
        """([index, code]) => {
            const notebook = jupyterapp.shell.currentWidget.content;
            notebook.deselectAll();
            notebook.activeCellIndex = index;
            if (code !== null) notebook.activeCell.model.sharedModel.setSource(code);
            return jupyterapp.commands.execute('notebook:run-cell');
        }""",
        [index, code],
    )
