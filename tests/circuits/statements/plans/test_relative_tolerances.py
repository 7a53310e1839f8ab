"""Version 2 of `plan`: tolerances relative to each value, and rounding to the nearest unit."""

from __future__ import annotations

from dataclasses import replace

import numpy as np
import pandas as pd
import pytest

from tests.circuits.statements.frames import committed
from tests.circuits.statements.plans.float_forgeries_helpers import Liar, forged
from tests.circuits.statements.plans.floats_helpers import X, check, f, project
from zkp_nb.circuits.plans.floats.leeway import leeway_of
from zkp_nb.circuits.plans.lowering import Lowering
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.errors import StatementError
from zkp_nb.proving.bound_table import records_of, uncommitted
from zkp_nb.proving.statements.plans.statement import evaluated, state_plan
from zkp_nb.table import ColumnType, Table, from_frame
from zkp_nb.table.natural import cast

WIDE = np.array([1 / 3, -7 / 3, 9.99e14 / 7])
THIRDS = project(r=f("/", X, 3))


def rounded(values, scale):
    column = from_frame(pd.DataFrame({"r": values})).column("r")
    return committed(Table(len(values), (cast(column, ColumnType.rounded_to(scale)),)), "result")


def bounds_of(plan, x, output):
    table = committed(pd.DataFrame({"x": x}), "t")
    output = replace(output, commit=lambda witness, name: uncommitted(witness, name, table))
    return state_plan(plan, {"t": table}, output).bounds(records_of(table, output))


@pytest.mark.parametrize("row", range(3))
@pytest.mark.parametrize("sign", [1, -1])
def test_a_large_value_does_not_loosen_the_others(row, sign):
    def off_by(part):
        claimed = WIDE / 3 * (1 + sign * part * (np.arange(3) == row))
        return forged(THIRDS, {"x": WIDE}, {"r": WIDE / 3}, {"r": claimed}, version=2)

    assert (leeway_of(off_by(0)).terms().notes(), off_by(0.9e-9).violated()) == (
        ["r to within 1e-9 relative"],
        [],
    )
    assert off_by(1.001e-9).violated()


def test_the_wrong_sign_of_a_value_gives_no_tolerance():
    honest = forged(THIRDS, {"x": WIDE}, {"r": WIDE / 3}, {"r": WIDE / 3}, version=2)
    sign = next(
        wire for wire in reversed(honest.wires) if honest.witness_types[3][wire.column].kind == "bool"
    )
    for cells in ([0, 0, 1], [1, 1, 1], [2, 0, 1]):
        honest._cells[sign] = np.array(cells)
        assert honest.is_caught()


def test_a_zero_needs_an_absolute_tolerance_that_is_small():
    x = np.array([1.0, 7 / 3, 1e6 / 3])
    (bound,) = check(project(r=f("ln", X)), {"x": x}, {"r": np.log(x)}).terms().bounds().values()
    assert (bound.absolute, bound.relative, bound.is_tight) == (1e-12, 1e-9, True)
    claimed = np.log(x) * [0, 1, 1]
    claimed[0] = 2e-12
    assert forged(project(r=f("ln", X)), {"x": x}, {"r": np.log(x)}, {"r": claimed}, version=2).violated()


def test_a_sentinel_takes_more_precision_and_not_a_loose_tolerance():
    x = np.array([0.5, 2.5, 9.99e14, 0.0])
    plan = project(r=f("sqrt", X))
    assert check(plan, {"x": x}, {"r": np.sqrt(x)}).terms().bounds()["r"].is_tight


@pytest.mark.parametrize(
    ("plan", "x", "claimed"),
    [
        (THIRDS, [1.5, 2.5, 9.99e14], [21001 / 3, -3.1 / 3, 9.99e14 / 3]),
        (project(r=f("-", f("+", X, 10**15), 10**15)), [0.15, 0.25, 0.35], [1 / 7, -3.1 / 3, 41 / 3]),
    ],
)
def test_made_up_values_have_a_loose_bound(plan, x, claimed):
    assert not check(plan, {"x": x}, {"r": claimed}).terms().bounds()["r"].is_tight


@pytest.mark.parametrize("x", [[0, 1, 0], [0.0, 1.0, 0.25 / 3]], ids=["exact", "float"])
@pytest.mark.parametrize("version", [1, 2])
def test_rounding_cannot_change_a_value_that_the_type_holds(x, version):
    table, true, claimed = (
        committed(pd.DataFrame({"x": x}), "t"),
        rounded([0, 1, 0], 0),
        rounded([0, 1, 1], 0),
    )
    plan = project(r=f("*", X, 1))
    honest, _ = evaluated(plan, {"t": table}, true, version)
    for last in {honest.choices[-1], 0} if honest.choices else [None]:
        choices = honest.choices if last is None else [*honest.choices[:-1], last]
        liar = Liar([table, claimed], choices, honest=honest)
        source = Builder(records_of(table, claimed)).table(table.dataset_id)
        Lowering(liar, plan, {"t": source}, claimed.source).run()
        assert liar.is_caught() == (version == 2)


@pytest.mark.parametrize("x", [np.array([1, 2, 4]), np.array([1, 2, 4]) + 1e-9 / 3], ids=["exact", "float"])
def test_a_rounded_column_is_the_nearest_multiple(x):
    assert bounds_of(THIRDS, x, rounded([0.33, 0.67, 1.33], 2))["r"].worst == 0.0051
    with pytest.raises(StatementError):
        bounds_of(THIRDS, x, rounded([0.34, 0.67, 1.33], 2))


@pytest.mark.parametrize(
    ("x", "scale", "is_tight"),
    [
        ([1, 2], 2, False),
        ([1, 2], 9, True),
        ([10**6, 2 * 10**6], 2, True),
        ([10**6, 1], 2, False),
        ([3, 0], 0, True),
    ],
)
def test_a_unit_that_is_coarse_beside_a_value_is_loose(x, scale, is_tight):
    output = rounded(np.round(np.array(x) / 3, scale), scale)
    assert bounds_of(THIRDS, x, output)["r"].is_tight == is_tight
