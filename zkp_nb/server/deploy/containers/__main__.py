"""The entry point of both images."""

from __future__ import annotations

import hashlib
import json
import os
import resource
import signal
import subprocess
import sys
import time
from collections.abc import Callable, Sequence
from typing import Final

from zkp_nb.errors import ZkpError
from zkp_nb.server.deploy.containers import (
    backup_folder,
    dask_cluster,
    database,
    layout,
    nodes,
    provisioning,
    recovery,
    rollout,
    services,
)
from zkp_nb.server.deploy.containers.context import Container, Start, log

STARTS: Final[dict[str, Callable[[Container], Start]]] = {
    "node": nodes.start,
    "postgres": database.start,
    "etcd": services.etcd,
    "valkey": services.valkey,
    "nginx": services.nginx,
    "prometheus": services.prometheus,
    "alertmanager": services.alertmanager,
    "dask-scheduler": dask_cluster.scheduler,
    "dask-worker": dask_cluster.worker,
}


def supervise(start: Start) -> int:
    """Runs the processes until one ends or the container is stopped, and returns the container's exit code."""
    most = resource.getrlimit(resource.RLIMIT_NOFILE)[1]  # some runtimes start with a soft limit of 1,024
    resource.setrlimit(resource.RLIMIT_NOFILE, (min(most, 65_536), most))
    environment = {**os.environ, **start.environment}
    if len(start.commands) == 1 and start.repeat is None:
        os.execvpe(start.commands[0][0], list(start.commands[0]), environment)
    received: list[int] = []
    for number in (signal.SIGTERM, signal.SIGINT):
        signal.signal(number, lambda got, _: received.append(got))
    first, *others = processes = [subprocess.Popen(each, env=environment) for each in start.commands]
    try:
        while not received and all(each.poll() is None for each in processes):
            if start.repeat is not None:
                start.repeat(first)
            time.sleep(2)
    finally:
        first.send_signal(start.stop)
        for each in others:
            each.terminate()
        for each in processes:
            each.wait()
    return 0 if received else 1


def _setup(container: Container, volumes: provisioning.Store) -> None:
    on_compose = container.platform == "compose"
    store = volumes if on_compose else provisioning.KubernetesSecrets()
    changed = provisioning.provide(
        store, container.platform, container.environment.get("ZKP_PUBLIC_NAME", "")
    )
    log(
        "info",
        f"generated secrets for: {', '.join(changed)}"
        if changed
        else "the generated keys and certificates are unchanged",
    )
    if on_compose:
        services.write_dashboards(container, _authority(volumes)["authority"])


def _preflight(container: Container) -> int:
    """Prints plain sentences, since an operator reads them at a terminal."""
    from zkp_nb.server.deploy.containers import preflight  # It imports the whole server.

    try:
        warnings = preflight.check(container)
    except ZkpError as error:
        print(f"Error: {error}", file=sys.stderr)
        return 1
    for warning in warnings:
        print(f"Warning: {warning}", file=sys.stderr)
    print("The settings are valid.")
    return 0


def _authority(volumes: provisioning.Store) -> dict[str, str]:
    if found := volumes.read("authority"):
        return found
    raise ZkpError("This server has no secrets yet.", todo="Run ./deploy.sh first.")


def _import_secrets(volumes: provisioning.Store, text: str) -> str:
    """Returns the passphrase of the backups, which deploy.sh keeps with the other settings."""
    try:
        exported = json.loads(text)
    except ValueError:
        exported = None
    passphrase = exported.pop("backup_passphrase", "") if isinstance(exported, dict) else ""
    provisioning.import_authority(volumes, exported)
    return str(passphrase)


def run(container: Container, arguments: Sequence[str]) -> int:
    """Starts a service or does one task of deploy.sh, and returns the exit code."""
    volumes = provisioning.Volumes(container.path(layout.SECRETS))
    match arguments:
        case [service] if service in STARTS:
            return supervise(STARTS[service](container))
        case ["zkp", *_]:
            return supervise(Start([arguments], nodes.environment(container)))
        case ["setup"]:
            _setup(container, volumes)
        case ["backup-folder"]:
            backup_folder.prepare(container)
        case ["dashboards"]:
            services.write_dashboards(container, container.variable("ZKP_AUTHORITY"))
        case ["authority"]:
            print(_authority(volumes)["authority"], end="")
        case ["fingerprint"]:  # nginx reloads the public certificate by itself
            certificates = [volumes.read(group).get("server.crt") for group in layout.GROUPS]
            print(hashlib.sha256(json.dumps(certificates).encode()).hexdigest())
        case ["export-secrets"]:
            passphrase = container.environment.get("BACKUP_PASSPHRASE")
            exported = _authority(volumes) | ({"backup_passphrase": passphrase} if passphrase else {})
            print(json.dumps(exported, indent=2, sort_keys=True))
        case ["import-secrets"]:
            print(_import_secrets(volumes, sys.stdin.read()), end="")
        case ["import-certificate"]:
            provisioning.import_certificate(volumes, sys.stdin.read())
        case ["export-certificate"]:
            public = volumes.read("tls")
            print(public["tls.crt"] + public["tls.key"], end="")
        case ["forget-certificate"]:
            provisioning.forget_certificate(volumes, container.environment.get("ZKP_PUBLIC_NAME", ""))
        case ["preflight"]:
            return _preflight(container)
        case ["next-step", names, updated, rotated, *primary]:
            health = rollout.read_health(sys.stdin.read())
            step = rollout.next_step(
                names.split(),
                updated.split(),
                health,
                new_password="DB_PASSWORD" in rotated,
                primary="".join(primary),
            )
            print(step.action, *step.services)
        case ["log-state"]:
            print(nodes.log_state(container))
        case ["forget", name]:
            nodes.announcement(container, name).unlink(missing_ok=True)
        case ["database-state"]:
            print(database.describe(container))
        case ["needs-restore"]:
            print("yes" if recovery.is_needed(container) else "no")
        case ["check-backup", *options]:
            recovery.check_backup(container, options)
        case ["read-server", *options]:
            recovery.read_server(container, may_connect="--only-volume" not in options)
        case ["archive-wal"]:
            recovery.archive_wal(container)
        case ["restore", *options]:
            recovery.restore(container, options)
        case ["set-aside"]:
            recovery.set_aside(container)
        case _:
            raise ZkpError(
                f"The image cannot run {' '.join(arguments)!r}.",
                todo=f"Run `zkp ...` or one of: {', '.join(STARTS)}.",
            )
    return 0


if __name__ == "__main__":
    try:
        sys.exit(run(Container(dict(os.environ)), sys.argv[1:]))
    except ZkpError as error:
        log("error", str(error))
        if isinstance(error, provisioning.SecretRefused):
            sys.exit(layout.EXIT_REFUSED)
        sys.exit(3 if isinstance(error, recovery.RestoreUnfinished) else 1)  # deploy.sh tells them apart
