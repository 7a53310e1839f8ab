"""The setup that a method needs is estimated from its dummy data, and compared here with real tables."""

from dataclasses import replace

import numpy as np
import pandas as pd
import pytest

import zkp_nb as zkp
from tests.stories.results.conftest import party
from zkp_nb.circuits.plans.circuit import Circuit
from zkp_nb.cli.step_output import agreed_method_lines
from zkp_nb.formats.plan.operators import Scan
from zkp_nb.frontends.python.script import Script, ShownOptions
from zkp_nb.proving.evaluation.plans import bind_frames, evaluate_plan, instantiate
from zkp_nb.stories.methods.checks.sizing.estimate import OutputSize
from zkp_nb.stories.methods.checks.sizing.growth import grown_tables
from zkp_nb.stories.methods.checks.sizing.setup import (
    MAX_DEFAULT_SETUP,
    fits_narrow_setup,
    oversized_outputs,
    setup_size,
    source_capacity,
)
from zkp_nb.stories.methods.making.scripts import make_method
from zkp_nb.table.cell_texts import cell_texts
from zkp_nb.util.shared_work import sharing_work

CLEANING = """for old in "abcdefghi":
    staff["name"] = staff.name.str.replace(old, old.upper())
out = staff.groupby("team").name.nunique()"""
JOBS = {
    "groups": "out = staff.groupby('team').pay.median()",
    "strings of few values": "out = staff.groupby(staff.team.str.upper()).pay.sum()",
    "strings of each row": CLEANING,
    "stacked rows": "out = pd.concat([staff, staff, staff]).groupby('team').pay.sum()",
    "stacked groups": "out = pd.concat([staff[staff.pay > n].groupby('team').pay.sum() for n in range(3)])",
    "a join by an identifier": "out = staff.merge(staff, on='name').groupby('team_x').pay_y.sum()",
    "a pivot": "out = pd.crosstab(staff.pay > 50, staff.team, margins=True)",
}


def staff(rows):
    random = np.random.default_rng(rows)
    names = ["".join(letters) for letters in random.choice([*"abcdefghiklmnop"], (rows, 9))]
    return pd.DataFrame(
        {"name": names, "team": np.resize([*"xyz"], rows), "pay": random.integers(9, 99, rows)}
    )


@pytest.fixture
def script(tmp_path, monkeypatch):
    def write(code):
        staff(30).to_csv("staff.csv", index=False)
        head = "import pandas as pd\nstaff = pd.read_csv('staff.csv')"
        (tmp_path / "job.py").write_text(f"{head}\n{code}\nout.to_csv('out.csv')")
        return Script("job.py", tmp_path)

    monkeypatch.chdir(tmp_path)
    with sharing_work():
        yield write


@pytest.mark.slow("methods", one_in=4)
@pytest.mark.parametrize("job", JOBS)
def test_the_estimate_suffices_and_is_not_far_too_large(script, job):
    made = make_method(script(JOBS[job]), check=False)
    size = OutputSize(made.method, "out", made.dummies)
    needed = 0
    for rows in (1500,) if JOBS[job] == CLEANING else (4096, 30_000):
        tables = bind_frames({"staff": staff(rows)})
        result = evaluate_plan(instantiate(made.method.outputs["out"], tables), tables, runs_deferred=True)
        needed = max(needed, rows, result.most_rows)
        assert needed <= size.setup_rows(rows) <= 2 * needed


@pytest.mark.slow("methods")
def test_the_costly_step_is_named(script):
    made = make_method(
        script(f"{CLEANING}\nstaff.groupby('team').pay.sum().to_csv('cheap.csv')"), check=False
    )
    rows, (note,) = setup_size(made.method, made.dummies, 500)
    assert rows > 9 * 9 * 500
    assert "`out`" in note
    assert "job.py:4" in note
    assert "`replace`" in note
    assert not oversized_outputs(made.method, made.dummies, 500)
    assert [refusal.output for refusal in oversized_outputs(made.method, made.dummies, 10**6)] == ["out"]
    assert setup_size(made.method, made.dummies, None).rows == MAX_DEFAULT_SETUP
    # Half of the setup is headroom for longer names.
    assert 750 < source_capacity(made.method, made.dummies, MAX_DEFAULT_SETUP) < 1500


@pytest.mark.slow("methods")
def test_a_shown_result_that_is_too_large_does_not_refuse_the_others(script):
    job = script(f"{CLEANING}\nprint(out)\nout = staff.groupby('team').pay.sum()")
    made = make_method(replace(job, shown=ShownOptions(is_on=True)), rows=10**6)
    assert [*made.method.outputs] == ["out"]
    assert any(line.startswith("Not confirmed") and "`replace`" in line for line in made.report)


@pytest.mark.slow("methods")
def test_the_agreed_rows_can_be_handed_over_and_proven(script):
    with party("everyone"):
        key = zkp.create_key("custodian@example.org")
        agreement = zkp.agree(script(CLEANING).path, by="Union", custodians=key, rows=500, check=False)
        assert agreement.rows >= 500
        assert any("costly step" in note for note in agreement.notes)
        result = zkp.prove_result(zkp.make_handover(staff(500), agreement, on_findings="publish"))
    assert zkp.check_result(result, agreement.id).ok


def test_identifiers_stay_distinct_however_many_dummy_rows_there_are():
    grown = grown_tables([Scan(table="staff")], bind_frames({"staff": staff(200)}), 1000)["staff"].table
    assert [len({*cell_texts(grown.column(name))}) for name in ("name", "team")] == [1000, 3]


def test_the_steps_of_a_condition_count_towards_the_setup(script):
    made = make_method(
        script(f"assert pd.concat([staff] * 3).pay.median() > 0\n{JOBS['groups']}"), check=False
    )
    assert setup_size(made.method, made.dummies, 20_000).rows >= 60_000


@pytest.mark.slow("methods")
def test_a_long_method_is_printed_only_with_details(script):
    code = "for n in range(25):\n    out = staff[staff.pay > n].groupby('team').pay.sum()\n    out.to_csv(f'{n}.csv')"
    method = make_method(script(code), check=False).method
    short, whole = (
        "\n".join(agreed_method_lines(method, details=not shortens, names_left_out=True, shortens=shortens))
        for shortens in (True, False)
    )
    assert (short.count("\nOutput "), whole.count("\nOutput ")) == (0, 26)
    assert "Source staff" in short
    assert "The steps of its 26 outputs" in short


@pytest.mark.slow("methods")
def test_joins_of_repeated_keys_are_checked_on_fewer_rows(script, monkeypatch):
    code = "out = staff" + ".merge(staff[['pay']], on='pay')" * 4 + ".groupby('team').size()"
    sizes = []
    monkeypatch.setattr(
        Circuit, "pair_space", lambda circuit, rows: sizes.append(rows) or circuit.space(rows)
    )
    made = make_method(script(code))
    assert "24 generated tables" in made.report[0]
    assert max(sizes) <= 8192


@pytest.mark.parametrize(("job", "fits"), [("groups", True), ("stacked rows", False)])
def test_only_a_method_without_medium_tables_gets_a_narrow_setup(script, job, fits):
    made = make_method(script(JOBS[job]), check=False)
    assert fits_narrow_setup(made.method, made.dummies, 100_000) == fits
