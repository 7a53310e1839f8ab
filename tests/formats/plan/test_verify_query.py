"""`zkp verify --query` confirms the query that a receipt proves, and no other."""

import pandas as pd
import pytest

import zkp_nb as zkp
from zkp_nb import Project, verify
from zkp_nb.cli import run
from zkp_nb.formats.receipt import ProvenStep
from zkp_nb.proving.disclosure.written import Written
from zkp_nb.proving.project.queries import Query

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
    assert not verdict.valid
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


def confirmation(project, query, result):
    verdict = proven(project, query, result=pd.DataFrame(result)).verify(query=query)
    return verdict.ok, verdict.checks[-1].detail


def test_a_weak_step_is_confirmed_as_weak(project):
    ok, detail = confirmation(project, "SELECT price + 1 AS up FROM sales LIMIT 2", {"up": [10, 8]})
    assert ok
    assert "The proof is weak." in detail


def test_an_approximate_step_is_confirmed_as_approximate(project):
    ok, detail = confirmation(project, "SELECT sum(price) / 3 AS third FROM sales", {"third": [26 / 3]})
    assert ok
    assert "approximate" in detail


def test_a_null_for_a_division_by_zero_is_pointed_out(project):
    query = "SELECT 12 / (shop - 1) AS part FROM sales"
    ok, detail = confirmation(project, query, {"part": [None, None, 12, 12, 6]})
    assert ok
    assert "Where a divisor is zero, the result has null in part" in detail


def test_rows_that_a_division_by_zero_drops_are_not_confirmed(project):
    query = "SELECT count(*) AS n FROM sales WHERE price / (shop - 1) > 0"
    ok, detail = confirmation(project, query, {"n": [3]})  # 5 in DuckDB
    assert not ok
    assert "nullif" in detail


@pytest.fixture(scope="module", params=["Sales", "SALES"])
def substituted(request, project):
    """One file with two genuine steps: `sales` is filtered into a table of a similar name, which the query reads."""
    sales, shop = project.commit(SALES, "sales"), {"Sales": 1, "SALES": 2}[request.param]
    few = SALES[SALES.shop == shop]
    first = project.prove(few, [zkp.filter(f"shop == {shop}")], parents=sales, name=request.param)
    total = pd.DataFrame({"total": [few.price.sum()]})
    last = project.prove(
        total, [zkp.query("SELECT sum(price) AS total FROM sales")], parents=few, name="total"
    )
    a, b = (project.receipt(each.file.inclusion.index).file for each in (first, last))
    datasets = {each.record.id: each for each in (*a.datasets, *b.datasets)}
    steps = (ProvenStep(entry=a.entry, inclusion=a.inclusion),)
    changes = {"steps": steps, "datasets": tuple(datasets.values())}
    both = b.model_copy(update={**changes, "version": max(a.version, b.version)})
    return both.to_bytes(), sales.id, project.dataset(few).id


@pytest.mark.parametrize("name", ["sales", "SaLeS", "\N{LATIN SMALL LETTER LONG S}ales"])
def test_a_pin_applies_to_the_table_that_the_query_reads(substituted, name):
    file, whole, part = substituted
    query = "SELECT sum(price) AS total FROM sales"
    assert verify(file, pinned={"sales": whole}).ok
    assert "not the table that you pinned" in verify(file, query=query, pinned={name: whole}).failure
    assert verify(file, query=query, pinned={name: part}).ok


def test_another_receipt_does_not_satisfy_the_pin_of_a_query(project, substituted, tmp_path, capsys):
    query = "SELECT sum(price) AS total FROM sales"
    honest = proven(project, query, result=pd.DataFrame({"total": [26]})).save(tmp_path / "honest.zkp")
    (tmp_path / "other.zkp").write_bytes(substituted[0])
    (tmp_path / "q.sql").write_text(query)
    options = ["--query", str(tmp_path / "q.sql"), "--pin", f"sales={substituted[1]}"]
    assert run(["verify", str(honest), *options]) == 0
    assert run(["verify", str(honest), str(tmp_path / "other.zkp"), *options]) == 1
    assert "other.zkp is not accepted" in capsys.readouterr().err


def test_a_pin_on_a_common_table_expression_fails(substituted):
    query = "WITH total AS (FROM sales) SELECT sum(price) AS total FROM total"
    assert verify(substituted[0], query=query).ok
    pinned = {"total": substituted[1]}
    assert "common table expression" in verify(substituted[0], query=query, pinned=pinned).failure
