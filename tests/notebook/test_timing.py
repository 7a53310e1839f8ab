"""A generated notebook gets the same steps and grades in a real kernel, however its cells are timed."""

import json
import os
import random
import re
from contextlib import contextmanager
from pathlib import Path

import pandas as pd
import pytest
from jupyter_client.manager import start_new_kernel

pytestmark = pytest.mark.filterwarnings("default")

TRACK, WAIT = "%zkp_track on", "%zkp_track wait"
START = """import json, pathlib, types, pandas as pd
from sklearn.preprocessing import MinMaxScaler
settings = json.loads(pathlib.Path("settings.json").read_text())
options = types.SimpleNamespace(**settings)
scaler = MinMaxScaler().set_output(transform="pandas")
frame0 = pd.read_csv("staff.csv")"""

# Each is a step, and then a cell that spoils what the step has read.
STEPS = [
    ("{new} = {old}[{old}.age >= settings['age']].assign(n={n})", "settings['age'] += 2"),
    ("{new} = {old}.assign(bonus={old}.age * options.rate + {n})", "options.rate += 1"),
    ("{new} = {old}[{old}.age != {n} + 40].assign(n={n})", "{new}['age'] += 1"),
    (
        "{new} = {old}.assign(n={n})",
        "{old}.drop(columns='n', errors='ignore', inplace=True)\n{old}['team'] += 1",
    ),
    (
        "scaled{n} = scaler.fit({old}[['age']]).transform({old}[['age']] + {n})\n{new} = {old}",
        "scaler.fit(pd.DataFrame({{'age': [0, 500]}}));",
    ),
]
COLLECT = """import gc, time
gc.set_threshold(20, 2, 10_000)
gc.callbacks.append(lambda *_: time.sleep(0))"""
REPORT = """from zkp_nb.notebook import session
steps = [
    [version.name, version.grade, [parent.name for parent in version.parents], version.receipt.sentence]
    for version in session.tracking.present().versions
]
pathlib.Path("steps.json").write_text(json.dumps(steps))"""


def notebook_of(seed):
    chance = random.Random(seed)
    cells = [START]
    for number, pair in enumerate(chance.sample(STEPS, len(STEPS)), 1):
        names = {"new": f"frame{number}", "old": f"frame{chance.randrange(number)}", "n": number}
        cells += [cell.format(**names) for cell in pair]
    return cells


@contextmanager
def kernel_in(folder):
    """Yields a kernel's manager, and a function that sends cells at once. Leaving it kills the kernel."""
    settings = {"ZKP_NB_PROJECT": str(folder / "project"), "ZKP_NB_PUBLISH": "values"}
    manager, client = start_new_kernel(kernel_name="python3", env=os.environ | settings, cwd=folder)

    # A slow start leaves further replies to `kernel_info` behind.
    messages = iter(lambda: client.get_shell_msg(timeout=300), None)
    replies = (message["content"] for message in messages if message["msg_type"] == "execute_reply")

    def run(*cells, meanwhile=None):
        for cell in cells:
            client.execute(cell, stop_on_error=False)
        for number, cell in enumerate(cells):
            if meanwhile and number == len(cells) // 2:
                meanwhile()
            reply = next(replies)
            assert meanwhile or reply["status"] == "ok", (cell, reply.get("evalue"))

    try:
        run("%load_ext zkp_nb", TRACK)
        yield manager, run
    finally:
        client.stop_channels()
        manager.shutdown_kernel(now=True)


def steps_of(seed, timing, folder):
    folder.mkdir()
    staff = pd.DataFrame({"age": [20 + row * 7 % 45 for row in range(90)], "team": [0, 1, 2] * 30})
    staff.to_csv(folder / "staff.csv", index=False)
    Path(folder, "settings.json").write_text('{"age": 23, "rate": 3}')
    cells = notebook_of(seed)
    first = cells[: random.Random(f"{seed} {timing}").randrange(2, len(cells))]
    if timing == "restart":
        with kernel_in(folder) as (_, run):
            run(*first)
    with kernel_in(folder) as (manager, run):
        if timing == "collections":
            run(COLLECT)
        elif timing == "off":
            run(*first, "%zkp_track off", TRACK)
        elif timing == "stop":
            run(*first, WAIT, meanwhile=manager.interrupt_kernel)
        if timing == "slowly":
            cells = [part for cell in cells for part in (cell, WAIT)]
        run(*cells, WAIT, REPORT)
    steps = json.loads(Path(folder, "steps.json").read_text())
    # A name gets its numbers in the order in which its versions were logged.
    return sorted([*step[:3], re.sub(r', version \d+|"', "", step[3])] for step in steps)


def check(seed, timings, tmp_path):
    expected = steps_of(seed, "slowly", tmp_path / "slowly")
    assert [name for name, _, parents, _ in expected if not parents] == ["frame0"]
    assert [grade for _, grade, parents, _ in expected if parents] == ["proven"] * (len(expected) - 1)
    for timing in timings:
        assert steps_of(seed, timing, tmp_path / timing) == expected, timing


@pytest.mark.slow("workflows")
def test_run_all_with_frequent_collections_gives_the_same_steps(tmp_path):
    check(0, ["collections"], tmp_path)


@pytest.mark.slow("workflows")
@pytest.mark.parametrize("seed", range(1, 7) if os.environ.get("ZKP_NB_DEEP") else [1])
def test_every_timing_gives_the_same_steps(seed, tmp_path):
    check(seed, ["at once", "stop", "off", "restart"], tmp_path)
