"""Sorting rows, and choosing them by their order, their duplicates or their nulls."""

from __future__ import annotations

import operator
from typing import Any

from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.frontends.numpy.arrays import Array
from zkp_nb.frontends.pandas import arithmetic as a
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.cols import Col, constant
from zkp_nb.frontends.pandas.frame import DataFrame
from zkp_nb.frontends.pandas.indexing import sliced
from zkp_nb.frontends.pandas.reductions import across
from zkp_nb.frontends.pandas.series import Series
from zkp_nb.frontends.pandas.table import Level, Table, is_columns, listed, sort_keys
from zkp_nb.frontends.pandas.values import invoked, labels_index, method
from zkp_nb.frontends.relations.drawing import count_of, draw_sample, fraction_of
from zkp_nb.frontends.symbolic import Symbolic


def _keys(self: Table, labels: Any) -> list[Col]:
    return self.cols if labels is None else [self.named(each).col for each in listed(labels)]


def _sorted(self: Table, keys: list[Any], ascending: Any, kind: str, na_position: str, key: Any) -> Any:
    if key is not None:
        columns = (self.as_type(Series, columns=labels_index([name]), cols=[col]) for name, col in keys)
        keys = [(None, self.column_from(invoked(key, each))) for each in columns]
    order = sort_keys((col for _, col in keys), ascending, na_position == "first")
    return self.with_rows(self.rows.sort(order, stable=len(keys) > 1 or kind in ("stable", "mergesort")))


@method(Table)
def sort_values(
    self: Table,
    by: Any = None,
    axis: Any = 0,
    ascending: Any = True,
    kind: str = "quicksort",
    na_position: str = "last",
    ignore_index: bool = False,
    key: Any = None,
) -> Any:
    if is_columns(axis):
        raise Unsupported("The order of the columns depends on the data.")
    keys = [self.named(each) for each in listed(by)] or list(map(Level, self.columns, self.cols))
    return _sorted(self, keys, ascending, kind, na_position, key).renumbered(ignore_index)


@method(Table)
def sort_index(
    self: Table,
    axis: Any = 0,
    level: Any = None,
    ascending: Any = True,
    kind: str = "stable",
    na_position: str = "last",
    sort_remaining: bool = True,
    ignore_index: bool = False,
    key: Any = None,
) -> Any:
    if is_columns(axis):
        return self.picked(
            self.ruler().sort_index(
                axis=1, level=level, sort_remaining=sort_remaining, ascending=ascending, key=key
            )
        )
    first = [self.level_at(each) for each in listed(level)]
    rest = (
        []
        if (isinstance(ascending, list) or not sort_remaining) and first
        else [at for at in range(len(self.levels)) if at not in first]
    )
    keys = [self.levels[at] for at in (*first, *rest)]
    return _sorted(self, keys, ascending, kind, na_position, key).renumbered(ignore_index)


@method(Series)
def argsort(self: Series, axis: Any = 0, kind: str | None = None, stable: bool | None = None) -> Any:
    rows = self.rows.sort(sort_keys([self.col]), stable=bool(stable) or kind in ("stable", "mergesort"))
    if self.by_position:
        return self.as_type(Array, rows=rows, cols=[self.places()])
    # The index stays in place, while the values stay in the rows that they number.
    found = self.but(rows=rows, cols=[self.places()])
    if self._counts():
        return found.renumbered()
    index = found.brought(self.index.as_type(Array))
    return found.but(levels=[*map(Level, index.columns, index.cols)])


@method(Table)
def head(self: Table, n: Any = 5) -> Any:
    return sliced(self, slice(None, n))


@method(Table)
def tail(self: Table, n: Any = 5) -> Any:
    found = head(self.with_rows(self.rows.reverse()), n)
    return found.with_rows(found.rows.reverse())


def _extreme(self: Table, ascending: bool, n: Any = 5, columns: Any = None, keep: str = "first") -> Any:
    keys = sort_keys(_keys(self, columns), ascending)
    found = self.with_rows((self.rows.reverse() if keep == "last" else self.rows).sort(keys))
    if keep != "all":
        return head(found, n)
    rank = Col(self.rows.window("rank", None, self.partition_keys, order=tuple(keys)), "int", False)
    return found.kept(a.compare("<=", rank, constant(n)))


method(Table, names="nlargest")(lambda self, *args, **options: _extreme(self, False, *args, **options))
method(Table, names="nsmallest")(lambda self, *args, **options: _extreme(self, True, *args, **options))


def _is_first(self: Table, subset: Any, keep: Any) -> Col:
    keys = [*self.partition_keys, *(each.expr for each in _keys(self, subset))]
    order = (self.rows.reverse() if keep == "last" else self.rows).order
    number = (
        self.rows.window("row_number", None, keys, order=order)
        if keep
        else self.rows.window("count", None, keys)
    )
    return a.compare("=", Col(number, "int", False), constant(1))


@method(Table)
def duplicated(self: Table, subset: Any = None, keep: Any = "first") -> Any:
    found = c.negated(_is_first(self, subset, keep))
    return self.series(None, found) if isinstance(self, DataFrame) else self.but(cols=[found])


@method(Table)
def drop_duplicates(self: Table, subset: Any = None, keep: Any = "first", ignore_index: bool = False) -> Any:
    found = self.kept(_is_first(self, subset, keep))
    return (found if subset is not None else found.but(cols=self.cols)).renumbered(ignore_index)


@method(Series)
def unique(self: Series) -> Any:
    cls = type(self) if self.by_position else Array
    return drop_duplicates(self).as_type(cls, distinct_of=self.col, every_row=self.rows)


@method(Table)
def dropna(
    self: Table,
    axis: Any = 0,
    how: str = "any",
    thresh: Any = None,
    subset: Any = None,
    ignore_index: bool = False,
) -> Any:
    if is_columns(axis):
        return _without_null_columns(self, how, thresh, subset)
    cols = _keys(self, subset)
    if thresh is not None:
        return self.kept(a.compare(">=", across("count", (), cols), constant(thresh))).renumbered(
            ignore_index
        )
    found = self.kept(c.logic("and" if how == "any" else "or", map(c.not_null, cols)))
    if how == "any":
        pairs = zip(self.cols, found.cols, strict=True)
        found = found.but(cols=[c.present(new) if old in cols else new for old, new in pairs])
    return found.renumbered(ignore_index)


def _without_null_columns(self: Table, how: str, thresh: object, subset: object) -> Any:
    if how == "any" and thresh is None and self.rows.count is not None:
        return self.picked(self.ruler().loc[:, [not each.nullable for each in self.cols]])
    if not c.is_general() or subset is not None:
        return self.chosen_by_data(Symbolic())
    if thresh is not None:
        return self.chosen_by_data(self.count() >= thresh)
    return self.chosen_by_data(self.notna().all() if how == "any" else self.count() > 0)


@method(Table)
def sample(
    self: Table,
    n: Any = None,
    frac: Any = None,
    replace: bool = False,
    weights: Any = None,
    random_state: Any = None,
    ignore_index: bool = False,
) -> Any:
    """Without a seed, a shuffle still keeps the rows, in an order that cannot be proven."""
    if replace:
        raise Unsupported("Which rows a sample with replacement has cannot be proven.")
    if weights is not None:
        raise Unsupported("Which rows a sample with `weights` has cannot be proven.")
    try:
        total = count_of(self)
        size = operator.index(1 if n is None else n) if frac is None else fraction_of(total, frac, "round")
        rows = draw_sample(total, random_state, size).of(self.rows)
    except Unsupported as error:
        if frac != 1:
            raise
        rows = self.rows.sort(
            sort_keys([c.opaque(f"The order of shuffled rows cannot be proven. {error.what}")])
        )
    return self.with_rows(rows).renumbered(ignore_index)
