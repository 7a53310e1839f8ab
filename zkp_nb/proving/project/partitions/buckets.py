"""The rows of an exchange. Each partition writes one file with a segment for each bucket, and each bucket reads its
segment of every file.
"""

from __future__ import annotations

import io
import secrets
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from fractions import Fraction
from hashlib import sha256
from itertools import islice
from typing import Final, NamedTuple

import numpy as np

from zkp_nb.circuits.partitions.buckets import PRIME, coefficient, least_hash
from zkp_nb.circuits.partitions.exchanges import LIVE, Exchange
from zkp_nb.circuits.plans import integers
from zkp_nb.circuits.plans.circuit import Circuit
from zkp_nb.circuits.plans.integers import Integers, Places
from zkp_nb.circuits.plans.strings.memory import HashedMemory
from zkp_nb.errors import StatementFalse
from zkp_nb.formats.cells.encoding import Cells
from zkp_nb.formats.records import DatasetRecord
from zkp_nb.proving import CommittedTable
from zkp_nb.proving.project.committing import commit_table
from zkp_nb.proving.project.partitions.scratch import open_scratch
from zkp_nb.proving.project.partitions.tables import Schema, collect_garbage
from zkp_nb.proving.project.partitions.totals import group_ids_and_representatives
from zkp_nb.proving.runner import Site
from zkp_nb.table import Column, ColumnType, Table
from zkp_nb.table.natural import empty
from zkp_nb.table.texts import Texts
from zkp_nb.util.float_codes import code_of

_SAMPLE: Final = 1_000
"""Strings of a column that are decoded at once."""


class Spilled(NamedTuple):
    """The file of one partition.

    Attributes:
        counts: the rows of each bucket.
        offsets: where the segment of each bucket begins, then where the last ends.
    """

    path: str
    counts: Sequence[int]
    offsets: Sequence[int]
    digest: str


class Stored(NamedTuple):
    """A column as the slots of its type."""

    type: ColumnType
    unit: Fraction
    number: Integers
    tail: Integers
    null: Integers


class RepeatedKey(StatementFalse):
    """A key that should be unique occurs twice."""


class Spill(NamedTuple):
    """How the rows of a partition are written.

    Attributes:
        is_unique: the keys are claimed to be distinct, and nothing else is read of them.
        cuts: without keys, the greatest cell of the first column in each bucket but the last.
    """

    folder: str
    exchange: Exchange
    n_buckets: int
    is_unique: bool
    cuts: Sequence[int] = ()

    def write(self, circuit: Circuit, columns: Sequence[Stored]) -> Spilled:
        """Writes the rows to a new file.

        Raises:
            RepeatedKey: if `is_unique`, and they are not.
            TableError: the file cannot be written, or a type cannot hold a value.
        """
        keys = [columns[number] for number in self.exchange.keys]
        rows = len(columns[0].number)
        # Found here, many equal keys cannot be mistaken for skew.
        if (
            self.is_unique
            and len(group_ids_and_representatives([key.number for key in keys], rows)[1]) < rows
        ):
            raise RepeatedKey("A key occurs twice.")
        buckets = self._assign_buckets(keys) if keys else np.zeros(rows, np.int64)
        for cut in self.cuts:
            buckets += columns[0].number > cut
        order, counts = np.argsort(buckets, kind="stable"), np.bincount(buckets, minlength=self.n_buckets)
        vectors = [vector for column in columns for vector in _cell_vectors(column)]
        texts = [column.number for column in columns if column.type.kind == "text"]
        strings = [{} if self.is_unique else strings_by_head(circuit, heads) for heads in texts]
        path, offsets, digest = f"{self.folder}/{secrets.token_hex(8)}", [0], sha256()
        with open_scratch(path, "wb") as file:
            for places in np.split(order, np.cumsum(counts)[:-1]):
                arrays = [vector[places] for vector in vectors]
                for heads, known in zip(texts, strings, strict=True):
                    arrays += _pack_strings(known, heads[places] if known else heads[:0])
                segment = io.BytesIO()
                for array in arrays:
                    np.save(segment, array, allow_pickle=False)
                file.write(content := segment.getvalue())
                digest.update(content)
                offsets.append(offsets[-1] + len(content))
        return Spilled(path, counts.tolist(), offsets, digest.hexdigest())

    def _assign_buckets(self, keys: Sequence[Stored]) -> Places:
        """The bucket of each row. Rows that may lie anywhere are dealt out evenly."""
        terms = (
            (key.number % PRIME).astype(np.int64) * coefficient(position, key.unit)
            for position, key in enumerate(keys)
        )
        starts = [least_hash(number, self.n_buckets) for number in range(self.n_buckets)]
        buckets: Places = np.searchsorted(starts, sum(terms) % PRIME, "right") - 1
        is_free = np.zeros(len(buckets), np.bool_)
        for key, nulls in zip(keys, self.exchange.nulls, strict=True):
            is_free |= (key.null != 0) & (not nulls)
        buckets[is_free] = np.arange(is_free.sum()) % self.n_buckets
        return buckets


def _cell_vectors(column: Stored) -> list[Cells]:
    """The cells of each part of its type, then its null flags."""
    if not column.type.is_hashed:
        column.type.check_range(
            "a key or a value", int(column.number.min(initial=0)), int(column.number.max(initial=0))
        )
    layouts = empty("", column.type, np.zeros(0, np.bool_)).data
    cells = [
        integers.to_field(numbers) if like.ndim == 2 else numbers.astype(like.dtype)
        for like, numbers in zip(layouts, (column.number, column.tail), strict=False)
    ]
    return [*cells, column.null.astype(np.bool_)]


def strings_by_head(circuit: Circuit, heads: Integers) -> dict[int, bytes]:
    """The strings with these heads, whether the plan has computed them or read them from a column."""
    wanted, known = np.unique(heads.astype(np.uint64)), HashedMemory.of(circuit).known_strings()
    strings = {head: known[head] for head in wanted.tolist() if head in known} if known else {}
    for column in circuit.columns():
        if column.type.kind == "text":
            strings |= column.strings_by_head(wanted)
    return strings


def _pack_strings(strings: Mapping[int, bytes], heads: Integers) -> list[Cells]:
    """The known strings among these, as their heads, where each ends, and their bytes."""
    known = [head for head in np.unique(heads.astype(np.uint64)).tolist() if head in strings]
    ends = np.cumsum([len(strings[head]) for head in known], dtype=np.int64)
    return [
        np.array(known, np.uint64),
        ends,
        np.frombuffer(b"".join(map(strings.__getitem__, known)), np.uint8),
    ]


def _unpack_strings(segments: Sequence[Sequence[Cells]]) -> Texts:
    """The inverse of `_pack_strings`, for several segments. They are unpacked only if a plan asks for a string."""

    def find(wanted: Cells | None) -> dict[int, bytes]:
        strings = {}
        for heads, ends, content in segments:
            places = (
                np.arange(min(len(heads), _SAMPLE))
                if wanted is None
                else np.flatnonzero(np.isin(heads, wanted))
            )
            for at in places.tolist():
                start = ends[at - 1] if at else 0
                end = ends[at]
                strings[int(heads[at])] = content[start:end].tobytes()
        return strings

    return Texts((text.decode() for text in islice(find(None).values(), _SAMPLE)), find)


@dataclass(frozen=True)
class BucketRows:
    """Where the rows of one bucket are.

    Attributes:
        segments: the path, the start and the end of each.
        n_rows: with the padding.
    """

    segments: Sequence[tuple[str, int, int]]
    schema: Schema
    n_rows: int

    def read(self) -> Table:
        """Its rows, the padding, and the column that tells them apart.

        Raises:
            TableError: a file cannot be read.
        """
        collect_garbage(self.n_rows)
        streams = []
        for path, start, end in self.segments:
            with open_scratch(path, "rb") as file:
                file.seek(start)
                streams.append(io.BytesIO(file.read(end - start)))

        def read_padded(filler: int = 0) -> tuple[Cells, int]:
            cells = np.concatenate([np.load(stream) for stream in streams])
            padding = np.full((self.n_rows - len(cells), *cells.shape[1:]), filler, cells.dtype)
            return np.concatenate([cells, padding]), len(cells)

        parts, count = {}, 0
        for name, (type_, nullable) in self.schema.items():
            cells = [read_padded(code_of(0.0) if type_.kind == "float64" else 0)[0] for _ in type_.parts]
            null, count = read_padded()
            parts[name] = cells, null if nullable else None
        columns = []
        for name, (type_, _) in self.schema.items():
            is_text = type_.kind == "text"
            texts = (
                _unpack_strings([[np.load(stream) for _ in range(3)] for stream in streams])
                if is_text
                else ()
            )
            columns.append(Column.of(name, type_, *parts[name], texts))
        live = Column.of(LIVE, ColumnType("bool"), [np.arange(self.n_rows) < count], None)
        return Table(self.n_rows, (*columns, live))


@dataclass(frozen=True)
class CommittedBucket:
    """A committed bucket whose rows are in scratch files."""

    record: DatasetRecord
    rows: BucketRows
    seed: bytes = field(repr=False)

    def load(self) -> CommittedTable:
        """With its cells. Raises as `BucketRows.read`."""
        return CommittedTable(self.record, self.rows.read(), self.seed)


def commit_bucket(site: Site, name: str, rows: BucketRows, created: str) -> CommittedBucket:
    """Commits a bucket with a fresh seed. All get one time, since their own could tell how full they are."""
    table = commit_table(rows.read(), name, site.prover, site.progress)
    return CommittedBucket(table.record.model_copy(update={"created": created}), rows, table.seed)
