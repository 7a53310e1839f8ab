"""Times the provenance graph of a project with 500 frames, from the kernel to the picture in Chromium.

    python benchmarks/graph.py [--frames 500] [--project FOLDER]

The frames come from one source by filters and computed columns, with real proofs. Making them takes minutes, so name
a folder to use the project again; each run adds two frames to it. Each time is a median.
"""

from __future__ import annotations

import argparse
import json
import os
import random
import shutil
import time
from collections.abc import Iterable
from contextlib import closing, redirect_stdout
from importlib.resources import files
from io import StringIO
from multiprocessing import get_context
from pathlib import Path
from statistics import median
from tempfile import TemporaryDirectory
from typing import Final, TypeAlias

import pandas as pd
from IPython.core.interactiveshell import InteractiveShell
from playwright.sync_api import Browser, sync_playwright
from traitlets.config import Config

from zkp_nb.notebook import session
from zkp_nb.proving import claims
from zkp_nb.proving.project import Project, is_project
from zkp_nb.views.graph import graph_of
from zkp_nb.views.graphview import graph_json
from zkp_nb.views.graphwidget import GraphWidget

REPEATS: Final = 5

Seconds: TypeAlias = tuple[float, float]
"""Wall time and processor time. The latter of Chromium is that of its main thread."""

_KEPT: Final = ".graph.tmp"

_SOURCE: Final = (
    "f0 = pd.DataFrame({name: np.random.default_rng(ord(name)).permutation(400) for name in 'abcdefgh'})"
)

_TIMED: Final = """async (action) => {
    const click = (target) => target.dispatchEvent(new MouseEvent("click", { bubbles: true }));
    const rows = () => [...document.querySelectorAll(".zkp-node")];
    const start = performance.now();
    if (action === "open") showGraph(document.body, JSON.parse(window.text));
    else if (typeof action === "number") click(rows().at(action));
    else click(document.querySelector(action));
    // A task that is queued in an animation frame runs after that frame is painted. A scroll takes one more.
    for (const _ of [1, 2]) await new Promise((done) => requestAnimationFrame(() => setTimeout(done)));
    return (performance.now() - start) / 1000;
}"""


def make_project(frames: int) -> None:
    """Tracks a notebook that makes that many frames, mostly each from the one before."""
    draw = random.Random(0)
    cells = ["%load_ext zkp_nb\nimport numpy as np, pandas as pd\n%zkp_track on", _SOURCE]
    for number in range(1, frames):
        parent = f"f{max(0, number - draw.choice([1, 1, 1, 1, 2, 5]))}"
        x, y = draw.sample("bcdefgh", 2)
        steps = [
            f"{parent}.assign({x}=({parent}.{y} + {parent}.a + {number}) % 997)",
            f"{parent}.assign({x}=({parent}.{x} + {number}) % 997)",
            f"{parent}[{parent}.a != {number // 5}]",
        ]
        cells.append(f"f{number} = {steps[2] if number % 5 == 0 else draw.choice(steps[:2])}")
    config = Config()
    config.HistoryManager.enabled = False
    shell = InteractiveShell.instance(config=config)
    for cell in [*cells, "%zkp_track wait", "%zkp_track off"]:
        with redirect_stdout(StringIO()):
            shell.run_cell(cell, store_history=True).raise_error()
    session.close()


def drawn(project: Project) -> str:
    """Returns what the kernel sends to the page."""
    return json.dumps(graph_json(graph_of(project)))


def look(folder: Path, kept: bytes | None) -> Seconds:
    """Times opening a project and drawing its graph, given what an earlier look has kept in its folder."""
    (folder / _KEPT).unlink(missing_ok=True)
    if kept is not None:
        (folder / _KEPT).write_bytes(kept)
    wall, processor = time.perf_counter(), time.process_time()
    with closing(Project(folder)) as project:
        drawn(project)
        return time.perf_counter() - wall, time.process_time() - processor


def look_in_new_process(folder: Path, kept: bytes | None) -> Seconds:
    """Times a look that must also import what reads and words statements."""
    with get_context("spawn").Pool(1) as pool:
        return pool.apply(look, (folder, kept))


def add_step(folder: Path) -> None:
    """Logs one more source and step."""
    with closing(Project(folder)) as project:
        source = pd.DataFrame({"a": range(400), "run": project.ledger.size})
        parent = project.commit(source, "extra")
        project.prove(source[source.a > 9], [claims.filter("a > 9")], name="later", parents=parent)


def report(name: str, runs: Iterable[Seconds]) -> None:
    """Prints a row of the table."""
    wall, processor = map(median, zip(*runs, strict=True))
    print(f"| {name} | {wall:.3f} | {processor:.3f} |", flush=True)


def measure(folder: Path) -> None:
    """Prints the times of the kernel and of the page. It adds a step to the project."""
    with closing(Project(folder)) as project:
        text = drawn(project)
    kept = (folder / _KEPT).read_bytes()
    print(f"{len(json.loads(text)['nodes'])} frames, {len(text) / 1e6:.1f} MB\n")
    print("| | Wall (s) | CPU (s) |\n|---|---:|---:|")
    repeats = range(REPEATS)
    report("Nobody has looked yet", [look(folder, None) for _ in repeats])
    report("The same in a new kernel", [look_in_new_process(folder, None) for _ in repeats])
    report("A new kernel, after an earlier look", [look_in_new_process(folder, kept) for _ in repeats])
    add_step(folder)
    report("The same if the ledger has grown since", [look_in_new_process(folder, kept) for _ in repeats])
    script = (files("zkp_nb.views") / "static" / "graph.js").read_text("utf-8")
    with sync_playwright() as driver:
        browser = driver.chromium.launch(executable_path=shutil.which("chromium"), args=["--disable-gpu"])
        runs = [page_times(browser, script, text) for _ in range(REPEATS)]
    for name in runs[0]:
        report(name, [run[name] for run in runs])


def page_times(browser: Browser, script: str, text: str) -> dict[str, Seconds]:
    """Returns the wall and processor time of opening the graph, and of the slowest choices once it is unfolded."""
    with browser.new_page(viewport={"width": 1366, "height": 768}) as page:
        page.set_content(
            f"<style>{GraphWidget._css}</style><body><script type=module>{script}\n"
            "window.showGraph = showGraph;</script>"
        )
        page.evaluate("text => { window.text = text; }", text)
        tools = page.context.new_cdp_session(page)
        tools.send("Performance.enable", {"timeDomain": "threadTicks"})

        def processor_time() -> float:
            metrics = tools.send("Performance.getMetrics")["metrics"]
            return float(next(metric["value"] for metric in metrics if metric["name"] == "TaskDuration"))

        def timed(action: str | int) -> Seconds:
            page.wait_for_timeout(300)
            start = processor_time()
            wall = page.evaluate(_TIMED, action)
            return wall, processor_time() - start

        opening = timed("open")
        timed(".zkp-graph-tools button")
        middle = page.locator(".zkp-node").count() // 2
        frames, columns = zip(*((timed(row), timed("[data-column]")) for row in (0, middle, -1)), strict=True)
    return {
        "Chromium opens it": opening,
        "Chromium shows a chosen frame": max(frames),
        "Chromium follows a column": max(columns),
    }


def main() -> None:
    """Makes the project unless it exists, and measures."""
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--frames", type=int, default=500)
    parser.add_argument("--project", type=Path)
    given = parser.parse_args()
    with TemporaryDirectory() as scratch:
        folder = (given.project or Path(scratch, "project")).absolute()
        os.environ["ZKP_NB_PROJECT"] = str(folder)
        if not is_project(folder):
            # In another process, since IPython replaces the module `__main__`, which later ones need.
            maker = get_context("spawn").Process(target=make_project, args=(given.frames,))
            maker.start()
            maker.join()
        measure(folder)


if __name__ == "__main__":
    main()
