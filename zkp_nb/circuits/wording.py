"""Names, literals, lists and counts as they are written in the sentence of a statement."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from typing import Final

from zkp_nb.circuits.naming import fence, imitates_id, is_plain, safe_repr
from zkp_nb.formats.records import DatasetRecord

_PLAIN_VALUE: Final = re.compile(r"[\w.:+-]+( s)?")


def name_of(names: Mapping[str, str], dataset: str) -> str:
    """The name of a dataset in a sentence."""
    return fence(names.get(dataset, dataset[:12]))


def names_of(records: Mapping[str, DatasetRecord]) -> dict[str, str]:
    """Names for sentences; datasets with the same name are distinguished by the first digits of their ids."""
    return distinct_names({dataset: record.name for dataset, record in records.items()})


def distinct_names(given: Mapping[str, str]) -> dict[str, str]:
    """Returns the names of some datasets by id, with the first digits of the id wherever two are the same."""
    often = Counter(given.values())
    names = {
        dataset: name if often[name] == 1 and not imitates_id(name, dataset) else f"{name} {dataset[:8]}"
        for dataset, name in given.items()
    }
    digits = 8
    while len(set(names.values())) < len(names):
        # A name imitates a disambiguated one, or ids were brute-forced to share a prefix.
        digits += 1
        names = {dataset: f"{name} {dataset[:digits]}" for dataset, name in given.items()}
    return names


def quoted(column: str) -> str:
    """A column's name in a sentence, in backticks if it could be mistaken for words of the sentence."""
    return column if column.isidentifier() and is_plain(column) else fence(column)


def renaming_text(name: str, column: str) -> str:
    """The wording for an output column that is copied from an input, possibly under another name."""
    return quoted(name) if name == column else f"{quoted(name)} = {quoted(column)}"


def value_text(value: object) -> str:
    """A literal in a sentence; a string is quoted if it could be mistaken for words of the sentence."""
    if not isinstance(value, str) or (_PLAIN_VALUE.fullmatch(value) and is_plain(value)):
        return str(value)
    return safe_repr(value)


def listed(words: Iterable[str], last: str = "and") -> str:
    """`a`, `a and b`, `a, b and c`."""
    *head, tail = list(words)
    return f"{', '.join(head)} {last} {tail}" if head else tail


def first_few(words: Sequence[str], limit: int) -> list[str]:
    """At most that many words, followed by `12 more` if there are others."""
    return [*words[:limit], f"{len(words) - limit:,} more"] if len(words) > limit else [*words]


def rows_text(record: DatasetRecord) -> str:
    """`300 rows`, or `at most 512 rows` for a padded table."""
    return "at most " * record.is_padded + count_of(record.n_rows, "row")


def steps_text(grades: Mapping[str, int], *, is_exact: bool = False) -> str:
    """`11 steps, all exact`, or `11 steps, of which 2 are weak`, given the number of steps of each grade.

    Args:
        is_exact: their result is exact, so any weak step only leaves columns unproven that it does not use.
    """
    total = sum(grades.values())
    inexact = {grade: grades[grade] for grade in ("weak", "asserted") if grades.get(grade)}
    if inexact and is_exact:
        return f"{count_of(total, 'step')}, all exact but for unused columns"
    if total == 1:
        return f"1 {next(iter(inexact), 'exact')} step"
    if not inexact:
        return f"{total:,} steps, all exact"
    clauses = (f"{count:,} {'is' if count == 1 else 'are'} {grade}" for grade, count in inexact.items())
    return f"{total:,} steps, of which {listed(clauses)}"


def count_of(number: int, noun: str) -> str:
    """`1 row`, `1,200 rows`."""
    return f"{number:,} {noun}{'' if number == 1 else 's'}"
