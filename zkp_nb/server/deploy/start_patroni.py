"""`python -m zkp_nb.server.deploy.start_patroni PROGRAM... PATRONI_CONFIG` becomes Patroni once that is safe."""

from __future__ import annotations

import os
import subprocess
import sys
from collections.abc import Sequence
from datetime import UTC, datetime
from pathlib import Path
from typing import Final

import yaml

_FIRST_USER_OID: Final = 16384
"""PostgreSQL numbers its own databases below this. Each database has a folder with its number."""


def is_half_made(data: Path, permit: Path) -> bool:
    """Whether a data folder is the rest of a first start that was killed. Such a folder cannot hold an entry.

    Creating the ledger's database uses the permit up. So the permit is still there, and that database is not.
    """
    if not (permit.exists() and data.is_dir() and any(data.iterdir())):
        return False
    names = (folder.name for folder in data.glob("base/*"))
    return not any(name.isdecimal() and int(name) >= _FIRST_USER_OID for name in names)


def has_database(data: Path, permit: Path) -> bool:
    """Whether a server has data to start with."""
    return (data / "PG_VERSION").exists() and not is_half_made(data, permit)


def start_patroni(command: Sequence[str]) -> None:
    """Replaces this process with the command, whose last word is Patroni's settings. An empty server waits first."""
    patroni_config = Path(command[-1])
    config = yaml.safe_load(patroni_config.read_text("utf-8"))
    permit = Path(config["ledger"]["permit"])
    data = Path(config["postgresql"]["data_dir"])
    if is_half_made(data, permit):
        _set_aside(data, Path(config["postgresql"]["bin_dir"]))
    if has_database(data, permit):
        permit.unlink(missing_ok=True)
    else:
        # Imported only here, because that takes a second, and a primary's lock expires while Patroni is away.
        from zkp_nb.server.deploy.admission import wait_for_admission

        wait_for_admission(patroni_config, permit)
    os.execvp(command[0], list(command))


def _set_aside(data: Path, programs: Path) -> None:
    from zkp_nb.server.backups.restore import server_runs
    from zkp_nb.server.deploy.database_server import Reporter

    if server_runs(data):  # Outside a container, PostgreSQL outlives Patroni.
        subprocess.run([programs / "pg_ctl", "stop", "--mode=immediate", "-D", data], check=False)
    kept = data.rename(data.with_name(f"{data.name}.unfinished-{datetime.now(UTC):%Y%m%dT%H%M%S%fZ}"))
    Reporter("admission").say(f"The first start was interrupted, and begins again. You may delete {kept}.")


if __name__ == "__main__":
    start_patroni(sys.argv[1:])
