"""The names by which users refer to shown results."""

from __future__ import annotations

from collections import Counter

from zkp_nb.stories.compiler.compilation import ShownSite


def next_name(site: ShownSite, counts: Counter[str], *, is_reference_line: bool = False) -> str:
    """`cell_4` for the first result of the fourth code cell, then `cell_4_2`. In a script it is `line_12`.

    The first reference line of that cell is `line_4`, so that the other results keep their names.
    """
    stem = f"cell_{site.statement.cell}" if site.statement.cell else f"line_{site.location.line}"
    if is_reference_line:
        stem = f"line_{site.statement.cell}"
    counts[stem] += 1
    return stem if counts[stem] == 1 else f"{stem}_{counts[stem]}"
