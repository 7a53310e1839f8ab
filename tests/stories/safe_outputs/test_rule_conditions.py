"""A proof tells that the conditions of its plan hold, so an output rule must look at them too."""

from contextlib import nullcontext

import pytest

from tests.circuits.statements.plans import building as b
from tests.stories.safe_outputs.rule_forgeries_helpers import LARGE, ROUNDED, RULE, SAFE, SCHEMAS, check  # noqa: F401
from zkp_nb.formats.output_rules.rule import OutputRule, OutputRuleError
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import TRUE, Column, call
from zkp_nb.frontends.sql import plan_of

HIDING = OutputRule(7, 5, drop_small=True)
QUERY = f"SELECT k, {ROUNDED} n FROM t {LARGE}"
ONE_ROW = b.grouped(op.Scan(table="t"), [])


def refusal(is_refused):
    return pytest.raises(OutputRuleError, match="A condition") if is_refused else nullcontext()


def with_guard(rows):
    guard = b.select(b.where(rows, "checked", Column(name="holds"), TRUE))
    return lambda plan: op.with_inputs(plan, [b.joined(plan.input, guard, TRUE)])


@pytest.mark.parametrize("rule", [RULE, HIDING], ids=str)
@pytest.mark.parametrize(
    ("assertion", "rows", "refusing"),
    [
        ("count(*) > 0", "t", []),
        ("count(*) >= 2", "t", []),
        ("min(x) >= 100", "t", []),
        ("count(DISTINCT id) = count(*)", "t", []),
        ("count(DISTINCT k) = 3", "t", []),
        ("count(*) = 0", "t WHERE x < 0", []),
        ("min(n) > 7", f"(SELECT count(*) n FROM t {LARGE})", []),
        ("count(*) > 0", "t WHERE k = 3", [RULE, HIDING]),
        ("max(k = 3)", "t", [RULE, HIDING]),
        ("count(*) > 0", "(SELECT k, count(*) FROM t GROUP BY k) WHERE k = 3", [HIDING]),
        ("count(*) = 3", "t WHERE k = 3", [RULE, HIDING]),
        ("sum(CASE WHEN k = 3 THEN 1 ELSE 0 END) < 4", "t", [RULE, HIDING]),
        ("max(x) > 104", "t WHERE id = 5", [RULE, HIDING]),
        ("min(n) = 3", "(SELECT count(*) n FROM t GROUP BY k)", [RULE, HIDING]),
    ],
)
def test_an_assertion_may_not_tell_what_the_rule_hides(check, rule, assertion, rows, refusing):  # noqa: F811
    scalar = plan_of(f"SELECT {assertion} AS holds FROM {rows}", SCHEMAS)
    with refusal(rule in refusing):
        assert check(QUERY, rule, with_guard(b.joined(ONE_ROW, scalar, TRUE)))


def test_a_guard_of_constants_is_no_lookup_table(check):  # noqa: F811
    assert check(QUERY, HIDING, with_guard(b.select(ONE_ROW, holds=TRUE)))


@pytest.mark.parametrize(
    ("where", "holds", "is_refused"),
    [
        ("true", "coalesce(count(*) != 0 OR sum(x) = 0, true)", False),
        ("true", "round(100 * sum(x) / count(*)) IS NOT NULL", False),
        ("count(*) > 7", "avg(x) > 100", False),
        ("true", "avg(x) > 100", True),
        ("true", "count(*) > 2", True),
        ("true", "count(*) - 2 > 0", True),
        ("true", f"{ROUNDED} != 0", True),
        ("true", "1 / (count(*) - 2) IS NOT NULL", True),
        ("count(*) = 2", "false", True),
    ],
)
def test_the_condition_of_an_unread_column_is_a_use(check, where, holds, is_refused):  # noqa: F811
    cells = plan_of(f"SELECT k, {SAFE} m, {where} p, {holds} q FROM t GROUP BY k", SCHEMAS)
    unread = call("case", b.P, call("checked", b.Q, TRUE), TRUE)
    plan = b.select(b.select(cells, b.K, b.M, unread=unread), b.K, b.M)
    with refusal(is_refused):
        assert check(f"SELECT k, {SAFE} m FROM t GROUP BY k", RULE, lambda _: plan)


def test_a_checked_amount_can_be_summed(check):  # noqa: F811
    amount = call("checked", call("<", b.K, b.number(3)), b.X)  # False without the filter
    plan = b.grouped(b.where(b.T, "<", b.K, b.number(3)), [b.K], b.measure("sum", amount))
    assert check("SELECT k, sum(x) m FROM t WHERE k < 3 GROUP BY k", RULE, lambda _: plan)
