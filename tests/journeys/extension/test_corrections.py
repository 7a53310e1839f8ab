"""A notebook is corrected step by step. Its card, the status bar and the graph agree, and equal a fresh run."""

from __future__ import annotations

import re
from collections.abc import Sequence
from pathlib import Path
from typing import TYPE_CHECKING, NamedTuple

import pandas as pd
import pytest
from tenacity import Retrying, retry_if_exception_type, stop_after_delay, wait_fixed

from tests.journeys.extension.graph_panel_helpers import at_work as at_work
from tests.journeys.extension.graph_panel_helpers import (
    bring_to_front,
    opened,
    run_all,
    run_cell,
    show_panel,
    written,
)

if TYPE_CHECKING:
    from playwright.sync_api import Page

FILTER, JOIN, FEATURE, CARD = 2, 4, 5, 6
"""Positions of cells."""

SHOWN = """() => {
    const panel = jupyterapp.shell.currentWidget;
    const text = (parent, selector) => parent.querySelector(selector)?.textContent.trim() ?? '';
    return {
        card: [...panel.node.querySelectorAll('.zkp-card-trail > p')].map(line => line.textContent),
        status: text(document, '.zkp-status button'),
        legend: text(document, '.zkp-side .zkp-legend strong'),
        rows: [...document.querySelectorAll('.zkp-side .zkp-node')].map(row => row.getAttribute('aria-label')),
        cells: [...panel.model.cells].map(cell => [cell.executionCount, cell.sharedModel.getSource()])
    };
}"""


class Code(NamedTuple):
    """The cells in one library. `clean` are those of the first notebook."""

    clean: Sequence[str]
    remedy: str
    second: Sequence[str]


class Shown(NamedTuple):
    """The lines of the card and the rows of the graph, without the numbers of cells."""

    card: list[str]
    rows: list[str]


def _start(library: str) -> str:
    return f"import {library}\n%load_ext zkp_nb\n%zkp_track on"


def _card(frame: str) -> str:
    return f"%zkp_track wait\n{frame}.zkp.prove()"


PANDAS = Code(
    [
        _start("pandas as pd"),
        "customers = pd.read_csv('customers.csv')\norders = pd.read_csv('orders.csv')",
        "adults = customers[customers.age >= 45]",
        "paid = orders.dropna()",
        "joined = paid.merge(adults, on='customer')",
        "train = joined.assign(bucket=joined.region.map(hash) % 5)",
        f"train.to_parquet('train.parquet')\n{_card('train')}",
    ],
    "train = joined.assign(bucket=joined.age // 10)",
    [
        _start("pandas as pd"),
        "train = pd.read_parquet('train.parquet')",
        "large = train[train.amount > 40]",
        _card("large"),
    ],
)
POLARS = Code(
    [
        _start("polars as pl"),
        "customers = pl.read_csv('customers.csv')\norders = pl.read_csv('orders.csv')",
        "adults = customers.filter(pl.col('age') >= 45)",
        "paid = orders.drop_nulls()",
        "joined = paid.join(adults, on='customer', maintain_order='left')",
        "train = joined.with_columns(bucket=pl.col('region').hash() % 5)",
        f"train.write_parquet('train.parquet')\n{_card('train')}",
    ],
    "train = joined.with_columns(bucket=pl.col('age') // 10)",
    [
        _start("polars as pl"),
        "train = pl.read_parquet('train.parquet')",
        "large = train.filter(pl.col('amount') > 40)",
        _card("large"),
    ],
)


def write_files(folder: Path) -> None:
    folder.mkdir()
    customers = {"customer": range(60), "age": range(15, 75), "region": ["north", "south", "west"] * 20}
    pd.DataFrame(customers).to_csv(folder / "customers.csv", index=False)
    amounts = [None if number % 9 == 0 else number % 83 for number in range(150)]
    orders = {"order": range(150), "customer": [number * 7 % 70 for number in range(150)], "amount": amounts}
    pd.DataFrame(orders).to_csv(folder / "orders.csv", index=False)


def agreed(page: Page, count: str, badge: str, steps: str) -> Shown:
    """Waits until the status bar and the graph have this count, and the card this badge and these steps."""
    retry = retry_if_exception_type(AssertionError)
    for attempt in Retrying(retry=retry, stop=stop_after_delay(180), wait=wait_fixed(0.5), reraise=True):
        with attempt:
            shown = page.evaluate(SHOWN)
            assert (shown["status"], shown["legend"]) == (f"zkp: {count}", count)
            assert re.fullmatch(f"{badge}.* in {steps}\\.", "".join(shown["card"][:1]))
    code_by_number = dict(shown["cells"])
    for row in shown["rows"]:
        for number in re.findall(r", cell (\d+)", row):
            if "out of date" not in row:
                assert f"{row.partition(',')[0]} = " in code_by_number[int(number)], row
    card, rows = ([re.sub(r"cell \d+", "cell", line) for line in shown[part]] for part in ("card", "rows"))
    return Shown(card, sorted(rows))


@pytest.mark.parametrize("code", [PANDAS, POLARS], ids=["pandas", "polars"])
def test_all_views_follow_each_change_and_equal_a_fresh_run(page, jupyter, at_work, shot, code):
    def run_from_the_top(path: Path, cells: Sequence[str]) -> None:
        bring_to_front(page, jupyter, written(path, cells))
        run_all(page)

    def fresh_run(name: str) -> Shown:
        write_files(at_work / name)
        run_from_the_top(at_work / name / "clean.ipynb", cells)
        shown = agreed(page, *exact)
        bring_to_front(page, jupyter, first)
        return shown

    def change(index: int, new_code: str) -> None:
        cells[index] = new_code
        run_cell(page, index, new_code)
        run_cell(page, CARD)

    cells, first = [*code.clean], at_work / "corrected" / "clean.ipynb"
    exact = "4 steps, all exact", "✓ proven", "4 exact steps"
    write_files(first.parent)
    opened(page, jupyter, written(first, cells))
    show_panel(page)
    run_all(page)
    weak = agreed(page, "4 steps, of which 1 is weak", "◐ partly proven", "4 steps")
    assert weak.card[1].startswith("The step to train, in cell, is weak.")
    (join,) = (row for row in weak.rows if row.startswith("joined"))
    assert re.search(r"\d+ of paid", join)
    page.get_by_role("button", name=f"→ cell {FEATURE + 1}").wait_for()

    change(FEATURE, code.remedy)
    remedied = agreed(page, *exact)
    assert remedied == fresh_run("remedied")

    change(FILTER, cells[FILTER].replace("45", "25"))
    outdated = agreed(page, "5 steps, all exact; 2 out of date", "↻ out of date", "4 exact steps")
    shot("corrections-upstream")
    assert outdated.card[1] == "train is out of date: adults has changed since. Run again from cell."
    marked = [row.partition(",")[0] for row in outdated.rows if "out of date" in row]
    assert marked == ["joined", "train"]
    fresh = fresh_run("filtered")
    current = [row for row in outdated.rows if "out of date" not in row and "earlier run" not in row]
    assert current == [row for row in fresh.rows if row.partition(",")[0] not in marked]

    for index in (JOIN, FEATURE, CARD):
        run_cell(page, index)
    assert agreed(page, *exact) == fresh

    continued = []
    for folder in (first.parent, at_work / "filtered"):
        run_from_the_top(folder / "second.ipynb", code.second)
        continued.append(agreed(page, "5 steps, all exact", "✓ proven", "5 exact steps"))
    shot("corrections-second")
    assert continued[0] == continued[1]
    assert [row.partition(",")[0] for row in continued[0].rows if "clean.ipynb" not in row] == ["large"]
    bring_to_front(page, jupyter, first)
    assert agreed(page, *exact) == fresh
