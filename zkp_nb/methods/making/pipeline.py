"""Makes a method from a script, or reports all that prevents it."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Final

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import listed
from zkp_nb.compiler import compile_script
from zkp_nb.compiler.compilation import Compilation, CompiledOutput, Problem
from zkp_nb.compiler.source.script import Script, read_source
from zkp_nb.errors import MethodError
from zkp_nb.formats.methods.document import output_name
from zkp_nb.formats.methods.table_calls import TABLE_WRITERS, writers_of
from zkp_nb.formats.output_rules.rule import AnyOutputRule, OutputRule
from zkp_nb.methods.assembly.assembling import (
    MadeMethod,
    assemble_method,
    method_notes,
    reporting_invalid_names,
)
from zkp_nb.methods.assembly.assembling import ScriptRefused as ScriptRefused
from zkp_nb.methods.assembly.choosing import Selection, variable_advice
from zkp_nb.methods.assembly.output_rules import with_rule
from zkp_nb.methods.assembly.public_files import (
    public_file_advice,
    read_public_files,
    require_public_files_read,
)
from zkp_nb.methods.assembly.selection import ShownSelection
from zkp_nb.methods.checks.rehearsal import rehearse
from zkp_nb.methods.checks.report import CheckReport
from zkp_nb.methods.checks.self_check import check_method
from zkp_nb.methods.checks.self_check.dummy_keys import with_matching_keys
from zkp_nb.methods.checks.sizing.setup import oversized_outputs
from zkp_nb.methods.evaluation.outputs import Evaluation
from zkp_nb.methods.making.shown import ShownMaker
from zkp_nb.methods.making.stable_reports import reports_of_further_sources
from zkp_nb.methods.making.stable_sources import StableSources
from zkp_nb.methods.making.version_3_method import MakingOptions
from zkp_nb.progress import Progress
from zkp_nb.util.files import path_from
from zkp_nb.util.shared_work import sharing_work
from zkp_nb.verification.standard.binding import bind_method
from zkp_nb.verification.standard.catalogue import STANDARDS
from zkp_nb.verification.standard.settings import choose_edition, parse_settings

_WRITES_TABLE: Final = re.compile(rf"\b({'|'.join(TABLE_WRITERS | writers_of('excel'))})\(")


@sharing_work()
def make_method(
    script: Script, name: str | None = None, publish: Sequence[str] = (), renames: Mapping[str, str] | None = None,
    signers: Sequence[tuple[str, str]] = (), *, check: bool = True, progress: Progress | None = None,
    rule: AnyOutputRule | None = None, rows: int | None = None,
) -> MadeMethod:  # fmt: skip
    """Compiles a script, rehearses the method, and checks it against the script.

    The arguments are those of `zkp method make`. With `rows`, each output must fit a setup for sources of that size.

    Raises:
        ScriptRefused: it lists the problems of all outputs.
    """
    public_files = read_public_files(script)
    if script.shown.is_on and (script.is_standard or script.is_query):
        raise MethodError(
            "Only a Python script or a notebook shows results.",
            todo="Leave out --shown, --with-code, --with-rows and --without.",
        )
    if script.is_standard:
        if publish or renames or rule or script.variables:
            raise MethodError(
                "The source and the outputs of a standard method are fixed.",
                todo="Leave out --publish, --variable, --rename and --rule.",
            )
        return _make_standard(script, name, signers)
    output_rule = None if rule is None else OutputRule.read(rule)
    script = replace(script, shown=script.shown._replace(has_rule=output_rule is not None))
    compilation, title = compilation_of(script), name or output_name(script.path)
    if not (publish or script.shown.is_on) and _writes_no_table(script, compilation):
        showing = replace(script, shown=script.shown._replace(is_on=True), answers=compilation.answers)
        trial = compile_script(showing)
        if any(compiled.outputs or compiled.problems for compiled in trial.shown):
            script = showing
            compilation = trial
    _require_dummy_files(script, compilation)
    compilation = with_matching_keys(compilation)
    options = MakingOptions(publish, renames or {}, signers, output_rule, check, rows)
    if script.shown.is_on:
        sources = StableSources(script, compilation, options)
        compilation = sources.compilation
        results = ShownSelection(script, compilation, publish)
        maker = ShownMaker(script, compilation, results, title, renames or {}, signers, output_rule, sources)
        made = maker.make(check=check, progress=progress, rows=rows)
        if public_files:
            require_public_files_read(script, compilation)
            return made._replace(method=made.method.with_public_files(public_files))
        return made
    selection = Selection(script, compilation, publish)
    selection.drop_reports(reports_of_further_sources(script, compilation, options))
    problems, report = [*problem_lines(script, compilation, selection.outputs)], CheckReport()
    # The options may name a source that only a refused output reads.
    renames, signers = (None, ()) if problems else (renames, signers)
    while compiled := [
        output for output in selection.outputs if output.template and not compilation.problems
    ]:
        method = assemble_method(title, compilation, compiled, renames, signers)
        if output_rule and not problems:
            tables = Evaluation.of_compilation(method, compilation, renames or {}).tables
            method = with_rule(method, output_rule, tables)
        report = check_method(method, script, compilation, renames, progress) if check else CheckReport()
        evaluation = Evaluation.of_compilation(method, compilation, renames or {})
        report = rehearse(evaluation, report)
        if rows and check:
            report = report.with_differences(oversized_outputs(method, evaluation.tables, rows))
        if not (problems or report.differences):
            notes = (*selection.notes, *method_notes(method, compilation))
            if public_files:
                require_public_files_read(script, compilation)
                method = method.with_public_files(public_files)
            return MadeMethod(
                method, [*report.lines(), *(f"Note: {note}" for note in notes)], evaluation.tables
            )
        causes = {difference.output: next(difference.lines()) for difference in report.differences}
        if not selection.drop_reports(
            {it.path: cause for it in compiled if (cause := causes.get(output_name(it.path)))}
        ):
            break
    places = {output_name(output.path): output.location for output in compiled}
    for difference in report.differences:
        first, *example = difference.lines()
        problems += [f"✗ {places.get(difference.output, script.path)}: {first}", *example]
    has_others = bool(report.outcomes) if check else len(places) > len(report.differences)
    advice = "" if compiled else variable_advice(script, compilation)
    raise ScriptRefused(
        f"{script.path} has no method.",
        problems,
        todo="Change the script"
        + ", or name only its other outputs with --publish" * has_others
        + "."
        + advice
        + public_file_advice(script, compilation),
    )


def _require_dummy_files(script: Script, compilation: Compilation) -> None:
    """If nothing compiles and a file is missing, the script may well be right."""
    if any(output.template for output in compilation.outputs):
        return
    problems = [*compilation.problems]
    problems += (problem for output in compilation.outputs for problem in output.problems)
    problems += (problem for result in compilation.shown for problem in result.problems)
    if missing := [f"✗ {problem}" for problem in dict.fromkeys(problems) if problem.code == "missing-file"]:
        code = "" if script.is_module else read_source(script.folder / script.path, script.folder).code
        from zkp_nb.compiler.source.named_columns import named_columns  # It loads polars.

        if columns := named_columns(code):
            missing.append(f"From its code, it seems to need these columns: {listed(map(fence, columns))}.")
        raise ScriptRefused(
            f"{script.path} has no method, because it reads a file that is missing.",
            missing,
            todo="A few made-up rows are enough, or whoever holds the real files runs: zkp method dummy FILE... "
            "If the file is in another folder, run the command there.",
        )


def _writes_no_table(script: Script, compilation: Compilation) -> bool:
    """A report in which tables stand among other text does not count."""
    if script.is_query or script.variables:
        return False
    if compilation.problems:  # The run may have stopped before the line that writes.
        return not (
            script.is_module
            or _WRITES_TABLE.search(read_source(script.folder / script.path, script.folder).code)
        )
    return all(output.report and output.problems for output in compilation.outputs)


def _make_standard(script: Script, name: str | None, signers: Sequence[tuple[str, str]]) -> MadeMethod:
    """Its plans were compiled in advance, so nothing is run."""
    standard, arguments = choose_edition(STANDARDS[script.path], script.arguments)
    settings = parse_settings(standard, arguments)
    if unknown := {source for source, _ in signers} - {"", standard.source}:
        raise MethodError(f"There is no source {fence(min(unknown))}.", todo=f"Use {fence(standard.source)}.")
    with reporting_invalid_names():
        method = bind_method(settings, name or standard.name, tuple(key for _, key in signers))
    return MadeMethod(method, [f"Its script is zkp_nb/methods/standard/{standard.script}."], {})


def compilation_of(script: Script) -> Compilation:
    """Compiles a script, a notebook or a SQL file."""
    if not script.is_query:
        return compile_script(script)
    from zkp_nb.compiler.sql.queries import compile_queries  # The SQL parser is slow to import.

    return compile_queries(script)


def problem_lines(
    script: Script, compilation: Compilation, outputs: Sequence[CompiledOutput]
) -> Iterator[str]:
    """Yields every problem of the script and of these outputs. Outputs with the same problems share a list."""
    files: dict[tuple[Problem, ...], list[str]] = {compilation.problems: [script.path]}
    for output in outputs:
        files.setdefault(output.problems, []).append(path_from(script.folder, output.path))
    for problems, names in files.items():
        if problems:
            yield f"✗ {listed(names)}"
        for problem in dict.fromkeys(problems):
            yield f"    {problem}"
