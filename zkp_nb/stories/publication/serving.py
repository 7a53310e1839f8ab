"""The process that marks a notebook after each edit, and that acts for the dialog with the work of those marks.

No kernel runs it, since the compiler changes process-wide state, and proving would block the author's cells.
Both directions carry one JSON object on each line:

    request: {"id", "path", "content", "frames": {variable: path}, "edited": [cell]}
    answers: {"id", "marks", "tally", "isFinal"} once compiled and again once compared, or {"id", "error", "isFinal"}

    request: {"id", "action", "arguments", "connection", "project"}, and perhaps later {"cancel": id}
    answers: {"id", "dialog": update, "isFinal"}, with the updates of `dialog`

Before its last answer, the process may ask for values of the kernel with {"id", "wanted": [variable]}. The reply is
{"values": {variable: path}, "id"}.

A newer request cancels the running one at its next stage. The process ends with its input.
"""

from __future__ import annotations

import gc
import json
import os
import signal
import sys
import tempfile
import threading
from collections.abc import Sequence
from contextlib import suppress
from functools import partial
from pathlib import Path
from queue import Empty, SimpleQueue
from typing import Any, Final, TextIO

import psutil
from pydantic import BaseModel

from zkp_nb.errors import ZkpError
from zkp_nb.stories.methods.marks.kept_work import KeptWork
from zkp_nb.stories.methods.marks.mark import Mark, tally
from zkp_nb.stories.methods.marks.marking import Editing, mark_notebook
from zkp_nb.stories.methods.running.runs import Worker
from zkp_nb.stories.publication.dialog import Dialog, Session
from zkp_nb.util.connection import Connection

_PATIENCE: Final = 12
"""Seconds that a newer request waits for the next stage. Then the process ends, and its parent starts another."""

_POLL_SECONDS: Final = 0.1
_LAST_UPDATES: Final = ("review", "outcome", "error")


class _Request(BaseModel):
    id: int
    path: Path
    content: str
    frames: dict[str, Path]
    edited: list[int]


class _Action(BaseModel):
    id: int
    action: str
    arguments: dict[str, Any]
    connection: dict[str, Any]
    project: Path


class _Reply(BaseModel):
    id: int
    values: dict[str, Path]


class _Superseded(KeyboardInterrupt):
    """A newer request waits, or the author has cancelled this one."""


class _Server:
    def __init__(self, answers: TextIO, worker: Worker) -> None:
        self._answers = answers
        self._worker = worker
        self._kept = KeptWork()
        self._dialog = Dialog()
        self._requests = SimpleQueue[dict[str, Any]]()
        self._replies = SimpleQueue[_Reply]()
        self._is_taken = threading.Event()
        self._is_interruptible = False
        signal.signal(signal.SIGINT, self._interrupt)

    def receive(self, requests: TextIO) -> None:
        for message in map(json.loads, requests):
            if "values" in message:
                self._replies.put(_Reply.model_validate(message))
                continue
            self._is_taken.clear()
            self._requests.put(message)
            if "cancel" in message:
                _interrupt_main_thread()
            if not self._is_taken.wait(_PATIENCE):
                break
        for child in psutil.Process().children(recursive=True):
            with suppress(psutil.Error):
                child.kill()
        os._exit(0)

    def answer_next(self) -> None:
        message = self._requests.get()
        self._is_taken.set()
        if "action" in message:
            self._act(_Action.model_validate(message))
        elif "cancel" not in message:
            self._mark(_Request.model_validate(message))

    def _mark(self, request: _Request) -> None:
        def send_marks(marks: Sequence[Mark], *, is_final: bool = False) -> None:
            fields = [{**mark._asdict(), "label": mark.label} for mark in marks]
            self._send({"id": request.id, "marks": fields, "tally": tally(marks), "isFinal": is_final})

        try:
            marked = mark_notebook(
                request.path,
                content=request.content.encode(),
                frames=request.frames,
                progress=self._stop_if_superseded,
                editing=Editing(self._worker, request.edited, send_marks, self._kept),
                kernel_values=partial(self._ask_kernel, request.id),
            )
        except _Superseded:
            return
        except ZkpError as error:
            self._send({"id": request.id, "error": str(error), "isFinal": True})
        else:
            send_marks(marked.marks, is_final=True)

    def _act(self, request: _Action) -> None:
        def send(update: dict[str, object]) -> None:
            is_final = not update.keys().isdisjoint(_LAST_UPDATES)
            if is_final:
                self._is_interruptible = False
            else:
                self._stop_if_superseded()
            self._send({"id": request.id, "dialog": update, "isFinal": is_final})

        fields: dict[str, Any] = {**request.connection, "fallbacks": tuple(request.connection["fallbacks"])}
        connection = Connection(**fields)
        editing = Editing(self._worker, kept=self._kept)
        session = Session(connection, request.project, partial(self._ask_kernel, request.id), send, editing)
        # A review stops only between two stages, which leaves the kept work whole.
        self._is_interruptible = request.action != "review"
        self._dialog.act(request.action, request.arguments, session)

    def _interrupt(self, *_: object) -> None:
        if self._is_interruptible:
            self._is_interruptible = False
            raise _Superseded

    def _ask_kernel(self, request: int, variables: Sequence[str]) -> dict[str, Path]:
        self._send({"id": request, "wanted": list(variables)})
        while self._requests.empty():
            with suppress(Empty):
                reply = self._replies.get(timeout=_POLL_SECONDS)
                if reply.id == request:
                    return reply.values
        raise _Superseded

    def _stop_if_superseded(self, stage: str = "", done: int = 0, total: int = 0) -> None:
        if not self._requests.empty():
            self._is_interruptible = False
            raise _Superseded

    def _send(self, answer: dict[str, object]) -> None:
        self._answers.write(json.dumps(answer) + "\n")
        self._answers.flush()


def _interrupt_main_thread() -> None:
    if sys.platform == "win32":
        signal.raise_signal(signal.SIGINT)
    else:  # Only a signal to that thread ends a wait in it.
        signal.pthread_kill(threading.main_thread().ident or 0, signal.SIGINT)


def serve(scratch: Path) -> None:
    """Answers the requests on the standard input. All its private files are in a folder that its parent deletes."""
    requests = os.fdopen(os.dup(0), encoding="ascii")
    answers = os.fdopen(os.dup(1), "w", encoding="ascii")
    for descriptor in (0, 1):  # The notebook's own `input` and `print` must not reach them.
        os.dup2(os.open(os.devnull, os.O_RDWR), descriptor)
    tempfile.tempdir = str(scratch)
    gc.freeze()
    gc.set_threshold(20_000)  # Plans and circuits are many small objects that stay alive.
    server = _Server(answers, Worker(Path(tempfile.mkdtemp()), continues_runs=True))
    threading.Thread(target=server.receive, args=[requests], daemon=True).start()
    while True:
        server.answer_next()


if __name__ == "__main__":
    serve(Path(sys.argv[1]))
