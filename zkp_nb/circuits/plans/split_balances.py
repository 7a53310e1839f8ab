"""Splits a balance that is too wide for a capped proof (specification, plans: split balances).

A balance with the amounts (count, sum of x, sum of y) states three equations for each key. Two balances with the same
weights and keys, and the amounts (count, sum of x) and (sum of y), state the same three, and can go into two proofs.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace
from typing import Final

from zkp_nb.circuits.plans.constraints import Balance, Constraint, PublicRows, Side, term_groups
from zkp_nb.circuits.plans.terms import Form
from zkp_nb.circuits.programs.program import element_budget

_HELPER_ELEMENTS: Final = 4
"""The elements of a proof that are left for helpers. Each operand takes at most two of the others."""


def split_balance(constraint: Constraint, max_proof: int) -> list[Constraint]:
    """Constraints that together are equivalent to this one. Most stay as they are."""
    if not (isinstance(constraint, Balance) and _can_split(constraint)):
        return [constraint]
    room = (element_budget(max_proof) - _HELPER_ELEMENTS) // 2
    count = len(constraint.left[0].amounts)
    parts: list[Constraint] = []
    start = 0
    for end in range(1, count):
        if _operand_count(_with_amounts(constraint, start, end + 1)) > room:
            parts.append(_with_amounts(constraint, start, end))
            start = end
    return [*parts, _with_amounts(constraint, start, count)]


def _can_split(balance: Balance) -> bool:
    if balance.is_wiring or balance.is_product or balance.copies or isinstance(balance.right, PublicRows):
        return False
    sides = (*balance.left, *balance.right)
    has_equal_amounts = len({len(side.amounts) for side in sides}) == 1
    return bool(balance.left) and has_equal_amounts and not any(side.is_public for side in sides)


def _with_amounts(balance: Balance, start: int, end: int) -> Balance:
    def narrow(sides: Iterable[Side]) -> tuple[Side, ...]:
        return tuple(side._replace(amounts=side.amounts[start:end]) for side in sides)

    return replace(balance, left=narrow(balance.left), right=narrow(balance.right))


def _operand_count(balance: Balance) -> int:
    """An estimate: one for the linear parts of terms that are folded together, and one for each factor of a product."""
    combinations = set[tuple[Form, ...]]()
    for terms in term_groups(balance):
        combinations.add(tuple(term.linear for term in terms))
        combinations.update((form,) for term in terms for _, factors in term.products for form in factors)
    return sum(any(wires for wires, _ in forms) for forms in combinations)
