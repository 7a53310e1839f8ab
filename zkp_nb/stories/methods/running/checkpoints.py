"""Lets a run of a notebook continue an earlier one, from the first cell that has changed. Only Linux can do that.

A *checkpoint* is a fork of the worker that sleeps before a cell. If a later request has the same cells above that one,
and none of the files that they read has changed, the checkpoint forks again. The new process swaps the request, runs
the remaining cells, answers, and ends. It may leave further checkpoints.

    worker ── fork ──▶ checkpoint before cell 9 ── fork ──▶ runs the edited cell 9, and those below

Each checkpoint has a socket to the worker, and ends when that closes. A fork has no other thread, and shares its open
files. So no checkpoint is made beside a thread, such as those of polars, or beside a file that is open for writing.
The run then starts from an earlier cell.
"""

from __future__ import annotations

import ctypes
import os
import random
import signal
import socket
import stat
import sys
from collections.abc import Iterable, Mapping
from contextlib import suppress
from multiprocessing.connection import Connection, Pipe, wait
from pathlib import Path
from tempfile import NamedTemporaryFile
from typing import Final, NamedTuple, Protocol

import psutil
import pyarrow as pa
from pyarrow import parquet

from zkp_nb.stories.methods.running.overlay import Changes, Overlay, bypassed
from zkp_nb.stories.methods.running.prefixes import prefix_keys
from zkp_nb.stories.methods.running.runs import Request
from zkp_nb.util.memory import available_memory

MAX_CHECKPOINTS: Final = 10

_MAX_FILE_BYTES: Final = 128 * 1024**2
"""A checkpoint holds the files that its run has written."""

_FROM_END: Final = (1, 4, 10)
"""Most edits are near the end, so these cells get a checkpoint. So does the cell that was edited last."""

_SET_CHILD_SUBREAPER: Final = 36
_KEY_BYTES: Final = 32


class Resumed(BaseException):
    """Leaves the code of the earlier request. `Checkpoints.request` is the new one."""

    def __init__(self, cell: int) -> None:
        self.cell = cell


class _Closable(Protocol):
    def close(self) -> None: ...
    def fileno(self) -> int: ...


class _Task(NamedTuple):
    """A request, with the key of each cell that is to get a checkpoint, and an empty mirror to work in."""

    request: Request
    wanted: Mapping[int, bytes]
    mirror: Path | None = None


class _OpenFile(NamedTuple):
    descriptor: int
    status: os.stat_result
    position: int

    def reopen(self) -> None:
        """Gives this process a position of its own in the file."""
        with suppress(OSError):  # A library may close its files after a fork.
            if os.path.samestat(os.fstat(self.descriptor), self.status):
                own = os.open(f"/proc/self/fd/{self.descriptor}", os.O_RDONLY)
                os.lseek(own, self.position, os.SEEK_SET)
                os.dup2(own, self.descriptor)
                os.close(own)


class Checkpoints:
    """The checkpoints of one worker.

    Args:
        pipes: those of the worker. A checkpoint closes them, or the worker's end would go unnoticed.
    """

    def __init__(self, overlay: Overlay, pipes: Iterable[_Closable]) -> None:
        self._overlay = overlay
        self._task: _Task | None = None
        self._known: dict[bytes, Connection] = {}
        self._earlier_keys: dict[str, set[bytes]] = {}
        self._pipes = list(pipes)
        self._answers: Connection | None = None
        self._sockets: tuple[socket.socket, socket.socket] | None = None
        self._usual_descriptors: set[int] = set()
        self._usual_threads: set[str] = set()

    @property
    def request(self) -> Request:
        """The request that this process is answering."""
        assert self._task
        return self._task.request

    def delegate(self, request: Request) -> bytes | None:
        """The answer of a checkpoint, or None if this process must run the request itself."""
        self._task = _Task(request, {})
        if not (request.series and sys.platform == "linux"):
            return None
        self._collect()
        keys = prefix_keys(request)
        cells = list(keys)
        unchanged = [cell for cell in cells if keys[cell] in self._earlier_keys.get(request.series, ())]
        self._earlier_keys[request.series] = set(keys.values())
        chosen = [*unchanged[-1:], *(cells[-count] for count in _FROM_END if count <= len(cells))]
        for cell in reversed(cells):
            if keys[cell] in self._known:
                wanted = {later: keys[later] for later in chosen if later > cell}
                task = _Task(request, wanted, self._overlay.reset(request.script.folder))
                if answer := self._ask(keys[cell], task):
                    return answer
        self._task = _Task(request, {cell: keys[cell] for cell in chosen})
        return None

    def reach(self, cell: int) -> None:
        """Leaves a checkpoint before a cell, if one is wanted there. Raises `Resumed` in the forks of that."""
        assert self._task
        key = self._task.wanted.get(cell)
        if key is None:
            return
        with bypassed():
            open_files = self._open_files()
            can_fork = open_files is not None and _threads() <= self._usual_threads and _has_spare_memory()
        changes = self._overlay.changes(_MAX_FILE_BYTES) if can_fork else None
        if open_files is None or changes is None:
            return
        earlier = self.request
        random_state = random.getstate()  # Python seeds it anew in a fork.
        connection = self._fork_checkpoint(key)
        if connection is None:
            return
        self._task = self._serve(connection)
        assert self._task.mirror
        random.setstate(random_state)
        with bypassed():
            for file in open_files:
                file.reopen()
            self._note_usual_state(open_files)
        self._overlay.restore(_with_saved_rows_moved(changes, earlier, self.request), self._task.mirror)
        raise Resumed(cell)

    def finish(self, answer: bytes) -> None:
        """In the fork of a checkpoint, sends the answer and ends the process."""
        if self._answers:
            with suppress(OSError):
                self._answers.send_bytes(answer)
            os._exit(0)

    def _collect(self) -> None:
        """Takes in the new checkpoints, and ends those that were used longest ago."""
        assert sys.platform == "linux"
        if self._sockets is None:
            # A checkpoint outlives the fork that made it, and a container may have no process that would reap it.
            ctypes.CDLL(None).prctl(_SET_CHILD_SUBREAPER, *map(ctypes.c_long, (1, 0, 0, 0)))
            self._sockets = socket.socketpair(socket.AF_UNIX, socket.SOCK_SEQPACKET)
            self._sockets[0].setblocking(False)
            self._pipes.append(self._sockets[0])
            with bypassed():
                self._note_usual_state(())
        with suppress(BlockingIOError):
            while True:
                key, (descriptor,), _, _ = socket.recv_fds(self._sockets[0], _KEY_BYTES, 1)
                self._forget(key)
                self._known[key] = Connection(descriptor)
        for key in list(self._known)[:-MAX_CHECKPOINTS]:
            self._forget(key)
        with suppress(ChildProcessError):
            while os.waitpid(-1, os.WNOHANG)[0]:
                pass

    def _note_usual_state(self, open_files: Iterable[_OpenFile]) -> None:
        """Notes the threads and the descriptors that are not the script's."""
        _start_threads_of_arrow()
        self._usual_threads = _threads()
        self._usual_descriptors = set(_open_descriptors()) - {file.descriptor for file in open_files}

    def _forget(self, key: bytes) -> None:
        if connection := self._known.pop(key, None):
            connection.close()

    def _ask(self, key: bytes, task: _Task) -> bytes | None:
        connection = self._known.pop(key)
        try:
            connection.send(task)
            answer = connection.recv_bytes()
        except EOFError, OSError:
            connection.close()
            return None
        self._known[key] = connection
        return answer

    def _fork_checkpoint(self, key: bytes) -> Connection | None:
        """Returns the connection to the worker in the checkpoint, and None in this process."""
        assert sys.platform == "linux"
        assert self._sockets
        ours, theirs = Pipe()
        try:
            is_checkpoint = os.fork() == 0
        except OSError:
            is_checkpoint = False
        if not is_checkpoint:
            with ours, theirs:
                socket.send_fds(self._sockets[1], [key], [ours.fileno()])
            return None
        for pipe in (ours, *self._pipes, *self._known.values()):
            pipe.close()
        self._pipes = []
        self._known = {}
        return theirs

    def _serve(self, worker: Connection) -> _Task:
        """Is the life of a checkpoint. It returns only in a fork, with the task for that."""
        assert sys.platform == "linux"
        try:
            while True:
                task: _Task = worker.recv()
                with bypassed():
                    if not (self._overlay.seen and self._overlay.seen.are_current()):
                        break
                answers, self._answers = Pipe(duplex=False)
                process = os.fork()
                if process == 0:
                    worker.close()
                    answers.close()
                    self._pipes = [self._answers]
                    return task
                self._answers.close()
                with answers:
                    _pass_on(answers, worker, process)
        except BaseException:  # noqa: BLE001 - a checkpoint must never go on with the earlier run
            pass
        os._exit(0)

    def _open_files(self) -> list[_OpenFile] | None:
        """The files that the script is reading. None if it has any other kind of descriptor."""
        assert sys.platform == "linux"
        import fcntl

        own = {pipe.fileno() for pipe in (*self._pipes, *self._known.values())}
        files = []
        for descriptor in set(_open_descriptors()) - self._usual_descriptors - own:
            status = os.fstat(descriptor)
            is_read_only = fcntl.fcntl(descriptor, fcntl.F_GETFL) & os.O_ACCMODE == os.O_RDONLY
            if stat.S_ISREG(status.st_mode) and is_read_only:
                files.append(_OpenFile(descriptor, status, os.lseek(descriptor, 0, os.SEEK_CUR)))
            elif not stat.S_ISCHR(status.st_mode):
                return None
        return files


def _with_saved_rows_moved(changes: Changes, earlier: Request, later: Request) -> Changes:
    """Each request has a folder of its own for the values that it saves."""
    old, new = (request.shown and request.shown.rows for request in (earlier, later))
    if not (old and new):
        return changes
    files = {
        new.folder / path.name if path.parent == old.folder else path: content
        for path, content in changes.files.items()
    }
    return changes._replace(files=files)


def _pass_on(answers: Connection, worker: Connection, process: int) -> None:
    """Raises `EOFError` if either side has ended."""
    assert sys.platform == "linux"
    try:
        if worker in wait([answers, worker]):
            raise EOFError
        worker.send_bytes(answers.recv_bytes())
    finally:
        os.kill(process, signal.SIGKILL)
        os.waitpid(process, 0)


def _open_descriptors() -> list[int]:
    names = os.listdir("/proc/self/fd")
    return [
        int(name) for name in names if os.path.lexists(f"/proc/self/fd/{name}")
    ]  # The listing had one too.


def _threads() -> set[str]:
    """The allocators of Arrow and polars start threads at any time, and work without them in a fork."""
    threads = set()
    for task in Path("/proc/self/task").iterdir():
        with suppress(OSError):  # It has ended.
            if (task / "comm").read_text() != "jemalloc_bg_thd\n":
                threads.add(task.name)
    return threads


def _start_threads_of_arrow() -> None:
    """Unlike other libraries, Arrow starts its threads again in a fork. No name tells them from other threads."""
    pa.set_io_thread_count(1)
    with NamedTemporaryFile() as file:
        parquet.write_table(pa.table({"number": [1]}), file.name)
        parquet.read_table(file.name)


def _has_spare_memory() -> bool:
    """A checkpoint ends up with its own copy of each page that the run changes afterwards."""
    return available_memory() > 4 * psutil.Process().memory_info().rss
