"""Makes the method of a script whose shown results are outputs. One that fails does not refuse the others."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Final

from zkp_nb.circuits.wording import count_of
from zkp_nb.compiler.compilation import Compilation
from zkp_nb.compiler.source.script import Script
from zkp_nb.formats.methods.document import Method, least_version
from zkp_nb.formats.methods.placeholders import NOTHING_CONFIRMED
from zkp_nb.formats.output_rules.rule import OutputRule
from zkp_nb.methods.assembly.assembling import MadeMethod, ScriptRefused, assemble_method, method_notes
from zkp_nb.methods.assembly.cells import notebook_of
from zkp_nb.methods.assembly.output_rules import with_rule
from zkp_nb.methods.assembly.public_files import public_file_advice
from zkp_nb.methods.assembly.selection import ShownSelection
from zkp_nb.methods.checks.rehearsal import rehearse
from zkp_nb.methods.checks.report import CheckReport, Outcome
from zkp_nb.methods.checks.self_check import check_method
from zkp_nb.methods.checks.sizing.setup import oversized_outputs
from zkp_nb.methods.evaluation.outputs import Evaluation
from zkp_nb.methods.making.stable_sources import StableSources
from zkp_nb.progress import Progress
from zkp_nb.util.reason_kinds import warning_note

FAILS_SELF_CHECK: Final = "Its compiled steps did not match the script on test data."


@dataclass
class ShownMaker:
    """One compiled script, and the settings of its method as in `make_method`."""

    script: Script
    compilation: Compilation
    selection: ShownSelection
    title: str
    renames: Mapping[str, str]
    signers: Sequence[tuple[str, str]]
    rule: OutputRule | None
    sources: StableSources | None = None

    def make(self, *, check: bool, progress: Progress | None, rows: int | None) -> MadeMethod:
        """Raises `ScriptRefused` if no output is left."""
        method = self.assemble()
        if rows and check:
            oversized = oversized_outputs(method, self._evaluate(method).tables, rows)
            method = self.without(method, CheckReport(tuple(oversized)), "Its proof would be too large.")
        while True:
            rehearsal = rehearse(self._evaluate(method), CheckReport())
            method = self.without(method, rehearsal, self.selection.unprovable_reason)
            # Under a rule, one of the outputs carries the checks of all, so the rest is rehearsed again.
            if not (self.rule and rehearsal.differences):
                break
        report = CheckReport()
        if check and self.selection.outputs:
            report = check_method(method, self.script, self.compilation, self.renames, progress)
            method = self.without(method, report, FAILS_SELF_CHECK)
        notes = (*report.notes, *rehearsal.notes, *method_notes(method, self.compilation))
        lines = [*(f"Note: {note}" for note in notes), *self._left_out_lines(), *self._summary(report)]
        return MadeMethod(method, lines, self._evaluate(method).tables)

    def assemble(self) -> Method:
        """The method of the results that are selected now. Raises as `make`."""
        selection = self.selection
        outputs = self.sources.settle_outputs(selection) if self.sources else selection.outputs
        if not outputs or selection.refused_files:
            raise ScriptRefused(
                f"{self.script.path} has no method.",
                [*(f"✗ {problem}" for problem in self.compilation.problems), *self._left_out_lines()],
                todo="Change the script, so that it shows or writes an aggregate that can be compiled."
                + public_file_advice(self.script, self.compilation),
            )
        method = assemble_method(self.title, self.compilation, outputs, self.renames, self.signers)
        fields = {name: getattr(method, name) for name in Method.model_fields}
        fields |= {
            "notebook": notebook_of(self.script, selection.results),
            "files": selection.files(),
        }
        method = Method.model_validate(fields | {"version": max(method.version, least_version(fields))})
        if self.rule is None:
            return method
        return with_rule(method, self.rule, self._evaluate(method).tables)

    def without(self, method: Method, report: CheckReport, reason: str) -> Method:
        """The method without the results that fail a check, whose public reason is given. Raises as `make`."""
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
        return self.assemble() if causes else method

    def _evaluate(self, method: Method) -> Evaluation:
        return Evaluation.of_compilation(method, self.compilation, self.renames)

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
        if not self.selection.outputs:
            yield warning_note(NOTHING_CONFIRMED)
        elif compared := [outcomes[Outcome.SAME] for outcomes in report.outcomes.values()]:
            yield (
                "Each output agrees with the script on the dummy data and on at least "
                f"{count_of(min(compared), 'generated table')}."
            )
