"""Decides whether the options and calls that the compiler has ignored are only a style.

The numbers of every chart are compared under their labels. What is compared here, the compiler otherwise knows from
the code: the scales, the stacks, the series, and the labels of the finished chart.
"""

from __future__ import annotations

from collections.abc import Sequence

from zkp_nb.stories.methods.checks.self_check.charts.labels import is_label, text_of
from zkp_nb.stories.methods.checks.self_check.charts.pairing import Pair, is_close
from zkp_nb.stories.methods.checks.self_check.shown_frames import DrawnOtherwise
from zkp_nb.stories.methods.running.drawings.records import Drawing
from zkp_nb.verification.output_files.shown_charts import ShownChart


def check_style(chart: ShownChart, drawing: Drawing, pairs: Sequence[Pair], *, is_relabelled: bool) -> None:
    """Raises `DrawnOtherwise` unless a reader of the method's chart learns what the library's shows.

    Args:
        is_relabelled: the script names ticks or series in a known way, for which the description accounts.
    """
    appearance = drawing.appearance
    if appearance.distortion:
        raise DrawnOtherwise(f"the library's chart cannot be compared, as {appearance.distortion}")
    if appearance.is_split and "panel" not in chart.description.roles:
        raise DrawnOtherwise("the library draws it on several axes")
    _check_scales(chart, drawing)
    _check_series(chart, pairs)
    _check_stacks(chart, drawing, pairs)
    if not is_relabelled:
        _check_value_ticks(chart, drawing)
        _check_final_labels(chart, pairs)


def _check_scales(chart: ShownChart, drawing: Drawing) -> None:
    description = chart.description
    if description.mark in ("pie", "heatmap"):
        return
    position_axis, value_axis = "yx" if description.is_horizontal else "xy"
    scales = {value_axis: description.value}
    if chart.axis_kind != "category":
        scales[position_axis] = description.position
    for axis in sorted(drawing.appearance.axes):
        if axis.name not in scales:
            continue
        own = "log" if scales[axis.name].is_log else "linear"
        if axis.scale != own:
            raise DrawnOtherwise(
                f"the library's {axis.name} axis is {axis.scale!r}, and the method's {own!r}"
            )
        if axis.is_inverted != scales[axis.name].is_reversed:
            raise DrawnOtherwise(f"the library's {axis.name} axis runs the other way")


def _check_series(chart: ShownChart, pairs: Sequence[Pair]) -> None:
    """The library must not tell series apart that the method draws as one, unless it only colours each category."""
    if chart.description.mark in ("pie", "heatmap"):
        return
    names: dict[tuple[int, int, float | None], set[str]] = {}
    for own, drawn in pairs:
        category = own.position if chart.axis_kind == "category" or drawn.series == drawn.label else None
        names.setdefault((own.panel, own.series, category), set()).add(text_of(drawn.series))
    is_coloured_by_value = all(drawn.series == drawn.values[:1] for _, drawn in pairs)
    if any(len(group) > 1 for group in names.values()) and not is_coloured_by_value:
        raise DrawnOtherwise("the library draws more series than the method")


def _check_stacks(chart: ShownChart, drawing: Drawing, pairs: Sequence[Pair]) -> None:
    is_stacked = chart.description.stacking == "stacked"
    places = {(own.panel, own.position) for own, _ in pairs}
    series_at_places = {(own.panel, own.position, own.series) for own, _ in pairs}
    if len(series_at_places) > len(places) and drawing.appearance.is_stacked not in (None, is_stacked):
        raise DrawnOtherwise("the library stacks its series differently")
    # The compiler has itself checked a lone series of bars that stands on those of earlier calls.
    if not is_stacked or (chart.description.mark == "bar" and not chart.description.is_wide):
        return
    tops: dict[tuple[int, float], list[float]] = {place: [0] for place in places}
    for own, drawn in pairs:
        tops[own.panel, own.position].append(drawn.base + drawn.values[0])
    for own, drawn in pairs:
        if not any(is_close(top, drawn.base) for top in tops[own.panel, own.position]):
            raise DrawnOtherwise("the library's stacks do not start at zero")


def _check_value_ticks(chart: ShownChart, drawing: Drawing) -> None:
    description = chart.description
    if description.mark in ("pie", "heatmap") or "tick formats" in description.omitted:
        return
    value_axis = "x" if description.is_horizontal else "y"
    if any(axis.name == value_axis and axis.has_own_ticks for axis in drawing.appearance.axes):
        raise DrawnOtherwise(f"the library's {value_axis} axis has other texts than its numbers")


def _check_final_labels(chart: ShownChart, pairs: Sequence[Pair]) -> None:
    """The points were paired by the labels that they had at first. A later call may have renamed those."""
    description = chart.description
    has_categories = chart.axis_kind == "category" and "position" in description.roles
    has_series = description.is_wide or "series" in description.roles
    for own, drawn in pairs:
        renamings = []
        if has_categories and drawn.name != drawn.label and "tick formats" not in description.omitted:
            renamings.append((chart.categories[int(own.position)], drawn.name))
        if has_series and not description.series.names and drawn.series_name != drawn.series:
            renamings.append((chart.series[own.series], drawn.series_name))
        for label, name in renamings:
            if name and not is_label(label, name):
                raise DrawnOtherwise(f"the library's chart calls the label {label!r} {name!r}")
