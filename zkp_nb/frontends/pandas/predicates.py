"""Yes-or-no questions about a whole column, with which scripts validate their data."""

from __future__ import annotations

from functools import partial

from zkp_nb.frontends.pandas import arithmetic as a
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas import conditions
from zkp_nb.frontends.pandas.cols import Col, constant
from zkp_nb.frontends.pandas.scalars import Scalar
from zkp_nb.frontends.pandas.series import Series
from zkp_nb.frontends.pandas.values import method


def _has_row(series: Series, test: Col) -> Col:
    return a.compare(">", conditions.row_count(series, test), constant(0))


def _has_duplicates(series: Series) -> Scalar:
    if conditions.is_key(series, [col.expr for col in series.cols]):
        return Scalar(constant(False))
    return Scalar(_has_row(series, series.duplicated(keep=False).col))


def _is_monotonic(violation: str, series: Series) -> Scalar:
    tests = c.is_null(series.col), a.compare(violation, series.col, series.shift().col)
    return Scalar(c.negated(_has_row(series, c.logic("or", tests))))


@method(Series, names="__contains__")
def _contains(self: Series, item: object) -> Scalar:
    """`in`, which searches the labels of a series and the values of an array."""
    cols = self.cols if self.by_position else [level.col for level in self.levels]
    pairs = zip(cols, item if isinstance(item, tuple) else [item], strict=False)
    if isinstance(item, Scalar):
        is_member: Scalar = item.as_argument_of("in", self)
        return is_member
    return Scalar(_has_row(self, c.logic("and", (a.is_in(col, [part]) for col, part in pairs))))


for _name, _getter in {
    "has_duplicates": property(_has_duplicates),
    "is_unique": property(lambda series: ~_has_duplicates(series)),
    "hasnans": property(lambda series: series.isna().any()),
    "is_monotonic_increasing": property(partial(_is_monotonic, "<")),
    "is_monotonic_decreasing": property(partial(_is_monotonic, ">")),
}.items():
    setattr(Series, _name, _getter)
