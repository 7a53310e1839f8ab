"""An operator's mistakes on Compose leave the ledger running. `engine.py` stands in for Docker."""

import os
import subprocess
import sys
from datetime import datetime

import pytest
import trustme

from tests.server.containers.engine import LASTING, NODES
from tests.server.containers.scripts_helpers import SECRETS, serving
from zkp_nb.server.deploy.containers import layout, preflight, provisioning, rollout
from zkp_nb.server.deploy.containers.context import Container

NO_SECRETS = dict.fromkeys(SECRETS, "")
NEW_SECRETS = {name: f"new-{value}" for name, value in SECRETS.items()}

pytestmark = pytest.mark.skipif(sys.platform != "linux", reason="the scripts run on Linux")


@pytest.fixture
def server(tmp_path):
    """A running stack that deploy.sh has no record of."""
    with serving(tmp_path) as server:
        server.engine.start_by_hand(SECRETS)
        yield server


@pytest.fixture
def settings(server):
    return server.checkout / "config/production.toml"


def deployed(server, variable):
    return {server.engine.containers[name].variables[variable] for name in NODES}


def images(server):
    return {container.image for container in server.engine.containers.values()} - {"pulled"}


@pytest.mark.slow("workflows")
def test_a_misspelt_setting_reaches_no_container(server, settings):
    assert server.deploy() == 0, server.output
    assert [call.split()[0] for call in server.called("^(pull|build)")] == ["pull", "pull", "build"]
    good = settings.read_text()
    settings.write_text(good.replace("rate_limit_requests_", "rate_limit_request_"))
    for command in ("check", "up"):
        assert server.deploy(command, SOURCE="newer", ZKP_NODE_MEMORY="8g") == 1
        assert "Did you mean rate_limit_requests_per_minute?" in server.output
        assert (server.engine.replaced, server.saved()) == ([], {})
    assert server.engine.images[layout.NODE_IMAGE] == "good"
    restarted = Container(server.engine.containers[NODES[0]].variables, server.engine.root)
    assert restarted.settings_file.read_text() == good


@pytest.mark.slow("workflows", one_in=5)
@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("[security", "not valid TOML"),
        ("security = 1", "security"),
        (
            "[security]\nrate_limit_requests_per_minute = 'many'",
            "rate_limit_requests_per_minute cannot be used",
        ),
        ("[security]\njwt_keys_file = 'absent.json'", "jwt_keys_file"),
        ("[backup]\nschedule = 'daily'", "backup schedule"),
        ("[cluster]\nelection_timeout_ms = 60000", "from 10 to 50000"),
        ("[monitoring]\nenabled = false", "health checks"),
        ("[postgresql]\nwork_mem = '4 megs'", "work_mem cannot be used"),
        ("[postgresql]\nshared_buffer = '1GB'", "Did you mean shared_buffers?"),
    ],
)
def test_a_setting_that_any_service_refuses_fails_the_check(server, settings, text, message):
    settings.write_text(text)
    assert server.deploy("check") == 1
    assert message in server.output


@pytest.mark.slow("server")
def test_new_secrets_need_consent_at_a_terminal(server):
    keyboard, terminal = os.openpty()
    with open(keyboard, "r+b", buffering=0) as screen, open(terminal, "r+b", buffering=0) as device:
        screen.write(
            b"./deploy.sh export-secrets > ledger-secrets.json\n"
        )  # the next line of the quick start
        assert server.deploy(streams={"stdin": device, "stderr": device}, **NEW_SECRETS) == 1
        device.write(b"\nEND\n")  # One read of a terminal may return only a part of its output.
        shown = b"".join(iter(screen.readline, b"END\r\n"))
        assert b"Every token signed with the deployed one will be refused" in shown
        assert server.called("^(build|up) ") == []
        screen.write(b"y\n")
        assert server.deploy(streams={"stdin": device, "stderr": device}, **NEW_SECRETS) == 0
    assert deployed(server, "JWT_SECRET") == {NEW_SECRETS["JWT_SECRET"]}
    assert server.deploy("rollback", **NEW_SECRETS) == 0, server.output
    assert deployed(server, "JWT_SECRET") == {SECRETS["JWT_SECRET"]}


@pytest.mark.slow("server")
def test_a_script_rotates_a_secret_and_no_other_command_does(server):
    assert server.deploy("workers", "0", **NEW_SECRETS) == 0, server.output
    assert deployed(server, "JWT_SECRET") == {SECRETS["JWT_SECRET"]}
    assert server.deploy(JWT_SECRET="k" * 32, JWT_SECRET_PREVIOUS=SECRETS["JWT_SECRET"]) == 0
    assert "JWT_SECRET differs from the deployed one. Existing tokens stay valid" in server.output
    assert "k" * 32 not in server.output + "".join(server.calls)
    assert server.deploy(**NO_SECRETS) == 0
    assert (deployed(server, "JWT_SECRET"), server.engine.replaced) == ({"k" * 32}, [])


@pytest.mark.slow("workflows")
def test_repeated_failing_updates_cost_one_node_and_are_undone(server, settings):
    assert server.deploy() == 0
    good = settings.read_text()
    settings.write_text(f"{good}# changed\n")
    for server.engine.is_pausing in (True, True, False, True):
        assert server.deploy(SOURCE="broken", ZKP_LEDGER_CLUSTER_ID="other") == 1
        assert len(server.engine.healthy(NODES)) == 2
        assert "| its own error" in server.output
        assert "./deploy.sh rollback" in server.output
    assert server.deploy("rollback", ZKP_LEDGER_CLUSTER_ID="other") == 0, server.output
    assert server.engine.replaced[0] in NODES
    assert server.called("^(build|pull)") == []
    assert (server.engine.healthy(), images(server)) == (LASTING, {"good"})
    assert (settings.read_text(), server.saved()) == (good, {})
    (rejected,) = server.checkout.glob(".deploy/rejected-*/production.toml")
    assert rejected.read_text().endswith("# changed\n")


@pytest.mark.slow("workflows")
def test_a_run_that_changes_nothing_keeps_the_way_back(server):
    assert [server.deploy(SOURCE="good#1"), server.deploy(SOURCE="good#2")] == [0, 0], server.output
    assert server.engine.replaced == []
    assert server.deploy("rollback") == 0, server.output
    assert len(server.engine.primaries) == 3  # It moved once in the update, and once in the rollback.
    assert images(server) == {"by hand"}
    assert server.deploy("rollback") == 1
    assert "no earlier deployment" in server.output


@pytest.mark.slow("workflows")
def test_a_rollback_changes_nothing_unless_the_earlier_image_reads_the_data(server):
    def state():
        files = {path: path.read_bytes() for path in server.checkout.rglob("*") if path.is_file()}
        return files, dict(server.engine.images), dict(server.engine.containers)

    del server.engine.containers["grafana"]  # So the earlier deployment has no password for it.
    assert server.deploy(DB_PASSWORD="new") == 0, server.output
    before = state()
    for code, message in (
        ("3", "has a newer format"),
        ("4", "zkp namespaces close"),
        ("1", "rollback --unchecked"),
    ):
        assert server.deploy("rollback", FAILS="--entrypoint python", CODE=code) == 1
        assert message in server.output
        assert state() == before
    assert server.deploy("rollback", **NO_SECRETS) == 0, server.output
    checks = [line for line in server.output.splitlines() if line.startswith("checked in")]
    assert checks == ["checked in by hand with new", "checked in by hand with p"]
    assert images(server) == {"by hand"}


def test_a_rollback_to_a_lax_register_is_checked_under_the_same_release(server):
    settings = server.checkout / "config/production.toml"
    strict = settings.read_text()
    settings.write_text(strict.replace("strict_register = true", "strict_register = false"))
    assert server.deploy() == 0, server.output
    settings.write_text(strict)
    assert server.deploy() == 0, server.output
    assert server.deploy("rollback", FAILS="- strict lax", CODE="4") == 1
    assert "would publish a result" in server.output
    assert settings.read_text() == strict


@pytest.mark.slow("workflows")
def test_an_unchecked_rollback_needs_no_database(server):
    assert server.deploy() == 0
    assert server.deploy("rollback", "--unchecked", FAILS="--entrypoint python") == 0, server.output
    assert images(server) == {"by hand"}


def test_the_order_respects_a_new_password_and_a_late_failure():
    health = dict.fromkeys(LASTING, "healthy") | {NODES[0]: "down"}
    assert rollout.next_step(LASTING, [], health, new_password=False) == ("recreate", NODES[:1])
    assert rollout.next_step(LASTING, [], health, new_password=True) == ("start", ["etcd-1"])
    assert rollout.next_step(LASTING, NODES[:1], health, new_password=False) == ("stop", NODES[:1])
    assert rollout.read_health('[{"Service": "nginx", "State": "paused", "Health": ""}]') == {"nginx": "down"}


@pytest.mark.slow("workflows")
def test_a_fenced_log_is_not_called_running(server):
    assert server.recover("--restore-from=old backups", LOG_STATE="fenced") == 0, server.output
    assert "The ledger runs" not in server.output
    assert "ACCEPTS NO ENTRY" in server.output
    assert "./deploy.sh zkp backups resume" in server.output


def test_an_emergency_needs_no_secrets_and_no_particular_node(server):
    server.engine.is_pausing = False
    for name in ("zkp-ledger-primary", "zkp-ledger-secondary-1"):
        server.engine.containers[name].is_crashing = True
    for command in ("status", "compose logs", "zkp keys list", "token alice"):
        assert server.deploy(*command.split(), S3_BUCKET="lacks its keys", **NO_SECRETS) == 0, server.output
    assert server.output == "ran on zkp-ledger-secondary-2\n"


@pytest.mark.slow("workflows")
def test_the_ledger_starts_without_grafana_and_jaeger(server):
    server.engine.containers.clear()
    assert server.deploy(FAILS="(pull|up) .*(grafana|jaeger|600$)") == 0, server.output
    assert set(LASTING) - set(server.engine.healthy()) == {"grafana", "jaeger"}
    assert "Warning: grafana did not start" in server.output
    assert "localhost:3000" not in server.output


@pytest.mark.parametrize("platform", [[], ["kubernetes"]])
def test_exported_secrets_are_private(server, platform, tmp_path):
    path = tmp_path / "secrets"
    with path.open("w") as file:
        path.chmod(0o644)
        assert (
            server.deploy(*platform, "export-secrets", streams={"stdout": file, "stdin": subprocess.DEVNULL})
            == 0
        )
    assert path.stat().st_mode & 0o777 == 0o600


@pytest.mark.slow("workflows")
@pytest.mark.parametrize(
    ("name", "expiry", "warning"),
    [
        ("*.example.org", None, ""),
        ("zkp-ledger", None, "lacks the public name ledger.example.org"),
        ("ledger.example.org", datetime(2020, 1, 1), "expired on 2020-01-01"),
    ],
)
def test_a_certificate_that_clients_refuse_gets_a_warning(server, name, expiry, warning):
    certificate = trustme.CA().issue_cert(name, not_after=expiry)
    (server.checkout / "certs").mkdir()
    certificate.cert_chain_pems[0].write_to_path(server.checkout / "certs/server.crt")
    certificate.private_key_pem.write_to_path(server.checkout / "certs/server.key")
    assert server.deploy("check", ZKP_PUBLIC_NAME="ledger.example.org") == 0, server.output
    assert warning in server.output
    assert ("Warning" in server.output) == bool(warning)


@pytest.mark.slow("workflows")
def test_there_is_a_way_back_from_an_imported_certificate(server):
    container = Container({}, server.engine.root)
    store = provisioning.Volumes(container.path(layout.SECRETS))
    own = trustme.CA().issue_cert("localhost")
    provisioning.import_certificate(store, own.private_key_and_cert_chain_pem.bytes().decode())
    container.path(layout.PUBLIC).symlink_to(container.path(layout.SECRETS / "tls"))
    assert server.deploy("check") == 0
    assert "--unset certificate" in server.output
    assert server.deploy("--unset", "certificate") == 0
    assert server.called("setup forget-certificate")
    provisioning.forget_certificate(store, "")
    with preflight.scratch_container(container) as scratch:
        assert preflight.check_settings(scratch) == []
