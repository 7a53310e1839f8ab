"""Starts a node, and lets nginx and Prometheus find all of them."""

from __future__ import annotations

import json
import socket
import time
import tomllib
from pathlib import Path
from typing import Final, Literal

import psycopg

from zkp_nb.errors import ZkpError
from zkp_nb.server.backups.database import Session, fence
from zkp_nb.server.deploy.containers import dask_cluster, layout
from zkp_nb.server.deploy.containers.context import Container, Start, log
from zkp_nb.server.deploy.topology import PORTS, Member
from zkp_nb.server.settings import PerformanceSection
from zkp_nb.util.files import write_private
from zkp_nb.util.memory import CGROUP, cgroup_memory

_MEMORY_MARGIN_MB: Final = 256
_LEAST_MEMORY_MB: Final = 512


def environment(container: Container) -> dict[str, str]:
    """Returns the variables of `zkp serve`. They override the settings file, and the container's own override them."""
    if "ZKP_PLATFORM" not in container.environment:
        found = _single(container)
    else:
        found = _member(container)
    if container.settings_file.exists():
        found["ZKP_CONFIG"] = str(container.settings_file)
    return (
        found | _memory(container) | {name: value for name, value in container.environment.items() if value}
    )


def _memory(container: Container) -> dict[str, str]:
    """Stays below the container's limit, so that a large job waits instead of getting the node killed."""
    groups = cgroup_memory(container.path(CGROUP.as_posix()), container.path("/proc/self/cgroup"))
    # Without a limit, cgroup v1 reports a huge number.
    limits = [limit for _, limit in groups if limit < 2**60]
    if not limits:
        return {}
    chosen = container.settings("performance")
    usable = max(min(limits) // 2**20 - _MEMORY_MARGIN_MB, _LEAST_MEMORY_MB)
    total = chosen.get("max_memory_usage_mb", usable)
    cache = chosen.get("proof_cache_size_mb", PerformanceSection().proof_cache_size_mb)
    if not (isinstance(total, int) and isinstance(cache, int)) or total < usable:
        return {}  # the node reads, or refuses, the operator's own values
    return variables_for(
        {"performance": {"max_memory_usage_mb": usable, "proof_cache_size_mb": min(cache, usable // 4)}}
    )


def _single(container: Container) -> dict[str, str]:
    """`docker run` of the image alone: one node on SQLite, with TLS."""
    certs = container.path(layout.CERTS)
    return variables_for(
        {
            "server": {
                "environment": "production",
                "bind_address": f"0.0.0.0:{PORTS['node']}",
                "data_folder": str(container.path(layout.DATA)),
            },
            "security": {
                "enable_tls": True,
                "tls_certificate": str(certs / "server.crt"),
                "tls_private_key": str(certs / "server.key"),
            },
            "backup": {"folder": str(container.path(layout.BACKUPS))},
        }
    )


def _member(container: Container) -> dict[str, str]:
    name = container.variable("ZKP_LEDGER_NODE_ID")
    configuration = container.configure(
        layout.PRIMARY,
        Member(name, name, {"node": PORTS["node"], "metrics": PORTS["metrics"]}),
        state=str(container.path(layout.DATA / name)),
        database_password="",
        jwt_secret="",
    )
    container.write_certificates("node")
    container.write("log.key", configuration.render("log.key"))
    lines = (line.partition("=") for line in configuration.render("node.env").splitlines())
    found = {key: value for key, _, value in lines if key.startswith("ZKP_LEDGER_")}
    found |= variables_for(tomllib.loads(configuration.render("node.toml")))
    if container.environment.get("OTEL_EXPORTER_OTLP_ENDPOINT") == layout.OTLP_ADDRESS:
        for kind, file in (
            ("CERTIFICATE", "authority"),
            ("CLIENT_CERTIFICATE", "node"),
            ("CLIENT_KEY", "node"),
        ):
            found[f"OTEL_EXPORTER_OTLP_{kind}"] = str(container.etc / f"{file}.pem")
    if container.platform == "compose" and name == layout.PRIMARY.name:
        # Its port is published on the host's loopback, and those connections come from the network's gateway.
        found |= variables_for({"monitoring": {"plain_metrics": "anywhere"}})
    if container.environment.get(layout.DASK_SETTING):
        authority, certificate, key = dask_cluster.certificates(container)
        files = {"dask_authority": authority, "dask_certificate": certificate, "dask_private_key": key}
        found |= variables_for({"crypto": {**files}})
    login = container.login()
    found |= variables_for({"database": {"user": login.user, "name": login.database}})
    # The database servers make the backups.
    return found | {"DB_PASSWORD": login.password, "ZKP_LEDGER_BACKUP__ENABLED": "false"}


def variables_for(sections: dict[str, dict[str, object]]) -> dict[str, str]:
    """Returns the variables that set these settings."""
    return {
        f"ZKP_LEDGER_{section}__{key}".upper(): value if isinstance(value, str) else json.dumps(value)
        for section, keys in sections.items()
        for key, value in keys.items()
    }


def start(container: Container) -> Start:
    """Prepares `zkp serve`."""
    variables = environment(container)
    if container.settings_file.name == layout.SHIPPED_SETTINGS:
        log(
            "warning",
            "using config/production.toml as shipped; to apply edits of it, run ./deploy.sh kubernetes",
        )
    if "ZKP_PLATFORM" in variables:
        database = _wait_for_database(variables)
        if container.platform == "compose":
            announce(container, _address_towards(database))
    powers = container.path(layout.CONFIG / "setup.powers")
    if powers.exists():
        return Start(
            [["sh", "-c", 'zkp ceremony use "$0" --complete && exec zkp serve', str(powers)]], variables
        )
    return Start([["zkp", "serve"]], variables)


def _address_towards(peer: tuple[str, int]) -> str:
    """The node's address on the network that it shares with a peer. Its host name also has one on Dask's network."""
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as probe:
        probe.connect(peer)  # chooses a route, and sends nothing
        return str(probe.getsockname()[0])


def log_state(container: Container) -> Literal["open", "fenced", "incomplete"]:
    """A restored log is fenced until `zkp backups resume`. An incomplete one is known to lack signed entries."""
    try:
        with _connect(environment(container)) as connection:
            lacking = fence(connection)
    except psycopg.OperationalError as error:
        raise ZkpError("The database does not answer.", why=f"{error}.") from None
    if lacking is None:
        return "open"
    return "incomplete" if lacking else "fenced"


def _connect(variables: dict[str, str]) -> Session:
    servers = [each.rpartition(":") for each in json.loads(variables["ZKP_LEDGER_DATABASE__HOSTS"])]
    return psycopg.connect(
        host=",".join(host for host, _, _ in servers),
        port=",".join(port for _, _, port in servers),
        user=variables["ZKP_LEDGER_DATABASE__USER"],
        dbname=variables["ZKP_LEDGER_DATABASE__NAME"],
        password=variables["DB_PASSWORD"],
        sslmode="verify-ca",
        sslrootcert=variables["ZKP_LEDGER_DATABASE__TLS_AUTHORITY"],
        target_session_attrs="read-write",
        connect_timeout=5,
    )


def _wait_for_database(variables: dict[str, str]) -> tuple[str, int]:
    """Returns the primary's address. On the first start, the database is created at the same time as the nodes."""
    reported = 0.0
    while True:
        try:
            with _connect(variables) as connection:
                return connection.info.host, connection.info.port
        except psycopg.OperationalError as error:
            if time.monotonic() > reported + 30:
                log("warning", f"waiting for the database: {error}")
                reported = time.monotonic()
            time.sleep(2)


def announcement(container: Container, name: str) -> Path:
    """Returns the file in which a node announces itself."""
    return container.path(layout.MEMBERS / f"{name}.json")


def announce(container: Container, host: str) -> None:
    """Writes this node's address as a target file of Prometheus, which drops labels that begin with __."""
    name = container.variable("ZKP_LEDGER_NODE_ID")
    labels = {
        "instance": name,
        "__api_port": container.variable("ZKP_LEDGER_BIND_ADDRESS").rpartition(":")[2],
        "__role": container.environment.get("ZKP_LEDGER_NODE_ROLE", ""),
    }
    port = container.environment.get(layout.METRICS_SETTING) or PORTS["metrics"]
    targets = [{"targets": [f"{host}:{port}"], "labels": labels}]
    write_private(announcement(container, name), json.dumps(targets))


def discover(container: Container) -> list[Member]:
    """Returns the nodes that exist now, in a stable order."""
    found = []
    if container.platform == "compose":
        for path in container.path(layout.MEMBERS).glob("*.json"):
            try:
                (node,) = json.loads(path.read_text("utf-8"))
            except FileNotFoundError:  # removed since it was listed
                continue
            labels = node["labels"]
            found.append((node["targets"][0].rpartition(":")[0], int(labels["__api_port"]), labels["__role"]))
    else:
        for service in (layout.PRIMARY, layout.SECONDARY):
            role = service.environment["ZKP_LEDGER_NODE_ROLE"]
            found += [(host, service.port, role) for host in _resolve(service.name)]
    return [
        Member(f"{host}:{port}", host, {"node": port}, layout.WEIGHTS.get(role, layout.WEIGHTS["secondary"]))
        for host, port, role in sorted(found)
    ]


def _resolve(name: str) -> set[str]:
    try:
        answers = socket.getaddrinfo(name, None, socket.AF_INET)
    except socket.gaierror:  # no pod of this service is ready
        return set()
    return {str(answer[4][0]) for answer in answers}
