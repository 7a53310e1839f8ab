"""The lean circuits hold for what pandas computes, and for no other order or choice of rows."""

import sys
from dataclasses import replace

import numpy as np
import pandas as pd
import pytest

from tests.circuits.statements.frames import committed
from tests.circuits.statements.plans.building import (
    J,
    K,
    M,
    P,
    Q,
    S,
    T,
    U,
    X,
    by,
    joined,
    measure,
    number,
    ordered,
    select,
    where,
    window,
)  # fmt: skip
from tests.circuits.statements.plans.checking import holds
from tests.circuits.statements.plans.lean.helpers import POSITIVE, SORTED, deduplicated
from tests.circuits.statements.plans.shortcuts_helpers import stated
from zkp_nb.circuits.plans.circuit import LEAN, LEAN_FORMAT, MANY_ROWS
from zkp_nb.circuits.plans.constraints import Balance, Nonnegative
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.statement import parse
from zkp_nb.errors import StatementError, StatementFalse
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Column, call
from zkp_nb.formats.plan.operators import tables_of
from zkp_nb.formats.plan.shuffles import Shuffle
from zkp_nb.proving.statements.plans import settings
from zkp_nb.proving.statements.plans.one_program import inline_layout
from zkp_nb.proving.statements.plans.statement import evaluated

ROWS = 24
F = Column(name="f")
PLACE = Shuffle(ROWS, 3).to_call(P)
LOOKUP = pd.DataFrame({"j": [2, -1, 0, 1]})
NUMBERED = window(T, [K], measure("row_number", order=by(P)))


def random_frame(seed, rows=ROWS):
    random = np.random.default_rng(seed)
    return pd.DataFrame({
        "x": np.arange(rows) * 10,
        "k": random.integers(-2, 4, rows),
        "y": pd.array(random.choice([None, 0, 1, 2**62], rows), "Int64"),
        "s": random.choice(["a", "b", "a long text " * 30], rows),
        "f": random.choice([-np.pi, 0.0, 1e300, np.e], rows),
    })  # fmt: skip


def drawn(frame, start, end):
    return frame.iloc[np.random.RandomState(3).permutation(ROWS)[start:end]]


def between(start, end):
    return where(where(T, ">=", PLACE, number(start)), "<", PLACE, number(end))


def sorted_by(*keys, descending=False):
    return select(op.Sort(input=T, keys=(*by(*keys, descending=descending), *by(P))), X, K, F)


CASES = {
    "filter": (POSITIVE, lambda t: t[t.k > 0]),
    "few rows": (select(ordered(where(T, ">", X, number(195)), P), X), lambda t: t[t.x > 195]),
    "join": (select(ordered(joined(T, U, call("=", K, J)), P, Q), X), lambda t: t[t.k.isin(LOOKUP.j)]),
    "sort": (SORTED, lambda t: t.sort_values("k", kind="stable")),
    "descending": (sorted_by(K, descending=True), lambda t: t.sort_values("k", ascending=False, kind="stable")),
    "by floats": (sorted_by(F), lambda t: t.sort_values("f", kind="stable")),
    "by two keys": (sorted_by(F, K), lambda t: t.sort_values(["f", "k"])),
    "with nulls": (sorted_by(Column(name="y")), lambda t: t.sort_values("y", kind="stable")),
    "ties backward": (
        select(op.Sort(input=T, keys=(*by(K), *by(P, descending=True))), X),
        lambda t: t[::-1].sort_values("k", kind="stable"),
    ),
    "first": (deduplicated(), lambda t: t.drop_duplicates("k")),
    "last": (deduplicated(descending=True), lambda t: t.drop_duplicates("k", keep="last")),
    "first of texts": (deduplicated(keys=[S]), lambda t: t.drop_duplicates("s")),
    "first of three": (deduplicated(keys=[Column(name="y"), F, S]), lambda t: t.drop_duplicates(["y", "f", "s"])),
    "first of some": (deduplicated(where(T, ">", X, number(50))), lambda t: t[t.x > 50].drop_duplicates("k")),
    "some of the first": (
        select(ordered(where(where(NUMBERED, "=", M, number(1)), ">", K, number(-2)), P), X),
        lambda t: t.drop_duplicates("k").query("k > -2"),
    ),
    "second": (
        select(ordered(where(NUMBERED, "=", M, number(2)), P), X),
        lambda t: t[t.groupby("k").cumcount() == 1],
    ),
    "shuffle": (select(ordered(T, PLACE), X), lambda t: drawn(t, 0, ROWS)),
    "head of a shuffle": (select(ordered(where(T, "<", PLACE, number(5)), PLACE), X), lambda t: drawn(t, 0, 5)),
    "middle of a shuffle": (select(ordered(between(4, 11), PLACE), X), lambda t: drawn(t, 4, 11)),
    "bound beyond the rows": (select(ordered(between(20, 99), PLACE), X), lambda t: drawn(t, 20, ROWS)),
    "limit of a part": (select(ordered(between(4, 11), PLACE, limit=3), X), lambda t: drawn(t, 4, 7)),
    "part backward": (
        select(op.Sort(input=between(4, 11), keys=by(PLACE, descending=True)), X),
        lambda t: drawn(t, 4, 11)[::-1],
    ),
}  # fmt: skip


def source(frame, name="t", newest_format=LEAN_FORMAT):
    return replace(committed(frame, name), newest_format=newest_format)


def lean_circuit(plan, frame, result):
    tables = {name: source({"t": frame, "u": LOOKUP}[name], name) for name in tables_of(plan)}
    output = committed(result[[column.name for column in plan.columns]], "result", [tables["t"]])
    circuit, _ = evaluated(plan, tables, output, LEAN)
    assert [constraint for constraint in circuit.constraints if not holds(circuit, constraint)] == []
    return circuit


@pytest.mark.parametrize("name", CASES)
def test_only_the_result_of_pandas_has_a_witness(name):
    plan, compute = CASES[name]
    for seed in range(2):
        frame = random_frame(seed)
        result = compute(frame)
        assert lean_circuit(plan, frame, result).has_total_order
        exchanged = result.iloc[[1, 0, *range(2, len(result))]]
        for wrong in exchanged, result[1:], result[:0]:
            with pytest.raises(StatementFalse):
                lean_circuit(plan, frame, wrong)


@pytest.mark.parametrize(
    ("name", "lookups"), [("filter", 1), ("sort", 1), ("first", 2), ("middle of a shuffle", 2)]
)
def test_no_balance_compares_neighbours_by_lookup(name, lookups):
    plan, compute = CASES[name]
    frame = random_frame(0)
    constraints = lean_circuit(plan, frame, compute(frame)).constraints
    assert (
        sum(isinstance(constraint, Balance) and not constraint.is_shift for constraint in constraints)
        == lookups
    )
    assert any(isinstance(constraint, Nonnegative) for constraint in constraints) == ("shuffle" not in name)


def test_first_rows_of_no_rows_and_of_one():
    frame = random_frame(0)
    lean_circuit(deduplicated(where(T, "<", X, number(0))), frame, frame[:0])
    lean_circuit(deduplicated(), frame[:1], frame[:1])
    lean_circuit(deduplicated(), frame[:0], frame[:0])
    lean_circuit(deduplicated(keys=[number(1)]), frame, frame[:1])


def test_a_row_number_that_is_also_shown_is_computed():
    frame = random_frame(0)
    plan = select(ordered(where(NUMBERED, "=", M, number(1)), P), X, M)
    lean_circuit(plan, frame, frame.drop_duplicates("k").assign(m=1))


@pytest.mark.parametrize("tests", [("<=", "<=", "<="), (">", "<", ">="), ("<", ">", "<")])
@pytest.mark.parametrize("bounds", [(0, 1, 2), (2, 0, 1), (1, 1, -1), (0, -1, 1)])
def test_a_case_over_bounds_of_one_column(tests, bounds):
    frame = random_frame(0).assign(k=np.arange(ROWS) % 7 - 3)
    conditions = [call(test, K, number(bound)) for test, bound in zip(tests, bounds, strict=True)]
    branches = [part for label, condition in enumerate(conditions) for part in (condition, number(3**label))]
    plan = select(ordered(T, P), x=call("case", *branches, number(-5)))
    masks = [frame.eval(f"k {test} {bound}") for test, bound in zip(tests, bounds, strict=True)]
    circuit = lean_circuit(plan, frame, frame.assign(x=np.select(masks, [1, 3, 9], -5)))
    assert len(circuit.witness_types[ROWS]) <= len(conditions)


def large_filter(rows=MANY_ROWS + 1, newest_format=LEAN_FORMAT):
    frame = random_frame(0, rows)[["x", "k"]]
    table = source(frame, newest_format=newest_format)
    return stated(POSITIVE, table, committed(frame[frame.k > 0][["x"]], "result", [table]))


def test_only_a_large_table_with_a_new_server_and_a_free_prover_takes_them(monkeypatch):
    statement, _ = large_filter()
    assert (statement.version, statement.format_version, statement.inlines) == (LEAN, LEAN_FORMAT, True)
    assert large_filter(MANY_ROWS)[0].version == 3
    assert large_filter(newest_format=LEAN_FORMAT - 1)[0].version == 3
    with settings.strict_plans():
        assert large_filter()[0].version == 4
    with settings.withholding_choices():
        assert large_filter()[0].version == 3
    monkeypatch.setenv("ZKP_NB_MAX_PROOF_BYTES", "1024")
    assert large_filter()[0].version == 3


def test_a_verifier_without_numpy_compiles_a_filter_to_one_short_proof(monkeypatch):
    statement, records = large_filter()
    for name, module in [*sys.modules.items()]:
        if name.startswith("zkp_nb.circuits.plans.") and hasattr(module, "np"):
            monkeypatch.setattr(module, "np", None)
    read = parse(statement.document())
    read.circuit(Builder(records))
    (program,) = read.programs(records)
    assert program.proof_bytes < 1024
    assert not read.witnesses


def test_an_earlier_version_has_no_inline_columns():
    document = large_filter()[0].document()
    document["parameters"]["version"] = 4
    with pytest.raises(StatementError, match="need version 5"):
        parse(document)


@pytest.mark.parametrize(("small_rows", "inlines"), [(20, True), (15_000, False)])
def test_many_columns_of_a_medium_table_keep_their_own_program(small_rows, inlines):
    frame = pd.DataFrame({"k": np.arange(40_000) % 20})
    lookup = pd.DataFrame({"j": np.arange(small_rows)})
    kept = U
    for divisor in 23, 29, 31:
        kept = where(kept, "<", call("%", J, number(divisor)), number(21))
    plan = select(ordered(joined(T, kept, call("=", K, J), "semi"), P), K)
    circuit, _ = evaluated(plan, {"t": source(frame), "u": source(lookup, "u")}, committed(frame, "result"))
    assert circuit.is_lean
    assert (inline_layout(circuit) is not None) == inlines
