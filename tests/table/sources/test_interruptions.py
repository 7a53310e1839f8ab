"""A connection to the S3 server that breaks, and files that are replaced, during a commitment or a proof."""

import select
import socket
import struct
import threading
import time
from contextlib import closing, suppress
from socketserver import BaseRequestHandler, ThreadingTCPServer
from urllib.parse import urlsplit

import pyarrow.parquet as pq
import pytest
from deltalake import CommitProperties, write_deltalake

import zkp_nb as zkp
from tests.circuits.partitions.forgeries_helpers import check
from tests.server.sockets import abandoned_sockets  # noqa: F401
from tests.table.sources.conftest import rows
from zkp_nb.errors import TableError
from zkp_nb.proving.project import Project
from zkp_nb.table import DataFile, read_file, streams
from zkp_nb.table.streams import Stream

pytestmark = pytest.mark.slow("server")


class Relay(BaseRequestHandler):
    """Forwards a connection, and cuts it once a response exceeds the server's `limit` of bytes."""

    def handle(self):
        client, proxy, sent = self.request, self.server, 0
        with suppress(OSError), socket.create_connection(("127.0.0.1", proxy.target)) as store:
            while data := (source := select.select([client, store], [], [])[0][0]).recv(4096):
                sent = sent + len(data) if source is store else 0
                if proxy.limit is not None and sent > proxy.limit:
                    proxy.on_cut()
                    if proxy.resets:
                        client.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
                        client.close()
                    return
                (client if source is store else store).sendall(data)


@pytest.fixture
def proxy(bucket, monkeypatch):
    with ThreadingTCPServer(("127.0.0.1", 0), Relay) as relay:
        relay.daemon_threads, relay.limit, relay.resets = True, None, False
        relay.target, relay.on_cut = urlsplit(bucket.endpoint).port, lambda: None
        threading.Thread(target=relay.serve_forever, args=(0.01,), daemon=True).start()
        monkeypatch.setenv("AWS_ENDPOINT_URL", f"https://localhost:{relay.server_address[1]}")
        # The clients would try again for a minute.
        monkeypatch.setenv("AWS_MAX_ATTEMPTS", "1")
        monkeypatch.setattr("s3fs.S3FileSystem.retries", 1)
        yield relay
        relay.shutdown()


@pytest.fixture
def lake(server, tmp_path):
    """A folder of the bucket, and its address."""
    (folder := server[1] / tmp_path.name).mkdir()
    return folder, f"s3://{server[1].name}/{folder.name}"


def write(path, table, padding=0):
    """Padding makes a response long enough to be cut in its body."""
    pq.write_table(table.replace_schema_metadata({"padding": "x" * padding}), path)
    time.sleep(0.2)  # the server caches its listings for 0.1 s


def before_read(monkeypatch, number, action):
    """Acts before that read of a partition. Returns the list of reads."""
    reads, read = [], streams.Slice.read

    def counting(partition, omitted=None):
        reads.append(partition)
        if len(reads) == number:
            action()
        return read(partition, omitted)

    monkeypatch.setattr(streams.Slice, "read", counting)
    return reads


@pytest.mark.parametrize("resets", [False, True], ids=["closed", "reset"])
@pytest.mark.parametrize("limit", [0, 30_000], ids=["before the response", "in the body"])
@pytest.mark.parametrize("name", ["a.csv", ""], ids=["file", "folder"])
def test_a_cut_is_no_damaged_or_missing_file(proxy, lake, name, limit, resets):
    folder, address = lake
    if name == "a.csv":
        (folder / name).write_text("n\n" + "1\n" * 40_000)
    write(folder / "a.parquet", rows(0, 40_000))
    proxy.limit, proxy.resets = limit, resets
    with pytest.raises(TableError, match="connection to it was lost"):
        read_file(DataFile(f"{address}/{name}"))
    proxy.limit = None
    assert len(read_file(DataFile(f"{address}/{name}"))) == 40_000


@pytest.mark.parametrize("form", ["delta", "iceberg"])
def test_a_cut_in_the_metadata_of_a_table(proxy, lake, catalog, form):
    (folder, address), padding = lake, "x" * 600_000  # more than the retries of a resumed download get
    if form == "delta":
        write_deltalake(folder, rows(0, 4), commit_properties=CommitProperties({"padding": padding}))
    else:
        catalog.properties["py-io-impl"] = "pyiceberg.io.fsspec.FsspecFileIO"
        table = catalog.create_table("shop.t", rows(0, 1).schema, address, properties={"padding": padding})
        table.append(rows(0, 4))
    time.sleep(0.2)
    proxy.limit = 30_000
    with pytest.raises(TableError, match="connection to it was lost"):
        read_file(address)
    proxy.limit = None
    assert read_file(address) == rows(0, 4)


def test_a_resumed_download_does_not_mix_two_files(proxy, lake, monkeypatch):
    (path := lake[0] / "a.csv").write_text("n\n" + "1\n" * 200_000)
    time.sleep(0.2)

    def replace():
        path.write_text("n\n" + "2\n" * 200_001)
        time.sleep(0.2)
        proxy.limit = None

    monkeypatch.setattr("s3fs.S3FileSystem.retries", 2)
    proxy.limit, proxy.on_cut = 200_000, replace
    with pytest.raises(TableError, match="changed while it was read"):
        read_file(f"{lake[1]}/a.csv")
    assert set(read_file(f"{lake[1]}/a.csv")["n"].to_pylist()) == {2}


@pytest.mark.parametrize(("number", "entries"), [(6, 0), (12, 1)], ids=["commit", "proof"])
def test_a_cut_loses_nothing(proxy, lake, tmp_path, monkeypatch, number, entries):
    """Three partitions are read twice for the commitment, and twice for the proof."""
    write(lake[0] / "a.parquet", rows(0, 30), 30_000)
    reads = before_read(monkeypatch, number, lambda: setattr(proxy, "limit", 30_000))
    source = Stream(lake[1], partition_rows=10)
    with closing(Project(tmp_path / "project")) as project:
        with pytest.raises(TableError, match="connection to it was lost"):
            project.prove(source, [zkp.sum("n")], name="t")
        assert project.workspace.ledger.size == entries
    proxy.limit = None
    with closing(Project(tmp_path / "project")) as project:
        assert "is 435" in check(project.prove(source, [zkp.sum("n")], name="t"))
    assert len(reads) - number <= (4 if entries else 10)  # finished partitions are not done again


@pytest.mark.parametrize("form", ["folder", "delta"])
def test_a_replaced_file_loses_nothing(bucket, lake, tmp_path, form):
    folder, address = lake
    if form == "delta":
        write_deltalake(folder, rows(0, 20))
    path = next(folder.glob("*.parquet"), folder / "a.parquet")
    write(path, rows(0, 20))
    with closing(Project(tmp_path / "project")) as project:
        dataset = project.commit(Stream(address, partition_rows=10), "t")
        for other in (rows(1, 21), rows(0, 5), rows(0, 25), rows(0, 20).rename_columns(["a", "b"])):
            write(path, other)
            with pytest.raises(TableError, match=r"has changed since it was committed.* Restore it"):
                dataset.prove(zkp.sum("n"))
        assert project.workspace.ledger.size == 1
        write(path, rows(0, 20))
        assert "is 190" in check(dataset.prove(zkp.sum("n")))


def test_a_file_that_is_replaced_during_a_commitment_is_not_mixed(bucket, lake, tmp_path, monkeypatch):
    write(path := lake[0] / "a.parquet", rows(0, 20))
    before_read(monkeypatch, 2, lambda: write(path, rows(1, 21), 1))
    source = Stream(lake[1], partition_rows=10)
    with closing(Project(tmp_path / "project")) as project:
        with pytest.raises(TableError, match="changed"):
            project.commit(source, "t")
        assert project.workspace.ledger.size == 0
        assert "is 210" in check(project.prove(source, [zkp.sum("n")], name="t"))
