"""Splits the text of a real value into strings and tables, as `compiler.shown.pieces` does for stand-ins."""

from __future__ import annotations

from collections.abc import Callable, Iterator, KeysView, ValuesView
from contextlib import ExitStack, contextmanager, suppress
from functools import partial, wraps
from typing import Final, TypeAlias
from unittest.mock import patch

import numpy as np
import pandas as pd

from zkp_nb.stories.compiler.conventions.containers import container_pieces
from zkp_nb.stories.compiler.conventions.variables import model_table

Data: TypeAlias = "pd.DataFrame | pd.Series[float]"

IS_STYLED: Final = "zkp_nb.is_styled"
"""In the `attrs` of a table that was shown through a Styler."""

_TEXT_METHODS: Final = ("__repr__", "to_string", "to_markdown", "to_html", "to_latex")
_SEQUENCES: Final = (np.ndarray, pd.Index, pd.api.extensions.ExtensionArray)
_MIN_TABLE_TEXT: Final = 4


def as_data(value: object) -> Data | None:
    """The frame or series of pandas for any table, array or list. None for another value."""
    if isinstance(value, (*_SEQUENCES, list, tuple, range, KeysView, ValuesView)):
        items = value if isinstance(value, _SEQUENCES) else [*value]
        return pd.DataFrame(items) if np.asarray(items).ndim == 2 else pd.Series(items)
    return as_pandas(value)


def as_pandas(value: object) -> Data | None:
    """The frame or series of pandas for a table of any library. None for another value."""
    if type(value).__name__ == "Styler":
        value = vars(value)["data"]
    elif type(value).__module__.startswith("polars") and hasattr(value, "to_pandas"):
        value = value.to_pandas()
    elif hasattr(value, "conf_int") and hasattr(value, "params"):
        with suppress(
            AttributeError, LookupError, TypeError
        ):  # The compiler does not know this model either.
            value = model_table(value)
    return value if isinstance(value, pd.DataFrame | pd.Series) else None


class TableTexts:
    """Remembers the texts that a run makes of tables, to find the tables again in what it prints."""

    def __init__(self) -> None:
        self._tables: dict[str, pd.DataFrame] = {}

    @contextmanager
    def installed(self) -> Iterator[None]:
        """Wraps the methods of pandas that return such texts."""
        with ExitStack() as patches:
            for owner in (pd.DataFrame, pd.Series):
                for name in filter(partial(hasattr, owner), _TEXT_METHODS):
                    patches.enter_context(patch.object(owner, name, self.recording(getattr(owner, name))))
            yield

    def recording(self, function: Callable[..., object]) -> Callable[..., object]:
        """Wraps a function that returns the text of its first argument."""

        @wraps(function)
        def wrapper(*args: object, **options: object) -> object:
            text = function(*args, **options)
            if isinstance(text, str) and args:
                self._remember(text, args[0])
            return text

        return wrapper

    def summary_of(self, owner: object, name: str) -> object:
        """The attribute `summary`, which is a method in statsmodels and a property in linearmodels."""

        def remember(summary: object) -> object:
            for shown in (summary, *getattr(summary, "tables", ())[1:2]):
                self._remember(str(shown), owner)
            return summary

        member = getattr(owner, name)
        if not hasattr(owner, "conf_int"):
            return member
        return (
            (lambda *args, **options: remember(member(*args, **options)))
            if callable(member)
            else remember(member)
        )

    def _remember(self, text: str, value: object) -> None:
        with suppress(ValueError):  # A ragged list is no table.
            if len(text) >= _MIN_TABLE_TEXT and (table := as_data(value)) is not None:
                self._tables[text] = pd.DataFrame(table).copy()

    def pieces_of(self, value: object, *, is_quoted: bool = False) -> list[str | pd.DataFrame]:
        """The pieces of `str(value)`, or with `is_quoted` of `repr(value)`."""
        if (table := as_pandas(value)) is not None:
            shown = pd.DataFrame(table).copy()
            if type(value).__name__ == "Styler":
                shown.attrs = {IS_STYLED: True}
            return [shown]
        if type(value).__name__ in ("Markdown", "HTML"):
            return self._split(str(vars(value)["data"]))
        if isinstance(value, (*_SEQUENCES, np.number, np.bool_, np.str_)):
            value = value.tolist()
        if isinstance(value, set):
            value = [*value]
            with suppress(TypeError):
                value.sort(key=lambda item: (pd.isna(item), item))
        if isinstance(value, list | tuple | dict) and type(value).__name__ != "SimpleTable":
            return [*container_pieces(value, partial(self.pieces_of, is_quoted=True))]
        return self._split(repr(value) if is_quoted and isinstance(value, str) else str(value))

    def _split(self, text: str) -> list[str | pd.DataFrame]:
        longest = max((known for known in self._tables if known in text), key=len, default=None)
        if longest is None:
            return [text]
        before, _, after = text.partition(longest)
        return [*self._split(before), self._tables[longest], *self._split(after)]
