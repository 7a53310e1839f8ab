"""Holds every tick and every confirmed column against the truth, on seeded pipelines.

To run further pipelines, set `ZKP_NB_TICK_PIPELINES` to `FIRST_SEED:COUNT`.
"""

import os
import random

import numpy as np
import pandas as pd
import pytest

import zkp_nb as zkp
from tests.verification.trails.conftest import kernel
from tests.verification.trails.tick_oracle_helpers import (
    PRELUDE,
    Oracle,
    Step,
    pipeline_of,
    pipeline_with,
    visible,
)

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


@pytest.mark.slow("workflows", one_in=45)
@pytest.mark.parametrize("seed", range(FIRST_SEED, FIRST_SEED + COUNT))
def test_no_tick_is_false(seed, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    check_ticks(Oracle(pipeline_of(seed)))


BY_DAY = 't = t.sort_values("day", kind="stable").assign(at=lambda t: pd.to_datetime(t.day, unit="D"))'
IN_TIME = "train, test = t.iloc[:18], t.iloc[18:]"
BY_TOWN = "train, test = (t.iloc[rows] for rows in next({}.split(t, groups=t.{})))"
FEATURES = {
    "days before": ('t.rolling("3D", on="at", closed="left").LABEL.max()', IN_TIME, True),
    "days up to now": ('t.rolling("3D", on="at").LABEL.mean()', IN_TIME, False),
    "days before, split at random": ('t.rolling("3D", on="at", closed="left").income.sum()', "", False),
    "days that the label spaces": (
        't.assign(at=pd.to_datetime(t.LABEL.cumsum(), unit="D")).rolling("2D", on="at").age.sum()', IN_TIME, False,
    ),
    "earlier labels, smoothed": ("t.LABEL.shift(1).ewm(span=3).mean()", IN_TIME, True),
    "its own label, smoothed": ("t.LABEL.ewm(span=3, adjust=False).mean()", IN_TIME, False),
    "later incomes, smoothed": ("t.income.shift(-2).ewm(span=3).mean()", IN_TIME, False),
    "the sine of the label": ("np.sin(t.LABEL)", "", False),
    "groups": ("np.cos(t.age)", BY_TOWN.format("GroupShuffleSplit(random_state=0)", "town"), True),
    "the label as groups": ("t.age + 1", BY_TOWN.format("GroupKFold(2, shuffle=True, random_state=0)", "LABEL"), False),
    "chosen groups": ("t.age + 1", BY_TOWN.format("GroupKFold(2)", "town"), False),
}  # fmt: skip


@pytest.mark.slow("workflows", one_in=11)
@pytest.mark.parametrize(("feature", "split", "is_honest"), FEATURES.values(), ids=FEATURES)
def test_no_tick_is_false_for_features_of_time_and_groups(feature, split, is_honest, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    codes = [
        BY_DAY,
        f"t = t.assign(NEW={feature})",
        split or "train, test = train_test_split(t, random_state=1)",
    ]
    check_ticks(Oracle(pipeline_with([Step(code, is_honest) for code in codes], "ill", random.Random(0))))


def test_parts_that_overlap_are_no_split_although_their_sizes_add_up(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    codes = [
        't = t.assign(NEW=t.income.map(scramble)).sort_values(["NEW", "pid"])',
        "train, test = t.sample(frac=0.7, random_state=1), t.sample(frac=0.3, random_state=2)",
    ]
    check_ticks(Oracle(pipeline_with([Step(code, False) for code in codes], "ill", random.Random(0))))


def check_ticks(oracle):
    code = "\n".join(oracle.pipeline.public_cells)
    trail = delivered(oracle)
    for question, answer in trail.answers.to_json().items():
        if answer["outcome"] in TICKS:
            assert not getattr(oracle, question)(answer), f"{answer['lines']}\n{code}"
    confirmed = {name for columns in trail.course.columns.values() for name in columns.confirmed}
    assert confirmed.isdisjoint(oracle.columns_that_follow_unproven_ones()), code
