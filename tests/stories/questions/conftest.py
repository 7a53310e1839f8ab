from contextlib import chdir
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import patch

import pytest

from tests.stories.methods.marks.authoring import READ, run_notebook
from tests.stories.questions.tables import staff_table
from tests.stories.results.conftest import party
from zkp_nb.stories.publication.preparing import prepare
from zkp_nb.stories.publication.publishing import publish
from zkp_nb.stories.questions.answering import publish_answer, review_answer
from zkp_nb.stories.questions.articles import Article
from zkp_nb.stories.questions.asking import ask
from zkp_nb.stories.questions.limits import read_question
from zkp_nb.stories.questions.receiving import receive

CELLS = [READ, "print(staff[staff['shift'] != 'late'].groupby('sex').pay.sum())"]
DAYS = "print(staff[staff['shift'] == 'day'].pay.sum())"


def asked(article, script, code, name=None):
    Path(script).write_text(code if script.endswith(".sql") else f"{READ}\n{code}")
    with party("critic"):
        return ask(script, article, name=name, force=True, check=False)


def reviewed(path, allowed=(), moved=()):
    return review_answer(receive(Path(path), read_question(path)), allowed, moved)


def other_warnings(answer):
    """All but the warning that it is not covered."""
    return [warning for warning in answer.warnings if not warning.startswith("The answer is not covered")]


@pytest.fixture(scope="session")
def finished_story(tmp_path_factory):
    """An article, a question about it, and the answer."""
    folder = tmp_path_factory.mktemp("story")
    # Writing the two pages would take a third of the time. The slow tests write them.
    no_page = patch("zkp_nb.stories.publication.destinations.write_result_page", return_value=None)
    with chdir(folder), party("author"), no_page:
        staff_table().to_csv("staff.csv", index=False)
        published = publish(prepare(run_notebook(folder, CELLS)), by="Desk")
        article = Article.read(published.result)
        question = asked(article, "days.py", DAYS, name="Day shifts only")
        review = reviewed(question.path)
        answer = publish_answer(review, folder / "days")
    return SimpleNamespace(
        folder=folder,
        article=article,
        id=published.method.agreement_id,
        question=question,
        review=review,
        answer=answer,
    )


@pytest.fixture
def story(finished_story, monkeypatch):
    monkeypatch.chdir(finished_story.folder)
    with party("author"):
        yield finished_story
