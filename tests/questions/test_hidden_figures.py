"""Answers whose cells all have ten people, and which could still tell about one of them."""

import numpy as np
import pandas as pd
import pytest

from tests.questions.tables import Desk, method_of, published_desk, staff_table
from zkp_nb.formats.methods.template import CategoryRule, Template
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Column, Literal, call
from zkp_nb.methods.checks.review.reviewing import traced_evaluation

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
    assert (
        "put one person into cells" in desk.review(handmade(desk, Template(plan=plan, categories=(rule,))))[0]
    )


def monthly_desk(is_absent):
    """Each person has the same pay in four months."""
    payroll = pd.concat([staff_table().assign(month=month) for month in range(1, 5)])
    article = "SELECT sex, avg(pay) a, avg(month) m, avg(is_ill) i FROM staff GROUP BY sex"
    return published_desk(payroll[~is_absent(payroll)], [article])


@pytest.mark.parametrize(
    "query",
    [
        "SELECT month, sum(pay) s FROM staff GROUP BY month",
        "SELECT month <= 2 early, sum(pay) s FROM staff GROUP BY 1",
        "SELECT month, count(*) n FROM staff WHERE is_ill = 1 GROUP BY month",
    ],
)
def test_months_that_differ_by_a_person_who_joined(query):
    desk = monthly_desk(lambda payroll: (payroll.name == "Person 2") & (payroll.month == 1))
    assert any("tell about one person" in finding for finding in desk.answer(query))


def test_several_rows_of_a_person_are_no_finding_by_themselves():
    desk = monthly_desk(lambda payroll: (payroll.index < 12) & (payroll.month == 1))
    assert desk.answer("SELECT month, sum(is_ill) s FROM staff GROUP BY month") == []
    del desk.footprints[1:]
    assert desk.answer("SELECT is_ill, count(*) n FROM staff GROUP BY is_ill") == []


def test_a_known_number_of_rows_is_a_weight():
    """One person has three rows and all others four, so the remainder of a count tells whether they are ill."""
    desk = monthly_desk(lambda payroll: (payroll.index < 1) & (payroll.month == 1))
    assert desk.frames["staff"].is_ill.sum() % 4 == 3
    (finding,) = desk.answer("SELECT count(*) n FROM staff WHERE is_ill = 1")
    assert "can tell about one person" in finding


def test_a_copy_of_the_table_does_not_give_a_second_set_of_cells():
    desk = Desk({"staff": staff_table(), "scored": staff_table().assign(score=1)})
    desk.publish("SELECT avg(pay) p, avg(age) a FROM staff", "SELECT avg(pay) p, avg(age) a FROM scored")
    sums = [f"SELECT sum(pay) s FROM {rows}" for rows in ("staff WHERE age >= 44", "scored WHERE age >= 45")]
    assert "The cells have nearly the same people" in desk.answer_sum(*sums)[0]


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
    assert any("one person" in finding for finding in findings)


def test_someone_whom_no_figure_counts_is_no_finding():
    query = "SELECT count(bonus), avg(bonus) FROM staff WHERE is_ill = 1"
    assert desk_with_an_outsider().answer_sum(query) == []
