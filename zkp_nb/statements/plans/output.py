"""Ties the result of a plan to the committed output table."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from functools import cache

import numpy as np

from zkp_nb.errors import StatementFalse
from zkp_nb.plan.expressions import Unsupported
from zkp_nb.statements.plans import integers
from zkp_nb.statements.plans.functions import difference
from zkp_nb.statements.plans.integers import Integers, Places
from zkp_nb.statements.plans.placement import Placement
from zkp_nb.statements.plans.rows import Rows
from zkp_nb.statements.plans.terms import LIMIT, ONE, ZERO, too_large
from zkp_nb.statements.plans.values import Value, of_column, rebuilt, terms_of, unified
from zkp_nb.statements.programs.sources import Source


def require_output(placement: Placement, columns: Sequence[Value | None], output: Source) -> None:
    """Requires the live rows to be those of the output, in the placement's order.

    A column of a rounded type may differ from the exact result by one unit of its last digit. Nothing is
    required of a column whose value is None.
    """
    rows = placement.rows
    if len(columns) != len(output.columns):
        raise StatementFalse(f"The plan has {len(columns)} columns, and the table has {len(output.columns)}.")
    if not output.extent.rows:
        rows.zero(ONE)
        return
    target = Rows(rows.circuit.space(output.extent.rows))
    ours, theirs = placement.copied_terms(target)
    inexact: dict[int, Value] = {}
    shown: dict[int, tuple[Value, int]] = {}
    for value, column in zip(columns, output.columns, strict=True):
        if value is None:
            continue
        committed = of_column(column, target.space)
        try:
            value, scaled = unified(replace(value, literal=None), committed)
        except Unsupported as error:
            # A column of nulls is committed as integers, whatever kind of values it lacks.
            if not column.nullable or (rows.circuit.proving and rows.values(value.present).any()):
                raise Unsupported(
                    f"Column {column.name!r} does not have the plan's type.", why=error.what
                ) from None
            rows.zero(value.present)
            value, scaled = unified(Value("null", ZERO, ONE), committed)
        value = value.cleaned()
        ours.append(value.null)
        theirs.append(scaled.null)
        if column.type.rounded or value.divisor != ONE:
            inexact[column.number] = value
            shown[column.number] = scaled, int(committed.unit / scaled.unit) if column.type.rounded else 0
        else:
            ours += [value.number, value.tail or ZERO]
            theirs += [scaled.number, scaled.tail or ZERO]
    if any(each.size >= LIMIT for each in (*ours, *theirs)):
        raise too_large()

    @cache
    def places() -> Places:
        """The live row that each output row is."""
        live = np.flatnonzero(rows.mask)
        if len(live) != target.count:
            raise StatementFalse(f"The plan gives {len(live):,} rows, and the table has {target.count:,}.")
        both = [
            np.concatenate([rows.values(a)[live], target.values(b)])
            for a, b in zip(ours, theirs, strict=True)
        ]
        own, given = np.split(integers.ranks(both, 2 * len(live)), 2)
        if not np.array_equal(np.sort(own), np.sort(given)):
            raise StatementFalse("The table does not have the rows that the plan gives.")
        near = [_nearest(rows, inexact[at], step)[live] for at, (_, step) in shown.items()]
        near_given = [_nearest(target, value, step) for value, step in shown.values()]
        found = np.empty(len(live), np.int64)
        found[np.argsort(integers.ranks([given, *near_given], len(live)), kind="stable")] = live[
            np.argsort(integers.ranks([own, *near, placement.order.ranks(rows)[live]], len(live)))
        ]
        return found

    copies = placement.tie(target, ours, theirs, terms_of(inexact), places)
    for at, value in rebuilt(inexact, copies).items():
        scaled, step = shown[at]
        excess = difference(target, scaled, value).flat()
        if step:
            for side in (excess, -excess):
                target.nonnegative(value.divisor * step + side)
        else:
            target.zero(excess)


def _nearest(rows: Rows, value: Value, step: int) -> Integers:
    """The nearest multiple of the step, by which rows are paired that agree in all exact columns."""
    divisors = np.maximum(rows.values(value.divisor), 1).astype(object) * max(step, 1)
    return integers.narrowed((2 * rows.values(value.number).astype(object) + divisors) // (2 * divisors))
