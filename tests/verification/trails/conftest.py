"""A frame that an editor has signed, with the folders of the author and the editor."""

import atexit
import base64
import re
import shutil
from contextlib import contextmanager
from pathlib import Path
from types import SimpleNamespace

import pandas as pd
import pytest
from IPython.core.interactiveshell import InteractiveShell
from traitlets.config import Config

import zkp_nb as zkp
from tests.notebook.conftest import Notebook
from tests.server.conftest import settings as settings
from tests.signing.conftest import site as site
from tests.stories.results.conftest import party
from zkp_nb.formats.embedded import embedded_receipts, with_checksum
from zkp_nb.formats.receipt import ReceiptFile
from zkp_nb.notebook import session
from zkp_nb.verification.trails.chain import read_chain

STATEMENT = "Compared with the <b>payroll</b> export"
LOAD = "%load_ext zkp_nb\nimport pandas as pd\nimport zkp_nb as zkp"
READ = 'staff = pd.read_csv("staff.csv")'
STEPS = ["paid = staff.dropna()", "older = paid[paid.age >= 30]"]
SPLIT = [
    'X, y = paid[["team", "age"]], paid.pay',
    "from sklearn.model_selection import train_test_split\n"
    "X_train, X_test, y_train, y_test = train_test_split(X, y, random_state=0)",
]
PARTS = ("X_train", "y_train", "X_test", "y_test")


def staff():
    rows = range(48)
    return pd.DataFrame(
        {
            "team": [("north", "south", "west")[row % 3] for row in rows],
            "age": [20 + row * 7 % 45 for row in rows],
            "pay": [None if row % 17 == 3 else 24_000 + 913 * row for row in rows],
        }
    )


@contextmanager
def kernel(*cells):
    """A new shell that has run some cells. Leaving the block ends its session, as a restart does."""
    InteractiveShell.clear_instance()
    config = Config()
    config.HistoryManager.enabled = False
    notebook = Notebook(InteractiveShell.instance(config=config))
    try:
        for cell in (LOAD, *cells):
            notebook.run(cell)
        yield notebook
    finally:
        if session.tracking:
            session.tracking.stop()
            session.tracking = None
        session.close()
        atexit.unregister(notebook.shell.atexit_operations)
        InteractiveShell.clear_instance()


def have_signed(frame, name, signer="editor"):
    request = zkp.request_signature(frame, tables=name)
    with party(signer):
        reply = zkp.sign_request(request, STATEMENT)
    return zkp.adopt_signatures(reply).statements[name]


def check(path, *signers, **options):
    with party("reader"):
        return zkp.check_result(path, signers=signers, **options)


def first_line(audit):
    return next(audit.verdict_lines())


def parts_of(path):
    """The manifest and the receipts of a trail."""
    return read_chain(Path(path)).last, [ReceiptFile.parse(data) for _, data in embedded_receipts(path)]


def write_trail(manifest, receipts, path="forged.html"):
    """The least that a forger must write, given a manifest or those of a chain."""

    def encoded(data):
        return base64.b64encode(data).decode()

    links = (
        f'<a data-receipt="{number}.zkp" href="data:,{encoded(receipt.to_bytes())}"></a>'
        for number, receipt in enumerate(receipts)
    )
    stretches = manifest[::-1] if isinstance(manifest, list) else [manifest]
    spans = (f'<span data-trail="{encoded(stretch.canonical())}"></span>' for stretch in stretches)
    html = "".join([*links, *spans, "\n"])
    Path(path).write_bytes(with_checksum(html.encode()))
    return path


def words_of(path):
    html = re.sub(r"<(style|script).*?</\1>", "", Path(path).read_text(), flags=re.DOTALL)
    return " ".join(re.sub(r"<[^>]+>", " ", html).split())


@pytest.fixture(scope="session")
def signed_frame(tmp_path_factory):
    folder = tmp_path_factory.mktemp("trail")
    with pytest.MonkeyPatch.context() as patched:
        patched.chdir(folder)
        staff().to_csv("staff.csv", index=False)
        with party("editor"):
            editor = zkp.create_key("editor@example.org")
        with party("author"):
            author = zkp.create_key("author@example.org")
            statement = have_signed(pd.read_csv("staff.csv"), "staff")
            with kernel("%zkp_track on", READ, *STEPS) as notebook:
                notebook.run('older.zkp.save_trail("older.html")\nolder.zkp.save_opening("older")')
                notebook.run('older.to_csv("older.csv", index=False)')
    return SimpleNamespace(folder=folder, editor=editor, author=author, statement=statement)


@pytest.fixture
def signed(signed_frame, tmp_path, monkeypatch):
    """A copy of all its files in the working directory, where the user is the author."""
    monkeypatch.chdir(shutil.copytree(signed_frame.folder, tmp_path / "work"))
    with party("author"):
        yield signed_frame


@pytest.fixture(scope="session")
def delivered_split(signed_frame, tmp_path_factory):
    folder = shutil.copytree(signed_frame.folder, tmp_path_factory.mktemp("delivery") / "work")
    with pytest.MonkeyPatch.context() as patched:
        patched.chdir(folder)
        with party("author"), kernel("%zkp_track on", READ, STEPS[0], *SPLIT) as notebook:
            shown = repr(notebook.run(f"zkp.deliver('out', {', '.join(f'{name}={name}' for name in PARTS)})"))
            notebook.run("zkp.deliver('clean', paid=paid)")
    return SimpleNamespace(**vars(signed_frame) | {"folder": folder, "shown": shown})


@pytest.fixture
def delivered(delivered_split, tmp_path, monkeypatch):
    """As `signed`, with the four parts of a split in the folder `out`, and `paid` in the folder `clean`."""
    monkeypatch.chdir(shutil.copytree(delivered_split.folder, tmp_path / "work"))
    with party("author"):
        yield delivered_split
