"""deploy.sh and disaster-recovery.sh, with stand-ins that record the calls of docker and kubectl."""

import re
import subprocess
import sys
from pathlib import Path

import pytest
import yaml

from tests.server.containers.scripts_helpers import AWKWARD, ROOT, SECRETS, serving
from tests.server.services import program
from zkp_nb.server.deploy.containers import manifests

S3 = {"S3_ENDPOINT": "https://127.0.0.1:1", "S3_BUCKET": "b", "S3_ACCESS_KEY": "a", "S3_SECRET_KEY": "s3cret"}
REGION = "topology.kubernetes.io/region"
RUNNING = "postgres-primary postgres-standby zkp-ledger-primary"


pytestmark = pytest.mark.skipif(sys.platform != "linux", reason="the scripts run on Linux")


@pytest.fixture
def server(tmp_path):
    with serving(tmp_path) as server:
        server.engine.start_by_hand(SECRETS, RUNNING.split())
        yield server


def test_deploy_sh_keeps_every_variable_that_the_manifests_read(server):
    assert server.deploy("--unset", "NOTHING") == 1
    kept = set(re.search(r"They are: (.*)", server.output)[1].split())
    files = manifests.generated()
    read = re.findall(r"\$\{(\w+):-|(\w+): null$", files.pop("docker-compose.production.yml"), re.MULTILINE)
    assert {"".join(names) for names in read} - kept - SECRETS.keys() == {
        "ZKP_REVISION",
        "ZKP_IMAGE_TAG",
        "ZKP_CERTIFICATE",
    }
    assert server.deploy("kubernetes", "--unset", "NOTHING") == 1
    kept = set(re.search(r"They are: (.*)", server.output)[1].split())
    assert set(re.findall(r"name: zkp-ledger-options\s+key: (\w+)", "".join(files.values()))) == kept - {
        "ZKP_REGISTRY",
        "ZKP_TAG",
    }


@pytest.mark.slow("workflows")
def test_settings_stay_until_they_are_unset(server):
    given = S3 | {"SLACK_WEBHOOK_URL": AWKWARD, "PAGERDUTY_ROUTING_KEY": "key"}
    assert server.deploy(**given) == 0
    saved = server.saved()
    assert saved.keys() == given.keys()
    assert (server.checkout / ".env").stat().st_mode & 0o077 == 0
    assert "s3cret" not in server.output + "".join(server.calls)
    for variables in ({}, given, {"S3_BUCKET": ""}):
        assert (server.deploy(**variables), server.saved()) == (0, saved)
        assert re.findall(r"^(\w+): S3_ENDPOINT S3_BUCKET .* SLACK", server.output, re.MULTILINE) == ["Kept"]
    assert server.deploy("--unset", "SLACK_WEBHOOK_URL", S3_BUCKET="c") == 0
    assert "Changed: S3_BUCKET\nRemoved: SLACK_WEBHOOK_URL\n" in server.output
    assert server.saved() == S3 | {"S3_BUCKET": "c", "PAGERDUTY_ROUTING_KEY": "key"}


@pytest.mark.slow("server", one_in=3)
@pytest.mark.parametrize(
    ("arguments", "variables", "message"),
    [
        (["--unset=S3_SECRET_KEY"], {}, "S3_SECRET_KEY is not set"),
        (["--unset=S3_BUCKET"], S3, "S3_BUCKET is still exported"),
        (["up", "--unset"], {}, "needs a value"),
        ([], {"BACKUP_PASSPHRASE": "q" * 16}, "differs from the stored one"),
        (["--unset=BACKUP_PASSPHRASE"], {"BACKUP_PASSPHRASE": "short"}, "at least 16"),
        ([], {"ZKP_LEDGER_PROMETHEUS_PORT": "9091"}, "uses for something else"),
        ([], {"ZKP_LEDGER_PROMETHEUS_PORT": "0"}, "not a port"),
        ([], {"ZKP_BACKUP_FOLDER": "backups"}, "must begin with"),
    ],
)
def test_a_refused_setting_changes_nothing(server, arguments, variables, message):
    saved = S3 | {"BACKUP_PASSPHRASE": "p" * 16}
    (server.checkout / ".env").write_text("".join(f"{name}={value}\n" for name, value in saved.items()))
    assert server.deploy(*arguments, **variables) == 1
    assert message in server.output
    assert (server.saved(), server.called("^(up|run) ")) == (saved, [])


@pytest.mark.slow("workflows")
@pytest.mark.parametrize("command", ["up", "down"])
def test_settings_that_only_the_containers_have_are_taken_over(server, command):
    server.engine.start_by_hand(S3 | SECRETS)
    assert server.deploy(command, PUBLISHED="4443") == 0
    assert server.saved() == S3 | {"ZKP_HTTPS_PORT": "4443"}


def test_an_imported_passphrase_is_kept(server):
    assert server.deploy("import-secrets", text="p" * 16) == 0
    assert server.saved() == {"BACKUP_PASSPHRASE": "p" * 16}


@pytest.mark.slow("workflows")
def test_backups_are_carried_over_before_and_after_the_servers_are_replaced(server):
    assert server.deploy() == 0
    steps = server.called("backup-folder$|^up .*postgres")
    assert steps[0].endswith("backup-folder")
    # The last step also runs what the servers depend on.
    assert [step for step in steps if "--no-deps" not in step] == steps[-1:]


@pytest.mark.slow("workflows")
def test_no_new_database_starts_beside_backups(server):
    assert server.deploy(EMPTY="postgres-") == 1
    assert "has backups, but the stack has no database" in server.output
    assert (server.checkout / ".deploy/current").exists()
    assert "rollback" not in server.output
    assert server.called("^up |setup setup") == []
    assert server.deploy(EMPTY="postgres-(primary|standby) ") == 0
    assert server.recover("--restore-from=old backups", EMPTY="postgres-") == 0


@pytest.mark.slow("server")
@pytest.mark.parametrize(
    ("states", "advice"),
    [
        ("empty empty empty", "Restore it from the backups: ./deploy.sh restore"),
        ("empty standby copy", "if the server has more:\n  ./deploy.sh restore"),
        ("empty stopped stopped", ""),
        ("empty empty primary", ""),
        ("new empty empty", ""),
    ],
)
def test_lost_disks_get_advice_and_no_rollback(server, states, advice):
    be_impatient(server)
    assert server.deploy(STATES=states) == bool(advice)
    assert advice in server.output
    assert not advice or "rollback" not in server.output
    assert "pg_ctl promote" not in server.output


def be_impatient(server):
    script = server.checkout / "scripts/deploy/checks.sh"
    script.write_text(script.read_text().replace("database_patience=35", "database_patience=1"))


@pytest.mark.slow("workflows")
@pytest.mark.parametrize(
    ("states", "advice"),
    [
        ("empty empty empty", "Restore it from the backups: ./deploy.sh kubernetes restore"),
        ("copy empty standby", "if the server has more:\n  ./deploy.sh kubernetes restore"),
        ("standby empty standby", ""),
    ],
)
def test_lost_volumes_get_advice_on_kubernetes(server, states, advice):
    be_impatient(server)
    functions = (server.checkout / "deploy.sh").read_text().partition("\ncommand=")[0]
    script = server.checkout / "update.sh"
    script.write_text(f'{functions}\ndeploy+=" kubernetes"\nupdate_workload statefulset/postgres true')
    script.chmod(0o755)
    assert server.run("update.sh", STATES=states) == bool(advice)
    assert advice in server.output


@pytest.mark.slow("workflows")
def test_a_host_folder_is_mounted_and_checked_before_anything_stops(server):
    time = "2027-01-31T14:05:00Z"
    assert server.recover("--restore-from=old backups", "--to-time", time, "--backup=LABEL") == 0
    run = f"run --rm --no-deps -T --volume {server.folder}/old backups:/opt/zkp-ledger/restore:ro,z postgres-primary"
    options = f"--to-time={time} --backup=LABEL --restore-from=/opt/zkp-ledger/restore"
    assert server.called("restore-from|^stop|archive-wal|set-aside") == [
        f"{run} check-backup {options}",
        "stop zkp-ledger-primary",
        "run --rm --no-deps -T postgres-primary archive-wal",
        "stop postgres-primary postgres-standby",
        f"{run} restore {options}",
        "run --rm --no-deps -T postgres-standby set-aside",
        "run --rm --no-deps -T postgres-standby-2 set-aside",
    ]


@pytest.mark.slow("workflows")
def test_a_folder_of_wal_is_mounted_for_the_trial_and_the_restore(server):
    assert server.deploy("restore", "--wal-from", "absent") == 1
    assert "There is no folder absent" in server.output
    assert server.called("^stop|check-backup") == []
    assert server.deploy("restore", "--wal-from", "old backups") == 0, server.output
    mounted = f"--volume {server.folder}/old backups:/opt/zkp-ledger/wal:ro,z postgres-primary"
    assert len(server.called(f"{mounted} (check-backup|restore) --wal-from=/opt/zkp-ledger/wal ")) == 2
    inside = "--wal-from=/opt/zkp-ledger/backups/pg_wal"
    assert server.deploy("restore", inside) == 0
    assert len(server.called(f"-T postgres-primary (check-backup|restore) {inside} ")) == 2

    assert server.deploy("kubernetes", "restore", "--wal-from", "old backups") == 1
    assert inside in server.output
    assert server.called("^scale|^create") == []
    assert server.deploy("kubernetes", "restore", "--restore-from=pvc://backups-postgres-0", inside) == 0
    assert len(server.called(f"^patch .*{inside}")) == 2


@pytest.mark.slow("workflows")
@pytest.mark.parametrize(
    ("location", "fails", "message"),
    [
        ("absent", "", "There is no folder absent"),
        ("s3://b", "", "Export S3_ENDPOINT"),
        ("old backups", "setup authority", "import-secrets"),
        ("old backups", "check-backup", "Nothing was stopped"),
    ],
)
def test_a_bad_location_stops_nothing(server, location, fails, message):
    assert server.recover(f"--restore-from={location}", FAILS=fails, BACKUP_PASSPHRASE="w" * 16) == 1
    assert message in server.output
    assert server.called("^stop |^up (?!.*--no-recreate etcd-1 etcd-2 etcd-3$)") == []
    assert not (server.checkout / ".env").exists()
    assert not (server.checkout / ".deploy").exists()


@pytest.mark.slow("workflows")
@pytest.mark.parametrize(
    ("local", "in_s3", "chosen"),
    [((9, 3), (10, 2), "s3://b"), ((9, 2), (9, 3), "s3://b"), ((9, 2), None, "/opt/zkp-ledger/backups")],
)
def test_a_restore_takes_the_longest_history(server, local, in_s3, chosen):
    server.engine.trials = {"/opt/zkp-ledger/backups": local, "s3://b": in_s3}
    assert server.recover(**S3) == 0, server.output
    assert [call.split("=")[-1] for call in server.called("primary restore")] == [chosen]


@pytest.mark.slow("workflows")
def test_a_restore_gets_the_checkpoints_of_the_servers(server):
    assert server.deploy("restore", SURVIVORS="- 7 -", FAILS="standby-2 read-server") == 0, server.output
    assert "postgres-standby-2 cannot be read" in server.output
    assert "pg_ctl promote" not in server.output
    notes = "--survivor=postgres-standby:aG9tZQ== --survivor=postgres-standby:dGVhbQ== --restore-from"
    assert len(server.called(f"primary (check-backup|restore) {notes}")) == 2


@pytest.mark.slow("workflows")
def test_a_promotion_is_offered_only_if_no_backup_passes(server):
    server.engine.trials = {"/opt/zkp-ledger/backups": None}
    assert server.deploy("restore") == 1
    assert "pg_ctl promote" not in server.output
    assert server.deploy("restore", SURVIVORS="9 10 -") == 1
    assert "postgres-standby has published 10 entries" in server.output
    assert (
        "./deploy.sh compose exec postgres-standby pg_ctl promote -D /opt/zkp-ledger/data/" in server.output
    )
    assert server.called("^stop|primary restore") == []

    # Without any running service, a named location otherwise gets no trial.
    server.engine.containers.clear()
    assert server.deploy("restore", "--restore-from=/opt/zkp-ledger/backups", SURVIVORS="9 10 -") == 1
    assert "first try all of them: ./deploy.sh restore" in server.output
    assert server.called("primary restore") == []


@pytest.mark.slow("workflows")
@pytest.mark.parametrize(
    ("survivors", "promoted"), [("10 10 10", "postgres-standby"), ("9 9 10", "postgres-standby-2")]
)
def test_of_equal_servers_the_holder_of_the_lock_is_promoted(server, survivors, promoted):
    server.engine.trials = {"/opt/zkp-ledger/backups": None}
    assert server.deploy("restore", SURVIVORS=survivors, LEADER="postgres-standby") == 1
    assert f"compose exec {promoted} pg_ctl promote" in server.output


@pytest.mark.slow("workflows")
def test_a_stopped_pod_is_read_from_its_volume(server):
    servers = {"PUBLISHED": "Published: 9 YQ==", "STOPPED": "postgres-2", "ON_VOLUME": "Published: 10 Yg=="}
    assert server.recover("--kubernetes", FAILS="check-backup", **servers) == 1
    assert len(server.called('^patch .*"read-server", "--only-volume".*data-postgres-2')) == 1
    assert server.called(
        '^patch .*"check-backup", .*"--survivor=postgres-1:YQ==", "--survivor=postgres-2:Yg=="'
    )
    assert "kubectl --namespace zkp-ledger exec postgres-2 -- pg_ctl promote" in server.output
    assert server.called("^scale") == []
    assert server.recover("--kubernetes", FAILS="read-server", **servers) == 0, server.output
    assert "postgres-2 cannot be read" in server.output


def test_a_refused_restore_keeps_the_nodes_of_a_stopped_database(server):
    assert server.recover("--kubernetes", SERVERS="0", FAILS="check-backup") == 1
    assert "Nothing was stopped" in server.output
    applied = (server.folder / "applied").read_text()
    for name, number in {"postgres": 0, "zkp-ledger-primary": 1, "zkp-ledger-secondary": 5}.items():
        workload = rf"kind: (?:StatefulSet|Deployment)\nmetadata:\n  name: {name}\n.*?\n  replicas: (\d+)"
        assert re.findall(workload, applied, re.DOTALL) == [str(number)]


def test_listing_the_backups_stops_nothing(server):
    server.engine.trials = {"s3://b": (12, 3)}
    assert server.recover("--list", **S3) == 0, server.output
    assert "s3://b: 12 entries on timeline 3" in server.output
    assert server.called("^stop|primary restore|setup setup") == []
    assert server.recover("--list", "--kubernetes") == 0, server.output
    assert re.findall(r"^(\S+//\S+): 1 entries", server.output, re.MULTILINE) == [
        *(f"pvc://backups-postgres-{number}" for number in range(3)),
        "s3://x",
    ]
    assert server.called("^scale") == []


@pytest.mark.parametrize("registry_secret", ["", "Secret"])
def test_a_small_manifest_keeps_the_operators_choices(registry_secret):
    script = (
        f"source scripts/deploy/kubernetes.sh; size=small revision=7 has_registry_secret={registry_secret}"
    )
    script += "; render k8s/30-postgres.yaml 0"
    variables = {"PATH": f"{Path(program('kubectl')).parent}:/usr/bin:/bin", "ZKP_TAG": "2"}
    rendered = yaml.safe_load_all(subprocess.check_output(["bash", "-ec", script], cwd=ROOT, env=variables))
    (spec,) = (manifest["spec"] for manifest in rendered if manifest["kind"] == "StatefulSet")
    pod = spec["template"]["spec"]
    assert (spec["replicas"], pod["containers"][0]["image"]) == (0, "zkp-dataset-ledger-services:2")
    assert spec["template"]["metadata"]["annotations"] == {"zkp-ledger/revision": "7"}
    assert pod["containers"][0]["resources"]["requests"]["cpu"] == "100m"
    assert ("imagePullSecrets" in pod) == bool(registry_secret)


@pytest.mark.slow("server", one_in=2)
@pytest.mark.parametrize("size", ["standard", "small"])
def test_three_regions_each_get_one_database_server_and_one_member_of_etcd(size):
    script = f"source scripts/deploy/kubernetes.sh; size={size} regions=3"
    script += "; for name in postgres etcd nginx zkp-ledger-secondary; do render k8s/30-$name.yaml; done"
    variables = {"PATH": f"{Path(program('kubectl')).parent}:/usr/bin:/bin"}
    rendered = yaml.safe_load_all(subprocess.check_output(["bash", "-ec", script], cwd=ROOT, env=variables))
    specs = {item["metadata"]["name"]: item["spec"] for item in rendered if "template" in item["spec"]}
    pods = {name: spec["template"]["spec"] for name, spec in specs.items()}
    for name in ("postgres", "etcd"):
        (rule,) = pods[name]["affinity"]["podAntiAffinity"]["requiredDuringSchedulingIgnoredDuringExecution"]
        assert (rule["topologyKey"], rule["labelSelector"]) == (REGION, specs[name]["selector"])
    for name in ("nginx", "zkp-ledger-secondary"):
        rule = pods[name]["topologySpreadConstraints"][-1]
        assert rule["topologyKey"] == REGION
        assert (
            rule["labelSelector"]["matchLabels"].items()
            <= specs[name]["template"]["metadata"]["labels"].items()
        )
    assert specs["nginx"]["replicas"] == 3
    assert {"name": "ZKP_REGIONS", "value": "3"} in pods["postgres"]["containers"][0]["env"]


@pytest.mark.parametrize(
    ("variables", "refusal"),
    [
        ({"REGIONS": "a b c"}, ""),
        ({"REGIONS": "a b a"}, "in fewer than three regions"),
        ({"REGIONS": "a b c", "S3_REGION": "b"}, "would be lost with the region b"),
        ({"REGIONS": "a b c", "S3_REGION": "b", "S3_REPLICATED": "true"}, ""),
        ({"ZKP_REGIONS": "2"}, "neither 1 nor 3"),
        ({"DATABASE": "present"}, "its volumes cannot move"),
    ],
)
def test_a_layout_that_needs_one_region_is_refused(server, variables, refusal):
    given = S3 | {"ZKP_REGIONS": "3", "DATABASE": ""} | variables
    assert server.deploy("kubernetes", "check", **given) == bool(refusal), server.output
    assert refusal in server.output
    assert bool(server.called("^apply")) != bool(refusal)


def test_an_image_that_cannot_compare_a_backup_restores_nothing(server):
    assert server.recover("--kubernetes", TRIAL="It can be restored from.") == 1
    assert "Export the ZKP_TAG" in server.output
    assert server.called("^scale") == []


@pytest.mark.parametrize(
    ("version", "code"), [("3.2.57(1)-release", 1), ("4.3.48", 1), ("4.4.20", 0), ("10.0.1", 0)]
)
def test_an_old_bash_is_refused(version, code):
    command = ["bash", "-c", f'BASH_VERSION="{version}"; source "$0" --help', ROOT / "deploy.sh"]
    done = subprocess.run(command, capture_output=True, text=True)
    assert (done.returncode, "needs bash 4.4" in done.stderr) == (code, bool(code))


@pytest.mark.slow("workflows")
@pytest.mark.parametrize(
    ("fails", "code", "starts"),
    [
        (" stop ", "1", True),
        ("primary restore", "1", True),
        ("primary restore", "3", False),
        ("set-aside", "1", False),
    ],
)
def test_the_stack_starts_again_unless_its_data_was_replaced(server, fails, code, starts):
    assert server.recover("--restore-from=/opt/zkp-ledger/backups", FAILS=fails, CODE=code) != 0
    assert (server.calls[-1] == f"up --detach --no-deps --no-recreate {RUNNING}") == starts
    assert ("Run this restore again" in server.output) != starts


@pytest.mark.slow("server", one_in=3)
@pytest.mark.parametrize(
    ("location", "fails", "code", "replicas"),
    [
        ("s3://b", "", "", "000315"),
        ("/a/folder", "", "", ""),
        ("pvc://absent", "", "", ""),
        ('s3://b"', "", "", ""),
        ("s3://b", "check-backup", "1", ""),
        ("s3://b", "restore", "1", "000315"),
        ("s3://b", "restore", "3", "000015"),
        ("pvc://backups-postgres-1", "set-aside", "1", "000015"),
    ],
)
def test_kubernetes_starts_again_unless_its_data_was_replaced(server, location, fails, code, replicas):
    status = server.recover("--kubernetes", f"--restore-from={location}", FAILS=fails, CODE=code)
    assert (status == 0) == (location == "s3://b" and not fails), server.output
    assert "".join(call[-1] for call in server.called("^scale ")) == replicas


def test_the_drill_of_a_region_gets_the_commands_of_its_platform(server):
    """In place of `zkp`, a script runs both commands."""
    for name, text in {
        "zkp": 'sh -c "$4" && sh -c "$6"',
        "ansible-playbook": 'echo "$#: $*" >>"$HOME/calls"',
    }.items():
        (server.folder / "bin" / name).write_text(f"#!/bin/sh\n{text}\n")
        (server.folder / "bin" / name).chmod(0o755)
    assert server.recover("--drill-region=west", "--inventory", "my hosts.yml", "--", "-v") == 0
    playbook = f"8: -i my hosts.yml -v -e drill_region=west {server.checkout}/deploy/region.yml --tags"
    assert server.calls == [f"{playbook} take-out", f"{playbook} bring-back"]
    assert server.recover("--drill-region=west", "--kubernetes") == 1
    assert f"No machine has the label {REGION}=west" in server.output
    assert server.called("taint|delete") == []
    assert server.recover("--drill-region=west") == 2
