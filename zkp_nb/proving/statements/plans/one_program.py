"""Decides whether a plan is proven in one program with inline columns.

The decision is public, so it reads the constraints and the statement's fields, and no data.
"""

from __future__ import annotations

from collections import Counter
from typing import Final

from zkp_nb.circuits.plans.circuit import Circuit
from zkp_nb.circuits.plans.constraints import Balance, IsZero, Nonnegative, rows_of, term_groups, wires_of
from zkp_nb.circuits.plans.floats.leeway import leeway_of
from zkp_nb.circuits.plans.inlining import WitnessLayout
from zkp_nb.circuits.plans.terms import Wire
from zkp_nb.circuits.programs.program import Extent
from zkp_nb.circuits.programs.size_classes import limb_bits
from zkp_nb.srs import MAX_DEPTH, MAX_SMALL_ROWS, MIN_DEPTH

_MAX_COLUMNS: Final = 128
"""Each column pays for the lanes of the largest table, so more are faster in the programs of their size classes."""

_MAX_CELLS: Final = 32 << 20
"""The cells of all columns, which bounds the prover's memory."""

_MERGED_COLUMNS: Final = 8
"""So few columns of small tables share the program of a large one in any layout."""

_LARGE_TO_SMALL: Final = 4
"""Otherwise the large tables must have this many times the cells that the small ones take on their grid."""


def inline_layout(circuit: Circuit) -> WitnessLayout | None:
    """Returns where the witness columns of a lean circuit are committed, or None if it is too large for one program."""
    leeway = leeway_of(circuit)
    # A server computes the inline columns again, and the statement does not tell it whose floats to imitate.
    if not circuit.is_lean or leeway.floating or leeway.assumes_float32:
        return None
    reads_table = any(wire.dataset for constraint in circuit.constraints for wire in wires_of(constraint))
    if not reads_table or len(circuit.constraints) > _MAX_COLUMNS:
        return None
    layout = WitnessLayout(circuit)
    columns = _estimate_columns(circuit, layout)
    cells = sum(rows * count for rows, count in columns.items())
    fits = columns.total() <= _MAX_COLUMNS and cells <= _MAX_CELLS
    return layout if fits and not _wastes_lanes(columns) else None


def _wastes_lanes(columns: Counter[int]) -> bool:
    """Returns whether small tables would cost much more on the deeper grid of a large one."""
    large_cells = sum(rows * count for rows, count in columns.items() if rows > MAX_SMALL_ROWS)
    small = {rows: count for rows, count in columns.items() if rows <= MAX_SMALL_ROWS}
    small_lanes = sum(Extent(MIN_DEPTH, rows).lanes * count for rows, count in small.items())
    is_merged_anyway = sum(small.values()) <= _MERGED_COLUMNS
    return (
        bool(large_cells) and not is_merged_anyway and _LARGE_TO_SMALL * small_lanes * MAX_DEPTH > large_cells
    )


def _estimate_columns(circuit: Circuit, layout: WitnessLayout) -> Counter[int]:
    """Returns about how many operands, aux columns and helpers the program has, by their rows."""
    columns = Counter(wire.rows for wire in layout.plain)
    combinations: set[frozenset[Wire]] = set()
    limb = limb_bits(max(map(rows_of, circuit.constraints)))
    for constraint in circuit.constraints:
        if isinstance(constraint, Nonnegative):
            columns[constraint.rows] += -(-constraint.width // limb) - 1
        elif isinstance(constraint, Balance | IsZero):
            columns[rows_of(constraint)] += 1
        for terms in term_groups(constraint):
            combinations.add(frozenset(wire for term in terms for wire, _ in term.linear[0]))
            factors = (form for term in terms for _, forms in term.products for form in forms)
            combinations.update(frozenset(wire for wire, _ in wires) for wires, _ in factors)
    for combination in combinations:
        if others := [wire for wire in combination - layout.plain if wire.part not in ("index", "first")]:
            columns[others[0].rows] += 1
    return columns
