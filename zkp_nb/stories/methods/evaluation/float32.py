"""How far a script may be from its method because it computes with float32 columns."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Final

from zkp_nb.circuits.plans.floats.leeway import float32_casts
from zkp_nb.formats.methods.document import Method, MethodSource
from zkp_nb.formats.plan.operators import Regress, operators_of
from zkp_nb.table.recorded.libraries import Frame

TOLERANCE: Final = 1e-9

_FIT_TOLERANCE: Final = 1e-4
"""A regression magnifies the rounding of float32 terms, such as logarithms, beyond any tolerance of a proof."""


def may_use_float32(method: Method, output: str) -> bool:
    """Whether the script may compute an output in float32."""
    template = method.outputs[output]
    sources = (method.sources[name] for name in template.sources)
    return bool(float32_casts(template.plan)) or any(map(_may_read_float32, sources))


def tolerance_for(method: Method, output: str) -> float:
    """Up to here, a script's numbers agree with the method's. The method's are the ones that are published."""
    has_fit = any(isinstance(operator, Regress) for operator in operators_of(method.outputs[output].plan))
    return _FIT_TOLERANCE if has_fit and may_use_float32(method, output) else TOLERANCE


def float32_tolerance(method: Method, output: str, frames: Mapping[str, Frame]) -> float:
    """Returns how far single precision may move an output's figures, given the frame of each source."""
    template = method.outputs[output]
    dtypes = [str(dtype).lower() for name in template.sources for dtype in frames[name].dtypes]
    has_float32 = bool(float32_casts(template.plan)) or "float32" in dtypes
    return _FIT_TOLERANCE if has_float32 else TOLERANCE


def _may_read_float32(source: MethodSource) -> bool:
    """A CSV file has no types of its own."""
    reading = source.reading
    return not reading or not reading.reader.endswith("_csv") or "32" in str(reading.options)
