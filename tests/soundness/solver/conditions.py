"""What the compiled programs of a row-wise statement require of one row, as polynomials in its cells."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from functools import cache
from math import prod
from operator import add, mul, sub
from typing import NamedTuple

from sympy import ZZ, ring
from sympy.polys.rings import PolyElement as Polynomial

from tests.soundness.search.system import RANGE_TABLE, Key, R
from zkp_nb.circuits.programs.expr import Expr
from zkp_nb.circuits.programs.program import Program

Witness = Mapping[int, int]
"""The cells of a row, by the number of their variable."""


class Condition(NamedTuple):
    """Modulo the prime, `value` lies in [0, size). A size of 1 makes an equation, any other a lookup."""

    value: Polynomial
    size: int

    @property
    def variables(self) -> set[int]:
        return variables_of(self.value)

    def holds(self, witness: Witness) -> bool:
        return evaluate(self.value, witness) < self.size


def variables_of(polynomial: Polynomial) -> set[int]:
    return {variable for variable, degree in enumerate(polynomial.degrees()) if degree > 0}


def monomials(polynomial: Polynomial) -> Iterator[tuple[int, list[int]]]:
    """The coefficient and the variables of each term. A square has its variable twice."""
    for powers, coefficient in polynomial.terms():
        yield int(coefficient), [variable for variable, power in enumerate(powers) for _ in range(power)]


def evaluate(polynomial: Polynomial, witness: Witness) -> int:
    terms = monomials(polynomial)
    return sum(factor * prod(witness[cell] for cell in cells) for factor, cells in terms) % R


class RowSystem:
    """The conditions on any one row. Anything that relates several rows fails an assertion.

    Args:
        names: of the committed columns.

    Attributes:
        columns: the column of each variable.
    """

    def __init__(self, programs: Sequence[Program], names: Mapping[Key, str], rows: int) -> None:
        labels = dict(names) | {
            ("aux", number, at): f"{aux.label}#{number}.{at}"
            for number, program in enumerate(programs)
            for at, aux in enumerate(program.aux)
            if aux.label != RANGE_TABLE
        }
        self.columns, self._rows = list(labels), rows
        challenges = sorted({label for program in programs for label in program.challenges})
        self.ring, *symbols = ring([*labels.values(), *challenges], ZZ)
        self._symbols = dict(zip([*labels, *challenges], symbols, strict=True))
        conditions = (own for number, program in enumerate(programs) for own in self._read(program, number))
        self.conditions = list(dict.fromkeys(conditions))

    def _read(self, program: Program, number: int) -> Iterator[Condition]:
        @cache
        def expand(expr: Expr) -> Polynomial:
            match expr.kind:
                case "c":
                    return self.ring(expr.value)
                case "ch":
                    return self._symbols[program.challenges[expr.value]]
                case "aux":
                    return self._symbols["aux", number, expr.value]
                case "op":
                    terms = program.operands[expr.value].terms
                    return sum(
                        expand(factor) * self._symbols[program.commitments[at]] for factor, at in terms
                    )
                case "pub":
                    public = program.public[expr.value]
                    assert (public.kind, public.extent.rows) == ("mask", self._rows), "all rows are alike"
                    return self.ring.one
            return {"+": add, "-": sub, "*": mul}[expr.kind](*map(expand, expr.args))

        for constraint in program.constraints:
            # A constraint with a helper column defines that column, for the lookup argument.
            if all(leaf.kind != "h" for leaf in constraint.leaves):
                yield from (Condition(part, 1) for part in self._unfold(expand(constraint)))
        assert len(program.sums) == bool(program.helpers), "the only sum is that of the lookups"
        for numerator, denominator in (pair for helper in program.helpers for pair in helper.fractions):
            table = program.aux[-1]
            assert table.label == RANGE_TABLE
            if any(leaf.kind == "aux" and program.aux[leaf.value] is table for leaf in numerator.leaves):
                continue
            value = expand(denominator) - self._symbols["range/gamma"]
            assert expand(numerator) == 1, "every row is looked up"
            lookup = Condition(value, table.extent.rows)
            assert max(lookup.variables) < len(self.columns), "a range lookup has no other challenge"
            yield lookup

    def _unfold(self, polynomial: Polynomial) -> list[Polynomial]:
        """Cells are committed before the challenges, so the coefficient of each power of these must be 0."""
        count, parts = len(self.columns), defaultdict(dict)
        for powers, coefficient in polynomial.terms():
            parts[powers[count:]][powers[:count] + (0,) * len(powers[count:])] = coefficient
        return [self.ring(terms) for terms in parts.values()]
