"""Which shown results of a compiled script are confirmed, and the notebook that lists them all."""

from __future__ import annotations

import codecs
import json
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from pathlib import Path
from typing import Final

from pydantic import ValidationError

from zkp_nb.circuits.wording import listed
from zkp_nb.errors import MethodError, ZkpError
from zkp_nb.formats.methods.document import MAX_PLANS_BYTES
from zkp_nb.formats.methods.files import OutputFile, WriteOptions
from zkp_nb.formats.methods.gaps import LEFT_OUT
from zkp_nb.formats.methods.notebook import ShownResult, Status, TablePart
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.sharing import to_shared
from zkp_nb.formats.published import output_name
from zkp_nb.frontends.python.script import Script
from zkp_nb.proving.evaluation.plans import bind_shared_frames, instantiate, key_on
from zkp_nb.stories.compiler.compilation import (
    Compilation,
    CompiledOutput,
    CompiledResult,
    Problem,
    ShownSite,
)
from zkp_nb.stories.compiler.conventions.variables import variable_path
from zkp_nb.stories.compiler.file_access.layouts import relative_path
from zkp_nb.stories.compiler.result_names import next_name
from zkp_nb.stories.methods.assembly.cells import removed_cells
from zkp_nb.stories.methods.assembly.choosing import joined_files
from zkp_nb.stories.methods.evaluation.identifiers import Identifiers
from zkp_nb.stories.methods.evaluation.rows import always_shows_rows, distinct_rows, shows_rows
from zkp_nb.util.shared_work import shared_by

_MAX_OUTPUTS: Final = 500
_MAX_REASON: Final = 600
_RARE_CATEGORY: Final = "It needs a fixed list of categories, and one is rare or missing in the dummy data."

_instantiate = shared_by(key_on)(instantiate)


def unprovable_reason(script: Script) -> str:
    """The public reason for a result that fails on the files that it was compiled on."""
    data = "these data" if script.is_copy else "the dummy data"
    return f"It cannot be proven for {data}."


class ShownSelection:
    """The results, and the outputs that are left once some are withheld or found not to compile.

    Args:
        patterns: name the table files to publish, even if they hold rows. Without any, all others are published.

    Attributes:
        tables: the data of all sources, with all their columns.
        details: for the name of an unconfirmed result, what only the maker of the method may see.
        problems: for the name of a result that does not compile, the first cause.
        unprovable: the names of the results that compile, but whose plans do not suit the data.

    Raises:
        MethodError: an option names no result.
    """

    def __init__(self, script: Script, compilation: Compilation, patterns: Sequence[str]) -> None:
        self._script = script
        self._outputs = {output.path: output for output in compilation.outputs}
        self._results = {compiled.result.name: compiled for compiled in compilation.shown}
        self._named_files: set[str] = set()
        self.details: dict[str, str] = {}
        self.problems: dict[str, Problem] = {}
        self.unprovable: set[str] = set()
        self._add_files(patterns)
        options = script.shown
        if unknown := {*options.with_rows, *options.without} - self._results.keys():
            raise MethodError(
                f"{script.path} shows no result called {listed(sorted(unknown), 'or')}.",
                todo="Run the command without --with-rows and --without to see the names, such as cell_4.",
            )
        self.tables = bind_shared_frames({name: source.frame for name, source in compilation.sources.items()})
        self._identifiers = Identifiers(self.tables)
        self._removed_cells = removed_cells(script)
        for name in self._results:
            self._screen(name)
        self._share_outputs()
        self._limit_size()

    @property
    def outputs(self) -> list[CompiledOutput]:
        """Those of the confirmed results and of the published files."""
        paths = dict.fromkeys(path for compiled in self._results.values() for path in compiled.outputs)
        return [self._outputs[path] for path in paths]

    @property
    def results(self) -> list[CompiledResult]:
        """What the notebook lists. The method's `files` describe a table file that is published."""
        return [it for it in self._results.values() if it.result.outputs or not it.outputs]

    @property
    def all_results(self) -> list[CompiledResult]:
        """`results`, and one for each table file that is published."""
        return [*self._results.values()]

    @property
    def refused_files(self) -> list[str]:
        """The results that stand for files which the user asked for, and which are not confirmed."""
        return sorted(name for name in self._named_files if not self._results[name].outputs)

    def drop(self, causes: Mapping[str, str], reason: str) -> None:
        """Lists the results with one of these outputs as not confirmed. Only `reason` goes into the method."""
        for name, compiled in self._results.items():
            if own := [causes[output] for output in map(output_name, compiled.outputs) if output in causes]:
                self.leave_out(name, "unconfirmed", reason)
                self.details[name] = own[0]

    def files(self) -> tuple[OutputFile, ...]:
        """The files of the outputs. A text file is one of them if all that is written to it is confirmed."""
        texts = [*self._text_files()]
        in_texts = {table.output for file in texts for table in file.tables}
        return (*joined_files(it for it in self.outputs if output_name(it.path) not in in_texts), *texts)

    def _add_files(self, patterns: Sequence[str]) -> None:
        """Gives each table file a result, which is listed only if the file is left out."""
        shown = {path for compiled in self._results.values() for path in compiled.outputs}
        counts = Counter("_".join(name.split("_")[:2]) for name in self._results)
        by_file: dict[Path, list[CompiledOutput]] = {}
        for output in self._outputs.values():
            if output.path not in shown:
                by_file.setdefault(output.report or output.path, []).append(output)
        for pattern in patterns:
            if not any(self._script.matches(file, pattern) for file in by_file):
                raise MethodError(
                    f"{self._script.path} writes no table to {pattern}.", todo="Check --publish."
                )
        variables = [*map(variable_path, self._script.variables)]
        for file, outputs in by_file.items():
            is_named = any(self._script.matches(file, pattern) for pattern in (*patterns, *variables))
            if patterns and not is_named:
                continue
            site = ShownSite(outputs[0].location, outputs[0].location, "file")
            name = next_name(site, counts)
            result = ShownResult(name=name, kind="file", status="unconfirmed", file=file.name)
            self._results[name] = CompiledResult(result, site, True, tuple(output.path for output in outputs))
            if is_named:
                self._named_files.add(name)

    def _screen(self, name: str) -> None:
        compiled = self._results[name]
        outputs = [self._outputs[path] for path in compiled.outputs]
        problems = [*compiled.problems, *(problem for output in outputs for problem in output.problems)]
        is_removed = compiled.site.statement.cell in self._removed_cells and not compiled.result.file
        if self._script.shown.leaves_out(name) or is_removed:
            self.leave_out(name, "unconfirmed", LEFT_OUT)
        elif problems:
            cause = problems[0]._public_cause or problems[0].cause
            self.leave_out(name, "unconfirmed", f"{problems[0].location}: {cause}")
            self.details[name] = str(problems[0])
            self.problems[name] = problems[0]
        elif name not in (*self._script.shown.with_rows, *self._named_files):
            try:
                plans = [plan for output in outputs for plan in self._plans_with_rows(output)]
                if plans and not self._can_defer(compiled, plans):
                    self.leave_out(name, "withheld")
                elif any(output.lists_rare_category for output in outputs):
                    # One unexpected category would fail it at the handover, and a rare one may identify someone.
                    self.leave_out(name, "unconfirmed", _RARE_CATEGORY)
                    self.details[name] = (
                        f"{_RARE_CATEGORY} Give each category ten dummy rows, or use `groupby`."
                    )
                elif plans:
                    result = compiled.result.model_copy(update={"needs_review": True})
                    self._results[name] = replace(compiled, result=result)
            except ZkpError as error:
                self.leave_out(name, "unconfirmed", unprovable_reason(self._script))
                self.details[name] = str(error)
                self.unprovable.add(name)

    def _can_defer(self, compiled: CompiledResult, plans: Sequence[op.Project]) -> bool:
        """Whether the custodian can decide. They cannot leave out a written table, or the categories in a method."""
        templates = filter(None, (self._outputs[path].template for path in compiled.outputs))
        return (
            self._script.shown.is_reviewed
            and bool(compiled.result.outputs)
            and not any(rule.values for template in templates for rule in template.categories)
            and not any(always_shows_rows(plan, self._identifiers) for plan in plans)
        )

    def _plans_with_rows(self, output: CompiledOutput) -> list[op.Project]:
        assert output.template
        # The categories of a pivot are published as the names of its columns.
        categories = [distinct_rows(rule.rows) for rule in output.template.categories]
        plans = [*categories, _instantiate(output.template, self.tables)]
        return [plan for plan in plans if shows_rows(plan, self._identifiers)]

    def leave_out(self, name: str, status: Status, reason: str = "") -> None:
        """Gives a result this status, and removes its outputs."""
        compiled = self._results[name]
        kind = compiled.result.kind
        result = ShownResult(
            name=name, kind=kind, status=status, reason=reason[:_MAX_REASON], file=compiled.result.file
        )
        self._results[name] = replace(compiled, result=result, outputs=())

    def _share_outputs(self) -> None:
        """A table that is shown twice is proven once."""
        first_paths: dict[object, Path] = {}
        for name, compiled in self._results.items():
            # A guess of the compiler that turns out to be wrong must not cost another result.
            if compiled.result.file or len(compiled.outputs) != 1 or compiled.advice or compiled.replacement:
                continue
            output = self._outputs[compiled.outputs[0]]
            assert output.template
            assert output.file
            layout = output.file.tables[0].model_dump_json(exclude={"output"})
            path = first_paths.setdefault(
                (output.template.plan, output.template.categories, layout), output.path
            )
            shared = output_name(path)
            parts = (
                part.model_copy(update={"output": shared}) if isinstance(part, TablePart) else part
                for part in compiled.result.parts
            )
            changes = {"parts": tuple(parts), "values": compiled.result.values and shared}
            self._results[name] = replace(
                compiled, result=compiled.result.model_copy(update=changes), outputs=(path,)
            )

    def _limit_size(self) -> None:
        """Leaves out the largest plans, until a method can hold the others."""
        sizes = {
            output_name(output.path): len(json.dumps(to_shared(output.template)))
            for output in self.outputs
            if output.template
        }
        total = 0
        for number, name in enumerate(sorted(sizes, key=sizes.__getitem__)):
            total += sizes[name]
            if total > MAX_PLANS_BYTES or number >= _MAX_OUTPUTS:
                reason = "The method has no room for it."
                self.drop({name: f"{reason} Split the analysis, or leave out others with --without."}, reason)

    def _text_files(self) -> Iterator[OutputFile]:
        by_file: dict[Path, list[CompiledResult]] = {}
        for compiled in self._results.values():
            if compiled.file:
                by_file.setdefault(compiled.file, []).append(compiled)
        for path, results in by_file.items():
            encoding = results[0].encoding
            if not encoding or any(it.result.status not in ("confirmed", "constant") for it in results):
                continue
            files = joined_files(self._outputs[output] for compiled in results for output in compiled.outputs)
            # With another suffix or encoding, or without a figure, its text is only part of the notebook.
            with suppress(ValidationError, MethodError, LookupError):
                options = WriteOptions(encoding=codecs.lookup(encoding).name)
                yield OutputFile(
                    path=relative_path(path, self._script.folder),
                    format="text",
                    tables=tuple(file.tables[0].model_copy(update={"options": options}) for file in files),
                    shown=tuple(compiled.result for compiled in results),
                )
