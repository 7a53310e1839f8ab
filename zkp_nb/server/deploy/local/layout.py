"""The folder of a local cluster: its description, its secrets, and each machine's configuration files."""

from __future__ import annotations

import re
import secrets
import socket
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path
from typing import Any, Literal

from pydantic import BaseModel, ValidationError

from zkp_nb.errors import ZkpError
from zkp_nb.server.deploy.configuration import Configuration
from zkp_nb.server.deploy.credentials import make
from zkp_nb.server.deploy.topology import PORTS, Port, Topology

MONITOR = "monitor"
"""The machine of Prometheus and Alertmanager."""

LOOPBACK = {"ledger-1": "127.0.0.1", "ledger-2": "127.0.0.2", "ledger-3": "127.0.0.3", MONITOR: "127.0.0.4"}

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
    """

    version: Literal[1] = 1
    addresses: dict[str, str]
    ports: dict[Port, int]
    variables: dict[str, Any]
    secrets: dict[str, Any]
    launchers: dict[str, list[str]]

    @property
    def machines(self) -> dict[str, str]:
        """The addresses of the ledger's machines."""
        return {name: address for name, address in self.addresses.items() if name != MONITOR}

    def configuration(self, folder: Path, machine: str, **more: Any) -> Configuration:
        """Returns the configuration of one machine, with all its files under `folder`."""
        topology = Topology.of_machines(self.machines, {MONITOR: self.addresses[MONITOR]}, self.ports)
        here = folder / machine
        local = {
            "etc": str(here), "units": str(here), "state": str(here / "state"), "ports": self.ports,
            "public_listen": f"{self.addresses[machine]}:{self.ports['public']}",
            "setup_cache": str(folder / "setups"),
        }  # fmt: skip
        return Configuration(topology, machine, local | self.secrets | self.variables | more)


def exists(folder: Path) -> bool:
    """Whether a cluster was created in the folder."""
    return (folder / _FILE).is_file()


def create(
    folder: Path,
    variables: Mapping[str, Any],
    addresses: Mapping[str, str],
    launchers: Mapping[str, list[str]],
) -> None:
    """Describes a new cluster, with free ports and new secrets."""
    if len(str(folder)) > _LONGEST_FOLDER or not re.fullmatch(r"[\w./+-]+", str(folder), re.ASCII):
        raise ZkpError(
            f"A cluster cannot run in {folder}.",
            why=f"Its servers need a path of at most {_LONGEST_FOLDER} ASCII letters, digits and ./_+- characters.",
            todo="Choose another one with --folder.",
        )
    if folder.exists() and any(folder.iterdir()):
        raise ZkpError(f"{folder} is not empty.", todo="Choose a new or empty folder with --folder.")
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
    )
    folder.mkdir(parents=True, exist_ok=True)
    folder.chmod(0o700)
    write_private(folder / _FILE, description.model_dump_json(indent=1))
    write_private(folder / "authority.pem", description.secrets["authority"])


def read(folder: Path) -> Description:
    """Returns the description of the cluster in a folder."""
    if not exists(folder):
        raise ZkpError(f"There is no cluster in {folder}.", todo="Start one with `zkp cluster up`.")
    try:
        description = Description.model_validate_json((folder / _FILE).read_bytes())
    except ValidationError:
        raise ZkpError(
            f"{folder / _FILE} is damaged or from a newer version.",
            todo="Restore the file, or choose another folder with --folder.",
        ) from None
    description.ports = {**PORTS, **description.ports}  # a cluster of an older version has fewer services
    return description


def write_private(file: Path, text: str) -> None:
    """Writes a file that only its owner can read, unless it has this text already."""
    file.parent.mkdir(parents=True, exist_ok=True)
    if not file.exists() or file.read_text(encoding="utf-8") != text:
        file.touch(0o600)
        file.write_text(text, encoding="utf-8")


def _free_ports(count: int) -> list[int]:
    """Below Linux's ephemeral range, so that no outgoing connection takes the port of a stopped service."""
    found: set[int] = set()
    while len(found) < count:
        port = 20_000 + secrets.randbelow(12_000)
        with socket.socket() as probe, suppress(OSError):
            probe.bind(("", port))
            found.add(port)
    return sorted(found)
