"""The aggregates that plotting libraries compute: estimates for groups, and the five numbers of a box."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import Final

from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.cols import Col
from zkp_nb.frontends.pandas.groupby import GroupBy
from zkp_nb.frontends.pandas.series import Series
from zkp_nb.frontends.pandas.table import Level
from zkp_nb.stories.compiler.charts.arguments import Arguments, refuse_option
from zkp_nb.stories.compiler.charts.canvas import Plot
from zkp_nb.stories.compiler.charts.variables import Key, Variables, as_number, frame_of, name_of
from zkp_nb.stories.compiler.session import current
from zkp_nb.stories.compiler.shown.log import LOG

_QUARTILES: Final = {"lower quartile": 0.25, "median": 0.5, "upper quartile": 0.75}
WHISKER_REACH: Final = 1.5


def has_rule() -> bool:
    """Whether an output rule applies. It allows no extremes, and no order that comes from the rows."""
    return current().script.shown.has_rule


def _group(variables: Variables, cols: Sequence[Col]) -> GroupBy:
    """Groups columns that are numbered from 0. A missing label is a group too."""
    labels = [key.col for key in variables.keys] or [c.constant(0)]
    keys = [Level(f"key {place}", col) for place, col in enumerate(labels)]
    frame = frame_of(
        variables.table, [*keys, *(Level(f"value {place}", col) for place, col in enumerate(cols))]
    )
    is_sorted = has_rule() or all(key.order == "ascending" for key in variables.keys)
    grouped: GroupBy = frame.groupby([key.name for key in keys], sort=is_sorted, dropna=False, observed=True)
    return grouped


def aggregate(variables: Variables, measures: Mapping[str, tuple[Col, str | float]]) -> Variables:
    """A row for each combination of labels. A measure is a column with a function's name or a quantile."""
    grouped = _group(variables, [col for col, _ in measures.values()])
    results = []
    for place, (_, function) in enumerate(measures.values()):
        values = grouped[f"value {place}"]
        results.append(
            getattr(values, function)() if isinstance(function, str) else values.quantile(function)
        )
    table = results[0]
    keys = [key._replace(col=level.col) for key, level in zip(variables.keys, table.levels, strict=False)]
    return Variables(table, keys, [*map(Level, measures, map(table.column_from, results))])


def transform(variables: Variables, col: Col, function: str, *args: float) -> Series:
    """For each row, a statistic of the rows with its labels."""
    if not variables.keys:
        return variables.series(getattr(variables.series(col), function)(*args).col)
    return variables.series(_group(variables, [col])["value 0"].transform(function, *args).col)


def count_rows(variables: Variables) -> Variables:
    """The number of rows with each combination of labels."""
    return aggregate(variables, {"count": (c.constant(1), "size")})


def has_distinct_labels(variables: Variables) -> bool:
    """Whether no two rows have the same labels, on any data."""
    return {*variables.table.rows.key} <= {
        *variables.table.partition_keys,
        *(key.col.expr for key in variables.keys),
    }


def estimate(variables: Variables, function: str) -> Variables:
    """A statistic of each value column, for each combination of labels."""
    if function in ("mean", "median", "min", "max", "sum") and has_distinct_labels(variables):
        return variables
    heading = "{}" if variables.values[1:] else f"{function} of {{}}"
    return aggregate(
        variables,
        {
            heading.format(name_of(value) or "value"): (as_number(value.col), function)
            for value in variables.values
        },
    )


def whisker_reach(arguments: Arguments) -> float:
    """How many interquartile ranges the whiskers of matplotlib may reach."""
    reach = arguments.take("whis", None if LOG.get().canvas.has_other_defaults else WHISKER_REACH)
    if not isinstance(reach, int | float):
        refuse_option("whis")
    return reach


def box_numbers(variables: Variables, reach: float, *, is_hazen: bool = False) -> Variables:
    """The quartiles of each group, and the most extreme values within reach of them.

    Args:
        is_hazen: the quantile `p` of `n` values has the rank `n * p + 1/2`, as in plotly.
    """
    values = variables.series(as_number(variables.values[0].col))
    measures: dict[str, tuple[Col, str | float]] = {
        name: (_hazen_terms(variables, values, share), "sum") if is_hazen else (values.col, share)
        for name, share in _QUARTILES.items()
    }
    if has_rule():
        return aggregate(variables, measures)
    lower, _, upper = (
        transform(variables, col, how) if isinstance(how, str) else transform(variables, col, "quantile", how)
        for col, how in measures.values()
    )
    margin = (upper - lower) * reach
    # A whisker never ends inside its box.
    measures["lower whisker"] = values.where(values.between(lower - margin, lower), lower).col, "min"
    measures["upper whisker"] = values.where(values.between(upper, upper + margin), upper).col, "max"
    return aggregate(variables, measures)


def _hazen_terms(variables: Variables, values: Series, share: float) -> Col:
    """Each value times its weight in the quantile."""
    ranks = variables.series(_group(variables, [values.col])["value 0"].rank(method="first").col)
    count = transform(variables, values.col, "count")
    wanted = (count * share + 0.5).where(count > 1, 1)
    col: Col = ((1 - (ranks - wanted).abs()).clip(lower=0) * values).col
    return col


def box_plot(boxes: Variables, *, has_outliers: bool, is_horizontal: bool) -> Plot:
    """The plot of `box_numbers`. Outliers are single rows, so they are never published."""
    return boxes.plot("box", is_horizontal=is_horizontal).omitting(
        *["outliers"] * has_outliers, *["whiskers"] * has_rule()
    )


def with_values(variables: Variables, name: str, values: Series) -> Variables:
    """The same labels with one other value column."""
    return replace(variables, values=[Level(name, values.col)])


def hide_unlabelled(groups: Variables) -> Variables:
    """Removes the values of groups that lack a label. They are not drawn, and count only for the order."""
    is_hidden = groups.series(c.logic("or", [c.is_null(key.col) for key in groups.keys]))
    hidden = [Level(name, groups.series(col).mask(is_hidden).col) for name, col in groups.values]
    return replace(groups, values=hidden)


def stack_heights(variables: Variables) -> Variables:
    """The sums of rows that are drawn on top of each other. Negative values have a stack of their own."""
    if has_distinct_labels(variables):
        return variables
    signs = [
        Key("series", "", (variables.series(as_number(col)) < 0).col, "ascending")
        for _, col in variables.values
    ]
    sums = estimate(replace(variables, keys=[*variables.keys, *signs]), "sum")
    values = [Level(own.name, summed.col) for own, summed in zip(variables.values, sums.values, strict=True)]
    return Variables(sums.table, sums.keys[: len(variables.keys)], values)
