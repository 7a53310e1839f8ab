"""A project whose process is killed, whose disk is full, or whose folder goes away: what was acknowledged is there."""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
from pathlib import Path

import pandas as pd
import pytest

import zkp_nb as zkp
from zkp_nb.ledger import DatasetEntry, Ledger
from zkp_nb.proving.vault import Vault

pytestmark = pytest.mark.slow("workflows")

AGES = pd.DataFrame({"age": range(20)})

PROVE = """
import itertools, sys
import pandas as pd
import zkp_nb as zkp

project, who = zkp.Project(sys.argv[1]), sys.argv[2]
for number in itertools.count():
    ages = pd.DataFrame({"age": range(number, number + 20), "of": who})
    older = ages[ages.age >= number + 5]
    receipt = project.prove(older, [zkp.filter(f"age >= {number + 5}")], name=f"{who} {number}", parents=[ages])
    print(receipt.index, receipt.sentence, flush=True)
"""


@pytest.mark.skipif(os.name != "posix", reason="signals are those of POSIX")
def test_two_processes_prove_in_one_project_and_are_killed(tmp_path: Path) -> None:
    folder = tmp_path / ".zkp"
    processes = [
        subprocess.Popen([sys.executable, "-c", PROVE, str(folder), who], stdout=subprocess.PIPE, text=True)
        for who in ("one", "other")
    ]
    lines = []
    for process in processes:
        assert process.stdout is not None
        lines += [process.stdout.readline() for _ in range(3)]
    for process in processes:
        process.kill()
        lines += [line for line in process.communicate()[0].splitlines(keepends=True) if line.endswith("\n")]
    told = dict(line.rstrip("\n").split(" ", 1) for line in lines)
    assert len(told) == len(lines) >= 6

    project = zkp.Project(folder)
    said = {str(line.index): line.sentence for line in project.log(10**6)}
    assert told.items() <= said.items()
    with Ledger.open(folder / "ledger.sqlite") as ledger:
        assert ledger.check().size == len(said)
        logged = [
            each.entry.record.id for each in ledger.entries(0, 10**6) if isinstance(each.entry, DatasetEntry)
        ]
    vault = Vault.open(folder / "vault.sqlite")
    assert all(vault.opening(each) for each in logged)
    vault.close()
    # And whoever runs the same again goes on from there.
    first = pd.DataFrame({"age": range(20), "of": "one"})
    assert project.commit(first).id in logged
    assert project.prove(first, [zkp.mean("age")]).verify()
    project.close()


def test_nothing_is_written_to_a_project_that_is_gone(tmp_path: Path) -> None:
    project = zkp.Project(tmp_path / ".zkp")
    project.commit(AGES, "ages")
    (tmp_path / ".zkp").rename(tmp_path / "away")
    for act in (lambda: project.commit(AGES[AGES.age > 3], "older"), lambda: project.log()):
        with pytest.raises(zkp.ZkpError, match="It was deleted or moved while it was open"):
            act()
    assert not (tmp_path / ".zkp").exists()
    (tmp_path / "away").rename(tmp_path / ".zkp")
    assert project.prove(AGES[AGES.age > 3], [zkp.filter("age > 3")], parents=[AGES]).verify()
    shutil.rmtree(tmp_path / ".zkp")
    other = zkp.Project(tmp_path / ".zkp")
    with pytest.raises(zkp.ZkpError, match="is not there any more"):
        project.commit(AGES, "ages")
    assert other.log() == []
    other.close()
    project.close()
