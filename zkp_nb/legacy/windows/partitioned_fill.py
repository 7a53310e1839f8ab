"""Filling nulls from other rows with the same key: what it needs in addition to the chains of `partitioned`.

A row that has a value also points to the previous row, but takes nothing from it. So each row states whether
it takes the previous row's value, and the previous row must state the same.
"""

from __future__ import annotations

from zkp_nb.circuits.gadgets.equations import Equations
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.programs.expr import Expr
from zkp_nb.circuits.programs.sources import Source, SourceColumn, common_unit_factors
from zkp_nb.legacy.gadgets.chains import SLOTS, ChainPayload, Chains
from zkp_nb.legacy.witness import no_witness


def keep_values(builder: Builder, theirs: SourceColumn, ours: SourceColumn, there: Expr) -> None:
    """Rows with a key and a value keep that, and cells without a value are 0.

    Args:
        there: the bit of the rows with a key.
    """
    missing = builder.null(theirs)
    equations = Equations(builder, theirs.source, ours.source)
    equations.equal(ours, theirs)
    equations.close(builder.both(there, builder.negate(missing)))
    equations = Equations(builder, theirs.source, ours.source)
    for part in theirs.parts:
        equations.add([(1, theirs.cell(part))])
    equations.close(missing)


def fill_nulls(
    builder: Builder, chains: Chains, known: Source, theirs: SourceColumn, ours: SourceColumn, alpha: Expr
) -> ChainPayload:
    """What a row without a value says of the one that it names: that value, or none, and that it is taken. One with a
    value says nothing of the other. What is filled with nothing is null.

    As kept values are equal and others were 0, what a row says is the difference of the two columns.
    """
    left, right = common_unit_factors([ours, theirs])
    value, missing = builder.terms([ours], alpha, [left]), theirs.null
    assert missing
    *_, null = builder.powers(alpha, len(ours.parts) + 1)
    taken = builder.powers(alpha, SLOTS)[-1]
    before = [
        (-1 * power, cell) for power, cell in builder.terms([theirs], alpha, [right]) if cell != missing
    ]
    given = builder.aux(ours.source, "given", no_witness)
    first = builder.aux(known, "empty", no_witness)
    return ChainPayload([*value, *before, (taken, missing)], value, first * (null + taken), taken, given)
