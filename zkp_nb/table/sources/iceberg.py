"""Iceberg tables. pyiceberg plans the scan, decodes delete files and maps columns; data files are read by row group."""

from __future__ import annotations

import os
import re
from dataclasses import dataclass
from functools import cache, partial
from typing import Any, Final, NamedTuple

import numpy as np
import pyarrow as pa
import pyarrow.parquet as pq
from pyiceberg.io import FileIO
from pyiceberg.io import pyarrow as arrow_io
from pyiceberg.manifest import DataFile as ManifestedFile
from pyiceberg.manifest import DataFileContent, FileFormat, ManifestEntry
from pyiceberg.schema import Schema
from pyiceberg.serializers import FromInputFile
from pyiceberg.table import ManifestGroupPlanner
from pyiceberg.table.metadata import TableMetadata
from pyiceberg.table.refs import SnapshotRefType
from pyiceberg.table.snapshots import Snapshot

from zkp_nb.errors import TableError
from zkp_nb.formats.records import TableVersion
from zkp_nb.table.readers.options import DataFile, Reading
from zkp_nb.table.sources.iceberg_rows import EqualityDeletes, Projection
from zkp_nb.table.sources.listings import Listing, StoredFile, files_with_rows, identity_of
from zkp_nb.table.sources.stores import S3_SCHEMES, Store
from zkp_nb.util.addresses import CATALOG, is_iceberg_metadata, literal_path, scheme_of

# An uncommitted file is named by a bare UUID, which may begin with eight digits.
_NUMBERED: Final = re.compile(r"(?!\d{8}(?:-\w{4}){3}-\w{12}\.)v?(\d+)[-.]")


def list_iceberg(reading: Reading, store: Store) -> Listing:
    """The files of one snapshot, in the order of the commits that added them.

    Raises:
        TableError: there is no such snapshot, or the table has files that are not Parquet.
    """
    file = reading.file
    metadata, io = _loaded(reading, store)
    snapshot, schema = _snapshot(file, metadata)
    arrow_schema = pa.schema(arrow_io.schema_to_pyarrow(schema, include_field_ids=False))
    copy = io.copy if isinstance(io, _StoreIO) else None
    location = copy.folder.location if copy else _location(metadata.location)
    if snapshot is None:
        return Listing([], arrow_schema, location)
    times = {known.snapshot_id: known.timestamp_ms for known in metadata.snapshots}
    entries: list[ManifestEntry] = []
    equality_deletes = EqualityDeletes(metadata, io)

    def is_planned(entry: ManifestEntry) -> bool:
        content = entry.data_file.content
        if content != DataFileContent.POSITION_DELETES and entry.data_file.file_format != FileFormat.PARQUET:
            raise TableError(
                f"The Iceberg table {file.name!r} cannot be read.",
                why="It has ORC or Avro files.",
                todo="Rewrite them as Parquet with the engine that wrote it, such as Spark's rewrite_data_files.",
            )
        if content == DataFileContent.EQUALITY_DELETES:
            equality_deletes.add(entry)
            return False
        if content == DataFileContent.DATA:
            entries.append(entry)
        return True

    def order(entry: ManifestEntry) -> tuple[int, int, str]:
        # Files of format version 1 have no sequence numbers.
        time = 0 if entry.sequence_number else times.get(entry.snapshot_id or 0, 0)
        return entry.sequence_number or 0, time, entry.data_file.file_path

    # By default pyiceberg skips data and delete files whose manifest counts no rows, whatever they hold.
    planner = ManifestGroupPlanner(metadata, io, options={"include_empty_files": "true"})
    tasks = planner.plan_files(snapshot.manifests(io), is_planned)
    read_deletes, mapping = cache(partial(_read_deletes, io)), metadata.name_mapping()
    columns = identity_of(schema.as_struct().model_dump_json(), mapping and mapping.model_dump_json())
    files = []
    for entry, task in sorted(zip(entries, tasks, strict=True), key=lambda pair: order(pair[0])):
        path, size = task.file.file_path, task.file.record_count
        lists = [
            deletes[path].to_numpy() for deletes in map(read_deletes, task.delete_files) if path in deletes
        ]
        lists.extend(equality_deletes.positions(entry))
        deleted = np.unique(np.concatenate([np.zeros(0, np.int64), *lists]).astype(np.int64))
        projection = Projection.of(task.file, schema, metadata)
        # A later snapshot may add another file at the same path.
        identity = identity_of(
            (location, copy.relative_path(path)) if copy else path,
            entry.snapshot_id,
            sorted(projection.values.items()),
            columns,
        )
        deleted = deleted[(deleted >= 0) & (deleted < size)]
        files.append(
            StoredFile(partial(_open, io), path, size, identity, projection=projection, deleted=deleted)
        )
    version = TableVersion(format="iceberg", id=str(snapshot.snapshot_id))
    return Listing(files_with_rows(file.name, files), arrow_schema, location, version)


def _loaded(reading: Reading, store: Store) -> tuple[TableMetadata, FileIO]:
    file = reading.file
    if file.table is not None:
        return file.table.metadata, file.table.io
    if store.address.startswith(CATALOG):
        from pyiceberg.catalog import load_catalog

        catalog, _, name = store.address.removeprefix(CATALOG).partition("/")
        try:
            loaded = load_catalog(catalog, **store.options)
        except ValueError:
            raise TableError(
                f"The catalog of {file.name!r} is not configured.",
                todo="Describe it in .pyiceberg.yaml, or give its properties, such as uri, as storage options.",
            ) from None
        with loaded:
            table = loaded.load_table(name.replace("/", "."))
        return table.metadata, table.io
    io, path = _StoreIO(store), store.address
    if store.is_folder:
        path = f"{path.rstrip('/')}/metadata/{_newest_metadata(reading, store)}"
    metadata = FromInputFile.table_metadata(io.new_input(path))
    if copy := _find_copy(file, store, metadata):
        reading.notes.append("Its metadata names another location. The files in its own folder were read.")
    return metadata, _StoreIO(store, copy)


class _Copy(NamedTuple):
    """The folder of a table that was copied or moved. Its metadata still has the absolute paths of the original."""

    name: str
    original: str
    folder: Store

    def relative_path(self, address: str) -> str:
        prefix, path = literal_path(self.original).rstrip("/") + "/", literal_path(address)
        if not path.startswith(prefix) or ".." in path.removeprefix(prefix).split("/"):
            raise TableError(
                f"The Iceberg table {self.name!r} was copied or moved without some of its files.",
                why="Its metadata names another location, and files outside that location.",
                todo="Name the original table, or rewrite the paths of the copy, as Spark's rewrite_table_path does.",
            )
        return path.removeprefix(prefix)


def _find_copy(file: DataFile, store: Store, metadata: TableMetadata) -> _Copy | None:
    """None if a table is where its metadata says. A metadata file with no manifest beside it only points there."""
    if not (is_folder := store.is_folder):
        address = store.address if store.scheme else store.location.replace(os.sep, "/")
        if not (match := re.fullmatch("(.+)/metadata/[^/]+", address)):
            return None
        store = Store(match[1], store.options)
    metadata_folder = metadata.properties.get("write.metadata.path", metadata.location)
    homes = (metadata.location, metadata_folder.rstrip("/").removesuffix("/metadata"))
    if store.location in map(_location, homes):
        return None
    if is_folder or any(name.endswith(".avro") for name in store.names(f"{store.root}/metadata")):
        return _Copy(file.name, metadata.location, store)
    return None


def _location(address: str) -> str:
    return Store(literal_path(address), {}).location


def _newest_metadata(reading: Reading, store: Store) -> str:
    """The metadata file with the highest number, unless the folder shows signs of several histories."""
    numbered: dict[int, list[str]] = {}
    for name in filter(is_iceberg_metadata, store.names(f"{store.root}/metadata")):
        if match := _NUMBERED.match(name):
            numbered.setdefault(int(match[1]), []).append(name)
    # A catalog that takes over a table of the file system may number its files anew.
    schemes = {name.startswith("v") for names in numbered.values() for name in names}
    if len(schemes) != 1 or len(numbered[max(numbered)]) > 1 or len(numbered[min(numbered)]) > 1:
        raise TableError(
            f"The folder of the Iceberg table {reading.file.name!r} does not show which version is current.",
            todo="Name its metadata file, or the table in its catalog: iceberg://CATALOG/NAMESPACE.TABLE.",
        )
    (name,) = numbered[max(numbered)]
    if not name.startswith("v"):  # such names are given by atomic renames, which are the commits
        reading.notes.append(
            "Its newest metadata file was read. Only its catalog knows whether that is current."
        )
    return name


def _snapshot(file: DataFile, metadata: TableMetadata) -> tuple[Snapshot | None, Schema]:
    """A snapshot and its columns. The head of a branch has the table's current ones."""
    if file.version is None:
        return metadata.current_snapshot(), metadata.schema()
    version = str(file.version)
    ref = metadata.refs.get(version)
    snapshot_id = ref.snapshot_id if ref else int(version) if re.fullmatch(r"-?\d+", version) else None
    if snapshot_id is None or (snapshot := metadata.snapshot_by_id(snapshot_id)) is None:
        raise TableError(
            f"The Iceberg table {file.name!r} has no snapshot {version!r}.",
            todo="Name a branch, a tag, or the id of a snapshot that has not expired.",
        )
    if snapshot.schema_id is None or (ref and ref.snapshot_ref_type == SnapshotRefType.BRANCH):
        return snapshot, metadata.schema()
    return snapshot, metadata.schema_by_id(snapshot.schema_id) or metadata.schema()


def _read_deletes(io: FileIO, file: ManifestedFile) -> dict[str, pa.ChunkedArray[Any]]:
    """The deleted positions by data file. pyiceberg fails on a delete file without rows."""
    if not file.record_count and file.file_format == FileFormat.PARQUET:
        with _open(io, file.file_path) as source:
            if not pq.read_metadata(source).num_rows:
                return {}
    return dict(arrow_io._read_deletes(io, file))


def _open(io: FileIO, path: str) -> Any:
    return io.new_input(path).open()


@dataclass(repr=False)
class _Input:
    """The part of pyiceberg's `InputFile` that reading needs."""

    store: Store
    location: str

    def open(self, seekable: bool = True) -> Any:
        return self.store.open(self.location)


class _StoreIO(FileIO):  # type: ignore[misc]
    """Reads a table with the credentials of its address, which the table's own properties cannot redirect."""

    def __init__(self, store: Store, copy: _Copy | None = None) -> None:
        super().__init__()
        self.copy = copy
        self._options = store.options
        self._stores = {_family(store.scheme): store}

    def new_input(self, location: str) -> Any:
        if self.copy:
            return _Input(self.copy.folder, f"{self.copy.folder.root}/{self.copy.relative_path(location)}")
        if (family := _family(scheme_of(location))) not in self._stores:
            # Options go to another kind of store only if the metadata file is local.
            self._stores[family] = Store(literal_path(location), self._options if "" in self._stores else {})
        return _Input(self._stores[family], location)

    def new_output(self, location: str) -> Any:
        raise PermissionError

    def delete(self, location: Any) -> None:
        raise PermissionError


def _family(scheme: str) -> str:
    return "s3" if scheme in S3_SCHEMES else "" if scheme == "file" else scheme
