"""Conditions in the audit of a method, and in its errors."""

import pandas as pd
import pytest

import zkp_nb as zkp
from tests.circuits.statements.plans import building as b
from tests.circuits.statements.plans.building import K, M, T, X, number, select
from tests.circuits.statements.plans.checking import check
from tests.stories.methods.running import LENIENT
from zkp_nb.circuits.plans.conditions import UnmetCondition
from zkp_nb.formats.methods.document import MethodSource
from zkp_nb.formats.methods.refinement import is_refinement
from zkp_nb.formats.methods.steps import condition_sentence
from zkp_nb.formats.methods.template import CategoryRule, Note, Template
from zkp_nb.formats.plan.expressions import NULL, TRUE, call
from zkp_nb.frontends.relations import deferred
from zkp_nb.frontends.relations.rows import shared
from zkp_nb.frontends.symbolic import CONTEXT, Context
from zkp_nb.proving.statements.plans import statement
from zkp_nb.proving.statements.plans.settings import strict_plans

FRAME = pd.DataFrame({"k": [1, 987], "x": [5, -654]})
IS_POSITIVE = call(">", X, number(0))
LOWEST = b.grouped(T, [], b.measure("min", K))
CHECKED = select(b.joined(T, LOWEST, TRUE), k=call("checked", call(">", M, number(0)), K))


def audit(receipt, plan, version=2):
    sources, outputs = {"t": MethodSource(columns={})}, {"out": Template(plan=plan)}
    method = zkp.Method(name="m", version=version, sources=sources, outputs=outputs)
    failures = zkp.audit(receipt, LENIENT, method=method).failures
    return " ".join(finding.detail for finding in failures if finding.rule != "file")


def test_a_prover_cannot_skip_a_condition_by_an_earlier_version(prove_plan, monkeypatch):
    plan = select(select(T, K, unread=call("checked", IS_POSITIVE, X)), K)
    monkeypatch.setattr(statement, "version_for", lambda _: 3)
    assert "let the sender choose" in audit(prove_plan(plan, FRAME[["k"]], t=FRAME), plan)


def test_a_plan_with_a_condition_can_have_a_rounded_column(prove_plan):
    plan = select(CHECKED, k=call("/", K, number(3)))
    assert "to within" in prove_plan(plan, FRAME[["k"]] / 3, {"scales": {"k": 1}}, t=FRAME).sentence


def test_only_version_1_accepts_further_conditions(prove_plan):
    with strict_plans():
        receipt = prove_plan(CHECKED, FRAME[["k"]], t=FRAME)
    assert audit(receipt, CHECKED) == audit(receipt, select(T, K), version=1) == ""
    assert "differs" in audit(receipt, select(T, K))
    sources, outputs = {"t": MethodSource(columns={})}, {"out": Template(plan=select(T, K))}
    method = zkp.Method(name="m", version=1, sources=sources, outputs=outputs)
    assert "Require that m > 0" in str(zkp.audit(receipt, LENIENT, method=method))


@pytest.mark.parametrize(
    "agreed",
    [
        select(T, k=X),
        select(T, j=K),
        select(b.ordered(T, K), K),
        select(b.where(T, ">", X, number(0)), K),
        select(T, k=call("checked", IS_POSITIVE, K)),
        select(b.joined(T, b.where(LOWEST, ">", M, number(5)), TRUE), K),
    ],
)
def test_further_conditions_excuse_no_other_difference(agreed):
    assert not is_refinement(CHECKED, agreed, {"t": ["k", "x"]})


def test_a_failed_condition_has_its_line_and_no_category_of_the_data():
    rule = CategoryRule(name="k", type="number", rows=select(T, K))
    value = call("checked", call("or", call("!=", K, rule.variable), IS_POSITIVE), X)
    note = Note(step=3, name="", file="job.py", line=12, expr=value)
    template = Template(plan=select(T, **{"x{k}": value}), categories=(rule,), notes=(note,))
    with pytest.raises(UnmetCondition) as raised:
        check(template.instance({"k": ["1", "987"]}, []), {"t": FRAME}, FRAME)
    assert not any(map(str.isdigit, str(raised.value)))
    assert condition_sentence(template, raised.value.condition) == (
        "Require that k != {k} OR x > 0 in every row of step 1. [job.py:12]"
    )


def test_a_shared_value_keeps_its_condition_inside_a_case():
    def plan_where(test):
        token = CONTEXT.set(Context())
        expr = call("case", test, shared(call("coalesce", call("checked", IS_POSITIVE, X), *[K] * 50)), NULL)
        rows, _ = deferred.build(deferred.RowSet(deferred.Base(T, ("k", "x", "p"), (b.P,))), [expr])
        CONTEXT.reset(token)
        assert rows != T
        return select(rows, x=expr)

    check(plan_where(call("=", K, number(1))), {"t": FRAME}, pd.DataFrame({"x": pd.array([5, None])}))
    with pytest.raises(UnmetCondition):
        check(plan_where(TRUE), {"t": FRAME}, FRAME[["x"]])
