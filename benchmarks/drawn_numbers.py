"""Reads the numbers that a chart draws, with no code of zkp_nb. As an extension, it makes a kernel save them."""

from __future__ import annotations

import base64
from typing import Any, Final

import numpy as np

MIME_TYPE: Final = "application/vnd.drawn-numbers+json"


def matplotlib_numbers(figure: Any) -> list[float]:
    """The sizes of bars and slices, the coordinates of lines, boxes and points, and the values of heat maps."""
    arrays = []
    for axes in figure.axes:
        arrays += [line.get_xydata() for line in axes.lines]
        arrays += [getattr(container, "datavalues", None) for container in axes.containers]
        arrays += [artist.get_array() for artist in (*axes.images, *axes.collections)]
        arrays += [collection.get_offsets() for collection in axes.collections]
        arrays += [(wedge.theta2 - wedge.theta1) / 360 for wedge in axes.patches if hasattr(wedge, "theta1")]
    return _finite_numbers(arrays)


def plotly_numbers(traces: list[dict[str, Any]]) -> list[float]:
    """The numbers in the saved traces of a figure."""
    fields = [trace.get(name) for trace in traces for name in ("x", "y", "z", "values")]
    return _finite_numbers(
        [
            np.frombuffer(base64.b64decode(field["bdata"]), field["dtype"])
            if isinstance(field, dict)
            else field
            for field in fields
        ]
    )


def _finite_numbers(arrays: list[Any]) -> list[float]:
    values = (value for array in arrays for value in np.ma.ravel(array).tolist())
    return [value for value in values if isinstance(value, int | float) and np.isfinite(value)]


def load_ipython_extension(shell: Any) -> None:
    """Adds the numbers to the output of each figure. `%matplotlib` would remove a formatter for its type."""
    format_value = shell.display_formatter.format

    def format_with_numbers(value: object, *args: object, **options: object) -> object:
        data, metadata = format_value(value, *args, **options)
        if type(value).__module__ == "matplotlib.figure":
            data[MIME_TYPE] = matplotlib_numbers(value)
        return data, metadata

    shell.display_formatter.format = format_with_numbers
