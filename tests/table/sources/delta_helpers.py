"""What test_delta.py shares with other tests."""

import pickle

from zkp_nb.table import DataFile
from zkp_nb.table.streams import Files, Stream


def in_slices(path, size):
    slices = Files.of(Stream(path, partition_rows=size), DataFile(path)).cut()
    return [row for piece in pickle.loads(pickle.dumps(slices)) for row in piece.read().to_pylist()]


def by_n(table):
    return sorted(table, key=lambda row: row["n"])
