"""Honest runs pass, and publish the exact result. `ZKP_NB_TABLES=50` runs each job on 50 tables."""

import csv
import os
from pathlib import Path

import pytest

from tests.stories.methods.alone_helpers import OUT, agree, folder, publish  # noqa: F401
from tests.stories.methods.exact_jobs.jobs import JOBS, csv_text, draw_people
from tests.stories.methods.exact_jobs.runs_helpers import agreed

SEEDS = range(int(os.environ.get("ZKP_NB_TABLES", "1")))


def as_cell(value):
    """A fraction, or its text, as the nearest float."""
    return None if value in (None, "") else value if str(value).isalpha() else float(value)


@pytest.mark.parametrize("job", JOBS)
@pytest.mark.parametrize("seed", SEEDS)
def test_a_run_with_its_script_passes_and_equals_fractions(job, seed):
    (method, script), people = agreed(job), draw_people(seed)
    Path("job.py").write_text(script)
    Path("staff.csv").write_text(csv_text(people))
    publish(method, "job.py")
    _, *rows = csv.reader(OUT.read_text().splitlines())
    assert [[*map(as_cell, row)] for row in rows] == [[*map(as_cell, row)] for row in JOBS[job][1](people)]
