"""What the sentences say, what an author cannot make them say, and their limits."""

import pytest

from tests.stories.methods.explanation.conftest import method_of, select, text_of
from zkp_nb.formats.methods.explanation import terms
from zkp_nb.formats.methods.template import Note
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import TRUE, Column, Literal, call
from zkp_nb.views.markup import to_html
from zkp_nb.views.method import method_view

STAFF, PAY, HOURS = op.Scan(table="staff"), Column(name="pay"), Column(name="hours")
ZERO = Literal(type="number", value="0")


@pytest.mark.parametrize(
    ("query", "words"),
    [
        ("SELECT sex, count(*) AS n FROM staff GROUP BY sex", "a missing `sex` counts as a value of its own"),
        (
            "SELECT sex FROM staff GROUP BY sex HAVING sex IS NOT NULL",
            "leaving out rows with a missing `sex`",
        ),
        ("SELECT size FROM staff JOIN teams USING (team)", "a row of either without a partner is left out"),
        (
            "SELECT pay FROM staff WHERE NOT coalesce(pay > 3, FALSE)",
            "`pay` is at most 3 or `pay` is missing",
        ),
        ("SELECT pay FROM staff WHERE pay = NULL", "(`pay` = no value) is true"),
        (
            "SELECT pay FROM staff WHERE pay > 1 OR pay < 0 AND hours = 2",
            "or (`pay` is less than 0 and `hours` is 2)",
        ),
        ("SELECT sex FROM staff ORDER BY pay DESC LIMIT 2", "`pay` (highest first), ties in any order"),
        ("SELECT substring(sex, 1, 2) AS s FROM staff", "`s` = substring(`sex`, 1, 2)"),
        ("SELECT sum(CASE WHEN pay > 1 THEN 1 ELSE 0 END) AS n FROM staff", "the total (missing if empty)"),
        (
            "SELECT max(CASE WHEN sex = 'F' THEN n END) AS n FROM (SELECT sex, count(*) AS n FROM staff GROUP BY sex)",
            "if (`staff` has a row where `sex` is 'F'), otherwise no value",
        ),
    ],
)
def test_wording(query, words):
    assert words in text_of(method_of(query))


def test_a_regression_lists_its_terms():
    outputs = (op.Estimate(name="b", quantity="coefficient"),)
    model = op.Regress(
        input=STAFF, family="linear", target=PAY, features=(HOURS,), weight=HOURS, outputs=outputs
    )
    text = text_of(method_of(select(model, b=Column(name="b"))))
    assert (
        "linear regression of `pay` in `staff`, weighted by `hours`, with classical standard errors" in text
    )
    assert "term 0: `hours`" in text


@pytest.mark.parametrize(
    ("fields", "words"),
    [
        ({"factors": (Column(name="team"),)}, "a fixed effect for each value of `team`"),
        ({"factors": (HOURS,), "centers_effects": True}, "a fixed effect (centered on 0)"),
        ({"instruments": (PAY,), "endogenous": (0,)}, "term 0 (instrumented): `hours`"),
        ({"instruments": (PAY,), "endogenous": (0,)}, "excluded instrument: `pay`"),
        ({"family": "poisson", "offset": HOURS}, "offset, with the coefficient 1: `hours`"),
        ({"uncorrected": ("terms", "clusters")}, "not corrected for the number of terms or clusters"),
        ({"tests_by_rows": True}, "the degrees of freedom of the residuals"),
    ],
)
def test_a_regression_states_each_option(fields, words):
    model = op.Regress(
        input=STAFF, family="linear", target=PAY, features=(HOURS,), covariance="cluster", cluster=HOURS,
        outputs=(op.Estimate(name="b", quantity="coefficient"),),
    ).model_copy(update=fields)  # fmt: skip
    assert words in text_of(method_of(select(model, b=Column(name="b"))))


@pytest.mark.parametrize(
    ("name", "shown"),
    [
        ("Pay", "Pay_2"),
        ("staff", "staff_2"),
        ("x] is `pay`. [y", "x_is_pay_y"),
        ("p\u0430y", "p_y"),
        ("100", "value100"),
    ],
)
def test_a_name_poses_as_nothing_else(name, shown):
    product = call("*", PAY, HOURS)
    method = method_of(select(STAFF, x=product), Note(step=2, name=name, file="a.py", line=1, expr=product))
    assert text_of(method).startswith(f"For each row of `staff`, [{shown}] is `pay` * `hours`.\n")


def test_a_computed_column_does_not_pose_as_the_source_column():
    query = "SELECT avg(pay) AS m FROM (SELECT hours AS pay FROM staff)"
    assert "the mean of `hours`" in text_of(method_of(query))


def test_strings_and_column_names_stay_delimited():
    method = method_of(select(STAFF, **{"a` = <b>": Literal(type="string", value="' or `pay`")}))
    assert """"a` = <b>" = ''' or `pay`'""" in text_of(method)
    assert "<code>&#x27;&#x27;&#x27; or `pay`&#x27;</code>" in to_html(method_view(method))


def test_a_key_that_is_marked_as_a_tie_break_is_shown_unless_it_is_the_file_order():
    def text(column):
        keys = (op.SortKey(expr=HOURS), op.SortKey(expr=Column(name=column), breaks_ties=True))
        return text_of(
            method_of(
                select(op.Sort(input=op.Scan(table="staff", position="row"), keys=keys, limit=1), x=PAY)
            )
        )

    assert "sorted by `hours` (lowest first).\n" in text("row")
    assert "then `pay` (lowest first), ties in any order" in text("pay")


def test_only_the_guard_of_a_real_division_is_left_to_the_general_rule():
    guard = call("coalesce", call("or", call("!=", HOURS, ZERO), call("=", PAY, ZERO)), TRUE)
    quotient, product = (
        str(method_of(select(STAFF, x=call("checked", guard, call(function, PAY, HOURS)))))
        for function in "/*"
    )
    assert "only if" not in quotient
    assert "A division by 0" in quotient
    assert "only if in every row of `staff`, (`hours` is not 0 or `pay` is 0)" in product


def test_checks_of_version_1_are_not_promised():
    plan = select(STAFF, x=call("checked", call(">", PAY, ZERO), PAY))
    assert "in exact steps" in str(method_of(plan, version=1))


def squared(times, depth=1):
    plan, square = STAFF, call("*", PAY, PAY)
    for _ in range(depth - 1):
        square = call("abs", square)
    for _ in range(times):
        plan = select(plan, pay=square)
    return plan


def test_a_formula_that_doubles_with_each_step_stays_short():
    assert 0 < len(text_of(method_of(squared(60)))) < 5_000


def test_a_formula_that_is_too_deep_is_shown_as_steps():
    assert "in exact steps:\n  1. Take the rows" in str(method_of(squared(30, depth=30)))


def test_outputs_share_one_allowance(monkeypatch):
    monkeypatch.setattr(terms, "MAX_WORK", 500)
    text = str(method_of(squared(5), outputs=20))
    assert "Output out0:" in text
    assert "Output out19, in exact steps:" in text
