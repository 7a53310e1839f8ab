"""Follows the author's numbers, text and rows through the steps of a trail."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Mapping, Sequence
from typing import Final

from zkp_nb.circuits.plans.statement import PlanStatement
from zkp_nb.circuits.statement import Records, Statement
from zkp_nb.formats.plan.operators import Scan, Union, operators_of, tables_of
from zkp_nb.verification.authors_numbers.plans import AuthorsPart, AuthorsWalk, authors_part
from zkp_nb.verification.authors_numbers.values import Kind, Value, combined, one_of, with_uneven_units
from zkp_nb.verification.edges import ProvenanceEdge
from zkp_nb.verification.flow import symbols
from zkp_nb.verification.flow.lookups import columns_behind
from zkp_nb.verification.flow.symbols import Symbol, value_parts, walk
from zkp_nb.verification.provenance.copies import ColumnFlows, Flow

_TYPED: Final = Value(Kind.CHOICE, has_words=True)
_COMPARISONS: Final = ("=", "!=", "<", "<=", ">", ">=", "in", "not_distinct")
_OF_ROWS: Final = (symbols.Kind.LINK, symbols.Kind.GROUPS)
_MAX_CONSTANTS: Final = 12
"""With which a column may be compared, such as the months of a year. More are a list that the author typed."""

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
    """Returns the columns that may hold the author's numbers or text, in their order."""
    typed = {*part.columns, *part.text_columns}
    # Unlike a story's figure, a frame is also changed by a typed truth value, sign or empty text.
    return [
        name for name, value in part.values.items() if name in typed or (value.options and not value.is_flag)
    ]


def is_typed_list(value: Symbol) -> bool:
    """Whether a formula compares some value with so many constants that it could spell out a label for each row."""
    constants = defaultdict[Symbol, set[Symbol]](set)
    for test in walk([value], _deciding_parts):
        if test.kind in _COMPARISONS:
            literals = {arg for arg in test.args if arg.kind == symbols.Kind.LITERAL}
            # Keyed by columns, so that `id + 1 = 7` and `id + 2 = 9` count together.
            for column in columns_behind(test) if literals else ():
                constants[column] |= literals
    return any(len(literals) > _MAX_CONSTANTS for literals in constants.values())


def _deciding_parts(symbol: Symbol) -> Sequence[Symbol]:
    """A flag that says whether a row is in some table has its values from the conditions of that table."""
    parts = value_parts(symbol)
    is_flag = symbol.kind in (symbols.Kind.JOINED, symbols.Kind.STACKED) and all(
        part.kind == symbols.Kind.LITERAL for part in parts
    )
    return symbol.parts if is_flag or symbol.kind in _OF_ROWS else parts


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
    flows = ColumnFlows(statement, records)
    for name in _column_names(output, records):
        flow = _declared_flow(statement, name, records) or flows.into(name)
        operands = [inputs[table].values[column] for table, column in flow.copied or flow.deciding]
        if name == dict(statement).get(_LABEL_FIELDS.get(statement.kind, "")):
            values[name] = _TYPED
        elif flow.copied:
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


def _declared_flow(statement: Statement, name: str, records: Records) -> Flow | None:
    """The flow in the kinds for which `ColumnFlows` lets everything decide; None for any other."""
    fields, first = dict(statement), statement.inputs[0]
    match statement.kind:
        case "labelled-concat" if name != fields["into"]:
            return Flow([(table, name) for table in statement.inputs], ())
        case "rows-without" if name in _column_names(first, records):
            return Flow([(first, name)], ())
        case "melt" if name in fields["kept"]:
            return Flow([(first, name)], ())
        case "group-table" | "unstack" if name in fields["by"]:
            return Flow([(first, name)], ())
        case "group-table":
            read = [aggregate.column for aggregate in fields["aggregates"] if aggregate.name == name]
            return Flow((), [(first, column) for column in read if column])
    return None
