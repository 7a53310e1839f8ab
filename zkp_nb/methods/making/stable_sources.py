"""Gives a method the sources that a method of version 3 has for the same script.

A program hands over a fixed list of files, and would stop if an agreement asked for one more or one less. Which
results are confirmed must not change that list. So the script is compiled once more, by the rules of version 3:

- A source that only that compilation reads gets a placeholder, since a method needs an output for each source.
- The results of any further source are left out, unless the user names that source.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace
from pathlib import Path
from shlex import quote

from zkp_nb.circuits.naming import fence
from zkp_nb.compiler import compile_script
from zkp_nb.compiler.compilation import Compilation, CompiledOutput, ShownSite, SourceFile
from zkp_nb.compiler.file_access.sources import with_source_names
from zkp_nb.compiler.source.script import Script
from zkp_nb.formats.methods.placeholders import placeholder_plan
from zkp_nb.formats.methods.template import Template
from zkp_nb.formats.plan.operators import tables_of
from zkp_nb.formats.published import output_name
from zkp_nb.methods.assembly.selection import ShownSelection
from zkp_nb.methods.checks.self_check.dummy_keys import with_matching_keys
from zkp_nb.methods.making.draft import MakingOptions, ScriptDraft
from zkp_nb.methods.making.pipeline import Purpose
from zkp_nb.methods.making.version_3_method import Use, Version3Method, uses_in
from zkp_nb.table.sources.patterns import is_pattern


class StableSources:
    """The sources of one script.

    Attributes:
        compilation: the given one, which also has the sources of version 3, under their names.
    """

    def __init__(
        self, script: Script, compilation: Compilation, options: MakingOptions, purpose: Purpose[ScriptDraft]
    ) -> None:
        script = replace(script, answers=compilation.answers)
        self._earlier = Version3Method(script, options)
        self._purpose = purpose
        self._named = options.named_sources
        self._rule = options.rule
        self._checked_uses: set[Use] = set()
        self._has_one_table = compilation.table_count == len(compilation.sources) == 1
        self._has_one_table &= not compilation.splits_patterns
        if not self._has_one_table:
            compilation = self._with_earlier_patterns(script, compilation)
            compilation = self._with_earlier_sources(compilation)
        self.compilation = compilation

    def settle_outputs(self, selection: ShownSelection) -> list[CompiledOutput]:
        """Leaves out the results of further sources, and returns the other outputs with the placeholders."""
        uses = {*uses_in(selection)}
        self._checked_uses.update(filter(self._is_checked_alike, uses))
        if self._has_one_table and uses:
            return selection.outputs
        expected = self._expected_sources(uses)
        if expected:
            _leave_out_other_sources(selection, {*expected, *self._named})
        elif self._rule and not uses:  # A notebook of left-out charts has a method under any rule.
            expected = {use.source: use.site for use in self._earlier.uses if use.site.kind == "chart"}
        read = {use.source for use in uses_in(selection)}
        placeholders = [_placeholder(source, site) for source, site in expected.items() if source not in read]
        return [*selection.outputs, *placeholders]

    def _is_checked_alike(self, use: Use) -> bool:
        """Version 3 compares no chart with its picture, and never edits the dummy data."""
        files = (self.compilation.sources[table] for plan in use.plans for table in tables_of(plan))
        return use.site.kind != "chart" and not any(file.is_edited for file in files)

    def _expected_sources(self, selected: set[Use]) -> dict[str, ShownSite]:
        """An unchanged result passes in both versions or in neither. Others are tried if a source needs them."""
        if self._rule and self._rule.blank:  # Version 3 lacks this setting.
            return {}
        earlier = self._earlier.uses
        certain = {use.source: use.site for use in earlier if use in self._checked_uses and use in selected}
        doubtful = [use for use in earlier if use not in self._checked_uses and use.source not in certain]
        passing = self._earlier.passing_uses(doubtful, self._purpose)
        return certain | {use.source: use.site for use in passing}

    def _with_earlier_patterns(self, script: Script, compilation: Compilation) -> Compilation:
        """The files of a pattern must be one source in both versions or in neither, or their results are lost."""
        earlier = self._earlier.compilation
        has_listing = earlier.splits_patterns or any(is_pattern(it.path) for it in earlier.sources.values())
        if has_listing and earlier.splits_patterns != compilation.splits_patterns and self._earlier.uses:
            return with_matching_keys(compile_script(script, splits_patterns=earlier.splits_patterns))
        return compilation

    def _with_earlier_sources(self, compilation: Compilation) -> Compilation:
        """A source's name depends on which of its namesakes are sources too."""
        earlier = self._earlier.compilation.sources
        earlier_names = {identity_of(file): name for name, file in earlier.items()}
        names = {}
        sources = {**earlier}
        for name, file in compilation.sources.items():
            identity = identity_of(file)
            names[name] = earlier_names.get(identity, name)
            while identity not in earlier_names and names[name] in sources:
                names[name] += " 2"
            sources[names[name]] = file
        return with_source_names(compilation, sources, names)


def identity_of(file: SourceFile) -> tuple[Path, str]:
    """What a table has in common in two compilations, whatever its name."""
    assert file.reading
    return file.path, file.reading.model_dump_json(exclude={"file"})


def _leave_out_other_sources(selection: ShownSelection, sources: set[str]) -> None:
    causes = further_source_causes(selection.outputs, sources)
    by_name = {output_name(path): cause for path, cause in causes.items()}
    selection.drop(by_name, "It reads a table that is no source of the method.")


def further_source_causes(outputs: Iterable[CompiledOutput], sources: set[str]) -> dict[Path, str]:
    """Why each output that reads another source than these is left out."""
    causes = {}
    for output in outputs:
        if output.template and (others := sorted({*output.template.sources} - sources)):
            causes[output.path] = (
                f"It needs the further source {fence(others[0])}, which a custodian would have to hand over too. "
                f"To confirm it, add --custodian {quote(others[0] + '=KEY')}."
            )
    return causes


def _placeholder(source: str, site: ShownSite) -> CompiledOutput:
    template = Template(plan=placeholder_plan(source))
    return CompiledOutput(Path(f"nothing_from_{source}.csv"), site.location, template)
