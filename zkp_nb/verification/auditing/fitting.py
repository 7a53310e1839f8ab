"""Finds the statistics that enter a table, and whether they read the rows of another, such as the test rows."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import Final, Literal, TypeAlias

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import first_few, listed
from zkp_nb.verification.flow.influence import Reading, readings_of
from zkp_nb.verification.flow.lookups import columns_behind, lookups_in
from zkp_nb.verification.flow.operators import Relation
from zkp_nb.verification.flow.row_sets import are_disjoint, contains, own_sources, sources_of
from zkp_nb.verification.flow.symbols import Kind, Rows, Symbol, walk, window_of

Contact: TypeAlias = Literal["reads", "may read", "avoids"]

_MEASURES: Final = {
    "avg": "the mean",
    "var_pop": "the variance",
    "var_samp": "the variance",
    "quantile": "a quantile",
    "min": "the minimum",
    "max": "the maximum",
    "sum": "the sum",
    "count": "a count",
    "rank": "the rank",
    "dense_rank": "the rank",
}
_MAX_NAMED: Final = 4


def statistics_of(relation: Relation) -> list[Reading]:
    """Returns what a table's values, or the choice of its rows, take from other rows than their own."""
    return readings_of(relation.columns.values(), relation.rows)


class HeldRows:
    """The rows of some tables with the same rows, and the rows of other sources that were joined to them."""

    def __init__(self, tables: Sequence[Relation]) -> None:
        self.rows = tables[0].rows
        own = sources_of(Rows(self.rows.unit))
        values = (value for table in tables for value in table.columns.values())
        links = {symbol.args[1] for symbol in walk(values) if symbol.kind == Kind.JOINED}
        self._partners = {
            link: link.rows for link in links if link.rows and own.isdisjoint(sources_of(link.rows))
        }

    def contact(self, reading: Reading) -> Contact:
        """Returns whether a statistic reads these rows."""
        is_lookup = reading.symbol.kind == Kind.JOINED
        own_link = reading.symbol.args[1] if is_lookup else None
        if own_link in self._partners and reading.rows.unit.kind != Kind.GROUPS:
            return "avoids"  # It is each row's own partner.
        if contains(reading.rows, self.rows):
            return "reads"
        partners = [
            rows
            for link, rows in self._partners.items()
            # A total that is looked up, such as that of a customer's orders, does not read another such total.
            if not (is_lookup and rows.unit.kind == Kind.GROUPS)
            # A statistic of rows with the same join reads only the partners of those rows.
            and not (reading.rows.unit == self.rows.unit and link in reading.rows.links)
        ]
        read = [reading.rows]
        if not is_lookup and own_sources(reading.rows).isdisjoint(own_sources(self.rows)):
            # A statistic of another table reads all that was joined to that table.
            read += filter(None, (lookup.args[1].rows for lookup in lookups_in([reading.symbol])))
        is_apart = all(are_disjoint(one, other) for one in read for other in (self.rows, *partners))
        return "avoids" if is_apart else "may read"


def statistics_text(readings: Iterable[Reading]) -> str:
    """Returns words for some statistics, such as "the mean of `age` and `bmi`"."""
    columns_by_measure: dict[str, dict[str, None]] = {}
    for reading in readings:
        symbol = reading.symbol.args[0] if reading.symbol.kind == Kind.JOINED else reading.symbol
        measure = _measure_text(symbol)
        behind = columns_behind(symbol)
        if not behind and symbol.kind == Kind.STATISTIC:
            behind = {column for keys in symbol.args[1:] for column in columns_behind(keys)}
        names = sorted(fence(column.name) for column in behind) or ["the rows"]
        columns_by_measure.setdefault(measure, {}).update(dict.fromkeys(names))
    measures_by_columns: dict[tuple[str, ...], list[str]] = {}
    for measure, columns in sorted(columns_by_measure.items()):
        measures_by_columns.setdefault(tuple(sorted(columns)), []).append(measure)
    phrases = [
        f"{listed(measures)} of {listed(first_few(columns, _MAX_NAMED))}"
        for columns, measures in measures_by_columns.items()
    ]
    return ", and ".join(first_few(phrases, _MAX_NAMED))


def _measure_text(symbol: Symbol) -> str:
    if symbol.kind not in (Kind.STATISTIC, Kind.TOTAL):
        return "a function"
    if symbol.name == "lag":
        return "a later value" if window_of(symbol).offset < 0 else "an earlier value"
    return _MEASURES.get(symbol.name, "a function")
