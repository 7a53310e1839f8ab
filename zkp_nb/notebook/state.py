"""The code and the variables of a session at one moment, and what they say about its frames."""

from __future__ import annotations

import linecache
import re
import sys
from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cached_property, lru_cache
from os import PathLike
from typing import TYPE_CHECKING, Any, Final

from zkp_nb.frontends.python.files import statements_of
from zkp_nb.frontends.python.slicing import written_by
from zkp_nb.notebook.code.ancestry import Ancestry
from zkp_nb.notebook.code.headers import has_own_header
from zkp_nb.notebook.code.lineage import (
    globals_read,
    loop_variables,
)
from zkp_nb.notebook.code.literals import all_literals, read_written
from zkp_nb.notebook.derivations import remember_layout
from zkp_nb.notebook.shell import (
    cell_frame,
    cells,
    current_shell,
    running_line,
    script_arguments,
    variables,
)
from zkp_nb.notebook.sql.calls import with_tables
from zkp_nb.notebook.tracking.versions import is_followed
from zkp_nb.notebook.unnamed import UNNAMED
from zkp_nb.proving.disclosure.written import Written
from zkp_nb.proving.project.committed_tables import VariableAt
from zkp_nb.proving.project.session_code import SessionCode, Tracked

if TYPE_CHECKING:
    pass

MAX_ELEMENTS: Final = 1_000
"""The maximum size of a list or dictionary that is searched for a frame."""

_SPLITS: Final = ("train", "test", "validation")
"""Keys that libraries give to the parts of a dataset."""

_MAKES_VARIABLES: Final = re.compile(r"\b(globals|locals|vars|exec|setattr)\(")


@dataclass(frozen=True, eq=False)
class SessionState:
    """The cells that have run, and the variables after them. Tracking gives each job one whose variables are copies.

    Attributes:
        arguments: those of a tracked script.
    """

    cells: Sequence[str] = field(repr=False)
    variables: Mapping[str, Any] = field(repr=False)
    arguments: Sequence[str] = ()

    def written_for(self, variable: str | None, parents: Collection[VariableAt]) -> Written:
        """The literals in the code that derived a variable from its parents; for None, those in the last cell."""
        return read_written(variable, self.cells, self.variables, parents, self.arguments)

    def made_from(
        self, variables: Collection[VariableAt], among: Collection[VariableAt], *, chosen: bool = False
    ) -> dict[VariableAt, list[VariableAt]]:
        """See `SessionCode.made_from`."""
        if not (variables and among):
            return {}
        return {variable: self._ancestry.nearest(variable, among, chosen=chosen) for variable in variables}

    @cached_property
    def _ancestry(self) -> Ancestry:
        reads = ((name, globals_read(self.variables, name)) for name in [*self.variables])
        functions = tuple((name, tuple(names)) for name, names in reads if names)
        return _ancestry_of(tuple(with_tables(self.cells)), functions)


@lru_cache(maxsize=2)  # One call asks many times, and each thread has its own cells.
def _ancestry_of(code: tuple[str, ...], functions: tuple[tuple[str, tuple[str, ...]], ...]) -> Ancestry:
    globals_by_function = dict(functions)
    return Ancestry(code, lambda name: globals_by_function.get(name, ()))


def current_state() -> SessionState:
    """The session as it is now, with its real variables. Only the thread that runs the cells may use it."""
    return SessionState(cells(), variables(), script_arguments())


class RunningCode(SessionCode):
    """The session as it is whenever the project asks.

    Args:
        tracked: see `SessionCode.tracked`.
    """

    def __init__(self, tracked: Callable[[str], Tracked]) -> None:
        self._tracked = tracked

    def variable_of(self, frame: object) -> VariableAt | None:
        """See `SessionCode`."""
        name = variable_of(frame)
        if name is None:
            return None
        remember_layout(variable := at_this_moment(name), frame)
        return variable

    def written_of(self, variable: VariableAt, committed: Collection[VariableAt]) -> Written:
        """See `SessionCode`."""
        return written_for(variable.name, committed)

    def made_from(
        self, variables: Collection[VariableAt], among: Collection[VariableAt], *, chosen: bool = False
    ) -> Mapping[VariableAt, Sequence[VariableAt]]:
        """See `SessionCode`."""
        return {} if current_shell() is None else current_state().made_from(variables, among, chosen=chosen)

    def is_derived(self, variable: VariableAt, committed: Collection[VariableAt]) -> bool:
        """See `SessionCode`."""
        frames = {at_this_moment(name) for name, value in [*variables().items()] if is_followed(value)}
        others = {other for other in frames.union(committed) if other.name != variable.name}
        return bool(self.made_from([variable], others).get(variable))

    def tracked(self, dataset_id: str) -> Tracked:
        """See `SessionCode`."""
        return self._tracked(dataset_id)


def written_for(variable: str | None, parents: Collection[VariableAt] = ()) -> Written:
    """The literals in the code that derived a variable from its parents; for None, those in the running cell."""
    if current_shell() is None:
        if variable is None:
            return Written()
        source = "".join(linecache.getlines(variables().get("__file__") or ""))
        return Written(header=has_own_header(variable, source))
    earlier = [each for each in parents if each.name != variable or each < at_this_moment(each.name)]
    return current_state().written_for(variable, earlier)


def at_this_moment(name: str) -> VariableAt:
    """A variable at the line that is running, or at the end of the last cell if none is."""
    frame = None if name == UNNAMED else cell_frame()  # The running statement itself assigns that one.
    return VariableAt(name, len(cells()), sys.maxsize if frame is None else running_line(frame))


def is_cell_running_here() -> bool:
    """Whether this thread is inside a cell, and not answering a button or a page."""
    return cell_frame() is not None


def variable_of(frame: object) -> str | None:
    """The variable that holds this frame object, or its place in a container, such as `folds[0]`; otherwise None.

    Loop variables come last: in `for part in (train, test)`, both frames have better names.
    """
    if isinstance(frame, (str, PathLike)):  # a file is named after itself
        return None
    # Skip `Out`, whose keys change from one run of the notebook to the next.
    held = {
        name: value for name, value in list(variables().items()) if name != "Out" and not name.startswith("_")
    }
    names = [name for name, value in held.items() if value is frame and is_written_name(name)]
    names += (f"{name}[{key!r}]" for name, value in held.items() for key in _places(frame, value))
    if len(names) > 1:
        looped = set[str]().union(*map(loop_variables, cells()))
        names.sort(key=looped.__contains__)
    return next(iter(names), None)


def is_written_name(name: str) -> bool:
    """Whether a variable may name a dataset: not if code made up its name, as in `globals()[f"df_{key}"] = part`."""
    code = cells()
    if not any(_MAKES_VARIABLES.search(each) for each in code):
        return True
    return any(name in written_by(node) for each in code for node in statements_of(each))


def _places(frame: object, value: object) -> list[object]:
    """The keys at which a container holds a frame. Names are public, so keys that are not in the code are skipped."""
    if not isinstance(value, (list, tuple, dict)) or len(value) > MAX_ELEMENTS:
        return []
    if isinstance(value, dict):
        found = [key for key, each in value.items() if each is frame]
        written = all_literals(cells()) if found else Written()
        return [key for key in found if isinstance(key, (str, int)) and (key in _SPLITS or key in written)]
    return [place for place, each in enumerate(value) if each is frame]
