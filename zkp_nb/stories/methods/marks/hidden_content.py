"""Keeps out of a publication what Jupyter or Quarto would not show."""

from __future__ import annotations

import re
from typing import Final

from zkp_nb.frontends.python.document import Cell, Document
from zkp_nb.stories.methods.marks.published_text import visible_markdown

_TAGS_BY_OPTION: Final = {
    "include": "remove-cell",
    "output": "remove-output",
    "echo": "remove-input",
    "eval": "skip-execution",
}
_OPTION_OFF: Final = re.compile(r"(?im)^# ?\| *(include|output|echo|eval) *: *false\b")

TEXT_CHANGES: Final = "zkp_text_changes"
"""The key, in the metadata of a Markdown cell, of the sentences on what readers get differently."""


def without_hidden_content(document: Document) -> Document:
    """The notebook without the hidden parts of its Markdown, and with a tag for each option of Quarto that hides."""
    return Document(cells=[*map(_as_shown, document.cells)])


def _as_shown(cell: Cell) -> Cell:
    if cell.cell_type == "markdown":
        source, changes = visible_markdown(cell.source)
        return cell.model_copy(update={"source": source, "metadata": cell.metadata | {TEXT_CHANGES: changes}})
    tags = {_TAGS_BY_OPTION[option.lower()] for option in _OPTION_OFF.findall(cell.source)}
    if not tags:
        return cell
    return cell.model_copy(update={"metadata": cell.metadata | {"tags": sorted(cell.tags | tags)}})
