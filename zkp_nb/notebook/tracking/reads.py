"""Sees the frames that a cell reads from files, which may be changed before the cell ends.

Calls such as `pd.read_csv(...)` are wrapped in the cell's syntax tree. No library is patched.
"""

from __future__ import annotations

import ast
import re
import sys
from dataclasses import dataclass, field
from types import FrameType
from typing import Any, Final, TypeVar

from zkp_nb.frontends.python.files import reads_a_file
from zkp_nb.notebook.shell import is_cell, running_line, variables
from zkp_nb.notebook.tracking.versions import copy_of, is_followed

MAX_READS: Final = 64
"""Of one cell. Each is held in memory until the cell ends."""

# It needs no variable, so functions that were defined under tracking go on working after `%reset`.
_WRAPPER: Final = f"__import__({__name__!r}, fromlist=['_']).watching({{site!r}})(...)"

Value = TypeVar("Value")


@dataclass(frozen=True)
class Read:
    """A frame as a call gave it.

    Attributes:
        site: the code of the call.
        line: of the cell, even if the call is in a function.
    """

    site: str = field(repr=False)
    line: int
    frame: Any = field(repr=False)

    @property
    def name(self) -> str:
        """That of its file without suffixes, if the code writes it out."""
        written = re.search(r"""['"/\\](\w[\w -]*)(\.[A-Za-z]\w*)+['"]""", self.site)
        return written[1] if written else "data"


_reads: list[Read] | None = None


def begin() -> None:
    """Starts to collect, before a cell."""
    global _reads
    _reads = []


def end() -> list[Read]:
    """Stops, and gives what was read; nothing if that was too much to hold."""
    global _reads
    collected = so_far()
    _reads = None
    return collected


def so_far() -> list[Read]:
    """What the running cell has read until now; nothing if that is too much to hold."""
    return [*_reads] if _reads and len(_reads) <= MAX_READS else []


def watching(site: str) -> Any:
    """A function that passes on the result of a call, which is made between the two."""
    reads, before = _reads, len(_reads or ())

    def seen(value: Value) -> Value:
        # If another read happened meanwhile, this is a function of the user's, whose code is followed instead.
        if (
            reads is not None
            and len(reads) == before <= MAX_READS
            and is_followed(value)
            and (line := _line())
        ):
            reads.append(Read(site, line, copy_of(value)))
        return value

    return seen


def _line() -> int:
    frame: FrameType | None = sys._getframe()
    while frame is not None and not is_cell(frame, variables()):
        frame = frame.f_back
    return 0 if frame is None else running_line(frame)


class Watcher(ast.NodeTransformer):
    """Wraps the calls that may read a table."""

    def visit_Call(self, node: ast.Call) -> ast.expr:
        """The call, wrapped if its name says that it reads."""
        if not reads_a_file(node):
            self.generic_visit(node)
            return node
        wrapper = ast.parse(_WRAPPER.format(site=ast.unparse(node)), mode="eval").body
        assert isinstance(wrapper, ast.Call)
        for each in ast.walk(wrapper):
            ast.copy_location(each, node)
        wrapper.args = [node]
        return wrapper
