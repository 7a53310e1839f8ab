"""A script, a notebook or a SQL file with dummy data, as the source of a method."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any, Final

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import listed
from zkp_nb.errors import MethodError
from zkp_nb.formats.methods.document import output_name
from zkp_nb.formats.methods.table_calls import TABLE_WRITERS, writers_of
from zkp_nb.formats.output_rules.rule import AnyOutputRule, OutputRule
from zkp_nb.frontends.python.script import Script, read_source
from zkp_nb.progress import Progress
from zkp_nb.stories.compiler import compile_script
from zkp_nb.stories.compiler.compilation import Compilation
from zkp_nb.stories.methods.assembly.assembling import MadeMethod, reporting_invalid_names
from zkp_nb.stories.methods.assembly.assembling import ScriptRefused as ScriptRefused
from zkp_nb.stories.methods.assembly.choosing import Selection
from zkp_nb.stories.methods.assembly.public_files import read_public_files, require_public_files_read
from zkp_nb.stories.methods.checks.self_check.dummy_keys import with_matching_keys
from zkp_nb.stories.methods.making.draft import MakingOptions
from zkp_nb.stories.methods.making.pipeline import Purpose, make
from zkp_nb.stories.methods.making.purposes import AGREEMENT, without_self_check
from zkp_nb.stories.methods.making.shown import ShownDraft
from zkp_nb.stories.methods.making.written import WrittenDraft
from zkp_nb.util.shared_work import sharing_work
from zkp_nb.verification.standard.binding import bind_method
from zkp_nb.verification.standard.catalogue import STANDARDS
from zkp_nb.verification.standard.settings import choose_edition, parse_settings

_WRITES_TABLE: Final = re.compile(rf"\b({'|'.join(TABLE_WRITERS | writers_of('excel'))})\(")


@dataclass(frozen=True)
class ScriptSource:
    """A script whose outputs are the tables that it writes, or else the results that it shows."""

    script: Script
    options: MakingOptions

    def draft_for(self, purpose: Purpose[Any], progress: Progress | None) -> ShownDraft | WrittenDraft:
        """See `Source`."""
        script, compilation = self._compile()
        _require_dummy_files(script, compilation)
        compilation = with_matching_keys(compilation)
        if script.shown.is_on:
            return ShownDraft(script, compilation, self.options)
        selection = Selection(script, compilation, self.options.publish)
        return WrittenDraft(script, compilation, self.options, selection)

    def _compile(self) -> tuple[Script, Compilation]:
        shown = self.script.shown._replace(has_rule=self.options.rule is not None)
        script = replace(self.script, shown=shown)
        compilation = compilation_of(script)
        if self.options.publish or shown.is_on or not _writes_no_table(script, compilation):
            return script, compilation
        showing = replace(script, shown=shown._replace(is_on=True), answers=compilation.answers)
        trial = compile_script(showing)
        if any(compiled.outputs or compiled.problems for compiled in trial.shown):
            return showing, trial
        return script, compilation


@sharing_work()
def make_method(
    script: Script, name: str | None = None, publish: Sequence[str] = (), renames: Mapping[str, str] | None = None,
    signers: Sequence[tuple[str, str]] = (), *, check: bool = True, progress: Progress | None = None,
    rule: AnyOutputRule | None = None, rows: int | None = None,
) -> MadeMethod:  # fmt: skip
    """Makes the method for an agreement, from the arguments of `zkp method make`.

    With `rows`, each output must fit a setup for sources of that size.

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
    title = name or output_name(script.path)
    options = MakingOptions(title, publish, renames or {}, signers, output_rule, rows)
    purpose = AGREEMENT if check else without_self_check(AGREEMENT)
    draft = make(ScriptSource(script, options), purpose, progress)
    made = draft.finished()
    if not public_files:
        return made
    require_public_files_read(draft.script, draft.compilation)
    return made._replace(method=made.method.with_public_files(public_files))


def _require_dummy_files(script: Script, compilation: Compilation) -> None:
    """If nothing compiles and a file is missing, the script may well be right."""
    if any(output.template for output in compilation.outputs):
        return
    problems = [*compilation.problems]
    problems += (problem for output in compilation.outputs for problem in output.problems)
    problems += (problem for result in compilation.shown for problem in result.problems)
    if missing := [f"✗ {problem}" for problem in dict.fromkeys(problems) if problem.code == "missing-file"]:
        code = "" if script.is_module else read_source(script.folder / script.path, script.folder).code
        from zkp_nb.stories.compiler.source.named_columns import named_columns  # It loads polars.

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
    # With `edition=N`, the same settings must give the same method as in the release of that edition.
    names_edition = len(arguments) < len(script.arguments)
    if settings.suffix == ".csv" and "encoding" not in settings.values and not names_edition:
        settings = parse_settings(standard, [*arguments, "encoding=utf-8"])
    if unknown := {source for source, _ in signers} - {"", standard.source}:
        raise MethodError(f"There is no source {fence(min(unknown))}.", todo=f"Use {fence(standard.source)}.")
    with reporting_invalid_names():
        method = bind_method(settings, name or standard.name, tuple(key for _, key in signers))
    return MadeMethod(method, [f"Its script is zkp_nb/stories/methods/standard/{standard.script}."], {})


def compilation_of(script: Script) -> Compilation:
    """Compiles a script, a notebook or a SQL file."""
    if not script.is_query:
        return compile_script(script)
    from zkp_nb.stories.compiler.sql.queries import compile_queries  # The SQL parser is slow to import.

    return compile_queries(script)
