"""The accessors `str`, `dt` and `cat` of a Series."""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping
from contextlib import suppress
from copy import copy
from dataclasses import replace
from functools import reduce
from typing import Any, Final

import pandas as pd

from zkp_nb.errors import ZkpError
from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.frontends.pandas import arithmetic, conversions, strings, times
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.cols import Col
from zkp_nb.frontends.pandas.compound_cells import parts_in
from zkp_nb.frontends.pandas.frame import DataFrame
from zkp_nb.frontends.pandas.overflow import with_type
from zkp_nb.frontends.pandas.reductions import joined
from zkp_nb.frontends.pandas.scalars import Parts, Scalar
from zkp_nb.frontends.pandas.series import Series
from zkp_nb.frontends.pandas.values import labels_index
from zkp_nb.frontends.symbolic import CONTEXT, Symbolic
from zkp_nb.util.reasons import Reason

_ONLY_FIRST_MATCH: Final = Reason("`findall` is supported only with `.str[0]`.", "Use `extract` or `count`.")


class _Accessor(Symbolic):
    def __init__(self, series: Series) -> None:
        self._series = series

    def _frame(self, columns: Mapping[Any, Col]) -> Any:
        return self._series.as_type(DataFrame, columns=labels_index(columns), cols=list(columns.values()))


class Strings(_Accessor):
    """`str`."""

    def __getattr__(self, name: str) -> Any:
        if name.startswith("_") or name == "extractall":
            return super().__getattr__(name)
        return lambda *args, **options: self._series.each(
            lambda col: strings.applied(name, col, *args, **options)
        )

    def __getitem__(self, key: Any) -> Any:
        if isinstance(key, int) and (parts := parts_in(self._series.col)):
            return self._series.holding(parts[key])
        return self.slice(key.start, key.stop, key.step) if isinstance(key, slice) else self.get(key)

    def split(
        self,
        pat: Any = None,
        n: int = -1,
        expand: bool = False,
        regex: bool | None = None,
        reverse: bool = False,
    ) -> Any:
        col = c.once(self._series.col)
        if regex or (
            regex is None and not reverse and len(pat or "") > 1 and re.search(r"[][\\.^$*+?{}|()]", pat)
        ):
            col, pat = strings.replaced(col, pat, "\x1f", regex=True), "\x1f"
        if not expand:
            return Parts(self._series.holding, col, pat, n, reverse=reverse)
        samples = [each for each in col.values() or [col.first()] if isinstance(each, str)]
        count = n + 1 if n > 0 else max((len(each.split(pat)) for each in samples), default=2)
        if (spreads := CONTEXT.get().spreads) and c.is_general():
            most = self._series.holding(strings.part_count(col, pat)).max().col
            if n <= 0:
                with suppress(ZkpError):  # In a loop over the data, the first value must do.
                    count = int(spreads.peek(self._series.rows, most.expr).value)
            col = c.require(arithmetic.compare(">=" if n > 0 else "=", most, c.constant(count)), col)
        return self._frame(
            {at: c.guarded(strings.part, col, pat, at, n, reverse=reverse) for at in range(count)}
        )

    def rsplit(self, pat: Any = None, n: int = -1, expand: bool = False) -> Any:
        return self.split(pat, n, expand, reverse=True)

    def partition(self, sep: str = " ") -> Any:
        col, nothing = (
            c.once(self._series.col),
            c.case([(c.not_null(self._series.col), c.constant(""))], c.constant(None)),
        )
        found = [
            strings.part(col, sep, 0),
            strings.extracted(col, re.escape(sep), 0),
            strings.part(col, sep, 1, 1),
        ]
        return self._frame({at: c.filled(each, nothing) for at, each in enumerate(found)})

    def extract(self, pat: Any, flags: int = 0, expand: bool = True) -> Any:
        compiled, col = re.compile(pat), self._series.col
        names = {number: name for name, number in compiled.groupindex.items()}
        groups = range(1, compiled.groups + 1)
        found = {names.get(at, at - 1): c.guarded(strings.extracted, col, pat, at, flags) for at in groups}
        if expand or len(found) > 1:
            return self._frame(found)
        return self._series.holding(*found.values()).called(names.get(1, self._series.name))

    def findall(self, pat: str, flags: int = 0) -> _Matches:
        return _Matches(self._series, pat, flags)

    def cat(self, others: Any = None, sep: str = "", na_rep: str | None = None) -> Any:
        series = self._series
        if others is None:
            return Scalar(joined(series.over(), c.filled(series.col, c.constant(na_rep)), sep))
        given = others if isinstance(others, list) else [others]
        cols = [series.col, *(col for each in given for col in series.brought(each).cols)]
        cols = [c.filled(each, c.constant(na_rep)) for each in cols]
        return series.holding(reduce(lambda x, y: c.computed("concat", "string", x, sep, y), cols))

    def get_dummies(self, sep: str = "|") -> Any:
        col, values = self._series.col, self._series.col.values()
        spreads = CONTEXT.get().spreads
        if spreads and c.is_general() and (values is None or not col.exact):
            parts = self.split(sep, regex=False).explode()
            parts = parts[parts != ""]
            enclosed = c.once(c.computed("concat", "string", sep, col, sep))
            return self._frame(
                {
                    tag: c.number(c.definite(c.computed("contains", "bool", enclosed, f"{sep}{tag}{sep}")))
                    for tag in spreads.labels(parts.rows, parts.col.expr, floats=False)
                }
            )
        if values is None:
            raise Unsupported("`str.get_dummies` is supported only for a column with few values.")
        CONTEXT.get().computed = True
        padded = reduce(arithmetic.add, [c.constant(sep), col, c.constant(sep)])
        tags = sorted({tag for each in values if isinstance(each, str) for tag in each.split(sep)} - {""})
        tests = {
            it: strings.applied("contains", padded, f"{sep}{it}{sep}", regex=False, na=False) for it in tags
        }
        return self._frame({tag: c.number(test) for tag, test in tests.items()})


class _Matches(_Accessor):
    """The lists that `findall` gives. Only their first item is a column."""

    def __init__(self, series: Series, pattern: str, flags: int) -> None:
        super().__init__(series)
        self._pattern = pattern
        self._flags = flags
        self._is_accessor = False

    def attribute(self, name: str) -> _Matches:
        if name != "str":
            raise Unsupported(_ONLY_FIRST_MATCH)
        accessor = copy(self)
        accessor._is_accessor = True
        return accessor

    def __getitem__(self, key: object) -> Series:
        groups = re.compile(self._pattern).groups
        if not (self._is_accessor and isinstance(key, int) and key == 0 and groups < 2):
            raise Unsupported(_ONLY_FIRST_MATCH)
        whole, group = (
            strings.extracted(self._series.col, self._pattern, number, self._flags) for number in (0, groups)
        )
        # A group that takes no part in the match gives an empty string.
        return self._series.holding(
            c.where_present(whole, c.filled(group, c.constant(""))) if groups else whole
        )

    def as_scalar(self) -> Col:
        raise Unsupported(_ONLY_FIRST_MATCH)


class Times(_Accessor):
    """`dt`."""

    def __getattr__(self, name: str) -> Any:
        if name in times.PROPERTIES:
            dtype = "int64" if name == "days" or self._series.col.kind == "period" else "int32"
            return self._series.each(times.PROPERTIES[name]).each(with_type, dtype)
        if name in times.METHODS:
            return lambda *args, **options: self._series.each(times.METHODS[name], *args, **options)
        return super().__getattr__(name)

    def isocalendar(self) -> Any:
        return self._frame(
            {name: with_type(part(self._series.col), "uint32") for name, part in times.ISO_CALENDAR.items()}
        )


def categories_of(col: Col) -> list[Any]:
    """The categories of a column, or its values in ascending order."""
    if col.categories is not None:
        return list(c.categories(col))
    values = col.values()
    if c.is_general() and not (values and col.exact):
        raise Unsupported(
            Reason("The data decide the categories.", "List them with `pd.Categorical(values, categories)`.")
        )
    if values is None:
        raise Unsupported("The values of the column are too many, or are not known.")
    CONTEXT.get().computed = True
    return sorted(each for each in values if not pd.isna(each))


class Categories(_Accessor):
    """`cat`."""

    @property
    def categories(self) -> Any:
        col = self._series.col
        if col.categories is None and col.domain and not col.domain[2]:
            groups = col.domain[0].group([col.domain[1]])
            labels = Series(groups, None, None, Col(groups.key[0], col.kind)).dropna()
            return labels.set_axis(labels).index
        return pd.Index(categories_of(self._series.col))

    @property
    def codes(self) -> Any:
        col = self._series.col
        if col.kind == "bins":
            found = replace(col, kind="int", bin_names=())
        elif col.categories is None and (not col.exact or col.values() is None):
            if col.domain and col.domain[0].members is not self._series.rows.members:
                raise Unsupported("The codes depend on rows that are gone. Take them right after `astype`.")
            rank = self._series.rank(method="dense").col
            found = replace(arithmetic.subtract(rank, c.constant(1)), kind="int")
        else:
            found = c.mapped(col, {each: at for at, each in enumerate(categories_of(col))})
        return self._series.holding(with_type(c.filled(found, c.constant(-1)), "int8")).called(None)

    def set_categories(self, new_categories: Any, ordered: bool | None = None) -> Any:
        return self._series.each(conversions.categorical, new_categories)

    reorder_categories = set_categories

    def add_categories(self, new_categories: Any) -> Any:
        col, added = self._series.col, [new_categories] if isinstance(new_categories, str) else new_categories
        if col.domain:
            if col.kind not in c.TEXT:
                raise Unsupported(
                    Reason("Categories can be added only to strings.", "List all with `pd.Categorical`.")
                )
            col = replace(col, domain=(*col.domain[:2], (*col.domain[2], *added)))
        return self._series.holding(replace(col, categories=col.categories and (*c.categories(col), *added)))

    def remove_categories(self, removals: Any) -> Any:
        return self._series.replace(removals, None)

    def rename_categories(self, new_categories: Any) -> Any:
        col = self._series.col
        if col.categories is None and col.domain and isinstance(new_categories, list):
            codes = c.require((self.categories.size == len(new_categories)).col, self.codes.col, ValueError)
            labels = c.mapped(codes, dict(enumerate(new_categories)))
            return self._series.holding(replace(labels, categories=tuple(new_categories)))
        old, new = categories_of(col), new_categories
        if callable(new) or isinstance(new, Mapping):
            function: Callable[[Any], Any] = (
                new if callable(new) else lambda each: new_categories.get(each, each)
            )
            new = [function(each) for each in old]
        found = c.mapped(self._series.col, dict(zip(old, new, strict=True)))
        return self._series.holding(replace(found, categories=tuple(new)))

    def as_ordered(self) -> Any:
        return self._series.but()

    as_unordered = as_ordered

    def remove_unused_categories(self) -> Any:
        series = self._series
        return series.each(replace, domain=(series.rows, series.col.expr, ()) if c.is_general() else None)


def _strings(series: Series) -> Symbolic:
    if split := parts_in(series.cols[0], "split"):
        return Parts(series.holding, split[0], c.value_of(split[1]), -1, reverse=False)
    return Strings(series.each(c.strings_in) if c.is_tagged(series.cols[0]) else series)


for _name, _accessor in {"str": _strings, "dt": Times, "cat": Categories}.items():
    setattr(Series, _name, property(_accessor))
