"""A reader who has the tables, and calculates in pandas what a line says. It uses no code of zkp_nb.

It knows the words from docs/specification/result-lines.md. The meaning of a value is a function of a `Place`, which
returns one Python value or None for each row at that place. A group is represented by its first row.
"""

import math
import operator
import re
from contextlib import suppress
from dataclasses import dataclass, field, replace
from fractions import Fraction
from functools import reduce
from itertools import pairwise, product
from typing import NamedTuple

import numpy as np
import pandas as pd

from tests.verification.lines.parsing import Grammar

GRAMMAR = Grammar()
add, rule = GRAMMAR.add, GRAMMAR.rule
ORIGIN = "(row of the first table)"


@dataclass(frozen=True)
class Place:
    """`at` are the rows to calculate for, and `rows` those that a statistic takes unless it says otherwise.

    `used` collects the rows of each statistic in a figure. `subject` is what "X" or "that figure" stands for.
    """

    tables: dict
    whole: pd.DataFrame
    rows: pd.DataFrame
    at: pd.DataFrame
    keys: tuple = ()
    used: list | None = None
    line_rows: pd.DataFrame | None = None
    subject: object = None

    def of_rows(self, at):
        return replace(self, at=at, keys=(), used=None)

    def labels(self, keys, at):
        columns = [key(self.of_rows(at)) for key in keys]
        return list(zip(*columns, strict=True)) if keys else [()] * len(at)

    def where(self, tests):
        """A statistic in a test takes the rows that have passed the tests before it."""
        rows = self.rows
        for test in tests or ():
            passes = test(replace(self.of_rows(rows), rows=rows))
            rows = rows[np.array([value is True for value in passes], dtype=bool)]
        return rows

    def grouped(self, keys):
        is_first = ~pd.Series(self.labels(keys, self.rows), dtype=object).duplicated().to_numpy(dtype=bool)
        return replace(self, keys=tuple(keys), at=self.rows[is_first] if keys else self.rows[:0].reindex([0]))


def plain(value):
    if isinstance(value, frozenset):
        return value
    if isinstance(value, complex) or pd.isna(value):
        return None
    return value.item() if isinstance(value, np.generic) else value


# The values of one row


def column(name, source=None):
    def read(place):
        qualified = f"{source}.{name}"
        return list(map(plain, place.at[qualified if qualified in place.at else name]))

    return read


def constant(value):
    return lambda place: [value] * len(place.at)


def with_missing(function):
    """The words of a function that is also given missing values."""
    return lambda *args: (
        lambda place: [function(*row) for row in zip(*(arg(place) for arg in args), strict=True)]
    )


def call(function):
    """The words of a function that is missing if an argument is, or if it is undefined."""

    def apply(*args):
        try:
            return None if any(arg is None for arg in args) else plain(function(*args))
        except ZeroDivisionError, ValueError:
            return None

    return with_missing(apply)


def comparison(function):
    def compare(left, right):
        if isinstance(left, pd.Timestamp) or isinstance(right, pd.Timestamp):
            return function(pd.Timestamp(left), pd.Timestamp(right))
        return function(left, right)

    return call(compare)


def rounded(value, places=0, *, away=False):
    scaled = Fraction(value).limit_denominator(10**7) * Fraction(10) ** places
    whole = math.copysign(math.floor(abs(scaled) + Fraction(1, 2)), scaled) if away else round(scaled)
    return float(Fraction(whole) / Fraction(10) ** places)


def both(*tests):
    return False if False in tests else None if None in tests else True


def either(*tests):
    return True if True in tests else None if None in tests else False


def time_of(text, form):
    return pd.to_datetime(text, format=form, errors="coerce")


GRAMMAR.token("name", r'`.*`|".*"', lambda token: token[1:-1])
GRAMMAR.token("text", r"'.*'", lambda token: token[1:-1].replace("''", "'"))
GRAMMAR.token("digits", r"\d.*", lambda token: (float if "." in token else int)(token.replace(",", "")))
add("number", "{digits}")
add("number", "-{digits}", operator.neg)
add("literal", "{number}")
add("literal", "{text}")
add("literal", "TIMESTAMP {text}", pd.Timestamp)
add("literal", "DATE {text}", pd.Timestamp)
for words, value in {"true": True, "false": False, "no value": None}.items():
    add("literal", words, lambda value=value: value)
add("atom", "{literal}", constant)
add("atom", "{name}", column)
add("atom", "{name} of {name}", column)
add("atom", "({clause})")
for words in ("X", "that figure"):
    add("atom", words, lambda: lambda place: place.subject(place))
for tighter, looser in pairwise(["atom", "product", "sum", "noun", "clause"]):
    add(looser, f"{{{tighter}}}")
add("atom", "({logic})")
GRAMMAR.listing("nouns", "noun")
GRAMMAR.listing("names", "name")
GRAMMAR.listing("literals", "literal")
GRAMMAR.listing("options", "sum", "or")
GRAMMAR.chain("members", "noun", ",")

for symbol, functions in {
    "product": {"{product} * {atom}": operator.mul, "{product} / {atom}": operator.truediv},
    "sum": {"{sum} + {product}": operator.add, "{sum} - {product}": operator.sub, "-{atom}": operator.neg},
    "noun": {
        "{atom} without its sign": abs,
        "the square root of {atom}": math.sqrt,
        "the natural logarithm of {atom}": math.log,
        "{atom} to the power of {atom}": operator.pow,
        "{atom} as text": str,
        "{atom} read as a number": float,
        "{atom} read as a time of the form {atom}": time_of,
        "{atom} read as a time of the form {atom} by the rules of {atom}": lambda text, form, _: time_of(text, form),
        "{atom} in lower case": str.lower,
        "{atom} in upper case": str.upper,
        "{atom} without whitespace at its ends": str.strip,
        "the length of {atom}": len,
        "the weekday of {atom} (Monday is 0)": lambda time: pd.Timestamp(time).weekday(),
        "the name of the month of {atom}": lambda time: pd.Timestamp(time).month_name(),
        "the name of the weekday of {atom}": lambda time: pd.Timestamp(time).day_name(),
        "the start of the {atom} of {atom}": lambda unit, time: (
            pd.Timestamp(time).to_period(unit[0].upper()).start_time
        ),
        **{
            f"the {part} of {{atom}}": lambda time, part=part: getattr(pd.Timestamp(time), part)
            for part in ("year", "quarter", "month", "day", "hour")
        },
    },
    "clause": {
        "{noun}, rounded down": math.floor,
        "{noun}, rounded up": math.ceil,
    },
    "test": {
        "{sum} is finite": math.isfinite,
        "{sum} starts with {sum}": str.startswith,
        "{sum} ends with {sum}": str.endswith,
        "some of {atom} fits the regular expression {atom}": lambda text, pattern: bool(re.search(pattern, text)),
    },
}.items():  # fmt: skip
    for words, function in functions.items():
        add(symbol, words, call(function))

add("places", "a whole number", lambda: 0)
add("places", "1 decimal", lambda: 1)
add("places", "{number} decimals")
add("places", "a multiple of {number}", lambda multiple: -round(math.log10(multiple)))
add("away", "(halves away from 0)", lambda: True)
add(
    "clause",
    "{noun}, rounded to {places} {away?}",
    lambda value, places, away: call(lambda number: rounded(number, places, away=away))(value),
)
fill = with_missing(lambda value, default: default if value is None else value)
add("clause", "{noun}, or {noun} if that is missing", fill)
add("clause", "{tested}, taken as {atom} if unknown", fill)
add("clause", "{sum} if {logic}, otherwise {noun}", with_missing(lambda yes, test, no: yes if test else no))

add("change", "{sum} as {sum}", lambda old, new: (old, new))
add("change", "others as {sum}", lambda new: (None, new))
add("change", "others as missing", lambda: (None, constant(None)))
GRAMMAR.listing("changes", "change")
add("more_changes", "and {change}", lambda change: [change])
add("more_changes", ", {changes}")


@rule("clause", "{atom} with {sum} taken as {sum} {more_changes?}")
def recoded(value, first, replacement, others):
    def read(place):
        own = value(place)
        result = list(own)
        for old, new in reversed([(first, replacement), *(others or ())]):
            for row, (was, now) in enumerate(zip((old or value)(place), new(place), strict=True)):
                if old is None or (was is not None and was == own[row]):
                    result[row] = now
        return result

    return read


# Tests

for words, function in {
    "is less than": operator.lt,
    "is at most": operator.le,
    "is more than": operator.gt,
    "is at least": operator.ge,
}.items():
    add(
        "predicate",
        f"{words} {{sum}}",
        lambda limit, own=function: lambda value: comparison(own)(value, limit),
    )
for words, function in {"is": operator.eq, "contains": operator.contains}.items():
    add(
        "predicate",
        f"{words} {{options}}",
        lambda options, own=function: (
            lambda value: with_missing(either)(*(comparison(own)(value, option) for option in options))
        ),
    )
is_missing = with_missing(lambda value: value is None)
is_present = with_missing(lambda value: value is not None)
is_among = call(lambda value, *options: value in options)
negated = call(operator.not_)
add("predicate", "is missing", lambda: is_missing)
add("predicate", "is present", lambda: is_present)
add("predicate", "is one of ({members})", lambda options: lambda value: is_among(value, *options))
add("predicate", "is none of ({members})", lambda options: lambda value: negated(is_among(value, *options)))
add(
    "predicate",
    "is not {sum}",
    lambda other: lambda value: fill(comparison(operator.ne)(value, other), constant(True)),
)
add(
    "predicate",
    "is present and not {options}",
    lambda options: lambda value: fill(negated(is_among(value, *options)), constant(False)),
)
add("test", "{sum} {predicate}", lambda value, predicate: predicate(value))
add("tested", "{test}")
add("tested", "({clause})")
add("tested", "({logic})")
GRAMMAR.chain("all", "tested", "and")
GRAMMAR.chain("any", "tested", "or")
add("alternatives", "{any} or {tested}", lambda others, last: with_missing(either)(*others, last))
add("logic", "{test}")
add("logic", "{alternatives}")
add("logic", "{all} and {tested}", lambda others, last: with_missing(both)(*others, last))
add("conditions", "{all}")
add("conditions", "{alternatives}", lambda test: [test])
add("where", "where {conditions}")
add("claim", "{logic}")
add("claim", "({clause})")
add("claim", "({logic})")


def every_column(excepted=None):
    return lambda place: [
        column(name) for name in place.whole if name[0] != "(" and name not in (excepted or ())
    ]


add("but", "but {names}")
add("columns", "{nouns}", lambda values: lambda place: values)
add("columns", "every column {but?}", every_column)
add("columns", "values in every column {but?}", every_column)
GRAMMAR.listing("atoms", "atom")
add("fields", "{atoms}", lambda values: lambda place: values)
add("fields", "every column {but?}", every_column)
GRAMMAR.chain("several", "noun", ",")
add("some_column", "{several} or {noun}", lambda others, last: lambda place: [*others, last])
add("some_column", "any column {but?}", every_column)


@rule("alternatives", "{some_column} {predicate}")
def in_some_column(columns, predicate):
    return lambda place: with_missing(either)(*map(predicate, columns(place)))(place)


add(
    "test",
    "no value is missing in {some_column}",
    lambda columns: negated(in_some_column(columns, is_missing)),
)


# Bands and bins

add("edge", "{number}")
add("edge", "infinity", lambda: math.inf)
add("edge", "minus infinity", lambda: -math.inf)
GRAMMAR.chain("first_edges", "edge", ",")
add("edges", "{first_edges} and {edge}", lambda others, last: [*others, last])
add("closed", "upper end included", lambda: True)
add("closed", "lower end included", lambda: False)
add("lowest", ", and also {number}", lambda _: True)
add("named", ", named {literals}")


@rule("noun", "{atom} in bands at {edges} ({closed} {lowest?} {named?})")
def bands(value, edges, right, lowest, names):
    names = names or [f"({low}, {high}]" if right else f"[{low}, {high})" for low, high in pairwise(edges)]

    def read(place):
        numbers = pd.Series(value(place), dtype=float)
        found = pd.cut(numbers, edges, right=right, include_lowest=bool(lowest), labels=False)
        return [None if pd.isna(band) else names[int(band)] for band in found]

    return read


add("band", "{literal} below {number}", lambda label, limit: (label, operator.lt, limit))
add("band", "{literal} up to {number}", lambda label, limit: (label, operator.le, limit))
GRAMMAR.chain("bands", "band", ",")


@rule("clause", "{atom} as {bands}, else {literal}")
def bands_with_default(value, limited, default):
    def band_of(number):
        fitting = (label for label, fits, limit in limited if number is not None and fits(number, limit))
        return next(fitting, default)

    return with_missing(band_of)(value)


def bin_start(number, edges):
    counts, _ = np.histogram([number], edges)
    return edges[counts.argmax()] if counts.any() else None


add(
    "noun",
    "{atom} in bins with the edges {edges}",
    lambda value, edges: call(lambda number: bin_start(number, edges))(value),
)
add("range", "over its range {scope}")


@rule("noun", "{atom} in {number} equal bins {range?}")
def equal_bins(value, count, scope):
    def read(place):
        rows, _ = (scope or Scope()).rows_and_keys(place)
        numbers = pd.Series(value(place.of_rows(rows)), dtype=float).dropna()
        edges = np.histogram_bin_edges(numbers, count)
        return call(lambda number: bin_start(number, edges))(value)(place)

    return read


# Statistics


class Scope(NamedTuple):
    """How the rows of a statistic differ from those of its place."""

    partition: object = None
    origin: object = None
    tests: object = None

    def rows_and_keys(self, place):
        rows = self.origin(place) if self.origin else place.rows
        keys = self.partition(place) if self.partition else place.keys
        return replace(place, rows=rows).where(self.tests), keys


add("partition", "overall", lambda: lambda place: ())
add("partition", "with the same {columns}")
add("origin", "in all of {name}", lambda name: lambda place: place.tables[name])
add("origin", "before any filter", lambda: lambda place: place.whole)
add("scope", "{partition?} {origin?} {where?}", Scope)


def whisker(values, sign):
    low, high = values.quantile([0.25, 0.75])
    box = high if sign > 0 else low
    reach = sign * (values - box)
    return box + sign * max([0, *reach[reach <= 1.5 * (high - low)]])


class Function(NamedTuple):
    """`of` gets the values that are present. A count looks at all rows of the line."""

    of: object
    is_count: bool = False
    takes_missing: bool = False


for words, function in {
    "total": sum,
    "total (blank without values)": lambda values: values.sum(min_count=1),
    "mean": pd.Series.mean,
    "lowest value": pd.Series.min,
    "highest value": pd.Series.max,
    "variance": pd.Series.var,
    "population variance": lambda values: values.var(ddof=0),
    "standard deviation": pd.Series.std,
    "population standard deviation": lambda values: values.std(ddof=0),
    "lower quartile": lambda values: values.quantile(0.25),
    "median": pd.Series.median,
    "upper quartile": lambda values: values.quantile(0.75),
    "lower whisker": lambda values: whisker(values, -1),
    "upper whisker": lambda values: whisker(values, 1),
    "number of different values": pd.Series.nunique,
}.items():
    add("summary", words, lambda function=function: function)
add("summary", "{number} quantile", lambda share: lambda values: values.quantile(share))
add("function", "{summary}", Function)
add(
    "function",
    "{summary} of the different values",
    lambda of: Function(lambda values: of(values.drop_duplicates())),
)
add("function", "number of values", lambda: Function(len, is_count=True))
add("function", "number of missing values", lambda: Function(lambda values: values.isna().sum(), True, True))
add("function", "share of missing values", lambda: Function(lambda values: values.isna().mean(), True, True))


def by_group(place, keys, rows, values, function):
    """The function of the values in each row's group."""
    members = {}
    for label, value in zip(place.labels(keys, rows), values, strict=True):
        members.setdefault(label, []).append(value)
    labels = place.labels(keys, place.at)
    results = {}
    for label in set(labels):
        own = members.get(label, [])
        results[label] = plain(function(pd.Series(own, dtype=None if own else float)))
    return [results[label] for label in labels]


@rule("noun", "{function} of {atom} {scope?}")
def statistic(function, value, scope=None):
    def read(place):
        rows, keys = (scope or Scope()).rows_and_keys(place)
        values = value(place.of_rows(rows))
        if not function.takes_missing:
            rows = rows[np.array([own is not None for own in values], dtype=bool)]
            values = [own for own in values if own is not None]
        if place.used is not None:
            place.used.append(place.line_rows if function.is_count else rows)
        return by_group(place, keys, rows, values, function.of)

    return read


@rule("noun", "number of rows {scope?}")
def row_count(scope=None):
    return statistic(Function(len, is_count=True), constant(1), scope)


add("clause", "there is a row {scope?}", lambda scope: call(bool)(row_count(scope)))
add("clause", "there is no row {scope?}", lambda scope: negated(row_count(scope)))
add("paired", "correlation", lambda: pd.Series.corr)
add("paired", "covariance", lambda: pd.Series.cov)


@rule("noun", "{paired} of {atom} with {atom} {scope?}")
def paired(function, first, second, scope=None):
    def of_pairs(pairs):
        columns = pd.DataFrame(list(pairs), columns=["x", "y"], dtype=float)
        return function(columns.x, columns.y) if len(columns) > 1 else None

    pairs = with_missing(lambda *pair: None if None in pair else pair)
    return statistic(Function(of_pairs), pairs(first, second), scope)


add("shared", "rows", lambda: row_count)
add(
    "shared", "the {summary} of {atom}", lambda of, value: lambda scope: statistic(Function(of), value, scope)
)


for words, counted in {
    "values": Function(len, is_count=True),
    "different values": Function(pd.Series.nunique),
}.items():
    add(
        "shared",
        f"the {words} of {{atom}}",
        lambda value, own=counted: lambda scope: statistic(own, value, scope),
    )


@rule("noun", "share of {shared} {where?}")
def share(measure, tests):
    """Without a test, a share is the group's part of the whole."""
    return share_among(measure, tests, Scope() if tests else Scope(lambda place: ()))


@rule("clause", "share of {shared} {where?}, among the rows {scope}")
def share_among(measure, tests, whole):
    part = Scope(tests=[*(whole.tests or ()), *(tests or ())])
    return call(operator.truediv)(measure(part), measure(whole))


add(
    "noun",
    "share of {shared} within each {columns}",
    lambda measure, keys: share_among(measure, None, Scope(keys)),
)


# The place of a row

add("direction", "highest", lambda: True)
add("direction", "lowest", lambda: False)
add("gaps", ", after missing values", lambda: True)
add("order", "{noun} ({direction} first {gaps?})", lambda *order: order)
GRAMMAR.chain("orders", "order", ", then")
add("sorting", ", by {orders}")
GRAMMAR.chain("files", "name", ", then")
add("stacking", "(of {files})")
add("end", "first", lambda: 1)
add("end", "last", lambda: -1)
add("position", "it is the {end} row", lambda end: (end, lambda place: place == 1))
add("position", "it is not the {end} row", lambda end: (end, lambda place: place != 1))
add("position", "it is among the {end} {number} rows", lambda end, count: (end, lambda place: place <= count))


def in_order(values, is_descending, has_gaps_first):
    position = "first" if has_gaps_first else "last"
    return values.sort_values(ascending=not is_descending, na_position=position, kind="stable")


@rule("clause", "{position} {stacking?} {scope?} {sorting}")
@rule("test", "{position} {stacking?} {scope?}")
def has_position(position, _files, scope, orders=()):
    end, fits = position

    def read(place):
        rows, keys = (scope or Scope()).rows_and_keys(place)
        rows = rows.iloc[::end]
        for value, *direction in reversed(orders):
            rows = rows.loc[in_order(pd.Series(value(place.of_rows(rows)), rows.index), *direction).index]
        groups = pd.Series(pd.factorize(pd.Series(place.labels(keys, rows), dtype=object))[0], rows.index)
        numbers = groups.groupby(groups).cumcount() + 1
        # The last column of a source has the numbers of its rows, which a join keeps.
        own = place.at.index if ORIGIN in rows else place.at[rows.columns[-1]]
        return [fits(int(numbers[row])) if row in numbers.index else None for row in own]

    return read


# Statistics of groups

add("having", "for which {claim}")
add("groups", "groups by {nouns} {having?}", lambda keys, test: (keys, test))
add("from", ", from the rows {scope}")


def of_groups(function, value, groups, scope):
    inner_keys, test = groups

    def read(place):
        rows, keys = (scope or Scope()).rows_and_keys(place)
        inner = replace(place, rows=rows).grouped(inner_keys)
        statistics = len(place.used or ())
        values = value(inner)
        passes = test(inner) if test else [True] * len(values)
        if place.used is not None and len(place.used) == statistics:
            place.used.append(place.line_rows)
        is_kept = [bool(passed) and own is not None for own, passed in zip(values, passes, strict=True)]
        kept = [own for own, keep in zip(values, is_kept, strict=True) if keep]
        return by_group(place, keys, inner.at[np.array(is_kept, dtype=bool)], kept, function)

    return read


for symbol, ending in {"noun": "", "clause": "{from}"}.items():
    add(
        symbol,
        f"number of {{groups}} {ending}",
        lambda groups, scope=None: of_groups(len, constant(1), groups, scope),
    )
    add(
        symbol,
        f"{{function}} of {{atom}} over the {{groups}} {ending}",
        lambda function, value, groups, scope=None: of_groups(function.of, value, groups, scope),
    )
    add(
        symbol,
        f"share of {{atom}} over the {{groups}} {ending}",
        lambda test, groups, scope=None: of_groups(
            pd.Series.mean, fill(test, constant(False)), groups, scope
        ),
    )

    @rule(symbol, f"the {{noun}} with the {{direction}} {{atom}} {ending}")
    def best_group(key, is_highest, figure, scope=None):
        """Any of the groups that tie."""

        def best(pairs):
            extreme = (max if is_highest else min)((value for _, value in pairs), default=None)
            return frozenset(label for label, value in pairs if value == extreme)

        pairs = with_missing(lambda *pair: None if None in pair else pair)
        return of_groups(best, pairs(key, figure), ([key], None), scope)


# Figures

add("halves", "with halves away from 0", lambda: True)
add("rounding", "rounded", lambda: 0)
add("rounding", "rounded to {places}")
add(
    "step", "{rounding} {halves?}", lambda places, away: call(lambda value: rounded(value, places, away=away))
)
add("step", "divided by {number}", lambda factor: call(lambda value: value / factor))
add("step", "times {number}", lambda factor: call(lambda value: value * factor))
add("step", "in percent", lambda: call(lambda value: value * 100))
add("step", "without its decimals", lambda: call(math.trunc))
add("step", "with a percent sign", lambda: lambda value: value)
add("own_step", "{step}")
add("own_step", "shown as {names}", lambda _: lambda value: value)
GRAMMAR.chain("own_steps", "own_step", ",")
add("core", "{clause}")
add("core", "whether {claim}")


def after(steps, value):
    return reduce(lambda inner, step: step(inner), steps, value)


def for_subject(value, subject):
    return lambda place: value(replace(place, subject=subject))


add("figure", "{core}", lambda core: (core, ()))
add("figure", "{core} ({own_steps})", lambda core, steps: (core, steps))
GRAMMAR.listing("short_figures", "figure")
GRAMMAR.chain("long_figures", "figure", ";")
GRAMMAR.listing("functions", "function")
add("figures", "{short_figures}", lambda figures: lambda place: figures)
add("figures", "{long_figures}; {figure}", lambda others, last: lambda place: [*others, last])


@rule("figures", "{functions} of {fields}")
def grid(functions, columns):
    return lambda place: [
        (statistic(function, value), ()) for function in functions for value in columns(place)
    ]


@rule("figures", "{core}, for X as {columns}")
def for_each(core, subjects):
    return lambda place: [(for_subject(core, subject), ()) for subject in subjects(place)]


@rule("figures", "share of the {summary} of {fields}")
def shares(of, columns):
    subject = GRAMMAR.readings("atom", "X")[0]
    return for_each(share(lambda scope: statistic(Function(of), subject, scope), None), columns)


@rule("figures", "correlations between {columns}")
def correlations(columns):
    return lambda place: [(paired(pd.Series.corr, x, y), ()) for x in columns(place) for y in columns(place)]


# The line


@dataclass
class Line:
    """What is said before the rows. The `remarks` change its other fields."""

    figures: object
    keys: list
    remarks: list
    steps: list = field(default_factory=list)
    choices: list = field(default_factory=list)
    margins: list = field(default_factory=list)
    labels: list = field(default_factory=list)


add("key_remark", "shown as {name}", lambda _: False)
add("key_remark", "also if missing", lambda: True)
GRAMMAR.chain("key_remarks", "key_remark", ",")
add("key", "{noun}", lambda key: (key, False))
add("key", "{noun} ({key_remarks})", lambda key, remarks: (key, any(remarks)))
GRAMMAR.listing("keys", "key")
add("by", "by {keys}")
add("by", ", by {keys}")
add("by", "; each by {keys}")
add("margin", "by {nouns}")
add("margin", "overall", list)
GRAMMAR.listing("margins", "margin")
add("owner", "in {noun}")


def adds(name, item):
    return lambda line: getattr(line, name).append(item)


add("remark", ", {step}", lambda step: adds("steps", step))
add("remark", "; each {step}", lambda step: adds("steps", step))
add("remark", ", and also {margins}", lambda margins: lambda line: line.margins.extend(margins))
add("remark", ", labelled with {noun}", lambda label: adds("labels", lambda keys: (keys[0], label)))
for words in (
    "under the heading {name}",
    "with its labels also named {names}",
    "with its values on a reversed axis",
    "with its labels on a reversed axis",
    "with its values and labels on a reversed axis",
):
    add("remark", f", {words}", lambda *_: lambda line: None)


@rule("remark", ", with {sum} shown as {sum} {more_changes?} {owner?}")
def relabelled(old, new, others, owner):
    return adds("labels", lambda keys: (owner or keys[0], recoded(owner or keys[0], old, new, others)))


@rule("remark", ", only where {claim}")
def only_where(test):
    return adds("choices", lambda place: [value is True for value in test(place)])


@rule("remark", ", only for {literals}")
def only_for(values):
    return adds(
        "choices", lambda place: [value in values for value in place.keys[0](place.of_rows(place.at))]
    )


@rule("remark", ", only the first {number} by {order}")
def only_first(count, order):
    """None stands for a group that ties with one on the other side of the cut."""
    value, *direction = order

    def choose(place):
        values = value(place)
        ranked = list(in_order(pd.Series(values), *direction).index)
        tied = {values[row] for row in ranked[:count]} & {values[row] for row in ranked[count:]}
        return [None if own in tied else row in ranked[:count] for row, own in enumerate(values)]

    return adds("choices", choose)


GRAMMAR.chain("remarks", "remark", "")
add(
    "subject",
    "{figures} {by?} {remarks?}",
    lambda figures, keys, remarks: (figures, keys or [], remarks or []),
)
add("subject", "values of {keys} {remarks?}", lambda keys, remarks: (None, keys, remarks or []))

add("matching", "(also if missing)", lambda: True)
add("equality", "{name} {matching?}", lambda name, matching: (column(name), column(name), matching))
add("equality", "{sum} = {sum} {matching?}", lambda *equality: equality)
GRAMMAR.listing("equalities", "equality")
add("join", ", joined with {name} by {equalities}", lambda *join: ("inner", *join))
add("join", ", with any partners in {name} by {equalities}", lambda *join: ("left", *join))
GRAMMAR.chain("joins", "join", "")
add("tests", ", {where}")
add("rest", "{joins?} {tests?} .", lambda joins, tests: (joins or [], tests))

AMOUNT = re.compile(
    r"(?P<subject>.*), on (?:"
    r"all (?P<all>[\d,]+) rows?"
    r"|(?:an uncounted part of the|(?P<part>[\d, a-z]+) of) (?P<total>[\d,]+) rows?"
    r"|(?:uncounted|(?P<repeated>[\d, a-z]+)) rows that may repeat some and omit others of the (?P<size>[\d,]+)"
    r") of (?P<names>`[^`]*`(?:(?:,| and) `[^`]*`)*)"
    r"(?P<varies>, depending on the \w+)?(?: for each \w+)?(?P<rest>.*)"
)


class Figure(NamedTuple):
    """`is_optional` is set for a group that a ranking may take or not."""

    labels: tuple
    value: object
    is_optional: bool


class NoFigure(Exception):
    """A reading takes a column for a figure, as the last word of "Mean of `age` and `pay`" could be."""


class Reading(NamedTuple):
    """What a line gives. `fault` says how its number of rows is false, if it is."""

    figures: list
    has_only_labels: bool
    is_counted: bool
    fault: str


def read(text, tables):
    """Returns each reading of a line. There is none if the reader does not know its words."""
    amount = AMOUNT.fullmatch(text[0].lower() + text[1:])
    if not amount:
        return []
    tables = {name: table.assign(**{f"(row of {name})": table.index}) for name, table in tables.items()}
    subjects = GRAMMAR.readings("subject", amount["subject"])
    rests = GRAMMAR.readings("rest", amount["rest"])
    readings = []
    for subject, rest in product(subjects, rests):
        with suppress(NoFigure):
            readings.append(calculate(Line(*subject), amount, *rest, tables))
    return readings


def calculate(line, amount, joins, tests, tables):
    for remark in line.remarks:
        remark(line)
    first = pd.concat([tables[name] for name in re.findall("`(.*?)`", amount["names"])], ignore_index=True)
    whole = first.assign(**{ORIGIN: first.index})
    for join in joins:
        whole = joined(Place(tables, whole, whole, whole), *join)
    place = Place(tables, whole, whole, whole)
    place = replace(place, rows=place.where(tests))
    required = [is_present(key) for key, keeps_missing in line.keys if not keeps_missing]
    rows = place.where(required)
    place = replace(place, rows=rows, line_rows=rows, used=[])
    keys = [key for key, _ in line.keys]
    figures = [figure for own in (keys, *line.margins) for figure in figures_of(line, place.grouped(own))]
    is_counted, fault = check_amount(amount, place.used or [rows], len(first))
    return Reading(figures, line.figures is None, is_counted, fault)


def joined(place, how, name, equalities):
    right = place.tables[name]
    right = pd.concat([right.add_prefix(f"{name}."), right], axis=1)
    sides = []
    for side, rows in enumerate((place.whole, right)):
        labels = place.labels([equality[side] for equality in equalities], rows)
        keys = [
            repr([value if isinstance(value, str | None) else float(value) for value in label])
            if all(value is not None or own[2] for value, own in zip(label, equalities, strict=True))
            else f"no partner {side}"
            for label in labels
        ]
        sides.append(rows.assign(key=keys))
    own_columns = ["key", *(column for column in right if column not in place.whole)]
    numbered = sides[0].assign(left=range(len(place.whole)))
    pairs = numbered.merge(sides[1][own_columns].assign(right=range(len(right))), on="key", how=how)
    return pairs.sort_values(["left", "right"], ignore_index=True).drop(columns=["key", "left", "right"])


def figures_of(line, place):
    figures = line.figures(place) if line.figures else [(constant(True), ())]
    is_optional = pd.Series(False, place.at.index)
    for choose in line.choices:
        chosen = choose(replace(place, used=None, subject=figures[0][0]))
        is_optional[place.at.index[np.array([own is None for own in chosen], dtype=bool)]] = True
        place = replace(place, at=place.at[np.array([own is not False for own in chosen], dtype=bool)])
    shown = list(place.keys)
    for change in line.labels if shown else ():
        key, label = change(place.keys)
        values = key(place.of_rows(place.at))
        shown = [label if own(place.of_rows(place.at)) == values else own for own in shown]
    labels = place.labels(shown, place.at)
    for core, steps in figures:
        statistics = len(place.used)
        values = after([*steps, *line.steps], core)(place)
        if line.figures and len(place.used) == statistics:
            raise NoFigure
        yield from map(Figure, labels, values, is_optional[place.at.index])


def check_amount(amount, used, total):
    """Whether the line gives a number of rows, and what is false about it."""
    if int((amount["all"] or amount["total"] or amount["size"]).replace(",", "")) != total:
        return True, f"its table has {total} rows"
    if not amount["size"] and any(rows[ORIGIN].duplicated().any() for rows in used):
        return True, "its rows repeat"
    stated = amount["all"] or amount["part"] or amount["repeated"]
    if not stated:
        return False, ""
    numbers = [int(number) for number in re.findall(r"\d+", stated.replace(",", ""))]
    low = 0 if stated.startswith("at most") else numbers[0]
    sizes = sorted(set(map(len, used)))
    return True, "" if low <= sizes[0] and sizes[-1] <= numbers[-1] else f"it uses {sizes} rows"
