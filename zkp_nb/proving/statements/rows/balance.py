"""States the class counts of the parts of a split."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import Any

from zkp_nb.circuits.rows.balance import MAX_PARTS, Balance, Class
from zkp_nb.errors import StatementError
from zkp_nb.proving.bound_table import BoundTable, source_of
from zkp_nb.proving.statements.facts.distribution import state_value_counts, values_in


def state_balance(parts: Sequence[BoundTable], name: str, values: Iterable[object] | None) -> Balance:
    """Counts and states the classes of each part. Raises as `state_value_counts`."""
    if not 1 <= len(parts) <= MAX_PARTS:
        raise StatementError(f"Classes can be counted only in 1 to {MAX_PARTS} tables.")
    known = None if values is None else list(values)
    found: dict[Any, list[int]] = {}
    nulls = [0] * len(parts)
    for at, part in enumerate(parts):
        column, labels = source_of(part).column(name), known
        if known is None and column.type.is_hashed:
            labels = values_in(part.frame, column)
            if labels is None:
                raise StatementError(
                    f"Column {name!r} of `{part.name}` is {column.type.describe()}, of which a committed table holds "
                    "only hashes.",
                    todo=f"Name the labels: class_balance({name!r}, other, values=[...]).",
                )
        counted = state_value_counts(part, name, labels)
        nulls[at] = counted.nulls
        for each in counted.values:
            found.setdefault(each.value, [0] * len(parts))[at] = each.count
    order = sorted(found, key=lambda value: (-sum(found[value]), str(value)))
    classes = [Class(value=value, counts=tuple(found[value])) for value in order]
    if any(nulls):
        classes.append(Class(value=None, counts=tuple(nulls)))
    return Balance(inputs=tuple(part.dataset_id for part in parts), column=name, classes=tuple(classes))
