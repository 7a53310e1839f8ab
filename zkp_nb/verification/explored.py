"""Decides from its plan whether a reader may add up the rows of a table (docs/specification/explored-tables.md).

Each row of such a table is a *cell*: one group of a single grouping. No two cells share a row of the data, so the
count or the sum over several cells is the sum of theirs. In

    staff.groupby(["sex", "site"]).pay.agg(["count", "sum"])

`sex` and `site` are labels, and the two figures add up. Both use the rows that have a pay, so their quotient is a mean.
The author only asks for this. Nothing here depends on the names that they gave the columns.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from typing import Final, Literal, NamedTuple

from zkp_nb.circuits.naming import fence
from zkp_nb.formats.methods.explanation import terms as t
from zkp_nb.formats.methods.explanation.idioms import Presence, required_values
from zkp_nb.formats.methods.explanation.paths import is_detailed
from zkp_nb.formats.methods.explanation.rewrites import all_of, apply, as_test, operands_of, substitute
from zkp_nb.formats.methods.explanation.translation import Translation
from zkp_nb.formats.methods.row_counts import is_count_text
from zkp_nb.verification.output_files.shown_tables import ShownTable
from zkp_nb.verification.row_flow import RowFlow
from zkp_nb.verification.row_sizes import StepSizes

MAX_LABELS: Final = 8
MAX_FIGURES: Final = 10
MAX_VALUES: Final = 200
"""Of one label column. Each gets a checkbox."""

SUM_DECIMALS: Final = 6
"""The fewest decimals to which a sum may be rounded. pandas displays so many."""

_COUNT: Final = re.compile(r"[0-9]{1,18}(\.0+)?|NaN")
_SUM: Final = re.compile(r"-?[0-9]{1,40}(\.[0-9]{1,19})?|NaN")

_NO_GROUPING: Final = (
    "its rows are not the groups of one grouping. Show the result of one `groupby`, "
    "without totals, a pivot, a loop or a later join"
)
_OTHER_ROWS: Final = "it adds up rows that are not in the data. Group only the rows of the data"


class NotExplorable(Exception):
    """A table stays plain. The text completes "because", and says what to change."""


class Figure(NamedTuple):
    """What a reader gets for any set of cells: the total of a column, or its quotient by the total of another."""

    kind: Literal["count", "sum", "mean", "rate"]
    column: int
    divisor: int | None = None


class Exploration(NamedTuple):
    """How to compute with a shown table. Its columns are numbered from 0.

    Attributes:
        base: the count with the fewest conditions, which says how many rows a selection rests on.
        counts_all: that column counts every row of a cell.
        source_rows: of the sources whose rows the cells hold. None if that is private, or if a step may repeat rows.
        summed: for each sum of a column of a source, the name of that column.
    """

    labels: Sequence[int]
    figures: Sequence[Figure]
    base: int
    counts_all: bool
    sources: Sequence[str]
    source_rows: int | None
    summed: Mapping[int, str]


class _Total(NamedTuple):
    """A column that adds up, and the tests that a member of a group must pass to be in it."""

    is_count: bool
    tests: frozenset[t.Value]
    arg: t.Value | None


def exploration_of(table: ShownTable, flow: RowFlow) -> Exploration:
    """Returns what may be computed from a table that its author has marked.

    Raises:
        NotExplorable: some column may not add up, or the table is too large.
    """
    assert table.explored
    if explanation := flow.explanations.get(table.explored.output):
        with flow.working():
            return _analyse(table, explanation.translation, flow.sizes)
    raise NotExplorable("its steps are too long to be analysed. Compute it in fewer steps")


def _analyse(table: ShownTable, translation: Translation, sizes: StepSizes) -> Exploration:
    block, *other_blocks = translation.blocks
    groups = block.rows.table
    is_pivot = any(rule.values is None for rule in translation.template.categories)
    if other_blocks or is_pivot or not isinstance(groups, t.Groups):
        raise NotExplorable(_NO_GROUPING)
    if not is_detailed(groups.members):
        raise NotExplorable("it groups the results of another grouping. Group the rows of the data")
    values = _values_by_column(table, translation, block.values)
    members = _Members(groups, sizes.presence)
    labels = []
    totals: dict[int, _Total] = {}
    for column, (name, value) in values.items():
        if _is_label(value, groups):
            labels.append(column)
        elif column >= table.labels:  # The index may also number the rows.
            totals[column] = members.total_of(name, value)
            _check_spelling(table, column, name, _COUNT if totals[column].is_count else _SUM)
    counts = [column for column, total in totals.items() if total.is_count]
    if not counts:
        raise NotExplorable("it does not count the rows of its groups. Add `size` or `count` to its figures")
    _check_size(table, labels, len(totals))
    base = min(counts, key=lambda column: len(totals[column].tests))
    sources = sorted(sizes.sources_of(members.rows))
    figures = list(_figures_of(totals))
    source_rows = _size_of(members.rows, sizes)
    summed = {}
    for column, total in totals.items():
        if not total.is_count and (name := _column_of(total.arg)):
            summed[column] = name
    return Exploration(labels, figures, base, not totals[base].tests, sources, source_rows, summed)


def _column_of(value: t.Value | None) -> str:
    """The name of the source's column that has the same sum as a value, or "". An empty cell adds as much as 0."""
    while isinstance(value, t.Apply) and value.function == "coalesce" and value.args[1:] == (t.ZERO,):
        value = value.args[0]
    return value.name if isinstance(value, t.Field) else ""


def _values_by_column(
    table: ShownTable, translation: Translation, values: Sequence[t.Value]
) -> dict[int, tuple[str, t.Value]]:
    """Pairs the shown columns with those of the plan, which has the index last and lacks the numbers of the rows."""
    assert table.explored
    names = [column.name for column in translation.template.plan.columns]
    width = len(table.explored.names)
    first = table.labels - (len(names) - width)
    if first not in (0, 1) or names[:width] != list(table.explored.names):
        raise NotExplorable(_NO_GROUPING)
    columns = list(zip(names, values, strict=True))
    return dict(enumerate([*columns[width:], *columns[:width]], first))


def _is_label(value: t.Value, groups: t.Groups) -> bool:
    """Whether a value depends on the keys of its group, and on nothing else."""
    pending = [value]
    seen = {value}
    for part in pending:
        t.charge(1 + len(part.children))
        if isinstance(part, t.Apply):
            pending += (arg for arg in part.args if arg not in seen)
            seen.update(part.args)
        elif not isinstance(part, t.Key | t.Constant):
            return False
    return value.table is groups


class _Members:
    """The rows of the data in some groups.

    pandas gives each unobserved category a group. A plan does that by stacking rows that no figure counts, and `rows`
    lacks those.
    """

    def __init__(self, groups: t.Groups, presence: Presence) -> None:
        self._groups = groups
        self._presence = presence
        self.rows = groups.members
        self._is_data: t.Stacked | None = None
        parts = groups.members.parts if isinstance(groups.members, t.Stack) else ()
        flags = tuple(t.TRUE if is_detailed(part) else t.FALSE for part in parts)
        if flags.count(t.TRUE) == 1:
            self._is_data = t.Stacked(groups.members, flags)
            self.rows = parts[flags.index(t.TRUE)]
        self._passed = {apply("not", apply("is_null", self._on_data(key))) for key in groups.required}
        rows = self.rows
        while isinstance(rows, t.Filtered):
            self._passed.update(operands_of("and", rows.test))
            rows = rows.parent

    def total_of(self, name: str, value: t.Value) -> _Total:
        """Raises `NotExplorable` unless a column is a count or a sum over the members of each group."""
        decimals = SUM_DECIMALS
        while isinstance(value, t.Apply) and value.function in ("round", "round_even"):
            value, *places = value.args
            decimals = min(decimals, _decimals_in(places))
        if not (
            isinstance(value, t.Statistic)
            and value.function in ("count", "sum", "total")
            and value.per_group
            and value.rows is self._groups
            and not value.distinct
        ):
            raise NotExplorable(
                f"{fence(name)} is no count or sum of its groups. Leave it out: "
                "readers get means and rates from the counts and sums"
            )
        if self._is_data and self._is_data not in operands_of("and", value.where):
            raise NotExplorable(_OTHER_ROWS)
        tests = list(operands_of("and", as_test(self._on_data(value.where))))
        arg = value.arg and self._on_data(value.arg)
        if arg and not self._presence.is_present_in(self.rows, arg):
            tests.append(apply("not", apply("is_null", arg)))
        is_flag = value.function != "count" and _is_flag(arg)
        if is_flag and arg:
            tests.append(apply("=", arg, t.ONE))
        is_count = value.function == "count" or is_flag
        if decimals < (0 if is_count else SUM_DECIMALS):
            raise NotExplorable(
                f"{fence(name)} is rounded, and rounded figures do not add up. "
                f"Show it without `round`, a number format or a precision below {SUM_DECIMALS}"
            )
        return _Total(is_count, frozenset(tests) - self._passed - {t.TRUE}, arg)

    def _on_data(self, value: t.Value) -> t.Value:
        """A value of the members of the groups, as one of `rows`."""
        if self._is_data is None:
            return value
        part = self._is_data.values.index(t.TRUE)
        own = substitute(value, lambda column: column.values[part] if isinstance(column, t.Stacked) else None)
        if own is None:
            raise NotExplorable(_OTHER_ROWS)
        return own


def _decimals_in(places: Sequence[t.Value]) -> int:
    """The decimals that a rounding keeps, given its further arguments. It is -1 if it may change a whole number."""
    match places:
        case []:
            return 0
        case [t.Constant("number", text)] if is_count_text(text):
            return int(text)
    return -1


def _is_flag(value: t.Value | None) -> bool:
    """Whether a value is always 1, 0 or null, so that its sum counts rows."""
    if not isinstance(value, t.Apply) or value.function != "case":
        return False
    return {*value.args[1::2], value.args[-1]} <= {t.ONE, t.ZERO, t.NULL}


def _figures_of(totals: Mapping[int, _Total]) -> Iterator[Figure]:
    """Yields each total, then the quotients. A mean divides by the same rows, and a rate by more rows."""
    divisors: dict[frozenset[t.Value], int] = {}
    for column, total in totals.items():
        yield Figure("count" if total.is_count else "sum", column)
        if total.is_count:
            divisors.setdefault(total.tests, column)
    for column, total in totals.items():
        for tests, divisor in divisors.items():
            if not total.is_count and tests == total.tests:
                yield Figure("mean", column, divisor)
            # The share of the rows that have a value is of little interest.
            elif total.is_count and tests < total.tests and not required_values(all_of(total.tests - tests)):
                yield Figure("rate", column, divisor)


def _size_of(rows: t.Rows, sizes: StepSizes) -> int | None:
    if sizes.may_repeat(rows):
        return None
    names = sizes.sources_of(rows)
    sources = (term for term in t.reachable([rows]) if isinstance(term, t.Source) and term.name in names)
    is_public = all((bounds := sizes.bounds(source)) and bounds.is_exact for source in sources)
    return sizes.size_of(names) if is_public else None


def _check_spelling(table: ShownTable, column: int, name: str, pattern: re.Pattern[str]) -> None:
    if not all(pattern.fullmatch(row[column]) for row in table.rows):
        raise NotExplorable(
            f"{fence(name)} is not shown as plain numbers. Show it without a format or a unit"
        )


def _check_size(table: ShownTable, labels: Sequence[int], figure_count: int) -> None:
    if not labels or not table.rows:
        raise NotExplorable("it shows no labels of groups. Group by a column, and show its values")
    value_count = max(len({row[column] for row in table.rows}) for column in labels)
    limits = {
        "columns of labels": (len(labels), MAX_LABELS),
        "columns of figures": (figure_count, MAX_FIGURES),
        "different labels in a column": (value_count, MAX_VALUES),
    }
    for noun, (count, limit) in limits.items():
        if count > limit:
            raise NotExplorable(f"it has {count:,} {noun}. Keep it to {limit:,}")
