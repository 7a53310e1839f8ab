"""Finds the artists of matplotlib that one call adds, and what seaborn drew each of them for."""

from __future__ import annotations

import sys
from collections.abc import Callable, Iterator, Mapping
from contextlib import ExitStack, contextmanager
from functools import wraps
from typing import Any
from unittest.mock import patch

import numpy as np
from matplotlib._pylab_helpers import Gcf
from matplotlib.axes import Axes


def artists_of(axes: Axes) -> list[object]:
    """All that may show data on some axes."""
    return [*axes.containers, *axes.lines, *axes.collections, *axes.images, *axes.patches]


class Watch:
    """What happens during one call.

    Attributes:
        added: the new artists of each axes.
        groups: by the id of an artist, its `hue`, `row` and `col` in seaborn.
        boxes: what `Axes.bxp` has returned.
        histograms: how often it has called `Axes.hist`.
        plotter: the object with which seaborn has drawn.
    """

    def __init__(self, given: list[object]) -> None:
        self._given = [axes for axes in given if isinstance(axes, Axes)]
        self.added: dict[Axes, list[object]] = {}
        self.groups: dict[int, Mapping[str, object]] = {}
        self.boxes: list[Any] = []
        self.plotter: Any = None
        self.histograms = 0
        self.has_tie = False

    @contextmanager
    def installed(self) -> Iterator[None]:
        """Watches the call inside it."""
        before = self._artists()
        with ExitStack() as patches:
            patches.enter_context(patch.object(Axes, "bxp", _observed(Axes.bxp, self._note_boxes)))
            patches.enter_context(patch.object(np, "histogram", _observed(np.histogram, self._note_bins)))
            patches.enter_context(patch.object(Axes, "hist", _observed(Axes.hist, self._note_histogram)))
            if base := sys.modules.get("seaborn._base"):
                plotter = base.VectorPlotter
                patches.enter_context(patch.object(plotter, "iter_data", self._tagging(plotter.iter_data)))
                patches.enter_context(
                    patch.object(plotter, "_attach", _observed(plotter._attach, self._note_plotter))
                )
            yield
        for key, (axes, artist) in self._artists().items():
            if key not in before:
                self.added.setdefault(axes, []).append(artist)

    def _artists(self) -> dict[int, tuple[Axes, object]]:
        open_axes = (axes for manager in Gcf.get_all_fig_managers() for axes in manager.canvas.figure.axes)
        return {
            id(artist): (axes, artist)
            for axes in (*self._given, *open_axes)
            if not hasattr(axes, "_colorbar")
            for artist in artists_of(axes)
        }

    def _note_boxes(self, _: object, artists: object) -> None:
        self.boxes.append(artists)

    def _note_histogram(self, *_: object) -> None:
        self.histograms += 1

    def _note_plotter(self, plotter: object, _: object) -> None:
        self.plotter = plotter

    def _note_bins(self, values: Any, result: Any) -> None:
        edges = np.asarray(result[1], float)
        numbers = np.unique(np.asarray(values, float))
        above = np.searchsorted(edges, numbers).clip(1, len(edges) - 1)
        distances = np.minimum(abs(edges[above] - numbers), abs(edges[above - 1] - numbers))
        self.has_tie |= bool(((distances > 0) & (distances < 1e-13 * abs(edges).max())).any())

    def _tagging(self, iterate: Callable[..., Any]) -> Callable[..., Iterator[object]]:
        """seaborn draws each group of rows before it asks for the next."""

        def iter_data(plotter: Any, *args: object, **options: object) -> Iterator[object]:
            for group, rows in iterate(plotter, *args, **options):
                before = self._artists()
                yield group, rows
                self.groups |= dict.fromkeys(self._artists().keys() - before.keys(), group)

        return iter_data


def _observed(
    function: Callable[..., object], note: Callable[[object, object], None]
) -> Callable[..., object]:
    @wraps(function)
    def wrapper(first: object, *args: object, **options: object) -> object:
        result = function(first, *args, **options)
        note(first, result)
        return result

    return wrapper
