"""Recognises formulas that have a name, such as a correlation. Each is rebuilt from its operands and compared whole."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from decimal import Decimal
from itertools import pairwise
from typing import Final, NamedTuple

from zkp_nb.formats.methods.explanation import terms as t
from zkp_nb.formats.methods.explanation.rewrites import all_of, apply

_MONTHS: Final = "January February March April May June July August September October November December"
_DAYS: Final = "Monday Tuesday Wednesday Thursday Friday Saturday Sunday"
_CALENDAR: Final = {"month": (1, _MONTHS.split()), "weekday": (0, _DAYS.split())}


class Bins(NamedTuple):
    """The bins of a histogram as one call, and the values that label a bin with its two edges."""

    name: t.Value
    start: t.Value
    end: t.Value


class Bands(NamedTuple):
    """The bands into which a `case` sorts one value.

    Attributes:
        edges: ascending. None stands for an open end.
        labels: one for each band.
        includes_upper: a band includes its upper edge, and otherwise its lower one.
        includes_lowest: the first band includes both of its edges.
        takes_missing: a missing value gets the last label too.
    """

    operand: t.Value
    edges: Sequence[t.Constant | None]
    labels: Sequence[t.Constant]
    includes_upper: bool
    includes_lowest: bool
    takes_missing: bool

    @property
    def has_intervals(self) -> bool:
        """Whether each band is labelled with its own edges, as in "(19, 40]"."""
        brackets = "(]" if self.includes_upper else "[)"
        first, *others = self.edges
        edges = [first.text if first else "-inf", *(edge.text if edge else "inf" for edge in others)]
        intervals = [f"{brackets[0]}{low}, {high}{brackets[1]}" for low, high in pairwise(edges)]
        return [label.text for label in self.labels] == intervals and not self.includes_lowest


def value_of(constant: t.Value) -> Decimal:
    """Returns the number that a constant is. Raises `NoWording` for any other value."""
    if not (isinstance(constant, t.Constant) and constant.type == "number"):
        raise t.NoWording
    return Decimal(constant.text)


def number(value: object) -> t.Constant:
    """A number as a term."""
    return t.Constant("number", str(value))


def is_present(value: t.Value) -> t.Value:
    """The test that a value is not missing."""
    return apply("not", apply("is_null", value))


def named_formula(value: t.Value) -> t.Value | None:
    """The same value as one statistic or call, if it is a known formula."""
    match value:
        case t.Apply("/", (t.Apply("/", (t.Apply("-", (t.Apply("-", (both, first)), second)), _)), _)):
            return _correlation(value, both, first, second)
        case t.Apply(
            "case",
            (
                t.Apply(">", (t.Statistic("var_samp", arg=t.Value() as arg) as variance, t.ZERO)),
                t.ONE,
                t.NULL,
            ),
        ):
            return replace(variance, function="corr", arg=t.Apply("pair", (arg, arg)), distinct=False)
        case t.Apply("sqrt", (t.Statistic("var_samp" | "var_pop") as variance,)):
            return replace(variance, function=variance.function.replace("var", "std"))
        case t.Statistic(
            "min" | "max", arg=t.Apply("case", (_, operand, t.Statistic("quantile") as quartile))
        ):
            return _whisker(value, operand, quartile)
        case t.Apply("map", (t.Apply("month" | "weekday") as part, *_)):
            start, names = _CALENDAR[part.function]
            spellings = ([t.Constant("string", name[:length]) for name in names] for length in (None, 3))
            if any(value is _numbered(part, texts, start) for texts in spellings):
                return t.Apply(f"{part.function}_name", part.args)
    return None


def spells_month(label: t.Value, key: t.Value) -> bool:
    """Whether a label only writes the start of a month as "2024-03"."""
    if not (
        isinstance(key, t.Apply)
        and key.function == "date_trunc"
        and key.args[:1] == (t.Constant("string", "month"),)
    ):
        return False
    month = _numbered(t.Apply("month", (key,)), [t.Constant("string", f"{month:02}") for month in range(13)])
    year = t.Apply("to_string", (t.Apply("year", (key,)),))
    return label is t.Apply("concat", (year, t.Constant("string", "-"), month))


def bins_of(key: t.Key, labels: Sequence[t.Value]) -> Bins | None:
    """The bins that a key numbers, if it is that of a histogram. Typed edges come from the table's `labels`."""
    match key.value:
        case t.Apply(
            "case",
            (
                _,
                _,
                t.Apply(
                    "floor_div", (t.Apply("*", (t.Apply("-", (operand, start)), t.Constant() as count)), _)
                ),
            ),
        ):
            return _equal_bins(key, operand, start, count)
        case t.Apply("case", (t.Apply("<", (operand, _)), t.ZERO, *_)):
            maps = [label.args for label in labels if isinstance(label, t.Apply) and label.function == "map"]
            if len(maps) == 2 and len(maps[1]) > 2:
                return _listed_bins(key, operand, [*maps[0][2:-1:2], maps[1][-2]])
    return None


def _correlation(value: t.Value, both: t.Value, first: t.Value, second: t.Value) -> t.Value | None:
    """Pearson's coefficient, from the variances of two values and of their sum."""
    if not (
        isinstance(both, t.Statistic) and isinstance(first, t.Statistic) and isinstance(second, t.Statistic)
    ):
        return None
    if not (first.arg and second.arg) or both.distinct:
        return None
    pairs = ((first.arg, second.arg), (second.arg, first.arg))
    summands = tuple(apply("case", is_present(other), own, t.NULL) for own, other in pairs)
    of_sum = replace(both, function="var_samp", arg=t.Apply("+", summands), distinct=False)
    left, right = (
        replace(of_sum, arg=own, where=all_of([both.where, is_present(other)])) for own, other in pairs
    )
    covariance = apply("/", apply("-", apply("-", of_sum, left), right), number(2))
    if value is not apply("/", covariance, apply("sqrt", apply("*", left, right))):
        return None
    return replace(of_sum, function="corr", arg=t.Apply("pair", pairs[0]))


def _whisker(extreme: t.Statistic, operand: t.Value, quartile: t.Statistic) -> t.Value | None:
    """The end of a box plot's whisker, which reaches up to 1.5 times the box's length."""
    rows = extreme.rows
    keys: tuple[t.Value, ...] = ()
    if extreme.per_group and isinstance(rows, t.Groups):
        keys = rows.keys
        rows = rows.members
    if set(quartile.partition) != set(keys) or extreme.partition or extreme.where is not t.TRUE:
        return None
    lower, upper = (
        t.Statistic("quantile", rows, operand, t.TRUE, partition=quartile.partition, fraction=fraction)
        for fraction in ("0.25", "0.75")
    )
    reach = apply("*", apply("-", upper, lower), number("1.5"))
    is_lower = extreme.function == "min"
    edge = lower if is_lower else upper
    low = apply("-", lower, reach) if is_lower else upper
    high = lower if is_lower else apply("+", upper, reach)
    is_within = all_of([apply(">=", operand, low), apply("<=", operand, high)])
    if extreme.arg is not apply("case", is_within, operand, edge):
        return None
    return replace(extreme, function="lower_whisker" if is_lower else "upper_whisker", arg=operand)


def _equal_bins(key: t.Key, operand: t.Value, start: t.Value, count: t.Constant) -> Bins | None:
    lowest = start.args[0] if isinstance(start, t.Apply) and start.args else None
    if not (isinstance(lowest, t.Statistic) and lowest.function == "min" and lowest.arg is operand):
        return None
    if not (count.text.isascii() and count.text.isdigit() and len(count.text) < 6):
        return None
    span = apply("-", replace(lowest, function="max"), lowest)
    # Around a single value, the bins have the width 1 together.
    widening = apply("*", apply("case", apply("=", span, t.ZERO), t.ONE, t.ZERO), t.ONE)
    low = apply("-", lowest, apply("*", widening, number("0.5")))
    width = apply("+", span, widening)
    place = apply("floor_div", apply("*", apply("-", operand, low), count), width)
    last = number(int(count.text) - 1)
    if key.value is not apply("case", apply(">", place, last), last, place):
        return None
    first, second = (
        apply("+", low, apply("/", apply("*", own, width), count)) for own in (key, apply("+", key, t.ONE))
    )
    return Bins(t.Apply("equal_bins", (operand, count, lowest)), first, second)


def _listed_bins(key: t.Key, operand: t.Value, edges: Sequence[t.Value]) -> Bins | None:
    tests = ((apply("<", operand, edge), number(place)) for place, edge in enumerate(edges[1:-1]))
    numbering = t.Apply("case", (*(part for test in tests for part in test), number(len(edges) - 2)))
    if key.value is not numbering or not _are_ascending(edges):
        return None
    return Bins(
        t.Apply("listed_bins", (operand, *edges)), _numbered(key, edges[:-1]), _numbered(key, edges[1:])
    )


def bands_of(value: t.Apply) -> Bands | None:
    """The bands of a `case` that compares one value with ascending limits, and gives each band a constant."""
    tests = list(value.args[:-1:2])
    labels = [*value.args[1::2], value.args[-1]]
    if not (isinstance(tests[0], t.Apply) and tests[0].args):
        return None
    operand = tests[0].args[0]
    takes_missing = labels[-1] is not t.NULL
    if tests[-1] is is_present(operand) and not takes_missing:  # A last band without an upper edge
        del tests[-1], labels[-1]
    comparisons = []
    limits = []
    for test in tests:
        match test:
            case t.Apply("<" | "<=", (same, t.Constant() as limit)) if same is operand:
                comparisons.append(test.function)
                limits.append(limit)
            case _:
                return None
    if not (limits and _are_ascending(limits)):
        return None
    edges: list[t.Constant | None] = [None, *limits, None]
    includes_upper = comparisons[-1] == "<="
    includes_lowest = labels[0] is t.NULL and includes_upper and comparisons[0] == "<"
    if len(set(comparisons[includes_lowest:])) > 1:
        return None
    for end in (0, -1):
        if labels and labels[end] is t.NULL:
            del labels[end], edges[end]
    names = [label for label in labels if isinstance(label, t.Constant) and label is not t.NULL]
    if not names or names != labels or (takes_missing and edges[0]):
        return None
    return Bands(operand, edges, names, includes_upper, includes_lowest, takes_missing)


def _are_ascending(limits: Sequence[t.Value]) -> bool:
    are_numbers = all(isinstance(limit, t.Constant) and limit.type == "number" for limit in limits)
    return are_numbers and all(low < high for low, high in pairwise(map(value_of, limits)))


def _numbered(key: t.Value, values: Sequence[t.Value], first: int = 0) -> t.Value:
    """The value with the number that a key has."""
    pairs = ((number(place), value) for place, value in enumerate(values, first))
    return t.Apply("map", (key, *(part for pair in pairs for part in pair), t.NULL))
