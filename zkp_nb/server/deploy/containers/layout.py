"""The services of a container deployment: what each one mounts, listens on and connects to."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import PurePosixPath
from typing import Final, Literal

from zkp_nb.server.deploy.topology import PORTS, PROBES

Platform = Literal["compose", "kubernetes"]

UID: Final = 1001
NAMESPACE: Final = "zkp-ledger"
NODE_IMAGE: Final = "zkp-dataset-ledger:latest"
SERVICES_IMAGE: Final = "zkp-dataset-ledger-services:latest"

HOME: Final = PurePosixPath("/opt/zkp-ledger")
DATA: Final = HOME / "data"
BACKUPS: Final = HOME / "backups"
BACKUP_VOLUME: Final = HOME / "backup-volume"
"""On Compose, the volume in which older releases keep their backups."""
CERTS: Final = HOME / "certs"
"""The service's own certificate, key and passwords."""
DASK_CERTS: Final = HOME / "dask"
"""The certificate that the nodes, the Dask scheduler and its workers share."""
PUBLIC: Final = HOME / "public"
"""The certificate that clients see."""
CONFIG: Final = HOME / "config"
SHIPPED_SETTINGS: Final = "shipped.toml"
"""The copy of config/production.toml in k8s/. Under a name of its own, applying it never replaces the operator's."""
MEMBERS: Final = HOME / "members"
"""On Compose, each node announces itself to nginx and Prometheus in a file of this volume."""
SECRETS: Final = HOME / "secrets"
SERVICE_ACCOUNT: Final = PurePosixPath("/var/run/secrets/kubernetes.io/serviceaccount")
PROVISIONING: Final = HOME / "grafana"

HTTPS: Final = 8443
"""nginx inside its container, where it may not bind 443."""
STATUS: Final = 8080
"""nginx in plain HTTP, for the routes that need no token."""
BACKUP_METRICS: Final = 9188
GRAFANA: Final = 3000
OTLP: Final = 4318
OTLP_ADDRESS: Final = f"https://jaeger:{OTLP}"
JAEGER: Final = 16686
JAEGER_HEALTH: Final = 13133
DASK: Final = 8786
DASK_HEALTH: Final = 8787

ALL_NODES: Final = "zkp-ledger-nodes"
"""On Kubernetes, a DNS name that resolves to every node."""
ALL_NGINX: Final = "nginx-pods"
"""The same for nginx."""
NODE_NAME: Final = "zkp-ledger"
"""The name in the certificate of every node, so that a new node needs no new certificate."""
WEIGHTS: Final = {"primary": 3, "secondary": 2}
MEMORY_LIMIT_MB: Final = 4096
NGINX_WORKERS: Final = 2
"""nginx would start one for each of the machine's processors, whatever its container's limits."""
EXIT_REFUSED: Final = 4
"""The exit code after which Kubernetes does not run the setup job again."""

METRICS_SETTING: Final = "ZKP_LEDGER_PROMETHEUS_PORT"
"""The variable that moves the nodes' metrics port on Compose."""
REGIONS_SETTING: Final = "ZKP_REGIONS"
"""The variable that tells a database server that the others are in other regions."""
DASK_SETTING: Final = "ZKP_LEDGER_DASK_SCHEDULER"
"""The variable with which the nodes use the Dask cluster."""
DASK_WORKERS: Final = (2, 10)
"""The default number of workers, and the most that the autoscaler starts."""

S3_OPTIONS: Final = ("S3_ENDPOINT", "S3_BUCKET", "S3_REGION", "S3_ACCESS_KEY", "S3_SECRET_KEY")


@dataclass(frozen=True)
class Probe:
    """A health check: an HTTP request, a command, or else a TCP connection. Of the first two, Compose prefers the
    command, and Kubernetes the request."""

    port: int
    path: str = ""
    command: tuple[str, ...] = ()
    tls: bool = False


@dataclass(frozen=True)
class Service:
    """A set of identical containers.

    Attributes:
        ports: what it listens on, by name. The first is its main port.
        members: its containers on Compose, where the main port counts up if `distinct_ports`.
        certs: the group of generated secrets that it mounts at `CERTS`.
        secrets: the operator's secrets that it needs, by variable.
        options: variables that the operator may set.
        volumes: persistent folders, with their size on Kubernetes.
        calls: the services and named ports that it connects to. Nothing else is allowed on Kubernetes.
        internet: ports that it may connect to anywhere.
        published: on Compose, the host's address for a named port of the first member.
        resources: requested and maximum memory, then requested and maximum CPU.
    """

    name: str
    command: tuple[str, ...]
    ports: Mapping[str, int]
    ready: Probe
    live: Probe
    members: tuple[str, ...] = ()
    distinct_ports: bool = False
    image: str = SERVICES_IMAGE
    uid: int = UID
    certs: str = ""
    secrets: tuple[str, ...] = ()
    options: tuple[str, ...] = ()
    environment: Mapping[str, str] = field(default_factory=dict)
    volumes: Mapping[PurePosixPath, str] = field(default_factory=dict)
    calls: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    internet: tuple[int, ...] = ()
    published: Mapping[str, str] = field(default_factory=dict)
    resources: tuple[str, str, str, str] = ("128Mi", "512Mi", "50m", "1000m")

    @property
    def port(self) -> int:
        """The main port."""
        return next(iter(self.ports.values()))

    @property
    def is_node(self) -> bool:
        """Whether it runs `zkp serve`."""
        return self.command == ("node",)

    @property
    def is_dask(self) -> bool:
        """Whether it is a part of the Dask cluster, which runs only if the operator chooses it."""
        return self.name.startswith("dask-")

    @property
    def uses_dask(self) -> bool:
        """Whether it is on the Dask cluster's network and has its certificate."""
        return self.is_node or self.is_dask

    @property
    def is_ours(self) -> bool:
        """Whether its image is built by Dockerfile.production."""
        return self.image in (NODE_IMAGE, SERVICES_IMAGE)

    def addresses(self, platform: Platform) -> dict[str, int]:
        """The DNS name and main port of each member. On Kubernetes this holds for stateful sets."""
        names = self.members or (self.name,)
        if platform == "kubernetes" and self.members:
            return {f"{self.name}-{index}.{self.name}": self.port for index in range(len(names))}
        return {name: self.port + index * self.distinct_ports for index, name in enumerate(names)}


def _node(role: str, port: int, members: tuple[str, ...], published: Mapping[str, str]) -> Service:
    return Service(
        f"zkp-ledger-{role}",
        ("node",),
        {"api": port, "metrics": PORTS["metrics"]},
        ready=Probe(PORTS["metrics"], PROBES["node"]),
        live=Probe(PORTS["metrics"], "/health"),
        members=members,
        distinct_ports=True,
        image=NODE_IMAGE,
        certs="node",
        secrets=("DB_PASSWORD", "JWT_SECRET"),
        options=("JWT_SECRET_PREVIOUS", "ZKP_LEDGER_CLUSTER_ID", "ZKP_LEDGER_MAX_PROVING_THREADS"),
        environment={
            "ZKP_LEDGER_NODE_ROLE": role,
            "ZKP_LEDGER_MONITORING__TRACING_ENABLED": "true",
            "OTEL_EXPORTER_OTLP_ENDPOINT": OTLP_ADDRESS,
        },
        calls={
            "postgres": ("sql",),
            "etcd": ("client",),
            "valkey": ("valkey",),
            "jaeger": ("otlp",),
            "dask-scheduler": ("dask",),
        },
        published=published,
        resources=("2Gi", f"{MEMORY_LIMIT_MB // 1024}Gi", "1000m", "2000m"),
    )


PRIMARY: Final = _node(
    "primary", PORTS["node"], (), {"metrics": f"127.0.0.1:${{{METRICS_SETTING}:-{PORTS['metrics']}}}"}
)
SECONDARY: Final = _node(
    "secondary", PORTS["node"] + 1, ("zkp-ledger-secondary-1", "zkp-ledger-secondary-2"), {}
)

ETCD: Final = Service(
    "etcd",
    ("etcd",),
    {"client": PORTS["etcd"], "peer": PORTS["etcd_peer"]},
    ready=Probe(
        PORTS["etcd"],
        command=(
            *("etcdctl", "endpoint", "health", f"--endpoints=https://localhost:{PORTS['etcd']}"),
            *(f"--cacert={CERTS}/authority.pem", f"--cert={CERTS}/server.crt", f"--key={CERTS}/server.key"),
        ),
    ),
    live=Probe(PORTS["etcd"]),
    members=("etcd-1", "etcd-2", "etcd-3"),
    certs="etcd",
    volumes={DATA: "2Gi"},
    calls={"etcd": ("peer",)},
)

# Three servers: a commit needs two, so with only one standby a failover would stop all writes.
POSTGRES: Final = Service(
    "postgres",
    ("postgres",),
    {"sql": PORTS["postgres"], "patroni": PORTS["patroni"], "backup": BACKUP_METRICS},
    ready=Probe(
        PORTS["patroni"],
        PROBES["patroni"],
        ("pg_isready", "--host=localhost", "--username=postgres"),
        tls=True,
    ),
    live=Probe(PORTS["patroni"], "/liveness", tls=True),
    members=("postgres-primary", "postgres-standby", "postgres-standby-2"),
    distinct_ports=True,
    certs="postgres",
    secrets=("DB_PASSWORD",),
    options=(*S3_OPTIONS, "BACKUP_PASSPHRASE", "ZKP_LEDGER_CLUSTER_ID"),
    volumes={DATA: "50Gi", BACKUPS: "100Gi"},
    calls={"postgres": ("sql", "patroni"), "etcd": ("client",)},
    internet=(443,),
    resources=("1Gi", "4Gi", "500m", "2000m"),
)

# Valkey would log every connection that ends without a handshake.
_PING: Final = Probe(
    PORTS["valkey"],
    command=(
        *("valkey-cli", "-p", str(PORTS["valkey"]), "--tls", "--cacert", f"{CERTS}/authority.pem"),
        *("--cert", f"{CERTS}/server.crt", "--key", f"{CERTS}/server.key", "ping"),
    ),
)
VALKEY: Final = Service(
    "valkey",
    ("valkey",),
    {"valkey": PORTS["valkey"]},
    ready=_PING,
    live=_PING,
    certs="valkey",
)

NGINX: Final = Service(
    "nginx",
    ("nginx",),
    {"https": HTTPS, "status": STATUS, "metrics": PORTS["nginx_metrics"]},
    ready=Probe(HTTPS),
    live=Probe(HTTPS),
    certs="nginx",
    calls={PRIMARY.name: ("api",), SECONDARY.name: ("api",)},
    published={"https": "${ZKP_HTTPS_PORT:-443}", "status": f"127.0.0.1:${{ZKP_STATUS_PORT:-{STATUS}}}"},
)

PROMETHEUS: Final = Service(
    "prometheus",
    ("prometheus",),
    {"http": PORTS["prometheus"]},
    ready=Probe(PORTS["prometheus"], PROBES["prometheus"], tls=True),
    live=Probe(PORTS["prometheus"], "/-/healthy", tls=True),
    certs="prometheus",
    volumes={DATA: "20Gi"},
    calls={
        PRIMARY.name: ("metrics",),
        SECONDARY.name: ("metrics",),
        "nginx": ("metrics",),
        "postgres": ("patroni", "backup"),
        "etcd": ("client",),
        "alertmanager": ("http",),
    },
    published={"http": f"127.0.0.1:{PORTS['prometheus']}"},
    resources=("512Mi", "2Gi", "100m", "1000m"),
)

ALERTMANAGER: Final = Service(
    "alertmanager",
    ("alertmanager",),
    {"http": PORTS["alertmanager"]},
    ready=Probe(PORTS["alertmanager"], PROBES["alertmanager"], tls=True),
    live=Probe(PORTS["alertmanager"], "/-/healthy", tls=True),
    certs="alertmanager",
    options=("SLACK_WEBHOOK_URL", "PAGERDUTY_ROUTING_KEY"),
    volumes={DATA: "1Gi"},
    internet=(443,),
    published={"http": f"127.0.0.1:{PORTS['alertmanager']}"},
)


def _dask(role: str, resources: tuple[str, str, str, str], *calls: str) -> Service:
    health = Probe(DASK_HEALTH, "/health")
    return Service(
        f"dask-{role}",
        (f"dask-{role}",),
        {"dask": DASK},
        ready=health,
        live=health,
        image=NODE_IMAGE,
        calls=dict.fromkeys(calls, ("dask",)),
        resources=resources,
    )


# The rows of a job pass through the scheduler, so it may need as much memory as a node.
DASK_SCHEDULER: Final = _dask("scheduler", ("1Gi", "4Gi", "250m", "1000m"), "dask-worker")
# Every round of a proof waits for the slowest worker, so each is guaranteed its limits.
DASK_WORKER: Final = _dask("worker", ("4Gi", "4Gi", "2000m", "2000m"), "dask-scheduler", "dask-worker")
DASK_ADDRESS: Final = f"tls://{DASK_SCHEDULER.name}:{DASK}"

SERVICES: Final = (
    ETCD,
    POSTGRES,
    VALKEY,
    DASK_SCHEDULER,
    DASK_WORKER,
    SECONDARY,
    PRIMARY,
    NGINX,
    PROMETHEUS,
    ALERTMANAGER,
    Service(
        "grafana",
        (),
        {"http": GRAFANA},
        ready=Probe(GRAFANA, "/api/health"),
        live=Probe(GRAFANA),
        image="docker.io/grafana/grafana:13.3.2",
        uid=472,
        secrets=("GRAFANA_ADMIN_PASSWORD",),
        environment={
            "GF_PATHS_PROVISIONING": f"{PROVISIONING}/provisioning",
            "GF_ANALYTICS_REPORTING_ENABLED": "false",
            "GF_ANALYTICS_CHECK_FOR_UPDATES": "false",
            "GF_ANALYTICS_CHECK_FOR_PLUGIN_UPDATES": "false",
            "GF_NEWS_NEWS_FEED_ENABLED": "false",
            "GF_SECURITY_DISABLE_GRAVATAR": "true",
            "GF_PLUGINS_PUBLIC_KEY_RETRIEVAL_DISABLED": "true",
            # The data sources are bundled plugins. An update of one fails on a read-only root, and removes it.
            "GF_PLUGINS_PREINSTALL_DISABLED": "true",
        },
        volumes={PurePosixPath("/var/lib/grafana"): "1Gi"},
        calls={"prometheus": ("http",), "jaeger": ("http",)},
        published={"http": f"127.0.0.1:{GRAFANA}"},
        resources=("256Mi", "1Gi", "50m", "1000m"),  # each bundled data source is a process of its own
    ),
    Service(
        "jaeger",
        (f"--config={CERTS}/jaeger.yml",),
        {"http": JAEGER, "otlp": OTLP},
        ready=Probe(JAEGER_HEALTH, "/status"),
        live=Probe(JAEGER_HEALTH, "/status"),
        image="docker.io/jaegertracing/jaeger:2.20.0",
        certs="jaeger",
        environment={"GOMEMLIMIT": "400MiB"},  # Go collects garbage before it reaches the pod's limit
        published={"http": f"127.0.0.1:{JAEGER}"},
    ),
)
"""In the order in which they start."""

PERMIT: Final = "permit"
"""The group with the permit to create a database. It comes with a new signing key, and the first server takes it."""

GROUPS: Final = (
    "authority",
    PERMIT,
    "tls",
    "dask",
    *dict.fromkeys(each.certs for each in SERVICES if each.certs),
)
"""The groups of generated secrets. Each is a volume on Compose, and the secret `zkp-ledger-GROUP` on Kubernetes."""

CERTIFICATE_SETTING: Final = "ZKP_CERTIFICATE"
"""The variable in which deploy.sh gives the preflight check a new certificate and key, or the word `generated`."""
CHECKED_VARIABLES: Final = (
    *PRIMARY.secrets,
    *PRIMARY.options,
    *S3_OPTIONS,
    *ALERTMANAGER.options,
    "ZKP_PUBLIC_NAME",
    CERTIFICATE_SETTING,
)
"""The variables that the preflight check gets."""

RENAMED: Final = {"GRAFANA_ADMIN_PASSWORD": "GF_SECURITY_ADMIN_PASSWORD"}
"""The name that a secret has inside its container, where that differs."""
