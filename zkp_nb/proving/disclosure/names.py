"""Column names that are made of values, as by `get_dummies`, `pivot` or a transpose."""

from __future__ import annotations

import calendar
import re
from collections.abc import Collection, Container, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from itertools import count
from typing import Final

import numpy as np

from zkp_nb.formats.cells.columns import Column
from zkp_nb.proving.disclosure import counting
from zkp_nb.proving.disclosure.screen import LIBRARY_WORDS, Screen
from zkp_nb.table import Table
from zkp_nb.table.hidden_names import hidden_name, renamed

_WORD: Final = re.compile(r"[^\W\d_]{3,}")
_COARSE: Final = (
    ({"cut", "qcut"}, re.compile(r"[(\[][-\w.]+, [-\w.]+[)\]]")),
    ({"year", "quarter", "to_period", "strftime"}, re.compile(r"(?<![\d-])[12]\d{3}(-\d\d|Q\d)?(?![\d-])")),
    (
        {"month", "quarter", "week", "weekday", "dayofweek", "day_of_week", "hour"},
        re.compile(r"(?<!\d)[0-5]?\d(?!\d)"),
    ),
    ({"month_name", "day_name"}, re.compile("|".join([*calendar.month_name[1:], *calendar.day_name]))),
)
"""Words of the code, and the form of the labels that they make."""


@dataclass(frozen=True)
class Naming:
    """How a table's columns differ between the frame and its record. It stays in the vault.

    Attributes:
        hidden: the name in the record, by real name.
        labels: columns that are named after labels; the record has them in sorted order.
    """

    hidden: Mapping[str, str] = field(default_factory=dict)
    labels: Sequence[str] = ()

    def __bool__(self) -> bool:
        return bool(self.hidden or self.labels)

    def without(self, names: Collection[str]) -> Naming:
        """The same, with some names not hidden."""
        return Naming({real: alias for real, alias in self.hidden.items() if real not in names}, self.labels)

    def apply(self, table: Table) -> Table:
        """The table as it is committed. Hidden columns follow the labels, in the order that they have in the frame."""
        if not self:
            return table
        moved = {*self.labels, *self.hidden}
        order = iter([*sorted(self.labels, key=_label_order), *filter(self.hidden.__contains__, table.names)])
        return renamed(
            table.select(next(order) if name in moved else name for name in table.names), self.hidden
        )


def _label_order(name: str) -> list[tuple[int, float, str]]:
    return [_sort_key(part) for part in name.split("_")]


def _sort_key(text: str) -> tuple[int, float, str]:
    """Orders numbers by size, and after them all other strings."""
    with suppress(ValueError):
        if (number := float(text)) == number:
            return 0, number, text
    return 1, 0, text


def naming(
    table: Table, screen: Screen, inherited: Sequence[Naming], independent: Container[object] = ()
) -> Naming:
    """Decides on the column names of a new table, given the naming of its parents.

    Args:
        independent: names that are known not to come from the data.
    """
    names = {*table.names}
    hidden: dict[str, str] = {}
    for real, alias in (pair for each in inherited for pair in each.hidden.items()):
        if real in names and alias not in {*names, *hidden.values()}:
            hidden.setdefault(real, alias)
    labels = [*dict.fromkeys(name for each in inherited for name in each.labels if name in names)]
    new = [each for each in table.columns if each.name not in hidden and not screen.is_chosen(each.name)]
    if "values" in screen.policy.publish:
        new = []  # Those of a parent stay hidden: a step is proven between columns of the same name.
    if _is_array(table):  # Its names are positions, so a rare dummy among its columns hides none.
        new = [column for column in new if screen.holds_private(column.name, table.names)]
    verdicts = {each.name: _verdict(each, table, screen) for each in new}
    verdicts = {
        name: verdict for name, verdict in verdicts.items() if verdict != "plain" and name not in independent
    }
    taken = {*names, *(alias for each in inherited for alias in each.hidden.values())}
    free = (name for name in map(hidden_name, count(1)) if name not in taken)
    hidden |= {name: next(free) for name, verdict in verdicts.items() if verdict == "private"}
    labels += [name for name, verdict in verdicts.items() if verdict == "label"]
    return Naming(hidden, [] if _in_order(table, labels, screen) and not hidden else labels)


def _is_array(table: Table) -> bool:
    """Whether the columns have the names that those of an array get: `x0`, `x1` and so on."""
    return all(name == f"x{position}" for position, name in enumerate(table.names))


def _in_order(table: Table, labels: Sequence[str], screen: Screen) -> bool:
    """Whether the columns of each family, such as `state_*`, are sorted already."""
    families: dict[str, list[str]] = {}
    for name in filter({*labels}.__contains__, table.names):
        prefix = max((each for each in screen.public if name.startswith(f"{each}_")), key=len, default="")
        families.setdefault(prefix, []).append(name)
    return all(each in (sorted(each), sorted(each, key=_label_order)) for each in families.values())


def _verdict(column: Column, table: Table, screen: Screen) -> str:
    """Returns "private", "label", or "plain" for a name that has no value in it."""
    name, written = column.name, screen.written
    if screen.holds_private(name, table.names):
        return "private"
    spans = [*counting.pieces(name)]
    chosen = [(start, end) for start, end in spans if screen.is_chosen(name[start:end])]
    if _covered(name, chosen):
        return "plain"
    labels = [span for span in spans if screen.rows_of_string(name[slice(*span)]) >= screen.policy.label_rows]
    if labels and _covered(name, [*chosen, *labels]):
        return "label" if written.spreads or not written.known else "plain"
    rows = _rows_of_number(name, table, screen)
    if rows and not any(map(screen.is_rare, rows)):
        return "label"
    if written.spreads:
        # Bins, and parts of dates, are coarser than the cells that they come from.
        coarse = [
            each.span()
            for word, form in _COARSE
            if not written.words.isdisjoint(word)
            for each in form.finditer(name)
        ]
        if _covered(name, [*chosen, *labels, *coarse]):
            return "label"
        # Every row may have a value that is still one person's, such as the maximum.
        is_cell = bool(rows) or screen.population.contains_private_cell(name)
        return "label" if not is_cell and _has_support(column, screen) else "private"
    if screen.hidden and written.known:
        return "private"  # the code may have changed a hidden name
    if written.formats and _has_unknown_word(name, [*chosen, *labels], screen):
        return "private"  # the code may have changed a cell, as `f"is_{name.lower()}"` does
    return "private" if rows and all(map(screen.is_rare, rows)) else "plain"


def _covered(name: str, spans: Collection[tuple[int, int]]) -> bool:
    return all(
        any(low <= start and end <= high for low, high in spans) for start, end in counting.tokens(name)
    )


def _has_unknown_word(name: str, known_spans: Collection[tuple[int, int]], screen: Screen) -> bool:
    """Whether a name has a word that is no label, and is in neither the code nor a public name, in any case."""
    known = " ".join([*screen.written.words, *screen.public, *LIBRARY_WORDS]).casefold()
    for word in _WORD.finditer(name):
        is_in_span = any(low <= word.start() and word.end() <= high for low, high in known_spans)
        if not (is_in_span or word[0].casefold() in known):
            return True
    return False


def _rows_of_number(name: str, table: Table, screen: Screen) -> list[int]:
    """For a name that is a number or a time, alone or behind its column's name: the rows that hold it, by column."""
    columns = [each for source in screen.sources for each in source.columns if not each.type.is_hashed]
    values = [
        (each, name.removeprefix(f"{each.name}_")) for each in columns if name.startswith(f"{each.name}_")
    ]
    # Columns of an array are numbered from 0.
    numbered = name.isdecimal() and len(name) < 5 and {*map(str, range(int(name)))} <= {*table.names}
    if not values and (screen.written.spreads or not numbered):
        values = [(each, name) for each in columns if each.name not in table.names]
    rows = (screen.rows_with(column, value) for column, value in values if value not in screen.written)
    return [each for each in rows if each]


def _has_support(column: Column, screen: Screen) -> bool:
    """Whether a column whose name nothing explains shows by itself that enough people stand behind that name."""
    spreads, cells = screen.written.spreads, column.data[0]
    if "transpose" in spreads:
        return False
    is_flag = cells.ndim == 1 and bool(np.isin(cells, (0, 1)).all())
    if not is_flag and "pivot" not in spreads:
        return True
    filled = cells.astype(np.bool_) if cells.ndim == 1 else cells.any(axis=1)
    return screen.population.people_behind(filled, is_flag="pivot" not in spreads) >= screen.policy.label_rows


def is_spread_from(table: Table, other: Table) -> bool:
    """Whether a header is made of one column of another table, as after a spread frame was saved and read again."""
    new = [name for name in table.names if name not in other.names]
    for column in other.columns:
        prefix = f"{column.name}_"
        if any(
            counting.rows_with(column, name.removeprefix(prefix)) for name in new if name.startswith(prefix)
        ):
            return True
        # The name of a value column may come first, as in `sum_flu`.
        cells = sum(
            any(counting.rows_with(column, it) for it in {name, name.partition("_")[2]}) for name in new
        )
        if cells >= max(2, len(new) / 2):
            return True
    return False


def may_be_spread_from(table: Table, other: Table) -> bool:
    """Whether the names of a table's columns may be values of another, where no code says what it was made from."""
    prefixes = tuple(f"{name}_" for name in other.names)
    transposed = abs(len(table.names) - other.n_rows) <= 1 and abs(table.n_rows - len(other.names)) <= 1
    return transposed or any(name in other.names or name.startswith(prefixes) for name in table.names)
