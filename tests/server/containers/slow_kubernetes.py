"""k8s/ on a real API server. Its controllers create the pods, which pass admission; no kubelet runs them."""

import base64
import contextlib
import json
import os
import secrets
import subprocess
from pathlib import Path

import httpx
import pytest
import trustme
from cryptography.hazmat.primitives.asymmetric import rsa

from tests.server.containers.stack import run, until
from zkp_nb.server.deploy import credentials
from zkp_nb.server.deploy.containers import provisioning
from zkp_nb.server.deploy.containers.context import Container

ROOT = Path(__file__).parents[3]
PORT = 6443
"""The job has a network namespace of its own, so every port is free."""
S3 = {"S3_ENDPOINT": "https://127.0.0.1:1", "S3_BUCKET": "b", "S3_ACCESS_KEY": "a", "S3_SECRET_KEY": "s"}
PASSWORD = "it's a $ecret: 100% \\ @/"


@pytest.fixture(scope="module")
def folder(tmp_path_factory):
    folder, token, authority = tmp_path_factory.mktemp("kubernetes"), secrets.token_hex(), trustme.CA()
    authority.cert_pem.write_to_path(folder / "ca.crt")
    authority.issue_cert("127.0.0.1").private_key_and_cert_chain_pem.write_to_path(folder / "server.pem")
    (folder / "accounts.key").write_text(credentials.pem(rsa.generate_private_key(65537, 2048)))
    (folder / "tokens.csv").write_text(f"{token},admin,admin,system:masters\n")
    cluster = {"server": f"https://127.0.0.1:{PORT}", "certificate-authority": str(folder / "ca.crt")}
    config = {
        "clusters": [{"name": "test", "cluster": cluster}],
        "users": [{"name": "test", "user": {"token": token}}],
        "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}],
        "current-context": "test",
    }
    (folder / "kubeconfig").write_text(json.dumps(config))
    commands = [
        [Path(os.environ["ZKP_NB_PROGRAMS"], "etcd"), "--data-dir=etcd"],
        [
            *("kube-apiserver", "--etcd-servers=http://127.0.0.1:2379", f"--secure-port={PORT}"),
            *("--bind-address=127.0.0.1", "--advertise-address=127.0.0.1", "--endpoint-reconciler-type=none"),
            *(
                "--tls-cert-file=server.pem",
                "--tls-private-key-file=server.pem",
                "--token-auth-file=tokens.csv",
            ),
            *("--service-account-key-file=accounts.key", "--service-account-signing-key-file=accounts.key"),
            *(
                "--service-account-issuer=test",
                "--authorization-mode=RBAC",
                "--service-cluster-ip-range=10.96.0.0/24",
            ),
        ],
        [
            *(
                "kube-controller-manager",
                "--kubeconfig=kubeconfig",
                "--leader-elect=false",
                "--secure-port=0",
                "--kube-api-qps=200",
            ),
            "--controllers=deployment,replicaset,statefulset,job,serviceaccount,disruption,garbagecollector,"
            "horizontalpodautoscaling",
        ],
    ]
    with contextlib.ExitStack() as stack:
        log = stack.enter_context((folder / "log").open("w"))
        for command in commands:
            process = stack.enter_context(subprocess.Popen(command, cwd=folder, stdout=log, stderr=log))
            stack.callback(process.kill)
            if command[0] == "kube-apiserver":
                until(lambda server=process: is_ready(folder, server), f"no API server: {folder}")
        yield folder


def environment(folder):
    return {"PATH": os.environ["PATH"], "HOME": str(folder), "KUBECONFIG": str(folder / "kubeconfig")}


def attempt(folder, *arguments):
    command = ["kubectl", "--namespace=zkp-ledger", *map(str, arguments)]
    return subprocess.run(command, env=environment(folder), capture_output=True, text=True)


def is_ready(folder, server):
    assert server.poll() is None, (folder / "log").read_text()[-2000:]
    return attempt(folder, "get", "--raw=/readyz").returncode == 0


def kubectl(folder, *arguments):
    return run("kubectl", "--namespace=zkp-ledger", *arguments, env=environment(folder))


def items(folder, *what):
    return json.loads(kubectl(folder, "get", *what, "-o", "json"))["items"]


def stored_secrets(folder):
    return {each["metadata"]["name"]: each["data"] for each in items(folder, "secrets")}


def deploy_sh(folder, *arguments, **variables):
    """Returns what an update printed. It omits the steps that wait for pods, which real_pods/ covers."""
    functions = (ROOT / "deploy.sh").read_text().partition("\ncommand=")[0]
    script = f"""{functions}
    preflight_cluster() {{ :; }}
    wait_for_setup() {{ :; }}
    report_cluster() {{ :; }}
    update_workload() {{ "$2" "$1"; }}
    kubernetes "$@" 2>&1
    """
    return run("bash", "-c", script, ROOT / "deploy.sh", *arguments, env=environment(folder) | variables)


def test_an_update_can_follow_a_rollback_to_another_kind_of_probe(folder):
    def template():
        return json.loads(kubectl(folder, "get", "statefulset/postgres", "-o", "jsonpath={.spec.template}"))

    manifest = ROOT / "k8s/30-postgres.yaml"
    kubectl(folder, "apply", "-f", ROOT / "k8s/00-namespace.yaml", "-f", manifest)
    updated = template()
    earlier = template()
    earlier["spec"]["containers"][0]["livenessProbe"] = {"tcpSocket": {"port": 8008}}
    script = 'for part in scripts/deploy/{options,kubernetes*}.sh; do source "$part"; done'
    script += '; declare -A saved=([$0]=$1); restore_object "$0"'
    run("bash", "-ec", script, "statefulset/postgres", json.dumps(earlier), cwd=ROOT, env=environment(folder))
    assert template() != updated
    kubectl(folder, "apply", "-f", manifest)
    assert template() == updated


def test_all_pods_are_admitted_at_the_restricted_level(folder):
    kubectl(folder, "apply", "--validate=strict", "--warnings-as-errors", "-f", ROOT / "k8s")
    until(lambda: len(items(folder, "pods")) == 17, "some pods are not created")
    assert "violates PodSecurity" in attempt(folder, "run", "unconfined", "--image=none").stderr
    assert attempt(folder, "diff", "-f", ROOT / "k8s").returncode == 0


def test_the_secondaries_scale_to_five(folder):
    kubectl(folder, "scale", "deployment", "zkp-ledger-secondary", "--replicas=5")
    until(
        lambda: len(items(folder, "pods", "-l", "app.kubernetes.io/name=zkp-ledger-secondary")) == 5,
        "no pods",
    )

    def covered():
        return {each["metadata"]["name"]: each["status"]["expectedPods"] for each in items(folder, "pdb")}

    until(lambda: covered() == {"zkp-ledger-nodes": 6, "postgres": 3, "etcd": 3, "nginx": 2}, "wrong budgets")


def test_the_setup_job_may_create_every_secret_that_a_pod_needs(folder, monkeypatch):
    (folder / "token").write_text(kubectl(folder, "create", "token", "setup"))
    monkeypatch.setenv("KUBERNETES_SERVICE_HOST", "127.0.0.1")
    monkeypatch.setenv("KUBERNETES_SERVICE_PORT", str(PORT))
    kubectl(
        folder,
        "create",
        "secret",
        "generic",
        "zkp-ledger-secrets",
        "--from-literal=jwt-secret=the operator's, which is long enough",
    )
    with contextlib.closing(provisioning.KubernetesSecrets(folder)) as store:
        assert provisioning.provide(store, "kubernetes")
        assert provisioning.provide(store, "kubernetes") == []
        assert store.read("secrets")["jwt-secret"] == "the operator's, which is long enough"
    stored = stored_secrets(folder)
    for pod in items(folder, "pods"):
        assert {
            each["secret"]["secretName"] for each in pod["spec"]["volumes"] if "secret" in each
        } <= stored.keys()
        for variable in pod["spec"]["containers"][0]["env"]:
            source = variable.get("valueFrom", {}).get("secretKeyRef")
            assert source is None or source.get("optional") or source["key"] in stored[source["name"]]


def test_a_database_server_may_take_the_permit_once_and_read_no_other_secret(folder, monkeypatch, tmp_path):
    (pod,) = items(folder, "pods", "-l", "statefulset.kubernetes.io/pod-name=postgres-0")
    (folder / "token").write_text(kubectl(folder, "create", "token", pod["spec"]["serviceAccountName"]))
    monkeypatch.setenv("KUBERNETES_SERVICE_HOST", "127.0.0.1")
    monkeypatch.setenv("KUBERNETES_SERVICE_PORT", str(PORT))
    authority = base64.b64decode(stored_secrets(folder)["zkp-ledger-postgres"]["authority.pem"]).decode()
    with contextlib.closing(provisioning.KubernetesSecrets(folder)) as store:
        for disk in ("first", "second"):
            provisioning.take_permit(store, authority, tmp_path / disk / "permit")
        with pytest.raises(httpx.HTTPStatusError, match="403"):
            store.read("node")
    assert [path.parent.name for path in tmp_path.glob("*/permit")] == ["first"]


def test_deploy_sh_applies_the_operators_secrets_and_registry(folder):
    given = {"DB_PASSWORD": PASSWORD, "JWT_SECRET": "j" * 40, "GRAFANA_ADMIN_PASSWORD": "grafana"}
    given |= {
        "ZKP_REGISTRY": "registry.example.org/team",
        "ZKP_TAG": "1",
        "ZKP_PUBLIC_NAME": "ledger.example.org",
    }
    printed = deploy_sh(folder, **given)
    assert "JWT_SECRET differs from the deployed one" in printed
    stored = stored_secrets(folder)
    printed = deploy_sh(folder, **given)
    assert "differs" not in printed
    assert stored_secrets(folder) == stored
    url = base64.b64decode(stored["zkp-ledger-secrets"]["database-url"]).decode()
    assert Container({"DATABASE_URL": url}).database_password() == PASSWORD
    secondary = json.loads(kubectl(folder, "get", "deployment", "zkp-ledger-secondary", "-o", "json"))["spec"]
    assert (
        secondary["template"]["spec"]["containers"][0]["image"]
        == "registry.example.org/team/zkp-dataset-ledger:1"
    )
    assert secondary["replicas"] == 5


def test_deploy_sh_adds_updates_and_removes_the_dask_cluster(folder):
    def deploy(**variables):
        deploy_sh(folder, **variables)
        return [(each["spec"]["minReplicas"], each["spec"]["maxReplicas"]) for each in items(folder, "hpa")]

    def deployment(name):
        return json.loads(kubectl(folder, "get", "deployment", name, "-o", "json"))["spec"]

    def pods():
        names = (each["metadata"]["labels"]["app.kubernetes.io/name"] for each in items(folder, "pods"))
        return sorted(name for name in names if name.startswith("dask-"))

    assert (deploy(), pods()) == ([], [])
    before = deployment("zkp-ledger-primary")
    assert deploy(ZKP_DASK_WORKERS="3-8") == [(3, 8)]
    assert deployment("zkp-ledger-primary") != before  # it restarts, with the scheduler's address
    until(lambda: pods() == ["dask-scheduler", *["dask-worker"] * 3], "the autoscaler starts no workers")
    assert deploy(ZKP_TAG="2") == [(3, 8)]
    workers = deployment("dask-worker")
    assert (workers["replicas"], workers["template"]["spec"]["containers"][0]["image"][-2:]) == (3, ":2")
    strict = ("--validate=strict", "--warnings-as-errors", "--dry-run=server")
    kubectl(folder, "apply", *strict, "-f", ROOT / "k8s" / "dask")
    assert deploy(ZKP_DASK_WORKERS="0") == []
    assert attempt(folder, "get", "configmap", "zkp-ledger-dask").returncode != 0
    until(lambda: pods() == [], "Dask's pods remain")


def options(folder):
    stored = stored_secrets(folder)["zkp-ledger-options"]
    return {name: base64.b64decode(value).decode() for name, value in stored.items()}


def test_deploy_sh_keeps_settings_until_they_are_unset(folder):
    given = S3 | {"BACKUP_PASSPHRASE": PASSWORD, "SLACK_WEBHOOK_URL": "https://127.0.0.1:1/hook"}
    assert "Added: S3_ENDPOINT" in deploy_sh(folder, **given)
    printed = deploy_sh(folder, "--unset", "SLACK_WEBHOOK_URL", S3_BUCKET="c")
    assert "Changed: S3_BUCKET\nRemoved: SLACK_WEBHOOK_URL\nKept: ZKP_PUBLIC_NAME" in printed
    del given["SLACK_WEBHOOK_URL"]
    assert options(folder) == given | {"S3_BUCKET": "c", "ZKP_PUBLIC_NAME": "ledger.example.org"}
    image = kubectl(
        folder, "get", "statefulset/postgres", "-o", "jsonpath={.spec.template.spec.containers[0].image}"
    )
    assert image == "registry.example.org/team/zkp-dataset-ledger-services:2"


def test_the_jobs_of_a_restore_and_a_rollback_are_valid(folder):
    strict = ("--validate=strict", "--warnings-as-errors", "--dry-run=server")
    for path in ("k8s/restore", "k8s/update/check-data.yaml"):
        kubectl(folder, "apply", *strict, "--server-side", "--force-conflicts", "-f", ROOT / path)
