"""Remembers how each value of an author's notebook comes from tables of aggregates, also through unknown code.

    counts = visits.groupby("ward").size()      # an aggregate
    ranked = rank(counts.to_frame())            # unknown, from a frame that is made from `counts`
    ranked.T                                    # unknown, from `ranked`

`shown.input_tables` walks back along these steps, from a result that is lost to the last table that has a proof.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Final

from zkp_nb.frontends.pandas.scalars import Row, Scalar
from zkp_nb.frontends.pandas.table import Table
from zkp_nb.frontends.python.script import Location
from zkp_nb.frontends.relations.deferred import Groups, RowSet
from zkp_nb.frontends.symbolic import Symbolic
from zkp_nb.stories.compiler.control_flow import heap
from zkp_nb.stories.compiler.objects.values import Bound, Choice, Foreign, Value, parts_of
from zkp_nb.stories.compiler.prepared.unknown_parts import AnyTable
from zkp_nb.stories.compiler.session import current

_SUMMARIES: Final = ("sum", "mean", "median", "count", "nunique", "std", "var")
"""The methods that turn a frame of rows into one row of aggregates."""


@dataclass(frozen=True, eq=False)
class Operand:
    """A value as an operation got it.

    Attributes:
        table: its state then, if it is a table of aggregates. Parts of that may be unknown.
        step: the operation that made it, if that had such operands.
    """

    table: heap.StandInState | None
    step: Step | None


@dataclass(frozen=True, eq=False)
class Step:
    """An operation of the script.

    Attributes:
        statement: the top-level statement that is running.
        operands: those that are aggregates, or come from some.
        others: its further arguments, such as the names of columns.
        has_rows: it also reads rows of the data, so its result does not follow from its operands.
        function: what it calls, if that is code which is not compiled.
    """

    statement: Location
    location: Location
    operands: tuple[Operand, ...]
    others: tuple[Value, ...] = ()
    has_rows: bool = False
    function: Foreign | None = None

    @property
    def is_on_aggregates(self) -> bool:
        """Whether its result comes from aggregates, and from no other data."""
        return bool(self.operands) and not self.has_rows


class Derivations:
    """The steps of one run.

    Attributes:
        statement: the running top-level statement.
        cut_aggregates: for each prepared source that comes from aggregates alone, the rows of its table, and
            why it is unknown, if the whole value is.
    """

    def __init__(self) -> None:
        self.statement = Location("", 0)
        self.cut_aggregates: dict[str, tuple[RowSet, str]] = {}
        self._steps: dict[int, tuple[Value, Step]] = {}

    def step_with(self, arguments: Sequence[Value], function: Value = None) -> Step:
        """Returns the step of an operation that is about to run."""
        operands = []
        others = []
        has_rows = False
        for part in parts_of([function, *arguments]):
            value = part.owner if isinstance(part, Bound) else part
            step = self._step_of(value)
            is_derived = step is not None and not step.has_rows
            if isinstance(value, AnyTable | Row) and (is_derived or _is_grouped(value)):
                operands.append(Operand(heap.read(value), step))
            elif is_derived:
                operands.append(Operand(None, step))
            elif step is not None or _holds_rows(value):
                has_rows = True
            elif isinstance(value, str | Symbolic) and value is not function:
                others.append(value)
        is_summary = isinstance(function, Bound) and function.name in _SUMMARIES and not operands
        if is_summary and getattr(type(function.owner), "dimensions", 0) == 2:
            has_rows = False
        unknown = function if isinstance(function, Foreign) else None
        return Step(self.statement, current().location(), tuple(operands), tuple(others), has_rows, unknown)

    def trace(self, step: Step, operation: Callable[[], Value], targets: Sequence[Value] = ()) -> Value:
        """Runs an operation, and notes its step for its result, and for those of `targets` that it changes."""
        tables = [part for part in targets if isinstance(part, AnyTable)] if step.operands else []
        before = list(map(heap.read, tables))
        result = operation()
        for table, state in zip(tables, before, strict=True):
            if not heap.has_same_contents(state, heap.read(table)):
                self._steps[id(table)] = table, step
        if isinstance(result, Row) or step.operands or (step.has_rows and not isinstance(result, AnyTable)):
            self._note(result, step)
        return result

    def note_merge(self, merged: Value, options: Sequence[Value]) -> None:
        """Notes that a value stands for any of several, as after a branch."""
        step = self.step_with(options)
        if step.operands or step.has_rows:
            self._note(merged, step)

    def note_cut(self, unknown: Value, replacement: AnyTable, source: str | None) -> None:
        """Notes that the value of a plain run takes the place of an unknown one, with a prepared source."""
        step = self._step_of(unknown)
        if step and step.is_on_aggregates:
            self._note(replacement, step)
            if source:
                reason = unknown.reason if isinstance(unknown, Foreign) else ""
                self.cut_aggregates[source] = replacement.rows.members.lineage[-1], reason

    def _note(self, value: Value, step: Step) -> None:
        # A call may return an older object. The value is kept, so that its id is not used again.
        if isinstance(value, Symbolic) and not isinstance(value, Scalar | Choice):
            self._steps.setdefault(id(value), (value, step))

    def _step_of(self, value: Value) -> Step | None:
        return self._steps.get(id(value), (None, None))[1]


def _is_grouped(value: Value) -> bool:
    return isinstance(value, AnyTable) and isinstance(value.rows.members.lineage[-1].step, Groups)


def _holds_rows(value: Value) -> bool:
    """Whether a value that is no aggregate is a table of the data, and not one of constants."""
    return isinstance(value, AnyTable) and not (isinstance(value, Table) and value.known_length)
