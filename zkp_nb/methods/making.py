"""Makes a method from a script, or reports all that prevents it."""

from __future__ import annotations

import os
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from typing import Final, NamedTuple

from pydantic import ValidationError

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import listed
from zkp_nb.errors import MethodError
from zkp_nb.formats.documents import first_error_text
from zkp_nb.formats.methods.document import Method, MethodSource, output_name
from zkp_nb.formats.methods.template import Template
from zkp_nb.formats.output_rules.rule import AnyOutputRule, OutputRule
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import columns_of
from zkp_nb.methods.checking import check_method
from zkp_nb.methods.checking.evaluation import Tables
from zkp_nb.methods.checking.rehearsal import dummy_tables, rehearse
from zkp_nb.methods.checking.report import CheckReport
from zkp_nb.methods.choosing import Selection, joined_files, variable_advice
from zkp_nb.methods.compilation import Compilation, CompiledOutput, Problem
from zkp_nb.methods.compiler import compile_script
from zkp_nb.methods.output_rules import with_rule
from zkp_nb.methods.public_files import public_file_advice, read_public_files, require_public_files_read
from zkp_nb.methods.script import Script
from zkp_nb.progress import Progress
from zkp_nb.util.text import printable
from zkp_nb.verification.standard.binding import bind_method
from zkp_nb.verification.standard.catalogue import STANDARDS
from zkp_nb.verification.standard.settings import parse_settings

_ANY_REWRITE: Final = "Write it with filters, arithmetic, `groupby` and `merge`, or leave that column out."


class ScriptRefused(MethodError):
    """A script has no method.

    Attributes:
        lines: its problems.
    """

    def __init__(self, what: str, lines: Iterable[str], *, todo: str) -> None:
        super().__init__(what, todo=todo)
        self.lines = [*map(printable, lines)]

    def __str__(self) -> str:
        return "\n".join([self.what, *self.lines, self.todo])


class MadeMethod(NamedTuple):
    """A method, the lines that its maker should read, and the dummy data of its sources."""

    method: Method
    report: Sequence[str]
    dummies: Tables


def make_method(
    script: Script, name: str | None = None, publish: Sequence[str] = (), renames: Mapping[str, str] | None = None,
    signers: Sequence[tuple[str, str]] = (), *, check: bool = True, progress: Progress | None = None,
    rule: AnyOutputRule | None = None,
) -> MadeMethod:  # fmt: skip
    """Compiles a script, rehearses the method, and checks it against the script.

    The arguments are those of `zkp method make`.

    Raises:
        ScriptRefused: it lists the problems of all outputs.
    """
    public_files = read_public_files(script)
    if script.is_standard:
        if publish or renames or rule or script.variables:
            raise MethodError(
                "The source and the outputs of a standard method are fixed.",
                todo="Leave out --publish, --variable, --rename and --rule.",
            )
        return _make_standard(script, name, signers)
    output_rule = None if rule is None else OutputRule.read(rule)
    compilation, title = compilation_of(script), name or output_name(script.path)
    selection = Selection(script, compilation, publish)
    problems, report = [*problem_lines(script, compilation, selection.outputs)], CheckReport()
    # The options may name a source that only a refused output reads.
    renames, signers = (None, ()) if problems else (renames, signers)
    while compiled := [
        output for output in selection.outputs if output.template and not compilation.problems
    ]:
        method = assemble_method(title, compilation, compiled, renames, signers)
        if output_rule and not problems:
            method = with_rule(method, output_rule)
        report = check_method(method, script, compilation, renames, progress) if check else CheckReport()
        dummies = dummy_tables(method, compilation, renames or {})
        report = rehearse(method, dummies, report)
        if not (problems or report.differences):
            notes = (*selection.notes, *_notes(method, compilation))
            if public_files:
                require_public_files_read(script, compilation)
                method = method.with_public_files(public_files)
            return MadeMethod(method, [*report.lines(), *(f"Note: {note}" for note in notes)], dummies)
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


def _make_standard(script: Script, name: str | None, signers: Sequence[tuple[str, str]]) -> MadeMethod:
    """Its plans were compiled in advance, so nothing is run."""
    standard = STANDARDS[script.path]
    settings = parse_settings(standard, script.arguments)
    if unknown := {source for source, _ in signers} - {"", standard.source}:
        raise MethodError(f"There is no source {fence(min(unknown))}.", todo=f"Use {fence(standard.source)}.")
    with _reporting_invalid_names():
        method = bind_method(settings, name or standard.name, tuple(key for _, key in signers))
    return MadeMethod(method, [f"Its script is zkp_nb/methods/standard/{standard.script}."], {})


def _notes(method: Method, compilation: Compilation) -> Iterator[str]:
    yield from compilation.assumptions
    for output, template in method.outputs.items():
        for rule in (rule for rule in template.categories if rule.values):
            yield f"{output} treats the categories of {rule.name} one by one, so the real data must have the same."


def compilation_of(script: Script) -> Compilation:
    """Compiles a script, a notebook or a SQL file."""
    if not script.is_query:
        return compile_script(script)
    from zkp_nb.methods.queries import compile_queries  # The SQL parser is slow to import.

    return compile_queries(script)


def problem_lines(
    script: Script, compilation: Compilation, outputs: Sequence[CompiledOutput]
) -> Iterator[str]:
    """Yields every problem of the script and of these outputs. Outputs with the same problems share a list."""
    files: dict[tuple[Problem, ...], list[str]] = {compilation.problems: [script.path]}
    for output in outputs:
        files.setdefault(output.problems, []).append(os.path.relpath(output.path, script.folder))
    for problems, names in files.items():
        if problems:
            yield f"✗ {listed(names)}"
        for problem in dict.fromkeys(problems):
            yield f"    {problem.location}: {problem.cause} {problem.rewrite or _ANY_REWRITE}"


def assemble_method(
    name: str, compilation: Compilation, outputs: Sequence[CompiledOutput], renames: Mapping[str, str] | None = None,
    signers: Sequence[tuple[str, str]] = (),
) -> Method:  # fmt: skip
    """The method of the outputs that have a template.

    Args:
        renames: other names for sources.
        signers: pairs of a source, or "" for all, and the key of its custodian.

    Raises:
        MethodError: a name is unknown or ambiguous.
    """
    renames, templates = renames or {}, dict[str, Template]()
    names = {source: renames.get(source, source) for source in compilation.sources}
    read: dict[str, set[str]] = {}
    for path, template in ((output.path, output.template) for output in outputs if output.template):
        for source in template.sources:
            read.setdefault(source, set()).update(_columns_read_by(template), compilation.typed_columns)
        renamed = template.with_sources(renames)
        first = templates.setdefault(output_name(path), renamed)
        if first.plans != renamed.plans or templates.keys() & {names[source] for source in read}:
            raise MethodError(
                f"Two tables are called {fence(output_name(path))}.",
                todo="Give the output file another name.",
            )
    if len({names[source] for source in read}) < len(read):
        raise MethodError("Two sources would have the same name.", todo="Check --rename.")
    sources = {
        names[source]: MethodSource(
            columns={
                column: family
                for column, family in compilation.sources[source].columns.items()
                if column in own
            },
            reading=compilation.sources[source].reading_of(own),
            signed_by=tuple(key for signed, key in signers if signed in ("", names[source])),
        )
        for source, own in read.items()
    }
    if unknown := (renames.keys() - read.keys()) | (
        {source for source, _ in signers if source} - sources.keys()
    ):
        raise MethodError(
            f"There is no source {fence(min(unknown))}.", todo=f"Use {listed(map(fence, sources), 'or')}."
        )
    with _reporting_invalid_names():
        return Method(name=name, sources=sources, outputs=templates, files=joined_files(outputs))


@contextmanager
def _reporting_invalid_names() -> Iterator[None]:
    try:
        yield
    except ValidationError as error:
        raise MethodError(
            "The method cannot be written.", why=first_error_text(error), todo="Change that name."
        ) from None


def _columns_read_by(template: Template) -> set[str]:
    operators = [operator for plan in template.plans for operator in op.operators_of(plan)]
    return {*columns_of(*(expr for operator in operators for expr in op.expressions_of(operator)))}
