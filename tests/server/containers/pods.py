"""Runs the nodes of k8s/ as processes, each with only the variables and volumes that its manifest and image give it.

Only addresses differ from those in a cluster: every server is on a free port of loopback. PostgreSQL and etcd are
real, with their generated certificates. The other services are down, which a node must tolerate.
"""

import json
import os
import re
import shutil
import socket
import ssl
import subprocess
import sys
import tempfile
from contextlib import ExitStack, contextmanager
from pathlib import Path
from urllib.parse import quote

import yaml

from tests.server import services
from tests.server.services import free_port, listens, wait_for
from zkp_nb.server.deploy.containers import layout, provisioning

ROOT = Path(__file__).parents[3]
ENTRY_POINT = Path(__file__).with_name("pod_entry_point.py")


def image_variables():
    """Those of the Dockerfile's first stage, and the user's home."""
    stage = (ROOT / "Dockerfile.production").read_text().replace("\\\n", " ").split("\nFROM ")[1]
    words = " ".join(re.findall(r"^ENV (.*)", stage, re.MULTILINE)).split()
    return dict(word.split("=") for word in words) | {"HOME": re.search(r"--home-dir (\S+)", stage)[1]}


class Pod:
    def __init__(self, cluster, name, spec):
        (self.container,) = spec["containers"]
        assert not spec.get("initContainers")
        self.name, self.root, self.log = name, cluster.folder / name, cluster.folder / f"{name}.log"
        self._cluster = cluster
        volumes = {volume["name"]: volume for volume in spec["volumes"]}
        for mount in self.container["volumeMounts"]:
            self._mount(volumes[mount["name"]], self.root / mount["mountPath"].lstrip("/"))
        own = {port["name"]: (port["containerPort"], free_port()) for port in self.container["ports"]}
        self.port = own["api"][1]
        self.url = f"https://localhost:{self.port}"
        self._ports = cluster.ports | dict(own.values()) | {"metrics": own["metrics"][1]}
        variables = (
            image_variables()
            | {"TMPDIR": "/tmp"}
            | dict(filter(None, map(self._variable, self.container["env"])))
        )
        self._variables = {
            key: f"{self.root}{value}" if value[:1] == "/" else value for key, value in variables.items()
        }
        self._variables |= {"PATH": f"{Path(sys.executable).parent}:/usr/bin:/bin", "PYTHONPATH": str(ROOT)}
        with self.log.open("ab") as log:
            self.process = subprocess.Popen(**self._command(self.container["args"]), stdout=log, stderr=log)

    def _mount(self, volume, path):
        path.mkdir(parents=True, exist_ok=True)
        if "secret" in volume:
            for name, text in self._cluster.secret(volume["secret"]["secretName"]).items():
                (path / name).write_text(text)
        else:  # the manifests share no volume between pods; one that they do must be simulated here
            assert "emptyDir" in volume or volume["configMap"]["optional"], volume

    def _variable(self, entry):
        match entry.get("valueFrom"):
            case None:
                return entry["name"], entry["value"]
            case {"fieldRef": {"fieldPath": "metadata.name"}}:
                return entry["name"], self.name
            case {"secretKeyRef": {"name": name, "key": key}} if key in self._cluster.secret(name):
                return entry["name"], self._cluster.secret(name)[key]
            case source:
                assert all(reference["optional"] for reference in source.values()), entry
                return None

    def _command(self, arguments):
        return {
            "args": [sys.executable, "-P", ENTRY_POINT, self.root, json.dumps(self._ports), *arguments],
            "env": self._variables,
            "cwd": self.root / layout.HOME.relative_to("/"),
        }

    def execute(self, *arguments, stdin=b""):
        """`kubectl exec -i POD -- zkp-container ARGUMENTS`."""
        done = subprocess.run(**self._command(arguments), input=stdin, capture_output=True, timeout=600)
        assert done.returncode == 0, done.stderr.decode()
        return done.stdout.decode()

    def wait(self):
        wait_for(lambda: listens(self.port), self.process, self.log)
        return self

    def events(self):
        return [json.loads(line) for line in self.log.read_text().split("\n")[:-1]]

    def delete(self):
        """Ends the pod, and with it its volumes."""
        self.process.terminate()
        try:
            self.process.wait(60)
        finally:
            self.process.kill()
        shutil.rmtree(self.root, ignore_errors=True)


class Cluster:
    """The namespace after its setup job. `ports` maps those of the manifests to those on loopback."""

    def __init__(self, folder, secrets, ports):
        self.folder, self._secrets, self.ports, self.pods = folder, secrets, ports, []
        files = sorted((ROOT / "k8s").glob("*.yaml"))
        self.deployments = {
            manifest["metadata"]["name"]: manifest["spec"]
            for file in files
            for manifest in yaml.safe_load_all(file.read_text())
            if manifest["kind"] == "Deployment"
            and manifest["spec"]["template"]["spec"]["containers"][0].get("args") == ["node"]
        }

    def secret(self, name):
        return self._secrets.read(name.removeprefix("zkp-ledger-"))

    def start(self, deployment):
        name = f"{deployment}-{len(self.pods)}"
        self.pods.append(Pod(self, name, self.deployments[deployment]["template"]["spec"]))
        return self.pods[-1]

    def apply(self):
        """Starts all replicas at the same moment, and waits for them."""
        started = [
            self.start(name) for name, spec in self.deployments.items() for _ in range(spec["replicas"])
        ]
        return [pod.wait() for pod in started]

    def tls(self):
        """What nginx uses towards the nodes."""
        folder = self.folder / "secrets" / "nginx"
        context = ssl.create_default_context(cafile=folder / "authority.pem")
        context.load_cert_chain(folder / "server.crt", folder / "server.key")
        return context


@contextmanager
def kubernetes(folder):
    secrets = provisioning.Volumes(folder / "secrets")
    secrets.write(
        "secrets", {"database-url": f"postgresql://zkp_ledger:{quote(services.PASSWORD)}@postgres/zkp_ledger"}
    )
    provisioning.provide(secrets, "kubernetes")
    with ExitStack() as stack:
        certificates = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        shutil.copytree(folder / "secrets" / "postgres", certificates, dirs_exist_ok=True)
        if os.geteuid() == 0:
            for path in (certificates, *certificates.iterdir()):
                shutil.chown(path, "nobody")
        files = {"ssl_cert_file": certificates / "server.crt", "ssl_key_file": certificates / "server.key"}
        postgres = stack.enter_context(services.postgres({"ssl": "on", **files}))
        postgres.database("zkp_ledger")
        etcd = stack.enter_context(services.etcd(folder / "secrets" / "etcd"))
        refusing = stack.enter_context(socket.socket())
        refusing.bind(("127.0.0.1", 0))
        ports = {
            layout.POSTGRES.port: postgres.port,
            layout.ETCD.port: int(etcd.rpartition(":")[2]),
            "down": refusing.getsockname()[1],
        }
        cluster = Cluster(folder, secrets, ports)
        try:
            yield cluster
        finally:
            for pod in cluster.pods:
                pod.process.kill()
                pod.process.wait()
