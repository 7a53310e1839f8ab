"""Tells the translator which iteration of a loop is running, when a cell hands a frame to zkp_nb from inside that loop.

The translator runs whole statements, so it would explain each fold of this loop by the last one:

    for fit, held in folds:                     _iteration = 0
        train = visits.iloc[fit]                for fit, held in folds:
        zkp.deliver(..., train=train)               train = visits.iloc[fit]
                                                    _iteration += 1
                                                    if _iteration == 2: break

In the second iteration it gets the code on the right.
"""

from __future__ import annotations

import ast
from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import Final

from zkp_nb.frontends.python.slicing import written_by
from zkp_nb.notebook.shell import cell_frame, cells, variables
from zkp_nb.notebook.unnamed import running_statements

_COUNTER: Final = "_iteration"


@dataclass
class _Visits:
    """How often each statement of one loop has called zkp_nb, by its line.

    Attributes:
        code: that of the loop, which is compiled anew for each run of its cell.
        latest: the ids of the loop's variables at the last call. One iteration may make several calls.
    """

    code: object = None
    counts: dict[int, int] = field(default_factory=dict)
    latest: dict[int, list[int]] = field(default_factory=dict)


_visits = _Visits()


def note_iteration() -> None:
    """Counts a call of zkp_nb by the running statement, if that is in a loop which has gone on since its last call."""
    global _visits
    statements = _running_in_loop()
    if not statements:
        return
    if _visits.code is not _running_code():
        _visits = _Visits(_running_code())
    line = statements[-1].lineno
    state = [id(variables().get(name)) for name in sorted(written_by(statements[0]))]
    if _visits.latest.get(line) != state:
        _visits.latest[line] = state
        _visits.counts[line] = _visits.counts.get(line, 0) + 1


def cell_until_now() -> str:
    """Returns the running cell with its loops ending at this iteration; empty if no loop of a cell is running."""
    statements = _running_in_loop()
    if not statements or _visits.code is not _running_code() or statements[-1].lineno not in _visits.counts:
        return ""
    count = _visits.counts[statements[-1].lineno]
    leave = ast.parse(f"if {_COUNTER} == {count}: break").body
    for depth, block in enumerate(statements[:-1]):
        inner = statements[depth + 1]
        if not any(map(_is_loop, statements[: depth + 1])):
            continue
        if inner is statements[-1]:
            _replace(block, inner, [*ast.parse(f"{_COUNTER} += 1").body, *leave])
        elif _is_loop(inner):
            _replace(block, inner, [inner, *leave])
    # The statement keeps its line, by which the translator knows what came before the frame.
    earlier_lines = cells()[-1].split("\n")[: statements[0].lineno - 1]
    start = ast.parse(f"{_COUNTER} = 0").body
    whole = ast.If(ast.Constant(True), [*start, statements[0]], [])
    return "\n".join([*earlier_lines, ast.unparse(whole)])


def _running_in_loop() -> list[ast.stmt]:
    statements = running_statements()
    return statements if any(map(_is_loop, statements)) else []


def _running_code() -> object:
    return (frame := cell_frame()) and frame.f_code


def _is_loop(statement: ast.stmt) -> bool:
    return isinstance(statement, ast.For | ast.While)


def _replace(block: ast.stmt, old: ast.stmt, new: Sequence[ast.stmt]) -> None:
    for node in ast.walk(block):
        for _, members in ast.iter_fields(node):
            if isinstance(members, list) and old in members:
                place = members.index(old)
                members[place : place + 1] = new
                return
