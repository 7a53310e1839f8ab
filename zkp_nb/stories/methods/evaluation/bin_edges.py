"""Finds the histograms whose bins are not numpy's on some data.

A plan divides exactly, so of ten bins from 0 to 1, the fourth has the value 0.3. numpy starts that bin at
0.30000000000000004, and puts the value into the third. A plan cannot round so, and only the data tell if it matters.
The script's values are rounded too: `0.57 * 100` is 56.99999999999999, and so lies below an edge at 57.
"""

from __future__ import annotations

from collections.abc import Hashable, Iterator, Mapping
from typing import Final, NamedTuple, TypeAlias

import numpy as np
import numpy.typing as npt
import pandas as pd

from zkp_nb.circuits.plans.floats.decoding import floats_of
from zkp_nb.circuits.plans.floats.reals import nearest_floats
from zkp_nb.errors import ZkpError
from zkp_nb.formats.methods.charts import Chart
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.notebook import TablePart
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.conditions import without_checks
from zkp_nb.formats.plan.expressions import Call, Expr, Literal
from zkp_nb.proving.evaluation.plans import LoweredPlan, Tables, key_on, read_plans
from zkp_nb.stories.compiler.conventions.chart_calls import BIN_START
from zkp_nb.stories.methods.evaluation.doubtful import DoubtfulOutput
from zkp_nb.stories.methods.evaluation.float_ties import has_rounding_errors
from zkp_nb.util.shared_work import shared_by

_Floats: TypeAlias = npt.NDArray[np.float64]

_OTHER_BIN: Final = (
    "A value lies on the edge of a bin, and numpy's rounding puts it into another bin than the method's. "
    "Give the histogram a range, or a list of edges."
)
_CALCULATED_VALUE: Final = (
    "A calculated value lies on the edge of a bin, so rounding errors decide on its side. "
    "Round the values before drawing them, as with `.round(6)`."
)
_NOT_COMPARED: Final = "Its bins could not be compared with numpy's."

_NEAR: Final = 1e-12
"""The distance from an edge that rounding errors may cover, relative to the edges."""


class _Binning(NamedTuple):
    """The rows that are put into bins, whose first column is `value`. `edges` are empty if the data decide them."""

    rows: op.Project
    edges: tuple[float, ...] = ()


_Binnings: TypeAlias = dict[tuple[str, _Binning], op.Project]


def bin_errors(method: Method, plans: Mapping[str, op.Project], tables: Tables) -> dict[str, DoubtfulOutput]:
    """An error for each of these outputs that is a histogram, and may not have its library's counts."""
    doubts: dict[str, str] = {}
    binnings: _Binnings = {}
    for name, chart in _histograms(method, plans):
        found = [*_binnings(plans[name], chart)]
        binnings |= {(name, binning): binning.rows for binning in found}
        if chart and not found:
            doubts[name] = _NOT_COMPARED
    readings = (source.reading for source in method.sources.values() if source.reading)
    is_polars = any(reading.reader.startswith("polars") for reading in readings)
    if binnings:
        doubts |= _compare_bins(binnings, tables, is_polars)
    return {name: DoubtfulOutput(doubt) for name, doubt in doubts.items()}


def _comparison_key(binnings: _Binnings, tables: Tables, is_polars: bool) -> Hashable:
    return tuple((binning, key_on(plan, tables)) for binning, plan in binnings.items()), is_polars


@shared_by(_comparison_key)
def _compare_bins(binnings: _Binnings, tables: Tables, is_polars: bool) -> dict[str, str]:
    """The doubt about each output that has one."""
    doubts = {}
    for (name, binning), rows in read_plans(binnings, tables, _float_rows).items():
        if isinstance(rows, ZkpError):
            doubts[name] = _NOT_COMPARED
        elif doubt := _doubt_about(binning, rows, tables, is_polars):
            doubts[name] = doubt
    return doubts


def _histograms(method: Method, plans: Mapping[str, op.Project]) -> Iterator[tuple[str, Chart | None]]:
    """A method of version 3 does not describe its charts."""
    results = method.notebook.results() if method.notebook else ()
    for part in (part for result in results if result.kind == "chart" for part in result.parts):
        if isinstance(part, TablePart) and part.output in plans:
            names = [column.name for column in plans[part.output].columns]
            if part.chart.mark == "histogram" if part.chart else BIN_START in names:
                yield part.output, part.chart


def _binnings(plan: op.Project, chart: Chart | None) -> Iterator[_Binning]:
    """Finds `(value - start) * count // span`, which numbers equal bins, and the comparisons with listed edges."""
    compared: dict[op.Project, list[float]] = {}
    for operator in op.operators_of(without_checks(plan)):
        if not isinstance(operator, op.Project | op.Aggregate | op.Filter):
            continue
        for part in op.parts_of(operator):
            match part:
                case Call(
                    function="floor_div",
                    args=(Call(function="*", args=(Call(function="-", args=(value, start)), count)), span),
                ):
                    yield _Binning(
                        _select(operator.input, value=value, start=start, count=count, span=span, bin=part)
                    )
                case Call(function="<" | "<=" | ">" | ">=", args=(value, Literal(type="number", value=edge))):
                    # The description rounds the edges, and the plan negates the last.
                    if not chart or np.isclose(np.abs(chart.edges), abs(float(edge)), atol=1e-6).any():
                        compared.setdefault(_select(operator.input, value=value), []).append(float(edge))
    for rows, edges in compared.items():
        yield _Binning(rows, tuple(edges))


def _select(plan: op.Plan, **exprs: Expr) -> op.Project:
    return op.Project(
        input=plan, columns=tuple(op.Named(name=name, expr=expr) for name, expr in exprs.items())
    )


def _float_rows(lowered: LoweredPlan) -> pd.DataFrame:
    rows = lowered.relation.rows
    columns = {}
    for column in lowered.plan.columns:
        value = lowered.relation.value(column.expr)
        floats = floats_of(rows, value.number) if value.kind == "float64" else nearest_floats(rows, value)
        columns[column.name] = np.where(rows.values(value.null) != 0, np.nan, floats)[rows.mask]
    return pd.DataFrame(columns).dropna()


def _doubt_about(binning: _Binning, rows: pd.DataFrame, tables: Tables, is_polars: bool) -> str:
    if binning.edges:
        on_edges = _values_near(rows["value"].to_numpy(np.float64), np.array(binning.edges))
        # The plan has only 14 digits of an edge such as 2 / 3.
        if not on_edges.issubset(binning.edges):
            return _CALCULATED_VALUE
    else:
        on_edges = set()
        # A loop has a histogram for each iteration.
        for _, histogram in rows.groupby(["start", "count", "span"]):
            values = histogram["value"].to_numpy(np.float64)
            first = histogram.iloc[0]
            edges = _numpys_edges(values, first["start"], int(first["count"]), first["span"])
            if edges is None:
                continue
            numbers = np.searchsorted(edges[1:-1], values, side="right")
            if not np.array_equal(numbers, histogram["bin"].clip(upper=first["count"] - 1)):
                return _OTHER_BIN
            on_edges |= _values_near(values, edges[1:-1])
    value = binning.rows.columns[0].expr
    if on_edges and has_rounding_errors(binning.rows.input, value, tables, is_polars=is_polars):
        return _CALCULATED_VALUE
    return ""


def _values_near(values: _Floats, edges: _Floats) -> set[float]:
    distinct = np.unique(values)
    reach = _NEAR * np.abs(edges).max(initial=1)
    return {value for edge in edges for value in distinct[np.abs(distinct - edge) <= reach]}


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
