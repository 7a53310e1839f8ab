"""Moves constraints on columns with few values to a table of their distinct combinations.

It rewrites the finished constraints and uses nothing of their meaning. So types, predicates and the aggregates over
any number of filters all share one pass over the rows.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import replace
from functools import cache, partial
from typing import Final

from zkp_nb.circuits.plans import integers
from zkp_nb.circuits.plans.circuit import Circuit, Space
from zkp_nb.circuits.plans.constraints import (
    Balance,
    Constraint,
    IsZero,
    Nonnegative,
    PublicRows,
    Side,
    Zero,
    rows_of,
    wires_of,
)
from zkp_nb.circuits.plans.integers import Integers, Places
from zkp_nb.circuits.plans.leaks import Leak
from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.circuits.plans.scans.combinations import Candidate, Combinations, Selection
from zkp_nb.circuits.plans.scans.groups import cells_at, one_row_of_each
from zkp_nb.circuits.plans.terms import ONE, ZERO, Form, Term, Wire
from zkp_nb.util.arrays import np

SIZES: Final = (256, 4096)
"""The rows of a table of combinations."""

MIN_RATIO: Final = 32
"""A space has at least this many rows for each row of its table."""

MAX_FORMS: Final = 96
"""Linear forms in the amounts of a table's balance. Each may be an operand, and a balance must fit one proof."""

MAX_SHARED: Final = 16
"""Tables with so few columns share the proof of their space, whose limbs suit their range checks."""

MIN_COSTLY: Final = 4
"""With fewer lookups and inversions on a row, a table saves too little for the bytes that it adds."""

MIN_SAVINGS: Final = (3, 2)
"""For each table of a space, the lookups and inversions that it must replace."""


def tabulate(space: Space, datasets: Sequence[str]) -> None:
    """Lets the prover choose sets of columns of a large space, and moves all that reads only one set.

    Args:
        datasets: the ids of the inputs in the order of the plan, and then that of the output.
    """
    circuit, ties, before = space.circuit, list[Balance](), {*space.circuit.constraints}
    if (
        circuit.scans != "all"
        or sum(candidate.is_costly for candidate in _candidates(circuit, space.rows)) < MIN_COSTLY
    ):
        return
    for least in MIN_SAVINGS:
        if not (table := _choose_table(space, datasets, least)):
            break
        ties.append(table.move_constraints())
    if sum(len(side.key) - 1 + len(side.amounts) for balance in ties for side in balance.right) <= MAX_SHARED:
        circuit.task_rows |= {
            moved: max(space.rows, rows_of(moved)) for moved in circuit.constraints.keys() - before
        }
    for balance in ties:
        circuit.add(balance)


def _choose_table(space: Space, datasets: Sequence[str], least: int) -> _Table | None:
    circuit, sizes = space.circuit, [size for size in SIZES if MIN_RATIO * size <= space.rows]
    candidates = [*_candidates(circuit, space.rows)]
    if not sizes or sum(candidate.is_costly for candidate in candidates) < least:
        return None
    combinations = Combinations(space)

    @cache
    def selection() -> Selection | None:
        circuit.check_whole()
        return None if circuit.hides_magnitudes else combinations.select(candidates, sizes[-1], least)

    def pick_size() -> int:
        return sum(size < chosen.combinations for size in sizes) if (chosen := selection()) else len(sizes)

    def pick_wire(wire: Wire) -> int:
        return int(wire in chosen.wires) if (chosen := selection()) else 0

    def size_leak(chosen: int) -> Leak | None:
        if chosen < len(sizes) or circuit.hides_magnitudes:
            return None
        text = f"the number of different combinations of values that a step reads in {space.rows:,} rows is {{range}}"
        return Leak(text, sizes[-1] + 1)

    def wire_leak(wire: Wire, is_taken: int) -> Leak:
        column = (wire.dataset, wire.column) if wire.dataset else None
        low = f"{sizes[at - 1] + 1:,} to" if at else "at most"
        if is_taken:
            return Leak(
                f"{{subject}} is in a set of values with {low} {sizes[at]:,} combinations", column=column
            )
        return Leak(f"{{subject}} is in a set of values with over {sizes[-1]:,} combinations", column=column)

    at = circuit.choose(len(sizes) + 1, pick_size, size_leak)
    if at == len(sizes):
        return None
    # Not by dataset id: the witness is computed before the output has one.
    offered = sorted(
        {wire for candidate in candidates for wire in candidate.wires},
        key=lambda wire: (["", *datasets].index(wire.dataset), wire[1:]),
    )
    wires = [
        wire for wire in offered if circuit.choose(2, partial(pick_wire, wire), partial(wire_leak, wire))
    ]
    return _Table(space, circuit.space(sizes[at]), wires, combinations)


def _candidates(circuit: Circuit, rows: int) -> Iterator[Candidate]:
    """What each constraint, or side of a balance, must find in a table to move there."""
    for constraint in filter(_may_move, circuit.constraints):
        if isinstance(constraint, Balance):
            sides = (side for side in constraint.summed_sides if side.rows == rows)
            parts = [(_wires_in([side.weight, *side.key]), bool(_wires_in(side.key))) for side in sides]
        else:
            parts = [([*wires_of(constraint)], not isinstance(constraint, Zero))] * (constraint.rows == rows)
        for wires, is_costly in parts:
            if wires and all(wire.part not in ("index", "first") for wire in wires):
                yield Candidate(tuple(wires), is_costly)


def _may_move(constraint: Constraint) -> bool:
    if isinstance(constraint, Balance):  # Its special forms assume more of their sides.
        return constraint == Balance(constraint.left, constraint.right, is_weighted=constraint.is_weighted)
    return not (isinstance(constraint, Zero) and constraint.copies)


def _wires_in(terms: Iterable[Term]) -> list[Wire]:
    return [wire for term in terms for wire in term.wires()]


class _Table:
    """A row for each combination of some columns, with totals over the rows that have it.

    Spare rows repeat the first combination, with totals of 0. All holds in the field, so intervals play no part.
    """

    def __init__(
        self, source: Space, table: Space, wires: Sequence[Wire], combinations: Combinations
    ) -> None:
        self._source, self._table, self._circuit = source, table, source.circuit
        self._places = cache(lambda: np.minimum(combinations.number_rows(wires), table.rows - 1))

        @cache
        def examples() -> Places:
            return np.maximum(one_row_of_each(self._places(), table.rows), 0)

        def cells(wire: Wire) -> Integers:
            return cells_at(Rows(source), source.term(wire, 0, 0), examples())

        self._copies = {wire: table.wire(0, 0, partial(cells, wire)) for wire in wires}
        self._totals: dict[Term, Term] = {}
        self._total(ONE)  # Counts cannot cancel, so they show that the table has every combination.

    def move_constraints(self) -> Balance:
        """Returns the balance that ties the table to the rows, which the caller must add."""
        circuit, constraints = self._circuit, [*self._circuit.constraints]
        circuit.constraints.clear()
        for constraint in constraints:
            circuit.add(self._move(constraint) if _may_move(constraint) else constraint)
        key = (*(self._source.term(wire, 0, 0) for wire in self._copies), ZERO)
        rows = Side(self._source.rows, ONE, key, (*self._totals,))
        table = Side(self._table.rows, ONE, (*self._copies.values(), ZERO), (*self._totals.values(),))
        return Balance((rows,), (table,))

    def _has(self, wires: Collection[Wire]) -> bool:
        return bool(wires) and all(wire in self._copies for wire in wires)

    def _move(self, constraint: Constraint) -> Constraint:
        if isinstance(constraint, Balance):
            left, right = (*map(self._move_side, constraint.left),), constraint.right
            if not isinstance(right, PublicRows):
                right = (*map(self._move_side, right),)
            return replace(constraint, left=left, right=right)
        if not self._has([*wires_of(constraint)]):
            return constraint
        rows, weight = self._table.rows, self._copy(constraint.weight)
        match constraint:
            case Zero(terms=terms):
                return Zero(rows, weight, (*map(self._copy, terms),))
            case IsZero(term=term, result=result):
                return IsZero(rows, weight, self._copy(term), self._copy(result))
            case Nonnegative(term=term):
                if weight.constant is None:  # A spare row of weight -1 would cancel the lookup of another.
                    self._circuit.add(Zero(rows, ONE, (weight * (weight - 1),)))
                return replace(constraint, rows=rows, weight=weight, term=self._copy(term))

    def _move_side(self, side: Side) -> Side:
        forms = sum(term.form_count for term in (*side.amounts, *self._totals))
        if forms > MAX_FORMS or not self._has(_wires_in([side.weight, *side.key])):
            return side
        key, amounts = (*map(self._copy, side.key),), (*map(self._sum, side.amounts),)
        return Side(self._table.rows, self._copy(side.weight), key, amounts)

    def _copy_form(self, form: Form) -> Form:
        return (sum((self._copies[wire] * factor for wire, factor in form[0]), ZERO) + form[1]).linear

    def _copy(self, term: Term) -> Term:
        products = tuple((factor, (*map(self._copy_form, forms),)) for factor, forms in term.products)
        return Term(self._copy_form(term.linear), 0, 0, self._table, products)

    def _sum(self, amount: Term) -> Term:
        """The sum of a term over the rows of each combination. Factors that the table has are taken out."""
        wires, constant = amount.linear
        linear, products = self._total(ONE) * constant, []
        for factor, forms in (*([(1, ((wires, 0),))] if wires else []), *amount.products):
            known = [form for form in forms if self._has([wire for wire, _ in form[0]])]
            total = self._total(_product([form for form in forms if form not in known]))
            if known:
                products.append((factor, (*map(self._copy_form, known), total.linear)))
            else:
                linear += total * factor
        return Term(linear.linear, 0, 0, self._table, tuple(products))

    def _total(self, term: Term) -> Term:
        if term not in self._totals:
            self._totals[term] = self._table.wire(
                0, 0, lambda: integers.sum_by(self._source.values(term), self._places(), self._table.rows)
            )
        return self._totals[term]


def _product(forms: Sequence[Form]) -> Term:
    if len(forms) < 2:
        return Term(forms[0], 0, 0) if forms else ONE
    return Term(ZERO.linear, 0, 0, products=((1, tuple(forms)),))
