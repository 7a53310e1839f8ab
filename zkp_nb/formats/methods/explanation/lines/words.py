"""Words for plain values. Different values get different words, and text that an author chose is always delimited."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from functools import cache
from typing import Final, NamedTuple

from zkp_nb.formats.methods.explanation import terms as t
from zkp_nb.formats.methods.explanation.formulas import (
    Binding,
    Phrase,
    call_phrase,
    constant_phrase,
    given_name,
)
from zkp_nb.formats.methods.explanation.idioms import required_values
from zkp_nb.formats.methods.explanation.lines.idioms import Bands, bands_of, is_present, number
from zkp_nb.formats.methods.explanation.lines.scopes import (
    Scope,
    conjuncts,
    depends_only_on,
    main_table,
    scope_of,
    sources_of,
    statistics_in,
)
from zkp_nb.formats.plan.character_sets import DESCRIPTIONS, PYTHON_WHITESPACE, UNICODE_WHITESPACE
from zkp_nb.formats.plan.functions import FUNCTIONS

MAX_LENGTH: Final = 300
"""Of a line, without the number of its rows. A longer one would not be read."""

MAX_CHANGES: Final = 6
"""Labels that one step may change. A longer code book could hide two that are exchanged."""

SUBJECT: Final = "\0"
"""Stands for the column or the value in which several figures differ."""

STATISTICS: Final = {
    "count": "number of values", "total": "total", "sum": "total (blank without values)", "avg": "mean",
    "min": "lowest value", "max": "highest value", "var_samp": "variance", "var_pop": "population variance",
    "std_samp": "standard deviation", "std_pop": "population standard deviation", "corr": "correlation",
    "covar_samp": "covariance", "lower_whisker": "lower whisker", "upper_whisker": "upper whisker",
}  # fmt: skip
_QUANTILES: Final = {"0.25": "lower quartile", "0.5": "median", "0.75": "upper quartile"}
_ISO_DATE: Final = t.Constant("string", "%Y-%m-%d")
_MAX_EXCEPTIONS: Final = 3
_ARITIES: Final = {
    **dict.fromkeys(("not", "is_null", "is_finite", "neg", "abs", "sqrt", "ln", "floor", "ceil"), 1),
    **dict.fromkeys(("to_number", "to_string", "lower", "upper", "length"), 1),
    **dict.fromkeys(("year", "quarter", "month", "day", "hour", "weekday"), 1),
    **dict.fromkeys(("=", "!=", "<", "<=", ">", ">=", "+", "-", "*", "/", "floor_div", "pow"), 2),
    **dict.fromkeys(("round", "round_even", "coalesce", "strptime", "date_trunc"), 2),
    **dict.fromkeys(("starts_with", "ends_with", "contains", "regexp_matches"), 2),
    **dict.fromkeys(("case", "read_time"), 3),
}
"""The functions that a line has words for, beside lists and idioms. It never falls back on SQL."""

_COLUMN_TESTS: Final = ("=", "<", "<=", ">", ">=", "contains")


def listed(texts: Sequence[str], word: str = "and") -> str:
    """All the texts, with commas and a last word between them."""
    return f"{', '.join(texts[:-1])} {word} {texts[-1]}" if len(texts) > 1 else "".join(texts)


def column_name(value: t.Value) -> str | None:
    """The name of a source's column, which a stack of sources must have in each of them."""
    parts = value.values if isinstance(value, t.Stacked) else [value]
    names = {part.name if isinstance(part, t.Field) else None for part in parts}
    return names.pop() if len(names) == 1 else None


def function_name(measure: t.Statistic) -> str:
    """What a statistic of a value is called."""
    name = STATISTICS.get(measure.function)
    if measure.function == "quantile":
        name = _QUANTILES.get(measure.fraction) or f"{constant_phrase(number(measure.fraction))} quantile"
    if name is None:
        raise t.NoWording
    if not measure.distinct:
        return name
    return "number of different values" if measure.function == "count" else f"{name} of the different values"


class Words(NamedTuple):
    """Spells values for a line that states `context` once. A statistic says only how its own scope differs from that.

    Attributes:
        columns: all columns of each source.
        subject: is spelled as `SUBJECT`.
        is_for_rows: the values are those of rows, and not of groups.
    """

    context: Scope
    columns: Mapping[str, Collection[str]]
    subject: t.Term | None = None
    is_for_rows: bool = False

    def phrase(self, value: t.Term) -> Phrase:
        """A value. Raises `NoWording` if it is outside the grammar, or too long."""
        t.charge(1)
        phrase = self._spell(value)
        if len(phrase.text) > 2 * MAX_LENGTH:
            raise t.NoWording
        return phrase

    def for_rows(self) -> Words:
        """The words for the value of a single row."""
        return self._replace(context=self.context._replace(keys=()), is_for_rows=True)

    def column_list(self, values: Sequence[t.Value], word: str = "and") -> str:
        """Some values, or "every column" if they are those of the table."""
        texts = listed([f"{self.phrase(value):NOUN}" for value in values], word) if len(values) < 30 else ""
        others = self._other_columns(values)
        if others is not None and len(others) <= min(_MAX_EXCEPTIONS, len(values) - 3):
            whole = "every column" if word == "and" else "any column"
            return f"{whole} but {listed(list(map(given_name, others)))}" if others else whole
        if not texts:
            raise t.NoWording
        return texts

    def _other_columns(self, values: Sequence[t.Value]) -> list[str] | None:
        """The remaining columns of a source or a stack; None unless all values are columns of it."""
        table = self.context.table
        sources = sources_of(table) if isinstance(table, t.Source | t.Stack) else []
        are_own = all(isinstance(value, t.Attribute) and value.owner is table for value in values)
        named = set(map(column_name, values))
        if not (sources and are_own) or None in named or any(own.name not in self.columns for own in sources):
            return None
        names = dict.fromkeys(name for source in sources for name in self.columns[source.name])
        return [name for name in names if name not in named]

    def conditions(self, tests: Sequence[t.Value], earlier: Sequence[t.Value] = ()) -> str:
        """Tests of rows, in their order. A statistic in one refers to the rows that passed those before it."""
        texts = []
        required: list[t.Value] = []
        for place, test in enumerate(tests):
            words = self.for_rows()
            words = words._replace(context=words.context._replace(tests=(*earlier, *tests[:place])))
            values = required_values(test)
            required += values or ()
            if values and place + 1 < len(tests) and required_values(tests[place + 1]):
                continue
            if len(required) > 1:
                texts.append(f"no value is missing in {words.column_list(required, 'or')}")
            else:
                phrase = words.phrase(test).as_test()
                texts.append(f"{phrase:TEST}" if len(tests) > 1 else f"{phrase:LOGIC}")
            required = []
        return " and ".join(texts)

    def joins(self, table: t.Rows | None) -> list[str]:
        """How the sources of a table are put together."""
        if not isinstance(table, t.Joined):
            return []
        left, right = table.parent.sides
        keys = []
        for test in conjuncts(table.test):
            if not isinstance(test, t.Apply):
                raise t.NoWording
            names = {column_name(side) for side in test.args}
            is_plain = len(names) == 1 and None not in names and len(sources_of(table)) == 2
            sides = (
                [given_name(name) for name in names if name]
                if is_plain
                else [f"{self.phrase(side):SUM}" for side in test.args]
            )
            keys.append(" = ".join(sides) + (" (also if missing)" if test.function == "not_distinct" else ""))
        verb = "joined with" if table.how == "inner" else "with any partners in"
        return [*self.joins(left), f"{verb} {given_name(sources_of(right)[0].name)} by {listed(keys)}"]

    def _spell(self, value: t.Term) -> Phrase:
        if value is self.subject:
            return Phrase(SUBJECT)
        match value:
            case t.Constant():
                return constant_phrase(value)
            case t.Field(t.Source() as source, name):
                # In a join, a name alone is a column of the source whose rows the line counts.
                is_main = source is main_table(self.context.table)
                others = (
                    [] if is_main else [own for own in sources_of(self.context.table) if own is not source]
                )
                is_ambiguous = any(name in self.columns.get(other.name, other.columns) for other in others)
                return Phrase(
                    f"{given_name(name)} of {given_name(source.name)}" if is_ambiguous else given_name(name)
                )
            case t.Stacked() if shared_name := column_name(value):
                return Phrase(given_name(shared_name))
            case t.Statistic():
                return self._statistic(value)
            case t.Apply():
                return self._call(value)
        raise t.NoWording

    def _call(self, call: t.Apply) -> Phrase:
        match call.function, call.args:
            case "/", (t.Statistic() as part, t.Statistic() as whole) if share := self._share(part, whole):
                return share
            case "=" | "!=" | "<=", (t.Statistic("row_number") as place, t.Constant("number") as limit):
                return self._place(call.function, place, limit)
            case "present_and_not", (operand, *options) if t.NULL not in options:
                texts = listed([f"{self.phrase(option):SUM}" for option in options], "or")
                text = f"{self.phrase(operand):SUM} is present and not {texts}"
                return Phrase(text, Binding.TEST if len(options) == 1 else Binding.LOGIC, is_test=True)
            case "or", (t.Apply("=" | "contains" as function, (operand, _)), *_) if options := _options_of(
                call, function, operand
            ):
                texts = listed([f"{self.phrase(option)}" for option in options], "or")
                verb = "is" if function == "=" else function
                return Phrase(f"{self.phrase(operand):SUM} {verb} {texts}", Binding.TEST, is_test=True)
            case "or", (first, _, _, *_) if columns := _tested_columns(call):
                return self._any_column(first, columns)
            case "strptime", (text, pattern) if pattern is _ISO_DATE:
                return self.phrase(text)
            case "month_name" | "weekday_name", (time,):
                return Phrase(
                    f"the name of the {call.function.removesuffix('_name')} of {self.phrase(time):ATOM}",
                    Binding.NOUN,
                )
            case "equal_bins", (operand, count, t.Statistic() as lowest):
                span = self._scope(lowest)
                bins = f"{self.phrase(operand):ATOM} in {self.phrase(count)} equal bins"
                return Phrase(f"{bins} over its range{span}" if span else bins, Binding.NOUN)
            case "listed_bins", (operand, *edges):
                texts = listed([f"{self.phrase(edge)}" for edge in edges])
                return Phrase(f"{self.phrase(operand):ATOM} in bins with the edges {texts}", Binding.NOUN)
            case "map", (operand, *_):
                return Phrase(
                    f"{self.phrase(operand):ATOM} with {self.changes(call, 'taken')}", Binding.CLAUSE
                )
            case "case", (_, _, _, _, _, *_) if bands := bands_of(call):
                return self._bands(bands)
        if not _has_words(call):
            raise t.NoWording
        return call_phrase(call, cache(self.phrase))

    def _any_column(self, first: t.Value, columns: Sequence[t.Value]) -> Phrase:
        """A test that one of several columns must pass. `first` is that of the first column."""
        template = self._replace(subject=columns[0]).phrase(first).text
        if not template.startswith(f"{SUBJECT} ") or template.count(SUBJECT) > 1:
            raise t.NoWording
        text = self.column_list(columns, "or") + template.removeprefix(SUBJECT)
        return Phrase(text, Binding.LOGIC, is_test=True)

    def changes(self, call: t.Apply, verb: str) -> str:
        """What a `map` makes of its operand, as in "'F' shown as 'Women' and 'M' as 'Men'"."""
        operand, *pairs, default = call.args
        if not 0 < len(pairs) <= 2 * MAX_CHANGES or len(pairs) % 2:
            raise t.NoWording
        texts = [
            f"{self.phrase(old):SUM} as {self.phrase(new):SUM}"
            for old, new in zip(pairs[::2], pairs[1::2], strict=True)
        ]
        texts[0] = f"{self.phrase(pairs[0]):SUM} {verb} as {self.phrase(pairs[1]):SUM}"
        if default is not operand:
            texts.append(
                "others as missing" if default is t.NULL else f"others as {self.phrase(default):SUM}"
            )
        return listed(texts)

    def _bands(self, bands: Bands) -> Phrase:
        subject = f"{self.phrase(bands.operand):ATOM}"
        names = [f"{self.phrase(label)}" for label in bands.labels]
        if len(names) > MAX_CHANGES and (bands.takes_missing or not bands.has_intervals):
            raise t.NoWording
        first, *others = (edge and f"{self.phrase(edge)}" for edge in bands.edges)
        if bands.takes_missing:
            reach = "up to" if bands.includes_upper else "below"
            limited = [f"{name} {reach} {limit}" for name, limit in zip(names[:-1], others, strict=False)]
            return Phrase(f"{subject} as {', '.join(limited)}, else {names[-1]}", Binding.CLAUSE)
        edges = [first or "minus infinity", *(edge or "infinity" for edge in others)]
        remarks = ["upper end included" if bands.includes_upper else "lower end included"]
        if bands.includes_lowest:
            remarks.append(f"and also {first}")
        if not bands.has_intervals:
            remarks.append(f"named {listed(names)}")
        return Phrase(f"{subject} in bands at {listed(edges)} ({', '.join(remarks)})", Binding.NOUN)

    def _place(self, comparison: str, place: t.Statistic, limit: t.Constant) -> Phrase:
        """A test of a row's place among the rows. The last key of its order says how the file's order breaks ties."""
        *keys, in_file = place.order
        end = "last" if in_file.descending else "first"
        if comparison != "<=" and limit is not t.ONE:
            raise t.NoWording
        texts = {"=": f"it is the {end} row", "!=": f"it is not the {end} row"}
        text = texts.get(comparison, f"it is among the {end} {self.phrase(limit)} rows")
        if isinstance(stack := main_table(place.rows), t.Stack):
            text += f" (of {', then '.join(given_name(source.name) for source in sources_of(stack))})"
        if keys and in_file.descending:
            raise t.NoWording
        order = f", by {', then '.join(map(self.order, keys))}" if keys else ""
        return Phrase(
            f"{text}{self._scope(place)}{order}", Binding.CLAUSE if keys else Binding.TEST, is_test=True
        )

    def order(self, key: t.OrderKey) -> str:
        """One key of an order."""
        nulls = ", after missing values" if key.nulls_first else ""
        return f"{self.phrase(key.value):NOUN} ({'highest' if key.descending else 'lowest'} first{nulls})"

    def _statistic(self, measure: t.Statistic) -> Phrase:
        if isinstance(measure.rows, t.Groups):
            return self._of_groups(measure, measure.rows)
        operand = self.for_rows()
        match measure.function, measure.arg, self._own_tests(measure):
            case "count", None, [t.Apply("is_null", (value,))] if not measure.distinct:
                scope = self._scope(measure, stated=conjuncts(measure.where))
                return Phrase(
                    f"number of missing values of {operand.phrase(value):ATOM}{scope}", Binding.NOUN
                )
            case "fraction", t.Apply("is_null", (value,)), _:
                text = f"share of missing values of {operand.phrase(value):ATOM}"
            case "count", None, _ if not measure.distinct:
                text = "number of rows"
            case "any" | "none", None, _:
                text = f"there is {'a' if measure.function == 'any' else 'no'} row{self._scope(measure)}"
                return Phrase(text, Binding.CLAUSE, is_test=True)
            # With other keys, the same words would mean a group's part of a wider count.
            case "fraction", t.Value() as test, list() if set(measure.partition) == set(self.context.keys):
                scope = self._scope(measure)
                text = f"share of rows where {operand.phrase(test).as_test():LOGIC}"
                return Phrase(
                    f"{text}, among the rows{scope}" if scope else text,
                    Binding.CLAUSE if scope else Binding.NOUN,
                )
            case _, t.Value() as arg, _ if not _mixes_rows_and_statistics(arg):
                operands = arg.args if isinstance(arg, t.Apply) and arg.function == "pair" else [arg]
                text = f"{function_name(measure)} of {' with '.join(f'{operand.phrase(own):ATOM}' for own in operands)}"
            case _:
                raise t.NoWording
        return Phrase(text + self._scope(measure), Binding.NOUN)

    def _of_groups(self, measure: t.Statistic, groups: t.Groups) -> Phrase:
        """A statistic of groups, whose `where` tests their figures."""
        scope = scope_of(measure)
        inner = self._replace(context=scope._replace(keys=groups.keys), is_for_rows=False)
        keys = listed([f"{inner.for_rows().phrase(key):NOUN}" for key in groups.keys])
        having = (
            "" if measure.where is t.TRUE else f" for which {inner.phrase(measure.where).as_test():LOGIC}"
        )
        whole = f"groups by {keys}{having}"
        if measure.arg is None and measure.function == "count":
            text = f"number of {whole}"
        elif measure.function == "first":
            (first,) = measure.order
            is_ranked = measure.where in (t.TRUE, is_present(first.value)) and not first.nulls_first
            if not (is_ranked and groups.keys == (measure.arg,)):
                raise t.NoWording
            text = f"the {keys} with the {'highest' if first.descending else 'lowest'} {inner.phrase(first.value):ATOM}"
        elif measure.arg:
            function = "share" if measure.function == "fraction" else function_name(measure)
            text = f"{function} of {inner.phrase(measure.arg):ATOM} over the {whole}"
        else:
            raise t.NoWording
        rows = self._scope(measure)
        return Phrase(
            f"{text}, from the rows{rows}" if rows else text,
            Binding.CLAUSE if rows or having else Binding.NOUN,
        )

    def _share(self, part: t.Statistic, whole: t.Statistic) -> Phrase | None:
        """A count or a total as a share of a wider one."""
        if part.function not in ("count", "total", "sum") or isinstance(part.rows, t.Groups):
            return None
        is_alike = all(
            getattr(part, field) == getattr(whole, field) for field in ("function", "rows", "arg", "distinct")
        )
        if not is_alike or part.rows is not self.context.table or self.is_for_rows:
            return None
        narrow, wide = self._own_tests(part), self._own_tests(whole)
        if narrow is None or wide is None or not set(wide) <= set(narrow):
            return None
        if set(part.partition) != set(self.context.keys) or not set(whole.partition) <= set(part.partition):
            return None
        noun = "rows"
        if part.arg:
            measured = f"{self.for_rows().phrase(part.arg):ATOM}"
            noun = f"the {function_name(part).removeprefix('number of ')} of {measured}"
            if _mixes_rows_and_statistics(part.arg):
                return None
        further = [test for test in narrow if test not in wide]
        text = f"share of {noun}"
        if further:
            text += f" where {self.conditions(further, (*self.context.tests, *wide))}"
        base = self._scope(whole)
        if base == " overall" and not further:
            return Phrase(text, Binding.NOUN)
        if not (further or base):
            return None
        if not (further or wide) and whole.partition:
            return Phrase(f"{text} within each {self.for_rows().column_list(whole.partition)}", Binding.NOUN)
        return Phrase(
            f"{text}, among the rows{base}" if base else text, Binding.CLAUSE if base else Binding.NOUN
        )

    def _own_tests(self, measure: t.Statistic) -> list[t.Value] | None:
        """The tests of a statistic beyond those of the context; None if it lacks some of these."""
        scope = scope_of(measure)
        # Within a group that is shown, a test of its keys holds anyway.
        lacking = [test for test in self.context.tests if test not in scope.tests]
        if scope.table is not self.context.table or not all(
            depends_only_on(test, scope.keys) for test in lacking
        ):
            return None
        return [test for test in scope.tests if test not in self.context.tests]

    def _scope(self, measure: t.Statistic, stated: Collection[t.Value] = ()) -> str:
        """Which rows a statistic takes, as far as the context and the `stated` tests do not say that."""
        scope = scope_of(measure)
        text = ""
        if set(scope.keys) != set(self.context.keys):
            keys = self.for_rows().column_list(scope.keys) if scope.keys else ""
            text = f" with the same {keys}" if keys else " overall"
            text = text.replace("the same every column", "the same values in every column")
        tests = self._own_tests(measure)
        earlier = self.context.tests
        if tests is None:
            if scope.table is not self.context.table and not isinstance(scope.table, t.Source):
                raise t.NoWording
            is_source = isinstance(scope.table, t.Source)
            text += (
                f" in all of {given_name(sources_of(scope.table)[0].name)}"
                if is_source
                else " before any filter"
            )
            tests, earlier = list(scope.tests), ()
        tests = [test for test in tests if test not in stated]
        return f"{text} where {self.conditions(tests, earlier)}" if tests else text


def _has_words(call: t.Apply) -> bool:
    """Whether `call_phrase` spells a call in words that a line may have."""
    match call.function, call.args:
        case "=" | "!=" | "in", operands if t.NULL in operands:
            return False
        case "and" | "or" | "in", (_, _, *_):
            return True
        case "trim", (_, t.Constant(text=characters)):
            return characters in (PYTHON_WHITESPACE, UNICODE_WHITESPACE)
        case "regexp_matches", (_, t.Constant(text=pattern)) if pattern in DESCRIPTIONS:
            return False
    return _ARITIES.get(call.function) == len(call.args)


def _tested_columns(call: t.Apply) -> list[t.Value]:
    """The columns to which the arguments of a call apply one test; none if an argument does something else."""
    columns = []
    forms = set()
    for test in call.args:
        match test:
            case t.Apply("not", (t.Apply("is_null", (column,)),)):
                forms.add(("is_present", t.NULL))
            case t.Apply("is_null", (column,)):
                forms.add(("is_null", t.NULL))
            case t.Apply(function, (column, t.Constant("string" | "number") as other)) if (
                function in _COLUMN_TESTS
            ):
                forms.add((function, other))
            case _:
                return []
        columns.append(column)
    return columns if len(forms) == 1 and all(map(column_name, columns)) else []


def _options_of(call: t.Apply, function: str, operand: t.Value) -> list[t.Value]:
    """The constants with which all arguments of a call compare one operand; none if an argument does something else."""
    options: list[t.Value] = []
    for test in call.args:
        match test:
            case t.Apply(own, (same, t.Constant("string" | "number") as option)) if (own, same) == (
                function,
                operand,
            ):
                options.append(option)
            case _:
                return []
    return options


def _mixes_rows_and_statistics(value: t.Value) -> bool:
    """Whether a row's value is computed from a statistic. One may still be a threshold, or fill a gap."""
    t.charge(1)
    if not isinstance(value, t.Apply):
        return isinstance(value, t.Statistic)
    if value.function == "coalesce" and len(value.args) == 2 and isinstance(value.args[1], t.Statistic):
        return _mixes_rows_and_statistics(value.args[0])
    is_test = value.function in FUNCTIONS and FUNCTIONS[value.function].result == "bool"
    return not is_test and bool(statistics_in(value)) and any(map(_mixes_rows_and_statistics, value.args))
