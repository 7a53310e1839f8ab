"""Proves a column that fills stored floats with a total, such as their mean (specification, shortcuts: fills).

The total is compared with one float, in the one row. Every row then only copies a code, and no row has a tolerance to
check.
"""

from __future__ import annotations

from dataclasses import replace
from typing import Final

from zkp_nb.circuits.plans import integers, totals
from zkp_nb.circuits.plans.calls import evaluate
from zkp_nb.circuits.plans.floats import reals
from zkp_nb.circuits.plans.floats.decoding import codes, floats_of, is_proven_finite
from zkp_nb.circuits.plans.floats.leeway import leeway_of
from zkp_nb.circuits.plans.floats.results import require_near
from zkp_nb.circuits.plans.integers import Integers
from zkp_nb.circuits.plans.relation import Relation
from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.circuits.plans.values import Value, of_column
from zkp_nb.circuits.programs.sources import SourceColumn
from zkp_nb.formats.plan.expressions import Call, Expr
from zkp_nb.util.arrays import np
from zkp_nb.util.float_codes import code_of

FILLING_FUNCTIONS: Final = ("coalesce", "case")

_NEAR: Final = 1e-9
"""A float of the output counts as the total's if it is off by at most this part of the largest."""


def filled_floats(relation: Relation, expr: Expr, column: SourceColumn) -> Value | None:
    """The floats that an output column must equal, if its expression chooses between floats and one total."""
    rows = relation.rows
    if not (isinstance(expr, Call) and expr.function in FILLING_FUNCTIONS and totals.has_totals(rows)):
        return None
    if column.type.kind != "float64" or not column.source.extent.rows:
        return None
    args = [relation.value(arg) for arg in expr.args]
    last = len(args) - 1
    options = [
        place for place in range(len(args)) if expr.function == "coalesce" or place % 2 or place == last
    ]
    calculated = [place for place in options if args[place].kind not in ("float64", "null")]
    if len(calculated) != 1 or all(args[place].kind != "float64" for place in options):
        return None
    (place,) = calculated
    if not totals.are_totals(rows, args[place]):
        return None
    total = _float_of_total(totals.one_row(rows), totals.twin(rows, args[place]), column)
    args[place] = totals.spread(rows, total)
    for place in options:
        args[place] = args[place].zero_nulls()
    # A null comes from an option, and so has that option's 0.
    return replace(evaluate(rows, expr.function, args), clean=True)


def _float_of_total(one_row: Rows, total: Value, column: SourceColumn) -> Value:
    """A float that is proven to be within the column's tolerance of the total."""
    real = reals.to_fixed(one_row, total)

    def code() -> Integers:
        output = Rows(one_row.circuit.space(column.source.extent.rows))
        floats = floats_of(output, codes(of_column(column, output.space)))
        floats = floats[np.isfinite(floats)]
        number = float(reals.nearest_floats(one_row, real)[0])
        if np.isfinite(number) and len(floats):
            with np.errstate(over="ignore"):
                distances = np.abs(floats - number)
            if distances.min() <= _NEAR * np.abs(floats).max():
                number = float(floats[distances.argmin()])
        return integers.full(1, 0 if np.isnan(number) else code_of(number))

    # `require_near` decodes it, which proves the interval.
    shown = Value("float64", one_row.space.wire(0, 2**64 - 1, code), real.null).zero_nulls()
    require_near(one_row, real, shown, column, reals.addends_of(one_row, real))
    _note_gap(one_row, shown, column.name)
    return shown


def _note_gap(one_row: Rows, shown: Value, name: str) -> None:
    """Records it if the prover's choices leave the cap or the type of a fill unproven, which makes the step weak.

    The comparison takes the one float for the whole column. But if that float is 0, the stored floats need not be. And
    its code is copied to a column that gets no type proof.
    """
    leeway = leeway_of(one_row.circuit)
    if not is_proven_finite(one_row, shown):
        leeway.fill_gaps[name] = "type"
    elif name in leeway.zero_columns:
        leeway.fill_gaps[name] = "cap"
