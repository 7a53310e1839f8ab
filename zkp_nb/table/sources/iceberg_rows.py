"""The rows in the files of an Iceberg table: their columns, and which of them equality deletes remove."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from functools import cache
from typing import Any, Final, TypeAlias

import numpy as np
import numpy.typing as npt
import pyarrow as pa
import pyarrow.parquet as pq
from pyiceberg.io import FileIO
from pyiceberg.io import pyarrow as arrow_io
from pyiceberg.manifest import DataFile, ManifestEntry
from pyiceberg.schema import Schema, prune_columns
from pyiceberg.table.metadata import TableMetadata
from pyiceberg.table.name_mapping import NameMapping
from pyiceberg.transforms import VoidTransform
from pyiceberg.types import DoubleType

from zkp_nb.errors import TableError

_BATCH_ROWS: Final = 2**20

_Partition: TypeAlias = tuple[object, ...] | None
"""The id of a partition spec, then the values; None if the spec is unpartitioned."""


@dataclass(frozen=True, repr=False)
class Projection:
    """Gives the rows of one file the columns of the table, with the functions of pyiceberg's own scan.

    Attributes:
        values: of the identity partitions by field id, for files that do not store them.
    """

    schema: Schema
    mapping: NameMapping | None
    format_version: Any
    values: dict[int, Any]

    @classmethod
    def of(cls, file: DataFile, schema: Schema, metadata: TableMetadata) -> Projection:
        """From a file of a table to some of the table's columns."""
        spec = metadata.specs()[file.spec_id]
        values = dict(arrow_io._get_column_projection_values(file, schema, schema, spec, set()))
        return cls(schema, metadata.name_mapping(), metadata.format_version, values)

    def with_ids(self, stored: pa.Schema) -> Schema:
        """The columns of a file, with their field ids."""
        return arrow_io.pyarrow_to_schema(stored, self.mapping, self.format_version <= 2, self.format_version)

    def __call__(self, rows: pa.Table) -> pa.Table:
        stored = self.with_ids(rows.schema)
        if any(self.schema.find_type(id_) == DoubleType() for id_ in self.values.keys() - stored.field_ids):
            raise _rounded_partitions()
        target = arrow_io.schema_to_pyarrow(self.schema, include_field_ids=False)
        # pyiceberg gives a partition value only to an optional column.
        requested = Schema(
            *(
                field.model_copy(update={"required": False}) if field.field_id in self.values else field
                for field in self.schema.fields
            )
        )
        tables = []
        for batch in rows.to_batches():
            if any(map(_has_null_lists_of_structs, batch.columns)):
                raise TableError(
                    "A column of the Iceberg table has a null list or map of structs.",
                    why="pyiceberg would read it as an empty one.",
                    todo="Export the table to Parquet with the engine that wrote it.",
                )
            projected = arrow_io._to_requested_schema(
                requested,
                stored,
                batch,
                downcast_ns_timestamp_to_us=self.format_version <= 2,
                projected_missing_fields=self.values,
                allow_timestamp_tz_mismatch=True,
            )
            tables.append(pa.Table.from_batches([projected]).cast(target))
        return pa.concat_tables(tables)


def _rounded_partitions() -> TableError:
    return TableError(
        "The Iceberg table is partitioned by a floating-point column whose values are needed from its manifests.",
        why="pyiceberg rounds those to 32 bits.",
        todo="Rewrite its data files with the engine that wrote it, such as Spark's rewrite_data_files.",
    )


def _has_null_lists_of_structs(array: Any) -> bool:
    if pa.types.is_struct(array.type):
        return any(map(_has_null_lists_of_structs, array.flatten()))
    if not pa.types.is_nested(array.type):
        return False
    values = array.items if pa.types.is_map(array.type) else array.values
    return bool(array.null_count and pa.types.is_struct(values.type)) or _has_null_lists_of_structs(values)


class EqualityDeletes:
    """The equality deletes of a snapshot, as "Scan Planning" in the Iceberg specification applies them.

    pyiceberg refuses them. They are turned into positions, since partitions are cut by the number of their rows.
    """

    def __init__(self, metadata: TableMetadata, io: FileIO) -> None:
        self._metadata, self._io = metadata, io
        self._entries: dict[_Partition, dict[frozenset[int], list[ManifestEntry]]] = {}
        self._deleted_keys = cache(lambda file, ids: [*self._keys(file, ids)])

    def add(self, entry: ManifestEntry) -> None:
        """Adds a delete file. It is read when a data file needs it."""
        if any(isinstance(value, float) for value in entry.data_file.partition):
            raise _rounded_partitions()
        by_ids = self._entries.setdefault(self._partition(entry.data_file), {})
        by_ids.setdefault(frozenset(entry.data_file.equality_ids), []).append(entry)

    def positions(self, data: ManifestEntry) -> Iterator[npt.NDArray[np.int64]]:
        """The deleted rows of a data file: those that match a later delete of its partition, or of the whole table."""
        for partition in {None, self._partition(data.data_file)}:
            for ids, entries in self._entries.get(partition, {}).items():
                later = (entry for entry in entries if entry.sequence_number > (data.sequence_number or 0))
                deleted = [keys for entry in later for keys in self._deleted_keys(entry.data_file, ids)]
                start = 0
                for keys in self._keys(data.data_file, ids) if deleted else ():
                    yield start + _matching_rows(keys, pa.concat_tables(deleted))
                    start += len(keys)

    def _partition(self, file: DataFile) -> _Partition:
        fields = self._metadata.specs()[file.spec_id].fields
        if all(isinstance(field.transform, VoidTransform) for field in fields):
            return None
        return file.spec_id, *file.partition

    def _keys(self, file: DataFile, ids: frozenset[int]) -> Iterator[pa.Table]:
        """The fields with these ids, in batches. They still count after the table has dropped them."""
        schemas = [schema for schema in self._metadata.schemas if ids <= schema.field_ids]
        newest = max(schemas, key=lambda schema: schema.schema_id)
        projection = Projection.of(file, prune_columns(newest, {*ids}), self._metadata)
        with self._io.new_input(file.file_path).open() as source:
            parquet = pq.ParquetFile(
                source, coerce_int96_timestamp_unit="us", page_checksum_verification=True
            )
            stored = projection.with_ids(parquet.schema_arrow)
            # A file that is older than all these fields gives its rows by any other.
            fields = prune_columns(stored, {*ids}).fields or stored.fields[:1]
            for batch in parquet.iter_batches(_BATCH_ROWS, columns=[field.name for field in fields]):
                yield _comparable(projection(pa.Table.from_batches([batch])))


def _comparable(keys: pa.Table) -> pa.Table:
    """Without structs and extension types, by which Arrow cannot group. Its columns are named by number."""
    while any(map(pa.types.is_struct, keys.schema.types)):
        keys = keys.flatten()
    columns = [column.cast(getattr(column.type, "storage_type", column.type)) for column in keys.columns]
    return pa.Table.from_arrays(columns, names=[str(number) for number in range(len(columns))])


def _matching_rows(keys: pa.Table, deleted: pa.Table) -> npt.NDArray[np.int64]:
    """The rows of `keys` that are in `deleted`. They are grouped, since a join would not match null with null."""
    both = pa.concat_tables([keys, deleted])
    both = both.append_column("row", pa.array(np.arange(len(both))))
    groups: Any = both.group_by(keys.column_names).aggregate([("row", "list"), ("row", "max")])
    matched = groups["row_list"].filter(groups["row_max"].to_numpy() >= len(keys))
    rows = np.asarray(matched.combine_chunks().flatten(), np.int64)
    return rows[rows < len(keys)]
