"""`zkp method check` on stored methods that took the structure of their dummy data for granted."""

import json

import pytest
from click.testing import CliRunner

import zkp_nb as zkp
from tests.stories.methods.checks.self_check.released_jobs import FOLDER, JOBS, write_job
from zkp_nb.cli.method_check import check
from zkp_nb.errors import MethodError
from zkp_nb.stories.methods.checks.self_check import search

VARIATIONS = {
    "dropna": "further columns",
    "similar_names": "further columns",
    "position": "reordered columns",
    "letters": "accented letters",
    "number_type": "integers in place of floats",
    "labels": "repeated labels",
    "week": "the first and last days of a year",
    "int16": "the limits of integer types",
    "int64": "the largest integers",
}


@pytest.fixture(params=JOBS)
def job(request, tmp_path, monkeypatch, shared_worker):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(search, "_SHRINKING_SECONDS", 600)
    write_job(request.param)
    return request.param


def test_a_released_method_keeps_its_id_and_fails_the_check(job):
    path = FOLDER / f"{job}.method"
    assert zkp.Method.read(path).id == json.loads((FOLDER / "ids.json").read_text())[job]
    result = CliRunner().invoke(check, ["-q", str(path), "job.py"])
    assert isinstance(result.exception, MethodError)
    # A generated table is tried only after the method has given the script's result on the dummy data.
    assert f"on a table with {VARIATIONS[job]}: they differ" in result.output


@pytest.mark.slow("methods")
def test_a_new_method_of_the_same_script_passes(job):
    zkp.make_method("job.py", check=False).save("job.method")
    result = CliRunner().invoke(check, ["-q", "job.method", "job.py"])
    assert "and on 24 generated tables" in result.output
    assert result.exit_code == 0
