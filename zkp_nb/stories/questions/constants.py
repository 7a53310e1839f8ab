"""Limits the constants in a question's tests, from the public records alone.

A proof checks `pay >= c` with a range check of the distance from `c`, which has at most 128 bits. An asker who picks
`c` so that only a pay above some guess would overflow that check learns from any refusal whether somebody earns more.
So a test is harmless only if its circuit suits every value that the types of its columns can hold.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Final

from zkp_nb.circuits.plans.circuit import DEFAULT_WIDTH, LATEST, WIDTHS, Circuit, Subject, Suitable
from zkp_nb.circuits.plans.constraints import Constraint
from zkp_nb.circuits.plans.leaks import Reveals
from zkp_nb.circuits.plans.lowering import Lowering
from zkp_nb.circuits.programs.sources import Source
from zkp_nb.errors import StatementError
from zkp_nb.formats.methods.template import CATEGORY
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import (
    NULL,
    Call,
    Column,
    Expr,
    Literal,
    Node,
    Unsupported,
    call,
    distinct_nodes,
    rewrite,
)
from zkp_nb.formats.records import DatasetRecord
from zkp_nb.proving.statements.plans.distinct import empty_output
from zkp_nb.stories.questions.terms import source_column

_TABLE: Final = "row"
_INTEGER: Final = Column(name="integer")
"""Stands for a window's number or a row's place."""


class AnyRow:
    """One row with all columns of some sources, of which only the types are known."""

    def __init__(self, records: Mapping[str, DatasetRecord]) -> None:
        blank = empty_output().record
        columns = [blank.columns[0].model_copy(update={"name": _INTEGER.name})]
        self._columns: dict[Node, Column] = {}
        for table, record in records.items():
            for column in record.data_columns:
                name = str(len(columns))
                self._columns[source_column(table, column.name)] = Column(name=name)
                columns.append(column.model_copy(update={"name": name}))
        record = DatasetRecord(
            name=_TABLE,
            n_rows=1,
            depth=blank.depth,
            srs_id=blank.srs_id,
            columns=tuple(columns),
            created=blank.created,
        )
        self._source = Source(record.id, record)

    def can_prove(self, test: Expr) -> bool:
        """Whether no number in the term of a test can make its proof depend on the values of a row."""
        if not any(isinstance(part, Literal) and part.type == "number" for part in distinct_nodes([test])):
            return True
        column = op.Named(name="test", expr=rewrite(test, self._on_row))
        plan = op.Project(input=op.Scan(table=_TABLE), columns=(column,))
        try:
            # A range check differs between two widths exactly if some value would not fit the narrower one.
            return self._constraints(plan, DEFAULT_WIDTH) == self._constraints(plan, WIDTHS[-1])
        except StatementError:
            return False

    def _on_row(self, part: Node) -> Node:
        match part:
            case Column():
                return self._columns.get(part, _INTEGER)
            case Call(function="window"):
                return _INTEGER
            case Call(function="union", args=options):
                return call("coalesce", *options)
            case Call() if part.function == CATEGORY:
                return NULL
        return part

    def _constraints(self, plan: op.Project, width: int) -> list[Constraint]:
        circuit = _CircuitWithoutData(width, version=LATEST)
        circuit.is_strict = True
        circuit.withhold_choices(0, 0)
        lowering = Lowering(circuit, plan, {_TABLE: self._source}, empty_output().source)
        lowering.relation_for([Column(name=column.name) for column in plan.columns])
        return list(circuit.constraints)


class _CircuitWithoutData(Circuit):
    """Takes no window, and refuses floating-point arithmetic, whose ranges and ties always depend on the values."""

    def choose(
        self,
        options: int,
        pick: Callable[[], int],
        reveals: Reveals,
        subject: Subject = Subject.SIZE,
        suitable: Suitable | None = None,
    ) -> int:
        if subject is Subject.FLOATS:
            raise Unsupported("The test calculates with floats.")
        return options - 1 if subject is Subject.WINDOW else 0
