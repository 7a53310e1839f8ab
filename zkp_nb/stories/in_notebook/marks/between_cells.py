"""Runs work as if it were a cell. JupyterLab can have a kernel handle a page's messages in another thread."""

from __future__ import annotations

import signal
import threading
from collections.abc import Callable
from typing import Any


def run_between_cells(shell: Any, work: Callable[[], object]) -> None:
    """Runs it in the main thread, where no cell runs beside it and the user can interrupt it."""

    def run_interruptibly() -> None:
        earlier = signal.signal(signal.SIGINT, signal.default_int_handler)
        try:
            work()
        except KeyboardInterrupt:  # It would end the kernel's event loop.
            pass
        finally:
            signal.signal(signal.SIGINT, earlier)

    if threading.current_thread() is threading.main_thread():
        work()
    else:
        shell.kernel.io_loop.add_callback(run_interruptibly)
