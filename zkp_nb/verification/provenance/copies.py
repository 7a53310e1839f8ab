"""Which columns the catalogue's statements only copy, and what decides the others."""

from __future__ import annotations

import json
from collections.abc import Sequence
from typing import NamedTuple

from zkp_nb.circuits.expressions.formula import Reference, references
from zkp_nb.circuits.lineage import Cell
from zkp_nb.circuits.statement import Records, Statement
from zkp_nb.circuits.traits import Copying, RowOrder


class Flow(NamedTuple):
    """Where an output column comes from.

    Attributes:
        copied: each of its values is null, or one of these columns'. Empty if it is calculated.
        deciding: the columns that its rows, or the calculation, depend on.
    """

    copied: Sequence[Cell]
    deciding: Sequence[Cell]


class ColumnFlows:
    """The flow into each output column of one step. A table can have thousands, so they share the work."""

    def __init__(self, step: Statement, records: Records) -> None:
        self._step = step
        self._inputs = dict.fromkeys(
            (table, column.name) for table in step.inputs for column in records[table].columns
        )
        self._mentioned: dict[tuple[str, ...], list[Cell]] = {}

    def into(self, name: str) -> Flow:
        """The flow into one column. For a kind that declares no `copying`, everything decides."""
        step = self._step
        fields, first = dict(step), step.inputs[0]
        if step.copying is Copying.SELECTED:
            tables = step.inputs if step.row_order is RowOrder.STACKED else [first]
            return Flow([(table, name) for table in tables], self._mentioned_columns("columns"))
        if step.copying is Copying.JOINED:
            sides = zip(step.inputs, (fields["left"], fields["right"]), strict=True)
            copied = [(table, taken.column) for table, side in sides for taken in side if taken.name == name]
            return Flow(copied, self._mentioned_columns("left", "right"))
        if step.copying is Copying.ALIGNED:
            return Flow(
                [(step.inputs[it.input], it.column) for it in fields["columns"] if it.into == name], ()
            )
        if step.copying is Copying.DERIVED:
            return _formula_flow(step, name)
        if step.copying is Copying.REWRITTEN:
            is_written = (first, name) in self._mentioned_columns()
        elif step.copying is Copying.EXTENDED:
            writers = (step, *fields.get("columns", ()), *fields.get("flags", ()))
            is_written = any(dict(writer).get("into") == name for writer in writers)
        else:
            return Flow((), [*self._inputs])
        if is_written or (first, name) not in self._inputs:
            return Flow((), self._mentioned_columns())
        return Flow([(first, name)], ())

    def _mentioned_columns(self, *ignored: str) -> list[Cell]:
        """The input columns that its parameters name, apart from some parameters."""
        if ignored not in self._mentioned:
            parameters = self._step.document()["parameters"].items()
            text = json.dumps([value for key, value in parameters if key not in ignored])
            self._mentioned[ignored] = [cell for cell in self._inputs if json.dumps(cell[1]) in text]
        return self._mentioned[ignored]


def _formula_flow(step: Statement, name: str) -> Flow:
    formula = next(column.formula for column in dict(step)["columns"] if column.name == name)
    read = [(step.inputs[0], column) for column in references(formula)]
    return Flow(read, ()) if isinstance(formula, Reference) else Flow((), read)
