"""Estimates a job's peak memory before it starts, from measurements of real jobs, rounded up.

`zkp bench` reports the peak of each statement; `tests/server/test_memory.py` compares with that of real jobs.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from zkp_nb.server.jobs.model import (
    AnyRequest,
    CommitRequest,
    OpenRequest,
    ProveRequest,
    SetupRequest,
    TableRequest,
)
from zkp_nb.srs import MAX_DEPTH

if TYPE_CHECKING:
    from zkp_nb.circuits.programs.program import Program
    from zkp_nb.formats.records import DatasetRecord

_JOB: Final = 64 * 2**20
"""What a job takes however small it is."""

_COPIES: Final = 2
"""A table is there as it was read, and as the engine reads it or as it is sent to Dask."""

_MOST_PARTS: Final = 3
"""Parts of a column: of a text head, tail and whether it is null."""

_OF_SETUP: Final = 128
"""Bytes of the set-up for each row."""

_COPIES_OF_BASES: Final = 6
"""Bases take twice their length once decoded, and half of them are copied twice while they are installed."""

_OF_COLUMN: Final = 32
"""Bytes that a column of a program takes for each row: an element of the field."""


def memory_of(request: AnyRequest, uses_dask: bool = False) -> int:
    """Bytes that a job may take on the node.

    Raises:
        StatementError: its statement is malformed, or does not fit its records.
    """
    if isinstance(request, SetupRequest):
        return _JOB + _COPIES_OF_BASES * request.uploads[0].length
    alike = _JOB + _COPIES * _tables(request) + setup_of(request, uses_dask)
    if not isinstance(request, ProveRequest):
        return alike
    from zkp_nb.circuits.statement import parse
    from zkp_nb.proving.row_local import has_row_local_witness

    records = {record.id: record for record in request.records}
    statement = parse(dict(request.statement))
    programs = statement.programs(records, statement.layouts(records))
    # Unless the witness is row-local, the node computes it, which only the bound of the whole proof covers.
    on_dask = uses_dask and _is_for_dask(request)
    if on_dask and (has_row_local_witness(statement, records) or not any(each.aux for each in programs)):
        return alike
    # Proofs about large tables are made one after the other, and those about small ones at the same time.
    large = max((_work(each) for each in programs if each.depth == MAX_DEPTH), default=0)
    small = sum(_work(each) for each in programs if each.depth < MAX_DEPTH)
    return alike + large + small


def _tables(request: TableRequest) -> int:
    """Bytes of the cells. On their way, eight truth values are one byte; here each is one."""
    tables = [request] if isinstance(request, CommitRequest) else _records(request)
    truths = sum(_MOST_PARTS * len(table.columns) * table.n_rows for table in tables)
    return truths + sum(upload.length for upload in request.uploads)


def _records(request: ProveRequest | OpenRequest) -> tuple[DatasetRecord, ...]:
    return request.records if isinstance(request, ProveRequest) else (request.record,)


def _is_for_dask(request: AnyRequest) -> bool:
    """As `DaskProver` decides it."""
    if isinstance(request, CommitRequest):
        return request.depth == MAX_DEPTH
    return isinstance(request, ProveRequest) and any(each.depth == MAX_DEPTH for each in request.records)


def setup_of(request: AnyRequest, uses_dask: bool = False) -> int:
    """The part of that which a node keeps, as the next job needs it, too."""
    if isinstance(request, SetupRequest) or (uses_dask and _is_for_dask(request)):
        return 0
    if isinstance(request, CommitRequest):
        return _OF_SETUP * request.n_rows
    return _OF_SETUP * max(record.n_rows for record in _records(request))


def _work(program: Program) -> int:
    return _OF_COLUMN * (program.columns + 1) * _cells(program)


def _cells(program: Program) -> int:
    extents = [
        *program.extents, *(each.extent for each in program.public), *(each.extent for each in program.aux)
    ]  # fmt: skip
    return program.depth * max((each.lanes for each in extents), default=1)
