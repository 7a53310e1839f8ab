"""Which parts of a formula can change the value that a row has."""

from __future__ import annotations

from collections.abc import Sequence

from zkp_nb.verification.flow.symbols import Kind, Symbol, walk


def deciding_parts(symbol: Symbol) -> Sequence[Symbol]:
    """Returns the parts of a symbol, without the rows of a stack whose parts all have the same formula.

    In any other stack, whoever puts a row into a part also chooses its formula.
    """
    if symbol.kind != Kind.STACKED:
        return symbol.parts
    branches = walk([symbol], lambda part: part.args if part.kind == Kind.STACKED else ())
    formulas = {_formula_of(branch) for branch in branches if branch.kind != Kind.STACKED}
    return symbol.args if len(formulas) == 1 else symbol.parts


def _formula_of(value: Symbol) -> Symbol | str:
    """Columns of one name are the same formula, whichever source they are of."""
    return value.name if value.kind == Kind.COLUMN else value
