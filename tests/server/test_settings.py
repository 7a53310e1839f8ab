"""Settings: the file, the environment over it, and the sentence when something is wrong."""

from __future__ import annotations

import ast
import os
import subprocess
import sys
import tomllib
from pathlib import Path

import pytest

from zkp_nb.server.settings import MIN_SECRET, REQUIRED_SECRETS, Settings, SettingsError

ROOT = Path(__file__).parents[2]
PRODUCTION = ROOT / "config" / "production.toml"

ONE_VALUE = {("cluster", "consensus_algorithm"): "pbft", ("crypto", "proof_compression"): False}
"""Settings that say how things are, with a value that is refused."""

OF_OTHERS = {("secrets", "grafana_admin_password")}
"""Accepted, as one environment often serves a node and Grafana."""


@pytest.fixture
def secrets(monkeypatch: pytest.MonkeyPatch) -> dict[str, str]:
    values = {name: f"{name.lower()} ".ljust(MIN_SECRET, "x") for name in REQUIRED_SECRETS}
    for name, value in values.items():
        monkeypatch.setenv(name, value)
    return values


@pytest.fixture
def production(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """The file that ships, in a working directory with certificates at their default paths."""
    (tmp_path / "certs").mkdir()
    for name in ("server.crt", "server.key"):
        (tmp_path / "certs" / name).touch()
    monkeypatch.chdir(tmp_path)
    return PRODUCTION


def test_the_file_that_ships_has_every_key_and_its_default(secrets: dict[str, str], production: Path) -> None:
    settings = Settings.load(production)
    document = tomllib.loads(PRODUCTION.read_text())
    said_otherwise = {"environment", "data_folder", "drain_delay_seconds", "enable_tls"}
    for section, field in Settings.model_fields.items():
        if section == "secrets":
            continue
        model = getattr(settings, section)
        keys = {key for key in type(model).model_fields if getattr(field.default, key) not in (None, "", ())}
        assert set(document.get(section, ())) == keys, section
        for key in keys - said_otherwise:
            assert getattr(model, key) == getattr(field.default, key), (section, key)


def read_by_nodes() -> set[tuple[str, str]]:
    """(section, key) of every `section.key` in a node's code; the section is "settings" where one was passed on."""
    found = set()
    server = ROOT / "zkp_nb" / "server"
    for path in {*server.rglob("*.py")} - {*server.glob("deploy/**/*.py")}:
        for each in ast.walk(ast.parse(path.read_text())):
            if isinstance(each, ast.Attribute):
                whose = getattr(each.value, "attr", getattr(each.value, "id", ""))
                found.add((whose.strip("_"), each.attr))
    return found


def test_every_setting_is_used() -> None:
    found = read_by_nodes()
    idle = {
        (section, key)
        for section, field in Settings.model_fields.items()
        if section != "postgresql"  # read by the database servers
        for key in type(field.default).model_fields
        if not {(section, key), ("settings", key)} & found
    }
    idle -= {("cluster", "election_timeout_ms")}  # through `etcd_timeout`
    assert idle == ONE_VALUE.keys() | OF_OTHERS
    for (section, key), value in ONE_VALUE.items():
        with pytest.raises(ValueError, match=key):
            Settings(**{section: {key: value}})


@pytest.mark.slow("server")
def test_the_engine_has_no_more_threads_than_it_may() -> None:
    program = """
import os, time
from tests.server.work import SEED, loans
from zkp_nb.proving import LocalProver
from zkp_nb.server.run import limit_engine
from zkp_nb.srs import MIN_DEPTH
limit_engine(1)
before = len(os.listdir("/proc/self/task"))
LocalProver().commit(loans(), MIN_DEPTH, bytes.fromhex(SEED))
for _ in range(200):  # those that loaded the set-up are about to end; the engine's own stay
    more = len(os.listdir("/proc/self/task")) - before
    if more == 1:
        break
    time.sleep(0.05)
print(more)
"""
    if not Path("/proc/self/task").exists():
        pytest.skip("this system does not list threads")
    path = os.pathsep.join([str(ROOT), os.environ.get("PYTHONPATH", "")])
    ran = subprocess.run(
        [sys.executable, "-c", program], env=os.environ | {"PYTHONPATH": path}, capture_output=True
    )
    assert ran.stdout.strip() == b"1", ran.stderr.decode()


def test_the_environment_wins(
    monkeypatch: pytest.MonkeyPatch, secrets: dict[str, str], production: Path
) -> None:
    monkeypatch.setenv("ZKP_LEDGER_BIND_ADDRESS", "[::1]:9000")
    monkeypatch.setenv("ZKP_LEDGER_NODE_ID", "node-7")
    monkeypatch.setenv("ZKP_LEDGER_MAX_PROVING_THREADS", "2")
    monkeypatch.setenv("ZKP_LEDGER_SECURITY__RATE_LIMIT_REQUESTS_PER_MINUTE", "5")
    monkeypatch.setenv("S3_BUCKET", "backups")
    settings = Settings.load(production)
    assert settings.server.address == ("::1", 9000)
    assert settings.cluster.node_id == "node-7"
    assert settings.crypto.max_proving_threads == 2
    assert settings.security.rate_limit_requests_per_minute == 5
    assert settings.backup.s3_bucket == "backups"
    assert settings.security.enable_tls


@pytest.mark.parametrize("missing", REQUIRED_SECRETS)
def test_a_missing_secret_is_named(
    monkeypatch: pytest.MonkeyPatch, secrets: dict[str, str], production: Path, missing: str
) -> None:
    monkeypatch.delenv(missing)
    monkeypatch.setenv("ZKP_LEDGER_DATABASE__ENGINE", "postgresql")
    with pytest.raises(SettingsError, match=f"The secret {missing} is missing") as caught:
        Settings.load(production)
    assert not any(value.strip("x ") in str(caught.value) for value in secrets.values())


def test_production_on_sqlite_needs_no_passwords(monkeypatch: pytest.MonkeyPatch, production: Path) -> None:
    with pytest.raises(SettingsError, match="JWT_SECRET is missing"):
        Settings.load(production)
    monkeypatch.setenv("JWT_SECRET", "x" * MIN_SECRET)
    assert Settings.load(production).secrets.db_password is None


@pytest.mark.parametrize("role", ["primary", "secondary"])
def test_primary_and_secondary_are_members(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, role: str
) -> None:
    file = tmp_path / "settings.toml"
    file.write_text(
        f"[cluster]\netcd_endpoints = ['http://127.0.0.1:1']\nsigning_key = '{file}'\n"
        "[database]\nengine = 'postgresql'\nhosts = ['127.0.0.1:1']\n"
    )
    monkeypatch.setenv("ZKP_LEDGER_NODE_ROLE", role)
    monkeypatch.setenv("ZKP_LEDGER_CLUSTER_ID", "production")
    cluster = Settings.load(file).cluster
    assert (cluster.node_role, cluster.cluster_id) == ("member", "production")


def test_only_a_primary_may_run_alone(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("ZKP_LEDGER_NODE_ROLE", "primary")
    assert Settings.load().cluster.node_role == "single"
    monkeypatch.setenv("ZKP_LEDGER_NODE_ROLE", "secondary")
    with pytest.raises(SettingsError, match="engine is not postgresql"):
        Settings.load()
    # Half of a cluster's settings must not start a separate log.
    monkeypatch.setenv("ZKP_LEDGER_NODE_ROLE", "primary")
    monkeypatch.setenv("ZKP_LEDGER_DATABASE__HOSTS", '["127.0.0.1:1"]')
    with pytest.raises(SettingsError, match="engine is not postgresql"):
        Settings.load()


def test_variables_that_kubernetes_injects_are_ignored(monkeypatch: pytest.MonkeyPatch) -> None:
    link = {
        "SERVICE_HOST": "10.0.0.1", "SERVICE_PORT": "443", "SERVICE_PORT_HTTPS": "443", "PORT": "tcp://10.0.0.1:443",
        "PORT_443_TCP": "tcp://10.0.0.1:443", "PORT_443_TCP_PROTO": "tcp", "PORT_443_TCP_PORT": "443",
        "PORT_443_TCP_ADDR": "10.0.0.1",
    }  # fmt: skip
    for service in ("ZKP_LEDGER", "ZKP_LEDGER_SECONDARY_1", "ZKP_LEDGER_PROMETHEUS", "ZKP_LEDGER_DATABASE"):
        for name, value in link.items():
            monkeypatch.setenv(f"{service}_{name}", value)
    assert Settings.load().monitoring.prometheus_port == 9090
    monkeypatch.setenv("ZKP_LEDGER_PROMETHEUS_PORT", "9100")
    assert Settings.load().monitoring.prometheus_port == 9100
    monkeypatch.setenv("ZKP_LEDGER_PORT", "8080")  # a person wrote this, and expects an effect
    with pytest.raises(SettingsError, match="ZKP_LEDGER_PORT is not a setting"):
        Settings.load()


@pytest.mark.parametrize(
    ("text", "sentence"),
    [
        (
            "[server]\nbind_adress = 'x'",
            r"setting \[server\] bind_adress is not known\. Did you mean bind_address",
        ),
        ("[sever]\n", "setting sever is not known. Did you mean server"),
        ("[server]\nbind_address = '8080'", r"\[server\] bind_address .*cannot be used.*host:port"),
        ("[server]\nmax_connections = 'many'", r"\[server\] max_connections cannot be used.*integer"),
        ("[cluster]\nconsensus_algorithm = 'pbft'", r"\[cluster\] consensus_algorithm cannot be used.*raft"),
        ("[security]\nenable_tls = true", r"\[security\] tls_certificate names no file.*server\.crt"),
        ("[security]\nclient_authority = 'x.crt'", r"\[security\] client_authority needs TLS"),
        (
            "[crypto]\nproof_compression = false",
            r"\[crypto\] proof_compression cannot be used.*always compressed",
        ),
        ("[server]\ntrusted_proxies = ['proxy']", r"\[server\] trusted_proxies cannot be used"),
        ("[security]\njwt_algorithms = ['none']", r"\[security\] jwt_algorithms cannot be used"),
        ("[secrets]\njwt_secret = 'hush hush'", "holds secrets"),
        ("server = ", "is not TOML"),
    ],
)
def test_what_is_wrong_in_the_file_is_named(tmp_path: Path, text: str, sentence: str) -> None:
    path = tmp_path / "settings.toml"
    path.write_text(text)
    with pytest.raises(SettingsError, match=sentence) as caught:
        Settings.load(path)
    assert "hush" not in str(caught.value)


def test_a_file_that_is_not_there(tmp_path: Path) -> None:
    with pytest.raises(SettingsError, match=r"nothing\.toml cannot be opened"):
        Settings.load(tmp_path / "nothing.toml")


@pytest.mark.parametrize(
    "name", ["ZKP_LEDGER_BIND_ADRESS", "ZKP_LEDGER_SERVER__PORT", "ZKP_LEDGER_SECRETS__JWT_SECRET"]
)
def test_a_misspelt_variable_is_named(monkeypatch: pytest.MonkeyPatch, name: str) -> None:
    monkeypatch.setenv(name, "hush")
    with pytest.raises(SettingsError, match=f"variable {name} is not a setting") as caught:
        Settings.load()
    assert "hush" not in str(caught.value)


def test_a_short_secret_is_refused_and_not_shown(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("JWT_SECRET", "hush")
    with pytest.raises(SettingsError, match=r"JWT_SECRET.*fewer than 32") as caught:
        Settings.load()
    assert "hush" not in str(caught.value)


def test_settings_show_no_secret(secrets: dict[str, str]) -> None:
    text = repr(Settings.load()) + Settings.load().model_dump_json()
    assert not any(value in text for value in secrets.values())


@pytest.mark.parametrize("encoding", ["utf-8", "utf-16-le", "utf-16-be"])
def test_a_file_may_begin_with_a_byte_order_mark(tmp_path: Path, encoding: str) -> None:
    file = tmp_path / "settings.toml"
    file.write_bytes('\ufeff[server]\r\ndata_folder = "Büro"\r\n'.encode(encoding))
    assert Settings.load(file).server.data_folder.name == "Büro"
