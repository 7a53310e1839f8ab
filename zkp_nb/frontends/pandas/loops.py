"""Loops and comprehensions over rows. The body is followed once, for all rows at the same time."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Any, Final

from zkp_nb.formats.plan.expressions import Call, Literal, Opaque, Unsupported
from zkp_nb.frontends.numpy.arrays import Array, Matrix, as_array
from zkp_nb.frontends.pandas import arithmetic as a
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.cols import Col, constant, in_one_row
from zkp_nb.frontends.pandas.conditions import with_distinct_labels
from zkp_nb.frontends.pandas.frame import DataFrame
from zkp_nb.frontends.pandas.index import Index
from zkp_nb.frontends.pandas.merging import counter, require_end
from zkp_nb.frontends.pandas.scalars import Cursor, Row, Scalar
from zkp_nb.frontends.pandas.series import Series
from zkp_nb.frontends.pandas.table import Table, stored
from zkp_nb.frontends.pandas.values import fewest_paths, labels_index, merged, method, tests_of
from zkp_nb.frontends.python import branches
from zkp_nb.frontends.relations.combining import one_row
from zkp_nb.frontends.relations.rows import FALSE
from zkp_nb.frontends.symbolic import CONTEXT, Symbolic
from zkp_nb.util.reasons import Reason

_CHANGES_ROWS: Final = Reason(
    "A loop over rows may drop only the row that it is at.", "Select the rows by a condition on columns."
)


def _is_kept(paths: Sequence[tuple[branches.Conditions, object]], drops: Sequence[Col]) -> Col:
    """Which rows no path drops. It is a plain condition, and no `case`, so that it reads like the loop's own."""
    dropping = []
    for (conditions, _), is_dropped in zip(paths, drops, strict=True):
        if is_dropped.expr != FALSE:
            tests = [_outcome(test, holds) for test, holds in conditions]
            dropping.append(c.logic("and", [*tests, is_dropped]))
    return c.negated(c.logic("or", dropping))


def _outcome(test: Scalar, holds: bool) -> Col:
    truth = c.truth(constant(test))
    return truth if holds else c.negated(truth)


def _is_uncommitted_label(sample: object, lists: Sequence[list[Any]]) -> bool:
    """Whether each path adds the label of the current row, or nothing, and that label is not committed."""
    is_unknown = isinstance(sample, Cursor) and isinstance(sample.col.expr, Opaque)
    return (
        is_unknown and CONTEXT.get().spreads is None and all(items[0] is sample for items in lists if items)
    )


class Turns(Symbolic):
    """An iterator that gives `item` for each row of a table."""

    def __init__(self, table: Table, item: Any) -> None:
        self._table, self._item = table, item

    def is_over_rows(self) -> bool:
        return True

    def for_each(self, body: Callable[[Any], Sequence[list[Any]]], changed: Sequence[Symbolic]) -> list[Any]:
        frames = [each for each in changed if isinstance(each, Table)]
        before = [each.but() for each in frames]
        follows_drops = CONTEXT.get().spreads is None

        def turn() -> tuple[Sequence[list[Any]], list[Table]]:
            for frame in frames if follows_drops else ():
                vars(frame)["dropped_in_turn"] = constant(False)  # `drop` sets it for the current row
            try:
                lists = body(self._item.but() if isinstance(self._item, Row) else self._item)
                return lists, [each.but() for each in frames]
            finally:
                for each, old in zip(frames, before, strict=True):
                    each.become(old)
                    vars(each).pop("dropped_in_turn", None)

        paths = fewest_paths(turn)
        tests = tests_of(paths)
        for at, frame in enumerate(frames):
            outcomes = [tables[at] for _, (_, tables) in paths]
            if follows_drops and any(outcome.rows != frame.rows for outcome in outcomes):
                raise Unsupported(_CHANGES_ROWS)
            states = [dict(zip(outcome.columns, outcome.cols, strict=True)) for outcome in outcomes]
            labels = list(dict.fromkeys(label for each in states for label in each))
            cols = [
                stored(merged(tests, [each.get(it, constant(None)) for each in states]), it) for it in labels
            ]
            frame.become(frame.but(columns=labels_index(labels), cols=cols))
            if follows_drops:
                drops = [vars(outcome)["dropped_in_turn"] for outcome in outcomes]
                frame.become(frame.kept(_is_kept(paths, drops)))
        return [
            self._collected(tests, each) for each in zip(*(lists for _, (lists, _) in paths), strict=True)
        ]

    def _collected(self, tests: list[Col], lists: Sequence[list[Any]]) -> Any:
        """The list that each path added one item to, or none."""
        if any(len(each) > 1 for each in lists) or not any(lists):
            raise Unsupported("A loop over rows must add at most one item to a list for each row.")
        sample = next(each[0] for each in lists if each)
        labels: list[Any] = [None]
        if isinstance(sample, Mapping | Row):
            labels = [label for label, _ in sample.items()]
        elif isinstance(sample, tuple | list):
            labels = list(range(len(sample)))

        def cell(items: list[Any], label: Any) -> Col:
            return constant(None if not items else items[0] if label is None else items[0][label])

        cols = [merged(tests, [cell(each, label) for each in lists]) for label in labels]
        if _is_uncommitted_label(sample, lists):
            cols = [sample.col]  # `drop` recognizes a table's own labels.
        table = self._table.but(columns=labels_index(labels), cols=cols)
        table = table.kept(merged(tests, [constant(bool(each)) for each in lists]))
        if isinstance(sample, Mapping | Row):
            return table.as_type(DataFrame).renumbered(not isinstance(sample, Row))
        return as_array(table, Array if labels == [None] else Matrix).as_container(list)

    def as_argument_of(self, builtin: str, *args: Any, **options: Any) -> Any:
        if builtin not in ("list", "dict"):
            return super().as_argument_of(builtin)
        (found,) = self.for_each(lambda item: [[item]], ())
        return found if builtin == "list" else found.as_argument_of(builtin)


@method(Series)
def is_over_rows(self: Series) -> bool:
    return not self.lists_values()


@method(Series)
def for_each(self: Series, *args: Any) -> Any:
    values = self.index if self.container is dict else self
    return Turns(values, _item(values)).for_each(*args)


def _item(values: Series) -> Scalar:
    is_label = isinstance(values, Index) and values.cols == [each.col for each in values.levels]
    return (
        Cursor(values, values.col)
        if is_label or values.col.expr == values.places().expr
        else Scalar(values.col)
    )


def _label(table: Table) -> Cursor | tuple[Scalar, ...]:
    if len(table.levels) > 1:
        return tuple(Scalar(level.col) for level in table.levels)
    return Cursor(table, table.over().label)


@method(DataFrame)
def iterrows(self: DataFrame) -> Turns:
    return Turns(self, (_label(self), Row(self.columns, in_one_row(self.cols), _label(self))))


@method(DataFrame)
def itertuples(self: DataFrame, index: bool = True, name: Any = None) -> Turns:
    return Turns(self, Row(["Index"] * index + list(self.columns), [self.over().label] * index + self.cols))


@method(Series)
def items(self: Series) -> Turns:
    return Turns(self, (_label(self), Scalar(self.col)))


@method(Series)
def to_dict(self: Series) -> Any:
    """A series with unique labels serves as the dictionary."""
    if len(self.levels) > 1:
        return with_distinct_labels(self).rename_axis([None] * len(self.levels)).as_container(dict)
    (label,) = (each.col for each in self.levels)
    self = self.rename_axis(None)
    values = label.values()
    if (label.expr,) == self.rows.key or (label.exact and values and len(values) == self.rows.count):
        return self.as_container(dict)
    return self[~self.index.duplicated(keep="last")].as_container(dict)


class _Record(Row):
    """A row as a dictionary."""

    def attribute(self, name: str) -> Any:
        return getattr(
            self.to_dict() if name in ("get", "keys", "values", "items", "copy") else Symbolic(), name
        )

    def __iter__(self) -> Iterator[Any]:
        return iter(self.columns)

    def __setitem__(self, label: Any, value: Any) -> None:
        raise Unsupported(Reason("A record of `to_dict` cannot be changed.", "Change its `copy()`."))


@method(DataFrame, names="to_dict")
def frame_to_dict(self: DataFrame, orient: str = "dict") -> dict[Any, Any] | Turns:
    if orient == "records":
        return Turns(self, _Record(self.columns, (replace(col, is_python=True) for col in self.cols)))
    if orient not in ("dict", "list", "series"):
        raise Unsupported(Reason("`to_dict` is supported only by columns or as records.", "Use `iterrows`."))
    convert = {"dict": "to_dict", "list": "tolist", "series": "copy"}[orient]
    return {label: getattr(series, convert)() for label, series in self.items()}


@method(Series)
def iterated_by(self: Series, builtin: str, *args: Any) -> Any:
    """What `zip` or `enumerate` gives."""
    if any(isinstance(each, Series) and each.container in (set, dict) for each in args):
        raise Unsupported(f"`{builtin}` of a set or dictionary is not supported.")
    if builtin == "enumerate" and (self.is_over_rows() or _may_have_other_order(self)):
        number = Cursor(self, self.places())
        return Turns(self, (number + args[1] if args[1:] else number, Scalar(self.col)))
    if builtin == "zip" and all(isinstance(each, Series) and each.is_over_rows() for each in args):
        return Turns(
            self, tuple(_item(it) if it is self else Scalar(self.column_from(it.values)) for it in args)
        )
    raise Unsupported(f"`{builtin}` is not supported here.")


def _may_have_other_order(distinct: Series) -> bool:
    """Whether this reading doubts that the known values of a computed column are in the order of their first rows."""
    context = CONTEXT.get()
    is_computed = context.spreads is None and not distinct.col.exact
    return is_computed and not context.guess("distinct values are in their known order")


@method(Scalar, names="iterated_by")
def counted(self: Scalar, builtin: str, *bounds: Any) -> Any:
    """`range` as an array."""
    try:
        return _range_over_rows(self, builtin, *bounds)
    except Unsupported:
        start, stop, step = (*[0] * (len(bounds) == 1), *bounds, 1)[:3]
        if builtin != "range" or not c.is_general() or not isinstance(step, int) or step < 1:
            raise
    numbers = counter(one_row([self.col.expr]))
    values = numbers * step + start
    return as_array(values.kept(require_end(numbers.col, (values < stop).col)))


def _range_over_rows(self: Scalar, builtin: str, *bounds: Any) -> Any:
    """`range` up to the length of a table, or near it, as an array over its rows."""
    start, stop = (0, *bounds)[-2:]
    if (
        builtin != "range"
        or len(bounds) > 2
        or stop is not self
        or self.counts is None
        or not isinstance(start, int)
    ):
        raise Unsupported("This range is not supported.")
    table, expr, beyond = self.counts, self.col.expr, 0
    match expr:
        case Call(function="+" | "-" as sign, args=(inner, Literal(value=digits))):
            expr, beyond = inner, int(sign + digits)
    if expr != table.as_argument_of("len").col.expr or start < beyond:
        raise Unsupported("This range is not supported.")
    places = table.places()
    numbers = table.as_type(
        Array, columns=labels_index([None]), cols=[a.add(places, constant(beyond)) if beyond else places]
    )
    return numbers if start == beyond else numbers.kept(a.compare(">=", numbers.col, constant(start)))
