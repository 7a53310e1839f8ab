"""The folder of a local cluster: its description, its secrets, and each machine's configuration files."""

from __future__ import annotations

import re
import secrets
import socket
import sys
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path
from typing import Any, Literal

from pydantic import BaseModel, ValidationError

from zkp_nb.errors import ZkpError
from zkp_nb.server.deploy.configuration import Configuration
from zkp_nb.server.deploy.credentials import make
from zkp_nb.server.deploy.topology import PORTS, Port, Topology
from zkp_nb.util import files

MONITOR = "monitor"
"""The machine of Prometheus and Alertmanager."""

LOOPBACK = {"ledger-1": "127.0.0.1", "ledger-2": "127.0.0.2", "ledger-3": "127.0.0.3", MONITOR: "127.0.0.4"}

BACKUP_COPY = "cluster-copy.json"
"""The description in the backup folder. Under its usual name, that folder could be started as an empty cluster."""

# In the folder of each machine.
DATA = "state/patroni/data"
PERMIT = "state/patroni/permit"
BACKUP_METRICS = "state/prometheus-node-exporter/zkp-backup.prom"

_FILE = "cluster.json"
_LONGEST_FOLDER = 107 - len("/ledger-1/state/patroni/.s.PGSQL.65535")
"""The path of PostgreSQL's socket must fit in 107 bytes."""


class Description(BaseModel):
    """What `cluster.json` holds.

    Attributes:
        addresses: of the machines, by name.
        ports: the same on every machine.
        variables: override `defaults.yml`.
        secrets: what the Ansible vault would hold.
        launchers: for a machine in a network namespace, the command prefix that enters it.
        regions: of the machines, by name, if they stand for machines in different regions.
    """

    version: Literal[1] = 1
    addresses: dict[str, str]
    ports: dict[Port, int]
    variables: dict[str, Any]
    secrets: dict[str, Any]
    launchers: dict[str, list[str]]
    regions: dict[str, str] = {}

    @property
    def machines(self) -> dict[str, str]:
        """The addresses of the ledger's machines."""
        return {name: address for name, address in self.addresses.items() if name != MONITOR}

    def configuration(self, folder: Path, machine: str, **more: Any) -> Configuration:
        """Returns the configuration of one machine, with all its files under `folder`."""
        monitoring = {MONITOR: self.addresses[MONITOR]}
        topology = Topology.of_machines(self.machines, monitoring, self.ports, regions=self.regions)
        here = folder / machine
        local = {
            "etc": str(here), "units": str(here), "state": str(here / "state"), "ports": self.ports,
            "public_listen": f"{self.addresses[machine]}:{self.ports['public']}",
            "setup_cache": str(folder / "setups"), "python": sys.executable,
            "backup_metrics": str(here / BACKUP_METRICS), "backup_wal_seconds": 10,
        }  # fmt: skip
        return Configuration(topology, machine, local | self.secrets | self.variables | more)


def exists(folder: Path, name: str = _FILE) -> bool:
    """Whether a cluster was created in the folder."""
    return (folder / name).is_file()


def check_new_folder(folder: Path) -> None:
    """Raises a `ZkpError` unless a cluster can be created in the folder."""
    if len(str(folder)) > _LONGEST_FOLDER or not re.fullmatch(r"[\w./+-]+", str(folder), re.ASCII):
        raise ZkpError(
            f"A cluster cannot run in {folder}.",
            why=f"Its servers need a path of at most {_LONGEST_FOLDER} ASCII letters, digits and ./_+- characters.",
            todo="Choose another one with --folder.",
        )
    if folder.exists() and any(folder.iterdir()):
        raise ZkpError(f"{folder} is not empty.", todo="Choose a new or empty folder with --folder.")


def create(
    folder: Path,
    variables: Mapping[str, Any],
    addresses: Mapping[str, str],
    launchers: Mapping[str, list[str]],
    regions: Mapping[str, str] | None = None,
) -> None:
    """Describes a new cluster, with free ports and new secrets, and permits its first machine to create a database."""
    check_new_folder(folder)
    hosts = {name: {"address": address} for name, address in addresses.items()}
    inventory = {
        "monitoring": {"hosts": {MONITOR: hosts.pop(MONITOR)}},
        "ledger": {"hosts": hosts, "vars": {"public_name": "localhost"}},
    }
    description = Description(
        addresses=dict(addresses),
        ports=dict(zip(PORTS, _free_ports(len(PORTS)), strict=True)),
        variables=dict(variables),
        secrets=make(inventory, {}),
        launchers=dict(launchers),
        regions=dict(regions or {}),
    )
    write(folder, description)
    write_private(folder / next(iter(description.machines)) / PERMIT, "")


def write(folder: Path, description: Description, name: str = _FILE) -> None:
    """Stores a description, in a folder that only its owner can enter."""
    folder.mkdir(parents=True, exist_ok=True)
    folder.chmod(0o700)
    write_private(folder / name, description.model_dump_json(indent=1))
    write_private(folder / "authority.pem", description.secrets["authority"])


def read(folder: Path, name: str = _FILE) -> Description:
    """Returns the description of the cluster in a folder."""
    if not exists(folder, name):
        raise ZkpError(f"There is no cluster in {folder}.", todo="Start one with `zkp cluster up`.")
    try:
        description = Description.model_validate_json((folder / name).read_bytes())
    except ValidationError:
        raise ZkpError(
            f"{folder / name} is damaged or from a newer version.",
            todo="Restore the file, or choose another folder with --folder.",
        ) from None
    description.ports = {**PORTS, **description.ports}  # a cluster of an older version has fewer services
    return description


def write_private(file: Path, text: str) -> None:
    """Writes a file that only its owner can read, unless it has this text already."""
    if not file.exists() or file.read_text(encoding="utf-8") != text:
        files.write_private(file, text)  # atomic: a crash must not cost the signing key


def listens(description: Description, port: Port) -> bool:
    """Whether a server holds one of the cluster's ports."""
    with socket.socket() as probe, suppress(OSError):
        probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        probe.bind(("", description.ports[port]))
        return False
    return True


def _free_ports(count: int) -> list[int]:
    """Below Linux's ephemeral range, so that no outgoing connection takes the port of a stopped service."""
    found: set[int] = set()
    while len(found) < count:
        port = 20_000 + secrets.randbelow(12_000)
        with socket.socket() as probe, suppress(OSError):
            probe.bind(("", port))
            found.add(port)
    return sorted(found)
