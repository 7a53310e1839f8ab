"""What versions 1 and 2 of the lowering may have folded to a constant, under any choices of the prover.

They read a folded number as a float, and any other number exactly. Only the grade of their receipts depends on this.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, replace
from fractions import Fraction
from typing import Final

from zkp_nb.circuits.plans.meaning.constants import Constants, are_floats, possible_results
from zkp_nb.formats.plan.expressions import Call

BITS: Final = frozenset({Fraction(0), Fraction(1)})
_APPROXIMATED: Final = ("sqrt", "ln", "log2", "log10", "log1p", "exp", "expm1", "sigmoid", "sin", "cos")
_MAY_VANISH: Final = ("%", "floor_mod", "to_number", "number_of", "strptime", "read_time")
"""Of a column, these can give a constant 0, or a null without a type."""
_ZERO: Final = frozenset({Fraction(0)})


@dataclass(frozen=True)
class Folding:
    """An upper bound on what an expression was folded to. The default is that of a committed column.

    Attributes:
        values: the constants that it may have become; None for any.
        is_certain: it was folded under all choices.
        is_literal: it also counted as a literal, which `least`, `greatest` and unions required.
        has_open_type: it may have been a stored float where its logical type is not, or the reverse.
        has_offset: it may be a column plus a constant, which remains if the column cancels.
        is_real: it is a calculated float, which was never read as a constant.
        has_float_choice: it comes from a choice between floats and constants, which `values` does not cover.
    """

    values: Constants | None = frozenset()
    is_certain: bool = False
    is_literal: bool = False
    has_open_type: bool = False
    has_offset: bool = False
    is_real: bool = False
    has_float_choice: bool = False

    @property
    def is_possible(self) -> bool:
        """Whether it may have been folded."""
        return self.values is None or bool(self.values)

    @property
    def may_round(self) -> bool:
        """Whether reading it as a float may have changed it."""
        return self.values is None or not are_floats(self.values)

    @property
    def may_be_negative_constant(self) -> bool:
        """Whether the prover's choices may have decided that it was folded to a negative number or float."""
        is_negative = self.values is None or min(self.values, default=0) < 0
        return (is_negative and not self.is_certain) or self.has_open_type or self.has_float_choice

    def as_column(self) -> Folding:
        """The same after an operator that may store it in a column."""
        return replace(self, is_certain=False, is_literal=False)


def choice_folding(options: Sequence[Folding]) -> Folding:
    """The folding of a choice among values. Intervals may decide any condition."""
    known = [option.values for option in options if option.values is not None]
    values = frozenset[Fraction]().union(*known) if len(known) == len(options) else None
    return Folding(values, has_offset=any(option.has_offset or option.is_possible for option in options))


def call_folding(expr: Call, args: Sequence[Folding], *, may_cancel: bool) -> Folding:
    """The folding of any other call. `may_cancel` says that two arguments read the same column."""
    name = expr.function
    if expr.definition.result == "bool" or name == "sign":
        return Folding(BITS | {Fraction(-1)} if name == "sign" else BITS)
    if name in _APPROXIMATED or any(arg.is_real for arg in args):
        return Folding(is_real=not expr.definition.discrete)
    is_sum = name in ("+", "-")
    has_offset = any(arg.has_offset or (is_sum and arg.is_possible) for arg in args)
    if may_cancel and is_sum and has_offset:
        return Folding(None)
    known = [arg.values for arg in args if arg.values is not None]
    values: Constants | None = frozenset()
    if all(arg.is_possible for arg in args):
        values = possible_results(name, known) if len(known) == len(args) else None
    if values is None:
        return Folding(None)
    if values and all(arg.is_certain for arg in args):
        return Folding(values, is_certain=True)
    has_zero = any(arg.values is None or 0 in arg.values for arg in args)
    if name in _MAY_VANISH or (has_zero and name in ("*", "/")) or (may_cancel and is_sum):
        values |= _ZERO
    return Folding(values | BITS if has_zero and name == "pow" else values, has_offset=has_offset)
