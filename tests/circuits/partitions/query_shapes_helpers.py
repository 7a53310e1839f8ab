"""What test_query_shapes.py shares with other tests."""

from __future__ import annotations

import zkp_nb as zkp
from tests.circuits.partitions.claims_helpers import result_of
from tests.circuits.partitions.conftest import SHOPS

SHAPES = {
    "top": "SELECT units, city FROM sales ORDER BY units DESC LIMIT 3",
    "latest": "SELECT shop, units FROM sales QUALIFY row_number() OVER (PARTITION BY shop ORDER BY day DESC) = 1",
    "median": "SELECT shop, median(bonus) AS m FROM sales GROUP BY shop",
    "above": "SELECT units FROM sales WHERE units > (SELECT avg(units) FROM sales)",
    "left": "SELECT id, units FROM shops LEFT JOIN sales ON id = shop + 1",
    "quotient": "SELECT avg(units / nullif(shop, 0)) AS r FROM sales",
    "union": "SELECT units FROM sales UNION ALL SELECT id FROM shops",
}

TIED_LIMIT = "SELECT units FROM sales ORDER BY shop LIMIT 2"
TIED_WINDOW = "SELECT units FROM sales QUALIFY row_number() OVER (PARTITION BY city ORDER BY shop) = 1"


def prove(shared, sql, result=None):
    project, sales = shared
    parents = [sales, project.commit(SHOPS, "shops")]
    return project.prove(result or result_of(sql), [zkp.query(sql)], name="result", parents=parents)
