"""Tracking while the disk is full: what was seen is proven once there is room."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager

import pytest

from tests.notebook.conftest import Notebook
from zkp_nb.errors import ZkpError
from zkp_nb.notebook import session

resource = pytest.importorskip("resource", reason="limits are those of POSIX")


@contextmanager
def files_of_at_most(size: int) -> Iterator[None]:
    before, hardest = resource.getrlimit(resource.RLIMIT_FSIZE)
    resource.setrlimit(resource.RLIMIT_FSIZE, (size, hardest))
    try:
        yield
    finally:
        resource.setrlimit(resource.RLIMIT_FSIZE, (before, hardest))


def test_steps_are_proven_when_there_is_room_again(notebook: Notebook) -> None:
    notebook.run("import pandas as pd\nages = pd.DataFrame({'age': range(40)})")
    notebook.run("%zkp_track on")
    notebook.run("%zkp_track wait")
    with files_of_at_most(30_000):
        notebook.run("older = ages[ages.age > 20]")
        notebook.run("twice = older.assign(twice=older.age * 2)")
        with pytest.raises(ZkpError, match="could not log `older` and `twice`"):
            notebook.run("%zkp_track wait")
        said = repr(notebook.run("%zkp_track status"))
    assert "1 committed, 2 failed" in said
    assert "cannot be written" in said
    assert "%zkp_track wait tries again" in said
    assert repr(notebook.run("%zkp_track wait")) == "Tracking is on: 1 committed, 2 proven."
    sentences = [line.sentence for line in session.project().log() if line.status == "proven"]
    assert (
        sentences[1] == "`older` is exactly the result of SELECT age FROM ages WHERE age > 20 ORDER BY rowid."
    )
    assert "age * 2 AS twice" in sentences[0]
