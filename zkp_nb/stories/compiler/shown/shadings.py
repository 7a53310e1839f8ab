"""Turns the colours of an author's Styler into rules, which the reader's program applies to the proven values.

The colours that pandas computes are never read, since they come from unrounded values, or from another table.
"""

from __future__ import annotations

import math
import re
from collections.abc import Iterator, Mapping, Sequence
from itertools import pairwise
from numbers import Real
from typing import Final, Literal, cast

from zkp_nb.formats.methods.looks import Gradient, Shading
from zkp_nb.formats.plan import expressions
from zkp_nb.formats.plan.expressions import Call, Column, Expr, Unsupported
from zkp_nb.frontends.pandas.cols import Col
from zkp_nb.frontends.pandas.frame import DataFrame
from zkp_nb.frontends.pandas.scalars import Scalar
from zkp_nb.stories.compiler.conventions.colours import css_colour, named_stops
from zkp_nb.stories.compiler.objects.operators import as_single_scalar
from zkp_nb.stories.compiler.objects.values import HOOKS, is_constant
from zkp_nb.stories.compiler.session import current

_GRADIENT: Final = "cmap low high axis subset"
_PARAMETERS: Final = {
    "applymap": "func subset",
    "background_gradient": _GRADIENT,
    "highlight_between": "subset color axis left right inclusive",
    "highlight_max": "subset color axis",
    "highlight_min": "subset color axis",
    "highlight_null": "color subset",
    "map": "func subset",
    "set_properties": "subset",
    "text_gradient": _GRADIENT,
}
_WITHIN: Final[Mapping[object, Literal["column", "row", "table"]]] = {
    0: "column",
    "index": "column",
    1: "row",
    "columns": "row",
    None: "table",
}
_COLOUR_PROPERTIES: Final = ("background-color", "background", "color")
_FONT_PROPERTIES: Final = ("font-weight", "font-style")
_NO_COLOURS: Final = (None, "#000000", "#ffffff")
_COMPARISONS: Final = ("<", "<=", ">", ">=", "=", "!=")
_LOGIC: Final = ("case", "and", "or", "not", "coalesce", "is_null")
_TRANSLUCENT: Final = re.compile(r"rgba.*|#(.{4}){1,2}")
_MIN_DISTANCE: Final = 48
_PROBE: Final = Column(name="cell")


def shadings_of(
    frame: DataFrame, method: str, args: Sequence[object], options: Mapping[str, object]
) -> list[Shading] | None:
    """The rules of one call. None if its colours cannot be kept.

    Raises:
        Unsupported: its function may do more than colour cells.
    """
    if method not in _PARAMETERS:
        return None
    given = {**dict(zip(_PARAMETERS[method].split(), args, strict=False)), **options}
    columns = _columns_of(frame, given.pop("subset", None))
    if method in ("map", "applymap"):
        function = given.pop("func")
        is_numeric = columns is not None and all(frame.cols[at].kind in ("int", "float") for at in columns)
        if columns is None or not is_numeric or not is_constant(given):
            raise _unsupported_function()
        return list(_by_thresholds(function, given, columns))
    axis = given.get("axis", 0)
    if columns is None or not isinstance(axis, int | str | None) or axis not in _WITHIN:
        return None
    if method.endswith("gradient"):
        gradient = _gradient_of(given)
        return (
            [Shading(cells="all", paint=gradient, columns=columns, within=_WITHIN[axis])]
            if gradient
            else None
        )
    if method == "set_properties":
        colour = _colour_in(given)
        return [Shading(cells="all", paint=colour, columns=columns)] if colour else None
    colour = css_colour(given.get("color", "red" if method == "highlight_null" else "yellow"))
    limits = [given.get("left"), given.get("right")]
    if not (colour and all(limit is None or _is_number(limit) for limit in limits)):
        return None
    low, high = (None if limit is None else float(cast(float, limit)) for limit in limits)
    shading = Shading(
        cells="between", paint=colour, columns=columns, within=_WITHIN[axis], low=low, high=high
    )
    if method != "highlight_between":
        cells = {"highlight_max": "largest", "highlight_min": "smallest", "highlight_null": "blank"}[method]
        return [shading.model_copy(update={"cells": cells})]
    inclusive = given.get("inclusive", "both")
    ends = [end for side, end in (("left", low), ("right", high)) if inclusive in (side, "both")]
    edges = [shading.model_copy(update={"low": end, "high": end}) for end in ends if end is not None]
    return [shading.model_copy(update={"cells": "inside"}), *edges]


def _is_number(value: object) -> bool:
    return isinstance(value, Real) and math.isfinite(value)


def _columns_of(frame: DataFrame, subset: object) -> tuple[int, ...] | None:
    """The places of the columns that a subset names. None if it also selects rows."""
    labels = list(frame.columns)
    if isinstance(subset, tuple) and len(subset) == 2 and isinstance(subset[0], slice):
        subset = subset[1] if subset[0] == slice(None) else subset
    if not is_constant(subset) or isinstance(subset, tuple | slice):
        return None
    chosen = labels if subset is None else [subset] if isinstance(subset, str | int) else subset
    names = list(cast("Sequence[object]", chosen))
    if not all(name in labels and not isinstance(name, bool) for name in names):
        return None
    return tuple(place for place, label in enumerate(labels) if label in names)


def _gradient_of(given: Mapping[str, object]) -> Gradient | None:
    name = given.get("cmap", "PuBu")
    stops = named_stops(name) if isinstance(name, str) else ()
    if not stops or given.get("gmap") is not None:
        return None
    limits = (given.get("vmin"), given.get("vmax"))
    return Gradient(stops=stops, reach=tuple(float(cast(float, it)) for it in limits if _is_number(it)))


def _colour_in(properties: Mapping[str, object]) -> str | None:
    """A colour of the text tints the cell too, since only that can be read on a light and on a dark page."""
    colours = (css_colour(properties.get(name)) for name in _COLOUR_PROPERTIES)
    return next((colour for colour in colours if colour not in _NO_COLOURS), None)


def _by_thresholds(
    function: object, options: Mapping[str, object], columns: tuple[int, ...]
) -> Iterator[Shading]:
    """Yields the rules of a function that only compares its cell with constants, by trying it between them."""
    hooks = current().code.builtins[HOOKS]
    style = as_single_scalar(hooks.call(function, Scalar(Col(_PROBE, "float", nullable=False)), **options))
    if not (isinstance(style, Scalar) or is_constant(style)):
        raise _unsupported_function()
    limits = sorted(set(_thresholds_in(style.col.expr))) if isinstance(style, Scalar) else []
    trials: list[tuple[float, dict[str, object]]] = [(math.nan, {"cells": "blank"})]
    trials += [(limit, {"cells": "between", "low": limit, "high": limit}) for limit in limits]
    outside = 1 + 2 * max(map(abs, limits), default=0)
    for low, high in pairwise([None, *limits, None]):
        middle = ((-outside if low is None else low) + (outside if high is None else high)) / 2
        trials.append((middle, {"cells": "inside", "low": low, "high": high}))
    for value, fields in trials:
        if colour := _colour_of_style(hooks.call(function, value, **options)):
            yield Shading.model_validate({**fields, "paint": colour, "columns": columns})


def _thresholds_in(expr: Expr) -> Iterator[float]:
    """Yields the numbers at which a style can change."""
    if isinstance(expr, expressions.Literal) or expr == _PROBE:
        return
    if not isinstance(expr, Call) or expr.function not in (*_COMPARISONS, *_LOGIC):
        raise _unsupported_function()
    if expr.function in _LOGIC:
        for part in expr.args:
            yield from _thresholds_in(part)
        return
    for side in expr.args:
        if isinstance(side, expressions.Literal) and side.type == "number":
            yield float(side.value)
            if any(isinstance(other, Call) for other in expr.args):
                yield -float(side.value)
        elif side not in (_PROBE, expressions.call("abs", _PROBE)):
            raise _unsupported_function()


def _colour_of_style(style: object) -> str | None:
    if not isinstance(style, str | None):
        raise _unsupported_function()
    declarations = (text.partition(":") for text in (style or "").lower().split(";") if text.strip())
    properties = {name.strip(): value.strip() for name, _, value in declarations}
    if properties.keys() - {*_COLOUR_PROPERTIES, *_FONT_PROPERTIES} or not _is_legible(properties):
        raise _unsupported_function()
    return _colour_in(properties)


def _is_legible(properties: Mapping[str, str]) -> bool:
    """Whether the text stands out from its background. An author may hide a small group in this way."""
    text = properties.get("color", "")
    background = properties.get("background-color", properties.get("background", ""))
    ink = css_colour("#000" if text in ("", "inherit") else text)
    ground = css_colour("#fff" if background in ("", "inherit", "none", "transparent") else background)
    if not (ink and ground) or _TRANSLUCENT.fullmatch(text):
        return False
    channels = zip(bytes.fromhex(ink[1:]), bytes.fromhex(ground[1:]), strict=True)
    return any(abs(first - second) > _MIN_DISTANCE for first, second in channels)


def _unsupported_function() -> Unsupported:
    return Unsupported(
        "`style.map` is supported only if it colours numbers by comparing them with constants.",
        todo="Use `highlight_between` or `background_gradient`.",
    )
