"""Turns the arguments of a library's reader into plain data, and back."""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Callable, KeysView, Mapping, ValuesView
from typing import Any, Final

import numpy as np
import pandas as pd
from pandas._libs.parsers import STR_NA_VALUES  # type: ignore[import-not-found]

from zkp_nb.errors import MethodError
from zkp_nb.formats.methods.reading import MAX_OPTION_LENGTH, SourceReading

_FOR_SPEED: Final = (
    "memory_map", "cache_dates", "cache", "rechunk", "n_threads", "use_threads", "parallel", "batch_size",
    "infer_datetime_format", "verbose",
)  # fmt: skip
_NONE_MATTERS: Final = ("header", "sep", "compression", "quote_char", "infer_schema_length", "sheet_name")
_TYPED: Final = ("dtype", "dtypes", "schema", "schema_overrides", "converters")
_PYTHON_TYPES: Final = {type_.__name__: type_ for type_ in (str, int, float, bool, object)}
_NAME: Final = r'(?:[^\W\d]\w*|"[^"]+"|`[^`]+`|\[[^]]+\])'
_WHOLE_TABLE: Final = re.compile(rf"(?i)\s*select\s+(\*|{_NAME}(?:\s*,\s*{_NAME})*)\s+from\s+({_NAME})[\s;]*")


def option_texts(options: Mapping[str, object]) -> dict[str, str]:
    """The arguments that matter, as `SourceReading` holds them. Raises `MethodError` for one that is not plain data."""
    texts = {}
    for name, value in sorted(options.items()):
        if name in _FOR_SPEED or (value is None and name not in _NONE_MATTERS):
            continue
        try:
            plain = _plain(value, name in _TYPED)
        except TypeError:
            raise MethodError(
                f"The reading option `{name}` holds code or an object, which a method cannot state.",
                todo="Read the file without it, and convert or filter in a later line.",
            ) from None
        if name == "na_values" and options.get("keep_default_na", True) and _are_usual_nulls(plain):
            continue
        texts[name] = repr(plain)
        if len(texts[name]) > MAX_OPTION_LENGTH:
            raise MethodError(f"The reading option `{name}` is too long.", todo="Filter in a later line.")
    return texts


def table_options(query: object) -> dict[str, object]:
    """The options that stand for a query of a whole table. Raises `MethodError` for any other query."""
    if not (isinstance(query, str) and (match := _WHOLE_TABLE.fullmatch(query))):
        raise MethodError(
            "A source in a database must be a whole table.",
            todo="Read `SELECT * FROM name`, and filter or join with pandas.",
        )
    *columns, table = (name.strip('"`[]') for name in re.findall(_NAME, " ".join(match.groups())))
    return {"table": table, "columns": columns or None}


def library_arguments(reading: SourceReading) -> dict[str, Any]:
    """The arguments for the reader, with types in place of their names."""
    arguments = reading.arguments()
    for name in arguments.keys() & _TYPED:
        type_of: Callable[[Any], object] = (
            _polars_type if reading.reader.startswith("polars") else _pandas_type
        )
        type_of = _PYTHON_TYPES.__getitem__ if name == "converters" else type_of
        given: Any = arguments[name]
        match given:
            case dict(types):
                arguments[name] = {column: type_of(plain) for column, plain in types.items()}
            case list(types):
                arguments[name] = [*map(type_of, types)]
            case plain:
                arguments[name] = type_of(plain)
    return arguments


def _are_usual_nulls(words: object) -> bool:
    listed = words if isinstance(words, list | tuple) else [words]
    return all(isinstance(word, str) and word in STR_NA_VALUES for word in listed)


def _plain(value: object, has_types: bool = False) -> object:
    value = value.item() if isinstance(value, np.generic) else value
    if isinstance(value, float) and not np.isfinite(value):
        return str(value)
    if value is None or type(value) in (bool, int, float, str):
        return value
    if isinstance(value, Mapping) and not isinstance(value, defaultdict):
        return {_plain(key): _plain(item, has_types) for key, item in value.items()}
    if isinstance(value, set | frozenset):
        return sorted(map(_plain, value), key=repr)
    if isinstance(value, list | tuple | range | KeysView | ValuesView | np.ndarray | pd.Index):
        items = [_plain(item, has_types) for item in value]
        return tuple(items) if isinstance(value, tuple) and not has_types else items
    if has_types:
        return _plain_type(value)
    raise TypeError


def _plain_type(type_: object) -> object:
    import polars as pl

    match type_:
        case pd.CategoricalDtype() if type_.ordered or type_.categories is not None:
            return "category", _plain(type_.categories), type_.ordered
        case np.dtype() | pd.api.extensions.ExtensionDtype():
            return str(type_)
        case pl.Datetime():
            return "Datetime", type_.time_unit, type_.time_zone
        case pl.Decimal():
            return "Decimal", type_.precision, type_.scale
        case pl.Enum():
            return "Enum", type_.categories.to_list()
        case pl.DataType() if not type_.is_nested() and type_ == type(type_)():
            return type(type_).__name__
        case type() if type_ in _PYTHON_TYPES.values() or issubclass(type_, np.generic | pl.DataType):
            return type_.__name__
    raise TypeError


def _pandas_type(plain: Any) -> object:
    return pd.CategoricalDtype(*plain[1:]) if isinstance(plain, tuple) else _PYTHON_TYPES.get(plain, plain)


def _polars_type(plain: Any) -> object:
    import polars as pl

    name, *parameters = plain if isinstance(plain, tuple) else (plain,)
    if name in _PYTHON_TYPES:
        return _PYTHON_TYPES[name]
    if not issubclass(type_ := getattr(pl.datatypes, name), pl.DataType):
        raise TypeError
    return type_(*parameters) if parameters else type_
