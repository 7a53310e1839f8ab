"""A team's month: one person cleans signed data, another splits and scales them on the cluster, and a reader checks."""

from contextlib import contextmanager
from pathlib import Path

import pytest
from playwright.sync_api import expect

import zkp_nb as zkp
from tests.journeys.extension.conftest import dark as dark
from tests.journeys.extension.conftest import page as page
from tests.journeys.extension.conftest import shot as shot
from tests.journeys.extension.graph_panel_helpers import opened, written
from tests.journeys.extension.story_helpers import shoot
from tests.server.deploy.trail_in_jupyterlab_helpers import CUSTOMERS
from tests.server.deploy.trail_in_jupyterlab_helpers import jupyter as jupyter
from tests.stories.results.conftest import party
from tests.verification.trails.conftest import kernel
from tests.views.page.conftest import page_file as page_file
from tests.views.page.reader import PATIENCE, check, open_page

PARTS = ("X_train", "X_test", "y_train", "y_test")
CLEANING = {
    "pandas": ["known = customers.dropna()", "clean = known[known.age >= {age}].drop(columns='number')"],
    "polars": [
        "known = customers.drop_nulls()",
        "clean = known.filter(lib.col('age') >= {age}).drop('number')",
    ],
}
SPLIT = (
    "from sklearn.model_selection import train_test_split\n"
    "raw_train, raw_test, y_train, y_test = train_test_split(X, y, test_size={share}, random_state=0)"
)
SCALING = (
    "from sklearn.preprocessing import StandardScaler\n"
    "scaler = StandardScaler().set_output(transform='{library}').fit(raw_train)\n"
    "X_train, X_test = scaler.transform(raw_train), scaler.transform(raw_test)"
)


@contextmanager
def cleaner():
    """Ann, who shares no key, project or installed setup with her colleague."""
    with party("ann"), pytest.MonkeyPatch.context() as patch:
        patch.setenv("ZKP_NB_CACHE", str(Path("ann cache").absolute()))
        yield


def deliver_clean_data(library, customers, folder, age=18):
    """Has a month's table signed, and cleans it."""
    customers.to_csv("customers.csv", index=False)
    with cleaner():
        request = zkp.request_signature(customers, tables="customers")
        with party("editor"):
            reply = zkp.sign_request(request, "Compared with the billing export")
        zkp.adopt_signatures(reply)
        read = f"import {library} as lib\n%zkp_track on", "customers = lib.read_csv('customers.csv')"
        steps = (cell.format(age=age) for cell in CLEANING[library])
        with kernel(*read, *steps, f"zkp.deliver({str(folder)!r}, clean=clean)"):
            pass


def colleagues_cells(library, source, share=0.25):
    return [
        f"%load_ext zkp_nb\nimport {library} as lib\nimport zkp_nb as zkp\n%zkp_track on",
        f"clean = lib.read_parquet('{source}/clean.parquet')",
        "X, y = clean[['age', 'spend']], clean['calls']",
        SPLIT.format(share=share),
        SCALING.format(library=library),
    ]


def run_all(page, jupyter, name, cells):
    opened(page, jupyter, written(jupyter.folder / name, cells))
    assert page.evaluate("jupyterapp.commands.execute('notebook:run-all-cells')")
    return page.locator(".jp-NotebookPanel:visible .jp-CodeCell").last


@pytest.mark.parametrize("library", CLEANING)
def test_a_team_delivers_a_training_set_each_month(library, jupyter, page, browser, page_file, shot, dark):
    page.set_default_timeout(PATIENCE)
    work = jupyter.folder
    with party("editor"):
        editor = zkp.create_key("editor@example.org")
    with cleaner():
        ann = zkp.create_key("ann@example.org")
    with party("author"):
        ben = zkp.public_key("author@example.org")

    deliver_clean_data(library, CUSTOMERS, work / "clean-january")
    cells = [*colleagues_cells(library, "clean-january"), "X_train.zkp.prove()"]
    card = run_all(page, jupyter, "january.ipynb", cells).locator(".zkp-output")
    expect(card).to_contain_text("signed by editor@example.org", timeout=PATIENCE)
    expect(card).to_contain_text("ann@example.org")
    card.get_by_role("button", name="Deliver…").press("Enter")
    confirm = card.get_by_role("button", name="Write the folder")
    expect(confirm).to_be_focused(timeout=PATIENCE)
    expect(card.locator("input:checked")).to_have_count(2)
    for name in ("y_train", "y_test"):
        card.get_by_role("checkbox", name=name).press("Space")
    card.get_by_label("Folder").fill("january")
    shot(f"team-{library}-form")
    card.get_by_label("Folder").press("Enter")
    expect(card).to_contain_text("is told: Confirmed. The 4 frames came from customers", timeout=PATIENCE)
    dark()
    card.locator(".zkp-card-reply").scroll_into_view_if_needed()
    shot(f"team-{library}-delivered")

    with open_page(browser, page_file) as reader:
        assert check(reader, work / "january", signer=editor) == ["confirmed"]
        for text in ("The 4 files hold those frames.", ann, ben):
            expect(reader.locator("#verdict")).to_contain_text(text)
        shoot(reader, f"team-{library}-confirmed")

    def verdict_on(month, customers, age=18, share=0.25):
        deliver_clean_data(library, customers, work / f"clean-{month}", age)
        deliver = f"zkp.deliver({month!r}, {', '.join(f'{name}={name}' for name in PARTS)})"
        last = run_all(
            page, jupyter, f"{month}.ipynb", [*colleagues_cells(library, f"clean-{month}", share), deliver]
        )
        expect(last).to_contain_text("is told: Confirmed.", timeout=PATIENCE)
        with party("reader"):
            return zkp.check_result(work / month, signers=editor, authors=[ann, ben], steps=work / "january")

    february = CUSTOMERS[20:].assign(spend=CUSTOMERS.spend + 11).reset_index(drop=True)
    assert verdict_on("february", february).status == "confirmed"
    older = verdict_on("older", february[1:].reset_index(drop=True), age=21)
    halves = verdict_on("halves", february[2:].reset_index(drop=True), share=0.5)
    for changed, difference in (older, "`age >= 21` has replaced"), (halves, "the fraction 0.5 has replaced"):
        assert changed.status == "failed"
        assert difference in str(changed)
