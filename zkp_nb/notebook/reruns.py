"""Finds the tracked frames that a corrected cell has replaced, and those that still come from them.

Only a front end that sends the ids of its cells tells a correction from a new cell. Elsewhere a frame is replaced only
if its variable has got the same rows from other code.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import lru_cache
from typing import TYPE_CHECKING, NamedTuple

from zkp_nb.circuits.naming import fence
from zkp_nb.frontends.python.files import statements_of
from zkp_nb.frontends.python.slicing import written_by
from zkp_nb.notebook.shell import CellRun, cell_runs, cells, deleted_cells, is_in_cell, latest_number
from zkp_nb.notebook.tracking.versions import with_ancestors
from zkp_nb.views.trail_summary import Outdated

if TYPE_CHECKING:
    from zkp_nb.notebook.tracking.versions import Version


@dataclass(frozen=True)
class Present:
    """The tracked frames of a notebook as it is now.

    Attributes:
        versions: those that its cells give, with their ancestors, oldest first.
        replaced: those that no cell gives any more. Some may be ancestors.
        outdated: for each that a cell has made from a replaced one, the cell to run again.
        runs: for each that is up to date, the run of a cell that gives it now.
    """

    versions: Sequence[Version] = ()
    replaced: Collection[Version] = ()
    outdated: Mapping[Version, Outdated] = field(default_factory=dict)
    runs: Mapping[Version, CellRun] = field(default_factory=dict)


class _Making(NamedTuple):
    """One run of a cell that gave a version. `variable` is empty if the cell only displayed it."""

    version: Version
    variable: str
    position: int
    inputs: Collection[Version]
    code: str


def present_of(versions: Sequence[Version]) -> Present:
    """Returns what is left of a tracker's versions after the corrections of this session's cells."""
    ids = [run.cell_id for run in cell_runs().values() if run.cell_id]
    has_reruns = len({*ids}) != len(ids) or not deleted_cells().isdisjoint(ids)
    present = _Reruns(versions).present() if has_reruns else Present(versions)
    corrected = {version for version in present.versions if version.is_corrected}
    if not corrected:
        return present
    in_use = with_ancestors({*present.versions} - corrected)
    shown = [version for version in present.versions if version in in_use]
    return replace(present, versions=shown, replaced=corrected.union(present.replaced))


class _Reruns:
    def __init__(self, versions: Sequence[Version]) -> None:
        self._versions, self._runs, self._code = versions, cell_runs(), cells()
        self._deleted = deleted_cells()
        self._latest_runs = {
            run.cell_id: position
            for position, run in self._runs.items()
            if position <= len(self._code) and _written_in(self._code[position - 1]) is not None
        }
        self._makings = sorted(self._all_makings(), key=lambda making: making.position)
        self._of_variable = defaultdict[tuple[str, str], list[_Making]](list)
        for making in self._makings:
            self._of_variable[self._cell_id(making), making.variable].append(making)

    def present(self) -> Present:
        standing = [making for making in self._makings if not self._is_replaced(making)]
        fresh = self._fresh(standing)
        stale = {it.version: it for it in standing if it.version not in fresh and self._outlives_inputs(it)}
        made = {making.version for making in self._makings}
        held = (made & fresh.keys()) | stale.keys()
        shown = with_ancestors(held)
        causes = {version: self._cause(making, stale, fresh) for version, making in stale.items()}
        return Present(
            [version for version in self._versions if version in shown],
            made - held,
            {version: cause for version, cause in causes.items() if cause},
            {
                version: self._runs.get(making.position, CellRun())
                for version, making in fresh.items()
                if making
            },
        )

    def _all_makings(self) -> Iterator[_Making]:
        positions = {(run.cell_id, run.number): position for position, run in self._runs.items()}
        for version in self._versions:
            for variable, inputs, code in version.assignments:
                yield _Making(version, variable.name, variable.cell, inputs, code)
            if version.optional and not version.assignments and (note := version.note):
                position = positions.get((note.cell_id, note.cell), 0)
                yield _Making(version, note.variable, position, version.parents, version.code)

    def _cell_id(self, making: _Making) -> str:
        return self._runs[making.position].cell_id if making.position in self._runs else ""

    def _latest_run(self, making: _Making) -> int:
        cell_id = self._cell_id(making)
        return self._latest_runs.get(cell_id, making.position) if cell_id else making.position

    def _is_replaced(self, making: _Making) -> bool:
        cell_id, latest = self._cell_id(making), self._latest_run(making)
        if cell_id in self._deleted:
            return True
        if latest == making.position:
            return False
        for later in self._of_variable[cell_id, making.variable]:
            # A second `df = df.dropna()` changes nothing, so the first one still explains `df`.
            changes_nothing = later.version in later.inputs and later.code == making.code
            if later.position > making.position and not changes_nothing:
                return True
        before, now = self._code[making.position - 1], self._code[latest - 1]
        if not making.variable:
            return before != now
        return making.variable in (_written_in(before) or set()) - (_written_in(now) or set())

    def _fresh(self, standing: Sequence[_Making]) -> dict[Version, _Making | None]:
        """The versions that the cells as they are now lead to, each with the first run that does."""
        made = {making.version for making in self._makings}
        inputs = {version for making in standing for version in making.inputs}
        fresh: dict[Version, _Making | None] = dict.fromkeys(inputs - made)
        waiting = standing
        while True:
            for making in waiting:
                if all(version in fresh for version in making.inputs):
                    fresh.setdefault(making.version, making)
            left = [making for making in waiting if making.version not in fresh]
            if len(left) == len(waiting):
                return fresh
            waiting = left

    def _outlives_inputs(self, making: _Making) -> bool:
        """Whether a variable still stands for it. Tracking does not hear if an optional result is made again."""
        is_last_run = self._latest_run(making) == making.position
        return not making.version.optional or (bool(making.variable) and is_last_run)

    def _cause(
        self, making: _Making, stale: Mapping[Version, _Making], fresh: Mapping[Version, _Making | None]
    ) -> Outdated | None:
        """Names the replaced frame behind a stale one, and the cell to run; None while that cell is running."""
        seen = set()
        while True:
            seen.add(making.version)
            changed = min((it for it in making.inputs if it not in fresh), key=lambda version: version.name)
            if changed not in stale or changed in seen:
                break
            making = stale[changed]
        origins = [it for it in self._makings if it.version is changed]
        name = fence(origins[0].variable)
        if all(self._cell_id(origin) in self._deleted for origin in origins):
            return self._outdated(f"the cell that made {name} is deleted.", None)
        if self._cell_id(origins[0]) == self._cell_id(making):
            starts = (start for it in with_ancestors([changed]) if (start := fresh.get(it)))
            own = (start for start in starts if start.variable == origins[0].variable)
            cause = f"{name} still holds an earlier run of cell {latest_number(self._cell_id(making))}."
            return self._outdated(cause, max(own, key=lambda it: it.position, default=None))
        is_running = is_in_cell() and self._latest_run(making) == len(self._code) != making.position
        return None if is_running else self._outdated(f"{name} has changed since.", making)

    def _outdated(self, cause: str, start: _Making | None) -> Outdated:
        cell_id = self._cell_id(start) if start else ""
        number = latest_number(cell_id)
        return Outdated(
            f"{cause} Run again from {'the top' if number is None else f'cell {number}'}.", cell_id
        )


@lru_cache(maxsize=4096)
def _written_in(code: str) -> set[str] | None:
    """The variables that a cell writes; None if it is empty or cannot be parsed, so that it has not run."""
    statements = statements_of(code)
    return set[str]().union(*map(written_by, statements)) if statements else None
