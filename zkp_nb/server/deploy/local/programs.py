"""Finds the programs of a cluster on this machine, and says how to get the missing ones."""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterable, Mapping, Sequence
from importlib.util import find_spec
from pathlib import Path

from zkp_nb.errors import ZkpError
from zkp_nb.server.backups.pgbackrest import UnsupportedVersion, check_version
from zkp_nb.server.backups.programs import postgres_installations

_MODULES = {"zkp": "zkp_nb.cli", "patroni": "patroni"}
"""Programs that this Python runs."""

_PACKAGES = {
    "etcd": ("etcd-server", "etcd"),
    "postgres": ("postgresql", "postgresql=15"),  # the newest that Debian 12's pgBackRest supports
    "valkey-server": ("valkey-server", "valkey-server"),
    "valkey-sentinel": ("valkey-sentinel", "valkey-server"),
    "nginx": ("nginx-light", "nginx"),
    "prometheus": ("prometheus", "prometheus"),
}
"""A program's package in Debian and in conda-forge. Any other program has a Debian package of its own name."""


def search_path() -> str:
    """Returns where programs are looked for: `ZKP_NB_PROGRAMS`, the `PATH`, and Debian's folders for servers."""
    versions = sorted(
        Path("/usr/lib/postgresql").glob("[0-9]*/bin"), key=lambda each: -float(each.parent.name)
    )
    folders = [os.environ.get("ZKP_NB_PROGRAMS", ""), *os.get_exec_path(), "/usr/sbin", *map(str, versions)]
    return os.pathsep.join(os.path.abspath(each) for each in folders if each)


def find(name: str) -> list[str] | None:
    """Returns the command that runs a program, or None if it is not installed."""
    if name == "python":
        return [sys.executable]
    if name in _MODULES:
        return [sys.executable, "-m", _MODULES[name]] if find_spec(_MODULES[name]) else None
    found = shutil.which(name, path=search_path())
    if found is None and name.startswith("prometheus-"):  # upstream's name
        found = shutil.which(name.removeprefix("prometheus-").replace("-", "_"), path=search_path())
    return None if found is None else [found]


def command(name: str) -> list[str]:
    """Returns the command that runs a program; `ZkpError` if it is not installed."""
    found = find(name)
    if found is None:
        raise missing([name])
    return found


def postgres_folder(data: Path | None, *, backups: bool) -> Path:
    """Returns the first installed PostgreSQL that can open `data` and, with `backups`, that pgBackRest supports."""
    installed = list(postgres_installations(search_path().split(os.pathsep)))
    if data is not None:
        version = (data / "PG_VERSION").read_text().strip()
        installed = [(major, folder) for major, folder in installed if major == version]
        if not installed:
            raise ZkpError(
                f"The cluster's database needs PostgreSQL {version}, which is not installed.",
                todo=f"Run `micromamba create -p ~/postgresql-{version} -c conda-forge postgresql={version}`,"
                f" and add ~/postgresql-{version}/bin to the PATH.",
            )
    refusal = missing(["postgres"])
    for _, folder in installed:
        try:
            if backups:
                _check_backups(folder, data)
        except UnsupportedVersion as error:
            refusal = error
        else:
            return folder
    raise refusal


def _check_backups(postgres: Path, data: Path | None) -> None:
    command("pgbackrest")
    with tempfile.TemporaryDirectory(prefix="zkp-") as empty:
        if data is None and (ended := run([str(postgres / "initdb"), "--no-sync", empty], {})).returncode:
            raise ZkpError(f"{postgres}/initdb cannot create a database.", why=ended.stderr.strip())
        check_version(data or Path(empty))


def run(words: Sequence[str], variables: Mapping[str, str]) -> subprocess.CompletedProcess[str]:
    """Runs a command as the user of the services, without the caller's settings, and captures its output."""
    kept = {name: value for name, value in os.environ.items() if name.startswith("PYTHON")}
    path = os.pathsep.join([str(Path(sys.executable).parent), search_path()])  # the first holds `zkp`
    environment = {**kept, "PATH": path, **variables}
    return subprocess.run(
        [*unprivileged(), *words], env=environment, capture_output=True, text=True, check=False
    )


def run_zkp(words: Sequence[str], variables: Mapping[str, str]) -> subprocess.CompletedProcess[str]:
    """`run` for a command of `zkp`."""
    return run([*command("zkp"), *words], variables)


def missing(names: Iterable[str]) -> ZkpError:
    """Returns the error that says how to install these programs."""
    names = list(names)
    conda = dict.fromkeys(_PACKAGES[name][1] for name in names if name in _PACKAGES)
    debian = [name for name in names if name not in _PACKAGES and name not in _MODULES]
    steps = []
    if "patroni" in names:
        steps.append("Run `pip install 'patroni[etcd3]'`.")
    if conda:
        # `create` would delete the programs that the folder has.
        verb = "install" if os.path.isdir(os.path.expanduser("~/zkp-programs/conda-meta")) else "create"
        steps.append(
            f"Run `micromamba {verb} -p ~/zkp-programs -c conda-forge {' '.join(conda)}` and"
            " `export ZKP_NB_PROGRAMS=~/zkp-programs/bin`, or on Debian 13"
            f" `apt-get install {' '.join(_PACKAGES[name][0] for name in names if name in _PACKAGES)}`."
        )
    if debian:
        steps.append(f"Run `apt-get install {' '.join(debian)}`.")
    return ZkpError(f"These programs are missing: {', '.join(names)}.", todo=" ".join(steps))


def unprivileged() -> list[str]:
    """Returns the prefix of every service's command. PostgreSQL refuses root, so root enters a user namespace."""
    return ["unshare", "--user", "--map-user=65534", "--map-group=65534"] if os.geteuid() == 0 else []


def check_machine() -> None:
    """Raises a `ZkpError` if a local cluster cannot run here, whatever is installed."""
    if sys.platform != "linux":
        raise ZkpError("A local cluster runs only on Linux.", todo="Use a Linux virtual machine or WSL.")
    if subprocess.run(["env", *unprivileged(), "true"], capture_output=True).returncode:
        raise ZkpError(
            "The cluster cannot run as root here.",
            why="PostgreSQL refuses root, and `unshare --user` fails.",
            todo="Run it as another user.",
        )
