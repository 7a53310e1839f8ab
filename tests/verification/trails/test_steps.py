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
from zkp_nb.verification.trails.steps import steps_of_trail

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
def test_the_id_says_where_the_author_chose_rows(months):
    deliver(months.notebook, "weak", ", random_state=0", "")
    assert check("weak", months.editor, steps="january", allow="asserted").status == "failed"
    assert check("february", months.editor, steps="weak").status == "failed"
    deliver(months.notebook, "other", "0.25, random_state=0", "0.4")
    audit = check("other", months.editor, steps="weak", allow="asserted")
    assert audit.status == "confirmed"
    assert "the author's choice of rows" in "\n".join(audit.verdict_lines())


@pytest.mark.slow("workflows")
def test_the_steps_around_an_unproven_column_are_compared(months):
    unproven = (
        "import zlib\nXc = Xa.assign(code=Xa.hour.map(lambda hour: zlib.crc32(str(hour).encode()) % 7))"
    )
    last = CODE.splitlines()[-1]
    deliver(months.notebook, "coded", last, unproven)
    deliver(months.notebook, "recoded", last, unproven.replace("% 7", "% 5"))
    audit = check("recoded", months.editor, steps="coded", allow="asserted")
    assert audit.status == "confirmed"
    assert "does not cover the values of `code`" in "\n".join(audit.verdict_lines())
    deliver(months.notebook, "fewer", last, unproven.replace("Xa.assign", "Xa[['hour']].assign"))
    assert "`distance` is gone" in check("fewer", months.editor, steps="coded", allow="asserted").first_line


@pytest.mark.slow("workflows")
def test_the_keys_of_a_sort_with_ties_are_in_the_id(months):
    with party("author"):
        for folder, key in (("by_hour", "hour"), ("by_late", "late")):
            months.notebook.run("flags = trips.assign(hour=trips.hour > 12, late=trips.delay > 15)")
            months.notebook.run(
                f"ordered = flags.sort_values({key!r})\nzkp.deliver({folder!r}, trips=ordered)"
            )
    assert "In the order of `trips`" in check("by_late", months.editor, steps="by_hour").first_line
    trail = check("by_late", months.editor)
    lost = steps_of_trail(trail.course, trail.chain.last, trail.chain.signed_tables, keeps_sort_keys=False).id
    for folder in ("by_hour", "by_late"):
        assert "without the keys of a sort with ties" in check(folder, months.editor, steps=lost).first_line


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
