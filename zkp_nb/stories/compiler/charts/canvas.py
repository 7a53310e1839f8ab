"""The figures and axes that a run has made, and what it has drawn and set on them."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field
from itertools import count
from typing import Final, NamedTuple

from zkp_nb.formats.methods.charts import Chart
from zkp_nb.frontends.pandas.frame import DataFrame
from zkp_nb.frontends.pandas.table import Level
from zkp_nb.frontends.symbolic import Unknown
from zkp_nb.stories.compiler.compilation import LineCall, Origin, ShownSite
from zkp_nb.stories.compiler.control_flow import flow
from zkp_nb.stories.compiler.control_flow.guards import Guard, without_failures
from zkp_nb.stories.compiler.session import current

_NUMBERS_PER_CELL: Final = 10_000


class Plot(NamedTuple):
    """What one call draws. The index of its frame has a level for each role of its chart.

    Attributes:
        has_plain_legend: a list of legend labels names its series in their order.
        index_labels: the labels that the drawn values had in their index, if the call gives its marks none.
    """

    frame: DataFrame
    chart: Chart
    has_plain_legend: bool = False
    index_labels: tuple[Level, ...] = ()

    @property
    def has_legend_labels(self) -> bool:
        """Whether it has labels for what a legend would name: its slices, or else its series."""
        if self.chart.mark == "pie":
            return bool(self.chart.roles or self.chart.position.names)
        return self.chart.is_wide or "series" in self.chart.roles or bool(self.chart.series.names)

    def with_fields(self, **fields: object) -> Plot:
        """The plot with these fields of its chart replaced."""
        return self._replace(chart=self.chart.model_copy(update=fields))

    def with_scale(self, name: str, **fields: object) -> Plot:
        """The plot with these fields of one scale replaced."""
        return self.with_fields(**{name: getattr(self.chart, name).model_copy(update=fields)})

    def omitting(self, *parts: str) -> Plot:
        """The plot that says that it lacks these parts too."""
        return self.with_fields(omitted=tuple(sorted({*self.chart.omitted, *parts})))


class Setting(NamedTuple):
    """A change such as `plt.xlabel("Pay")`, whose `target` is `x` and whose `name` is `title`."""

    target: str
    name: str
    value: object
    guard: Guard


def path_condition() -> Guard:
    """The data on which the running line is reached."""
    return without_failures(flow.current_guard())


def loop_depth() -> int:
    """The number of loops over the data around the running line."""
    return sum(join.is_barrier for join in current().control.stack)


@dataclass(eq=False)
class Layer:
    """A plot, with the settings that its axes got before they were shown.

    Attributes:
        depth: the number of loops over the data around its call.
        colours: the origin of those that its call gives.
        is_new, line: as in `CompiledResult`.
    """

    plot: Plot | Unknown
    axes: Axes
    settings: list[Setting]
    guard: Guard = field(default_factory=path_condition)
    depth: int = field(default_factory=loop_depth)
    is_changed: bool = False
    is_new: bool = False
    colours: Origin = "default"
    line: LineCall | None = None

    @property
    def ignored(self) -> tuple[str, ...]:
        """The advice on each unknown option and call."""
        advice = (str(setting.value) for setting in self.settings if setting.name == "ignored")
        return tuple(dict.fromkeys(advice))

    @property
    def is_relabelled(self) -> bool:
        """Whether a known call may name its ticks or the entries of its legend."""
        return any(setting.name in ("labels", "unit", "names_series") for setting in self.settings)


@dataclass(eq=False)
class Axes:
    """Axes of matplotlib, or a figure of plotly.

    Attributes:
        number: as `Chart.axes`.
        layers: those that have not been shown yet.
        has_other_artists: a legend may list something that is no layer.
    """

    figure: Figure
    number: int = 0
    settings: list[Setting] = field(default_factory=list)
    layers: list[Layer] = field(default_factory=list)
    has_other_artists: bool = False

    def change(self, target: str, name: str, value: object) -> None:
        """Notes a setting for its present and later layers."""
        setting = Setting(target, name, value, path_condition())
        self.settings.append(setting)
        for layer in self.layers:
            layer.settings.append(setting)
            layer.is_changed = True

    def share(self, axis: str, first: Axes) -> None:
        """Gives its `x` or `y` axis the range of that of other axes."""
        if first.number:
            for axes in (first, self):
                axes.change(axis, "group", 2 * first.number + (axis == "y"))

    def refuse(self, cause: str, rewrite: str = "Leave that out, or display the table too.") -> None:
        """Makes its charts unconfirmed."""
        self.change("chart", "refusal", current().unknown(cause, rewrite))

    def add(self, plot: Plot | Unknown) -> Layer:
        """Draws a plot on it."""
        self.layers.append(Layer(plot, self, [*self.settings]))
        return self.layers[-1]


@dataclass(eq=False)
class Figure:
    """A figure. `axes` are by their place in it, and `settings` apply to all."""

    axes: dict[object, Axes] = field(default_factory=dict)
    active: Axes | None = None
    settings: list[Setting] = field(default_factory=list)
    is_in_loop: bool = False


@dataclass(eq=False)
class Canvas:
    """The state of pyplot.

    Attributes:
        figures: the open ones. The last is the current one.
        subplots: by the numbers that `plt.subplots` gave them.
        has_other_defaults: `rcParams` may have other bins or whiskers.
        ignored: the advice on each unknown option of the running call.
        typed: by their ids, the values that plotting libraries have made of constants alone.
        has_defaults_from_data: a default palette or style may depend on the data.
        line_counts: how many reference lines each site has drawn.
    """

    figures: list[Figure] = field(default_factory=list)
    subplots: dict[int, Axes] = field(default_factory=dict)
    has_other_defaults: bool = False
    ignored: list[str] = field(default_factory=list)
    numbers: Iterator[int] = field(default_factory=lambda: count(1))
    typed: dict[int, object] = field(default_factory=dict)
    has_defaults_from_data: bool = False
    line_counts: Counter[ShownSite] = field(default_factory=Counter)

    def new_figure(self) -> Figure:
        """`plt.figure()`."""
        self.figures.append(Figure(is_in_loop=loop_depth() > 0))
        return self.figures[-1]

    def current_figure(self) -> Figure:
        """`plt.gcf()`."""
        if not self.figures:
            self.figures.append(Figure())
        return self.figures[-1]

    def new_axes(self, figure: Figure, place: object = None) -> Axes:
        """Adds axes to a figure. Those of a loop over the data stand for many, so they get no number."""
        stands_for_many = figure.is_in_loop or (place is not None and loop_depth() > 0)
        figure.active = Axes(figure, 0 if stands_for_many else next(self.numbers), [*figure.settings])
        figure.axes[place or object()] = figure.active
        return figure.active

    def current_axes(self) -> Axes:
        """`plt.gca()`."""
        figure = self.current_figure()
        return figure.active or self.new_axes(figure)

    def note_ignored(self, axes: Axes) -> None:
        """Ends a call on some axes. Whatever it has ignored may affect all their charts."""
        for advice in self.ignored:
            axes.change("chart", "ignored", advice)
        self.ignored = []

    def end_cell(self, following: int) -> None:
        """Jupyter shows all figures. The numbers of a cell's axes must not depend on how many earlier cells make."""
        self.close(self.figures)
        self.numbers = count(following * _NUMBERS_PER_CELL + 1)

    def close(self, figures: Iterable[Figure]) -> None:
        """Later settings do not change what these figures have shown."""
        for figure in [*figures]:
            if figure in self.figures:
                self.figures.remove(figure)
            for axes in figure.axes.values():
                axes.layers = []
                if loop_depth():
                    axes.number = 0
