"""Plans that compute each row from that row are evaluated, committed and proven where the partitions are."""

import dask.dataframe as dd
import numpy as np
import pandas as pd
import pytest

import zkp_nb as zkp
from tests.proving.distributed.conftest import ROWS
from zkp_nb.errors import StatementFalse

pytestmark = pytest.mark.slow("server")

WORDS = [*"abcdefg"]
CODES = {1: 10, 2: 20, 3: 30, 5: 50, 8: 80, 70_000: 0}


@pytest.fixture
def readings():
    """The thirds differ in sign, magnitude and nulls, so each partition alone would choose otherwise."""
    random, third = np.random.default_rng(7), ROWS // 3
    ranges = [(0, 60_000), (-5, 10), (0, 2**30)]
    level = np.concatenate([random.integers(low, high, third) for low, high in ranges])
    return pd.DataFrame(
        {
            "level": level,
            "gap": pd.Series(level % 7, dtype="Int64").mask((level % 5 == 0) & (np.arange(ROWS) > third)),
            "word": random.choice(WORDS, ROWS),
            "weight": random.random(ROWS) * np.repeat([1, 1e6, 1e-3], third) + 1,
            "when": pd.to_datetime(level * 3, unit="s"),
        }
    )


STEPS = {
    "derive": (lambda df: df.assign(twice=df.level * 2 - 1), zkp.derive(twice="level * 2 - 1")),
    "clip": (lambda df: df.assign(level=df.level.clip(0, 1000)), zkp.clip("level", 0, 1000)),
    "fill_nulls": (lambda df: df.fillna({"gap": 9}), zkp.fill_nulls(gap=9)),
    "lookup": (lambda df: df.replace({"level": CODES}), zkp.replace("level", CODES)),
    "strings": (
        lambda df: df.assign(early=df.word.isin(WORDS[:5])),
        zkp.flag("early", "word in ('a', 'b', 'c', 'd', 'e')"),
    ),
    "floats": (lambda df: df.assign(part=df.weight * 0.3), zkp.derive(part="weight * 0.3")),
    "calendar": (lambda df: df.assign(month=df.when.dt.month), zkp.time_part("when", "month", into="month")),
    "one_hot": (
        lambda df: df.assign(**{f"word_{word}": df.word == word for word in WORDS}).drop(columns="word"),
        zkp.one_hot("word", {word: f"word_{word}" for word in WORDS}),
    ),
    "scaled": (lambda df: df.assign(gap=df.gap // 3), zkp.scaled("gap", divide=3, rule="down")),
    "drop_nulls": (lambda df: df.dropna(), zkp.drop_nulls()),
}


@pytest.mark.parametrize("name", STEPS)
def test_no_rows_are_fetched(project, readings, name, nothing_fetched):
    step, claim = STEPS[name]
    frame = dd.from_pandas(readings, npartitions=3)
    assert project.prove(step(frame), [claim], parents=frame).verify().ok


def test_a_filter_as_a_plan_may_leave_a_partition_without_rows(project, readings, nothing_fetched):
    whole = pd.concat([readings[["level"]]] * 2, ignore_index=True)
    frame = dd.from_pandas(whole, npartitions=6)
    parent = project.commit(frame, "readings")
    claim = zkp.query("SELECT level FROM readings WHERE level >= 10")
    assert project.prove(frame[frame.level >= 10], [claim], parents=parent).verify().ok


def test_the_choices_are_those_of_the_whole_table(project, readings, tmp_path, monkeypatch):
    # Workers state a plan without lean circuits.
    monkeypatch.setattr("zkp_nb.proving.statements.plans.statement._allows_lean", lambda *_: False)
    whole, (step, claim) = readings[["level"]][: 2 * ROWS // 3 + 2000], STEPS["clip"]
    whole = whole.assign(level=whole.level.where(whole.level < 60_000, 1))
    frame = dd.from_pandas(whole, npartitions=4)
    local = zkp.Project(tmp_path / "local")
    receipts = (
        project.prove(step(frame), [claim], parents=frame),
        local.prove(step(whole), [claim], parents=whole),
    )
    local.close()
    in_place, in_memory = (receipt.file.entry.statement["parameters"] for receipt in receipts)
    assert in_place == in_memory


def test_one_false_row_in_the_last_partition_is_refused(project, readings):
    parent = readings[["level"]]
    child = parent.assign(twice=parent.level * 2 - (np.arange(ROWS) < ROWS - 1))
    parent, child = (dd.from_pandas(frame, npartitions=3) for frame in (parent, child))
    with pytest.raises(StatementFalse, match="do not follow from"):
        project.prove(child, [STEPS["derive"][1]], parents=parent)


def test_a_plan_that_needs_all_rows_fetches_them(project, readings):
    """Floats that cancel need an absolute tolerance, which is proven against the largest addend of all rows."""
    parent = pd.DataFrame({"other": readings.weight * np.pi})
    frame = dd.from_pandas(parent, npartitions=3)
    child = frame.assign(rest=frame.other * 0.3 - frame.other * 0.2999999999)
    claim = zkp.derive(rest="other * 0.3 - other * 0.2999999999")
    assert project.prove(child, [claim], parents=frame).verify().ok
    assert any(table.columns[0].parts[0].nbytes for table in project._prover._holders)
