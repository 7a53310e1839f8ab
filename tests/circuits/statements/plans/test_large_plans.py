"""Plans of version 4 store each node once, within stated limits."""

from contextlib import closing

import pandas as pd
import pytest

import zkp_nb as zkp
from tests.circuits.statements.plans import large
from tests.circuits.statements.plans.building import T, X, select
from tests.circuits.statements.plans.checking import check
from tests.stories.methods.running import LENIENT
from zkp_nb.circuits.partitions.statement import Partitioned, Proof
from zkp_nb.circuits.plans import circuit
from zkp_nb.circuits.plans.conditions import Separation
from zkp_nb.circuits.statement import parse
from zkp_nb.errors import MethodError
from zkp_nb.formats.methods.document import MethodSource
from zkp_nb.formats.methods.template import Template
from zkp_nb.formats.output_rules.rewriting import Rewrite
from zkp_nb.formats.output_rules.rule import OutputRule, OutputRuleError
from zkp_nb.formats.plan.equivalence import Forms
from zkp_nb.formats.plan.expressions import TRUE, Unsupported, call
from zkp_nb.formats.plan.operators import Filter, Join, Project
from zkp_nb.formats.plan.sharing import MAX_DEPTH, from_shared, to_shared
from zkp_nb.formats.plan.text import describe
from zkp_nb.proving.planner.templates import canonical_plan
from zkp_nb.proving.statements.plans.settings import strict_plans

pytestmark = pytest.mark.slow("circuits")


def method_of(plan):
    return zkp.Method(name="m", sources={"t": MethodSource(columns={})}, outputs={"out": Template(plan=plan)})


@pytest.mark.slow("circuits")
@pytest.mark.parametrize(
    ("build", "size"),
    [
        (large.doubling, 40),
        (large.self_matching, 40),
        (large.deep, MAX_DEPTH - 1),
        (large.nested, MAX_DEPTH - 1),
        (large.wide, 1000),
    ],
)
def test_a_plan_near_a_limit_is_proven_and_audited(tmp_path, build, size):
    path = method_of(build(size)).save(tmp_path / "m.method")
    with closing(zkp.Project.open(tmp_path / "owner")) as project, strict_plans():
        receipt = large.prove(project, build(size))
    assert receipt.file.version == receipt.file.entry.version == 7
    assert zkp.verify(receipt.save(tmp_path / "out.zkp"), verifier="both").ok
    (failure,) = zkp.audit(receipt, LENIENT, method=path).failures
    assert "No receipt holds the values" in failure.detail
    assert "`out`, 1 row" in str(receipt.disclosed)
    assert "Output out" in str(zkp.Method.read(path))


def test_only_a_strict_plan_may_be_huge_as_a_tree(tmp_path):
    with closing(zkp.Project.open(tmp_path / "owner")) as project:
        with pytest.raises(Unsupported, match="1,000,000"):
            large.prove(project, large.doubling(20))
        with strict_plans():
            document = large.prove(project, large.doubling(20)).file.entry.statement
    with pytest.raises(Unsupported, match="1,000,000"):
        Partitioned.model_construct(claims=(Proof.model_construct(claim=document),)).check_parts([], {})
    del document["parameters"]["strict"]
    with pytest.raises(Unsupported, match="1,000,000"):
        parse(document)


def test_a_condition_on_a_huge_product_is_refused():
    rows = Project(input=T, columns=())
    for _ in range(19):
        rows = Join(how="inner", left=rows, right=rows)
    with pytest.raises(Unsupported, match="too many tables"):
        Separation(Filter(input=rows, predicate=call("checked", TRUE, TRUE)), {"t": ["x"]})


@pytest.mark.standard
def test_analyses_of_each_occurrence_refuse_a_huge_tree():
    with pytest.raises(Unsupported, match="1,000,000"):
        Forms({"t": ["x"]}).of(large.doubling(40))
    with pytest.raises(OutputRuleError, match="too often"):
        Rewrite(large.doubling(40), OutputRule.read("threshold=5"), {"t": ["x"]})


@pytest.mark.parametrize(
    ("build", "size", "limit"),
    [
        (large.doubling_formula, 60, "1,000,000"),
        (large.deep, 201, "200"),
        (large.nested, 3000, "200"),
        (large.wide, 1100, "1,048,576"),
    ],
)
def test_a_method_beyond_a_limit_is_refused(build, size, limit):
    with pytest.raises(MethodError, match=limit):
        method_of(build(size))


def test_a_reader_refuses_a_short_list_that_stands_for_a_huge_tree():
    with pytest.raises(Unsupported, match="1,000,000"):
        from_shared(to_shared(large.doubling_formula(60)))


def test_shared_operators_are_pruned_and_printed_once():
    plan = canonical_plan(large.doubling(40), {"t": ["x"]})
    assert describe(plan, {"t": "t"}).count("greatest(") == 40


SCAN, COLUMN, ROOT = to_shared(select(T, X))


@pytest.mark.parametrize(
    "items",
    [
        [],
        [SCAN, COLUMN, COLUMN, ROOT],
        [{"op": "scan", "table": "t"}, COLUMN, ROOT],
        [SCAN, COLUMN, ROOT | {"input": SCAN}],
        [SCAN, COLUMN, ROOT | {"input": {"ref": 0, "table": "u"}}],
        *([SCAN, COLUMN, ROOT | {"input": {"ref": ref}}] for ref in (1, 2, -2, False, 0.0, "0")),
    ],
)
def test_a_plan_has_only_one_shared_form(items):
    assert from_shared([SCAN, COLUMN, ROOT]) == select(T, X)
    with pytest.raises(ValueError, match=r"node|validation error"):
        from_shared(items)


def test_many_constraints_take_version_4_up_to_its_limit(monkeypatch):
    case = select(T, x=call("abs", X)), {"t": pd.DataFrame({"x": [-1]})}, pd.DataFrame({"x": [1]})
    monkeypatch.setattr(circuit, "MAX_CONSTRAINTS", 0)
    assert check(*case).version == 4
    monkeypatch.setattr(circuit, "MAX_SHARED_CONSTRAINTS", 1)
    with pytest.raises(Unsupported, match="more than 1 constraints"):
        check(*case)
