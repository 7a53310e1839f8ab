"""`zkp verify --query` confirms the query that a receipt proves, and no other."""

import pandas as pd
import pytest

from zkp_nb import Project, verify
from zkp_nb.cli import run
from zkp_nb.disclosure.written import Written
from zkp_nb.project.queries import Query

SALES = pd.DataFrame({"shop": [1, 1, 2, 2, 3], "price": [5, 7, 1, 9, 4], "units": [1, 2, 3, 4, 5]})
RESULT = pd.DataFrame({"shop": [1, 2], "total": [12, 9]})
QUERY = (
    "SELECT shop, sum(price) AS total FROM sales WHERE price > (SELECT min(units) FROM sales) AND units < 5"
    " GROUP BY shop ORDER BY shop"
)


@pytest.fixture(scope="module")
def project(tmp_path_factory):
    opened = Project(tmp_path_factory.mktemp("project"))
    yield opened
    opened.close()


def proven(project, query, table="sales", result=RESULT):
    sales = project.commit(SALES, "sales")
    asked = Query(query, {table: sales.id})
    return project.prove(result, parents=sales, derivation=asked, written=Written.of_claims([query]))


@pytest.fixture(scope="module")
def receipt(project):
    return proven(project, QUERY)


def test_the_query_is_confirmed_in_any_formatting(receipt):
    verdict = receipt.verify(query=f"-- totals\n{QUERY.lower().replace(' ', '  ')};\n")
    assert verdict.exact, verdict.failure
    assert verdict.checks[-1].detail.endswith("is the result of your query.")


@pytest.mark.parametrize(
    ("old", "new"),
    [
        ("< 5", "< 6"),
        ("< 5", "<= 5"),
        ("sum(price)", "sum(units)"),
        ("min(", "max("),
        ("ORDER BY shop", "ORDER BY shop DESC"),
        ("sales", "returns"),
        ("units < 5", "units LIKE '5'"),
        (QUERY, ""),
    ],
)
def test_a_changed_query_is_not_confirmed(receipt, old, new):
    verdict = verify(receipt, query=QUERY.replace(old, new))
    assert not verdict.ok
    assert "cannot confirm" in verdict.failure


def test_a_table_must_have_been_committed_under_its_name_in_the_query(project):
    query = QUERY.replace("sales", "returns").replace("total", "returned")
    other = proven(project, query, "returns", RESULT.rename(columns={"total": "returned"}))
    assert other.verify().exact
    assert "'returns' was committed as 'sales'" in other.verify(query=query).failure


def test_columns_with_other_names_are_pointed_out(project):
    other = proven(project, QUERY, result=RESULT.rename(columns={"total": "profit"}))
    assert "profit is the query's total" in other.verify(query=QUERY).checks[-1].detail


def test_a_commitment_confirms_no_query(project):
    assert "holds no proof" in verify(project.commit(SALES, "sales").receipt, query=QUERY).failure


def test_a_table_given_with_the_query_must_be_its_result(project, receipt):
    assert verify(receipt, query=QUERY, table=RESULT, opening=project.opening(RESULT)).ok
    source = {"table": SALES, "opening": project.opening(SALES)}
    assert verify(receipt, **source).ok
    assert "not the result" in verify(receipt, query=QUERY, **source).failure


def test_the_command(receipt, tmp_path, capsys):
    file = tmp_path / "totals.sql"
    command = ["verify", str(receipt.save(tmp_path / "totals.zkp")), "--query", str(file)]
    assert run(command) != 0
    assert "totals.sql" in capsys.readouterr().err
    file.write_text(QUERY, encoding="utf-8-sig")
    assert run(command) == 0
    assert "is the result of your query" in capsys.readouterr().out
    file.write_text(QUERY.replace("< 5", "< 4"))
    assert run(command) == 1
    assert "cannot confirm" in capsys.readouterr().err
