"""Finds all that the cells above some cell depend on, so that a run can continue from there."""

from __future__ import annotations

import ast
import hashlib
import os
import re
from typing import Final

from zkp_nb.frontends.python.script import SourceText, read_source
from zkp_nb.stories.compiler.conventions.cut_points import CutPoint, site_lines
from zkp_nb.stories.methods.running.reports import report_files
from zkp_nb.stories.methods.running.runs import Request
from zkp_nb.stories.methods.running.shown_records import ShownRequest
from zkp_nb.util.stamps import Stamps, stamp_of

_QUOTED: Final = re.compile(r"""(?=['"]([^'"\n{*]{1,250}))""")
"""The start of a string, or of a string inside a query, up to a field or a wildcard."""

_IMPORTED: Final = re.compile(r"\b(?:import|from)\s+(\w+)")


def prefix_keys(request: Request) -> dict[int, bytes]:
    """For each cell that a run can continue from, a digest of the request for all cells above it."""
    script = request.script
    shown = request.shown
    assert shown
    assert not request.replacements
    assert not request.watched
    text = read_source(script.folder / script.path, script.folder)
    try:
        starts = [text.location(statement.lineno) for statement in ast.parse(text.code).body]
    except SyntaxError, ValueError:  # The run reports it.
        return {}
    last_lines = {start.cell: start.line for start in starts}
    settings = (script.path, script.folder, script.answers, report_files(request.files), request.series)
    digest = hashlib.sha256(repr((settings, shown.draws, shown.is_repeat, bool(shown.pictured))).encode())
    asked = _asked_by_cell(shown, text)
    digest.update(repr(sorted(asked.get(0, ()))).encode())  # Any cell may import a module.
    keys = {}
    for cell, source in enumerate(text.cells, 1):
        if cell in last_lines and cell > min(last_lines):
            keys[cell] = digest.digest()
        if cell in last_lines and (cell, last_lines[cell]) > (shown.last.cell, shown.last.line):
            break
        digest.update(repr((source, sorted(asked.get(cell, ())))).encode())
    return keys


def stamp_named_files(source: str, folder: str, stamps: Stamps) -> None:
    """Adds the files that some code may name. Python does not see what native code reads, or an import misses."""
    modules = (name + suffix for name in _IMPORTED.findall(source) for suffix in ("", ".py"))
    for name in (*_QUOTED.findall(source), *modules):
        if any(map(str.isalnum, name)):
            path = os.path.join(folder, os.path.expanduser(name))
            stamps.add(path)
            if os.path.isdir(path):
                stamps.add_folder(path)


def _asked_by_cell(shown: ShownRequest, text: SourceText) -> dict[int, list[str]]:
    """What a run is to record or to replace in each cell."""
    asked = [(cell, "picture") for cell in shown.pictured]
    asked += ((location.cell, repr(location)) for location in shown.failing)
    for table in shown.input_tables:  # Its line is marked when its function is defined.
        asked += ((location.cell, repr(table)) for location in (table.statement, table.location))
    if rows := shown.rows:
        lines = site_lines(text.code)

        def cell_of(point: CutPoint) -> int:
            return text.location(point.site if point.variable else lines[point.site]).cell

        asked += ((cell_of(point), repr(point)) for point in rows.points)
        asked += ((cell_of(point), repr((point, path, stamp_of(path)))) for point, path in rows.given.items())
        asked += ((text.location(line).cell, repr((line, names))) for line, names in rows.named.items())
    by_cell: dict[int, list[str]] = {}
    for cell, item in asked:
        by_cell.setdefault(cell, []).append(item)
    return by_cell
