"""The values that a row has from another row by a join, and whose rows those can be.

A join on keys gives each patient their own outcome. But the same two tables can pass a value from one patient to
another, or pass the training rows off as rows of `outcomes`:

    outcomes[["pid"]].merge(patients, how="left")      the rows of `outcomes`, with nothing but values of `patients`
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence

from zkp_nb.verification.flow.operators import finds_one_group, identifies, join_keys
from zkp_nb.verification.flow.symbols import Kind, Symbol, value_parts, walk


def lookups_in(
    values: Iterable[Symbol], parts_of: Callable[[Symbol], Sequence[Symbol]] = value_parts
) -> list[Symbol]:
    """Returns the parts of some values that a join has brought in."""
    return [part for part in walk(values, parts_of) if part.kind == Kind.JOINED]


def columns_behind(value: Symbol) -> set[Symbol]:
    """Returns the columns of sources from which a value is calculated."""
    return {part for part in walk([value], value_parts) if part.kind == Kind.COLUMN}


def sources_behind(value: Symbol) -> set[Symbol]:
    """Returns the sources of those columns."""
    return {column.rows.unit for column in columns_behind(value) if column.rows}


def is_code(lookup: Symbol) -> bool:
    """Whether a looked-up value follows from the key alone, as the number of a category does."""
    value, link = lookup.args
    if link.rows is None or not finds_one_group(link.args[0], link.rows.unit):
        return False
    return not any(part.kind == Kind.TOTAL and columns_behind(part) for part in walk([value], value_parts))


def finds_own_rows(link: Symbol) -> bool:
    """Whether a join can give a row only itself, or the group with its own key."""
    for pair in join_keys(link.args[0]):
        if pair is None or link.rows is None:
            return False
        ours, theirs = pair
        is_own_group = theirs.kind == Kind.GROUP_KEY and theirs.args[0] == ours
        if not (is_own_group or (ours == theirs and identifies(ours, link.rows))):
            return False
    return True
