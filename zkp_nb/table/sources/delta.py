"""Delta Lake tables. deltalake replays the log and decodes deletion vectors; the data files are read by row group."""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from functools import partial
from itertools import pairwise
from pathlib import Path
from typing import Any, Final
from urllib.parse import quote, unquote, urlsplit

import numpy as np
import numpy.typing as npt
import pyarrow as pa
import pyarrow.parquet as pq
from deltalake import DeltaTable
from deltalake.exceptions import DeltaError
from deltalake.fs import DeltaStorageHandler

from zkp_nb.errors import TableError
from zkp_nb.formats.records import TableVersion
from zkp_nb.table.readers.options import DataFile
from zkp_nb.table.sources.listings import Listing, StoredFile, files_with_rows, identity_of
from zkp_nb.table.sources.stores import S3_SCHEMES, Store, access_error
from zkp_nb.util.addresses import literal_path, redacted

_READER_FEATURES: Final = {
    *("columnMapping", "deletionVectors", "timestampNtz", "typeWidening", "typeWidening-preview"),
    *("v2Checkpoint", "vacuumProtocolCheck", "variantType", "variantType-preview"),
}
# deltalake refuses these while it loads the log. The rest of its messages may hold addresses.
_LOG_FAULTS: Final = (
    (r"Feature '([\w-]+)'", r"the reader feature \1"),
    (r"(?i)catalog.managed (?:table|snapshot)", "the reader feature catalogManaged"),
    (r"minimum reader version (\d+)", r"version \1 of the reader protocol"),
    (r"version (\d+) is missing", r"a gap in its log at version \1"),
    (r"/0*(\d+)\.json: Unable to reconstruct state", r"a gap in its log at version \1"),
)


def list_delta(file: DataFile, store: Store) -> Listing:
    """The files of one version, oldest first.

    Raises:
        TableError: there is no such version, or the table has a feature that cannot be read.
    """
    _check_path(file, store)
    try:
        table = _loaded(file, store)
    except DeltaError as error:
        if fault := _log_fault(str(error)):
            raise _unreadable(file, fault) from None
        raise
    _check_features(file, table)
    schema, root = pa.schema(table.schema().to_arrow()), table.table_uri.rstrip("/") + "/"
    protocol = table.protocol()
    has_mapping = protocol.min_reader_version == 2 or "columnMapping" in (protocol.reader_features or ())
    mode = table.metadata().configuration.get("delta.columnMapping.mode", "none") if has_mapping else "none"
    open_file: Callable[[str], Any] = store.open
    if file.table is not None and store.scheme in S3_SCHEMES:
        # With the prefix, the options that only deltalake has are left out.
        options = {
            f"aws_{key.lower().removeprefix('aws_')}": value
            for key, value in (file.table._storage_options or {}).items()
        }
        open_file = Store(file, options).open
    elif file.table is not None and store.scheme:
        open_file = partial(_open_with_deltalake, file.table._storage_options)
    actions = pa.table(table.get_add_actions())
    actions = actions.drop_columns(
        [name for name in ("min", "max", "null_count") if name in actions.column_names]
    )
    deleted = _deleted(table) if "deletionVectors" in (protocol.reader_features or ()) else {}
    files, columns = [], identity_of(table.schema().to_json(), mode.lower())
    # The version that added a file is lost when the log is cleaned up, but its time is not.
    for action in sorted(
        actions.to_pylist(), key=lambda action: (action["modification_time"], action["path"])
    ):
        path = _file_address(root, action["path"])
        if (size := action.get("num_records")) is None:
            with open_file(path) as source:
                size = pq.read_metadata(source).num_rows
        positions = deleted.get(literal_path(path), np.zeros(0, np.int64))
        if len(positions) != (action.get("deletion_vector") or {}).get("cardinality", 0):
            raise _unreadable(file, "a deletion vector that does not match its entry in the log")
        values = action.get("partition") or {}
        identity = identity_of(
            redacted(path), action["size_bytes"], action["modification_time"], values, columns
        )
        projection = _Projection(schema, mode.lower(), values)
        files.append(StoredFile(open_file, path, size, identity, projection=projection, deleted=positions))
    version = TableVersion(format="delta", id=str(table.version()))
    return Listing(files_with_rows(file.name, files), schema, store.location, version)


def _log_fault(message: str) -> str | None:
    """The fault that a message of deltalake reports, if it is a known one. The wording depends on the release."""
    for pattern, cause in _LOG_FAULTS:
        if match := re.search(pattern, message):
            return match.expand(cause)
    if match := re.search(r"Versions \((\d+(?:,\d+)*)\) are not contiguous", message):
        versions = map(int, match[1].split(","))
        for version, following in pairwise(versions):
            if following > version + 1:
                return f"a gap in its log at version {version + 1}"
    return None


def _check_path(file: DataFile, store: Store) -> None:
    """deltalake decodes a table's path twice, and takes a backslash for a slash."""
    is_url = store.scheme in ("http", "https") or (store.scheme and file.table is not None)
    path = store.location if store.scheme else Path(store.location).as_posix()
    if match := re.search(r"%[0-9A-Fa-f]{2}|\\", unquote(path) if is_url else path):
        raise TableError(
            f"The path of the Delta table {file.name!r} has the escape {match[0]}.",
            why="deltalake would decode it, and read the log of another folder.",
            todo="Move or copy the table to a path without it.",
        )


def _file_address(root: str, uri: str) -> str:
    """Resolves and decodes a path of the log. `urljoin` knows no schemes of object stores."""
    base = "/".join(root.split("/")[:3]) if uri.startswith("/") else root
    return unquote(uri if urlsplit(uri).scheme else base + uri)


def _loaded(file: DataFile, store: Store) -> DeltaTable:
    if file.table is None:
        # deltalake takes a URL, where fsspec takes the name of an object as it is.
        url = store.address if store.scheme in ("http", "https") else quote(store.address, safe="/:@")
        address = url if store.scheme else Path(store.address)
        load = partial(DeltaTable, address, storage_options=_storage_options(store))
    else:
        load = partial(DeltaTable, file.table.table_uri, storage_options=file.table._storage_options)
    if file.version is None:
        return load() if file.table is None else file.table
    try:
        if str(file.version).isdecimal():
            return load(version=int(file.version))
    except DeltaError as error:
        if known := access_error(error, file):
            raise known from None
        load()  # raises if the table is at fault, not the version
    raise TableError(
        f"The Delta table {file.name!r} has no version {file.version!r}.",
        todo="Name the number of a version that is still in its log.",
    )


def _storage_options(store: Store) -> dict[str, str]:
    """The options of deltalake. For S3 they are those that s3fs has found, so that both use the same credentials."""
    options = {key: str(value) for key, value in store.options.items() if not isinstance(value, Mapping)}
    if store.scheme not in S3_SCHEMES:
        return options
    from fsspec.asyn import sync

    client = store.filesystem.s3
    options = {"aws_region": (client.meta.region_name or "aws-global").replace("aws-global", "us-east-1")}
    if not (urlsplit(endpoint := client.meta.endpoint_url).hostname or "").endswith(".amazonaws.com"):
        options |= {"aws_endpoint_url": endpoint, "aws_allow_http": str(endpoint.startswith("http:")).lower()}
    if (credentials := client._get_credentials()) is None:
        return options | {"aws_skip_signature": "true"}
    found = sync(store.filesystem.loop, credentials.get_frozen_credentials)
    options |= {"aws_access_key_id": found.access_key, "aws_secret_access_key": found.secret_key}
    return options | ({"aws_session_token": found.token} if found.token else {})


def _open_with_deltalake(options: dict[str, str] | None, address: str) -> Any:
    parts = address.split("/", 3)
    return DeltaStorageHandler("/".join(parts[:3]), options).open_input_file(parts[3])


def _check_features(file: DataFile, table: DeltaTable) -> None:
    protocol = table.protocol()
    if unknown := sorted({*(protocol.reader_features or ())} - _READER_FEATURES):
        raise _unreadable(file, f"the reader feature {unknown[0]}")
    if protocol.min_reader_version > 3:
        raise _unreadable(file, f"version {protocol.min_reader_version} of the reader protocol")
    if re.search(r'"(type|elementType|keyType|valueType)":"variant"', table.schema().to_json()):
        raise _unreadable(file, "a column of type variant")


def _unreadable(file: DataFile, feature: str) -> TableError:
    return TableError(
        f"The Delta table {file.name!r} cannot be read.",
        why=f"It has {feature}.",
        todo="Export it to Parquet with the engine that wrote it.",
    )


def _deleted(table: DeltaTable) -> dict[str, npt.NDArray[np.int64]]:
    """The positions of deleted rows, by the address of their file."""
    batches: Any = pa.RecordBatchReader.from_stream(table.deletion_vectors())
    return {
        literal_path(unquote(path.as_py())): np.flatnonzero(~kept.values.to_numpy(zero_copy_only=False))
        for batch in batches
        for path, kept in zip(batch["filepath"], batch["selection_vector"], strict=True)
    }


@dataclass(frozen=True, repr=False)
class _Projection:
    """Gives the rows of one file the columns of the table, as "Column Mapping" in the Delta protocol defines it.

    deltalake does so only in a scan of the whole table, whose row order is not fixed.

    Attributes:
        mode: `none`, `name` or `id`.
        values: of the partition columns.
    """

    schema: pa.Schema
    mode: str
    values: Mapping[str, Any]

    def __call__(self, rows: pa.Table) -> pa.Table:
        return pa.concat_tables(map(self._batch, rows.to_batches()))

    def _batch(self, batch: Any) -> pa.Table:
        stored = batch.to_struct_array()
        columns = {
            field.name: pa.repeat(pa.scalar(self.values[field.name], field.type), len(batch))  # type: ignore[call-overload]
            if field.name in self.values
            else self._child(stored, field)
            for field in self.schema
        }
        return pa.table(columns)

    def _child(self, struct: Any, field: Any) -> Any:
        """A field of stored structs. It is null if it was added after they were written."""
        if self.mode == "id":
            keys = [(stored.metadata or {}).get(b"PARQUET:field_id") for stored in struct.type]
            if not any(keys):
                raise TableError("A file of a Delta table lacks the field ids that its column mapping needs.")
            key = field.metadata[b"delta.columnMapping.id"]
        else:
            keys = [stored.name.lower() for stored in struct.type]
            key = (
                field.metadata[b"delta.columnMapping.physicalName"].decode()
                if self.mode == "name"
                else field.name
            )
            key = key.lower()
        if key not in keys:
            return pa.nulls(len(struct), field.type)
        return self._converted(struct.field(keys.index(key)), field.type)

    def _converted(self, array: Any, type_: Any) -> Any:
        if pa.types.is_struct(type_):
            children = [self._child(array, field) for field in type_]
            return pa.StructArray.from_arrays(children, [field.name for field in type_], mask=array.is_null())
        if not pa.types.is_nested(type_):
            return array.cast(type_)
        if pa.types.is_fixed_size_list(array.type):
            array = array.cast(pa.list_(array.type.value_field))
        # Arrow takes a mask only with offsets that are no slice.
        offsets: Any = pa.array(array.offsets.to_numpy(), pa.int32())
        element: Any = type_.field(0).type
        if pa.types.is_map(type_):
            keys, items = map(self._converted, array.values.flatten(), (field.type for field in element))
            return pa.MapArray.from_arrays(offsets, keys, items, mask=array.is_null())
        values = self._converted(array.values, element)
        return pa.ListArray.from_arrays(offsets, values, mask=array.is_null())
