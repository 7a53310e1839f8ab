"""The result of a template without a proof, and its comparison with a frame."""

import pandas as pd
import pytest

from zkp_nb.formats.methods.template import CategoryRule, Template
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import TRUE, Column, Literal, call
from zkp_nb.frontends.sql import plan_of
from zkp_nb.proving.evaluation.plans import ConditionFailed, evaluate
from zkp_nb.proving.planner.templates import whole_plan
from zkp_nb.stories.methods.evaluation.comparison import compare

STAFF = pd.DataFrame(
    {
        "sex": ["F", "M", None, "F"],
        "pay": [10.5, 20.0, None, 30.0],
        "hours": [2, 0, 5, 2],
        "day": pd.to_datetime(["2020-01-01", "2021-02-03", None, "2020-01-01"]),
    }
)
FRAMES = {"staff": STAFF}


def template_of(query):
    schemas = {"staff": [*STAFF]}
    return Template(plan=whole_plan(plan_of(query, schemas), schemas))


def test_every_type_comes_back():
    result = evaluate(template_of("SELECT * FROM staff"), FRAMES)
    pd.testing.assert_frame_equal(result, STAFF, check_dtype=False)
    assert compare(template_of("SELECT * FROM staff"), FRAMES, STAFF[::-1]) is None


def test_a_division_by_zero_is_null_and_rows_are_sorted():
    template = template_of(
        "SELECT pay / hours AS rate, 'x' AS label FROM staff WHERE pay > 0 ORDER BY pay DESC"
    )
    assert evaluate(template, FRAMES).fillna(-1).values.tolist() == [[15, "x"], [-1, "x"], [5.25, "x"]]
    mismatch = compare(template, FRAMES, pd.DataFrame({"rate": [15, float("inf"), 5.25], "label": "x"}))
    assert (mismatch.script, mismatch.method) == ("inf", "null")
    assert mismatch.place.startswith("row 2, column")
    assert compare(template, FRAMES, pd.DataFrame({"rate": [5.25, None, 15], "label": "x"}))


def test_a_guard_fails_although_the_output_is_empty():
    empty = template_of("SELECT sex FROM staff WHERE hours > 99").plan
    least = template_of("SELECT min(hours) AS fewest FROM staff").plan
    condition = call(">", Column(name="fewest"), Literal(type="number", value="0"))
    guard = op.Project(input=op.Filter(input=least, predicate=call("checked", condition, TRUE)), columns=())
    template = Template(plan=op.with_inputs(empty, [op.Join(how="inner", left=empty.input, right=guard)]))
    assert evaluate(template, {"staff": STAFF.assign(hours=1)}).empty
    with pytest.raises(ConditionFailed) as failed:
        evaluate(template, FRAMES)
    assert "fewest > 0" in failed.value.describe(template)


def test_categories_come_from_the_data_or_must_be_those_listed():
    rule = CategoryRule(name="sex", type="string", rows=template_of("SELECT sex FROM staff").plan)
    column = op.Named(name="is {sex}", expr=call("=", Column(name="sex"), rule.variable))
    template = Template(plan=op.Project(input=op.Scan(table="staff"), columns=(column,)), categories=(rule,))
    assert [*evaluate(template, FRAMES)] == ["is F", "is M"]
    with pytest.raises(ConditionFailed, match="categories of sex"):
        evaluate(Template(plan=rule.rows, categories=(rule.model_copy(update={"values": ("F",)}),)), FRAMES)


@pytest.mark.parametrize(("pay", "differs"), [(10.5, False), (30.0, False), (20.0, True)])
def test_an_open_tie_may_go_either_way(pay, differs):
    template = template_of("SELECT pay FROM staff WHERE hours > 0 ORDER BY hours LIMIT 1")
    assert bool(compare(template, FRAMES, pd.DataFrame({"pay": [pay]}))) == differs


def test_floats_may_decide_a_tie_of_calculated_values_only():
    frames, above = {"staff": STAFF[:2].assign(pay=[0.1, 0.2])}, pd.DataFrame({"above": [True]})
    assert compare(template_of("SELECT sum(pay) > 0.3 AS above FROM staff"), frames, above) is None
    assert compare(template_of("SELECT max(pay) > 0.2 AS above FROM staff"), frames, above)
    assert compare(template_of("SELECT sum(hours) > 2 AS above FROM staff"), frames, above)


@pytest.mark.parametrize(
    ("test", "differs"),
    [
        ("avg(hours) > 2.25", True),
        ("sum(hours) / 10 > 0.9", True),
        ("sum(pay) * 2 > 121", True),
        ("sum(hours) / 10 * 100 > 90", False),
        ("sum(pay * 0.1) - 6.05 > 0", False),
    ],
)
def test_a_strict_comparison_differs_where_floats_are_right(test, differs):
    template = template_of(f"SELECT {test} AS above FROM staff")
    assert bool(compare(template, FRAMES, pd.DataFrame({"above": [True]}))) == differs
