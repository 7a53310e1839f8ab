"""Installs a release's wheels for this platform with no compiler on the PATH, and runs them.

python scripts/smoke_test.py dist
"""

from __future__ import annotations

import os
import subprocess
import sys
import tempfile
import venv
from pathlib import Path

SCRIPT = """import pandas as pd
import zkp_nb as zkp
people = pd.DataFrame({"age": [17, 40, 65]})
zkp.of(people).commit()
adults = people[people.age >= 18]
"""


class Environment:
    """An empty virtual environment, whose programs are the only ones on the PATH."""

    def __init__(self, folder: Path) -> None:
        venv.create(folder, with_pip=True)
        self.folder, self.programs = folder, folder / ("Scripts" if os.name == "nt" else "bin")
        self.variables = {name: value for name, value in os.environ.items() if name != "PYTHONPATH"} | {
            "PATH": str(self.programs),
            "ZKP_NB_CACHE": str(folder / "cache"),
            "ZKP_NB_DATA": str(folder / "data"),
        }

    def run(self, program: str, *arguments: str | Path) -> None:
        """Runs one of its programs, and ends the test if that fails."""
        print("$", program, *arguments, flush=True)
        command = [self.programs / program, *arguments]
        if subprocess.run(command, cwd=self.folder, env=self.variables, check=False).returncode:
            sys.exit(f"{program} failed.")

    def install(self, dist: Path, name: str, extra: str) -> None:
        """Installs the wheel in `dist`, never one from an index, and then its dependencies."""
        self.run("pip", "install", "-q", "--no-index", "--no-deps", "--only-binary=:all:", "-f", dist, name)
        self.run("pip", "install", "-q", f"{name}[{extra}]")


def main(dist: Path) -> None:
    """Runs the demo and a script, and checks a receipt with the verifier's wheel."""
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as work:
        full, verifier = Environment(Path(work, "full")), Environment(Path(work, "verifier"))
        full.install(dist, "zkp-nb", "examples")
        full.run("zkp", "demo", "--out", Path(work, "demo"))
        (full.folder / "job.py").write_text(SCRIPT, "utf-8")
        full.run("zkp", "run", "job.py")
        verifier.install(dist, "zkp-nb-verifier", "query")
        verifier.run("zkp", "verify", "--allow", "draft", min(Path(work, "demo").glob("?*.zkp")))


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    main(Path(sys.argv[1]).resolve())
