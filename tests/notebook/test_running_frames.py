"""Asking what other threads do must not deadlock the kernel, as it can under Python 3.11."""

import subprocess
import sys

import pytest

PROGRAM = """
import gc, threading
from zkp_nb.notebook.shell import is_in_cell
from zkp_nb.util.interruption import is_importing

# With one of these thresholds, a collection is due just while the threads are listed.
for allocations in range(1, 30):
    gc.collect(0)
    garbage = [threading.local()]  # Freeing it takes the lock on the list of threads.
    garbage.append(garbage)
    del garbage
    gc.set_threshold(allocations)
    assert not {question}
    gc.set_threshold(700)
    assert gc.isenabled()

gc.disable()
assert not {question}
assert not gc.isenabled()
"""


@pytest.mark.parametrize("question", ["is_importing(0)", "is_in_cell({})"])
def test_garbage_is_not_collected_while_the_threads_are_listed(question):
    subprocess.run([sys.executable, "-c", PROGRAM.format(question=question)], check=True, timeout=120)
