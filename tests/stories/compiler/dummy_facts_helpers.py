"""What test_dummy_facts.py shares with other tests."""

from zkp_nb.proving.project.source_files import read_tables
from zkp_nb.table import DataFile

POLARS = "import polars as pl, polars.selectors as cs; frame = pl.read_csv('staff.csv')\n"


def hand_over(method, table, file="staff.csv"):
    write = table.to_csv if file.endswith(".csv") else table.to_parquet
    write(file, index=False)
    return read_tables(DataFile(file), "staff", method)
