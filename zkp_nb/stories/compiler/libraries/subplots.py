"""The array of axes that `plt.subplots` gives. Its shape decides how often a loop over it runs."""

from __future__ import annotations

from itertools import count, islice
from typing import Final

import numpy as np
import numpy.typing as npt

from zkp_nb.stories.compiler.objects.values import Foreign

_NUMBERS: Final = count()


class Subplot(Foreign):
    """One of the axes. Its number is the same however the script reaches it."""

    def __init__(self, reason: str, number: int) -> None:
        super().__init__(reason, is_display=True)
        self.number = number


class AxesArray(Foreign):
    """Axes, of which only the arrangement is known. `layout` has their numbers."""

    def __init__(self, reason: str, layout: npt.NDArray[np.int64]) -> None:
        super().__init__(reason, is_display=True)
        self.layout = layout

    def arranged(self, layout: npt.NDArray[np.int64]) -> Foreign:
        """The array of that shape, or a single one of the axes."""
        return AxesArray(self.reason, layout) if layout.ndim else Subplot(self.reason, int(layout))

    def entries(self) -> list[Foreign]:
        """What a loop over it gets."""
        return [*map(self.arranged, self.layout)]

    def member(self, name: str) -> object:
        """An attribute that follows from its shape. None for any other."""
        if name in ("flatten", "ravel"):
            return lambda *_, **__: self.arranged(self.layout.ravel())
        if name == "flat":
            return self.arranged(self.layout.ravel())
        return getattr(self.layout, name) if name in ("shape", "size", "ndim") else None


def figure_and_axes(figure: Foreign, /, *args: object, **options: object) -> object:
    """The result of `plt.subplots`. It stays unknown unless its arrangement is constant."""
    settings = {**dict(zip(("nrows", "ncols"), args, strict=False)), **options}
    rows = settings.get("nrows", 1)
    columns = settings.get("ncols", 1)
    squeeze = settings.get("squeeze", True)
    if not (isinstance(rows, int) and isinstance(columns, int) and isinstance(squeeze, bool)):
        return figure
    if min(rows, columns) < 1:
        return figure
    grid = AxesArray(figure.reason, np.array([*islice(_NUMBERS, rows * columns)]).reshape(rows, columns))
    return Foreign(figure.reason, is_display=True), grid.arranged(grid.layout.squeeze()) if squeeze else grid
