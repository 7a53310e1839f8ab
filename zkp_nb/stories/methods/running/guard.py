"""Keeps a run of the author's code from changing their files, and from repeating an upload or an insert.

It guards against accidents, not against malice, in five layers:

    overlay      redirects writing to a scratch folder, so that a script can read back what it wrote.
    guard        refuses every other change and connection that Python reports to an audit hook.
    confinement  has the operating system refuse those of native code and of child processes.
    skipping     lets the script go on after a refusal.
    refusals     records each refusal, since the run may differ from the author's from there on.

It changes its process for good, so only a worker may install it.
"""

from __future__ import annotations

import multiprocessing
import os
import socket
import sys
import traceback
from collections.abc import Callable
from contextlib import suppress
from typing import Final
from weakref import WeakSet

from zkp_nb.stories.methods.running.confinement import Confinement
from zkp_nb.stories.methods.running.overlay import Overlay
from zkp_nb.stories.methods.running.refusals import is_importing, record_child, record_refusal, record_unseen
from zkp_nb.util.effects import EFFECT_EVENTS, NATIVE_CLIENTS, NETWORK_EVENTS, PROGRAM_EVENTS, changed_files

_NO_NETWORK: Final = "Code that is being checked has no network"


class Guard:
    """An audit hook.

    Args:
        confinement: what the operating system already guards.
        is_local: whether a file holds the user's own code.
    """

    def __init__(self, overlay: Overlay, confinement: Confinement, is_local: Callable[[str], bool]) -> None:
        self._overlay = overlay
        self._confinement = confinement
        self._is_local = is_local
        self._listeners = WeakSet[socket.socket]()

    def install(self) -> None:
        """Guards this process from now on."""
        sys.addaudithook(self._check)
        if multiprocessing.get_all_start_methods()[0] == "forkserver":
            # The server needs a socket. Unlike `set_start_method`, this leaves the script free to choose.
            vars(multiprocessing.context._default_context)["_default_context"] = multiprocessing.get_context(
                "spawn"
            )

    def _check(self, event: str, arguments: tuple[object, ...]) -> None:
        if event in NETWORK_EVENTS:
            self._check_connection(event, arguments)
        elif event in PROGRAM_EVENTS:
            self._check_program()
        elif event in EFFECT_EVENTS:
            self._check_change(event, arguments)
        elif event == "socket.bind" and isinstance(arguments[0], socket.socket):
            self._listeners.add(arguments[0])
        elif event == "import":
            self._check_import(str(arguments[0]))
        elif event == "os.fork":
            if not sys._getframe(1).f_globals.get("__name__", "").startswith("zkp_nb."):
                record_child()
        elif self._confinement.network:
            record_unseen(event, arguments, self._is_local)

    def _check_change(self, event: str, arguments: tuple[object, ...]) -> None:
        try:
            for path in changed_files(event, arguments):
                self._overlay.admit_change(path, is_opening=event == "open")
        except PermissionError:
            record_refusal("file")
            raise

    def _check_import(self, module: str) -> None:
        if not self._confinement.network and module.partition(".")[0] in NATIVE_CLIENTS:
            record_refusal("network")
            raise ImportError(_NO_NETWORK) from PermissionError(_NO_NETWORK)

    def _check_connection(self, event: str, arguments: tuple[object, ...]) -> None:
        if event == "socket.sendmsg" and arguments[1] is None:
            return  # It goes to a peer that was allowed.
        if event == "socket.connect" and self._is_own_address(arguments[1]):
            return
        record_refusal("network")
        raise PermissionError(_NO_NETWORK)

    def _is_own_address(self, address: object) -> bool:
        """`multiprocessing` connects to its own children, and on Windows `asyncio` connects to its own process."""
        if isinstance(address, str):
            return os.path.isabs(address) and self._overlay.is_in_scratch(address)
        for listener in self._listeners:
            with suppress(OSError):  # It is closed.
                if listener.getsockname()[:2] == address:
                    return True
        return False

    def _check_program(self) -> None:
        """A program does not see the overlay, so it cannot do the script's work. A library may ask one about fonts."""
        callers = (frame for frame, _ in traceback.walk_stack(sys._getframe(2)))
        caller = next(
            frame for frame in callers if frame.f_globals.get("__name__") not in ("os", "subprocess")
        )
        is_refused = not all(self._confinement) or self._is_local(caller.f_code.co_filename)
        # A program that may start is confined, and does not report what it is refused.
        if self._is_local(caller.f_code.co_filename) or not is_importing():
            record_refusal("program")
        if is_refused:
            raise PermissionError("Code that is being checked cannot start a program")
