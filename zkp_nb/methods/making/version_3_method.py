"""Which results a method of version 3 confirms for a script. They only decide its sources."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property
from typing import NamedTuple

from zkp_nb.compiler import compile_script
from zkp_nb.compiler.compilation import Compilation, ShownSite
from zkp_nb.compiler.source.script import Script
from zkp_nb.errors import MethodError
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.output_rules.rule import OutputRule
from zkp_nb.formats.plan.operators import Plan
from zkp_nb.formats.published import output_name
from zkp_nb.methods.assembly.assembling import assemble_method
from zkp_nb.methods.assembly.cells import notebook_of
from zkp_nb.methods.assembly.output_rules import with_rule
from zkp_nb.methods.assembly.selection import ShownSelection
from zkp_nb.methods.checks.rehearsal import rehearse
from zkp_nb.methods.checks.report import CheckReport
from zkp_nb.methods.checks.self_check import check_method
from zkp_nb.methods.checks.sizing.setup import oversized_outputs
from zkp_nb.methods.evaluation.outputs import Evaluation


class MakingOptions(NamedTuple):
    """Those of `make_method` on which the sources depend."""

    publish: Sequence[str]
    renames: Mapping[str, str]
    signers: Sequence[tuple[str, str]]
    rule: OutputRule | None
    check: bool
    rows: int | None

    @property
    def named_sources(self) -> set[str]:
        """The sources that they name, as the compilation calls them."""
        final_names = {*dict(self.signers), *(self.rule.lookups if self.rule else ())}
        return {*self.renames, *final_names.difference(self.renames.values())}


@dataclass(frozen=True)
class Use:
    """A source of a selected output. Uses of two compilations are equal if the result is unchanged."""

    site: ShownSite
    source: str
    plans: tuple[Plan, ...]
    output: str = field(compare=False)


def uses_in(selection: ShownSelection) -> Iterator[Use]:
    """Yields those of the results that are selected now."""
    templates = {output.path: output.template for output in selection.outputs if output.template}
    for compiled in selection.all_results:
        for path in compiled.outputs:
            for source in templates[path].sources:
                yield Use(compiled.site, source, tuple(templates[path].plans), output_name(path))


class Version3Method:
    """Compiles and tries no more than it is asked for, since both take long."""

    def __init__(self, script: Script, options: MakingOptions) -> None:
        self._script = replace(script, shown=script.shown._replace(is_version_3=True, is_reviewed=False))
        self._options = options
        self._passes: dict[str, bool] = {}

    @cached_property
    def compilation(self) -> Compilation:
        """By the rules of version 3."""
        return compile_script(self._script)

    @cached_property
    def uses(self) -> list[Use]:
        """Before any trial. Empty if version 3 has no method for the script with these options."""
        if any(problem.subject == SyntaxError.__name__ for problem in self.compilation.problems):
            return []
        try:
            selection = self._new_selection()
        except MethodError:
            return []
        return [] if selection.refused_files else [*uses_in(selection)]

    def passing_uses(self, uses: Sequence[Use]) -> list[Use]:
        """Those whose outputs pass the rehearsal and the checks that the options ask for."""
        if untried := {use.output for use in uses} - self._passes.keys():
            try:
                failed = self._unprovable_outputs(untried)
                charts = {use.output for use in uses if use.site.kind == "chart"}
                failed |= self._differing_outputs(untried - failed - charts)
            except MethodError:
                failed = untried
            self._passes |= {output: output not in failed for output in untried}
        return [use for use in uses if self._passes[use.output]]

    def _new_selection(self) -> ShownSelection:
        return ShownSelection(self._script, self.compilation, self._options.publish)

    def _method_of(self, names: set[str]) -> Method:
        outputs = [output for output in self.compilation.outputs if output_name(output.path) in names]
        method = assemble_method("trial", self.compilation, outputs)
        rule = self._options.rule
        if rule is None:
            return method
        renames = self._options.renames
        lookups = sorted(name for name in method.sources if renames.get(name, name) in rule.lookups)
        return with_rule(method, replace(rule, lookups=tuple(lookups)))

    def _unprovable_outputs(self, names: set[str]) -> set[str]:
        method = self._method_of(names)
        evaluation = Evaluation.of_compilation(method, self.compilation, {})
        differences = [*rehearse(evaluation, CheckReport()).differences]
        if self._options.rows and self._options.check:
            differences += oversized_outputs(method, evaluation.tables, self._options.rows)
        return {difference.output for difference in differences}

    def _differing_outputs(self, names: set[str]) -> set[str]:
        if not (names and self._options.check):
            return set()
        selection = self._new_selection()
        for compiled in selection.all_results:
            if compiled.outputs and names.isdisjoint(map(output_name, compiled.outputs)):
                selection.leave_out(compiled.result.name, "withheld")
        method = self._method_of({output_name(output.path) for output in selection.outputs})
        shown = {"notebook": notebook_of(self._script, selection.results), "files": selection.files()}
        report = check_method(method.model_copy(update=shown), self._script, self.compilation)
        return {difference.output for difference in report.differences}
