"""What test_comparison.py shares with other tests."""

from pathlib import Path

import pytest

from zkp_nb.formats.methods.reading import SourceReading
from zkp_nb.proving.project.source_files import ReadTable
from zkp_nb.signing.inspecting import _read
from zkp_nb.signing.messages import RequestedTable
from zkp_nb.table import DataFile
from zkp_nb.table.recorded.stored import StoredReading


@pytest.fixture(autouse=True)
def in_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def requested(file, reader, **options):
    """The table that a signer gets for an author's call of a reader."""
    call = SourceReading(
        file=file, reader=reader, options={name: repr(value) for name, value in options.items()}
    )
    reading = StoredReading(suffix=Path(file).suffix[1:], library=call)
    digest = ReadTable(reading, *reading.read(DataFile(file))).cells.digest.hex()
    return _read("a.request", RequestedTable(name="staff", reading=reading, digest=digest), Path(file), True)


def requested_frame(frame):
    frame.to_parquet("author.parquet")
    return requested("author.parquet", "pandas.read_parquet")
