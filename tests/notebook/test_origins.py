"""Tracking follows the ways in which people work, and calls a frame a source only on evidence."""

import os
import pickle
import sqlite3
import subprocess
import sys
from contextlib import closing
from pathlib import Path

import cloudpickle
import pandas as pd
import pytest

import zkp_nb as zkp
from zkp_nb.errors import ZkpError
from zkp_nb.ledger.endorser import Endorser
from zkp_nb.notebook import session
from zkp_nb.notebook.tracking import digests, snapshots
from zkp_nb.notebook.tracking.tracker import current
from zkp_nb.views.card_trail import card_trail

STAFF = pd.DataFrame({"age": [20 + row * 7 % 45 for row in range(60)], "team": [0, 1, 2] * 20})
READ = "staff = pd.read_csv('staff.csv')"
FILTER = "out = staff[staff.age >= 30]"
MODULE = """import pandas as pd
LEAST = 30
def adults(people):
    return people[people.age >= LEAST]
def load(path):
    return adults(pd.read_csv(path))
"""


@pytest.fixture
def files(notebook, monkeypatch):
    STAFF.to_csv("staff.csv", index=False)
    Path("tidying.py").write_text(MODULE)
    Path("prepare.py").write_text(f"import pandas as pd\n{READ}\nlimit = 30\nout = staff[staff.age >= limit]")
    with closing(sqlite3.connect("store.sqlite")) as store:
        STAFF.to_sql("staff", store, index=False)
    monkeypatch.syspath_prepend(Path.cwd())
    notebook.run("import sqlite3, pandas as pd, polars as pl, zkp_nb as zkp")
    yield notebook
    notebook.run("%zkp_track off")
    sys.modules.pop("tidying", None)


@pytest.fixture
def tracked(files):
    files.run("%zkp_track on --skip-displayed")

    def run(*cells):
        for cell in cells:
            files.run(cell)
        files.run("%zkp_track wait")
        return {version.name: version for version in current().versions()}

    return run


FOLLOWED = {
    "function of a module": [READ, "from tidying import adults\nout = adults(staff)"],
    "module that reads": ["import tidying\nout = tidying.load('staff.csv')"],
    "run": ["%run prepare.py"],
    "capture": [READ, f"%%capture\n{FILTER}"],
    "last output": [READ, "staff[staff.age >= 30]", "out = _"],
    "method": [
        READ,
        "class Rules:\n    def cut(self):\n        return staff[staff.age >= 30]",
        "out = Rules().cut()",
    ],
    "scan": ["lazy = pl.scan_csv('staff.csv')", "out = lazy.filter(pl.col('age') >= 30).collect()"],
    "list of files": ["parts = [pd.read_csv('staff.csv')]", "out = parts[0].query('age >= 30')"],
    "sink": [
        "staff = pl.read_csv('staff.csv')",
        "staff.lazy().filter(pl.col('age') >= 30).sink_parquet(\n'out.parquet')",
        "out = pl.read_parquet('out.parquet')",
    ],
    "query": [
        "store = sqlite3.connect('store.sqlite')\nstaff = pd.read_sql('SELECT * FROM staff', store)",
        "out = pd.read_sql('SELECT * FROM staff WHERE age >= 30', store)\nstore.close()",
    ],
    "star import": [READ, "from numpy import *", "out = staff[greater_equal(staff.age, 30)]"],
}


@pytest.mark.slow("workflows", one_in=4)
@pytest.mark.parametrize("way", FOLLOWED)
def test_a_way_of_working_is_followed(tracked, way):
    out = tracked(*FOLLOWED[way])["out"]
    assert out.grade == "proven"
    assert "age >= 30" in out.receipt.sentence
    assert [(parent.state, parent.dataset.n_rows) for parent in out.parents] == [("committed", 60)]


STORE = "class Store:\n    def keep(self, frame):\n        self.kept = frame.map(repr)\nstore = Store()"
MISSED = {
    "lookup": (["out = globals()['staff'].head(40)"], "finds variables at run time"),
    "object": ([STORE, "store.keep(staff)", "out = vars(store)['kept']"], "came out of `store`"),
    "thread": (
        [
            "import threading\ndef choose():\n    global out\n    out = staff.head(40)",
            "thread = threading.Thread(target=choose)\nthread.start()\nthread.join()",
        ],
        "a callback, a thread or a magic",
    ),
}


@pytest.mark.parametrize("way", MISSED)
def test_a_missed_parent_makes_an_asserted_step(tracked, way):
    cells, cause = MISSED[way]
    versions = tracked(READ, *cells)
    assert (versions["out"].state, versions["out"].parents) == ("asserted", (versions["staff"],))
    assert cause in repr(current().status())


IN_A_THREAD = """import threading
def load():
    global out
    out = pd.read_csv('staff.csv').head(40)
thread = threading.Thread(target=load)
thread.start()
thread.join()"""
UNKNOWN = {
    "no code": ([IN_A_THREAD], "No code of a cell assigns it"),
    "lookup": ([READ, "out = globals()['staff'].head(40) + 100"], "finds variables at run time"),
    "no parent": (
        ["odd = pd.DataFrame({'age': range(40), 'thing': object()})", "out = odd[['age']]"],
        "cannot be committed",
    ),
}


@pytest.mark.slow("workflows", one_in=3)
@pytest.mark.parametrize("way", UNKNOWN)
def test_a_frame_of_unknown_origin_is_no_source(tracked, files, way):
    cells, cause = UNKNOWN[way]
    versions = tracked(*cells, "child = out.head(20)")
    assert (versions["out"].grade, versions["child"].grade) == ("asserted", "proven")
    assert cause in repr(current().status())
    for name in ("out", "child"):
        receipt = versions[name].receipt
        card = card_trail(receipt, session.trail_of(receipt))
        assert (card.grade, card.unsigned) == ("asserted", ())
        assert "is said to come from an unknown origin" in card.sentence
        assert cause in " ".join(card.details)
    nodes = {node.name: node for node in session.graph().read().nodes}
    assert nodes["out"].state == "asserted"
    assert "origin is unknown" in session.graph()._repr_mimebundle_()["text/plain"]


@pytest.mark.parametrize("evidence", ["out.zkp.commit()", "out = pd.read_csv('staff.csv', nrows=40)"])
def test_evidence_makes_a_source_of_it_for_good(tracked, files, evidence):
    def grades_after_a_restart():
        files.run("%zkp_track off\ndel out")
        session.close()
        session.tracking = None
        return grades(tracked("%zkp_track on", IN_A_THREAD)["out"])

    def grades(version):
        return {version.grade, session.trail_of(version.receipt).grade}

    tracked(IN_A_THREAD)
    assert grades_after_a_restart() == {"asserted"}
    assert grades(tracked(evidence)["out"]) == {"committed"}
    assert grades_after_a_restart() == {"committed"}


def test_a_frame_of_unknown_origin_is_proven_once_its_parent_can_be_committed(tracked):
    first, step = UNKNOWN["no parent"][0]
    tracked(first, step)
    assert tracked(first.replace("object()", "1"), step)["out"].grade == "proven"


@pytest.mark.parametrize(
    ("cell", "basis"),
    [
        (READ, "It was read from `staff.csv`."),
        (
            "staff = pd.read_csv('staff.csv', nrows=20)",
            "Code has made it from `staff.csv`, and no step shows how.",
        ),
        ("staff = pd.DataFrame({'age': range(20)})", "It was typed in."),
        (
            "staff = pd.util.hash_pandas_object(pd.Series(range(9))).to_frame('n')",
            "Code has made it from no other",
        ),
        (
            "store = sqlite3.connect('store.sqlite')\n"
            "staff = pd.read_sql('SELECT age FROM staff', store)\nstore.close()",
            "It is the result of the query `SELECT age FROM staff`.",
        ),
    ],
)
def test_the_card_says_why_a_frame_is_a_source(tracked, cell, basis):
    summary = session.trail_of(tracked(cell)["staff"].receipt)
    assert basis in " ".join([summary.sentence, *summary.warnings])


@pytest.mark.parametrize(
    ("cell", "is_the_file"),
    [
        ("def flatten(table):\n    table['team'] = 1\nflatten(staff)", False),
        ("other = staff\nother['team'] = 1", False),
        ("for table in [staff]:\n    table['team'] = 1", False),
        (
            "def flat(table):\n    table = table.copy()\n    table['team'] = 1\nflat(staff)\nstaff.info()",
            True,
        ),
    ],
)
def test_a_frame_that_was_edited_unseen_is_not_its_file(files, cell, is_the_file):
    files.begin(f"{READ}\n{cell}")
    (source,) = session.trail_of(files.run("staff.zkp.commit()").receipt).sources
    assert (source.name == "staff.csv") == is_the_file


@pytest.mark.parametrize(
    ("cell", "told"),
    [
        (READ, "a file of theirs, unchanged"),
        (f"{READ}.head(30)", "their notebook made it"),
        (
            "store = sqlite3.connect('store.sqlite')\n"
            "staff = pd.read_sql('SELECT age FROM staff', store)\nstore.close()",
            "the result of the query `SELECT age FROM staff`",
        ),
    ],
)
def test_a_signer_is_told_what_they_are_signing(tracked, files, monkeypatch, cell, told):
    monkeypatch.setenv("ZKP_NB_SIGNING_KEY", str(Path("signing.key").absolute()))
    zkp.create_key("author@example.org")
    tracked(f"{cell}\nrequest = zkp.request_signature(staff, by='author@example.org')")
    assert told in " ".join(zkp.inspect_request(files.run("request")).tables["staff"].sentences())


def test_a_widgets_messages_do_not_cut_a_cell(tracked):
    messages = "for _ in range(2):\n    get_ipython().events.trigger('pre_execute')"
    assert tracked(READ, f"{FILTER}\n{messages}")["out"].grade == "proven"


def test_a_stop_while_hashing_loses_no_step(tracked, files, monkeypatch):
    def stop(frame):
        raise KeyboardInterrupt

    tracked(READ)
    with monkeypatch.context() as patched:
        patched.setattr(digests, "from_frame", stop)
        files.run(FILTER)
    assert tracked("ages = out[['age']]\ndel out")["out"].grade == "proven"


def test_a_change_of_folder_keeps_the_project(tracked, monkeypatch):
    monkeypatch.delenv("ZKP_NB_PROJECT")
    os.mkdir("elsewhere")
    assert tracked(READ, "%cd -q elsewhere", FILTER)["out"].grade == "proven"
    assert not os.listdir()


@pytest.mark.slow("workflows")
def test_a_function_that_reads_runs_without_this_package(tracked, files):
    tracked("def load(path):\n    return pd.read_csv(path).head(7)")
    Path("sent").write_bytes(cloudpickle.dumps(files.run("load"), pickle.HIGHEST_PROTOCOL))
    code = "import pickle, sys; sys.modules['zkp_nb'] = None; pickle.load(open('sent', 'rb'))('staff.csv')"
    subprocess.run([sys.executable, "-c", code], check=True)


def test_beyond_the_limit_of_memory_a_changed_frame_is_never_proven(tracked, files, monkeypatch):
    tracked(READ)
    monkeypatch.setattr(snapshots, "MAX_PENDING_BYTES", 0)
    with session.lock:
        for cell in ("first = staff.head(50)", "kept = staff.head(40)", FILTER, "out['age'] += 1"):
            files.run(cell)
    with pytest.raises(ZkpError, match="changed before its turn"):
        tracked()
    assert [version.grade for version in current().versions()[1:4]] == ["proven", "proven", "failed"]
    assert tracked(FILTER)["out"].grade == "proven"


def test_a_number_from_a_file_stays_out_of_a_filter(tracked):
    Path("limit.txt").write_text("29.517")
    versions = tracked(
        READ,
        "import pathlib\nlimit = float(pathlib.Path('limit.txt').read_text())",
        "out = staff[staff.age > limit]",
    )
    assert "29.517" not in versions["out"].receipt.sentence
    root = tracked("import math\nlimit = math.sqrt(1600)", "old = staff[staff.age > limit]")["old"]
    assert root.grade == "proven"


def test_an_opening_is_saved_in_the_cell_of_its_frame(tracked):
    tracked(READ, f"{FILTER}\nout.zkp.save_opening('out')")
    assert Path("out.opening").exists()


def test_steps_continue_from_a_frame_that_is_adopted_later(tracked):
    with closing(zkp.Project("theirs")) as theirs:
        dataset = theirs.commit(STAFF, "signed")
        dataset.receipt.save("staff.zkp")
        theirs.opening(STAFF).save("staff.opening")
    out = tracked(READ, "%zkp_track wait", "staff.zkp.adopt('staff.zkp', 'staff.opening')", FILTER)["out"]
    assert dataset.id in out.receipt.file.entry.named()["inputs"]


def test_an_entry_is_signed_although_the_process_ended_just_after_logging_it(tmp_path, monkeypatch):
    monkeypatch.setenv("ZKP_NB_SIGNING_KEY", str(tmp_path / "signing.key"))
    zkp.create_key("author@example.org")

    def die(*_):
        raise SystemExit

    with closing(zkp.Project(tmp_path / "project")) as project, monkeypatch.context() as patched:
        patched.setattr(Endorser, "_sign", die)
        with pytest.raises(SystemExit):
            project.commit(STAFF, "staff")
    with closing(zkp.Project(tmp_path / "project")) as project:
        assert len(project.commit(STAFF, "staff").receipt.file.signatures) == 1


@pytest.mark.parametrize(
    "frame",
    ["pd.DataFrame({'n': range(25_000)})", "pd.DataFrame({'n': range(200), 'text': ['x' * 1000] * 200})"],
)
def test_pending_steps_count_all_that_they_keep_alive(tracked, files, monkeypatch, frame):
    monkeypatch.setattr(snapshots, "MAX_PENDING_BYTES", 1_000_000)
    with session.lock:
        for cell in (f"wide = {frame}", *(f"wide = wide[wide.n != {number}]" for number in range(12))):
            files.run(cell)
        jobs = current()._worker.jobs()
        values = [job.step.frame for job in jobs]
        values += [value for job in jobs if job.snapshot for value in job.snapshot.state.variables.values()]
        frames = {id(value): value for value in values if isinstance(value, pd.DataFrame)}
        assert 700_000 < sum(frame.memory_usage(deep=True).sum() for frame in frames.values()) <= 1_000_000
