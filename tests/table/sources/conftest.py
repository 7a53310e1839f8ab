"""A local S3 server, an Iceberg catalog, and writers of the delete files that the libraries can only read."""

import base64
import json
import struct
import uuid
from pathlib import Path

import pyarrow as pa
import pyarrow.parquet as pq
import pytest

from zkp_nb.server.backups.config import BackupError
from zkp_nb.server.backups.programs import find
from zkp_nb.table import streams


def rows(start, stop):
    numbers = range(start, stop)
    return pa.table(
        {"n": pa.array(numbers, pa.int64()), "shop": pa.array([n % 3 for n in numbers], pa.int32())}
    )


@pytest.fixture(autouse=True)
def no_cloud_settings(monkeypatch, tmp_path):
    for name in ("AWS_PROFILE", "AWS_SESSION_TOKEN", "AWS_ENDPOINT_URL_S3"):
        monkeypatch.delenv(name, raising=False)
    monkeypatch.setenv("AWS_EC2_METADATA_DISABLED", "true")
    monkeypatch.setenv("AWS_CONFIG_FILE", str(tmp_path / "aws-config"))
    monkeypatch.setenv("AWS_SHARED_CREDENTIALS_FILE", str(tmp_path / "aws-credentials"))


@pytest.fixture(scope="session")
def server(tmp_path_factory):
    from zkp_nb.server.deploy.drill.s3 import s3_server

    try:
        find("rclone")
    except BackupError:
        pytest.skip("rclone is not installed")
    with s3_server(folder := tmp_path_factory.mktemp("s3")) as bucket:
        yield bucket, folder / "objects" / bucket.name


@pytest.fixture
def bucket(server, monkeypatch):
    """The server's bucket, which the environment reaches."""
    bucket, _ = server
    variables = {
        "AWS_ENDPOINT_URL": bucket.endpoint,
        "AWS_REGION": "us-east-1",
        "AWS_DEFAULT_REGION": "us-east-1",
        "AWS_ACCESS_KEY_ID": bucket.access_key,
        "AWS_SECRET_ACCESS_KEY": bucket.secret_key,
        "AWS_REQUEST_CHECKSUM_CALCULATION": "when_required",  # rclone takes no trailing checksums
        "AWS_CA_BUNDLE": str(bucket.authority),
        "SSL_CERT_FILE": str(bucket.authority),
    }
    for name, value in variables.items():
        monkeypatch.setenv(name, value)
    return bucket


@pytest.fixture
def catalog(tmp_path):
    from pyiceberg.catalog.sql import SqlCatalog

    with SqlCatalog("lake", uri=f"sqlite:///{tmp_path}/catalog.db", warehouse=f"file://{tmp_path}") as opened:
        opened.create_namespace("shop")
        yield opened


@pytest.fixture
def rows_read(monkeypatch):
    """Collects the values of `n` in the partitions that are read."""
    seen, read = set(), streams.Slice.read

    def noting(self, omitted=None):
        table = read(self, omitted)
        seen.update(table["n"].to_pylist())
        return table

    monkeypatch.setattr(streams.Slice, "read", noting)
    return seen


def delta_actions(folder, version):
    lines = Path(folder, "_delta_log", f"{version:020}.json").read_text().splitlines()
    return [*map(json.loads, lines)]


def delta_commit(folder, *actions):
    version = len([*Path(folder, "_delta_log").glob("*.json")])
    Path(folder, "_delta_log", f"{version:020}.json").write_text("\n".join(map(json.dumps, actions)))


def delete_from_delta(folder, version, positions):
    """Gives the file that a version added an inline deletion vector."""
    from pyroaring import BitMap

    (add,) = (action["add"] for action in delta_actions(folder, version) if "add" in action)
    data = struct.pack("<IQI", 1681511377, 1, 0) + BitMap(positions).serialize()
    z85 = b"0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ.-:+=^!/*?&<>()[]{}@%$#"
    b85 = b"0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz!#$%&()*+-;<=>?@^_`{|}~"
    text = base64.b85encode(data, pad=True).translate(bytes.maketrans(b85, z85)).decode()
    vector = {
        "storageType": "i",
        "pathOrInlineDv": text,
        "sizeInBytes": len(data),
        "cardinality": len(positions),
    }
    removal = {"path": add["path"], "dataChange": True, "deletionTimestamp": 1}
    delta_commit(folder, {"remove": removal}, {"add": add | {"deletionVector": vector}})


def delete_from_iceberg(table, deletes, equality_ids=None, partition=(), added=None):
    """Commits a delete file: of positions, or else of the values of some fields. `added` rows join the commit."""
    from pyiceberg import manifest
    from pyiceberg.io.pyarrow import _dataframe_to_data_files, schema_to_pyarrow
    from pyiceberg.table.snapshots import Operation
    from pyiceberg.table.update.snapshot import _FastAppendFiles
    from pyiceberg.typedef import Record

    path = Path(table.location().removeprefix("file://"), f"{uuid.uuid4()}.parquet")
    if equality_ids:
        deletes = deletes.cast(schema_to_pyarrow(table.schema().select(*deletes.column_names)))
    pq.write_table(deletes, path)
    file = manifest.DataFile.from_args(
        content=manifest.DataFileContent(2 if equality_ids else 1),
        file_path=f"file://{path}",
        file_format=manifest.FileFormat.PARQUET,
        partition=Record(*partition),
        record_count=len(deletes),
        file_size_in_bytes=path.stat().st_size,
        equality_ids=equality_ids,
    )

    class Writer(manifest.ManifestWriterV2):
        def content(self):
            return manifest.ManifestContent.DELETES

    class Deletion(_FastAppendFiles):
        def _existing_manifests(self):
            output = self.new_manifest_output()
            with Writer(table.spec(), table.schema(), output, self.snapshot_id, "null") as writer:
                writer.add(manifest.ManifestEntry.from_args(snapshot_id=self.snapshot_id, data_file=file))
            return [*super()._existing_manifests(), writer.to_manifest_file()]

    with table.transaction() as transaction:
        deletion = Deletion(Operation.OVERWRITE, transaction, table.io)
        for data in _dataframe_to_data_files(table.metadata, added, table.io) if added else ():
            deletion.append_data_file(data)
        deletion.commit()
