"""What an operator and a client do with the ledger on the cluster of `machine.py`."""

import base64
import json
import os
import re
import shutil
import ssl
import subprocess
import threading
import time
import uuid
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager

from tests.server.conftest import make_record, token
from tests.server.containers.stack import run, until
from tests.server.services import listens, wait_for
from zkp_nb.ledger import DatasetEntry
from zkp_nb.ledger.remote import RemoteLedger

PUBLIC_ADDRESS = "10.96.0.80"
"""Of the service nginx, in the isolated cluster."""


def kubectl(*arguments, **options):
    return run("kubectl", "--namespace=zkp-ledger", *arguments, timeout=600, **options)


def items(*what):
    return json.loads(kubectl("get", *what, "--output=json"))["items"]


def secret(name, key):
    return base64.b64decode(
        json.loads(kubectl("get", f"secret/zkp-ledger-{name}", "--output=json"))["data"][key]
    ).decode()


def service_pods():
    return [
        pod for pod in items("pods", "--selector=!job-name") if "deletionTimestamp" not in pod["metadata"]
    ]


def restarts():
    """The restarts of each pod, by its id. They stay equal while nothing is stopped or replaced."""
    return {
        pod["metadata"]["uid"]: sum(
            status["restartCount"] for status in pod["status"].get("containerStatuses", ())
        )
        for pod in service_pods()
    }


def deployed_state():
    """The settings and the pods' templates."""
    settings = ("configmap/zkp-ledger-config", "secret/zkp-ledger-secrets", "secret/zkp-ledger-options")
    templates = [workload["spec"]["template"] for workload in items("statefulsets,deployments")]
    return templates, [stored["data"] for stored in items(*settings)]


def image_tags():
    return {pod["spec"]["containers"][0]["image"].rpartition(":")[2] for pod in service_pods()}


def wait_until_ready():
    def is_ready(workload):
        return workload["status"].get("readyReplicas", 0) == workload["spec"]["replicas"]

    until(lambda: all(map(is_ready, items("deployments,statefulsets"))), "some pods are not ready")


def database_servers():
    """The name of a working server for each of Patroni's roles."""
    listing = kubectl(
        "exec", "postgres-0", "--", "patronictl", "-c", "/tmp/etc/patroni.yml", "list", "--format=json"
    )
    return {
        row["Role"]: row["Member"] for row in json.loads(listing) if row["State"] in ("running", "streaming")
    }


def settled_primary():
    """Waits until it has both standbys, and a verified backup."""
    servers = until(lambda: len(roles := database_servers()) == 3 and roles, "a standby is missing")
    until(lambda: "backup verified" in kubectl("logs", servers["Leader"]), "the primary has no backup")
    return servers["Leader"]


@contextmanager
def private_registry(folder, user, password):
    """Serves this checkout's images on loopback, where containerd needs no TLS. Yields its address."""
    port = 5000
    address = f"127.0.0.1:{port}"
    run("htpasswd", "-cbB", folder / "users", user, password)
    settings = {
        "version": "0.1",
        "http": {"addr": address},
        "storage": {"filesystem": {"rootdirectory": str(folder / "images")}},
        "auth": {"htpasswd": {"realm": "tests", "path": str(folder / "users")}},
    }
    (folder / "registry.json").write_text(json.dumps(settings))
    command = ["docker-registry", "serve", folder / "registry.json"]
    with (folder / "log").open("w") as log, subprocess.Popen(command, stdout=log, stderr=log) as server:
        try:
            wait_for(lambda: listens(port), server, folder / "log")
            push = (
                "ctr",
                "--namespace=k8s.io",
                "images",
                "push",
                "--plain-http",
                f"--user={user}:{password}",
            )
            for image in ("zkp-dataset-ledger", "zkp-dataset-ledger-services"):
                run(*push, f"{address}/{image}:latest", f"docker.io/library/{image}:latest")
            yield address
        finally:
            server.kill()
            shutil.rmtree(folder / "images", ignore_errors=True)


class Checkout:
    """A scratch copy of the deployment's files. Grafana and Jaeger are off, since no image can be pulled."""

    def __init__(self, source, folder):
        self.folder = folder
        for name in ("k8s", "config", "scripts"):
            shutil.copytree(source / name, folder / name)
        shutil.copy(source / "deploy.sh", folder)
        self.switch_off("grafana", "jaeger")
        self.edit(
            "k8s/30-nginx.yaml", "type: LoadBalancer", f"type: LoadBalancer\n  clusterIP: {PUBLIC_ADDRESS}"
        )

    def edit(self, files, pattern, replacement):
        for path in self.folder.glob(files):
            path.write_text(re.sub(pattern, replacement, path.read_text()))

    def switch_off(self, *services):
        for service in services:
            self.edit(f"k8s/30-{service}.yaml", "replicas: 1", "replicas: 0")

    def shell(self, command, code=0):
        """Returns what the command printed."""
        streams = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
        variables = {name: os.environ[name] for name in ("PATH", "KUBECONFIG")} | {"HOME": str(self.folder)}
        done = subprocess.run(
            ["bash", "-ec", command], cwd=self.folder, env=variables, text=True, timeout=1500, **streams
        )
        print(f"$ {command}\n{done.stdout}")
        assert done.returncode == code
        return done.stdout


class Client:
    """The SDK's client, through nginx."""

    url = f"https://{PUBLIC_ADDRESS}"

    def __init__(self):
        self.certificate = secret("tls", "tls.crt")
        self.tls = ssl.create_default_context(cadata=self.certificate)
        self.token = token(secret("secrets", "jwt-secret"), exp=2**32 - 1)

    def size(self):
        with closing(RemoteLedger(self.url, self.token, tls=self.tls)) as ledger:
            return ledger.size

    def checkpoint(self):
        with closing(RemoteLedger(self.url, self.token, tls=self.tls)) as ledger:
            return ledger.checkpoint()

    @contextmanager
    def writing(self, patience=60):
        """Writes an entry a second meanwhile. No write may fail, and each must be in the log at the end, once."""
        ending = threading.Event()
        acknowledged = {}
        waits = []

        def write():
            name = uuid.uuid4().hex
            started = time.monotonic()
            acknowledged[name] = ledger.append(DatasetEntry(record=make_record(name)), verifier=None)
            waits.append(time.monotonic() - started)

        def keep_writing():
            for _ in range(1800):
                if ending.wait(1):
                    return
                write()

        with (
            closing(RemoteLedger(self.url, self.token, tls=self.tls, patience=patience)) as ledger,
            ThreadPoolExecutor(1) as thread,
        ):
            write()
            writer = thread.submit(keep_writing)
            try:
                yield
            finally:
                ending.set()
                writer.result()  # Its error may be the cause of any other.
            write()
            logged = ledger.entries(min(acknowledged.values()), ledger.size)
        assert [(row.entry.record.name, row.index) for row in logged] == list(acknowledged.items())
        print(f"{len(waits)} writes; the longest took {max(waits):.0f} s")
