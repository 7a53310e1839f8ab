"""Measures how `zkp publish` refuses damaged questions and those at ten times each limit. Fails above 5 s or 500 MB.

Run it from a checkout, as `python -m benchmarks.question_limits`. The figures include the imports. Needs Linux.
"""

from __future__ import annotations

import os
import subprocess
import sys
import tempfile
from concurrent.futures import ProcessPoolExecutor
from pathlib import Path

MAX_SECONDS, MAX_MEGABYTES = 5, 500
FACTOR = 10


def question_files() -> dict[str, bytes]:
    """The content of each case."""
    from tests.stories.questions.test_limits import oversized, question
    from zkp_nb.stories.questions.limits import MAX_BYTES

    valid = question().to_bytes()
    files = {noun: method.to_bytes() for noun, method in oversized(FACTOR).items()}
    files["bytes"] = valid + b" " * FACTOR * MAX_BYTES
    return files | {"cut": valid[:-20], "nested": b"[" * 100_000, "empty": b""}


def measure_refusal(path: Path) -> bool:
    """Prints a line, and returns whether the question was refused within the limits."""
    command = [sys.executable, "-m", "zkp_nb.cli", "publish", path.name]
    with subprocess.Popen(command, cwd=path.parent, stderr=subprocess.PIPE, text=True) as process:
        assert process.stderr
        message = " ".join(process.stderr.read().split())
        _, status, usage = os.wait4(process.pid, 0)
    seconds = usage.ru_utime + usage.ru_stime
    megabytes = usage.ru_maxrss * 1024 / 10**6
    is_refused = status != 0 and ("more than" in message or "damaged" in message)
    passed = is_refused and seconds <= MAX_SECONDS and megabytes <= MAX_MEGABYTES
    print(f"{'ok' if passed else 'FAIL':5}{path.stem:26}{seconds:4.1f} s {megabytes:4.0f} MB  {message[:70]}")
    return passed


def main() -> int:
    """Runs every case."""
    # A child's peak memory starts at its parent's, so another process makes the files.
    with ProcessPoolExecutor(1) as pool:
        files = pool.submit(question_files).result()
    failed = False
    with tempfile.TemporaryDirectory() as folder:
        for name, content in files.items():
            path = Path(folder, f"{name}.question")
            path.write_bytes(content)
            failed |= not measure_refusal(path)
    return int(failed)


if __name__ == "__main__":
    sys.exit(main())
