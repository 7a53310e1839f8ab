"""Remote proving on the nodes of k8s/, which have no folder in common."""

import sys
from contextlib import ExitStack, closing

import pandas as pd
import pytest

import zkp_nb as zkp
from tests.server.conftest import token
from tests.server.containers.pods import kubernetes
from tests.server.containers.stack import until
from zkp_nb import _core
from zkp_nb.errors import SetupError
from zkp_nb.ledger.remote import RemoteLedger
from zkp_nb.proving.remote import RemoteProver
from zkp_nb.srs import MIN_DEPTH
from zkp_nb.verification.trust import setup_origin

pytestmark = [
    pytest.mark.skipif(sys.platform != "linux", reason="the containers run on Linux"),
    pytest.mark.slow("server"),
]

LOANS = pd.DataFrame({"age": [17, 40, 65, 30]})


@pytest.fixture
def cluster(tmp_path):
    with kubernetes(tmp_path) as started:
        yield started


@pytest.fixture
def connect(cluster, tmp_path):
    """Opens the user's project through a pod, and returns it with its prover."""
    bearer = token(cluster.secret("zkp-ledger-secrets")["jwt-secret"], exp=2**32 - 1)
    with ExitStack() as stack:

        def through(pod):
            prover = RemoteProver(pod.url, bearer, tell=lambda _: None, tls=cluster.tls())
            ledger = RemoteLedger(
                pod.url, bearer, verification_key=prover.verification_key, tls=cluster.tls()
            )
            return stack.enter_context(closing(zkp.Project(tmp_path / "project", prover, ledger))), prover

        yield through


def worker_of(prover, pods):
    """The pod that ran the newest job. Any may take it, whichever received it."""
    job = prover.jobs()[0].id

    def find():
        return [
            pod
            for pod in pods
            for event in pod.events()
            if (event["msg"], event.get("job")) == ("job ended", job)
        ]

    (pod,) = until(find, "no pod has logged the job", 60)
    return pod


def test_three_nodes_commit_on_one_and_prove_on_another(cluster, connect, tmp_path):
    pods = cluster.apply()
    assert len(pods) == 3
    (key,) = {connect(pod)[1].verification_key() for pod in pods}
    assert setup_origin(key) == "dev"
    project, prover = connect(pods[0])
    committed = project.commit(LOANS, "loans")
    committer = worker_of(prover, pods)
    committer.delete()
    pods.remove(committer)

    project, stale = connect(pods[-1])
    dataset = project.commit(LOANS, "loans")
    assert dataset.id == committed.id
    receipt = project.prove(LOANS, [zkp.mean("age")])
    assert (stale.jobs()[0].task, worker_of(stale, pods) in pods) == ("prove", True)
    assert zkp.verify(receipt.save(tmp_path / "development.zkp")).ok
    for pod in cluster.pods:
        assert any("has a development setup" in event["msg"] for event in pod.events())

    powers = _core.Ceremony.begin(64, [MIN_DEPTH])
    powers.contribute("Lender")
    powers.write(tmp_path / "loans.powers")
    shown = pods[0].execute("zkp", "setup", "cluster", "-", stdin=(tmp_path / "loans.powers").read_bytes())
    size = project.ledger.size
    with pytest.raises(SetupError, match="Connect again"):
        project.commit(LOANS + 1, "older")
    assert project.ledger.size == size
    committed = connect(pods[-1])[0].commit(LOANS, "loans")
    assert f"id     {committed.record.srs_id}" in shown
    assert committed.record.srs_id != dataset.record.srs_id

    # No pod that has seen the file or computed the commitments is left.
    new = cluster.start("zkp-ledger-secondary")
    for pod in pods:
        pod.delete()
    project, prover = connect(new.wait())
    dataset = project.commit(LOANS, "loans")
    assert dataset.id == committed.id
    assert zkp.verify(project.prove(LOANS, [zkp.mean("age")]).save(tmp_path / "ceremony.zkp")).ok
    assert setup_origin(prover.verification_key()) == "strangers"
