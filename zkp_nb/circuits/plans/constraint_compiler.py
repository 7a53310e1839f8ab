"""Compiles the constraints of a plan into a program."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from functools import cache
from itertools import starmap
from typing import TYPE_CHECKING

from zkp_nb.circuits.plans import integers
from zkp_nb.circuits.plans.constraints import (
    Balance,
    Constraint,
    IsZero,
    Nonnegative,
    ShuffleRows,
    Side,
    Zero,
    cells_of,
)
from zkp_nb.circuits.plans.integers import Integers
from zkp_nb.circuits.plans.ordered_balances import base_of_weights, powers_by_dead_rows
from zkp_nb.circuits.plans.shuffle_sums import shuffle_sums
from zkp_nb.circuits.plans.terms import Form, Term, Wire, evaluate, evaluate_words
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.programs.expr import Expr
from zkp_nb.circuits.programs.pool import POOLED_ROWS
from zkp_nb.circuits.programs.sources import Cell, Placed
from zkp_nb.circuits.programs.witness import words
from zkp_nb.formats.cells.encoding import FIELD_MODULUS, Cells

if TYPE_CHECKING:
    from zkp_nb.table import Table


class Compiler:
    """Adds constraints to a program. If none `reads_positions`, its tables may be ranges of rows, for their witness.

    Args:
        witnesses: the witness table of each row count.
        tables: some table of each row count.
        plain: see `plain_wires`; None for version 1.
    """

    def __init__(
        self, builder: Builder, witnesses: Mapping[int, str], tables: Mapping[int, str],
        plain: Collection[Wire] | None = None,
    ) -> None:  # fmt: skip
        self._builder, self._witnesses, self._tables, self._plain = builder, witnesses, tables, plain

    def add(self, constraint: Constraint) -> None:
        """Adds one constraint."""
        copies, table = (
            constraint.copies if isinstance(constraint, Zero | Balance) else (),
            self._builder.table,
        )
        with self._builder.copy_scope(
            [table(each.dataset).columns[each.column] for each in copies],
            [table(each.target).columns[each.target_column] for each in copies],
        ):
            self._add(constraint)

    def _add(self, constraint: Constraint) -> None:
        if isinstance(constraint, Balance):
            (self._compile_wiring if constraint.is_wiring else self._add_balance)(constraint)
            return
        builder, rows = self._builder, constraint.rows
        source, weight = self._source(rows), self._term_expr(constraint.weight)
        match constraint:
            case Zero(terms=(term,)):
                builder.require(source, weight * self._term_expr(term))
            case Zero(terms=terms):
                builder.require(source, weight * self._fold(terms, builder.challenge("plan/delta")))
            case Nonnegative(term=term, width=width, exact=exact):
                builder.assume_bit(weight, lambda: self._values(constraint.weight, rows))
                arguments = source, self._term_expr(term), width, weight, lambda: self._words(term, rows)
                if self._plain is not None and rows <= POOLED_ROWS:
                    builder.pooled_range_check(*arguments, exact=exact)
                else:
                    (builder.range if exact else builder.nonnegative)(*arguments)
            case IsZero(term=term, result=result):

                def live() -> Integers:
                    return integers.multiply(self._values(term, rows), self._values(constraint.weight, rows))

                expr, bit = self._term_expr(term), self._term_expr(result)
                inverse = builder.aux(source, "inverse", lambda: integers.inverses(live()))
                builder.require(source, weight * bit * expr)
                builder.require(source, weight * (expr * inverse + bit - 1))

    def _add_balance(self, balance: Balance) -> None:
        if balance.is_product:
            self._builder.cancel(self._outer_product(balance.left) - self._outer_product([*balance.right]))
            return
        if balance.is_shift:
            self._add_shift(*balance.left, *balance.right)
            return
        if balance.is_ordered:
            self._add_ordered(*balance.left, *balance.right)
            return
        if isinstance(balance.right, ShuffleRows) and balance.right.is_summed:
            self._add_shuffle_sums(balance.left[0], balance.right)
            return
        if self._plain is not None and not balance.split[1] and self._try_cheap_balance(balance):
            return
        # With one challenge for all keys, a key that several balances have is one operand.
        family = self._builder.family(None if self._plain is None else "plan/alpha")
        tallied, entries = balance.split
        family.distinct = balance.max_distinct
        folded = cache(self._fold)  # The sides of a matrix product have the same amounts.
        for side, left in tallied:
            key = self._fold(side.key, family.alpha)
            amount = folded(side.amounts, self._builder.challenge("plan/delta"))
            family.tally(self._source(side.rows), key, self._term_expr(side.weight) * amount, left=left)
        family.add_public(entries, self._builder.challenge("plan/delta"))

    def _add_shift(self, before_last: Side, after_first: Side) -> None:
        """Adds a balance whose keys begin with a position, so that its rows can be compared in place."""
        source, alpha = self._source(before_last.rows), self._builder.challenge("plan/alpha")
        ahead, own = (self._fold(side.key[1:], alpha) for side in (before_last, after_first))
        self._builder.equate_with_next_row(source, ahead, own)

    def _add_ordered(self, ours: Side, theirs: Side) -> None:
        """Adds an ordered balance. Its right side has all rows."""
        builder, source, target = self._builder, self._source(ours.rows), self._source(theirs.rows)
        rho = base_of_weights([self._describe_side(ours), self._describe_side(theirs)])
        inverse = pow(rho, -1, FIELD_MODULUS)

        def corrections() -> Cells:
            return powers_by_dead_rows(inverse, self._values(ours.weight, ours.rows) == 0)

        live = self._term_expr(ours.weight)
        correction = builder.aux(source, "order", corrections)
        builder.require_in_first_row(source, correction - 1)
        builder.equate_with_next_row(source, correction * (live + (1 - live) * inverse), correction)
        own, shown = (self._fold(side.key, builder.challenge("plan/alpha")) for side in (ours, theirs))
        builder.equate_power_sums((source, correction * live * own), (target, shown), rho)

    def _describe_side(self, side: Side) -> list[object]:
        """Returns the rows and the linear terms of a side, with each column named by the id of its table."""

        def describe(wire: Wire, factor: int) -> list[object]:
            if wire.part in ("index", "first"):
                return [factor, "", wire.column, wire.part, wire.step]
            cell = self._cell(wire)
            return [factor, cell.source.dataset, cell.column, wire.part, wire.step]

        terms = (side.weight, *side.key)
        assert not any(term.products for term in terms)
        forms = (term.linear for term in terms)
        return [side.rows, *([constant, *starmap(describe, wires)] for wires, constant in forms)]

    def _add_shuffle_sums(self, side: Side, public: ShuffleRows) -> None:
        """Adds the balance of a shuffle. Its side has all rows, and as its key their number and witness columns."""
        weights, sums = shuffle_sums(public.shuffle, self._witnesses[side.rows], by_powers=public.is_lean)
        for column, total in zip(side.key[1:], sums, strict=True):
            source, value = self._source(side.rows), self._term_expr(column)
            if public.is_lean:
                self._builder.require_power_sum(source, value, weights.rho, total)
            else:
                self._builder.require_weighted_sum(source, value, weights, total)

    def _outer_product(self, sides: Sequence[Side]) -> Expr:
        weights = self._fold([side.weight for side in sides], self._builder.challenge("plan/alpha"))
        amounts = self._fold(sides[0].amounts, self._builder.challenge("plan/delta"))
        return self._builder.apply_mask(self._source(sides[0].rows), weights * amounts)

    def _compile_wiring(self, balance: Balance) -> None:
        builder, (table,) = self._builder, balance.left
        family, delta = builder.family("plan/alpha"), builder.challenge("plan/delta")
        family.distinct = table.rows
        amount = self._term_expr(table.weight) * self._fold(table.amounts, delta)
        family.tally(self._source(table.rows), self._term_expr(*table.key), amount, left=True)
        forms = [
            (family.reciprocal(self._term_expr(*side.key)) * power, term.linear)
            for side in balance.right
            for power, term in zip(builder.powers(delta, len(side.amounts)), side.amounts, strict=True)
        ]
        family.subtract(self._source(1), self._sum_forms(forms))

    def _try_cheap_balance(self, balance: Balance) -> bool:
        """Adds a balance that has one key, or few keys and many rows, in a cheaper form. Returns whether it is one."""
        builder, (sides, _) = self._builder, balance.split
        has_one_key = len({side.key for side, _ in sides}) == 1 and all(
            term.constant is not None for term in sides[0][0].key
        )
        if not (has_one_key or balance.has_few_keys):
            return False
        amounts = [self._fold(side.amounts, builder.challenge("plan/delta")) for side, _ in sides]
        rows = [
            (self._source(side.rows), self._term_expr(side.weight), amount if left else 0 - amount)
            for (side, left), amount in zip(sides, amounts, strict=True)
        ]
        if has_one_key:
            terms = (builder.apply_mask(source, weight * amount) for source, weight, amount in rows)
            builder.cancel(sum(terms, builder.constant(0)))
        else:
            keys = (self._fold(side.key, builder.challenge("plan/alpha")) for side, _ in sides)
            builder.require_totals_cancel(
                [(it[0], it[1], key, it[2]) for it, key in zip(rows, keys, strict=True)]
            )
        return True

    def _source(self, rows: int) -> Placed:
        return self._builder.table(self._tables[rows])

    def _cell(self, wire: Wire) -> Cell:
        source = self._builder.table(wire.dataset or self._witnesses[wire.rows])
        return source.columns[wire.column].cell(wire.part)

    def _values(self, term: Term, rows: int) -> Integers:
        return evaluate(term, self._source(rows).extent.rows, self._cells)

    def _words(self, term: Term, rows: int) -> Integers:
        return evaluate_words(term, self._source(rows).extent.rows, self._word_cells)

    def _cells(self, wire: Wire) -> Integers:
        return cells_of(wire, self._table(wire))

    def _word_cells(self, wire: Wire) -> Integers:
        return cells_of(wire, self._table(wire), words)

    def _table(self, wire: Wire) -> Table | None:
        return None if wire.part in ("index", "first") else self._cell(wire).source.table

    def _term_expr(self, term: Term) -> Expr:
        return self._plus_products(self._form_expr(term.linear), term)

    def _plus_products(self, total: Expr, term: Term) -> Expr:
        for factor, forms in term.products:
            product = self._builder.constant(factor)
            for form in forms:
                product = product * self._form_expr(form)
            total = total + product
        return total

    def _form_expr(self, form: Form) -> Expr:
        if len(form[0]) == 1:  # the plain column, so that all its uses share one operand
            ((wire, factor),), constant = form
            return self._sum_forms([(self._builder.constant(1), (((wire, 1),), 0))]) * factor + constant
        return self._sum_forms([(self._builder.constant(1), form)])

    def _fold(self, terms: Sequence[Term], challenge: Expr) -> Expr:
        powers = self._builder.powers(challenge, len(terms))
        total = self._sum_forms([(power, term.linear) for power, term in zip(powers, terms, strict=True)])
        for power, term in zip(powers, terms, strict=True):
            if term.products:
                total = total + power * self._plus_products(self._builder.constant(0), term)
        return total

    def _sum_forms(self, forms: Sequence[tuple[Expr, Form]]) -> Expr:
        """A sum of linear forms with scalar coefficients. All committed columns in it make one operand."""
        builder = self._builder
        total, committed = builder.constant(0), dict[Wire, Expr]()
        for scalar, (wires, constant) in forms:
            if constant:
                total = total + scalar * constant
            for wire, factor in wires:
                if wire.part == "index":
                    total = total + scalar * factor * builder.index(self._source(wire.rows))
                elif wire.part == "first":
                    total = total + scalar * factor * builder.first(self._source(wire.rows), wire.column)
                else:
                    committed[wire] = scalar * factor + committed.get(wire, 0)
        if self._plain is not None and all(wire in self._plain for wire in committed):
            return sum((scalar * self._operand({wire: 1}) for wire, scalar in committed.items()), total)
        return total + self._operand(committed) if committed else total

    def _operand(self, scalars: Mapping[Wire, Expr | int]) -> Expr:
        builder = self._builder
        terms = [
            (
                scalar if wire.step == 1 else builder.inverse(builder.constant(wire.step)) * scalar,
                self._cell(wire),
            )
            for wire, scalar in scalars.items()
        ]
        return builder.operand("plan", terms)
