"""Seeded edits of a notebook in JupyterLab. After each, the cards, the graph and the status bar agree.

The short form makes each kind of edit once or twice. `ZKP_NB_DEEP=1` makes more, with more seeds.
"""

from __future__ import annotations

import os
import re
import shutil
from collections.abc import Callable
from contextlib import chdir
from pathlib import Path
from random import Random
from typing import TYPE_CHECKING, Any

import pytest
from tenacity import Retrying, retry_if_exception_type, stop_after_delay, wait_fixed

import zkp_nb as zkp
from tests.journeys.extension.graph_panel_helpers import at_work as at_work
from tests.journeys.extension.graph_panel_helpers import (
    bring_to_front,
    opened,
    ready,
    run_cell,
    show_panel,
    written,
)
from tests.notebook.random_edits import START, Steps, write_people
from tests.stories.results.conftest import party
from tests.verification.trails.conftest import delivered_split as delivered_split
from tests.verification.trails.conftest import signed_frame as signed_frame

if TYPE_CHECKING:
    from playwright.sync_api import Page

IS_DEEP = bool(os.environ.get("ZKP_NB_DEEP"))

EDITS = ["correct", "correct", "rerun", "merge", "delete", "restart", "sign", "receive"]
MORE_EDITS = ["correct", "correct", "rerun", "merge", "restart"] * 3

CARD = "train.zkp.prove()"
RECEIVING = [
    'given = pd.read_parquet("out/X_train.parquet")\nyoung = given[given.age < 50]',
    "young.zkp.prove()",
]

SHOWN = """() => {
    const panel = jupyterapp.shell.currentWidget;
    const text = (parent, selector) => parent.querySelector(selector)?.textContent.trim() ?? '';
    const cardOf = cell => [...cell.node.querySelectorAll('.zkp-card-trail > p')].map(line => line.textContent);
    const cells = panel.content.widgets.map((cell, index) => ({ index, lines: cardOf(cell) }));
    return {
        isIdle: panel.sessionContext.session.kernel.status === 'idle',
        cards: cells.filter(cell => cell.lines.length),
        status: text(document, '.zkp-status button'),
        problem: text(document, '.zkp-status button + button'),
        legend: text(document, '.zkp-side .zkp-legend strong'),
        setup: text(document, '.zkp-side .zkp-setup'),
        overview: text(document, '.zkp-side .zkp-graph-panel'),
        rows: [...document.querySelectorAll('.zkp-side .zkp-node')].map(row => row.getAttribute('aria-label'))
    };
}"""


class Lab:
    """The notebook in front. Its cells are `START`, the steps, `CARD`, and perhaps `RECEIVING`."""

    def __init__(self, page: Page, folder: Path, steps: Steps, editor: Path) -> None:
        self.page, self.folder, self.steps, self._editor = page, folder, steps, editor
        self.is_signed = self.has_received = False

    def cells(self) -> list[str]:
        return [START, *self.steps.all_code(), CARD, *RECEIVING * self.has_received]

    def command(self, name: str, cell: int | None = None) -> None:
        self.page.evaluate(
            """([name, cell]) => {
                const notebook = jupyterapp.shell.currentWidget.content;
                notebook.deselectAll();
                notebook.activeCellIndex = cell ?? notebook.activeCellIndex;
                return jupyterapp.commands.execute(`notebook:${name}`);
            }""",
            [name, cell],
        )

    def correct(self) -> None:
        index = self.steps.correct()
        run_cell(self.page, index + 1, self.steps.code(index))

    def rerun(self) -> None:
        run_cell(self.page, self.steps.any_cell() + 1)

    def merge(self) -> None:
        if (index := self.steps.merge()) is not None:
            self.command("merge-cell-below", index + 1)

    def delete(self) -> None:
        if (index := self.steps.delete()) is not None:
            self.command("delete-cell", index + 1)

    def restart(self) -> None:
        self.page.evaluate("jupyterapp.shell.currentWidget.sessionContext.restartKernel()")
        ready(self.page)
        self.page.locator(".zkp-status button").first.wait_for(state="hidden")
        self.page.locator(".zkp-side .zkp-node").first.wait_for()
        assert self.page.locator(".zkp-card-trail").count() == 1 + self.has_received
        self.command("run-all-cells")

    def sign(self) -> None:
        """Asks from the card, and adopts the reply in another process than the kernel."""
        self.page.get_by_role("button", name="Request a signature").click()
        self.page.get_by_text("Wrote df.request").wait_for()
        with chdir(self._editor), party("editor"):
            zkp.sign_request(self.folder / "df.request", "Compared", out=self.folder / "df.signed")
        with chdir(self.folder), pytest.MonkeyPatch.context() as patched:
            patched.setenv("ZKP_NB_PROJECT", str(self.folder / ".zkp"))
            zkp.adopt_signatures("df.signed")
        self.is_signed = True
        self.page.locator(".zkp-status", has_text="out of date").wait_for()

    def receive(self) -> None:
        for code in RECEIVING:
            last = self.page.evaluate("jupyterapp.shell.currentWidget.content.widgets.length") - 1
            self.command("insert-cell-below", last)
            run_cell(self.page, last + 1, code)
        self.has_received = True

    def eventually(self, check: Callable[[dict[str, Any]], None] = lambda shown: None) -> dict[str, Any]:
        """Returns the views once they agree, pass a check, and have stopped changing."""
        shown = None
        retry = retry_if_exception_type(AssertionError)
        for attempt in Retrying(retry=retry, stop=stop_after_delay(180), wait=wait_fixed(2), reraise=True):
            with attempt:
                before, shown = shown, self.page.evaluate(SHOWN)
                self._assert_agreement(shown)
                check(shown)
                assert shown == before
        return shown

    def _assert_agreement(self, shown: dict[str, Any]) -> None:
        assert shown["isIdle"]
        assert shown["status"] == f"zkp: {shown['legend']}"
        assert "pending" not in shown["status"]
        stale = [row for row in shown["rows"] if "out of date" in row]
        assert "".join(re.findall(r"(\d+) out of date", shown["status"])) == str(len(stale) or "")
        assert len(shown["cards"]) == 1 + self.has_received
        for card in shown["cards"]:
            text = " ".join(card["lines"])
            if "of an earlier run" in text:
                continue
            name = re.search(r"(train|young) \(\d+ rows\)", text)[1]
            row = next((row for row in shown["rows"] if row.startswith(f"{name},")), "")
            assert row, f"The graph lacks {name}."
            assert ("out of date" in text) == (row in stale), (text, row)
            assert text.startswith("◐") == ("weak" in row), (text, row)
            for advice in re.findall(r"Run again from (.*?)\.", text):
                assert f"Run again from {advice}." in shown["overview"]
                assert advice.startswith(shown["problem"].removeprefix("→ "))

    def follow_advice(self) -> dict[str, Any]:
        """Does what the views ask for, and returns them once they show the frames of a fresh run."""
        expected = self.steps.fresh_frames(self.folder)

        def frames_in(shown: dict[str, Any]) -> list[tuple[str, int]]:
            own = (row for row in shown["rows"] if re.match(r"(df|older|rich|train),", row))
            return sorted((row.split(",")[0], int(row.split()[1])) for row in own)

        def is_fresh_or_advises(shown: dict[str, Any]) -> None:
            assert "out of date" in shown["status"] or frames_in(shown) == expected

        def is_fresh(shown: dict[str, Any]) -> None:
            assert frames_in(shown) == expected
            assert "out of date" not in str(shown)
            assert shown["setup"] == ("" if self.is_signed else "draft")
            assert ("signed by" in shown["cards"][0]["lines"][0]) == self.is_signed

        shown = self.eventually(is_fresh_or_advises)
        if "out of date" in shown["status"]:
            self.page.get_by_role("button", name=shown["problem"]).click()
            self.command("run-all-below")
        for card in self.eventually()["cards"]:
            if "Run its cell again" in str(card["lines"]):
                run_cell(self.page, card["index"])
        return self.eventually(is_fresh)


def without_cells(shown: dict[str, Any]) -> list[str]:
    lines = [*(line for card in shown["cards"] for line in card["lines"]), *sorted(shown["rows"])]
    return [
        shown["status"],
        *(re.sub(r",? (in )?cell [\d–]+,?", "", line).replace(",", "") for line in lines),
    ]


@pytest.mark.parametrize("seed", range(4 if IS_DEEP else 1))
def test_the_views_agree_after_each_edit_and_then_equal_a_fresh_run(
    page, jupyter, at_work, delivered_split, shot, seed
):
    def begin(name: str) -> Lab:
        (folder := at_work / name).mkdir()
        write_people(folder)
        shutil.copytree(delivered_split.folder / "out", folder / "out")
        return Lab(page, folder, steps, delivered_split.folder)

    draw = Random(seed)
    steps, edits = Steps(draw), [*EDITS, *MORE_EDITS * IS_DEEP]
    draw.shuffle(edits)
    page.set_viewport_size({"width": 1400, "height": 1500})  # JupyterLab draws only the cells in view.
    lab = begin("edited")
    opened(page, jupyter, written(lab.folder / "people.ipynb", lab.cells()))
    show_panel(page)
    lab.command("run-all-cells")
    edited = lab.follow_advice()
    for number, edit in enumerate(edits):
        getattr(lab, edit)()
        lab.eventually()
        shot(f"edit-{seed}-{number}-{edit}")
        edited = lab.follow_advice()

    fresh = begin("fresh")
    bring_to_front(page, jupyter, written(fresh.folder / "people.ipynb", fresh.cells()))
    fresh.command("run-all-cells")
    fresh.follow_advice()
    fresh.sign()
    fresh.follow_advice()
    fresh.receive()
    assert without_cells(fresh.follow_advice()) == without_cells(edited)
