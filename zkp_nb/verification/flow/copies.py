"""Which columns of a table are those of a source, also after a join.

A join can hide a new label. If its key is shared by many rows, or its right side is a few chosen rows, the author
decides which signed value each row gets. So a joined column counts only if neither is seen.
"""

from __future__ import annotations

from collections.abc import Iterable

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.plans.circuit import Repetition
from zkp_nb.circuits.wording import listed
from zkp_nb.verification.flow.influence import missing_value_test
from zkp_nb.verification.flow.lookups import lookups_in
from zkp_nb.verification.flow.operators import join_keys
from zkp_nb.verification.flow.relations import Relations
from zkp_nb.verification.flow.row_sets import copied_column, is_keyed
from zkp_nb.verification.flow.symbols import (
    Kind,
    Symbol,
    formula_text,
    walk,
)


def source_column(value: Symbol, relations: Relations) -> Symbol | None:
    """Returns the column of a source that a value is shown to be."""
    column = copied_column(value)
    is_plain = column is not None and all(
        _is_plain_lookup(lookup, relations) for lookup in lookups_in([value])
    )
    return column if is_plain else None


def unchanged_columns(table: str, relations: Relations) -> list[str]:
    """Returns the columns of a table that are a source's column of the same name, given its id."""
    copies = ((name, source_column(value, relations)) for name, value in relations.of(table).columns.items())
    return [name for name, column in copies if column and column.name == name]


def join_keys_text(value: Symbol) -> str:
    """Returns the keys on which a copied column was joined, for a sentence; "" if it was not."""
    pairs = (pair for lookup in lookups_in([value]) for pair in join_keys(lookup.args[1].args[0]) if pair)
    keys = dict.fromkeys(
        " = ".join(dict.fromkeys(formula_text(key) or "…" for key in pair)) for pair in pairs
    )
    return listed(map(fence, keys)) if keys else ""


def _is_plain_lookup(lookup: Symbol, relations: Relations) -> bool:
    value, link = lookup.args
    right = link.rows
    if right is None or right.unit.kind != Kind.SOURCE or _may_pick_partners(right.conditions):
        return False
    # A key has the values of the left column, whatever it is called.
    for ours, theirs in filter(None, join_keys(link.args[0])):
        if theirs == value and formula_text(ours) != formula_text(theirs):
            return False
    repetition = relations.repetition(link)
    if repetition is not Repetition.ONE_SIDE:
        return repetition is Repetition.RIGHT
    # A row may have several partners, so a filter on their values could pick one.
    for relation in relations.tables.values():
        if link in relation.rows.links:
            picking = (test for test in relation.rows.conditions if _may_pick_partners([test]))
            if link not in walk(picking):
                return True
    return False


def _may_pick_partners(conditions: Iterable[Symbol]) -> bool:
    """Whether any does more than drop rows with a missing value, or without a partner in a join on keys."""

    def inner_conditions(test: Symbol) -> Iterable[Symbol]:
        right = test.args[0].rows if test.kind == Kind.MATCHED else None
        return right.conditions if right else ()

    for test in walk(conditions, inner_conditions):
        tested = missing_value_test(test)
        is_plain = is_keyed(test.args[0]) if test.kind == Kind.MATCHED else tested and copied_column(tested)
        if not is_plain:
            return True
    return False
