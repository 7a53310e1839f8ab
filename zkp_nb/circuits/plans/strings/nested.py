"""Evaluates nested string functions without hashing in between (specification, strings: intermediate strings).

An intermediate value holds an address in place of a hash. This module hands it only to functions that open it.
"""

from __future__ import annotations

from collections.abc import Callable, Container
from typing import Final

from zkp_nb.circuits.plans.functions import apply
from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.circuits.plans.strings.functions import FUNCTIONS, equals_constant, rewrite
from zkp_nb.circuits.plans.strings.programs import REWRITES, TESTS
from zkp_nb.circuits.plans.terms import ONE
from zkp_nb.circuits.plans.values import Value
from zkp_nb.formats.plan.expressions import Call, Expr, Literal

READERS: Final = frozenset([*TESTS, *REWRITES, "length", "to_number", "strptime", "read_time"])
"""The functions that read their first argument only through its address."""

_MAX_LITERAL: Final = 32
"""The bytes of a compared literal. Its automaton grows with their square."""

_MAX_COMPARISONS: Final = 4
"""Each comparison reads all strings again, so with more of them one hash is cheaper."""


class NestedCalls:
    """The calls of one relation whose argument can be an intermediate string.

    Args:
        value_of: evaluates any expression in the usual way.
        computed: the calls that the relation has a value of.
    """

    def __init__(self, rows: Rows, value_of: Callable[[Expr], Value], computed: Container[Expr]) -> None:
        self._rows, self._value_of, self._computed = rows, value_of, computed

    def evaluate(self, expr: Call) -> Value | None:
        """Returns the value of a call, or None if it reads no intermediate string."""
        match expr.function, expr.args:
            case "=" | "!=", (Call() as made, Literal() as literal) | (Literal() as literal, Call() as made):
                equal = self._compare(made, literal)
                return apply(self._rows, "not", [equal]) if equal and expr.function == "!=" else equal
            case name, (made, *others) if name in READERS and (string := self._intermediate(made)):
                return FUNCTIONS[name](self._rows, string, *map(self._value_of, others))
        return None

    def _compare(self, made: Call, literal: Literal) -> Value | None:
        compared = self._rows.circuit.once(NestedCalls, list[Literal])
        if literal.type != "string" or len(compared) >= _MAX_COMPARISONS:
            return None
        constant = self._value_of(literal)
        if len(literal.value.encode()) > _MAX_LITERAL or not (string := self._intermediate(made)):
            return None
        compared.append(literal)
        return equals_constant(self._rows, string, constant)

    def _intermediate(self, expr: Expr) -> Value | None:
        """Returns the result of a rewrite of hashed strings without its hash, or None for any other expression."""
        if (
            not isinstance(expr, Call)
            or expr.function not in REWRITES
            or not expr.args
            or expr in self._computed
        ):
            return None
        string = self._intermediate(expr.args[0]) or self._value_of(expr.args[0])
        constants = [*map(self._value_of, expr.args[1:])]
        if string.kind != "text" or string.words or any(value.null == ONE for value in (string, *constants)):
            return None
        return rewrite(expr.function, self._rows, string, constants, is_intermediate=True)
