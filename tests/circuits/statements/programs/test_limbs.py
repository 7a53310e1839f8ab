"""Ranges of tables too small for a table of 65,536 values: limbs of fewer bits."""

from __future__ import annotations

from typing import Any

import numpy as np
import pandas as pd
import pytest

from tests.circuits.statements.forging import proves
from tests.circuits.statements.frames import Case, committed, edited
from zkp_nb.circuits.programs.ranges import limb_widths
from zkp_nb.legacy.columns.clip_replace_cast import Clip, Clipped
from zkp_nb.proving import claims

FRAME = pd.DataFrame({"age": [17, 31, 65, 40], "wide": [1, 2**62, -(2**63), 2**63 - 1]})


@pytest.mark.parametrize(
    ("rows", "widths"),
    [
        (1, [16, 13, 11]),
        (65_535, [16, 13, 11]),
        (65_536, [16]),
        (1 << 22, [16]),
        (4_194_305, [16, 22]),
    ],
)
def test_limbs_have_fewer_values_than_tables_have_rows(rows: int, widths: list[int]) -> None:
    assert limb_widths([rows]) == widths


@pytest.mark.parametrize(
    ("rows", "depth", "entries"),
    [
        (4, 64, 1 << 11),
        (31_231, 64, 1 << 11),
        (31_232, 1024, 1 << 11),
        (65_536, 1024, 1 << 16),
    ],
)
def test_a_grid_is_no_larger_than_its_tables(rows: int, depth: int, entries: int) -> None:
    subject = committed(pd.DataFrame({"x": np.arange(rows)}))
    (program,) = Case(claims.between("x", 0, 2**40), subject).programs
    assert program.depth == depth
    assert program.aux[-1].extent == (depth, entries)


def test_limbs_of_16_bits_where_more_would_not_fit() -> None:
    """Values cut off at both ends take two ranges of 64 bits: eight limbs of 16 bits, ten of 13, twelve of 11."""
    parent = committed(FRAME)
    child = committed(FRAME.assign(wide=[1, 2**40, 0, 2**40]), "cut", [parent])
    bounds = Clipped(column="wide", low=0, high=2**40)
    statement = Clip(inputs=(parent.dataset_id,), outputs=(child.dataset_id,), columns=(bounds,))
    programs = statement.programs({table.dataset_id: table.record for table in (parent, child)})
    assert [program.aux[-1].extent for program in programs] == [(64, 1 << 16)]


@pytest.mark.parametrize("value", [-1, 121, 1 << 13, 1 << 16, 1 << 20, -(1 << 40)])
def test_a_value_out_of_range_is_refused(value: int) -> None:
    subject = committed(FRAME)
    case = Case(claims.between("age", 0, 120), subject)
    honest, forged = case.witness(), {subject.dataset_id: edited(subject, "age", "value", 1, value)}
    assert case.violations(honest, forged) == ["sum 0"]
    # The best that a prover could do: count what it looks up.
    for cell in (value, 120 - value, value << 6, (120 - value) << 6):
        if 0 <= cell < len(honest[0][-1]):
            honest[0][-1][cell] += 1
    assert case.violations(honest, forged) == ["sum 0"]


def test_a_limb_beyond_its_table_is_refused() -> None:
    case = Case(claims.minimum("wide"), committed(FRAME))
    size = case.programs[0].aux[-1].extent.rows
    assert size == 1 << 11
    assert case.holds()

    def cheat(aux: dict[str, list[int]]) -> None:
        # The same value, of a limb that is 2^11 too large and one above it that is 1 too small.
        limbs = [aux[f"range/0/limb/{at}"] for at in (1, 2)]
        row = next(row for row in range(4) if limbs[1][row])
        limbs[0][row] += size
        limbs[1][row] -= 1

    assert [each for each in case.cheated(cheat) if each.startswith("sum")]


@pytest.mark.parametrize(
    "claim", [claims.between("age", 0, 120), claims.unique("wide"), claims.median("age")]
)
def test_proofs_with_narrow_limbs(claim: Any) -> None:
    case = Case(claim, committed(FRAME))
    assert case.programs[0].depth == 64
    assert proves(case)
