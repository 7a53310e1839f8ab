"""The constants of a library's formula are not the author's, but only while the formula is whole."""

import pytest

from tests.verification.lines.stories import Story
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Column, Literal, call, distinct_nodes, rewrite

BOXES = "import plotly.express as px\npx.box(staff, x='sex', y='pay')"
RANKS = "staff.groupby('desk').pay.rank().groupby(staff.sex).mean()"
SKEW = "staff.groupby('sex').bonus.skew()"
FORMULAS = [
    SKEW,
    "staff[['pay', 'age']].skew()",
    "staff.bonus.kurt()",
    "staff.groupby('age').size().skew()",
    "from scipy import stats\nprint(stats.kurtosis(staff.pay))",
    RANKS,
    "staff.groupby('desk').pay.mean().rank(ascending=False, pct=True)",
    "staff.pay.corr(staff.age, method='spearman')",
    BOXES,
    "px.box(staff, y='bonus')",
]
DOCTORED = {
    "staff.pay.clip(41_000).skew()": "typed 41,000.",
    "staff.bonus.fillna(0).kurt()": "typed 0.",
    "staff.pay.skew() / 2": "typed 2.",
    "(staff.pay.rank() + 0.5).mean()": "typed 0.5.",
    "px.box(staff.assign(pay=staff.pay * 0.75), x='sex', y='pay')": "typed 0.75.",
    "pd.concat([staff[['pay']], pd.DataFrame({'pay': [1]})]).pay.skew()": "The author typed 1",
    "staff.pay.sum() / (staff.pay.count() - 2)": "typed 2.",
    "ties = staff.groupby('sex').sex.transform('size')\n"
    "(staff.pay.rank(method='min') + (ties - 1) / 2).mean()": "typed 2.",
}


@pytest.fixture(scope="module")
def story(tmp_path_factory):
    return Story(tmp_path_factory.mktemp("story"), [*FORMULAS, *DOCTORED])


def template_of(story, cell):
    return story.method.outputs[story.results[cell].outputs[0]]


def grade_after(story, cell, old, new):
    """The grade of a result whose plan has another node, as an author could write it in the method's file."""
    template = rewrite(template_of(story, cell), lambda node: new if node == old else node)
    assert template != template_of(story, cell)
    outputs = {**story.method.outputs, story.results[cell].outputs[0]: template}
    return story.line(cell, story.method.model_copy(update={"outputs": outputs})).grade


def windows_of(story, cell):
    operators = op.operators_of(template_of(story, cell).plan)
    return [operator for operator in operators if isinstance(operator, op.Window)]


@pytest.mark.slow("workflows", one_in=3)
@pytest.mark.parametrize("cell", FORMULAS)
def test_a_librarys_formula_is_a_longer_calculation(story, cell):
    assert story.line(cell).grade == "longer"


@pytest.mark.parametrize("cell", DOCTORED)
def test_numbers_in_its_operand_or_beside_it_are_the_authors(story, cell):
    line = story.line(cell)
    assert line.grade == "typed"
    assert DOCTORED[cell] in line.text


@pytest.mark.slow("workflows", one_in=3)
@pytest.mark.parametrize("cell", FORMULAS)
def test_a_changed_constant_is_the_authors(story, cell):
    nodes = distinct_nodes([template_of(story, cell).plan])
    constants = [
        node
        for node in nodes
        if isinstance(node, Literal) and node.value in ("2", "3", "0.25", "0.5", "0.75")
    ]
    assert constants
    for constant in constants:
        assert grade_after(story, cell, constant, constant.model_copy(update={"value": "7"})) == "typed"


@pytest.mark.slow("methods")
@pytest.mark.parametrize("cell", [SKEW, RANKS, BOXES])
def test_a_formula_over_other_groups_or_rows_is_not_recognised(story, cell):
    """With groups of three rows, the weights of a quartile would be a factor of 0.75."""
    window = windows_of(story, cell)[0]
    name = op.names_by_operator(window, story.method.schemas)[window.input][0]
    regrouped = window.model_copy(update={"partition": (call("is_null", Column(name=name)),)})
    filtered = op.Filter(input=window, predicate=call("is_null", Column(name=name)))
    framed = tuple(measure.model_copy(update={"frame": (1, 1)}) for measure in window.measures)
    for changed in (regrouped, filtered, window.model_copy(update={"measures": framed})):
        assert grade_after(story, cell, window, changed) == "typed"
