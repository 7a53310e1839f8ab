"""The limbs of range checks on tiny tables share one column, and prove what columns of their own would."""

from __future__ import annotations

from collections import Counter

import pandas as pd
import pytest

from tests.circuits.statements.frames import committed
from tests.circuits.statements.model import check
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.programs.pool import POOL_CELLS, POOLED_ROWS
from zkp_nb.formats.cells.encoding import FIELD_MODULUS
from zkp_nb.proving.bound_table import records_of
from zkp_nb.table import to_ints

BITS = 11


def compiled(*checks):
    """The program, the tables and the witness. A check is its values, its width, `exact`, and perhaps weights."""
    subjects = [
        committed(pd.DataFrame({"x": values, "w": weights[0] if weights else 1}), f"t{at}")
        for at, (values, _, _, *weights) in enumerate(checks)
    ]
    tables = {subject.dataset_id: subject.table for subject in subjects}
    builder = Builder(records_of(*subjects), tables, elements=500).new_draft(BITS)
    for subject, (_, width, exact, *_) in zip(subjects, checks, strict=True):
        source = builder.table(subject.dataset_id)
        x, weight = builder.column(source.column("x")), builder.committed_bit(source.column("w"))
        builder.pooled_range_check(source, x, width, weight, lambda x=x: builder.evaluate(x), exact=exact)
    return builder.build(), tables, builder.witness()


def holds(*checks):
    return not check(*compiled(*checks))


def holds_with_pool(case, cells):
    """Whether the program holds with these limbs, and the best multiplicities for them."""
    program, tables, _ = case
    counts = Counter(cells)
    return not check(program, tables, [cells, [counts[limb] for limb in range(1 << BITS)]])


def test_checks_of_several_tables_and_widths_share_one_column():
    case = compiled(([5], 22, False), ([0, 2**62, 7], 64, False), ([2**40 - 1] * 70, 40, True))
    assert [aux.label for aux in case[0].aux] == ["range/pool", "range/multiplicity"]
    assert not check(*case)


def test_a_larger_table_has_columns_of_its_own_beside_the_pool():
    case = compiled(([5] * (POOLED_ROWS + 1), 22, False), ([5] * POOLED_ROWS, 22, False))
    assert [aux.label for aux in case[0].aux] == ["range/0/limb/1", "range/pool", "range/multiplicity"]
    assert not check(*case)


@pytest.mark.parametrize("others", [[], [1, 2]], ids=["one row", "three rows"])
@pytest.mark.parametrize(
    ("width", "exact", "end"), [(22, True, 2**22), (20, True, 2**20), (20, False, 2**22)]
)
def test_exactly_the_values_in_range_pass(others, width, exact, end):
    passed = [x for x in (-1, 0, end - 1, end) if holds(([*others, x], width, exact), ([9], 33, False))]
    assert passed == [0, end - 1]


def test_a_check_that_the_pool_has_no_room_for_has_columns_of_its_own():
    case = compiled(*[([at] * POOLED_ROWS, 64, False) for at in range(6)], ([5], 64, False))
    *limbs, pool, _ = case[0].aux
    assert len(limbs) == 5
    assert pool.extent.rows == 6 * (5 * POOLED_ROWS + 1) <= POOL_CELLS
    assert not check(*case)


def test_rows_of_weight_0_are_free():
    assert holds(([-1, 3], 20, True, [0, 1]))
    assert not holds(([-1, 3], 20, True, [1, 0]))


@pytest.mark.parametrize(
    ("value", "limbs"), [(2**22, [0, 2**11]), (2**22, [2**22, 0]), (-1, [FIELD_MODULUS - 1, 0])]
)
def test_limbs_that_add_up_must_be_in_range(value, limbs):
    assert holds_with_pool(compiled(([2**11 + 3], 22, False)), [3, 1])
    assert not holds_with_pool(compiled(([value], 22, False)), limbs)


@pytest.mark.parametrize(
    "checks", [[([-1, 6], 22, False)], [([-1], 22, False), ([6], 22, False)]], ids=["rows", "checks"]
)
def test_one_value_cannot_make_up_for_another(checks):
    assert not holds_with_pool(compiled(*checks), [0, 5, 0, 0])


def test_a_value_cannot_use_a_limb_of_a_wider_one():
    case = compiled(([2**22], 22, False), ([0], 33, False))
    assert not holds_with_pool(case, [0, 0, 0, 0, 1])


def test_every_cell_of_the_pool_is_fixed():
    case = compiled(([5], 22, False), ([1, 2**30], 33, False))
    honest = to_ints(case[2][0])
    assert holds_with_pool(case, honest)
    for at in range(len(honest)):
        assert not holds_with_pool(case, [cell + (row == at) for row, cell in enumerate(honest)])
