"""Starts the Dask scheduler and its workers, which prove the nodes' large jobs."""

from __future__ import annotations

import socket

import yaml

from zkp_nb.server.deploy.containers import layout
from zkp_nb.server.deploy.containers.context import Container, Start


def certificates(container: Container) -> tuple[str, str, str]:
    """Returns the paths of the cluster's authority, certificate and key."""
    folder = container.path(layout.DASK_CERTS)
    return str(folder / "authority.pem"), str(folder / "server.crt"), str(folder / "server.key")


def scheduler(container: Container) -> Start:
    """Prepares the scheduler."""
    return _start(container, "scheduler", f"--port={layout.DASK}")


def worker(container: Container) -> Start:
    """Prepares a worker, with a thread for each processor of the container's limit."""
    return _start(
        container,
        *("worker", layout.DASK_ADDRESS, f"--worker-port={layout.DASK}"),
        "--no-nanny",  # the container runtime restarts it, also when it exits because the scheduler is gone
        "--memory-limit=0",  # with a limit, Dask would spill rows to disk, or pause in the middle of a proof
    )


def _start(container: Container, role: str, *options: str) -> Start:
    authority, certificate, key = certificates(container)
    tls = {"min-version": 1.3, "ca-file": authority, role: {"cert": certificate, "key": key}}
    # The HTTP port has no authentication, and by default offers logs and a proxy to the workers.
    http = {"routes": ["distributed.http.health"]}
    settings = {
        "comm": {"require-encryption": True, "tls": tls},
        "scheduler": {"http": http, "worker-ttl": "60s"},
        "worker": {"http": http, "profile": {"enabled": False}},
        "logging": {
            "version": 1,
            "disable_existing_loggers": False,
            "formatters": {"json": {"()": "zkp_nb.server.logs.JsonLines"}},
            "handlers": {"stderr": {"class": "logging.StreamHandler", "formatter": "json"}},
            "root": {"handlers": ["stderr"], "level": "INFO"},
            "loggers": {"tornado.access": {"level": "WARNING"}},  # or every health check is a line
        },
    }
    text = yaml.safe_dump({"distributed": settings, "temporary-directory": str(container.path("/tmp"))})
    command = [
        *("dask", role, *options, "--protocol=tls", f"--host={socket.gethostbyname(socket.gethostname())}"),
        *("--no-dashboard", f"--dashboard-address=0.0.0.0:{layout.DASK_HEALTH}"),
    ]
    return Start([command], {"DASK_CONFIG": container.write("dask.yaml", text)})
