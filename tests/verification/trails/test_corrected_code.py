"""A trail shows the code that makes a frame now, even if earlier code gave the same rows."""

import sqlite3
from contextlib import closing
from pathlib import Path

import pytest

import zkp_nb as zkp
from tests.verification.trails.conftest import PARTS, READ, SPLIT, check, kernel, staff
from tests.verification.trails.deliveries_helpers import TRACK, steps_of
from zkp_nb.notebook import session
from zkp_nb.proving.project import project_folder
from zkp_nb.proving.vault.vault import FILE_NAME

OLD = "part = staff[staff.age > 29.5]"
NEW = "part = staff[staff.age >= 30]"
CHILD = "older = part[part.age >= 40]"
SEND = "zkp.deliver('out', adults={})"
RESET = "def reset():\n    global part\n    part = staff"

MODES = pytest.mark.parametrize("tracking", [TRACK, "pass"], ids=["tracked", "untracked"])


def assert_is_corrected(signed, condition="age >= 30"):
    steps = steps_of("out", signed)
    assert condition in steps
    assert "29.5" not in steps
    assert check("out", signed.editor).status == "confirmed"


@pytest.mark.slow("workflows", one_in=12)
@MODES
@pytest.mark.parametrize("restarts", [False, True], ids=["rerun", "restart"])
@pytest.mark.parametrize("frame", ["part", "older", "pay"])
def test_a_corrected_cell_replaces_the_steps_behind_a_frame(signed, tracking, restarts, frame):
    later = [CHILD, "pay = older.pay", SEND.format(frame)]
    between = [] if restarts else [NEW, *later]
    with kernel(tracking, READ, OLD, "part.zkp.prove()", *later) as notebook:
        assert "29.5" in steps_of("out", signed)
        for cell in between:
            notebook.run(cell)
    if restarts:
        with kernel(tracking, READ, NEW, *later):
            pass
    assert_is_corrected(signed)


@pytest.mark.slow("workflows")
@MODES
def test_code_that_is_rewritten_whole_replaces_them(signed, tracking):
    with kernel(tracking, READ, OLD, SEND.format("part")):
        pass
    with kernel(tracking, "staff = pd.read_csv('./staff.csv')", NEW, SEND.format("part")):
        pass
    assert_is_corrected(signed)


def forget_recipes():
    """Leaves the vault as an earlier release wrote it."""
    with closing(sqlite3.connect(project_folder() / FILE_NAME)) as vault, vault:
        assert vault.execute("DELETE FROM notes WHERE key GLOB 'recipe *'").rowcount


@pytest.mark.slow("workflows", one_in=4)
@MODES
@pytest.mark.parametrize("frame", ["part", "older"])
def test_a_dataset_of_an_earlier_release_is_proven_again_once(signed, tracking, frame):
    later = ["part.zkp.prove()", CHILD, SEND.format(frame)]
    with kernel(tracking, READ, OLD, *later):
        pass
    forget_recipes()
    with kernel(tracking, READ, NEW, *later):
        size = session.project().ledger.size
    assert_is_corrected(signed)
    with kernel(tracking, READ, NEW, *later):
        assert session.project().ledger.size == size


@pytest.mark.slow("workflows", one_in=2)
@MODES
def test_a_dataset_of_an_earlier_release_stays_if_its_code_does(signed, tracking):
    cells = [READ, NEW, "part.zkp.prove()", CHILD, SEND.format("older")]
    with kernel(tracking, *cells):
        size = session.project().ledger.size
    forget_recipes()
    with kernel(tracking, *cells):
        assert session.project().ledger.size == size


@pytest.mark.slow("workflows", one_in=4)
@MODES
def test_a_setting_replaces_a_dataset_of_an_earlier_release(signed, tracking):
    cells = ["part = staff[staff.age >= limit]", SEND.format("part")]
    with kernel(tracking, READ, "limit = 29.5", *cells):
        pass
    forget_recipes()
    with kernel(tracking, READ, "limit = 30", *cells):
        pass
    assert_is_corrected(signed)


@pytest.mark.slow("workflows", one_in=4)
@MODES
def test_a_saved_copy_continues_from_a_dataset_of_an_earlier_release(signed, tracking):
    with kernel(tracking, READ, NEW, "part.zkp.prove()", "part.to_csv('part.csv', index=False)"):
        pass
    forget_recipes()
    with kernel(tracking, "import pandas as pd", "part = pd.read_csv('part.csv')", SEND.format("part")):
        pass
    assert_is_corrected(signed)


QUERY = "zkp.sql('SELECT * FROM staff WHERE age {}')"


@pytest.mark.slow("workflows", one_in=4)
@MODES
@pytest.mark.parametrize(
    "cell", [f"part = {QUERY}\n{SEND.format('part')}", SEND.format(QUERY)], ids=["variable", "expression"]
)
def test_a_corrected_query_replaces_them(signed, tracking, cell):
    with kernel(tracking, READ, cell.format("> 29.5"), cell.format(">= 30")):
        pass
    assert_is_corrected(signed)


@pytest.mark.slow("workflows")
@MODES
def test_a_query_does_not_continue_the_earlier_code_of_its_table(signed, tracking):
    later = ["pay = zkp.sql('SELECT pay FROM part')", SEND.format("pay")]
    with kernel(tracking, READ, OLD, "part.zkp.prove()", *later, NEW, later[0]) as notebook:
        assert "29.5" not in repr(notebook.run(later[1]))


@pytest.mark.slow("workflows")
@MODES
def test_a_split_that_is_proven_as_a_whole_follows_a_correction(signed, tracking):
    later = [
        "young = part[part.age < 40]",
        "rest = part[part.age >= 40]",
        "%zkp_prove young rest",
        SEND.format("rest"),
    ]
    with kernel(tracking, READ, OLD, "part.zkp.prove()", *later, NEW, "part.zkp.prove()", *later):
        pass
    steps = steps_of("out", signed)
    assert "age >= 30" in steps
    assert "29.5" not in steps


@pytest.mark.slow("workflows")
@MODES
def test_facts_do_not_change_the_dataset_of_a_frame(signed, tracking):
    facts = ["part.zkp.prove(zkp.mean('age'))", "part.describe()", "part.zkp.prove(zkp.max('age'))"]
    with kernel(tracking, READ, NEW, "first = part.zkp.prove()", *facts, SEND.format("part")) as notebook:
        assert session.project().dataset(notebook.run("part")).id in notebook.run("first").file.records()


@pytest.mark.slow("workflows")
@MODES
def test_a_corrected_claim_replaces_them(signed, tracking):
    claim = "part.zkp.prove(zkp.filter('age {}'), parents=staff)"
    cells = [
        OLD,
        claim.format("> 29.5"),
        SEND.format("part"),
        NEW,
        claim.format(">= 30"),
        SEND.format("part"),
    ]
    with kernel(tracking, READ, *cells):
        pass
    assert_is_corrected(signed)


@pytest.mark.slow("workflows", one_in=5)
@pytest.mark.parametrize(
    "cell",
    [
        f"{NEW}\n{SEND.format('part')}",
        f"for part in [staff[staff.age >= 30]]:\n    {SEND.format('part')}",
        f"for limit in [30]:\n    part = staff[staff.age >= limit]\n    {SEND.format('part')}",
        f"if len(staff):\n    {NEW}\n{SEND.format('part')}",
        f"{RESET}\nreset()\nolder = part[part.age >= 30]\n{SEND.format('older')}",
    ],
    ids=["plain", "loop variable", "loop", "branch", "global"],
)
def test_the_running_cell_replaces_them_too(signed, cell):
    with kernel(TRACK, READ, OLD, "%zkp_track wait", cell):
        pass
    assert_is_corrected(signed)


@pytest.mark.slow("workflows")
@MODES
def test_a_setting_in_another_cell_is_a_part_of_the_code(signed, tracking):
    cells = ["part = staff[staff.age >= limit]", SEND.format("part")]
    with kernel(tracking, READ, "limit = 29.5", *cells, "limit = 30", *cells):
        pass
    assert_is_corrected(signed)


@pytest.mark.slow("workflows")
@MODES
def test_a_polars_frame_follows_a_correction(signed, tracking):
    read = "import polars as pl\nstaff = pl.read_csv('staff.csv')"
    old, new = (f"part = staff.filter(pl.col('age') {test})" for test in ("> 29.5", ">= 30"))
    with kernel(tracking, read, old, SEND.format("part"), new) as notebook:
        shown = repr(notebook.run(SEND.format("part")))
    assert "age >= 30" in shown
    assert "29.5" not in shown


@pytest.mark.slow("workflows")
def test_a_cell_that_reads_and_filters_is_corrected(signed):
    cell = "part = pd.read_csv('staff.csv').query('{}')"
    with kernel(
        TRACK, cell.format("age > 29.5"), "%zkp_track wait", cell.format("age >= 30"), SEND.format("part")
    ):
        pass
    assert_is_corrected(signed)


@pytest.mark.slow("workflows")
@MODES
def test_a_corrected_expression_replaces_them(signed, tracking):
    cells = [SEND.format("staff[staff.age > 29.5]"), SEND.format("staff[staff.age >= 30]")]
    with kernel(tracking, READ, *cells):
        pass
    assert_is_corrected(signed)


@pytest.mark.slow("workflows")
def test_a_function_that_edits_in_place_is_corrected(signed):
    clean = "def clean(table):\n    table['is_grown'] = table.{}"
    cells = ["part = staff.copy()", "clean(part)", SEND.format("part")]
    with kernel(TRACK, READ, clean.format("age > 29.5"), *cells, clean.format("age >= 30"), *cells):
        pass
    assert_is_corrected(signed)


@pytest.mark.slow("workflows")
def test_a_correction_that_is_undone_leaves_no_trace(signed):
    with kernel(TRACK, READ, NEW, "%zkp_track wait", OLD, "%zkp_track wait", NEW, SEND.format("part")):
        pass
    assert_is_corrected(signed)


@pytest.mark.slow("workflows")
def test_a_saved_copy_continues_from_the_last_correction(signed):
    for cell in (NEW, OLD, NEW):
        with kernel(TRACK, READ, cell, "%zkp_track wait", "part.to_csv('part.csv', index=False)"):
            pass
    with kernel(TRACK, "part = pd.read_csv('part.csv')", SEND.format("part")):
        pass
    assert_is_corrected(signed)


@pytest.mark.slow("workflows")
@MODES
def test_the_parts_of_a_split_follow_a_correction(signed, tracking):
    later = [
        "paid = part.dropna()",
        *SPLIT,
        f"zkp.deliver('out', {', '.join(f'{name}={name}' for name in PARTS)})",
    ]
    with kernel(tracking, READ, OLD, *later, NEW, *later):
        pass
    assert_is_corrected(signed)
    assert "older" not in steps_of("out", signed), "another notebook's frame has the rows of `paid`"


def test_a_step_that_names_a_person_can_be_rewritten_without_the_name(signed):
    people = staff().assign(surname=[f"Quokka{row}" for row in range(48)], is_director=[True] + [False] * 47)
    people.to_csv("people.csv", index=False)
    named, unnamed = "rest = people[people.surname != 'Quokka0']", "rest = people[~people.is_director]"
    with kernel(TRACK, "people = pd.read_csv('people.csv')", named, "%zkp_track wait", unnamed) as notebook:
        shown = repr(notebook.run(SEND.format("rest")))
        assert "is_director" in notebook.run("rest.zkp.prove()").sentence
    assert "Quokka" not in shown


@pytest.mark.slow("workflows")
def test_the_same_rows_from_a_new_source_lead_to_that_source(signed):
    cells = [TRACK, READ, "teams = staff[['team']].drop_duplicates()", SEND.format("teams")]
    with kernel(*cells):
        pass
    staff().head(30).to_csv("staff.csv", index=False)
    with kernel(*cells):
        pass
    assert "came from `staff` (30 rows)" in steps_of("out", signed)


@pytest.mark.slow("workflows")
@MODES
def test_unchanged_code_logs_nothing_again(signed, tracking):
    cells = [READ, "for limit in [30]:\n    part = staff[staff.age >= limit]", CHILD, SEND.format("older")]
    with kernel(tracking, *cells) as notebook:
        size = session.project().ledger.size
        for cell in cells:
            notebook.run(cell)
        assert session.project().ledger.size == size
    with kernel(tracking, *cells):
        assert session.project().ledger.size == size


@pytest.mark.slow("workflows", one_in=3)
@pytest.mark.parametrize(
    "cell",
    [
        "if True:\n    from math import pi as limit\n    {}",
        f"{RESET}\nreset()\n{{}}",
        "match staff:\n    case part:\n        {}",
        "[{} for part in [staff]]",
        "(lambda part: {})(staff)",
    ],
    ids=["import", "global", "match", "comprehension", "lambda"],
)
def test_an_expression_is_refused_if_its_variable_was_bound_anew(signed, cell):
    with kernel(TRACK, READ, OLD, "limit = 39.5", "%zkp_track wait") as notebook:
        with pytest.raises(zkp.ZkpError, match="Assign it to a variable"):
            notebook.run(cell.format(SEND.format("part[part.age >= limit]")))
        assert not Path("out").exists()
