"""Compiles the scripts of the standard methods into the editions that are missing.

    python scripts/standard_editions.py

A released edition never changes, or its methods would no longer be recognised. To change a script, or to use better
plans of a newer compiler, first add an edition to zkp_nb/verification/standard/catalogue.py.
"""

from __future__ import annotations

import ast
import json
import re
import sys
from collections.abc import Sequence
from importlib.resources import files
from pathlib import Path
from tempfile import TemporaryDirectory

from zkp_nb.formats.methods.template import Template
from zkp_nb.formats.plan.sharing import to_shared
from zkp_nb.frontends.python.script import Script
from zkp_nb.stories.methods.assembly.assembling import assemble_method
from zkp_nb.stories.methods.making.scripts import compilation_of
from zkp_nb.stories.methods.making.written import problem_lines
from zkp_nb.verification.standard.binding import edition_path
from zkp_nb.verification.standard.catalogue import STANDARDS, Standard


def compile_edition(standard: Standard, variant: Sequence[str]) -> str:
    """The text of an edition's file."""
    code = (files("zkp_nb.stories.methods.standard") / standard.script).read_text("utf-8")
    for parameter in standard.parameters:
        code = re.sub(rf"(?m)(?<=^{parameter.name.upper()} = )\S+", str(parameter.placeholder), code)
    row = {
        role.name: "text" if role.family == "string" and not role.days else "1.5"
        for role in standard.roles
        if role.name in variant or not role.is_optional
    }
    with TemporaryDirectory() as folder:
        Path(folder, standard.script).write_text(code, "utf-8")
        Path(folder, f"{standard.source}.csv").write_text(f"{','.join(row)}\n{','.join(row.values())}\n")
        compilation = compilation_of(script := Script(standard.script, Path(folder)))
    if problems := [*problem_lines(script, compilation, compilation.outputs)]:
        sys.exit("\n".join(problems))
    method = assemble_method(standard.name, compilation, compilation.outputs)
    outputs = {name: to_shared(with_messages(template, code)) for name, template in method.outputs.items()}
    fields = {"files": method.model_dump(mode="json")["files"], "outputs": outputs}
    return json.dumps(fields, separators=(",", ":")) + "\n"


def with_messages(template: Template, code: str) -> Template:
    """Names each condition after the message of its `assert`, for a custodian who has never seen the script."""
    asserts = (node for node in ast.walk(ast.parse(code)) if isinstance(node, ast.Assert))
    messages = {node.lineno: ast.literal_eval(node.msg) for node in asserts if node.msg}
    notes = (
        note.model_copy(update={"name": messages.get(note.line, note.name)}) if note.expr else note
        for note in template.notes
    )
    return template.model_copy(update={"notes": tuple(notes)})


if __name__ == "__main__":
    for standard in STANDARDS.values():
        for variant in standard.variants:
            if not (path := edition_path(standard, variant)).exists():
                path.write_text(compile_edition(standard, variant), "utf-8")
                print(path)
