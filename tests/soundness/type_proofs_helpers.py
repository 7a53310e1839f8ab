"""What test_type_proofs.py shares with other tests."""

import os

import numpy as np

from zkp_nb.formats.cells.encoding import FIELD_MODULUS, ints_to_field_bytes
from zkp_nb.proving.project.committed_tables import Content
from zkp_nb.table import Column, Part, Table

HALF = pow(2, -1, FIELD_MODULUS)


def vector(cells):
    for dtype in (np.int64, np.uint64):
        if all(np.iinfo(dtype).min <= each <= np.iinfo(dtype).max for each in cells):
            return np.array(cells, dtype)
    return ints_to_field_bytes(cells)


def committed(project, type_, cells, nulls=None):
    """The id of a table with one column `x` that holds these cells, whatever its type says."""
    labels = ("head", "tail") if type_.is_hashed else ("value",)
    values = ints_to_field_bytes(cells) if type_.wide else vector(cells)
    parts = [Part(label, values) for label in labels] + ([Part("null", vector(nulls))] if nulls else [])
    table = Table(len(cells), (Column("x", type_, nulls is not None, tuple(parts)),))
    return project._tables.commit(Content(table, [], os.urandom(32)), "t")[0].id
