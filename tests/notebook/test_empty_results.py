"""That no row violates a rule is proven from code and from claims, confirmed as a query, and required by a policy."""

from __future__ import annotations

import pytest

import zkp_nb as zkp
from zkp_nb.errors import StatementFalse
from zkp_nb.notebook.tracking import tracker as tracking
from zkp_nb.verification.auditing import PolicyError

SHOP = """
import duckdb, pandas as pd, polars as pl, zkp_nb as zkp
sales = pd.DataFrame({"id": [1, 2, 3, 4], "shop": ["a", "b", "a", "c"], "price": [9.5, 20.25, None, 7.0]})
shops = pd.DataFrame({"shop": ["a", "b", "c", "d"], "least": [9, 8, 5, 1]})
"""
CHEAP = "SELECT id, price FROM sales JOIN shops ON sales.shop = shops.shop WHERE price < least"


@pytest.fixture
def shop(notebook):
    return notebook.begin(SHOP, "sales", "shops")


@pytest.mark.slow("workflows", one_in=4)
@pytest.mark.parametrize(
    "code",
    [
        "zkp.sql('SELECT shop, count(*) AS n FROM sales GROUP BY shop HAVING count(*) > 2 ORDER BY n')",
        "duckdb.sql('SELECT * FROM sales WHERE shop NOT IN (SELECT shop FROM shops)').df()",
        "sales[sales.duplicated('id')]",
        "sales.merge(shops).query('price < least')",
        "pl.from_pandas(sales).join(pl.from_pandas(shops), on='shop', how='anti')",
    ],
)
def test_code_that_leaves_no_row(shop, code):
    shop.run(f"out = {code}")
    (sentence,) = shop.proven("%zkp_prove out")
    assert sentence.startswith("`out` is exactly the result of")
    assert sentence.endswith("`out` has no rows.")


@pytest.mark.slow("workflows", one_in=3)
@pytest.mark.parametrize(
    ("frame", "true", "false"),
    [
        ("sales", "zkp.anti_join(shops, 'shop')", "zkp.anti_join(shops.tail(3), 'shop')"),
        ("sales", "zkp.semi_join(shops.head(0), 'id', 'least')", "zkp.semi_join(shops, 'id', 'least')"),
        (
            "sales[['id']]",
            "zkp.query('SELECT id FROM sales, t WHERE id = least', t=shops.head(0))",
            "zkp.query('SELECT id FROM sales, t WHERE id = least', t=shops)",
        ),
    ],
)
def test_claims_that_leave_no_row(shop, frame, true, false):
    shop.run(f"out = {frame}.head(0)")
    with pytest.raises(StatementFalse):
        shop.run(f"out.zkp.prove({false}, parents=sales)")
    assert shop.proven(f"out.zkp.prove({true}, parents=sales)")[-1].endswith("`out` has no rows.")


def audit(receipt, **rule):
    tables = {"cheap": {"from": ["sales", "shops"], "max_rows": 0, **rule}}
    return zkp.audit(receipt, {"allow": {"untrusted_setup": True}, "tables": tables})


def test_a_reader_confirms_and_requires_it(shop):
    shop.run(f"cheap = zkp.sql({CHEAP!r})")
    receipt = shop.run("%zkp_prove cheap")
    verdict = zkp.verify(receipt, query=CHEAP, verifier="both")
    assert verdict.exact, verdict.failure
    assert "is the result of your query. It has no rows." in verdict.checks[-1].detail
    assert audit(receipt, query=CHEAP).ok
    assert audit(receipt, query=CHEAP.replace("<", ">")).status == "failed"
    with pytest.raises(PolicyError, match="any table meets after some filter"):
        audit(receipt)


def test_a_policy_fails_for_one_row_too_many(shop):
    query = f"{CHEAP} + 1"
    shop.run(f"cheap = zkp.sql({query!r})")
    receipt = shop.run("%zkp_prove cheap")
    (failed,) = (finding for finding in audit(receipt, query=query).findings if not finding.ok)
    assert failed.detail == "`cheap` has 1 row, more than 0."
    assert audit(receipt, query=query, max_rows=1).ok


@pytest.mark.slow("workflows")
@pytest.mark.parametrize("is_tracked", [False, True])
def test_each_question_has_its_own_answer(shop, is_tracked):
    shop.run("%zkp_track on --log-all" if is_tracked else "pass")
    for name, test in (("low", "id < 0"), ("high", "id > 9"), ("low", "id < 1")):
        shop.run(f"{name} = sales[sales.{test}]")
        if is_tracked:
            shop.run("%zkp_track wait")
            version = tracking.current().versions()[-1]
            assert (version.dataset.name, test in version.receipt.sentence) == (name, True)
        sentence = shop.run(f"%zkp_prove {name}").sentence
        assert sentence.startswith(f"`{name}` is exactly")
        assert test in sentence


@pytest.mark.slow("workflows", one_in=3)
@pytest.mark.parametrize("tracking", ["pass", "%zkp_track on --log-all"])
@pytest.mark.parametrize("assignment", ["", "out = "])
def test_two_tables_with_equal_rows_keep_their_names(notebook, assignment, tracking):
    notebook.run(tracking)
    query = "SELECT a.x, b.x AS y FROM a JOIN b ON a.x < b.x"
    notebook.run(
        "import pandas as pd, zkp_nb as zkp\na = pd.DataFrame({'x': [1, 2]})\nb = pd.DataFrame({'x': [1, 2]})"
    )
    notebook.run(f"out = zkp.sql({query!r})")
    notebook.proven(
        "receipt = out.zkp.prove(); receipt"
        if assignment
        else f"receipt = zkp.sql({query!r}).zkp.prove(); receipt"
    )
    verdict = zkp.verify(notebook.run("receipt"), query=query)
    assert verdict.exact, verdict.failure
