"""The four kinds of constraint that plans are lowered to. Each is one task of the statement."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property
from typing import Final, NamedTuple, TypeAlias

import numpy as np

from zkp_nb.statements.plans import integers
from zkp_nb.statements.plans.integers import Integers
from zkp_nb.statements.plans.terms import ONE, Form, Term, Wire, evaluate, evaluate_words
from zkp_nb.statements.programs.builder import Builder
from zkp_nb.statements.programs.expr import Entry, Expr
from zkp_nb.statements.programs.sources import Cell, Source
from zkp_nb.statements.programs.witness import words
from zkp_nb.table import Table
from zkp_nb.table.cells import Cells

_FEW: Final = 32
"""A table is small beside one with this many times its rows."""


class Copy(NamedTuple):
    """Two committed columns between which a constraint only moves cells, so it does not rely on their type."""

    dataset: str
    column: int
    target: str
    target_column: int


@dataclass(frozen=True)
class Zero:
    """`weight * term` is 0 on every row, for each of the terms. Several terms are linear, and folded into one."""

    rows: int
    weight: Term
    terms: tuple[Term, ...]
    copies: tuple[Copy, ...] = ()


@dataclass(frozen=True)
class Nonnegative:
    """On rows of weight 1, the term lies in [0, 2^w), where w is `width` rounded up to whole limbs unless `exact`."""

    rows: int
    weight: Term
    term: Term
    width: int
    exact: bool = False


@dataclass(frozen=True)
class IsZero:
    """On rows of weight 1, `result` is 1 where the term is 0, and 0 elsewhere."""

    rows: int
    weight: Term
    term: Term
    result: Term


class Side(NamedTuple):
    """Each row adds `weight` times its amounts to the totals of its key. Keys and amounts are linear."""

    rows: int
    weight: Term
    key: tuple[Term, ...]
    amounts: tuple[Term, ...] = (ONE,)

    @property
    def is_public(self) -> bool:
        """Whether it reads no column."""
        return all(each.constant is not None for each in (self.weight, *self.key, *self.amounts))


@dataclass(frozen=True)
class Balance:
    """For every key, the left sides have the same totals as the right sides."""

    left: tuple[Side, ...]
    right: tuple[Side, ...]
    copies: tuple[Copy, ...] = ()

    @cached_property
    def tallied(self) -> list[Side]:
        """The sides that a program sums. The verifier sums the others, which are public."""
        sides = [*self.left, *self.right]
        return [each for each in sides if not each.is_public] or sides

    @cached_property
    def split(self) -> tuple[list[tuple[Side, bool]], list[Entry]]:
        """The tallied sides, each with whether it is on the left, and the others as fractions on the right.

        It is cached because a public table has thousands of sides, and packing compiles a balance many times.
        """
        own, tallied, entries = {*map(id, self.tallied)}, list[tuple[Side, bool]](), list[Entry]()
        for sides, left in ((self.left, True), (self.right, False)):
            for side in sides:
                if id(side) in own:
                    tallied.append((side, left))
                else:
                    factor = side.rows * side.weight.linear[1] * (-1 if left else 1)
                    amounts = tuple(factor * each.linear[1] for each in side.amounts)
                    entries.append((amounts, tuple(each.linear[1] for each in side.key)))
        return tallied, entries

    @property
    def distinct(self) -> int | None:
        """For a lookup of many rows in a small table, how many distinct values its fractions take at most."""
        *small, large = sorted(self.tallied, key=lambda each: each.rows)
        count = sum(each.rows for each in small)
        is_lookup = all(each.constant is not None for each in large.amounts)
        return 2 * count if is_lookup and 0 < _FEW * count <= large.rows else None


Constraint: TypeAlias = Zero | Nonnegative | IsZero | Balance


def packing_order(constraint: Constraint) -> tuple[int, int]:
    """A sort key for tasks. Packing is greedy, so the large ones come first and the small ones fill the gaps."""
    if isinstance(constraint, Balance):
        return -max(each.rows for each in constraint.tallied), 0
    if isinstance(constraint, Zero):
        return -constraint.rows, 3 if len({*constraint.terms[0].wires()}) > 1 else 4
    return -constraint.rows, 1 if isinstance(constraint, Nonnegative) else 2


def cells_of(
    wire: Wire, table: Table | None, read: Callable[[Cells], Integers] = integers.of_cells
) -> Integers:
    """The cells of a public column, or of a column of this table."""
    if wire.part in ("index", "first"):
        index = np.arange(wire.rows)
        return index if wire.part == "index" else (index < wire.column).astype(np.int64)
    assert table is not None
    return read(next(it.cells for it in table.columns[wire.column].parts if it.label == wire.part))


class Compiler:
    """Adds constraints to a program.

    Args:
        witnesses: the witness table of each row count.
        tables: some table of each row count.
    """

    def __init__(self, builder: Builder, witnesses: Mapping[int, str], tables: Mapping[int, str]) -> None:
        self._builder, self._witnesses, self._tables = builder, witnesses, tables

    def add(self, constraint: Constraint) -> None:
        """Adds one."""
        copies, table = (
            constraint.copies if isinstance(constraint, Zero | Balance) else (),
            self._builder.table,
        )
        with self._builder.copying(
            [table(each.dataset).columns[each.column] for each in copies],
            [table(each.target).columns[each.target_column] for each in copies],
        ):
            self._add(constraint)

    def _add(self, constraint: Constraint) -> None:
        if isinstance(constraint, Balance):
            self._balance(constraint)
            return
        builder, rows = self._builder, constraint.rows
        source, weight = self._source(rows), self._term(constraint.weight)
        match constraint:
            case Zero(terms=(term,)):
                builder.require(source, weight * self._term(term))
            case Zero(terms=terms):
                builder.require(source, weight * self._folded(terms, builder.challenge("plan/delta")))
            case Nonnegative(term=term, width=width, exact=exact):
                builder.certified(weight, lambda: self._values(constraint.weight, rows))
                expr = self._term(term)
                (builder.range if exact else builder.nonnegative)(
                    source, expr, width, weight, lambda: self._words(term, rows)
                )
            case IsZero(term=term, result=result):

                def live() -> Integers:
                    return integers.multiply(self._values(term, rows), self._values(constraint.weight, rows))

                expr, bit = self._term(term), self._term(result)
                inverse = builder.aux(source, "inverse", lambda: integers.inverses(live()))
                builder.require(source, weight * bit * expr)
                builder.require(source, weight * (expr * inverse + bit - 1))

    def _balance(self, balance: Balance) -> None:
        family, (tallied, entries) = self._builder.family(), balance.split
        family.distinct = balance.distinct
        for side, left in tallied:
            key = self._folded(side.key, family.alpha)
            amount = self._folded(side.amounts, self._builder.challenge("plan/delta"))
            family.tally(self._source(side.rows), key, self._term(side.weight) * amount, left=left)
        family.listed(entries, self._builder.challenge("plan/delta"))

    def _source(self, rows: int) -> Source:
        return self._builder.table(self._tables[rows])

    def _cell(self, wire: Wire) -> Cell:
        source = self._builder.table(wire.dataset or self._witnesses[wire.rows])
        return source.columns[wire.column].cell(wire.part)

    def _values(self, term: Term, rows: int) -> Integers:
        return evaluate(term, rows, lambda wire: cells_of(wire, self._table(wire)))

    def _words(self, term: Term, rows: int) -> Integers:
        return evaluate_words(term, rows, lambda wire: cells_of(wire, self._table(wire), words))

    def _table(self, wire: Wire) -> Table | None:
        return None if wire.part in ("index", "first") else self._cell(wire).source.table

    def _term(self, term: Term) -> Expr:
        total = self._form(term.linear)
        for factor, forms in term.products:
            product = self._builder.constant(factor)
            for form in forms:
                product = product * self._form(form)
            total = total + product
        return total

    def _form(self, form: Form) -> Expr:
        if len(form[0]) == 1:  # the plain column, so that all its uses share one operand
            ((wire, factor),), constant = form
            return self._combined([(self._builder.constant(1), (((wire, 1),), 0))]) * factor + constant
        return self._combined([(self._builder.constant(1), form)])

    def _folded(self, terms: Sequence[Term], challenge: Expr) -> Expr:
        assert not any(term.products for term in terms)
        powers = self._builder.powers(challenge, len(terms))
        return self._combined([(power, term.linear) for power, term in zip(powers, terms, strict=True)])

    def _combined(self, forms: Sequence[tuple[Expr, Form]]) -> Expr:
        """A sum of linear forms with scalar coefficients. All committed columns in it make one operand."""
        builder = self._builder
        total, committed = builder.constant(0), dict[Wire, Expr]()
        for scalar, (wires, constant) in forms:
            total = total + scalar * constant
            for wire, factor in wires:
                if wire.part == "index":
                    total = total + scalar * factor * builder.index(self._source(wire.rows))
                elif wire.part == "first":
                    total = total + scalar * factor * builder.first(self._source(wire.rows), wire.column)
                else:
                    committed[wire] = scalar * factor + committed.get(wire, 0)
        terms = [(scalar, self._cell(wire)) for wire, scalar in committed.items()]
        return total + builder.operand("plan", terms) if terms else total
