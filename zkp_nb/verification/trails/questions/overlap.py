"""Is any row in two parts, or in none?"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace
from itertools import combinations
from typing import Final, NamedTuple

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import count_of, first_few, listed
from zkp_nb.verification.flow.groups import undivided_key
from zkp_nb.verification.flow.influence import duplicate_keys, missing_value_test
from zkp_nb.verification.flow.joins import carriers_of, routes_of
from zkp_nb.verification.flow.lookups import finds_own_rows, is_code, lookups_in, sources_behind
from zkp_nb.verification.flow.row_sets import (
    are_disjoint,
    contains,
    count_shared,
    group_key_of,
    is_among,
    is_keyed,
    made_of,
    own_sources,
    places_tested,
    shuffle_of,
    sources_of,
)
from zkp_nb.verification.flow.symbols import (
    Kind,
    Rows,
    Symbol,
    formula_text,
    is_unproven,
    list_of,
    value_parts,
    walk,
)
from zkp_nb.verification.trails.questions.answers import Answer, Line, Mark
from zkp_nb.verification.trails.questions.delivered import Delivered, File, Part

_MAX_LINES: Final = 3
_MAX_CONDITION: Final = 60
_OF_ONE_ROW: Final = (Kind.COLUMN, Kind.LITERAL, Kind.JOINED)
_OF_A_JOIN: Final = Line(Mark.REMARK, "Those are rows of a join, which may give one row of a source several.")


class _Whole(NamedTuple):
    """Rows that all parts are among, their exact number, and words for them."""

    rows: Rows
    size: int
    words: str


def answer_overlap(delivered: Delivered) -> Answer:
    """Returns whether the parts share a row, and whether together they hold all rows that were split."""
    parts = delivered.parts
    details: dict[str, object] = {"files": [[file.name for file in part.files] for part in parts]}
    doubts = [line for part in parts if part.count and (line := _twice_line(part))]
    doubts += [line for pair in combinations(parts, 2) if (line := _overlap_line(delivered, *pair))]
    if doubts:
        doubts.sort(key=lambda line: line.mark != Mark.WARNING)
        return Answer(tuple(doubts[:_MAX_LINES]), details)
    if len(parts) < 2:
        return Answer(tuple(_dropped_lines(delivered, parts[0].rows, parts[0].count)), details)
    whole = whole_of(delivered, parts)
    apart = f"No row is in {f'both {parts[0].name} and {parts[1].name}' if len(parts) == 2 else 'two parts'}"
    groups = []
    if key := _undivided_key_text(delivered):
        details["groups"] = key
        groups = [Line(Mark.FINE, f"The split is by {fence(key)}, and no such group is in two parts.")]
    if whole is None:
        return Answer((*_lines_without_whole(delivered, apart), *groups), details)
    missing = whole.size - sum(part.count for part in parts)
    details["rows_in_no_part"] = missing
    if missing:
        verb, none = "is" if missing == 1 else "are", "neither" if len(parts) == 2 else "none"
        line = Line(Mark.WARNING, f"{apart}, but {missing:,} of the {whole.words} {verb} in {none}.")
    else:
        line = Line(Mark.FINE, f"{apart}, and together they hold all {whole.words}.")
    remarks = [_OF_A_JOIN] if whole.rows.links else _dropped_lines(delivered, whole.rows, whole.size)
    empty = (Line(Mark.REMARK, f"{part.name} has no rows.") for part in parts if not part.count)
    return Answer((line, *groups, *empty, *remarks), details)


def _undivided_key_text(delivered: Delivered) -> str:
    """Returns the key of the groups that the parts keep whole, or "". No other delivered column may have its name."""
    key = undivided_key([part.rows for part in delivered.parts])
    if key is None or is_unproven(key) or any(map(_differs_from_its_text, walk([key], value_parts))):
        return ""
    text = formula_text(key)
    namesakes = (file.relation.columns.get(key.name or text, key) for file in delivered.files)
    return text if len(text) <= _MAX_CONDITION and all(column == key for column in namesakes) else ""


def _differs_from_its_text(value: Symbol) -> bool:
    """A formula's text omits rounding and lookups. A lookup by anything but keys may read another row's value."""
    return value.kind == Kind.ROUNDED or (value.kind == Kind.JOINED and not is_keyed(value.args[1]))


def _twice_line(part: Part) -> Line | None:
    """A warning if the files of one part pass for several parts."""
    for one, other in combinations(part.files, 2):
        if _seem_apart(one, other):
            return Line(Mark.WARNING, f"All rows of {fence(other.name)} are in {fence(one.name)} too.")
    return None


def _seem_apart(one: File, other: File) -> bool:
    if one.role and other.role:
        return one.role != other.role
    return one.relation.columns == other.relation.columns


def _lines_without_whole(delivered: Delivered, apart: str) -> Iterator[Line]:
    parts = delivered.parts
    if not all(
        sources_of(one.rows).isdisjoint(sources_of(other.rows)) for one, other in combinations(parts, 2)
    ):
        yield Line(Mark.UNKNOWN, f"{apart}. It is not known whether any row is in no part.")
        return
    yield Line(Mark.FINE, f"{apart}, since they come from different sources.")
    for part in parts:
        yield from _dropped_lines(delivered, part.rows, part.count)


def whole_of(delivered: Delivered, parts: Sequence[Part]) -> _Whole | None:
    """The fewest rows of known number that all parts are among."""
    wholes = []
    for table, relation in delivered.relations.tables.items():
        record = delivered.trace.records[table]
        if not record.is_padded and all(is_among(part.rows, relation.rows) for part in parts):
            words = f"{count_of(record.n_rows, 'row')} of {delivered.table_name(table)}"
            wholes.append(_Whole(relation.rows, record.n_rows, words))
    # A shuffle has a place for each row of its table, so parts that fill its places hold all of that table.
    total = sum(part.count for part in parts)
    for place in filter(None, map(places_tested, parts[0].rows.sorted_conditions)):
        shuffled = place.args[0].rows if place.kind == "shuffled" else None
        if shuffled is None or shuffle_of(place).rows != total:
            continue
        if all(
            is_among(part.rows, shuffled) and place in map(places_tested, part.rows.conditions)
            for part in parts
        ):
            wholes.append(_Whole(shuffled, total, f"{count_of(total, 'row')} that were split"))
    return min(wholes, key=lambda whole: whole.size, default=None)


def split_rows(delivered: Delivered) -> Rows | None:
    """Returns the rows that the parts are shown to divide among them, each row into one part."""
    parts = delivered.parts
    whole = whole_of(delivered, parts)
    if whole is None or whole.size != sum(part.count for part in parts):
        return None
    pairs = combinations([part for part in parts if part.count], 2)
    return whole.rows if all(_shared_count(one, other, whole) == 0 for one, other in pairs) else None


def _shared_count(one: Part, other: Part, whole: _Whole | None) -> int | None:
    """The number of rows in both parts, if it is known."""
    if are_disjoint(one.rows, other.rows):
        return 0
    return count_shared(one.rows, other.rows, whole.rows, whole.size) if whole else None


def _overlap_line(delivered: Delivered, one: Part, other: Part) -> Line | None:
    """None if the parts are shown to have no row in common."""
    both = f"both {one.name} and {other.name}"
    unknown = f"It is not known whether any row is in {both}"
    if not (one.count and other.count):
        return None
    if not all(any(file.has_proven_rows for file in part.files) for part in (one, other)):
        return Line(Mark.UNKNOWN, f"{unknown}: a step has no proof.")
    for borrower, lender in ((one, other), (other, one)):
        if _may_borrow(borrower, lender) or _joins_otherwise(delivered, borrower, lender):
            return Line(Mark.UNKNOWN, f"{unknown}: a join may give {borrower.name} the values of the other.")
    if _have_disjoint_keys(delivered, one.rows, other.rows):
        return None
    whole = whole_of(delivered, [one, other])
    shared = _shared_count(one, other, whole)
    if shared == 0:
        if _may_hold_copies(delivered, one, other):
            return Line(Mark.UNKNOWN, f"{unknown}: before the split, the steps may have repeated rows.")
        return None
    if shared:
        return Line(Mark.WARNING, f"{count_of(shared, 'row')} {'is' if shared == 1 else 'are'} in {both}.")
    for inner, outer in ((one, other), (other, one)):
        if is_among(inner.rows, outer.rows):
            return Line(Mark.WARNING, f"All rows of {inner.name} are in {outer.name} too.")
    if whole and one.count + other.count > whole.size:
        return Line(
            Mark.WARNING,
            f"Of the {whole.words}, at least {one.count + other.count - whole.size:,} are in {both}.",
        )
    return Line(Mark.UNKNOWN, f"{unknown}.")


def _may_borrow(borrower: Part, lender: Part) -> bool:
    """Whether a join may copy the values of the lender's rows into the borrower's."""
    lent = _values_of(lender)
    shared_links = {lookup.args[1] for lookup in lookups_in([lent])}
    for lookup in lookups_in([_values_of(borrower)], _copied_parts):
        link, sources = lookup.args[1], sources_behind(lookup)
        if link.rows is None or is_code(lookup) or finds_own_rows(link):
            continue
        if sources & own_sources(lender.rows):
            if not are_disjoint(link.rows, lender.rows):
                return True
        elif sources & sources_behind(lent) and not (link in shared_links or is_keyed(link)):
            return True
    return False


def _joins_otherwise(delivered: Delivered, borrower: Part, lender: Part) -> bool:
    """Whether both have values of a source, and the borrower by a join on other keys than the lender."""
    borrowed, lent = (routes_of([_values_of(part)], delivered.relations) for part in (borrower, lender))
    if borrowed is None or lent is None:
        return True
    ways = {(route.source, route.keys) for route in lent if route.links}
    sources = {source for source, _ in ways}
    return any(
        route.links and route.source in sources and (route.source, route.keys) not in ways
        for route in borrowed
    )


def _values_of(part: Part) -> Symbol:
    return list_of(value for file in part.files for value in file.relation.columns.values())


def _copied_parts(value: Symbol) -> Sequence[Symbol]:
    """A statistic may read the training rows, which is another question."""
    return () if value.kind == Kind.STATISTIC else value_parts(value)


def _may_hold_copies(delivered: Delivered, one: Part, other: Part) -> bool:
    """Whether different rows of the table that was split may be copies of one row of a source."""
    first, second = one.rows, other.rows
    if sources_of(first).isdisjoint(sources_of(second)):
        return False
    if first.unit != second.unit:
        # A part was stacked or grouped after the split, so the earlier unit was split.
        first = second = min(first, second, key=lambda rows: rows.unit.depth)
    split = Rows(first.unit, tuple(link for link in first.links if link in second.links))
    carriers = carriers_of(split, delivered.relations)
    if carriers is None:
        return True
    shown = _sources_shown(delivered, [_values_of(one)]) & _sources_shown(delivered, [_values_of(other)])
    undivided = {source for source in shown if not _divides(source, one.rows, other.rows)}
    # Rows that differ only in a source that no file shows look like copies.
    has_joins = bool(lookups_in([_values_of(one)])) or any(rows.links for rows in made_of(split))
    if has_joins and undivided and undivided == shown and not carriers <= shown:
        return True
    labels = [file.label for file in one.files if file.label]
    sizes = (
        delivered.trace.records[source.table].n_rows
        for source in _sources_shown(delivered, labels) & undivided
    )
    return (
        has_joins and split.unit.kind != Kind.UNION and any(size < one.count + other.count for size in sizes)
    )


def _sources_shown(delivered: Delivered, values: Sequence[Symbol]) -> set[Symbol]:
    routes = routes_of(values, delivered.relations) or ()
    return {route.source for route in routes if not delivered.is_supplied(route.source)}


def _divides(source: Symbol, one: Rows, other: Rows) -> bool:
    """Whether two disjoint sets of joined rows are shown to have different rows of a source."""

    def is_of_source(condition: Symbol) -> bool:
        if source == one.unit:
            return {*one.links, *other.links}.isdisjoint(walk([condition]))
        parts = walk([condition], value_parts)
        is_row_wise = all(part.kind in _OF_ONE_ROW or not isinstance(part.kind, Kind) for part in parts)
        return is_row_wise and sources_behind(condition) == {source}

    first, second = (
        replace(rows, conditions=frozenset(filter(is_of_source, rows.conditions))) for rows in (one, other)
    )
    return one.unit == other.unit and are_disjoint(first, second)


def _have_disjoint_keys(delivered: Delivered, one: Rows, other: Rows) -> bool:
    """Whether a fact shows that no value of one key is in both. A row that was in both would have the same key."""
    for fact in delivered.facts:
        if fact.kind != "disjoint-keys" or not fact.proven or fact.statement is None:
            continue
        if not delivered.relations.tables.keys() >= {*fact.inputs}:
            continue
        first, second = map(delivered.relations.of, fact.inputs)
        fields = dict(fact.statement)
        keys = [first.columns[name] for name in fields["on"]]
        is_one_key = keys == [second.columns[name] for name in fields["other_on"]]
        if is_one_key and not any(key.is_nullable for key in keys):
            for ours, theirs in ((one, other), (other, one)):
                if contains(first.rows, ours) and contains(second.rows, theirs):
                    return True
    return False


def _dropped_lines(delivered: Delivered, rows: Rows, size: int) -> Iterator[Line]:
    """Yields how many rows of their source are not among these, and why."""
    if rows.unit.kind != Kind.SOURCE or rows.links:
        return
    total = delivered.trace.records[rows.unit.table].n_rows
    if size < total:
        dropped = (
            f"{total - size:,} of the {count_of(total, 'row')} of {delivered.table_name(rows.unit.table)}"
        )
        reasons = [*dict.fromkeys(map(_reason_for, rows.sorted_conditions))]
        why = f": {listed(first_few(reasons, _MAX_LINES + 1))}" if reasons else ""
        yield Line(Mark.REMARK, f"The steps drop {dropped}{why}.")


def _reason_for(condition: Symbol) -> str:
    keys = [*map(formula_text, duplicate_keys(condition))]
    if keys and all(keys):
        return f"duplicates in {listed(first_few([*map(fence, keys)], _MAX_LINES))}"
    if missing_value_test(condition):
        return "rows with missing values"
    if place := places_tested(condition):
        if group_key_of(place):
            return "rows of some groups"
        return "rows outside a seeded sample" if place.kind == "shuffled" else "rows at some positions"
    if condition.kind == Kind.PICKED:
        return "rows of the author's choice"
    if condition.kind == Kind.MATCHED:
        return "rows without a partner in a join"
    text = formula_text(condition)
    return f"rows without {fence(text)}" if 0 < len(text) <= _MAX_CONDITION else "rows that fail a condition"
