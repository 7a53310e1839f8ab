"""Evaluates a plan over one table in rational numbers, without the product's circuits."""

from __future__ import annotations

import math
import operator
from dataclasses import dataclass
from fractions import Fraction
from itertools import permutations

from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Column, Literal

DECISIONS = {
    "=": operator.eq, "!=": operator.ne, "<": operator.lt, "<=": operator.le, ">": operator.gt, ">=": operator.ge,
    "floor": math.floor, "ceil": math.ceil, "trunc": math.trunc, "sign": lambda x: (x > 0) - (x < 0),
    "round": lambda x, digits: (1 if x > 0 else -1) * math.floor(abs(x) + Fraction(1, 2)),
    "round_even": lambda x, digits: round(x),
}  # fmt: skip
"""Functions that jump. The queries round only to integers."""

_ARITHMETIC = {
    "+": operator.add, "-": operator.sub, "*": operator.mul, "neg": operator.neg, "abs": abs, "not": operator.not_,
    "/": lambda a, b: Fraction(a) / b if b else None,
    "sqrt": lambda x: Fraction(math.isqrt(math.floor(x * 10**80)), 10**40) if x >= 0 else None,
}  # fmt: skip

_OF_VALUES = {
    "sum": sum, "min": min, "max": max, "avg": lambda values: Fraction(sum(values)) / len(values),
    "first": operator.itemgetter(0), "last": operator.itemgetter(-1),
}  # fmt: skip


@dataclass(frozen=True)
class Evaluator:
    """One way to evaluate a plan. It gives a true result unless it mixes or nudges.

    Attributes:
        ties: a permutation, in which every operator takes its tied rows.
        mixes: every second measure of an operator takes them in the opposite order.
        nudge: the first operand of each decision is off by this part of itself, unless it is a plain column.
    """

    ties: tuple[int, ...]
    mixes: bool = False
    nudge: Fraction = Fraction(0)

    def result(self, plan, table):
        return tuple(tuple(row.values()) for row in self._rows(plan, table))

    def _rows(self, plan, table):
        if isinstance(plan, op.Scan):
            return [row | ({plan.position: at} if plan.position else {}) for at, row in enumerate(table)]
        rows = self._rows(plan.input, table)
        match plan:
            case op.Filter():
                return [row for row in rows if self._value(plan.predicate, row)]
            case op.Project():
                return [{it.name: self._value(it.expr, row) for it in plan.columns} for row in rows]
            case op.Sort():
                return self._sorted(self._shuffled(rows), plan.keys)[plan.offset :][: plan.limit]
            case op.Aggregate():
                groups = self._groups(rows, [key.expr for key in plan.keys]) or (
                    {} if plan.keys else {(): []}
                )
                return [
                    dict(zip((it.name for it in plan.keys), key, strict=True))
                    | {it.name: self._aggregate(it, own) for it, own in self._ordered(plan, group)}
                    for key, group in groups.items()
                ]
        found = []
        for group in self._groups([dict(row) for row in rows], plan.partition).values():
            for measure, own in self._ordered(plan, group):
                for at, row in enumerate(own):
                    row[measure.name] = self._in_window(measure, own, at)
            found += group  # The prover reads the order of ties from that of the output.
        return found

    def _shuffled(self, rows):
        return [rows[at] for at in self.ties if at < len(rows)]

    def _groups(self, rows, keys):
        groups = {}
        for row in self._shuffled(rows):
            groups.setdefault(tuple(self._value(key, row) for key in keys), []).append(row)
        return groups

    def _ordered(self, plan, rows):
        for at, measure in enumerate(plan.measures):
            yield measure, self._sorted(rows[::-1] if self.mixes and at % 2 else rows, measure.order)

    def _sorted(self, rows, keys):
        return sorted(rows, key=lambda row: self._rank(row, keys))

    def _rank(self, row, keys):
        values = ((key, self._value(key.expr, row)) for key in keys)
        return [
            (-1 if key.nulls_first else 1, 0) if value is None else (0, -value if key.descending else value)
            for key, value in values
        ]

    def _aggregate(self, measure, rows):
        values = [self._value(measure.arg, row) if measure.arg else 1 for row in rows]
        values = [value for value in values if value is not None]
        if measure.function == "count":
            return len(values)
        return _OF_VALUES[measure.function](values) if values else None

    def _in_window(self, measure, rows, at):
        match measure.function:
            case "row_number":
                return at + 1
            case "rank":
                ranks = [self._rank(row, measure.order) for row in rows]
                return ranks.index(ranks[at]) + 1
            case "lag":
                at -= measure.offset
                return self._value(measure.arg, rows[at]) if 0 <= at < len(rows) else None
        before, after = (len(rows) if side is None else side for side in measure.frame)
        return self._aggregate(measure, rows[max(at - before, 0) : at + after + 1])

    def _value(self, expr, row):
        if isinstance(expr, Column):
            return row[expr.name]
        if isinstance(expr, Literal):
            return Fraction(expr.value) if expr.type == "number" else expr.as_python()
        args = [self._value(arg, row) for arg in expr.args]
        if expr.function == "is_null":
            return args[0] is None
        if expr.function == "case":
            return next((then for when, then in zip(args[::2], args[1::2], strict=False) if when), args[-1])
        if None in args:
            return None
        if self.nudge and expr.function in DECISIONS and not isinstance(expr.args[0], Column):
            args[0] *= 1 + self.nudge
        return (DECISIONS.get(expr.function) or _ARITHMETIC[expr.function])(*args)


def orders_in(plan):
    """How many orders of ties a prover could pick independently."""
    return sum(
        1 if isinstance(it, op.Sort) else len({m.order for m in getattr(it, "measures", ()) if m.order})
        for it in op.operators_of(plan)
    )


def true_results(plan, table):
    """Each result, with an order of ties that gives it. These are all results if the plan has at most one order."""
    rows = range(len(table))
    orders = permutations(rows) if orders_in(plan) else [tuple(rows)]
    return {Evaluator(ties).result(plan, table): ties for ties in orders}
