"""Digests of the charts that a cell shows, the same from its saved outputs and from a run."""

from __future__ import annotations

import hashlib
import io
import json
import re
import sys
from collections.abc import Iterable, Iterator, Mapping
from contextlib import ExitStack, contextmanager, suppress
from typing import Any, Final, NamedTuple
from unittest.mock import patch

_DATASET: Final = re.compile(r'"data-[0-9a-f]{32}"')
"""Altair names each table after a hash of its values."""

_TRACE_FIELDS: Final = ("type", "name", "x", "y", "z", "labels", "values")
_UNREPEATABLE: Final = re.compile(r"(bar|cat|line|lm|point|reg|rel|strip)plot|heatmap|map(_dataframe)?")
"""These calls of seaborn draw random error bars or jitter, or get other options from `DrawingRecorder`."""


class Picture(NamedTuple):
    """A chart. Two can be compared only if they have the same `maker`, such as a version and a resolution."""

    maker: str
    digest: str


def png_pictures(png: bytes) -> Iterator[Picture]:
    """Yields the picture of a PNG file, if matplotlib has drawn it."""
    with suppress(ImportError, OSError, ValueError):
        from PIL import Image  # It comes with matplotlib.

        with suppress(Image.DecompressionBombError), Image.open(io.BytesIO(png), formats=["PNG"]) as image:
            if (software := image.info.get("Software", "")).startswith("Matplotlib"):
                maker = f"{software} {image.info.get('dpi')}"
                yield Picture(maker, hashlib.sha256(image.tobytes()).hexdigest())


def altair_pictures(specification: str) -> Iterator[Picture]:
    """Yields the tables of a chart, given a text that holds its JSON."""
    return (Picture("altair", name) for name in _DATASET.findall(specification))


def plotly_pictures(traces: Iterable[Mapping[str, object]]) -> Iterator[Picture]:
    """Yields the traces of a figure."""
    for trace in traces:
        # A browser saves 1.0 as 1.
        fields = json.loads(json.dumps([*map(trace.get, _TRACE_FIELDS)]), parse_int=float)
        yield Picture("plotly", hashlib.sha256(json.dumps(fields, sort_keys=True).encode()).hexdigest())


class PictureRecorder:
    """Draws the charts of some cells as Jupyter does.

    Attributes:
        pictures: by cell.
        unrepeatable: the cells whose pictures may differ from one run to the next.
    """

    def __init__(self, cells: Iterable[int] = ()) -> None:
        self.pictures: dict[int, set[Picture]] = {cell: set() for cell in cells}
        self.unrepeatable: set[int] = set()

    @contextmanager
    def installed(self) -> Iterator[None]:
        """Restores the parts of matplotlib that a worker skips."""
        with ExitStack() as patches:
            with suppress(ImportError):
                if self.pictures:
                    from matplotlib.figure import Figure

                    for name in ("draw", "tight_layout"):
                        patches.enter_context(patch.object(Figure, name, getattr(Figure, name).__wrapped__))
            yield

    def before_call(self, cell: int, function: object, name: str) -> None:
        """Notes a call of a plotting library."""
        if function.__module__.startswith("seaborn") and _UNREPEATABLE.fullmatch(name):
            self.unrepeatable.add(cell)
        elif name == "show" and function.__module__ == "matplotlib.pyplot":
            self.add_open_figures(cell)
        elif name == "show":
            self.add(cell, getattr(function, "__self__", None))

    def add_open_figures(self, cell: int) -> None:
        """Records what `plt.show()` and the end of a cell show."""
        if cell in self.pictures and (pyplot := sys.modules.get("matplotlib.pyplot")):
            for number in pyplot.get_fignums():
                self.add(cell, pyplot.figure(number))

    def add(self, cell: int, shown: Any) -> None:
        """Records a displayed value, if it is a chart."""
        if cell not in self.pictures:
            return
        module = type(shown).__module__
        try:
            if module.startswith("altair"):
                self.pictures[cell].update(altair_pictures(shown.to_json(validate=False)))
            elif module.startswith("plotly"):
                self.pictures[cell].update(plotly_pictures(json.loads(shown.to_json())["data"]))
            elif module == "matplotlib.figure":
                # With an automatic layout, each `savefig` moves its axes.
                if shown.get_constrained_layout() or shown.get_tight_layout():
                    self.unrepeatable.add(cell)
                self.pictures[cell].update(png_pictures(_render(shown)))
        except Exception:  # noqa: BLE001 - any error of the library; the script must go on.
            self.unrepeatable.add(cell)


def _render(figure: Any) -> bytes:
    file = io.BytesIO()
    colors = {"facecolor": figure.get_facecolor(), "edgecolor": figure.get_edgecolor()}
    figure.canvas.print_figure(file, format="png", dpi=figure.dpi, bbox_inches="tight", **colors)
    return file.getvalue()
