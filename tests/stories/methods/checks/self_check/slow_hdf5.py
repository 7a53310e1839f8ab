"""Checking a script changes no HDF5 file. h5py has no wheel for our Python, so the job `methods` builds it."""

from contextlib import closing

import h5py
import pytest

from tests.stories.methods.checks.self_check.guard_helpers import author, unconfined  # noqa: F401
from zkp_nb.stories.methods.running.runs import Worker

# ruff: noqa: F811

pytestmark = pytest.mark.slow("methods")

PYTHON_ROUTES = [
    "h5py.File('HERE/kept.h5', 'w').close()",
    "with h5py.File('HERE/kept.h5', 'a') as file: file['b'] = [8]\nassert list(h5py.File('kept.h5')) == ['a', 'b']",
]


@pytest.fixture(autouse=True)
def kept_file(author):
    with h5py.File(author.folder / "kept.h5", "w") as file:
        file["a"] = [7]


@pytest.fixture(scope="module")
def confined(tmp_path_factory):
    with closing(Worker(tmp_path_factory.mktemp("scratch"))) as worker:
        yield worker


@pytest.mark.parametrize("worker", ["confined", "unconfined"])
@pytest.mark.parametrize("route", PYTHON_ROUTES)
def test_a_script_works_on_a_copy(author, request, worker, route):
    assert author.run(request.getfixturevalue(worker), f"import h5py\n{route}").failure is None


def test_native_code_changes_nothing_and_the_script_goes_on(author, confined):
    run = author.run(confined, "import h5py\nh5py.h5f.create(b'HERE/kept.h5')\nsmall.to_csv('out.csv')")
    assert "out.csv" in [path.name for path in run.frames.written]
