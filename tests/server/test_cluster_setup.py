"""A cluster's one trusted setup, in real PostgreSQL. tests/server/containers/test_pods.py has it across processes."""

import io
import logging
import sys
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing

import pytest

from tests.server.conftest import bearer, client_of, serving, token
from tests.server.containers import stack
from tests.server.ledger_api_helpers import problem
from tests.server.metrics_helpers import sample
from tests.server.work import SEED, commit_request, loans, record_of
from zkp_nb import _core, cli, srs
from zkp_nb.errors import SetupError
from zkp_nb.proving import CommittedTable, LocalProver, ceremony
from zkp_nb.proving.remote import RemoteProver
from zkp_nb.server import Settings, create_app
from zkp_nb.server.cluster import setup_store
from zkp_nb.server.cluster.setups import ClusterSetups, replace_setup
from zkp_nb.server.deploy.containers.nodes import variables_for
from zkp_nb.server.storage import open_storage

ANOTHER = "ab" * 32


@pytest.fixture(scope="module")
def ceremonies(tmp_path_factory):
    """Two ceremony files, with few lanes."""
    paths = [tmp_path_factory.mktemp("ceremony") / name for name in ("first.powers", "second.powers")]
    for path in paths:
        powers = _core.Ceremony.begin(16, [srs.MIN_DEPTH])
        powers.contribute(path.stem)
        powers.write(path)
    return paths


@pytest.fixture
def machine(tmp_path, monkeypatch):
    """Moves this process to the cache of a machine."""

    def move(name):
        monkeypatch.setenv("ZKP_NB_CACHE", str(tmp_path / "caches" / name))
        return srs.cache_folder()

    move("first")
    return move


@pytest.fixture
def store(member, machine, monkeypatch):
    monkeypatch.setattr(setup_store, "CHUNK_BYTES", 50_000)
    with closing(open_storage(Settings(**member("operator")))) as storage:
        yield storage.setups


@pytest.fixture
def query(member, postgres):
    return lambda sql: postgres.run("psql", "-d", member("any")["database"]["name"], "-Atc", sql).split()


def node(store):
    return ClusterSetups(store, LocalProver)


def commitments(prover):
    return prover.commit(loans(), srs.MIN_DEPTH, bytes.fromhex(SEED))


def logged(caplog, setups):
    """The levels and messages of a node that starts."""
    caplog.clear()
    with caplog.at_level(logging.INFO, "zkp_nb.server"):
        setups.start()
        setups.stop()
        setups._thread.join()
    return [(record.levelname, record.getMessage()) for record in caplog.records]


def test_nodes_that_start_together_agree_on_one_development_setup(store, caplog):
    with ThreadPoolExecutor(6) as threads:
        ids = set(threads.map(lambda _: node(store).current().srs_id, range(6)))
    assert ids == {setup.srs_id for setup in store.all()} == {store.current().srs_id}
    ((level, message),) = logged(caplog, node(store))
    assert (level, "development setup" in message) == ("WARNING", True)
    (secret,) = srs.cache_folder().rglob("trapdoor")
    assert secret.stat().st_mode & 0o077 == 0


def test_a_released_cluster_keeps_its_data_and_the_setups_of_its_nodes(member, store, query, machine, caplog):
    query("DROP TABLE setups, setup_chunks, current_setup, setup_commitments")
    query(f"DELETE FROM kinds WHERE id = {setup_store.SCHEMA.application_id}")
    released = query("SELECT * FROM kinds ORDER BY id"), query("SELECT vkey FROM identity")
    with closing(open_storage(Settings(**member("updated")))):
        # Released nodes refuse a newer version of their kinds, and must keep running during the update.
        kinds = f"SELECT * FROM kinds WHERE id <> {setup_store.SCHEMA.application_id} ORDER BY id"
        assert (query(kinds), query("SELECT vkey FROM identity")) == released
    first = _core.Srs.dev(machine("first"))
    assert node(store).current().key == first.verification_key
    second = _core.Srs.dev(machine("second"))
    assert logged(caplog, node(store))[-1][0] == "ERROR"
    assert caplog.records[-1].fields["own_srs_id"] == second.srs_id.hex()
    machine("new")
    assert node(store).current().key == first.verification_key
    assert node(store).prover(second.srs_id.hex()).verification_key() == second.verification_key


@pytest.mark.slow("server")
def test_a_configured_ceremony_replaces_only_a_setup_that_nobody_chose(store, machine, ceremonies, caplog):
    development = node(store).current().srs_id
    first = ceremony.use(ceremonies[0])
    assert [level for level, _ in logged(caplog, node(store))] == ["INFO"]
    assert store.current().srs_id == first
    machine("second")
    second = ceremony.use(ceremonies[1])
    assert logged(caplog, node(store))[-1][0] == "ERROR"
    assert f"zkp setup cluster {second}" in caplog.records[-1].fields["todo"]
    assert store.current().srs_id == first
    replace_setup(store, development, None)
    assert node(store).current().srs_id == development


@pytest.mark.slow("server")
def test_a_metric_shows_while_a_configured_setup_is_not_the_clusters(join, store, ceremonies, monkeypatch):
    monkeypatch.setattr("zkp_nb.server.cluster.setups.POLL_SECONDS", 0.2)
    monkeypatch.setattr("zkp_nb.server.watch.LOOK_SECONDS", 0.2)
    replace_setup(store, str(ceremonies[0]), None)
    own = ceremony.use(ceremonies[1])
    app = join("node")
    with serving(app):
        stack.until(lambda: sample(app, "zkp_setup_differs") == 1, "the metric is not set", 60)
        replace_setup(store, own, None)
        stack.until(lambda: sample(app, "zkp_setup_differs") == 0, "the metric stays set", 60)


def test_a_node_whose_own_setup_is_lost_says_so_and_takes_the_clusters(store, ceremonies, caplog):
    srs_id = replace_setup(store, str(ceremonies[0]), None)
    srs.choose(ANOTHER)
    assert logged(caplog, node(store))[0][0] == "ERROR"
    assert node(store).current().srs_id == srs_id


@pytest.mark.slow("server")
def test_a_damaged_cache_or_database_is_noticed_and_repaired(store, machine, ceremonies, query):
    srs_id = replace_setup(store, str(ceremonies[0]), None)
    expected = commitments(LocalProver(_core.Srs.installed(srs.setups_folder() / srs_id)))
    assert max(map(len, store.current().files.values())) > 1
    machine("second")
    assert commitments(node(store).prover(srs_id)) == expected
    for path in (srs.setups_folder() / srs_id).iterdir():
        path.write_bytes(path.read_bytes()[::-1])
    assert commitments(node(store).prover(srs_id)) == expected
    query("UPDATE setup_chunks SET data = 'x' WHERE sha256 = (SELECT min(sha256) FROM setup_chunks)")
    machine("third")
    with pytest.raises(SetupError, match="damaged in the cluster's database"):
        node(store).prover(srs_id)
    assert srs.known_key(srs_id) is None
    machine("first")
    replace_setup(store, str(ceremonies[0]), None)
    machine("third")
    assert commitments(node(store).prover(srs_id)) == expected


def test_a_running_node_gives_its_setup_to_a_database_that_was_restored_without_one(store, ceremonies, query):
    srs_id, running = ceremony.use(ceremonies[0]), node(store)
    running.current()
    query("TRUNCATE setups, setup_chunks, current_setup")
    assert running.current().srs_id == srs_id


@pytest.mark.slow("server")
def test_the_command(member, store, ceremonies, monkeypatch, capsys, tmp_path):
    def run(*arguments, stdin=b""):
        monkeypatch.setattr(sys, "stdin", io.TextIOWrapper(io.BytesIO(stdin)))
        code = cli.run(["setup", "cluster", "-q", *arguments])
        return code, "".join(capsys.readouterr())

    monkeypatch.setenv("JWT_SECRET", member("a")["secrets"]["jwt_secret"])
    assert "zkp ceremony use FILE" in run()[1]
    sections = member("a")
    monkeypatch.setenv("DB_PASSWORD", sections.pop("secrets")["db_password"])
    sections["cluster"]["signing_key"] = str(sections["cluster"]["signing_key"])
    for name, value in variables_for(sections | {"server": {"data_folder": str(tmp_path)}}).items():
        monkeypatch.setenv(name, value)
    assert "no setup yet" in run()[1]
    development = node(store).current().srs_id
    content = ceremonies[0].read_bytes()
    for arguments, stdin, reason in [
        (["-"], b"", "kubectl exec"),
        (["-"], content[:-1], "standard-input"),
        ([ANOTHER], b"", "does not have"),
        (["missing.powers"], b"", "no file"),
    ]:
        code, output = run(*arguments, stdin=stdin)
        assert (code, reason in output, store.current().srs_id) == (1, True, development), output
    code, output = run("-", stdin=content)
    assert (code, f"id     {store.current().srs_id}" in output) == (0, True)
    assert f"kept   {development}  (development)" in output
    assert srs.chosen() is None


@pytest.mark.slow("server")
def test_a_client_that_connected_before_a_replacement_opens_but_does_not_commit(join, store, ceremonies):
    replace_setup(store, str(ceremonies[0]), None)
    seed = bytes.fromhex(SEED)
    with serving(join("node")) as url, closing(RemoteProver(url, token(), tell=lambda _: None)) as remote:
        held = CommittedTable(record_of(remote, loans(), "loans", seed), loans(), seed)
        replace_setup(store, str(ceremonies[1]), None)
        assert remote.open(held)
        with pytest.raises(SetupError, match="Connect again"):
            commitments(remote)
        unknown = CommittedTable(held.record.model_copy(update={"srs_id": ANOTHER}), held.table, seed)
        with pytest.raises(SetupError, match=f"Theirs is {ANOTHER[:16]}"):
            remote.open(unknown)
        assert [job.task for job in remote.jobs()] == ["open", "commit"]


@pytest.mark.slow("server")
def test_a_replacement_during_the_upload_fails_the_commit(join, store, ceremonies):
    replace_setup(store, str(ceremonies[0]), None)
    second = store.add(srs.setups_folder() / ceremony.install(ceremonies[1]))
    with (
        serving(join("node")) as url,
        closing(RemoteProver(url, token(), tell=lambda _: None)) as remote,
        pytest.raises(SetupError, match=f"under the setup {second.srs_id[:16]}"),
    ):
        remote.commit(loans(), srs.MIN_DEPTH, bytes(32), lambda *_: store.choose(second))


@pytest.mark.anyio
async def test_a_single_node_refuses_a_job_for_another_setup(settings):
    request, _ = commit_request(loans())
    async with client_of(create_app(settings())) as client:
        client.headers.update(bearer(token()))
        own = (await client.get("/api/v1/prover")).json()["srs_id"]
        assert own == srs.current_srs().srs_id.hex()
        for named, slug in ((ANOTHER, "setup-rejected"), ("dev", "invalid")):
            problem(
                await client.post("/api/v1/jobs", json=request, headers={"Zkp-Setup-Id": named}), slug, 422
            )
        assert (await client.get("/api/v1/jobs")).json() == {"jobs": []}
        assert (
            await client.post("/api/v1/jobs", json=request, headers={"Zkp-Setup-Id": own})
        ).status_code == 202
