"""Measures an author's waits in a real kernel: python benchmarks/editing.py NOTEBOOK CODE... [--publish]

It runs a copy of the notebook, marks it, puts each CODE into its last cell in turn, and opens the dialog. The last line
is JSON, with the processor seconds of the kernel and of all its descendants for each step. To measure another release,
put it on the PYTHONPATH.
"""

from __future__ import annotations

import argparse
import json
import os
import shutil
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

import nbformat
import psutil
from jupyter_client.manager import start_new_kernel
from marks import Page

OUTPUTS = ("stream", "display_data", "execute_result", "error")


class Author:
    """Works on a notebook as the extension's user does."""

    def __init__(self, client: Any, kernel: psutil.Process, path: Path) -> None:
        self._client = client
        self._kernel = kernel
        self._path = path
        self._page = Page(client, path)
        self._findings: list[str] = []
        self._notebook = nbformat.read(path, 4)
        self._cells = [cell for cell in self._notebook.cells if cell.cell_type == "code"]

    def run_all(self) -> None:
        """Runs all cells, and connects as the extension does."""
        for number, cell in enumerate(self._cells, 1):
            self._run(cell, number)
        self._page.run(
            "import zkp_nb.stories.in_notebook.marks.comm\nzkp_nb.stories.in_notebook.marks.comm.page.open()"
        )

    def edit_last_cell(self, code: str) -> None:
        """Replaces the last cell, and runs it."""
        cell = self._cells[-1]
        cell.source = code
        self._run(cell, cell.execution_count + 1)

    def mark(self) -> None:
        """Waits for complete marks."""
        self._page.time_marks("marks")

    def review(self, *without: str) -> None:
        """Waits for the dialog's review."""
        update = self._act(
            "review", name=self._path.name, content=self._path.read_text("utf-8"), without=without
        )
        self._findings = update["review"]["findings"]

    def publish(self) -> None:
        """Publishes the review as a draft."""
        self._act("publish", author="Benchmark", setup="draft", accepted=self._findings)

    def seconds_of(self, step: Callable[[], None]) -> float:
        """The processor time of a step."""
        before = self._spent()
        step()
        return round(self._spent() - before, 1)

    def _spent(self) -> float:
        seconds = 0.0
        for process in (self._kernel, *self._kernel.children(recursive=True)):
            with suppress(psutil.Error):
                seconds += sum(process.cpu_times()[:4])  # The last two are of the children that have ended.
        return seconds

    def _run(self, cell: Any, count: int) -> None:
        def keep(message: dict[str, Any]) -> None:
            if message["msg_type"] in OUTPUTS:
                cell.outputs.append(nbformat.v4.output_from_msg(message))

        cell.outputs = []
        cell.execution_count = count
        self._page.run(cell.source, keep)
        nbformat.write(self._notebook, self._path)

    def _act(self, action: str, **options: object) -> dict[str, Any]:
        call = f"zkp_nb.stories.in_notebook.marks.dialog.answer({action!r}, {json.dumps(options)!r})"
        self._client.execute(f"import zkp_nb.stories.in_notebook.marks.dialog\n{call}", silent=True)
        update: dict[str, Any] = {}
        while not update.keys() & {"review", "outcome"}:
            content = self._client.get_iopub_msg()["content"]
            update = content.get("data", {}).get("dialog", {})
            if "error" in update or "ename" in content:
                raise RuntimeError(content)
        return update


def measure(notebook: Path, edits: list[str], *, publishes: bool) -> dict[str, object]:
    """The seconds of each step."""
    manager, client = start_new_kernel(cwd=notebook.parent)
    try:
        author = Author(client, psutil.Process(manager.provisioner.pid), notebook)
        author.run_all()
        costs: dict[str, object] = {"first marks": author.seconds_of(author.mark)}
        after_edits = []
        for code in edits:
            author.edit_last_cell(code)
            after_edits.append(author.seconds_of(author.mark))
        costs["marks after an edit"] = after_edits
        costs["dialog"] = author.seconds_of(author.review)
        last = f"cell_{sum(cell.cell_type == 'code' for cell in nbformat.read(notebook, 4).cells)}"
        costs["switch"] = author.seconds_of(lambda: author.review(last))
        if publishes:
            costs["publish"] = author.seconds_of(author.publish)
        return costs
    finally:
        manager.shutdown_kernel()


def main() -> None:
    """Runs the benchmark on a copy of the notebook's folder."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("notebook", type=Path)
    parser.add_argument("code", nargs="+", help="a last cell that shows one result")
    parser.add_argument("--publish", action="store_true")
    options = parser.parse_args()
    with TemporaryDirectory() as scratch:
        folder = shutil.copytree(options.notebook.resolve().parent, Path(scratch, "notebook"))
        os.environ.update(ZKP_NB_PROJECT=f"{scratch}/project", ZKP_NB_DATA=f"{scratch}/data")
        print(json.dumps(measure(folder / options.notebook.name, options.code, publishes=options.publish)))


if __name__ == "__main__":
    main()
