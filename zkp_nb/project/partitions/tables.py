"""One partition: its survey, its commitment, and reading it again. Every argument here can be pickled."""

from __future__ import annotations

import gc
import secrets
from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from fractions import Fraction
from typing import NamedTuple, TypeAlias

import numpy as np
import pyarrow as pa

from zkp_nb.errors import TableError
from zkp_nb.ledger.records import ColumnRecord, DatasetRecord, utc_now
from zkp_nb.progress import Progress
from zkp_nb.proving import CommittedTable, Prover
from zkp_nb.srs import MAX_SMALL_ROWS, srs_id_of, table_depth
from zkp_nb.table import Column, ColumnType, Table, from_frame
from zkp_nb.table.natural import cast, empty
from zkp_nb.table.streams import Slice
from zkp_nb.table.types import UNITS

Schema: TypeAlias = Mapping[str, tuple[ColumnType, bool]]
"""The type of each column, and whether it is nullable."""


class ColumnSurvey(NamedTuple):
    """A column of one partition.

    Attributes:
        type: its natural type; None if all of it is null.
        largest: the greatest magnitude of its numbers.
        refused: the proposed types that cannot hold it.
        stored: the integer type of its file, if that is narrower than 64 bits.
    """

    type: ColumnType | None
    nullable: bool
    largest: Fraction = Fraction(0)
    refused: tuple[ColumnType, ...] = ()
    stored: ColumnType | None = None


class Survey(NamedTuple):
    """The content digest and the columns of one partition, and sentences about what its files have beyond these."""

    digest: bytes
    columns: Mapping[str, ColumnSurvey]
    omitted: Sequence[str]


def release(rows: int) -> None:
    """Frees the cells of earlier work. Circuits hold them in reference cycles, which Python collects too rarely."""
    if rows > MAX_SMALL_ROWS:
        gc.collect()


def survey(rows: Slice, proposed: Mapping[str, Sequence[ColumnType]]) -> Survey:
    """Reads a partition, and tries some types for its columns."""
    omitted: list[str] = []
    frame = rows.read(omitted)
    table, columns = from_frame(frame), {}
    for column in table.columns:
        stored, cells, largest = frame.schema.field(column.name).type, column.data[0], Fraction(0)
        if column.type.kind in ("int", "decimal") and not column.type.wide:
            largest = Fraction(max(-int(cells.min()), int(cells.max())), 10 ** (column.type.scale or 0))
        columns[column.name] = ColumnSurvey(
            None if column.null is not None and column.null.all() else column.type,
            column.nullable,
            largest,
            tuple(each for each in proposed.get(column.name, ()) if not _holds(each, column)),
            ColumnType.integer(stored.bit_width, signed=pa.types.is_signed_integer(stored))
            if pa.types.is_integer(stored) and stored.bit_width < 64
            else None,
        )
    return Survey(table.digest, columns, omitted)


def _holds(type_: ColumnType, column: Column) -> bool:
    with suppress(TableError):
        cast(column, type_)
        return True
    return False


def common_type(name: str, columns: Sequence[ColumnSurvey]) -> ColumnType:
    """The narrowest type that holds a column of all partitions.

    Raises:
        TableError: there is none.
    """
    types = {each.type for each in columns if each.type}
    kinds, stored = {each.kind for each in types}, {each.stored for each in columns if each.type}
    if len(stored) == 1 and (narrow := stored.pop()):
        return narrow
    if len(types) <= 1:
        return types.pop() if types else ColumnType.integer()
    if kinds <= {"int", "decimal", "float64"}:
        if "float64" in kinds:
            return ColumnType("float64")
        scale = max(each.scale or 0 for each in types)
        if any(each.wide for each in types) or max(each.largest for each in columns) * 10**scale >= 2**63:
            return ColumnType.decimal(scale, 128)
        return ColumnType.decimal(scale)
    if len({(each.kind, each.zone) for each in types}) == 1:
        return max(types, key=lambda each: UNITS[each.unit or "s"])
    raise TableError(
        f"Column {name!r} is {' in some rows and '.join(sorted({it.describe() for it in types})[:2])} in others.",
        todo="Convert it to one type in all files, or declare one with --type.",
    )


def read_as(rows: Slice, digest: bytes, schema: Schema) -> Table:
    """A partition in the types of its dataset. A column that its files lack is null.

    Raises:
        TableError: it is not the table with that digest, or a type cannot hold it.
    """
    release(rows.n_rows)
    table = from_frame(rows.read())
    if table.digest != digest:
        raise TableError(
            f"{rows.file.name!r} has changed since it was committed.",
            todo="Restore it, or commit it again: only the partitions that differ are committed anew.",
        )

    def column(name: str, type_: ColumnType, nullable: bool) -> Column:
        if name not in table.names:
            return empty(name, type_, np.ones(table.n_rows, np.bool_))
        found = cast(table.column(name), type_)
        if nullable and not found.nullable:
            return Column.of(name, type_, found.data, np.zeros(table.n_rows, np.bool_), found.texts)
        return found

    return Table(table.n_rows, tuple(column(name, *each) for name, each in schema.items()))


def committed(table: Table, name: str, prover: Prover, progress: Progress | None = None) -> CommittedTable:
    """Commits a table with a fresh seed. Nothing is stored."""
    seed, depth = secrets.token_bytes(32), table_depth(table.n_rows)
    columns = tuple(
        ColumnRecord(**column.schema_json(), commitments={part: it.hex() for part, it in points.items()})
        for column, points in zip(table.columns, prover.commit(table, depth, seed, progress), strict=True)
    )
    setup = srs_id_of(prover.verification_key())
    record = DatasetRecord(
        name=name, n_rows=table.n_rows, depth=depth, srs_id=setup, columns=columns, created=utc_now()
    )
    return CommittedTable(record, table, seed)


@dataclass(frozen=True)
class Partition:
    """A committed partition whose rows are on disk."""

    record: DatasetRecord
    rows: Slice
    digest: bytes = field(repr=False)
    seed: bytes = field(repr=False)


def schema_of(record: DatasetRecord) -> Schema:
    """The columns of a record."""
    return {each.name: (ColumnType.from_json(each.type), each.nullable) for each in record.columns}


def loaded(table: Partition | CommittedTable) -> CommittedTable:
    """A committed table with its cells.

    Raises:
        TableError: its files have changed.
    """
    if isinstance(table, CommittedTable):
        return table
    return CommittedTable(
        table.record, read_as(table.rows, table.digest, schema_of(table.record)), table.seed
    )


def numbered(progress: Progress | None, at: int, count: int) -> Progress | None:
    """Shows which of several parts the stages belong to."""
    if progress is None:
        return None
    return lambda stage, done, total: progress(f"{stage}, part {at + 1} of {count}", done, total)
