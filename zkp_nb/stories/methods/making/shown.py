"""The draft of a script whose shown results are outputs. One that fails does not refuse the others."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator

from zkp_nb.circuits.wording import count_of
from zkp_nb.formats.methods.document import Method, least_version
from zkp_nb.frontends.python.script import Script
from zkp_nb.stories.compiler.compilation import Compilation, CompiledResult
from zkp_nb.stories.methods.assembly.assembling import (
    MadeMethod,
    NoResultLeft,
    ScriptRefused,
    assemble_method,
    method_notes,
)
from zkp_nb.stories.methods.assembly.cells import notebook_of
from zkp_nb.stories.methods.assembly.output_rules import with_rule
from zkp_nb.stories.methods.assembly.public_files import public_file_advice
from zkp_nb.stories.methods.assembly.selection import ShownSelection
from zkp_nb.stories.methods.checks.report import CheckReport, Outcome
from zkp_nb.stories.methods.making.draft import MakingOptions, ScriptDraft


class ShownDraft(ScriptDraft):
    """The shown results of a compiled script.

    Attributes:
        selection: says which of them are left, and why the others are not.
    """

    def __init__(
        self,
        script: Script,
        compilation: Compilation,
        options: MakingOptions,
    ) -> None:
        super().__init__(script, compilation, options)
        self.selection = ShownSelection(script, compilation, options.publish)
        self._assembled: tuple[list[CompiledResult], Method] | None = None

    def method(self) -> Method:
        """See `ScriptDraft`. It raises `ScriptRefused` if a file that the user asked for is left out."""
        if self._assembled is None or self._assembled[0] != self.selection.all_results:
            method = self._assemble()
            self._assembled = self.selection.all_results, method
        return self._assembled[1]

    def compared_method(self) -> Method | None:
        """See `ScriptDraft`."""
        method = self.method()
        return method if self.selection.outputs else None

    def reject(self, report: CheckReport, reason: str) -> None:
        """Leaves out the results with a difference. Raises `ScriptRefused` for one that concerns all."""
        differences = report.differences
        if self.script.is_copy:
            differences = tuple(difference._for_author() for difference in differences)
        causes = {difference.output: next(difference.lines()) for difference in differences}
        if "" in causes or (causes and not self.selection.outputs):
            raise ScriptRefused(
                f"{self.script.path} has no method.",
                [f"✗ {causes[min(causes)]}"],
                todo="Change the script, or leave out a result with --without NAME.",
            )
        self.selection.drop(causes, reason)

    def finished(self) -> MadeMethod:
        """The method after its checks, with the lines that its maker should read. Raises as `method`."""
        method = self.method()
        notes = (*self.comparison.notes, *self.rehearsal.notes, *method_notes(method, self.compilation))
        lines = [f"Note: {note}" for note in notes]
        lines += self._left_out_lines()
        lines += self._summary(self.comparison)
        return MadeMethod(method, lines, self.evaluation().tables)

    def _assemble(self) -> Method:
        selection = self.selection
        options = self.options
        outputs = selection.outputs
        if not outputs or selection.refused_files:
            refusal = ScriptRefused if outputs else NoResultLeft
            raise refusal(
                f"{self.script.path} has no method.",
                [*(f"✗ {problem}" for problem in self.compilation.problems), *self._left_out_lines()],
                todo="Change the script, so that it shows or writes an aggregate that can be compiled."
                + public_file_advice(self.script, self.compilation),
            )
        method = assemble_method(options.title, self.compilation, outputs, options.renames, options.signers)
        fields = {name: getattr(method, name) for name in Method.model_fields}
        fields |= {
            "notebook": notebook_of(self.script, selection.results),
            "files": selection.files(),
        }
        method = Method.model_validate(fields | {"version": max(method.version, least_version(fields))})
        if options.rule is None:
            return method
        return with_rule(method, options.rule, self._evaluate(method).tables)

    def _left_out_lines(self) -> Iterator[str]:
        by_cause: dict[str, list[str]] = {}
        for name, detail in self.selection.details.items():
            by_cause.setdefault(detail, []).append(name)
        for detail, names in by_cause.items():
            yield f"Not confirmed: {', '.join(names)}. {detail}"
        if withheld := [it.result.name for it in self.selection.results if it.result.status == "withheld"]:
            yield f"Withheld as rows of the data: {', '.join(withheld)}. To publish one, add --with-rows NAME."
        if deferred := [it.result.name for it in self.selection.results if it.result.needs_review]:
            yield f"Left out at the handover if they list single people, as in the dummy data: {', '.join(deferred)}."

    def _summary(self, report: CheckReport) -> Iterator[str]:
        counts = Counter(compiled.result.status for compiled in self.selection.results)
        yield (
            f"{count_of(counts['confirmed'], 'shown result')} will be confirmed, {counts['withheld']} withheld "
            f"and {counts['unconfirmed']} not confirmed. All Markdown and all fixed text that is shown become public."
        )
        if compared := [outcomes[Outcome.SAME] for outcomes in report.outcomes.values()]:
            yield (
                "Each output agrees with the script on the dummy data and on at least "
                f"{count_of(min(compared), 'generated table')}."
            )
