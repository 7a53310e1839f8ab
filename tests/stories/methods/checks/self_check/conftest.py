from contextlib import closing, nullcontext

import pytest

from zkp_nb.stories.methods.checks.self_check import search
from zkp_nb.stories.methods.running.runs import Worker


@pytest.fixture(scope="module")
def started_worker(tmp_path_factory):
    with closing(Worker(tmp_path_factory.mktemp("scratch"))) as worker:
        yield worker


@pytest.fixture
def shared_worker(monkeypatch, started_worker):
    """One real worker serves all checks, which saves its imports."""
    monkeypatch.setattr(search, "closing", lambda _: nullcontext(started_worker))
    return started_worker
