"""Compares an agreed method with the analyst's script, on the tables that were handed over."""

from __future__ import annotations

from collections.abc import Mapping
from contextlib import closing
from pathlib import Path

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import count_of
from zkp_nb.errors import MethodError
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.placeholders import NOTHING_CONFIRMED, is_empty_method, without_placeholders
from zkp_nb.frontends.python.script import Script, ShownOptions
from zkp_nb.stories.methods.assembly.assembling import ScriptRefused
from zkp_nb.stories.methods.assembly.public_files import with_public_files_of
from zkp_nb.stories.methods.checks.self_check.shown import ShownResults
from zkp_nb.stories.methods.checks.self_check.trials import Trials
from zkp_nb.stories.methods.evaluation.outputs import Evaluation
from zkp_nb.stories.methods.making.scripts import compilation_of
from zkp_nb.stories.methods.marks.rerun import compare_run, tie_sentence
from zkp_nb.stories.methods.running.runs import Worker
from zkp_nb.table.recorded.libraries import frame_in
from zkp_nb.util.scratch import confidential_folder


def compare_script(method: Method, path: str, tables: Mapping[str, object]) -> list[str]:
    """Runs a script with these tables in the place of its own files, and returns lines on the outcome.

    Raises:
        MethodError: an output differs, or cannot be compared.
    """
    shown = ShownOptions(is_on=method.notebook is not None, has_rule=method.rule is not None)
    script = with_public_files_of(method, Script(path, Path.cwd(), shown=shown))
    if script.is_query or script.is_standard:
        raise MethodError(
            "Only a Python script or a notebook can be compared.", todo="Prove without the script."
        )
    if is_empty_method(method):
        return [NOTHING_CONFIRMED]
    method = without_placeholders(method)
    compilation = compilation_of(script)
    frames = {name: frame for name, table in tables.items() if (frame := frame_in(table)) is not None}
    with confidential_folder() as scratch, closing(Worker(scratch)) as worker:
        trials = Trials(method, script, compilation, {}, worker)
        try:
            method = trials.method
            frames = {name: frame for name, frame in frames.items() if name in method.sources}
            run = trials.run_on(frames, is_real=True)
        except MethodError as error:
            raise MethodError(
                f"{path} cannot be compared: {trials.dummy_run.failure or error.what.rstrip('.')}.",
                todo="Run the command in a folder where the script finds its files. Dummy files will do.",
            ) from None
    evaluation = Evaluation(method, frames)
    comparisons = compare_run(method, ShownResults(method, compilation), run, evaluation, frames)
    problems = [
        f"✗ {fence(output)}: {comparison.difference or f'It cannot be compared, because {comparison.failure}.'}"
        for output, comparison in comparisons.items()
        if comparison.difference or comparison.failure
    ]
    if problems:
        raise ScriptRefused(
            f"{path} does not give the agreed figures on these data, so nothing was proven.",
            problems,
            todo="Check that it is the agreed script. If it is, ask the custodian to leave those results out.",
        )
    notes = []
    for output, comparison in comparisons.items():
        if comparison.ties:
            notes.append(f"{fence(output)}: {tie_sentence(comparison.ties)}")
        if comparison.drift and not comparison.is_float32_noise:
            notes.append(f"{fence(output)}: Warning: rounding errors of floats decide {comparison.drift}.")
    return [
        f"{path} gives the method's figures on these data, in {count_of(len(comparisons), 'output')}.",
        *notes,
    ]
