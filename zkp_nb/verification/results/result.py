"""One proven value, and what it is a value of."""

from __future__ import annotations

import math
from dataclasses import dataclass, field
from datetime import date, datetime, timedelta
from decimal import Decimal
from fractions import Fraction
from typing import Any, TypeAlias

Value: TypeAlias = bool | int | float | str | bytes | date | datetime | timedelta | None
"""None is a null group key, or a metric that is undefined, such as the precision of a class that is never predicted."""


@dataclass(frozen=True)
class Result:
    """One value that a statement proves, or that follows from proven values by public arithmetic.

    Attributes:
        metric: what is measured: "mean", "accuracy", "rows". A fact without a number, such as "unique", is True.
        value: an int for counts and integer columns, a float for other numbers, otherwise of the column's type.
        table: the name of the table, as in the sentence. Anyone can reuse a name; `dataset` identifies the table.
        columns: the columns that are measured, in the order of the claim.
        group: the group, class or bin that the value belongs to, as (dimension, key) pairs.
        condition: the predicate of a share, a rate or an AUC; otherwise "".
        exact: the number without rounding, durations in seconds; None for roots, p-values and non-numbers.
        dataset: the id of the table.
        kind: the kind of the statement.
        rounding: for a sum of floats or its mean, the unit that the prover rounded the sum to. `value` and `exact`
            are then those of the rounded sum. If a fact about a partitioned dataset rounds its floats first, all its
            results have the largest of their units.
    """

    metric: str
    value: Value
    table: str = ""
    columns: tuple[str, ...] = ()
    group: tuple[tuple[str, Value], ...] = ()
    condition: str = ""
    exact: Fraction | None = field(default=None, repr=False)
    dataset: str = field(default="", repr=False)
    kind: str = field(default="", repr=False)
    rounding: Decimal | None = field(default=None, repr=False)

    @property
    def name(self) -> str:
        """A readable key: `loans.mean(income)`, `test.recall(label, predicted)[class=1]`."""
        arguments = ", ".join([*self.columns, *([self.condition] if self.condition else [])])
        group = ", ".join(f"{dimension}={json_value(key)}" for dimension, key in self.group)
        return f"{self.table}.{self.metric}{f'({arguments})' if arguments else ''}{f'[{group}]' if group else ''}"

    @property
    def number(self) -> Fraction | float | None:
        """The value for comparing with a threshold: exact where that is known; None if it is not a number."""
        if self.exact is not None:
            return self.exact
        return self.value if isinstance(self.value, float) else None

    def to_json(self) -> dict[str, Any]:
        """Returns the result as JSON values; `exact` is a fraction such as "271/5"."""
        return {
            "name": self.name,
            "metric": self.metric,
            "value": json_value(self.value),
            "exact": None if self.exact is None else str(self.exact),
            "table": self.table,
            "dataset": self.dataset,
            "columns": list(self.columns),
            "group": {dimension: json_value(key) for dimension, key in self.group},
            "condition": self.condition,
            "kind": self.kind,
            **({"rounding": f"{self.rounding:f}"} if self.rounding else {}),
        }


def json_value(value: Value) -> bool | int | float | str | None:
    """Returns a value as JSON has it: times in ISO 8601, durations in seconds, bytes in hex, infinities as strings."""
    if isinstance(value, date):
        return value.isoformat()
    if isinstance(value, timedelta):
        return value.total_seconds()
    if isinstance(value, bytes):
        return value.hex()
    return str(value) if isinstance(value, float) and not math.isfinite(value) else value
