"""What test_datasets.py shares with other tests."""

from __future__ import annotations

from tests.server.conftest import one_openapi_document as one_openapi_document
from zkp_nb.proving import LocalProver


class Counting(LocalProver):
    """Notes the partitions that it works on, and is interrupted at the third."""

    def __init__(self, stop=None):
        super().__init__()
        self.done, self._stop = [], stop

    def _note(self, what):
        if what == self._stop and self.done.count(what) == 2:
            raise KeyboardInterrupt
        self.done.append(what)

    def commit(self, table, *arguments):
        self._note("partition" if "city" in table.names else "other")
        return super().commit(table, *arguments)

    def prove(self, task, progress=None):
        self._note(task.statement.kind)
        return super().prove(task, progress)
