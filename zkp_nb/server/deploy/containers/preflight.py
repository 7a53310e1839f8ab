"""Checks new settings before any service is replaced.

Each service's own code prepares its start in a scratch folder, with throwaway secrets. Nothing is started.
"""

from __future__ import annotations

import os
import subprocess
from collections.abc import Iterator, Sequence
from contextlib import closing, contextmanager
from datetime import UTC, datetime
from ipaddress import ip_address
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Final

import psutil
from cryptography import x509

from zkp_nb.server.auth import Authenticator
from zkp_nb.server.backups.config import configured_bucket, next_run
from zkp_nb.server.deploy.containers import database, layout, nodes, provisioning, services
from zkp_nb.server.deploy.containers.context import Container, process_environment
from zkp_nb.server.settings import Settings, SettingsError
from zkp_nb.server.state import SCHEMA, SqlState
from zkp_nb.storage.sqlite import Database

_ELECTION_TIMEOUTS_MS: Final = range(10, 50_001)
"""What etcd accepts, with a heartbeat of a tenth of it."""


def check(container: Container) -> list[str]:
    """Returns warnings, or raises `ZkpError` if a service would refuse the settings."""
    with scratch_container(container) as scratch:
        warnings = check_settings(scratch)
        _check_with_programs(scratch, container.platform)
    return warnings


@contextmanager
def scratch_container(container: Container) -> Iterator[Container]:
    """Yields a container with the operator's settings and public certificate, and throwaway secrets."""
    given = {name: value for name, value in container.environment.items() if value}
    # On Kubernetes, the setup job generates the secrets that the operator does not give.
    placeholders = dict.fromkeys(layout.PRIMARY.secrets, os.urandom(32).hex())
    identity = {"ZKP_PLATFORM": "compose", "ZKP_LEDGER_NODE_ID": layout.PRIMARY.name}
    with TemporaryDirectory() as folder:
        scratch = Container({**placeholders, **layout.PRIMARY.environment, **given, **identity}, Path(folder))
        secrets = provisioning.Volumes(scratch.path(layout.SECRETS))
        provisioning.provide(secrets, "compose", given.get("ZKP_PUBLIC_NAME", ""))
        if certificate := _imported_certificate(container):
            provisioning.import_certificate(secrets, certificate)
        for mount, group in ((layout.CERTS, "node"), (layout.PUBLIC, "tls")):
            scratch.path(mount).symlink_to(scratch.path(layout.SECRETS / group))
        for shared in (layout.CONFIG, "/proc", "/sys"):  # The last two tell a node its memory limit.
            scratch.path(shared).symlink_to(container.path(shared))
        yield scratch


def check_settings(scratch: Container) -> list[str]:
    """Checks all that needs no other program, and returns warnings."""
    try:
        variables = nodes.environment(scratch)
    except TypeError, ValueError:  # A value of the wrong type breaks the templates, and this names it.
        Settings.load(scratch.settings_file)
        raise
    with process_environment(variables):
        settings = Settings.load(scratch.settings_file if scratch.settings_file.exists() else None)
        configured_bucket(settings.backup)
    backup = settings.backup
    for schedule in (backup.schedule, backup.incremental_schedule, backup.drill_schedule):
        next_run(schedule, datetime.now(UTC))
    with closing(SqlState(Database(scratch.path("/tmp/state.sqlite"), SCHEMA, 1))) as state:
        Authenticator(settings.security, settings.secrets, state, settings.server.namespace)
    if settings.cluster.election_timeout_ms not in _ELECTION_TIMEOUTS_MS:
        raise SettingsError("The setting [cluster] election_timeout_ms must be from 10 to 50000.")
    if not settings.monitoring.enabled:
        raise SettingsError(
            "The setting [monitoring] enabled must be true in containers.",
            why="Their health checks use the metrics port.",
        )
    return [*_connection_warnings(settings), *_certificate_warnings(scratch)]


def _check_with_programs(scratch: Container, platform: layout.Platform) -> None:
    _run("nginx refuses the settings or the certificate.", [*services.nginx(scratch).commands[0], "-t"])

    services.alertmanager(scratch)
    alerts = subprocess.run(["amtool", "check-config", scratch.etc / "alertmanager.yml"], capture_output=True)
    if alerts.returncode:  # Its message may quote the address, which is a secret.
        raise SettingsError(
            "Alertmanager refuses SLACK_WEBHOOK_URL or PAGERDUTY_ROUTING_KEY.",
            todo="Give the whole address of the webhook, with https://.",
        )

    scratch.write("postgresql.conf", "")
    options = [f"--{name}={value}" for name, value in database.tuning(scratch).items()]
    command = ["postgres", "-C", "shared_buffers", "-D", str(scratch.etc), *options]
    buffer_bytes = int(_run("PostgreSQL refuses a setting of [postgresql].", command)) * 8192
    if platform == "compose":
        available = psutil.virtual_memory().total // len(layout.POSTGRES.members)
    else:
        available = int(layout.POSTGRES.resources[1].removesuffix("Gi")) * 2**30
    if buffer_bytes >= available:
        raise SettingsError(
            "The setting [postgresql] shared_buffers is too large.",
            why=f"Each of the three database servers has at most {available >> 20:,} MB of memory.",
            todo="Use about a quarter of that.",
        )


def _run(failure: str, command: Sequence[str]) -> str:
    result = subprocess.run(command, capture_output=True, text=True)
    if result.returncode:
        raise SettingsError(failure, why=result.stderr.strip())
    return result.stdout


def _connection_warnings(settings: Settings) -> Iterator[str]:
    accepted = settings.postgresql.max_connections
    wanted = 3 * settings.database.max_connections
    if accepted is not None and accepted <= wanted:
        yield (
            f"[postgresql] max_connections is {accepted}, but three nodes may open {wanted} connections. "
            "Raise it, or lower [database] max_connections."
        )


def _imported_certificate(container: Container) -> str:
    """Returns the operator's chain and key that clients will see; "" if the certificate will be a generated one."""
    if given := container.environment.get(layout.CERTIFICATE_SETTING):
        return "" if given == "generated" else given
    stored = provisioning.Volumes(container.path(layout.HOME)).read(layout.PUBLIC.name)
    if "tls.crt" not in stored or _is_generated(x509.load_pem_x509_certificate(stored["tls.crt"].encode())):
        return ""
    return f"{stored['tls.crt']}\n{stored['tls.key']}"


def _is_generated(certificate: x509.Certificate) -> bool:
    return certificate.issuer.rfc4514_string() == f"CN={provisioning.AUTHORITY_NAME}"


def _certificate_warnings(scratch: Container) -> Iterator[str]:
    certificate = x509.load_pem_x509_certificate(scratch.path(layout.PUBLIC / "tls.crt").read_bytes())
    if _is_generated(certificate):
        return
    if layout.CERTIFICATE_SETTING not in scratch.environment:
        yield (
            "There is no certs/server.crt, so the certificate that was imported earlier stays in use. "
            "To go back to a generated one, deploy with: --unset certificate"
        )
    now = datetime.now(UTC)
    if certificate.not_valid_after_utc < now:
        yield f"Your certificate expired on {certificate.not_valid_after_utc:%Y-%m-%d}, so clients will refuse it."
    if certificate.not_valid_before_utc > now:
        yield f"Clients will refuse your certificate until {certificate.not_valid_before_utc:%Y-%m-%d %H:%M} UTC."
    public_name = scratch.environment.get("ZKP_PUBLIC_NAME", "localhost")
    names = _certified_names(certificate)
    if not _matching_names(public_name) & set(names):
        yield (
            f"Your certificate lacks the public name {public_name}, so clients that use this name may refuse it. "
            f"Its subject alternative names are: {', '.join(names) or 'none'}. Replace it, or set ZKP_PUBLIC_NAME."
        )


def _certified_names(certificate: x509.Certificate) -> list[str]:
    try:
        names = certificate.extensions.get_extension_for_class(x509.SubjectAlternativeName).value
    except x509.ExtensionNotFound:
        return []
    return [str(name.value).lower() for name in names if isinstance(name, x509.DNSName | x509.IPAddress)]


def _matching_names(host: str) -> set[str]:
    try:
        return {str(ip_address(host))}
    except ValueError:
        return {host.lower(), f"*.{host.lower().partition('.')[2]}"}
