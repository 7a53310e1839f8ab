"""Reads numbers and labels from the artists of matplotlib, which pandas and seaborn draw with too."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from functools import partial
from typing import Any, Final, TypeVar

import numpy as np
import numpy.typing as npt
import pandas as pd
from matplotlib import dates
from matplotlib.artist import Artist
from matplotlib.axes import Axes
from matplotlib.axis import Axis
from matplotlib.category import StrCategoryLocator
from matplotlib.collections import PathCollection, PolyCollection, QuadMesh
from matplotlib.colors import to_hex
from matplotlib.container import BarContainer, ErrorbarContainer
from matplotlib.image import AxesImage
from matplotlib.lines import Line2D
from matplotlib.patches import Patch, Polygon, Wedge
from matplotlib.ticker import FixedFormatter, FixedLocator, FuncFormatter

from zkp_nb.stories.methods.running.drawings.appearances import appearance_of
from zkp_nb.stories.methods.running.drawings.artist_looks import look_of, paints_of
from zkp_nb.stories.methods.running.drawings.records import Drawing, DrawnPoint, Paint, Unreadable
from zkp_nb.stories.methods.running.drawings.watching import Watch

_T = TypeVar("_T")
_FULL_TURN: Final = 360


class _Ticks:
    """The labels along an axis."""

    def __init__(self, axis: Axis) -> None:
        locator = axis.get_major_locator()
        formatter = axis.get_major_formatter()
        has_names = isinstance(locator, FixedLocator) and isinstance(
            formatter, FixedFormatter | FuncFormatter
        )
        places = [*locator()] if has_names or isinstance(locator, StrCategoryLocator) else []
        self._texts = dict(zip(places, formatter.format_ticks(places), strict=True)) if places else {}
        self._has_dates = isinstance(locator, dates.DateLocator)
        self._frequency = getattr(axis, "freq", None)

    def text(self, place: float, reach: float = 0.5) -> str | None:
        """That of the nearest tick."""
        nearest = min(self._texts, key=lambda tick: abs(tick - place), default=np.inf)
        return str(self._texts[nearest]) if abs(nearest - place) <= reach else None

    def label(self, place: float, reach: float = 0.5) -> object:
        """The category, time or number at a coordinate."""
        if self._texts or np.isnan(place):
            return self.text(place, reach)
        if self._frequency:
            return pd.Period(ordinal=round(place), freq=self._frequency)
        if self._has_dates:
            return (pd.Timestamp(dates.get_epoch()) + pd.Timedelta(days=place)).round("ms")  # type: ignore[no-untyped-call]
        return place


def read_artists(watch: Watch, function: str, options: Mapping[str, object]) -> Drawing:
    """What the artists of a call show now."""
    drawing = Drawing(has_tie=watch.has_tie, titles=[])
    marks: list[Artist] = []
    for axes, artists in watch.added.items():
        if axes.name != "rectilinear":
            raise Unreadable("it is not on plain axes")
        reader = _Reader(watch, axes, artists, drawing)
        drawing.points += reader.points(function)
        marks += reader.marks
        titles = [
            axes.get_title(),
            axes.get_title("left"),
            axes.get_title("right"),
            axes.figure.get_suptitle(),
        ]
        drawing.titles = [*(drawing.titles or ()), *titles]
    drawing.appearance = appearance_of(watch, drawing.mark, marks)
    with suppress(Exception):  # A formatter is the script's code. A chart is confirmed without its look too.
        drawing.look = look_of(list(watch.added), marks, drawing, options)
    if watch.plotter is None:
        drawing.series_order = [*dict.fromkeys(point.series for point in drawing.points)]
    elif "hue" in watch.plotter.variables:
        drawing.series_order = [*watch.plotter._hue_map.levels]
    return drawing


class _Reader:
    """The new artists of one axes. `marks` are those that have given points."""

    def __init__(self, watch: Watch, axes: Axes, artists: Sequence[object], drawing: Drawing) -> None:
        self.marks: set[Artist] = set()
        self._watch = watch
        self._axes = axes
        self._artists = artists
        self._drawing = drawing
        self._ticks = (_Ticks(axes.xaxis), _Ticks(axes.yaxis))
        self._paints: dict[Artist, list[Paint]] = {}
        self._legend: dict[str | None, list[str]] = {}
        figure_legends = axes.figure.legends if len(axes.figure.axes) == 1 else []
        if legend := axes.get_legend() or next(iter(figure_legends), None):
            for handle, text in zip(legend.legend_handles, legend.get_texts(), strict=False):
                self._legend.setdefault(_colour_of(handle), []).append(text.get_text())

    def points(self, function: str) -> Iterator[DrawnPoint]:
        """Error bars, curves and legend entries are artists too, so the first kind that is there counts."""
        is_seaborn = self._watch.plotter is not None
        readers = (
            ("box", self._watch.boxes, self._boxes),
            ("box", function == "violinplot", self._violins),
            ("bar", self._all(BarContainer), self._bars),
            ("bar", self._all(Polygon), self._outlines),
            ("pie", self._all(Wedge), self._slices),
            ("heatmap", self._meshes(), self._cells),
            ("point", self._all(PathCollection), self._dots),
            (
                "area",
                self._all(PolyCollection) and not is_seaborn and function != "survival",
                partial(self._areas, is_downward=function == "fill_between"),
            ),
            ("line", self._all(Line2D), self._lines),
        )
        for mark, is_there, read in readers:
            if is_there:
                self._drawing.mark = mark
                return read()
        return iter(())

    def _all(self, kind: type[_T]) -> list[_T]:
        return [artist for artist in self._artists if isinstance(artist, kind)]

    def _meshes(self) -> list[QuadMesh | AxesImage]:
        return [artist for artist in self._artists if isinstance(artist, QuadMesh | AxesImage)]

    def _point(self, artist: Any, place: float, *values: float, reach: float = 0.5) -> DrawnPoint:
        if not artist.get_visible() or artist.axes is None:
            raise Unreadable("a part of it is hidden")
        self.marks.add(artist)
        ticks = self._ticks[bool(self._drawing.is_horizontal)]
        group = self._watch.groups.get(id(artist), {})
        panel = tuple(group[name] for name in ("row", "col") if name in group)
        names = self._legend.get(_colour_of(artist), []) if self._legend else []
        return DrawnPoint(
            float(place),
            ticks.label(place, reach),
            tuple(map(float, values)),
            series=group.get("hue", _label_of(artist)),
            panel=panel or (self._axes.get_title() if len(self._watch.added) > 1 else None),
            name=ticks.text(place, reach),
            series_name=names[0] if len(names) == 1 else None,
            paint=self._paint(artist),
        )

    def _paint(self, artist: Artist, number: int = 0) -> Paint:
        if artist not in self._paints:
            self._paints[artist] = paints_of(artist)
        return self._paints[artist][number % len(self._paints[artist])]

    def _bars(self) -> Iterator[DrawnPoint]:
        for number, bars in enumerate(filter(len, self._all(BarContainer))):
            axis = self._drawing.is_horizontal = bars.orientation == "horizontal"
            label = _label_of(bars) or _label_of(bars[0])
            for bar in bars:
                corner = bar.get_bbox().p0
                size = (bar.get_width(), bar.get_height())
                start, end = bar.get_bbox().get_points()[:, int(axis)]
                point = self._point(bar, (start + end) / 2, size[not axis])
                series = label if point.series is None else point.series
                yield point._replace(
                    series=series, number=number, extent=(start, end), base=corner[int(not axis)]
                )

    def _outlines(self) -> Iterator[DrawnPoint]:
        """The bins of a histogram that is drawn as steps."""
        outlines = self._all(Polygon)
        # One call adds its series backwards, but pandas makes a call for each.
        for number, outline in enumerate(outlines if self._watch.histograms > 1 else outlines[::-1]):
            corners = outline.get_xy()
            for (start, height), (end, _) in zip(corners[1::2], corners[2::2], strict=False):
                if end <= start:
                    break
                yield self._point(outline, (start + end) / 2, height)._replace(
                    extent=(start, end), number=number
                )

    def _boxes(self) -> Iterator[DrawnPoint]:
        for parts in self._watch.boxes:
            for number, median in enumerate(parts["medians"]):
                ends = median.get_xydata()
                if median.axes is not self._axes or np.isnan(ends).any():
                    continue
                self._drawing.is_horizontal = bool(ends[0, 0] == ends[1, 0])
                axis = int(self._drawing.is_horizontal)
                lower, upper = (
                    line.get_xydata()[:, 1 - axis] for line in parts["whiskers"][2 * number :][:2]
                )
                point = self._point(
                    median, ends[:, axis].mean(), lower[0], ends[0, 1 - axis], upper[0], lower[1], upper[1]
                )
                box = parts["boxes"][number] if parts["boxes"] else None
                yield point._replace(paint=self._paint(box) if isinstance(box, Patch) else Paint())

    def _violins(self) -> Iterator[DrawnPoint]:
        self._drawing.is_horizontal = self._watch.plotter.orient == "y"
        axis = int(self._drawing.is_horizontal)
        lines = iter(self._all(Line2D))
        bodies = map(self._paint, self._all(PolyCollection))
        for line in lines:
            places, whiskers = np.asarray(line.get_xydata()).T[[axis, 1 - axis]]
            if places[0] != places[-1]:  # Equal values have one line, and no violin.
                yield self._point(line, places.mean(), *[whiskers[0]] * 5)._replace(paint=Paint())
                continue
            box, median = (np.asarray(next(lines).get_xydata())[:, 1 - axis] for _ in range(2))
            point = self._point(line, places[0], box[0], median[0], box[1], *whiskers)
            yield point._replace(paint=next(bodies, Paint()))

    def _slices(self) -> Iterator[DrawnPoint]:
        for number, wedge in enumerate(self._all(Wedge)):
            point = self._point(wedge, number, (wedge.theta2 - wedge.theta1) / _FULL_TURN)
            yield point._replace(
                label=_label_of(wedge), name=point.series_name, series=None, series_name=None
            )

    def _cells(self) -> Iterator[DrawnPoint]:
        (mesh,) = self._meshes()
        self.marks.add(mesh)
        middle = 0.5 if isinstance(mesh, QuadMesh) else 0
        across, down = self._ticks
        cells: npt.NDArray[np.float64] = np.ma.array(mesh.get_array(), float).filled(np.nan)
        for row, column in np.ndindex(cells.shape):
            label = down.text(row + middle)
            series = across.text(column + middle)
            yield DrawnPoint(
                row,
                label,
                (float(cells[row, column]),),
                series,
                number=column,
                name=label,
                series_name=series,
            )

    def _dots(self) -> Iterator[DrawnPoint]:
        plotter = self._watch.plotter
        has_hue = plotter is not None and "hue" in plotter.variables
        hues = (
            {to_hex(colour): hue for hue, colour in plotter._hue_map.lookup_table.items()} if has_hue else {}
        )
        for dots in self._all(PathCollection):
            colours = np.asarray(dots.get_facecolor())
            for number, (place, value) in enumerate(np.ma.array(dots.get_offsets(), float).filled(np.nan)):
                point = self._point(dots, place, value)._replace(paint=self._paint(dots, number))
                if not hues:
                    yield point
                elif (colour := to_hex(colours[number])) in hues:
                    yield point._replace(series=hues[colour])

    def _areas(self, *, is_downward: bool) -> Iterator[DrawnPoint]:
        """An outline runs along one edge of its area, and back along the other."""
        for number, area in enumerate(self._all(PolyCollection)):
            for path in area.get_paths():
                corners = np.asarray(path.vertices)
                count = (len(corners) - 3) // 2
                for (place, first), (_, second) in zip(corners[1 : count + 1], corners[-2::-1], strict=False):
                    base, top = (second, first) if is_downward else (first, second)
                    yield self._point(area, place, top - base, reach=0)._replace(base=base, number=number)

    def _lines(self) -> Iterator[DrawnPoint]:
        plotter = self._watch.plotter
        self._drawing.is_horizontal = getattr(plotter, "orient", "x") == "y"
        lines = [bars.lines[0] for bars in self._all(ErrorbarContainer) if plotter is None] or self._all(
            Line2D
        )
        if plotter is not None:  # The first line of a group has its estimates.
            groups = self._watch.groups
            lines = [*{id(groups[id(line)]): line for line in reversed(lines) if id(line) in groups}.values()]
        for number, line in enumerate(lines):
            if line.get_linestyle() == "None":
                self._drawing.mark = "point"
            for pair in np.asarray(line.get_xydata()):
                place, value = pair[::-1] if self._drawing.is_horizontal else pair
                # seaborn may move a point beside its tick, and pandas names only some of them.
                yield self._point(line, place, value, reach=0.5 if plotter else 0)._replace(number=number)


def _label_of(artist: Any) -> str | None:
    label = str(artist.get_label() or "_")
    return None if label.startswith("_") else label


def _colour_of(artist: object) -> str | None:
    if isinstance(artist, Line2D):
        return to_hex(artist.get_color())
    return to_hex(artist.get_facecolor()) if isinstance(artist, Patch) else None
