"""Answers whose cells all have ten people, and which could still tell about one of them."""

import numpy as np
import pandas as pd
import pytest

from tests.stories.questions.tables import Desk, method_of, published_desk, staff_table
from zkp_nb.formats.methods.template import CategoryRule, Template
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Column, Literal, call
from zkp_nb.stories.methods.checks.review.reviewing import traced_evaluation

ILL = op.Named(name="is_ill", expr=Column(name="is_ill"))
COUNT = op.Measure(name="n", function="count")


def equals(name, number):
    return call("=", Column(name=name), Literal(type="number", value=str(number)))


def handmade(desk, template):
    return method_of({"line_1": template}, {"staff": {"is_ill": "int", "age": "int"}}, desk.article.reference)


def test_a_condition_on_the_first_row_of_a_group():
    """It has an answer only if the first person in the file is ill."""
    desk = published_desk()
    first = op.Measure(name="first", function="min", arg=Column(name="place"))
    groups = op.Aggregate(
        input=op.Scan(table="staff", position="place"), keys=(ILL,), measures=(COUNT, first)
    )
    count = call("checked", call("or", equals("is_ill", 0), equals("first", 0)), Column(name="n"))
    plan = op.Project(input=groups, columns=(ILL, op.Named(name="n", expr=count)))
    assert desk.consents(handmade(desk, Template(plan=plan))) == [
        "It computes with the places of rows in the file."
    ]


def test_groups_without_an_order_do_not_follow_the_file():
    desk = published_desk()
    groups = op.Aggregate(input=op.Scan(table="staff"), keys=(ILL,))
    question = handmade(desk, Template(plan=op.Project(input=groups, columns=(ILL,))))
    orders = []
    for is_ascending in (True, False):
        desk.frames["staff"] = staff_table().sort_values("is_ill", ascending=is_ascending)
        orders.append(traced_evaluation(question, desk._tables(question)).result_of("line_1").table)
    assert orders[0] == orders[1]


def test_one_persons_value_as_the_name_of_a_column():
    desk = published_desk()
    person = op.Filter(input=op.Scan(table="staff"), predicate=equals("age", 44))
    rule = CategoryRule(name="ill", type="number", rows=op.Project(input=person, columns=(ILL,)))
    total = op.Aggregate(input=op.Scan(table="staff"), measures=(COUNT,))
    plan = op.Project(input=total, columns=(op.Named(name=rule.token, expr=Column(name="n")),))
    assert "into cells of fewer" in desk.review(handmade(desk, Template(plan=plan, categories=(rule,))))[0]


@pytest.mark.slow("methods", one_in=2)
@pytest.mark.parametrize(
    "query",
    [
        "SELECT month, count(*) n FROM staff WHERE is_ill = 1 GROUP BY month",
        "SELECT count(*) n FROM staff WHERE is_ill = 1",
    ],
)
def test_people_with_several_rows_are_not_covered(query):
    """One person has three rows and all others four, so the remainder of a count tells whether they are ill."""
    payroll = pd.concat([staff_table().assign(month=month) for month in range(1, 5)]).iloc[1:]
    assert payroll.is_ill.sum() % 4 == 3
    desk = published_desk(payroll, ["SELECT month, avg(is_ill) i FROM staff GROUP BY month"])
    assert "not covered: people have several rows" in desk.answer(query)[0]


def test_a_copy_of_the_table_does_not_give_a_second_set_of_cells():
    desk = Desk({"staff": staff_table(), "scored": staff_table().assign(score=1)})
    counts = [
        f"SELECT count(*) n FROM {rows} AND is_ill = 1"
        for rows in ("staff WHERE age >= 44", "scored WHERE age >= 45")
    ]
    desk.publish(*(count.replace("AND", "OR") for count in counts))
    assert "not covered" in desk.answer(*counts)[0]


def test_a_share_of_a_few_known_people_in_a_large_group():
    staff = staff_table().assign(is_rep=lambda staff: (staff.index < 4).astype(int))
    desk = published_desk(staff, ["SELECT avg(is_rep) r, avg(is_ill) i FROM staff"])
    (finding,) = desk.answer("SELECT is_ill, avg(is_rep) r FROM staff GROUP BY is_ill")[:1]
    assert "put 4 people into cells" in finding


def test_a_value_from_other_peoples_rows():
    rows = "(SELECT *, sum(pay) OVER (PARTITION BY age, sex) total FROM staff)"
    desk = published_desk(staff_table(), [f"SELECT shift, avg(pay / total) a FROM {rows} GROUP BY shift"])
    assert "not covered: `line_1` takes values" in desk.answer(f"SELECT sum(total) t FROM {rows}")[0]


def desk_with_an_outsider():
    """One person, who is not ill, has no bonus and works at the site x."""
    staff = staff_table()
    is_outsider = staff.index == 2
    staff["bonus"] = (staff.pay // 7).mask(is_outsider)
    staff["site"] = np.where(is_outsider, "x", np.where(staff.index % 4 < 2, "y", "z"))
    flags = (f"count(*) FILTER ({test})" for test in ("bonus > 6000", "site <> 'x'", "site = 'y'"))
    return published_desk(staff, [f"SELECT avg(bonus), avg(is_ill), avg(pay), {', '.join(flags)} FROM staff"])


@pytest.mark.slow("methods", one_in=3)
@pytest.mark.parametrize(
    "figures",
    [
        "count(*), sum(bonus), avg(bonus)",
        "avg(pay), avg(bonus)",
        "avg(coalesce(bonus, 0)), avg(bonus)",
        "count(*), count(CASE WHEN site <> 'x' THEN CASE WHEN site = 'y' THEN 1 ELSE 0 END END)",
        "count(*), count(coalesce(bonus > 6000, NULL))",
    ],
)
def test_two_counts_that_only_the_outsider_could_tell_apart(figures):
    findings = desk_with_an_outsider().answer(f"SELECT {figures} FROM staff WHERE is_ill = 1")
    assert "not covered" in findings[0]
