"""Values that are not negative, in limbs of every width: what passes, and that nothing comes round modulo r."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence

import pandas as pd
import pytest

from tests.circuits.statements import model
from tests.circuits.statements.frames import Case, committed, edited
from zkp_nb.circuits import compilation
from zkp_nb.circuits.programs.ranges import MAX_WIDTH, limb_widths
from zkp_nb.proving import claims
from zkp_nb.proving.bound_table import BoundTable
from zkp_nb.verification.verifiers.reference.field import ORDER, inverse

pytestmark = pytest.mark.slow("circuits")

WIDTHS = sorted({bits for size in range(2, 25) for bits in limb_widths([1 << size])})

Limbs = Sequence[int]
"""All but the lowest, lowest first."""


@pytest.fixture(params=WIDTHS)
def bits(request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch, always_compiled: None) -> int:
    """Of the limbs of all ranges."""
    width: int = request.param
    monkeypatch.setattr(compilation, "limb_widths", lambda _: [width])
    return width


def limbs_of(value: int, bits: int) -> Limbs:
    """As they are of a value that is in the range; of another one, those of its lowest bits."""
    return [(value >> at) & ((1 << bits) - 1) for at in range(bits, MAX_WIDTH, bits)]


def ways(value: int, bits: int) -> Iterator[Limbs]:
    """Limbs of a value that is out of the range: what is too much of it falls to the lowest one, or to another."""
    few = limbs_of(value, bits)
    yield few
    for at in range(len(few)):
        # The lowest is 0.
        rest = value - sum(limb << bits * (1 + other) for other, limb in enumerate(few) if other != at)
        yield [*few[:at], rest * inverse(1 << bits * (1 + at)) % ORDER, *few[at + 1 :]]


def violations(
    case: Case,
    subject: BoundTable,
    values: Sequence[int | None],
    row_limbs: Sequence[Limbs],
    **columns: list[int],
) -> list[str]:
    """What the one program refuses, when the prover looks up these limbs and counts all that it can.

    The lowest limb is what the others leave, whether it is committed, as of numbers of the prover's own, or not.

    Args:
        values: what is not negative, by row; None where nothing is looked up.
        columns: cells of `x`, which is committed, and of aux columns.
    """
    (program,), (witness,), table = case.programs, case.witness(), subject.table
    for row, cell in enumerate(columns.get("x", ())):
        table = edited(BoundTable(subject.dataset_id, subject.record, table), "x", "value", row, cell)
    aux = {each.label: model._ints(cells) for each, cells in zip(program.aux, witness, strict=True)} | columns
    size = program.aux[-1].extent.rows
    bits, counts = size.bit_length() - 1, Counter[int]()
    for row, (value, high) in enumerate(zip(values, row_limbs, strict=True)):
        low = ((value or 0) - sum(limb << bits * at for at, limb in enumerate(high, 1))) % ORDER
        for at, limb in enumerate((low, *high)):
            for label in {f"range/0/limb/{at}", f"number/0/limb/{at}"} & aux.keys():
                aux[label][row] = limb
        if value is not None:
            counts.update((low, *high))
    aux["range/multiplicity"] = [counts[limb] for limb in range(size)]
    return model.check(program, {subject.dataset_id: table}, [aux[each.label] for each in program.aux])


def refused_at(distance: int, bits: int, high: Limbs) -> list[str]:
    """What is refused where a cell is so far from a minimum of 7, in these limbs."""
    subject = committed(pd.DataFrame({"x": pd.array([7, 7 + 2**40, 9], "uint64")}))
    case = Case(claims.minimum("x"), subject)
    (program,) = case.programs
    assert program.aux[-1].extent.rows == 1 << bits
    values = [0, 2**40, distance]
    row_limbs = [*(limbs_of(each, bits) for each in values[:2]), high]
    return violations(case, subject, values, row_limbs, x=[7 + each for each in values])


def test_what_is_not_negative(bits: int) -> None:
    """All of 64 bits, and what is left of the highest limb: a wider interval, of whole numbers as before."""
    limit = 1 << -(-MAX_WIDTH // bits) * bits
    assert limit <= 1 << 85
    for distance in {2**64 - 8, limit - 1}:
        assert refused_at(distance, bits, limbs_of(distance, bits)) == []


def test_what_is_negative_or_too_large(bits: int) -> None:
    limit = 1 << -(-MAX_WIDTH // bits) * bits
    for distance in (-1, limit, ORDER // 2):
        for high in ways(distance, bits):
            assert refused_at(distance, bits, high) == ["sum 1"]


@pytest.mark.parametrize("after", [[5, 7, 2**64], [7, 2**64, 5], [7, 5, 2**64]])
def test_no_cycle_of_keys_comes_round(bits: int, after: list[int]) -> None:
    """5 occurs twice. Wherever the keys step, a row steps down or stays; the free row below leads to the other 5."""
    keys = [5, 5, 7]
    case = Case(claims.unique("x"), committed(pd.DataFrame({"x": pd.array([5, 6, 7], "uint64")})))
    (subject,) = case.subjects.values()
    gaps = [b - a - 1 for a, b in zip(keys, after, strict=True)]
    assert any(gap < 0 for gap in gaps)
    for row_limbs in zip(*(ways(gap, bits) for gap in gaps), strict=True):
        found = violations(case, subject, gaps, row_limbs, x=keys)
        assert {each.split()[0] for each in found} == {"sum"}
