"""The short description of a result omits nothing that changes its figures."""

import pytest

from tests.stories.methods.marks.authoring import READ, run_notebook
from zkp_nb.stories.methods.evaluation.outputs import Evaluation
from zkp_nb.stories.methods.marks.marking import Editing, mark_notebook
from zkp_nb.verification.authors_numbers.figures import typed_figures

MEANS = "means = staff.groupby('sex').pay.mean()\n"
CELLS = {
    "rounded": "print(f'{(staff.age > 40).mean().round():.1%}')",
    "formatted": "print(f'{staff.age.mean():.1f}')",
    "rounded table": "staff.groupby('sex').age.mean().round(-1)",
    "table": "staff.groupby('sex').age.mean()",
    "gap": "1 - staff[staff.sex == 'F'].pay.mean() / staff[staff.sex == 'M'].pay.mean()",
    "two figures": "print(staff[staff.sex == 'F'].age.sum(), staff[staff.sex == 'M'].age.sum())",
    "typed row": f"{MEANS}means.loc['national'] = 31234\nmeans",
    "typed cell": f"{MEANS}means.where(means.index != 'F', 31234)",
    "typed gaps": f"{MEANS}means.reindex(['F', 'M', 'X']).fillna(31234)",
    "typed person": "pd.concat([staff[['pay']], pd.DataFrame({'pay': [987654]})]).pay.mean()",
    "summary": "staff.groupby('sex').pay.agg(['count', 'mean', 'std'])",
    "cross table": "pd.crosstab(staff.sex, staff.hired, margins=True)",
    "bins": "pd.cut(staff.age, [20, 40, 70]).value_counts()",
    "correlations": "staff[['age', 'pay']].corr()",
}


@pytest.fixture(scope="module")
def marked(tmp_path_factory, worker):
    path = run_notebook(tmp_path_factory.mktemp("notebook"), [READ, *CELLS.values()])
    return mark_notebook(path, editing=Editing(worker))


@pytest.fixture(scope="module")
def flow(marked):
    return marked.row_counts.flow_of(Evaluation(marked.method, {}, marked.tables))


def output(cell):
    return f"cell_{list(CELLS).index(cell) + 2}"


def computation(flow, cell):
    sentence = flow.definition([output(cell)]).computation
    return " ".join([sentence.text, *sentence.items])


@pytest.mark.slow("methods")
def test_only_the_rounding_of_a_format_goes_without_saying(flow):
    assert "rounded to a whole number" in computation(flow, "rounded")
    assert "rounded" in computation(flow, "rounded table")
    assert "rounded" not in computation(flow, "formatted") + computation(flow, "table")


def test_a_figure_of_several_sets_does_not_rest_on_one(flow):
    assert flow.summary([output("gap")]) == "Rests on 2 sets among the 80 rows of `staff`, with 40 rows each."
    assert flow.summary([output("two figures")]) == "Rests on 40 of 80 rows of `staff` for each figure."


@pytest.mark.parametrize("cell", CELLS)
def test_typed_numbers_among_figures_are_named(marked, flow, cell):
    assert bool(typed_figures(marked.method)[output(cell)].typed) == cell.startswith("typed")


@pytest.mark.slow("methods", one_in=3)
@pytest.mark.parametrize("cell", [cell for cell in CELLS if cell.startswith("typed")])
def test_the_definition_has_each_typed_number(flow, cell):
    words = computation(flow, cell).replace(",", "")
    assert "31234" in words or "987654" in words
