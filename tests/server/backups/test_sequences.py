"""Random sequences of an operator's commands on a local cluster. None may cost an acknowledged entry.

`ZKP_NB_DEEP=1` runs long sequences from new seeds, and `ZKP_NB_SEQUENCES=SEED:STEPS,...` names them.
"""

from __future__ import annotations

import os
import random
import re
import time
from datetime import UTC, datetime

import pytest

from tests.conftest import DEEP
from tests.server.backups.conftest import keeping_one_backup, stored_files, until
from zkp_nb.cli import run
from zkp_nb.server.deploy.drill.team import Team
from zkp_nb.server.deploy.local.cluster import LocalCluster
from zkp_nb.server.deploy.local.layout import BACKUP_METRICS

# For each state, the possible steps and the state after each. A "whole" or "short" copy is fenced.
STEPS = {
    "signing": {"append": "signing", "backup": "signing", "expire": "signing", "restart": "signing", "delete": "lost"},
    "lost": {"restore": "whole, stopped", "restore_to_time": "short, stopped"},
    "whole, stopped": {"start": "whole", "delete": "lost"},
    "short, stopped": {"start": "short", "delete": "lost"},
    "whole": {"append": "whole", "expire": "whole", "restart": "whole", "resume": "signing", "delete": "lost"},
    "short": {"append": "short", "expire": "short", "resume": "short", "delete": "lost"},
}  # fmt: skip
WEIGHTS = {"start": 5, "resume": 3, "append": 2, "delete": 2}
SHORT = "12663:7"
"""Appends, backs up, deletes, restores to a time, starts that copy, and tries to append and to expire."""


def sequences():
    default = ",".join(f"{random.randrange(10**6)}:40" for _ in range(2)) if DEEP else SHORT
    return [
        tuple(map(int, pair.split(":"))) for pair in os.environ.get("ZKP_NB_SEQUENCES", default).split(",")
    ]


def draw_steps(generator, count):
    state, steps = "signing", []
    for _ in range(count):
        steps += generator.choices(list(STEPS[state]), [WEIGHTS.get(step, 1) for step in STEPS[state]])
        state = STEPS[state][steps[-1]]
    return [*steps, *([] if state == "lost" else ["delete"]), "restore", "start"]


class Operator:
    def __init__(self, folder, generator):
        self.folder, self.generator, self.state = folder, generator, "signing"
        LocalCluster.create(folder, {"node_settings": {"ZKP_LEDGER_SERVER__DRAIN_DELAY_SECONDS": 0}})
        assert self.succeeds("up", "--backups", "--no-monitoring", "-q")
        self.cluster = LocalCluster(folder)
        token = re.search("ZKP_NB_TOKEN=(.*)", (folder / "client.env").read_text())[1]
        self.team, self.restore_time = Team(self.cluster, token), None
        self.begin_retention()

    def succeeds(self, *words):
        return run(["cluster", *words, f"--folder={self.folder}"]) == 0

    def do(self, step):
        following = STEPS[self.state][step]
        is_fenced = "signing" not in (self.state, following)
        before = is_fenced and stored_files(self.cluster.backup_folder)
        getattr(self, step)()
        assert not is_fenced or stored_files(self.cluster.backup_folder) == before
        self.state = following

    def begin_retention(self):
        time.sleep(1)  # backups are dated to the second
        self.times = []
        self.append()

    def append(self):
        before, answer = datetime.now(UTC), self.team.submit()
        if self.state == "signing":
            answer.raise_for_status()
            self.times.append(before)
        else:
            assert answer.json()["type"] == "/problems/log-fenced"

    def backup(self):
        assert self.succeeds("backup", *self.generator.choice([[], ["--incremental"]]))

    def expire(self):
        machine = self.folder / self.cluster.require_primary()
        until((machine / BACKUP_METRICS).exists)  # the scheduler has started
        with keeping_one_backup(machine / "state/zkp-backup"):
            assert self.succeeds("backup") == (self.state == "signing")
        if self.state == "signing":
            assert len(list(self.cluster.backup_folder.glob("pgbackrest/backup/ledger/*F"))) == 1
            self.begin_retention()

    def delete(self):
        assert self.succeeds("down", "--delete")

    def restore(self):
        self.restore_time = None
        assert self.succeeds("restore", f"--restore-from={self.cluster.backup_folder}")

    def restore_to_time(self):
        self.restore_time = self.generator.choice(self.times)
        source = f"--restore-from={self.cluster.backup_folder}"
        assert self.succeeds("restore", source, f"--to-time={self.restore_time.isoformat()}")

    def start(self):
        assert self.succeeds("up", "--no-monitoring", "-q")
        team, end = self.team, self.restore_time or datetime.now(UTC)
        assert team.notes[team.checkpoint()].size == sum(entry.time <= end for entry in team.acknowledged)
        assert (team.lost(end), team.forks()) == (0, 0)

    def restart(self):
        assert self.succeeds("down")
        self.start()

    def resume(self):
        assert self.succeeds("resume", "--unchecked") == (self.state == "whole")


@pytest.mark.timeout(7200 if DEEP or "ZKP_NB_SEQUENCES" in os.environ else 1800)
def test_a_plain_restore_has_every_acknowledged_entry(home):
    for seed, count in sequences():
        generator = random.Random(seed)
        steps = draw_steps(generator, count)
        operator = Operator(home / f"{seed}-{count}", generator)
        for step in steps:
            print(f"ZKP_NB_SEQUENCES={seed}:{count}, {operator.state}: {step}", flush=True)
            operator.do(step)
        operator.delete()
