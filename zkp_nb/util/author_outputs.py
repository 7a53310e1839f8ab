"""How a saved notebook tells the marks and the dialog in a cell from the cell's own outputs."""

from __future__ import annotations

from typing import Final

AUTHOR_METADATA: Final = {"zkp_nb": "for the author"}


def is_for_author(output: object) -> bool:
    """Whether an output in a notebook's JSON has that metadata."""
    metadata = output.get("metadata") if isinstance(output, dict) else None
    return isinstance(metadata, dict) and AUTHOR_METADATA.items() <= metadata.items()
