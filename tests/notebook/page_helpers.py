"""The front end's part of the comm, around a real shell."""

import json

import pytest

from zkp_nb.notebook import session, shell
from zkp_nb.notebook.graphcomm import GraphComm
from zkp_nb.notebook.shell import watch_cells
from zkp_nb.views.cards import NOTES_TYPE, receipt_bundle
from zkp_nb.views.graph_words import GraphWords, count_words

START = "import pandas as pd, zkp_nb as zkp\n%zkp_track on"
READ = "df = pd.read_csv('loans.csv')"


class Page:
    """Runs cells with ids, as JupyterLab does, and keeps what the kernel tells it."""

    def __init__(self, notebook):
        self.notebook, self.told, self.cells, self._cards = notebook, {}, {}, []
        self.comm = GraphComm(self)

    def on_msg(self, callback):
        self._ask = callback

    def send(self, data):
        self.told = data

    def close(self):
        pass

    def say(self, **data):
        self._ask({"content": {"data": data}})

    def describe(self, **cells):
        """Tells the kernel that the notebook has these cells below its first one, as our extension does."""
        self.cells = {"start": START, **cells}
        self.say(notebook="Untitled.ipynb", cells=[*self.cells], code=[*self.cells.values()])

    def run(self, **cells):
        for cell_id, code in cells.items():
            self.cells[cell_id] = code
            self.notebook.shell.run_cell(code, True, cell_id=cell_id).raise_error()
        self.notebook.run("%zkp_track wait")

    def run_from(self, cell_id):
        below = [*self.cells][[*self.cells].index(cell_id) :]
        self.run(**{other: self.cells[other] for other in below})

    def restart(self):
        self.comm.close()
        self.notebook.run("%zkp_track off\n%reset -f")
        session.close()
        session.tracking = None
        self.notebook.shell.events.unregister("pre_run_cell", shell._remember)
        watch_cells(self.notebook.shell)
        self.comm = GraphComm(self)

    def state(self):
        """What the kernel sends after a change. Its errands send meanwhile, so the lock is held."""
        self.comm.look()
        with self.comm._reading, self.comm._sending:
            self.comm.tell()
            return self.told

    def counts(self):
        """The words of the status bar, which the graph must share."""
        words = count_words(self.state()["counts"])
        assert words == GraphWords(session.graph().read()).counts()
        return words

    def show_card(self, frame):
        """Shows the card of a frame, and returns a function that gives its trail as the kernel has it by then."""
        trail = receipt_bundle(self.notebook.run(f"{frame}.zkp.prove()"))[NOTES_TYPE]["trail"]
        self._cards.append([trail["ledger"], trail["entry"], trail["has_facts"]])

        def current():
            self.say(cards=self._cards)
            return next(card for card in self.state()["cards"] if card["entry"] == trail["entry"])

        assert json.dumps(current()) == json.dumps(trail)
        return current


def frames():
    return [(node["variable"], node["rows"]) for node in session.graph().to_json()["nodes"]]


def outdated():
    return {node.name: node.outdated for node in session.graph().read().nodes if node.outdated}


@pytest.fixture
def page(notebook, loans, monkeypatch, tmp_path):
    monkeypatch.setenv("JPY_SESSION_NAME", str(tmp_path / "Untitled.ipynb"))
    loans.to_csv("loans.csv", index=False)
    page = Page(notebook)
    page.run(start=START, read=READ)
    yield page
    page.comm.close()
    notebook.run("%zkp_track off")
