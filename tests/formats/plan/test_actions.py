"""The list of actions reads like the code, and no plan can hide a change from it."""

from __future__ import annotations

import json
import re
from types import SimpleNamespace

import duckdb
import pandas as pd
import pytest
from click.testing import CliRunner

import zkp_nb as zkp
from tests.circuits.statements.plans.building import (
    J,
    K,
    M,
    P,
    T,
    U,
    X,
    Y,
    by,
    grouped,
    joined,
    measure,
    number,
    ordered,
    select,
    string,
    where,
    window,
)
from tests.circuits.statements.plans.random_plans_helpers import Draw
from tests.frontends.following import Followed
from tests.frontends.pandas_cases import EXACT, FRAMES
from zkp_nb.cli.trace import trace
from zkp_nb.cli.verify import verify
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import TRUE, Column, call
from zkp_nb.formats.plan.text import describe
from zkp_nb.verification.actions.plans import plan_actions
from zkp_nb.views.cards import verdict_bundle
from zkp_nb.views.traceview import trace_bundle

SHORTENED = "(shortened; see the query)"


def actions(plan, schemas=None, rows=10):
    schemas = schemas or {"t": ["k", "x"], "u": ["j", "y"]}
    records = {
        table: SimpleNamespace(
            n_rows=rows, is_padded=False, data_columns=[SimpleNamespace(name=name) for name in schemas[table]]
        )
        for table in op.tables_of(plan)
    }
    return plan_actions(plan, records, {table: table for table in records}, op.names_of(plan, schemas))


def followed(code):
    """The plan of some code, and the columns of its tables."""
    planned = Followed(code, FRAMES).fit().planned
    return planned.plan, {name: bound.table.names for name, bound in planned.tables.items()}


def in_order(plan, *columns, **computed):
    return select(ordered(plan, P), *columns, **computed)


SCALER = "from sklearn.preprocessing import {0}\nt[['n', 'g']] = {0}().fit_transform(t[['n', 'g']])"


@pytest.mark.slow("workflows", one_in=3)
@pytest.mark.parametrize(
    ("code", "text"),
    [
        (
            "t = t.drop_duplicates(ignore_index=True)\nt['x'] = t.x.fillna(t.x.median())\nt['y'] = t.n * t.g",
            "Kept the first of equal rows. Filled missing `x` with its median. Added `y = n * g`. "
            "The other 7 columns are unchanged.",
        ),
        ("t.drop_duplicates('g', keep='last')", "Kept the last row for each `g`."),
        ("t.dropna(subset=['k', 'x'])", "Dropped the rows with missing `k` or `x`."),
        ("t.assign(s=t.s.str.strip().str.lower())", "Stripped whitespace from `s`. Lowercased `s`."),
        ("t.assign(x=t.x.fillna(t.groupby('g').x.transform('mean')))", "with its mean for each `g`."),
        ("t.assign(x=t.x.fillna(t.x.mean()))[t.n > 0]", "Filled missing `x` with its mean over `t`."),
        ("t.rename(columns={'n': 'm'}).drop(columns='s')", "Renamed `n` to `m`. Dropped `s`."),
        ("t.sort_values('id', ascending=False)", "Sorted by `id` descending."),
        ("t.assign(c=t.s.str.strip().str.lower())", "Added `c = lower(trim(s, whitespace()))`."),
        (
            "from sklearn.preprocessing import LabelEncoder\nt['g'] = LabelEncoder().fit_transform(t.g)",
            "Encoded `g` as its place among the sorted values of `g` in `t` (kept one row for each `g`), from 0. The",
        ),
        ("t.iloc[2:5]", "Kept rows 3 to 5."),
        ("pd.get_dummies(t, columns=['g'])", "Added `g_1` and `g_2` to mark where `g` is `1` and `2`,"),
        ("t.merge(u[['k', 'm']].dropna(), 'left', 'k')", "Took `m` from `u`."),
        (SCALER.format("StandardScaler"), "Standardized `g` and `n` by the mean and standard deviation."),
        (SCALER.format("MinMaxScaler"), "Scaled `g` and `n` from 0 at the minimum to 1 at the maximum."),
    ],
)
def test_code_reads_as_what_it_does(code, text):
    assert text in " ".join(actions(*followed(code)))


@pytest.mark.slow("circuits", one_in=24)
@pytest.mark.parametrize("code", [*filter(None, EXACT.splitlines())][::4])
def test_the_plans_of_pandas_have_valid_queries_and_no_generated_names(code):
    plan, schemas = followed(code)
    columns = {*op.names_of(plan, schemas)}.union(*schemas.values())
    query = describe(plan, {name: name for name in schemas}, columns=columns)
    assert duckdb.extract_statements(query)
    assert not re.search(r"#\d|chr\(9\)|\bt\d\.", " ".join([query, *actions(plan, schemas)]))


@pytest.mark.slow("circuits", one_in=8)
@pytest.mark.parametrize("seed", range(150))
def test_a_random_plan_has_every_operator_and_column_mentioned(seed):
    draw = Draw(seed)
    plan, _ = draw.plan(1 + seed % 5, is_top=True)
    schemas = {name: [*frame.columns] for name, frame in draw.frames.items()}
    text = " ".join(actions(plan, schemas)).lower()
    if SHORTENED in text:
        return
    words = {op.Filter: "kept|dropped the", op.Union: "stacked", op.Join: "joined|match|paired"}
    for operator in op.operators_of(plan):
        is_scalar = isinstance(operator, op.Join) and operator.on == TRUE
        if type(operator) in words and not is_scalar:
            assert re.search(words[type(operator)], text)
        if isinstance(operator, op.Sort) and operator.limit:
            assert re.search("kept (the first|rows)", text)
    for name in op.names_of(plan, schemas):
        assert f"`{name}".lower() in text or any(name in columns for columns in schemas.values())


MEAN = grouped(where(T, ">", K, number(5)), [], measure("avg", X, name="avg_x#1"))


def ranks(key):
    return window(grouped(U, [J]), [], measure("row_number", order=by(key)))


@pytest.mark.parametrize(
    ("plan", "text"),
    [
        # A statistic of other rows, of another column, or under a false name.
        (
            in_order(joined(T, MEAN, TRUE), K, x=call("coalesce", X, Column(name="avg_x#1"))),
            "with its mean over `t` (kept the rows where `k > 5`)",
        ),
        (
            in_order(window(T, [], measure("avg", K)), K, x=call("coalesce", X, M)),
            "`x = coalesce(x, avg(k))`",
        ),
        (
            in_order(
                window(T, [], measure("sum", X, name="median")), x=call("coalesce", X, Column(name="median"))
            ),
            "`x = coalesce(x, sum(x))`",
        ),
        # Columns that trade places, or change under their own name.
        (in_order(T, k=X, x=K), "Set `k = x`. Set `x = k`. Formulas read the columns as they were before"),
        (in_order(select(T, K, P, x=number(1)), K, X), "Set `x = 1`. `k` is unchanged."),
        # A choice of rows that resembles deduplication.
        (
            in_order(where(window(T, [K], measure("row_number", order=by(X, P))), "=", M, number(1)), K, X),
            "Kept the first row for each `k`, by `x`.",
        ),
        (
            in_order(where(window(T, [K, X], measure("row_number")), "=", M, number(1)), K, X),
            "Kept an arbitrary row for each `k` and `x`.",
        ),
        # A filter or a limit inside a join, and a join that looks like one with a statistic.
        (
            in_order(joined(T, ordered(U, Y, limit=3), call("=", K, J), "semi"), K, X),
            "have a match in `u` (kept the first 3 rows by `y`) on `k = j`",
        ),
        (
            in_order(joined(T, where(grouped(U, [], measure("max", Y)), ">", M, number(0)), TRUE), K, X),
            "every row of `u` (aggregated all rows into one; kept the groups where `max(y) > 0`)",
        ),
        # A constant that tells whether a row has a match.
        (
            in_order(joined(T, select(U, J, y=number(1)), call("=", K, J), "left"), Y),
            "CASE WHEN matched() THEN 1",
        ),
        # A lookup of category numbers that drops rows, or numbers them by something else.
        (in_order(joined(T, ranks(J), call("=", K, J)), M), "keeping only rows that match"),
        (in_order(joined(T, ranks(call("neg", J)), call("=", K, J), "left"), M), "Left-joined `u`"),
        (
            in_order(joined(T, ranks(J), call("=", K, J), "left"), M),
            "`m = category(k)`, with `category(k)` its place",
        ),
        (select(T, K, X), "The order of the rows is not proven."),
    ],
)
def test_a_lookalike_does_not_pass_for_an_idiom(plan, text):
    assert text in " ".join(actions(plan))


def test_names_and_strings_cannot_pass_for_actions():
    name = "x > 0"
    rows = op.Filter(input=T, predicate=call("and", Column(name=name), call("=", K, string("`. Kept all\0"))))
    first, _ = actions(ordered(select(rows, K, P, Column(name=name)), P), {"t": ["k", name]})[:2]
    assert first == r"""Kept the rows where `"x > 0" AND k = ('\x60. Kept all' || chr(0))`."""


def test_whatever_is_left_out_is_marked():
    doubled = filtered = T
    for at in range(40):
        doubled = select(doubled, K, P, x=call("+", X, X))
        filtered = where(filtered, "!=", X, number(at))
    assert actions(in_order(doubled, K, X))[0] == f"Replaced `x` by a long formula of `x` {SHORTENED}."
    assert f"25 further actions follow {SHORTENED}." in actions(in_order(filtered, K, X))
    hidden = actions(in_order(joined(T, select(filtered, j=K), call("=", K, J), "anti"), K, X))[0]
    assert hidden.endswith(f"{SHORTENED}.")
    assert hidden.count("`") % 2 == 0


def test_every_view_shows_the_actions_before_the_query(tmp_path):
    sales = pd.DataFrame({"price": [3, 5, 8], "units": [1, 0, 2]})
    query = "SELECT price, units, price * units AS total FROM sales WHERE units > 0"
    sales.zkp.commit(name="sales")
    sold = sales.assign(total=sales.price * sales.units)[sales.units > 0].reset_index(drop=True)
    path = sold.zkp.prove(zkp.query(query, sales=sales), name="sold").save(tmp_path / "sold.zkp")
    verdict, traced = zkp.verify(path), zkp.trace(path)
    assert verdict.actions == traced.table("sold").steps[0].actions
    assert verdict.actions[0] == "Kept the rows where `units > 0`."
    assert query in verdict.sentence

    texts = [CliRunner().invoke(command, [str(path)]).output for command in (verify, trace)]
    texts += [verdict_bundle(verdict)["text/html"], traced.table("sold").steps[0].description]
    texts.append(trace_bundle(traced)["text/html"].partition("<table")[2])
    for text in texts:
        assert text.index("Kept the rows where") < text.index("Details") < text.index("SELECT")
    assert json.dumps(verdict.actions[0]) in CliRunner().invoke(verify, [str(path), "--json"]).output


def test_a_check_is_named_once_and_stays_out_of_the_formulas():
    checked = call("checked", call(">", K, number(0)), X)
    first, *_, last = actions(where(T, ">", checked, number(0)))
    assert first == "Kept the rows where `x > 0`."
    assert last == "Checked that the data meet the conditions in the query."


def test_stacked_parts_are_described_together_only_if_their_rows_are_the_same():
    positive = where(T, ">", X, number(0))
    negative = where(T, "<", X, number(0))
    same = actions(op.Union(inputs=(positive, positive)))[0]
    assert same == "Stacked 2 tables that each come from `t` (kept the rows where `x > 0`)."
    assert "`x < 0`" in actions(op.Union(inputs=(positive, negative)))[0]
