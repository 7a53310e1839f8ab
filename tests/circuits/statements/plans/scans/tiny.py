"""Gives tables of a few rows the circuits for aggregates of many."""

from contextlib import ExitStack, contextmanager
from unittest.mock import patch

from zkp_nb.circuits.plans import circuit
from zkp_nb.circuits.plans.scans import groups, tabulation
from zkp_nb.circuits.plans.statement import _circuit_of
from zkp_nb.proving.statements.plans import short_proofs, statement


@contextmanager
def as_many_rows(bounds=(2, 3, 5), tables=(5, 7)):
    """`bounds` and `tables` are the sizes on offer for groups and for combinations."""
    with ExitStack() as stack:
        for module in (circuit, statement):
            stack.enter_context(patch.object(module, "MANY_ROWS", 1))
        stack.enter_context(patch.object(short_proofs, "MAX_PROOF", 0))
        stack.enter_context(patch.object(groups, "BOUNDS", bounds))
        stack.enter_context(
            patch.multiple(tabulation, SIZES=tables, MIN_RATIO=0, MIN_COSTLY=1, MIN_SAVINGS=(1, 1))
        )
        stack.callback(_circuit_of.cache_clear)
        _circuit_of.cache_clear()
        yield
