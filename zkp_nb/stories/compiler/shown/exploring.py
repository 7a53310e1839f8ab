"""The line by which an author lets readers explore a table (docs/specification/explored-tables.md)."""

from __future__ import annotations

import re
from typing import Final

from zkp_nb.stories.compiler.session import current
from zkp_nb.stories.compiler.shown.log import LOG

EXPLORE_COMMENT: Final = "# zkp: explore"

_EXPLORE: Final = re.compile(r"[ \t]*#[ \t]*zkp:[ \t]*explore[ \t]*")


def explore_lines(code: str) -> list[int]:
    """Returns the numbers of the lines that hold the comment, from 1."""
    lines = enumerate(re.split(r"\r\n?|\n", code), 1)
    return [number for number, line in lines if _EXPLORE.fullmatch(line)]


def is_explored_here() -> bool:
    """Returns whether the running line is the first to show a table below such a comment in its cell."""
    session = current()
    log = LOG.get()
    if not session.script.mode.keeps_looks:
        return False
    # The comment may stand above the statement, or inside it or a function that it calls.
    places = (session.location(), log.statement)
    for place in places:
        texts = (text for text in session.code.texts.values() if text.name == place.file)
        code = "".join(code for text in texts for code in text.cells[place.cell - 1 : place.cell])
        above = [line for line in explore_lines(code) if line < place.line]
        if above and log.explored.setdefault(place._replace(line=above[-1]), places) == places:
            return True
    return False
