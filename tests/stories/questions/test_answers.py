"""Asking, answering and checking, with real proofs."""

import shutil
import subprocess
import sys
from contextlib import closing
from dataclasses import replace
from pathlib import Path

import pytest

import zkp_nb as zkp
from tests.stories.methods.marks.authoring import READ, run_notebook
from tests.stories.questions.answers_helpers import run
from tests.stories.questions.conftest import CELLS, DAYS, asked, other_warnings, reviewed
from tests.stories.questions.tables import staff_table
from tests.stories.register.conftest import TOKEN, running_node
from tests.stories.results.conftest import party
from zkp_nb.errors import LedgerError, MethodError, TableError, ZkpError
from zkp_nb.formats.bundles import ARTICLE, METHOD, open_bundle, write_bundle
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.notebook import Notebook, NotebookCell
from zkp_nb.formats.register import Story
from zkp_nb.proving.project import Project
from zkp_nb.proving.project.source_files import read_checked_source
from zkp_nb.signing.author import ensure_key
from zkp_nb.signing.committing import commit_tables
from zkp_nb.signing.setups import using_setup
from zkp_nb.signing.source_values import SourceValues
from zkp_nb.stories.publication import destinations
from zkp_nb.stories.publication.datasets import with_dataset_ids
from zkp_nb.stories.publication.editions import EditionRequest
from zkp_nb.stories.publication.preparing import prepare
from zkp_nb.stories.publication.publishing import publish
from zkp_nb.stories.publication.sources import digest_of
from zkp_nb.stories.publication.withdrawing import withdraw_publication
from zkp_nb.stories.questions.answering import publish_answer
from zkp_nb.stories.questions.articles import Article
from zkp_nb.stories.questions.asking import ask
from zkp_nb.table import from_frame
from zkp_nb.table.files import data_file
from zkp_nb.util.locks import is_locked
from zkp_nb.verification.editions.following import fetch_linked
from zkp_nb.verification.register.fetching import fetch_file
from zkp_nb.verification.register.links import parse_link
from zkp_nb.verification.shown_text import figure_texts, notebook_lines
from zkp_nb.views.markup import to_html
from zkp_nb.views.page.result_page import write_result_page
from zkp_nb.views.verdicts import audit_view, story_view

STAFF = staff_table()


def check(result, method, allow="draft", **options):
    with party("reader"):
        return zkp.check_result(result, method, allow=allow, **options)


def failures(audit):
    return [finding.detail for finding in audit.failures if finding.status == "failed"]


def repacked(result, target, changes):
    with open_bundle(result, "result") as bundle:
        members = {name: bundle.read(name, 2**24) for name in bundle.names if name != "bundle.json"}
    write_bundle(target, "result", {name: data for name, data in (members | changes).items() if data})
    return target


@pytest.mark.slow("methods")
def test_an_answer_is_checked_with_the_articles_id(story):
    audit = check(story.answer.result, story.id, question=story.question.path)
    assert [*figure_texts(audit._shown)] == [str(STAFF[STAFF["shift"] == "day"].pay.sum())]
    assert audit.verdict == "draft"
    assert (
        "It answers your question `Day shifts only`, on the same dataset as the article `pay`."
        in audit.summary
    )
    assert audit.to_json()["answers"]["question"] == story.question.method.id
    (warning,) = story.review.warnings
    assert "adds up `pay`, and is no count or share" in warning
    assert [*story.answer.lines()][-1].endswith(story.id)


def copy_of_project(story, folder, monkeypatch):
    """Lets a test publish more, without changing what the other tests are compared with."""
    received = story.review.question
    project = Path(shutil.copytree(received.project, folder / "project"))
    monkeypatch.setenv("ZKP_NB_PROJECT", str(project))
    return project


def test_an_answer_is_reviewed_again_when_it_is_published(story, tmp_path, monkeypatch):
    project = copy_of_project(story, tmp_path, monkeypatch)
    opened = []
    for number, edge in enumerate(sorted(STAFF.pay)[60:62]):
        query = f"SELECT count(*) n FROM staff WHERE pay >= {edge}"
        opened.append(reviewed(asked(story.article, str(tmp_path / f"open{number}.sql"), query).path))
    first, second = opened
    assert other_warnings(first) == other_warnings(second) == []
    locked = []
    monkeypatch.setattr(
        destinations,
        "write_result_page",
        lambda *_: locked.append(is_locked(project / "publications" / "review")),
    )
    publish_answer(first, tmp_path / "first")
    assert locked == [True]
    with pytest.raises(MethodError, match=r"(?s)since its review.*one person"):
        publish_answer(second, tmp_path / "second")
    assert not (tmp_path / "second.result").exists()


@pytest.mark.slow("methods")
def test_an_article_is_compared_again_when_it_is_published(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(destinations, "write_result_page", lambda *_: None)
    STAFF.to_csv("staff.csv", index=False)
    with party("author"):
        first, second = (
            prepare(run_notebook(tmp_path, [READ, f"print(staff[staff.age >= {age}].pay.sum())"]))
            for age in (44, 45)
        )
        assert second.warnings == []
        publish(first, out=Path("first"))
        with pytest.raises(MethodError, match=r"(?s)since the review.*one person"):
            publish(second, out=Path("second"))
    assert not Path("second.result").exists()


@pytest.mark.slow("methods")
def test_an_answer_is_compared_with_a_released_table(story, tmp_path, monkeypatch):
    copy_of_project(story, tmp_path, monkeypatch)
    edge = sorted(STAFF.pay)[60]
    question = asked(
        story.article, str(tmp_path / "rich.sql"), f"SELECT count(*) n FROM staff WHERE pay > {edge}"
    )
    assert other_warnings(reviewed(question.path)) == []

    def release(name, rows):
        rows.to_csv(tmp_path / "staff.csv", index=False)
        counts = f"staff[staff.pay >= {edge}].groupby('shift', as_index=False).size()"
        (tmp_path / "counts.py").write_text(f"{READ}\n{counts}.to_csv('{name}', index=False)")
        command = [sys.executable, "-m", "zkp_nb", "run", "--publish", name, "counts.py"]
        subprocess.run(command, cwd=tmp_path, check=True)

    release("counts.csv", STAFF)
    (warning,) = other_warnings(reviewed(question.path))
    assert "one person when it is combined with the figures of the table `counts`" in warning
    release("later.csv", staff_table(121))
    STAFF.to_csv(tmp_path / "staff.csv", index=False)
    assert "It was not compared with the table `later`" in reviewed(question.path).warnings[-1]


def test_the_author_sees_text_that_is_printed_for_no_row(story):
    question = asked(story.article, "hidden.py", "if len(staff) > 5000:\n    print('We retract')")
    assert "`We retract`" in " ".join(reviewed(question.path).lines())


def test_other_readers_are_told_what_an_answer_lacks(story):
    audit = check(story.answer.result, story.id)
    assert "the asker, who may be the author" in audit.summary
    assert "on an uncounted part of the 120 rows" in " ".join(notebook_lines(audit._shown, "Draft"))
    assert "No row counts were published" in to_html(audit_view(audit))


def test_an_answers_page_says_whose_words_it_shows(story):
    page = to_html(story_view(check(story.answer.result, story.id)))
    assert "<h1>Question: Day shifts only</h1>" in page
    assert "The title and the text are the asker" in page
    assert "the asker" not in to_html(story_view(check(story.article.path, story.id)))


def test_an_answers_steps_and_constants_are_the_askers(story):
    for question, steps in (None, "are the asker"), (story.question.path, "are yours"):
        audit = check(story.answer.result, story.id, question=question)
        shown = to_html(audit_view(audit)) + " ".join(notebook_lines(audit._shown, "Draft"))
        assert steps in shown
        for claim in "The author wrote", "is the author's", "is the author&#x27;s":
            assert claim not in shown.replace("is the author&#x27;s own key", "")
    code = "print(staff.pay.sum())\nprint(staff.assign(gap=0.31).gap.mean())\nprint('We admit it')"
    preview = " ".join(reviewed(asked(story.article, "typed.py", code).path).lines())
    assert "With the asker's numbers" in preview
    assert "The asker typed" in preview
    assert "author typed" not in preview


def test_only_an_articles_page_says_how_to_ask(story):
    assert "zkp agree --about" in to_html(story_view(check(story.article.path, story.id)))
    assert "--about" not in to_html(story_view(check(story.answer.result, story.id)))


@pytest.mark.slow("methods")
def test_no_name_of_the_compiler_is_called_the_askers(story):
    code = "print(staff.groupby('sex').pay.mean())\nprint(pd.crosstab(staff.sex, staff['shift']))"
    assert reviewed(asked(story.article, "names.py", code).path).unseen_text == []


def test_a_saved_page_can_be_asked_about(story, tmp_path, monkeypatch):
    monkeypatch.setattr("zkp_nb.views.page.writing.verifier_parts", dict)  # Packing them is slow.
    page = write_result_page(tmp_path / "story.html", story.article.path, story.id)
    assert Article.read(page).records == story.article.records
    text = page.read_text(encoding="utf-8")
    page.write_text(text.replace("data-result=", "data-other="), encoding="utf-8")
    with pytest.raises(MethodError, match="holds no result"):
        Article.read(page)
    page.write_text(text.replace(">UEsD", ">UEs"), encoding="utf-8")
    with pytest.raises(ZkpError, match=r"story\.html"):
        Article.read(page)


def test_a_query_in_another_encoding_is_named(story):
    Path("latin.sql").write_text("SELECT count(*) AS année FROM staff", encoding="latin-1")
    with pytest.raises(ZkpError, match=r"The query latin\.sql is not UTF-8"):
        ask("latin.sql", story.article)


def test_a_question_confirms_no_setup_and_no_key(story):
    question = story.question.method
    for given in (question.agreement_id, story.question.path, story.article.method.id):
        assert check(story.answer.result, given, allow=()).status == "unconfirmed"


def test_an_answer_to_another_question_is_refused(story):
    other = story.question.method._with_fields(name="Night shifts only")
    audit = check(story.answer.result, story.id, question=other.id)
    assert failures(audit) == ["It answers another question than yours."]
    assert failures(check(story.article.path, story.id, question=other)) == ["It answers no question."]


def forge(story, question, out, **changes):
    """Publishes as the honest program would, and keeps the file that the program then refuses."""

    def write_twice(path, kind, members):
        write_bundle(path, kind, members)
        shutil.copy(path, out)

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr("zkp_nb.stories.result.write_bundle", write_twice)
        with pytest.raises(MethodError, match="would fail its check"):
            publish_answer(replace(story.review, question=question, **changes), out)
    return out


def test_an_answer_from_another_table_is_refused(story, tmp_path):
    file = tmp_path / "staff.csv"
    other = STAFF.assign(pay=STAFF.pay + 1)
    other.to_csv(file, index=False)
    received = story.review.question
    tables = {"staff": read_checked_source(data_file(file), received.method, "staff")}
    with (
        using_setup(story.review.setup, story.review.setup_rows, None),
        closing(Project.open(tmp_path / "commitments")) as project,
    ):
        datasets = commit_tables(project, tables, {}, None)
    method = with_dataset_ids(received.method, datasets)
    forged = forge(
        story,
        replace(received, method=method, datasets=datasets, project=tmp_path / "project"),
        tmp_path / "forged.result",
        values={"staff": SourceValues.of(file, from_frame(other))},
        digests={"staff": digest_of(file)},
    )
    assert failures(check(forged, story.id)) == ["Its table `staff` is not the article's dataset."]


def test_an_answer_by_another_key_is_refused(story, tmp_path):
    """The forger has the data and their opening, as an editor may."""
    received = story.review.question
    with party("forger"):
        with pytest.raises(MethodError, match="No project here"):
            reviewed(story.question.path)
        article = received.article.with_custodians({"staff": (ensure_key("Desk"),)})
        own = replace(received, article=article, project=tmp_path / "project")
        forged = forge(story, own, tmp_path / "forged.result")
    assert "It encloses another article than the one that it is about." in failures(check(forged, story.id))
    genuine = repacked(forged, tmp_path / "genuine.result", {ARTICLE: received.article.to_bytes()})
    assert failures(check(genuine, story.id)) == ["It is signed with another key than the article."]


@pytest.mark.slow("methods")
def test_a_second_article_does_not_pass_as_an_answer(story, tmp_path):
    received = story.review.question
    cells = (NotebookCell(kind="markdown", source="# The critic now agrees"), *received.method.notebook.cells)
    method = received.method._with_fields(notebook=Notebook(cells=cells))
    forged = forge(
        story, replace(received, method=method, project=tmp_path / "project"), tmp_path / "forged.result"
    )
    assert failures(check(forged, story.id)) == ["It holds more than a question."]


def test_an_answer_needs_its_article(story, tmp_path):
    bare = repacked(story.answer.result, tmp_path / "bare.result", {ARTICLE: None})
    assert check(bare, story.answer.method.agreement_id).status == "unconfirmed"


def test_the_command_shows_the_answer_and_only_a_person_publishes_it(story, capsys):
    before = sorted(story.folder.rglob("*.result"))
    code, shown = run(capsys, "publish", story.question.path)
    assert code == 1
    for text in ("Day shifts only", "'day'", str(STAFF[STAFF["shift"] == "day"].pay.sum()), "only a person"):
        assert text in shown
    code, shown = run(capsys, "publish", story.question.path, "--yes")
    assert (code, "--yes never answers" in shown) == (2, True)
    assert sorted(story.folder.rglob("*.result")) == before


@pytest.mark.slow("methods")
def test_a_moved_or_changed_file_is_named(story, tmp_path):
    moved = Path(shutil.move("staff.csv", tmp_path / "elsewhere.csv"))
    try:
        with pytest.raises(TableError, match=r"staff\.csv is no longer where .* --from FILE"):
            reviewed(story.question.path)
        staff_table(121).to_csv("staff.csv", index=False)
        with pytest.raises(TableError, match="has changed since the article"):
            reviewed(story.question.path)
        assert reviewed(story.question.path, moved=[moved]).values["staff"].file == str(moved)
    finally:
        shutil.move(moved, "staff.csv")


def test_an_article_without_dataset_ids_cannot_be_asked_about(story, tmp_path):
    method = story.article.method
    sources = {"staff": method.sources["staff"].model_copy(update={"dataset": ""})}
    changes = {METHOD: method._with_fields(sources=sources).to_bytes()}
    with pytest.raises(MethodError, match="An earlier release published it"):
        Article.read(repacked(story.article.path, tmp_path / "old.result", changes))
    with pytest.raises(MethodError, match="It is itself an answer"):
        Article.read(story.answer.result)


@pytest.mark.slow("methods")
def test_the_tables_and_columns_are_listed(story):
    assert [*story.article.lines()][2:5] == [
        '`staff` (120 rows): pd.read_csv("staff.csv"), the same in polars, or FROM staff',
        "  The article's columns: sex (string), shift (string), pay (number)",
        "  Only with the author's consent: name (string), age (number), hours (number), is_ill (number), "
        "religion (string)",
    ]


@pytest.mark.slow("methods")
@pytest.mark.parametrize(
    ("name", "code"),
    [
        ("pandas_question.py", "print(staff[staff['shift'] != 'night'].groupby('sex').pay.mean())"),
        (
            "counts.py",
            "print(staff['shift'].value_counts(normalize=True))\nprint(pd.crosstab(staff.sex, staff['shift']))",
        ),
        ("ratio.py", "pay = staff.groupby('sex').pay.median()\nprint(f\"{pay['F'] / pay['M']:.2f}\")"),
        (
            "polars_question.py",
            "import polars as pl\nrows = pl.read_csv('staff.csv').filter(pl.col('shift') != 'night')\n"
            "print(rows.group_by('sex').agg(pl.col('pay').mean()).sort('sex'))",
        ),
        (
            "query.sql",
            "SELECT sex, count(*) AS n FROM Staff WHERE shift <> 'night' GROUP BY sex ORDER BY sex",
        ),
    ],
)
def test_questions_in_each_language_are_answered(story, name, code, capsys, monkeypatch):
    Path(name).write_text(
        code if name.endswith(".sql") else f"{READ}\n{code}".replace(READ, "", "polars" in code)
    )
    with party("critic"):
        assert run(capsys, "agree", name, "--about", story.article.path)[0] == 0
    question = Path(name).with_suffix(".question")
    assert b"read_csv(" not in question.read_bytes()
    monkeypatch.setattr("zkp_nb.cli.questions.has_terminal", lambda: True)
    prompts = []
    monkeypatch.setattr("click.confirm", lambda prompt: not prompts.append(prompt))
    assert run(capsys, "publish", question)[0] == 0
    assert prompts == ["Publish the answer, despite the warnings?"], "the story has a sum of pay"
    with party("critic"):
        answer = question.with_suffix(".answer.result")
        code, shown = run(
            capsys, "check", "--allow", "draft", answer, "--method", story.id, "--question", question
        )
    assert (code, "It answers your question" in shown) == (0, True)


@pytest.mark.slow("methods")
def test_a_hostile_formula_is_not_computed_without_consent(story, capsys):
    question = asked(
        story.article, "hostile.py", "print((1000 * staff.age + staff.pay * (staff.age == 44)).sum())"
    )
    assert len(question.consents) == 2
    with pytest.raises(MethodError, match="needs your consent"):
        reviewed(question.path, question.consents[:1])
    code, shown = run(capsys, "publish", question.path, "--dry-run")
    assert (code, "can hide one person's value" in shown, "The answer:" in shown) == (1, True, False)
    assert reviewed(question.path, question.consents).shown


@pytest.mark.slow("methods")
def test_an_extreme_constant_stops_no_dry_run(story, capsys):
    question = asked(story.article, "tiny.sql", f"SELECT count(*) n FROM staff WHERE pay >= 0.{'0' * 26}1")
    code, shown = run(capsys, "publish", question.path, "--dry-run")
    assert (code, "could tell single values" in shown, "is not covered" in shown) == (0, True, True), shown
    code, shown = run(capsys, "publish", question.path)
    assert (code, "The answer:" in shown) == (1, False)


@pytest.mark.slow("methods")
@pytest.mark.parametrize(
    ("code", "error"),
    [
        ("print(staff.head())", "shows rows"),
        ("print(pd.read_csv('staff.csv', nrows=5).pay.sum())", "with options"),
        ("print(pd.read_csv('payroll.csv').pay.sum())", 'pd.read_csv\\("staff.csv"\\)'),
    ],
)
def test_what_cannot_be_asked_says_why(story, code, error):
    with pytest.raises(ZkpError, match=error):
        asked(story.article, "refused.py", code)


@pytest.mark.slow("methods")
def test_an_answer_from_prepared_data_says_so(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    STAFF.to_csv("staff.csv", index=False)
    load = "import pandas as pd\ndf = eval(\"pd.read_csv('staff.csv')\")"
    with party("author"):
        published = publish(
            prepare(run_notebook(tmp_path, [load, "print(df.groupby('sex').pay.sum())"])), fresh_id=True
        )
        (table,) = published.method.sources
        question = asked(
            Article.read(published.result), "query.sql", f"SELECT avg(pay) a FROM \"{table}\" WHERE sex = 'F'"
        )
        Path("staff.csv").unlink()
        answer = publish_answer(reviewed(question.path))
    assert [*check(answer.result, published.method.agreement_id).prepared] == ["query"]


@pytest.mark.slow("methods")
def test_the_answer_to_a_padded_article_is_padded(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    STAFF.to_csv("staff.csv", index=False)
    with party("author"):
        monkeypatch.setenv("ZKP_NB_OUTPUTS_ONLY", "1")
        published = publish(prepare(run_notebook(tmp_path, CELLS)))
        question = asked(Article.read(published.result), "days.py", DAYS)
        answer = publish_answer(reviewed(question.path))
        monkeypatch.delenv("ZKP_NB_OUTPUTS_ONLY")
        with pytest.raises(MethodError, match="hides the sizes of its tables"):
            reviewed(question.path)
    assert check(answer.result, published.method.agreement_id).trace.sources[0].record.is_padded


def assert_the_answer_cannot_stand_in(article, answer):
    """An operator serves the answer at the article's link, whose id confirms both."""
    index = Story(newest=answer.method.reference).canonical()
    for suffix, content in ("/story", index), (".result", answer.result.read_bytes()):

        def download(address, path, suffix=suffix, content=content):
            return (200, content) if path.endswith(suffix) else fetch_file(address, path)

        with pytest.raises(LedgerError, match="another publication than the link names"):
            fetch_linked(parse_link(article.link), article.method.agreement_id, download)


@pytest.mark.slow("server")
def test_a_filed_answer_is_current_only_while_its_article_is(tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    STAFF.to_csv("staff.csv", index=False)
    with running_node(tmp_path / "node") as server, party("author"):
        server.client.put("/api/v1/register", json={"public": True}).raise_for_status()
        monkeypatch.setenv("ZKP_NB_SERVER", server.url)
        monkeypatch.setenv("ZKP_NB_TOKEN", TOKEN)
        first = publish(prepare(run_notebook(tmp_path, CELLS)), out=Path("first"))
        question = asked(Article.read(first.result), "days.py", DAYS, name="Day shifts only")
        answer = publish_answer(reviewed(question.path))
        assert check(answer.result, first.method.agreement_id, online=True).status == "confirmed"
        assert "Day shifts only" in server.anyone.get(first.method.page).text
        assert_the_answer_cannot_stand_in(first, answer)
        offline = check(answer.result, first.method.agreement_id, online=False)
        assert "Its article may have been replaced" in offline.summary

        staff_table(121).to_csv("staff.csv", index=False)
        publication = prepare(run_notebook(tmp_path, CELLS))
        assert any("tells about one person" in warning for warning in publication.warnings)
        assert all(finding._is_advisory for finding in publication.review.findings)
        second = publish(publication, edition=EditionRequest("One more person"))
        for online in (True, False):
            audit = check(answer.result, first.method.agreement_id, online=online)
            assert (audit.status, audit.standing.state) == ("unconfirmed", "superseded")
        with pytest.raises(MethodError, match="not current"):
            reviewed(question.path)
        assert check(answer.result, second.method.agreement_id).status == "failed"
        for page in answer.method.page, answer.link.replace("#", "?"):
            shown = server.anyone.get(page).text
            assert "about an article that is not current" in shown

        question = asked(Article.read(first.link), "again.py", DAYS)
        later = publish_answer(reviewed(question.path))
        assert "answer's link" in failures(check(later.result, first.method.agreement_id))[0]
        code, shown = run(
            capsys, "check", "--allow", "draft", later.link, "--method", first.method.agreement_id
        )
        assert (code, "same dataset as edition 2 of the article" in shown) == (0, True)

        def file_after_a_withdrawal(path, file_result=destinations.file_result):
            withdraw_publication(first.link, "Wrong", tmp_path)
            file_result(path)

        monkeypatch.setattr(destinations, "file_result", file_after_a_withdrawal)
        with pytest.raises(LedgerError, match="published and not withdrawn"):
            publish_answer(reviewed(question.path), Path("late"))


def test_a_question_is_never_run_or_agreed(story):
    Path("renamed.method").write_bytes(Method.read(story.question.path).to_bytes())
    for path in (story.question.path, "renamed.method"):
        with pytest.raises(MethodError, match="needs no agreement"):
            zkp.agree(path, by="Union", custodians=ensure_key("Desk"))
