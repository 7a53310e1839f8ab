"""Joins of two partitioned datasets, distinct counts and unique keys, which move rows to buckets."""

from __future__ import annotations

from contextlib import closing
from datetime import date, datetime
from decimal import Decimal
from fractions import Fraction

import duckdb
import numpy as np
import pyarrow as pa
import pytest

import zkp_nb as zkp
from tests.circuits.partitions.conftest import in_partitions
from tests.circuits.partitions.datasets_helpers import Counting
from tests.circuits.partitions.forgeries_helpers import UNSATISFIED, check, unchecked
from zkp_nb.circuits.partitions import buckets, statement
from zkp_nb.circuits.partitions.exchanges import MAX_EXCHANGES
from zkp_nb.circuits.partitions.splitting import split
from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.circuits.statement import parse
from zkp_nb.errors import ProofRejected, StatementError, StatementFalse, TableError
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Column
from zkp_nb.formats.records import DatasetRecord
from zkp_nb.proving.project import Project
from zkp_nb.proving.project.partitions import proofs
from zkp_nb.proving.project.partitions.buckets import Spill
from zkp_nb.proving.project.partitions.scratch import Scratch
from zkp_nb.table import ColumnType

pytestmark = pytest.mark.slow("circuits")

ORDERS = pa.table(
    {
        "id": [11, -12, 13, 14, 15, 2**62, 17],
        "buyer": pa.array([1, 2, None, 2, 5, 1, None], pa.int16()),
        "city": ["Oslo", "Rome", None, "Oslo", "Bern", "Rome", None],
        "amount": [Decimal(text) for text in ("1.50", "2.25", "3.00", "2.25", "9.75", "1.50", "4.00")],
        "day": [date(2024, 1, day) for day in (1, 2, 3, 1, 2, 3, 9)],
        "code": ["a", "b", None, "c", "d", "e", None],
        "weight": [1 / 3, 2 / 3, 1 / 3, 1 / 7, 2 / 3, 1 / 3, 1 / 9],
    }
)
BUYERS = pa.table(
    {
        "number": [Decimal("1.0"), Decimal("2.0"), Decimal("2.5"), None, Decimal("4.0")],
        "home": ["Oslo", "Oslo", "Rome", None, "Riga"],
        "since": [datetime(2024, 1, day, hour) for day, hour in ((1, 0), (2, 0), (3, 5), (9, 0), (1, 0))],
    }
)


def result_of(sql):
    connection = duckdb.connect(config={"threads": 1})  # for the same order of rows in every call
    connection.register("orders", ORDERS)
    connection.register("buyers", BUYERS)
    return pa.table(connection.sql(sql))


def commit_both(project):
    tables = ("orders", ORDERS, 4), ("buyers", BUYERS, 3)
    return [project.commit(in_partitions(table, rows), name) for name, table, rows in tables]


@pytest.fixture(scope="module")
def tables(tmp_path_factory):
    with closing(Project(tmp_path_factory.mktemp("exchanges") / "project")) as project:
        yield project, *commit_both(project)


QUERIES = [
    "SELECT id, home FROM orders JOIN buyers ON buyer = number",
    "SELECT id, number FROM orders LEFT JOIN buyers ON city = home AND amount > 2",
    "SELECT id, number FROM orders FULL JOIN buyers ON buyer = number",
    "SELECT id, weight FROM orders WHERE buyer IN (SELECT number FROM buyers)",
    "SELECT id FROM orders WHERE NOT EXISTS (SELECT 1 FROM buyers WHERE number = buyer)",
    "SELECT id, number FROM orders JOIN buyers ON city IS NOT DISTINCT FROM home",
    "SELECT id, number FROM orders JOIN buyers ON day = since AND buyer + 0 = number",
    "SELECT id FROM orders JOIN buyers ON buyer = number WHERE home LIKE 'O%' AND length(city) + amount > 6",
    "SELECT home, SUM(amount) AS total, MAX(id) AS top FROM orders, buyers WHERE buyer = number GROUP BY home",
    "SELECT COUNT(*) AS n FROM orders a, buyers, orders b WHERE a.buyer = number AND home = b.city",
    "SELECT number, n FROM buyers JOIN (SELECT buyer, COUNT(*) AS n FROM orders GROUP BY buyer) ON buyer = number",
    "SELECT COUNT(DISTINCT city) AS n FROM orders",
    "SELECT COUNT(DISTINCT weight) AS n FROM orders WHERE amount > 100",
    "SELECT city, COUNT(DISTINCT buyer) AS n, COUNT(*) AS m, MIN(day) AS d FROM orders GROUP BY city",
    "SELECT COUNT(DISTINCT day) AS days, SUM(DISTINCT amount) AS total FROM orders",
    "SELECT COUNT(DISTINCT home) AS n FROM orders JOIN buyers ON buyer = number",
    "SELECT a.id, b.id AS other FROM orders a FULL JOIN orders b ON a.buyer = b.buyer AND a.id < b.id",
    "SELECT id FROM orders ANTI JOIN buyers ON home IS NOT DISTINCT FROM city AND number > amount",
    "SELECT city, COUNT(DISTINCT buyer) AS n FROM orders WHERE amount > 100 GROUP BY city",
]


@pytest.mark.parametrize("sql", QUERIES, ids=range(len(QUERIES)))
def test_a_query_has_the_result_of_duckdb(tables, sql):
    project, *parents = tables
    receipt = project.prove(result_of(sql), [zkp.query(sql)], parents=parents, name="result")
    verdict = zkp.verify(receipt.to_bytes(), query=sql)
    assert verdict.exact, verdict.failure
    assert "exchange" not in verdict.sentence
    assert not [*project.folder.glob("exchange-*")]


@pytest.mark.parametrize(
    "sql",
    [
        "SELECT COUNT(DISTINCT city) AS n, SUM(weight) AS total FROM orders",
        "SELECT SUM(DISTINCT weight) AS total, COUNT(*) AS n FROM orders",
        "SELECT AVG(weight) AS mean FROM orders JOIN buyers ON buyer = number",
    ],
    ids=["beside a distinct count", "distinct", "joined"],
)
def test_floats_are_summed(tables, sql):
    project, *parents = tables
    verdict = project.prove(result_of(sql), [zkp.query(sql)], parents=parents, name="result").verify()
    assert verdict.ok, verdict.failure


@pytest.mark.parametrize("text", ["upper(city)", "CASE WHEN amount > 2 THEN 'OVER' ELSE 'under' END"])
def test_a_computed_string_can_be_read_after_an_exchange(tables, text):
    project, *parents = tables
    sql = (
        f"SELECT id FROM (SELECT *, {text} AS s FROM orders) JOIN buyers ON buyer = number WHERE s LIKE 'O%'"
    )
    with project.dry_run() as dry:
        assert dry.prove(result_of(sql), [zkp.query(sql)], parents=parents, name="result").sentence


def test_an_exchanged_constant_means_its_nearest_float(tables):
    """The float 1/3 equals the constant, but differs from a decimal column with these digits."""
    project, *parents = tables
    constants = "SELECT number, 0.3333333333333333 AS c FROM buyers"
    sql = f"SELECT id FROM orders JOIN ({constants}) ON buyer = number WHERE weight > c"
    with project.dry_run() as dry:
        assert dry.prove(pa.table({"id": [-12]}), [zkp.query(sql)], parents=parents, name="result").sentence
        with pytest.raises(StatementFalse):
            dry.prove(pa.table({"id": [11, -12, 2**62]}), [zkp.query(sql)], parents=parents, name="forged")


@pytest.mark.parametrize(
    "rows",
    [
        "orders JOIN (SELECT number, {} AS c FROM buyers) ON buyer = number",
        "(SELECT c, count(*) FROM (SELECT {} AS c FROM orders) GROUP BY c)",
        "(SELECT city, max({}) AS c FROM orders GROUP BY city)",
    ],
)
@pytest.mark.parametrize(
    ("constant", "condition"), [(0.1, "c = CAST(0.1 AS FLOAT)"), (16777217, "CAST(c AS FLOAT) = 16777216")]
)
def test_a_constant_keeps_its_meaning_in_totals_and_exchanges(tables, rows, constant, condition):
    project, *parents = tables
    sql = f"SELECT count(*) AS n FROM {rows.format(constant)} WHERE {condition}"
    parents = parents[: 1 + ("buyers" in rows)]
    with project.dry_run() as dry:
        assert dry.prove(result_of(sql), [zkp.query(sql)], parents=parents, name="result").sentence
        with pytest.raises(StatementFalse):
            dry.prove(pa.table({"n": [0]}), [zkp.query(sql)], parents=parents, name="forged")


def test_a_claim_has_a_limited_number_of_exchanges():
    def distinct_counts(count):
        measures = (
            op.Measure(name=f"n{at}", function="count", arg=Column(name=f"c{at}"), distinct=True)
            for at in range(count)
        )
        plan = op.Aggregate(input=op.Scan(table="t"), measures=tuple(measures))
        return split(plan, ["t"], {"t": [f"c{at}" for at in range(count)]})

    assert len(distinct_counts(MAX_EXCHANGES).exchanges) == MAX_EXCHANGES
    with pytest.raises(StatementError, match="several queries"):
        distinct_counts(MAX_EXCHANGES + 1)


JOIN = QUERIES[0]
CITIES = "SELECT COUNT(DISTINCT city) AS n FROM orders"


@pytest.fixture(scope="module")
def joined(tables):
    project, *parents = tables
    return project.prove(result_of(JOIN), [zkp.query(JOIN)], parents=parents, name="joined")


def exchanges_of(receipt):
    return [record for record in receipt.file.records().values() if record.partitions and record.labels]


def test_a_join_reads_as_for_one_table(joined, project):
    assert joined.verify(verifier="both").exact
    assert joined.file.version == joined.file.entry.version == 6
    with project.dry_run() as dry:
        parents = [dry.commit(table, name) for name, table in (("orders", ORDERS), ("buyers", BUYERS))]
        expected = dry.prove(result_of(JOIN), [zkp.query(JOIN)], parents=parents, name="joined")
    assert joined.sentence == expected.sentence
    assert {*joined.verify().tables} == {"orders", "buyers", "joined"}
    trace = str(zkp.trace([joined]))
    assert "buyers" in trace
    assert "exchange" not in trace


def test_buckets_disclose_one_size_and_the_same_choices(joined):
    left, right = exchanges_of(joined)
    assert [len({(it.n_rows, it.created) for it in table.partitions}) for table in (left, right)] == [1, 1]
    assert [len(table.columns) for table in (left, right)] == [
        3,
        3,
    ]  # the key, one column that is read, `live`
    parts = joined.file.entry.parts[: len(left.partitions)]
    assert len({str(part.statement["parameters"]["choices"]) for part in parts}) == 1
    assert any("the second key is unique" in line for line in joined.disclosed.properties)
    assert "exchange 1" in str(joined.disclosed)


@pytest.mark.parametrize("key", [("id",), ("code",)], ids=str)
def test_a_unique_key_reads_as_for_one_table(tables, project, key):
    """Rows with a null are left out, although two of them are equal."""
    large, orders, _ = tables
    verdict = large.prove(orders, [zkp.unique(*key)]).verify()
    with project.dry_run() as dry:
        assert verdict.sentence == dry.prove(ORDERS, [zkp.unique(*key)], name="orders").sentence
    assert verdict.exact, verdict.failure


@pytest.mark.parametrize(
    "key", [("buyer",), ("buyer", "amount", "weight")], ids=["in one partition", "in two"]
)
def test_a_repeated_key_is_refused(project, key):
    table = ORDERS if len(key) == 1 else ORDERS.take([0, 1, 2, 4, 5])
    with project.dry_run() as dry, pytest.raises(StatementFalse, match="repeat the buyer"):
        dry.prove(dry.commit(in_partitions(table, 4), "orders"), [zkp.unique(*key)])


@pytest.mark.slow("circuits")
def test_a_key_of_several_columns_is_unique(tables):
    project, orders, _ = tables
    verdict = project.prove(orders, [zkp.unique("buyer", "city", "day")]).verify(verifier="both")
    assert verdict.exact, verdict.failure
    assert (
        verdict.sentence
        == "No two rows of `orders` have the same buyer, city and day, rows with a null there aside."
    )


def test_a_false_result_is_refused(tables):
    project, *parents = tables
    with pytest.raises(StatementFalse, match="exactly the rows"):
        project.prove(result_of(JOIN).slice(1), [zkp.query(JOIN)], parents=parents)
    assert not [*project.folder.glob("exchange-*")]


@pytest.mark.parametrize(
    ("sql", "words"),
    [
        ("SELECT id FROM orders JOIN buyers ON buyer < number", "needs an equality"),
        ("SELECT id FROM orders WHERE buyer NOT IN (SELECT number FROM buyers)", "NOT EXISTS"),
        ("SELECT id FROM orders JOIN buyers ON weight = number", "different kinds"),
        ("SELECT id FROM orders JOIN (SELECT * FROM buyers ORDER BY home LIMIT 2) ON city = home", "a limit"),
    ],
)
def test_what_has_no_proof_is_named(tables, sql, words):
    project, *parents = tables
    with pytest.raises(StatementError, match=words):
        project.prove(pa.table({"id": [1]}), [zkp.query(sql)], parents=parents)


@pytest.mark.slow("circuits")
def test_frequent_keys_grow_the_buckets_until_they_are_refused(project, monkeypatch):
    table = pa.table({"k": [7] * 190 + [*range(10, 20)], "empty": pa.array([None] * 199 + [7], pa.int64())})
    semi = "SELECT COUNT(*) AS n FROM t a WHERE EXISTS (SELECT 1 FROM t b WHERE a.{0} = b.{0})"

    def sizes(sql, n):
        receipt = dry.prove(pa.table({"n": [n]}), [zkp.query(sql, t=parent)], name="n")
        return [record.partitions[0].n_rows for record in exchanges_of(receipt)]

    with project.dry_run() as dry:
        parent = dry.commit(in_partitions(table, 70), "t")
        assert min(sizes(semi.format("k"), 200)) >= 190
        monkeypatch.setattr("zkp_nb.proving.project.partitions.exchanges.MAX_SMALL_ROWS", 0)
        with pytest.raises(StatementError, match="too unevenly spread"):
            sizes(semi.format("k"), 200)
        # Nulls lie anywhere, and a distinct count moves each value once for each partition.
        assert max(sizes(semi.format("empty"), 1)) < 70
        assert sizes("SELECT COUNT(DISTINCT k) AS n FROM t", 11) == [67 + 4 + 32]


def test_scratch_files_go_where_the_user_says(tables, monkeypatch, tmp_path):
    fsspec = pytest.importorskip("fsspec")
    project, orders, _ = tables
    files, written, write = fsspec.filesystem("memory"), [], Spill.write
    monkeypatch.setattr(Spill, "write", lambda *args: written.append(write(*args)) or written[-1])
    with project.dry_run() as dry:
        monkeypatch.setenv("ZKP_NB_SCRATCH", "memory://scratch")
        dry.prove(result_of(CITIES), [zkp.query(CITIES)], parents=orders)
        assert {file.path.partition("-")[0] for file in written} == {"memory://scratch/exchange"}
        assert not files.find("/scratch")
        (tmp_path / "file").touch()
        monkeypatch.setenv("ZKP_NB_SCRATCH", str(tmp_path / "file"))
        with pytest.raises(TableError, match="Set ZKP_NB_SCRATCH"):
            dry.prove(result_of(CITIES), [zkp.query(CITIES)], parents=orders)


@pytest.mark.parametrize("scheme", ["", "file://"])
def test_scratch_files_are_private(monkeypatch, tmp_path, scheme):
    monkeypatch.setenv("ZKP_NB_SCRATCH", f"{scheme}{tmp_path}")
    with closing(Scratch(tmp_path / "unused")) as scratch:
        scratch.folder()
        assert [folder.stat().st_mode & 0o777 for folder in tmp_path.glob("exchange-*")] == [0o700]
    assert not [*tmp_path.glob("exchange-*")]


def test_a_failed_proof_logs_nothing_and_resumes(tmp_path):
    sql = "SELECT city FROM orders GROUP BY city HAVING COUNT(DISTINCT buyer) > 1"

    def attempt(prover):
        with closing(Project(tmp_path / "project", prover)) as project:
            orders = project.commit(in_partitions(ORDERS, 4), "orders")
            size = project.ledger.size
            try:
                return project.prove(result_of(sql), [zkp.query(sql)], parents=orders, name="cities")
            except KeyboardInterrupt:
                assert project.ledger.size == size
                return None

    assert attempt(Counting("exchange-checksum")) is None
    assert attempt(resumed := Counting()).verify().exact
    assert [resumed.done.count(kind) for kind in ("rows-checksum", "exchange-checksum")] == [0, 2]


@pytest.fixture
def lying(tmp_path, monkeypatch):
    """Claims a number of cities, with a prover that skips its own checks and has kept no honest parts."""
    monkeypatch.setattr(Rows, "_check_range", unchecked(Rows._check_range))
    with closing(Project(tmp_path / "project")) as project:
        orders = project.commit(in_partitions(ORDERS, 4), "orders")
        yield lambda n: project.prove(pa.table({"n": [n]}), [zkp.query(CITIES)], parents=orders)


def test_a_duplicate_in_two_buckets_has_no_proof(lying, monkeypatch):
    """Each partition fills a bucket of its own, so Rome counts twice. All checksums are right."""
    numbers = iter(range(2))
    monkeypatch.setattr(Spill, "_assign_buckets", lambda _, keys: np.full(len(keys[0].number), next(numbers)))
    with pytest.raises(StatementFalse, match=UNSATISFIED):
        lying(4)


def test_a_repeated_key_in_two_buckets_has_no_proof(project, monkeypatch):
    numbers = iter(range(2))
    monkeypatch.setattr(Rows, "_check_range", unchecked(Rows._check_range))
    monkeypatch.setattr(Spill, "_assign_buckets", lambda _, keys: np.full(len(keys[0].number), next(numbers)))
    table = project.commit(in_partitions(pa.table({"id": [1, 2, 3, 1]}), 2), "t")
    with pytest.raises(StatementFalse, match=UNSATISFIED):
        project.prove(table, [zkp.unique("id")])


@pytest.mark.parametrize("hides", [False, True], ids=["true checksums", "checksums that cancel"])
def test_a_dropped_row_has_no_proof(lying, monkeypatch, hides):
    write, sides = Spill.write, proofs.PartitionedProof._exchange_checksums
    bern = ColumnType("text").encode_scalar("Bern")[0]

    def without_bern(spill, circuit, columns):
        (city,) = columns
        kept = city.number != bern
        return write(spill, circuit, [type(city)(*city[:2], *(cells[kept] for cells in city[2:]))])

    def cancelling(*arguments):
        (first, *others), after = sides(*arguments)
        result = sum(own.result for own in after) - sum(own.result for own in others)
        return [first._replace(result=result % proofs.FIELD_MODULUS), *others], after

    monkeypatch.setattr(Spill, "write", without_bern)
    if hides:
        monkeypatch.setattr(proofs.PartitionedProof, "_exchange_checksums", cancelling)
    with pytest.raises(StatementFalse, match=UNSATISFIED):
        lying(2)


def test_every_part_is_needed_in_its_place(joined):
    parts = joined.file.entry.parts
    for at in range(len(parts)):
        with pytest.raises(StatementError, match="not those of its claim"):
            check(joined, parts=parts[:at] + parts[at + 1 :])
    with pytest.raises(StatementError, match="not those of its claim"):
        check(joined, parts=(*parts[:-2], parts[-1], parts[-2]))


def test_the_verifier_derives_no_more_parts_than_an_entry_has(joined, monkeypatch):
    derived, run = [], statement.Run
    monkeypatch.setattr(statement, "Run", lambda *fields: derived.append(fields) or run(*fields))
    assert len(exchanges_of(joined)[0].partitions) > 2
    with pytest.raises(StatementError, match="not those of its claim"):
        check(joined, parts=joined.file.entry.parts[:1])
    assert len(derived) == 2


@pytest.mark.parametrize(
    "change", [None, {"number": 0}, {"count": 1}, {"keys": [1]}, {"nulls": [True]}], ids=str
)
def test_a_bucket_must_prove_its_own_hashes(joined, change):
    *others, last = joined.file.entry.parts
    last = last.model_copy(deep=True)
    parameters = last.statement["parameters"]
    parameters["bucket"] = change and parameters["bucket"] | change
    with pytest.raises(StatementError, match="not those of its claim"):
        check(joined, parts=(*others, last))


@pytest.mark.parametrize("verifier", ["native", "reference"])
def test_the_proof_of_one_bucket_is_not_that_of_another(joined, verifier):
    first, second, *others = joined.file.entry.parts
    with pytest.raises(ProofRejected):
        check(joined, verifier, parts=(first.model_copy(update={"proofs": second.proofs}), second, *others))


def test_the_exchanges_are_those_of_the_plan(joined):
    (proof,) = parse(joined.file.entry.statement).claims
    left, right = proof.exchanges
    for exchanges in (
        (),
        (left,),
        (right, left),
        (left, left),
        (left, right.model_copy(update={"sides": (3, 2)})),
    ):
        forged = statement.Partitioned.of([proof.model_copy(update={"exchanges": exchanges})])
        with pytest.raises(StatementError, match="not those of its claim"):
            check(joined, statement=forged.document())


def test_both_sides_have_as_many_buckets(joined):
    (claim,) = parse(joined.file.entry.statement).parts
    outline, (left, right) = statement.Outline(claim, joined.file.records()), exchanges_of(joined)
    with pytest.raises(StatementError, match="does not fit its plan"):
        outline.bind(outline.exchanges[0], [left, DatasetRecord.of_partitions("fewer", right.partitions[1:])])


def test_an_exchange_keeps_the_kinds_of_its_columns(joined):
    """A number that came back as a flag would mean something else to later operators."""
    part = next(
        parse(it.statement) for it in joined.file.entry.parts if it.statement["kind"] == "exchange-checksum"
    )
    forged = part.model_copy(update={"types": (part.types[0], ColumnType("bool").to_json()), "copied": ()})
    records = joined.file.records()
    with pytest.raises(StatementError, match="another kind"):
        forged.layouts(records | {it.id: it for record in records.values() for it in record.partitions})


def test_equal_values_have_equal_hashes_in_any_unit():
    for position, unit in enumerate([Fraction(1, 100), Fraction(1, 10**9), Fraction(1, 86_400)]):
        cell = -7 * unit.denominator
        assert (
            cell * buckets.coefficient(position, unit) + 7 * buckets.coefficient(position, Fraction(1))
        ) % buckets.PRIME == 0
