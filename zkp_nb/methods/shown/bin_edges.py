"""Finds the histograms whose bins are not numpy's on some data.

A plan divides exactly, so of ten bins from 0 to 1, the fourth has the value 0.3. numpy starts that bin at
0.30000000000000004, and puts the value into the third. A plan cannot round so, and only the data tell if it matters.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Final, TypeAlias

import numpy as np
import numpy.typing as npt
import pandas as pd

from zkp_nb.circuits.plans.floats.decoding import floats_of
from zkp_nb.circuits.plans.floats.reals import nearest_floats
from zkp_nb.errors import ZkpError
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.conditions import without_checks
from zkp_nb.formats.plan.expressions import Call
from zkp_nb.methods.evaluation import ConditionFailed, LoweredPlan, Tables, read_plans

_Floats: TypeAlias = npt.NDArray[np.float64]

BIN_START: Final = "bin from"
"""The column that every histogram's table has."""

_OTHER_BIN: Final = (
    "A value lies on the edge of a bin, and numpy's rounding puts it into another bin than the method's. "
    "Give the histogram a range, or a list of edges."
)


def bin_errors(method: Method, plans: Mapping[str, op.Project], tables: Tables) -> dict[str, ZkpError]:
    """An error for each of these outputs that is a histogram, and may not have the counts that its library draws."""
    results = method.notebook.results() if method.notebook else ()
    charts = {output for result in results if result.kind == "chart" for output in result.outputs}
    binnings = {
        (name, binning): binning
        for name, plan in plans.items()
        if name in charts and any(column.name == BIN_START for column in plan.columns)
        for binning in _binnings(plan)
    }
    return {
        name: reading if isinstance(reading, ZkpError) else ConditionFailed(_OTHER_BIN)
        for (name, _), reading in read_plans(binnings, tables, _has_numpys_bins).items()
        if reading is not True
    }


def _binnings(plan: op.Project) -> Iterator[op.Project]:
    """Yields the rows of each `(value - start) * count // span`, which numbers equal bins."""
    for operator in op.operators_of(without_checks(plan)):
        if not isinstance(operator, op.Project | op.Aggregate):
            continue
        for part in op.parts_of(operator):
            match part:
                case Call(
                    function="floor_div",
                    args=(Call(function="*", args=(Call(function="-", args=(value, start)), count)), span),
                ):
                    exprs = {"value": value, "start": start, "count": count, "span": span, "bin": part}
                    columns = tuple(op.Named(name=name, expr=expr) for name, expr in exprs.items())
                    yield op.Project(input=operator.input, columns=columns)


def _has_numpys_bins(lowered: LoweredPlan) -> bool:
    rows = lowered.relation.rows
    columns = {}
    for column in lowered.plan.columns:
        value = lowered.relation.value(column.expr)
        floats = floats_of(rows, value.number) if value.kind == "float64" else nearest_floats(rows, value)
        columns[column.name] = floats[rows.mask]
    # A loop has a histogram for each iteration.
    histograms = pd.DataFrame(columns).dropna().groupby(["start", "count", "span"])
    return all(_is_binned_alike(histogram) for _, histogram in histograms)


def _is_binned_alike(histogram: pd.DataFrame) -> bool:
    values = histogram["value"].to_numpy(np.float64)
    first = histogram.iloc[0]
    edges = _numpys_edges(values, first["start"], int(first["count"]), first["span"])
    if edges is None:
        return True
    numbers = np.searchsorted(edges[1:-1], values, side="right")
    return np.array_equal(numbers, histogram["bin"].clip(upper=first["count"] - 1))


def _numpys_edges(values: _Floats, start: float, count: int, span: float) -> _Floats | None:
    """None if the formula is the script's own, and its bins do not reach from the least value to the greatest."""
    least = values.min()
    greatest = values.max()
    if np.isclose(least - start, 0.5):
        if least == greatest:
            return np.linspace(least - 0.5, least + 0.5, count + 1)
        if count == span:  # seaborn's `discrete`
            return np.arange(least - 0.5, greatest + 1.5, dtype=np.float64)
    if count > 0 and np.allclose([least, greatest], [start, start + span]):
        return np.linspace(least, greatest, count + 1)
    return None
