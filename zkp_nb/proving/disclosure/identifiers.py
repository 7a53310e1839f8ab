"""Finds the columns of a table that may say whom a row is about (docs/specification/public-values.md#people).

A *key* is such a column. Nothing in a table proves which column it is, so there are three degrees of suspicion:

    possible    many distinct texts or integers, under a heading that names no grouping
    likely      names, logins or long numbers; or a value that keeps its attributes, or has one row in each period
    certain     e-mail addresses, or a heading such as `patient_id`

A value from the data stays private on any suspicion. One that the author wrote needs consent only on strong evidence.
"""

from __future__ import annotations

import math
import re
from enum import IntEnum
from functools import cached_property
from typing import Final
from weakref import WeakKeyDictionary

import numpy as np

from zkp_nb.circuits.plans.integers import ranks
from zkp_nb.errors import TableError
from zkp_nb.proving.disclosure.profiles import EMAIL, MIN_PEOPLE, Profile, is_majority
from zkp_nb.table import Table
from zkp_nb.util.headings import Heading, is_label, is_pay, is_role
from zkp_nb.verification.disclosure.small_groups import FEW_ROWS

_SAMPLED_ROWS: Final = 20_000
_GENERIC_HEADINGS: Final = ("id", "name")
"""These may only number the rows, or name things."""

_LOGIN: Final = re.compile(
    r"(?=\S{4})[^\W\d_]\S*\d\S*|[^\W\d_]+\d\d+|[^\W\d_]{2,}\.[^\W\d_]{2,}|[0-9a-f-]{12,}"
)
_LONG_NUMBER: Final = re.compile(r"(?!(19|20)\d\d$)\d{4,}(\.0*)?|\+?\(?\d{2,4}\)?[- ]\d{3,4}[- ]?\d{3,6}")
_PARTICLES: Final = frozenset({"al", "bin", "da", "de", "del", "der", "di", "la", "le", "van", "von"})
_GROUPINGS: Final = (Heading.GROUP, Heading.PERIOD)


class Suspicion(IntEnum):
    """How much suggests that a column is a key."""

    NONE = 0
    POSSIBLE = 1
    LIKELY = 2
    CERTAIN = 3


class Identifiers:
    """Judges the columns of one table, by a sample of its rows. Get it from `identifiers_of`."""

    def __init__(self, table: Table) -> None:
        rows = np.arange(table.n_rows)
        if table.n_rows > _SAMPLED_ROWS:
            # A fixed stride could meet only one period of a panel. The seed keeps the verdict the same in every run.
            rows = np.sort(np.random.default_rng(0).choice(table.n_rows, _SAMPLED_ROWS, replace=False))
        self._rows = len(rows)
        self._profiles = {column.name: Profile(column.take(rows)) for column in table.columns}
        self._suspicions: dict[str, Suspicion] = {}
        self._naming: dict[str, bool] = {}

    def suspicion(self, name: str) -> Suspicion:
        """Returns how much suggests that a column is a key."""
        if name not in self._suspicions:
            self._suspicions[name] = self._suspect(self._profiles[name])
        return self._suspicions[name]

    def names_people(self, name: str) -> bool:
        """Whether there is strong evidence that each value of a column is one person."""
        if name not in self._naming:
            self._naming[name] = self._names_people(name)
        return self._naming[name]

    def _names_people(self, name: str) -> bool:
        profile = self._profiles[name]
        if self.suspicion(name) is Suspicion.CERTAIN:
            return True
        if profile.heading is not Heading.OTHER or is_label(name) or is_pay(name):
            return False
        if profile.count < MIN_PEOPLE or not _has_personal_form(profile):
            return False
        sizes = _sizes(profile)
        is_even = sizes.max() <= 3 * np.median(sizes)
        if not profile.is_text:  # Amounts are long numbers too.
            return _is_serial(profile) or (is_even and self._is_panel(profile))
        is_varied = profile.count >= FEW_ROWS
        if is_varied and np.median(sizes) < FEW_ROWS:
            return True
        if is_varied and (is_role(name) or not _combines_few_words(profile)):
            return bool(is_even)
        return bool(is_even and self._is_entity(profile))

    def count_values(self, name: str) -> int:
        """Returns how many distinct values a column has, at least."""
        return self._profiles[name].count

    def is_unique(self, name: str) -> bool:
        """Whether no value of a column is repeated."""
        return bool(_sizes(self._profiles[name]).max(initial=0) <= 1)

    def determines(self, name: str, other: str) -> bool:
        """Whether the rows that share a value of one column also share that of another."""
        return _determines(self._profiles[name], self._profiles[other])

    @cached_property
    def keys(self) -> list[str]:
        """The columns by which to count people. One that mostly has a single value, as a bonus does, counts nobody."""
        return [
            name
            for name, profile in self._profiles.items()
            if self.suspicion(name) >= Suspicion.LIKELY
            or (self.suspicion(name) and 3 * _sizes(profile).max() <= self._rows)
        ]

    @cached_property
    def has_person_column(self) -> bool:
        """Whether a key is known, so that the merely possible ones are attributes of its people."""
        named = (name for name in self._profiles if name.casefold() not in _GENERIC_HEADINGS)
        return any(self.suspicion(name) is Suspicion.CERTAIN for name in named)

    @cached_property
    def repeats_people(self) -> bool:
        """Whether a person may have so many rows that they look like a category."""
        for name, profile in self._profiles.items():
            least = Suspicion.POSSIBLE if profile.is_text and not self.has_person_column else Suspicion.LIKELY
            if self.suspicion(name) >= least and 2 * np.median(_sizes(profile)) >= FEW_ROWS:
                return True
        return False

    def _suspect(self, profile: Profile) -> Suspicion:
        if not (profile.is_code and profile.count):
            return Suspicion.NONE
        is_varied = profile.count >= MIN_PEOPLE
        texts = _sample_of(profile)
        if is_majority([bool(EMAIL.fullmatch(text)) for text in texts]):
            return Suspicion.CERTAIN
        if profile.heading is Heading.PERSON and (is_varied or _has_personal_form(profile)):
            return Suspicion.CERTAIN
        if profile.heading is not Heading.PERIOD and _has_personal_form(profile):
            return Suspicion.LIKELY
        if not is_varied or profile.heading in _GROUPINGS:
            return Suspicion.NONE
        is_named = profile.heading is Heading.NAME_PART or (profile.is_text and is_role(profile.column.name))
        if is_named or self._is_entity(profile):
            return Suspicion.LIKELY
        return Suspicion.POSSIBLE if profile.count >= FEW_ROWS else Suspicion.NONE

    def _is_entity(self, profile: Profile) -> bool:
        """Whether each value has several rows, and keeps an attribute in them or has one row in each period."""
        if 2 * profile.count > self._rows:
            return False
        others = (other for other in self._profiles.values() if other is not profile and other.count > 1)
        return any(_determines(profile, other) for other in others) or self._is_panel(profile)

    def _is_panel(self, profile: Profile) -> bool:
        for period in self._profiles.values():
            cells = profile.count * period.count
            if (
                period is profile
                or period.count < MIN_PEOPLE
                or not 0.95 * self._rows <= cells <= 1.25 * self._rows
            ):
                continue
            if ranks([profile.codes, period.codes], self._rows).max() + 1 >= 0.95 * self._rows:
                return True
        return False


_KNOWN: Final = WeakKeyDictionary[Table, Identifiers]()


def identifiers_of(table: Table) -> Identifiers:
    """Returns the verdicts on a table's columns, which are kept as long as the table."""
    if table not in _KNOWN:
        _KNOWN[table] = Identifiers(table)
    return _KNOWN[table]


def _sizes(profile: Profile) -> np.ndarray:
    """The number of rows with each value."""
    return np.bincount(profile.codes + 1)[1:]


def _sample_of(profile: Profile) -> list[str]:
    """Some values as text; none if the column only has their hashes."""
    try:
        return profile.sample
    except KeyError, TableError:
        return []


def _has_personal_form(profile: Profile) -> bool:
    """Whether most values look like full names, logins, serial numbers or telephone numbers."""
    return is_majority([_is_personal(text.strip()) for text in _sample_of(profile)])


def _is_personal(text: str) -> bool:
    if _LOGIN.fullmatch(text) or _LONG_NUMBER.fullmatch(text):
        return True
    words = [word for word in text.split() if word not in _PARTICLES]
    return 2 <= len(words) <= 5 and all(word[0].isupper() for word in words)


def _combines_few_words(profile: Profile) -> bool:
    """Whether the texts are all the combinations of a few words, such as five sizes of eight packages.

    The names of real people never are, even where most have one of three surnames.
    """
    phrases = [text.split() for text in profile.texts]
    if len(set(map(len, phrases))) > 1:
        return False
    choices = [len(set(words)) for words in zip(*phrases, strict=True)]
    return math.prod(choices) == profile.count and 2 * sum(choices) <= profile.count


def _is_serial(profile: Profile) -> bool:
    """Whether the integers of a column fill most of their range."""
    if profile.column.type.kind != "int" or profile.column.type.wide:
        return False
    cells = profile.column.data[0][profile.codes >= 0]
    return profile.count >= FEW_ROWS and int(cells.max()) - int(cells.min()) < 2 * profile.count


def _determines(key: Profile, other: Profile) -> bool:
    is_present = key.codes >= 0
    codes, attributes = key.codes[is_present], other.codes[is_present]
    by_code = np.zeros(key.count, np.int64)
    by_code[codes] = attributes
    return bool((by_code[codes] == attributes).all())
