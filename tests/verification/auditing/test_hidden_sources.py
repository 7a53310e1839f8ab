"""Data that a sender presents as a model, or adds to the training rows of one."""

import pandas as pd
import pytest

import zkp_nb as zkp
from tests.notebook.conftest import notebook  # noqa: F401
from tests.verification.auditing.splits_helpers import PATIENTS, sender  # noqa: F401
from zkp_nb.formats.plan.shuffles import Shuffle
from zkp_nb.verification.flow.draws import Numbering, Part

pytestmark = pytest.mark.usefixtures("notebook")  # for a new project, in which the names are free


def queried(query, ages, **tables):
    parents = [frame.zkp.commit(name=name) for name, frame in tables.items()]
    return pd.DataFrame({"age": ages}).zkp.prove(zkp.query(query), parents=parents, name="result")


def adjusted(weight, bias):
    people, hidden = pd.DataFrame({"age": [17, 40]}), pd.DataFrame({weight: [2], bias: [1]})
    query = (
        f"SELECT age * w + b AS age FROM people, (SELECT sum({weight}) AS w, sum({bias}) AS b FROM hidden)"
    )
    return queried(query, [35, 81], people=people, hidden=hidden)


def failures(receipt, **policy):
    rules = {"allow": {"untrusted_setup": True}, "tables": {"result": {"from": "people"}}}
    return [finding.detail for finding in zkp.audit(receipt, rules | policy).failures]


def test_one_row_of_data_is_a_source():
    receipt = adjusted("rate", "fee")
    assert {table.name for table in zkp.trace(receipt).sources} == {"people", "hidden"}
    assert "but also from `hidden`" in failures(receipt)[0]
    assert "`age = age * sum(rate) + sum(fee)`" in " ".join(receipt.verify().actions)


def test_a_model_is_a_source_unless_the_reader_accepts_it():
    receipt = adjusted("coef_0", "intercept_0")
    trace = zkp.trace(receipt)
    assert [table.name for table in trace.models] == ["hidden"]
    assert "the hidden linear model `hidden`" in trace.table("result").steps[0].description
    assert not trace.came_from("result", "people")
    assert trace.came_from("result", "people", models=["hidden"])
    assert "name it under [models]" in failures(receipt)[0]
    assert failures(receipt, models={"hidden": {}}) == []


def test_a_table_that_is_made_from_a_model_alone():
    hidden = pd.DataFrame({"coef_0": [2], "intercept_0": [1]})
    query = "SELECT 3 * sum(coef_0) + sum(intercept_0) AS age FROM hidden"
    trace = zkp.trace(queried(query, [7], hidden=hidden))
    assert trace.came_from("result").sentence == "`result` came from `hidden` by 1 proven step."


def test_test_rows_that_reach_the_training_table_by_another_way(sender):  # noqa: F811
    sender.shell.set(reversed_rows=PATIENTS.iloc[::-1].to_dict("list"))
    sender.run(
        "import pandas as pd\nagain = pd.DataFrame(reversed_rows)",
        "adults = patients[patients.age > 20].reset_index(drop=True)",
        "train, scored = train_test_split(adults, random_state=7)",
        "with_parent = pd.concat([train, patients])",
        "with_copy = pd.concat([train, again])",
        "twice = pd.concat([train, train])",
    )
    assert sender.failures(source="adults", train=["train", "twice"]) == ""
    assert "It also depends on `patients`" in sender.failures(source="adults", train="with_parent")
    assert "It also depends on `again`" in sender.failures(source="adults", train="with_copy")


@pytest.mark.parametrize(("key", "options"), [("'age'", "shuffle=False"), ("'ill'", "random_state=7")])
def test_chosen_splits_accepts_a_split_of_rows_in_any_order(sender, key, options):  # noqa: F811
    sender.run(
        f"ranked = patients.sort_values({key})",
        f"train, test = train_test_split(ranked, {options})",
        "scored = test.assign(guess=(test.age > 50).astype(int))",
    )
    metric = sender.shell.run("scored.zkp.prove(zkp.confusion('ill', 'guess'))")
    assert "lineage" in {finding.rule for finding in sender.audit(metric).failures}
    audit = sender.audit(metric, allow=["chosen_splits"])
    assert audit.ok, audit


def test_deeply_nested_splits_are_not_followed():
    part = Part((1 << 64) - 1)
    order, depth = Numbering(part), 0
    while part is not None and depth < 40:
        order = Numbering(part, part.numbering_in(order), Shuffle(len(part), 0))
        part, depth = part.select(order, ~1), depth + 1
    assert 5 < depth < 40
