"""Finds the tracked frames that corrected cells have replaced, those that are out of date, and the cell to run again.

A *making* is one run of a cell that gave a variable a version. It *stands* until its cell is deleted, or gives that
variable another. A version is *fresh* if a standing making has read what a run from the top would read. Otherwise it
is out of date:

    [1] df = read()        [2] limit = 50        [3] df = df[df.age >= limit]

After cell 2 is corrected, cell 3 has read another `limit` than it would now. Running it again does not help, because
`df` no longer holds the result of cell 1. So the advice is to run again from cell 1.

Only a front end that sends the ids of its cells tells a correction from a new cell. Elsewhere a frame is replaced only
if its variable has got the same rows from other code.
"""

from __future__ import annotations

from bisect import bisect_left
from collections import defaultdict
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property
from typing import TYPE_CHECKING, NamedTuple

from zkp_nb.circuits.naming import fence
from zkp_nb.frontends.python.files import statements_of
from zkp_nb.notebook.code.cell_slices import names_imported_in, names_written_in, slice_of
from zkp_nb.notebook.moved_code import cell_with
from zkp_nb.notebook.shell import (
    CellRun,
    cell_order,
    cell_runs,
    cells,
    deleted_cells,
    is_in_cell,
    latest_number,
)
from zkp_nb.notebook.tracking.versions import with_ancestors
from zkp_nb.views.notebook_now import Outdated

if TYPE_CHECKING:
    from zkp_nb.notebook.tracking.versions import Version


@dataclass(frozen=True)
class Present:
    """The tracked frames of a notebook as it is now.

    Attributes:
        versions: those that its cells give, with their ancestors, oldest first.
        replaced: those that no cell gives any more. Some may be ancestors.
        outdated: for each that a run from the top would make anew, the cause and the cell to run again.
        cells: for each that is up to date, the id of a cell that gives it now.
        advise: adds to a cause the cell to run again from, given the id of the first cell that has to run.
    """

    versions: Sequence[Version]
    replaced: Collection[Version]
    outdated: Mapping[Version, Outdated]
    cells: Mapping[Version, str]
    advise: Callable[[str, str], Outdated] = field(repr=False)


@dataclass(frozen=True, eq=False)
class _Making:
    """One run of a cell that gave a version. `variable` is empty if the cell only displayed it."""

    version: Version
    variable: str
    position: int
    inputs: Collection[Version]
    code: str


class _Read(NamedTuple):
    """A name that a making depends on, directly or through constants and functions.

    Attributes:
        reader: the id of the cell that read it.
        position: that of the run which had given it its value.
        making: of that value, if it is a frame.
    """

    name: str
    reader: str
    position: int
    making: _Making | None = None


def present_of(versions: Sequence[Version]) -> Present:
    """Returns what is left of a tracker's versions after the corrections of this session's cells."""
    present = _Reruns(versions).present()
    corrected = {version for version in present.versions if version.is_corrected}
    if not corrected:
        return present
    in_use = with_ancestors({*present.versions} - corrected)
    return replace(
        present,
        versions=[version for version in present.versions if version in in_use],
        replaced=corrected.union(present.replaced),
        outdated={version: why for version, why in present.outdated.items() if version in in_use},
    )


class _Reruns:
    def __init__(self, versions: Sequence[Version]) -> None:
        self._versions, self._code = versions, cells()
        self._runs = {at: run for at, run in cell_runs().items() if at <= len(self._code)}
        self._deleted, self._page_order = deleted_cells(), cell_order()
        self._latest_runs = {
            run.cell_id: position
            for position, run in self._runs.items()
            if run.cell_id and statements_of(self._code[position - 1])
        }
        # Without our extension, cells are taken to stand in the order of their first runs.
        ordered = dict.fromkeys([*self._page_order, *self._latest_runs])
        self._places = {cell_id: place for place, cell_id in enumerate(ordered)}
        self._reads: dict[_Making, list[_Read]] = {}

    def present(self) -> Present:
        if self._is_run_from_the_top():
            return Present(self._versions, (), {}, {}, self._advise)
        made = {making.version for making in self._makings}
        fresh = self._fresh()
        stale = [it for it in self._standing if it.version not in fresh and self._outlives_inputs(it)]
        held = (made & fresh.keys()) | {making.version for making in stale}
        shown = with_ancestors(held)
        return Present(
            [version for version in self._versions if version in shown],
            # Merged cells give a frame in one run, but it keeps the steps that the same code had before.
            made - held - with_ancestors(made & fresh.keys()),
            self._outdated(stale, fresh),
            {version: self._standing[making] for version, making in fresh.items() if making},
            self._advise,
        )

    def _is_run_from_the_top(self) -> bool:
        """Whether no cell was run twice, run out of its order, or deleted."""
        ran = [run.cell_id for run in self._runs.values() if run.cell_id]
        places = [*map(self._place, ran)]
        return places == sorted({*places}) and self._deleted.isdisjoint(ran)

    # -- makings --------------------------------------------------------------------------------

    @cached_property
    def _makings(self) -> list[_Making]:
        positions = {(run.cell_id, run.number): position for position, run in self._runs.items()}
        makings = []
        for version in self._versions:
            for variable, inputs, code in version.assignments:
                makings.append(_Making(version, variable.name, variable.cell, inputs, code))
            if version.optional and not version.assignments and (note := version.note):
                position = positions.get((note.cell_id, note.cell), 0)
                makings.append(_Making(version, note.variable, position, version.parents, note.code))
        makings.sort(key=lambda making: making.position)
        firsts = {making.variable: making for making in reversed(makings)}
        return [self._backdated(it) if firsts[it.variable] is it else it for it in makings]

    def _backdated(self, making: _Making) -> _Making:
        """Gives a frame that is older than tracking to the cell that made it."""
        writers = self._writers.get(making.variable, [])
        earlier = writers[: bisect_left(writers, making.position + 1)]
        return replace(making, position=earlier[-1]) if earlier else making

    @cached_property
    def _of_variable(self) -> Mapping[str, Sequence[_Making]]:
        by_variable = defaultdict[str, list[_Making]](list)
        for making in self._makings:
            by_variable[making.variable].append(making)
        return dict(by_variable)

    @cached_property
    def _standing(self) -> dict[_Making, str]:
        """The makings that are not replaced, each with the id of the cell that has its code now."""
        homes = {making: self._home(making) for making in self._makings}
        return {making: home for making, home in homes.items() if home is not None}

    def _home(self, making: _Making) -> str | None:
        cell_id = self._cell_id(making.position)
        if cell_id not in self._deleted and not self._is_dropped(making):
            return None if self._is_made_again(making) else cell_id
        home = self._moved_to(making)
        return home if home and self._latest_runs.get(home, 0) < making.position else None

    def _moved_to(self, making: _Making) -> str | None:
        """The id of another cell that has got the code of a making."""
        cell_id = self._cell_id(making.position)
        code = making.code or "\n".join(self._statements(making.variable, making.position))
        home = cell_with(code, cell_id)
        return None if home == cell_id or self._is_made_again(making) else home

    def _is_made_again(self, making: _Making) -> bool:
        cell_id = self._cell_id(making.position)
        for later in self._of_variable[making.variable] if cell_id else ():
            # A second `df = df.dropna()` changes nothing, so the first one still explains `df`.
            changes_nothing = later.version in later.inputs and later.code == making.code
            is_rerun = later.position > making.position and self._cell_id(later.position) == cell_id
            if is_rerun and not changes_nothing:
                return True
        return False

    def _is_dropped(self, making: _Making) -> bool:
        """Whether the latest run of its cell no longer has its variable, or no longer displays it."""
        before, now = self._code[making.position - 1], self._code[self._latest_run(making.position) - 1]
        if not making.variable:
            return before != now
        return making.variable in names_written_in(before) - names_written_in(now)

    def _outlives_inputs(self, making: _Making) -> bool:
        """Whether a variable still stands for it. Tracking does not hear if an optional result is made again."""
        is_last_run = self._latest_run(making.position) == making.position
        return not making.version.optional or (bool(making.variable) and is_last_run)

    # -- cells ----------------------------------------------------------------------------------

    def _cell_id(self, position: int) -> str:
        return self._runs.get(position, CellRun()).cell_id

    def _latest_run(self, position: int) -> int:
        return self._latest_runs.get(self._cell_id(position), position)

    def _place(self, cell_id: str) -> int:
        """The place of a cell from the top. Code without a cell comes first."""
        return self._places.get(cell_id, -1)

    def _statements(self, name: str, position: int) -> tuple[str, ...]:
        return slice_of(self._code[position - 1], name).statements

    def _home_of_statements(self, name: str, position: int) -> str | None:
        """The id of the cell that has the statements by which a run wrote a name; None if that cell has run since."""
        cell_id: str | None = self._cell_id(position)
        if self._latest_run(position) != position:
            return None
        if cell_id in self._deleted:
            cell_id = cell_with("\n".join(self._statements(name, position)), cell_id)
        is_replaced = (
            cell_id is None or cell_id in self._deleted or self._latest_runs.get(cell_id, 0) > position
        )
        return None if is_replaced else cell_id

    @cached_property
    def _writers(self) -> Mapping[str, list[int]]:
        """The positions of the runs that write each name. Modules are left out, since many cells set their options."""
        imported = frozenset[str]().union(*map(names_imported_in, self._code))
        writers = defaultdict[str, list[int]](list)
        for position, code in enumerate(self._code, 1):
            for name in names_written_in(code) - imported:
                writers[name].append(position)
        return dict(writers)

    # -- what a making has read -----------------------------------------------------------------

    def _reads_of(self, making: _Making) -> list[_Read]:
        if making not in self._reads:
            self._reads[making] = [*self._find_reads(making)] if making.variable else []
        return self._reads[making]

    def _find_reads(self, making: _Making) -> Iterator[_Read]:
        home = self._standing[making]
        waiting, seen = [(making.variable, making.position)], set[tuple[str, int]]()
        while waiting:
            name, position = waiting.pop()
            if (name, position) in seen:
                continue
            seen.add((name, position))
            part = slice_of(self._code[position - 1], name)
            uses = [(used, position) for used in part.reads]
            for used in part.late_reads:
                if used in names_written_in(self._code[making.position - 1]):
                    waiting.append((used, making.position))
                else:
                    uses.append((used, making.position))
            for used, reader in sorted(uses):
                cell_id = home if reader == making.position else self._home_of_statements(name, reader)
                read = self._read(used, reader, cell_id or self._cell_id(reader))
                if read and read.making is None:
                    waiting.append((used, read.position))
                if read and (read.making is None or read.making.version in making.inputs):
                    yield read

    def _read(self, name: str, position: int, reader: str) -> _Read | None:
        """What a run has found in a variable; None if no cell had written it."""
        writers = self._writers.get(name, [])
        written_at = max(writers[: bisect_left(writers, position)][-1:], default=0)
        makings = (it for it in reversed(self._of_variable.get(name, ())) if it.position < position)
        if making := next(makings, None):
            return _Read(name, reader, making.position, making)
        return _Read(name, reader, written_at) if written_at else None

    def _due(self, read: _Read) -> _Read | None:
        """What a run from the top would read in its place, with the cell that gives it as `reader`."""
        givers = []
        if read.making:
            for making in self._of_variable[read.name]:
                if making in self._standing:
                    givers.append(_Read(read.name, self._standing[making], making.position, making))
        else:
            for position in self._writers[read.name]:
                if (cell_id := self._home_of_statements(read.name, position)) is not None:
                    givers.append(_Read(read.name, cell_id, position))
        above = [giver for giver in givers if self._place(giver.reader) < self._place(read.reader)]
        return max(above, key=lambda giver: (self._place(giver.reader), giver.position), default=None)

    def _is_same(self, read: _Read, other: _Read) -> bool:
        if read.making and other.making:
            return read.making.version is other.making.version
        return self._statements(read.name, read.position) == self._statements(other.name, other.position)

    def _has_changed(self, read: _Read) -> bool:
        """Whether a run from the top would read something else."""
        due = self._due(read)
        if due is None or not due.reader or self._is_same(read, due):
            return False
        # A cell that was inserted above seems to be the last one, unless the page tells the order.
        return bool(self._page_order) or due.reader == self._cell_id(read.position)

    def _has_failed_since(self, making: _Making) -> bool:
        """Whether other code for its variable has raised, so that the variable still holds the earlier frame."""
        latest = self._latest_run(making.position)
        if not (making.variable and self._runs.get(latest, CellRun()).has_failed):
            return False
        now = self._statements(making.variable, latest)
        return bool(now) and now != self._statements(making.variable, making.position)

    def _fresh(self) -> dict[Version, _Making | None]:
        """The versions that the cells as they are now lead to, each with the first run that does."""
        made = {making.version for making in self._makings}
        inputs = {version for making in self._standing for version in making.inputs}
        fresh: dict[Version, _Making | None] = dict.fromkeys(inputs - made)
        waiting = [
            making
            for making in self._standing
            if not (self._has_failed_since(making) or any(map(self._has_changed, self._reads_of(making))))
        ]
        while True:
            for making in waiting:
                if all(version in fresh for version in making.inputs):
                    fresh.setdefault(making.version, making)
            left = [making for making in waiting if making.version not in fresh]
            if len(left) == len(waiting):
                return fresh
            waiting = left

    # -- advice ---------------------------------------------------------------------------------

    def _outdated(self, stale: Sequence[_Making], fresh: Collection[Version]) -> dict[Version, Outdated]:
        """Words the cause of each stale version. All that can be run again name one cell, which clears them all."""
        causes: dict[Version, str] = {}
        orphans: dict[Version, Outdated] = {}
        running: set[Version] = set()
        starts = []
        for making in sorted(stale, key=lambda it: (self._place(self._standing[it]), it.position)):
            version, home = making.version, self._standing[making]
            if self._is_being_run(making) or not running.isdisjoint(making.inputs):
                running.add(version)
                continue
            reads = [read for read in self._reads_of(making) if self._is_stale(read, fresh)]
            if orphan := self._orphaned(making, reads, orphans):
                orphans.setdefault(version, orphan)
                continue
            givers = (due.making.version for due in map(self._due, reads) if due and due.making)
            parents = [*givers, *sorted(making.inputs, key=_name)]
            inherited = (causes[parent] for parent in parents if parent in causes)
            causes.setdefault(version, next(inherited, "") or self._cause(making, reads, fresh))
            starts += [home, *(read.reader for read in reads if read.reader not in self._deleted)]
        start = self._safe_start(min(starts, key=self._place)) if starts else ""
        return orphans | {version: self._run_again(cause, start) for version, cause in causes.items()}

    def _is_being_run(self, making: _Making) -> bool:
        return is_in_cell() and self._latest_run(making.position) == len(self._code) != making.position

    def _is_stale(self, read: _Read, fresh: Collection[Version]) -> bool:
        return self._has_changed(read) or bool(read.making and read.making.version not in fresh)

    def _orphaned(
        self, making: _Making, reads: Sequence[_Read], orphans: Mapping[Version, Outdated]
    ) -> Outdated | None:
        """The advice if a making has read a frame that no cell makes any more, so that no run would help."""
        for read in reads:
            due = self._due(read) if read.making else None
            if due and due.making and due.making.version in orphans:
                return orphans[due.making.version]
            if read.making and due is None and not self._may_be_made_above(read):
                advice = f"Restore that code, or correct {self._cell_words(read.reader)}."
                return Outdated(f"no cell makes {fence(read.name)} any more. {advice}", read.reader)
        if making.version.optional or not reads:
            return next((orphans[parent] for parent in making.inputs if parent in orphans), None)
        return None

    def _may_be_made_above(self, read: _Read) -> bool:
        """Whether a cell above may give a variable its value, although tracking knows of none."""
        for position in self._writers.get(read.name, ()):
            cell_id = self._home_of_statements(read.name, position)
            if cell_id is None or cell_id == read.reader:
                continue
            if not self._page_order or self._place(cell_id) < self._place(read.reader):
                return True
        return False

    def _cause(self, making: _Making, reads: Sequence[_Read], fresh: Collection[Version]) -> str:
        if self._has_failed_since(making):
            return f"{self._cell_words(self._standing[making])} has ended in an error."
        if not reads:  # It has come by another way than a variable, such as a query or a list.
            changed = min((parent for parent in making.inputs if parent not in fresh), key=_name)
            return f"{fence(changed.name)} has changed since."
        read = reads[0]
        name, origin = fence(read.name), self._cell_id(read.position)
        if origin in self._deleted and read.making and not self._moved_to(read.making):
            return f"the cell that made {name} is deleted."
        if origin == read.reader:
            return f"{name} still holds an earlier run of {self._cell_words(origin)}."
        if origin not in self._deleted and self._place(origin) > self._place(read.reader):
            return f"{self._cell_words(read.reader)} has read {name} after a later cell had changed it."
        return f"{name} has changed since."

    def _advise(self, cause: str, cell_id: str) -> Outdated:
        return self._run_again(cause, self._safe_start(cell_id))

    def _run_again(self, cause: str, start: str) -> Outdated:
        return Outdated(f"{cause} Run again from {self._cell_words(start)}.", start)

    def _safe_start(self, start: str) -> str:
        """Moves a start up until every variable that is read from above it still holds its value from there."""
        overwritten = []
        for making in self._standing:
            for read in self._reads_of(making):
                due, held = self._due(read), self._read(read.name, len(self._code) + 1, "")
                if due and held and due.position != held.position and not self._holds(held, due):
                    overwritten.append((read.reader, due.reader))
        # A reader lies below its giver, so one pass from the bottom is enough.
        for reader, giver in sorted(overwritten, key=lambda pair: self._place(pair[0]), reverse=True):
            if self._place(giver) < self._place(start) <= self._place(reader):
                start = giver
        return start

    def _holds(self, held: _Read, due: _Read) -> bool:
        """Whether a later run has left a variable as it was. Equal code may have changed a constant twice."""
        return held.making is not None and due.making is not None and self._is_same(held, due)

    def _cell_words(self, cell_id: str) -> str:
        """Names a cell by its number. One that has not run, as after a merge, has none."""
        if (number := latest_number(cell_id)) is not None:
            return f"cell {number}"
        variables = (making.variable for making, home in self._standing.items() if home == cell_id)
        variable = next(filter(None, variables), "") if cell_id else ""
        return f"the cell of {fence(variable)}" if variable else "the top"


def _name(version: Version) -> str:
    return version.name
