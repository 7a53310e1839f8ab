"""Runs `zkp` in a process of its own, since a script takes over `__main__` and the trace hook."""

import os
import subprocess
import sys
from pathlib import Path

JOBS = Path(__file__).with_name("jobs")
LENIENT = {"allow": {"untrusted_setup": True, "unbound_sources": True}}


def zkp_in(folder, *arguments, code=0, **variables):
    done = subprocess.run(
        [sys.executable, "-m", "zkp_nb", *map(str, arguments)],
        cwd=folder,
        env=os.environ | {"ZKP_NB_PROJECT": str(folder / ".zkp")} | variables,
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == code, done.stdout + done.stderr
    return done.stdout + done.stderr
