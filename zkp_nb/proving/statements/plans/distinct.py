"""Evaluates a plan to find the categories in the data."""

from __future__ import annotations

from collections.abc import Mapping
from decimal import Decimal
from functools import cache

import numpy as np
import pyarrow as pa

from zkp_nb.circuits.plans.circuit import LATEST, WIDTHS, Circuit
from zkp_nb.circuits.plans.lowering import Lowering
from zkp_nb.circuits.plans.relation import Relation
from zkp_nb.circuits.plans.strings.encodings import memory_of
from zkp_nb.circuits.plans.terms import ONE
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.formats.methods.template import MAX_CATEGORIES
from zkp_nb.formats.plan.expressions import Column, Expr, Literal, Unsupported
from zkp_nb.formats.plan.operators import Project
from zkp_nb.proving.bound_table import BoundTable, records_of, uncommitted
from zkp_nb.table import from_frame

_ADVICE = "Use a group-by, which gives a row for each value, or convert the values to strings."


@cache
def empty_output() -> BoundTable:
    """The lowering lets the output guide it among ties, and in counting groups. This one has no row to do so."""
    return uncommitted(from_frame(pa.Table.from_arrays([pa.nulls(0, pa.int64())], ["none"])), "no output")


def _lower(plan: Project, tables: Mapping[str, BoundTable]) -> Relation:
    builder = Builder(records_of(*tables.values()))
    sources = {name: builder.table(table.dataset_id, may_be_empty=True) for name, table in tables.items()}
    data = {table.dataset_id: table.table for table in tables.values()}
    columns = [Column(name=column.name) for column in plan.columns]
    circuit = Circuit(WIDTHS[-1], tables=data, version=LATEST)
    circuit.is_strict = True
    return Lowering(circuit, plan, sources, empty_output().source).relation_for(columns)


def integer_rows(plan: Project, tables: Mapping[str, BoundTable]) -> list[tuple[int, ...]]:
    """The rows of a plan whose columns are counts or ranks, in any order."""
    relation = _lower(plan, tables)
    rows, values = relation.rows, (relation.value(Column(name=column.name)) for column in plan.columns)
    return [*zip(*(rows.values(value.number)[rows.mask].tolist() for value in values), strict=True)]


def distinct_values(plan: Project, tables: Mapping[str, BoundTable]) -> list[Literal]:
    """The values of a plan's only column, ascending and without null.

    Raises:
        Unsupported: they cannot be categories of a method.
    """
    return distinct_values_of(_lower(plan, tables), Column(name=plan.columns[0].name))


def distinct_values_of(relation: Relation, expr: Expr) -> list[Literal]:
    """As `distinct_values`, of an expression over rows that are lowered."""
    value = relation.value(expr)
    rows = relation.rows.where(value.present)
    if value.kind not in ("text", "bool", "number") or value.divisor != ONE:
        raise Unsupported(f"Only strings, booleans, integers and decimals can become columns here. {_ADVICE}")
    cells = np.unique(rows.values(value.number)[rows.mask]).tolist()
    if not 0 < len(cells) <= MAX_CATEGORIES:
        raise Unsupported(f"From 1 to {MAX_CATEGORIES} values can become columns here. {_ADVICE}")
    if value.kind == "text":
        texts, _ = memory_of(rows, value).texts_of(rows, value)
        return [Literal(type="string", value=text.decode()) for text in sorted(texts)]
    if value.kind == "bool":
        return [Literal(type="bool", value="true" if cell else "false") for cell in cells]
    numbers = (Decimal(cell * value.unit.numerator) / value.unit.denominator for cell in cells)
    return [Literal(type="number", value=f"{number.normalize():f}") for number in sorted(numbers)]
