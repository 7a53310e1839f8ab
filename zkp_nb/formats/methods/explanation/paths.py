"""The path of an output: the sets of rows that its figures pass through, from the sources on.

A path comes from the terms of the figures alone, so it has no step that only a condition needs. It also makes a step
of each place where rows are skipped without a filter. For `visits.groupby("clinic").wait.mean()` it is:

    visits  ->  the rows with a clinic  ->  those with a wait  ->  the groups by clinic

Rows are *detailed* until they are grouped. The *bases* of an output are the detailed rows that its figures summarise,
here those with a wait.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Final, NamedTuple
from weakref import WeakKeyDictionary

from zkp_nb.formats.methods.explanation import terms as t
from zkp_nb.formats.methods.explanation.idioms import Presence, first_row_numbering, shortening_of
from zkp_nb.formats.methods.explanation.rewrites import (
    all_of,
    apply,
    as_test,
    filter_rows,
    operands_of,
    substitute,
)
from zkp_nb.formats.methods.explanation.translation import Translation
from zkp_nb.formats.methods.notebook import LAYOUT_COLUMNS

_COUNTS: Final = ("count", "any", "none")
"""These statistics use every row, if only to find that it does not count."""

_MAX_CONDITIONS: Final = 4
"""Statistics of the same rows with more conditions than this get a step only for what the conditions share."""

_ORIGINS: Final = WeakKeyDictionary[t.Rows, tuple[bool, frozenset[str]]]()


class RowPath(NamedTuple):
    """The path of one output.

    Attributes:
        steps: each comes after its inputs.
        figures: the name and the value of each column that is no label, for each block of rows.
        used_rows: for a grouping, a regression or a statistic, the step with the rows that it uses.
        has_further_conditions: some figures use only a part of their base.
        may_skip_groups: some groups may have no effect on the figures, although no step drops them.
        combines_bases: one figure comes from several bases, as the gap between two means does.
    """

    steps: Sequence[t.Rows]
    bases: Sequence[t.Rows]
    figures: Sequence[tuple[str, t.Value]]
    used_rows: dict[t.Term, t.Rows]
    has_further_conditions: bool
    may_skip_groups: bool
    combines_bases: bool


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

    terms = t.reachable(roots)
    joined = (_joined_groups(term) for term in terms if isinstance(term, t.Pairs))
    summaries, listed = _summaries_in([*roots, *filter(None, joined)])
    used_rows: dict[t.Term, t.Rows] = {}
    bases = [_without_fixed_rows(_base_of_listed(rows) if rows in roots else rows) for rows in listed]
    has_further_conditions = False
    base_of: dict[t.Statistic, t.Rows] = {}
    for summarised, statistics in summaries.items():
        rows = _rows_in(summarised, presence)
        conditions = _conditions_of(statistics)
        if len(set(conditions.values())) > _MAX_CONDITIONS:
            has_further_conditions = True
            conditions = dict.fromkeys(conditions, _shared_test(list(conditions.values())))
        own = {
            statistic: _without_fixed_rows(
                _with_values(filter_rows(rows, test), _operands_of(statistic), presence)
            )
            for statistic, test in conditions.items()
        }
        distinct = list(dict.fromkeys(own.values())) or [_without_fixed_rows(rows)]
        if not is_detailed(summarised):
            used_rows[summarised] = distinct[0] if len(distinct) == 1 else _without_fixed_rows(rows)
        used_rows |= {statistic: rows for statistic, rows in own.items() if statistic.is_single}
        bases += distinct
        base_of |= own
    bases = list(dict.fromkeys(bases))
    stated = (_without_fixed_rows(term) for term in terms if isinstance(term, t.Rows))
    reached = t.reachable([*bases, *used_rows.values(), *stated])
    steps = [term for term in reached if isinstance(term, t.Rows) and _is_step(term)]
    may_skip_groups = any(map(_may_skip_groups, terms))
    combines_bases = len(bases) > 1 and any(_combines(value, base_of) for _, value in figures)
    return RowPath(steps, bases, figures, used_rows, has_further_conditions, may_skip_groups, combines_bases)


def _base_of_listed(rows: t.Rows) -> t.Rows:
    """The rows behind those that an output lists. Distinct values rest on all the rows among which they are sought."""
    numbering = first_row_numbering(rows) if isinstance(rows, t.Filtered) else None
    return numbering.rows if numbering else rows


def _combines(figure: t.Value, base_of: Mapping[t.Statistic, t.Rows]) -> bool:
    """Whether the statistics in one cell of a figure have several bases. Each part of a stack has its own cells."""
    if isinstance(figure, t.Stacked):
        return any(_combines(part, base_of) for part in figure.values)
    bases = set()
    pending = [figure]
    seen = {figure}
    for value in pending:
        t.charge(1 + len(value.children))
        if isinstance(value, t.Statistic) and value in base_of:
            bases.add(base_of[value])
            continue
        operands = [child for child in value.children if isinstance(child, t.Value) and child not in seen]
        seen.update(operands)
        pending += operands
    return len(bases) > 1


def data_part(stack: t.Stack) -> int | None:
    """The only part that comes from a source, if the others only make sure that every bin or period has a row."""
    numbers = [number for number, part in enumerate(stack.parts) if _origin_of(part)[1]]
    return numbers[0] if len(numbers) == 1 and is_detailed(stack) else None


def _without_fixed_rows(rows: t.Rows) -> t.Rows:
    """The same step on the `data_part` alone."""
    t.charge(1)
    table = rows.table
    if not isinstance(table, t.Stack) or (part := data_part(table)) is None:
        return rows
    if rows is table:
        return _without_fixed_rows(table.parts[part])
    if not isinstance(rows, t.Filtered):
        return rows
    parent = _without_fixed_rows(rows.parent)
    test = substitute(rows.test, lambda value: value.values[part] if isinstance(value, t.Stacked) else None)
    return filter_rows(parent, as_test(test)) if test and parent.table is not table else rows


def _joined_groups(pairs: t.Pairs) -> t.Rows | None:
    """The side of a join that brings a summary of other sources to detailed rows."""
    for grouped, other in (pairs.sides, pairs.sides[::-1]):
        if is_detailed(other) and not is_detailed(grouped) and _origin_of(grouped)[1] - _origin_of(other)[1]:
            return grouped
    return None


def _may_skip_groups(term: t.Term) -> bool:
    """Whether it picks some groups by a condition, or by a list such as that of `reindex`."""
    if isinstance(term, t.Statistic):
        rows = term.rows.members if term.per_group and isinstance(term.rows, t.Groups) else term.rows
        is_conditional = term.where is not t.TRUE and not term.where.categories
        return (
            is_conditional
            and _is_step(rows)
            and not (is_detailed(rows) or isinstance(rows.table, t.Regression))
        )
    if not isinstance(term, t.Joined) or term.test is t.TRUE:
        return False
    left, right = term.parent.sides
    if term.how in ("inner", "right") and _joined_groups(term.parent) is left:
        return True
    return term.how == "left" and not _origin_of(left)[1] and _is_step(right) and not is_detailed(right)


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
    return not isinstance(rows, t.Pairs) and bool(_origin_of(rows)[1]) and _without_fixed_rows(rows) is rows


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
        following: Iterable[t.Term] = ()
        match term:
            case t.Rows() if is_detailed(term):
                listed.append(term)
            case t.Groups(members=rows) | t.Regression(sample=rows) if is_detailed(rows):
                summaries.setdefault(term, [])
            case t.Key(owner):
                following = [owner]
            case t.Statistic() if _summarises_details(term):
                if term.function not in t.POSITIONAL:
                    summaries.setdefault(term.rows, []).append(term)
                following = filter(None, [term.arg])
            case t.Value(table=t.Rows() as table) if is_detailed(table):
                # A row's value may hold a statistic of other rows.
                following = (child for child in term.children if isinstance(child, t.Value))
            case _:
                following = term.children
        new = [child for child in dict.fromkeys(following) if child not in seen]
        seen.update(new)
        pending += new
    return summaries, [rows for rows in listed if not isinstance(rows, t.Pairs)]


def _summarises_details(statistic: t.Statistic) -> bool:
    rows = statistic.rows
    return is_detailed(rows.members if statistic.per_group and isinstance(rows, t.Groups) else rows)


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


def _is_count(statistic: t.Statistic) -> bool:
    return statistic.function in _COUNTS and not statistic.distinct


def _conditions_of(statistics: Sequence[t.Statistic]) -> dict[t.Statistic, t.Value]:
    """What a row must meet to be used by each statistic. Counts skip the rows that none of them can count."""
    conditions = {statistic: _without_categories(statistic.where) for statistic in statistics}
    counts = list(filter(_is_count, conditions))
    shared = _shared_test([conditions[count] for count in counts]) if len(counts) > 1 else t.TRUE
    return conditions | dict.fromkeys(counts, shared)


def _shared_test(tests: Sequence[t.Value]) -> t.Value:
    first, *others = (operands_of("and", test) for test in tests)
    shared = set(first).intersection(*others)
    return all_of(part for part in first if part in shared)


def _operands_of(statistic: t.Statistic) -> Sequence[t.Value]:
    """The values without which a row is skipped. A fraction takes an unknown test as false."""
    if statistic.arg is None or _is_count(statistic) or statistic.function == "fraction":
        return ()
    return operands_of("pair", statistic.arg)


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
