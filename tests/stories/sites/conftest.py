"""An author's site, which a plain web server serves below a path."""

import json
import shutil
import threading
from contextlib import chdir, contextmanager
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from types import SimpleNamespace

import pytest

from tests.signing.conftest import without_page
from tests.stories.methods.marks.authoring import READ, run_notebook, staff_table
from tests.stories.results.conftest import party
from zkp_nb import cli
from zkp_nb.stories.publication.editions import EditionRequest
from zkp_nb.stories.publication.preparing import prepare
from zkp_nb.stories.publication.publishing import publish
from zkp_nb.stories.questions.answering import publish_answer, review_answer
from zkp_nb.stories.questions.limits import read_question
from zkp_nb.stories.questions.receiving import receive
from zkp_nb.stories.sites.choice import site_request

STAFF = staff_table().assign(name=lambda staff: "Planted-" + staff.name, note="planted-cell-value")
OLDER = "print(f'Older staff earn {{staff[staff.age >= {}].pay.sum():,}} in all')"
REASON = "The <b>age limit</b> was wrong"


class QuietHandler(SimpleHTTPRequestHandler):
    habit = None
    """Gets the handler of a request, and may answer it in place of the plain server. It then returns True."""

    def do_GET(self):
        if not (QuietHandler.habit and QuietHandler.habit(self)):
            super().do_GET()

    def log_message(self, *_):
        pass


@contextmanager
def hosting(folder):
    with ThreadingHTTPServer(("127.0.0.1", 0), partial(QuietHandler, directory=folder)) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}"
        server.shutdown()


def older_pay(age):
    return f"{STAFF[STAFF.age >= age].pay.sum():,}"


def written(age, headline="Who earns what"):
    """Writes and runs pay.ipynb."""
    STAFF.to_csv("staff.csv", index=False)
    notebook = run_notebook(Path.cwd(), [READ, "staff.head()", OLDER.format(age)])
    content = json.loads(notebook.read_text())
    text = {
        "cell_type": "markdown",
        "id": "text",
        "metadata": {},
        "source": f'# {headline}\n\nPay by "age" & more.',
    }
    notebook.write_text(json.dumps(content | {"cells": [text, *content["cells"]]}))
    return notebook


def answer_about(link):
    Path("women.py").write_text(f"{READ}\nprint(staff[staff.age >= 40].pay.mean())")
    with party("critic"):
        assert cli.run(["agree", "women.py", "--about", link, "--name", "And the mean?"]) == 0
    path = Path("women.question")
    question = receive(path, read_question(path))
    return publish_answer(review_answer(question, question.consents))


def files_of(folder):
    return {
        path.relative_to(folder).as_posix(): path.read_bytes() for path in folder.rglob("*") if path.is_file()
    }


@pytest.fixture(scope="session")
def history(tmp_path_factory):
    """A story is published, answered and corrected. `stages` has a copy of the author's folder after each step."""
    base = tmp_path_factory.mktemp("site")
    desk = base / "desk"
    desk.mkdir()
    with hosting(desk / "host") as host, pytest.MonkeyPatch.context() as patched:
        address = f"{host}/news"
        with chdir(desk), party("author"), without_page():
            patched.setenv("ZKP_NB_CACHE", str(tmp_path_factory.mktemp("setups")))
            Path("host/news").mkdir(parents=True)
            Path("host/news/about.html").write_text("The newsroom's own page")
            site = site_request("host/news", f"{address}/", no_site=False)
            first = publish(prepare(written(40), site=site), by="Valley Post", out=Path("first"))
            shutil.copytree(desk, base / "published")
            answer = answer_about(first.link)
            shutil.copytree(desk, base / "answered")
            second = publish(prepare(written(50, "Who earns most")), edition=EditionRequest(REASON))
            shutil.copytree(desk, base / "corrected")
            patched.undo()
        yield SimpleNamespace(
            base=base, desk=desk, address=address, first=first, answer=answer, second=second
        )


def go_back(history, stage, *names):
    """Puts some folders, or all, back as they were."""
    for name in names or [path.name for path in history.desk.iterdir() if path.is_dir()]:
        shutil.rmtree(history.desk / name, ignore_errors=True)
        if (history.base / stage / name).exists():
            shutil.copytree(history.base / stage / name, history.desk / name)


@pytest.fixture
def story(history, monkeypatch):
    """The story after its correction, with a reader who has seen nothing yet."""
    monkeypatch.chdir(history.desk)
    go_back(history, "corrected")
    with party("reader"):
        yield history
