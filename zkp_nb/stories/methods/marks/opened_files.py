"""Suggests `--public` for a result that is lost because its cell opens a small file, such as a list of columns."""

from __future__ import annotations

import os
import re
from typing import Final

from zkp_nb.formats.methods.public_files import MAX_PUBLIC_BYTES
from zkp_nb.stories.compiler.advice import PUBLIC_IN_NOTEBOOK
from zkp_nb.stories.compiler.compilation import CompiledResult
from zkp_nb.stories.compiler.file_access.public_advice import public_option_advice
from zkp_nb.stories.methods.marks.draft import NotebookDraft

_OPENED: Final = re.compile(r"""(?<![\w.])open\(\s*["']([^"'\n]+)["']\s*(?!,\s*["'][wax])[,)]""")
"""A call that opens a named file for reading."""


def advice_on_opened_files(draft: NotebookDraft, compiled: CompiledResult) -> str:
    """Returns advice to publish the small files that the cells of a result's prepared data open, or ""."""
    numbers = {draft.prepared[name].statement.cell for name in draft.prepared_behind(compiled)}
    cells = (cell for number, cell in draft.document.code_cells.items() if number in numbers)
    paths = {name: draft.script.folder / name for cell in cells for name in _OPENED.findall(cell.source)}
    names = [
        name
        for name, path in paths.items()
        if os.path.isfile(path)
        and path.stat().st_size <= MAX_PUBLIC_BYTES
        and not draft.script.is_public(path)
    ]
    return f"{public_option_advice(names)} {PUBLIC_IN_NOTEBOOK}" if names else ""
