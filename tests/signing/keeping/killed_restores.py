"""Restores desk.age in many processes, and kills each before another of its calls to the system.

    python killed_restores.py SEED COUNT

The process with the number N has the folders `killed/N` and `killed/N project`.
"""

import os
import random
import signal
import sys

from zkp_nb.signing.backup.restoring import restore_backup

WRITING = {"open", "mkdir", "chmod", "write", "writelines", "flush", "fsync", "replace", "unlink", "utime"}


def restore(name, last_call=None):
    """Returns the number of calls."""
    calls = 0

    def count(_frame, event, function):
        nonlocal calls
        if event == "c_call" and function.__name__ in WRITING:
            calls += 1
            if calls == last_call:
                os.kill(os.getpid(), signal.SIGKILL)

    os.environ.update(ZKP_NB_DATA=os.path.abspath(name), ZKP_NB_PROJECT=os.path.abspath(f"{name} project"))
    sys.setprofile(count)
    restore_backup("desk.age", identity="colleague/encryption.key")
    sys.setprofile(None)
    return calls


seed, count = map(int, sys.argv[1:])
restore("imports")
for call in random.Random(seed).sample(range(1, restore("whole")), count):
    if not (child := os.fork()):
        restore(f"killed/{call}", call)
        os._exit(0)
    _, status = os.waitpid(child, 0)
    if os.WIFSIGNALED(status):
        print(call)
