"""Which dataset and which setup a frame gets once its values are signed."""

import shutil
from contextlib import closing
from pathlib import Path

import pandas as pd
import polars as pl
import pytest

import zkp_nb as zkp
from tests.signing.conftest import publish
from tests.stories.methods.marks.authoring import run_notebook
from tests.stories.results.conftest import party
from tests.stories.results.powers_of_two import write_ptau
from tests.stories.results.publication_helpers import TWICE_THE_GENERATOR
from tests.verification.trails.conftest import READ, STEPS, check, first_line, have_signed, kernel, staff
from zkp_nb import srs
from zkp_nb.errors import TableError
from zkp_nb.notebook import session
from zkp_nb.proving import ceremony
from zkp_nb.proving.public_setup import usable_public
from zkp_nb.stories.publication.preparing import prepare
from zkp_nb.table import from_frame
from zkp_nb.verification.public_ceremonies import POINTS, PSE

TRACK = "%zkp_track on"
SPLIT = (
    "from sklearn.model_selection import train_test_split\ntrain, test = train_test_split({}, random_state=0)"
)
TEAMS = 'teams = pd.read_csv("teams.csv")'


@pytest.fixture
def teams(signed):
    frame = pd.DataFrame({"team": ["north", "south", "west", "east"], "floor": [1, 2, 3, 4]})
    frame.to_csv("teams.csv", index=False)
    return frame


@pytest.mark.slow("workflows")
def test_a_story_on_the_same_values_carries_the_frames_signature(signed):
    published = publish(
        prepare(run_notebook(Path.cwd(), [f"import pandas as pd\n{READ}", "print(staff.age.sum())"]))
    )
    assert published.method.sources["staff"].dataset == signed.statement.dataset
    with party("reader"):
        assert zkp.check_result(published.result, published.id, signers=signed.editor).verdict == "confirmed"


@pytest.mark.slow("workflows")
def test_any_frame_with_the_signed_values_is_that_dataset(signed):
    with kernel("import polars as pl", 'others = pl.read_csv("staff.csv")') as notebook:
        assert notebook.run("others.zkp.commit()").id == signed.statement.dataset
        notebook.run('young = others.filter(pl.col("age") < 30)\nyoung.zkp.save_trail("young")')
        notebook.run('others.zkp.save_trail("source")')
        assert notebook.run("young.zkp.prove(zkp.sum('age'), dry_run=True)").steps == ("sum",)
    assert check("young.html", signed.editor).verdict == "confirmed"
    assert "is a source" in first_line(check("source.html", signed.editor))
    assert check("source.html", signed.editor).verdict == "confirmed"


@pytest.mark.slow("workflows")
@pytest.mark.parametrize("restarts", [False, True])
def test_earlier_steps_get_the_signature_when_their_cells_run_again(signed, restarts):
    shutil.rmtree("author project")
    cells = [READ, *STEPS, SPLIT.format("older"), 'train.zkp.save_trail("train")']
    with kernel(TRACK, *cells) as notebook:
        assert "Nobody has signed `staff`" in first_line(check("train.html"))
        have_signed(notebook.run("staff"), "staff")
        assert "Run their cells again" in repr(notebook.run(cells[-1]))
        for cell in () if restarts else cells:
            notebook.run(cell)
    with kernel(TRACK, *(cells if restarts else ())):
        pass
    assert "by 3 steps, all exact. `editor@example.org` signed" in first_line(
        check("train.html", signed.editor)
    )


@pytest.mark.slow("workflows")
@pytest.mark.parametrize("tracks", [False, True])
def test_a_cell_that_runs_again_and_asks_for_its_own_proofs_gets_the_signature(signed, tracks):
    shutil.rmtree("author project")
    counts = 'counts = older.groupby("team", as_index=False).size()'
    prove = f"{READ}\n%zkp_commit staff\nolder = staff[staff.age >= 50]\n{counts}\ncounts.zkp.prove()"
    save = f'{TRACK * tracks}\npaid = staff.dropna()\ntrain = paid[["pay"]]\ntrain.zkp.save_trail("train")'
    further = 'rich = staff[staff.pay > 50_000]\ntop = rich[["age"]]\ntop.zkp.save_trail("top")'
    with kernel(prove, save, "%zkp_track wait" * tracks) as notebook:
        have_signed(staff(), "staff")
        assert notebook.run(prove).exact
        notebook.run(save)
        notebook.run(further)
    assert [check(name, signed.editor).verdict for name in ("train.html", "top.html")] == ["confirmed"] * 2


@pytest.mark.slow("workflows")
def test_other_tables_keep_their_setup_and_a_join_keeps_both_trails(signed, teams):
    low = "low = teams[teams.floor < 4].reset_index(drop=True)"
    cells = [TEAMS, low, READ, 'both = staff.merge(low, on="team")']
    with kernel(TRACK, *cells, SPLIT.format("both"), 'train.zkp.save_trail("train")') as notebook:
        assert session.project().origin_of_setup(notebook.run("low.zkp.commit()").record.srs_id) == "dev"
    line = first_line(check("train.html"))
    assert "from `staff` (48 rows) and `teams` (4 rows) by 3 steps, all exact" in line
    assert "Nobody has signed `teams`." in line

    have_signed(teams, "teams")
    with kernel(TRACK, *cells, SPLIT.format("both"), 'train.zkp.save_trail("train")'):
        pass
    assert check("train.html", signed.editor).verdict == "confirmed"


@pytest.mark.slow("workflows")
def test_a_join_of_two_signers_tables_says_why_the_signatures_are_lost(signed, teams):
    with party("auditor"):
        zkp.create_key("auditor@example.org")
    have_signed(teams, "teams", signer="auditor")
    with kernel(TRACK, TEAMS, READ, *STEPS, 'both = staff.merge(teams, on="team")') as notebook:
        told = repr(notebook.run('both.zkp.save_trail("both")'))
        notebook.run('older.zkp.save_trail("older")')
    assert "by 1 exact step" in told
    assert "joins tables that were signed under different setups" in told
    assert check("older.html", signed.editor).verdict == "confirmed"


@pytest.mark.slow("workflows")
def test_a_step_that_outgrows_the_signers_setup_is_still_proven(signed):
    cells = [
        'pairs = staff[["age"]].merge(staff[["pay"]], how="cross")',
        'many = pairs.merge(staff[["team"]].head(14), how="cross")',
    ]
    with kernel(TRACK, READ, *cells) as notebook:
        told = repr(notebook.run('many.zkp.save_trail("many")'))
    assert "(32,256 rows) came from `staff` (48 rows) by 2 steps, all exact" in told
    assert "needs a larger setup" in told


@pytest.mark.slow("workflows")
def test_a_chosen_setup_is_left_only_on_request(signed, monkeypatch):
    ceremony.write_new_bases(Path("own.bases"), "the cluster", 100)
    own = ceremony.install("own.bases")
    monkeypatch.setenv("ZKP_NB_SETUP", own)
    cells = [READ, "young = staff[staff.age < 30]", 'young.zkp.save_trail("young")']
    with kernel(TRACK, *cells) as notebook:
        assert notebook.run("young.zkp.commit()").record.srs_id == own
        assert "use_signature()" in repr(notebook.run(cells[-1]))
        for cell in ("staff.zkp.use_signature()", *cells):
            notebook.run(cell)
    assert check("young.html", signed.editor).verdict == "confirmed"
    with kernel(TRACK, *cells):
        pass
    assert check("young.html", signed.editor).verdict == "confirmed"


@pytest.mark.slow("workflows")
def test_under_the_public_setup_earlier_steps_get_the_signature_at_once(signed, tmp_path, monkeypatch):
    shutil.rmtree("author project")
    write_ptau(tmp_path / "ppot_0080_16.ptau", 16)
    monkeypatch.setitem(POINTS, TWICE_THE_GENERATOR, PSE)
    monkeypatch.setenv("ZKP_NB_PTAU_MIRROR", str(tmp_path))
    monkeypatch.setenv("ZKP_NB_CACHE", str(tmp_path / "cache"))
    srs.choose(usable_public(100, None))
    with kernel(TRACK, READ, *STEPS, 'older.zkp.save_trail("unsigned")') as notebook:
        before = notebook.run("staff.zkp.commit()").id
        assert have_signed(notebook.run("staff"), "staff").dataset == before
        notebook.run('older.zkp.save_trail("older"), older.zkp.save_opening("older")')
    assert check("unsigned.html").verdict == "unconfirmed"
    audit = check("older.html", signed.editor, table="older.csv", opening="older.opening")
    assert audit.requiring(["public-setup", "all-signed"]).verdict == "confirmed"


def test_a_project_without_a_notebook_finds_the_signed_parent(signed):
    frame = staff()
    with closing(zkp.Project("author project")) as project:
        assert project.commit(frame, "mine").id == signed.statement.dataset
        receipt = project.prove(frame[frame.age < 30], [zkp.filter("age < 30")], name="young")
    assert signed.statement.dataset in receipt.file.records()


FRAMES = {
    "dates and categories": lambda: pd.DataFrame(
        {
            "day": pd.date_range("2026-01-01", periods=3, tz="Europe/Kyiv"),
            "kind": pd.Categorical(["a", None, "b"]),
        }
    ),
    "an index and a number as a name": lambda: pd.DataFrame(
        {0: [0.1, 1 / 3]}, index=pd.Index(["x", "y"], name="id")
    ),
    "large integers with a null": lambda: pl.DataFrame({"id": [2**60 + 1, None], "text": ["", None]}),
    "numbers among strings": lambda: pd.DataFrame({"phone": ["555-0100", 5550101, None], "age": [1, 2, 3]}),
}


@pytest.mark.slow("workflows", one_in=3)
@pytest.mark.parametrize("make", FRAMES.values(), ids=FRAMES)
def test_the_signer_reads_exactly_the_frames_values(signed, make):
    frame = make()
    request = zkp.request_signature(frame, tables="odd")
    with party("editor"):
        assert zkp.inspect_request(request).tables["odd"]._read.cells.digest == from_frame(frame).digest


def test_a_frame_that_no_file_holds_is_refused_without_its_cells(signed):
    frame = pd.DataFrame({"note": ["wombat", pd.Timestamp("2026-01-01"), 3]})
    with pytest.raises(TableError, match="mixes kinds of values") as refusal:
        zkp.request_signature(frame)
    assert "wombat" not in str(refusal.value)
    assert not Path("data.request").exists()
