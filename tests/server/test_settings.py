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

OF_OTHERS = {
    ("cluster", "election_timeout_ms"): ("ledger/templates/etcd.yml.j2", "election_timeout_ms"),
    ("backup", "enabled"): ("ledger/tasks/main.yml", "backups"),
    ("backup", "schedule"): ("ledger/templates/zkp-backup.timer.j2", "backup_schedule"),
    ("backup", "retention_days"): ("ledger/templates/zkp-backup.service.j2", "backup_retention_days"),
    ("backup", "s3_endpoint"): ("ledger/templates/rclone.conf.j2", "s3_endpoint"),
    ("backup", "s3_bucket"): ("ledger/templates/rclone.conf.j2", "s3_bucket"),
    ("secrets", "grafana_admin_password"): ("grafana/grafana.ini", "GRAFANA_ADMIN_PASSWORD"),
}
"""Settings of what runs beside a node, with the file of `deploy` that follows them and its word for them."""


@pytest.fixture
def secrets(monkeypatch: pytest.MonkeyPatch) -> dict[str, str]:
    values = {name: f"{name.lower()} ".ljust(MIN_SECRET, "x") for name in REQUIRED_SECRETS}
    for name, value in values.items():
        monkeypatch.setenv(name, value)
    return values


@pytest.fixture
def production(tmp_path: Path) -> Path:
    """The file that ships, with certificates that exist."""
    text = PRODUCTION.read_text()
    for name in ("node.crt", "node.key"):
        (tmp_path / name).touch()
        text = text.replace(f"/etc/zkp-ledger/tls/{name}", str(tmp_path / name))
    path = tmp_path / "production.toml"
    path.write_text(text)
    return path


def test_the_file_that_ships_has_every_key_and_its_default(secrets: dict[str, str], production: Path) -> None:
    settings = Settings.load(production)
    document = tomllib.loads(PRODUCTION.read_text())
    said_otherwise = {"environment", "data_folder", "drain_delay_seconds", "enable_tls"}
    for section, field in Settings.model_fields.items():
        if section == "secrets":
            continue
        model = getattr(settings, section)
        keys = {key for key in type(model).model_fields if getattr(field.default, key) not in (None, "", ())}
        assert set(document[section]) - {"tls_certificate", "tls_private_key"} == keys, section
        for key in keys - said_otherwise:
            assert getattr(model, key) == getattr(field.default, key), (section, key)


def read_by_nodes() -> set[tuple[str, str]]:
    """(section, key) of every `section.key` in a node's code; the section is "settings" where one was passed on."""
    found = set()
    for path in (ROOT / "zkp_nb" / "server").rglob("*.py"):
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
        for key in type(field.default).model_fields
        if not {(section, key), ("settings", key)} & found
    }
    assert idle == ONE_VALUE.keys() | OF_OTHERS.keys()
    for (section, key), value in ONE_VALUE.items():
        with pytest.raises(ValueError, match=key):
            Settings(**{section: {key: value}})
    for name, word in OF_OTHERS.values():
        assert word in (ROOT / "deploy" / name).read_text()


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
    with pytest.raises(SettingsError, match=f"The secret {missing} is missing") as caught:
        Settings.load(production)
    assert not any(value.strip("x ") in str(caught.value) for value in secrets.values())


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
        ("[security]\nenable_tls = true", r"\[security\] tls_certificate names no file"),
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
