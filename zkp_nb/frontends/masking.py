"""Placeholders for the values that a translation takes from the data or from the running session.

A translation that sees only placeholders cannot know a private value. So its names and constants come from the code,
from public column names or from the translator itself; see `proving.disclosure.provenance`.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Container
from contextlib import suppress
from dataclasses import replace
from datetime import date, datetime, timedelta
from decimal import Decimal
from typing import Any, Final

import numpy as np

from zkp_nb.frontends.symbolic import Source, Unknown
from zkp_nb.table.exports import is_of
from zkp_nb.table.hidden_names import is_hidden

_TIMES: Final = (datetime(1950, 2, 3, 4, 5, 6), datetime(2050, 11, 17, 19, 23, 29))


class Mask:
    """Replaces each private value by a placeholder of its type. Equal values get the same one.

    Args:
        is_public: whether a scalar stays as it is.
        words: the words that the user wrote.
        second: the other of two masks, whose placeholders and lengths of lists all differ from those of the first.
        label_lists: the lists of labels that are public, in their order. Such ordered categories stay.
    """

    def __init__(
        self,
        is_public: Callable[[object], bool],
        words: Container[str],
        *,
        second: bool,
        label_lists: Container[tuple[str, ...]] = (),
    ) -> None:
        self._label_lists = label_lists
        self._is_public, self._words, self._second = is_public, words, second
        self._places: dict[object, int] = {}

    def __call__(self, value: Any) -> Any:
        """A copy of a scalar or a container, with placeholders; `Unknown` for other objects."""
        if isinstance(value, np.datetime64 | np.timedelta64):
            value = value.astype(f"{value.dtype.kind}8[us]")
        if isinstance(value, np.generic):
            value = value.item()
        if isinstance(value, np.ndarray):
            return np.array([*map(self, value)])
        if isinstance(value, dict):
            keys = self([*value])
            values = [*map(self, value.values())]
            return dict(zip(keys, values + values[-1:], strict=False))
        if isinstance(value, tuple):
            return tuple(map(self, value))
        if isinstance(value, list | set | frozenset):
            items = [*map(self, value)]
            private = [item for item in value if _is_scalar(item) and not self._stays(item)]
            # The length of a list is private too.
            extra = [self._placeholder(private[0], object())] if self._second and private else []
            return type(value)(items + extra)
        if value is None or value is ...:
            return value
        if not _is_scalar(value):
            return Unknown("The value is masked.")
        return value if self._stays(value) else self._placeholder(value, value)

    def word(self, text: str) -> str:
        """A keyword or an identifier of a query."""
        return text if text in self._words else self(text)

    def source(self, source: Source) -> Source:
        """A table without its values, its private categories and the real names of its hidden columns.

        `first` stays real, since it decides the type of a column and the format of its dates.
        """
        header = _without_categories(source.header, self._has_public_categories)
        if any(map(is_hidden, source.names)):
            header = self._renamed(header)
        return replace(source, header=header, distinct=lambda name: self(source.distinct(name)))

    def _has_public_categories(self, dtype: object) -> bool:
        # Unordered categories are usually inferred, and then show which values occur.
        labels = tuple(map(str, getattr(dtype, "categories", ())))
        return getattr(dtype, "ordered", True) and labels in self._label_lists

    def _renamed(self, header: Any) -> Any:
        if is_of(header, "pandas", "DataFrame"):
            return header.rename(columns=self)
        if is_of(header, "polars", "DataFrame"):
            return header.rename(self)
        return header.rename(self(header.name)) if hasattr(header, "name") else None

    def _stays(self, value: object) -> bool:
        return isinstance(value, bool) or value != value or self._is_public(value)  # NaN stays too

    def _placeholder(self, like: object, key: object) -> object:
        place = self._places.setdefault(key, len(self._places))
        number, start = (57 if self._second else 2) + 10 * place, _TIMES[self._second]
        time = start.replace(year=start.year + place % 1900 * (1 if self._second else -1))
        match like:
            case str():
                # Code may parse a string, so its placeholder can be parsed in the same way.
                if re.fullmatch(r"-?[\d.]+", like):
                    return str(number)
                with suppress(ValueError):
                    datetime.fromisoformat(like)
                    return str(time.date())
                return f"{'second' if self._second else 'a'}{number}"
            case datetime():
                return time.replace(tzinfo=like.tzinfo)
            case date():
                return time.date()
            case timedelta():
                return timedelta(days=number, hours=number % 10)
            case float() | Decimal():
                return type(like)(number / 1024)
        return number


def _is_scalar(value: object) -> bool:
    return isinstance(value, int | float | str | Decimal | date | timedelta | np.number)


def _without_categories(header: Any, keep: Callable[[object], bool]) -> Any:
    """A frame or series without rows, whose categorical columns have the type of their values unless kept."""
    if is_of(header, "polars", "DataFrame"):
        return header.cast(
            {
                name: str
                for name, dtype in header.schema.items()
                if is_of(dtype, "polars", "Enum") and not keep(dtype)
            }
        )
    if is_of(header, "polars", "Series"):
        return _without_categories(header.to_frame(), keep).to_series()
    if not is_of(header, "pandas", "DataFrame", "Series"):
        return header
    import pandas as pd

    def plain(column: Any) -> Any:
        return (
            column if keep(column.dtype) else column.astype(getattr(column.dtype, "categories", column).dtype)
        )

    levels = [plain(header.index.get_level_values(level)) for level in range(header.index.nlevels)]
    header = header.set_axis(pd.MultiIndex.from_arrays(levels) if levels[1:] else levels[0])
    if header.ndim == 1:
        return plain(header)
    for position in range(header.shape[1]):
        if isinstance(header.dtypes.iloc[position], pd.CategoricalDtype):
            header.isetitem(position, plain(header.iloc[:, position]))
    return header
