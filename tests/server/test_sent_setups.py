"""A server proves under the setups that its clients send."""

import shutil
from contextlib import closing

import pytest

from tests.server.conftest import serving, token
from tests.server.work import SEED, loans, task_of
from zkp_nb import _core, srs
from zkp_nb.errors import SetupError
from zkp_nb.proving import LocalProver, ceremony, claims
from zkp_nb.proving.remote import RemoteProver
from zkp_nb.proving.upload import Source
from zkp_nb.server.cluster.setups import replace_setup

LANES = 64


@pytest.fixture
def setups(tmp_path, monkeypatch):
    """The ids of two small setups, which the client has installed."""
    monkeypatch.setenv("ZKP_NB_CACHE", str(tmp_path / "cache"))
    for name in ("first", "second"):
        _core.Bases.generate(LANES, [srs.MIN_DEPTH], LANES, name).write(tmp_path / name)
    return [ceremony.install(tmp_path / name) for name in ("first", "second")]


def connect(url, srs_id):
    with srs.using(srs_id, LANES):
        return closing(RemoteProver(url, token(), tell=lambda _: None))


def assert_commits_under(srs_id, remote):
    local = LocalProver(_core.Srs.installed(srs.setups_folder() / srs_id))
    arguments = (loans(), srs.MIN_DEPTH, bytes.fromhex(SEED))
    assert remote.commit(*arguments) == local.commit(*arguments)


def times_sent(remote):
    return sum(job.task == "setup" for job in remote.jobs())


@pytest.mark.slow("server")
def test_a_node_proves_under_two_setups_and_receives_each_once(app, setups):
    with serving(app) as url, connect(url, setups[0]) as first, connect(url, setups[1]) as second:
        own_key = app.state.node.workers.verification_key()
        tasks = {remote: task_of(remote, claims.mean("age"), "a ledger") for remote in (first, second)}
        assert [record.srs_id for task in tasks.values() for record in task.records.values()] == setups
        next(srs.cache_folder().glob("sent-setups/*/*/grid-64-0.bin")).write_bytes(b"damage")
        for remote, task in tasks.items():
            assert remote.prove(task)  # The client verifies the proofs.
        assert times_sent(first) == 2
        assert app.state.node.workers.verification_key() == own_key


@pytest.mark.slow("server")
def test_old_and_surplus_setups_are_dropped_and_sent_again(app, setups, monkeypatch):
    monkeypatch.setattr("zkp_nb.server.jobs.store.MAX_SENT_SETUPS", 1)
    monkeypatch.setattr("zkp_nb.server.jobs.sent_setups._UNUSED_SECONDS", -1)
    with serving(app) as url, connect(url, setups[0]) as first, connect(url, setups[1]) as second:
        node = app.state.node
        assert_commits_under(setups[0], first)
        assert_commits_under(setups[1], second)
        node.jobs.tidy(hours=1)
        node.workers._sent.tidy()
        assert [folder.name for folder in srs.cache_folder().glob("sent-setups/*/*")] == [setups[1]]
        node.jobs.tidy(hours=-1)
        assert node.jobs.sent_setups() == []
        assert_commits_under(setups[0], first)
        assert times_sent(first) == 3


def test_malformed_bases_are_not_kept(app, setups, tmp_path):
    file = tmp_path / "first"
    honest = file.read_bytes()
    with serving(app) as url, connect(url, setups[0]) as remote:
        for content, reason in [
            (honest[:-32] + honest[-64:-32], "later lanes"),
            (honest[:-1], "no file of bases"),
        ]:
            file.write_bytes(content)
            with pytest.raises(SetupError, match=reason):
                remote._submit({"task": "setup"}, [Source.of_file(file)], lambda *_: None)
        assert app.state.node.workers.rows_under(setups[0]) == 0
        assert not [*(tmp_path / "node/uploads").iterdir()]


@pytest.mark.slow("server")
def test_a_cluster_shares_a_sent_setup_and_gets_it_again_after_a_failover(
    join, member, postgres, setups, tmp_path
):
    with serving(join("a")) as url, connect(url, setups[0]) as remote:
        assert_commits_under(setups[0], remote)
    shutil.rmtree(srs.cache_folder() / "sent-setups")
    other = join("b")
    with serving(other) as url, connect(url, setups[0]) as remote:
        assert_commits_under(setups[0], remote)
        assert times_sent(remote) == 1

        # A failover empties unlogged tables.
        (sent,) = other.state.node.jobs.sent_setups()
        postgres.run("psql", "-d", member("b")["database"]["name"], "-c", f'TRUNCATE "upload_{sent.job}"')
        assert_commits_under(setups[0], remote)
        assert times_sent(remote) == 2

        # A setup that the operator installed need not be sent, even if it is no longer the current one.
        for name in ("second", "first"):
            replace_setup(other.state.node.storage.setups, str(tmp_path / name), None)
        with connect(url, setups[1]) as second:
            assert_commits_under(setups[1], second)
        assert times_sent(remote) == 2
