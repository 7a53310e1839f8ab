"""Compiles the statements of a notebook that lead to a frame, where tracing cannot follow them."""

from __future__ import annotations

import ast
import re
import sys
from collections.abc import Iterator
from io import StringIO
from pathlib import Path
from tempfile import TemporaryDirectory
from unittest.mock import patch

from zkp_nb.formats.methods.template import Template
from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.frontends.python.script import Script
from zkp_nb.frontends.python.translation import Anchor, Code, steps_to
from zkp_nb.frontends.symbolic import Source
from zkp_nb.notebook.code.literals import RUN_TIME
from zkp_nb.proving.disclosure.written import Written
from zkp_nb.proving.project.outputs import OutputStep
from zkp_nb.stories.compiler.compilation import Compilation


def compiled_templates(code: Code, variable: str, written: Written, step: OutputStep) -> Iterator[Template]:
    """Yields the template of a variable, if its code compiles and has only public constants."""
    from zkp_nb.stories.compiler.file_access import given_tables  # Most calls need no compiler.
    from zkp_nb.stories.compiler.passes import compile_on

    sources: dict[str, Source] = {}
    lines = [f"from {given_tables.__name__} import given_table as _given_table"]
    lines += _lines_of(code, variable, sources)
    lines.append(f"{variable}.zkp.publish('out.csv')")
    if not sources or any(RUN_TIME in cell for cell in code.cells):
        return
    # In an empty folder, the code finds no file or module to take values from.
    with TemporaryDirectory() as folder, patch.object(sys, "stdin", StringIO()):
        Path(folder, "cells.py").write_text("\n".join(lines), "utf-8")
        tables = given_tables.GivenTables(sources, step.distinct_values)
        compilation = compile_on(Script("cells.py", Path(folder)), tables)
    outputs = [output for output in compilation.outputs if output.path.name == "out.csv"]
    problems = [*compilation.problems, *(problem for output in outputs for problem in output.problems)]
    if (
        problems and not compilation.problems and any(line.startswith("for ") for line in lines)
    ):  # Tracing knows only that it lost the loop.
        raise Unsupported(problems[0].cause, todo=problems[0].rewrite)
    if outputs and outputs[0].template and not problems:
        if not step.may_publish_values:
            _refuse_private_constants(compilation, written, step)
        yield outputs[0].template


def _refuse_private_constants(compilation: Compilation, written: Written, step: OutputStep) -> None:
    columns = [name for names in step.schemas.values() for name in names]
    public = written.with_values([0, 1, "", "out.csv", *step.schemas, *columns, *step.columns, *step.strings])
    if compilation.assumptions or not all(
        isinstance(value, bool) or value in public for value in compilation.constants
    ):
        raise Unsupported(
            "Its plan may hold a value from a table in the code, or one that is not written there.",
            todo="ZKP_NB_PUBLISH=values makes such values public constants.",
        )


def _lines_of(code: Code, variable: str, sources: dict[str, Source]) -> Iterator[str]:
    """Yields the code, and adds the tables that it takes to `sources`."""

    def call_for(source: Source) -> str:
        sources[source.table] = source
        return f"_given_table({source.table!r})"

    for cell, item in steps_to(code, variable):
        if isinstance(item, Anchor):
            yield f"{item.name} = {call_for(item.source)}"
            continue
        text = ast.unparse(item)
        if isinstance(item, ast.Expr) and re.search(r"\bzkp\.|get_ipython\(", text):
            continue
        for site, read in code.captured.get(cell, {}).items():
            if len(read) == 1:
                text = text.replace(site, call_for(read[0]))
        yield text
