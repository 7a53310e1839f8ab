"""Gives the subplots that share an axis one range and one unit."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace

from zkp_nb.formats.methods.charts import Scale
from zkp_nb.formats.methods.looks import Unit
from zkp_nb.verification.output_files.shown_charts import ShownChart
from zkp_nb.views.charts.marks import place_points
from zkp_nb.views.charts.reference_lines import line_values


class SharedScales:
    """The groups of scales among the charts of one cell."""

    def __init__(self, charts: Iterable[ShownChart] = ()) -> None:
        self._reaches: dict[int, tuple[float, float]] = {}
        self._units: dict[int, Unit] = {}
        for chart in charts:
            description = chart.description
            if description.mark in ("pie", "heatmap") or not (
                description.value.group or description.position.group
            ):
                continue
            placed = place_points(chart)
            levels = [level for mark in placed for level in mark.levels]
            levels += line_values(chart, on_values=True)
            if description.mark in ("bar", "histogram", "area"):
                levels.append(0)
            self._add(description.value, levels)
            if chart.axis_kind == "number":
                ends = [end for mark in placed for end in (mark.start, mark.end)]
                self._add(description.position, [*ends, *line_values(chart, on_values=False)])

    def applied_to(self, chart: ShownChart) -> ShownChart:
        """The chart with the ranges of its groups."""
        description = chart.description
        scales = {"position": self._widened(description.position), "value": self._widened(description.value)}
        return replace(chart, description=description.model_copy(update=scales))

    def _add(self, scale: Scale, numbers: Iterable[float]) -> None:
        covered = (*numbers, *scale.reach, *self._reaches.get(scale.group, ()))
        shown = [number for number in covered if number > 0 or not scale.is_log]
        if scale.group and shown:
            self._reaches[scale.group] = min(shown), max(shown)
            self._units[scale.group] = scale.unit or self._units.get(scale.group, "")

    def _widened(self, scale: Scale) -> Scale:
        if scale.group not in self._reaches:
            return scale
        return scale.model_copy(
            update={"reach": self._reaches[scale.group], "unit": self._units[scale.group]}
        )
