"""An author opens a question in JupyterLab, and answers or declines."""

import shutil
from pathlib import Path

import pandas as pd
from playwright.sync_api import expect

import zkp_nb as zkp
from tests.journeys.extension.graph_panel_helpers import at_work  # noqa: F401
from tests.stories.methods.marks.authoring import READ, run_notebook
from tests.stories.questions.conftest import asked
from zkp_nb.stories.publication.preparing import prepare
from zkp_nb.stories.publication.publishing import publish
from zkp_nb.stories.questions.articles import Article

PATIENCE = 120_000
STAFF = Path(__file__).parents[3] / "notebooks" / "staff.csv"


def test_answering_takes_two_clicks(page, jupyter, at_work, shot, dark, monkeypatch):  # noqa: F811
    def open_question(name):
        page.locator(".jp-DirListing-itemText", has_text=name).dblclick()
        page.get_by_role("tab", name=name, selected=True).wait_for()

    def button(name):
        return viewer.get_by_role("button", name=name, exact=True)

    monkeypatch.chdir(at_work)
    shutil.copy(STAFF, at_work)
    cells = [READ, "staff[staff.pay > 0].groupby('sex').size()", "staff.groupby('desk').size()"]
    published = publish(prepare(run_notebook(at_work, cells), project=at_work / ".zkp"))
    article = Article.read(published.result)
    fair = "print(staff[staff.desk != 'sport'].groupby('sex').size())"
    question = asked(article, "no_sport.py", fair, "Without the <b>sports</b> desk")
    highest = pd.read_csv(STAFF).pay.max()
    asked(article, "hostile.py", f"print(staff[(staff.pay < {highest}) & (staff.age * 2 > 0)].pay.mean())")
    # It came with the questions, and must not be imported.
    (at_work / "pandas.py").write_text("open('asker ran', 'w')")

    page.set_viewport_size({"width": 1280, "height": 1000})
    page.goto(f"{jupyter.url}/lab/workspaces/q/tree/{at_work.name}?reset")
    viewer = page.locator(".zkp-question:visible")
    open_question("no_sport.question")
    expect(button("Publish the answer").or_(button("Try again"))).to_be_visible(timeout=PATIENCE)
    expect(viewer).to_contain_text("no finding")
    expect(viewer).to_contain_text("Without the <b>sports</b> desk")
    assert not [*at_work.glob("*.answer.*")]
    shot("question-light")
    button("Publish the answer").click()
    expect(viewer.get_by_role("link", name="Open as a reader")).to_be_visible(timeout=PATIENCE)
    shot("answered-light")
    audit = zkp.check_result("no_sport.answer.result", published.method.agreement_id, question=question.path)
    assert audit.verdict == "draft"

    dark()
    open_question("hostile.question")
    expect(button("Compute the answer")).to_be_disabled(timeout=PATIENCE)
    first, second = viewer.get_by_role("checkbox").all()
    first.check()
    expect(button("Compute the answer")).to_be_disabled()
    second.check()
    shot("consent-dark")
    button("Compute the answer").press("Enter")
    expect(button("Publish despite the warnings")).to_be_visible(timeout=PATIENCE)
    expect(viewer).to_contain_text("is not covered")
    shot("warnings-dark")
    button("Decline").click()
    expect(viewer).to_contain_text("Nothing was published")
    assert not [*at_work.glob("hostile.answer*"), *at_work.glob("asker ran")]
