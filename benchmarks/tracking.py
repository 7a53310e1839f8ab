"""Measures what tracking costs on small frames, and says whether each result was proven.

    python benchmarks/tracking.py --runs 3 [--baseline CHECKOUT] [CASE ...]

`block` is the longest that tracking's hooks hold up a cell of a tutorial, whose cells run without a pause. Its
processor time is that of all threads meanwhile. `block:large` is the same for cells on a million rows while the prover
is busy, so that all their steps stay pending. `cells:N` is a whole notebook of N steps. Each other case is the time to
prove the last cell of a notebook. `loop` is a million calls that touch no frame inside `zkp.track()`, and `loop:plain`
the same without it. `memory:numbers` and `memory:text` change a frame of 48 MB in 60 cells while the prover is busy,
and count the steps that still have their frame. Runs and CHECKOUT are as in steps.py.
"""

from __future__ import annotations

import argparse
import gc
import json
import resource
import time
from collections import defaultdict
from collections.abc import Sequence
from contextlib import nullcontext
from pathlib import Path
from typing import Any, Final

from checkouts import parse_options, print_table
from IPython.core.interactiveshell import InteractiveShell

_START: Final = (
    "import numpy as np, pandas as pd\nrng = np.random.default_rng(7)\n%load_ext zkp_nb\n%zkp_track on"
)
_WAIT: Final = "%zkp_track wait"

_PASSENGERS: Final = """
def passengers(n):
    return pd.DataFrame({
        "seat": range(n),
        "deck": rng.integers(1, 4, n),
        "sex": rng.choice(["female", "male"], n),
        "age": np.where(rng.random(n) < 0.2, np.nan, rng.integers(1, 80, n)),
        "fare": rng.integers(500, 9000, n) / 100,
        "port": rng.choice(["S", "C", "Q"], n),
    })
train, out = passengers(900), passengers(400)
both = [train, out]
"""
_FILL_AGES: Final = """
for frame in both:
    for sex in range(2):
        for deck in range(1, 4):
            usual = frame[(frame["sex"] == sex) & (frame["deck"] == deck)]["age"].dropna().median()
            frame.loc[frame.age.isnull() & (frame.sex == sex) & (frame.deck == deck), "age"] = usual
"""
_PREPARATION: Final = (
    _PASSENGERS,
    'for frame in both:\n    frame["sex"] = frame["sex"].map({"female": 1, "male": 0})',
    _FILL_AGES,
)
_MAP: Final = 'frame["port"].map({"S": 0, "C": 1, "Q": 2})'
_SENTENCES: Final = """
words = "the parcel came late and broken but support sent a refund quickly so we would order again".split()
reviews = pd.DataFrame({"text": [f"{' '.join(rng.choice(words, 12))}, order {n}." for n in range(2000)]})
"""

NOTEBOOKS: Final = {
    "map": (
        *_PREPARATION,
        f"coded = []\nfor frame in both:\n    coded.append(frame.assign(port={_MAP}))\ntrain, out = coded",
    ),
    "map:in-place": (*_PREPARATION, f'for frame in both:\n    frame["port"] = {_MAP}'),
    "corr": (
        f"floats = pd.DataFrame(rng.normal(10, 3, (2000, 12)), columns={[*'abcdefghijkl']})",
        "out = floats.corr()",
    ),
    "contains": (_SENTENCES, 'out = reviews[reviews.text.str.contains("refund")]'),
    "contains:long": (
        _SENTENCES.replace("words, 12", "words, 12 if n % 100 else 100"),
        'out = reviews[reviews.text.str.contains("refund")]',
    ),
}
TUTORIALS: Final = {"block": "02-tracking", "block:preparing": "03-preparing-data"}
_LARGE: Final = "block:large"
_LARGE_CELLS: Final = (
    "df = passengers(1_000_000)",
    "older = df[df.age >= 30]",
    "older = older.assign(score=older.deck * 3)",
    'df["fare"] = df.fare * 2',
    'totals = older.groupby("deck", as_index=False).score.sum()',
    "count = len(df)",
)
LENGTHS: Final = {"cells:30": 30, "cells:300": 300}
_STEPS: Final = (
    "df = df[df.seat != {number}]",
    'df["score"] = df.deck * {number}',
    "part_{number} = df[df.seat > {number}]",
    "df.head()",
    'totals_{number} = df[df.seat > {number}].groupby("deck", as_index=False).score.sum()',
)


_LOOPS: Final = {"loop": True, "loop:plain": False}
_FRAMES_OF_48_MB: Final = {
    "memory:numbers": (
        "pd.DataFrame(rng.integers(0, 1000, (750_000, 8)), columns=[*'abcdefgh'])",
        "df = df + 1",
    ),
    "memory:text": (
        "pd.DataFrame({'n': range(24_000), 'text': [rng.bytes(1000).hex() for _ in range(24_000)]})",
        "df = df[df.n != {number}]",
    ),
}


def run(shell: Any, *cells: str) -> Any:
    """Runs cells, and returns the value of the last."""
    for cell in cells:
        (result := shell.run_cell(cell, store_history=True)).raise_error()
    return result.result


def measure_step(shell: Any, *cells: str) -> dict[str, object]:
    """The time for the last cell, and whether it proved `out` exactly."""
    run(shell, _START, *cells[:-1], _WAIT)
    started, busy = time.perf_counter(), time.process_time()
    run(shell, cells[-1], _WAIT)
    wall, cpu = time.perf_counter() - started, time.process_time() - busy
    receipt = run(shell, "out.zkp.history()[-1]")
    is_proven = receipt.status == "proven" and receipt.verify().ok
    return {"wall": wall, "cpu": cpu, "proven": ("yes" if receipt.exact else "weakly") if is_proven else "no"}


def measure_notebook(shell: Any, length: int) -> dict[str, object]:
    """The time for a notebook of so many cells, after a first few have loaded the prover."""
    cells = [_STEPS[number % len(_STEPS)].format(number=number) for number in range(len(_STEPS) + length)]
    run(shell, _START, _PASSENGERS, "df = train", *cells[: len(_STEPS)], _WAIT)
    started, busy = time.perf_counter(), time.process_time()
    counts = run(shell, *cells[len(_STEPS) :], _WAIT).counts
    wall, cpu = time.perf_counter() - started, time.process_time() - busy
    return {
        "wall": wall,
        "cpu": cpu,
        "proven": f"{counts['proven']} of {sum(counts.values()) - counts['committed']}",
    }


def measure_block(shell: Any, tutorial: str) -> dict[str, object]:
    """The longest time in the shell's events for one cell, and how many of the steps were proven."""
    notebook = json.loads((Path(__file__).parents[1] / "notebooks" / f"{tutorial}.ipynb").read_bytes())
    cells = ["".join(cell["source"]) for cell in notebook["cells"] if cell["cell_type"] == "code"]
    longest = longest_block(shell, cells)
    counts = run(shell, "%zkp_track status").counts
    return longest | {"proven": f"{counts['proven']} of {sum(counts.values()) - counts['committed']}"}


def measure_large_block(shell: Any) -> dict[str, object]:
    """The longest time in the shell's events for one cell on a million rows, while no step can be proven."""
    from zkp_nb.notebook import session  # Not at the top: another case measures the package's loading.

    run(shell, _START, _PASSENGERS, _WAIT)
    with session.lock:
        return longest_block(shell, _LARGE_CELLS) | {"proven": "pending"}


def measure_memory(shell: Any, frame: str, change: str) -> dict[str, object]:
    """Changes a large frame in 60 cells while no step can be proven, and counts the steps that kept their frames."""
    from zkp_nb.notebook import session
    from zkp_nb.notebook.tracking.snapshots import Borrowed

    run(shell, _START, _WAIT)
    with session.lock:
        figures = longest_block(
            shell, [f"df = {frame}", *(change.format(number=number) for number in range(60))]
        )
        steps = [job.step for job in session.current_tracker()._worker.jobs() if job.step.parents]
        kept = sum(not isinstance(step.frame, Borrowed) for step in steps)
    return figures | {"proven": f"{kept} of {len(steps)} kept"}


def _increment(number: int) -> int:
    return number + 1


def measure_loop(*, is_tracked: bool) -> dict[str, object]:
    """The time for a million calls, while a frame is in a variable."""
    import pandas as pd

    import zkp_nb as zkp

    with zkp.track() if is_tracked else nullcontext():
        frame = pd.DataFrame({"age": range(100)})
        frame.zkp.commit(quiet=True)
        gc.collect()  # Or the loop would pay for a collection of what the imports have left.
        started, busy = time.perf_counter(), time.process_time()
        total = 0
        for _ in range(1_000_000):
            total = _increment(total)
        wall, cpu = time.perf_counter() - started, time.process_time() - busy
    return {"wall": wall, "cpu": cpu, "proven": "no step"}


def longest_block(shell: Any, cells: Sequence[str]) -> dict[str, object]:
    """Runs cells, and returns the longest time that one of them spent in the shell's events."""
    wall, cpu, trigger = defaultdict[int, float](float), defaultdict[int, float](float), shell.events.trigger

    def timed_trigger(*arguments: object) -> None:
        started, busy = time.perf_counter(), time.process_time()
        trigger(*arguments)
        wall[number] += time.perf_counter() - started
        cpu[number] += time.process_time() - busy

    shell.events.trigger = timed_trigger
    for number in range(len(cells)):
        run(shell, cells[number])
    shell.events.trigger = trigger
    return {"wall": max(wall.values()), "cpu": max(cpu.values())}


def measure(shell: Any, case: str) -> dict[str, object]:
    """The times of a case, and what it has proven."""
    if case in _LOOPS:
        return measure_loop(is_tracked=_LOOPS[case])
    if case in _FRAMES_OF_48_MB:
        return measure_memory(shell, *_FRAMES_OF_48_MB[case])
    if case == _LARGE:
        return measure_large_block(shell)
    if case in TUTORIALS:
        return measure_block(shell, TUTORIALS[case])
    if case in LENGTHS:
        return measure_notebook(shell, LENGTHS[case])
    return measure_step(shell, *NOTEBOOKS[case])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--here", action="store_true", help=argparse.SUPPRESS)
    options = parse_options(parser, [*NOTEBOOKS, *TUTORIALS, _LARGE, *LENGTHS, *_LOOPS, *_FRAMES_OF_48_MB])
    if options.here:
        figures = measure(InteractiveShell.instance(), options.cases[0])
        memory = resource.getrusage(resource.RUSAGE_SELF).ru_maxrss / 1024
        print(json.dumps(figures | {"memory": memory}))
    else:
        columns = {"Wall (s)": "{wall:.2f}", "CPU (s)": "{cpu:.3f}", "Peak memory (MiB)": "{memory:,.0f}"}
        print_table(options, columns | {"Proven": "{proven}"}, __file__, "--here")


if __name__ == "__main__":
    main()
