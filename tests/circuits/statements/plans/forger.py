"""A prover that lies in chosen witness columns and computes the others from them, and a checker over the field."""

from __future__ import annotations

import sys
import traceback
from collections import Counter
from pathlib import Path

import numpy as np
import pandas as pd

from tests.circuits.statements.frames import committed
from tests.circuits.statements.plans.checking import cells_of
from zkp_nb.circuits.plans import integers, lowering
from zkp_nb.circuits.plans.circuit import Circuit
from zkp_nb.circuits.plans.constraints import Balance, IsZero, Nonnegative, Zero
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.programs.witness import MAX_LIMB_BITS
from zkp_nb.formats.cells.encoding import FIELD_MODULUS, to_signed
from zkp_nb.proving.bound_table import records_of
from zkp_nb.table import Table, from_frame


def table(**columns) -> Table:
    return from_frame(pd.DataFrame({name: pd.array(cells) for name, cells in columns.items()}))


class Forger(Circuit):
    """The circuit of a claim, with a witness that nothing has checked.

    Args:
        lies: cells to use in place of the honest ones, as a list or by row. A column is named by the function that
            allocates it, and by how many that function has allocated before: "subset 1".
    """

    def __init__(self, plan, inputs, output, lies=(), choices=(), version=1, width=64, sums_shuffles=False):
        self.inputs = {name: committed(each, name) for name, each in inputs.items()}
        self.output = committed(output, "result")
        named = [*self.inputs.values(), self.output]
        super().__init__(width, choices, {each.dataset_id: each.table for each in named}, version)
        self.proving = False  # The prover's own checks would stop at the first lie.
        self.sums_shuffles = sums_shuffles
        self._lies, self._allocated = dict(lies), Counter()
        self.columns_by_name = {}
        builder = Builder(records_of(*named))
        sources = {
            name: builder.table(each.dataset_id, may_be_empty=True) for name, each in self.inputs.items()
        }
        self.ordered_by = lowering.Lowering(self, plan, sources, self.output.source).run()
        assert not self._lies, f"The circuit has only these columns: {self._allocated}"

    def choose(self, options, pick, reveals, *_):
        self._given = [*self._given, 0]  # The first option, once the given ones are used up.
        return super().choose(options, pick, reveals)

    def allocate(self, rows, type_, cells):
        wire, gadget, numbers = super().allocate(rows, type_, cells), _gadget(), cells().tolist()
        lie = self._lies.pop(f"{gadget} {self._allocated[gadget]}", {})
        self.columns_by_name[f"{gadget} {self._allocated[gadget]}"] = wire
        self._allocated[gadget] += 1
        for row, cell in lie.items() if isinstance(lie, dict) else enumerate(lie):
            numbers[row] = cell
        elements = [to_signed(int(each) % FIELD_MODULUS) for each in numbers]
        self._cells[wire] = integers.downcast(np.array(elements, object))
        return wire

    def violated(self, *, with_output: bool = True) -> list[type]:
        """The kind of each constraint that does not hold, with or without those that read the output."""
        asked = (
            each for each in self.constraints if with_output or self.output.dataset_id not in _datasets(each)
        )
        return [type(each) for each in asked if not self._holds(each)]

    def _holds(self, constraint) -> bool:
        match constraint:
            case Zero(rows, weight, terms):
                return not any(live and any(cells) for live, *cells in self._rows(rows, weight, *terms))
            case Nonnegative(rows, weight, term, width, exact):
                bound = 1 << width + (
                    0 if exact else MAX_LIMB_BITS - 1
                )  # The width is rounded up to whole limbs.
                return all(not live or x < bound for live, x in self._rows(rows, weight, term))
            case IsZero(rows, weight, term, result):
                return all(
                    not live or bit == (x == 0) for live, x, bit in self._rows(rows, weight, term, result)
                )
            case Balance((left,), (right,), is_ordered=True):
                return self._live_keys(left) == self._live_keys(right)
            case Balance(left, right):
                return self._totals(left) == self._totals(right)
        raise AssertionError(constraint)

    def _rows(self, rows, *terms):
        columns = (cells_of(self, rows, each) for each in terms)
        return [[cell % FIELD_MODULUS for cell in row] for row in zip(*columns, strict=True)]

    def _live_keys(self, side):
        return [row for row in self._rows(side.rows, side.weight, *side.key) if row[0]]

    def _totals(self, sides):
        found = Counter()
        for side in sides:
            for weight, *cells in self._rows(side.rows, side.weight, *side.key, *side.amounts):
                for at, amount in enumerate(cells[len(side.key) :]):
                    place = (at, *cells[: len(side.key)])
                    found[place] = (found[place] + weight * amount) % FIELD_MODULUS
        return found


def _datasets(constraint) -> set[str]:
    match constraint:
        case Balance(left, right):
            terms = [term for side in (*left, *right) for term in side.key]
        case Zero(terms=terms):
            pass
        case _:
            terms = [constraint.term]
    return {wire.dataset for term in terms for wire in term.wires()}


def _gadget() -> str:
    """The function of the lowering that is allocating a column."""
    plans = Path(lowering.__file__).parent
    for frame, _ in traceback.walk_stack(sys._getframe(3)):  # above the method that called `allocate`
        name, folder = frame.f_code.co_name, Path(frame.f_code.co_filename).parent
        if folder in (plans, plans / "scans") and name not in ("wire", "bit") and name.isidentifier():
            return name
    raise AssertionError("no lowering is running")
