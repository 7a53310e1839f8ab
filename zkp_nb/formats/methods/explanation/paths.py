"""The path of an output: the sets of rows that its figures pass through, from the sources on.

A path comes from the terms of the figures alone, so it has no step that only a condition needs. It also makes a step
of each place where rows are skipped without a filter. For `visits.groupby("clinic").wait.mean()` it is:

    visits  ->  the rows with a clinic  ->  those with a wait  ->  the groups by clinic

Rows are *detailed* until they are grouped. The *bases* of an output are the detailed rows that its figures summarise,
here those with a wait.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from typing import Final, NamedTuple
from weakref import WeakKeyDictionary

from zkp_nb.formats.methods.explanation import terms as t
from zkp_nb.formats.methods.explanation.idioms import Presence, shortening_of
from zkp_nb.formats.methods.explanation.rewrites import all_of, apply, filter_rows, operands_of
from zkp_nb.formats.methods.explanation.translation import Translation
from zkp_nb.formats.methods.notebook import LAYOUT_COLUMNS

_COUNTS: Final = ("count", "any", "none")
"""These statistics use every row, if only to find that it does not count."""

_MAX_CONDITIONS: Final = 4
"""Statistics of the same rows with more conditions than this are the cells of a table, and get no step each."""

_ORIGINS: Final = WeakKeyDictionary[t.Rows, tuple[bool, frozenset[str]]]()


class RowPath(NamedTuple):
    """The path of one output.

    Attributes:
        steps: each comes after its inputs.
        figures: the name and the value of each column that is no label, for each block of rows.
        used_rows: for a grouping, a regression or a statistic, the step with exactly the rows that it uses.
    """

    steps: Sequence[t.Rows]
    bases: Sequence[t.Rows]
    figures: Sequence[tuple[str, t.Value]]
    used_rows: dict[t.Term, t.Rows]


def inputs_of(rows: t.Rows) -> tuple[t.Rows, ...]:
    """The rows that a step is made from."""
    match rows:
        case t.Joined():
            return rows.parent.sides
        case t.Matched():
            return rows.pairs.sides
        case t.Subset():
            return (rows.parent,)
        case t.Pairs():
            return rows.sides
        case t.Stack():
            return rows.parts
        case t.Groups():
            return (rows.members,)
        case t.Regression():
            return (rows.sample,)
    return ()


def is_detailed(rows: t.Rows) -> bool:
    """Whether each of the rows is a row of a source, perhaps with further columns."""
    return _origin_of(rows)[0]


def _origin_of(rows: t.Rows) -> tuple[bool, frozenset[str]]:
    """Whether the rows are detailed, and the sources behind them."""
    if isinstance(rows, t.Source):
        return True, frozenset([rows.name])
    if isinstance(rows, t.Subset):
        return _origin_of(rows.parent)
    if rows not in _ORIGINS:
        origins = [_origin_of(part) for part in inputs_of(rows)]
        sources = frozenset(name for _, names in origins for name in names)
        has_details = isinstance(rows, t.Pairs | t.Stack) and any(is_own for is_own, _ in origins)
        _ORIGINS[rows] = has_details, sources
    return _ORIGINS[rows]


def path_of(translation: Translation, presence: Presence) -> RowPath:
    """Raises `NoWording` if the path is too large. A value that is always present needs no step."""
    names = [column.name for column in translation.template.plan.columns]
    roots: list[t.Term] = []
    figures = []
    for block in translation.blocks:
        is_shortened = isinstance(block.rows, t.Filtered) and shortening_of(block.rows)
        roots += inputs_of(block.rows) if is_shortened else [block.rows]
        for name, value in zip(names, block.values, strict=True):
            if name not in LAYOUT_COLUMNS:
                roots.append(value)
                if not _is_label(value):
                    figures.append((name, value))

    summaries, listed = _summaries_in([*roots, *_joined_summaries(roots)])
    used_rows: dict[t.Term, t.Rows] = {}
    bases: list[t.Rows] = []
    for summarised, statistics in summaries.items():
        rows = _rows_in(summarised, presence)
        own = _rows_of_statistics(rows, statistics, presence)
        distinct = list(dict.fromkeys(own.values())) or [rows]
        if not is_detailed(summarised):
            used_rows[summarised] = distinct[0] if len(distinct) == 1 else rows
        used_rows |= {statistic: rows for statistic, rows in own.items() if statistic.is_single}
        bases += distinct
    bases = list(dict.fromkeys([*listed, *bases]))
    steps = [term for term in t.reachable([*bases, *roots]) if isinstance(term, t.Rows) and _is_step(term)]
    return RowPath(steps, bases, figures, used_rows)


def joined_groups(pairs: t.Pairs) -> t.Rows | None:
    """The side of a join that brings a summary of other sources to detailed rows."""
    for grouped, other in (pairs.sides, pairs.sides[::-1]):
        if is_detailed(other) and not is_detailed(grouped) and _origin_of(grouped)[1] - _origin_of(other)[1]:
            return grouped
    return None


def _joined_summaries(roots: Iterable[t.Term]) -> Iterator[t.Term]:
    """Yields those summaries and their values, since a figure rests on their rows too."""
    for term in t.reachable(roots):
        if isinstance(term, t.Pairs):
            yield from filter(None, [joined_groups(term)])
        elif isinstance(term, t.Side) and joined_groups(term.owner) is term.owner.sides[term.side]:
            yield term.value


def _is_label(value: t.Value) -> bool:
    """Whether it is a constant, or says only which group or term its row is about, as the edge of a bin does."""
    t.charge(1 + len(value.children))
    match value:
        case t.Constant() | t.Key() | t.Estimate(quantity="term"):
            return True
        case t.Apply(table=t.Rows()):
            return all(_is_label(arg) for arg in value.args if arg.table)
    return False


def _is_step(rows: t.Rows) -> bool:
    """Tables that the plan makes from constants or from single figures are a matter of layout."""
    return not isinstance(rows, t.Pairs) and bool(_origin_of(rows)[1])


def _summaries_in(roots: Iterable[t.Term]) -> tuple[dict[t.Rows, list[t.Statistic]], list[t.Rows]]:
    """The first summaries of detailed rows, and the detailed rows that are reached without a summary.

    A summary is a grouping, a regression, or the detailed rows themselves. Each comes with its statistics.
    """
    summaries: dict[t.Rows, list[t.Statistic]] = {}
    listed = []
    pending = list(dict.fromkeys(roots))
    seen = set(pending)
    for term in pending:
        t.charge(1 + len(term.children))
        match term:
            case t.Rows() if is_detailed(term):
                listed.append(term)
            case t.Value(table=t.Rows() as table) if is_detailed(table):
                pass
            case t.Groups(members=rows) | t.Regression(sample=rows) if is_detailed(rows):
                summaries.setdefault(term, [])
            case t.Statistic(per_group=True, rows=t.Groups() as groups) if is_detailed(groups.members):
                summaries.setdefault(groups, []).append(term)
            case t.Statistic() if is_detailed(term.rows):
                summaries.setdefault(term.rows, []).append(term)
            case _:
                children = [child for child in dict.fromkeys(term.children) if child not in seen]
                seen.update(children)
                pending += children
    return summaries, [rows for rows in listed if not isinstance(rows, t.Pairs)]


def _rows_in(summarised: t.Rows, presence: Presence) -> t.Rows:
    """The rows that a summary does not skip as a whole."""
    match summarised:
        case t.Groups():
            return _with_values(summarised.members, summarised.required, presence)
        case t.Regression():
            operands = (summarised.target, *summarised.features, summarised.weight, summarised.offset)
            values = (*filter(None, operands), *summarised.factors, *summarised.instruments)
            return _with_values(summarised.sample, values, presence)
    return summarised


def _rows_of_statistics(
    rows: t.Rows, statistics: Sequence[t.Statistic], presence: Presence
) -> dict[t.Statistic, t.Rows]:
    measures = [statistic for statistic in statistics if statistic.function not in _COUNTS]
    conditions = {measure: _without_categories(measure.where) for measure in measures}
    if len(set(conditions.values())) > _MAX_CONDITIONS:
        conditions = dict.fromkeys(measures, t.TRUE)
    used = dict.fromkeys(statistics, rows)
    for measure, condition in conditions.items():
        values = operands_of("pair", measure.arg) if measure.arg else ()
        used[measure] = _with_values(filter_rows(rows, condition), values, presence)
    return used


def _with_values(rows: t.Rows, values: Iterable[t.Value], presence: Presence) -> t.Rows:
    operands = (operand for value in values for operand in _operands_that_decide_presence(value))
    doubtful = (
        operand for operand in operands if operand.table and not presence.is_present_in(rows, operand)
    )
    return filter_rows(rows, all_of(map(_is_present, doubtful)))


def _operands_that_decide_presence(value: t.Value) -> Iterator[t.Value]:
    match value:
        case t.Apply("=", (operand, t.Category() | t.Constant("string" | "number" | "bool"))):
            yield from _operands_that_decide_presence(operand)
        case t.Apply("case", (_, t.ONE, t.ZERO)):
            pass
        case _ if not value.categories:
            yield value


def _without_categories(test: t.Value) -> t.Value:
    """A test that holds on every row that meets the given one for some category."""
    tests: list[t.Value] = []
    for part in operands_of("and", test):
        if part.categories:
            tests += map(_is_present, _operands_that_decide_presence(part))
        else:
            tests.append(part)
    return all_of(tests)


def _is_present(value: t.Value) -> t.Value:
    return apply("not", apply("is_null", value))
