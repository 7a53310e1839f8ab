"""Compares generated charts with what their libraries draw: python -m tests.stories.methods.charts.search [--calls 500]

Each call is compiled on dummy data without the self-check, which would hide the compiler's faults. It is then drawn
from another table, which has empty cells. Calls that the library rejects do not count.
"""

import argparse
import sys
from collections import Counter
from contextlib import closing
from dataclasses import replace
from pathlib import Path
from tempfile import TemporaryDirectory

import pandas as pd

from tests.stories.methods.charts.calls import PRELUDE, draw_call, staff
from tests.stories.methods.shown.notebooks import write_notebook
from zkp_nb.errors import ZkpError
from zkp_nb.frontends.python.script import Script, ShownOptions
from zkp_nb.stories.compiler import compile_script
from zkp_nb.stories.methods.checks.self_check.shown import ShownFrames, ShownResults
from zkp_nb.stories.methods.checks.self_check.shown_frames import NotComparable, ShownDifferently
from zkp_nb.stories.methods.evaluation.outputs import Evaluation
from zkp_nb.stories.methods.making.draft import MakingOptions
from zkp_nb.stories.methods.making.shown import ShownDraft
from zkp_nb.stories.methods.running.runs import Request, Worker
from zkp_nb.util.shared_work import sharing_work

BATCH = 40
FIRST_CELL = 3


@sharing_work()
def compare_cells(folder, worker, cells, seed=0, *, checks_styles=False):
    """For each cell, its outcome and the cause of that. With `checks_styles`, each is taken to have an unknown one."""
    write_notebook(folder, [PRELUDE, *cells, "len(df)"], staff(100, seed, has_nulls=bool(seed % 2)))
    script = Script("job.ipynb", folder, shown=ShownOptions(is_on=True))
    compilation = compile_script(script)
    method = ShownDraft(script, compilation, MakingOptions("job")).method()
    staff(45, seed + 1).to_csv(folder / "staff.csv", index=False)
    results = (replace(compiled, has_unknown_style=checks_styles) for compiled in compilation.shown)
    shown = ShownResults(method, replace(compilation, shown=tuple(results)))
    request = shown.request()._replace(draws=True, is_repeat=True)
    run = worker.run(Request(script, {}, frozenset(), method.files, request), 600).shown
    evaluation = Evaluation(method, {"staff": pd.read_csv(folder / "staff.csv")})
    outcomes = []
    for number, cell in enumerate(method.notebook.cells[FIRST_CELL - 1 : -1], FIRST_CELL):
        charts = [result for result in cell.results if result.kind == "chart"]
        if failures := [
            failure for place, failure in run.statements.items() if failure and place.cell == number
        ]:
            outcomes.append(("rejected", str(failures[0])))
        elif left_out := [result for result in charts or cell.results if result.status != "confirmed"]:
            outcomes.append(("not confirmed", left_out[0].reason.partition(": ")[2] or left_out[0].status))
        else:
            assert charts, cells[number - FIRST_CELL]
            shown.by_output = {
                output: [it for it in charts if output in it.outputs]
                for result in charts
                for output in result.outputs
            }
            outcomes.append(_compare(ShownFrames(shown, run, evaluation), evaluation, shown.by_output))
    return outcomes


def _compare(frames, evaluation, outputs):
    try:
        for output in outputs:
            first, *others = frames.frames_of(output)
            for frame in (first, *others):
                if mismatch := evaluation.mismatch_with(output, frame):
                    return "tie" if mismatch.is_tie else "DIFFERENT", str(mismatch)
    except NotComparable as error:
        return "tie", str(error)
    except ShownDifferently as error:
        return "DIFFERENT", str(error)
    except ZkpError as error:
        return "not confirmed", f"On the other table: {error}"
    return "equal", ""


def search(first_seed, calls, *, checks_styles=False):
    """Yields the code, the outcome and the cause of at least so many calls that their libraries accept."""
    with (
        TemporaryDirectory() as scratch,
        TemporaryDirectory() as folder,
        closing(Worker(Path(scratch))) as worker,
    ):
        while calls > 0:
            # A change of `rcParams` lasts, so those cells come last.
            cells = sorted(
                map(draw_call, range(first_seed, first_seed + BATCH)), key=lambda code: "rcParams" in code
            )
            outcomes = compare_cells(
                Path(folder), worker, cells, first_seed // BATCH, checks_styles=checks_styles
            )
            accepted = [
                (code, *outcome)
                for code, outcome in zip(cells, outcomes, strict=True)
                if outcome[0] != "rejected"
            ]
            assert accepted, outcomes[0]
            yield from accepted
            calls -= len(accepted)
            first_seed += BATCH


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--calls", type=int, default=500)
    parser.add_argument("--seed", type=int, default=0)
    parser.add_argument("--show", action="store_true", help="also print the calls that are not confirmed")
    parser.add_argument(
        "--styles", action="store_true", help="compare each chart as one with an unknown style"
    )
    options = parser.parse_args()
    counts = Counter()
    for code, outcome, cause in search(options.seed, options.calls, checks_styles=options.styles):
        counts[outcome] += 1
        if outcome == "DIFFERENT" or (options.show and cause):
            print(f"{outcome}: {code!r}: {cause}", flush=True)
    print(f"{counts.total()} calls: {dict(counts)}")
    return int(counts["DIFFERENT"] > 0 or counts["equal"] < counts.total() / 2)


if __name__ == "__main__":
    sys.exit(main())
