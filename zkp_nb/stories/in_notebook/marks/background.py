"""Hands the notebook to the process of `zkp_nb.stories.publication.serving`. No call here waits for that process."""

from __future__ import annotations

import json
import os
import shutil
import subprocess
import sys
import tempfile
import threading
from collections.abc import Callable, Mapping
from contextlib import suppress
from dataclasses import dataclass
from itertools import count
from pathlib import Path
from typing import Any, Final, NamedTuple

from zkp_nb.stories.in_notebook.marks.frames import save_variables

_CRASH: Final = "The process that makes the marks has stopped. Run `%zkp_marks table` to see why."
_DIALOG_CRASH: Final = "The process that publishes has stopped. Run `%zkp_publish --text` to see why."
_CANCELLED: Final = "It was cancelled."
_BUSY: Final = "The kernel is still publishing. Try again when that has ended."


class _Surroundings(NamedTuple):
    """What a process takes from the kernel. It is replaced if they change, as after `%env` or `%pip install`."""

    folder: str | None
    variables: Mapping[str, str]
    installed_at: tuple[int, ...]

    @classmethod
    def current(cls) -> _Surroundings:
        libraries = (folder for folder in sys.path if folder.endswith("-packages") and os.path.isdir(folder))
        installed_at = tuple(os.stat(folder).st_mtime_ns for folder in libraries)
        try:
            return cls(os.getcwd(), dict(os.environ), installed_at)
        except OSError:  # A cell has deleted it.
            return cls(None, dict(os.environ), installed_at)


@dataclass(eq=False)
class _Job:
    """A request for marks, or an action of the dialog."""

    request: Mapping[str, Any]
    surroundings: _Surroundings
    is_cancelled: bool = False

    @property
    def is_repeatable(self) -> bool:
        """Whether it writes nothing, and needs no earlier job in its process."""
        return str(self.request.get("action", "review")) == "review"

    @property
    def content(self) -> object:
        return self.request.get("arguments", self.request).get("content")


class _Process(NamedTuple):
    popen: subprocess.Popen[bytes]
    first: _Job


class BackgroundMarker:
    """Marks the latest version of a notebook, and acts for the dialog. `on_answer` is called in another thread.

    The process does one job at a time, an action before marks. It lasts while the marks are on or the dialog is open.
    """

    def __init__(self, scratch: Path, on_answer: Callable[[dict[str, object]], None]) -> None:
        self._scratch = scratch
        self._on_answer = on_answer
        self._changed = threading.Condition()
        self._marks: _Job | None = None
        self._action: _Job | None = None
        self._running: _Job | None = None
        self._notes: list[Mapping[str, object]] = []
        self._users: set[str] = set()
        self._action_ids = count(-1, -1)
        self._is_closed = False
        self._process: _Process | None = None
        threading.Thread(target=self._send_requests, name="zkp-marks", daemon=True).start()

    def submit(self, request: Mapping[str, object]) -> None:
        """Replaces any earlier request for marks."""
        with self._changed:
            self._marks = _Job(request, _Surroundings.current())
            self._users.add("marks")
            self._changed.notify()

    def stop_marks(self) -> None:
        """Forgets the request for marks."""
        with self._changed:
            self._marks = None
            self._users.discard("marks")
            self._changed.notify()

    def act(self, request: Mapping[str, object]) -> None:
        """Starts an action of the dialog, in the place of any review."""
        with self._changed:
            if self._action and not self._action.is_repeatable:
                self._on_answer({"dialog": {"error": _BUSY}})
                return
            self._action = _Job({**request, "id": next(self._action_ids)}, _Surroundings.current())
            self._users.add("dialog")
            self._changed.notify()

    def cancel(self) -> None:
        """Stops the action. Its last answer is an error, unless it has finished meanwhile."""
        with self._changed:
            action = self._action
            if action and action is not self._running:
                self._fail(action, _CANCELLED)
            elif action:
                action.is_cancelled = True
                self._notes.append({"cancel": action.request["id"]})
            self._changed.notify()

    def end_dialog(self) -> None:
        """Stops a review. Any other action goes on."""
        with self._changed:
            if self._action and self._action.is_repeatable:
                self.cancel()
            self._users.discard("dialog")
            self._changed.notify()

    def close(self) -> None:
        """Ends the process."""
        with self._changed:
            self._is_closed = True
            self._changed.notify()

    def _send_requests(self) -> None:
        while True:
            with self._changed:
                self._changed.wait_for(lambda: self._is_closed or self._is_idle or self._notes or self._due())
                if self._is_closed or self._is_idle:
                    self._end_process()
                    if self._is_closed:
                        return
                    continue
                message = self._notes.pop(0) if self._notes else self._start_job()
                pipe = self._process and self._process.popen.stdin
            with suppress(OSError, ValueError):  # `_receive_answers` handles a process that has ended.
                if pipe:
                    pipe.write(json.dumps(message).encode() + b"\n")
                    pipe.flush()

    @property
    def _is_idle(self) -> bool:
        return bool(self._process) and not (self._users or self._action)

    def _due(self) -> _Job | None:
        job = self._action or self._marks
        running = self._running
        if job is None or job is running:
            return None
        if running and job is self._action:
            # A review of the same cells needs the work of the marks, and any other action needs their process.
            is_waiting = not job.is_repeatable or (running is self._marks and running.content == job.content)
            return None if is_waiting else job
        return job

    def _start_job(self) -> Mapping[str, object]:
        job = self._due()
        assert job
        if self._process and job.is_repeatable and self._process.first.surroundings != job.surroundings:
            self._end_process()
        self._process = self._process or self._start_process(job)
        self._running = job
        return job.request

    def _start_process(self, job: _Job) -> _Process:
        scratch = tempfile.mkdtemp(dir=self._scratch)
        popen = subprocess.Popen(
            [sys.executable, "-P", "-m", "zkp_nb.stories.publication.serving", scratch],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.DEVNULL,
            cwd=job.surroundings.folder,
            env={**job.surroundings.variables, "MPLBACKEND": "agg"},
            start_new_session=True,  # Jupyter interrupts the whole process group of a kernel.
        )
        process = _Process(popen, job)
        threading.Thread(target=self._receive_answers, args=[process, scratch], daemon=True).start()
        return process

    def _end_process(self) -> None:
        if self._process and (pipe := self._process.popen.stdin):
            with suppress(OSError):
                pipe.close()
        self._process = None
        self._running = None

    def _receive_answers(self, process: _Process, scratch: str) -> None:
        assert process.popen.stdout
        with suppress(OSError, ValueError), process.popen:
            for answer in map(json.loads, process.popen.stdout):
                self._take(answer, process)
        shutil.rmtree(scratch, ignore_errors=True)
        with self._changed:
            if self._process is not process:
                return
            job = self._running
            self._end_process()
            # A process also ends if a newer job has waited too long, and another process then takes that job.
            if job and job.is_cancelled:
                self._fail(job, _CANCELLED)
            elif job and (job is process.first or not job.is_repeatable):
                self._fail(job, _DIALOG_CRASH if job is self._action else _CRASH)
            self._changed.notify()

    def _take(self, answer: dict[str, Any], process: _Process) -> None:
        with self._changed:
            job = self._running
            if self._process is not process or job is None or answer["id"] != job.request["id"]:
                return
            is_wanted = job in (self._marks, self._action)
            if answer.get("isFinal"):
                self._finish(job)
        if "wanted" in answer:
            values = {name: str(path) for name, path in save_variables(answer["wanted"]).items()}
            with self._changed:
                self._notes.append({"values": values, "id": answer["id"]})
                self._changed.notify()
        elif is_wanted:
            self._on_answer({"dialog": answer["dialog"]} if "dialog" in answer else answer)
        if "outcome" in answer.get("dialog", {}):
            self.end_dialog()

    def _finish(self, job: _Job) -> None:
        if self._running is job:
            self._running = None
        if self._marks is job:
            self._marks = None
        if self._action is job:
            self._action = None
        self._changed.notify()

    def _fail(self, job: _Job, error: str) -> None:
        if job is self._action:
            self._on_answer({"dialog": {"error": error}})
        elif job is self._marks:
            self._on_answer({"id": job.request["id"], "error": error, "isFinal": True})
        self._finish(job)
