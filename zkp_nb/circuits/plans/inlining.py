"""Commits witness columns inside the proof, as its aux columns (specification, lean circuits: inline columns).

A column of a witness table takes a commitment and a blinder, and an aux column only a commitment. But an aux column
exists in one program only, so all constraints of the circuit must be one task.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from functools import partial
from typing import TypeAlias, override

from zkp_nb.circuits.plans import integers
from zkp_nb.circuits.plans.circuit import Circuit
from zkp_nb.circuits.plans.constraint_compiler import Compiler
from zkp_nb.circuits.plans.constraints import plain_wires, weighed_columns, wires_of
from zkp_nb.circuits.plans.integers import Integers
from zkp_nb.circuits.plans.terms import Wire
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.programs.expr import Expr
from zkp_nb.circuits.programs.program import Extent
from zkp_nb.circuits.programs.sources import Cell, Listed, Placed
from zkp_nb.formats.cells.encoding import Cells
from zkp_nb.srs import table_depth
from zkp_nb.util.arrays import np

InlineCells: TypeAlias = Mapping[Wire, Integers]
"""The cells of the inline columns, for the prover."""


class WitnessLayout:
    """Where the witness columns of a circuit are committed. One that no constraint reads is left out.

    Attributes:
        plain: see `plain_wires`.
        inline: the aux columns of the proof.
        tabled: the columns of each witness table, by its rows.
    """

    def __init__(self, circuit: Circuit) -> None:
        self.plain = plain_wires(circuit.constraints)
        read = {wire for constraint in circuit.constraints for wire in wires_of(constraint)}
        witnesses = {wire for wire in read if wire.is_witness}
        self.inline = (witnesses & self.plain) - weighed_columns(circuit.constraints)
        self.tabled: dict[int, list[Wire]] = {}
        for wire in sorted(witnesses - self.inline):
            self.tabled.setdefault(wire.rows, []).append(wire)


class InlineCompiler(Compiler):
    """Adds all constraints of a circuit to one program.

    Args:
        cells: is called only if the builder has the data.
    """

    def __init__(
        self, builder: Builder, witnesses: Mapping[int, str], tables: Mapping[int, str], layout: WitnessLayout,
        cells: Callable[[], InlineCells],
    ) -> None:  # fmt: skip
        super().__init__(builder, witnesses, tables, layout.plain)
        self._layout, self._inline_cells = layout, cells
        self._aux: dict[Wire, Expr] = {}

    @override
    def _source(self, rows: int) -> Placed:
        return super()._source(rows) if rows in self._tables else Listed(Extent(table_depth(rows), rows))

    @override
    def _cell(self, wire: Wire) -> Cell:
        return super()._cell(self._in_table(wire))

    @override
    def _cells(self, wire: Wire) -> Integers:
        if wire in self._layout.inline:
            return integers.widened(self._inline_cells()[wire])
        return super()._cells(self._in_table(wire))

    @override
    def _word_cells(self, wire: Wire) -> Integers:
        if wire in self._layout.inline:
            return integers.to_uint64(self._cells(wire))
        return super()._word_cells(self._in_table(wire))

    def _in_table(self, wire: Wire) -> Wire:
        """Returns a witness column as a column of its committed table, and any other as it is."""
        if not wire.is_witness:
            return wire
        return Wire(self._witnesses[wire.rows], wire.rows, self._layout.tabled[wire.rows].index(wire))

    @override
    def _operand(self, scalars: Mapping[Wire, Expr | int]) -> Expr:
        committed = {wire: scalar for wire, scalar in scalars.items() if wire not in self._layout.inline}
        summands = [self._aux_column(wire) * scalars[wire] for wire in scalars if wire not in committed]
        if committed:
            summands.append(super()._operand(committed))
        return sum(summands[1:], summands[0])

    def _aux_column(self, wire: Wire) -> Expr:
        if wire not in self._aux:
            cells = partial(self._encoded_cells, wire)
            self._aux[wire] = self._builder.aux(self._source(wire.rows), f"plan/{wire.column}", cells)
        return self._aux[wire]

    def _encoded_cells(self, wire: Wire) -> Cells:
        numbers = self._inline_cells()[wire]
        if numbers.dtype == object:
            return integers.to_field(numbers)
        is_short = numbers.min() >= 0 and numbers.max() < 2**16
        return numbers.astype(np.uint16 if is_short else np.int64, copy=False)
