"""Columns over rows with an index: the state of frames, series and arrays, and how they align."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from typing import Any, Final, NamedTuple, Self

import numpy as np
import pandas as pd

from zkp_nb.formats.plan.expressions import Expr, Opaque, Unsupported, all_of, call
from zkp_nb.formats.plan.operators import SortKey
from zkp_nb.frontends.pandas import arithmetic, conditions, frequencies, times
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.cols import Col
from zkp_nb.frontends.pandas.reductions import Over
from zkp_nb.frontends.pandas.values import Values, labels_index
from zkp_nb.frontends.relations import combining
from zkp_nb.frontends.relations.rows import Rows, shared
from zkp_nb.frontends.symbolic import CONTEXT, Result, Symbolic, literal
from zkp_nb.table.index import level_names, name_text
from zkp_nb.util.reasons import Reason

MAX_LISTED: Final = 256
"""Values of a list that is used as a column."""


class Level(NamedTuple):
    """A level of an index."""

    name: Any
    col: Col


@dataclass(frozen=True)
class Scope:
    """Inside a group-by, a table stands for each group of `rows` at once. Its scalars are windows."""

    rows: Rows
    partition: tuple[Expr, ...]


def numbered(rows: Rows) -> list[Level]:
    """The index 0, 1, 2, ..."""
    return [Level(None, Col(rows.position(), "int", False))]


def may_match_nulls(ours: Sequence[Level], theirs: Sequence[Level]) -> bool:
    """Whether a general translation must allow for a null label in both indexes, which pandas aligns."""
    return c.is_general() and any(
        x.col.nullable and y.col.nullable for x, y in zip(ours, theirs, strict=False)
    )


def sort_keys(cols: Iterable[Col], ascending: Any = True, nulls_first: bool = False) -> list[SortKey]:
    """An order as `sort_values` takes it."""
    listed = list(cols)
    rising = ascending if isinstance(ascending, list | tuple) else [ascending] * len(listed)
    pairs = zip(listed, rising, strict=True)
    return [
        SortKey(expr=key.expr, descending=not up, nulls_first=nulls_first)
        for col, up in pairs
        for key in _sorts_as(col)
    ]


def _sorts_as(col: Col) -> list[Col]:
    """The keys of a group-by have their numbers before their strings."""
    key = c.codes(col)
    return [c.computed("to_number", "float", key), key] if key.kind == "mixed" and c.is_general() else [key]


def listed(value: Any) -> list[Any]:
    """One label, or several, as a list."""
    if isinstance(value, Symbolic | tuple) or not pd.api.types.is_list_like(value):
        return [] if value is None else [value]
    return list(value)


def is_columns(axis: Any) -> bool:
    """Whether an `axis` argument names the columns."""
    return axis in (1, -1, "columns")


class Table(Values):
    """Columns over rows."""

    rows: Rows
    levels: list[Level]
    group_scope: Scope | None
    taken_from: Any

    def __init__(
        self, rows: Rows, index: Sequence[Level] | None, labels: Iterable[Any], cols: Iterable[Col]
    ) -> None:
        levels = numbered(rows) if index is None else list(index)
        self.__dict__.update(
            rows=rows,
            levels=levels,
            columns=labels_index(labels),
            cols=list(cols),
            group_scope=None,
            taken_from=None,
        )

    def as_type(self, cls: type, **changes: Any) -> Any:
        """The same rows as a stand-in of another class."""
        found: Any = object.__new__(cls)
        found.__dict__.update(self.but(**changes).__dict__, _container=None)
        return found

    # -- rows -----------------------------------------------------------------------------------------

    def with_rows(self, rows: Rows) -> Self:
        """The same columns over rows that were selected from its own, or sorted."""
        if rows.members is self.rows.members:
            return self.but(rows=rows)
        levels = [Level(name, col.moved(col.expr)) for name, col in self.levels]
        return self.but(rows=rows, levels=levels, cols=[col.moved(col.expr) for col in self.cols])

    def kept(self, condition: Col) -> Self:
        """The rows for which a condition is true."""
        return self.with_rows(self.rows.filter(c.truth(condition).expr))

    def renumbered(self, wanted: bool = True) -> Self:
        """With the index 0, 1, 2, ..."""
        return self.but(levels=[Level(None, self.places())]) if wanted else self

    @property
    def known_length(self) -> int | None:
        """The number of its rows, if the code lists them."""
        members, count = self.__dict__.get("listed", (None, None))
        return count if members is self.rows.members and not self.group_scope else None

    def with_unique_index(self) -> Self:
        """The same rows, for an operation that raises if a label repeats."""
        keys = conditions.require_unique(self, [level.col for level in self.levels], ValueError)
        return self.but(levels=[Level(level.name, key) for level, key in zip(self.levels, keys, strict=True)])

    @property
    def partition_keys(self) -> tuple[Expr, ...]:
        """The keys of the group-by that it is inside of."""
        return self.group_scope.partition if self.group_scope else ()

    def places(self) -> Col:
        """The number of each row in its table or group, from 0."""
        if not self.group_scope:
            return Col(self.rows.position(), "int", False)
        number = self.rows.window("row_number", None, self.partition_keys, order=self.rows.order)
        return Col(call("-", number, literal(1)), "int", False)

    def over(self) -> Over:
        """All of its rows, for a reduction."""
        rows, scope = self.rows, self.group_scope
        label = self.levels[0].col if len(self.levels) == 1 else c.opaque("The label of a row is a tuple.")

        def rank(expr: Expr) -> Expr:
            return rows.window("rank", None, self.partition_keys, order=(SortKey(expr=expr),))

        def running_count(expr: Expr) -> Expr:
            return rows.window("count", expr, self.partition_keys, order=rows.order, frame=(None, 0))

        if scope is None:
            return Over(rows.scalar, rows.order, label, not rows.count, rank, running_count)
        whole = rows.members is scope.rows.members

        def measure(function: str, arg: Expr | None, **options: Any) -> Expr:
            arg = arg if whole else scope.rows.aligned(arg or literal(1), rows)
            return scope.rows.window(function, arg, scope.partition, **options)

        return Over(measure, rows.order, label, not whole, rank, running_count)

    def as_group(self, key: object) -> Self:
        """As the function of `groupby.apply` gets it, with the key as its `name`."""
        return self.but(name=key) if self.dimensions >= 2 else self.but(group_name=(self.columns, key))

    def lookup(
        self, value: Expr, own: Sequence[Expr], wanted: Sequence[Expr], *, nulls_match: bool = False
    ) -> Expr:
        """As `Rows.lookup`. Inside a group-by, it looks only in the group."""
        keys = self.partition_keys
        if not keys:
            return self.rows.lookup(value, own, wanted, nulls_match=nulls_match)
        has_label = all_of(call("not", call("is_null", key)) for key in own if not nulls_match)
        return self.rows.filter(has_label).lookup(value, [*keys, *own], [*keys, *wanted], nulls_match=True)

    def level_at(self, level: Any) -> int:
        """The number of a level that is given by its name or number."""
        names = [each.name for each in self.levels]
        return names.index(level) if level in names else range(len(names))[level]

    def named(self, key: Any) -> Level:
        """The column or level with this label, or the values themselves, as a key to group, sort or join by."""
        if isinstance(key, Table):
            return Level(key.columns[0], self.brought(key).col)
        if isinstance(key, Symbolic | np.ndarray | list):
            return Level(None, self.column_from(key))
        if self.dimensions >= 2 and key in self.columns:
            return Level(key, self[key].col)
        return self.levels[[each.name for each in self.levels].index(key)]

    def __getitem__(self, key: Any) -> Any:
        return self.selected(key)

    def __setitem__(self, key: Any, value: Any) -> None:
        self.assigned(key, value)

    # -- alignment ------------------------------------------------------------------------------------

    def has_index_of(self, other: Table) -> bool:
        """Whether a row that both have has the same label in both."""
        own, theirs = ([each.col.expr for each in it.levels] for it in (self, other))
        return self.rows.is_related(other.rows) and own == theirs

    def _by_place(self, other: Table) -> bool:
        """Row numbers that are not committed are taken to be equal in tables that may be equally long."""
        if self.by_position or other.by_position:
            return True
        if any(isinstance(level.col.expr, Opaque) for each in (self, other) for level in each.levels):
            if c.is_general():  # Other data have other labels.
                return self.has_index_of(other) and self.rows == other.rows
            return len({self.rows.count, other.rows.count} - {None}) < 2
        return False

    def is_aligned_with(self, other: Table) -> bool:
        """Whether no row is known to have more than one partner, without a look at the labels."""
        return self.has_index_of(other) or self._by_place(other) or other._counts()

    def brought(self, other: Table) -> Table:
        """The columns of another table over these rows, matched by the index."""
        own, rows = self.rows, other.rows
        if self.by_position or other.by_position:
            direct = own.members is rows.members and own.order == rows.order
            related = direct or (self.has_index_of(other) and own.order == rows.order and own.is_within(rows))
        else:
            related = self.has_index_of(other)
        if related:
            cols = other.cols
            if own.members is not rows.members:
                cols = [it.moved(own.aligned(it.expr, rows), nullable=not own.is_within(rows)) for it in cols]
            if own != rows and not (self.by_position or other.by_position):
                cols = [self._require_alignment(other, col) for col in cols]
        else:
            nulls = False
            if self._by_place(other):
                ours, theirs = [self.places().expr], [other.places().expr]
                if c.is_general() and own.members is not rows.members:
                    ours = [
                        conditions.require_count(
                            self, None, "=", conditions.row_count(other), Col(ours[0])
                        ).expr
                    ]
            else:
                shared_names = (
                    [name for name, _ in other.levels] if len(other.levels) < len(self.levels) else []
                )
                levels = [self.levels[self.level_at(name)] for name in shared_names] or self.levels
                ours, theirs = [it.col.expr for it in levels], conditions.unique_labels(other)
                nulls = may_match_nulls(levels, other.levels)
            whole = self._by_place(other) or (own.count == rows.count and self._counts() and other._counts())
            cols = [
                it.moved(other.lookup(it.expr, theirs, ours, nulls_match=nulls), nullable=not whole)
                for it in other.cols
            ]
        return self.but(columns=other.columns, cols=cols)

    def _require_alignment(self, other: Table, col: Col) -> Col:
        """A column of related rows. If a label repeats, pandas would also match it with rows that are not its own."""
        if self.rows.is_within(other.rows):
            return conditions.require_distinct_labels(other, col)
        common = next(
            members for members in self.rows.members.lineage if members in other.rows.members.lineage
        )
        return conditions.require_distinct_labels(self.but(rows=Rows(common)), col)

    def _counts(self) -> bool:
        """Whether it is a whole committed table with the index 0, 1, 2, ..."""
        return self.rows.count is not None and [it.col.expr for it in self.levels] == list(self.rows.key)

    def has_sorted_index(self) -> bool:
        """Whether its labels ascend on any data."""
        rows, keys = self.rows, tuple(sort_keys(level.col for level in self.levels))
        numbers = (replace(rows, members=members).position() for members in rows.members.lineage)
        return rows.order[: len(keys)] == keys or keys[0].expr in numbers

    def with_rows_of(self, other: Table, how: str = "full", *, sort: bool = True) -> Self:
        """Itself over the union of both indexes, or with `inner` their intersection.

        Args:
            sort: the union of unequal indexes is sorted. Otherwise the new labels come last.
        """
        is_same = self.has_index_of(other) and self.rows == other.rows
        is_exact = c.is_general() and how == "full" and len(self.levels) == len(other.levels)
        if not is_exact or is_same or self._by_place(other) or self.group_scope:
            return self._joined(other, how)
        union = self._joined(other, how, appends=not sort)
        if not sort or (union.has_sorted_index() and (self.has_sorted_index() or other.has_sorted_index())):
            return union
        keys = [level.col for level in union.levels]
        if not (self.has_sorted_index() or other.has_sorted_index()):
            ours, theirs = (union.brought(side.but(cols=[side.places()])).col for side in (self, other))
            moved = conditions.row_count(union, arithmetic.compare("!=", ours, theirs))
            keys.insert(0, c.case([(arithmetic.compare("=", moved, c.constant(0)), ours)], c.constant(0)))
        return union.with_rows(Rows(union.rows.members, tuple(sort_keys(keys))))

    def _joined(self, other: Table, how: str, *, appends: bool = False) -> Self:
        if self.has_index_of(other) and other.rows.is_within(self.rows):
            return self if how == "full" else self.with_rows(replace(self.rows, members=other.rows.members))
        if self.has_index_of(other) and self.rows.is_within(other.rows) and not appends:
            return other.brought(self).as_type(type(self)) if how == "full" else self
        if self._by_place(other) or (
            self._counts() and other._counts() and self.rows.count == other.rows.count
        ):
            return self
        if len(self.levels) != len(other.levels):
            wider = self if len(self.levels) > len(other.levels) else other.brought(self)
            return wider.as_type(type(self))  # type: ignore[no-any-return]
        count, equals = (
            len(self.levels),
            "not_distinct" if may_match_nulls(self.levels, other.levels) else "=",
        )
        rows, ours, theirs = combining.join(
            how,
            self.rows,
            [*self.for_plan(), *[("matched", literal(True))] * appends],
            other.rows,
            other.for_plan()[:count],
            lambda left, right: all_of(call(equals, *pair) for pair in zip(left, right, strict=False)),
        )
        levels, is_new = [], [c.is_null(Col(ours.pop(), "bool"))] if appends else []
        for own, its, left, right in zip(self.levels, other.levels, ours, theirs, strict=False):
            _, merged = c.harmonised([own.col, its.col])
            expr = call("coalesce", left, right) if how == "full" else left
            levels.append(Level(own.name if own.name == its.name else None, replace(merged, expr=expr)))
        cols = [
            col.moved(expr, nullable=how == "full") for col, expr in zip(self.cols, ours[count:], strict=True)
        ]
        rows = rows.sort(sort_keys(is_new or [level.col for level in levels])) if how == "full" else rows
        return self.but(rows=rows, levels=levels, cols=cols)

    def for_plan(self) -> list[tuple[str, Expr]]:
        """The levels and then the columns, with names for an operator that makes new rows."""
        named = [*self.levels, *zip(self.columns, self.cols, strict=True)]
        return [
            ("value" if name is None else str(name_text(name)) or "value", col.expr) for name, col in named
        ]

    def column_from(self, value: Any) -> Col:
        """A series, an array, a list or a scalar as a column over these rows."""
        value = value.as_series() if hasattr(type(value), "as_series") else value
        if isinstance(value, Values) and value.dimensions > 0:
            return self.brought(value if isinstance(value, Table) else value.to_series()).col
        if isinstance(value, Symbolic | Col) or not pd.api.types.is_list_like(value):
            return c.constant(value)
        return conditions.require_count(self, None, "=", len(value), self._listed_column(value), ValueError)

    def _listed_column(self, value: Any) -> Col:
        if isinstance(value, pd.DatetimeIndex) and value.freq is not None and len(value) > 1:
            with suppress(Unsupported):
                return frequencies.stepped(frequencies.time_of(value[0]), self.places(), value.freq)
        if isinstance(value, range | np.ndarray | pd.Index) and len(value) > 1:
            steps = np.diff(value) if np.asarray(value).dtype.kind in "iuf" else np.arange(2)
            if steps.ndim == 1 and (steps == steps[0]).all():
                moved = (
                    self.places()
                    if steps[0] == 1
                    else arithmetic.multiply(self.places(), c.constant(steps[0]))
                )
                first = c.constant(value[0])
                return first if steps[0] == 0 else arithmetic.add(moved, first) if value[0] else moved
        if isinstance(value, list | tuple) and len(value) > 1 and all(each is value[0] for each in value):
            return c.constant(value[0])
        value = [*value] if c.is_general() and isinstance(value, range | np.ndarray) else value
        if isinstance(value, list | tuple | pd.Index) and len(value) <= MAX_LISTED:
            return replace(c.mapped(self.places(), dict(enumerate(value))), exact=True)
        raise Unsupported("The values of a column are in no committed table.")

    # -- results --------------------------------------------------------------------------------------

    def forget(self, reason: str) -> None:
        self.become(self.but(cols=[c.opaque(reason, each.kind) for each in self.cols]))

    def as_result(self) -> Result:
        names = [name_text(0 if each is None or each == "" else each) for each in self.columns]
        cols = list(self.cols)
        if len(self.levels) > 1 or self.levels[0].name is not None or self.levels[0].col.kind != "int":
            names += level_names([each.name for each in self.levels], names)
            cols += [each.col for each in self.levels]
        shown = (c.guarded(self._committed, col, at).expr for at, col in enumerate(cols))
        return self.rows.result(zip(names, shown, strict=True))

    def _committed(self, col: Col, at: int) -> Col:
        """The column as it is committed. What only the data decide is taken from the real frame."""
        if col.kind == "period":
            return times.period_text(col)
        if col.kind == "seconds":
            start = c.constant(pd.Timestamp(0))
            return arithmetic.subtract(arithmetic.add(start, col), start)
        if col.kind not in ("bins", "mixed"):
            return col
        if col.kind == "bins" and col.bin_names:
            return c.named_bins(col)
        if col.kind == "bins" and c.is_general():
            raise Unsupported(
                Reason("The names of these bins depend on the data.", "Name them with `labels`.")
            )
        real = CONTEXT.get().real_of(self)
        if isinstance(real, pd.Series | pd.DataFrame):
            frame, level = pd.DataFrame(real), at - len(self.cols)
            real = frame.iloc[:, at] if level < 0 else frame.index.get_level_values(level)
        if col.kind == "mixed":
            if col.is_recoded or (real is not None and not any(isinstance(each, str) for each in real)):
                return c.number(col)
            if real is not None and not all(isinstance(each, str) or pd.isna(each) for each in real):
                raise Unsupported("A column that mixes strings and numbers cannot be computed.")
            return col
        if real is None:
            raise Unsupported("The names of these bins depend on the data.")
        CONTEXT.get().computed = True
        return c.mapped(replace(col, kind="int"), dict(enumerate(real.dtype.categories)))


def stored(col: Col, label: Any) -> Col:
    """A column as a frame keeps it."""
    return replace(col, expr=shared(col.expr, str(label)))
