"""Random plans have one exact result, which is DuckDB's, and the search notices when they do not."""

from __future__ import annotations

import pyarrow as pa
import pytest

import zkp_nb as zkp
from tests.circuits.differential.choices import OPTIONS, Choices, covering_choices
from tests.circuits.differential.comparison import Verdict, compare, duckdb_result
from tests.circuits.differential.generator import Case, draw_case
from tests.circuits.differential.search import MIN_EXACT, search
from tests.circuits.differential.shrinking import shrink
from tests.circuits.statements.frames import committed
from zkp_nb.circuits.plans import circuit, functions, statement
from zkp_nb.frontends.sql import plan_of
from zkp_nb.proving.statements.plans.statement import evaluated

VERSION_2_FAULT = 2753
"""After a change to the generator, take a seed from `search(range(5000), 2)` under the patch of its test."""


@pytest.mark.slow("differential")
def test_random_plans_have_one_result():
    report = search(range(40))
    assert (report.faults, report.shortfalls()) == ([], []), str(report)


@pytest.mark.slow("circuits", one_in=3)
@pytest.mark.parametrize(
    "query",
    [
        "SELECT CAST(median(k * 2.5) AS INT) FROM t",
        "SELECT pow(-0.1, -0.1) FROM t WHERE FALSE",
        "SELECT pow(f, CASE WHEN k < 0 THEN 3 ELSE -1 END) FROM t",
        "SELECT count(*) FROM t WHERE f = (SELECT min(0.3e0) FROM t AS r WHERE r.f = t.f)",
    ],
)
def test_former_disagreements(query):
    comparison = compare(Case(query, {"t": pa.table({"k": [0, 1, 2], "f": [0.0, 0.3, 2.0]})}))
    assert comparison.verdict is Verdict.AGREES, str(comparison)


@pytest.mark.slow("workflows")
def test_the_search_finds_that_windows_changed_results_in_version_2(monkeypatch):
    assert not search([VERSION_2_FAULT], version=2).faults, "such a receipt must be weak"
    monkeypatch.setattr(statement, "meaning_freedoms", lambda *_, **__: ())
    case, runs = draw_case(VERSION_2_FAULT), [Choices(), Choices(windows="off")]
    assert compare(case, version=2).verdict is Verdict.TWO_RESULTS
    small, comparison = shrink(case, compare(case, runs, version=2), version=2, checks_witness=False)
    assert comparison.verdict is Verdict.TWO_RESULTS
    assert len(small.query) < len(case.query) / 4
    assert compare(small).verdict is Verdict.AGREES


def test_the_search_finds_a_fault_that_all_choices_share(monkeypatch):
    monkeypatch.setitem(functions.FUNCTIONS, "<", functions.FUNCTIONS["<="])
    assert Verdict.WRONG in (
        compare(draw_case(seed), [Choices()], checks_witness=False).verdict for seed in range(40)
    )


def test_a_search_in_which_plans_are_refused_fails(monkeypatch):
    monkeypatch.setattr(circuit, "MAX_CONSTRAINTS", 0)
    monkeypatch.setattr(circuit, "MAX_SHARED_CONSTRAINTS", 0)
    assert search(range(3)).shortfalls() == [*MIN_EXACT, "DuckDB"]


def test_the_runs_of_a_plan_take_every_option():
    runs = [choices for choices in covering_choices(0, OPTIONS, ["t"]) if not choices.partitioned]
    for subject, options in OPTIONS.items():
        assert {getattr(choices, subject) for choices in runs} == {*options}


def test_every_option_gives_another_circuit():
    table = pa.table({"k": [1, 2], "i": [5, 2], "f": [0.1, 1 / 3], "s": ["a", "b"]})
    query = "SELECT DISTINCT t.k, u.s FROM t JOIN u ON t.k = u.k WHERE t.i * 0.5 > 2 AND ln(t.f) < 0 AND t.s = 'a'"
    case = Case(query, {"t": table, "u": table})
    plan, result = plan_of(query, dict.fromkeys("tu", table.column_names)), duckdb_result(case)[0]
    runs, shapes = {Choices(**{subject: option}) for subject in OPTIONS for option in OPTIONS[subject]}, set()
    for choices in runs:
        inputs = {name: committed(choices.input_table(name, table), name) for name in case.tables}
        with choices.in_effect():
            lowered, _ = evaluated(plan, inputs, committed(choices.output_table(result)))
        shapes.add(
            (
                lowered.width,
                *lowered.choices,
                len(lowered.constraints),
                *(bound.dataset_id for bound in inputs.values()),
            )
        )
    assert len(shapes) == len(runs)


@pytest.mark.slow("differential", one_in=8)
@pytest.mark.parametrize("seed", range(8))
def test_a_real_receipt_has_the_grade_that_the_search_gives(project, seed):
    case = draw_case(seed)
    choices = covering_choices(seed, ("windows", "width", "joins"), ())[-1]
    outcome = compare(case, [choices]).outcomes[choices]
    with choices.in_effect():
        receipt = project.prove(outcome.result, [zkp.query(case.query, **case.tables)])
    verdict = zkp.verify(receipt.to_bytes())
    assert (verdict.ok, verdict.exact) == (True, outcome.grade == "exact")
