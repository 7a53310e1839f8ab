"""The draft of a script whose outputs are the tables that it writes. One that fails refuses the script."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace

from zkp_nb.circuits.wording import listed
from zkp_nb.formats.methods.document import Method, output_name
from zkp_nb.frontends.python.script import Script
from zkp_nb.stories.compiler.compilation import Compilation, CompiledOutput, Problem
from zkp_nb.stories.methods.assembly.assembling import MadeMethod, NoResultLeft, assemble_method, method_notes
from zkp_nb.stories.methods.assembly.choosing import Selection, variable_advice
from zkp_nb.stories.methods.assembly.output_rules import with_rule
from zkp_nb.stories.methods.assembly.public_files import public_file_advice
from zkp_nb.stories.methods.checks.report import CheckReport
from zkp_nb.stories.methods.making.draft import MakingOptions, ScriptDraft
from zkp_nb.util.files import path_from


class WrittenDraft(ScriptDraft):
    """The written tables of a compiled script. A rejected one stays, so that a refusal lists the faults of all."""

    def __init__(
        self, script: Script, compilation: Compilation, options: MakingOptions, selection: Selection
    ) -> None:
        super().__init__(script, compilation, options)
        self._selection = selection
        self._problems = list(problem_lines(script, compilation, selection.outputs))
        self._rejected = CheckReport()
        self._method: Method | None = None
        if self._problems:  # The options may name a source that only a refused output reads.
            self.options = replace(options, renames={}, signers=(), rule=None)

    def method(self) -> Method:
        """See `ScriptDraft`."""
        if self._method is None:
            self._method = self._assemble()
            self._rejected = CheckReport()
        return self._method

    def reject(self, report: CheckReport, reason: str) -> None:
        """Keeps the differences. That of a later check replaces an earlier one of the same output."""
        self._rejected = report.with_differences(self._rejected.differences)

    def drop_failed_files(self) -> bool:
        """See `ScriptDraft`."""
        causes = {difference.output: next(difference.lines()) for difference in self._rejected.differences}
        failed = [output.path for output in self._compiled_outputs() if output_name(output.path) in causes]
        if not self._selection.drop_reports({path: causes[output_name(path)] for path in failed}):
            return False
        self._method = None
        return True

    def finished(self) -> MadeMethod:
        """The method after its checks, with the lines that its maker should read.

        Raises:
            ScriptRefused: it lists the problems of all outputs.
        """
        if self._problems or self._rejected.differences:
            raise self._refusal()
        method = self.method()
        notes = (*self.rehearsal.notes, *self._selection.notes, *method_notes(method, self.compilation))
        lines = [*self.comparison.lines(), *(f"Note: {note}" for note in notes)]
        return MadeMethod(method, lines, self.evaluation().tables)

    def _compiled_outputs(self) -> list[CompiledOutput]:
        if self.compilation.problems:
            return []
        return [output for output in self._selection.outputs if output.template]

    def _assemble(self) -> Method:
        options = self.options
        outputs = self._compiled_outputs()
        if not outputs:
            raise self._refusal()
        method = assemble_method(options.title, self.compilation, outputs, options.renames, options.signers)
        if options.rule is None:
            return method
        return with_rule(method, options.rule, self._evaluate(method).tables)

    def _refusal(self) -> NoResultLeft:
        outputs = self._compiled_outputs()
        places = {output_name(output.path): output.location for output in outputs}
        lines = list(self._problems)
        for difference in self._rejected.differences:
            first, *example = difference.lines()
            lines += [f"✗ {places.get(difference.output, self.script.path)}: {first}", *example]
        failed = {difference.output for difference in self._rejected.differences}
        todo = "Change the script."
        if "" not in failed and places.keys() - failed:
            todo = "Change the script, or name only its other outputs with --publish."
        if not outputs:
            todo += variable_advice(self.script, self.compilation)
        todo += public_file_advice(self.script, self.compilation)
        return NoResultLeft(f"{self.script.path} has no method.", lines, todo=todo)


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
