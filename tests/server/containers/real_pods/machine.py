"""Starts a Kubernetes cluster of one machine, and runs a command with kubectl set up. It runs within `isolate.sh`.

python machine.py FOLDER IMAGE_ARCHIVES COMMAND...
"""

import json
import os
import socket
import subprocess
import sys
import time
from pathlib import Path

ADDRESS = "192.0.2.1"
SERVICE_NETWORK = "10.96.0.0/16"
POD_NETWORK = "10.244.0.0/24"
RUNTIME = "/run/containerd/containerd.sock"

CONTAINERD = """\
version = 2
root = "{folder}/containerd"
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "docker.io/library/pause:latest"
disable_apparmor = true
restrict_oom_score_adj = true
cni.bin_dir = "/usr/lib/cni"
cni.conf_dir = "{folder}/cni"
"""

# With kubeadm's time for the cache, which a rolling update must outlast.
COREFILE = f"""\
. {{
    bind {ADDRESS}
    kubernetes cluster.local {{
        kubeconfig super-admin.conf
        ttl 30
    }}
    cache 30
}}
"""


class Machine:
    def __init__(self, folder):
        self.folder = folder
        self.kubeconfig = folder / "super-admin.conf"
        self.processes = []

    def run(self, *command, **options):
        return subprocess.check_output(command, cwd=self.folder, text=True, **options).strip()

    def start(self, program, **options):
        flags = [f"--{name.replace('_', '-')}={value}" for name, value in options.items()]
        with (self.folder / f"{program}.log").open("w") as log:
            self.processes.append(
                subprocess.Popen([program, *flags], cwd=self.folder, stdout=log, stderr=log)
            )

    def write(self, name, content):
        (self.folder / name).write_text(content if isinstance(content, str) else json.dumps(content))
        return self.folder / name

    def wait_for(self, *command):
        deadline = time.monotonic() + 180
        while subprocess.run(command, capture_output=True).returncode:
            ended = [process.args[0] for process in self.processes if process.poll() is not None]
            if ended or time.monotonic() > deadline:
                sys.exit(f"{command} fails. Ended: {ended}. The logs are in {self.folder}.")
            time.sleep(1)

    def start_runtime(self, archives):
        addresses = {"type": "host-local", "subnet": POD_NETWORK, "dataDir": "/run/addresses"}
        bridge = {"type": "bridge", "isDefaultGateway": True, "hairpinMode": True, "ipam": addresses}
        (self.folder / "cni").mkdir(exist_ok=True)
        self.write("cni/pods.conflist", {"cniVersion": "1.0.0", "name": "pods", "plugins": [bridge]})
        self.start("containerd", config=self.write("containerd.toml", CONTAINERD.format(folder=self.folder)))
        self.wait_for("ctr", "version")
        for archive in archives.glob("*.tar"):
            self.run("ctr", "--namespace=k8s.io", "images", "import", archive)

    def start_control_plane(self):
        # Without a version, kubeadm would look for the newest one on the internet.
        common = [
            "--kubernetes-version=1.34.0",
            f"--cert-dir={self.folder}/pki",
            f"--apiserver-advertise-address={ADDRESS}",
        ]
        self.run("kubeadm", "init", "phase", "certs", "all", f"--service-cidr={SERVICE_NETWORK}", *common)
        self.run(
            "kubeadm",
            "init",
            "phase",
            "kubeconfig",
            "super-admin",
            f"--kubeconfig-dir={self.folder}",
            *common,
        )
        self.start("etcd", data_dir="/run/etcd")
        self.start(
            "kube-apiserver",
            advertise_address=ADDRESS,
            authorization_mode="RBAC",
            client_ca_file="pki/ca.crt",
            etcd_servers="http://127.0.0.1:2379",
            kubelet_client_certificate="pki/apiserver-kubelet-client.crt",
            kubelet_client_key="pki/apiserver-kubelet-client.key",
            kubelet_preferred_address_types="InternalIP",
            service_account_issuer="tests",
            service_account_key_file="pki/sa.pub",
            service_account_signing_key_file="pki/sa.key",
            service_cluster_ip_range=SERVICE_NETWORK,
            tls_cert_file="pki/apiserver.crt",
            tls_private_key_file="pki/apiserver.key",
        )
        self.wait_for("kubectl", "get", "--raw=/readyz")
        alone = {"kubeconfig": self.kubeconfig, "leader_elect": "false"}
        self.start("kube-scheduler", **alone)
        self.start("kube-controller-manager", root_ca_file="pki/ca.crt", **alone)

    def start_node(self):
        (self.folder / "pods").mkdir()
        settings = {
            "apiVersion": "kubelet.config.k8s.io/v1beta1",
            "kind": "KubeletConfiguration",
            "authentication": {"x509": {"clientCAFile": f"{self.folder}/pki/ca.crt"}},
            "authorization": {"mode": "AlwaysAllow"},
            "clusterDNS": [ADDRESS],
            "clusterDomain": "cluster.local",
            "containerRuntimeEndpoint": f"unix://{RUNTIME}",
            "enforceNodeAllocatable": [],
            "evictionHard": {"memory.available": "100Mi"},
            "failSwapOn": False,
            "imageGCHighThresholdPercent": 100,
            "oomScoreAdj": 0,
            "podLogsDir": f"{self.folder}/pods",
            "resolvConf": "",
        }
        root = self.folder / "kubelet"
        config = self.write("kubelet.json", settings)
        self.start(
            "kubelet",
            config=config,
            kubeconfig=self.kubeconfig,
            root_dir=root,
            cert_dir=root / "pki",
            node_ip=ADDRESS,
        )
        self.wait_for("kubectl", "wait", "--for=condition=Ready", "node/machine")
        self.start(
            "kube-proxy",
            kubeconfig=self.kubeconfig,
            cluster_cidr=POD_NETWORK,
            oom_score_adj=0,
            # Zero leaves the kernel's settings alone.
            conntrack_max_per_core=0,
            conntrack_tcp_timeout_close_wait=0,
            conntrack_tcp_timeout_established=0,
        )
        self.start("coredns", conf=self.write("Corefile", COREFILE))
        # Only its firewall, which enforces the network policies.
        self.start(
            "kube-router",
            kubeconfig=self.kubeconfig,
            run_router="false",
            run_service_proxy="false",
            enable_cni="false",
            service_cluster_ip_range=SERVICE_NETWORK,
        )

    def add_volumes(self):
        """Claims without a storage class bind to these. Each deployment takes twelve."""
        here = {"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "Exists"}]}
        volumes = []
        for number in range(48):
            path = self.folder / f"volumes/{number}"
            path.mkdir(parents=True)
            spec = {
                "accessModes": ["ReadWriteOnce"],
                "capacity": {"storage": "100Gi"},
                "local": {"path": str(path)},
                "nodeAffinity": {"required": {"nodeSelectorTerms": [here]}},
            }
            volumes.append(
                {
                    "apiVersion": "v1",
                    "kind": "PersistentVolume",
                    "metadata": {"name": f"v{number}"},
                    "spec": spec,
                }
            )
        self.run("kubectl", "create", "--filename=-", input="\n".join(map(json.dumps, volumes)))


if __name__ == "__main__":
    assert {name for _, name in socket.if_nameindex()} >= {"machine"}, "Run this within isolate.sh."
    machine = Machine(Path(sys.argv[1]))
    os.environ["KUBECONFIG"] = str(machine.kubeconfig)
    # No proxy can be reached from here.
    os.environ["no_proxy"] = os.environ["NO_PROXY"] = "*"
    machine.start_runtime(Path(sys.argv[2]))
    machine.start_control_plane()
    machine.add_volumes()
    machine.start_node()
    sys.exit(subprocess.run(sys.argv[3:]).returncode)
