"""Inside `withholding_choices`, tables with the same records and the same output give the same statement."""

from __future__ import annotations

from decimal import Decimal
from random import Random

import pyarrow as pa
import pytest

import zkp_nb as zkp
from tests.circuits.differential.choices import Choices
from tests.circuits.differential.comparison import duckdb_result
from tests.circuits.differential.generator import Case
from tests.circuits.differential.single_table import SingleTableProver
from tests.circuits.statements.frames import committed
from tests.circuits.statements.plans.building import select
from tests.stories.methods.conftest import analyst, notebook  # noqa: F401
from zkp_nb.errors import MethodError
from zkp_nb.formats.plan.expressions import Column
from zkp_nb.formats.plan.operators import names_of
from zkp_nb.frontends.sql import plan_of
from zkp_nb.notebook import session
from zkp_nb.proving.evaluation.plans import evaluate_plan
from zkp_nb.proving.statements.plans.settings import strict_plans, withholding_choices
from zkp_nb.proving.statements.plans.statement import evaluation_of
from zkp_nb.proving.statements.plans.strict_types import with_strict_types
from zkp_nb.stories.methods.evaluation.comparison import typed_like_sources
from zkp_nb.table import from_frame

SCHEMA = pa.schema(
    {
        "town": pa.string(),
        "code": pa.int64(),
        "age": pa.int64(),
        "pay": pa.decimal128(9, 2),
        "dose": pa.float64(),
    }
)
CODES = pa.table({"id": [0, 1, 2], "label": ["asthma", "diabetes", "gout"]})
LARGE = "GROUP BY town HAVING count(*) > 7 ORDER BY town"

QUERIES = {
    "rounded counts": f"SELECT town, round_even(count(*) / 5, 0) * 5 AS n FROM t WHERE age >= 18 {LARGE}",
    "suppression": "SELECT town < 'Z' AS main, CASE WHEN count(*) > 40 THEN sum(pay) END AS total FROM t "
    "GROUP BY 1 ORDER BY 1",
    "crosstab": f"SELECT town, count(*) FILTER (code = 0) AS a, count(*) FILTER (code = 1) AS b FROM t {LARGE}",
    "distinct": f"SELECT town, count(DISTINCT age) AS ages FROM t {LARGE}",
    "decimals": f"SELECT town, sum(pay) AS s, avg(pay) AS m, median(pay * 2) AS q FROM t {LARGE}",
    "floats": f"SELECT town, sum(dose) AS s, avg(dose) AS m, median(dose) AS q FROM t {LARGE}",
    "spread": f"SELECT town, round(stddev(dose), 2) AS a, stddev(pay) AS b FROM t {LARGE}",
    "rates": f"SELECT town, round(100 * avg(dose / age) / avg(dose), 1) AS r, sum(pay) / sum(age) AS p FROM t {LARGE}",
    "join": f"SELECT town, count(*) AS n FROM t JOIN u ON code = id WHERE label <> 'gout' {LARGE}",
    "left join": f"SELECT town, count(label) AS n FROM t LEFT JOIN u ON code = id {LARGE}",
    "semi join": f"SELECT town, count(*) AS n FROM t WHERE code IN (SELECT id FROM u) {LARGE}",
    "ranks": "SELECT town, sum(r) AS s, max(c) AS c FROM (SELECT town, rank() OVER w AS r, "
    "sum(pay) OVER (w ROWS UNBOUNDED PRECEDING) AS c "
    f"FROM t WINDOW w AS (PARTITION BY town ORDER BY age, pay)) {LARGE}",
}


def patients(seed):
    """Two large towns that are always the same, and small ones whose number, names and values follow the seed."""

    def row(random, town, scale, codes):
        pay = Decimal(random.randint(100, 999) * scale) / 100
        cells = (
            town,
            random.randrange(codes),
            random.randint(10, 90) * scale,
            pay,
            random.uniform(1, 2) * scale,
        )
        return dict(zip(SCHEMA.names, cells, strict=True))

    fixed, random = Random(0), Random(seed)
    rows = [row(fixed, town, 1, 3) for town in ("North", "South") * 125]
    towns = ["Zell" * (1 + seed) + str(at % (3 + 7 * seed)) for at in range(20)]
    rows += [row(random, town, 300**seed, 3 + seed) for town in towns]
    random.shuffle(rows)
    return pa.Table.from_pylist(rows, SCHEMA)


def prover_of(query, table, strings="packed", codes=CODES):
    frames = {"t": table, "u": codes} if " u" in query else {"t": table}
    plan = plan_of(query, {name: frame.column_names for name, frame in frames.items()})
    tables = {name: Choices(strings=strings).input_table(name, frame) for name, frame in frames.items()}
    return SingleTableProver(plan, tables, 3, checks_witness=True)


def result_of(query, table, codes=CODES):
    return duckdb_result(Case(query, {"t": table, "u": codes}))[0]


def public_part(prover, output):
    evaluation = evaluation_of(prover.plan, prover.inputs, committed(output, "result"))
    shapes = [(table.n_rows, [column.type for column in table.columns]) for table in evaluation.witnesses]
    return evaluation.fields, shapes, evaluation.deviations


@pytest.mark.parametrize(
    ("name", "strings"),
    [*((name, "packed") for name in QUERIES), ("suppression", "hashed"), ("join", "hashed")],
)
def test_small_groups_do_not_change_the_statement(name, strings):
    provers = [prover_of(QUERIES[name], patients(seed), strings) for seed in range(3)]
    output = Choices(strings=strings).output_table(result_of(QUERIES[name], patients(0)))
    assert public_part(provers[0], output) != public_part(provers[2], output)
    with withholding_choices():
        parts = [public_part(prover, output) for prover in provers]
        assert [deviations for *_, deviations in parts] == [[], [], []]
        assert parts == [parts[0]] * 3
        assert not provers[2].claim(output), "the result must stay exact"
    assert parts[0][0]["total_order"]


def test_a_repeated_key_is_a_deviation():
    codes, query = pa.concat_tables([CODES, CODES]), QUERIES["join"]
    output = Choices().output_table(result_of(query, patients(0), codes))
    with withholding_choices():
        *_, deviations = public_part(prover_of(query, patients(0), codes=codes), output)
    assert "keys may repeat" in deviations[0]


@pytest.mark.parametrize(("outlier", "count"), [(1e5 / 3, 0), (1e10 * 3**0.5, 1)])
def test_a_receipt_lists_only_deviations(project, outlier, count):
    table = pa.table({"dose": [1 / 3, 2 / 7, outlier]})
    query = "SELECT round(avg(dose), 1) AS mean FROM t"
    with withholding_choices():
        receipt = project.prove(result_of(query, table), [zkp.query(query, t=table)])
    verdict = zkp.verify(receipt.to_bytes())
    assert (verdict.ok, verdict.exact) == (True, True)
    assert ["largest magnitude of dose" in line for line in receipt.disclosed.properties] == [True] * count


def test_a_deviation_is_logged_only_once_it_is_accepted(analyst):  # noqa: F811
    zkp.set_disclosure(outputs_only=True)
    code = "out = staff.merge(staff[['grade']], on='grade').groupby('sex').size().reset_index(name='n')"
    with pytest.raises(MethodError, match="keys may repeat"):
        analyst.publish(code, None)
    assert session.project().ledger.size == 0
    zkp.set_disclosure(publish=["properties"])
    assert "keys may repeat" in analyst.publish(code, None).disclosed.properties[0]


@pytest.mark.parametrize("name", ["decimals", "floats", "spread", "rates"])
def test_small_groups_do_not_change_a_strict_statement(name):
    provers = [prover_of(QUERIES[name], patients(seed)) for seed in (0, 2)]
    query, tables = provers[0].plan, provers[0].inputs
    plan = select(query, **{column: Column(name=column) for column in names_of(query, {"t": SCHEMA.names})})
    output = with_strict_types(
        typed_like_sources(from_frame(evaluate_plan(plan, tables).table), tables), plan, tables
    )
    with withholding_choices(), strict_plans():
        first, second = (public_part(prover, output) for prover in provers)
    assert first == second
    assert not first[-1]
