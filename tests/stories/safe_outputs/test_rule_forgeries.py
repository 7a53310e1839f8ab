"""What a careless or a dishonest owner could try under an output rule."""

import pytest

import zkp_nb as zkp
from tests.stories.methods.conftest import prove_plan  # noqa: F401
from tests.stories.methods.running import LENIENT
from tests.stories.safe_outputs.rule_forgeries_helpers import (
    FRAMES,
    LARGE,
    ROUNDED,
    RULE,
    SAFE,
    SCHEMAS,
    check,  # noqa: F401
    plan_and_result,
)
from zkp_nb.errors import StatementFalse
from zkp_nb.formats.output_rules.checks import MARK
from zkp_nb.formats.output_rules.rewriting import Rewrite
from zkp_nb.formats.output_rules.rule import OutputRule, OutputRuleError
from zkp_nb.formats.plan import operators as op

# ruff: noqa: F811

CELLS = "(SELECT k, count(*) n FROM t GROUP BY k)"


@pytest.mark.parametrize(
    "query",
    [
        f"SELECT y, n FROM (SELECT k, {SAFE} n FROM t GROUP BY k) JOIN (FROM u WHERE y > 2) ON k = j",
        "SELECT sum(edge) FROM t WHERE k = 1",
        f"SELECT k, count(*) // 5 * 5 n, avg(x) FROM t {LARGE} ORDER BY n",
        f"SELECT k, CAST(round(count(DISTINCT id) / 5.0) * 5 AS INT) FROM t {LARGE}",
        f"SELECT k, round(sum(CASE WHEN x > 101 THEN 1 ELSE 0 END) / 5) * 5 FROM t {LARGE}",
        f"SELECT k, {SAFE} FROM t GROUP BY k UNION ALL SELECT 0, {SAFE} FROM t",
        f"SELECT k, n / sum(n) OVER () FROM (SELECT k, {SAFE} n FROM t GROUP BY k)",
        f"SELECT k, m FROM {CELLS} LEFT JOIN (SELECT k, {SAFE} m FROM t WHERE id < 24 GROUP BY k) USING (k)",
        f"SELECT y, {SAFE} FROM t JOIN (SELECT * FROM u WHERE y > 2) ON k = j GROUP BY y",
    ],
)
def test_safe_queries_pass(check, query):
    assert check(query)


@pytest.mark.parametrize(
    ("query", "reason"),
    [
        ("SELECT DISTINCT x FROM t", "single rows"),
        (f"SELECT id, x, {SAFE} FROM t GROUP BY id, x", "singles out"),
        (f"SELECT max(x) FROM t {LARGE}", "reads a max"),
        (f"SELECT count(*) * 5 FROM t {LARGE}", "not rounded"),
        (f"SELECT round(count(*) * 5 / 5) * 5 FROM t {LARGE}", "not rounded"),
        (f"SELECT {ROUNDED}, floor(count(id) / 5) * 5 FROM t {LARGE}", "same way"),
        (f"SELECT count(*) > 8 FROM t {LARGE}", "same way"),
        (f"SELECT k FROM t {LARGE} ORDER BY count(*)", "The order"),
        ("SELECT k FROM t GROUP BY k HAVING count(*) = 3", "A filter"),
        ("SELECT CASE WHEN count(*) > 2 THEN 0 END FROM t GROUP BY k", "not rounded"),
        (f"SELECT DISTINCT n FROM {CELLS}", "A group key"),
        (f"SELECT sum(1) FROM {CELLS}", "of groups"),
        (f"SELECT c, {SAFE} FROM (SELECT count(*) OVER (PARTITION BY k) c FROM t) GROUP BY c", "window"),
        ("SELECT ceil(count(*) / 10) * 10 FROM t GROUP BY k", "7 or fewer"),
        (f"SELECT {ROUNDED} > 0 FROM t GROUP BY k", "7 or fewer"),
        (f"SELECT {SAFE} FROM t JOIN u ON k = j GROUP BY k", "could repeat"),
        (f"SELECT {SAFE} FROM u JOIN t ON k = j GROUP BY k", "could repeat"),
        (f"SELECT {SAFE} FROM (SELECT k FROM t UNION ALL SELECT k FROM t) GROUP BY k", "twice"),
        (f"SELECT avg(y) FROM t JOIN (SELECT * FROM u WHERE y > 2) ON k = j {LARGE}", "could encode"),
        (f"SELECT sum(x + 1000000) FROM t {LARGE}", "could encode"),
        (f"SELECT sum(flag) FROM t {LARGE}", "equal values"),
        (f"SELECT round(sum(flag * 5) / 5) * 5 FROM t {LARGE}", "equal values"),
        (f"SELECT sum(x), avg(x) FROM t {LARGE}", "divided by its mean"),
        (f"SELECT y FROM {CELLS} JOIN u ON k = j", "could repeat"),
        (f"SELECT x FROM {CELLS} a JOIN t ON a.k = id", "single rows"),
        (f"SELECT y FROM {CELLS} JOIN u ON n = y", "A join depends"),
        ("SELECT sum(x) - sum(CASE WHEN id != 5 THEN x END) FROM t", "overlap"),
        ("SELECT avg(x) * 31 - avg(CASE WHEN id != 5 THEN x END) * 30 FROM t", "overlap"),
        ("SELECT sum(lone) FROM t", "7 or fewer"),
        ("SELECT k, sum(x) > 7 FROM t GROUP BY k", "7 or fewer"),
        ('SELECT sum("over") FROM t WHERE k = 1', "two rows hold"),
        ("SELECT avg(tied) FROM t WHERE k = 1", "two rows hold"),
        (f"SELECT CASE WHEN a.n > 7 THEN round(b.n / 5) * 5 END FROM {CELLS} a, {CELLS} b", "7 or fewer"),
        (
            f"SELECT CASE WHEN one IS NULL THEN round(n / 5) * 5 END FROM {CELLS} "
            f"LEFT JOIN (SELECT k, 1 AS one FROM t {LARGE}) USING (k)",
            "7 or fewer",
        ),
    ],
)
def test_unsafe_queries_are_refused(check, query, reason):
    with pytest.raises(OutputRuleError, match=reason):
        check(query)


def test_the_true_count_decides(check):
    query = f"SELECT {ROUNDED} FROM t WHERE k = 2"  # 8, published as 10
    assert check(query)
    with pytest.raises(OutputRuleError, match="8 or fewer"):
        check(query, OutputRule(8, 5))


def test_drop_small_refuses_the_label_of_a_suppressed_cell(check):
    with pytest.raises(OutputRuleError, match="singles out"):
        check(f"SELECT k, {SAFE} FROM t GROUP BY k", OutputRule(7, 5, drop_small=True))


def test_a_modified_prover_cannot_claim_the_rule(prove_plan):
    plan, result = plan_and_result(f"SELECT k, {ROUNDED} n FROM t GROUP BY k")
    with pytest.raises(StatementFalse):
        prove_plan(Rewrite(plan, RULE, SCHEMAS).plan, result, t=FRAMES["t"])
    lax = OutputRule(2, 5)
    relabelled = op.with_renamed_columns(Rewrite(plan, lax, SCHEMAS).plan, {f"{MARK}{lax}": f"{MARK}{RULE}"})
    for forged in (relabelled, Rewrite(plan, RULE, SCHEMAS, only="no check").plan):
        audit = zkp.audit(prove_plan(forged, result, t=FRAMES["t"]), LENIENT | {"output_rule": RULE})
        assert [finding.rule for finding in audit.failures] == ["output"]


def test_an_audit_names_a_table_that_poses_as_labels(prove_plan):
    plan, result = plan_and_result("SELECT id, x FROM (SELECT count(*) FROM u), (FROM t WHERE id = 30)")
    receipt = prove_plan(Rewrite(plan, RULE, SCHEMAS).plan, result, u=FRAMES["u"], t=FRAMES["t"])
    assert "single rows of `t`" in zkp.audit(receipt, LENIENT | {"output_rule": RULE}).failures[0].detail
    findings = zkp.audit(receipt, LENIENT | {"output_rule": f"{RULE},lookup=t"}).findings
    assert any("does not protect `t`," in finding.detail for finding in findings)
