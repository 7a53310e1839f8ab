"""Decides whom each row of a source is about.

The custodian's word comes first. Otherwise the first of these that applies is assumed:

1. A column with a heading such as `employee_id` or `name`, or with e-mail addresses, identifies the person.
2. So does a column whose values each occur once in most periods, as in a monthly payroll.
3. So does a column that holds the people of another source.
4. A list of groups, such as regions, is not about people, unless it names one for each group, such as its manager, or
   gives the pay of each post.
5. Each row is one person.

Before all these, a code book is not about people. It only gives a label to each code of a far larger table.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from itertools import combinations
from typing import Final

import numpy as np

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.plans.integers import Places, ranks
from zkp_nb.circuits.wording import first_few, listed
from zkp_nb.errors import MethodError
from zkp_nb.proving.disclosure.identifiers import identifiers_of
from zkp_nb.proving.disclosure.profiles import EMAIL, MIN_PEOPLE, Profile, is_majority
from zkp_nb.table import Table
from zkp_nb.util.headings import (
    Heading,
    is_label,
    is_pay,
    is_post,
    is_role,
)

EACH_ROW: Final = "each-row"
NO_PEOPLE: Final = "none"

_MIN_PANEL: Final = 10
_MIN_ROWS_PER_GROUP: Final = 10
_MAX_CODE_BOOK_COLUMNS: Final = 3
_FULL_NAME: Final = re.compile(r"[^\W\d][^\s\d]*( [^\s\d]+){1,4}")
_DATE_OR_AMOUNT: Final = re.compile(r"\d{1,4}[-/.]\d\d?([-/.]\d{1,4})?([T ].*)?|[-$£€]?\d+[.,:][\d.,:]+%?")


@dataclass(frozen=True)
class People:
    """The people of one source.

    Attributes:
        column: identifies a person; "" if each row is one, or if the table is not about people.
        numbers: the person of each row, or -1 for none. A person has the same number in all sources.
        names: the columns of which every value identifies a person.
        name_parts: the columns of which a rare value does, such as surnames.
        sentence: what was given or assumed. It holds no value.
        dates: the columns of dates, also as text.
        lists_groups: each row is a place, a class or a post, with one person. `column` names them, if any does.
        original: another source that stands for this one, or "". It is the same file, or this one is prepared from it.
        original_rows: for a prepared source, the row of the original that each row stands for, or -1 for none.
    """

    column: str
    numbers: Places = field(repr=False)
    names: frozenset[str]
    name_parts: frozenset[str]
    sentence: str
    dates: frozenset[str] = frozenset()
    lists_groups: bool = False
    original: str = ""
    original_rows: Places | None = field(default=None, repr=False)


def find_people(
    tables: Mapping[str, Table], person: str | Iterable[str] = (), lookups: Collection[str] = ()
) -> dict[str, People]:
    """The people of each table.

    Args:
        person: the values of `--person`.
        lookups: the tables that an output rule declares to need no protection.

    Raises:
        MethodError: `person` names no column.
    """
    profiles = {
        name: {column.name: Profile(column) for column in table.columns} for name, table in tables.items()
    }
    given = dict.fromkeys(lookups, NO_PEOPLE) | _parse_person(person, tables)
    keys: dict[str, Profile] = {}
    for name, columns in profiles.items():
        if key := columns.get(given[name]) if name in given else _person_column([*columns.values()]):
            keys[name] = key
    code_books = [name for name in profiles if name not in given and _is_code_book(name, profiles, keys)]
    keys = {name: key for name, key in keys.items() if name not in code_books}
    for name, columns in profiles.items():
        if name not in (*given, *keys, *code_books) and (
            key := _reference_to(keys.values(), columns.values())
        ):
            keys[name] = key

    in_charge: dict[str, Profile] = {}
    for name, columns in profiles.items():
        if (
            name not in (*given, *keys, *code_books)
            and _lists_groups(name, profiles)
            and (key := _person_in_charge(columns.values()))
        ):
            in_charge[name] = key

    posts = [
        name
        for name in profiles
        if name not in (*given, *keys, *in_charge)
        and _lists_groups(name, profiles)
        and _lists_posts(profiles[name])
    ]

    # A reading that has the person's column stands for the others.
    originals = _originals({name: tables[name] for name in (*keys, *tables)})
    keys |= in_charge
    people = {}
    known: dict[str, int] = {}
    start = 0
    for name, table in tables.items():
        key = keys.get(name)
        numbers = np.arange(start, start + table.n_rows)
        if key:
            numbers = _person_numbers(key, numbers, known if len(keys) > 1 else None)
            clause = f"each {fence(key.column.name)} in {fence(name)} is a person"
            if key.is_placeholder.any():
                clause += ", and so is each row that has a placeholder there"
        elif name in posts:
            clause = f"each post in {fence(name)} has one holder"
        elif (
            given[name] == NO_PEOPLE if name in given else name in code_books or _lists_groups(name, profiles)
        ):
            numbers[:] = -1
            clause = f"{fence(name)} is not about people"
        else:
            clause = f"each row of {fence(name)} is a person"
        names, parts = _naming_columns([*profiles[name].values()], key)
        parts |= _unheaded_names(table)
        sentence = f"{'Given' if name in given else 'Assumed'}: {clause}."
        people[name] = People(
            key.column.name if key else "",
            numbers,
            names,
            parts,
            sentence,
            dates=frozenset(heading for heading, profile in profiles[name].items() if profile.has_dates()),
            lists_groups=name in (*in_charge, *posts),
            original=originals.get(name, ""),
        )
        start += table.n_rows
    return people


def _parse_person(person: str | Iterable[str], tables: Mapping[str, Table]) -> dict[str, str]:
    given: dict[str, str] = {}
    for text in [person] if isinstance(person, str) else person:
        source, separator, column = str(text).partition("=")
        is_specific = bool(separator) and source in tables
        column = column if is_specific else str(text)
        sources = [source] if is_specific else [*tables]
        fitting = [name for name in sources if column in (*tables[name].names, EACH_ROW, NO_PEOPLE)]
        if not fitting:
            columns = dict.fromkeys(fence(own) for name in sources for own in tables[name].names)
            raise MethodError(
                f"No column {fence(column)} is read from {listed(map(fence, sources), 'or')}.",
                why=f"The columns are {listed(first_few([*columns], 20))}.",
                todo=f"Give the person as COLUMN or SOURCE=COLUMN, where COLUMN may be {EACH_ROW} or {NO_PEOPLE}.",
            )
        given |= {name: column for name in fitting if is_specific or name not in given}
    return given


def _identifiers(columns: Iterable[Profile]) -> list[Profile]:
    return [
        profile
        for profile in columns
        if (profile.heading is Heading.PERSON or profile.looks_like(EMAIL))
        and profile.count >= min(MIN_PEOPLE, profile.column.rows)
    ]


def _person_column(columns: Sequence[Profile]) -> Profile | None:
    """The candidate that gives the fewest people, since a column such as `id` may only number the rows."""

    def count_people(profile: Profile) -> int:
        return profile.count + int(profile.is_missing.sum())

    candidates = _identifiers(columns)
    if all(profile.column.name.casefold() == "id" for profile in candidates):
        candidates += [*_panel_keys(columns)][:1]
    return min(candidates, key=count_people, default=None)


def _panel_keys(columns: Sequence[Profile]) -> Iterator[Profile]:
    """Yields the columns of which each value has one row in most periods, the strings first."""
    periods = [
        profile
        for profile in columns
        if profile.heading is Heading.PERIOD
        or profile.column.type.kind in ("date", "timestamp")
        or profile.looks_like(_DATE_OR_AMOUNT)
    ]
    for key in sorted(columns, key=lambda profile: not profile.is_text):
        if key in periods or key.heading is Heading.GROUP or not (key.is_text or (key.is_code and periods)):
            continue
        if not _MIN_PANEL <= key.count <= key.column.rows * 2 // 3:
            continue
        # The heading of the period may be in any language.
        singles = periods or [profile for profile in columns if profile.is_code and profile.count < key.count]
        if any(_is_panel(key, period) for period in (periods, *([single] for single in singles)) if period):
            yield key


def _is_panel(key: Profile, period: Sequence[Profile]) -> bool:
    rows = key.column.rows
    periods = ranks([profile.codes for profile in period], rows)
    if not 0.95 * rows <= key.count * (periods.max() + 1) <= 3 * rows:
        return False
    # A few people may have a second row in a period, such as a back payment.
    return bool(ranks([key.codes, periods], rows).max() + 1 >= 0.95 * rows)


def _reference_to(keys: Collection[Profile], columns: Iterable[Profile]) -> Profile | None:
    return next((profile for profile in columns if any(map(profile.refers_to, keys))), None)


def _lists_groups(name: str, profiles: Mapping[str, Mapping[str, Profile]]) -> bool:
    """Whether a table has a row for each of some places or classes."""
    columns = [*profiles[name].values()]
    if any(profile.heading is Heading.NAME_PART for profile in columns):
        return False
    others = [profile for source, own in profiles.items() if source != name for profile in own.values()]
    for key in columns:
        if key.heading is not Heading.GROUP or key.count < key.column.rows:
            continue
        larger = (other for other in others if other.column.rows >= _MIN_ROWS_PER_GROUP * key.count)
        if (key is columns[0] and key.count >= MIN_PEOPLE) or any(other.refers_to(key) for other in larger):
            return True
    return False


def _lists_posts(columns: Mapping[str, Profile]) -> bool:
    """Whether a list of groups has a row for each post, with its pay."""
    has_posts = any(
        is_post(name) and profile.count == profile.column.rows for name, profile in columns.items()
    )
    return has_posts and any(map(is_pay, columns))


def _is_code_book(
    name: str, profiles: Mapping[str, Mapping[str, Profile]], keys: Mapping[str, Profile]
) -> bool:
    """Whether a table only has a label for each code that many rows of another table have.

    Args:
        keys: the column that identifies a person, for the tables that have one.
    """
    columns = list(profiles[name].values())
    if not 2 <= len(columns) <= _MAX_CODE_BOOK_COLUMNS:
        return False
    code, *labels = columns
    if code.count < code.column.rows or any(map(_may_name_people, columns)):
        return False
    if not all(label.is_text for label in labels):
        return False
    for source, others in profiles.items():
        # Without known people in the larger table, its codes may stand for people, as those of patients do.
        people = keys[source].count if source in keys else 0
        if all(is_label(label.column.name) for label in labels):
            people = people or next(iter(others.values())).column.rows
        references = (
            other for other in others.values() if other.refers_to(code) and not _may_name_people(other)
        )
        if source != name and people >= _MIN_ROWS_PER_GROUP * code.count and any(references):
            return True
    return False


def _may_name_people(profile: Profile) -> bool:
    """Whether its heading or its values suggest people. The headings `id` and `name` fit anything."""
    heading = profile.column.name
    if heading.casefold() not in ("id", "name"):
        stem = re.sub(r"(?i)[\W_]*(id|code|no|number)$", "", heading)
        if profile.heading in (Heading.PERSON, Heading.NAME_PART) or is_role(stem):
            return True
    has_full_names = profile.looks_like(_FULL_NAME) and is_majority(
        [text.istitle() for text in profile.sample]
    )
    return profile.looks_like(EMAIL) or (has_full_names and not is_label(heading))


def _person_in_charge(columns: Iterable[Profile]) -> Profile | None:
    """The column of a list of groups that has full names under a heading such as `manager`."""
    for profile in columns:
        if is_role(profile.column.name) and profile.count >= MIN_PEOPLE and profile.looks_like(_FULL_NAME):
            return profile
    return None


def _originals(tables: Mapping[str, Table]) -> dict[str, str]:
    """For each table that is a further reading of a file, the first reading."""
    originals: dict[str, str] = {}
    for first, second in combinations(tables, 2):
        if first not in originals and _have_same_rows(tables[first], tables[second]):
            originals.setdefault(second, first)
    return originals


def _have_same_rows(first: Table, second: Table) -> bool:
    """Whether they have columns of the same name and type, and all those are equal."""
    if first.n_rows != second.n_rows:
        return False
    others = {column.name: column for column in second.columns}
    pairs = [(column, others[column.name]) for column in first.columns if column.name in others]
    comparable = [(one.parts[0], other.parts[0]) for one, other in pairs if one.type == other.type]
    return bool(comparable) and all(np.array_equal(one.cells, other.cells) for one, other in comparable)


def _person_numbers(key: Profile, row_numbers: Places, known: dict[str, int] | None) -> Places:
    """Each person gets the number of one of their rows. A row without a key is a person of its own."""
    by_code = np.zeros(key.count + 1, np.int64)
    by_code[key.codes] = row_numbers
    if known is not None:
        by_code[:-1] = [*map(known.setdefault, key.texts, by_code.tolist())]
    return np.where(key.is_missing, row_numbers, by_code[key.codes])


def _naming_columns(columns: Sequence[Profile], key: Profile | None) -> tuple[frozenset[str], frozenset[str]]:
    names = [*_identifiers(columns), *filter(None, [key])]
    others = [profile for profile in columns if profile.is_text and profile not in names]
    # Such as the name of each person's manager.
    names += [profile for profile in others if any(map(profile.refers_to, names))]
    parts = [
        profile
        for profile in others
        if profile.heading is Heading.NAME_PART
        or (
            profile.heading is Heading.OTHER
            and profile.count >= MIN_PEOPLE
            and 2 * profile.count > (key.count if key else profile.column.rows)
            and not profile.looks_like(_DATE_OR_AMOUNT)
        )
    ]
    return (
        frozenset(profile.column.name for profile in names),
        frozenset(profile.column.name for profile in parts),
    )


def _unheaded_names(table: Table) -> set[str]:
    """The columns of text that identify people by the rule for a step's constants, whatever their headings."""
    identifiers = identifiers_of(table)
    texts = (column.name for column in table.columns if column.type.kind == "text")
    return {name for name in texts if identifiers.names_people(name)}
