"""What test_audit_boundary.py shares with other tests."""

from __future__ import annotations

import json
import subprocess
import sys
from pathlib import Path

BEFORE = """
import json, sys
sys.modules |= dict.fromkeys(["numpy", "pyarrow", "pandas", "polars"])  # importing one now fails
"""

AFTER = """
print(json.dumps([module.__file__ for name, module in sys.modules.items() if name.startswith("zkp_nb")]))
"""


def files_imported_by(code, *arguments):
    """Runs code without the data libraries, and returns the source files of zkp_nb that it imported."""
    command = [sys.executable, "-c", BEFORE + code + AFTER, *map(str, arguments)]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout[-2000:] + done.stderr
    return {Path(file) for file in json.loads(done.stdout.splitlines()[-1]) if file.endswith(".py")}


def inside_package(file):
    return file.as_posix().rpartition("/zkp_nb/")[2]
