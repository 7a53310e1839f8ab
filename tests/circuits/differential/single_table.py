"""Claims a result with the real lowering, computes its witness, and grades the statement."""

from __future__ import annotations

from datetime import timedelta
from decimal import Context
from fractions import Fraction
from math import inf
from unittest.mock import patch

import pyarrow as pa

from tests.circuits.statements.frames import committed
from tests.circuits.statements.plans.checking import holds
from zkp_nb.circuits.exactness import Chain
from zkp_nb.circuits.plans import lowering
from zkp_nb.circuits.plans.constraints import rows_of
from zkp_nb.circuits.plans.floats.leeway import leeway_of
from zkp_nb.circuits.plans.statement import PlanStatement, table_fields
from zkp_nb.circuits.plans.values import EPOCH, of_column
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.programs.program import MAX_LARGE_PROOF
from zkp_nb.formats.cells.encoding import hash_scalar
from zkp_nb.formats.cells.packed import unpack_scalar
from zkp_nb.proving.bound_table import records_of
from zkp_nb.proving.project.partitions.buckets import strings_by_head
from zkp_nb.proving.statements.plans.statement import Evaluation, evaluated
from zkp_nb.table import ColumnType

MAX_CHECKED_ROWS = 512
"""Larger spaces hold SHA-256 and public tables, which take seconds to check here and have tests of their own."""


def check_witness(circuit):
    """The lowering checks equations and ranges as it goes. This checks the recorded constraints, lookups included."""
    small = (constraint for constraint in circuit.constraints if rows_of(constraint) <= MAX_CHECKED_ROWS)
    assert all(holds(circuit, constraint) for constraint in small), "the witness breaks a constraint"


def check_inline_cells(statement, tables, expected):
    """A server has only the statement and the tables, and must compute the same columns from them."""
    data = {bound.dataset_id: bound.table for bound in tables}
    again = statement._lower(Builder(records_of(*tables)), data).compact_cells(expected)
    assert all(again[wire].tolist() == cells.tolist() for wire, cells in expected.items()), (
        "other inline cells"
    )


def weaknesses(statement, records):
    """The causes for which a receipt would call the statement weak."""
    return {freedom.cause for freedom in Chain([], records, {}).freedoms(statement)}


class SingleTableProver:
    def __init__(self, plan, tables, version, checks_witness):
        self.plan, self.version, self.checks_witness = plan, version, checks_witness
        self.inputs = {name: committed(table, name) for name, table in tables.items()}
        self._output_values = None

    def claim(self, table):
        """The weaknesses of the claim that the table is the result. Raises a `StatementError` if it has no proof."""
        output, require_output = committed(table, "result"), lowering.require_output

        def record_output(placement, values, *args):
            if not (self._output_values and leeway_of(placement.rows.circuit).floating):
                self._output_values = placement, values
            return require_output(placement, values, *args)

        with patch.object(lowering, "require_output", record_output):
            circuit, ordered_by = evaluated(self.plan, self.inputs, output, self.version)
        if self.checks_witness:
            check_witness(circuit)
        sources = {name: bound.source for name, bound in self.inputs.items()}
        with patch.object(
            circuit, "witness_columns", lambda *_: {}
        ):  # Nothing is committed, so they need no encoding.
            evaluation = Evaluation.of(circuit, ordered_by, output.source, MAX_LARGE_PROOF)
        statement = PlanStatement(
            inputs=tuple(bound.dataset_id for bound in self.inputs.values()),
            outputs=(output.dataset_id,),
            plan=self.plan,
            **table_fields(self.plan, sources, output.source) | evaluation.fields,
        )
        if evaluation.inline_cells:
            check_inline_cells(statement, [output, *self.inputs.values()], evaluation.inline_cells)
        return weaknesses(statement, records_of(output, *self.inputs.values()))

    def witness_result(self, schema):
        """The rows that the circuit of the last claim computed, whatever was claimed. None if it stopped earlier."""
        if not self._output_values:
            return None
        placement, values = self._output_values
        rows = placement.rows
        copies = {shown.number: of_column(own, rows.space) for own, shown in placement.copies}
        order = [row for row in placement.order.ranks(rows).argsort(kind="stable") if rows.mask[row]]
        columns = {}
        for at, field in enumerate(schema):
            value = values[at] or copies[at]
            terms = [*zip(*(rows.values(term).tolist() for term in value.terms), strict=True)]
            strings = _hashed_strings(rows, value) if value.tail else {}
            columns[field.name] = pa.array([_cell(value, terms[row], field.type, strings) for row in order])
        return pa.table(columns)


def _hashed_strings(rows, value):
    literals = {hash_scalar("text", text.encode())[0]: text.encode() for text in rows.circuit.string_literals}
    return literals | strings_by_head(rows.circuit, rows.values(value.number * value.present))


def _cell(value, terms, type_, strings):
    number, null, divisor, _, infinite, *words = terms
    if null or infinite:
        return None if null else infinite * inf
    exact = Fraction(number, divisor) * value.unit
    match value.kind:
        case "text":
            return (unpack_scalar(words) if words else strings[number]).decode()
        case "bool":
            return bool(number)
        case "float64":
            return ColumnType("float64").decode(number)
        case "time":
            return EPOCH + timedelta(microseconds=int(exact * 10**6))
    return (
        float(exact)
        if pa.types.is_floating(type_)
        else Context(38).divide(exact.numerator, exact.denominator)
    )
