"""Processes that start at once on empty folders, or that prove into one project, lose nothing."""

import json
import multiprocessing
import os
from concurrent.futures import ProcessPoolExecutor
from contextlib import closing, suppress

import pandas as pd
import pytest

import zkp_nb as zkp
from zkp_nb import srs
from zkp_nb.errors import LedgerError
from zkp_nb.ledger import keys, remote
from zkp_nb.verification.known import KnownLogs

barrier = None


def start_worker(shared_barrier):
    global barrier
    barrier = shared_barrier
    os.getpid = lambda: 1  # as in containers


def run_in_worker(task, folder, number):
    os.environ.update(ZKP_NB_DATA=str(folder / "data"), ZKP_NB_CACHE=str(folder / "cache"))
    os.environ.pop("ZKP_NB_SIGNING_KEY", None)
    barrier.wait()
    return task(folder, number)


@pytest.fixture(scope="module")
def at_once():
    context = multiprocessing.get_context("spawn")
    with ProcessPoolExecutor(2, context, start_worker, (context.Barrier(2, timeout=300),)) as pool:
        yield lambda task, folder: list(pool.map(run_in_worker, [task] * 2, [folder] * 2, range(2)))


def open_project(folder, _):
    created = None
    with suppress(LedgerError):
        created = keys.create_key("ada@example.org")
    signer = str(keys.required_signer().key)
    with closing(zkp.Project(folder / "project")) as project:
        return created, signer, project.ledger.key


@pytest.mark.slow("workflows")
def test_both_get_the_same_signing_key_and_ledger(at_once, tmp_path):
    for attempt in range(10):
        folder = tmp_path / str(attempt)
        created, signers, ledgers = map(set, zip(*at_once(open_project, folder), strict=True))
        assert len(signers) == len(ledgers) == len([*folder.glob("project/*.key")]) == 1
        assert created == {None, *signers}
        with closing(KnownLogs.open(folder / "data" / "logs.sqlite")) as known:
            assert known.keys() == ledgers


def pin_servers(folder, number):
    for port in range(50):
        remote._pin(folder / "data" / "servers.json", f"https://{number}.example:{port}", "key")


@pytest.mark.slow("workflows")
def test_every_server_stays_pinned(at_once, tmp_path):
    at_once(pin_servers, tmp_path)
    assert len(json.loads((tmp_path / "data" / "servers.json").read_text())) == 100


def choose_setup(*_):
    return {srs.choose(None) or srs.chosen() for _ in range(200)}


@pytest.mark.slow("workflows")
def test_equal_process_ids_do_not_collide(at_once, tmp_path):
    assert at_once(choose_setup, tmp_path) == [{None}] * 2
    assert os.listdir(tmp_path / "cache") == ["in-use"]


def setup_in_own_cache(folder, number):
    del os.environ["ZKP_NB_CACHE"]
    return srs._development(folder / f"cache-{number}").srs_id


@pytest.mark.slow("workflows")
def test_one_data_folder_has_one_development_setup(at_once, tmp_path):
    for attempt in range(3):
        assert len(set(at_once(setup_in_own_cache, tmp_path / str(attempt)))) == 1


def tables(number):
    """One that both processes have, and one of this process."""
    return pd.DataFrame({"age": [17, 40]}), pd.DataFrame({"age": [number, 65]})


def commit_and_prove(folder, number):
    with closing(zkp.Project(folder / "project")) as project:
        ids = []
        for place, table in enumerate(tables(number)):
            ids.append(project.commit(table, "people").id)
            project.prove(table, [zkp.mean("age")]).save(folder / f"{number}-{place}.zkp")
        return ids


def prove_tables_of_the_other(folder, number):
    with closing(zkp.Project(folder / "project")) as project:
        for place, table in enumerate(tables(1 - number)):
            assert zkp.verify(folder / f"{1 - number}-{place}.zkp").ok
            assert project.dataset(table) is not None
            assert zkp.verify(project.prove(table, [zkp.between("age", 0, 100 + number)])).ok


@pytest.mark.slow("workflows")
def test_both_prove_into_one_new_project(at_once, tmp_path):
    first, second = at_once(commit_and_prove, tmp_path)
    at_once(prove_tables_of_the_other, tmp_path)
    datasets = {*first, *second}
    with closing(zkp.Project(tmp_path / "project")) as project:
        assert all(map(project._vault.opening, datasets))
        assert len(project.log()) == len(datasets) + 8
