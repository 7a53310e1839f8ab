"""A statement's programs, with the cells that a forger works on."""

from __future__ import annotations

import random
from collections.abc import Callable, Collection
from contextlib import suppress

from zkp_nb.circuits.overflow import check_no_overflow
from zkp_nb.circuits.programs.program import Program
from zkp_nb.circuits.statement import Statement
from zkp_nb.table import to_ints

from .repair import Repair, unknowns_of
from .system import Cells, Equations, Key, R, System
from .target import Target

Edits = dict[tuple[Key, int], int]
"""New cells, by column and row."""

Weaken = Callable[[tuple[Program, ...]], tuple[Program, ...]]


class Circuit:
    """The programs of a statement about a target's tables, with the witness that an honest prover makes.

    Args:
        weaken: changes the programs, to see whether the search notices.
    """

    def __init__(
        self, target: Target, statement: Statement, rng: random.Random, weaken: Weaken = tuple
    ) -> None:
        self.statement, self._target, self._rng = statement, target, rng
        check_no_overflow(statement, target.records)
        self._layouts = statement.layouts(target.records)
        self.programs = weaken(statement.programs(target.records, self._layouts))
        equations = self._equations()
        height = 1 + max(
            *(each.rows for each in equations), *(each.n_rows for each in target.records.values())
        )
        self.aux = {key: aux for each in equations for key, aux in each.aux.items()}
        cells = dict.fromkeys(self.aux, ()) | target.honest | self._witness(target.honest)
        self.honest = {key: [*column, *[0] * (height - len(column))] for key, column in cells.items()}
        self.system = System(equations, {key: list(column) for key, column in self.honest.items()})
        self.unknowns = unknowns_of(self.system)

    def write(self, edits: Edits) -> None:
        rows: dict[int, list[tuple[Key, int]]] = {}
        for (key, row), value in edits.items():
            if self.system.cells[key][row] != value % R:
                rows.setdefault(row, []).append((key, value))
        for row, values in rows.items():
            self.system.write(row, values)

    def recompute_witness(self) -> None:
        """Takes the aux columns that the prover's own code makes of the present cells."""
        witness = self._witness(self.system.cells)
        self.write({(key, row): cell for key, cells in witness.items() for row, cell in enumerate(cells)})

    def repair(self, free: Collection[Key], fixed: Collection[tuple[Key, int]], steps: int) -> bool:
        return Repair(self.system, self.unknowns, free, fixed, self._rng).run(steps)

    def holds_at_new_challenges(self) -> bool:
        """The repair saw the challenges, which a forger does not."""
        return not System(self._equations(), self.system.cells).violations

    def _equations(self) -> list[Equations]:
        return [Equations(program, at, self._rng) for at, program in enumerate(self.programs)]

    def _witness(self, cells: Cells) -> Cells:
        """As many aux columns as the prover's code makes; it may fail in any way on a false statement."""
        found = {}
        with suppress(Exception):
            witness = self.statement.witness(self._target.records, self._target.tables(cells), self._layouts)
            for program, columns in enumerate(witness):
                for at, column in enumerate(columns):
                    if (key := ("aux", program, at)) in self.aux:
                        found[key] = [cell % R for cell in to_ints(column)[: self.aux[key].extent.rows]]
        return found
