"""Frames to canonical tables of cells: typed columns, their nulls, and a digest of the data."""

from zkp_nb.formats.cells.columns import Column, Part
from zkp_nb.formats.cells.encoding import to_ints
from zkp_nb.formats.cells.types import ColumnType
from zkp_nb.table.files import read_file
from zkp_nb.table.frames import column_of, from_frame, is_frame
from zkp_nb.table.readers.options import DataFile
from zkp_nb.table.table import Table

__all__ = [
    "Column",
    "ColumnType",
    "DataFile",
    "Part",
    "Table",
    "column_of",
    "from_frame",
    "is_frame",
    "read_file",
    "to_ints",
]
