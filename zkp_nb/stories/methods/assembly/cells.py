"""The cells of a method's notebook. No output or attachment of the author's file is read."""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import Final

from zkp_nb.errors import MethodError
from zkp_nb.formats.methods.notebook import MAX_CELLS, MAX_TEXT, Notebook, NotebookCell
from zkp_nb.frontends.python.document import read_document
from zkp_nb.frontends.python.script import Script, read_source
from zkp_nb.stories.compiler.compilation import CompiledResult

COMMENT: Final = re.compile(r"(?s)<!--.*?(-->|\Z)")
REMOVED_INPUT_TAGS: Final = frozenset({"remove-cell", "remove-input"})

_INVISIBLE: Final = re.compile(COMMENT.pattern + r"|data:[\w/+.-]{1,80};base64,[\w+/=]+")
"""Comments, which Jupyter does not show, and embedded images that are not among the notebook's pictures."""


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
                todo="Split the notebook, or its longest cell.",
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
    sources = []
    for cell in read_document(path).cells:
        text = "" if cell.tags & REMOVED_INPUT_TAGS else cell.source
        if cell.cell_type == "code":
            sources.append(("code", text))
        elif cell.cell_type == "markdown" and text:
            sources.append(("markdown", _INVISIBLE.sub("", text)))
    return sources


def removed_cells(script: Script) -> set[int]:
    """The numbers of the code cells whose tags keep their outputs out of a published page."""
    if script.is_module or not script.path.endswith(".ipynb"):
        return set()
    cells = read_document(script.folder / script.path).code_cells
    return {number for number, cell in cells.items() if cell.tags & {"remove-cell", "remove-output"}}
