import pytest

from tests.stories.methods.generated.search import Bench


@pytest.fixture(scope="session")
def bench(tmp_path_factory):
    return Bench(tmp_path_factory.mktemp("tables"))
