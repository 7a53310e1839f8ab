"""The uses of a frame that touch only the columns that they name. Any other use may see the whole header."""

from __future__ import annotations

import re
from collections.abc import Callable, Collection, Mapping, Sequence
from typing import Final, NamedTuple, TypeAlias

import numpy as np
import pandas as pd

from zkp_nb.frontends.pandas.frame import DataFrame
from zkp_nb.frontends.pandas.groupby import GroupBy
from zkp_nb.frontends.pandas.indexers import Indexer
from zkp_nb.frontends.pandas.loops import Turns
from zkp_nb.frontends.pandas.scalars import Row
from zkp_nb.frontends.pandas.series import Series
from zkp_nb.frontends.pandas.table import is_columns
from zkp_nb.frontends.symbolic import Symbolic
from zkp_nb.stories.compiler.objects.values import Bound, Value, defining_module, options_of, parts_of
from zkp_nb.stories.compiler.schema.uses import Use


class Effect(NamedTuple):
    """What a use does with an open frame.

    Attributes:
        is_closed: its result has only columns that it names.
        is_shape: its result is a tuple that has the number of columns.
        lost_labels: its result may lack these columns, and still be open.
        reserved_labels: it is harmless only if no further column has one of these names.
        is_shown: it shows all columns, and gives the script nothing back.
    """

    is_harmless: bool
    is_closed: bool = False
    is_shape: bool = False
    lost_labels: Collection[object] = ()
    reserved_labels: Collection[object] = ()
    is_shown: bool = False


class _Call(NamedTuple):
    """A call of a method."""

    owner: Value
    args: Sequence[Value]
    options: Mapping[str, Value]

    def argument(self, position: int, name: str) -> Value:
        return self.args[position] if position < len(self.args) else self.options.get(name)


_IsOpen: TypeAlias = Callable[[Value], object]

_SEES_ALL: Final = Effect(is_harmless=False)
_KEEPS_OPEN: Final = Effect(is_harmless=True)
_CLOSES: Final = Effect(is_harmless=True, is_closed=True)

_HARMLESS_PROPERTIES: Final = (
    "at",
    "empty",
    "height",
    "iloc",
    "index",
    "Index",
    "loc",
    "name",
    "pipe",
)
_LOOPS: Final = ("for_loop", "comprehend", "entries_of")


def labels_of(value: Value) -> Collection[object] | None:
    """The columns of a frame, a row or a group-by. None for any other value."""
    if isinstance(value, GroupBy):
        return labels_of(value.table)
    if isinstance(value, DataFrame | Row):
        return [*value.columns]
    if not _is_polars(value) or type(value).__name__ == "Series":
        return None
    fields = vars(value)
    return labels_of(fields["_frame"]) if "_frame" in fields else fields.get("cols")


def effect_of(use: Use, is_open: _IsOpen) -> Effect:
    """The effect of a use whose arguments hold an open frame."""
    if use.hook == "call":
        return _call_effect(use, is_open)
    match use.hook, use.args:
        case "attribute", (owner, name):
            return _attribute_effect(owner, name)
        case "item", (owner, key) if not is_open(key):
            return _item_effect(owner, key)
        case "set_item", (owner, key, value) if not is_open(key):
            if not _is_library_object(owner):
                return _KEEPS_OPEN
            is_new_column = isinstance(owner, DataFrame) and _are_names(key)
            return Effect(not is_open(value) and (is_new_column or _item_effect(owner, key).is_closed))
        case "set_attribute", (owner, name, value):
            is_column = name != "columns" and name in (labels_of(owner) or ())
            return Effect(not _is_library_object(owner) or (is_column and not is_open(value)))
        case "delete_item", (_, str() as label):
            return Effect(True, lost_labels=[label])
        case "compare", (("is",) | ("is not",), *_):
            return _KEEPS_OPEN
        case "comprehend", (items, tuple() as pattern, *_) if not _is_flat(pattern) or _gives_rows(items):
            return _SEES_ALL
        case hook, (items, *_) if hook in _LOOPS:
            return Effect(_is_group_by(items) or isinstance(items, Turns) or not _is_library_object(items))
        case "collect", _:
            return _KEEPS_OPEN
        case "unpack", (pattern, items):
            return Effect(not _is_library_object(items) and _is_flat(pattern))
    return _SEES_ALL


def _gives_rows(items: Value) -> bool:
    return isinstance(items, Turns) and isinstance(vars(items)["_item"], Row)


def _is_flat(pattern: Sequence[object]) -> bool:
    """Whether the target of a loop leaves the frame or row whole. It may take apart the key, which comes first."""
    return not any(isinstance(part, tuple) for part in pattern[1:])


def _is_library_object(value: Value) -> bool:
    """Whether it is a frame or its shape, rather than a container of the script that holds one."""
    if isinstance(value, tuple):
        return all(labels_of(part) is None for part in parts_of(value))
    return any(isinstance(option, Symbolic | Indexer) for _, option in options_of(value))


def _is_polars(value: Value) -> bool:
    return isinstance(value, Symbolic) and type(value).__module__.startswith("zkp_nb.frontends.polars")


def _is_group_by(value: Value) -> bool:
    return isinstance(value, GroupBy) or (_is_polars(value) and "_frame" in vars(value))


def _are_names(key: Value) -> bool:
    return isinstance(key, str) or (isinstance(key, list) and all(isinstance(label, str) for label in key))


def _has_columns(frame: Value, key: Value) -> bool:
    return _are_names(key) and {*([key] if isinstance(key, str) else key)} <= {*(labels_of(frame) or ())}


def _attribute_effect(owner: Value, name: str) -> Effect:
    if not _is_library_object(owner):
        return _KEEPS_OPEN
    if name in ("info", "plot"):
        return Effect(True, is_shown=True)
    if name == "shape":
        return Effect(not isinstance(owner, Row), is_shape=True)
    is_column = _has_columns(owner, name) and not hasattr(pd.DataFrame, name) and not _is_polars(owner)
    is_property = name in (("name", "Index") if isinstance(owner, Row) else _HARMLESS_PROPERTIES)
    return Effect(is_column or is_property or name in _methods_of(owner))


def _item_effect(owner: Value, key: Value) -> Effect:
    if not _is_library_object(owner):
        return _KEEPS_OPEN
    if isinstance(owner, tuple):
        return Effect(isinstance(key, int) and key == 0)
    if isinstance(owner, Indexer):
        if not isinstance(key, tuple):
            return _KEEPS_OPEN
        if isinstance(key[-1], slice):
            return Effect(key[-1] == slice(None))
        return _CLOSES if _has_columns(vars(owner)["_table"], key[-1]) else _SEES_ALL
    if _has_columns(owner, key):
        return _CLOSES
    is_mask = isinstance(key, Series) and key.col.kind == "bool"
    return Effect(isinstance(owner, DataFrame) and (is_mask or isinstance(key, slice)))


def _call_effect(use: Use, is_open: _IsOpen) -> Effect:
    function, *args = use.args
    if isinstance(function, Bound):
        rule = _methods_of(function.owner).get(function.name)
        if rule is None or (rule is not _merge and is_open([args, use.options])):
            return _SEES_ALL
        return rule(_Call(function.owner, args, use.options))
    if function is len or function is isinstance:
        return Effect(not isinstance(args[0], Row))
    name = getattr(function, "__name__", "")
    if name == "append" and isinstance(getattr(function, "__self__", None), list):
        return _KEEPS_OPEN
    if not defining_module(function).startswith("zkp_nb.frontends") or not args:
        return _SEES_ALL
    if name in ("merge", "pivot_table"):
        return _FRAME_METHODS[name](_Call(args[0], args[1:], use.options))
    if name == "concat":
        # A column that only some parts have in the dummy data could be in all of them.
        headers = {frozenset(labels) for part in parts_of(args) if (labels := labels_of(part)) is not None}
        return Effect(len(args) == len(headers) == 1 and use.options.keys() <= {"ignore_index"})
    is_formula = isinstance(args[0], str) and "~" in args[0]
    return Effect(is_formula)


def _methods_of(owner: Value) -> Mapping[str, Callable[[_Call], Effect]]:
    if _is_polars(owner):
        return _POLARS_GROUP_METHODS if _is_group_by(owner) else _POLARS_METHODS
    if isinstance(owner, GroupBy):
        return _GROUP_METHODS
    return _FRAME_METHODS if isinstance(owner, DataFrame) else {}


def _on_rows(call: _Call) -> Effect:
    return Effect(not is_columns(call.options.get("axis")))


def _only_named(_: _Call) -> Effect:
    return _CLOSES


def _on_subset(call: _Call) -> Effect:
    return Effect(_has_columns(call.owner, call.argument(0, "subset")) and _on_rows(call).is_harmless)


def _takes_columns_away(call: _Call) -> Effect:
    """As `drop`, `set_index`, or `groupby`, which leaves its keys out of the groups."""
    parts = [*parts_of([call.args, call.options])]
    has_function = any(callable(part) and not isinstance(part, Symbolic) for part in parts)
    has_other_labels = any(
        _is_polars(part) or isinstance(part, pd.Index | np.ndarray | range) for part in parts
    )
    labels = [part for part in parts if isinstance(part, str | int)]
    return Effect(not (has_function or has_other_labels), lost_labels=labels)


def _rename(call: _Call) -> Effect:
    """A further column with an old or a new name would give two columns the same name."""
    effect = _takes_columns_away(call)
    mappings = [part for part in (*call.args, *call.options.values()) if isinstance(part, dict)]
    return effect._replace(reserved_labels=[part for part in parts_of(mappings) if isinstance(part, str)])


def _query(call: _Call) -> Effect:
    """In a query, a column hides these built-in names."""
    return Effect(True, reserved_labels=re.findall(r"\b(?:index|inf)\b", str(call.argument(0, "expr"))))


def _by_dictionary(call: _Call) -> Effect:
    return Effect(bool(call.args) and isinstance(call.args[0], dict))


def _aggregate(call: _Call) -> Effect:
    is_named = not call.args and all(isinstance(spec, tuple) for spec in call.options.values())
    return _CLOSES if is_named or _by_dictionary(call).is_harmless else _SEES_ALL


def _apply(call: _Call) -> Effect:
    """The script's function is observed when it gets the row or the group."""
    is_own = Use("call", [call.argument(0, "func")], {}).is_opaque()
    return Effect(is_own and (_is_group_by(call.owner) or is_columns(call.argument(1, "axis"))))


def _pivot_table(call: _Call) -> Effect:
    return _CLOSES if _has_columns(call.owner, call.argument(0, "values")) else _SEES_ALL


def _reset_index(call: _Call) -> Effect:
    """An unnamed index gets the name `index`, unless a column has it."""
    return Effect(
        call.options.get("drop") is True or all(level.name is not None for level in call.owner.levels)
    )


def _merge(call: _Call) -> Effect:
    """Without keys it joins on all shared columns. With them, a further shared column gets a suffix."""
    has_keys = any(call.options.get(name) is not None for name in ("on", "left_on", "right_on"))
    left = {*(labels_of(call.owner) or ())}
    right = {*(labels_of(call.argument(0, "right")) or ())}
    keys = {part for part in parts_of(dict(call.options)) if isinstance(part, str)}
    return Effect(
        has_keys and all(call.options.get("suffixes", "xy")),
        lost_labels=(left & right) | keys,
        reserved_labels=left ^ right,
    )


_FRAME_METHODS: Final[Mapping[str, Callable[[_Call], Effect]]] = {
    **dict.fromkeys(("assign", "copy", "head", "iterrows", "itertuples", "nlargest", "nsmallest"), _on_rows),
    **dict.fromkeys(
        ("astype", "fillna", "replace", "round", "sample", "sort_index", "sort_values", "tail"),
        _on_rows,
    ),
    **dict.fromkeys(("drop_duplicates", "dropna", "duplicated", "value_counts"), _on_subset),
    **dict.fromkeys(("drop", "groupby", "pop", "set_index"), _takes_columns_away),
    **dict.fromkeys(("agg", "aggregate"), _aggregate),
    **dict.fromkeys(("eval", "query"), _query),
    "rename": _rename,
    "apply": _apply,
    "merge": _merge,
    "pivot_table": _pivot_table,
    "reset_index": _reset_index,
}
_GROUP_METHODS: Final[Mapping[str, Callable[[_Call], Effect]]] = {
    **dict.fromkeys(("cumcount", "ngroup", "ngroups", "size"), _only_named),
    **dict.fromkeys(("first", "get_group", "head", "last", "nth", "tail"), _on_rows),
    **dict.fromkeys(("agg", "aggregate"), _aggregate),
    **dict.fromkeys(("apply", "filter"), _apply),
}

# An expression of polars that has a wildcard reports that itself; see `Context.wildcards`.
_POLARS_METHODS: Final[Mapping[str, Callable[[_Call], Effect]]] = {
    **dict.fromkeys(
        ("clone", "collect", "filter", "group_by", "head", "is_empty", "lazy", "limit"), _on_rows
    ),
    **dict.fromkeys(("sort", "tail", "with_columns", "with_row_index"), _on_rows),
    **dict.fromkeys(("drop_nulls", "unique"), _on_subset),
    "drop": _takes_columns_away,
    "rename": _rename,
    **dict.fromkeys(("get_column", "select"), _only_named),
}
_POLARS_GROUP_METHODS: Final[Mapping[str, Callable[[_Call], Effect]]] = dict.fromkeys(
    ("agg", "len"), _only_named
)
