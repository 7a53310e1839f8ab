"""What a notebook proves of a model's predictions: the model stays hidden until the user names it."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.notebook.conftest import Notebook
from zkp_nb.errors import StatementError
from zkp_nb.notebook import session

pytestmark = pytest.mark.slow("workflows")

pytest.importorskip("sklearn")

MODEL = """
from sklearn.tree import DecisionTreeClassifier
cols = ["price", "count"]
model = DecisionTreeClassifier(max_depth=1, min_samples_leaf=10).fit(sales[cols], sales["price"] > 11)
scored = sales.copy()
scored["dear"] = model.predict(scored[cols])
"""
HIDDEN = "predicted_class("
THRESHOLD = b"11.05"
SPLIT = "CASE WHEN price < 11.055 THEN FALSE ELSE TRUE END AS dear"


def logged() -> bytes:
    """All that the readers of the ledger see."""
    ledger = session.project().ledger
    return b"\n".join(each.entry.leaf() for each in ledger.entries(0, ledger.size))


@pytest.fixture
def scored(sales: Notebook) -> Notebook:
    sales.run(MODEL)
    return sales


def test_a_model_is_told_once_the_user_names_it(scored: Notebook) -> None:
    receipt = scored.run("scored.zkp.prove()")
    assert receipt.exact
    assert HIDDEN in receipt.sentence
    assert THRESHOLD not in logged()
    receipt = scored.run('import zkp_nb as zkp\nscored.zkp.prove(zkp.predicted("dear", model))')
    assert SPLIT in receipt.sentence
    # The readers know it now.
    cheap = "cheap = sales[sales.price < 15].copy()\ncheap['dear'] = model.predict(cheap[cols])"
    receipt = scored.run(f"{cheap}\ncheap.zkp.prove()")
    assert SPLIT in receipt.sentence
    assert receipt.exact
    # Here the code cannot be followed, so the published model is tried on the data.
    scored.run("again = sales.copy()\nagain['high'] = eval('model.predict(sales[cols])')")
    assert "price < 11.055" in scored.run("again.zkp.prove()").sentence
    scored.run("model.fit(sales[cols], sales['price'] > 16)\nscored['dear'] = model.predict(scored[cols])")
    assert HIDDEN in scored.run("scored.zkp.prove()").sentence


def test_a_reason_says_nothing_of_the_model(scored: Notebook) -> None:
    scored.run("model = DecisionTreeClassifier().fit(sales[cols], sales['id'] == 3)")
    scored.run("scored['dear'] = model.predict(scored[cols])")
    assert HIDDEN in scored.run("scored.zkp.prove()").sentence
    with pytest.raises(StatementError, match="fitted to fewer than 10 rows"):
        scored.run('%zkp_prove scored predicted("dear", model)')


def test_readers_of_another_ledger_do_not_know_it(
    scored: Notebook, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    assert scored.run('%zkp_prove scored predicted("dear", model)').status == "proven"
    monkeypatch.setenv("ZKP_NB_PROJECT", str(tmp_path / "other"))
    scored.run("%zkp_commit sales")
    assert HIDDEN in scored.run("scored.zkp.prove()").sentence


@pytest.mark.parametrize(
    "code",
    [
        "out = sales[model.predict(sales[cols])]",
        "out = sales.assign(dear=model.predict(sales[cols]) * 2)",
        "out = sales.assign(dear=np.where(model.predict(sales[cols]), 'yes', 'no'))",
        "out = sales.merge(sales[['id']].assign(dear=model.predict(sales[cols])), on='id')",
        "few = sales[model.predict(sales[cols])].groupby('state').price.max().reset_index(name='most')\n"
        "out = sales.merge(few, on='state')",
    ],
)
def test_code_around_predictions_tells_no_model_either(scored: Notebook, code: str) -> None:
    scored.run(f"{code}\nout.zkp.prove()")
    assert THRESHOLD not in logged()


def test_float_predictions_and_a_fact_about_them(sales: Notebook) -> None:
    sales.run(
        "import zkp_nb as zkp\nfrom sklearn.linear_model import LinearRegression\n"
        "cols = ['count', 'price']\nmodel = LinearRegression().fit(sales[cols], sales['id'] % 17)\n"
        "out = sales.assign(guess=model.predict(sales[cols]))"
    )
    proven = sales.proven(
        "out.zkp.prove(zkp.predicted('guess', model), zkp.prediction_errors('id', 'guess'))"
    )
    assert "count * " in proven[-1].replace('"', "")
    assert "guess has a mean error of" in proven[-1]


def test_rounded_predictions_of_a_published_model_are_exact(sales: Notebook) -> None:
    sales.run(
        "import zkp_nb as zkp\n"
        "from sklearn.ensemble import RandomForestRegressor\ncols = ['count', 'price']\n"
        "model = RandomForestRegressor(3, max_depth=1, min_samples_leaf=10, random_state=0)\n"
        "model.fit(sales[cols], sales['id'] % 17)\n"
        "out = sales.assign(guess=model.predict(sales[cols]))"
    )
    assert sales.run("out.zkp.prove(zkp.predicted('guess', model))").exact
    sales.run(
        "few = sales[sales.id > 5]\nfew.zkp.prove()\nmore = few.assign(guess=model.predict(few[cols]).round(4))"
    )
    receipt = sales.run("more.zkp.prove()")
    assert receipt.exact, (receipt.sentence, receipt.disclosed.withheld)


def test_code_around_a_published_pipeline_is_one_plan(sales: Notebook) -> None:
    sales.run(
        "import zkp_nb as zkp\nfrom sklearn.pipeline import make_pipeline\n"
        "from sklearn.preprocessing import StandardScaler\nfrom sklearn.tree import DecisionTreeClassifier\n"
        "cols = ['count', 'price']\ntree = DecisionTreeClassifier(max_depth=1, min_samples_leaf=10)\n"
        "model = make_pipeline(StandardScaler(), tree).fit(sales[cols], sales['id'] % 3 == 0)\n"
        "out = sales.assign(p=model.predict_proba(sales[cols])[:, 1])"
    )
    code = "few = sales[sales.id > 5]\nfew = few.assign(q=model.predict_proba(few[cols])[:, 0] * 2)\nfew.zkp.prove()"
    assert "predicted_score(model" in sales.run(code).sentence
    assert sales.run("out.zkp.prove(zkp.predicted('p', model, method='predict_proba'))").exact
    receipt = sales.run(code)
    assert receipt.exact
    assert "CASE WHEN" in receipt.sentence
    assert not receipt.disclosed.withheld
