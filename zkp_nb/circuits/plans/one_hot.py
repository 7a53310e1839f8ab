"""Proves the flags of `get_dummies` without inverses (specification, lean circuits: one-hot flags)."""

from __future__ import annotations

from collections.abc import Collection, Sequence

from zkp_nb.circuits.plans.circuit import SMALL, Circuit
from zkp_nb.circuits.plans.constraints import IsZero
from zkp_nb.circuits.plans.leaks import bit_leak
from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.circuits.plans.terms import ZERO, Term
from zkp_nb.formats.cells.encoding import FIELD_MODULUS


def rewrite_one_hot_flags(circuit: Circuit, outputs: Collection[str]) -> None:
    """Lets the prover claim that every row has exactly one of some flags that these datasets show."""
    groups: dict[tuple[int, Term, Term], list[IsZero]] = {}
    for test in circuit.constraints:
        if isinstance(test, IsZero) and test.rows > SMALL and not test.term.products:
            flag = test.result.wire
            if flag and flag.dataset in outputs:
                tested = test.term - test.term.linear[1]
                groups.setdefault((test.rows, test.weight, tested), []).append(test)
    for (count, weight, _), tests in groups.items():
        if len({test.term.linear[1] % FIELD_MODULUS for test in tests}) == len(tests) > 1:
            _rewrite_if_chosen(Rows(circuit.space(count), weight), tests)


def _rewrite_if_chosen(rows: Rows, tests: Sequence[IsZero]) -> None:
    surplus = sum((test.result for test in tests), ZERO) - 1
    flags = f"the {len(tests)} flags that a step makes of one value"
    reveals = bit_leak(f"every row has one of {flags}", f"some row has none of {flags}")
    if not rows.circuit.prefer(
        0, 2, lambda: int(not rows.values(surplus).any()), reveals, allows=lambda: True
    ):
        return
    for test in tests:
        del rows.circuit.constraints[test]
        rows.require_zero(test.result * test.term)
    rows.require_zero(surplus)
