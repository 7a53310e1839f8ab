"""Settings of a node: a TOML file, overlaid by the environment, checked before anything starts.

Sections and keys are the fields below. `ZKP_LEDGER_<SECTION>__<KEY>` sets any of them, `NAMED` lists the
variables that have a name of their own. Secrets come from the environment alone and are never shown.
"""

from __future__ import annotations

import difflib
import os
import re
import tomllib
from collections.abc import Mapping
from pathlib import Path
from typing import Annotated, Any, Final, Literal

from pydantic import (
    BaseModel,
    ConfigDict,
    Field,
    IPvAnyNetwork,
    SecretStr,
    ValidationError,
    ValidationInfo,
    field_validator,
)
from pydantic_settings import BaseSettings, PydanticBaseSettingsSource, SettingsConfigDict

from zkp_nb.errors import ZkpError
from zkp_nb.util.encoding import decode_text

PREFIX: Final = "ZKP_LEDGER_"
"""Beginning of the name of every variable that sets a key of a section."""

NAMED: Final[Mapping[str, tuple[str, str]]] = {
    "ZKP_LEDGER_BIND_ADDRESS": ("server", "bind_address"),
    "ZKP_LEDGER_NODE_ROLE": ("cluster", "node_role"),
    "ZKP_LEDGER_CLUSTER_ID": ("cluster", "cluster_id"),
    "ZKP_LEDGER_NODE_ID": ("cluster", "node_id"),
    "ZKP_LEDGER_MAX_PROVING_THREADS": ("crypto", "max_proving_threads"),
    "ZKP_LEDGER_DASK_SCHEDULER": ("crypto", "dask_scheduler"),
    "ZKP_LEDGER_PROMETHEUS_PORT": ("monitoring", "prometheus_port"),
    "S3_ENDPOINT": ("backup", "s3_endpoint"),
    "S3_BUCKET": ("backup", "s3_bucket"),
    "DB_PASSWORD": ("secrets", "db_password"),
    "JWT_SECRET": ("secrets", "jwt_secret"),
    "JWT_SECRET_PREVIOUS": ("secrets", "jwt_secret_previous"),
    "GRAFANA_ADMIN_PASSWORD": ("secrets", "grafana_admin_password"),
}
"""Environment variable to the section and key that it sets."""

REQUIRED_SECRETS: Final = ("DB_PASSWORD", "JWT_SECRET")
"""Variables without which a production node does not start; on SQLite it needs no `DB_PASSWORD`."""

_SERVICE_LINK: Final = re.compile(
    r"\w+_(SERVICE_HOST=.*|SERVICE_PORT(_\w+)?=\d+|PORT_\d+_(TCP|UDP|SCTP)(_[A-Z]+)?=.*|PORT=(tcp|udp|sctp)://.*)"
)
"""NAME=VALUE of what Kubernetes injects for each service; `zkp-ledger-prometheus` even collides with `NAMED`."""

MIN_SECRET: Final = 32
"""Fewest characters of `JWT_SECRET`: the bytes of an HS256 key (RFC 7518 section 3.2)."""

NODE_MEMORY: Final = 320
"""What a node takes before it has done any job, in MB of 2^20 bytes."""

Port = Annotated[int, Field(ge=0, le=65_535)]
Count = Annotated[int, Field(ge=1)]
MemorySize = Annotated[str, Field(pattern=r"^[0-9]+ ?(kB|MB|GB|TB)$")]


class SettingsError(ZkpError):
    """A setting is unknown, malformed or missing; the node does not start."""


class _Section(BaseModel):
    model_config = ConfigDict(extra="forbid", frozen=True)


class ServerSection(_Section):
    """How the node listens. Times in seconds, sizes in bytes.

    Only those of `trusted_proxies` are believed when they say, in X-Forwarded-For, who the caller is.
    """

    environment: Literal["development", "production"] = "development"
    bind_address: str = "127.0.0.1:8080"
    trusted_proxies: tuple[IPvAnyNetwork, ...] = ()
    max_connections: Count = 1000
    data_folder: Path = Path(".zkp-server")
    namespace: Annotated[str, Field(min_length=1, max_length=64, pattern=r"^[a-z0-9-]+$")] = "default"
    request_timeout_seconds: Annotated[float, Field(gt=0)] = 30.0
    max_body_bytes: Count = 4 * 1024 * 1024
    drain_delay_seconds: Annotated[float, Field(ge=0)] = 0.0
    drain_timeout_seconds: Count = 30

    @field_validator("bind_address")
    @classmethod
    def _host_and_port(cls, value: str) -> str:
        host, colon, port = value.rpartition(":")
        if not colon or not host or not port.isascii() or not port.isdigit() or int(port) > 65_535:
            raise ValueError("write it as host:port, for example 127.0.0.1:8080")
        return value

    @property
    def address(self) -> tuple[str, int]:
        """Host, without the brackets of an IPv6 address, and port."""
        host, _, port = self.bind_address.rpartition(":")
        return host.removeprefix("[").removesuffix("]"), int(port)


class ClusterSection(_Section):
    """Who this node is among others, and the etcd in which they agree (by Raft).

    A `member` shares everything with the others; a `single` node needs none of the rest. `Settings` reads `primary`
    and `secondary` as one of these two. `signing_key` is a PEM file with the log's Ed25519 key, the same on every
    node. `election_timeout_ms` is etcd's, and tells the node how long an answer may take.
    """

    node_role: Literal["single", "member", "primary", "secondary"] = "single"
    cluster_id: Annotated[str, Field(pattern=r"^[A-Za-z0-9._-]{1,64}$")] = "local"
    node_id: Annotated[str, Field(pattern=r"^[A-Za-z0-9._-]{1,64}$")] = "node-1"
    consensus_algorithm: Literal["raft"] = "raft"
    election_timeout_ms: Count = 1000
    etcd_endpoints: tuple[Annotated[str, Field(pattern=r"^https?://[^/]+:\d+$")], ...] = ()
    etcd_authority: Path | None = None
    etcd_certificate: Path | None = None
    etcd_private_key: Path | None = None
    signing_key: Path | None = None

    @property
    def etcd_timeout(self) -> float:
        """Seconds to wait for one member of etcd: an election starts within twice its timeout."""
        return max(2.0, 2 * self.election_timeout_ms / 1000)


class DatabaseSection(_Section):
    """The database of log, jobs and node state. `hosts` and what follows is for PostgreSQL.

    All servers of the database are named; a node finds the one that may write. `tls_authority` makes it check their
    certificates. `max_connections` is of one node.
    """

    engine: Literal["sqlite", "postgresql"] = "sqlite"
    max_connections: Count = 50
    connection_timeout_seconds: Annotated[float, Field(gt=0)] = 30.0
    hosts: tuple[Annotated[str, Field(pattern=r"^.+:\d+$")], ...] = ()
    name: str = "zkp_ledger"
    user: str = "zkp_ledger"
    tls_authority: Path | None = None
    tls_certificate: Path | None = None
    tls_private_key: Path | None = None


class PostgresqlSection(_Section):
    """Parameters of the database servers in a container deployment, which share the nodes' settings file."""

    shared_buffers: MemorySize | None = None
    effective_cache_size: MemorySize | None = None
    work_mem: MemorySize | None = None
    maintenance_work_mem: MemorySize | None = None
    max_connections: Annotated[int, Field(ge=25, le=10_000, strict=True)] | None = (
        None  # Patroni ignores fewer
    )


class CryptoSection(_Section):
    """Proving on this node.

    `max_proving_threads` share all work of the engine, and are the most jobs at once; without `parallel_proving` they
    work on one job at a time. `max_upload_bytes` is for all tables of one job. With `dask_scheduler`, jobs on large
    tables run on that Dask cluster.
    """

    parallel_proving: bool = True
    max_proving_threads: Count = 4
    proof_compression: bool = True
    max_upload_bytes: Count = 4 * 1024**3
    upload_hours: Annotated[float, Field(gt=0)] = 24.0
    dask_scheduler: str = ""
    dask_authority: Path | None = None
    dask_certificate: Path | None = None
    dask_private_key: Path | None = None

    @field_validator("dask_scheduler")
    @classmethod
    def _dask_address(cls, value: str) -> str:
        found = re.fullmatch(r"(?:tcp|tls)://(?:[\w.-]+|\[[\da-fA-F:]+\]):(\d{1,5})", value, re.ASCII)
        if value and not (found and 0 < int(found[1]) <= 65_535):
            raise ValueError(
                "write it as tls://host:port or tcp://host:port, for example tls://scheduler:8786"
            )
        return value

    @field_validator("proof_compression")
    @classmethod
    def _always(cls, value: bool) -> bool:
        if not value:
            raise ValueError("proofs are always compressed, and no verifier reads others")
        return value


class SecuritySection(_Section):
    """TLS, tokens and quotas. With `client_authority`, only who shows a certificate of it is listened to."""

    enable_tls: bool = False
    tls_certificate: Path | None = Path("certs/server.crt")
    tls_private_key: Path | None = Path("certs/server.key")
    rate_limit_requests_per_minute: Count = 1000
    rate_limit_storage: Annotated[str, Field(pattern=r"^(memory://$|rediss?(\+sentinel)?://.)")] = "memory://"
    client_authority: Path | None = None
    public_reads: bool = False
    strict_register: bool = True
    jwt_issuer: Annotated[str, Field(min_length=1)] = "zkp-ledger"
    jwt_audience: Annotated[str, Field(min_length=1)] = "zkp-ledger"
    jwt_algorithms: tuple[Literal["HS256", "Ed25519", "EdDSA", "ES256", "RS256"], ...] = (
        "HS256",
        "Ed25519",
        "ES256",
    )
    jwt_keys_file: Path | None = None
    jwt_leeway_seconds: Annotated[int, Field(ge=0, le=300)] = 10


class BackupSection(_Section):
    """Backups. Schedules are crontab lines in UTC; `folder` is by default `backups` in the data folder."""

    enabled: bool = False
    schedule: str = "0 2 * * *"
    incremental_schedule: str = "0 */6 * * *"
    drill_schedule: str = "0 5 * * 0"
    folder: Path | None = None
    retention_days: Count = 30
    s3_endpoint: str = ""
    s3_bucket: str = ""
    s3_region: str = "us-east-1"
    s3_authority: Path | None = None
    s3_retention_days: Count = 90
    s3_timeout_seconds: Count = 30


class MonitoringSection(_Section):
    """Metrics and traces. Without `enabled`, or with a `prometheus_port` of 0, only the API serves `/metrics`.

    With `plain_metrics = "local"`, other hosts get metrics from that port only over TLS.
    """

    enabled: bool = True
    prometheus_port: Port = 9090
    plain_metrics: Literal["anywhere", "local"] = "anywhere"
    tracing_enabled: bool = False
    log_level: Literal["debug", "info", "warning", "error"] = "info"


class PerformanceSection(_Section):
    """Threads and memory of this node.

    `max_worker_threads` ask databases and verify. Without `parallel_batch_processing`, entries that come at the same
    time are verified and signed one after the other. Of `max_memory_usage_mb`, jobs get what the node itself, and
    `proof_cache_size_mb` for answers that never change, leave.
    """

    max_worker_threads: Count = 8
    max_memory_usage_mb: Count = 8192
    proof_cache_size_mb: Annotated[int, Field(ge=0)] = 512
    parallel_batch_processing: bool = True


class SecretsSection(_Section):
    """What only the environment may set."""

    db_password: SecretStr | None = None
    jwt_secret: SecretStr | None = None
    jwt_secret_previous: SecretStr | None = None
    grafana_admin_password: SecretStr | None = None

    @field_validator("jwt_secret", "jwt_secret_previous")
    @classmethod
    def _long_enough(cls, value: SecretStr | None) -> SecretStr | None:
        if value is not None and len(value.get_secret_value()) < MIN_SECRET:
            raise ValueError(f"it has fewer than {MIN_SECRET} characters")
        return value


class Settings(BaseSettings):
    """All settings of a node. The environment wins over what is passed here."""

    model_config = SettingsConfigDict(
        extra="forbid", frozen=True, env_prefix=PREFIX, env_nested_delimiter="__", hide_input_in_errors=True
    )

    server: ServerSection = ServerSection()
    database: DatabaseSection = DatabaseSection()  # before `cluster`, whose validator reads it
    cluster: ClusterSection = ClusterSection()
    postgresql: PostgresqlSection = PostgresqlSection()
    crypto: CryptoSection = CryptoSection()
    security: SecuritySection = SecuritySection()
    backup: BackupSection = BackupSection()
    monitoring: MonitoringSection = MonitoringSection()
    performance: PerformanceSection = PerformanceSection()
    secrets: SecretsSection = SecretsSection()

    @field_validator("cluster")
    @classmethod
    def _resolve_role(cls, cluster: ClusterSection, info: ValidationInfo) -> ClusterSection:
        """Members are equal; only the load balancer weights them. A primary with nothing to share is single."""
        if cluster.node_role not in ("primary", "secondary"):
            return cluster
        database = info.data.get("database", DatabaseSection())
        shares = database.engine != "sqlite" or database.hosts or cluster.etcd_endpoints
        role = "member" if shares or cluster.node_role == "secondary" else "single"
        return cluster.model_copy(update={"node_role": role})

    @classmethod
    def settings_customise_sources(
        cls,
        settings_cls: type[BaseSettings],
        init_settings: PydanticBaseSettingsSource,
        env_settings: PydanticBaseSettingsSource,
        dotenv_settings: PydanticBaseSettingsSource,
        file_secret_settings: PydanticBaseSettingsSource,
    ) -> tuple[PydanticBaseSettingsSource, ...]:
        """The named variables, then the prefixed ones, then the file."""
        return _NamedVariables(settings_cls), env_settings, init_settings

    @classmethod
    def load(cls, path: Path | None = None) -> Settings:
        """Read the file, where one is named, and the environment.

        Raises:
            SettingsError: a key is unknown, a value malformed, or a secret missing; the sentence names it.
        """
        document = {} if path is None else _read(path)
        _check_variables()
        try:
            settings = cls(**document)
        except ValidationError as error:
            raise _sentence(error) from None
        settings.check()
        return settings

    def check(self) -> None:
        """What no single key can tell.

        Raises:
            SettingsError: a secret is missing in production, TLS has no certificate, a cluster has no database.
        """
        if self.server.environment == "production":
            for name in REQUIRED_SECRETS:
                unused = name == "DB_PASSWORD" and self.database.engine == "sqlite"
                if not unused and getattr(self.secrets, NAMED[name][1]) is None:
                    raise SettingsError(
                        f"The secret {name} is missing.",
                        why="A production node does not start without it.",
                        todo=f"Set the environment variable {name}.",
                    )
        if self.security.enable_tls:
            self._need("security", "TLS is enabled", "tls_certificate", "tls_private_key")
        if self.security.client_authority is not None:
            if not self.security.enable_tls:
                raise SettingsError(
                    "The setting [security] client_authority needs TLS.",
                    why="Without it nobody shows a certificate, and everybody would be listened to.",
                    todo="Set [security] enable_tls, or leave client_authority out.",
                )
            self._need("security", "Clients are to show a certificate of it", "client_authority")
        self._check_dask()
        if self.memory_for_jobs <= 0:
            raise SettingsError(
                "The setting [performance] max_memory_usage_mb leaves nothing for jobs.",
                why=f"The node itself takes {NODE_MEMORY} MB, and proof_cache_size_mb is a part of it, too.",
                todo="Raise it, or lower proof_cache_size_mb.",
            )
        if self.cluster.node_role == "member":
            why = "A member of a cluster needs it"
            if self.database.engine != "postgresql":
                raise SettingsError(
                    "The setting [database] engine is not postgresql.",
                    why="The members of a cluster share a database.",
                    todo="Set it, and [database] hosts, or set [cluster] node_role to single.",
                )
            for section, key in (("database", "hosts"), ("cluster", "etcd_endpoints")):
                if not getattr(getattr(self, section), key):
                    raise SettingsError(f"The setting [{section}] {key} is missing.", why=f"{why}.")
            self._need("cluster", why, "signing_key")
        elif self.database.engine != "sqlite":
            raise SettingsError(
                "A single node keeps its log in SQLite.",
                why="[database] engine is postgresql, which is for the members of a cluster.",
                todo="Set [cluster] node_role to member, or leave engine out.",
            )

    @property
    def memory_for_jobs(self) -> int:
        """Bytes for all jobs that run at once."""
        own = self.performance.proof_cache_size_mb + NODE_MEMORY
        return (self.performance.max_memory_usage_mb - own) * 2**20

    def _check_dask(self) -> None:
        scheme, _, host = self.crypto.dask_scheduler.rpartition(":")[0].partition("://")
        files = ("dask_authority", "dask_certificate", "dask_private_key")
        if scheme == "tls":
            self._need("crypto", "The connection to the Dask scheduler uses mutual TLS", *files)
        elif (
            scheme
            and host not in ("localhost", "127.0.0.1", "[::1]")
            and self.server.environment == "production"
        ):
            raise SettingsError(
                "The setting [crypto] dask_scheduler needs TLS in production.",
                why="Rows and seeds would cross the network in the clear, and anyone could run code on the cluster.",
                todo=f"Use a tls:// address, and set [crypto] {', '.join(files)}.",
            )

    def _need(self, section: str, why: str, *keys: str) -> None:
        """Refuse a setting that names no file."""
        for key in keys:
            file = getattr(getattr(self, section), key)
            if file is None or not file.is_file():
                raise SettingsError(
                    f"The setting [{section}] {key} names no file.",
                    why=f"{why}." if file is None else f"{why}, and {file.absolute()} is not a file.",
                    todo="Name the file; it must be readable by the node's user.",
                )


class _NamedVariables(PydanticBaseSettingsSource):
    """The variables of `NAMED`, as nested settings."""

    def get_field_value(self, field: object, field_name: str) -> tuple[Any, str, bool]:
        return None, field_name, False

    def __call__(self) -> dict[str, Any]:
        found: dict[str, Any] = {}
        for variable, (section, key) in NAMED.items():
            value = os.environ.get(variable)
            if value and not _injected(variable):
                found.setdefault(section, {})[key] = value
        return found


def _read(path: Path) -> dict[str, Any]:
    try:
        document = tomllib.loads(decode_text(path.read_bytes()))
    except OSError as error:
        raise SettingsError(
            f"The settings file {path} cannot be opened.", why=f"{error.strerror}.", todo="Check the path."
        ) from None
    except (tomllib.TOMLDecodeError, UnicodeDecodeError) as error:
        where = str(error) if isinstance(error, tomllib.TOMLDecodeError) else "it is not UTF-8"
        raise SettingsError(
            f"The settings file {path} is not TOML.", why=f"The parser says: {where}."
        ) from None
    if "secrets" in document:
        names = ", ".join(name for name, (section, _) in NAMED.items() if section == "secrets")
        raise SettingsError(
            f"The settings file {path} holds secrets.",
            why="A file is copied and read by more people than the environment of one process.",
            todo=f"Set {names} in the environment.",
        )
    return document


def _injected(name: str) -> bool:
    return _SERVICE_LINK.fullmatch(f"{name}={os.environ[name]}") is not None


def _check_variables() -> None:
    """A misspelt variable would be ignored in silence; refuse it."""
    known = set(NAMED)
    for section, field in Settings.model_fields.items():
        if section != "secrets" and isinstance(field.annotation, type):
            model = field.annotation
            assert issubclass(model, _Section)
            known |= {f"{PREFIX}{section}__{key}".upper() for key in model.model_fields}
    for name in sorted(os.environ):
        if name.upper().startswith(PREFIX) and name.upper() not in known and not _injected(name):
            raise SettingsError(
                f"The environment variable {name} is not a setting.", todo=_nearest(name.upper(), known)
            )


def _sentence(error: ValidationError) -> SettingsError:
    first = error.errors(include_input=False, include_url=False, include_context=False)[0]
    place = [str(part) for part in first["loc"]]
    where = f"[{place[0]}] {place[1]}" if len(place) > 1 else place[0]
    if first["type"] == "extra_forbidden":
        field = Settings.model_fields.get(place[0])
        model = field.annotation if field is not None and len(place) > 1 else Settings
        known = model.model_fields if isinstance(model, type) and issubclass(model, BaseModel) else {}
        return SettingsError(f"The setting {where} is not known.", todo=_nearest(place[-1], set(known)))
    message = first["msg"].removeprefix("Value error, ").rstrip(".")
    named = [name for name, target in NAMED.items() if list(target) == place[:2]]
    also = f" (environment variable {named[0]})" if named else ""
    return SettingsError(f"The setting {where}{also} cannot be used.", why=f"The check says: {message}.")


def _nearest(name: str, known: set[str]) -> str:
    near = difflib.get_close_matches(name, sorted(known), n=1)
    return f"Did you mean {near[0]}?" if near else "Remove it, or see the documentation of the server."
