"""Evaluates a plan on the partitions of its tables, if it computes each row of the output from one row of the input.

Each worker builds the circuit of the whole tables, but computes only the cells of its partition. If no constraint reads
a row's position, those that hold in every partition hold in the whole, provided that all made the same choices.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Collection, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from functools import partial
from typing import Any, NamedTuple

import numpy as np

from zkp_nb.circuits.operations.statement import OperationStatement
from zkp_nb.circuits.plans import integers
from zkp_nb.circuits.plans.circuit import WIDTHS, Circuit, Subject, Suitable, TooNarrow
from zkp_nb.circuits.plans.constraints import Balance, reads_positions, wires_of
from zkp_nb.circuits.plans.floats.leeway import leeway_of
from zkp_nb.circuits.plans.integers import Integers
from zkp_nb.circuits.plans.leaks import Reveals
from zkp_nb.circuits.plans.lowering import Lowering
from zkp_nb.circuits.plans.statement import PlanStatement
from zkp_nb.circuits.plans.terms import Wire
from zkp_nb.circuits.programs.sources import Source
from zkp_nb.circuits.statement import Statement
from zkp_nb.errors import StatementError
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.formats.records import DatasetRecord
from zkp_nb.proving.bound_table import BoundTable
from zkp_nb.proving.distributed.tables import Lineage, RemoteTable
from zkp_nb.proving.statements.plans import settings
from zkp_nb.proving.statements.plans.statement import Evaluation, state_plan, version_for
from zkp_nb.srs import MAX_SMALL_ROWS
from zkp_nb.table import Column, ColumnType, Table


def plan_of_all_rows(
    statements: Sequence[PlanStatement], parent: BoundTable, output: BoundTable
) -> Statement | None:
    """The plan or operation that is stated of each partition, stated of the whole tables. Commits its witness tables.

    None if the partitions have different plans, or if the witness of a row depends on other rows.
    """
    first = statements[0]
    if (
        any(other.plan != first.plan for other in statements)
        or not all(map(_is_row_wise, op.operators_of(first.plan)))
        or (first.inputs, first.outputs) != ((parent.dataset_id,), (output.dataset_id,))
        or parent.table.n_rows <= MAX_SMALL_ROWS  # Proofs about small tables are made in this process.
    ):
        return None
    attempt = _Attempt(
        first.plan,
        (parent.record, output.record),
        settings.hides_magnitudes(),
        settings.max_proof(),
        is_floating=any(part.floats and part.floats.floating for part in statements),
    )
    with suppress(StatementError):
        found = _evaluated(attempt, parent.table, output.table)
        statement = state_plan(first.plan, dict.fromkeys(op.tables_of(first.plan), parent), output, found)
        return (
            OperationStatement.of(first.operation, statement)
            if isinstance(first, OperationStatement)
            else statement
        )
    return None


def _is_row_wise(operator: op.Plan) -> bool:
    if isinstance(operator, op.Sort):
        return operator.limit is None and not operator.offset
    return isinstance(operator, op.Scan | op.Project | op.Filter)


@dataclass(frozen=True)
class _Attempt:
    """What all partitions are evaluated with.

    Attributes:
        records: those of the input and of the output.
        is_floating: see `Leeway.floating`.
        agreed: the first choices.
    """

    plan: op.Plan
    records: tuple[DatasetRecord, DatasetRecord]
    hides_magnitudes: bool
    max_proof: int
    is_floating: bool
    width: int = WIDTHS[0]
    agreed: tuple[int, ...] = ()


class _Report(NamedTuple):
    """What the client learns about a partition's circuit.

    Attributes:
        fields: those of the statement.
        suitable: for each choice, the options that the partition can take, the best first.
        witnesses: by the row count of the whole table. None stands for one that is divided like the input or output;
            the others hold constants of the plan.
        counts: the columns of those that count how often each constant is looked up.
    """

    fields: dict[str, Any]
    suitable: Sequence[Sequence[int]]
    witnesses: Mapping[int, Table | None]
    counts: Collection[Wire]


class _Result(NamedTuple):
    """A report or the class of an error, and the rows of the divided witness tables, which stay on the worker."""

    report: _Report | type[StatementError]
    witnesses: Mapping[int, Table]


def _evaluated(attempt: _Attempt, source: Table, table: Table) -> Evaluation:
    """Evaluates all partitions until they agree. Each round settles the first choice in which they differ."""
    assert isinstance(source, RemoteTable)
    assert isinstance(table, RemoteTable)
    partitions = [
        [source.partitions[at], table.partitions[at]]
        for at, outline in enumerate(source.outlines)
        if outline.n_rows or table.outlines[at].n_rows
    ]
    cluster = table.cluster
    while True:
        results = cluster.map(partial(_evaluate_partition, attempt), partitions)
        reports = cluster.each(_report_of, results)
        if errors := [report for report in reports if isinstance(report, type)]:
            if not issubclass(errors[0], TooNarrow) or attempt.width == WIDTHS[-1]:
                raise _not_row_wise()
            attempt = replace(attempt, width=WIDTHS[WIDTHS.index(attempt.width) + 1], agreed=())
        elif agreed := _agreed(reports):
            attempt = replace(attempt, agreed=agreed)
        else:
            break
    # Derived from the output, so that its lanes go to the same workers.
    lineage = Lineage(None, table.lineage.sources)
    witnesses = [
        RemoteTable.of(cluster, cluster.map(_witness_of, results, rows), (), lineage)
        if constants is None
        else _added([report.witnesses[rows] for report in reports], reports[0].counts)
        for rows, constants in reports[0].witnesses.items()
    ]
    return Evaluation(witnesses, reports[0].fields)


def _agreed(reports: Sequence[_Report]) -> tuple[int, ...]:
    """The choices up to the first that differs, which becomes the best that suits all; none if all are equal."""
    choices = [report.fields["choices"] for report in reports]
    for at, chosen in enumerate(zip(*choices, strict=False)):
        if len({*chosen}) > 1:
            first, *others = (report.suitable[at] for report in reports)
            return (
                *choices[0][:at],
                next(option for option in first if all(option in own for own in others)),
            )
    return ()


def _added(tables: Sequence[Table], counts: Collection[Wire]) -> Table:
    """One table of constants, with the counts of all partitions."""
    columns = []
    for number, column in enumerate(tables[0].columns):
        cells = [table.columns[number].data[0] for table in tables]
        if Wire("", tables[0].n_rows, number) in counts:
            total = integers.to_field(np.sum([*map(integers.of_cells, cells)], axis=0))
            columns.append(Column.of(column.name, column.type, [total], None))
        elif all(np.array_equal(cells[0], other) for other in cells):
            columns.append(column)
        else:
            raise _not_row_wise()
    return replace(tables[0], columns=tuple(columns))


def _not_row_wise() -> Unsupported:
    return Unsupported("The plan cannot be evaluated on a range of rows.")


# -- on a worker --------------------------------------------------------------------------------------


class _PartitionCircuit(Circuit):
    """The circuit of whole tables, with the cells of one partition of each."""

    def __init__(self, attempt: _Attempt, tables: Sequence[Table]) -> None:
        pairs = [*zip(attempt.records, tables, strict=True)]
        super().__init__(
            attempt.width,
            tables={record.id: table for record, table in pairs},
            version=version_for(attempt.plan),
        )
        self.held = {record.n_rows: table.n_rows for record, table in pairs}
        if not tables[0].n_rows or any(self.held[record.n_rows] != table.n_rows for record, table in pairs):
            raise _not_row_wise()
        self.hides_magnitudes, self._agreed = attempt.hides_magnitudes, attempt.agreed
        self.suitable: list[Sequence[int]] = []
        leeway_of(self).follow("numpy" if attempt.is_floating else None)

    def choose(
        self, options: int, pick: Callable[[], int], reveals: Reveals, subject: Subject = Subject.SIZE,
        suitable: Suitable | None = None,
    ) -> int:  # fmt: skip
        own: Sequence[int] = self._agreed[len(self.choices) :][:1]
        own = own or ([*suitable()] if suitable else range(pick(), options))
        self.suitable.append(own)
        return super().choose(options, lambda: own[0], reveals)

    def allocate(self, rows: int, type_: ColumnType, cells: Callable[[], Integers]) -> Wire:
        wire = super().allocate(rows, type_, cells)
        if len(self.cells(wire)) != self.space(rows).held:  # Constants with as many rows as the output.
            raise _not_row_wise()
        return wire

    def cells(self, wire: Wire) -> Integers:
        if wire.part in ("index", "first"):
            self.check_whole()
        return super().cells(wire)

    def counts(self) -> set[Wire]:
        """The witness columns that add up over the partitions: amounts that balance rows, and are read nowhere else."""
        reads = Counter(wire for constraint in self.constraints for wire in wires_of(constraint))
        found = set[Wire]()
        for balance in (constraint for constraint in self.constraints if isinstance(constraint, Balance)):
            sides = (*balance.left, *balance.right)
            if any(side.rows in self.held for side in sides):
                for amount in (term for side in sides if side.rows not in self.held for term in side.amounts):
                    if amount.wire is None or reads[amount.wire] > 1:
                        raise _not_row_wise()
                    found.add(amount.wire)
        return found


def _evaluate_partition(attempt: _Attempt, tables: Sequence[Table]) -> _Result:
    source, output = (Source(record.id, record) for record in attempt.records)
    try:
        circuit = _PartitionCircuit(attempt, tables)
        sources = dict.fromkeys(op.tables_of(attempt.plan), source)
        ordered_by = Lowering(circuit, attempt.plan, sources, output).run()
        if reads_positions(circuit.constraints):
            raise _not_row_wise()
        counts = circuit.counts()
    except StatementError as error:
        return _Result(type(error), {})
    found = Evaluation.of(circuit, ordered_by, output, attempt.max_proof)
    witnesses = dict(zip(circuit.witness_types, found.witnesses, strict=True))
    shown = {rows: None if rows in circuit.held else table for rows, table in witnesses.items()}
    return _Result(_Report(found.fields, circuit.suitable, shown, counts), witnesses)


def _report_of(result: _Result) -> _Report | type[StatementError]:
    return result.report


def _witness_of(result: _Result, rows: int) -> Table:
    return result.witnesses[rows]
