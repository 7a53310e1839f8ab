"""The backups of `zkp cluster`, by the commands that the manual prints."""

from __future__ import annotations

import json
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from tests.stories.methods.guides import FOUR_STEPS, guide_blocks
from zkp_nb.cli import run
from zkp_nb.errors import ZkpError
from zkp_nb.server.deploy.local import backups, layout, programs
from zkp_nb.server.deploy.local.cluster import LocalCluster

DOCS = Path(__file__).parents[3] / "docs"
PREVIOUS = os.environ.get("ZKP_NB_PREVIOUS")


def cluster_blocks():
    return re.findall(r"^```sh\n(.*?)^```", (DOCS / "deployment.md").read_text(), re.M | re.S)


def deployment_block(words):
    (block,) = (block for block in cluster_blocks() if words in block)
    return block


def backup_blocks():
    """The manual's commands that back a local cluster up, restore it, and prove on."""
    blocks = cluster_blocks()
    first = blocks.index(deployment_block("zkp cluster backup"))
    return blocks[first : first + 3]


def run_script(blocks, home, python=sys.executable):
    variables = {name: os.environ[name] for name in ("ZKP_NB_PROGRAMS", "PYTHONPATH") if name in os.environ}
    variables |= {"HOME": str(home), "PATH": f"{Path(python).parent}:{os.environ['PATH']}"}
    script = "\n".join(blocks).replace(" && ", "\n")  # `bash -e` ignores a failure on the left of `&&`
    subprocess.run(["bash", "-ec", script], cwd=home, env=variables, check=True)


def pay_gap_on_the_cluster(*before_the_manual):
    """The four steps, with the commands that deployment.md puts before its third step."""
    prepare, agree, sign, prove, check = (code for _, code in guide_blocks(FOUR_STEPS))
    prepare = prepare.removeprefix(". .venv/bin/activate\n").replace("mktemp -d", "mktemp -d -p ~")
    connect = deployment_block("ZKP_NB_PROVER=remote")
    return [f"cd '{DOCS.parent}'", prepare, agree, sign, *before_the_manual, connect, prove, check]


@pytest.mark.timeout(1800)  # it starts a cluster twice, beside the drill and other jobs
def test_the_manual_restores_every_acknowledged_entry(home, capsys):
    failover = deployment_block("zkp cluster kill primary")
    back_up, restore, prove_on = backup_blocks()
    too_early = "! zkp prove loans.csv --claim 'max(\"amount\")' 2> fenced.txt"
    restore = restore.replace("zkp cluster resume", f"{too_early}\nzkp cluster resume")
    script = [
        failover, back_up, "zkp log --json > acknowledged.json",
        restore, "zkp log --json > restored.json",
        prove_on, "zkp log --json > final.json",
    ]  # fmt: skip
    run_script(script, home)
    acknowledged, restored, final = (
        json.loads((home / f"{name}.json").read_text()) for name in ("acknowledged", "restored", "final")
    )
    assert restored == acknowledged == final[-len(acknowledged) :]  # newest first
    assert len(final) > len(acknowledged) >= 4
    assert "may be incomplete and accepts no entries" in (home / "fenced.txt").read_text()

    cluster = LocalCluster(home / "zkp-cluster")
    metrics = backups.read_metrics(cluster.folder / cluster.require_primary())
    assert 'zkp_backup_drill_time_seconds{repository="local"}' in metrics

    prove = "ZKP_NB_PROVER=remote zkp prove payroll.handover > ~/other-setup.txt"
    run_script(pay_gap_on_the_cluster(f"(cd ../employer; . ~/zkp-cluster/client.env; {prove})"), home)
    assert "Wrote pay_gap.result" in (home / "other-setup.txt").read_text()
    with cluster.connect() as session:
        assert session.execute("SELECT DISTINCT state FROM jobs").fetchall() == [("succeeded",)]

    def refusal(*words, folder=cluster.folder):
        assert run(["cluster", *words, f"--folder={folder}"]) == 1
        return capsys.readouterr().err

    source = f"--restore-from={cluster.backup_folder}"
    assert "There is a cluster" in refusal("restore", source)
    assert "a second copy would fork" in refusal("restore", source, folder=home / "copy")
    assert "while the cluster runs" in refusal("up", "--no-backups")
    cluster.stop()
    assert "There is no backup" in refusal(
        "restore", source, "--to-time=2020-01-01T00:00Z", folder=home / "copy"
    )
    assert not any((home / "copy").iterdir())
    for machine in cluster.machines:
        shutil.rmtree(cluster.folder / machine)
    assert "an empty one would fork" in refusal("up")


@pytest.mark.skipif(not PREVIOUS, reason="set ZKP_NB_PREVIOUS to the Python of the previous release")
@pytest.mark.timeout(1800)
def test_an_update_is_rolled_back_with_every_entry(home):
    """The clients stay on the previous release, as the manual says."""
    cluster = f"'{sys.executable}' -m zkp_nb.cli cluster"
    back_up, _, prove_on = backup_blocks()
    script = [
        back_up, "zkp cluster down",
        f"{cluster} up", "zkp prove loans.csv --claim 'sum(\"amount\")'", f"{cluster} backup",
        "zkp log --json > updated.json", f"{cluster} down",
        "zkp cluster up", prove_on, "zkp cluster backup", "zkp log --json > final.json",
    ]  # fmt: skip
    run_script(
        [block.replace("cluster up", "cluster up --no-monitoring") for block in script], home, PREVIOUS
    )
    updated, final = (json.loads((home / f"{name}.json").read_text()) for name in ("updated", "final"))
    assert len(updated) == 4
    assert final[1:] == updated  # newest first


def test_a_postgresql_that_pgbackrest_does_not_know_is_named(home):
    cluster, warnings = LocalCluster.create(home / "cluster"), []
    data = cluster.folder / "ledger-1" / layout.DATA
    initdb = programs.postgres_folder(None, backups=False) / "initdb"
    programs.run([str(initdb), "--no-sync", str(data)], {}).check_returncode()
    with (data / "global/pg_control").open("r+b") as control:
        control.seek(8)
        control.write((9900).to_bytes(4, sys.byteorder))  # the control version of no release so far
    message = r"pgBackRest 2\.\S+ cannot back up PostgreSQL \d+\."
    with pytest.raises(ZkpError, match=message):
        backups.configure(cluster, True, None, warnings.append)
    assert not backups.configure(cluster, None, None, warnings.append).has_backups
    assert re.match(f"This cluster has no backups. {message}", *warnings)


def test_a_new_cluster_leaves_earlier_backups_alone_and_remembers_its_choice(home):
    former = backups.configure(LocalCluster.create(home / "cluster"), None, None, pytest.fail)
    assert former.backup_folder.stat().st_mode & 0o777 == 0o700
    shutil.rmtree(former.folder)
    cluster = LocalCluster.create(home / "cluster")
    for folder, message in ((former.backup_folder, "another cluster"), (cluster.folder / "in", "overlaps")):
        with pytest.raises(ZkpError, match=message):
            backups.configure(cluster, None, folder, pytest.fail)
    for wanted, enabled in ((None, True), (False, False), (None, False), (True, True)):
        cluster = backups.configure(cluster, wanted, None, pytest.fail)
        assert (cluster.has_backups, cluster.backup_folder) == (enabled, home / "cluster-backups-2")
