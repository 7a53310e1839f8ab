"""The built-in functions that need to know the compiler's values. The others are in `substitutes`."""

from __future__ import annotations

import copy
import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from datetime import time
from decimal import Decimal
from functools import partial
from typing import Final

import numpy as np
import pandas as pd
from pandas.api.typing import DataFrameGroupBy, SeriesGroupBy

from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.frontends.pandas.cols import require_present
from zkp_nb.frontends.pandas.frame import DataFrame
from zkp_nb.frontends.pandas.groupby import GroupBy
from zkp_nb.frontends.pandas.scalars import Row, Scalar
from zkp_nb.frontends.pandas.series import Series
from zkp_nb.frontends.python.libraries import ASKED_OF_STAND_INS
from zkp_nb.frontends.symbolic import Symbolic, Unknown
from zkp_nb.stories.compiler.control_flow import flow, heap
from zkp_nb.stories.compiler.control_flow.control import branch
from zkp_nb.stories.compiler.control_flow.iteration import unknown_rest
from zkp_nb.stories.compiler.control_flow.truth import flag_of, truth_of
from zkp_nb.stories.compiler.libraries.library_calls import in_library
from zkp_nb.stories.compiler.libraries.modules import Module
from zkp_nb.stories.compiler.libraries.subplots import AxesArray
from zkp_nb.stories.compiler.libraries.unknown_code import derive
from zkp_nb.stories.compiler.objects import access, containers
from zkp_nb.stories.compiler.objects.categories import unknown_probe
from zkp_nb.stories.compiler.objects.containers import collect, entries_of, pairs_of
from zkp_nb.stories.compiler.objects.operators import format_field, operate
from zkp_nb.stories.compiler.objects.records import length_of
from zkp_nb.stories.compiler.objects.values import (
    ABSENT,
    Choice,
    Items,
    Many,
    Value,
    is_constant,
    is_instance,
    is_open,
    parts_of,
    special_method,
    unknowns_in,
)
from zkp_nb.stories.compiler.session import current
from zkp_nb.util.lazy_polars import pl

_CELL_TYPES: Final = (
    *np.ScalarType,
    type(None),
    Decimal,
    time,
    pd.Timestamp,
    pd.Timedelta,
    pd.Period,
    pd.Interval,
)


def call_builtin(function: Value, key: str, args: Sequence[Value], options: Mapping[str, Value]) -> Value:
    """The result of a call, or `NotImplemented` if this module has nothing to add to it."""
    name = key.removeprefix("builtins_")
    if not args:
        return function(**options) if function is dict else NotImplemented
    if name in ("zip", "enumerate", "len", "list"):
        args = [value.entries() if isinstance(value, AxesArray) else value for value in args]
    first = args[0]
    if name in _ON_ANY:
        return _ON_ANY[name](*args, **options)
    if name in ("len", "enumerate") and (unknown := unknown_probe(name, first, ())) is not None:
        return unknown
    if name in ("len", "int", "float", "abs", "round") and (method := special_method(first, f"__{name}__")):
        return method(*args[1:])
    if name != key and any(isinstance(value, Unknown) for value in (*args, *options.values())):
        is_part = name not in ("len", "int", "float", "abs", "round", "range", "sum", "any", "all", "map")
        if name not in ("map", "filter") and "key" not in options:
            return derive([*args, *options.values()], None if options else function, is_part=is_part)
    if is_constant([args, options]) and not (isinstance(first, Items) and name != "zip"):
        return NotImplemented
    if isinstance(first, Symbolic) and name != key and not isinstance(first, Unknown):
        result = in_library(f"`{name}`", partial(_ask_stand_in, function, args, options), given=args)
        if result is not NotImplemented:
            return result
    return _ON_DATA[name](*args, **options) if name in _ON_DATA else NotImplemented


def _ask_stand_in(function: Value, args: Sequence[Value], options: Mapping[str, Value]) -> Value:
    name, first = function.__name__, args[0]
    if name in ("abs", "round"):
        return function(*args, **options)
    if name in ("int", "float", "type"):
        return first.as_argument_of(name, *args[1:])
    # In a loop, `max(best, x)` must stay a branch to be recognised as an aggregate.
    is_update = len(args) > 1 and any(join.loop for join in current().control.stack)
    with suppress(Unsupported):
        if function in ASKED_OF_STAND_INS and not is_update and options.keys() <= {"reverse"}:
            return first.as_argument_of(name, *args[1:], **options)
    return NotImplemented


def _length(value: Value) -> Value:
    if isinstance(value, Series) and value.container is set:
        return in_library("`len`", lambda: value.each(require_present).nunique())
    entries = entries_of(value)
    return in_library("`len`", partial(length_of, entries)) if is_open(entries) else len(entries)


def _enumerate(iterable: Value, start: Value = None) -> Value:
    entries = entries_of(iterable)
    if not is_open(entries):
        return Items(
            (place if start is None else start + place, entry) for place, entry in enumerate(entries)
        )
    return _open_items("`enumerate`", partial(containers.enumerated, entries, start), entries)


def _zip(*iterables: Value, strict: bool = False) -> Value:
    lists = [items if isinstance(items, Iterator) else entries_of(items) for items in iterables]
    if not any(map(is_open, lists)):
        return Items(zip(*lists, strict=strict))
    complete = [*map(entries_of, lists)]
    for other in complete[1:] if strict else ():
        flow.leave_if(truth_of(operate("ne", _length(other), _length(complete[0]))), ValueError())
    return _open_items("`zip`", partial(containers.zipped, complete), complete)


def _open_items(label: str, compute: Callable[[], list[Value]], given: Value) -> Value:
    entries = in_library(label, compute)
    return derive([given, entries], is_part=True) if isinstance(entries, Unknown) else Items(entries)


def _range(*bounds: Value) -> Value:
    bound = next(bound for bound in bounds if isinstance(bound, Symbolic))
    return in_library("`range`", partial(bound.iterated_by, "range", *bounds))


def _next(items: Value, default: Value = ABSENT) -> Value:
    if not isinstance(items, Items):
        return NotImplemented
    if items and not is_open(items[:1]):
        return items.pop(0)
    entries = [*items]
    if entries:
        items[:] = [unknown_rest()]
    return branch(
        entries,
        partial(containers.item_of_list, entries, 0),
        lambda: next(iter([] if default is ABSENT else [default])),
    )


def _short_circuit(name: str, items: Value) -> Value:
    """`any` or `all` of a generator. Unlike Python, their substitutes take every item."""
    if not isinstance(items, Items):
        return NotImplemented
    result = current().code.substitutes[f"builtins_{name}"](items)
    items[:] = [unknown_rest()]
    return result


def _dictionary(items: Value, /, **named: Value) -> Value:
    return collect("dict", [*pairs_of(items), *named.items()])


def _real_type(value: Symbolic) -> type | None:
    if type(value).__module__.startswith("zkp_nb.frontends.polars"):
        return getattr(pl, type(value).__name__, None)
    if type(value) is GroupBy:
        return SeriesGroupBy if isinstance(value.table, Series) else DataFrameGroupBy
    if type(value) in (DataFrame, Series, Row) and not (value.container or value.by_position):
        return pd.DataFrame if isinstance(value, DataFrame) else pd.Series
    return None


def _is_instance(value: Value, types: Value) -> Value:
    if isinstance(value, Unknown) or unknowns_in(types):
        return derive([value, types])
    names = current().libraries.names
    # The stand-ins for the classes of a library are functions.
    classes: Value = tuple(
        getattr(
            pl if names[id(part)][0].startswith("polars") else pd, names[id(part)][0].rpartition(".")[2], part
        )
        if id(part) in names and not isinstance(part, type)
        else part
        for part in parts_of(types)
        if not isinstance(part, tuple)
    )
    if not isinstance(value, Symbolic):
        return isinstance(iter(()) if isinstance(value, Items) else value, classes)
    if isinstance(value, Scalar) and not any(issubclass(kind, classes) for kind in _CELL_TYPES):
        return False
    real = _real_type(value)
    if real and _asks_if_lazy(real, classes):
        return current().unknown(
            "The compiler does not tell a LazyFrame from a DataFrame.", "Call `.lazy()` on either."
        )
    return (
        issubclass(real, classes)
        if real
        else in_library("`isinstance`", partial(value.as_argument_of, "isinstance", classes))
    )


def _asks_if_lazy(real: type, classes: tuple[type, ...]) -> bool:
    """Whether the answer of `isinstance` differs for lazy frames, in a script that makes some."""
    if not real.__module__.startswith("polars") or real is not pl.DataFrame:
        return False
    has_lazy_frames = any(
        re.search(r"scan_|lazy\(|LazyFrame\(|sql\(|SQLContext", text.code)
        for text in current().code.texts.values()
    )
    return has_lazy_frames and issubclass(real, classes) != issubclass(pl.LazyFrame, classes)


def _has_attribute(owner: Value, name: Value) -> Value:
    if isinstance(owner, Unknown) or not isinstance(name, str):
        return derive([owner, name, current().unknown("`hasattr` needs a known object and name.")])
    if isinstance(owner, Symbolic | Module):
        real = _real_type(owner) if isinstance(owner, Symbolic) and type(owner) is not GroupBy else None
        if real is None or name in ("str", "dt", "cat"):
            value = (
                access.attribute(owner, name) if real is None and not isinstance(owner, Scalar) else ABSENT
            )
            is_known = value is not ABSENT and not isinstance(value, Unknown)
            return is_known or current().unknown(
                "`hasattr` is not supported for this value.", "Use `isinstance`."
            )
        return hasattr(real, name) or (isinstance(owner, DataFrame | Row) and name in owner.columns)
    return flow.distribute(lambda value: value is not ABSENT, getattr(owner, name, ABSENT))


def _get_attribute(owner: Value, name: Value, default: Value = ABSENT) -> Value:
    if not isinstance(name, str):
        return derive([owner, current().unknown("The data decide the name of an attribute.")], is_part=True)
    is_there = default is ABSENT or _has_attribute(owner, name)
    return branch(is_there, partial(access.attribute, owner, name), lambda: default)


def _copy(value: Value) -> Value:
    return heap.read(value).copy() if isinstance(value, Symbolic) else copy.copy(value)


def _deep_copy(value: Value) -> Value:
    parts = [*parts_of(value)]
    copies = {
        id(part): _copy(part) for part in parts if isinstance(part, Symbolic) and not isinstance(part, Choice)
    }
    kept = [ABSENT, *(part.loop for part in parts if isinstance(part, Many))]
    kept += [guard for part in parts if isinstance(part, Choice) for guard, _ in part.options]
    return copy.deepcopy(value, copies | {id(part): part for part in kept})


_ON_ANY: Final[dict[str, Callable[..., Value]]] = {
    "bool": lambda value: flag_of(truth_of(value)),
    "isinstance": _is_instance,
    "hasattr": _has_attribute,
    "getattr": _get_attribute,
    "setattr": access.set_attribute,
    "str": lambda value, *encoding: NotImplemented if encoding else format_field(value, ord("s"), ""),
    "format": lambda value, spec="": format_field(value, -1, spec),
    "repr": lambda value: format_field(value, ord("r"), ""),
}
_ON_DATA: Final[dict[str, Callable[..., Value]]] = {
    "len": _length,
    "list": entries_of,
    "tuple": lambda items: tuple(entries_of(items)),
    "iter": lambda items: items if isinstance(items, Items) else Items(entries_of(items)),
    "set": lambda items: collect("set", entries_of(items)),
    "dict": _dictionary,
    "collections_ordereddict": _dictionary,
    "enumerate": _enumerate,
    "zip": _zip,
    "range": _range,
    "next": _next,
    "any": partial(_short_circuit, "any"),
    "all": partial(_short_circuit, "all"),
    "type": type,
    "callable": callable,
    "vars": lambda value: vars(value) if is_instance(value) else NotImplemented,
    "copy_copy": _copy,
    "copy_deepcopy": _deep_copy,
}
