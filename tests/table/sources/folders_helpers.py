"""What test_folders.py shares with other tests."""

import json
from urllib.parse import quote

import pyarrow as pa
import pyarrow.parquet as pq

from zkp_nb.table import read_file


def write_files(folder, files):
    """A string is a marker's text, None a folder, and a number or an array the column `n` of a Parquet file."""
    for name, content in files.items():
        (path := folder / name).parent.mkdir(parents=True, exist_ok=True)
        if content is None:
            path.mkdir()
        elif isinstance(content, str):
            path.write_text(content)
        else:
            pq.write_table(pa.table({"n": [content] if isinstance(content, int) else content}), path)
    return folder


def batch(*paths, action="add"):
    entries = ({"path": f"file:///old%20place/day=1/{quote(path, '/=')}", "action": action} for path in paths)
    return "\n".join(["v1", *map(json.dumps, entries)])


def job(*added, removed=()):
    return json.dumps({"added": added, "removed": removed})


def write_stream(folder):
    """The copy of a streaming job's output, in which 0, 1 and 2 are committed."""
    files = {"city=a b/0.parquet": 0, "city=b%2F+/1.parquet": 1, "city=c/2.parquet": 2}
    files |= {"city=c/expired.parquet": 7, "city=c/deleted.parquet": 8, "city=c/failed.parquet": "PAR1"}
    log = {
        "8": batch("city=c/expired.parquet"),
        "9.compact": batch("city=a b/0.parquet", "city=c/2.parquet", "city=c/deleted.parquet"),
        "10": batch("city=b%2F+/1.parquet"),
        "11": batch(),
        "12": batch("city=c/deleted.parquet", action="delete"),
        ".13.a1b2.tmp": batch("city=c/failed.parquet"),
    }
    write_files(folder / "_spark_metadata", log)
    return write_files(folder, files)


def write_jobs(folder):
    """The output of Databricks jobs, in which 0, 1 and 2 are committed."""
    files = {"a-tid-1-vacuumed": 0, "b-tid-3-new": 1, "c-plain": 2}
    files |= {"b-tid-2-old": 6, "b-tid-3-retry": 7, "b-tid-4-failed": 8, "b-tid-5-committing": 9}
    markers = {
        **dict.fromkeys(["_started_3", "_started_4", "_started_5", "_committed_5"], ""),
        "_committed_2": job("b-tid-2-old"),
        "_committed_3": job("b-tid-3-new", removed=["b-tid-2-old"]),
        "_committed_vacuum6": job(removed=["_committed_1"]),
    }
    return write_files(folder, files | markers)


def numbers(source):
    return read_file(source)["n"].to_pylist()
