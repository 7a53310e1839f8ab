"""Next month's delivery passes `--steps` only with last month's steps, and `--period` only with its own signature."""

import json
import random
import shutil
from pathlib import Path
from types import SimpleNamespace

import pandas as pd
import pytest

import zkp_nb as zkp
from tests.stories.results.conftest import party
from tests.verification.trails.conftest import STATEMENT, check, kernel, parts_of, write_trail
from zkp_nb.cli import run
from zkp_nb.errors import MethodError

START = [
    "%zkp_track on",
    "from sklearn.model_selection import train_test_split",
    'trips = pd.read_csv("trips.csv")',
]
CODE = """\
known = trips.dropna()
long = known[known.distance >= 200]
X, y = long[["distance", "hour"]], (long.delay > 15).rename("late")
Xa, Xb, ya, yb = train_test_split(X, y, test_size=0.25, random_state=0)
Xc = Xa.assign(distance=Xa.distance - Xa.distance.min())"""
FILES = "X_train=Xc, y_train=ya, X_test=Xb, y_test=yb"

# What is replaced in the code or the files, and what the check says of it.
CHANGES = {
    "threshold": ("> 15", "> 60", "In `late` of `y_train`, `delay > 60` has replaced `delay > 15`."),
    "fraction": ("0.25", "0.4", "In the rows of `X_train`, the fraction 0.4 has replaced 0.25."),
    "seed": ("state=0", "state=1", "In the rows of `X_train`, the seed 1 has replaced 0."),
    "filter": (">= 200", ">= 300", "`distance >= 300` has replaced `distance >= 200`"),
    "further filter": (
        "known.distance >= 200",
        "(known.distance >= 200) & (known.hour < 20)",
        "`hour < 20` is new",
    ),
    "statistic": ("Xa.distance.min()", "Xb.distance.min()", "`distance` of `X_train`"),
    "exchanged files": (
        "y_train=ya, X_test=Xb, y_test=yb",
        "y_train=yb, X_test=Xb, y_test=ya",
        "rows of `y_test`",
    ),
    "fewer files": (", y_test=yb", "", "the earlier one a delivery of"),
}


def trips(rows, with_nulls):
    draw = random.Random(rows)
    table = pd.DataFrame(
        {"distance": draw.randrange(100, 900), "hour": draw.randrange(24), "delay": draw.randrange(90)}
        for _ in range(rows)
    )
    return table.assign(
        **{name: table[name].where(table.index != 3 + at) for at, name in enumerate(with_nulls)}
    )


def sign_month(period, table):
    table.to_csv("trips.csv", index=False)
    request = zkp.request_signature(pd.read_csv("trips.csv"), tables="trips", out=f"{period}.request")
    with party("editor"):
        reply = zkp.sign_request(request, STATEMENT, period=period)
    zkp.adopt_signatures(reply)


def deliver(notebook, folder, old="", new=""):
    with party("author"):
        for cell in (*CODE.splitlines(), f"zkp.deliver({folder!r}, {FILES})"):
            notebook.run(cell.replace(old, new) if old else cell)


@pytest.fixture(scope="module")
def months(tmp_path_factory):
    """January's delivery from one cell, and February's from several, with the notebook that made it."""
    with pytest.MonkeyPatch.context() as patched:
        patched.chdir(tmp_path_factory.mktemp("months"))
        with party("editor"):
            editor = zkp.create_key("editor@example.org")
        with party("author"):
            zkp.create_key("author@example.org")
            sign_month("2027-01", trips(40, ["delay"]))
            with kernel(*START, CODE.replace("long", "far"), f"zkp.deliver('january', {FILES})"):
                pass
            sign_month("2027-02", trips(47, ["delay", "hour"]))
            with kernel(*START) as notebook:
                deliver(notebook, "february")
                yield SimpleNamespace(editor=editor, notebook=notebook)


def steps_id(path, signer):
    return check(path, signer).to_json()["trail"]["steps_id"]


@pytest.mark.slow("workflows")
def test_the_same_code_on_new_data_has_the_same_steps(months, capsys):
    january = steps_id("january", months.editor)
    assert check("february", months.editor, steps="january").first_line.startswith("Confirmed.")
    assert check("february", months.editor, steps="january/trail.html").status == "confirmed"
    with party("reader"):
        assert run(["check", "february", "--signer", months.editor, "--steps", january.upper()]) == 0
    assert f"The id of the steps is {january}" in capsys.readouterr().out


@pytest.mark.slow("workflows", cases=[*CHANGES][2:])
@pytest.mark.parametrize("name", CHANGES)
def test_a_changed_step_is_refused_and_named(months, name):
    old, new, words = CHANGES[name]
    deliver(months.notebook, "changed", old, new)
    assert check("changed", months.editor).status == "confirmed"
    audit = check("changed", months.editor, steps="january")
    assert audit.status == "failed"
    assert words in audit.first_line
    assert check("changed", months.editor, steps=steps_id("january", months.editor)).status == "failed"


def test_a_changed_step_cannot_be_passed_off_under_the_earlier_id(months, tmp_path, monkeypatch):
    """The reader computes the id from verified statements, so neither the page's text nor a file name can supply it."""
    deliver(months.notebook, "changed", "> 15", "> 60")
    honest, changed = (steps_id(folder, months.editor) for folder in ("february", "changed"))
    forged = Path(shutil.copytree("changed", tmp_path / honest))
    manifest, receipts = parts_of(forged / "trail.html")
    claiming = write_trail(manifest, receipts, forged / "trail.html")
    monkeypatch.chdir(tmp_path)
    assert check(honest, months.editor, steps=honest).status == "failed"
    assert steps_id(claiming, months.editor) == changed
    # A threshold that the trail does not show could be another each month.
    Path("limit.json").write_text("61")
    months.notebook.run('import json, pathlib\nlimit = json.loads(pathlib.Path("limit.json").read_text())')
    monkeypatch.undo()
    deliver(months.notebook, "private", "> 15", "> limit")
    assert check("private").to_json()["trail"]["steps_id"] is None
    assert "whose values the author supplied" in check("private", steps=honest).first_line


@pytest.mark.slow("workflows")
def test_weak_steps_have_no_id(months):
    deliver(months.notebook, "weak", ", random_state=0", "")
    audit = check("weak", months.editor, steps="january", allow="asserted")
    assert audit.status == "failed"
    assert "is weak" in audit.first_line
    with pytest.raises(MethodError, match="have no id"):
        check("february", months.editor, steps="weak")


@pytest.mark.parametrize("steps", ["missing.html", "trips.csv", "ab12", ""])
def test_steps_that_cannot_be_read_are_an_error(months, steps):
    with pytest.raises(MethodError, match="no trail, no delivery and no id"):
        check("february", months.editor, steps=steps)


def test_last_months_delivery_is_refused_for_this_period(months):
    assert check("february", months.editor, period="2027-02").status == "confirmed"
    audit = check("january", months.editor, period="2027-02")
    assert audit.status == "failed"
    assert "`trips` is signed for `2027-01`, and not for `2027-02`." in audit.first_line
    with party("reader"):
        assert run(["check", "january", "--signer", months.editor, "--period", "2027-02"]) == 1
        assert run(["check", "january", "--signer", months.editor, "--period", ""]) == 2


@pytest.mark.slow("workflows")
def test_a_drafted_policy_confirms_its_delivery_and_next_months(months, tmp_path):
    policy = tmp_path / "policy.toml"
    with party("reader"):
        assert run(["policy", "init", "january", "--out", str(policy)]) == 0
    for folder in ("january", "february"):
        assert check(folder, months.editor, policy=policy).status == "confirmed"
    deliver(months.notebook, "changed", "> 15", "> 60")
    assert check("changed", months.editor, policy=policy).status == "failed"


def test_the_json_has_every_step_in_full(months):
    tables = json.loads(json.dumps(check("january", months.editor).to_json()))["trail"]["tables"]
    assert [table["grade"] for table in tables] == ["committed"] + ["proven"] * (len(tables) - 1)
    assert any("delay > 15" in step["sentence"] for table in tables for step in table["steps"])
