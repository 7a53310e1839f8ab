"""Limits, windows, quantiles, subqueries, outer joins, quotients and unions over partitions."""

from __future__ import annotations

import pyarrow as pa
import pytest

import zkp_nb as zkp
from tests.circuits.differential.partitions import PartitionProver
from tests.circuits.partitions.claims_helpers import result_of
from tests.circuits.partitions.conftest import SHOPS, sales_table
from tests.circuits.partitions.query_shapes_helpers import SHAPES, TIED_LIMIT, TIED_WINDOW, prove
from zkp_nb.errors import StatementError, StatementFalse
from zkp_nb.frontends.sql import plan_of
from zkp_nb.table import from_frame

pytestmark = pytest.mark.slow("circuits")


VARIANTS = [
    "SELECT * FROM sales ORDER BY bonus DESC NULLS FIRST, units LIMIT 4 OFFSET 2",
    "SELECT units / shop AS r FROM sales ORDER BY r LIMIT 2",
    "SELECT units FROM sales ORDER BY city, day LIMIT 2",
    "SELECT shop FROM sales ORDER BY shop LIMIT 2",
    "SELECT units FROM sales WHERE shop > 9 ORDER BY units LIMIT 2",
    "SELECT sum(units) AS s FROM (SELECT * FROM sales ORDER BY day LIMIT 100)",
    "(SELECT units FROM sales ORDER BY units LIMIT 2) UNION ALL (SELECT units FROM sales ORDER BY day LIMIT 2)",
    "SELECT DISTINCT ON (city) city, units FROM sales ORDER BY city, day DESC",
    "SELECT units FROM sales QUALIFY row_number() OVER (PARTITION BY shop ORDER BY greatest(price, 18) DESC) = 1",
    "SELECT units FROM sales QUALIFY dense_rank() OVER (PARTITION BY city ORDER BY shop) < 3",
    "SELECT units FROM sales QUALIFY rank() OVER (PARTITION BY city ORDER BY shop) = 1",
    "SELECT sum(units) AS s "
    "FROM (SELECT *, row_number() OVER (PARTITION BY shop ORDER BY day) AS n FROM sales) WHERE n = 2",
    "SELECT units - lag(units) OVER (PARTITION BY shop ORDER BY day) AS step FROM sales",
    "SELECT sum(units) OVER (PARTITION BY shop ORDER BY day) AS running FROM sales",
    "SELECT shop, arg_max(units, day) AS u, count(*) AS n FROM sales GROUP BY shop",
    "SELECT median(price) AS m, quantile_cont(units, 0.9) AS q, quantile_cont(bonus, 1) AS top FROM sales",
    "SELECT city, quantile_cont(shop, 0.25) AS q, median(DISTINCT shop) AS m FROM sales GROUP BY city",
    "SELECT price, median(bonus) AS m FROM sales GROUP BY price",
    "SELECT median(units) AS m FROM sales WHERE shop > 9",
    "SELECT shop, median(units) AS m FROM sales WHERE shop > 9 GROUP BY shop",
    "SELECT median(day) AS m FROM sales",
    "SELECT count(*) AS n FROM sales WHERE price > (SELECT median(price) FROM sales)",
    "SELECT units FROM sales a WHERE price > (SELECT 1.1 * avg(price) FROM sales b WHERE a.shop = b.shop)",
    "SELECT units FROM sales QUALIFY bonus > avg(bonus) OVER (PARTITION BY city)",
    "SELECT units FROM sales QUALIFY units > avg(units) OVER () ORDER BY units LIMIT 2",
    "SELECT shop, sum(units) / (SELECT sum(units) FROM sales) AS share FROM sales GROUP BY shop",
    "SELECT id, count(units) AS n, sum(price) AS s, max(day) AS d "
    "FROM shops LEFT JOIN sales ON id = shop + 1 GROUP BY id",
    "SELECT rate, city, day FROM sales RIGHT JOIN shops ON id = shop AND units > 20 * rate",
    "SELECT id, city FROM (SELECT id % 2 AS id FROM shops) FULL JOIN sales ON id = shop",
    "SELECT id FROM shops WHERE id IN (SELECT shop + 1 FROM sales) AND rate < 2",
    "SELECT id FROM shops WHERE NOT EXISTS (SELECT 1 FROM sales WHERE id = shop + 1)",
    "SELECT count(DISTINCT city) AS n FROM shops LEFT JOIN sales ON id = shop + 1",
    "SELECT shop, avg(price / nullif(bonus, 0)) AS r, sum(units / 3) AS s FROM sales GROUP BY shop",
    "SELECT x, count(*) AS n FROM (SELECT shop AS x FROM sales UNION ALL SELECT price FROM sales) GROUP BY x",
    "SELECT NULL AS city, id FROM shops UNION ALL SELECT city, price FROM sales",
    "SELECT units FROM sales WHERE shop > 9 QUALIFY units > avg(units) OVER (PARTITION BY shop)",
    "SELECT a.id, b.id AS other FROM shops a LEFT JOIN sales ON a.id = shop + 1 LEFT JOIN shops b ON b.id = shop",
    "SELECT id FROM shops WHERE id NOT IN (SELECT shop + 1 FROM sales)",
    "SELECT id, coalesce(day, '2020-01-01') AS d FROM shops LEFT JOIN sales ON id = shop + 1",
    "SELECT shop FROM sales UNION SELECT bonus FROM sales",
    "SELECT units FROM sales UNION ALL SELECT price FROM sales ORDER BY 1 LIMIT 9",
    "SELECT shop, avg(units) AS a FROM sales GROUP BY shop UNION ALL SELECT NULL, avg(units) FROM sales",
]


def weaknesses_of(sql, sales=None, result=None):
    """Checks the witnesses of all checksums, without proofs."""
    tables = {"sales": from_frame(sales or sales_table()), "shops": from_frame(SHOPS)}
    kinds = {
        name: {column.name: column.type.kind for column in table.columns} for name, table in tables.items()
    }
    plan = plan_of(sql, {name: table.names for name, table in tables.items()}, kinds)
    return PartitionProver(plan, tables, ["sales"], True).claim(from_frame(result or result_of(sql)))


@pytest.mark.parametrize("sql", [*SHAPES.values(), *VARIANTS], ids=[*SHAPES, *range(len(VARIANTS))])
def test_the_result_of_duckdb_is_exact(sql):
    assert not weaknesses_of(sql)


@pytest.mark.parametrize(
    "condition",
    [
        "coalesce(day, '2019-01-01') = '2019-01-01 00:00:00'",
        "greatest(day, '2019-01-01') >= '2019-01-01 00:00:00'",
    ],
)
def test_a_string_beside_a_date_is_a_time_in_rows_without_a_partner(condition):
    sql = f"SELECT count(*) AS n FROM shops LEFT JOIN sales ON id = shop + 1 WHERE id = 1 AND {condition}"
    with pytest.raises(StatementFalse):
        weaknesses_of(sql, result=pa.table({"n": [0]}))
    assert not weaknesses_of(sql)


def test_a_limit_that_cuts_through_ties_is_weak():
    assert weaknesses_of(TIED_LIMIT)


def test_a_tie_within_one_partition_is_not_lost():
    sales = pa.table({"shop": [1, 1, 1, 2, 3, 4], "units": [7, 7, 8, 0, 0, 0]})
    assert weaknesses_of(TIED_LIMIT, sales, pa.table({"units": [7, 7]}))


@pytest.mark.parametrize(
    ("values", "median"),
    [([1 / 3, -1 / 7, 9e9 / 7, None, 2 / 3], 0.5), ([-(2**63), 2**63 - 1, 5], 5)],
    ids=["floats", "wide"],
)
def test_a_median_covers_all_64_bits(values, median):
    assert not weaknesses_of(
        "SELECT median(x) AS m FROM sales", pa.table({"x": values}), pa.table({"m": [median]})
    )


@pytest.mark.parametrize(
    ("sql", "words"),
    [
        (TIED_WINDOW, "breaks the ties"),
        ("SELECT units FROM sales WHERE third > (SELECT avg(third) FROM sales)", "with a scale"),
        (
            "SELECT hour(t) FROM (SELECT utc AS t FROM sales UNION ALL SELECT oslo FROM sales)",
            "different zones",
        ),
        (" UNION ALL ".join(f"SELECT sum(units + {at}) FROM sales" for at in range(17)), "several queries"),
    ],
    ids=["ties", "floats", "zones", "stages"],
)
def test_what_has_no_proof_is_named(sql, words):
    sales = sales_table().append_column("third", [[at / 3 for at in range(25)]])
    for name, zone in (("utc", "UTC"), ("oslo", "Europe/Oslo")):
        sales = sales.append_column(name, pa.array(range(25), pa.timestamp("s", zone)))
    with pytest.raises(StatementError, match=words):
        weaknesses_of(sql, sales, pa.table({"units": [1]}))


@pytest.mark.slow("circuits")
@pytest.mark.parametrize("shape", SHAPES)
def test_both_verifiers_accept(shared, shape):
    receipt = prove(shared, SHAPES[shape])
    verdict = zkp.verify(receipt.to_bytes(), query=SHAPES[shape], verifier="both")
    assert verdict.exact, verdict.failure


@pytest.mark.parametrize(
    ("template", "constants"),
    [
        ("SELECT units FROM sales WHERE shop < {} ORDER BY units LIMIT 2", (2, 4)),
        ("SELECT count(*) AS n FROM shops LEFT JOIN sales ON id = shop + {}", (1, 2)),
        ("SELECT count(*) AS n FROM sales WHERE units > (SELECT avg(units - {}) FROM sales)", (1, 100)),
    ],
    ids=["limit", "partners", "average"],
)
def test_sizes_and_choices_do_not_show_hidden_values(shared, template, constants):
    def public(constant):
        with shared[0].dry_run() as dry:
            file = prove((dry, shared[1]), template.format(constant)).file
        sizes = [file.records()[table].n_rows for table in file.entry.statement["witnesses"]]
        return sizes, [part.statement["parameters"]["choices"] for part in file.entry.parts]

    assert public(constants[0]) == public(constants[1])
