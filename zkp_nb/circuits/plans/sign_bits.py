"""Multiplies the bits of comparisons with the same term without a constraint (specification, lean circuits).

If `p` is `x <= 30` and `q` is `x <= 60`, then `p q = p` on every row. So a `CASE` over such bounds is linear.
"""

from __future__ import annotations

from collections.abc import Mapping

from zkp_nb.circuits.plans.terms import ZERO, Form, Term, Wire, lift


def multiply_out(term: Term, signs: Mapping[Form, Term]) -> Term | None:
    """Returns a linear term that equals this one on every row, or None if some product needs a constraint.

    Args:
        signs: bits that are proven on all rows to be `t >= 0`, each with its `t`.
    """
    total = Term(term.linear, 0, 0, term.home)
    for coefficient, (first, *others) in term.products:
        product: Term | None = Term(first, 0, 0, term.home)
        for form in others:
            product = product and _multiply_forms(product, Term(form, 0, 0, term.home), signs)
        if product is None:
            return None
        total += product * coefficient
    return total.within(term.low, term.high)


def _multiply_forms(left: Term, right: Term, signs: Mapping[Form, Term]) -> Term | None:
    (left_wires, left_constant), (right_wires, right_constant) = left.linear, right.linear
    total = left * right_constant + right * left_constant - lift(left_constant * right_constant)
    for left_wire, left_factor in left_wires:
        for right_wire, right_factor in right_wires:
            both = _multiply_bits(_as_term(left_wire, left), _as_term(right_wire, right), signs)
            if both is None:
                return None
            total += both * (left_factor * right_factor)
    return total


def _as_term(wire: Wire, like: Term) -> Term:
    return Term((((wire, 1),), 0), 0, 1, like.home)


def _multiply_bits(p: Term, q: Term, signs: Mapping[Form, Term]) -> Term | None:
    if p.linear not in signs or q.linear not in signs:
        return None
    s, t = signs[p.linear], signs[q.linear]
    if (excess := (s - t).constant) is not None:
        return q if excess >= 0 else p
    if (total := (s + t).constant) is not None:
        # They cannot both be negative if their sum is at least -1. Otherwise at least one is.
        return p + q - 1 if total >= -1 else ZERO
    return None
