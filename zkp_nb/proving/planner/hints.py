"""Composes hints that filter rows or set columns into one plan."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from itertools import combinations, islice
from typing import Final

from zkp_nb.circuits.operations.building import unused
from zkp_nb.circuits.operations.formulas import of_predicate
from zkp_nb.errors import StatementError, TableError
from zkp_nb.formats.plan.expressions import Call, Column, Expr, Unsupported
from zkp_nb.formats.plan.operators import Filter, Named, Plan, Scan, SortKey
from zkp_nb.frontends.symbolic import Result
from zkp_nb.proving.claim import Claim
from zkp_nb.proving.inference.direct import spellings

_MAX_SEQUENCES: Final = 512
"""Sequences of hints that are composed."""

_MAX_RESULTS: Final = 16
"""Different plans among them. Each costs an evaluation."""


def composed(hints: Sequence[Claim], table: str, before: Sequence[str], after: Sequence[str]) -> list[Result]:
    """The plans that apply the hints to a table: all of them first, and then fewer, as some may not hold.

    Args:
        before, after: the columns of that table, and those of the result.
    """
    usable = [hint for hint in hints if hint.predicate is not None or hint.sets]
    results: list[Result] = []
    for sequence in islice(_sequences(usable), _MAX_SEQUENCES):
        for as_pandas in (False, True):
            with suppress(StatementError, TableError):
                result = _applied(sequence, table, before, after, as_pandas=as_pandas)
                if result not in results:
                    results.append(result)
    return results[:_MAX_RESULTS]


def _sequences(hints: Sequence[Claim]) -> Iterator[Sequence[Claim]]:
    """Callers list hints with the first or the last operation first."""
    for size in range(len(hints), 0, -1):
        for sequence in combinations(hints, size):
            yield from (sequence, sequence[::-1])


def _applied(
    hints: Sequence[Claim], table: str, before: Sequence[str], after: Sequence[str], *, as_pandas: bool
) -> Result:
    """Raises `Unsupported` if a column is missing. With `as_pandas`, `!=` holds for a null."""
    position = unused("row", [*before, *after])
    rows: Plan = Scan(table=table, position=position)
    columns: dict[str, Expr] = {name: Column(name=name) for name in before}
    for hint in hints:
        if hint.predicate is not None:
            predicate = of_predicate(spellings(hint.predicate)[-1 if as_pandas else 0], None)
            rows = Filter(input=rows, predicate=_inlined(predicate, columns))
        elif hint.sets:
            columns |= {name: _inlined(expr, columns) for name, expr in hint.sets().items()}
    outputs = tuple(Named(name=name, expr=_inlined(Column(name=name), columns)) for name in after)
    return Result(rows, outputs, (SortKey(expr=Column(name=position)),))


def _inlined(expr: Expr, columns: Mapping[str, Expr]) -> Expr:
    """The expression with each column replaced by what it holds so far."""
    match expr:
        case Column(name=name) if name not in columns:
            raise Unsupported("No hint makes this column.")
        case Column(name=name):
            return columns[name]
        case Call():
            return Call(function=expr.function, args=tuple(_inlined(arg, columns) for arg in expr.args))
    return expr
