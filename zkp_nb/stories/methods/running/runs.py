"""Runs a script again and again in a worker process, which pays for its imports once."""

from __future__ import annotations

import os
import pickle
import subprocess
import sys
import tempfile
from collections.abc import Mapping
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Final, Literal

from zkp_nb.formats.methods.files import OutputFile
from zkp_nb.frontends.python.script import Location, Script
from zkp_nb.stories.methods.running.capture import Captured, ReadCall
from zkp_nb.stories.methods.running.shown_records import ShownRequest, ShownRun
from zkp_nb.table.recorded.libraries import Frame
from zkp_nb.util.stamps import Stamps

_ENVIRONMENT: Final = {
    "MPLBACKEND": "agg", "PYTHONHASHSEED": "0", "PYTHONIOENCODING": "utf-8", "ZKP_NB_SERVER": "",
    "OMP_NUM_THREADS": "1", "OPENBLAS_NUM_THREADS": "1",
}  # fmt: skip
_TEMPORARY_FOLDERS: Final = (
    "TMPDIR",
    "TEMP",
    "TMP",
    "JOBLIB_TEMP_FOLDER",
    "POLARS_TEMP_DIR",
    "SQLITE_TMPDIR",
)
_EXIT_SECONDS: Final = 10

_START: Final = f"""
import gc, pathlib, sys
gc.set_threshold(50_000)
from {__package__}.confinement import confine
scratch = pathlib.Path(sys.argv[1])
confinement = confine(scratch)
from {__package__}.worker import serve
serve(scratch, confinement)
"""
"""At the default threshold, collecting garbage takes a seventh of the imports.

The process is confined before it imports the libraries, whose threads would otherwise stay free.
"""


@dataclass(frozen=True)
class Request:
    """One run.

    Attributes:
        replacements, files: as in `Capture`.
        watched: the lines of which to tell whether they ran.
        series: a run of a notebook may continue an earlier one of the same series; see `checkpoints`. Runs of
            different series share no random numbers.
    """

    script: Script
    replacements: Mapping[ReadCall, Frame] = field(default_factory=dict)
    watched: frozenset[Location] = frozenset()
    files: tuple[OutputFile, ...] = ()
    shown: ShownRequest | None = None
    series: str = ""


@dataclass(frozen=True)
class Failure:
    """Why a script stopped early.

    Attributes:
        text: continues "the script".
        origin: `accident` if a library, a print or a plot could not handle a table, and `process` if the worker gave
            no answer.
        stack: the script's own lines that were running, the innermost last.
        is_error: false for an exit with the code 0, and for a refused action after which the script went on.
        is_explicit: the script stops on purpose, with `assert`, `raise` or an exit.
        error_type: the name of the exception that the script raised, if any.
    """

    text: str
    origin: Literal["script", "accident", "process"]
    stack: tuple[Location, ...] = ()
    is_error: bool = True
    is_explicit: bool = False
    error_type: str = ""

    def __str__(self) -> str:
        return f"the script {self.text}{f' at {self.stack[-1]}' if self.stack else ''}"


@dataclass(frozen=True)
class Run:
    """What a script did.

    Attributes:
        code: the text of the script and of the local modules that it imported.
        seconds: of processor time.
        skipped: the refused actions and the errors that followed from them. Each has ended only its statement, so
            variables may differ from those of the author's run from there on.
        copies: where the run has written each of the request's files. They last until the worker's next run.
        seen: the user's files that a run of a series has looked at.
    """

    frames: Captured = field(default_factory=Captured)
    failure: Failure | None = None
    reached: frozenset[Location] = frozenset()
    code: tuple[str, ...] = ()
    seconds: float = 0
    shown: ShownRun = field(default_factory=ShownRun)
    skipped: tuple[Failure, ...] = ()
    copies: Mapping[Path, Path] = field(default_factory=dict)
    seen: Stamps | None = None


class Worker:
    """A process that writes only below `scratch`, and has no network.

    It starts on first use, and again after it was stopped.

    Args:
        continues_runs: it heeds the `series` of a request. That pays only if a notebook is run after each edit.
    """

    def __init__(self, scratch: Path, *, continues_runs: bool = False) -> None:
        self._continues_runs = continues_runs
        self.scratch = scratch.resolve()
        self._errors = self.scratch / "errors.txt"
        self._process: subprocess.Popen[bytes] | None = None

    def run(self, request: Request, time_limit: float) -> Run:
        """Runs a script for at most so many seconds."""
        if not self._continues_runs:
            request = replace(request, series="")
        process = self._process = self._process or self._start()
        # A thread, since Windows cannot wait for a pipe with a time limit.
        with ThreadPoolExecutor(1) as thread:
            answer = thread.submit(_exchange, process, request)
            try:
                return answer.result(time_limit)
            except TimeoutError:
                return Run(
                    failure=Failure(f"does not end within {time_limit:.0f} s", "process"), seconds=time_limit
                )
            except EOFError, OSError, pickle.UnpicklingError:
                return Run(failure=Failure(self._cause_of_death(process), "process"))
            finally:
                if not answer.done() or answer.exception():
                    self.close()

    def close(self) -> None:
        """Stops the process."""
        if self._process:
            with suppress(OSError), self._process as process:
                process.kill()
            self._process = None

    def _start(self) -> subprocess.Popen[bytes]:
        temporary = tempfile.mkdtemp(dir=self.scratch)
        folders = dict.fromkeys(_TEMPORARY_FOLDERS, temporary) | {
            "ZKP_NB_PROJECT": str(self.scratch / "project")
        }
        with self._errors.open("wb") as errors:
            return subprocess.Popen(
                [sys.executable, "-P", "-c", _START, self.scratch],
                stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=errors,
                env=os.environ | _ENVIRONMENT | folders,
            )  # fmt: skip

    def _cause_of_death(self, process: subprocess.Popen[bytes]) -> str:
        with suppress(subprocess.TimeoutExpired):
            process.wait(_EXIT_SECONDS)
        errors = self._errors.read_text("utf-8", "replace").partition("\nExtension modules:")[0].strip()
        return f"ends its process with the code {process.returncode}" + (f":\n{errors}\n" if errors else "")


def _exchange(process: subprocess.Popen[bytes], request: Request) -> Run:
    assert process.stdin
    assert process.stdout
    pickle.dump(request, process.stdin)
    process.stdin.flush()
    run: Run = pickle.load(process.stdout)
    return run
