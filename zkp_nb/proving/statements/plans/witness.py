"""A circuit that nobody proves. It has the same cells and errors, but skips the work that only constraints need."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from math import prod
from typing import Final

import numpy as np

from zkp_nb.circuits.plans import integers
from zkp_nb.circuits.plans.circuit import MANY_ROWS, Circuit, Space
from zkp_nb.circuits.plans.constraints import Constraint, Copy, Side
from zkp_nb.circuits.plans.integers import Integers
from zkp_nb.circuits.plans.terms import Form, Term, Wire

_INT64: Final = 2**63

_SMALL_ROWS: Final = 2**16
"""Larger tables are evaluated block by block, to stay in the processor's cache."""

_FEW_ROWS: Final = 256
"""Up to here, Python integers cost less than finding out whether they are needed."""


class Witness(Circuit):
    """It keeps no constraint."""

    def add(self, constraint: Constraint) -> None:
        pass

    def balance(self, left: Sequence[Side], right: Sequence[Side], copies: tuple[Copy, ...] = ()) -> None:
        pass

    def space(self, rows: int) -> Space:
        if rows not in self._spaces:
            self._spaces[rows] = _SmallSpace(self, rows) if rows <= _SMALL_ROWS else Space(self, rows)
        return self._spaces[rows]


class _SmallSpace(Space):
    """Calls numpy as seldom as possible, since on the tables of a self-check a call costs more than its rows."""

    def __init__(self, circuit: Circuit, rows: int) -> None:
        super().__init__(circuit, rows)
        self._magnitudes: dict[Wire, int] = {}
        self._values: dict[Term, Integers] = {}

    def bit(self, cells: Callable[[], Integers], *, proven: bool = True) -> Term:
        bit = super().bit(cells, proven=False)
        self._magnitudes.update(dict.fromkeys(bit.wires(), 1))
        return bit

    def values(self, term: Term) -> Integers:
        if wire := term.wire:
            cells = self.circuit.cells(wire)
            if cells.dtype == np.int64:
                return cells
        if self.rows > MANY_ROWS:
            return self._evaluate(term)
        values = self._values.get(term)
        if values is None:
            values = self._values[term] = self._evaluate(term)
        return values

    def _evaluate(self, term: Term) -> Integers:
        bound = self._bound(term.linear)
        for factor, forms in term.products:
            bound += abs(factor) * prod(map(self._bound, forms))
        if bound >= _INT64 and self.rows > _FEW_ROWS:
            return super().values(term)
        dtype = "int64" if bound < _INT64 else "object"
        total = self._form_values(term.linear, dtype)
        for factor, forms in term.products:
            total = total + prod((self._form_values(form, dtype) for form in forms), start=factor)
        return integers.full(self.rows, total) if isinstance(total, int) else integers.downcast(total)

    def _bound(self, form: Form) -> int:
        """Exceeds the magnitude of each coefficient and each partial sum."""
        wires, constant = form
        bound = abs(constant) + 1
        for wire, factor in wires:
            if wire not in self._magnitudes:
                self._magnitudes[wire] = max(integers.max_abs(self.circuit.cells(wire)), 1)
            bound += abs(factor) * self._magnitudes[wire]
        return bound

    def _form_values(self, form: Form, dtype: str) -> Integers | int:
        wires, constant = form
        total: Integers | None = None
        for wire, factor in wires:
            cells = self.circuit.cells(wire).astype(dtype, copy=False)
            part = cells if factor == 1 else factor * cells
            total = part if total is None else total + part
        return constant if total is None else total + constant if constant else total
