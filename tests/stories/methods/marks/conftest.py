from contextlib import closing

import pytest

from zkp_nb.stories.methods.running.runs import Worker


@pytest.fixture(scope="module")
def worker(tmp_path_factory):
    with closing(Worker(tmp_path_factory.mktemp("worker"))) as shared:
        yield shared
