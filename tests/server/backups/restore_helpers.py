"""What test_restore.py shares with other tests."""

from __future__ import annotations

from contextlib import contextmanager

from tests.server import services
from zkp_nb.server.backups.cluster import ClusterPlan
from zkp_nb.server.backups.config import load
from zkp_nb.server.backups.pgbackrest import Server, archive_parameters
from zkp_nb.server.backups.resume import resume_cluster
from zkp_nb.server.cluster.coordination import Coordination
from zkp_nb.server.settings import ClusterSection

MARK_KEYS = ("checkpoint", "checkpoint/team")


def pgbackrest(folder):
    backup = load(None).model_copy(update={"folder": folder / "local"})
    plan = ClusterPlan(backup, Server(folder / "data", folder), folder / "pgbackrest.conf")
    return archive_parameters(folder / "pgbackrest.conf"), plan


def resumes(database, notes=(), marks=(), unchecked=False):
    with services.etcd() as endpoint, database.pool() as pool:
        etcd = Coordination(ClusterSection(etcd_endpoints=(endpoint,)))
        for key, mark in zip(MARK_KEYS, marks, strict=False):
            etcd.put(key, mark, lease=0)
        has_resumed = resume_cluster(pool, etcd, notes, unchecked)
        if has_resumed:
            assert all(map(etcd.get, MARK_KEYS)), "the nodes would fence a log that has no mark"
        return has_resumed


@contextmanager
def replaced(file, content):
    kept = file.read_bytes()
    file.unlink()
    try:
        if content is not None:
            file.write_bytes(content(kept))
        yield
    finally:
        file.write_bytes(kept)
