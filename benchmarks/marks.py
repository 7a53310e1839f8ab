"""Times the marks of a notebook in a real kernel: python benchmarks/marks.py NOTEBOOK [--zkp PROGRAM]

It gives the wall time of the first and the final marks, and the delay of a bare `print` with marks, tracking and the
graph on. With --zkp, it also times that program's `agree` on the same notebook.
"""

from __future__ import annotations

import argparse
import json
import os
import statistics
import subprocess
import time
from collections.abc import Callable
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from jupyter_client.manager import start_new_kernel

PRINTS = 20


class Page:
    """Sends a kernel what the extension does."""

    def __init__(self, client: Any, notebook: Path) -> None:
        self._client = client
        self._notebook = notebook
        self._comms: dict[str, str] = {}
        self._requests = 0

    def run(self, code: str, on_message: Callable[[dict[str, Any]], None] | None = None) -> float:
        """Runs a cell, and returns its seconds."""
        start = time.perf_counter()
        reply = self._client.execute_interactive(code, output_hook=on_message or self._note_comm)["content"]
        if reply["status"] != "ok":
            raise RuntimeError(reply)
        return time.perf_counter() - start

    def send(self, target: str, **data: object) -> None:
        """Sends a message to a comm."""
        content = {"comm_id": self._comms[target], "data": data}
        self._client.shell_channel.send(self._client.session.msg("comm_msg", content))

    def request_marks(self) -> None:
        """As after an edit."""
        self._requests += 1
        content = self._notebook.read_text("utf-8")
        self.send("zkp_nb.marks", id=self._requests, name=self._notebook.name, content=content, edited=[])

    def time_marks(self, title: str) -> None:
        """Prints when each answer arrives."""
        start = time.perf_counter()
        self.request_marks()
        answer: dict[str, object] = {}
        while not answer.get("isFinal"):
            answer = self._client.get_iopub_msg()["content"].get("data", {})
            if "isFinal" in answer:
                print(
                    f"{title}: {time.perf_counter() - start:.1f} s, {answer.get('tally') or answer['error']}"
                )

    def time_prints(self, title: str) -> None:
        """Prints the median and the longest time of a bare `print`."""
        seconds = []
        for _ in range(PRINTS):
            time.sleep(0.2)
            seconds.append(self.run("print(1)"))
        print(f"print, {title}: median {statistics.median(seconds):.3f} s, at most {max(seconds):.3f} s")

    def _note_comm(self, message: dict[str, Any]) -> None:
        if message["msg_type"] == "comm_open":
            self._comms[message["content"]["target_name"]] = message["content"]["comm_id"]


def measure_kernel(notebook: Path) -> None:
    """Prints the times of marks and of cells."""
    manager, client = start_new_kernel(cwd=notebook.parent)
    try:
        page = Page(client, notebook)
        page.time_prints("plain")
        page.run(
            "import zkp_nb.stories.in_notebook.marks.comm\nzkp_nb.stories.in_notebook.marks.comm.page.open()"
        )
        page.time_marks("marks, turned on")
        page.time_marks("marks, after an edit")
        page.run("%load_ext zkp_nb\n%zkp_track on\n%zkp_graph")
        page.send("zkp_nb.graph", show=True)
        for cell in json.loads(notebook.read_bytes())["cells"]:
            if cell["cell_type"] == "code":
                page.run("".join(cell["source"]))
        page.request_marks()
        page.time_prints("while marks and proofs are made")
    finally:
        manager.shutdown_kernel()


def measure_agree(program: str, notebook: Path, scratch: str) -> None:
    """Prints the time of `zkp agree`."""
    created = subprocess.run([program, "key", "create", "hr"], capture_output=True, text=True, check=True)
    key = next(word for word in created.stdout.split() if word.startswith("hr+"))
    command = [
        program,
        "agree",
        notebook.name,
        "--by",
        "Reader",
        "--custodian",
        key,
        "--out",
        f"{scratch}/job",
    ]
    start = time.perf_counter()
    subprocess.run(command, cwd=notebook.parent, stdout=subprocess.DEVNULL, check=True)
    print(f"agree: {time.perf_counter() - start:.1f} s")


def main() -> None:
    """Runs the benchmark in a temporary project."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("notebook", type=Path)
    parser.add_argument("--zkp")
    options = parser.parse_args()
    with TemporaryDirectory() as scratch:
        os.environ.update(ZKP_NB_PROJECT=f"{scratch}/project", ZKP_NB_DATA=f"{scratch}/data")
        measure_kernel(options.notebook.resolve())
        if options.zkp:
            measure_agree(options.zkp, options.notebook.resolve(), scratch)


if __name__ == "__main__":
    main()
