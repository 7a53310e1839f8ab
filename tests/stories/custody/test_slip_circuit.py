"""Version 2 of `opening` has no aux column, so a forger can only choose the statement and the committed cells."""

import pandas as pd
import pytest

import zkp_nb as zkp
from tests.soundness.type_proofs_helpers import HALF, committed
from tests.stories.custody.conftest import sign
from zkp_nb.circuits.facts.opening import Opened, Opening
from zkp_nb.errors import StatementError, StatementFalse
from zkp_nb.formats.slips import SlipFile
from zkp_nb.table import ColumnType


def prove(project, dataset, rows, **values):
    opened = tuple(Opened(row=row, values=tuple(values.values())) for row in rows)
    return project._recorder.prove(
        Opening(inputs=(dataset,), columns=(*values,), rows=opened, version=2), None
    )


@pytest.mark.parametrize(("count", "row"), [(1, 0), (122, 0), (122, 60), (122, 61), (122, 121)])
def test_only_the_rows_own_values_are_proven_at_the_ends_of_lanes(project, count, row):
    frame = pd.DataFrame(
        {"x": range(count), "y": range(7, count + 7), "s": [f"n{at}" for at in range(count)]}
    )
    dataset, true = project.commit(frame, "t").id, {"x": row, "y": row + 7, "s": f"n{row}"}
    assert prove(project, dataset, [row], **true).verify()
    neighbours = [{"x": at, "y": at + 7, "s": f"n{at}"} for at in (row - 1, row + 1)]
    for lie in ({"x": row + 1}, {"x": row + 7, "y": row}, {"s": "m"}, *neighbours):
        with pytest.raises(StatementFalse):
            prove(project, dataset, [row], **true | lie)


@pytest.mark.parametrize(
    ("cell", "null", "shown"), [(0, 1, 0), (0, 0, None), (5, 1, 5), (5, 1, None), (0, 2, None), (HALF, 0, 0)]
)
def test_a_forged_cell_or_null_flag_cannot_be_shown(project, cell, null, shown):
    dataset = committed(project, ColumnType.integer(), [cell, 0], [null, 1])
    assert prove(project, dataset, [1], x=None).verify()
    with pytest.raises(StatementFalse):
        prove(project, dataset, [0], x=shown)


@pytest.mark.parametrize(
    ("rows", "shown", "why"), [([0], 300, "int8"), ([3], 0, "beyond the last"), ([1, 2], 1, "exactly one")]
)
def test_a_statement_names_one_existing_row_and_values_of_its_types(project, rows, shown, why):
    with pytest.raises(StatementError, match=why):
        prove(project, committed(project, ColumnType.integer(8), [300, 1, 2]), rows, x=shown)


def test_slips_from_the_same_depth_sums_share_no_element(tmp_path):
    text = "id,name\n" + "".join(f"{row},person {row}\n" for row in range(70))
    signed, elements = sign(tmp_path / "staff.csv", text), []
    for folder in ("first", "again"):
        files = zkp.make_slips(signed.file, by="id", out=tmp_path / folder, only=range(56, 66)).files
        for key, file in files.items():
            assert zkp.check_slip(file).values == {"id": int(key), "name": f"person {key}"}
            entry = SlipFile.read(file).entry
            (proof,) = entry.proof_bytes()
            assert (len(proof), entry.type_proofs) == (416, ())
            elements += [proof[at : at + 32] for at in range(0, len(proof), 32)]
    assert len({*elements}) == len(elements) == 20 * 13
