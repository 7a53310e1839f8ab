"""Which of a script's tables become the outputs of its method."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace
from pathlib import Path

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import listed
from zkp_nb.errors import MethodError
from zkp_nb.formats.methods.files import OutputFile
from zkp_nb.formats.published import output_name
from zkp_nb.frontends.python.script import Script
from zkp_nb.stories.compiler import compile_script
from zkp_nb.stories.compiler.compilation import Compilation, CompiledOutput, Problem
from zkp_nb.stories.compiler.conventions.variables import variable_path
from zkp_nb.util.files import path_from


class Selection:
    """The outputs that some paths or patterns name; without any, all. Chosen variables are always among them.

    Attributes:
        notes: on the files that were left out.

    Raises:
        MethodError: the script ran to its end without writing one.
    """

    def __init__(self, script: Script, compilation: Compilation, patterns: Sequence[str]) -> None:
        if script.variables and script.is_query:
            raise MethodError("A SQL file has no variables.", todo="Leave out --variable.")
        self._script, self._patterns = script, patterns
        wanted = [*patterns, *map(variable_path, script.variables)]
        outputs = [
            it
            for it in compilation.outputs
            if not patterns or any(self._matches(it, path) for path in wanted)
        ]
        if ((missing := self._unmatched(outputs)) or not outputs) and not compilation.problems:
            raise MethodError(
                f"{script.path} writes no table{f' to {missing[0]}' if missing else ''}.",
                why=" ".join(compilation.assumptions),
                todo="Write each output, as with to_csv, to_excel or json.dump."
                + variable_advice(script, compilation),
            )
        self.outputs, self.notes = _with_name_clashes(outputs, compilation), list[str]()
        self.drop_reports(
            {output.path: str(output.problems[0]) for output in self.outputs if output.problems}
        )

    def drop_reports(self, causes: Mapping[Path, str]) -> bool:
        """Leaves out the reports with one of these outputs, if what was asked for is left. Returns whether it did."""
        dropped = {
            file: causes[it.path]
            for it in self.outputs
            if it.path in causes and (file := self._optional_file(it))
        }
        others = [output for output in self.outputs if self._optional_file(output) not in dropped]
        if not (dropped and others) or self._unmatched(others):
            return False
        self.outputs = others
        for file, cause in dropped.items():
            name = path_from(self._script.folder, file)
            self.notes.append(f"{name} is not part of the method, so do not send it. {cause}")
        return True

    def _optional_file(self, output: CompiledOutput) -> Path | None:
        """The results of a SQL file stand alone, like those that a notebook shows."""
        return output.path if self._script.is_query else output.report

    def _matches(self, output: CompiledOutput, pattern: str) -> bool:
        return self._script.matches(output.report or output.path, pattern)

    def _unmatched(self, outputs: Sequence[CompiledOutput]) -> list[str]:
        return [
            pattern for pattern in self._patterns if not any(self._matches(it, pattern) for it in outputs)
        ]


def variable_advice(script: Script, compilation: Compilation) -> str:
    """A further sentence that lists the variables which compile as outputs, or ""."""
    if compilation.problems or not compilation.variables:
        return ""
    trial = compile_script(replace(script, variables=compilation.variables, answers=compilation.answers))
    names = [name for it in trial.outputs if it.file and (name := it.file.tables[0].variable)]
    names = [name for name in names if name not in trial.sources]
    return f" Or choose outputs with --variable NAME, from {listed(map(fence, names))}." if names else ""


def joined_files(outputs: Iterable[CompiledOutput]) -> tuple[OutputFile, ...]:
    """The files of some outputs, each with all its tables."""
    files: dict[str, OutputFile] = {}
    for file in (output.file for output in outputs if output.file):
        tables = {table.output: table for table in (*files.get(file.path, file).tables, *file.tables)}
        files[file.path] = OutputFile(
            path=file.path, format=file.format, library=file.library, tables=(*tables.values(),)
        )
    return (*files.values(),)


def _with_name_clashes(outputs: Sequence[CompiledOutput], compilation: Compilation) -> list[CompiledOutput]:
    """A table in a report has a problem if a source or another table has its name."""
    plans: dict[str, object] = dict.fromkeys(compilation.sources)
    plans |= {output_name(it.path): it.template.plans for it in outputs if it.template and not it.report}

    def check(output: CompiledOutput) -> CompiledOutput:
        name, template = output_name(output.path), output.template
        if not (output.report and template) or plans.setdefault(name, template.plans) == template.plans:
            return output
        problem = Problem(
            output.location, f"Two tables are called {fence(name)}.", "Give the file another name."
        )
        return replace(output, template=None, problems=(problem,))

    return [*map(check, outputs)]
