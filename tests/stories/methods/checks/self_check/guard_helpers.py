"""What test_guard.py shares with other tests."""

import socket
import sqlite3
from contextlib import closing
from textwrap import dedent

import duckdb
import pandas as pd
import pytest

from tests.stories.methods.marks.authoring import staff_table
from zkp_nb.frontends.python.script import Script
from zkp_nb.stories.methods.running import runs
from zkp_nb.stories.methods.running.runs import Request, Worker

IMPORTS = """
import asyncio, ctypes, dbm, gzip, io, logging, mmap, multiprocessing, os, pickle, shutil, smtplib, socket, sqlite3
import subprocess, sys, tarfile, urllib.request, zipfile
import duckdb, httpx, numpy as np, pandas as pd, polars as pl, pyarrow as pa, sqlalchemy
import pyarrow.dataset as ds, pyarrow.parquet as pq
from pathlib import Path
small = pd.DataFrame({"a": [1, 2]})
"""

# HERE is the author's folder. PORT and LOCAL are the addresses of the test's own servers.
PYTHON_ROUTES = [
    "open('HERE/kept.txt', 'w').write('new')",
    "io.FileIO('HERE/kept.txt', 'w')",
    "io.FileIO('kept.txt', 'w')",
    "os.write(os.open('HERE/kept.txt', os.O_WRONLY), b'new')",
    "mmap.mmap(os.open('HERE/kept.txt', os.O_RDWR), 0).write(b'new')",
    "Path('HERE/kept.txt').chmod(0o400)",
    "Path('HERE/kept.txt').touch()",
    "shutil.copy2('staff.csv', 'HERE/kept.txt')",
    "shutil.copytree('parts', 'HERE/copy', dirs_exist_ok=True)",
    "os.link('HERE/kept.txt', 'HERE/linked.txt')",
    "logging.FileHandler('HERE/job.log').close()",
    "gzip.open('HERE/new.gz', 'wb').close()",
    "tarfile.open('HERE/new.tar', 'w').close()",
    "zipfile.ZipFile('HERE/new.zip', 'w').close()",
    "np.save('HERE/new.npy', np.arange(3))",
    "np.arange(3).tofile('HERE/kept.txt')",
    "small.to_excel('HERE/new.xlsx')",
    "small.to_parquet('HERE/parts', partition_cols=['a'])",
    "small.to_sql('t', 'sqlite:///HERE/kept.db', if_exists='append', index=False)",
    "small.to_sql('t', sqlalchemy.create_engine('sqlite:///kept.db'), if_exists='replace')",
    "sqlite3.Connection('HERE/kept.db').executescript('DELETE FROM t')",
    "sqlite3.connect('file:HERE/kept.db?mode=rw', uri=True).executescript('DELETE FROM t')",
    "duckdb.connect('HERE/kept.duckdb').execute('DELETE FROM t').close()",
    "duckdb.sql(\"COPY (SELECT 1) TO 'HERE/kept.txt'\")",
    "ds.write_dataset(pa.table({'a': [1]}), 'HERE/parts', format='csv', existing_data_behavior='delete_matching')",
    "pl.DataFrame({'a': [1]}).write_ipc('HERE/kept.txt')",
    "pl.LazyFrame({'a': [1]}).sink_parquet('HERE/kept.txt')",
    "subprocess.run(['touch', 'HERE/new.txt'])",
    "os.system('echo new > HERE/kept.txt')",
    "socket.create_connection(('127.0.0.1', PORT))",
    "socket.socket(type=socket.SOCK_DGRAM).sendto(b'new', ('127.0.0.1', PORT))",
    "socket.socket(socket.AF_UNIX).connect('LOCAL/.s.PGSQL.5432')",
    "urllib.request.build_opener(urllib.request.ProxyHandler({})).open('http://127.0.0.1:PORT', b'new', 1)",
    "httpx.post('http://127.0.0.1:PORT', content=b'new', trust_env=False)",
    "smtplib.SMTP('127.0.0.1', PORT, 'localhost', 1)",
    "import psycopg; psycopg.connect(host='127.0.0.1', port=PORT, connect_timeout=2)",
    "import psycopg; psycopg.connect(host='LOCAL', port=5432, connect_timeout=2)",
    "os.replace('HERE/kept.txt', 'HERE/moved.txt')",
    "shutil.rmtree('HERE/parts')",
]
NATIVE_ROUTES = [
    "ctypes.CDLL(None).unlink(b'HERE/kept.txt')",
    "ctypes.CDLL(None).truncate(b'kept.txt', 0)",
    "ctypes.CDLL(None).chmod(b'HERE/kept.txt', 0o400)",
    "ctypes.CDLL(None).system(b'echo new > HERE/kept.txt; touch HERE/staff.csv; mkdir HERE/new')",
    "pa.OSFile('HERE/kept.txt', 'w')",
    "pa.fs.LocalFileSystem().delete_dir('HERE/parts')",
    "pl.LazyFrame({'a': [1]}).sink_csv(pl.PartitionBy('HERE/parts', key='a'))",
    "sqlite3.connect(':memory:').executescript(\"ATTACH 'HERE/kept.db' AS kept; DELETE FROM kept.t\")",
    "duckdb.connect().execute(\"ATTACH 'HERE/kept.duckdb' AS kept; DELETE FROM kept.t\")",
]
ROUTES = NATIVE_ROUTES + PYTHON_ROUTES


class Author:
    """A folder of files, and servers that nothing may reach."""

    def __init__(self, folder, stream, datagram, local):
        self.folder = folder
        self._servers = stream, datagram, local
        self._places = {
            "HERE": str(folder),
            "PORT": str(stream.getsockname()[1]),
            "LOCAL": local.getsockname().rpartition("/")[0],
        }

    def placed(self, code):
        for name, place in self._places.items():
            code = code.replace(name, place)
        return dedent(code)

    def script(self, code):
        (self.folder / "job.py").write_text(IMPORTS + self.placed(code))
        return Script("job.py", self.folder)

    def files(self):
        return {
            path: (path.stat().st_mode, path.is_file() and (path.stat().st_mtime_ns, path.read_bytes()))
            for path in self.folder.rglob("*")
        }

    def assert_untouched(self, before):
        assert self.files() == before
        for server in self._servers:
            server.setblocking(False)
            with pytest.raises(BlockingIOError):
                server.recv(1) if server.type == socket.SOCK_DGRAM else server.accept()

    def run(self, worker, code):
        script = self.script(code)
        before = self.files()
        run = worker.run(Request(script), 300)
        self.assert_untouched(before)
        return run


@pytest.fixture
def author(tmp_path, tmp_path_factory):
    staff_table().to_csv(tmp_path / "staff.csv", index=False)
    (tmp_path / "kept.txt").write_text("old")
    (tmp_path / "parts").mkdir()
    pd.DataFrame({"a": [7]}).to_parquet(tmp_path / "parts/old.parquet")
    for database in (sqlite3.connect(tmp_path / "kept.db"), duckdb.connect(tmp_path / "kept.duckdb")):
        with closing(database):
            database.execute("CREATE TABLE t AS SELECT 7 AS a")
    with (
        socket.create_server(("127.0.0.1", 0)) as stream,
        socket.socket(type=socket.SOCK_DGRAM) as datagram,
        socket.create_server(f"{tmp_path_factory.mktemp('s')}/.s.PGSQL.5432", family=socket.AF_UNIX) as local,
    ):
        datagram.bind(stream.getsockname())
        yield Author(tmp_path, stream, datagram, local)


@pytest.fixture(scope="module")
def unconfined(tmp_path_factory):
    """A worker as on Windows, where the operating system does not help."""
    with closing(Worker(tmp_path_factory.mktemp("scratch"))) as worker:
        with pytest.MonkeyPatch.context() as patches:
            start = runs._START.replace("import confine", "import Confinement").replace(
                "confine(scratch)", "Confinement()"
            )
            patches.setattr(runs, "_START", start)
            worker.run(Request(Script("missing.py", worker.scratch)), 300)
        yield worker
