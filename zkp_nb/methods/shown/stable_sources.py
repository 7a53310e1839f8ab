"""Gives a method the sources that a method of version 3 has for the same script.

A program hands over a fixed list of files, and would stop if an agreement asked for one more or one less. Which
results are confirmed must not change that list. So the script is compiled once more, by the rules of version 3:

- A source that only that compilation reads gets a placeholder, since a method needs an output for each source.
- The results of any further source are left out, unless the user names that source.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from dataclasses import replace
from functools import cached_property
from pathlib import Path
from shlex import quote
from typing import NamedTuple

from zkp_nb.circuits.naming import fence
from zkp_nb.errors import MethodError
from zkp_nb.formats.methods.placeholders import placeholder_plan
from zkp_nb.formats.methods.template import Template
from zkp_nb.formats.published import output_name
from zkp_nb.methods.assembling import assemble_method
from zkp_nb.methods.checking.dummy_keys import with_matching_keys
from zkp_nb.methods.checking.rehearsal import dummy_tables, rehearse
from zkp_nb.methods.checking.report import CheckReport
from zkp_nb.methods.compilation import Compilation, CompiledOutput, ShownSite, SourceFile
from zkp_nb.methods.compiler import compile_script
from zkp_nb.methods.compiler.sources import with_source_names
from zkp_nb.methods.script import Script
from zkp_nb.methods.shown.selection import FAILS_ON_DUMMY, ShownSelection


class _Use(NamedTuple):
    """A source of a confirmed result."""

    site: ShownSite
    source: str


class StableSources:
    """The sources of one script.

    Args:
        patterns: as in `ShownSelection`.
        named: the sources that the user's options name.

    Attributes:
        compilation: the given one, which also has the sources of version 3, under their names.
    """

    def __init__(
        self, script: Script, compilation: Compilation, patterns: Sequence[str], named: Collection[str]
    ) -> None:
        options = script.shown._replace(is_version_3=True, is_reviewed=False)
        self._script = replace(script, shown=options, answers=compilation.answers)
        self._patterns = patterns
        self._named = named
        self._selected_uses: set[_Use] = set()
        self._has_one_table = compilation.table_count == len(compilation.sources) == 1
        self.compilation = compilation if self._has_one_table else self._with_earlier_sources(compilation)

    def settle_outputs(self, selection: ShownSelection) -> list[CompiledOutput]:
        """Leaves out the results of further sources, and returns the other outputs with the placeholders."""
        uses = {*_uses_in(selection)}
        self._selected_uses |= uses
        if self._has_one_table and uses:
            return selection.outputs
        # What fails the self-check fails it in version 3 too. Only charts are checked in another way.
        failed = {use for use in self._selected_uses - uses if use.site.kind != "chart"}
        expected = {use.source: use.site for use in self._earlier_uses if use not in failed}
        if expected:
            _leave_out_other_sources(selection, {*expected, *self._named})
        read = {use.source for use in _uses_in(selection)}
        placeholders = [_placeholder(source, site) for source, site in expected.items() if source not in read]
        return [*selection.outputs, *placeholders]

    @cached_property
    def _earlier(self) -> Compilation:
        return with_matching_keys(compile_script(self._script))

    @cached_property
    def _earlier_uses(self) -> list[_Use]:
        """Empty if version 3 has no method for the script with these options."""
        try:
            selection = ShownSelection(self._script, self._earlier, self._patterns)
            _rehearse_charts(selection, self._earlier)
        except MethodError:
            return []
        return [] if selection.refused_files else [*_uses_in(selection)]

    def _with_earlier_sources(self, compilation: Compilation) -> Compilation:
        """A source's name depends on which of its namesakes are sources too."""
        earlier = self._earlier.sources
        earlier_names = {_identity_of(file): name for name, file in earlier.items()}
        names = {}
        sources = {**earlier}
        for name, file in compilation.sources.items():
            identity = _identity_of(file)
            names[name] = earlier_names.get(identity, name)
            while identity not in earlier_names and names[name] in sources:
                names[name] += " 2"
            # The longer end of its path tells the file from the namesakes in both compilations.
            readings = filter(None, (file.reading, sources.get(names[name], file).reading))
            sources[names[name]] = replace(file, reading=max(readings, key=lambda it: len(it.file)))
        return with_source_names(compilation, sources, names)


def _identity_of(file: SourceFile) -> tuple[Path, str]:
    assert file.reading
    return file.path, file.reading.model_dump_json(exclude={"file"})


def _uses_in(selection: ShownSelection) -> Iterator[_Use]:
    sources = {output.path: output.template.sources for output in selection.outputs if output.template}
    for compiled in selection.all_results:
        for path in compiled.outputs:
            yield from (_Use(compiled.site, source) for source in sources[path])


def _rehearse_charts(selection: ShownSelection, compilation: Compilation) -> None:
    """Drops those that fail on the dummy data. To save time, it tries only those on which a source depends."""
    certain = {use.source for use in _uses_in(selection) if use.site.kind != "chart"}
    outputs = [it for it in selection.outputs if it.template and not certain.issuperset(it.template.sources)]
    if not outputs:
        return
    method = assemble_method("charts", compilation, outputs)
    report = rehearse(method, dummy_tables(method, compilation, {}), CheckReport())
    selection.drop({difference.output: FAILS_ON_DUMMY for difference in report.differences}, FAILS_ON_DUMMY)


def _leave_out_other_sources(selection: ShownSelection, sources: set[str]) -> None:
    causes = {}
    for output in selection.outputs:
        assert output.template
        if others := sorted({*output.template.sources} - sources):
            causes[output_name(output.path)] = (
                f"It needs the further source {fence(others[0])}, which a custodian would have to hand over too. "
                f"To confirm it, add --custodian {quote(others[0] + '=KEY')}."
            )
    selection.drop(causes, "It reads a table that is no source of the method.")


def _placeholder(source: str, site: ShownSite) -> CompiledOutput:
    template = Template(plan=placeholder_plan(source))
    return CompiledOutput(Path(f"nothing_from_{source}.csv"), site.location, template)
