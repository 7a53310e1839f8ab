"""A modified prover cannot pass with another result, and a crafted method cannot mislead or stall its reader."""

import json

import pandas as pd
import pytest

import zkp_nb as zkp
from tests.stories.methods.conftest import staff_table
from tests.stories.methods.running import LENIENT
from zkp_nb.errors import MethodError, StatementError
from zkp_nb.formats.methods.document import MethodSource
from zkp_nb.formats.methods.template import CategoryRule, Template
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Column, Literal, Opaque, call

STAFF, PAY = op.Scan(table="staff"), Column(name="pay")


def select(expr, rows=STAFF):
    return op.Project(input=rows, columns=(op.Named(name="x", expr=expr),))


SEX = CategoryRule(name="sex", type="string", rows=select(Column(name="sex")))
EACH_PAY = call("for_each", SEX.variable, PAY)


def method_of(plan, *rules):
    sources = {table: MethodSource(columns={}) for table in op.tables_of(plan)}
    return zkp.Method(name="m", sources=sources, outputs={"out": Template(plan=plan, categories=rules)})


@pytest.mark.parametrize(
    ("expr", "rules", "message"),
    [
        (call("neg", EACH_PAY), [SEX], "Only these functions"),  # with one category it would lose its sign
        (call("category", Literal(type="string", value="a}; pay = 0; y = {b")), [], "outside a repetition"),
        (SEX.variable, [SEX], "outside a repetition"),
        (call("+", EACH_PAY), [], "outside a repetition"),
        (call("+", EACH_PAY), [SEX, SEX.model_copy(update={"drop_first": True})], "same name"),
        (call("least", *[call("least", *[PAY] * 1000)] * 1000), [], "more than 1,000,000"),
        (Opaque(), [], "leaves a column open"),
    ],
)
def test_a_crafted_file_is_refused(tmp_path, expr, rules, message):
    template = Template(plan=select(expr), categories=tuple(rules))
    path = method_of(select(PAY)).model_copy(update={"outputs": {"out": template}}).save(tmp_path / "m")
    with pytest.raises(MethodError, match=message):
        zkp.Method.read(path)


def test_nested_repetitions_are_cut_off():
    expr = PAY
    for _ in range(30):
        expr = call("+", call("for_each", SEX.variable, expr))
    with pytest.raises(MethodError, match="more than 1,000,000"):
        method_of(select(expr), SEX).outputs["out"].instance({"sex": ["F", "M"]}, [])


def test_any_damaged_field_is_a_method_error(tmp_path):
    def damaged(part):
        yield from (None, True, 10**30, float("nan"), "", "\ud800", [], {}, ["é"])
        if isinstance(part, dict):
            yield from (part | {key: other} for key in part for other in damaged(part[key]))
        elif isinstance(part, list) and part:
            yield from ([other, *part[1:]] for other in damaged(part[0]))

    method = method_of(select(call("+", EACH_PAY)), SEX)
    path = method.save(tmp_path / "m")
    original = json.loads(path.read_text())
    for document in damaged(original):
        if document != original:
            path.write_text(json.dumps(document))
            with pytest.raises(MethodError):
                zkp.Method.read(path)


def test_categories_are_checked_although_the_output_has_no_rows(prove_plan):
    is_listed = call("or", call("for_each", SEX.variable, call("=", Column(name="sex"), SEX.variable)))
    template = method_of(select(PAY, op.Filter(input=STAFF, predicate=is_listed)), SEX).outputs["out"]
    staff = staff_table()
    out = pd.DataFrame({"x": staff.pay})
    assert prove_plan(template.instance({"sex": ["F", "M"]}, []), out, staff=staff).exact
    assert prove_plan(template.expand({"sex": ["Y", "Z"]}, []), out[:0], staff=staff).exact
    with pytest.raises(StatementError):
        prove_plan(template.instance({"sex": ["Y", "Z"]}, []), out[:0], staff=staff)


def test_a_category_cannot_take_the_place_of_another_column(prove_plan):
    columns = (op.Named(name="pay", expr=PAY), op.Named(name="{sex}", expr=Column(name="grade")))
    template = method_of(select(PAY, op.Project(input=STAFF, columns=columns)), SEX).outputs["out"]
    staff = staff_table(sexes=["pay"])
    with pytest.raises(StatementError, match="same name"):
        prove_plan(template.instance({"sex": ["pay"]}, []), pd.DataFrame({"x": staff.grade}), staff=staff)


def test_a_coarse_type_of_the_output_fails(prove_plan):
    mean = op.Aggregate(input=STAFF, measures=(op.Measure(name="pay", function="avg", arg=PAY),))
    staff = pd.DataFrame({"pay": [10, 10, 11]})
    receipt = prove_plan(select(PAY, mean), pd.DataFrame({"x": [31 / 3]}), {"scales": {"x": 1}}, staff=staff)
    audit = zkp.audit(
        receipt, {"allow": LENIENT["allow"] | {"weak": True}}, method=method_of(select(PAY, mean))
    )
    assert any(
        finding.rule == "method" and "choose the precision" in finding.detail for finding in audit.failures
    )
