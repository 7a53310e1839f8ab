"""The cells of a method's notebook. No output or attachment of the author's file is read."""

from __future__ import annotations

import json
from collections.abc import Sequence

from zkp_nb.errors import MethodError
from zkp_nb.formats.methods.notebook import MAX_CELLS, MAX_TEXT, Notebook, NotebookCell
from zkp_nb.methods.compilation import CompiledResult
from zkp_nb.methods.script import Script, read_source


def notebook_of(script: Script, results: Sequence[CompiledResult]) -> Notebook:
    """The Markdown and code cells of a script, each code cell with its results."""
    cells: list[NotebookCell] = []
    sources = _cell_sources(script)
    code_cells = sum(kind == "code" for kind, _ in sources)
    number = 0
    for kind, source in sources:
        text = source if kind == "markdown" or script.shown.with_code else ""
        if len(text) > MAX_TEXT or len(cells) == MAX_CELLS:
            raise MethodError(
                f"A method holds at most {MAX_CELLS:,} cells, each of at most {MAX_TEXT:,} characters.",
                todo="Remove images that are embedded in the text, or split the notebook.",
            )
        if kind == "markdown":
            cells.append(NotebookCell(kind="markdown", source=text))
            continue
        number += 1
        # A file that a local module writes belongs to no cell, and is listed under the last.
        own = (
            compiled.result for compiled in results if (compiled.site.statement.cell or code_cells) == number
        )
        cells.append(NotebookCell(kind="code", source=text, results=tuple(own)))
    return Notebook(cells=tuple(cells))


def _cell_sources(script: Script) -> list[tuple[str, str]]:
    path = script.folder / script.path
    if script.is_module:
        if script.shown.with_code:
            raise MethodError("--with-code needs the path of the script.", todo="Give it in place of -m.")
        return [("code", "")]
    if path.suffix != ".ipynb":
        return [("code", read_source(path, script.folder).code)]
    cells = json.loads(path.read_bytes())["cells"]
    kept = [cell for cell in cells if cell["cell_type"] in ("markdown", "code")]
    return [(cell["cell_type"], "".join(cell.get("source", ""))) for cell in kept]
