"""Methods that compute each cell from the cells at its place."""

from __future__ import annotations

import dataclasses
import re
from collections import Counter, defaultdict
from collections.abc import Callable, Mapping
from functools import partial
from typing import Any, Final

import pandas as pd

from zkp_nb.formats.plan.expressions import Literal, Unsupported
from zkp_nb.frontends.pandas import arithmetic as a
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas import conditions, conversions
from zkp_nb.frontends.pandas.cols import Col, constant
from zkp_nb.frontends.pandas.compound_cells import compound, parts_in
from zkp_nb.frontends.pandas.frame import DataFrame
from zkp_nb.frontends.pandas.numbering import as_rank
from zkp_nb.frontends.pandas.recoding import labelled_codes
from zkp_nb.frontends.pandas.scalars import Row, Scalar, of_cells
from zkp_nb.frontends.pandas.series import Series
from zkp_nb.frontends.pandas.table import Table, is_columns, listed
from zkp_nb.frontends.pandas.tallies import Tallies
from zkp_nb.frontends.pandas.values import Values, by_cases, elementwise, invoked, labels_index, method
from zkp_nb.frontends.symbolic import Symbolic, Unknown, ignore, literal
from zkp_nb.util.reason_kinds import unsupported_name
from zkp_nb.util.reasons import Reason

_ABSENT: Final[Any] = object()


def resolved(value: Any, self: Values) -> Any:
    """An argument that may be a function of the object."""
    return invoked(value, self) if callable(value) and not isinstance(value, Symbolic) else value


def _by_label(self: Values, function: Callable[[Col, Any], Col], given: Any) -> Any:
    """Changes the columns for which a dictionary has an argument."""
    pairs = zip(self.columns, self.cols, strict=True)
    return self.but(cols=[c.guarded(function, col, given[it]) if it in given else col for it, col in pairs])


def _down(self: Values, value: Any, axis: Any = 0) -> Any:
    return self.down(value) if isinstance(self, DataFrame) and axis in (0, "index", "rows") else value


def _note_nulls(table: Values, col: Col) -> Col:
    """The column with `int_if`: one null makes floats of all its integers."""
    is_plain = col.kind == "int" and not (
        col.masked or col.whole_if or col.categories or c.holds_objects(col)
    )
    if not (c.is_general() and is_plain and col.nullable and isinstance(table, Table)) or table.group_scope:
        return col
    is_complete = a.compare("=", conditions.row_count(table, c.is_null(col)), constant(0))
    return dataclasses.replace(col, int_if=(*col.int_if, is_complete.expr))


def _flexible(function: Callable[[Col, Col], Col], reverse: bool) -> Callable[..., Any]:
    def operation(self: Values, other: Any, axis: Any = 1, fill_value: Any = None, level: Any = None) -> Any:
        if level is not None and isinstance(other, Table):
            if len(other.levels) > 1 or (
                isinstance(self, DataFrame) and is_columns(axis) and other.ndim == 1
            ):
                raise Unsupported("`level` is supported only to spread a plain index over the rows.")
            spread = self.but(levels=[self.levels[self.level_at(level)]]).brought(other)
            other = spread.as_type(type(other), levels=self.levels)
        elif level is not None:
            raise Unsupported("`level` is supported only with a series or a frame of the data.")

        def cell(x: Col, y: Col) -> Col:
            found = function(
                *(c.filled(each, constant(fill_value)) for each in ((y, x) if reverse else (x, y)))
            )
            neither = c.logic("and", [c.is_null(x), c.is_null(y)])
            return found if fill_value is None else c.case([(neither, constant(None))], found)

        return elementwise(cell, self, _down(self, other, axis))

    return operation


for _name, _function in a.BINARY.items():
    _synonyms = {"sub": "subtract", "mul": "multiply", "truediv": "div divide"}.get(_name, "")
    method(Values, names=f"{_name} {_synonyms}")(_flexible(_function, False))
    method(Values, names=f"r{_name}" + " rdiv" * (_name == "truediv"))(_flexible(_function, True))

method(Values, names="isna isnull")(lambda self: self.each(c.is_null))
method(Values, names="notna notnull")(lambda self: self.each(c.not_null))
method(Values, names="abs")(lambda self: abs(self))
method(Values, names="copy")(lambda self, deep=True, order=None: self.but(columns=self.columns.copy()))
method(Values, names="infer_objects")(lambda self: self.but())


@method(Values)
def convert_dtypes(self: Values, *switches: bool, **options: Any) -> Any:
    ignore(
        options, "infer_objects convert_string convert_integer convert_boolean convert_floating dtype_backend"
    )
    if not c.is_general():
        return self.but()
    if not all((*switches, *options.values())):
        raise Unsupported(
            Reason("`convert_dtypes` is supported only for all types at once.", "Use `astype`.")
        )
    return self.each(conversions.to_nullable)


@method(Values)
def pipe(self: Values, func: Any, *args: Any, **options: Any) -> Any:
    if isinstance(func, tuple):
        return func[0](*args, **options, **{func[1]: self})
    return invoked(func, self, *args, **options)


@method(Values)
def round_(self: Values, decimals: Any = 0) -> Any:
    return (
        _by_label(self, a.rounded, decimals)
        if isinstance(decimals, Mapping)
        else self.each(a.rounded, decimals)
    )


@method(Values)
def astype(self: Values, dtype: Any, errors: str = "raise") -> Any:
    def cast(col: Col, dtype: Any) -> Col:
        is_text = c.kind_of(pd.api.types.pandas_dtype(dtype)) == "string"
        col = conversions.cast(_note_nulls(self, col) if is_text else col, dtype)
        is_unlisted = isinstance(col.dtype, pd.CategoricalDtype) and col.categories is col.domain is None
        if is_unlisted and isinstance(self, Table) and c.is_general():
            return dataclasses.replace(col, domain=(self.rows, col.expr, ()))
        return col

    if isinstance(dtype, Mapping | pd.Series):
        return _by_label(self, cast, dtype)
    return self.each(cast, dtype)


@method(Values)
def fillna(self: Values, value: Any = None, method: str | None = None, axis: Any = None) -> Any:
    if method is not None:
        return getattr(self, {"pad": "ffill", "backfill": "bfill"}.get(method, method))(axis=axis)
    self = self.each(partial(_note_nulls, self))
    if isinstance(self, DataFrame) and isinstance(value, Mapping):
        return _by_label(self, lambda col, given: c.filled(col, self.column_from(given)), value)
    if isinstance(self, Series) and isinstance(value, Mapping):
        value = self.index.map(value)
    return elementwise(c.filled, self, value, align=False)


@method(Table)
def combine_first(self: Table, other: Table) -> Any:
    found = elementwise(c.filled, self, other)
    return found.called(self.name) if isinstance(self, Series) else found


@method(Table)
def update(self: Table, other: Any) -> None:
    self.become(elementwise(lambda own, given: c.filled(given, own), self, other, align=False))


def chosen(test: Col, then: Col, otherwise: Col) -> Col:
    """`np.where`."""
    return c.case([(c.truth(test), then)], otherwise)


@method(Values)
def where(self: Values, cond: Any, other: Any = None, axis: Any = None, *, inplace: bool = False) -> Any:
    if inplace and c.is_general():
        return mask(self, elementwise(c.negated, resolved(cond, self)), other, axis)
    operands = _down(self, resolved(cond, self)), _down(self, resolved(other, self), axis)
    return elementwise(lambda col, test, value: chosen(test, col, value), self, *operands, align=False)


@method(Values)
def mask(self: Values, cond: Any, other: Any = None, axis: Any = None) -> Any:
    operands = _down(self, resolved(cond, self)), _down(self, resolved(other, self), axis)
    return elementwise(_masked_cell, self, *operands, align=False)


def _masked_cell(col: Col, test: Col, value: Col) -> Col:
    """Where the test lacks a label or is NA, the result depends on `inplace` and on the version of pandas."""
    null_anyway = [c.logic("and", [c.is_null(col), c.is_null(value)])] if value.nullable else []
    result = chosen(test, value, col)
    return c.require(c.logic("or", [c.not_null(test), *null_anyway]), result) if test.nullable else result


def overwritten(table: Values, flags: object, values: object) -> Any:
    """The table after `table[flags] = values`, which keeps the cells that have no flag."""
    operands = _down(table, flags), resolved(values, table)
    return elementwise(lambda col, test, value: chosen(test, value, col), table, *operands, align=False)


@method(Series)
def case_when(self: Series, caselist: Any) -> Any:
    pairs = [[self.column_from(resolved(each, self)) for each in pair] for pair in caselist]
    return self.holding(
        c.case([(c.truth(c.require_present(test)), value) for test, value in pairs], self.col)
    )


@method(Values)
def clip(self: Values, lower: Any = None, upper: Any = None, axis: Any = None, **bounds: Any) -> Any:
    ignore(bounds, "min max")
    lower, upper = bounds.get("min", lower), bounds.get("max", upper)
    is_numpy = self.by_position or not self.dimensions
    are_scalars = all(isinstance(bound, Scalar) or pd.api.types.is_scalar(bound) for bound in (lower, upper))
    cell = partial(_clipped_cell, is_numpy=is_numpy, are_scalars=are_scalars) if c.is_general() else a.clipped
    return elementwise(cell, self, _down(self, lower, axis), _down(self, upper, axis), align=False)


def _clipped_cell(col: Col, lower: Col, upper: Col, *, is_numpy: bool, are_scalars: bool) -> Col:
    """If the bounds cross, the upper one wins, but pandas swaps two scalars. In numpy, a bound of NaN gives NaN."""
    null = constant(None)
    bounds = [bound for bound in (lower, upper) if bound.expr != null.expr]
    are_numbers = all(isinstance(bound.expr, Literal) and bound.expr.type == "number" for bound in bounds)
    numbers = [float(getattr(bound.expr, "value", "")) for bound in bounds if are_numbers]
    if len(bounds) < 2 or (are_numbers and numbers[0] <= numbers[1]):
        result = a.clipped(col, lower, upper)
    elif is_numpy or not are_scalars:
        result = a.clipped(a.clipped(col, lower, null), null, upper)
    elif are_numbers:
        result = a.clipped(col, upper, lower)
    else:
        are_crossed = c.definite(dataclasses.replace(a.compare(">", lower, upper), masked=False))
        result = c.require(c.negated(are_crossed), a.clipped(col, lower, upper))
    return c.case([(c.is_null(bound), null) for bound in bounds if is_numpy], result)


@method(Series)
def between(self: Series, left: Any, right: Any, inclusive: str = "both") -> Any:
    above = self >= left if inclusive in ("both", "left") else self > left
    return above & (self <= right if inclusive in ("both", "right") else self < right)


def _tuple_parts(series: Series) -> list[Col]:
    return series.cols if series.cols[1:] else parts_in(series.col)


def _is_tuple_in(keys: list[Col], tuples: Any) -> Col:
    if not isinstance(tuples, Series):
        tuples = sorted(tuples, key=repr) if isinstance(tuples, set | frozenset) else tuples
        tests = ([a.is_in(key, [part]) for key, part in zip(keys, row, strict=True)] for row in tuples)
        return c.logic("or", (c.logic("and", test) for test in tests))
    theirs = [col.expr for col, _ in zip(_tuple_parts(tuples), keys, strict=True)]
    groups, ours = tuples.rows.group([*tuples.partition_keys, *theirs]), [key.expr for key in keys]
    match = groups.lookup(literal(True), groups.key, [*tuples.partition_keys, *ours], nulls_match=True)
    return c.definite(Col(match, "bool"))


@method(Values)
def isin(self: Values, values: Any) -> Any:
    if isinstance(values, Unknown):
        return self.each(lambda _: constant(values))
    if isinstance(values, Mapping) and isinstance(self, DataFrame):
        return _by_label(self, a.is_in, {each: values.get(each, ()) for each in self.columns})
    if isinstance(self, Series) and (keys := _tuple_parts(self)):
        return self.holding(_is_tuple_in(keys, values)).called(None if self.cols[1:] else self.name)
    if not isinstance(values, Series):
        return self.each(a.is_in, values if isinstance(values, set | frozenset) else list(values))
    values = values.index if values.container is dict else values
    if values.__dict__.get("distinct_of") is values.col:
        values = values.with_rows(values.every_row)
    scope = values.partition_keys
    groups = values.rows.group([*scope, values.col.expr])

    def found(col: Col) -> Col:
        nulls = bool(scope) or (col.nullable and values.col.nullable)
        return c.definite(
            Col(groups.lookup(literal(True), groups.key, [*scope, col.expr], nulls_match=nulls), "bool")
        )

    return self.each(found)


@method(Values)
def replace(self: Values, to_replace: Any = _ABSENT, value: Any = _ABSENT, regex: Any = False) -> Any:
    if not isinstance(regex, bool):
        to_replace, regex = regex, True
    regex = regex or isinstance(to_replace, re.Pattern)

    def one(col: Col, old: Any, new: Any = value, *, is_aimed: bool = True) -> Col:
        if isinstance(old, Series | Row) and new is _ABSENT:
            return c.filled(_mapped(col, old), col)
        if isinstance(old, Symbolic):
            return c.case([(a.compare("=", col, constant(old)), constant(new))], col)
        if new is not _ABSENT:
            olds = listed(list(old) if isinstance(old, tuple) else old) or [None]
            old = dict(zip(olds, new if isinstance(new, list | tuple) else [new] * len(olds), strict=True))
        result = conversions.substituted(col, old, regex)
        may_be_recoded = is_aimed or col.kind == "mixed" or col.first() in old
        if (
            c.is_general()
            and isinstance(self, Table)
            and result.kind == "mixed"
            and may_be_recoded
            and not regex
        ):
            result = labelled_codes(self, col, old) or result
        if (
            c.is_general()
            and is_aimed
            and result.kind == "mixed"
            and all(isinstance(key, str) for key in old)
        ):
            return dataclasses.replace(result, is_recoded=col.is_recoded or col.kind != "mixed")
        return result

    if isinstance(to_replace, Mapping) and isinstance(self, DataFrame):
        if isinstance(value, Mapping):
            return _by_label(
                self, lambda col, it: one(col, *it), {it: (to_replace[it], value[it]) for it in value}
            )
        if value is not _ABSENT or any(isinstance(each, Mapping) for each in to_replace.values()):
            return _by_label(self, one, to_replace)
    if isinstance(value, Mapping):
        return _by_label(self, lambda col, new: one(col, to_replace, new), value)
    return self.each(one, to_replace, is_aimed=len(self.cols) == 1)


# -- functions of the user ----------------------------------------------------------------------------


def _cells(result: Any) -> list[Col]:
    if isinstance(result, Row):
        return result.cols
    if isinstance(result, Mapping | tuple | list):
        return [constant(each) for each in (result.values() if isinstance(result, Mapping) else result)]
    return [constant(result)]


def _is_compound(result: object) -> bool:
    return c.is_general() and isinstance(result, tuple | list | Row)


def _with_mapped_categories(result: Col, col: Col, pairs: Mapping[Any, Any]) -> Col:
    """If each category that the code lists gets a name of its own, pandas renames them and keeps their order."""
    if col.categories is None or isinstance(col.categories, c.DataCategories):
        return result
    names = [pairs.get(category) for category in col.categories]
    is_renamed = all(isinstance(name, str) for name in names) and len({*names}) == len(names)
    return dataclasses.replace(result, categories=(*names,)) if is_renamed else result


def _mapped(col: Col, arg: Any, *args: Any, na_action: str | None = None, **options: Any) -> Col:
    if isinstance(arg, Series):
        key = arg.index.col
        value = arg.lookup(
            arg.col.expr,
            conditions.unique_labels(arg, pd.errors.InvalidIndexError),
            [col.expr],
            nulls_match=key.nullable and col.nullable,
        )
        result = arg.col.moved(value, nullable=True)
        if arg.container is dict and (factory := vars(arg).get("default_factory")):
            has_key = _mapped(col, arg.holding(constant(True))) if arg.col.nullable else result
            return c.case([(c.is_null(has_key), constant(factory()))], result)
        return result
    if isinstance(arg, Mapping | pd.Series | Row):
        default = arg.default_factory() if isinstance(arg, defaultdict) and arg.default_factory else None
        if c.is_general() and isinstance(arg, Counter):
            default = 0
        elif c.is_general() and hasattr(type(arg), "__missing__") and not isinstance(arg, defaultdict):
            raise Unsupported(
                Reason("A dictionary with `__missing__` is not supported.", "Use a `defaultdict`.")
            )
        pairs = dict(arg.items())
        return _with_mapped_categories(c.mapped(col, pairs, constant(default)), col, pairs)
    if isinstance(arg, Symbolic):
        return constant(arg)
    col = c.once(col)

    def followed() -> Col:
        cols, sample = by_cases(
            lambda: invoked(arg, Scalar(col).item(), *args, **options),
            lambda result: _cells(result) if _is_compound(result) else [constant(result)],
        )
        if isinstance(sample, Row):
            return dataclasses.replace(compound(cols, "row"), categories=tuple(sample.columns))
        return compound(cols) if _is_compound(sample) else cols[0]

    def tabulated() -> Col:
        return c.tabulated(col, lambda value: arg(value, *args, **options), "")

    found = c.guarded(followed)
    if not (c.is_known(found) or found.parts) and c.is_known(table := c.guarded(tabulated)):
        found = table
    return found if na_action is None else c.case([(c.is_null(col), constant(None))], found)


@method(Values, names="map applymap")
def map_(self: Values, arg: Any = None, *args: Any, func: Any = None, **options: Any) -> Any:
    if isinstance(self, Series) and self.cols[1:]:  # An index with several levels holds tuples.
        self = self.holding(compound(self.cols)).called(None)
    found = self.each(_mapped, func if arg is None else arg, *args, **options)
    return found.each(partial(as_rank, found.rows)) if isinstance(found, Table) else found


@method(Series, Row, names="apply")
def apply_to_values(self: Values, func: Any, args: tuple[Any, ...] = (), **options: Any) -> Any:
    if isinstance(func, str | list | dict):
        return self.agg(func, *args, **options)
    if isinstance(self, Series) and parts_in(self.cols[0], "split") and not args:
        return self.str.apply(func, **options)
    mapped = map_(self, func, *args, **options)
    if isinstance(mapped, Series) and (parts := parts_in(mapped.col, "row")):
        return mapped.as_type(DataFrame, columns=labels_index(c.categories(mapped.col)), cols=parts)
    return mapped


@method(DataFrame)
def apply(
    self: DataFrame,
    func: Any,
    axis: Any = 0,
    raw: bool = False,
    result_type: str | None = None,
    args: tuple[Any, ...] = (),
    **options: Any,
) -> Any:
    if isinstance(func, str | list | dict):
        return self.agg(func, axis, *args, **options)
    if func is Counter and not (args or options or raw or result_type):
        cols, levels, original = vars(self).get("transposed", (None,) * 3)
        if not is_columns(axis) or (cols is self.cols and levels is self.levels):
            return Tallies(original if is_columns(axis) else self)
    call = partial(invoked, func)
    if not is_columns(axis):
        return _of_results(self, [attempted(call, each, *args, **options) for _, each in self.items()])
    label = Scalar(compound(level.col for level in self.levels) if self.levels[1:] else self.over().label)
    cols = [c.once(each) for each in c.in_one_row(self.cols)]
    row = Row(self.columns, cols, label).but(by_position=raw)
    try:
        found, sample = by_cases(lambda: call(row.but(), *args, **options), _cells)
    except Unsupported as error:
        return self.series(None, c.opaque(error.what))
    if isinstance(sample, Row):
        return self.but(columns=sample.columns, cols=found)
    if isinstance(sample, Mapping | tuple | list):
        if result_type is None and not raw and _is_compound(sample):
            return self.series(None, compound(found))
        if result_type != "expand":
            return self.series(None, c.opaque("The function gives several values for each row."))
        return self.but(
            columns=pd.Index(list(sample) if isinstance(sample, Mapping) else range(len(found))), cols=found
        )
    return self.series(None, found[0])


def attempted(function: Callable[..., Any], *args: Any, **options: Any) -> Any:
    """The result of a function, which may branch on scalars; `Unknown` if it cannot be followed."""

    def cells(result: Any) -> list[Col]:
        if isinstance(result, Values):
            return result.cols
        return [compound(_cells(result)) if _is_compound(result) else constant(result)]

    try:
        cols, sample = by_cases(lambda: function(*args, **options), cells)
    except Unsupported as error:
        return Unknown(error.what)
    return sample.but(cols=cols) if isinstance(sample, Values) else Scalar(cols[0])


def _of_results(self: DataFrame, results: list[Any]) -> Any:
    """What a function gave for each column."""
    sample = next((each for each in results if not isinstance(each, Unknown)), None)
    if isinstance(sample, Scalar):
        return Row(self.columns, map(constant, results))
    if isinstance(sample, Row):
        return of_cells(sample.columns, self.columns, list(zip(*map(sample.spread, results), strict=True)))
    base = self if sample is None or sample.by_position else sample.as_type(DataFrame)
    for each in results:
        base = base.with_rows_of(each) if isinstance(each, Series) else base
    return base.but(columns=self.columns, cols=[c.guarded(base.column_from, each) for each in results])


@method(Table)
def transform(self: Table, func: Any, *args: Any, **options: Any) -> Any:
    if isinstance(self, DataFrame):
        return _of_results(
            self, [attempted(invoked, func, each, *args, **options) for _, each in self.items()]
        )
    return invoked(func, self, *args, **options)


def _unproven(name: str) -> Callable[..., Any]:
    return lambda self, *_, **__: self.each(lambda col: c.opaque(unsupported_name(name), col.kind))


for _name in ("cumprod", "combine"):
    method(Table, names=_name)(_unproven(_name))
