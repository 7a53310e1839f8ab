"""Gives the Python front end what it needs of a session: the code, the variables, and the committed frames."""

from __future__ import annotations

import ast
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from typing import TYPE_CHECKING, Any, Final
from weakref import WeakKeyDictionary

from zkp_nb.errors import StatementError
from zkp_nb.frontends.python.files import statements_of
from zkp_nb.notebook.code.literals import RUN_TIME
from zkp_nb.notebook.code.step_code import reading_calls
from zkp_nb.notebook.shell import cells, current_shell, variables
from zkp_nb.notebook.sql.calls import with_tables
from zkp_nb.proving.planner.sources import Layout, source_of
from zkp_nb.proving.project.committed_tables import VARIABLE_SCOPE, VariableAt, VariableScope
from zkp_nb.table.exports import is_of
from zkp_nb.table.frames import as_frame

if TYPE_CHECKING:
    from zkp_nb.frontends.symbolic import Source
    from zkp_nb.proving.project.derivations import Inputs, Reading


class TooCostly(Exception):
    """Ends a step before anything is committed or evaluated."""

    def __init__(self, seconds: float) -> None:
        self.seconds = seconds


class PartlyTranslated(Exception):
    """Ends a step before anything is committed, because some of its code has no translation."""


_layouts_by_scope: Final = WeakKeyDictionary[VariableScope, dict[VariableAt, Layout]]()


def _layouts() -> dict[VariableAt, Layout]:
    """Both threads read them. A key names a moment that is over, and a layout is a copy, so no cell changes one."""
    return _layouts_by_scope.setdefault(VARIABLE_SCOPE.get(), {})


def remember_layout(variable: VariableAt, frame: object) -> None:
    """Notes the layout of a frame that a variable holds, which may change before code that read it is translated."""
    _layouts()[variable] = Layout.of(frame)


def layout_of(variable: VariableAt) -> Layout:
    """The layout that was noted; one of no library if there is none."""
    return _layouts().get(variable, Layout(None))


def forget_layouts() -> None:
    """Forgets them all, when the projects of the session are closed."""
    _layouts_by_scope.clear()


@dataclass(frozen=True)
class FromCode:
    """The derivation of a value from the code that has run.

    Attributes:
        expression: gives the value after the code.
        labels: the columns of its frame.
        rows: how many a frame of pandas has.
        parents: the dataset that each variable held.
        captured: the datasets that cells read from files, each with the cell, the code of the call, and the columns
            that it selected, if not all.
        files: datasets, with a variable of each, that the code may have read from a file unseen.
        max_seconds: reading it raises `TooCostly` if the proof is estimated to take longer.
        must_be_whole: reading it raises `PartlyTranslated` unless all rows and columns have a translation.
    """

    expression: str
    until: tuple[int, int]
    cells: Sequence[str] = field(repr=False)
    variables: Mapping[str, Any] = field(repr=False)
    labels: Sequence[Any] = field(repr=False)
    parents: Mapping[VariableAt, str]
    captured: Sequence[tuple[int, str, Layout, str, tuple[str, ...]]] = field(default=(), repr=False)
    files: Mapping[str, VariableAt] = field(default_factory=dict)
    rows: int = 0
    max_seconds: float | None = None
    must_be_whole: bool = False

    def readings(self, inputs: Inputs) -> list[Reading]:
        """See `Derivation`."""
        try:
            readings = self._translate(inputs)
        except StatementError:
            if self.must_be_whole:
                raise PartlyTranslated from None
            raise
        width = len(self.labels)
        if self.must_be_whole and not any(reading.is_whole(inputs.tables, width) for reading in readings):
            raise PartlyTranslated
        return readings

    def _translate(self, inputs: Inputs) -> list[Reading]:
        # Imported on first use, like the front ends themselves.
        from zkp_nb.frontends.python.slicing import Moment
        from zkp_nb.frontends.python.translation import Anchor, Code, Translation, translate
        from zkp_nb.proving.planner.cost import estimate_seconds
        from zkp_nb.proving.project.derivations import Reading

        def committed(dataset_id: str, layout: Layout) -> Source:
            name, bound = inputs.add_dataset(dataset_id)
            return source_of(name, bound.table, layout)

        def added(frame: Any, name: str) -> Source:
            name, bound = inputs.add_frame(frame, name)
            return source_of(name, bound.table, Layout.of(frame))

        def anchors_of(held: Mapping[VariableAt, str]) -> list[Anchor]:
            return [
                Anchor(at.name, Moment(at.cell, at.line), committed(dataset_id, _layouts()[at]))
                for at, dataset_id in held.items()
                if at in _layouts()
            ]

        def other_anchors(is_wanted: Callable[[str, Moment], bool]) -> list[Anchor]:
            held = inputs.held().items()
            return anchors_of(
                {at: table for at, table in held if is_wanted(at.name, Moment(at.cell, at.line))}
            )

        anchors = anchors_of(self.parents)
        captured: dict[int, dict[str, list[Source]]] = {}
        code_cells = with_tables(self.cells)
        for cell, site, layout, dataset_id, selected in self.captured:
            if selected:
                code_cells[cell - 1] = _with_selection(code_cells[cell - 1], site, selected)
            captured.setdefault(cell, {}).setdefault(site, []).append(committed(dataset_id, layout))
        until = Moment(*self.until)
        code = Code(
            code_cells,
            until,
            self.variables,
            anchors,
            captured,
            None,
            inputs.published,
        )
        code = replace(
            code, result_rows=self.rows, other_anchors=other_anchors, is_written=inputs.written.__contains__
        )
        code = replace(code, class_sizes=inputs.class_sizes)
        # A followed script writes values from run time into its cells, where they look like literals.
        run_time = any(RUN_TIME in cell for cell in self.cells)
        files = [committed(each, _layouts()[at]) for each, at in self.files.items() if at in _layouts()]
        found: list[Translation] = []
        for file in files:
            with suppress(StatementError):
                tried = translate(replace(code, any_file=file), self.expression, self.labels, added)
                # A file that is only read is left to the data, which tell a copy from a coincidence.
                found += (each for each in tried if each.result.plan.op != "scan")
        found = found or translate(code, self.expression, self.labels, added)
        if self.max_seconds is not None and not inputs.is_for_later:
            tables = {name: bound.table for name, bound in inputs.tables.items()}
            with suppress(RecursionError):  # fitting will refuse such a plan
                if (seconds := estimate_seconds(found[0].result, tables, self.rows)) > self.max_seconds:
                    raise TooCostly(seconds)
        return [
            Reading(
                each.result,
                each.computed or run_time,
                each.codes,
                each.places,
                each.disclosed,
                each.masked,
                each.weakness,
            )
            for each in found
        ]


def _with_selection(cell: str, site: str, columns: Sequence[str]) -> str:
    """Returns a cell in which a reading call, which stands for its whole file, is followed by a choice of columns."""
    lines = [line.encode(errors="surrogatepass") for line in cell.split("\n")]
    calls = (call for statement in statements_of(cell) for call in reading_calls(statement))
    ends = [(call.end_lineno or 1, call.end_col_offset) for call in calls if ast.unparse(call) == site]
    for line, column in sorted(ends, reverse=True):
        lines[line - 1] = lines[line - 1][:column] + f"[{[*columns]!a}]".encode() + lines[line - 1][column:]
    return b"\n".join(lines).decode(errors="surrogatepass")


def from_code(
    expression: str, at: VariableAt, parents: Mapping[VariableAt, str], frame: object
) -> FromCode | None:
    """The derivation of a frame at this moment; None outside of a notebook or a followed script."""
    if current_shell() is None:
        return None
    return derivation_of(expression, at, parents, frame, cells(), dict(variables()))


def derivation_of(
    expression: str,
    at: VariableAt,
    parents: Mapping[VariableAt, str],
    frame: object,
    code: Sequence[str],
    values: Mapping[str, Any],
) -> FromCode:
    """The derivation of a frame from some cells, after which the variables had these values."""
    table = as_frame(frame)
    labels = [*getattr(table, "columns", ())] if not is_of(table, "pyarrow", "Table") else []
    rows = len(table) if is_of(table, "pandas", "DataFrame") else 0
    return FromCode(expression, (at.cell, at.line), code, values, labels, parents, rows=rows)
