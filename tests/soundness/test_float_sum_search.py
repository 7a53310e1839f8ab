"""The search for under-constrained programs, on rounded sums of floats. Exact arithmetic is the judge."""

from __future__ import annotations

from fractions import Fraction

import numpy as np
import pandas as pd
import pytest

from tests.compatibility.examples import Frames
from tests.soundness.search.forger import Search
from tests.soundness.search.system import Cells
from tests.soundness.search.target import Target, read
from tests.soundness.search.weakening import weakenings
from tests.soundness.search_helpers import assert_no_forgery
from zkp_nb.circuits.facts import float_sums
from zkp_nb.circuits.statement import Statement
from zkp_nb.formats.cells.encoding import float_values, to_signed
from zkp_nb.proving import claims
from zkp_nb.proving.statements.plans import fixed_point

FRAME = pd.DataFrame(
    {"x": [25 / 3, -60 / 7, 0.0, np.nan], "y": [6 + 1 / 3, 0.0, -50 / 7, 7.0], "n": [1, 2, 3, 4]}
)
CLAIMS = {"sum": claims.sum("y"), "mean": claims.mean("x"), "mixed": claims.mean("y", "n", "x")}


class SumTarget(Target):
    """The claim's own check cannot judge: for other cells it may pick another unit, or a copy."""

    def __init__(self, name: str) -> None:
        super().__init__(Frames(FRAME, [CLAIMS[name]], None, [], narrow=False))
        assert self.statement.floats

    def why_false(self, statement: Statement, cells: Cells) -> str:
        results = {result.column: result for result in statement.columns}
        for dataset, at, column in self.columns(self.visible):
            if (result := results.get(column.name)) is None:
                continue
            if any(place[:2] == (dataset, at) for place in self.ill_typed(cells)):
                return f"Column {column.name} is not of its type."
            rows = [read(cells, dataset, at, column, row) for row in range(len(FRAME))]
            present = [cell for cell, null in rows if not null]
            if column.name in statement.floats:
                values = float_values(np.array(present, np.uint64)).tolist()
                bound = Fraction(51, 100) / 10 ** len(result.sum.partition(".")[2])
            else:
                values, bound = [Fraction(to_signed(it), 10 ** (column.type.scale or 0)) for it in present], 0
            if np.inf in map(abs, values) or abs(sum(map(Fraction, values)) - Fraction(result.sum)) > bound:
                return f"The sum of {values} is not {result.sum}."
            if getattr(result, "count", len(values)) != len(values):
                return f"Column {column.name} has {len(values)} values."
        return ""


@pytest.fixture(autouse=True)
def few_segments(compiled_anew, monkeypatch):
    """Two exponents, for floats from 4 to 16, have 65 segments. The search is too slow for all 2,049."""
    monkeypatch.setattr(fixed_point, "DIRECT_ROWS", 1)
    monkeypatch.setattr(float_sums, "_BINADES", 2)
    float_sums._segments.cache_clear()
    yield
    float_sums._segments.cache_clear()


@pytest.mark.parametrize("name", CLAIMS)
def test_no_rounded_sum_is_forged(name):
    assert_no_forgery(SumTarget(name), f"float-sum/{name}")


@pytest.mark.parametrize("part", ["constraint 1", "sum 0", "sum 1", "sum 2", "lookup 0", "lookup 6"])
def test_a_missing_constraint_is_found(part):
    """Those that a short search notices. tests/circuits/statements/facts/test_float_sums.py forges the remainder."""
    target, name = SumTarget("mean"), f"program 0, {part}"
    weaken = weakenings(target.statement.programs(target.records))[name]
    assert Search(name, 500, weaken=weaken).run(target)
