"""How often a step evaluates its plan, and when it searches for an operator."""

import pandas as pd
import pytest

import zkp_nb as zkp
from zkp_nb.notebook.tracking.tracker import current
from zkp_nb.proving.disclosure.gate import Gate
from zkp_nb.proving.statements.plans import statement

pytestmark = pytest.mark.slow("workflows")

SALES = pd.DataFrame({"shop": [1, 2, 1, 3, 2, 1], "units": [310, 415, 520, 625, 730, 835]})


def counted(monkeypatch, owner, name):
    calls, real = [], getattr(owner, name)

    def counting(*arguments, **options):
        calls.append(arguments)
        return real(*arguments, **options)

    monkeypatch.setattr(owner, name, counting)
    return calls


@pytest.fixture
def evaluations(notebook, monkeypatch):
    notebook.set(sales=SALES, zkp=zkp)
    notebook.run("%zkp_commit sales")
    return counted(monkeypatch, statement, "evaluated")


def test_a_query_with_private_constants_is_evaluated_once(notebook, evaluations, monkeypatch):
    searches = counted(monkeypatch, Gate, "find_origin")
    notebook.set(text="SELECT shop, sum(units) AS total FROM sales WHERE units > 415 GROUP BY shop")
    notebook.run("out = zkp.sql(text)")
    receipt = notebook.run("%zkp_prove out")
    assert (len(evaluations), len(searches)) == (1, 0)
    assert receipt.verify().exact
    assert "out: constants" in receipt.sentence
    assert "415" not in receipt.sentence


def test_a_displayed_result_is_evaluated_once(notebook, evaluations):
    notebook.run("%zkp_track on --log-all")
    for cell in ("sales.groupby('shop').units.sum()", "%zkp_track wait", "%zkp_track off"):
        notebook.run(cell)
    assert current().versions()[-1].receipt.exact
    assert len(evaluations) == 1


def test_each_wrong_column_costs_one_evaluation(notebook, evaluations):
    columns = ", ".join(f"c{number}=sales.units + {number}" for number in range(8))
    notebook.run(f"out = sales.assign({columns})")
    notebook.shell.user_ns["out"].loc[2, ["c2", "c6"]] = 0  # by no code that is seen
    assert "nothing is proven about c2 and c6" in notebook.run("%zkp_prove out").sentence
    assert len(evaluations) == 2 + 3  # and all columns with the order, and the others with and without it


def test_another_order_of_ties_costs_one_evaluation(notebook, evaluations):
    notebook.run("out = sales.sort_values('shop', kind='stable')")
    out = notebook.shell.user_ns["out"]
    out["units"] = out.units.to_numpy()[[1, 0, 2, 3, 4, 5]]
    assert "ORDER BY shop" in notebook.run("%zkp_prove out").sentence
    assert len(evaluations) == 2


@pytest.mark.parametrize(
    "cell",
    [
        "sales[sales.units > 415]",
        "sales.groupby('shop', as_index=False).units.sum()",
        "duckdb.sql('SELECT * FROM sales LEFT JOIN shops USING (shop)').df()",
        "duckdb.sql('SELECT * FROM sales UNION ALL SELECT * FROM more').df()",
    ],
)
def test_code_that_has_a_plan_is_proven_by_it(notebook, evaluations, cell):
    notebook.set(shops=pd.DataFrame({"shop": [1, 2], "rent": [900, 750]}), more=SALES.tail(5) + 7)
    notebook.begin("import duckdb", "shops", "more").run(f"out = {cell}")
    assert notebook.run("out.zkp.prove(dry_run=True)").steps == ("plan",)
