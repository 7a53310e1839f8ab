"""Compares the outputs of a method with a plain run of its script on the same data."""

from __future__ import annotations

import sys
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace
from decimal import Decimal, InvalidOperation
from typing import Final, NamedTuple

from zkp_nb.errors import ZkpError
from zkp_nb.formats.methods.document import Method, output_name
from zkp_nb.frontends.python.script import Location, Script, read_source
from zkp_nb.proving.evaluation.plans import evaluate_plan, instantiate
from zkp_nb.stories.compiler.conventions.cut_points import RowsRequest
from zkp_nb.stories.methods.checks.self_check.shown import ShownFrames, ShownResults
from zkp_nb.stories.methods.checks.self_check.shown_frames import (
    DrawnOtherwise,
    NotComparable,
    ShownDifferently,
)
from zkp_nb.stories.methods.evaluation.comparison import Mismatch, find_mismatches, with_text_like
from zkp_nb.stories.methods.evaluation.float32 import TOLERANCE, float32_tolerance
from zkp_nb.stories.methods.evaluation.outputs import Evaluation
from zkp_nb.stories.methods.running.runs import Request, Run, Worker
from zkp_nb.stories.methods.running.shown_records import ShownRequest
from zkp_nb.table import from_frame
from zkp_nb.table.recorded.libraries import Frame

TIME_LIMIT: Final = 600
"""Seconds for the plain run."""


class Tie(NamedTuple):
    """A figure that lies exactly between two roundings, as Python and as the method round it."""

    python: Decimal
    method: Decimal


class Comparison(NamedTuple):
    """The outcome for one output.

    Attributes:
        failure: why it was not compared.
        drift: a figure that differs although a proof allows the run's value too, as after `astype(int)` of a float.
        is_float32_noise: single precision can explain all such figures.
    """

    difference: str = ""
    ties: tuple[Tie, ...] = ()
    failure: str = ""
    drift: Mismatch | None = None
    is_float32_noise: bool = False


def run_again(
    script: Script,
    shown: ShownResults,
    worker: Worker,
    last_cell: int,
    pictured: Iterable[int],
    rows: RowsRequest | None,
) -> Run:
    """Runs a script on the files in its folder, up to a cell, and renders the charts of some cells."""
    end = Location(read_source(script.folder / script.path, script.folder).name, sys.maxsize, last_cell)
    request = shown.request() or ShownRequest(end)
    replacements = filter(None, (compiled.replacement for compiled in shown.compiled.values()))
    request = request._replace(
        last=end if request.last.cell > last_cell else request.last,
        is_repeat=True,
        pictured=tuple(pictured),
        rows=rows,
        input_tables=tuple(
            dict.fromkeys(table for replacement in replacements for table in replacement.tables)
        ),
    )
    return worker.run(
        Request(script, files=shown.method.files, shown=request, series="comparison"), TIME_LIMIT
    )


def compare_run(
    method: Method, shown: ShownResults, run: Run, evaluation: Evaluation, sources: Mapping[str, Frame]
) -> dict[str, Comparison]:
    """Compares each output of the method with a finished run, given the frames that the script has read."""
    shown_frames = ShownFrames(shown, run.shown, evaluation)
    failure = next(filter(None, run.shown.statements.values()), run.failure)
    comparisons = {}
    for output in method.outputs:
        if shown.is_heading(output):
            comparisons[output] = Comparison()
            continue
        frames: Sequence[Frame]
        try:
            if output in shown.by_output:
                frames = shown_frames.frames_of(output)
            else:
                frames = [frame for path, frame in run.frames.written.items() if output_name(path) == output]
            if frames:
                noise = float32_tolerance(method, output, sources)
                comparisons[output] = _compare_frames(output, frames, evaluation, noise)
            else:
                comparisons[output] = Comparison(failure=str(failure or "the script does not give it"))
        except NotComparable as error:
            comparisons[output] = Comparison(failure=str(error).rstrip("."))
        except DrawnOtherwise as error:
            causes = [f"{str(error).rstrip('.')}.", *shown.advice_on(output)]
            comparisons[output] = Comparison(failure=" ".join(causes).rstrip("."))
        except (ShownDifferently, ZkpError) as error:
            comparisons[output] = Comparison(
                f"The method differs from plain Python: {str(error).rstrip('.')}."
            )
        if difference := comparisons[output].difference:
            comparisons[output] = Comparison(" ".join([difference, *shown.advice_on(output)]))
    return comparisons


def tie_sentence(ties: Sequence[Tie]) -> str:
    """Explains the ties of a result. Empty if it has none."""
    if not ties:
        return ""
    figures = "one figure" if len(ties) == 1 else f"{len(ties):,} figures"
    return (
        f"Only the last digit of {figures} differs, at an exact tie: "
        f"Python's floats round to {ties[0].python:f}, and {ties[0].method:f} is published."
    )


def _compare_frames(output: str, frames: Sequence[Frame], evaluation: Evaluation, noise: float) -> Comparison:
    comparison = Comparison()
    for frame in frames:
        mismatch = evaluation.mismatch_with(output, frame)
        if mismatch and not mismatch.is_tie:
            return Comparison(f"The method differs from plain Python in {mismatch}.")
        unequal = _unequal_cells(output, frame, evaluation)
        drift = next((cell for cell in unequal if not _as_tie(cell)), None)
        if mismatch and drift:
            return Comparison(
                f"Rounding errors of floats decide {mismatch}. Round the values before you compare them."
            )
        if drift:
            is_noise = all(map(_as_tie, _unequal_cells(output, frame, evaluation, noise)))
            comparison = Comparison(drift=drift, is_float32_noise=is_noise)
        elif not comparison.drift:
            comparison = Comparison(ties=tuple(filter(None, map(_as_tie, unequal))))
    return comparison


def _unequal_cells(
    output: str, frame: Frame, evaluation: Evaluation, tolerance: float = TOLERANCE
) -> list[Mismatch]:
    """Returns the cells in which a frame differs from an output, whatever the order of their rows."""
    result = evaluation.result_of(output)
    if not (result.rows or len(frame)):
        return []
    table = from_frame(with_text_like(result, frame))
    if {*table.names} != {*result.columns}:
        # The script spells the categories in its headings in another way.
        plan = instantiate(evaluation.method.outputs[output], evaluation.tables, table.names)
        result = evaluate_plan(plan, evaluation.tables)
    unordered = replace(result, ranks=[0] * len(result.rows))
    return list(find_mismatches(unordered, table.select(result.columns), tolerance))


def _as_tie(mismatch: Mismatch) -> Tie | None:
    """None unless the two numbers are one unit of their last digit apart."""
    try:
        python, method = (
            Decimal(text.strip("'%$£€").replace(",", "")) for text in (mismatch.script, mismatch.method)
        )
        unit = abs(python - method).normalize()
        is_last_digit = unit.as_tuple().digits == (1,) and python % unit == 0
    except InvalidOperation:
        return None
    return Tie(python, method) if is_last_digit else None
