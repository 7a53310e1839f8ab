"""The process that marks a notebook after each edit. The compiler changes process-wide state, so no kernel runs it.

Both directions carry one JSON object on each line:

    request: {"id", "path", "content", "frames": {variable: path}, "edited": [cell]}
    answers: {"id", "marks", "tally", "isFinal"} once compiled and again once compared, or {"id", "error", "isFinal"}

Before its last answer, the process may ask for values of the kernel with {"id", "wanted": [variable]}. The reply is
{"values": {variable: path}, "id"}.

A newer request cancels the running one at its next stage. The process ends with its input.
"""

from __future__ import annotations

import json
import os
import sys
import threading
from collections.abc import Sequence
from contextlib import suppress
from functools import partial
from pathlib import Path
from queue import Empty, SimpleQueue
from typing import Final, TextIO

import psutil
from pydantic import BaseModel

from zkp_nb.errors import ZkpError
from zkp_nb.methods.marks.mark import Mark, tally
from zkp_nb.methods.marks.marking import Editing, mark_notebook
from zkp_nb.methods.running.runs import Worker

_PATIENCE: Final = 4
"""Seconds that a newer request waits for the next stage. Then the process ends, and its parent starts another."""

_POLL_SECONDS: Final = 0.1


class _Request(BaseModel):
    id: int
    path: Path
    content: str
    frames: dict[str, Path]
    edited: list[int]


class _Reply(BaseModel):
    id: int
    values: dict[str, Path]


class _Superseded(Exception):
    """A newer request waits."""


class _Server:
    def __init__(self, answers: TextIO, worker: Worker) -> None:
        self._answers = answers
        self._worker = worker
        self._requests = SimpleQueue[str]()
        self._replies = SimpleQueue[_Reply]()
        self._is_taken = threading.Event()

    def receive(self, requests: TextIO) -> None:
        for line in requests:
            if line.startswith('{"values"'):
                self._replies.put(_Reply.model_validate_json(line))
                continue
            self._is_taken.clear()
            self._requests.put(line)
            if not self._is_taken.wait(_PATIENCE):
                break
        for child in psutil.Process().children(recursive=True):
            with suppress(psutil.Error):
                child.kill()
        os._exit(0)

    def answer_next(self) -> None:
        request = _Request.model_validate_json(self._requests.get())
        self._is_taken.set()

        def send_marks(marks: Sequence[Mark], *, is_final: bool = False) -> None:
            fields = [{**mark._asdict(), "label": mark.label} for mark in marks]
            self._send({"id": request.id, "marks": fields, "tally": tally(marks), "isFinal": is_final})

        try:
            marked = mark_notebook(
                request.path,
                content=request.content.encode(),
                frames=request.frames,
                progress=self._stop_if_superseded,
                editing=Editing(self._worker, request.edited, send_marks),
                kernel_values=partial(self._ask_kernel, request.id),
            )
        except _Superseded:
            return
        except ZkpError as error:
            self._send({"id": request.id, "error": str(error), "isFinal": True})
        else:
            send_marks(marked.marks, is_final=True)

    def _ask_kernel(self, request: int, variables: Sequence[str]) -> dict[str, Path]:
        self._send({"id": request, "wanted": list(variables)})
        while self._requests.empty():
            with suppress(Empty):
                reply = self._replies.get(timeout=_POLL_SECONDS)
                if reply.id == request:
                    return reply.values
        raise _Superseded

    def _stop_if_superseded(self, stage: str, done: int, total: int) -> None:
        if not self._requests.empty():
            raise _Superseded

    def _send(self, answer: dict[str, object]) -> None:
        print(json.dumps(answer), file=self._answers, flush=True)


def serve(scratch: Path) -> None:
    """Answers the requests on the standard input."""
    requests = os.fdopen(os.dup(0), encoding="ascii")
    answers = os.fdopen(os.dup(1), "w", encoding="ascii")
    for descriptor in (0, 1):  # The notebook's own `input` and `print` must not reach them.
        os.dup2(os.open(os.devnull, os.O_RDWR), descriptor)
    server = _Server(answers, Worker(scratch))
    threading.Thread(target=server.receive, args=[requests], daemon=True).start()
    while True:
        server.answer_next()


if __name__ == "__main__":
    serve(Path(sys.argv[1]))
