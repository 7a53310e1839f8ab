"""Finds code that has run among the notebook's present cells. Merging, splitting or pasting gives it another cell.

Only a front end with our extension sends the code of its cells. Without it, code is taken to be where it ran.
"""

from __future__ import annotations

import ast
import re
from functools import lru_cache
from typing import Final

from zkp_nb.frontends.python.files import statements_of
from zkp_nb.notebook.code.secrets import without_secrets
from zkp_nb.notebook.shell import code_of_cells

_HIDES_CODE: Final = re.compile(r"run_cell_magic\(|run_line_magic\('run'")


def cell_with(code: str, ran_in: str) -> str | None:
    """Returns the id of the cell that has the last statement of some code; None if a statement is in no cell.

    Args:
        ran_in: the id of the cell that ran it, which is preferred.
    """
    cells, statements = code_of_cells(), _top_statements(code)
    own = cells.get(ran_in, "")
    if not cells or (ran_in in cells and (not statements or _HIDES_CODE.search(own))):
        return ran_in
    if not statements:
        return None

    def home_of(statement: str) -> str | None:
        if statement in _all_statements(own):
            return ran_in
        return next((key for key, cell in cells.items() if statement in _all_statements(cell)), None)

    *earlier, last = map(home_of, statements)
    # A function or a constant may come from a file of `%run`.
    is_whole = all(earlier) or any(map(_HIDES_CODE.search, cells.values()))
    return last if is_whole else None


@lru_cache(maxsize=4096)
def _top_statements(code: str) -> tuple[str, ...]:
    return tuple(map(ast.unparse, statements_of(code)))


@lru_cache(maxsize=4096)
def _all_statements(cell: str) -> frozenset[str]:
    """Returns the statements of a cell at any depth, also in the form that a stored note has."""
    statements = (*statements_of(cell), *statements_of(without_secrets(cell)))
    nodes = (node for statement in statements for node in ast.walk(statement))
    return frozenset(ast.unparse(node) for node in nodes if isinstance(node, ast.stmt))
