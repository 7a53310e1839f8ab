"""Changes of type, bins and replacements in one column."""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from functools import reduce
from itertools import pairwise
from typing import Any, Final

import numpy as np
import pandas as pd

from zkp_nb.formats.plan import character_sets as sets
from zkp_nb.formats.plan.expressions import NULL, Literal, Unsupported
from zkp_nb.frontends.pandas import arithmetic as a
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas import infinities, strings, times
from zkp_nb.frontends.pandas.bin_names import with_bin_names
from zkp_nb.frontends.pandas.characters import require_none_of
from zkp_nb.frontends.pandas.cols import Col, computed, constant
from zkp_nb.frontends.pandas.overflow import with_type
from zkp_nb.frontends.pandas.reductions import Over, reduced
from zkp_nb.frontends.symbolic import CONTEXT, Symbolic
from zkp_nb.util.reasons import Reason

_MAX_QUANTILES: Final = 20
"""Above this, `qcut` is cheaper by ranks than by its edges."""

_ONE_CHARACTER: Final = re.compile(r"(\\[\WdswDSW]|\[[^]]+\]|[^\\^$])\+?")
_NULLABLE_TYPES: Final = {"int": "Int64", "float": "Float64", "bool": "boolean", "string": "string"}


def cast(col: Col, dtype: Any, errors: str = "raise") -> Col:
    """`astype`."""
    real = pd.api.types.pandas_dtype(dtype)
    if isinstance(real, pd.CategoricalDtype):
        return replace(col, dtype=real) if real.categories is None else categorical(col, real.categories)
    kind, masked = c.kind_of(real), getattr(real, "na_value", None) is pd.NA
    if kind == "string":
        if col.kind in ("period", "time") or c.holds_dates(col):
            col = times.period_text(col) if col.kind == "period" else times.column_text(col)
        if col.kind == "bins":
            return cast(c.named_bins(col), dtype) if col.bin_names else col
        bins = [each for each in col.categories or () if re.fullmatch(r"[\[(]-?\d+, -?\d+[\])]", str(each))]
        if bins and c.is_general():
            col = c.require_present(col)
        if (
            bins and col.nullable and not CONTEXT.get().guess("no value outside the bins")
        ):  # with a null, pandas prints the edges as floats
            col = c.mapped(col, {it: re.sub(r"\d+", r"\g<0>.0", it) for it in c.categories(col)})
        if col.has_inferred_type:
            raise Unsupported(
                Reason(
                    "The values decide whether this column has integers or floats.",
                    "Use `astype` before you print them.",
                )
            )
        col = c.require_integers(col)
        col = c.text(col)
    elif kind == "bool":
        if col.kind in ("bool", "object") and not masked:  # None is false, and NaN is true.
            col = c.require_present(col)
        col = c.case([(c.is_null(col), constant(None))], c.truth(col)) if masked else c.truth(col)
    elif kind == "time":
        col = times.to_datetime(col)
        unit = np.datetime_data(real.str)[0] if isinstance(real, np.dtype) else ""
        if unit in ("Y", "M", "D"):
            col = times.to_datetime(times.to_period(col, unit))
        elif unit in ("W", "h", "m"):
            col = times.floor(col, pd.Timedelta(f"1{unit}"))
        else:
            col = times.in_resolution(col, getattr(real, "unit", unit))
    elif kind == "duration" and col.kind in ("duration", "seconds") and c.is_general():
        if real in (np.dtype("m8[s]"), np.dtype("m8[ms]")):
            step = pd.Timedelta(np.ones(1, real.name)[0])
            col = a.multiply(times.whole_steps(col, step), constant(step))
        kind = col.kind
    elif kind in ("int", "float"):
        if col.kind in ("time", "duration", "period"):
            raise Unsupported("Times as numbers are not supported.")
        if col.kind == "string" and CONTEXT.get().catches(
            ValueError
        ):  # Python reads more spellings than a plan.
            col = require_none_of(col, sets.OTHER_DIGITS, sets.OTHER_SPACES, sets.DIGIT_SEPARATOR)
        if c.is_general() and col.kind == "string" and kind == "int" and not masked:  # `int("25.0")` raises.
            has_point = c.definite(replace(computed("contains", "bool", col, "."), masked=False))
            col = c.require(c.negated(has_point), col, ValueError)
        given, was_float = col, c.may_be_float(col) or c.is_tagged(col)
        col = c.parsed_number(col) if c.is_tagged(col) else c.number(col)
        col = c.require_parsed(given, col) if given.kind in ("string", "object") else col
        if kind == "int":
            col = _require_integer(col, real, is_cut=was_float and not masked)
            col = replace(a.whole("trunc", col) if was_float else col, nullable=masked and col.nullable)
        elif was_float and real.name.lower() == "float32":
            col = computed("to_float32", "float", col)
    else:
        kind = col.kind
    return replace(
        with_type(replace(col, kind=kind), real),
        masked=masked,
        categories=None,
        dtype=None if real.kind == "U" else real,
        domain=None,
        has_inferred_type=False,
        null_is_nan=c.is_general() and (col.null_is_nan or not c.holds_objects(col)),
        int_if=col.int_if if real.kind == "O" else (),
        whole_if=col.whole_if if real.kind == "O" else (),
    )


def to_nullable(col: Col) -> Col:
    """`convert_dtypes`. It also makes integers of floats if all of them are whole."""
    if col.kind not in _NULLABLE_TYPES or isinstance(c.dtype_of(col), pd.CategoricalDtype):
        return col
    dtype = pd.api.types.pandas_dtype(_NULLABLE_TYPES[col.kind])
    return replace(col, masked=True, dtype=dtype, int_if=(), has_inferred_type=col.kind == "float")


def _require_integer(col: Col, dtype: Any, *, is_cut: bool) -> Col:
    """A number that is about to get an integer dtype. Unless it is cut, a fraction is an error."""
    if not c.is_general():
        return col
    plain, is_masked = replace(col, masked=False), not isinstance(dtype, np.dtype)
    if not is_masked:
        col = c.require_present(col, ValueError)
    if c.may_be_float(col) and not is_cut:
        has_fraction = a.compare(">", plain, a.whole("floor", plain))
        col = c.require(c.negated(has_fraction), col, TypeError if is_masked else ValueError)
    if dtype.itemsize < 8 or dtype.kind == "u":
        limits = np.iinfo(getattr(dtype, "numpy_dtype", dtype))
        outside = a.compare("<", plain, constant(limits.min)), a.compare(">", plain, constant(limits.max))
        col = c.require(c.negated(c.logic("or", outside)), col)
    return col


def categorical(col: Col, categories: Any = None, ordered: bool | None = None) -> Col:
    """The column with these categories. Other values become null."""
    if categories is None:
        return replace(col, dtype=pd.CategoricalDtype())
    listed = tuple(map(c.plain, categories))
    known = col.values()
    if known is None or not {each for each in known if not pd.isna(each)} <= {*listed}:
        col = c.case([(a.is_in(col, listed), c.once(col))], constant(None))
    return replace(col, categories=listed, domain=None, dtype=None, values=lambda: listed, exact=False)


def to_numeric(col: Col, errors: str = "raise", downcast: str | None = None) -> Col:
    """`pd.to_numeric`."""
    found = col if col.kind in c.NUMERIC else c.parsed_number(col)
    if found is not col and errors != "coerce":
        found = c.require_parsed(col, found, ValueError if errors == "raise" else None)
    if found is not col:
        found = replace(found, has_inferred_type=c.is_general())
    if downcast in ("integer", "signed", "unsigned") and c.is_general():
        # The values decide the type, so arithmetic must be right in the narrowest.
        return replace(found, narrow_type="uint8" if downcast == "unsigned" else "int8")
    return cast(found, "float32") if downcast == "float" else found


def substituted(col: Col, pairs: Mapping[Any, Any], regex: bool = False) -> Col:
    """`replace`."""
    if replacements := [constant(new).expr for old, new in pairs.items() if infinities.is_infinity(old)]:
        has_null = any(constant(old).expr == NULL for old in pairs if not isinstance(old, re.Pattern))
        col = infinities.with_infinities(col, as_null=replacements == [NULL, NULL] and not has_null)
    col = c.once(col)
    if regex and c.is_tagged(col):
        words = c.once(replace(c.strings_in(col), kind="string"))
        return c.case([(c.not_null(words), substituted(words, pairs, regex=True))], col)
    if regex and col.kind in c.TEXT:
        original = col
        for place, (old, new) in enumerate(pairs.items()):
            is_chained = c.is_general() and _may_create_match([*pairs.values()][:place], old)
            before = col = c.once(col) if is_chained else col
            if not isinstance(old, str | re.Pattern):
                col = substituted(col, {old: new})
            elif isinstance(new, str):
                col = strings.replaced(col, old, new, regex=True)
            else:
                col = c.case([(strings.applied("contains", col, old, na=False), constant(new))], c.once(col))
            if is_chained:  # pandas changes only the cells that matched before the first replacement.
                col = c.case([(_matches(original, old), col)], before)
        return col
    if regex:
        pairs = {old: new for old, new in pairs.items() if not isinstance(old, re.Pattern)}
    pairs = {old: new for old, new in pairs.items() if constant(old).expr == NULL or c.comparable(col, old)}
    if not c.may_be_float(col):
        pairs = {old: new for old, new in pairs.items() if old not in (np.inf, -np.inf) or old is pd.NA}
    kinds = {constant(each).kind for each in pairs.values()} - {"null"}
    if kinds and (col.kind in c.TEXT) != (kinds == {"string"}):
        known = col.values()
        if known is not None and all(each in pairs or pd.isna(each) for each in known):
            return c.mapped(col, pairs)
    if kinds & {"int", "float"}:
        return _with_numbers(col, pairs)
    return c.mapped(col, pairs, col) if pairs else col


def _with_numbers(col: Col, pairs: Mapping[Any, Any]) -> Col:
    """`replace` that puts numbers into a column. Only the next step shows which form of its result is needed."""
    context = CONTEXT.get()
    # Strings are cheaper to convert to numbers, but a frame that keeps both kinds is committed as mixed values.
    if c.holds_strings(col) and context.spreads is None and not context.guess("markers end as numbers"):
        col = c.once(c.tagged(col))
    result = c.mapped(col, pairs, col)
    if c.is_tagged(result) and context.spreads is None and context.guess("no marker is left"):
        return c.number(result)
    return result


def _matches(col: Col, old: object) -> Col:
    if isinstance(old, str | re.Pattern):
        return strings.applied("contains", col, old, na=False)
    return a.is_in(col, [old])


def _may_create_match(replacements: Sequence[object], old: object) -> bool:
    """Whether a cell can match only after these were written. A deletion can join the parts of a longer match."""
    if isinstance(old, str) and _ONE_CHARACTER.fullmatch(old):
        return any(isinstance(new, str) and ("\\" in new or re.search(old, new)) for new in replacements)
    return bool(replacements)


def _in_intervals(col: Col, intervals: Sequence[pd.Interval[float]]) -> Col:
    """Bins that may have gaps between them."""
    col = c.once(c.number(col))
    branches = []
    for interval in intervals:
        is_above = a.compare(">=" if interval.closed_left else ">", col, constant(interval.left))
        is_below = a.compare("<=" if interval.closed_right else "<", col, constant(interval.right))
        branches.append((c.logic("and", [is_above, is_below]), constant(interval)))
    return replace(c.case(branches, constant(None)), categories=tuple(map(str, intervals)))


def _binned(col: Col, edges: Sequence[Col | None], right: bool, labels: Any, closed: bool = False) -> Col:
    """An outer edge of None leaves nothing out."""
    col, null = c.once(c.number(col)), constant(None)
    count = len(edges) - 1
    names = range(count) if labels is None or labels is False else [c.plain(each) for each in labels]
    tests = [
        c.not_null(col)
        if edge is None
        else a.compare("<=" if right and (at or not closed) else "<", col, edge)
        for at, edge in enumerate(edges)
    ]
    values = [null, *map(constant, names)]
    found = c.case(list(zip(tests, values, strict=True))[edges[0] is None :], null)
    found = replace(found, nullable=col.nullable or edges[0] is not None or edges[-1] is not None)
    if labels is None:
        return replace(found, kind="bins")
    return found if labels is False else replace(found, categories=tuple(dict.fromkeys(names)))


def cut(
    over: Callable[[], Over],
    col: Col,
    bins: Any,
    right: bool = True,
    labels: Any = None,
    precision: int = 3,
    include_lowest: bool = False,
    duplicates: str = "raise",
    ordered: bool = True,
) -> Col:
    """`pd.cut`."""
    if isinstance(bins, int):
        low, high = (reduced(name, over(), col) for name in ("min", "max"))
        steps = (
            a.divide(a.multiply(a.subtract(high, low), constant(at)), constant(bins)) for at in range(1, bins)
        )
        inner = [a.add(low, step) for step in steps]
        binned = _binned(col, [None, *inner, None], right, labels)
        if binned.kind == "bins" and col.kind in c.NUMERIC:
            margin = a.multiply(a.subtract(high, low), constant(0.001))
            bounds = [a.subtract(low, margin), *inner, high] if right else [low, *inner, a.add(high, margin)]
            binned = with_bin_names(binned, bounds, precision, right=right, include_lowest=include_lowest)
        return _require_increasing([low, high], binned, None)
    if isinstance(bins, pd.IntervalIndex):
        are_adjacent = bins.closed in ("left", "right") and bins.left[1:].equals(bins.right[:-1])
        if c.is_general() and (include_lowest or not are_adjacent):  # pandas ignores `include_lowest` here.
            return _in_intervals(col, [*bins])
        labels, right, bins = bins, bins.closed == "right", [*bins.left, bins[-1].right]
    if labels is None and not any(isinstance(each, Symbolic) for each in bins):
        labels = pd.cut([bins[1]], bins, right, precision=precision, include_lowest=include_lowest).categories
    edges: list[Col | None] = [constant(each) for each in bins]
    for at, infinity in ((0, -np.inf), (-1, np.inf)):
        if isinstance(bins[at], float) and bins[at] == infinity:
            edges[at] = None
    binned = _binned(col, edges, right, labels, include_lowest)
    return _require_increasing([*filter(None, edges)], binned, ValueError if duplicates == "raise" else None)


def interval_point(col: Col, name: str) -> Col:
    """The `left`, `right` or `mid` of the bins that `cut` has named."""

    def point(label: str) -> object:
        left, right = pd.to_numeric(label[1:-1].split(", ")).tolist()
        return getattr(pd.Interval(left, right), name)

    return c.mapped(col, {label: point(label) for label in c.categories(col)})


def _require_increasing(edges: Sequence[Col], binned: Col, error: c.Error) -> Col:
    pairs = (pair for pair in pairwise(edges) if not all(isinstance(edge.expr, Literal) for edge in pair))
    return c.require(c.logic("and", (a.compare("<", *pair) for pair in pairs)), binned, error)


def qcut(
    over: Callable[[], Over],
    col: Col,
    q: Any,
    labels: Any = None,
    precision: int = 3,
    duplicates: str = "raise",
) -> Col:
    """`pd.qcut`. Equal edges can be dropped only from numbered bins."""
    error = ValueError if duplicates == "raise" or not (labels is None or labels is False) else None
    if isinstance(q, int) and q > _MAX_QUANTILES and labels is not None and c.is_general():
        numbers = _quantile_bins(over(), c.once(c.number(col)), q, error)
        if labels is False:
            return numbers
        return replace(c.mapped(numbers, dict(enumerate(labels))), categories=tuple(labels))
    fractions = [at / q for at in range(q + 1)] if isinstance(q, int) else list(q)
    edges = [None if each in (0, 1) else reduced("quantile", over(), col, each) for each in fractions]
    binned = _binned(col, edges, True, labels, closed=True)
    if not c.is_general():
        return binned
    bounds = [edge or reduced("max" if at else "min", over(), col) for at, edge in enumerate(edges)]
    if duplicates == "drop" and labels is False:
        is_above = (
            c.logic("and", [a.compare("<", previous, edge), a.compare("<", edge, col)])
            for previous, edge in pairwise(bounds[:-1])
        )
        number = reduce(a.add, map(c.number, is_above), constant(0))
        return _require_increasing([bounds[0], bounds[-1]], c.where_present(binned, number), None)
    if col.kind in c.NUMERIC:
        binned = with_bin_names(binned, bounds, precision, right=True, include_lowest=True)
    return _require_increasing(bounds, binned, error)


def _quantile_bins(over: Over, col: Col, count: int, error: c.Error) -> Col:
    """The bin of each value. Edge `k` lies at the place `k (n - 1) / count` among the `n` sorted values."""
    assert over.rank is not None
    one, gaps = constant(1), a.subtract(reduced("count", over, col), constant(1))
    smaller, larger = (
        a.subtract(Col(over.rank(key.expr), "int", False), one) for key in (col, a.negative(col))
    )
    # The numbers of the edges below and above the value. The others equal it.
    below, above = (
        a.negative(computed("floor_div", "int", a.multiply(values, constant(-count)), gaps, nullable=True))
        for values in (smaller, larger)
    )
    number = a.subtract(a.extreme("greatest", below, one, skip=True), one)
    return c.where_present(
        col, c.require(a.compare(">=", a.add(below, above), constant(count)), number, error)
    )
