"""Notes when a script that has asked for a dtype goes on to tell integers from floats.

`df[name].dtype == "object"` is false for both, so it needs only the type family. `== "int64"` needs the exact type.
"""

from __future__ import annotations

import re
from collections.abc import Callable
from contextlib import suppress
from typing import Final

import numpy as np
import pandas as pd

from zkp_nb.frontends.symbolic import CONTEXT
from zkp_nb.stories.compiler.objects.values import Value, defining_module, is_constant
from zkp_nb.stories.compiler.schema.uses import Use
from zkp_nb.stories.compiler.session import current

_STORING_HOOKS: Final = ("collect", "comprehend", "entries_of", "for_loop", "pairs_of", "unpack")
_HARMLESS_ATTRIBUTES: Final = ("index", "is_numeric", "is_temporal", "items", "keys", "loc")
_TYPE_TEST: Final = re.compile(r"is_\w+_dtype|issubdtype")


def observe_dtypes(use: Use) -> None:
    """Makes the types that the script has asked for exact, unless this use is the same for integers and floats."""
    if any(map(_holds_number_type, (*use.args, *use.options.values()))) and not _is_harmless(use):
        types = CONTEXT.get().types
        types.exact |= types.asked


def _holds_number_type(value: Value) -> bool:
    if isinstance(value, pd.Series | list | tuple):
        return any(map(_is_number_type, value))
    return any(map(_is_number_type, value.values())) if isinstance(value, dict) else _is_number_type(value)


def _is_number_type(value: Value) -> bool:
    if isinstance(value, np.dtype | pd.api.extensions.ExtensionDtype):
        return value.kind in "iuf"
    # A class such as `pl.Int64` is what the script compares with. A frame gives instances.
    return (
        type(value).__module__.startswith("polars.datatypes")
        and not isinstance(value, type)
        and value.is_numeric()
    )


def _is_harmless(use: Use) -> bool:
    if use.hook in _STORING_HOOKS or use.is_opaque():
        return True
    match use.hook, use.args:
        case "attribute", (_, name):
            return name in _HARMLESS_ATTRIBUTES
        case "item", (_, key):
            return not _holds_number_type(key)
        case "compare", ((name,), dtype, other) if is_constant(other) and not _holds_number_type(other):
            return _has_one_answer(dtype, lambda probe: probe in other if "in" in name else probe == other)
        case "call", (function, dtype, *others):
            name = current().libraries.names.get(id(function), ("",))[0]
            if _TYPE_TEST.search(name):
                return _has_one_answer(dtype, lambda probe: function(probe, *others))
            # `display` and the last value of a cell give nothing back to the script.
            return function in (zip, dict, list, enumerate) or defining_module(function).endswith(
                ("shown.calls", "shown.hooks")
            )
    return False


def _has_one_answer(dtype: Value, test: Callable[[Value], object]) -> bool:
    probes: list[Value] = [np.dtype(int), np.dtype(float)]
    if type(dtype).__module__.startswith("polars"):
        import polars as pl  # Only a script that uses polars gets here.

        probes = [pl.Int64(), pl.Float64()]
    if _is_number_type(dtype):
        probes.append(dtype)
    with suppress(TypeError, ValueError):
        return len({bool(test(probe)) for probe in probes}) == 1
    return False
