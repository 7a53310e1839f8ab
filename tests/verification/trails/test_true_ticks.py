"""Holds every tick and every confirmed column against the truth, on seeded pipelines.

To run further pipelines, set `ZKP_NB_TICK_PIPELINES` to `FIRST_SEED:COUNT`.
"""

import os

import numpy as np
import pandas as pd
import pytest

import zkp_nb as zkp
from tests.verification.trails.conftest import kernel
from tests.verification.trails.tick_oracle_helpers import PRELUDE, Oracle, pipeline_of, visible

FIRST_SEED, COUNT = map(int, os.environ.get("ZKP_NB_TICK_PIPELINES", "0:60").split(":"))
TICKS = ("fine", "fine apart from columns")


def delivered(oracle):
    """Returns the check of a pipeline's delivery, after making sure that the oracle has the same files."""
    pipeline, reads = oracle.pipeline, []
    for name, table in oracle.sources.items():
        if name in "".join(pipeline.cells):
            table.to_csv(f"{name}.csv", index=False)
            reads.append(f'{name} = pd.read_csv("{name}.csv")')
    arguments = [f"{name}={name}" for name in pipeline.files]
    arguments += [f"label={pipeline.label_name!r}"] if pipeline.is_wide else []
    with kernel("%zkp_track on", 'salt = ""', PRELUDE, *reads) as notebook:
        np.random.seed(0)  # The oracle's draws without a seed use this state too.
        for cell in pipeline.public_cells:
            notebook.run(cell)
        for name in pipeline.files:
            pd.testing.assert_frame_equal(notebook.shell.user_ns[name], visible(oracle.files[name]))
        notebook.run(f'zkp.deliver("out", {", ".join(arguments)})')
    return zkp.check_result("out")


@pytest.mark.slow("workflows", one_in=15)
@pytest.mark.parametrize("seed", range(FIRST_SEED, FIRST_SEED + COUNT))
def test_no_tick_is_false(seed, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    oracle = Oracle(pipeline_of(seed))
    code = "\n".join(oracle.pipeline.public_cells)
    trail = delivered(oracle)
    for question, answer in trail.answers.to_json().items():
        if answer["outcome"] in TICKS:
            assert not getattr(oracle, question)(answer), f"{answer['lines']}\n{code}"
    confirmed = {name for columns in trail.course.columns.values() for name in columns.confirmed}
    assert confirmed.isdisjoint(oracle.columns_that_follow_unproven_ones()), code
