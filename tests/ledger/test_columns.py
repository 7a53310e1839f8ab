"""The compact record of a witness table."""

import base64
import json
import pickle

import pytest

from zkp_nb.errors import LedgerError
from zkp_nb.formats.leaves import parse_leaf
from zkp_nb.formats.records import ColumnRecord, DatasetEntry, DatasetRecord
from zkp_nb.table import ColumnType

TYPES = [ColumnType("bool"), ColumnType.integer(), ColumnType.decimal(0, 128), ColumnType("bool")]
POINTS = base64.b64encode(b"".join(bytes([number]) * 32 for number in range(4))).decode()


def listed(**changed):
    columns = [
        ColumnRecord(
            name=f"w{at}", type=type_.to_json(), nullable=False, commitments={"value": f"{at:02}" * 32}
        )
        for at, type_ in enumerate(TYPES)
    ]
    columns[1] = columns[1].model_copy(update=changed)
    return DatasetRecord(
        name="witness",
        n_rows=3,
        depth=4,
        srs_id="0" * 64,
        columns=tuple(columns),
        created="2026-01-01T00:00:00Z",
    )


def test_it_is_read_back_as_the_same_columns():
    record = listed().compacted()
    document = json.loads(record.canonical())
    assert (document["version"], document["columns"]) == (5, f"bifb:{POINTS}")
    for read in parse_leaf(DatasetEntry(record=record).leaf()).record, pickle.loads(pickle.dumps(record)):
        assert read.columns == listed().columns
        assert read.model_copy().id == record.id != listed().id


def test_its_shape_is_dumped_like_any_other():
    """Cache keys of circuits leave the commitments out."""
    shape = {"columns": {"__all__": {"name", "type"}}}
    assert listed().compacted().model_dump(include=shape) == listed().model_dump(include=shape)


@pytest.mark.parametrize(
    "changed",
    [{"name": "w2"}, {"nullable": True}, {"type": {"kind": "date"}}, {"commitments": {"head": "0" * 64}}],
)
def test_other_columns_stay_a_list(changed):
    record = listed(**changed)
    assert record.compacted() is record


@pytest.mark.parametrize(
    "changed",
    [
        {"version": 1},
        {"columns": listed().model_dump(mode="json")["columns"]},
        {"columns": f"bif:{POINTS}"},
        {"columns": f"bifx:{POINTS}"},
        {"columns": f"bifb:{POINTS.rstrip('=')}"},
        {"columns": f"bifb:{POINTS[:-2]}N="},
        {"columns": f"bifb:{POINTS}\n"},
        {"columns": ":"},
    ],
)
def test_it_has_one_form(changed):
    document = listed().compacted().model_dump(mode="json") | changed
    with pytest.raises(LedgerError):
        DatasetRecord.model_validate_json(json.dumps(document))
