"""What test_manifests.py shares with other tests."""

from pathlib import Path

from zkp_nb.server.deploy.containers import (
    compose,
    layout,
    nodes,
    provisioning,
)
from zkp_nb.server.deploy.containers.context import Container
from zkp_nb.server.settings import Settings

ROOT = Path(__file__).parents[3]
COMPOSE = compose.document()["services"]
SECRETS = {"DB_PASSWORD": "p@ss", "JWT_SECRET": "j" * 32, "GRAFANA_ADMIN_PASSWORD": "grafana"}


def container_of(root, platform, group, variables):
    """A container with the mounts of its service."""
    secrets = provisioning.Volumes(root / "secrets")
    provisioning.provide(secrets, platform)
    container = Container(variables, root)
    container.path(layout.HOME).mkdir(parents=True)
    container.path(layout.CERTS).symlink_to(root / "secrets" / group)
    container.path(layout.DASK_CERTS).symlink_to(root / "secrets" / "dask")
    container.path(layout.PUBLIC).symlink_to(root / "secrets" / "tls")
    container.path(layout.CONFIG).symlink_to(ROOT / "config")
    return container


def settings_of(container, monkeypatch):
    variables = nodes.environment(container)
    for name, value in variables.items():
        monkeypatch.setenv(name, value)
    return Settings.load(Path(variables["ZKP_CONFIG"]))
