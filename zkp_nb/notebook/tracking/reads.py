"""Sees the frames that a cell reads from files, which may be changed before the cell ends.

Calls such as `pd.read_csv(...)` are wrapped in the cell's syntax tree. No library is patched. module_reads.py sees the
calls in the user's own modules.
"""

from __future__ import annotations

import ast
import os
import re
import threading
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path, PurePath
from typing import Any, Final, TypeVar

from zkp_nb.frontends.python.files import reads_a_file, statements_of
from zkp_nb.frontends.python.slicing import outside_functions
from zkp_nb.notebook import session
from zkp_nb.notebook.shell import cell_frame, cells, run_files, running_line
from zkp_nb.notebook.tracking.deliveries import HeldDelivery, hold_delivery, hold_opening, whole_file
from zkp_nb.notebook.tracking.versions import copy_of, is_followed
from zkp_nb.table.exports import is_of

MAX_READS: Final = 64
"""Of one cell. Each is held in memory until the cell ends."""

MAX_SCANNED_CELLS: Final = 20_000_000
"""A larger table of polars' `scan_csv` and its like is not loaded, since the user may be avoiding just that."""

# It needs no variable and imports nothing of ours, so a function that was defined under tracking goes on working after
# `%reset`, and on a worker that lacks zkp_nb.
_HOOK: Final = (
    f"__import__('builtins').getattr(__import__('sys').modules.get({__name__!r}), {{name!r}}, {{default}})"
)
_WATCHING: Final = _HOOK.format(name="watching", default="lambda site: lambda value: value")
_NOTING: Final = _HOOK.format(name="noting_argument", default="lambda value: value")

Value = TypeVar("Value")


@dataclass(frozen=True)
class Read:
    """A frame as a call gave it.

    Attributes:
        site: the code of the call.
        line: of the cell, even if the call is in a function.
        frame: a copy, or polars' `LazyFrame`.
        argument: the path or the query that the call was given; empty if it is not known.
        delivery: that of its file, if it has one.
        selected: the call gave only these columns of a delivered file. `frame` is then the whole file.
    """

    site: str = field(repr=False)
    line: int
    frame: Any = field(repr=False)
    argument: str = field(default="", repr=False)
    delivery: HeldDelivery | None = None
    selected: tuple[str, ...] = ()

    @classmethod
    def of(cls, site: str, line: int, frame: Any, argument: str) -> Read:
        """Captures what a call has just read."""
        if not os.path.isfile(argument):
            return cls(site, line, copy_of(frame), argument)
        file = Path(argument).absolute()
        files_read.add(file)
        delivery = hold_delivery(file)
        if delivery is None and session.uses_server():  # Its ledger may have a teammate's steps to the table.
            delivery = hold_opening(file)
        if delivery and "columns=" in site and (whole := whole_file(file, frame)) is not None:
            return cls(site, line, whole, argument, delivery, tuple(frame.columns))
        return cls(site, line, copy_of(frame), argument, delivery)

    def load(self) -> Any:
        """Returns the frame. A lazy one is read now; None if that fails, or if it is too large."""
        if not is_lazy(self.frame):
            return self.frame
        with suppress(Exception):  # The user's own query reports what is wrong with the file.
            most_rows = MAX_SCANNED_CELLS // len(self.frame.collect_schema())
            frame = self.frame.head(most_rows + 1).collect()
            return frame if len(frame) <= most_rows else None
        return None

    @property
    def name(self) -> str:
        """That of its file without suffixes, if the code writes it out."""
        written = re.search(r"""['"/\\](\w[\w -]*)(\.[A-Za-z]\w*)+['"]""", self.site)
        return written[1] if written else "data"


def is_lazy(value: object) -> bool:
    """Whether it is a query of polars that has not run."""
    return is_of(value, "polars", "LazyFrame")


files_read: Final[set[Path]] = set()
"""All that the cells of this session were seen to read. `zkp.deliver` changes none of them."""

_reads: list[Read] | None = None
_local: Final = threading.local()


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


def watching(site: str) -> Callable[[Value], Value]:
    """A function that passes on the result of a call, which is made between the two."""
    reads, before = _reads, len(_reads or ())
    _local.argument = ""

    def seen(value: Value) -> Value:
        # If another read happened meanwhile, this is a function of the user's, whose code is followed instead.
        is_innermost = reads is not None and len(reads) == before <= MAX_READS
        if is_innermost and (is_followed(value) or is_lazy(value)) and (line := _line_of(site)):
            assert reads is not None
            reads.append(Read.of(site, line, value, _local.argument))
        return value

    return seen


def noting_argument(value: Value) -> Value:
    """Passes on the first argument of a watched call, and remembers it if it is a path or a query."""
    _local.argument = str(value) if issubclass(type(value), str | PurePath) else ""
    return value


def _line_of(site: str) -> int:
    """The line of the running cell that makes a call; 0 if this thread runs no cell."""
    if (frame := cell_frame()) is None:
        return 0
    # The whole file of a `%run` counts as its last line, unless the call stands in the file itself.
    for statement in statements_of(cells()[-1]) if run_files() else ():
        for node in outside_functions(statement):
            if isinstance(node, ast.Call) and reads_a_file(node) and ast.unparse(node) == site:
                return node.lineno
    return running_line(frame)


class Watcher(ast.NodeTransformer):
    """Wraps the calls that may read a table."""

    def visit_Call(self, node: ast.Call) -> ast.expr:
        """The call, wrapped if its name says that it reads."""
        if not reads_a_file(node):
            self.generic_visit(node)
            return node
        watching = f"{_WATCHING}({ast.unparse(node)!r})"
        if node.args and not isinstance(node.args[0], ast.Starred):
            node.args[0] = _call(_NOTING, node.args[0])
        return _call(watching, node)


def _call(function: str, argument: ast.expr) -> ast.Call:
    call = ast.Call(ast.parse(function, mode="eval").body, [], [])
    for node in ast.walk(call):
        ast.copy_location(node, argument)
    call.args = [argument]
    return call
