"""What a command reads before it answers: whoever checks a receipt does not wait for what provers need."""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path

import pandas as pd
import pytest

import zkp_nb as zkp

READ = """
import atexit, sys

def loaded():
    print(*sys.modules, file=sys.stderr)

from zkp_nb.cli import main
atexit.register(loaded)
main(sys.argv[1:])
"""

DATA = {"numpy", "pandas", "polars", "pyarrow"}
PROVING = {"zkp_nb.proving.claims", "zkp_nb.proving.inference", "zkp_nb.proving.project", "zkp_nb.proving"}


@pytest.fixture(scope="module")
def folder(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A project and a receipt of it."""
    folder = tmp_path_factory.mktemp("project")
    project = zkp.Project(folder / ".zkp")
    ages = pd.DataFrame({"age": [17, 18, 40, 65]})
    project.prove(ages[ages.age >= 18], [zkp.filter("age >= 18")], parents=[ages]).save(folder / "adults.zkp")
    project.close()
    return folder


@pytest.mark.slow("workflows", one_in=4)
@pytest.mark.parametrize(
    ("command", "without"),
    [
        ("--version", {"pydantic", "cryptography", "zkp_nb.ledger", *DATA, *PROVING}),
        ("--help", {"pydantic", "cryptography", "zkp_nb.ledger", *DATA, *PROVING}),
        ("verify adults.zkp", DATA | PROVING),
        ("trace adults.zkp", DATA | PROVING),
        ("log", {"pandas", "polars"}),
    ],
)
def test_a_command_reads_no_more_than_it_needs(folder: Path, command: str, without: set[str]) -> None:
    done = subprocess.run(
        [sys.executable, "-c", READ, *command.split()],
        cwd=folder,
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == 0, done.stderr
    read = set(done.stderr.split())
    assert "zkp_nb.cli.commands" in read
    assert read & without == set()


def test_python_m_lists_the_main_commands_first_and_uncut() -> None:
    done = subprocess.run(
        [sys.executable, "-m", "zkp_nb", "--help-all"], capture_output=True, text=True, check=True
    )
    assert done.stdout.index("  commit ") < done.stdout.index("  verify ") < done.stdout.index("  bench ")
    assert "..." not in done.stdout.partition("Options:")[2]
