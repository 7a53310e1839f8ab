"""Claims about a partitioned dataset say what they say about the same table in memory."""

from __future__ import annotations

from contextlib import closing

import pyarrow as pa
import pyarrow.parquet as pq
import pytest

import zkp_nb as zkp
from tests.circuits.partitions.claims_helpers import result_of
from tests.circuits.partitions.conftest import SHOPS, in_partitions, sales_table
from zkp_nb.errors import StatementError, StatementFalse
from zkp_nb.proving.project import Project

pytestmark = pytest.mark.slow("circuits", one_in=3)


FACTS = [
    zkp.sum("units", "price"),
    zkp.mean("bonus"),
    zkp.variance("units"),
    zkp.nulls("city", "bonus"),
    zkp.not_null("units"),
    zkp.minimum("bonus"),
    zkp.maximum("day"),
    zkp.min_max("units"),
    zkp.between("shop", 1, 4),
    zkp.share("not (bonus > 10) and city != 'Oslo'"),
    zkp.value_counts("city"),
    zkp.group_by(["shop", "city"], ["bonus"]),
]


@pytest.mark.slow("circuits", one_in=9)
@pytest.mark.parametrize("claim", FACTS, ids=repr)
def test_a_fact_reads_as_for_one_table(shared, project, claim):
    large, sales = shared
    verdict = zkp.verify(large.prove(sales, [claim]).to_bytes())
    with project.dry_run() as dry:
        expected = dry.prove(sales_table(), [claim], name="sales")
    assert verdict.exact, verdict.failure
    assert verdict.sentence == expected.sentence
    assert verdict.results.to_dict() == expected.results.to_dict()
    assert verdict.tables == {"sales": sales.id}


@pytest.mark.quick
def test_both_verifiers_accept_several_claims(shared):
    project, sales = shared
    receipt = project.prove(sales, [zkp.sum("units"), zkp.value_counts("shop")])
    verdict = receipt.verify(verifier="both")
    assert verdict.ok, verdict.failure
    assert verdict.results["sum"] == sum(sales_table()["units"].to_pylist())
    assert receipt.file.version == receipt.file.entry.version == 6
    assert {record.version for part in receipt.file.entry.parts for record in part.records} == {5}


QUERIES = [
    "SELECT shop, units * price AS total, city FROM sales WHERE units > 20",
    "SELECT units FROM sales WHERE units > 1000",
    "SELECT price * 4 AS coarser FROM sales",
    "SELECT city, COUNT(*) AS n, SUM(bonus) AS b, MAX(bonus) AS top FROM sales WHERE shop < 4 GROUP BY city",
    "SELECT shop, AVG(units) AS mean FROM sales GROUP BY shop HAVING COUNT(*) > 3 ORDER BY shop DESC LIMIT 2",
    "SELECT SUM(units) AS total, MIN(units) AS least FROM sales WHERE shop > 9",
    "SELECT shop, MIN(units) AS least FROM sales WHERE shop > 9 GROUP BY shop",
    "SELECT DISTINCT year(day) AS y FROM sales",
    "SELECT units, rate FROM sales LEFT JOIN shops ON shop = id",
    "SELECT rate, SUM(units * rate) AS weighted FROM sales JOIN shops ON shop = id GROUP BY rate",
]


@pytest.mark.slow("circuits", one_in=9)
@pytest.mark.parametrize("sql", QUERIES)
def test_a_query_is_proven(shared, sql):
    project, sales = shared
    shops = project.commit(SHOPS, "shops")
    receipt = project.prove(result_of(sql), [zkp.query(sql)], name="result", parents=[sales, shops])
    verdict = zkp.verify(receipt.to_bytes(), query=sql)
    assert verdict.exact, verdict.failure
    assert "partition" not in verdict.sentence


def test_the_choices_of_the_parts_are_disclosed(shared):
    project, sales = shared
    sql = "SELECT count(*) AS n FROM sales JOIN shops ON shop = id"
    with project.dry_run() as dry:
        receipt = dry.prove(result_of(sql), [zkp.query(sql, sales=sales, shops=SHOPS)], name="n")
    assert receipt.file.entry.parts
    join, *windows = receipt.disclosed.properties
    assert join.startswith("`n`: in the join of")
    assert "the second key is unique" in join
    (window,) = windows
    assert window.startswith("`n`: id in ")
    assert window.endswith("is not negative, and its largest value is at most 4,200,000")


def test_a_filter_discloses_only_the_size_of_its_result(shared, tmp_path):
    project, sales = shared
    kept = result_of("SELECT * FROM sales WHERE price >= 3 AND units < 30 ORDER BY units")
    pq.write_table(kept, tmp_path / "kept.parquet")
    claim = zkp.filter("price >= 3 and units < 30")
    receipt = project.prove(in_partitions(tmp_path / "kept.parquet"), [claim], parents=sales)
    assert receipt.verify().exact
    assert receipt.sentence.startswith("`kept` is exactly the result of SELECT * FROM sales WHERE")
    output = next(each for each in receipt.datasets if each.name == "kept")
    assert [each.n_rows for each in output.partitions] == [10, len(kept) - 10]
    hidden = {record.n_rows for part in receipt.file.entry.parts for record in part.records}
    assert hidden == {10, 5}  # the sizes of the input's partitions


def test_partitions_choose_alike(shared):
    """Only the last partition has a shop without a partner."""
    project, sales = shared
    sql = "SELECT units, rate FROM sales LEFT JOIN shops ON shop = id"
    receipt = project.prove(result_of(sql), [zkp.query(sql, sales=sales, shops=SHOPS)], name="result")
    assert len({str(each.statement["parameters"]["choices"]) for each in receipt.file.entry.parts[:3]}) == 1


@pytest.mark.parametrize(
    ("claim", "frame"),
    [
        (zkp.between("shop", 1, 3), None),
        (zkp.not_null("city"), None),
        (zkp.value_counts("shop", [1, 2, 3]), None),
        (zkp.filter("units > 20"), "SELECT * FROM sales WHERE units > 20 LIMIT 5"),
        (zkp.query("SELECT SUM(units) AS total FROM sales"), "SELECT SUM(units) + 1 AS total FROM sales"),
    ],
    ids=str,
)
def test_a_false_claim_is_refused(shared, claim, frame):
    project, sales = shared
    with pytest.raises(StatementFalse):
        project.prove(result_of(frame) if frame else sales, [claim], parents=sales if frame else ())


@pytest.mark.parametrize(
    ("claim", "words"),
    [
        (zkp.sorted_by("units"), "order of rows"),
        (zkp.same_rows(), "Write it in SQL"),
        (zkp.query("SELECT units FROM sales ORDER BY units OFFSET 3"), "without a limit"),
        (zkp.query("SELECT rank() OVER (ORDER BY day) AS units FROM sales"), "without PARTITION BY"),
        (zkp.query("SELECT units / shop AS units FROM sales"), "Quotients"),
    ],
    ids=str,
)
def test_what_has_no_proof_is_named(shared, claim, words):
    project, sales = shared
    with pytest.raises(StatementError, match=words):
        project.prove(pa.table({"units": [1]}) if claim.sql else sales, [claim], parents=sales)


@pytest.mark.slow("circuits")
def test_a_small_table_with_packed_strings_is_joined(tmp_path, folder):
    cities = pa.table({"town": ["Oslo", "Rome"], "region": ["north", "south"], "note": ["cold", "warm"]})
    sql = "SELECT region, count(*) AS n FROM sales JOIN cities ON city = town GROUP BY region"
    result = pa.table({"region": ["north", "south"], "n": [13, 11]})
    with closing(Project(tmp_path / "project")) as project:
        source = project.commit(cities, "cities")
        sales = project.commit(in_partitions(folder, 20), "sales")
        receipt = project.prove(result, [zkp.query(sql, sales=sales, cities=cities)])
    assert zkp.verify(receipt).ok
    copies = {it.id: it for it in receipt.file.records().values() if it.name == "cities"}
    assert ["length" in it.type for it in copies.pop(source.id).columns] == [True, True, True]
    assert [["length" in it.type for it in copy.columns] for copy in copies.values()] == [
        [False, False, True]
    ]
