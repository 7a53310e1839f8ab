"""Frames that a loop edits through its variable."""

import pytest

from zkp_nb.frontends.python.aliases import history_of
from zkp_nb.frontends.python.slicing import needed
from zkp_nb.notebook.tracking.tracker import current

FRAMES = """
import pandas as pd
train = pd.DataFrame({"id": range(9), "port": [*"SCQ"] * 3})
test = pd.DataFrame({"id": range(20, 26), "port": [*"QSC"] * 2})
both = [train, test]
named = {"train": train, "test": test}
"""


@pytest.mark.slow("workflows")
@pytest.mark.parametrize("loop", ["frame in both", "frame in (train, test)", "name, frame in named.items()"])
def test_each_frame_is_proven_from_its_previous_version(notebook, loop):
    notebook.run("%zkp_track on")
    try:
        notebook.run(FRAMES)
        notebook.run(f"for {loop}:\n    frame['port'] = frame.port.map({{'S': 4, 'C': 7, 'Q': 2}})")
        notebook.run(f"for {loop}:\n    frame['port'] = frame.port.map({{4: 7, 7: 2, 2: 4}})")
        current().wait()
        steps = [version.receipt for version in current().versions()[2:]]
        assert [(step.exact, len(step.file.entry.named()["inputs"])) for step in steps] == [(True, 1)] * 4
        notebook.run("stacked = pd.concat(both, ignore_index=True)")
        receipt = notebook.run("stacked.zkp.prove()")
        assert receipt.exact
        assert "train, version 3" in receipt.sentence
    finally:
        notebook.run("%zkp_track off")


@pytest.mark.parametrize(
    "code",
    [
        "for frame in both:\n    frame = frame.copy()\n    frame['x'] = 1",
        "train = train.copy()\nfor frame in both:\n    frame['x'] = 1",
        "both.pop(0)\nfor frame in both:\n    frame['x'] = 1",
    ],
)
def test_an_edit_of_another_object_is_not_attributed(code):
    assert "train" not in history_of((FRAMES, code))[-1][1].writes


@pytest.mark.parametrize(
    ("code", "places"),
    [
        ("for i in range(3):\n    twice = 2 * i\n    b[i] = twice", {1}),
        ("b = {i: i for i in range(3)}", {1}),
        ("b = map(lambda i: i + 1, range(3))", {1}),
        ("b = [i for i in range(i)]", {0, 1}),
        ("for i in range(3):\n    b[i] = twice\n    twice = i", {0, 1}),
    ],
)
def test_an_earlier_loop_is_followed_only_for_its_values(code, places):
    history = history_of(("for i in range(3):\n    twice = 2 * i", code))
    assert needed([statement for _, statement in history], ["b"], {}) == places


@pytest.mark.slow("workflows")
@pytest.mark.parametrize(
    "edit",
    [
        "for n in range(20): frame.loc[frame.id == n, 'x'] = frame[frame.id > n - 20].x.max() + 1",
        "frame['x'] = frame.id.map({" + ", ".join(f"{n}: {n * n % 7}" for n in range(700)) + "})",
    ],
    ids=["subqueries", "constants"],
)
def test_a_plan_that_is_too_large_still_proves_the_other_columns(notebook, edit, monkeypatch):
    monkeypatch.setattr("zkp_nb.formats.plan.sharing.MAX_BYTES", 20_000)
    notebook.run("%zkp_track on")
    try:
        notebook.run(FRAMES + "train['x'] = 1")
        notebook.run(f"for frame in [train]:\n    {edit}")
        assert "nothing is proven about x" in str(notebook.run("train.zkp.prove()"))
    finally:
        notebook.run("%zkp_track off")
