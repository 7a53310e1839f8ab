"""Hands the notebook to the process of `zkp_nb.methods.marks.serving`. No call here waits for that process."""

from __future__ import annotations

import json
import os
import subprocess
import sys
import threading
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Final

from zkp_nb.notebook.marks.frames import save_variables

_CRASH: Final = "The process that makes the marks has stopped. Run `%zkp_marks table` to see why."


class BackgroundMarker:
    """Marks the latest version of a notebook. `on_answer` is called in another thread."""

    def __init__(self, scratch: Path, on_answer: Callable[[dict[str, object]], None]) -> None:
        self._scratch = scratch
        self._on_answer = on_answer
        self._changed = threading.Condition()
        self._latest: Mapping[str, object] = {}
        self._reply: Mapping[str, object] | None = None
        self._is_due = False
        self._is_closed = False
        self._process: subprocess.Popen[bytes] | None = None
        threading.Thread(target=self._send_requests, name="zkp-marks", daemon=True).start()

    def submit(self, request: Mapping[str, object]) -> None:
        """Replaces any earlier request."""
        with self._changed:
            self._latest = request
            self._is_due = True
            self._changed.notify()

    def close(self) -> None:
        """Ends the process."""
        with self._changed:
            self._is_closed = True
            self._changed.notify()

    def _send_requests(self) -> None:
        while True:
            with self._changed:
                self._changed.wait_for(lambda: self._is_due or self._reply or self._is_closed)
                if self._is_closed:
                    break
                request = self._latest if self._is_due else self._reply
                self._is_due = False
                self._reply = None
                self._process = self._process or self._start()
                pipe = self._process.stdin
            assert pipe
            with suppress(OSError, ValueError):  # `_receive_answers` handles a process that has ended.
                pipe.write(json.dumps(request).encode() + b"\n")
                pipe.flush()
        if (process := self._process) and process.stdin:
            with suppress(OSError):
                process.stdin.close()

    def _start(self) -> subprocess.Popen[bytes]:
        process = subprocess.Popen(
            [sys.executable, "-P", "-m", "zkp_nb.methods.marks.serving", self._scratch],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.DEVNULL,
            env=os.environ | {"MPLBACKEND": "agg"},
            start_new_session=True,  # Jupyter interrupts the whole process group of a kernel.
        )
        threading.Thread(target=self._receive_answers, args=[process, self._latest], daemon=True).start()
        return process

    def _reply_with(self, request: int, variables: Sequence[str]) -> None:
        values = {name: str(path) for name, path in save_variables(variables).items()}
        with self._changed:
            self._reply = {"values": values, "id": request}
            self._changed.notify()

    def _receive_answers(self, process: subprocess.Popen[bytes], first: Mapping[str, object]) -> None:
        assert process.stdout
        with suppress(OSError, ValueError), process:
            for answer in map(json.loads, process.stdout):
                if answer["id"] != self._latest["id"] or self._is_closed:
                    continue
                if "wanted" in answer:
                    self._reply_with(answer["id"], answer["wanted"])
                else:
                    self._on_answer(answer)
        with self._changed:
            self._process = None
            if self._latest is not first:
                self.submit(self._latest)
            elif not self._is_closed:
                self._on_answer({"id": first["id"], "error": _CRASH, "isFinal": True})
