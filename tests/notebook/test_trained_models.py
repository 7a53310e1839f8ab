"""Linear models as hidden tables, from tracked code to an audit."""

from __future__ import annotations

import pytest

import zkp_nb as zkp
from zkp_nb.notebook import session

pytestmark = pytest.mark.slow("workflows")

pytest.importorskip("sklearn")

CELLS = (
    """
import numpy as np, pandas as pd, zkp_nb as zkp
from sklearn.linear_model import LogisticRegression
from sklearn.pipeline import make_pipeline
from sklearn.preprocessing import StandardScaler
draw = np.random.default_rng(0)
def patients(count):
    frame = pd.DataFrame({"age": draw.integers(18, 90, count)})
    return frame.assign(ill=(frame.age + draw.normal(0, 25, count) > 54).astype(int))
train, test = patients(30), patients(12)
answers = pd.DataFrame({"copied": [0, 1, 1] * 4})
""",
    "%zkp_track on",
    "model = make_pipeline(StandardScaler(), LogisticRegression()).fit(train[['age']], train.ill)",
    "pinned = zkp.commit_model(model, 'release')",
    "scored = test.assign(guess=model.predict(test[['age']]))",
    "leaky = LogisticRegression().fit(pd.concat([train, test])[['age']], pd.concat([train, test]).ill)",
    "other = test.assign(leak=leaky.predict(test[['age']]))",
    "cheat = test.assign(copied=answers.copied)",
    "%zkp_track wait",
    "%zkp_track off",
)


def test_policies_tell_the_pinned_model_from_others_and_from_data(notebook):
    for cell in CELLS:
        notebook.run(cell)
    project, pinned = session.project(), notebook.run("pinned")
    notebook.run("scored.zkp.prove(zkp.confusion('ill', 'guess'))")
    receipts = [project.receipt(line.index) for line in project.log(1_000) if line.status != "committed"]

    def without(*names):
        return [it for it in receipts if not any(f"`{name}`" in it.sentence for name in names)]

    def failed(receipts, **policy):
        audit = zkp.audit(receipts, policy | {"allow": {"untrusted_setup": True}})
        return [f"{finding.rule}: {finding.detail}" for finding in audit.failures]

    honest = without("leaky", "other", "cheat")
    (training,) = (receipt for receipt in honest if receipt.sentence.startswith("`release`"))
    assert training.verify(verifier="native").ok
    assert training.verify(verifier="reference").ok
    assert repr(notebook.run("float(model[-1].coef_[0, 0])"))[:8] not in str(training.file.entry.statement)
    trace = zkp.trace(honest)
    assert [(table.id, table.model) for table in trace.models] == [(pinned.id, "linear")]
    assert {table.name for table in trace.sources} == {"train", "test"}

    rule = {"id": pinned.id, "trained_on": "train"}
    assert failed(honest, models={"release": rule}, tables={"scored": {"from": "test"}}) == []
    from_test, ids = {"scored": {"from": "test"}}, {it.name: {"id": it.id} for it in trace.sources}
    assert "name it under [models]" in failed(honest, tables=from_test)[0]
    assert failed(honest, tables=from_test | ids) == []
    assert "policy demands" in failed(honest, models={"release": rule | {"max_gradient": 1e-9}})[0]
    assert "does not name" in failed(without("cheat"), models={"release": rule})[0]
    (leak,) = failed(without("release", "scored", "cheat"), models={"leaky": {"trained_on": "train"}})
    assert "not shown to be trained on `train` alone" in leak
    data = failed(
        without("release", "scored", "leaky", "other"),
        models={"answers": {}},
        tables={"cheat": {"from": "test"}},
    )
    assert [text.partition(":")[0] for text in data] == ["table", "model"]


@pytest.mark.filterwarnings("ignore:.*deprecated:FutureWarning")
@pytest.mark.parametrize("penalty", ["alpha=4.0", "alpha=0", "C=0.25"])
def test_training_is_proven_with_either_name_of_the_penalty(notebook, penalty):
    fit = CELLS[2].replace("LogisticRegression()", f"LogisticRegression({penalty}, tol=1e-10)")
    for cell in (*CELLS[:2], fit, CELLS[3], "%zkp_track wait", "%zkp_track off"):
        notebook.run(cell)
    project, pinned = session.project(), notebook.run("pinned")
    receipts = [project.receipt(line.index) for line in project.log(1_000) if line.status != "committed"]
    rule = {"id": pinned.id, "trained_on": "train"}
    audit = zkp.audit(receipts, {"models": {"release": rule}, "allow": {"untrusted_setup": True}})
    assert not audit.failures
