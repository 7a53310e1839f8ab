"""The query that a receipt prints approves that step in a policy, and no other."""

import re

import pytest

import zkp_nb as zkp
from tests.notebook.conftest import notebook  # noqa: F401

STAFF = """
import pandas as pd, zkp_nb as zkp
staff = pd.DataFrame({"pay": [31, 47, 12, 47, 90, 55, 68, 23], "hours": [1, 2, 0, 2, 3, 1, 2, 1]})
"""


@pytest.fixture
def prove(notebook):  # noqa: F811
    notebook.begin(STAFF, "staff")

    def receipt_and_query(code):
        notebook.run(f"out = {code}")
        receipt = notebook.run("out.zkp.prove()")
        return receipt, re.search(r" of ((?:WITH|SELECT) .*)\.$", receipt.sentence)[1]

    return receipt_and_query


def accepts(receipt, query):
    audit = zkp.audit(receipt, {"tables": {"out": {"from": "staff", "query": query}}})
    (finding,) = (finding for finding in audit.findings if finding.rule == "query")
    return finding.ok


@pytest.mark.slow("workflows")
def test_a_printed_query_accepts_only_its_step(prove):
    code = "staff.assign(band=pd.qcut(staff.pay.rank(method='first'), 4, labels=False))"
    receipt, query = prove(code)
    assert accepts(receipt, f"\n{query};\n")
    assert accepts(receipt, query.rpartition(" ORDER BY ")[0])
    assert not accepts(receipt, f"{query} DESC")
    assert not accepts(prove(code.replace("'first'", "'first', ascending=False"))[0], query)


def test_an_order_that_picks_rows_cannot_be_left_out(prove):
    receipt, query = prove("staff.nlargest(3, 'pay')")
    assert accepts(receipt, query)
    assert not accepts(receipt, query.rpartition(" ORDER BY ")[0])


def test_a_query_that_means_something_else_in_duckdb_is_refused(prove):
    assert not accepts(*prove("zkp.sql('SELECT pay FROM staff WHERE pay / hours < 30')"))
