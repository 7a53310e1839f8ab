"""A method that was made on 50 dummy rows passes honest runs on other data."""

from functools import cache

import pytest

import zkp_nb as zkp
from tests.stories.methods.data import write_sources
from tests.stories.methods.running import JOBS, LENIENT, zkp_in

pytestmark = pytest.mark.slow("methods")

SCRIPTS = ["pay_gap.py", "bias_audit.py", "hospitals.py", "stays_in_polars.py", "spending.sql"]
DATA = {
    "small": {"rows": 200},
    "nulls": {"rows": 1_000, "nulls": True},
    "category": {"rows": 700, "other_category": True},
    "magnitudes": {"rows": 3_000, "scale": 10_000},
    "large": {"rows": 100_000, "nulls": True, "other_category": True},
}


def command(script):
    return [JOBS / script, *(["stays.csv", "hospitals.csv"] if script.endswith(".sql") else [])]


@pytest.fixture(scope="module")
def method_of(tmp_path_factory):
    @cache
    def make(script):
        folder = tmp_path_factory.mktemp("dummy")
        write_sources(folder, 50)
        assert "one by one" not in zkp_in(folder, "method", "make", "--out", "agreed", *command(script))
        assert not (folder / ".zkp").exists()
        return folder / "agreed.method"

    return make


@pytest.mark.parametrize("data", DATA)
@pytest.mark.parametrize("script", SCRIPTS)
def test_an_honest_run_passes(method_of, tmp_path, script, data):
    method = method_of(script)
    write_sources(tmp_path, **DATA[data])
    out = ["--out", "out"] if script.endswith(".sql") else []
    zkp_in(tmp_path, "run", "--method", method, *out, *command(script))
    audit = zkp.audit(tmp_path / "out", LENIENT, method=method)
    assert audit.ok, audit
    assert {table.name for table in audit.trace.results} == audit.method.outputs.keys()


@pytest.mark.parametrize("script", SCRIPTS)
def test_the_id_does_not_depend_on_the_dummy_data(method_of, tmp_path, script):
    write_sources(tmp_path, 300, nulls=True, other_category=True, scale=1000)
    zkp_in(tmp_path, "method", "make", "--no-check", "--out", "again", *command(script))
    first, second = zkp.Method.read(method_of(script)), zkp.Method.read(tmp_path / "again.method")
    assert (first.steps, first.id) == (second.steps, second.id)
