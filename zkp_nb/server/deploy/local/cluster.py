"""Starts, inspects and stops the services of three machines, which are three addresses of this one."""

from __future__ import annotations

import signal
import ssl
import subprocess
from collections.abc import Callable, Iterable, Mapping
from contextlib import suppress
from functools import cached_property, partial
from pathlib import Path
from typing import Any

import httpx
import psutil
import psycopg

from zkp_nb.errors import ZkpError
from zkp_nb.server.backups.archiving import follow_fence
from zkp_nb.server.backups.database import Session, archive_wal
from zkp_nb.server.deploy.local import layout, programs
from zkp_nb.server.deploy.local.layout import MONITOR
from zkp_nb.server.deploy.local.service import Service, family, kill, signal_all, wait_for_end
from zkp_nb.server.deploy.topology import PROBES, Port
from zkp_nb.util.waiting import wait_for

SERVICE_PORTS: Mapping[str, Port] = {
    "etcd": "etcd", "patroni": "patroni", "valkey-server": "valkey", "valkey-sentinel": "sentinel",
    "zkp-ledger": "node", "nginx": "public", "prometheus-node-exporter": "exporter", "prometheus": "prometheus",
    "prometheus-alertmanager": "alertmanager", "zkp-nginx-exporter": "nginx_metrics",
}  # fmt: skip

BACKUP_SERVICE = "zkp-backup"

_START_SECONDS = 300
_RESTARTS = 6
"""Of a service that ends while starting, as a node does if etcd is slow to answer."""


class LocalCluster:
    """The cluster in a folder, whether it runs or not.

    Attributes:
        machines: the addresses of the ledger's machines, by name.
        ports: the same on every machine.
        secrets: what the Ansible vault would hold.
        services: by machine and unit name. Prometheus and Alertmanager are on the machine "monitor".
        url: of the first machine's nginx.
        authority: the certificate that clients must trust.
        has_backups: whether it archives WAL and takes backups.
        backup_folder: the repository that its machines share; None if it never had one.
    """

    def __init__(self, folder: Path) -> None:
        self.folder = folder.resolve()
        self._description = description = layout.read(self.folder)
        self.machines, self.ports, self.secrets = description.machines, description.ports, description.secrets
        self.url = self.url_of(next(iter(self.machines)), "public")
        self.authority = self.folder / "authority.pem"
        self.services: dict[str, dict[str, Service]] = {}
        for machine in description.addresses:
            listed = description.configuration(self.folder, machine)[_group(machine, "services")]
            launcher = description.launchers.get(machine, ())
            self.services[machine] = {
                each["name"]: Service(self.folder / machine, each, launcher) for each in listed
            }
        self.has_backups = bool(self.every(BACKUP_SERVICE))
        shared = description.variables.get("backup_folder")
        self.backup_folder = None if shared is None else Path(shared)

    @classmethod
    def create(
        cls,
        folder: Path,
        variables: Mapping[str, Any] | None = None,
        *,
        addresses: Mapping[str, str] = layout.LOOPBACK,
        launchers: Mapping[str, list[str]] | None = None,
        regions: Mapping[str, str] | None = None,
    ) -> LocalCluster:
        """Creates a cluster in a new or empty folder, and does not start it. See `layout.Description`."""
        programs.check_machine()
        layout.create(folder.resolve(), variables or {}, addresses, launchers or {}, regions)
        return cls(folder)

    def every(self, name: str) -> list[Service]:
        """Returns a service of all machines that have it."""
        return [its[name] for its in self.services.values() if name in its]

    def missing_programs(self, *, monitoring: bool) -> list[str]:
        """Returns the programs that `start` needs and does not find."""
        needed = dict.fromkeys([*(each.program for each in self._chosen(monitoring)), "postgres"])
        return [name for name in needed if programs.find(name) is None]

    def start(self, *, monitoring: bool = False, tell: Callable[[str], object] = lambda _: None) -> None:
        """Starts the services that do not run, and waits until all are ready.

        Args:
            monitoring: also start Prometheus, Alertmanager and the exporters.
            tell: is given the name of each service that is waited for.
        """
        if lacking := self.missing_programs(monitoring=monitoring):
            raise programs.missing(lacking)
        self._refuse_new_database()
        self._write_files()
        chosen = self._chosen(monitoring)
        for name in dict.fromkeys(each.name for each in chosen):  # each needs those before it
            tell(name)
            for service in self.every(name):
                service.start()
            self._wait(partial(self._all_ready, name), self.every(name))
            if name == "patroni":
                self._wait(self.replicated, self.every(name))

    def stop(self, warn: Callable[[str], object] = lambda _: None) -> None:
        """Stops every service. The data stays, and the backups get the newest WAL, or `warn` is told."""
        was_running = any(service.runs for service in self._chosen(monitoring=False))
        for name in reversed(dict.fromkeys(each.name for each in self._chosen(monitoring=True))):
            if name == "patroni" and self.has_backups and was_running:  # the nodes have stopped writing
                try:
                    self.archive_wal()
                except (ZkpError, psycopg.Error) as error:
                    warn(f"The backups may lack the newest entries. {error}")
            for service in self.every(name):
                # Each in turn would hand its leadership to the next one, or wait for the others.
                service.stop(signal.SIGKILL if name in ("etcd", "patroni") else signal.SIGTERM)
        for machine in self.machines:
            self._stop_postgres(machine)

    def url_of(self, machine: str, port: Port) -> str:
        """Returns the address of a service that speaks HTTP."""
        if port in ("prometheus", "alertmanager"):
            return f"http://127.0.0.1:{self.ports[port]}"
        plain = port == "metrics" or (
            port == "exporter" and self._description.variables.get("plain_metrics") == "anywhere"
        )
        return f"{'http' if plain else 'https'}://{self._description.addresses[machine]}:{self.ports[port]}"

    def tls(self) -> ssl.SSLContext:
        """Returns what a client trusts."""
        return ssl.create_default_context(cafile=self.authority)

    def ask(self, machine: str, port: Port, path: str) -> httpx.Response | None:
        """Asks a service directly, with a machine's certificate. Returns None if it does not answer."""
        url = self.url_of(machine, port) + path
        seconds = 15 if self._description.regions and port in ("node", "public") else 3
        with suppress(httpx.TransportError):
            return httpx.get(url, verify=self._machine_tls, timeout=seconds, trust_env=False)
        return None

    def ready(self, machine: str, name: str) -> bool:
        """Whether a service runs and, if it has a probe, passes it."""
        if not self.services[machine][name].runs:
            return False
        port = SERVICE_PORTS.get(name)
        if port is None or port not in PROBES:
            return True
        answer = self.ask(machine, port, PROBES[port])
        return answer is not None and answer.status_code == 200

    def database(self) -> dict[str, str]:
        """Returns the role of each running PostgreSQL server, as Patroni sees it; empty if no Patroni answers."""
        for machine in self.machines:
            answer = (
                self.ask(machine, "patroni", "/cluster") if self.services[machine]["patroni"].runs else None
            )
            if answer is not None and answer.status_code == 200:
                return {
                    each["name"]: each["role"]
                    for each in answer.json()["members"]
                    if each.get("state") in ("running", "streaming")
                }
        return {}

    def primary(self) -> str:
        """Returns the machine whose PostgreSQL accepts writes; empty if there is none."""
        return next((name for name, role in self.database().items() if role == "leader"), "")

    def require_primary(self) -> str:
        """Returns `primary`, or raises a `ZkpError` if there is none."""
        if machine := self.primary():
            return machine
        raise ZkpError("The database has no primary now.", todo="`zkp cluster up` starts it.")

    def connect(self) -> Session:
        """Returns a session of the superuser on the primary."""
        return psycopg.connect(
            host=str((self.folder / self.require_primary() / layout.DATA).parent), port=self.ports["postgres"],
            user="postgres", password=self.secrets["postgres_password"], dbname="zkp_ledger", autocommit=True,
            connect_timeout=10,
        )  # fmt: skip

    def archive_wal(self) -> str:
        """Has the current WAL segment archived now, to one repository at least. Returns its name; "" if fenced."""
        with self.connect() as session:
            data = Path(session.info.host, "data")
            return "" if follow_fence(session, data) else archive_wal(session, data)

    def run_on_node(self, *words: str) -> subprocess.CompletedProcess[str]:
        """Runs a command of `zkp` with the settings of a node."""
        self.require_primary()
        node = self.every("zkp-ledger")[0]
        return programs.run_zkp([*words, f"--config={node.folder / 'node.toml'}"], node.environment())

    def existing_data(self) -> Path | None:
        """Returns the data folder of one PostgreSQL server; None if no machine has a database."""
        return next((self.folder / machine / layout.DATA for machine in self._machines_with_data()), None)

    def replicated(self) -> bool:
        """Whether there is a primary, a synchronous standby and one more. Between regions, either confirms a commit."""
        standbys = ["quorum_standby"] * 2 if self._description.regions else ["replica", "sync_standby"]
        return sorted(self.database().values()) == ["leader", *standbys]

    def postgres(self, machine: str) -> list[psutil.Process]:
        """Returns the processes of a machine's PostgreSQL, the postmaster first."""
        data = self.folder / machine / layout.DATA
        with suppress(OSError, ValueError, psutil.Error):
            process = psutil.Process(int((data / "postmaster.pid").read_text().partition("\n")[0]))
            if str(data) in process.cmdline():  # the file outlives a killed server, and ids are reused
                return family(process)
        return []

    @cached_property
    def _machine_tls(self) -> ssl.SSLContext:
        context = self.tls()
        context.load_cert_chain(self.folder / next(iter(self.machines)) / "node.pem")
        return context

    def _chosen(self, monitoring: bool) -> list[Service]:
        return [
            each
            for its in self.services.values()
            for each in its.values()
            if monitoring or each.name not in self.services[MONITOR]
        ]

    def _machines_with_data(self) -> list[str]:
        return [name for name in self.machines if (self.folder / name / layout.DATA / "PG_VERSION").exists()]

    def _refuse_new_database(self) -> None:
        """Raises a `ZkpError` where the servers would wait for ever, because none has data or a permit."""
        if self.existing_data() or any(
            (self.folder / name / layout.PERMIT).exists() for name in self.machines
        ):
            return
        step = "`zkp cluster up` for a new cluster with a new key"
        if self.backup_folder and (self.backup_folder / "pgbackrest").exists():
            step = f"`zkp cluster restore --restore-from {self.backup_folder}`"
        raise ZkpError(
            "The cluster's database is gone, and an empty one would fork its log.",
            todo=f"Run `zkp cluster down`, move {self.folder} aside, and run {step}.",
        )

    def _write_files(self) -> None:
        data = self.existing_data()
        postgres = str(programs.postgres_folder(data, backups=self.has_backups and data is None))
        for machine, services in self.services.items():
            configuration = self._description.configuration(self.folder, machine, postgres_programs=postgres)
            files = configuration.files(_group(machine, "files"))
            if machine != MONITOR and configuration["backups"]:
                files |= configuration.files("backup_files")
            for path, text in files.items():
                if not path.is_relative_to(self.folder):
                    raise ZkpError(f"A local cluster writes only in its folder, and {path} is outside it.")
                layout.write_private(path, text)
            for name in services:
                (self.folder / machine / "state" / name).mkdir(parents=True, exist_ok=True)

    def _all_ready(self, name: str) -> bool:
        return all(self.ready(machine, name) for machine, its in self.services.items() if name in its)

    def _wait(self, ready: Callable[[], bool], services: list[Service]) -> None:
        name, restarts = services[0].name, 0

        def has_started() -> bool:
            nonlocal restarts
            if ready():
                return True
            if ended := [service for service in services if not service.runs]:
                if restarts == _RESTARTS:
                    raise _failure(f"{name} ended while it was starting.", ended)
                restarts += 1
                for service in ended:
                    service.start()
            return False

        if not wait_for(has_started, _START_SECONDS, pause=0.25):
            raise _failure(f"{name} is not ready after {_START_SECONDS} seconds.", services)

    def _stop_postgres(self, machine: str) -> None:
        """An immediate shutdown: it waits for no standby, and unlike SIGKILL it frees the shared memory."""
        processes = self.postgres(machine)
        signal_all(processes[:1], signal.SIGQUIT)
        signal_all(processes, signal.SIGCONT)
        wait_for_end(processes[:1])
        kill(processes)


def _group(machine: str, kind: str) -> str:
    return f"monitoring_{kind}" if machine == MONITOR else kind


def _failure(what: str, services: Iterable[Service]) -> ZkpError:
    log = next(iter(services)).log
    last = "".join(log.read_text(errors="replace").strip().splitlines()[-1:])[-400:]
    return ZkpError(
        what,
        why=f"Its log ends with: {last}",
        todo=f"Read {log}. Then run `zkp cluster up` again, or `zkp cluster down` to stop the rest.",
    )
