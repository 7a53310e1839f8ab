"""Which results a method of version 3 confirms for a script. They only decide its sources."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property

from zkp_nb.compiler import compile_script
from zkp_nb.compiler.compilation import Compilation, ShownSite
from zkp_nb.compiler.source.script import Script
from zkp_nb.errors import MethodError
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.plan.operators import Plan
from zkp_nb.formats.published import output_name
from zkp_nb.methods.assembly.assembling import assemble_method
from zkp_nb.methods.assembly.cells import notebook_of
from zkp_nb.methods.assembly.output_rules import with_rule
from zkp_nb.methods.assembly.selection import ShownSelection
from zkp_nb.methods.checks.report import CheckReport
from zkp_nb.methods.making.draft import MakingOptions, ScriptDraft
from zkp_nb.methods.making.pipeline import Purpose, make
from zkp_nb.progress import Progress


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
            selection = ShownSelection(self._script, self.compilation, self._options.publish)
        except MethodError:
            return []
        return [] if selection.refused_files else [*uses_in(selection)]

    def passing_uses(self, uses: Sequence[Use], purpose: Purpose[ScriptDraft]) -> list[Use]:
        """Those whose outputs pass the checks of a purpose."""
        if untried := {use.output for use in uses} - self._passes.keys():
            charts = {use.output for use in uses if use.site.kind == "chart"}
            trial = _Trial(self._script, self.compilation, self._options, untried, charts)
            try:
                failed = make(trial, purpose).failed
            except MethodError:
                failed = untried
            self._passes |= {output: output not in failed for output in untried}
        return [use for use in uses if self._passes[use.output]]


class _Trial(ScriptDraft):
    """Some outputs of a compilation, as their own source. Version 3 compares no chart with its picture.

    Attributes:
        failed: the outputs that a check has rejected.
    """

    def __init__(
        self,
        script: Script,
        compilation: Compilation,
        options: MakingOptions,
        outputs: set[str],
        charts: set[str],
    ) -> None:
        # Only the rule's lookups depend on the new names.
        super().__init__(script, compilation, replace(options, renames={}))
        self.failed: set[str] = set()
        self._renames = options.renames
        self._outputs = outputs
        self._charts = charts
        self._method: Method | None = None

    def draft_for(self, purpose: Purpose[_Trial], progress: Progress | None) -> _Trial:
        return self

    def method(self) -> Method:
        self._method = self._method or self._method_of(self._outputs)
        return self._method

    def reject(self, report: CheckReport, reason: str) -> None:
        self.failed.update(difference.output for difference in report.differences)

    def compared_method(self) -> Method | None:
        names = self._outputs - self.failed - self._charts
        if not names:
            return None
        selection = ShownSelection(self.script, self.compilation, self.options.publish)
        for compiled in selection.all_results:
            if compiled.outputs and names.isdisjoint(map(output_name, compiled.outputs)):
                selection.leave_out(compiled.result.name, "withheld")
        method = self._method_of({output_name(output.path) for output in selection.outputs})
        shown = {"notebook": notebook_of(self.script, selection.results), "files": selection.files()}
        return method.model_copy(update=shown)

    def _method_of(self, names: set[str]) -> Method:
        outputs = [output for output in self.compilation.outputs if output_name(output.path) in names]
        method = assemble_method("trial", self.compilation, outputs)
        rule = self.options.rule
        if rule is None:
            return method
        lookups = sorted(name for name in method.sources if self._renames.get(name, name) in rule.lookups)
        return with_rule(method, replace(rule, lookups=tuple(lookups)))
