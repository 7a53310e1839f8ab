"""`python -m zkp_nb.server.deploy.start_patroni PROGRAM... PATRONI_CONFIG` becomes Patroni once that is safe."""

from __future__ import annotations

import os
import sys
from collections.abc import Sequence
from pathlib import Path

import yaml


def start_patroni(command: Sequence[str]) -> None:
    """Replaces this process with the command, whose last word is Patroni's settings. An empty server waits first."""
    patroni_config = Path(command[-1])
    config = yaml.safe_load(patroni_config.read_text("utf-8"))
    permit = Path(config["ledger"]["permit"])
    if Path(config["postgresql"]["data_dir"], "PG_VERSION").exists():
        permit.unlink(missing_ok=True)
    else:
        # Imported only here, because that takes a second, and a primary's lock expires while Patroni is away.
        from zkp_nb.server.deploy.admission import wait_for_admission

        wait_for_admission(patroni_config, permit)
    os.execvp(command[0], list(command))


if __name__ == "__main__":
    start_patroni(sys.argv[1:])
