"""Follows the author's numbers, text and rows through the steps of a trail."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Final

from zkp_nb.circuits.plans.statement import PlanStatement
from zkp_nb.circuits.statement import Records, Statement
from zkp_nb.formats.plan.operators import Scan, Union, operators_of, tables_of
from zkp_nb.verification.authors_numbers.plans import AuthorsPart, AuthorsWalk, authors_part
from zkp_nb.verification.authors_numbers.values import Kind, Value, combined, one_of, with_uneven_units
from zkp_nb.verification.edges import ProvenanceEdge
from zkp_nb.verification.flow.catalogue import catalogue_flow

_TYPED: Final = Value(Kind.CHOICE, has_words=True)

_LABEL_FIELDS: Final = {"labelled-concat": "into", "melt": "variable"}
"""The parameter that names the column into which a kind writes typed labels."""


def authors_parts(steps: Sequence[ProvenanceEdge], records: Records) -> dict[str, AuthorsPart]:
    """Returns what the author has put into each table that these steps make, given parents first.

    They are the one derivation of each table by which the frame is judged exact, so no other step matters.
    """
    parts: dict[str, AuthorsPart] = {}
    for step in steps:
        statement = step.statement
        if statement is None:  # It is reported as unproven.
            continue
        for output in step.outputs:
            if isinstance(statement, PlanStatement) and statement.kind != "trained":
                part = _part_of_plan(statement, parts, records)
            else:
                part = _part_of_circuit(statement, output, parts, records)
            parts.setdefault(output, part)
    return parts


def typed_columns(part: AuthorsPart) -> list[str]:
    """Returns the columns that the author's constants may enter, routine or not, in their order."""
    typed = {*part.columns, *part.text_columns}
    # Unlike a story's figure, a frame is also changed by a typed truth value, sign or empty text.
    return [
        name for name, value in part.values.items() if name in typed or (value.options and not value.is_flag)
    ]


def _stacks_typed_rows(parts: Sequence[AuthorsPart]) -> bool:
    """Whether one of these stacked tables has rows of the data in which constants replace most values."""
    rows = [[*part.values.values()] for part in parts]
    is_data = [any(not value.is_typed for value in column) for column in zip(*rows, strict=True)]
    for part, values in zip(parts, rows, strict=True):
        beside_data = [value for value, counts in zip(values, is_data, strict=True) if counts]
        typed = sum(value.is_typed and bool(value.all_numbers or value.may_be_words) for value in beside_data)
        if part.rows.are_details and typed > sum(value.kind is Kind.AMOUNT for value in beside_data):
            return True
    return False


def _column_names(table: str, records: Records) -> list[str]:
    return [column.name for column in records[table].data_columns]


def _part_of_plan(
    statement: PlanStatement, parts: Mapping[str, AuthorsPart], records: Records
) -> AuthorsPart:
    plan = statement.traced_plan
    ids = dict(zip(tables_of(plan), statement.inputs, strict=True))
    schemas = {name: _column_names(table, records) for name, table in ids.items()}
    walk = AuthorsWalk(schemas, {name: parts[table] for name, table in ids.items() if table in parts})
    part = walk.part_of(plan)
    unions = (operator for operator in operators_of(plan) if isinstance(operator, Union))
    stacks_typed = any(_stacks_typed_rows([*map(walk.part_of, union.inputs)]) for union in unions)
    rows = part.rows._replace(has_typed=part.rows.has_typed or stacks_typed)
    names = _column_names(statement.outputs[0], records)
    return AuthorsPart(dict(zip(names, part.values.values(), strict=True)), rows)


def _part_of_circuit(
    statement: Statement, output: str, parts: Mapping[str, AuthorsPart], records: Records
) -> AuthorsPart:
    """For a kind with a circuit of its own. Of those, only the retired ones calculate with constants."""
    inputs = {table: parts.get(table) or _data_part(table, records) for table in statement.inputs}
    values = {}
    flows = catalogue_flow(statement, output, records).columns
    for name in _column_names(output, records):
        flow = flows[name]
        read = sorted(flow.copies or flow.operands)
        operands = [inputs[node.table].values[node.column] for node in read if node.column]
        if name == dict(statement).get(_LABEL_FIELDS.get(statement.kind, "")):
            values[name] = _TYPED
        elif flow.copies:
            values[name] = with_uneven_units(one_of(operands, is_chosen=False), operands)
        else:
            constants = _TYPED if statement.is_legacy else Value(Kind.AMOUNT)
            values[name] = with_uneven_units(combined([constants, *operands]), operands)
    first, *others = inputs.values()
    # Rows that a plan lists become typed rows once they are stacked on, or joined to, other rows.
    meets_listed_rows = bool(others) and any(part.rows.are_listed for part in inputs.values())
    has_typed = meets_listed_rows or any(part.has_typed_rows for part in inputs.values())
    if all(part.values.keys() == first.values.keys() for part in others):
        aligned = [AuthorsPart(dict(sorted(part.values.items())), part.rows) for part in inputs.values()]
        has_typed = has_typed or _stacks_typed_rows(aligned)
    return AuthorsPart(values, first.rows._replace(has_typed=has_typed))


def _data_part(table: str, records: Records) -> AuthorsPart:
    return authors_part(Scan(table=table), {table: _column_names(table, records)})
