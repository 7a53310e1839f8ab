"""Cards on screen, the graph and the status bar follow one state, and its advice clears what is out of date."""

import json

import pytest

import zkp_nb as zkp
from tests.notebook.graph_words_helpers import rows
from tests.notebook.page_helpers import READ, START, frames, outdated
from tests.notebook.page_helpers import page as page
from zkp_nb.notebook import session
from zkp_nb.notebook.card_actions import offer_delivery
from zkp_nb.views.markup import to_html

pytestmark = pytest.mark.slow("workflows")

FILTER, SELECT = "kept = df[df.age >= 30]", "train = kept[['age', 'grade']]"


def begin(page, **cells):
    page.describe(read=READ, **cells)
    page.run(**cells)


def follow_advice(page, start):
    assert page.state()["problem"][0] == start
    page.run_from(start)
    assert not outdated()
    assert page.state()["problem"] is None


def test_a_card_on_screen_follows_a_correction(page):
    begin(page, filter=FILTER, select=SELECT)
    card = page.show_card("train")
    assert not card()["is_outdated"]
    page.run(filter="kept = df[df.age >= 20]")
    assert card()["problem"] == f"`train` is out of date: {outdated()['train']}"
    assert card()["cell_id"] == "select"
    follow_advice(page, "select")
    assert card()["problem"] == "`train` is out of date: this card is of an earlier run. Run its cell again."
    page.run(filter=FILTER, select=SELECT)
    assert not card()["is_outdated"]


def test_a_loosened_filter_of_its_own_variable_names_the_cell_that_reads(page):
    begin(page, filter="df = df[df.age >= 30]", column="df['k'] = df.income // 10", some="some = df[['k']]")
    page.run(filter="df = df[df.age >= 20]")
    assert "some" in outdated()
    assert len({*outdated().values()}) == 1, str(outdated())
    assert to_html(session.graph().to_json()["overview"]).partition("<h4>Source")[0].count("</button>") == 2
    follow_advice(page, "read")
    assert frames() == [("df", "40"), ("df", "28"), ("df", "28"), ("some", "28")]


@pytest.mark.parametrize(
    ("before", "after", "step", "name"),
    [
        ("limit = 30", "limit = 20", "kept = df[df.age >= limit]", "limit"),
        ("def old(t): return t[t.age >= 30]", "def old(t): return t[t.age >= 20]", "kept = old(df)", "old"),
        ("limit = 30", "limit = 20", "def old(t): return t[t.age >= limit]\nkept = old(df)", "limit"),
    ],
)
def test_a_changed_constant_or_function_outdates_its_frames(page, before, after, step, name):
    begin(page, setting=before, filter=step, select=SELECT)
    page.run(setting=f"# A comment changes nothing.\n{before}\nother = 1")
    assert not outdated()
    page.run(setting=after)
    assert outdated() == dict.fromkeys(
        ["kept", "train"], f"`{name}` has changed since. Run again from cell 6."
    )
    follow_advice(page, "filter")
    assert frames()[-1] == ("train", "28")


def test_the_advice_includes_the_cell_of_a_number_from_the_changed_frame(page):
    begin(page, filter=FILTER, least="least = kept.income.min()", rich="rich = kept[kept.income > least]")
    page.run(filter="kept = df[df.age >= 20]")
    follow_advice(page, "least")


def test_a_cell_that_is_inserted_above_outdates_the_readers_of_its_variable(page):
    begin(page, filter=FILTER)
    page.describe(read=READ, clean="df = df[df.grade != 'a']", filter=FILTER)
    page.run(clean=page.cells["clean"])
    assert [*outdated()] == ["kept"]
    follow_advice(page, "filter")


def test_a_later_cell_may_assign_a_variable_again(page):
    begin(page, filter=FILTER, clean="df = df[df.grade != 'a']")
    page.run(read=READ, filter=FILTER, clean=page.cells["clean"])
    assert not outdated()
    page.run(filter="kept = df[df.age >= 20]")
    assert "after a later cell had changed it" in next(iter(outdated().values()))
    follow_advice(page, "read")


def test_a_rerun_that_raises_leaves_its_frames_out_of_date(page):
    begin(page, filter=FILTER, select=SELECT)
    size = session.project().ledger.size
    with pytest.raises(AttributeError):
        page.run(filter="kept = df[df.agee >= 20]")
    page.run()
    assert page.counts() == "2 steps, all exact; 2 out of date"
    assert "has ended in an error" in outdated()["train"]
    assert session.project().ledger.size == size
    page.cells["filter"] = "kept = df[df.age >= 20]"
    follow_advice(page, "filter")


def test_merged_cells_keep_their_frames(page):
    begin(page, filter=FILTER, select=SELECT, last="ages = train[['age']]")
    page.describe(read=READ, merged=f"{FILTER}\n\n{SELECT}", last=page.cells["last"])
    assert page.counts() == "3 steps, all exact"
    cell_ids = [node["cell_id"] for node in session.graph().to_json()["nodes"]]
    assert cell_ids == ["read", "merged", "merged", "last"]
    page.run(merged=page.cells["merged"].replace("30", "20"))
    assert [*outdated()] == ["ages"]
    follow_advice(page, "last")
    assert page.counts() == "3 steps, all exact"


def test_merged_steps_of_one_variable_are_no_earlier_run(page):
    begin(page, filter="df = df[df.age >= 30]", column="df['k'] = df.age + 1")
    page.describe(read=READ, merged=f"{page.cells['filter']}\n{page.cells['column']}")
    page.run_from("read")
    shown = session.graph().to_json()
    assert [node["cell_id"] for node in shown["nodes"]] == ["read", "merged", "merged"]
    assert "earlier run" not in str(rows(shown))


def test_a_deleted_step_of_a_variable_is_undone_from_the_cell_before(page):
    begin(page, clean="df = df[df.grade != 'a']", filter=FILTER)
    page.describe(read=READ, filter=FILTER)
    assert outdated()["kept"].startswith("the cell that made `df` is deleted.")
    follow_advice(page, "read")


def test_after_a_restart_steps_whose_code_is_gone_are_not_shown(page):
    begin(page, filter=FILTER, select=SELECT, other="young = df[df.age < 30]")
    card = page.show_card("train")
    page.restart()
    page.describe(read=READ, merged=f"{FILTER}\n{SELECT}", other="print('no step')")
    assert frames() == [("df", "40"), ("kept", "18"), ("train", "18")]
    assert not card()["is_outdated"]
    with pytest.raises(zkp.ZkpError, match="Run the cells again, down to this one"):
        offer_delivery(card()["frames"][0][0])

    page.restart()
    page.describe(read=READ, filter="kept = df[df.age >= 20]", select=SELECT)
    assert outdated() == {"train": "`kept` has changed since. Run again from the top."}
    assert card()["is_outdated"]
    follow_advice(page, "start")


def test_an_untracked_step_stays_until_its_edited_cell_runs(page):
    page.restart()
    page.describe(read=READ, prove=f"{FILTER}\nkept.zkp.prove()")
    for cell_id, code in {**page.cells, "start": "import pandas as pd"}.items():
        page.notebook.shell.run_cell(code, True, cell_id=cell_id).raise_error()
    page.describe(read=READ, prove="kept = df[", new="")
    assert frames() == [("df", "40"), ("kept", "18")]


def test_a_source_has_the_variable_of_this_notebook(page):
    page.restart()
    page.run(other=START, again="loans = pd.read_csv('loans.csv')")
    assert frames() == [("loans", "40")]


@pytest.mark.parametrize(
    ("how", "dropped", "fate"),
    [
        ("inner", "13 of the 40 rows of df and 2 of the 5 rows of rates", "dropped"),
        ("left", "2 of the 5 rows of rates", "kept"),
    ],
)
def test_a_join_counts_its_rows_without_a_partner_for_the_author_alone(page, how, dropped, fate):
    rates = "rates = pd.DataFrame({'grade': ['a', 'a', 'b', 'x', 'y'], 'rate': range(5)})"
    begin(page, rates=rates, few="few = df[df.index > 0]", join=f"rated = df.merge(rates, how={how!r})")
    page.say(show=True)
    live = page.state()["graph"]
    assert f"dropped {dropped}, which found no partner" in to_html(live["overview"])
    assert f"13 of the 40 rows of df found no partner, and were {fate}." in to_html(live["nodes"][-1]["head"])
    assert "\N{MINUS SIGN}2 of rates" in rows({"svg": live["narrow"]})[-1]
    assert session.graph().live_json()["overview"] == live["overview"]
    saved = json.dumps([session.graph().to_json(), session.graph()._repr_mimebundle_()])
    assert "partner" not in saved
    assert "13 of" not in saved


def test_unique_rows_of_polars_count_as_a_loss(page):
    pytest.importorskip("polars")
    source = "import polars as pl\nages = pl.DataFrame({'age': [*range(30), *range(12)]})"
    begin(page, source=source, unique="distinct = ages.unique(maintain_order=True)")
    assert "\N{MINUS SIGN}12 rows" in rows(session.graph().to_json())[-1]


def test_the_form_ticks_all_parts_of_a_split(page):
    begin(page, train="train = df.sample(30, random_state=1)", test="test = df.drop(train.index)")
    offer = offer_delivery(page.show_card("test")()["frames"][0][0])
    assert {name for name, _, is_chosen in offer.frames if is_chosen} == {"train", "test"}
