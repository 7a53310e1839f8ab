"""The backups of a single node, and the recovery script. tests/server/backups has those of a cluster."""

from __future__ import annotations

import asyncio
import os
import shutil
import sqlite3
import subprocess
import time
from collections.abc import Callable
from contextlib import closing
from datetime import UTC, datetime, timedelta
from pathlib import Path

import httpx
import pytest
import yaml

from tests.server import services
from tests.server.conftest import JWT_SECRET, body_of, check_proof, client_of, make_record
from tests.server.work import commit_request, loans
from zkp_nb.cli import run
from zkp_nb.errors import ZkpError
from zkp_nb.ledger import DatasetEntry, Ledger
from zkp_nb.server import Settings, create_app
from zkp_nb.server.backup import backup as copy_node
from zkp_nb.server.backups import config
from zkp_nb.server.backups.config import BackupError
from zkp_nb.server.backups.pgbackrest import archive_parameters, configure
from zkp_nb.server.backups.programs import ProgramFailed, Rclone
from zkp_nb.server.backups.scheduler import Scheduler
from zkp_nb.server.backups.single import SinglePlan, snapshots
from zkp_nb.server.deploy.configuration import Configuration
from zkp_nb.server.deploy.drill.s3 import s3_server, variables_of
from zkp_nb.server.deploy.topology import Topology
from zkp_nb.server.settings import BackupSection
from zkp_nb.verification.known import KnownLogs

pytestmark = pytest.mark.anyio

SCRIPT = Path(__file__).parents[2] / "scripts/disaster-recovery.sh"


async def append(client: httpx.AsyncClient, name: str) -> int:
    answer = await client.post("/api/v1/entries", json=body_of(DatasetEntry(record=make_record(name))))
    assert answer.status_code == 201, answer.text
    return int(answer.json()["index"])


async def upload(client: httpx.AsyncClient, secret: bytes) -> None:
    """Begin to upload a table, so that what has come stays where it is."""
    request, _ = commit_request(loans())
    job = await client.post("/api/v1/jobs", json=request)
    headers = {
        "Upload-Offset": "0",
        "Tus-Resumable": "1.0.0",
        "Content-Type": "application/offset+octet-stream",
    }
    answer = await client.patch(f"{job.headers['Location']}/uploads/0", content=secret, headers=headers)
    assert answer.status_code == 204, answer.text


@pytest.mark.slow("server")
async def test_a_single_node_is_copied_while_it_runs(
    settings: Callable[..., Settings], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    given, copy = settings(), tmp_path / "backups" / "monday"
    monkeypatch.setenv("JWT_SECRET", JWT_SECRET)
    monkeypatch.setenv("ZKP_LEDGER_SERVER__DATA_FOLDER", str(given.server.data_folder))
    async with client_of(create_app(given, verify=check_proof)) as client:
        await append(client, "before")
        await upload(client, b"a row that nobody else may see")
        made = asyncio.create_task(asyncio.to_thread(run, ["backups", "snapshot", str(copy)]))
        size = 1
        while not made.done():
            size = await append(client, f"during {size}") + 1
        assert await made == 0
        assert run(["backups", "snapshot", str(copy)]) == 1  # is never written over
        assert run(["backups", "snapshot", str(tmp_path / "tuesday")]) == 0
    monkeypatch.delenv("ZKP_LEDGER_SERVER__DATA_FOLDER")
    names = [each.name.partition(".")[::2] for each in sorted(copy.iterdir())]
    assert [(name, end.rpartition(".")[2]) for name, end in names] == [
        ("ledger", "key"),
        ("ledger", "sqlite"),
        ("node", "sqlite"),
    ]
    assert os.name == "nt" or {each.stat().st_mode & 0o777 for each in copy.iterdir()} == {0o600}
    assert copy.stat().st_mode & 0o777 == 0o700
    with Ledger.open(copy / "ledger.sqlite") as ledger:
        kept = ledger.check().size
    assert 1 <= kept <= size

    # On a new machine, the log goes on where the backup ends, and the API key is still good.
    elsewhere = settings(server={"data_folder": tmp_path / "new"})
    shutil.copytree(copy, tmp_path / "new")
    async with client_of(create_app(elsewhere, verify=check_proof)) as fresh:
        fresh.headers["Authorization"] = client.headers["Authorization"]
        assert await append(fresh, "later") == kept

    # On its own machine, what was signed since then is remembered.
    async with client_of(create_app(given, verify=check_proof)) as client:
        await append(client, "after")
    for file in Path(given.server.data_folder).glob("ledger.sqlite*"):
        file.unlink()
    shutil.copy(copy / "ledger.sqlite", given.server.data_folder)
    async with client_of(create_app(given, verify=check_proof)) as client:
        answer = await client.post("/api/v1/entries", json=body_of(DatasetEntry(record=make_record("more"))))
        assert answer.json()["type"] == "/problems/log-inconsistent"


def add(folder, name):
    """Appends to the log in a folder; its checkpoint."""
    with Ledger.open(folder / "ledger.sqlite") as ledger:
        ledger.append(DatasetEntry(record=make_record(name)), verifier=check_proof)
        return ledger.checkpoint()


@pytest.fixture
def data(settings, tmp_path):
    """The folder of a stopped node with two logs."""
    create_app(settings(), verify=check_proof).state.node.close()
    folder = tmp_path / "node"
    (folder / "namespaces/team").mkdir(parents=True)
    for each in (folder, folder / "namespaces/team"):
        add(each, "one")
    return folder


def metrics(scheduler):
    samples = (sample for family in scheduler.collect() for sample in family.samples)
    return {(sample.name, sample.labels["repository"]): sample.value for sample in samples}


async def test_a_node_with_backups_enabled_takes_one(settings, tmp_path):
    app = create_app(settings(backup={"enabled": True}), verify=check_proof)
    async with client_of(app), asyncio.timeout(300):
        registry = app.state.node.metrics.registry
        while registry.get_sample_value("zkp_backup_time_seconds", {"repository": "local"}) is None:
            await asyncio.sleep(0.05)
    assert len(list(tmp_path.glob("node/backups/*/ledger.sqlite"))) == 1


def test_the_schedule_and_the_retention_period_are_followed(data):
    plan, now = SinglePlan(BackupSection(schedule="0 2 1 1 *", retention_days=7), data), datetime.now(UTC)
    times = [(now - timedelta(days)).replace(microsecond=0) for days in (20, 8, 6)]
    for made in times:
        (data / f"backups/{made:%Y%m%dT%H%M%SZ}").mkdir(parents=True)
        (data / f"backups/{made:%Y%m%dT%H%M%SZ}/node.sqlite").touch()
    assert list(plan.take("full").values()) == [1, 1]
    plan = plan.repositories["local"]
    assert snapshots(data / "backups") == [*times[1:], plan.verified]
    due = datetime(plan.verified.year + 1, 1, 1, 2, tzinfo=UTC)
    assert (plan.due(plan.verified), plan.due(due)) == (None, "full")


def test_a_backup_with_a_damaged_log_counts_as_failed(data):
    with closing(sqlite3.connect(data / "namespaces/team/ledger.sqlite")) as connection, connection:
        connection.execute("DELETE FROM mentions")
    scheduler = Scheduler(SinglePlan(BackupSection(), data))
    scheduler.look(datetime.now(UTC))
    assert metrics(scheduler) == {
        ("zkp_backup_failed", "local"): 1,
        ("zkp_backup_failures_total", "local"): 1,
    }
    assert not list((data / "backups").iterdir())

    shutil.rmtree(data / "namespaces")
    scheduler.look(datetime.now(UTC) + timedelta(hours=1))
    assert metrics(scheduler)["zkp_backup_failed", "local"] == 0


def test_a_node_restored_on_a_new_machine_starts_only_once_it_is_known_to_be_complete(
    data, settings, tmp_path, monkeypatch, capsys
):
    folders, new = (data, data / "namespaces/team"), tmp_path / "new"
    for number, each in enumerate(folders):
        (tmp_path / f"kept-{number}").write_bytes(add(each, "two"))
    SinglePlan(BackupSection(), data).take("full")
    assert run(["backups", "restore", f"--restore-from={data / 'backups'}", f"--into={new}"]) == 0
    assert capsys.readouterr().out.count("2 entries, consistent") == 2
    with pytest.raises(ZkpError, match="was restored from a backup"):
        create_app(settings(server={"data_folder": new}))

    monkeypatch.setenv("JWT_SECRET", JWT_SECRET)
    monkeypatch.setenv("ZKP_LEDGER_SERVER__DATA_FOLDER", str(new))
    monkeypatch.chdir(tmp_path)
    (tmp_path / "altered").write_bytes((tmp_path / "kept-0").read_bytes().replace(b"\n2\n", b"\n7\n", 1))
    for files, said in ((["altered", "kept-1"], "signature"), (["kept-0"], "Nothing shows that")):
        assert run(["backups", "resume", *files]) == 1
        assert said in capsys.readouterr().err
    assert run(["backups", "resume", "kept-0", "kept-1"]) == 0
    create_app(settings(server={"data_folder": new})).state.node.close()


def test_resume_remembers_a_checkpoint_until_a_restore_has_it(data, tmp_path, monkeypatch, capsys):
    monkeypatch.setenv("JWT_SECRET", JWT_SECRET)
    monkeypatch.setenv("ZKP_LEDGER_SERVER__DATA_FOLDER", str(tmp_path / "new"))
    monkeypatch.chdir(tmp_path)
    for name in ("older", "newer"):
        (tmp_path / name).write_bytes(add(data, name))
        copy_node(data, tmp_path / f"{name} snapshot")

    def restore(name):
        assert run(["backups", "restore", f"--restore-from={name} snapshot", "--into=new", "--replace"]) == 0

    def refuses(name):
        return (
            run(["backups", "resume", name, "--unchecked"]) == 1
            and "but 3 were signed" in capsys.readouterr().err
        )

    restore("older")
    assert refuses("newer")
    assert refuses("older")
    restore("older")
    assert refuses("older")
    shutil.rmtree(next(Path("new").glob("before-*")))  # Its name has only whole seconds.
    restore("newer")
    assert run(["backups", "resume", "older", "--unchecked"]) == 0
    assert not list(Path("new").glob("restored*"))


def test_a_restore_in_place_keeps_the_former_files_and_the_marks(data):
    SinglePlan(BackupSection(), data).take("full")
    add(data, "two")
    assert (
        run(["backups", "restore", f"--restore-from={data / 'backups'}", f"--into={data}", "--replace"]) == 0
    )
    [former] = data.glob("before-*")
    for folder, size in ((data, 1), (former, 2)):
        with Ledger.open(folder / "ledger.sqlite") as ledger:
            assert ledger.check().size == size
    assert (data / "signed.sqlite").exists()


def test_s3_gets_the_logs_but_no_signing_key(data, tmp_path, monkeypatch, capsys):
    services.program("rclone")
    with s3_server(tmp_path / "s3") as bucket:
        for name, value in variables_of(bucket).items():
            monkeypatch.setenv(name, value)
        SinglePlan(config.load(None), data).take("full")
        assert len(list((tmp_path / "s3").rglob("ledger.sqlite"))) == 2
        assert not list((tmp_path / "s3").rglob("*.key"))
        words = ["backups", "restore", "--restore-from=s3://ledger", f"--into={tmp_path / 'new'}"]
        assert run(words) == 1
        assert "--signing-keys" in capsys.readouterr().err
        assert run([*words, f"--signing-keys={data}"]) == 0
    assert add(tmp_path / "new/namespaces/team", "two")


PASSPHRASE = "correct horse battery staple"


def two_snapshots(data):
    """The home log has one entry in the older, and two in the newer."""
    plan = SinglePlan(BackupSection(), data)
    plan.take("full")
    add(data, "two")
    time.sleep(1)  # snapshots are named by the second
    plan.take("full")
    return sorted((data / "backups").iterdir())


@pytest.mark.slow("server")
@pytest.mark.parametrize("shortened", [".", "namespaces/team"])
def test_a_node_restored_to_an_earlier_time_hides_and_expires_no_entry(data, capsys, shortened):
    plan, labels = SinglePlan(BackupSection(), data), ["20200101T000000Z", "20200102T000000Z"]
    for label in labels:
        add(data / shortened, label)
        plan.take("full")
        max((data / "backups").iterdir()).rename(data / "backups" / label)
    with (
        closing(KnownLogs.open(data / "signed.sqlite")) as marks,
        Ledger.open(data / shortened / "ledger.sqlite") as ledger,
    ):
        marks.observe(ledger)
    restore = ["backups", "restore", f"--restore-from={data / 'backups'}", f"--into={data}", "--replace"]
    assert run([*restore, "--to-time=2020-01-01T12:00Z"]) == 0
    if shortened == ".":
        with pytest.raises(BackupError, match="takes no backup"):
            plan.take("full")
        shutil.copytree(
            data / "backups" / labels[0], data / "backups/20200103T000000Z"
        )  # by an earlier release
    else:
        plan.take("full")
    assert len(snapshots(data / "backups")) == 3
    assert run(restore) == 1
    assert f"Add --backup {labels[1]} to restore them" in capsys.readouterr().err
    assert run(["backups", "check", restore[2], f"--backup={labels[1]}"]) == 0
    assert "3 entries" in capsys.readouterr().out


def contents(folder):
    return {file: file.read_bytes() for file in folder.rglob("*") if file.is_file()}


@pytest.mark.slow("server", one_in=2)
@pytest.mark.parametrize("passphrase", ["", PASSPHRASE], ids=["plain", "encrypted"])
def test_a_restore_falls_back_from_a_damaged_snapshot(data, tmp_path, monkeypatch, capsys, passphrase):
    monkeypatch.setenv("BACKUP_PASSPHRASE", passphrase)
    older, newer = two_snapshots(data)
    check = ["backups", "check", f"--restore-from={data / 'backups'}", f"--scratch={tmp_path}"]
    before = contents(tmp_path)
    assert run(check) == 0
    assert "2 entries" in capsys.readouterr().out
    assert run([*check, f"--backup={older.name}"]) == 0
    assert "2 entries" not in capsys.readouterr().out
    assert run([*check, "--backup=20200101T000000Z"]) == 1
    assert "There is no snapshot 20200101T000000Z" in capsys.readouterr().err
    assert contents(tmp_path) == before

    for file, whole in contents(newer).items():
        for damaged in (
            b"",
            whole[: len(whole) // 2],
            bytes(len(whole)),
            whole[:30] + b"\xff" * 99 + whole[129:],
        ):
            file.write_bytes(damaged)
            assert run([*check, f"--backup={newer.name}"]) == 1, file
            assert f"The snapshot {newer.name} is damaged" in capsys.readouterr().err, file
        file.write_bytes(whole)

    (newer / "namespaces/team/ledger.sqlite").unlink()
    assert run(["backups", "restore", check[2], f"--into={tmp_path / 'new'}"]) == 0
    output = capsys.readouterr()
    assert f"Falling back to the older backup {older.name}" in output.err
    assert output.out.count(": 1 entries") == 2


def test_encrypted_snapshots_need_their_passphrase(data, tmp_path, monkeypatch, capsys):
    monkeypatch.setenv("BACKUP_PASSPHRASE", PASSPHRASE)
    _, newer = two_snapshots(data)
    [key] = data.glob("ledger.*.key")
    stored = b"".join(contents(data / "backups").values())
    assert not any(text in stored for text in (b"SQLite", key.read_bytes(), PASSPHRASE.encode()))
    check = ["backups", "check", f"--restore-from={data / 'backups'}"]
    for given, message in (
        ("", "is not set"),
        (PASSPHRASE.upper(), "does not decrypt"),
        ("brief", "at least 16"),
    ):
        monkeypatch.setenv("BACKUP_PASSPHRASE", given)
        assert run(check) == 1
        error = capsys.readouterr().err
        assert message in error
        assert "Falling back" not in error
        assert not given or given not in error
        with pytest.raises(ZkpError, match=message):
            SinglePlan(BackupSection(), data).take("full")

    monkeypatch.setenv("BACKUP_PASSPHRASE", PASSPHRASE)
    hidden = (newer / "namespaces/team").rename(tmp_path / "hidden")
    assert run([*check, f"--backup={newer.name}"]) == 1
    assert "another is missing" in capsys.readouterr().err
    hidden.rename(newer / "namespaces/team")
    shutil.copy(newer / "ledger.sqlite", newer / "namespaces/team")
    assert run([*check, f"--backup={newer.name}"]) == 1
    assert "namespaces/team/ledger.sqlite was changed" in capsys.readouterr().err

    monkeypatch.setenv("JWT_SECRET", JWT_SECRET)
    monkeypatch.setenv("ZKP_LEDGER_SERVER__DATA_FOLDER", str(data))
    assert run(["backups", "snapshot", str(tmp_path / "by hand")]) == 0
    assert b"SQLite" not in b"".join(contents(tmp_path / "by hand").values())
    assert run(["backups", "check", f"--restore-from={tmp_path / 'by hand'}"]) == 0


def test_unencrypted_snapshots_are_used_only_without_a_passphrase(data, monkeypatch, capsys):
    SinglePlan(BackupSection(), data).take("full")
    monkeypatch.setenv("BACKUP_PASSPHRASE", PASSPHRASE)
    with pytest.raises(BackupError, match="began unencrypted"):
        SinglePlan(BackupSection(), data).take("full")
    check = ["backups", "check", f"--restore-from={data / 'backups'}"]
    assert run(check) == 1
    assert "is not encrypted" in capsys.readouterr().err
    monkeypatch.delenv("BACKUP_PASSPHRASE")
    assert run(check) == 0


@pytest.mark.slow("server")
def test_a_failed_download_is_no_reason_to_use_an_older_snapshot(data, tmp_path, monkeypatch, capsys):
    services.program("rclone")
    two_snapshots(data)
    with s3_server(tmp_path / "s3") as bucket:
        for name, value in variables_of(bucket).items():
            monkeypatch.setenv(name, value)
        rclone = Rclone(bucket)
        rclone.run("copy", data / "backups", f"{rclone.root}/snapshots")
        download = Rclone.run

        def fail_once(self, *words):
            monkeypatch.setattr(Rclone, "run", download)
            raise ProgramFailed("rclone failed with exit code 1.", why="503 SlowDown")

        monkeypatch.setattr(Rclone, "run", fail_once)
        check = ["backups", "check", "--restore-from=s3://ledger"]
        assert run(check) == 1
        assert "cannot be copied" in capsys.readouterr().err
        assert run(check) == 0
        assert "2 entries" in capsys.readouterr().out


@pytest.mark.slow("server")
def test_the_folder_and_the_bucket_fail_by_themselves(data, tmp_path, monkeypatch):
    services.program("rclone")
    monkeypatch.setenv("BACKUP_PASSPHRASE", PASSPHRASE)
    monkeypatch.setenv("ZKP_LEDGER_BACKUP__S3_TIMEOUT_SECONDS", "2")
    (data / "backups").touch()  # no folder can be made there
    with s3_server(tmp_path / "s3") as bucket:
        for name, value in variables_of(bucket).items():
            monkeypatch.setenv(name, value)
        scheduler = Scheduler(SinglePlan(config.load(None), data))
        scheduler.look(datetime.now(UTC))
        assert [metrics(scheduler)["zkp_backup_failed", name] for name in ("local", "s3")] == [1, 0]
        assert b"SQLite" not in b"".join(contents(tmp_path / "s3/objects").values())
        assert run(["backups", "check", "--restore-from=s3://ledger", f"--signing-keys={data}"]) == 0
    (data / "backups").unlink()
    scheduler.look(datetime.now(UTC) + timedelta(days=2))
    assert [metrics(scheduler)["zkp_backup_failed", name] for name in ("local", "s3")] == [0, 1]
    assert len(snapshots(data / "backups")) == 1


@pytest.mark.parametrize(
    ("backup", "said"),
    [
        ({"schedule": "daily"}, "five fields"),
        ({"s3_bucket": "b"}, "S3_ENDPOINT"),
        ({"s3_endpoint": "https://localhost:1"}, "S3_BUCKET"),
        ({"s3_endpoint": "https://localhost:1", "s3_bucket": "b"}, "S3_ACCESS_KEY"),
    ],
)
def test_unusable_settings_stop_the_start(settings, monkeypatch, backup, said):
    monkeypatch.delenv("S3_ACCESS_KEY", raising=False)
    with pytest.raises(ZkpError, match=said):
        create_app(settings(backup={"enabled": True} | backup))


def test_a_time_needs_its_zone(tmp_path, capsys):
    words = [f"--restore-from={tmp_path}", f"--into={tmp_path / 'data'}", "--to-time=2027-01-31 14:05"]
    assert run(["backups", "restore", *words]) == 1
    assert "time zone" in capsys.readouterr().err


def test_a_cluster_keeps_30_days_locally_and_90_in_s3(tmp_path, monkeypatch):
    given = {"s3_endpoint": "https://localhost:1", "s3_bucket": "b", "state": "/state"}
    machine = Configuration(Topology.of_machines({"a": "127.0.0.1"}), "a", given)
    (tmp_path / "backup.toml").write_text(machine.render("backup.toml"))
    backup = config.load(tmp_path / "backup.toml")
    assert (backup.schedule, backup.incremental_schedule) == ("0 2 * * *", "0 */6 * * *")
    for name in ("S3_ACCESS_KEY", "S3_SECRET_KEY"):
        monkeypatch.setenv(name, "key")
    places = [
        (backup.folder, backup.retention_days),
        (config.configured_bucket(backup), backup.s3_retention_days),
    ]
    configure(tmp_path / "pgbackrest.conf", places)
    wanted = {"repo1-retention-full=30", "repo2-retention-full=90", "repo2-retention-full-type=time"}
    assert wanted <= set((tmp_path / "pgbackrest.conf").read_text().splitlines())
    parameters = archive_parameters(Path("/state/zkp-backup/pgbackrest.conf"))
    assert yaml.safe_load(machine.render("archive.yml")) == parameters


@pytest.mark.parametrize(
    ("words", "code", "said"),
    [
        (
            ["--restore-from=a b", "--to-time", "T", "--into=d"],
            0,
            "--restore-from=a b --to-time T --into d --replace",
        ),
        (["--restore-from=a", "--timeline=2", "--into=d"], 0, "--restore-from=a --timeline 2 --into d"),
        (["--into", "d"], 2, "--restore-from is missing"),
        (["--restore-from=a", "--to-time"], 2, "--to-time needs a value"),
        (["--restore-from=a", "--to-tim=T"], 2, "not an option"),
    ],
)
def test_the_recovery_script_reads_its_options(words, code, said):
    ended = subprocess.run([SCRIPT, *words], env=os.environ | {"ZKP": "echo"}, capture_output=True, text=True)
    assert ended.returncode == code
    assert said in ended.stdout + ended.stderr
