"""The inputs of each gadget determine its output, and no longer do when one of its constraints is removed.

The job `solver` installs cvc5 and runs this file.
"""

from __future__ import annotations

from functools import cache
from itertools import product

import pytest

from zkp_nb.circuits.plans.circuit import LEAN, USUAL

from .conditions import Condition
from .gadgets import GADGETS, LEAN_GADGETS, CompiledGadget
from .queries import determined_cells, second_witness, witness_against

SMALL, MEDIUM, LARGE = SIZES = 200, 5_000, 40_000
"""Row counts with limbs of 11, 13 and 16 bits. In the last, a comparison can stand in for a window."""

VERSIONS = (2, USUAL, LEAN)
"""Version 4 has the row-wise circuits of version 3."""

SIGN_CHECKED_TWICE = ("division", "remainder", "round")
"""Their division also refuses a negative magnitude. `abs` and the comparisons need every check of the sign."""


@cache
def compile_gadget(name, rows, version=USUAL):
    return CompiledGadget((GADGETS | LEAN_GADGETS)[name], rows, version)


def without(removed, conditions):
    return [condition for condition in conditions if condition != removed]


def violated(conditions, witness):
    """In Python's own arithmetic, so a witness does not rest on the solver or on an encoding."""
    return [condition for condition in conditions if not condition.holds(witness)]


def connected(cells, conditions, inputs):
    """The conditions that read these cells, or are linked to them by cells other than the inputs."""
    reading = [condition for condition in conditions if condition.variables & cells]
    reached = cells.union(*(condition.variables for condition in reading)) - set(inputs)
    return reading if reached == cells else connected(reached, conditions, inputs)


def needed_conditions(name, gadget):
    """All but the type checks of the inputs, and signs that are checked twice."""
    own = connected(set(gadget.outputs), gadget.conditions, gadget.inputs)
    if name not in SIGN_CHECKED_TWICE:
        return own
    is_bit = {cell: Condition(gadget.symbols[cell] ** 2 - gadget.symbols[cell], 1) for cell in gadget.wires}
    signs = {cell for cell in gadget.wires if is_bit[cell] in own}
    lookups = [condition for condition in own if condition.size > 1]
    spare = [*is_bit.values(), *connected(signs, lookups, gadget.inputs)]
    return [condition for condition in own if condition not in spare]


@pytest.mark.parametrize("rows", SIZES)
@pytest.mark.parametrize(("name", "version"), [*product(GADGETS, VERSIONS), *product(LEAN_GADGETS, [LEAN])])
def test_the_inputs_determine_the_output(name, rows, version):
    gadget = compile_gadget(name, rows, version)
    # Contradictory conditions would determine anything.
    assert not any(violated(gadget.conditions, witness) for witness in gadget.honest)
    cells = [*gadget.wires, *gadget.outputs]
    assert determined_cells(gadget.conditions, gadget.inputs, cells) >= set(gadget.outputs) != set()


@pytest.mark.parametrize("name", LEAN_GADGETS)
def test_a_lean_gadget_has_inline_columns_and_stores_fewer_products(name):
    lean, usual = (compile_gadget(name, SMALL, version) for version in (LEAN, USUAL))
    assert any(lean.symbols[cell].as_expr().name.startswith("plan/") for cell in lean.wires)
    assert len(lean.wires) < len(usual.wires)


# For the other bins, the solver does not decide one of these queries in time.
@pytest.mark.parametrize(
    ("name", "version"), [*product(GADGETS, [USUAL]), ("ascending-bins", LEAN), ("shared-product", LEAN)]
)
def test_each_needed_constraint_stops_a_second_witness(name, version):
    gadget = compile_gadget(name, SMALL, version)
    needed = needed_conditions(name, gadget)
    assert needed
    for removed in needed:
        weakened = without(removed, gadget.conditions)
        for honest in gadget.honest:
            if second := second_witness(weakened, honest, gadget.inputs, gadget.outputs):
                break
        assert second, f"No sample has a second witness without {removed}."
        assert violated(gadget.conditions, second) == [removed]
        assert all(second[cell] == honest[cell] for cell in gadget.inputs)
        assert any(second[cell] != honest[cell] for cell in gadget.outputs)


@pytest.mark.parametrize("name", ["is-zero", "comparison-in-window", "floor", "coalesce"])
def test_a_weakened_gadget_has_no_proof(name):
    """Tests the prover of lemmas and its bounds: without the range of a quotient, only wrapping gives another one."""
    gadget = compile_gadget(name, SMALL)
    cells = [*gadget.wires, *gadget.outputs]
    for removed in needed_conditions(name, gadget):
        proven = determined_cells(without(removed, gadget.conditions), gadget.inputs, cells)
        assert not proven >= set(gadget.outputs), removed


@pytest.mark.parametrize("version", VERSIONS)
@pytest.mark.parametrize(
    ("name", "rows", "bits"),
    [
        *(("range", rows, 64) for rows in SIZES),
        ("window", SMALL, 22),
        ("window", MEDIUM, 26),
        ("window", LARGE, 32),
    ],
)
def test_a_cell_lies_in_its_range_unless_a_lookup_is_removed(name, rows, bits, version):
    gadget = compile_gadget(name, rows, version)
    (cell,) = gadget.inputs
    in_range = Condition(gadget.symbols[cell] + 2 ** (bits - 1), 2**bits)
    lookups = [condition for condition in gadget.conditions if condition.size > 1]
    assert witness_against(in_range, lookups) is None
    for removed in lookups:
        if outside := witness_against(in_range, without(removed, lookups)):
            assert violated([in_range, *lookups], outside) == [in_range, removed]
        else:
            # A short top limb is also looked up times a power of 2. That lookup alone bounds the cell.
            assert any(own.value == own.value.LC * removed.value for own in without(removed, lookups))
