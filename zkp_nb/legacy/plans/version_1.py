"""The tasks of version 1, which were packed into proofs of 1,024 bytes, and its narrow range checks."""

from __future__ import annotations

from collections.abc import Container, Iterator, Mapping, Sequence
from dataclasses import replace
from functools import partial
from typing import Final

from zkp_nb.circuits.plans.circuit import SMALL, Circuit
from zkp_nb.circuits.plans.constraint_compiler import Compiler
from zkp_nb.circuits.plans.constraints import Balance, Constraint, Nonnegative, Zero, rows_of
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.programs.packing import Task
from zkp_nb.circuits.wording import listed
from zkp_nb.errors import StatementError

NARROW: Final = 32
"""The width of all range checks of a space that the statement lists as narrow."""


def narrowable(circuit: Circuit) -> tuple[int, ...]:
    """The row counts of the large spaces that have range checks of more than `NARROW` bits."""
    checks = (constraint for constraint in circuit.constraints if isinstance(constraint, Nonnegative))
    return tuple(sorted({check.rows for check in checks if check.width > NARROW and check.rows > SMALL}))


def packed_tasks(
    circuit: Circuit, witnesses: Mapping[int, str], tables: Mapping[int, str], narrow: tuple[int, ...]
) -> list[Task]:
    """One task for each constraint. Raises `StatementError` unless `narrow` is a subsequence of `narrowable`."""
    if narrow != tuple(rows for rows in narrowable(circuit) if rows in narrow):
        raise StatementError("The parameters of the statement do not fit its plan.")

    def task(constraint: Constraint, builder: Builder) -> None:
        Compiler(builder, witnesses, tables).add(_narrowed(constraint, narrow))

    return [partial(task, constraint) for constraint in sorted(circuit.constraints, key=_packing_order)]


def _narrowed(constraint: Constraint, narrow: Container[int]) -> Constraint:
    if isinstance(constraint, Nonnegative) and constraint.rows in narrow:
        return replace(constraint, width=min(constraint.width, NARROW))
    return constraint


def _packing_order(constraint: Constraint) -> tuple[int, int]:
    if isinstance(constraint, Balance):
        return -rows_of(constraint), 0
    if isinstance(constraint, Zero):
        return -constraint.rows, 3 if len({*constraint.terms[0].wires()}) > 1 else 4
    return -constraint.rows, 1 if isinstance(constraint, Nonnegative) else 2


def narrow_clauses(circuit: Circuit, narrow: Sequence[int]) -> Iterator[str]:
    """What the choice of narrow spaces discloses."""
    wide = [rows for rows in narrowable(circuit) if rows not in narrow]
    for counts, clause in (
        (narrow, f"all compared differences and gaps between keys are below 2^{NARROW}"),
        (wide, f"some compared difference or gap between keys reaches 2^{NARROW}"),
    ):
        if counts:
            yield f"in tables of {listed(f'{rows:,}' for rows in counts)} rows, {clause}"
