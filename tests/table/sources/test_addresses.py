"""Files and tables on a local S3 server, and the credentials that reach them."""

import gzip
import pickle
import shutil
import socket
import sys
import threading
import time
import traceback
from contextlib import closing
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import pyarrow as pa
import pyarrow.parquet as pq
import pytest
from click.testing import CliRunner
from deltalake import DeltaTable, write_deltalake

import zkp_nb as zkp
from tests.server.sockets import abandoned_sockets  # noqa: F401
from tests.table.sources.conftest import rows
from tests.table.sources.folders_helpers import numbers, write_files, write_jobs, write_stream
from zkp_nb.cli.commit import commit
from zkp_nb.cli.reading import FileOptions
from zkp_nb.errors import TableError
from zkp_nb.table import DataFile, read_file, streams
from zkp_nb.table.sources.stores import Store
from zkp_nb.table.streams import Files, Stream
from zkp_nb.util.addresses import base_name, redacted


@pytest.fixture(scope="session")
def objects(server):
    """A CSV file, a Parquet folder and a Delta table."""
    _, folder = server
    (folder / "sales.csv.gz").write_bytes(gzip.compress(b"n;shop\n0;0\n1;1\n"))
    for shop in (0, 1):
        (folder / f"parts/shop={shop}").mkdir(parents=True)
        pq.write_table(pa.table({"n": [shop]}), folder / f"parts/shop={shop}/rows.parquet")
    for marker in ("_SUCCESS", "shop=0_$folder$"):
        (folder / "parts" / marker).touch()
    write_deltalake(folder / "delta", rows(0, 2).append_column("city", [["a b%"] * 2]), partition_by="city")
    for name in ("delta#2", "delt%61"):
        write_deltalake(folder / "other", rows(0, 3))
        (folder / "other").rename(folder / name)
    time.sleep(0.2)  # the server caches its listings for 0.1 s
    return f"s3://{folder.name}"


@pytest.mark.parametrize(
    ("address", "shown", "name"),
    [
        ("s3://KEY:12/se+cret@lake/a@b.csv", "s3://lake/a@b.csv", "a@b.csv"),
        ("s3://KEY:secret@lake", "s3://lake", "lake"),
        ("https://me:p@ss@host:8/a%20b.csv?signature=x/y", "https://host:8/a%20b.csv", "a b.csv"),
        ("https://token@host/a.csv", "https://host/a.csv", "a.csv"),
        ("https://host:8/a@b.csv", "https://host:8/a@b.csv", "a@b.csv"),
        ("zip://a.csv::sftp://me:pa/ss@host/b.zip", "zip://a.csv::sftp://host/b.zip", "a.csv"),
        ("s3://lake/sales/metadata/v1.metadata.json", "s3://lake/sales/metadata/v1.metadata.json", "sales"),
        ("abfss://dev@lake.dfs.core.windows.net/a", "abfss://dev@lake.dfs.core.windows.net/a", "a"),
        ("data/what?.csv", "data/what?.csv", "what?.csv"),
    ],
)
def test_an_address_is_shown_without_credentials(address, shown, name):
    assert (redacted(address), base_name(address)) == (shown, name)


@pytest.mark.slow("workflows")
def test_files_folders_and_tables(bucket, objects):
    sources = [f"{objects}/{name}" for name in ("sales.csv.gz", "parts/", "delta")]
    for source in (*sources, DeltaTable(sources[-1], storage_options={"max_retries": "1"})):
        assert read_file(source).select(["n", "shop"]).to_pydict() == rows(0, 2).to_pydict()
    with pytest.raises(TableError, match="no file or table 'nothing'"):
        read_file(f"{objects}/nothing")


def test_a_table_is_never_taken_for_one_with_the_same_url(bucket, objects):
    assert read_file(f"{objects}/delta#2") == rows(0, 3)
    with pytest.raises(TableError, match="has the escape %61"):
        read_file(f"{objects}/delt%61")


@pytest.mark.slow("workflows")
def test_commit_markers_and_copies(bucket, server, objects, catalog):
    folder = server[1]
    write_stream(folder / "stream")
    write_jobs(folder / "jobs")
    write_files(folder / "unfinished", {"a.parquet": 0, "_temporary/0/b.parquet": 1})
    table = catalog.create_table("shop.sales", rows(0, 1).schema)
    table.append(rows(0, 3))
    shutil.move(table.location().removeprefix("file://"), folder / "moved")
    time.sleep(0.2)
    options = {"endpoint_url": bucket.endpoint, "key": bucket.access_key, "secret": bucket.secret_key}
    for name in ("stream", "jobs/", "moved", f"moved/metadata/{Path(table.metadata_location).name}"):
        assert numbers(DataFile(f"{objects}/{name}", storage_options=options)) == [0, 1, 2]
    for name, cause in (("unfinished", "_temporary"), ("stream/city=c", "Spark streaming format")):
        with pytest.raises(TableError, match=cause):
            read_file(DataFile(f"{objects}/{name}", storage_options=options))


def test_an_unknown_storage_option(bucket, objects):
    with pytest.raises(TableError, match="A storage option for 'parts' is not known"):
        read_file(DataFile(f"{objects}/parts", storage_options={"regoin": "x"}))


def test_an_option_for_one_address_ignores_its_login_and_last_slash():
    options, address = FileOptions({"version": ["s3://lake/sales:4"]}), "s3://key:secret@lake/sales/"
    assert (options.file(address).version, options.file(Path("a.csv"), [address]).version) == ("4", None)


@pytest.mark.slow("workflows")
def test_an_iceberg_table(bucket, objects, catalog):
    catalog.properties["py-io-impl"] = "pyiceberg.io.fsspec.FsspecFileIO"
    table = catalog.create_table("shop.sales", rows(0, 1).schema, location=f"{objects}/iceberg")
    table.append(rows(0, 4))
    for source in (table, f"{objects}/iceberg"):
        _, second = Files.of(Stream(source, partition_rows=2), DataFile(source)).cut()
        assert pickle.loads(pickle.dumps(second)).read() == rows(2, 4)


@pytest.mark.slow("workflows", one_in=3)
@pytest.mark.parametrize("given_as", ["address", "options", "profile"])
def test_credentials_are_used_and_kept_nowhere(bucket, objects, project, tmp_path, monkeypatch, given_as):
    key, secret, address = bucket.access_key, bucket.secret_key, f"{objects}/delta"
    monkeypatch.setenv("AWS_SECRET_ACCESS_KEY", "wrong")
    (tmp_path / "aws-credentials").write_text(
        f"[work]\naws_access_key_id={key}\naws_secret_access_key={secret}"
    )
    file = {
        "address": DataFile(address.replace("//", f"//{key}:{secret}@")),
        "options": DataFile(
            address, storage_options={"AWS_ACCESS_KEY_ID": key, "s3.secret-access-key": secret}
        ),
        "profile": DataFile(address, storage_options={"profile": "work"}),
    }[given_as]
    dataset = project.commit(stream := Stream(file, partition_rows=1))
    held = project.workspace.streams.commit_partitioned(project.workspace, dataset, None, None)
    kept = repr((file, stream, held, held.files, dataset)).encode() + dataset.receipt.to_bytes()
    kept += b"".join(path.read_bytes() for path in project.folder.iterdir() if path.is_file())
    assert (dataset.name, dataset.n_rows) == ("delta", 2)
    assert key.encode() not in kept
    assert secret.encode() not in kept


@pytest.mark.slow("workflows")
def test_dask_workers_read_in_place(bucket, objects, tmp_path, monkeypatch):
    from distributed import Client, LocalCluster

    monkeypatch.setenv("AWS_SECRET_ACCESS_KEY", "wrong")
    address = f"{objects}/delta".replace("//", f"//{bucket.access_key}:{bucket.secret_key}@")
    options = {"host": "127.0.0.1", "dashboard_address": "127.0.0.1:0", "memory_limit": None}
    with LocalCluster(n_workers=1, **options) as cluster, Client(cluster, set_as_default=False) as client:
        monkeypatch.setattr(streams.Slice, "read", lambda *_: pytest.fail("the client has read rows"))
        with closing(zkp.Project(tmp_path / "project", zkp.Distributed(client))) as project:
            assert project.commit(Stream(address, partition_rows=1)).n_rows == 2
        history = repr([*cluster.scheduler.transition_log, client.get_worker_logs()])
    assert "zkp-read" in history
    assert bucket.secret_key not in history


def test_a_signed_http_address(tmp_path, project):
    (tmp_path / "sales.csv").write_text("n,shop\n0,0\n1,1\n")
    pq.write_table(rows(0, 10_000), tmp_path / "sales.parquet")
    with ThreadingHTTPServer(
        ("127.0.0.1", 0), partial(SimpleHTTPRequestHandler, directory=tmp_path)
    ) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        try:
            address = f"http://127.0.0.1:{server.server_port}/sales.csv?signature=a.b/c"
            dataset = project.commit(address)
            with pytest.raises(TableError, match=r"no file or table 'other\.csv' at"):
                read_file(address.replace("sales", "other"))
            with pytest.raises(TableError, match="cannot send parts of a file"):
                read_file(address.replace("csv", "parquet"))
        finally:
            server.shutdown()
    assert (dataset.name, dataset.n_rows) == ("sales", 2)


def test_wrong_credentials_are_not_quoted(bucket, objects):
    secret = "wrong/secret"
    address = f"{objects}/parts".replace("//", f"//{bucket.access_key}:{secret}@")
    with pytest.raises(TableError, match="no permission to read 'parts'") as caught:
        read_file(address)
    assert secret not in "".join(traceback.format_exception(caught.value))


def test_an_unreachable_store(bucket, objects):
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        endpoint = f"http://127.0.0.1:{closed.getsockname()[1]}"
        options = {"endpoint_url": endpoint, "config_kwargs": {"retries": {"max_attempts": 0}}}
        with pytest.raises(TableError, match="The store of 'parts' cannot be reached"):
            read_file(DataFile(f"{objects}/parts", storage_options=options))


@pytest.mark.slow("workflows")
def test_the_command_line_takes_addresses(bucket, objects, tmp_path, monkeypatch):
    monkeypatch.setenv("AWS_SECRET_ACCESS_KEY", "wrong")
    words = [
        f"{objects}/parts",
        f"--project={tmp_path}/project",
        "--storage-option=version_aware=false",
        f"--storage-option=key={bucket.access_key}",
        f"--storage-option=secret={bucket.secret_key}",
    ]
    assert "`parts` is committed: 2 rows" in CliRunner().invoke(commit, words, catch_exceptions=False).output


def test_a_missing_extra_is_named(tmp_path, monkeypatch):
    write_deltalake(tmp_path, rows(0, 1))
    monkeypatch.delitem(sys.modules, "zkp_nb.table.sources.delta", raising=False)
    monkeypatch.setitem(sys.modules, "deltalake", None)
    with pytest.raises(TableError, match='pip install "deltalake'):
        read_file(tmp_path)
    with pytest.raises(TableError, match="unknown scheme"):
        read_file("nowhere://lake/sales.csv")


def test_a_partition_reads_only_its_row_groups(tmp_path, monkeypatch):
    pq.write_table(rows(0, 100_000), path := tmp_path / "sales.parquet", row_group_size=10_000)
    fetched = []

    class Counting:
        def __init__(self, file):
            self.file, self.closed = file, False
            self.seek, self.tell, self.close = file.seek, file.tell, file.close

        def read(self, size):
            fetched.append(size)
            return self.file.read(size)

    monkeypatch.setattr(Store, "open", lambda _, name: pa.PythonFile(Counting(pa.OSFile(name)), "r"))
    slices = Files.of(Stream(path, partition_rows=10_000), DataFile(path)).cut()
    fetched.clear()
    assert slices[5].read() == rows(50_000, 60_000)
    assert sum(fetched) < path.stat().st_size / 3


def test_a_folder_that_changes_during_a_commit_is_refused(project, tmp_path, monkeypatch, rows_read):
    (folder := tmp_path / "sales").mkdir()
    pq.write_table(rows(0, 4), folder / "a.parquet")
    read = streams.Slice.read

    def while_a_writer_appends(self, omitted=None):
        pq.write_table(rows(4, 6), folder / "b.parquet")
        return read(self, omitted)

    with monkeypatch.context() as patch:
        patch.setattr(streams.Slice, "read", while_a_writer_appends)
        with pytest.raises(TableError, match="'sales' changed while it was read"):
            project.commit(Stream(folder, partition_rows=2))
    assert project.log() == []
    project.commit(Stream(folder, partition_rows=2))
    pq.write_table(rows(6, 7), folder / "0.parquet")
    rows_read.clear()
    assert (project.commit(Stream(folder, partition_rows=2)).n_rows, rows_read) == (7, {6})
