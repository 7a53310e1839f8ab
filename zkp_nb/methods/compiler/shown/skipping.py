"""Skips a top-level statement at which an earlier run gave up, so that the results after it are compiled."""

from __future__ import annotations

import ast
from collections.abc import Callable

import numpy as np

from zkp_nb.methods.compiler import flow
from zkp_nb.methods.compiler.session import current
from zkp_nb.methods.compiler.shown.effects import effects_of
from zkp_nb.methods.compiler.shown.log import LOG
from zkp_nb.methods.compiler.unknown_code import rebind, spoil_all
from zkp_nb.methods.compiler.values import Foreign, parts_of
from zkp_nb.methods.script import SourceText


def run_or_skip(text: SourceText, line: int, body: Callable[[object], None]) -> None:
    """Runs the statement on a line, or makes all that it may change unknown."""
    session = current()
    session.unfinished_line = line
    if line in session.skipped:
        _skip(text, line, session.reason_for(session.skipped[line]))
    else:
        body(None)
    session.unfinished_line = 0


def _skip(text: SourceText, line: int, reason: str) -> None:
    session = current()
    variables = vars(session.modules["__main__"])
    effects = effects_of(ast.parse(text.code), line, variables)
    if effects is None:
        session.stop(reason)
    arrays = [
        part
        for part in parts_of([variables[name] for name in effects.changed])
        if isinstance(part, np.ndarray)
    ]
    for target in flow.snapshot().targets:
        if isinstance(target, np.ndarray) and any(np.may_share_memory(target, array) for array in arrays):
            rebind(target, Foreign(reason))
    spoil_all([variables[name] for name in effects.changed], Foreign(reason))
    aliases = [variables[name] for name in sorted(effects.read)]
    variables.update({name: Foreign(reason, aliases=aliases) for name in effects.assigned})
    session.fallible.add(text.location(line))
    LOG.get().show("value", [Foreign(reason)])
