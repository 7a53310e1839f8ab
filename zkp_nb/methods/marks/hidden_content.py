"""Keeps out of a publication what Jupyter or Quarto would not show."""

from __future__ import annotations

import re
from typing import Final

from zkp_nb.compiler.source.document import Cell, Document

_TAGS_BY_OPTION: Final = {
    "include": "remove-cell",
    "output": "remove-output",
    "echo": "remove-input",
    "eval": "skip-execution",
}
_OPTION_OFF: Final = re.compile(r"(?im)^# ?\| *(include|output|echo|eval) *: *false\b")

_HIDDEN_MARKDOWN: Final = re.compile(
    "|".join(
        [
            # A definition of a link that leads nowhere, which is how Markdown spells a comment.
            r"^ {0,3}\[[^\]\n]{1,80}\]:[ \t]*(?:#|<>)[ \t]+[(\"'](?:.|\n(?![ \t]*\n))*?[)\"'][ \t]*$",
            r"^(?P<colons>:{3,}) *\{ *\.(?:content-)?hidden *\}(?s:.*?)(?:^(?P=colons)[ \t]*$|\Z)",
            r"<(?P<tag>div|span|p)\b[^<>]*?(?:\shidden\b|display *: *none)[^<>]*>(?s:.*?)(?:</(?P=tag)>|\Z)",
        ]
    ),
    re.MULTILINE | re.IGNORECASE,
)


def without_hidden_content(document: Document) -> Document:
    """The notebook without the hidden parts of its Markdown, and with a tag for each option of Quarto that hides."""
    return Document(cells=[*map(_as_shown, document.cells)])


def _as_shown(cell: Cell) -> Cell:
    if cell.cell_type == "markdown":
        return cell.model_copy(update={"source": _HIDDEN_MARKDOWN.sub("", cell.source)})
    tags = {_TAGS_BY_OPTION[option.lower()] for option in _OPTION_OFF.findall(cell.source)}
    if not tags:
        return cell
    return cell.model_copy(update={"metadata": cell.metadata | {"tags": sorted(cell.tags | tags)}})
