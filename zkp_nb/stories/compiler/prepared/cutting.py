"""Lists the cut points of one run of the compiler, or replaces the unknown values at them."""

from __future__ import annotations

import ast
import re
from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass, field
from functools import lru_cache
from itertools import count
from pathlib import Path
from typing import Final

from zkp_nb.frontends.pandas.cols import Col
from zkp_nb.frontends.python.libraries import stand_in
from zkp_nb.frontends.python.script import Location, SourceText
from zkp_nb.frontends.relations.deferred import RowSet
from zkp_nb.frontends.relations.rows import Rows
from zkp_nb.frontends.symbolic import Unknown
from zkp_nb.stories.compiler.compilation import PreparedFile
from zkp_nb.stories.compiler.control_flow import flow, heap
from zkp_nb.stories.compiler.control_flow.guards import without_failures
from zkp_nb.stories.compiler.conventions.cut_points import CutPoint, RowsRequest, assigned_sites
from zkp_nb.stories.compiler.conventions.saved_rows import Cells, SavedRows
from zkp_nb.stories.compiler.objects.constant_tables import is_constant_table
from zkp_nb.stories.compiler.objects.values import ABSENT, Choice, Foreign, Value
from zkp_nb.stories.compiler.prepared.dependence import Dependence
from zkp_nb.stories.compiler.prepared.derivations import Derivations
from zkp_nb.stories.compiler.prepared.origins import MISSING, Names, Origins, names_in
from zkp_nb.stories.compiler.prepared.plain_values import LastChange, Preparation
from zkp_nb.stories.compiler.prepared.tables import Anchor, columns_to_store, stand_in_for, with_public_labels
from zkp_nb.stories.compiler.prepared.unknown_parts import (
    AnyTable,
    are_rows_of_file,
    can_compute,
    cols_of,
    labels_of,
    reach_of,
)
from zkp_nb.stories.compiler.session import current
from zkp_nb.util.interruption import uninterruptible

MIN_ROWS: Final = 10
"""Fewer values, such as the scores of five folds, are figures and no data, unless they belong to a file's rows."""

_MAX_TURNS: Final = 8
"""An expression that runs more often is no cut point. Its loop is cut once, after its end."""

_MAX_HEADER: Final = 60
"""A table from outside the notebook with more columns may have values of the data as its labels."""

_NOT_STORED: Final = (
    "This step cannot be compiled, and its value is no column of numbers, texts or times "
    "that differ from row to row."
)


_assigned_sites = lru_cache(maxsize=1)(assigned_sites)


@dataclass(eq=False)
class _Statement:
    """The running top-level statement.

    Attributes:
        earlier: each variable that may hold rows, with the state of its object before the statement.
        first_read: how many sources had been read before it.
        is_missing: a plain run skips a part of it, or fails in it.
    """

    text: SourceText
    node: ast.stmt
    location: Location
    names: Names
    earlier: dict[str, tuple[Value, Value]]
    first_read: int
    is_missing: bool
    committed: set[str] = field(default_factory=set)


class Cutter:
    """The cut points of one run.

    Attributes:
        needs_survey: a variable of `%zkp_commit` does not come from a file.
        last_changes: see `Preparation`.
        derivations: None in the survey, which shows no result.
        added_to: for each prepared source that only has columns, the rows to which they are added.
    """

    def __init__(self, preparation: Preparation, *, is_survey: bool) -> None:
        self._preparation = preparation
        self.is_survey = is_survey
        self.needs_survey = False
        self.last_changes: dict[str, LastChange] = {}
        self.derivations = None if is_survey else Derivations()
        self.dependence = Dependence()
        self.added_to: dict[str, RowSet] = {}
        self._saved = preparation.values.saved if preparation.values and not is_survey else {}
        self._points: dict[CutPoint, int] = {}
        self._named: dict[int, tuple[str, ...]] = {}
        self._turns = Counter[int]()
        self._uncounted: set[int] = set()
        self._origins = Origins()
        self._statement: _Statement | None = None

    @property
    def marks_expressions(self) -> bool:
        """Whether the code must pass its values to `cut_expression`."""
        return self.is_survey or bool(self._saved)

    def has_failed(self, statement: Location) -> bool:
        """Whether a statement at which the compiler raises an error also does so in Python, as far as is known."""
        values = self._preparation.values
        return not self.is_survey and (values is None or statement in values.failed)

    def request(self) -> RowsRequest:
        """What a plain run must save, by the survey."""
        points = {
            point: line
            for point, line in self._points.items()
            if point.variable or self._turns[point.site] <= _MAX_TURNS
        }
        named = {line: self._named[line] for line in points.values()}
        given = {point: path for point, path in self._preparation.given.items() if point in points}
        return RowsRequest(self._preparation.scratch, frozenset(points), named, given)

    def start_statement(self, text: SourceText, module: ast.Module, nodes: Sequence[ast.stmt]) -> None:
        """Notes the state before the statements that start on one line."""
        line = nodes[0].lineno
        location = text.location(line)
        earlier = {
            name: (value, heap.read(value)) for name, value in _variables().items() if _may_hold_rows(value)
        }
        values = self._preparation.values
        has_failed = values is not None and not self.is_survey and location in values.failed
        names = names_in(nodes, module)
        if self.derivations:
            self.derivations.statement = location
        self._named[line] = tuple(name for name in names.read if name in earlier)
        self._statement = _Statement(
            text, nodes[0], location, names, earlier, len(current().files.reads), has_failed
        )

    def finish_statement(self) -> None:
        """Cuts the variables that the statement has changed, and notes what they depend on."""
        statement = self._statement
        assert statement
        line = statement.node.lineno
        variables = _variables()
        changed = [
            name for name in variables if _has_changed(name, statement) and name not in statement.committed
        ]
        origins = self._statement_origins()
        objects = [name for name in statement.names.changed if _is_mutable(variables.get(name))]
        self._origins.add([*objects, *changed], origins)
        for name in statement.names.assigned:
            self._origins.by_variable[name] = origins
        for name in changed:
            self._cut_variable(CutPoint(line, variable=name))
            if isinstance(table := variables[name], AnyTable):
                # A huge plan then costs this statement, which can be cut, and not each result that reads it.
                reach_of(table.rows, cols_of(table))
            own = self._origins.of([name])
            paths = frozenset(current().files.path_of(source) for source in own - {MISSING})
            self.last_changes[name] = LastChange(line, paths, MISSING in own)
        if not self.is_survey:
            names = statement.names._replace(changed=frozenset([*objects, *changed]))
            session = current()
            self.dependence.note_statement(
                statement.location, names, session.disk.written, len(session.control.failures)
            )

    def note_not_run(self, variables: Sequence[str]) -> None:
        """Notes a part of the running statement that a plain run skips, and that may change these variables."""
        assert self._statement
        self._statement.is_missing = True
        data = [name for name in variables if not callable(_variables().get(name))]
        self._origins.add(data, frozenset([MISSING]))

    def commit(self, line: int, name: str) -> None:
        """`%zkp_commit NAME` on a line."""
        assert self._statement
        self.needs_survey |= not self._comes_from_files(name)
        self._cut_variable(CutPoint(line, variable=name, is_committed=True))
        self._statement.committed.add(name)

    def cut_expression(self, value: Value, site: int) -> Value:
        """The value of an expression, or the stand-in for its saved value."""
        point = CutPoint(site, self._turns[site])
        self._turns[site] += 1
        if not _runs_once():
            self._uncounted.add(site)
        is_open = self.is_survey or point in self._saved
        if site in self._uncounted or point.turn > _MAX_TURNS or not (is_open and _is_unknown(value)):
            return value
        replacement = self._replacement(point, value)
        return value if replacement is None else replacement

    def _cut_variable(self, point: CutPoint) -> None:
        assert self._statement
        name = point.variable
        value = _variables().get(name, ABSENT)
        is_given = point in self._preparation.given
        if not (_runs_once() and (self.is_survey or point in self._saved)):
            return
        if point.is_committed:
            is_needed = not self._comes_from_files(name)
        else:
            is_needed = _is_unknown(value) or (is_given and not self._is_settled(value))
            if isinstance(value, AnyTable) and not is_needed:
                is_needed = self._fails_on_data(value.rows, cols_of(value))
        replacement = self._replacement(point, value) if is_needed else None
        if replacement is None:
            return
        earlier, state = self._statement.earlier.get(name, (None, None))
        if value is earlier and isinstance(state, heap.StandInState) and issubclass(state.cls, AnyTable):
            heap.write(value, heap.read(replacement))  # Other variables may hold the same table.
        else:
            _variables()[name] = replacement
        sources = reach_of(replacement.rows, cols_of(replacement)).sources
        self._origins.by_variable[name] = sources if is_given else sources | self._origins.of([name])

    @uninterruptible
    def _replacement(self, point: CutPoint, value: Value) -> AnyTable | None:
        """The stand-in for the saved value at a point. The survey only notes the point."""
        statement = self._statement
        assert statement
        origins = self._statement_origins() | self._origins.of([point.variable])
        if MISSING in origins and point not in self._preparation.given:
            return None
        if self.is_survey:
            self._points[point] = statement.node.lineno
            if point in self._preparation.given:
                self._origins.by_variable[point.variable] = origins - {MISSING}
            return None
        try:
            saved = SavedRows.read(self._saved[point])
            return self._stand_in(point, value, saved, origins - {MISSING})
        except Exception:  # noqa: BLE001 - the script would take it for an error of its own
            return None

    def _stand_in(
        self, point: CutPoint, value: Value, saved: SavedRows, origins: frozenset[str]
    ) -> AnyTable | None:
        session = current()
        pickle = value.pickle if isinstance(value, Foreign) else None
        is_whole = point.is_committed or pickle is not None
        anchor = None if pickle else self._anchor(point, value, saved)
        is_outside = not origins and len(saved.labels) <= _MAX_HEADER
        if not (is_whole or is_outside):
            saved = with_public_labels(saved, _is_known_name, anchor)
        columns = columns_to_store(
            saved,
            anchor,
            single_name=self._target_of(point) or "value",
            with_row_labels=not point.is_committed,
        )
        is_row_level = anchor is not None and are_rows_of_file(anchor.table.rows)
        if saved.row_count < MIN_ROWS and not (is_whole or is_row_level):
            if anchor and anchor.table is value:
                return None  # It has the same columns already, and says why the others are unknown.
            columns = {}
        if not (columns or (anchor and anchor.kept)):
            return None
        source = None
        name = None
        if columns:
            path = self._file_of(point, columns, pickle, adds_columns=anchor is not None)
            assert self._statement
            inputs = tuple(session.files.path_of(name) for name in sorted(origins))
            is_kernels = point.is_committed and point in self._preparation.given
            step = PreparedFile(point, self._statement.location, inputs, anchor is not None, is_kernels)
            if pickle:
                step = step._replace(inputs=(), is_committed=True, is_pickle=True)
            reader = "polars.read_parquet" if saved.is_polars else "pandas.read_parquet"
            stored = session.files.prepared_source(reader, path, step)
            name = stored.table
            source = stand_in(stored)
            if anchor:
                self.added_to[name] = anchor.table.rows.members.lineage[-1]
        reason = value.reason if isinstance(value, Unknown) else session.reason(_NOT_STORED)
        assert source is None or isinstance(source, AnyTable)
        table = stand_in_for(saved, anchor, source, list(columns), reason)
        if self.derivations:
            self.derivations.note_cut(value, table, name)
        return table

    def _anchor(self, point: CutPoint, value: Value, saved: SavedRows) -> Anchor | None:
        """The table whose rows the saved value has: the value itself, or a variable before the statement."""
        assert self._statement
        if point.is_committed and not self._origins.of([point.variable]):
            return None
        # A value from the kernel may differ from whatever a plain run has prepared.
        is_replaced = point.is_committed or point in self._preparation.given

        def can_keep(rows: Rows, cols: Sequence[Col] = ()) -> bool:
            reach = reach_of(rows, cols)
            if not reach.is_known or (is_replaced and self._prepared_by_run(reach.sources)):
                return False
            return not self._fails_on_data(rows, cols)

        if isinstance(value, AnyTable) and labels_of(value) == list(saved.labels) and can_keep(value.rows):
            table, cols = value, dict(enumerate(cols_of(value)))
        elif saved.base in self._statement.earlier and not is_replaced:
            _, state = self._statement.earlier[saved.base]
            if not (isinstance(state, heap.StandInState) and issubclass(state.cls, AnyTable)):
                return None
            table = state.copy()
            if not can_keep(table.rows):
                return None
            theirs = dict(enumerate(cols_of(table)))
            cols = {own: theirs[other] for own, other in saved.unchanged.items() if other in theirs}
        else:
            return None
        if not can_keep(table.rows, list(cols.values())):
            cols = {position: col for position, col in cols.items() if can_keep(table.rows, [col])}
        return Anchor(table, cols)

    def _fails_on_data(self, rows: Rows, cols: Sequence[Col]) -> bool:
        return self._preparation.tries_steps and not can_compute(rows, cols)

    def _file_of(
        self,
        point: CutPoint,
        columns: dict[int, tuple[str, Cells]],
        pickle: Path | None,
        *,
        adds_columns: bool,
    ) -> Path:
        """Writes the columns once for all runs. The name of the file becomes that of the source."""
        assert self._statement
        files = self._preparation.files
        key = point, tuple(columns)
        if key not in files:
            names = [name for name, _ in columns.values()]
            is_named_column = adds_columns and len(names) == 1 and names != ["value"]
            subject = names[0] if is_named_column else self._target_of(point)
            stem = re.sub(r"[^\w ]+", "_", pickle.stem if pickle else subject)[:60].strip() or "values"
            if adds_columns or not (point.is_committed or pickle):
                stem += f" (cell {self._statement.location.cell})"
            stems = (f"{stem} {number}" if number > 1 else stem for number in count(1))
            paths = (self._preparation.folder / f"{stem}.parquet" for stem in stems)
            path = next(path for path in paths if not path.exists())
            self._preparation.write(dict(columns.values()), path)
            files[key] = path
        return files[key]

    def _target_of(self, point: CutPoint) -> str:
        """What the author calls a value: its variable or its column. "" for a part of an expression."""
        assert self._statement
        return point.variable or _assigned_sites(self._statement.text.code).get(point.site, "")

    def _statement_origins(self) -> frozenset[str]:
        assert self._statement
        read = current().files.reads[self._statement.first_read :]
        missing = [MISSING] if self._statement.is_missing else []
        return self._origins.of(self._statement.names.read).union(read, missing)

    def _comes_from_files(self, variable: str) -> bool:
        value = _variables().get(variable)
        # The plan of a table of constants scans some source too, only to have rows.
        if not (isinstance(value, AnyTable) and self._origins.of([variable])):
            return False
        reach = reach_of(value.rows, cols_of(value))
        return reach.is_known and not any(map(current().files.step_of, reach.sources))

    def _is_settled(self, value: Value) -> bool:
        """Whether a known value rests only on files and on values from the kernel."""
        if not isinstance(value, AnyTable):
            return True
        return not self._prepared_by_run(reach_of(value.rows, cols_of(value)).sources)

    def _prepared_by_run(self, sources: frozenset[str]) -> bool:
        steps = filter(None, map(current().files.step_of, sources))
        return any(step.point not in self._preparation.given for step in steps)


def _variables() -> dict[str, Value]:
    return vars(current().code.modules["__main__"])


def _may_hold_rows(value: Value) -> bool:
    if isinstance(value, Foreign):
        return not value.is_display
    return isinstance(value, AnyTable | Choice) or is_constant_table(value)


def _is_mutable(value: Value) -> bool:
    """Whether calling a method of it may change it unseen. A change of a table is seen."""
    return isinstance(value, list | dict | set) or (isinstance(value, Foreign) and not value.is_display)


def _is_unknown(value: Value) -> bool:
    if isinstance(value, AnyTable):
        return not reach_of(value.rows, cols_of(value)).is_known
    if isinstance(value, Choice):
        return any(_is_unknown(option) for _, option in value.options)
    return isinstance(value, Foreign) and _may_hold_rows(value)


def _has_changed(name: str, statement: _Statement) -> bool:
    value = _variables()[name]
    if not _may_hold_rows(value):
        return False
    earlier, state = statement.earlier.get(name, (None, None))
    if value is not earlier:
        return True
    # The compiler cannot see a change of an unknown frame, which a later run may know.
    if isinstance(value, Foreign) and name in statement.names.read:
        return True
    return state is not None and not heap.has_same_contents(state, heap.read(value))


def _runs_once() -> bool:
    """Whether the running code is reached once on any data, as it is in the plain run."""
    stack = current().control.stack
    return not any(join.is_barrier for join in stack) and without_failures(flow.current_guard()) is True


def _is_known_name(name: str) -> bool:
    """Whether a label is a word of the notebook's code, or the name of a column of a source."""
    session = current()
    if any(name in columns for columns in session.files.schemas.values()):
        return True
    word = re.compile(rf"(?<!\w){re.escape(name)}(?!\w)")
    return not name.isdigit() and any(word.search(text.code) for text in session.code.texts.values())
