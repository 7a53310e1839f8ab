"""Changes of a column of which only the tables tell all constants."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace

from zkp_nb.circuits.statement import Statement
from zkp_nb.formats.cells.columns import Column
from zkp_nb.proving.bound_table import BoundTable, source_of
from zkp_nb.proving.claim import Claim, of_a_parent
from zkp_nb.table.rounding import fitting


def by_table(text: str, into: str, claim: Callable[[BoundTable], Claim]) -> Claim:
    """A change of a column that only the table tells of which it is one."""

    state = of_a_parent(lambda parent, child: stated_of(claim(parent), parent, child))
    return Claim(text, state, changes=(into,), makes=lambda table: made_of(claim(table), table))


def to_its_digits(into: str, claim: Callable[..., Claim]) -> Claim:
    """What nobody rounded: with as many digits as the column has."""

    def state(parent: BoundTable, child: BoundTable) -> Statement:
        type_ = source_of(child).column(into).type
        if type_.kind == "float64":  # refused, with the advice to keep so many digits
            type_ = fitting(child.table.column(into))
        return stated_of(claim(digits=type_.scale or 0), parent, child)

    return Claim(
        f"calculated({into!r})",
        of_a_parent(state),
        changes=(into,),
        rounds=lambda table, digits: made_of(claim(digits=digits), table),
    )


def stated_of(claim: Claim, parent: BoundTable, child: BoundTable) -> Statement:
    """The statement of a claim about these two."""
    return claim.state(replace(child, parents=(parent,)))


def made_of(claim: Claim, table: BoundTable) -> Column:
    """The column that a change makes of a table."""
    assert claim.makes is not None
    return claim.makes(table)
