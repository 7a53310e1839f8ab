"""Proofs made on Dask workers are ordinary proofs, whatever happens to the workers."""

import base64
import os
import signal
import socket

import pytest

import zkp_nb as zkp
from tests.soundness.bound_transcripts_helpers import prove_total
from zkp_nb import _core
from zkp_nb.circuits.facts.sums import Sums, Total
from zkp_nb.errors import ProvingInterrupted, StatementFalse, WorkersError
from zkp_nb.proving import CommittedTable, LocalProver, Task
from zkp_nb.proving.distributed import cluster, worker
from zkp_nb.table import from_frame

NARROW = {"id": 32, "age": 8}


def test_commitments_equal_those_of_one_process_and_the_trapdoor_stays(client, loans):
    table, seed = from_frame(loans), os.urandom(32)
    assert zkp.Distributed(client).commit(table, 1024, seed) == LocalProver().commit(table, 1024, seed)
    sent = {each.name for each in client.worker_cache.rglob("*") if each.is_file()}
    assert "grid-1024-0.bin" in sent
    assert all(name == "vk" or name.startswith("grid-") for name in sent)


@pytest.mark.slow("workflows")
def test_both_verifiers_accept_a_filter(project, loans):
    parent, stages = project.commit(loans, "loans", widths=NARROW), []
    receipt = project.prove(
        loans[loans.age >= 90],
        [zkp.filter("age >= 90")],
        parents=parent,
        progress=lambda *it: stages.append(it),
    )
    assert zkp.verify(receipt).ok
    assert zkp.verify(receipt, verifier="reference").ok
    shown = [done / total for stage, done, total in stages if stage == "prove"]
    assert shown == sorted(shown)
    assert shown[-1] == 1


@pytest.mark.slow("server")
def test_a_lean_plan_needs_no_type_proof(project, loans):
    parent, sql = project.commit(loans, "loans"), "SELECT SUM(id * age) AS total FROM loans WHERE age >= 90"
    result = (loans.id * loans.age)[loans.age >= 90].agg(["sum"]).to_frame("total").reset_index(drop=True)
    receipt = project.prove(result, [zkp.query(sql)], parents=parent)
    assert receipt.file.entry.statement["parameters"]["version"] == 5
    assert not receipt.file.entry.type_proofs
    assert zkp.verify(receipt, verifier="both").ok


@pytest.mark.slow("server")
def test_a_witness_that_is_not_row_local_is_sent(project, loans):
    project.commit(loans, "loans", widths=NARROW)
    assert project.prove(loans, [zkp.unique("id")]).verify().ok


@pytest.mark.slow("server")
def test_a_false_statement_gets_no_proof(client, project, loans):
    record, table, prover = project.commit(loans, "loans").record, from_frame(loans), zkp.Distributed(client)
    statement = Sums(inputs=(record.id,), columns=(Total(column="age", sum=str(loans.age.sum() + 1)),))
    with pytest.raises(StatementFalse, match="sum 0 has another value"):
        prover.prove(Task(statement, "ledger", {record.id: CommittedTable(record, table, bytes(32))}))


@pytest.fixture
def rounds(monkeypatch):
    """Records the replies that each coordinator gets, and calls `rounds.then(attempt, round)` after each."""
    real = _core.Coordinator

    class Watched:
        attempts, then = [], None

        def __init__(self, *arguments):
            self.real, self.replies = real(*arguments), []
            Watched.attempts.append(self.replies)

        def advance(self, replies):
            self.replies.append(replies)
            Watched.then(len(Watched.attempts), len(self.replies) - 1)
            return self.real.advance(replies)

    monkeypatch.setattr(_core, "Coordinator", Watched)
    return Watched


@pytest.mark.slow("server")
def test_a_worker_killed_in_mid_proof_ends_in_one_valid_proof_with_new_blinding(
    client, project, loans, rounds
):
    project.commit(loans, "loans", widths=NARROW)
    victim = max(client.run(os.getpid).values())
    rounds.then = lambda *at: at == (1, 3) and os.kill(victim, signal.SIGKILL)
    receipt = project.prove(loans, [zkp.between("id", 0, 100_000)])
    assert receipt.verify().ok
    assert [line.status for line in project.log()] == ["proven", "committed"]
    first, second = rounds.attempts[:2]
    assert len(first) == 4
    # The first reply has the commitments to the aux columns: they depend on no challenge, only on cells and blinding.
    sums = [
        _core.add_commitments([each.partition(b"\n")[2][:32] for each in it[1]]) for it in (first, second)
    ]
    assert sums[0] != sums[1]
    assert base64.b64decode(receipt.file.entry.proofs[0])[:32] == sums[1]


@pytest.mark.slow("server")
def test_a_shard_that_dask_makes_again_cannot_continue(client, project, loans, rounds):
    def replace_shards():
        for job in [each for each in worker._jobs.values() if each.shard]:
            job.shard.answer(b'"Sums"\n' + bytes(32))  # as if this task had run before

    project.commit(loans, "loans")
    rounds.then = lambda *at: at == (2, 2) and client.run(replace_shards)
    assert project.prove(loans, [zkp.sum("age")]).verify().ok
    assert len(rounds.attempts) == 3  # the type proof, and the sum twice


@pytest.mark.slow("workflows")
def test_an_interrupt_stops_the_workers_and_logs_nothing(client, project, loans):
    def interrupt(stage, done, total):
        if stage == "column types":
            raise KeyboardInterrupt

    project.commit(loans, "loans")
    with pytest.raises(ProvingInterrupted):
        project.prove(loans, [zkp.sum("age")], progress=interrupt)
    assert [line.status for line in project.log()] == ["committed"]
    assert project.prove(loans, [zkp.sum("age")]).verify().ok


@pytest.mark.slow("server")
def test_a_cluster_without_workers_is_reported(loans, monkeypatch):
    monkeypatch.setattr(cluster, "WAIT_FOR_WORKERS_S", 0.1)
    options = {"host": "127.0.0.1", "dashboard_address": "127.0.0.1:0", "protocol": "tcp"}
    with cluster.distributed.LocalCluster(n_workers=0, **options) as empty:
        prover = zkp.Distributed(empty.scheduler_address)
        with pytest.raises(WorkersError, match="no worker"):
            prover.commit(from_frame(loans), 1024, bytes(32))
        prover.close()
    with pytest.raises(WorkersError, match="connection to the Dask scheduler is closed"):
        prover.commit(from_frame(loans), 1024, bytes(32))


@pytest.mark.slow("workflows")
def test_something_else_than_a_scheduler_is_refused(monkeypatch):
    monkeypatch.setattr("zkp_nb.proving.distributed.prover._CONNECT_S", 0.2)
    with pytest.raises(WorkersError, match="not a Dask client"):
        zkp.Distributed(4)
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        with pytest.raises(WorkersError, match="cannot be reached"):
            zkp.Distributed(f"tcp://127.0.0.1:{closed.getsockname()[1]}")


@pytest.mark.slow("server")
@pytest.mark.parametrize("status", ["paused", "closing_gracefully"])
def test_a_worker_that_takes_no_more_tasks_is_left_out(client, project, loans, rounds, monkeypatch, status):
    def set_status(name, dask_worker):
        dask_worker.memory_manager.memory_pause_fraction = False
        dask_worker.status = type(dask_worker.status)[name]

    monkeypatch.setattr(cluster, "WAIT_FOR_WORKERS_S", 3)
    project.commit(loans, "loans", widths=NARROW)
    victim = [*client.nthreads()][:1]
    rounds.then = lambda *at: at == (1, 2) and client.run(set_status, status, workers=victim)
    try:
        assert project.prove(loans, [zkp.between("age", 0, 127)]).verify().ok
    finally:
        client.run(set_status, "running", workers=victim)
    assert [len(each[1]) for each in rounds.attempts[:2]] == [2, 1]


@pytest.mark.slow("server")
def test_a_plan_of_version_4_binds_its_programs(project, loans):
    receipt = prove_total(project, loans[["age"]].rename(columns={"age": "x"}))
    assert receipt.file.entry.version == 7
    assert zkp.verify(receipt).ok
