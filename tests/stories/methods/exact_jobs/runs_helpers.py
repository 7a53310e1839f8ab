"""What test_runs.py shares with other tests."""

from functools import cache
from pathlib import Path

from tests.stories.methods.alone_helpers import agree
from tests.stories.methods.exact_jobs.jobs import JOBS, csv_text, draw_people


@cache
def agreed(job):
    """The method, and its script."""
    Path("staff.csv").write_text(csv_text(draw_people(1003)))
    return agree(JOBS[job][0], "t.to_csv('out/t.csv', index=False)"), Path("job.py").read_text()
