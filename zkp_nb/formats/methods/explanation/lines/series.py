"""Reads what an output shows: its figures, the headings that the author gave them, and the labels of its groups."""

from __future__ import annotations

import ast
from collections.abc import Collection, Iterator, Mapping, Sequence
from contextlib import suppress
from functools import partial
from typing import Final, NamedTuple

from zkp_nb.formats.methods.explanation import terms as t
from zkp_nb.formats.methods.explanation.idioms import first_row_numbering, shortening_of
from zkp_nb.formats.methods.explanation.lines.idioms import bins_of
from zkp_nb.formats.methods.explanation.lines.plain_forms import PlainForms
from zkp_nb.formats.methods.explanation.lines.scopes import Scope, depends_only_on, statistics_in
from zkp_nb.formats.methods.explanation.paths import is_detailed
from zkp_nb.formats.methods.explanation.rewrites import filter_rows, operands_of, substitute
from zkp_nb.formats.methods.explanation.translation import Translation
from zkp_nb.formats.methods.looks import MAX_DECIMALS

_MAX_SERIES: Final = 2_000
_MAX_HEADING: Final = 300
_NO_HEADINGS: Final = ("", "value")
UNNAMED: Final = "0"
"""pandas gives this heading to a column without a name. It may also be a category."""

_BIN_HEADINGS: Final = ("bin from", "bin to")


class ShownColumn(NamedTuple):
    """A column of an output as a reader sees it.

    Attributes:
        heading: empty for a value in a sentence.
        decimals: how many its format shows. None if it shows all.
        is_index: it labels the rows of a table.
    """

    name: str
    heading: str = ""
    decimals: int | None = None
    is_index: bool = False


class Display(NamedTuple):
    """How an output is shown.

    Attributes:
        columns: in the order in which they are read.
        levels: the name of each row of headings.
        shortening: the limits with which a long table is shortened, and the column with its full length.
        label_names: the author's own names for its labels, which a chart shows beside them.
        reversed_axes: `values` or `labels`, if a chart draws them from the highest to the lowest.
    """

    columns: Sequence[ShownColumn]
    levels: Sequence[str | None] = (None,)
    shortening: tuple[int, int, str] | None = None
    label_names: Sequence[str] = ()
    reversed_axes: Sequence[str] = ()


class Series(NamedTuple):
    """The figures of one column in one block of rows.

    Attributes:
        names: its headings, and the fixed labels of its rows.
        pivot: the key whose categories head its copies, if it is repeated.
        is_only_numbered: it has no fixed label, and is headed `UNNAMED`, which `names` leaves out.
    """

    figure: t.Value
    names: tuple[str, ...]
    decimals: int | None
    pivot: t.Value | None = None
    is_only_numbered: bool = False


class Label(NamedTuple):
    """A column that says which group a row is about."""

    value: t.Value
    heading: str


class Block(NamedTuple):
    """Consecutive rows of an output, in plain forms. `captions` are the headings above its fixed labels."""

    scope: Scope
    labels: Sequence[Label]
    series: Sequence[Series]
    captions: Sequence[str]


def blocks_of(translation: Translation, display: Display, forms: PlainForms) -> list[Block]:
    """Returns the blocks of an output. Raises `NoWording` if one has no plain form."""
    names = [column.name for column in translation.template.plan.columns]
    if len(translation.blocks) * len(names) > _MAX_SERIES:
        raise t.NoWording
    categories = _read_pivots(translation, forms)
    blocks = []
    for rows, columns, _ in translation.blocks:
        values = dict(zip(names, columns, strict=True))
        if isinstance(rows, t.Filtered) and shortening_of(rows) and isinstance(rows.table, t.Stack):
            _check_shortening(rows, values, display)
            rows = rows.parent
        shown = {column.name: values[column.name] for column in display.columns}
        for own_rows, own_values in _parts_of(rows, shown):
            blocks.append(_read_block(own_rows, own_values, display, translation, forms))
            for shortened in blocks[-1].scope.shortenings:
                _check_shortening(shortened, values, display)
    for block in blocks:
        for pivot in {series.pivot for series in block.series if series.pivot}:
            _check_categories(categories[pivot], block.scope, pivot, forms)
    return blocks


def _read_pivots(translation: Translation, forms: PlainForms) -> dict[t.Value, Scope]:
    """Notes the key of each pivot, and returns the rows from which it takes its categories."""
    categories = {}
    for rule, (rows, value) in zip(translation.template.categories, translation.categories, strict=True):
        if rule.values is None:
            scope = forms.scope(rows)
            key = forms.value(value)
            if rule.drop_first or scope.choices or scope.shortenings or scope.joined or key in categories:
                raise t.NoWording
            forms.pivots[rule.name] = key
            categories[key] = scope
    return categories


def _check_categories(categories: Scope, groups: Scope, pivot: t.Value, forms: PlainForms) -> None:
    """A pivot must have a column for each category among its rows."""
    if categories.table is not groups.table or not set(categories.tests) <= {
        *groups.tests,
        *forms.presence_tests(pivot),
    }:
        raise t.NoWording


def _check_shortening(rows: t.Filtered, values: Mapping[str, t.Value], display: Display) -> None:
    """Rows may be left out for display only where the table shows the gap, and its true length."""
    shortening = shortening_of(rows)
    if shortening is None or display.shortening is None:
        raise t.NoWording
    max_rows, edge_rows, column = display.shortening
    is_shown = (shortening.max_rows, shortening.edge_rows) == (str(max_rows), str(edge_rows))
    if not is_shown or values.get(column) is not t.Statistic("count", rows.parent, None, t.TRUE):
        raise t.NoWording


def _parts_of(rows: t.Rows, values: Mapping[str, t.Value]) -> Iterator[tuple[t.Rows, Mapping[str, t.Value]]]:
    """Yields each part of a stack of figures, in whatever order its rows are shown."""
    stack = rows.parent if isinstance(rows, t.Filtered) else rows
    if not isinstance(stack, t.Stack) or is_detailed(stack):
        yield rows, values
        return
    for number, part in enumerate(stack.parts):
        in_part = partial(_in_part, number)
        kept = filter_rows(part, in_part(rows.test)) if isinstance(rows, t.Filtered) else part
        yield from _parts_of(kept, {name: in_part(value) for name, value in values.items()})


def _in_part(number: int, value: t.Value) -> t.Value:
    own = substitute(value, lambda column: column.values[number] if isinstance(column, t.Stacked) else None)
    if own is None:
        raise t.NoWording
    return own


def _read_block(
    rows: t.Rows, values: Mapping[str, t.Value], display: Display, translation: Translation, forms: PlainForms
) -> Block:
    columns = _with_bins(rows, values, display.columns, forms)
    scope = _distinct_values(rows, forms) if is_detailed(rows) else forms.scope(rows)
    labels = []
    figures = []
    fixed_labels = []
    captions = []
    for column, value in columns:
        if column.is_index and not column.heading and scope.keys and _numbers_rows(value):
            continue
        plain = forms.value(value)
        if isinstance(plain, t.Constant):
            fixed_labels.append(plain.text)
            captions.append(column.heading)
        elif depends_only_on(plain, scope.keys):
            labels.append(Label(_without_rounding(plain, column.decimals, scope.keys), column.heading))
        elif statistics_in(plain, scope.keys):
            figures.append((column, plain))
        else:
            raise t.NoWording
    blanked = {_without_blanks(figure, scope.keys)[1] for _, figure in figures}
    if len(blanked) == 1 and not scope.choices:
        scope = scope.with_tests(test for key in blanked.pop() for test in forms.presence_tests(key))
        figures = [(column, _without_blanks(figure, scope.keys)[0]) for column, figure in figures]
    series = []
    for column, figure in figures:
        headings = _split_heading(column.heading, len(display.levels))
        headings = [heading for heading in headings if heading not in _NO_HEADINGS]
        # Under a named level of headings, 0 reads as a value of that name.
        is_unnamed = UNNAMED in headings and not any(display.levels)
        if is_unnamed:
            headings = [heading for heading in headings if heading != UNNAMED]
        pivot = None
        for rule in translation.rules_in(column.name):
            pivot = forms.pivots[rule]
            headings = [heading for heading in headings if heading != f"{{{rule}}}"]
        is_only_numbered = is_unnamed and not fixed_labels
        series.append(Series(figure, (*headings, *fixed_labels), column.decimals, pivot, is_only_numbered))
    return Block(scope, labels, series, captions)


def _without_blanks(figure: t.Value, keys: Sequence[t.Value]) -> tuple[t.Value, tuple[t.Value, ...]]:
    """A figure, and the keys without which it is blank. A chart keeps such groups only for the order of its labels."""
    match figure:
        case t.Apply("round_even", (inner, places)):
            inner, required = _without_blanks(inner, keys)
            return t.Apply("round_even", (inner, places)), required
        case t.Apply("case", (blanking, t.NULL, inner)):
            tests = set(operands_of("or", blanking))
            required = tuple(key for key in keys if t.Apply("is_null", (key,)) in tests)
            if len(required) == len(tests):
                return inner, required
    return figure, ()


def _numbers_rows(label: t.Value) -> bool:
    """Whether it is the number that a group's row had before the table was sorted, which pandas keeps as its label."""
    while isinstance(label, t.Side):
        label = label.value
    match label:
        case t.Apply("-", (t.Statistic("row_number", rows), t.ONE)):
            return not is_detailed(rows)
    return False


def _distinct_values(rows: t.Rows, forms: PlainForms) -> Scope:
    """The first row with each value, as `unique` gives, stands for the group of that value."""
    numbering = first_row_numbering(rows) if isinstance(rows, t.Filtered) else None
    if numbering is None:
        raise t.NoWording
    return forms.scope(t.Groups(numbering.rows, numbering.partition, ()))


def _with_bins(
    rows: t.Rows, values: Mapping[str, t.Value], columns: Sequence[ShownColumn], forms: PlainForms
) -> list[tuple[ShownColumn, t.Value]]:
    """The columns with their values. The two edges of a histogram's bins become one label."""
    shown = [(column, values[column.name]) for column in columns]
    edges = [
        _without_rounding(value, MAX_DECIMALS)
        for heading in _BIN_HEADINGS
        for column, value in shown
        if column.heading == heading
    ]
    groups = rows.table
    if len(edges) != len(_BIN_HEADINGS) or not isinstance(groups, t.Groups):
        return shown
    for key in groups.keys:
        bins = bins_of(t.Key(groups, key), edges)
        if bins and edges == [bins.start, bins.end]:
            forms.aliases[key] = bins.name
            others = [(column, value) for column, value in shown if column.heading not in _BIN_HEADINGS]
            return [*others, (ShownColumn(""), key)]
    return shown


def _without_rounding(label: t.Value, decimals: int | None, keys: Collection[t.Value] = ()) -> t.Value:
    """A label without the rounding that its table applies to all floats."""
    match label:
        case t.Apply("round_even", (value, t.Constant("number", places))) if label not in keys:
            if places == str(decimals):
                return value
    return label


def _split_heading(heading: str, levels: int) -> list[str]:
    """The heading of a column in each row of the header. With several rows, it spells a tuple."""
    if levels > 1 and len(heading) <= _MAX_HEADING:
        with suppress(ValueError, SyntaxError, TypeError):
            parts = ast.literal_eval(heading)
            if isinstance(parts, tuple) and len(parts) == levels:
                return list(map(str, parts))
    return [heading]
