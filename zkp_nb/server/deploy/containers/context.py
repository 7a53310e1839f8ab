"""What a starting container knows: its environment, its mounts and the configuration that follows from them."""

from __future__ import annotations

import json
import os
import signal
import subprocess
import sys
import tomllib
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path, PurePosixPath
from typing import Any, Final

from zkp_nb.errors import ZkpError
from zkp_nb.server.deploy.configuration import Configuration
from zkp_nb.server.deploy.containers import layout
from zkp_nb.server.deploy.containers.database_url import Login, parse_database_url
from zkp_nb.server.deploy.containers.provisioning import SHARED
from zkp_nb.server.deploy.topology import PORTS, Member, Port, Topology
from zkp_nb.util.encoding import decode_text
from zkp_nb.util.files import write_private

ANYWHERE: Final = ["0.0.0.0/0", "::/0"]
"""Containers have no fixed addresses. Certificates, passwords and network policies keep others out."""

_PORT_KINDS: Final[Mapping[str, tuple[Port, ...]]] = {
    "etcd": ("etcd", "etcd_peer"),
    "postgres": ("postgres", "patroni"),
    "valkey": ("valkey",),
    "prometheus": ("prometheus",),
    "alertmanager": ("alertmanager",),
}


@dataclass(frozen=True)
class Start:
    """The processes of a container, which ends when one of them does.

    Attributes:
        repeat: called every two seconds with the first process.
        stop: the signal that stops the first process gracefully.
    """

    commands: Sequence[Sequence[str]]
    environment: Mapping[str, str] = field(default_factory=dict)
    repeat: Callable[[subprocess.Popen[bytes]], None] | None = None
    stop: signal.Signals = signal.SIGTERM


@dataclass(frozen=True)
class Container:
    """A container's environment, and the root of its file system."""

    environment: Mapping[str, str]
    root: Path = Path("/")

    def path(self, path: PurePosixPath | str) -> Path:
        """Returns where an absolute path of the container is."""
        return self.root / PurePosixPath(path).relative_to("/")

    def variable(self, name: str) -> str:
        """Returns a variable that must be set."""
        if not self.environment.get(name):
            raise ZkpError(f"The variable {name} is not set.", todo="Set it in this container's environment.")
        return self.environment[name]

    @property
    def platform(self) -> layout.Platform:
        """What runs the container."""
        return "kubernetes" if self.variable("ZKP_PLATFORM") == "kubernetes" else "compose"

    @property
    def etc(self) -> Path:
        """The folder of rendered files, which is in memory."""
        return self.path("/tmp/etc")

    @property
    def settings_file(self) -> Path:
        """The operator's settings, which may be absent. On Compose, deploy.sh keeps a copy that it has checked."""
        checked = self.path(layout.CONFIG / ".deployed" / f"{self.environment.get('ZKP_REVISION', '')}.toml")
        own = self.path(layout.CONFIG / "production.toml")
        shipped = self.path(layout.CONFIG / layout.SHIPPED_SETTINGS)
        return next((path for path in (checked, own, shipped) if path.exists()), own)

    def settings(self, section: str) -> dict[str, Any]:
        """Returns a section of the operator's settings."""
        if not self.settings_file.exists():
            return {}
        try:
            return dict(tomllib.loads(decode_text(self.settings_file.read_bytes())).get(section, {}))
        except ValueError as error:
            raise ZkpError("config/production.toml is not valid TOML.", why=f"{error}.") from None

    def login(self) -> Login:
        """Returns the nodes' access to PostgreSQL, from `DB_PASSWORD` or `DATABASE_URL`."""
        if "DATABASE_URL" not in self.environment:
            return Login(self.variable("DB_PASSWORD"))
        return parse_database_url(self.environment["DATABASE_URL"])

    def database_password(self) -> str:
        """Returns the nodes' password."""
        return self.login().password

    def configure(self, service: layout.Service, *more: Member, **variables: Any) -> Configuration:
        """Returns the configuration of this container, which is the first of `more` if there are any."""
        members = [
            Member(host.partition(".")[0], host, {kind: PORTS[kind] for kind in kinds} | {kinds[0]: port})
            for each in layout.SERVICES
            if (kinds := _PORT_KINDS.get(each.name))
            for host, port in each.addresses(self.platform).items()
        ]
        if more:
            name = more[0].name
        elif service.members:
            name = self.variable("ZKP_MEMBER")
        else:
            name = next(iter(service.addresses(self.platform))).partition(".")[0]
        tuning = {
            "election_timeout_ms": self.settings("cluster").get("election_timeout_ms"),
            "requests_per_minute": self.settings("security").get("rate_limit_requests_per_minute"),
        }
        common = {
            "etc": str(self.etc),
            "state": str(self.path(layout.DATA if service.volumes else "/tmp")),
            "listen": "0.0.0.0",
            "trusted_proxies": ANYWHERE,
            "database_clients": ANYWHERE,
            **{key: int(value) for key, value in tuning.items() if value is not None},
            **{key: self.secret(key) for key in SHARED.get(service.certs, ())},
        }
        return Configuration(Topology((*members, *more)), name, common | variables)

    def secret(self, name: str) -> str:
        """Returns a file of the service's generated secrets."""
        return self.path(layout.CERTS / name).read_text("utf-8")

    def write(self, name: str, text: str) -> str:
        """Writes a rendered file, and returns its path."""
        write_private(self.etc / name, text)
        return str(self.etc / name)

    def write_certificates(self, name: str) -> None:
        """Writes the service's certificate and key, and the authority, where the templates expect them."""
        self.write(f"{name}.pem", self.secret("server.crt") + self.secret("server.key"))
        self.write("authority.pem", self.secret("authority.pem"))

    def exporter(self, name: str, port: int, *options: str) -> list[str]:
        """Returns the command that serves metrics with the certificate that `write_certificates(name)` wrote."""
        return [
            *(sys.executable, "-m", "zkp_nb.server.deploy.exporter", f"--listen=0.0.0.0:{port}"),
            *(f"--certificate={self.etc / name}.pem", f"--authority={self.etc / 'authority.pem'}", *options),
        ]


@contextmanager
def process_environment(variables: Mapping[str, str]) -> Iterator[None]:
    """Sets variables meanwhile, for code that reads its settings from the environment."""
    before = dict(os.environ)
    os.environ.update(variables)
    try:
        yield
    finally:
        os.environ.clear()
        os.environ.update(before)


def log(level: str, message: str) -> None:
    """Writes a log line in the format of the nodes."""
    print(json.dumps({"level": level, "msg": message}, separators=(",", ":")), file=sys.stderr, flush=True)
