"""Publishes a table by its compiled script, where tracing cannot follow the code, as in a loop over groups.

The compiler is meant for dummy data, and may turn settings, labels and tables in the code into constants. Here it
sees the real ones, so a plan is used only if nothing of that kind can have gone into it.
"""

from __future__ import annotations

import ast
import sys
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass
from functools import cached_property
from io import StringIO
from pathlib import Path
from unittest.mock import patch

from zkp_nb.errors import ZkpError
from zkp_nb.formats.methods.template import Template
from zkp_nb.formats.plan.expressions import Literal, Unsupported, distinct_nodes
from zkp_nb.frontends.python.files import called_name
from zkp_nb.frontends.python.script import Script, read_source
from zkp_nb.notebook.code.literals import FRAME_CONSTRUCTORS, all_literals
from zkp_nb.proving.disclosure.written import Written
from zkp_nb.proving.project.outputs import Input, OutputStep
from zkp_nb.proving.project.workspace import Workspace
from zkp_nb.stories.compiler.compilation import Compilation


@dataclass(frozen=True)
class CompiledTable:
    """A `Computation` for one output of a compiled script."""

    compilation: Compilation
    template: Template
    written: Written

    def inputs(self, workspace: Workspace) -> list[Input]:
        """See `Computation`."""
        inputs = []
        for name in self.template.sources:
            content = workspace.tables.read(self.compilation.sources[name].frame)
            inputs.append(Input(name, workspace.hide_private_names(content, [], Written(header=True))))
        return inputs

    def templates(self, step: OutputStep) -> Iterator[Template]:
        """See `Computation`."""
        if not step.may_publish_values:
            self._refuse_private_constants(step)
        yield self.template.with_sources(dict(zip(self.template.sources, step.sources, strict=True)))

    def _refuse_private_constants(self, step: OutputStep) -> None:
        advice = "ZKP_NB_PUBLISH=values makes such values public constants."
        if assumptions := self.compilation.assumptions:
            raise Unsupported(
                f"Its plan may hold values that are not written in the code. {assumptions[0]}", todo=advice
            )
        in_code = Written.of(self.compilation.constants)
        public = self.written.with_values([0, 1, "", *step.strings, *step.columns])
        for node in distinct_nodes(self.template.plans):
            if isinstance(node, Literal) and node.value in in_code and node.value not in public:
                raise Unsupported(
                    "It uses a value from a table in the code, or from another module.", todo=advice
                )


class CompiledScript:
    """A script that has run. It is compiled on first use."""

    def __init__(self, script: Script) -> None:
        self._script = script

    def table_in(self, file: Path) -> CompiledTable | None:
        """The computation of the table in a file, if that compiles."""
        compilation = self._compilation
        for output in () if compilation.problems else compilation.outputs:
            if output.path == file and output.template:
                return CompiledTable(compilation, output.template, self._written)
        return None

    @cached_property
    def _compilation(self) -> Compilation:
        from zkp_nb.stories.compiler import compile_script  # Most runs need none of it.

        # The user has answered the script's questions already.
        with suppress(ZkpError), patch.object(sys, "stdin", StringIO()):
            return compile_script(self._script)
        return Compilation()

    @cached_property
    def _written(self) -> Written:
        """The literals of the main file and its arguments, except those that a frame is built from."""
        script = self._script
        tree = ast.parse(
            "" if script.is_module else read_source(script.folder / script.path, script.folder).code
        )
        tables = {*_variables_in_constructors(tree)}
        for node in ast.walk(tree):
            match node:
                case (
                    ast.Assign(targets=[ast.Name(id=name)], value=value)
                    | ast.AnnAssign(target=ast.Name(id=name), value=ast.expr() as value)
                ) if name in tables and not any(isinstance(part, ast.Subscript) for part in ast.walk(value)):
                    node.value = ast.Constant(None)
        return all_literals([ast.unparse(tree)]).with_arguments(script.arguments)


def _variables_in_constructors(tree: ast.AST) -> Iterator[str]:
    for call in ast.walk(tree):
        if isinstance(call, ast.Call) and called_name(call) in FRAME_CONSTRUCTORS:
            yield from (name.id for name in ast.walk(call) if isinstance(name, ast.Name))
