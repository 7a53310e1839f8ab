"""What test_manual.py shares with other tests."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

from tests.notebook.conftest import notebook as notebook
from tests.proving.distributed.conftest import client as client
from tests.stories.methods.guides import FOUR_STEPS, ROOT, guide_blocks
from tests.table.sources.conftest import catalog as catalog
from tests.verification.auditing.conftest import authority as authority

NEXT_STEP = "next-step"


def run_shell(code, env, cwd=None, python=sys.executable):
    if sys.platform == "win32":
        pytest.skip("these commands are for a POSIX shell")
    path = f"{Path(python).parent}{os.pathsep}{env['PATH']}"
    # `bash -e` ignores a failure on the left of `&&`.
    command = ["bash", "-ec", code.replace(" && ", "\n")]
    subprocess.run(command, env=env | {"PATH": path}, cwd=cwd, check=True)


def run_pay_gap(folder, python=sys.executable):
    blocks = [code for _, code in guide_blocks(FOUR_STEPS)]
    script = f"echo {NEXT_STEP}\n".join(blocks)
    script = script.removeprefix(". .venv/bin/activate\n").replace("$(mktemp -d)", '"$WORK"')
    env = {name: value for name, value in os.environ.items() if not name.startswith("ZKP_NB_")}
    run_shell(f'exec > "$WORK/printed.txt"\n{script}', env | {"WORK": str(folder)}, cwd=ROOT, python=python)
