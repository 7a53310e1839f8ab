"""Finds the path under which a project knows a notebook that has since been renamed or moved.

A project lists its publications by the paths of their notebooks, and checking a notebook writes nothing. So a notebook
is taken for an earlier one if that one's file is gone, and if it still has most of that one's cells.
"""

from __future__ import annotations

import json
from collections.abc import Sequence
from difflib import get_close_matches
from pathlib import Path
from typing import Final

from zkp_nb.errors import ZkpError
from zkp_nb.formats.methods.document import Method
from zkp_nb.proving.project.publications import PublicationRecord, read_publications

_LIKENESS: Final = 0.8
"""A cell is the same after a correction that leaves this share of its text."""


def paths_of(notebook: Path, project: Path) -> list[Path]:
    """Returns the resolved path of a notebook, and then those that it had when it was published, the newest first."""
    paths = [notebook.resolve()]
    orphans = [record for record in read_publications(project) if not Path(record.notebook).exists()]
    cells = _cells_in(notebook) if orphans else []
    for record in reversed(orphans):
        if _has_most_of(cells, _published_cells(record, project)):
            paths.append(Path(record.notebook).resolve())
    return list(dict.fromkeys(paths))


def _has_most_of(cells: Sequence[str], earlier: Sequence[str]) -> bool:
    sources = [source for source in earlier if source.strip()]
    kept = [source for source in sources if source in cells or get_close_matches(source, cells, 1, _LIKENESS)]
    return 2 * len(kept) > len(sources)


def _cells_in(notebook: Path) -> list[str]:
    try:
        return ["".join(cell["source"]) for cell in json.loads(notebook.read_bytes())["cells"]]
    except OSError, ValueError, LookupError, TypeError:  # Whoever needs the notebook reports that.
        return []


def _published_cells(record: PublicationRecord, project: Path) -> list[str]:
    """The code cells that the project has kept, and the text cells of the publication."""
    try:
        notebook = Method.read(record.method_path(project)).notebook
        path = record.choices_path(project)
        code = json.loads(path.read_bytes())["cells"] if path.exists() else []
    except ZkpError, OSError, ValueError, LookupError:
        return []
    return list(dict.fromkeys([*code, *(cell.source for cell in (notebook.cells if notebook else ()))]))
