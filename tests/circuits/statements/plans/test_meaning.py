"""A plan has one meaning under all choices of the prover, and released versions are weak where they lack one."""

from __future__ import annotations

from fractions import Fraction

import pandas as pd
import pytest

from tests.circuits.statements.frames import committed
from tests.circuits.statements.plans.checking import holds, run
from zkp_nb.circuits.plans.floats import arithmetic
from zkp_nb.circuits.plans.floats.leeway import leeway_of
from zkp_nb.circuits.plans.meaning.constants import float_literal, possible_results
from zkp_nb.circuits.plans.meaning.resolution import ambiguities, resolve
from zkp_nb.circuits.plans.values import of_literal
from zkp_nb.errors import StatementFalse
from zkp_nb.frontends.sql import plan_of
from zkp_nb.proving.statements.plans.statement import evaluated
from zkp_nb.util.float_codes import code_of

T = pd.DataFrame({"f": [0.1, 0.1, 1 / 3], "i": [5, 7, 9], "d": [0.25, None, 0.75]})
TYPES = {"f": "float64", "i": "int", "d": "decimal"}
THRESHOLD = "CASE WHEN i < 0 THEN 0.05 ELSE 0.1 END"

AMBIGUOUS = [
    f"t WHERE f > {THRESHOLD}",
    f"t WHERE f IN (0.7, {THRESHOLD})",
    f"t WHERE f IS NOT DISTINCT FROM {THRESHOLD}",
    f"t WHERE greatest(f, {THRESHOLD}) = 0.1",
    f"t WHERE f > 0.2 - {THRESHOLD}",
    f"t WHERE f > (SELECT max({THRESHOLD}) FROM t)",
    f"(SELECT f, lag({THRESHOLD}) OVER (ORDER BY i) AS c FROM t) WHERE f > c",
    f"(SELECT f FROM t UNION ALL SELECT {THRESHOLD} FROM t) WHERE f = 0.1",
    f"t JOIN (SELECT DISTINCT {THRESHOLD} AS c FROM t) ON f = c",
    "t LEFT JOIN (SELECT i AS k, 0.1 AS c FROM t) ON i = k WHERE f > c",
    "t WHERE f > CASE WHEN i < 0 THEN d ELSE 0.1 END",
    "t WHERE coalesce(f, CASE WHEN i < 0 THEN i ELSE 1 END) > 0.1",
    "t WHERE CAST(CASE WHEN i < 0 THEN 1 ELSE 16777217 END AS FLOAT) = 16777216",
    "t WHERE pow(i - 5, CASE WHEN i < 0 THEN 3 ELSE -1 END) > 0.3",
    "t WHERE pow(i - 5, CASE WHEN i < 0 THEN f ELSE -1 END) > 0.3",
]
UNAMBIGUOUS = [
    "t WHERE f > 0.1",
    "t WHERE f > 1 / 10",
    "t WHERE least(f, 0.2) = 0.1",
    "t WHERE coalesce(f, 0.3) = 0.1",
    "(SELECT f, 0.1 AS c FROM t) WHERE f > c",
    "t WHERE f > CASE WHEN i < 0 THEN 0.5 ELSE 0.25 END",
    f"t WHERE d > {THRESHOLD}",
    "t WHERE f > d - d * 0.7",
    "t WHERE pow(i - 6, -1) > 0.5",
    "t WHERE f > sqrt(0.05)",
    "t WHERE f > (SELECT avg(f) + 0.1 * max(f) FROM t)",
]


def count_plan(rows):
    return plan_of(f"SELECT count(*) AS n FROM {rows}", {"t": [*TYPES]}, {"t": TYPES})


def exact_counts(rows, version, monkeypatch):
    """The counts that have a proof without margins, with windows and without."""
    plan, tables, counts = count_plan(rows), {"t": committed(T, "t")}, []
    for windows in ("on", "off"):
        monkeypatch.setenv("ZKP_NB_WINDOWS", windows)
        for count in range(6):
            try:
                circuit, _ = evaluated(plan, tables, committed(pd.DataFrame({"n": [count]}), "n"), version)
            except StatementFalse:
                continue
            assert all(holds(circuit, constraint) for constraint in circuit.constraints)
            counts += [] if leeway_of(circuit).margins else [count]
    return counts


@pytest.mark.slow("circuits", one_in=9)
@pytest.mark.parametrize("rows", AMBIGUOUS + UNAMBIGUOUS)
def test_the_only_exact_result_is_that_of_duckdb(rows, monkeypatch):
    expected = len(run(f"SELECT 1 AS one FROM {rows}", {"t": T}))
    assert exact_counts(rows, 3, monkeypatch) == [expected] * 2
    if rows in UNAMBIGUOUS:
        assert exact_counts(rows, 2, monkeypatch) == [expected] * 2


@pytest.mark.parametrize(
    "rows", ["t WHERE f > abs(i) - i + 0.1", "t WHERE f > 0.1 * CASE WHEN i < 0 THEN i ELSE 1 END"]
)
def test_a_column_that_windows_fold_is_no_constant(rows, monkeypatch):
    assert len({*exact_counts(rows, 2, monkeypatch)}) == 2
    assert ambiguities(count_plan(rows), {"t": committed(T, "t").record}, is_split=False)
    assert len({*exact_counts(rows, 3, monkeypatch)}) == 1


@pytest.mark.parametrize("rows", AMBIGUOUS + UNAMBIGUOUS)
def test_resolution_is_idempotent_and_finds_the_ambiguous_plans(rows):
    plan, tables = count_plan(rows), {"t": committed(T, "t").record}
    assert resolve(resolve(plan, tables), tables) == resolve(plan, tables)
    assert bool(ambiguities(plan, tables, is_split=False)) == (rows in AMBIGUOUS)


def test_a_prover_cannot_deny_a_base_of_zero(monkeypatch):
    monkeypatch.setattr(arithmetic, "pick_flag", lambda *_: False)
    plan = count_plan("t WHERE pow(i - 5, -1) IS NULL")
    with pytest.raises(StatementFalse):
        evaluated(plan, {"t": committed(T, "t")}, committed(pd.DataFrame({"n": [1]}), "n"))


@pytest.mark.parametrize("number", [0.1, -1 / 3, 0.0, 16777216.0, 1e59, 1e-60])
def test_a_float_literal_is_its_float(number):
    value = of_literal(float_literal(number))
    assert (value.kind, value.number.constant) == ("float64", code_of(number))


def test_the_work_on_constants_is_bounded():
    many, large = frozenset(map(Fraction, range(17))), frozenset({Fraction(10**40)})
    assert possible_results("+", [many, many]) is None
    assert possible_results("*", [large, large]) is None
    assert possible_results("pow", [large, large]) is None
