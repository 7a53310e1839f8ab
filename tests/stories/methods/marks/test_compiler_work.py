"""The compiler's work on an author's notebook is bounded, and each output gets a mark wherever that work goes."""

import subprocess
import sys
from itertools import count
from unittest.mock import patch

import pytest

from tests.stories.methods.marks.authoring import READ, run_notebook
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.conditions import conditions_of
from zkp_nb.frontends.pandas.frame import DataFrame
from zkp_nb.proving.planner import templates
from zkp_nb.proving.planner.rewriting import Pruning
from zkp_nb.stories.compiler import allowance, outputs, passes, pivot_templates
from zkp_nb.stories.compiler.shown import results
from zkp_nb.stories.methods.marks.marking import Editing, mark_notebook
from zkp_nb.stories.methods.marks.purposes import MARKS, without_row_counts

pytestmark = pytest.mark.slow("methods")

STACKED = """wide = staff[['sex']].assign(**{f'pay {step}': staff.pay + step for step in range(12)})
stacked = wide
for _ in range(5):
    stacked = pd.concat([stacked, wide])"""


@pytest.fixture
def mark(tmp_path, worker):
    """Marks a notebook whose first cell reads `staff`, so the given cells count from 2."""
    return lambda *cells: mark_notebook(
        run_notebook(tmp_path, [READ, *cells]), without_row_counts(MARKS), editing=Editing(worker)
    )


def states(marked):
    return {mark.cell: mark.state for mark in marked.marks}


def counting(owner, name):
    return patch.object(owner, name, autospec=True, side_effect=getattr(owner, name))


def spin(*_):
    for _ in count():
        pass


def test_a_huge_plan_costs_only_its_table_or_its_result(mark, monkeypatch):
    monkeypatch.setattr(allowance, "MAX_WORK", 100 * allowance.WORK_OF_OPERATOR)
    marked = mark(
        STACKED,
        "long = stacked.melt(id_vars='sex')",
        "long.groupby('sex').value.sum()",
        "stacked.melt(id_vars='sex').value.sum()",
        "staff.pay.sum()",
    )
    assert states(marked)[4] == "prepared"
    assert states(marked)[5] == "unconfirmed"
    assert "takes too long to compile" in marked.marks[-2].detail
    assert states(marked)[6] == "confirmable"


def test_a_plan_that_grows_over_many_statements_is_bounded(mark, monkeypatch):
    monkeypatch.setattr(allowance, "MAX_WORK", 30 * allowance.WORK_OF_OPERATOR)
    growth = "rows = staff[['pay']]\n" + "rows = pd.concat([rows, staff[['pay']]])\n" * 12
    marked = mark(growth, "rows.pay.sum()", "staff.pay.sum()")
    assert states(marked) == {3: "unconfirmed", 4: "confirmable"}


def test_a_statement_with_endless_work_of_an_uncounted_kind_is_prepared(mark, monkeypatch):
    mark("len(staff)")  # Builds what the process builds only once.
    monkeypatch.setattr(allowance, "MAX_SECONDS", 2)
    monkeypatch.setattr(DataFrame, "drop_duplicates", spin)
    marked = mark("rows = staff.drop_duplicates('age')", "rows.pay.sum()", "staff.pay.sum()")
    assert states(marked) == {3: "prepared", 4: "confirmable"}


@pytest.mark.parametrize(
    ("module", "name"), [(outputs, "without_unread_strings"), (pivot_templates, "listing_template")]
)
def test_endless_work_after_the_script_costs_one_result(mark, monkeypatch, module, name):
    mark("len(staff)")
    step = getattr(module, name)

    def endless_for_age(plan, *others):
        if any("age" in op.columns_read_by(operator) for operator in op.operators_of(plan)):
            spin()
        return step(plan, *others)

    monkeypatch.setattr(allowance, "MAX_SECONDS", 2)
    monkeypatch.setattr(module, name, endless_for_age)
    marked = mark("staff.groupby('sex').age.sum()", "staff.pay.sum()")
    assert states(marked) == {2: "unconfirmed", 3: "confirmable"}
    assert "takes too long to compile" in marked.marks[0].detail


def test_results_share_the_work_on_their_table_and_their_conditions(mark):
    def work_for(result_count):
        shown = (f"stacked['pay 0'].sum() + {number}" for number in range(result_count))
        with counting(Pruning, "_prune_union") as unions, counting(outputs, "_checking_plan") as checks:
            mark(STACKED, "assert len(staff) == 80", *shown)
        first_run = unions.call_args_list[0].args[0]
        return sum(call.args[0] is first_run for call in unions.call_args_list), checks.call_count

    assert work_for(4) == work_for(1)


def test_a_costly_assertion_is_not_repeated_in_each_result(mark, monkeypatch):
    monkeypatch.setattr(outputs, "_MAX_ASSERTED", 10)
    marked = mark(STACKED, "assert len(stacked) == 480", "assert len(staff) == 80", "staff.pay.sum()")
    assert len(list(conditions_of(marked.method.outputs["cell_5"].plan))) == 1
    assert any("cell 3, line 1: This check is not proven" in note for note in marked.notes)


def test_probes_do_only_what_the_results_with_listed_categories_need(mark):
    pivots = [
        f"pd.crosstab(staff[staff.age > {age}].hired, staff[staff.age > {age}].sex)" for age in range(6)
    ]
    with (
        counting(passes, "executed") as runs,
        counting(results, "draft_table") as drafts,
        counting(templates._Generalization, "template") as generalized,
    ):
        marked = mark("assert len(staff) == 80", "staff.pay.sum()", f"{pivots[0]}.iloc[:, :1]", *pivots[1:])
    assert [rule.values for rule in marked.method.outputs["cell_4"].categories] == [("F", "M")]
    assert [len(call.args[1].all) for call in runs.call_args_list] == [6, 6, 1]
    assert drafts.call_count <= 7 + 7 + 1
    assert generalized.call_count <= len(pivots)


def test_a_later_assertion_ties_a_result_to_its_pivot(mark):
    marked = mark("staff.pay.sum()", "assert pd.crosstab(staff.hired, staff.sex).iloc[:, 0].sum() == 40")
    assert [rule.values for rule in marked.method.outputs["cell_2"].categories] == [("F", "M")]


def test_only_the_plain_run_imports_the_libraries_of_models(tmp_path):
    regression = (
        "import statsmodels.formula.api as smf\nsmf.ols('pay ~ age', data=staff).fit().params.round(1)"
    )
    forest = """from sklearn.ensemble import RandomForestRegressor
forest = RandomForestRegressor(n_estimators=3, random_state=0).fit(staff[['age']], staff.pay)
staff['expected'] = forest.predict(staff[['age']])
staff.groupby('sex').expected.mean().round()"""
    notebook = run_notebook(tmp_path, [READ, regression, forest])
    code = """import pathlib, sys
from zkp_nb.stories.methods.marks.marking import mark_notebook
print(*(mark.state for mark in mark_notebook(pathlib.Path(sys.argv[1])).marks))
print(*{'statsmodels', 'sklearn', 'scipy.stats'} & sys.modules.keys())"""
    printed = subprocess.check_output([sys.executable, "-c", code, notebook], text=True)
    assert printed.splitlines() == ["confirmable prepared", ""]
