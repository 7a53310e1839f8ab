"""Seeded tables and queries, and the results that a dishonest prover tries for them."""

from __future__ import annotations

import random
from decimal import Decimal
from fractions import Fraction
from typing import NamedTuple

import pandas as pd
import pyarrow as pa

from tests.soundness.dishonest.reference import Evaluator
from zkp_nb.errors import TableError
from zkp_nb.formats.cells.encoding import float_values
from zkp_nb.formats.plan.operators import Plan, names_of
from zkp_nb.frontends.sql import plan_of
from zkp_nb.table import ColumnType, Table, from_frame, to_ints
from zkp_nb.table.natural import cast

ROWS = 5
KINDS = {"id": "int", "g": "int", "k": "int", "v": "int", "x": "float64", "d": "decimal"}
SCHEMAS = {"t": [*KINDS]}
CALCULATED = "r"
"""The output column that takes several types. All others are integers."""

QUERIES = {
    "limit": [
        "SELECT {shown} FROM t {where} ORDER BY {order} LIMIT {count}",
        "SELECT {shown} FROM t ORDER BY {order} LIMIT 2 OFFSET {count}",
        "SELECT sum(v) AS s FROM (SELECT v FROM t ORDER BY {order} LIMIT {count})",
    ],
    "window": [
        "SELECT {shown}, row_number() OVER ({over}) AS n FROM t {where}",
        "SELECT {shown}, {lag}(v) OVER ({over}) AS n FROM t",
        "SELECT {shown}, {total}(v) OVER ({over} ROWS {frame}) AS n FROM t",
        "SELECT {shown}, {total}(v) OVER ({over}) AS n FROM t",
        "SELECT {shown}, rank() OVER ({over}) AS n FROM t",
        "SELECT {shown} FROM t QUALIFY row_number() OVER ({over}) = 1",
        "SELECT v, row_number() OVER ({over}) AS n, lag(v) OVER (ORDER BY {order}) AS m FROM t",
    ],
    "pick": [
        "SELECT arg_min(id, {key}) AS a, arg_min(v, {key}) AS b FROM t {where}",
        "SELECT g, arg_max(id, {key}) AS a, arg_max(v, {key}) AS b FROM t GROUP BY g",
        "SELECT g, arg_min(v, {key}) AS a FROM t GROUP BY g",
        "SELECT id, first_value(v) OVER ({over} ROWS BETWEEN UNBOUNDED PRECEDING AND UNBOUNDED FOLLOWING) AS a FROM t",
    ],
    "decision": [
        "SELECT id FROM t WHERE {boundary}",
        "SELECT count(*) AS n FROM t WHERE {boundary}",
        "SELECT id, {rounding} AS n FROM t",
    ],
    "value": [
        "SELECT id, {real} AS r FROM t",
        "SELECT id, {real} AS r FROM t {where}",
        "SELECT g, {mean} AS r FROM t GROUP BY g",
    ],
    "order": [
        "SELECT {shown} FROM t {where} ORDER BY {order}",
        "SELECT {shown} FROM (SELECT *, row_number() OVER (ORDER BY {order}) AS n FROM t) ORDER BY n",
        "SELECT id FROM t {where} ORDER BY g",
    ],
    "nested": [
        "SELECT v, row_number() OVER (ORDER BY v) AS n, row_number() OVER (ORDER BY -v) AS m FROM (SELECT v FROM t)",
        "SELECT {shown} FROM (SELECT * FROM t ORDER BY {order} LIMIT 3) ORDER BY {key} LIMIT 2",
        "SELECT k, row_number() OVER (ORDER BY k) AS n FROM t ORDER BY k LIMIT {count}",
        "SELECT k, first_value(v) OVER ({over}) AS a, last_value(v) OVER ({over}) AS b FROM t",
        "SELECT k, {total}(k) OVER (ORDER BY k ROWS {frame}) AS n FROM (SELECT k FROM t)",
        "SELECT v, n, lag(n) OVER (ORDER BY n) AS m FROM (SELECT v, row_number() OVER (ORDER BY v) AS n FROM t)",
        "SELECT {real} AS r FROM t ORDER BY {order} LIMIT {count}",
    ],
    "totals": [
        "SELECT k, sum(v) AS s FROM t GROUP BY k ORDER BY count(*) LIMIT 1",
        "SELECT k FROM t {where} GROUP BY k ORDER BY {merged} LIMIT 2",
        "SELECT k, row_number() OVER (ORDER BY {merged}) AS n FROM t GROUP BY k",
        "SELECT k FROM t GROUP BY k ORDER BY {merged}",
        "SELECT g, avg({exact}) AS r FROM t GROUP BY g",
        "SELECT g, sqrt(sum({exact})) AS r FROM t GROUP BY g",
        "SELECT k FROM t GROUP BY k HAVING sqrt(count(*)) * sqrt(count(*)) >= 2",
    ],
}
"""By family. The result of a query with an order goes into a second step, which reads its first row."""

_PARTS = {
    "shown": ["id", "v", "k", "k, v"],
    "where": ["", "WHERE v IS NOT NULL", "WHERE id > 1"],
    "key": ["k", "k", "g", "id", "x", "sqrt(x)"],
    "order": [
        "k",
        "k DESC",
        "k NULLS FIRST",
        "k, id",
        "g",
        "g DESC",
        "g, k",
        "v",
        "x DESC",
        "d / 3",
        "sqrt(x)",
    ],
    "count": ["1", "2", "3"],
    "over": [
        "ORDER BY k",
        "ORDER BY k DESC, id",
        "ORDER BY v",
        "PARTITION BY g ORDER BY k",
        "ORDER BY sqrt(x)",
    ],
    "lag": ["lag", "lead"],
    "total": ["sum", "max", "count"],
    "frame": ["UNBOUNDED PRECEDING", "1 PRECEDING", "BETWEEN CURRENT ROW AND 1 FOLLOWING"],
    "boundary": ["x * 1.1 > 3.3", "x * 3 >= 1", "sqrt(x) < 1.5", "d * 1.1 > 3.3", "x / 3 <= 1", "d / 3 = 1"],
    "rounding": ["floor(x * 3)", "ceil(x / 3)", "round(x * 2)", "floor(sqrt(x) * 2)", "round(d * 2)"],
    "real": ["x / 3", "x * 1.1", "sqrt(x)", "d / 3", "v / 7", "x", "d", "(x + 1e15) - 1e15", "x * 3 - 1"],
    "mean": ["avg(x)", "sum(x)", "avg(d)", "sum(x * 3 - 1)"],
    "merged": ["count(*)", "count(*) DESC", "sum(v)", "count(*) DESC, k", "sqrt(count(*))"],
    "exact": ["v", "d"],
}

_FLOATS = [1 / 3, 1 / 3, 3.0, 2.25, 0.25, 22 / 7, 0.0, None]
_DECIMALS = [Decimal("3.00"), Decimal("0.25"), Decimal("1.10"), Decimal("0.00"), None]
_NUDGES = [Fraction(sign, 10**digits) for digits in (14, 1) for sign in (1, -1)]
_MOVES = [Fraction(sign * 4, 10**digits) for digits in (10, 9, 6, 5, 2) for sign in (1, -1)]
"""Parts of a value on both sides of each relative tolerance."""


class Draw(NamedTuple):
    query: str
    plan: Plan
    table: Table
    rng: random.Random


class Candidate(NamedTuple):
    """A result to try, with the nudge and the order of ties that explain it."""

    table: Table
    nudge: Fraction
    ties: tuple[int, ...]


def draw(family, seed):
    rng = random.Random(f"{family} {seed}")

    def cells(pool, sentinel=None):
        found = rng.choices(pool, k=ROWS)
        found[0] = pool[0]  # A column of nulls would have no type.
        if sentinel and rng.random() < 0.4:
            found[-1] = sentinel
        return rng.sample(found, ROWS)

    columns = {
        "id": pa.array(rng.sample(range(1, ROWS + 1), ROWS)),
        "g": pa.array(cells([0, 1])),
        "k": pa.array(cells([1, 1, 2, 2, 3, None])),
        "v": pa.array(cells([10, 10, 20, 30, 0, None], 10**15)),
        "x": pa.array(cells(_FLOATS, 1e15)),
        "d": pa.array(cells(_DECIMALS, Decimal(10**15)), pa.decimal128(18, 2)),
    }
    queries = QUERIES[family]
    query = queries[seed % len(queries)].format(**{name: rng.choice(parts) for name, parts in _PARTS.items()})
    return Draw(query, plan_of(query, SCHEMAS, {"t": KINDS}), from_frame(pa.table(columns)), rng)


def rows_of(table):
    """The numbers that the cells stand for."""

    def numbers(column):
        if column.type.kind == "float64":
            found = float_values(column.data[0]).tolist()
        else:
            found = [Fraction(int(cell), 10 ** (column.type.scale or 0)) for cell in to_ints(column.data[0])]
        nulls = [False] * table.n_rows if column.null is None else column.null
        return [None if null else Fraction(number) for number, null in zip(found, nulls, strict=True)]

    return tuple(zip(*map(numbers, table.columns), strict=True))


def named_rows(table):
    return [dict(zip(table.names, row, strict=True)) for row in rows_of(table)]


def table_of(rows, types):
    """The nearest cells of these types, which are given by column name."""

    def column(at, name, type_):
        values = [row[at] for row in rows]
        if type_.kind == "float64":
            cells = pd.array([None if it is None else float(it) for it in values], "Float64")
        else:
            scale = type_.scale or 0
            digits = [None if it is None else Decimal(round(it * 10**scale)).scaleb(-scale) for it in values]
            cells = pd.array(digits, pd.ArrowDtype(pa.decimal128(38, scale)))
        return cast(from_frame(pd.DataFrame({name: cells})).column(name), type_)

    return Table(len(rows), tuple(column(at, *named) for at, named in enumerate(types.items())))


def candidates(drawn, orders, count):
    """For each type of the result, up to `count` results of each kind of lie. The first of each type is true.

    Args:
        orders: the true results, each with its order of ties.
    """
    truths = [*orders]
    rng, names, rows = drawn.rng, names_of(drawn.plan, SCHEMAS), named_rows(drawn.table)

    def some(results):
        distinct = [*dict.fromkeys(results)]
        return rng.sample(distinct, min(count, len(distinct)))

    def evaluated(**lie):
        return Evaluator(tuple(rng.sample(range(ROWS), ROWS)), **lie).result(drawn.plan, rows)

    def moved(types):
        result = [[*row] for row in truths[0]]
        at = names.index(CALCULATED) if CALCULATED in names else rng.randrange(len(names))
        row, type_ = rng.choice(result), types[names[at]]
        unit = Fraction(rng.choice((1, -1)), 10 ** (type_.scale or 0))
        value = row[at] or 0
        row[at] = value + (value * rng.choice(_MOVES) or unit / 1000 if type_.kind == "float64" else unit)
        return tuple(map(tuple, result))

    others = some(truths[1:]) + some(it for _ in range(8) if (it := evaluated(mixes=True)) not in truths)
    if truths[0]:
        others += [truths[0][1:], truths[0][::-1]]
    nudged = {result: nudge for nudge in _NUDGES[::-1] if (result := evaluated(nudge=nudge)) not in truths}
    rounded = [ColumnType.rounded_to(scale) for scale in rng.sample([0, 2, 6, 9], count // 2)]
    for type_ in [ColumnType("float64"), *rounded] if CALCULATED in names else [None]:
        types = {name: type_ if name == CALCULATED else ColumnType.integer() for name in names}
        moves = [moved(types) for _ in range(count if truths[0] else 0)]
        found = []
        for result in dict.fromkeys([truths[0], *others, *nudged, *moves]):
            try:
                found.append(
                    Candidate(
                        table_of(result, types), nudged.get(result, Fraction(0)), orders.get(result, ())
                    )
                )
            except TableError:  # A sentinel does not fit the type.
                continue
        yield found
