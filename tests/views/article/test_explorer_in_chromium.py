"""Readers explore a table in their browser."""

import random
from contextlib import chdir
from importlib.resources import files

import numpy as np
import pandas as pd
import pytest

from tests.stories.methods.marks.authoring import READ, run_notebook
from tests.stories.questions.tables import staff_table
from tests.stories.results.conftest import party
from tests.views.article.explored_tables_helpers import shown_notebook
from tests.views.page.reader import PATIENCE, is_valid_draft, verdicts
from zkp_nb.stories.methods.marks.marking import mark_notebook
from zkp_nb.stories.publication.preparing import prepare
from zkp_nb.stories.publication.publishing import publish
from zkp_nb.views.markup import to_html
from zkp_nb.views.shown_notebook import NotebookView

pytestmark = pytest.mark.slow("page")

HOSTILE = ["<img src=planted onerror=alert(1)>", "</script><b>&amp;", "a&b=c#d %20+", "__proto__"]
KEYS = ["site", "grade", "shift"]
GROUPING = f"""{READ}
cells = staff.assign(is_late=staff.delay > 15).groupby({KEYS}).agg(
    n=("delay", "size"), late=("is_late", "sum"), delay=("delay", "sum"), paid=("pay", "count"), pay=("pay", "sum")
)
cells = cells[cells.n >= 10]"""
TABLES = [("n", "late"), ("n", "delay"), ("paid", "pay")]

SELECT = """async ([table, keys, off, chart]) => {
    const root = document.querySelectorAll("[data-explore]")[table].shadowRoot;
    const selects = root.querySelectorAll("select");
    [...keys, chart].forEach((value, number) => (selects[number].value = value));
    root.querySelectorAll(".filter").forEach((filter, number) => {
        for (const box of filter.querySelectorAll("input")) box.checked = !off[number].includes(box.value);
    });
    const start = performance.now();
    selects[0].dispatchEvent(new Event("change", { bubbles: true }));
    await new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve)));
    const milliseconds = performance.now() - start;
    root.querySelector(".actions > :first-child:not([hidden])")?.click(); // shows all groups
    const texts = (row) => [...row.cells].map((cell) => cell.textContent);
    return {
        milliseconds,
        rows: [...root.querySelectorAll("tbody tr")].map(texts),
        total: [...root.querySelectorAll("tfoot tr")].map(texts),
        bars: [...root.querySelectorAll(".chart .number")].map((number) => number.textContent),
        status: root.querySelector(".status").textContent,
    };
}"""

HOLD_VERIFIER = """
const post = Worker.prototype.postMessage;
const released = new Promise((resolve) => (window.releaseVerifier = resolve));
Worker.prototype.postMessage = function (...message) { released.then(() => post.apply(this, message)); };
"""


def large_table():
    """2,000 cells of 10 to 15 rows, and 100 smaller ones."""
    generator = np.random.default_rng(129)
    sites = [*HOSTILE, *(f"site {number}" for number in range(21))]
    cells = pd.MultiIndex.from_product([sites, range(1, 29), ["day", "late", "night"]], names=KEYS)
    sizes = generator.integers(10, 16, len(cells))
    sizes[generator.choice(len(cells), 100, replace=False)] = 3
    staff = cells.repeat(sizes).to_frame(index=False)
    pay = generator.integers(100_000, 900_000, len(staff)) / 100
    pay[generator.random(len(staff)) < 0.05] = np.nan
    return staff.assign(delay=generator.integers(-40, 41, len(staff)), pay=pay)


def assert_equals_pandas(shown, rows, by, column):
    """Counts and sums are exact, and a quotient is right to its last digit."""
    expected = rows.groupby(by, as_index=False)[column].agg(["count", "sum", "mean"]).to_numpy().tolist()
    assert len(shown) == len(expected)
    for texts, (*labels, count, total, mean) in zip(sorted(shown), expected, strict=True):
        *totals, quotient = (text.replace(",", "") for text in texts[len(by) :])
        assert (texts[: len(by)], list(map(float, totals))) == (labels, [count, round(total, 2)])
        digits = quotient.removesuffix("%")
        error = abs(float(digits) - mean * (100 if column == "late" else 1))
        assert error <= 0.5 * 10 ** -len(digits.partition(".")[2]) + 1e-9


@pytest.fixture
def tab(browser):
    problems = []
    with browser.new_page() as page:
        page.set_default_timeout(PATIENCE)
        page.on(
            "request",
            lambda request: "planted" in request.url.partition("#")[0] and problems.append(request.url),
        )
        page.on("pageerror", lambda error: problems.append(str(error)))
        page.on("console", lambda message: problems.append(message.text))
        yield page
    assert problems == []


def test_seeded_selections_equal_pandas_on_the_rows(tab, tmp_path):
    """With `-s`, it prints how long the slowest selection took to show."""
    staff = large_table()
    staff.to_csv(tmp_path / "staff.csv", index=False)
    tables = [f"# zkp: explore\ncells[{list(columns)}]" for columns in TABLES]
    marked = mark_notebook(run_notebook(tmp_path, [GROUPING, *tables]))
    story = NotebookView(marked.method, "Draft").whole(shown_notebook(marked.method, marked.tables))
    style, script = (
        (files("zkp_nb.views") / name).read_text("utf-8") for name in ("card.css", "static/explore.js")
    )
    html = f'<meta charset="utf-8"><style>{style}</style><div class="zkp-card">{to_html(story)}</div>'
    (tmp_path / "story.html").write_text(
        f'<!doctype html>{html}<script type="module">{script}</script>', "utf-8"
    )
    tab.goto((tmp_path / "story.html").as_uri())
    tab.get_by_text("The table's 2,000 cells").nth(2).wait_for()

    kept = staff[staff.groupby(KEYS).delay.transform("size") >= 10].astype({"grade": str})
    kept = kept.assign(late=kept.delay > 15, all="All selected")
    generator = random.Random(129)
    times = []
    for number in range(200):
        table = number % len(TABLES)
        keys = [generator.randrange(-1, len(KEYS)) for _ in range(2)]
        share = generator.choice([0, 0.1, 0.5])
        off = {key: [value for value in kept[key].unique() if generator.random() < share] for key in KEYS}
        chart = generator.randrange(3)
        seen = tab.evaluate(SELECT, [table, keys, list(off.values()), chart])
        times.append(seen["milliseconds"])

        column = TABLES[table][1]
        rows = kept[~kept[KEYS].isin(off).any(axis=1)]
        assert f"with {rows[column].count():,} of " in seen["status"]
        assert (
            f"leaves out {len(staff) - kept[column].count():,} of the {len(staff):,} rows" in seen["status"]
        )
        by = list(dict.fromkeys(KEYS[key] for key in keys if key >= 0))
        assert_equals_pandas(seen["total"], rows, ["all"], column)
        if by:
            assert_equals_pandas(seen["rows"], rows, by, column)
        assert seen["bars"] == [row[chart - 3] for row in seen["rows"] or seen["total"]]
    assert tab.locator("img, section b b").count() == 0
    print(f"Milliseconds for a selection: median {np.median(times):.0f}, at most {max(times):.0f}")


@pytest.fixture(scope="module")
def page_file(tmp_path_factory):
    folder = tmp_path_factory.mktemp("explored")
    staff = staff_table()
    staff["shift"] = staff["shift"].replace("late", HOSTILE[2])
    with chdir(folder), party("author"):
        staff.to_csv("staff.csv", index=False)
        table = "# zkp: explore\nstaff.groupby(['sex', 'shift']).pay.agg(['count', 'sum'])"
        return publish(prepare(run_notebook(folder, [READ, table])), by="Desk").page.resolve()


def test_a_selection_outlasts_the_check_and_has_a_link(tab, page_file):
    tab.add_init_script(HOLD_VERIFIER)
    tab.goto(f"{page_file.as_uri()}#other=kept")
    tab.get_by_label("Chart", exact=False).first.focus()
    for key in ("Tab", "Tab", "Enter", "Tab", "Space"):
        tab.keyboard.press(key)
    pay = staff_table().query("shift != 'late'").pay
    total = f"All selected{len(pay)}{pay.sum():,}{pay.mean():,.0f}"
    assert tab.locator("#preview tfoot").text_content() == total
    assert "Proof attached" in tab.locator("#preview .status").text_content()

    tab.evaluate("releaseVerifier()")
    assert is_valid_draft(tab)
    assert tab.locator("#differs").count() == 0
    assert tab.locator("#verdict tfoot").text_content() == total
    assert tab.locator("#verdict .status").text_content().startswith("Proof on the author's word")
    assert tab.locator("#verdict input:focus").get_attribute("value") == HOSTILE[2]

    link = tab.url
    assert "#other=kept&t1.by=sex" in link
    tab.goto("about:blank")
    tab.goto(link)
    assert tab.locator("#preview tfoot").text_content() == total
    assert tab.locator(".notice").text_content() == ""
    tab.goto(f"{link}&t1.off.shift=dawn")
    tab.get_by_text("a value that this table lacks").wait_for()


def test_another_formula_in_the_first_view_is_noticed(tab, page_file, tmp_path):
    html = page_file.read_text("utf-8")
    forged = html.replace("&quot;sourceRows&quot;:120", "&quot;sourceRows&quot;:121")
    assert forged != html
    (tmp_path / "forged.html").write_text(forged, "utf-8")
    tab.goto((tmp_path / "forged.html").as_uri())
    verdicts(tab)
    assert "differs from the result" in tab.inner_text("#differs")
    assert "leaves out none" in tab.locator("#verdict .status").text_content()


def test_without_scripts_it_is_the_plain_table(browser, page_file):
    with browser.new_page(java_script_enabled=False) as page:
        page.goto(page_file.as_uri())
        assert page.locator("[data-explore] tbody tr:visible").count() == 6
