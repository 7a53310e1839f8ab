"""Words for the figures of an output: their units, their headings, and short lists of figures that are alike."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from contextlib import suppress
from decimal import Decimal
from itertools import product
from typing import Final, NamedTuple

from zkp_nb.formats.methods.explanation import terms as t
from zkp_nb.formats.methods.explanation.formulas import given_name
from zkp_nb.formats.methods.explanation.lines.scopes import operands_in, scope_of, statistics_in
from zkp_nb.formats.methods.explanation.lines.series import UNNAMED, Series
from zkp_nb.formats.methods.explanation.lines.words import SUBJECT, Words, column_name, listed

TOTALS: Final = frozenset({"All", "Total"})

_HEADINGS: Final = {
    "count": ("count", "size", "n", "non-null count"), "total": ("sum", "total"), "sum": ("sum", "total"),
    "avg": ("mean",), "min": ("min",), "max": ("max",), "std_samp": ("std",), "var_samp": ("var",),
    "lower_whisker": ("lower whisker",), "upper_whisker": ("upper whisker",), "fraction": ("mean", "share"),
}  # fmt: skip
_QUANTILE_HEADINGS: Final = {"0.25": "lower quartile", "0.5": "median", "0.75": "upper quartile"}
_POWER_OF_TEN: Final = re.compile(r"10{1,12}(\.0)?")
_PLACES: Final = re.compile(r"-?[0-9]{1,2}")
_MAX_LISTED: Final = 8


class Figure(NamedTuple):
    """A series in words.

    Attributes:
        core: its value without its units and roundings, which `steps` name in their order.
        names: its headings and fixed labels. The line must state those that are `renamed`.
    """

    core: t.Value
    phrase: str
    steps: tuple[str, ...]
    has_unit: bool
    names: tuple[str, ...]
    renamed: tuple[str, ...]

    @property
    def text(self) -> str:
        """All that is said of it."""
        return self.with_steps(self.steps)

    def with_steps(self, steps: Sequence[str]) -> str:
        """Its phrase with some of its steps, and with the names that the author gave it."""
        remarks = list(steps)
        if self.renamed:
            remarks.append(f"shown as {listed(list(map(given_name, self.renamed)))}")
        return f"{self.phrase} ({', '.join(remarks)})" if remarks else self.phrase


def figure_of(series: Series, words: Words) -> Figure:
    """Returns the words for a series. Raises `NoWording` unless it is a formula of statistics and numbers."""
    core, steps, has_unit = _without_steps(series.figure, series.decimals, words)
    for operand in operands_in(core):
        is_number = isinstance(operand, t.Constant) and operand.type != "string"
        if not (is_number or isinstance(operand, t.Statistic)):
            raise t.NoWording
    phrase = words.phrase(core)
    text = f"whether {phrase:LOGIC}" if phrase.is_test else phrase.text
    own_names = {*_function_headings(core, text), *map(_name_of, _subjects_of(core, words))}
    names = series.names
    if series.is_only_numbered and _has_own_tests(core, words):
        names = (UNNAMED, *names)
    renamed = tuple(name for name in names if name not in own_names)
    return Figure(core, text, steps, has_unit, names, renamed)


def _has_own_tests(core: t.Value, words: Words) -> bool:
    """Whether a figure takes only some rows of its line, so that its heading could pass for their category."""
    tests = (test for measure in statistics_in(core) for test in scope_of(measure).tests)
    return any(test not in words.context.tests for test in tests)


def figure_list(figures: Sequence[Figure], words: Words, keys: str) -> str:
    """Returns the figures in their order, followed by the words for their keys, and by the steps that they share."""
    shared = figures[0].steps if len({figure.steps for figure in figures}) == 1 else ()
    text = None
    if (
        len(figures) > 1
        and len({figure.steps for figure in figures}) == 1
        and not any(figure.renamed for figure in figures)
    ):
        text = _correlations(figures, words) or _grid(figures, words)
    if text is None:
        if len(figures) > _MAX_LISTED:
            raise t.NoWording
        texts = [figure.with_steps(figure.steps[len(shared) :]) for figure in figures]
        has_clauses = any(re.search(" and | where |,", text) for text in texts)
        text = "; ".join(texts) if has_clauses else listed(texts)
        if len(texts) > 1 and has_clauses and (keys or shared):
            return f"{text}; each {', '.join(filter(None, [keys.strip(), *shared]))}"
    separator = "," if keys and re.search(" where | within |,", text) else ""
    return ", ".join([f"{text}{separator}{keys}", *shared])


def _without_steps(
    value: t.Value, decimals: int | None, words: Words
) -> tuple[t.Value, tuple[str, ...], bool]:
    """A figure without its outer units and roundings, the words for these, and whether one is a unit."""
    steps: list[str] = []
    has_unit = False
    while True:
        t.charge(1)
        match value:
            case t.Apply(
                "coalesce", (t.Apply("signed_text" | "concat") as inner, t.Constant("string", "nan" | "nan%"))
            ):
                pass
            case t.Apply("signed_text", (inner, t.Constant("string", "" | ","))):
                pass
            case t.Apply("concat", (t.Apply("signed_text") as inner, t.Constant("string", "%"))):
                steps.append("with a percent sign")
            case t.Apply("round_even" | "round", (inner, t.Constant("number", places))) if _PLACES.fullmatch(
                places
            ):
                is_format = int(places) == decimals and not steps
                is_whole = isinstance(inner, t.Statistic) and inner.function == "count" and int(places) >= 0
                if not (is_whole or (is_format and value.function == "round_even")):
                    steps.append(
                        _rounding(int(places))
                        + (" with halves away from 0" if value.function == "round" else "")
                    )
            case t.Apply("trunc", (inner,)):
                if not (isinstance(inner, t.Statistic) and inner.function == "count"):
                    steps.append("without its decimals")
            case t.Apply("*" | "/", (inner, t.Constant("number", factor))) | t.Apply(
                "*", (t.Constant("number", factor), inner)
            ) if _POWER_OF_TEN.fullmatch(factor):
                steps.append(_unit(value.function, int(Decimal(factor)), words.phrase(inner).text))
                has_unit = True
            case _:
                return value, tuple(reversed(steps)), has_unit
        value = inner


def _rounding(places: int) -> str:
    if places < 0:
        return f"rounded to a multiple of {10**-places:,}"
    return {0: "rounded", 1: "rounded to 1 decimal"}.get(places, f"rounded to {places} decimals")


def _unit(function: str, factor: int, operand: str) -> str:
    if function == "/":
        return f"divided by {factor:,}"
    return "in percent" if factor == 100 and operand.startswith("share of") else f"times {factor:,}"


def _function_headings(core: t.Value, phrase: str) -> list[str]:
    """The headings that only name what a figure computes."""
    if not isinstance(core, t.Statistic):
        return ["proportion"] if phrase.startswith("share of") else []
    names = list(_HEADINGS.get(core.function, ()))
    if core.distinct:
        names = ["nunique", "unique"] if core.function == "count" else []
    if core.function == "quantile":
        with suppress(ArithmeticError):
            names = [core.fraction, f"{(Decimal(core.fraction) * 100).normalize():f}%"]
        names += filter(None, [_QUANTILE_HEADINGS.get(core.fraction)])
    column = core.arg and column_name(core.arg)
    return [*names, *(f"{name} of {column}" for name in names if column)]


def _subjects_of(core: t.Value, words: Words) -> list[t.Value]:
    """The columns and the tested values that a figure is about, and after which it may be named."""
    subjects: dict[t.Value, None] = {}
    measures = statistics_in(core)
    for measure in measures:
        columns = list(_columns_in(measure.arg)) if measure.arg else []
        if len(set(columns)) == 1 or measure.function == "corr":
            subjects.update(dict.fromkeys(columns))
        for test in scope_of(measure).tests:
            if test not in words.context.tests:
                match test:
                    case t.Apply("=", (_, t.Constant() as subject)) | t.Apply("is_null", (subject,)):
                        subjects[subject] = None
    is_single = len(measures) == 1 or len(subjects) == 1
    return [subject for subject in subjects if _name_of(subject)] if is_single else []


def _columns_in(value: t.Value) -> Iterator[t.Value]:
    return (operand for operand in operands_in(value) if column_name(operand))


def _name_of(subject: t.Value) -> str | None:
    return subject.text if isinstance(subject, t.Constant) else column_name(subject)


def _correlations(figures: Sequence[Figure], words: Words) -> str | None:
    """A whole matrix, in which each cell is labelled with its two columns."""
    pairs = []
    for figure in figures:
        match figure.core:
            case t.Statistic("corr", arg=t.Apply("pair", pair)) as measure:
                scope = scope_of(measure)
                is_plain = scope.table is words.context.table and set(scope.tests) == set(words.context.tests)
                names = sorted(
                    name for value in pair for column in _columns_in(value) if (name := column_name(column))
                )
                if (
                    not is_plain
                    or scope.keys
                    or words.context.keys
                    or len(names) != 2
                    or names != sorted(figure.names)
                ):
                    return None
                pairs.append(frozenset(pair))
            case _:
                return None
    values = list(dict.fromkeys(value for figure in figures for value in _pair_of(figure.core)))
    is_whole = set(pairs) == set(map(frozenset, product(values, values)))
    if not is_whole or not len(figures) == len({figure.names for figure in figures}) == len(values) ** 2:
        return None
    return f"correlations between {words.for_rows().column_list(values)}"


def _pair_of(core: t.Value) -> Sequence[t.Value]:
    return core.arg.args if isinstance(core, t.Statistic) and isinstance(core.arg, t.Apply) else ()


def _grid(figures: Sequence[Figure], words: Words) -> str | None:
    """Each of some statistics for each of some columns or values, if the names of a figure say which it is."""
    candidates = [_subjects_of(figure.core, words) for figure in figures]
    cells = []
    for figure, subjects in zip(figures, candidates, strict=True):
        named = [subject for subject in subjects if _name_of(subject) in figure.names]
        varying = [subject for subject in named if not all(subject in others for others in candidates)]
        chosen = varying or (subjects if all(others == subjects for others in candidates) else [])
        if len(chosen) != 1:
            return None
        cells.append((words._replace(subject=chosen[0]).phrase(figure.core).text, chosen[0]))
    templates = list(dict.fromkeys(template for template, _ in cells))
    subjects = list(dict.fromkeys(subject for _, subject in cells))
    if len(set(cells)) < len(cells) or len(cells) < len(templates) * len(subjects):
        return None
    whole = words.for_rows().column_list(subjects)
    if len(templates) == 1:
        is_last = templates[0].endswith(f" of {SUBJECT}") and templates[0].count(SUBJECT) == 1
        if is_last:
            return templates[0].replace(SUBJECT, whole)
        return f"{templates[0].replace(SUBJECT, 'X')}, for X as {whole}"
    are_named = all(
        set(figure.names) & set(_function_headings(figure.core, figure.phrase)) for figure in figures
    )
    heads = [template.removesuffix(f" of {SUBJECT}") for template in templates]
    if not are_named or any(SUBJECT in head for head in heads):
        return None
    return f"{listed(heads)} of {whole}"
