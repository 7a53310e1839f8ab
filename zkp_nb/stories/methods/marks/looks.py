"""Gives each chart of an author the look that their library has drawn, and says what of it readers do not get.

The plain run supplies the look, and the compiler says which of it may be published (`compiler.charts.styling`).
"""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import replace
from typing import Final, NamedTuple

import pandas as pd

from zkp_nb.circuits.wording import listed
from zkp_nb.formats.methods.charts import Chart, Omission
from zkp_nb.formats.methods.looks import MAX_COLOURS, MAX_LINES, Accent, Look, Stroke, TypedLine, mixed
from zkp_nb.formats.methods.notebook import TablePart
from zkp_nb.stories.compiler.compilation import CompiledResult, LineCall, Styling
from zkp_nb.stories.methods.checks.self_check.charts.comparison import Sighting
from zkp_nb.stories.methods.marks.draft import NotebookDraft
from zkp_nb.stories.methods.marks.reference_lines import NO_PLACE, has_place, line_results, why_left_out
from zkp_nb.stories.methods.running.drawings.records import Paint, Subplot

_MAX_COMPUTED_COLOURS: Final = 4
"""More colours from a chart's values would be a second copy of those values, without a proof."""

_COLOURS_FROM_DATA: Final = (
    "Its colours are not kept, because they may tell more than its table. "
    "Give constants, or choose among a few by the labels or the values that it draws."
)
_LATER_COLOURS: Final = (
    "The colours that its marks get after they are drawn are not kept, because they may tell more than its table. "
    "Pass them to the plotting call."
)
_WHITE: Final = "#ffffff"


class Dressed(NamedTuple):
    """The results that a notebook lists, in the order of its page, and sentences on what they lack."""

    results: list[CompiledResult]
    dropped: list[str]


def dress_results(draft: NotebookDraft) -> Dressed:
    """The results that are left, with their looks."""
    figures: dict[int, int] = {}
    results = []
    places = []
    dropped: list[str] = []
    for compiled in draft.selection.results:
        if compiled.line and not compiled.outputs:
            continue  # Its chart says that something is not drawn.
        sentences = []
        subplot = None
        chart = _chart_of(compiled)
        sightings = draft.sightings.get(compiled.result.name)
        if chart and compiled.styling and sightings:
            tailor = _Tailor(draft, compiled, chart, sightings)
            subplot = tailor.subplot()
            figure = figures.setdefault(subplot.figure, len(figures) + 1) if subplot else 0
            compiled = _with_chart(compiled, tailor.chart(figure))
            sentences = tailor.sentences()
        elif chart and chart.omitted:
            sentences = [_not_drawn(chart.omitted)]
        if compiled.outputs and compiled.dropped_parts:
            parts = listed(dict.fromkeys(compiled.dropped_parts))
            sentences.append(f"Its table is shown without {parts}.")
        dropped += (f"Cell {compiled.site.statement.cell}: {sentence}" for sentence in sentences)
        results.append(compiled)
        places.append(subplot)
    return Dressed(_in_page_order(results, places), list(dict.fromkeys(dropped)))


def _chart_of(compiled: CompiledResult) -> Chart | None:
    return next((part.chart for part in compiled.result.parts if isinstance(part, TablePart)), None)


def _with_chart(compiled: CompiledResult, chart: Chart) -> CompiledResult:
    parts = tuple(
        part.model_copy(update={"chart": chart}) if isinstance(part, TablePart) else part
        for part in compiled.result.parts
    )
    return replace(compiled, result=compiled.result.model_copy(update={"parts": parts}))


def _not_drawn(parts: Sequence[str]) -> str:
    return f"These parts of its chart are not drawn: {listed(parts)}."


def _in_page_order(
    results: Sequence[CompiledResult], subplots: Sequence[Subplot | None]
) -> list[CompiledResult]:
    """Puts each line after its chart, and the subplots of a figure together, where the last of them stood."""
    axes = [chart.axes if (chart := _chart_of(compiled)) else 0 for compiled in results]
    of_axes = {number: subplot for number, subplot in zip(axes, subplots, strict=True) if number and subplot}
    with_lines = {number for number, compiled in zip(axes, results, strict=True) if compiled.line and number}
    groups: list[tuple[object, ...]] = []
    slots = []
    for index, (compiled, number) in enumerate(zip(results, axes, strict=True)):
        subplot = subplots[index] or of_axes.get(number)
        group: tuple[object, ...] = ("alone", index)
        if (subplot or number in with_lines) and not compiled.result.loops:
            group = ("figure", subplot.figure) if subplot else ("axes", number)
        groups.append((compiled.site.statement.cell, *group))
        slots.append(subplot.place if subplot else 0)
    ends = {group: index for index, group in enumerate(groups)}
    order = sorted(
        range(len(results)), key=lambda at: (ends[groups[at]], slots[at], axes[at], bool(results[at].line))
    )
    return [results[index] for index in order]


class _Tailor:
    """Makes the look of one result. In a loop over the data, it has a sighting for each iteration."""

    def __init__(
        self, draft: NotebookDraft, compiled: CompiledResult, chart: Chart, sightings: Sequence[Sighting]
    ) -> None:
        assert compiled.styling
        self._draft = draft
        self._line = compiled.line
        self._styling: Styling = compiled.styling
        self._chart = chart
        self._sightings = sightings
        self._drawn = sightings[0].drawing.look
        self._omitted: set[Omission] = set(chart.omitted)
        self._lost: list[str] = []
        self._causes: list[str] = []

    def subplot(self) -> Subplot | None:
        """Its place in a figure with several."""
        return None if "panel" in self._chart.roles else self._drawn.subplot

    def chart(self, figure: int) -> Chart:
        """The chart with its look, given the number of its figure."""
        if self._line:
            paint = self._sightings[0].drawing.points[0].paint if self._line.has_typed_style else Paint()
            look = Look(strokes=(Stroke(colour=paint.colour, dashes=paint.dashes),))
            return self._chart.model_copy(update={"look": look})
        subplot = self.subplot()
        self._add_formats()
        self._check_limits()
        fields = {
            "lines": tuple(self._typed_lines()),
            "figure": figure,
            "columns": subplot.columns if subplot else 1,
        }
        look = self._coloured().model_copy(update=fields | self._formats())
        changes = {"look": None if look == Look() else look, "omitted": tuple(sorted(self._omitted))}
        return self._chart.model_copy(update=changes)

    def sentences(self) -> list[str]:
        """What readers do not get, once `chart` has run."""
        # A line that is not drawn has a sentence of its own.
        parts = [*sorted(self._omitted.intersection(self._chart.omitted)), *self._lost]
        return [*([_not_drawn(parts)] if parts else []), *self._causes]

    def _formats(self) -> dict[str, object]:
        labels = self._drawn.labels
        is_labelled = self._chart.has_value_labels or self._chart.mark == "heatmap"
        return {
            "labels": labels.format if is_labelled and labels.are_values else None,
            "ticks": self._drawn.ticks.format,
        }

    def _add_formats(self) -> None:
        """Takes back the omissions that the compiler had to assume."""
        labels = self._drawn.labels
        ticks = self._drawn.ticks
        are_values = all(sighting.drawing.look.labels.are_values for sighting in self._sightings)
        if (
            are_values
            and self._styling.annotates_only_with_text
            and self._chart.mark in ("bar", "histogram", "heatmap")
        ):
            self._omitted.discard("annotations")
            self._chart = self._chart.model_copy(update={"has_value_labels": True})
        elif self._chart.has_value_labels and not labels.are_values and "annotations" not in self._omitted:
            self._lost.append("the wording of its value labels")
        value_axis = "x" if self._chart.is_horizontal else "y"
        if ticks.format:
            value = self._chart.value.model_copy(update={"unit": ticks.format.unit})
            self._chart = self._chart.model_copy(update={"value": value})
            if self._styling.formatted_axes <= {value_axis}:
                self._omitted.discard("tick formats")

    def _check_limits(self) -> None:
        chart = self._sightings[0].chart
        values = [value for point in chart.points for value in point.values if value is not None]
        if self._chart.mark in ("bar", "histogram", "area") and not self._chart.value.is_log:
            values.append(0)
        positions = [point.position for point in chart.points] if chart.axis_kind == "number" else []
        for scale, numbers in ((self._chart.value, values), (self._chart.position, positions)):
            if len(scale.reach) == 2 and any(
                not min(scale.reach) <= it <= max(scale.reach) for it in numbers
            ):
                self._causes.append("Its axis is wider than your limits, since no mark is cut off.")

    def _coloured(self) -> Look:
        """A look with only the colours."""
        origin = self._styling.colours
        if self._drawn.has_hatching:
            self._lost.append("hatching")
        if origin == "data":
            self._causes.append(_COLOURS_FROM_DATA)
            return Look()
        is_restyled = self._styling.restyling == "typed"
        if self._chart.mark == "heatmap":
            return self._with_gradient(is_restyled=is_restyled)
        points = [point for sighting in self._sightings for point in sighting.drawing.points]
        if not is_restyled and any(point.last_paint not in (None, point.paint) for point in points):
            self._causes.append(_LATER_COLOURS)
        looks = {_painted(sighting, is_restyled=is_restyled) for sighting in self._sightings}
        look = looks.pop()
        colours = {*(stroke.colour for stroke in look.strokes), *(accent.colour for accent in look.accents)}
        if origin == "table" and len(colours) > _MAX_COMPUTED_COLOURS:
            self._causes.append(_COLOURS_FROM_DATA)
            return Look()
        if looks or not any(colours) or self._drawn.has_hatching:
            if origin != "default":
                self._lost.append("its colours")
            return Look()
        if look.accents and self._styling.has_own_legend and self._chart.mark != "pie":
            self._lost.append("the legend of its colours")
        return look

    def _with_gradient(self, *, is_restyled: bool) -> Look:
        looks = [sighting.drawing.look for sighting in self._sightings]
        if not is_restyled and any(look.last_gradient not in (None, look.gradient) for look in looks):
            self._causes.append(_LATER_COLOURS)
        gradients = {(is_restyled and look.last_gradient) or look.gradient for look in looks}
        gradient = gradients.pop()
        if gradients or self._styling.colours == "table":
            gradient = None
        if gradient:
            # A library may take a limit from the data. The reader's program finds its own.
            typed = {0, *self._draft.compilation.constants}
            reach = tuple(limit for limit in gradient.reach if {limit, -limit} & typed)
            centre = gradient.centre if gradient.centre is None or abs(gradient.centre) in typed else None
            gradient = gradient.model_copy(update={"reach": reach, "centre": centre})
        if gradient is None and self._styling.colours != "default":
            self._lost.append("its colours")
        return Look(gradient=gradient)

    def _typed_lines(self) -> Iterator[TypedLine]:
        results = {(call.site, call.number): compiled for call, compiled in line_results(self._draft).items()}
        count = 0
        for call in self._styling.lines:
            if compiled := results.get((call.site, call.number)):
                if not compiled.outputs:
                    self._drop_line(call, why_left_out(self._draft, compiled))
            elif count < MAX_LINES and (line := self._typed_line(call)):
                count += 1
                yield line
            else:
                self._drop_line(call, NO_PLACE)

    def _typed_line(self, call: LineCall) -> TypedLine | None:
        drawings = self._draft.drawn_lines.get(call.site, ())[call.number :]
        if call.typed is None or not drawings or not drawings[0].points:
            return None
        drawn = drawings[0].points[0]
        values = {_place_of(call, drawn.values[0], sighting) for sighting in self._sightings}
        value = values.pop()
        if values or value is None or not math.isfinite(value):
            return None
        colour = drawn.paint.colour if call.has_typed_style else None
        return TypedLine(axis=call.axis, value=value, label=call.label, colour=colour)

    def _drop_line(self, call: LineCall, cause: str) -> None:
        self._omitted.add("annotations")
        name = f"line {call.label!r}" if call.label else "reference line"
        self._causes.append(f"Its {name} is not drawn. {cause}")


def _place_of(call: LineCall, coordinate: float, sighting: Sighting) -> float | None:
    """Where a typed line lies on the reader's chart, given its coordinate on the library's."""
    chart = sighting.chart
    if not has_place(call, sighting):
        return None
    if chart.can_have_rule(call.axis):
        return call.typed if isinstance(call.typed, float) else None
    if chart.axis_kind == "time":
        with suppress(ValueError):
            return pd.Timestamp(call.typed).timestamp() if isinstance(call.typed, str) else None
        return None
    # A library numbers its categories from 0, from 1, or as periods since 1970.
    offsets = {round(drawn.place - own.position) for own, drawn in sighting.pairs}
    place = coordinate - offsets.pop() if len(offsets) == 1 else math.nan
    return place if -0.5 <= place <= len(chart.categories) - 0.5 else None


def _painted(sighting: Sighting, *, is_restyled: bool) -> Look:
    """Each series has its most common paint, and each mark with another colour has an accent."""
    chart = sighting.chart
    paints = {own: (is_restyled and drawn.last_paint) or drawn.paint for own, drawn in sighting.pairs}
    # Opacity is kept only where it sets some marks apart.
    if len({paint.opacity for paint in paints.values()}) > 1:
        paints = {own: _on_white(paint) for own, paint in paints.items()}
    counts: list[Counter[Stroke]] = [Counter() for _ in chart.series]
    for own, paint in paints.items():
        counts[own.series][Stroke(colour=paint.colour, dashes=paint.dashes)] += 1
    strokes = tuple(count.most_common(1)[0][0] if count else Stroke() for count in counts)
    accents = []
    for index, point in enumerate(chart.points):
        colour = paints.get(point, Paint()).colour
        if colour and (colour != strokes[point.series].colour or chart.description.mark == "pie"):
            accents.append(Accent(point=index, colour=colour))
    if max(len(strokes), len(accents)) > MAX_COLOURS:
        return Look()
    return Look(strokes=strokes, accents=tuple(accents))


def _on_white(paint: Paint) -> Paint:
    return paint._replace(colour=paint.colour and mixed(_WHITE, paint.colour, paint.opacity))
