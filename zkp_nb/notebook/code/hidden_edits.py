"""Finds code that may edit a frame without naming its variable as a target: a helper, an alias or a loop."""

from __future__ import annotations

import ast
from collections.abc import Collection, Mapping, Sequence
from typing import TYPE_CHECKING, Any

from zkp_nb.frontends.python.aliases import history_of
from zkp_nb.frontends.python.own_modules import functions_called
from zkp_nb.frontends.python.slicing import Moment, edited_by, loaded_by, outside_functions
from zkp_nb.proving.project.committed_tables import VariableAt
from zkp_nb.util.graphs import reachable

if TYPE_CHECKING:
    from zkp_nb.notebook.code.step_code import CellStatement


def may_be_edited(
    variable: VariableAt, assignment: CellStatement, cells: Sequence[str], variables: Mapping[str, Any]
) -> bool:
    """Whether the code between the assignment of a variable and a later moment may have edited its frame in place."""
    start, end = Moment(assignment.cell, assignment.node.lineno), Moment(variable.cell, variable.line)
    names, definitions = {variable.name}, dict[str, ast.AST]()
    for moment, statement in history_of((*cells,)):
        node = statement.node
        if isinstance(node, ast.FunctionDef | ast.ClassDef):
            definitions[node.name] = node
        elif start < moment <= end:
            if names & (statement.aliased | edited_by(node)) or calls_an_editor(
                node, names, definitions, variables
            ):
                return True
            if isinstance(node, ast.Assign) and names & _members(node.value):
                names |= statement.writes
    return False


def _members(value: ast.expr) -> set[str]:
    """The variables whose own objects a value holds."""
    match value:
        case ast.Name(id=name):
            return {name}
        case ast.List(elts=parts) | ast.Tuple(elts=parts) | ast.Dict(values=parts):
            return set[str]().union(*map(_members, parts))
    return set()


def calls_an_editor(
    node: ast.AST, names: Collection[str], definitions: Mapping[str, ast.AST], variables: Mapping[str, Any]
) -> bool:
    """Whether a statement reaches a function of the user's that edits one of the names, or a parameter it is given."""
    called = reachable(
        loaded_by(node), lambda name: loaded_by(definitions[name]) if name in definitions else ()
    )
    code = [definitions[name] for name in called if name in definitions]
    code += [function.node for function in functions_called([node, *code], variables)]
    is_given = any(_gives(call, names) for part in (node, *code) for call in ast.walk(part))
    for function in (
        inner for part in code for inner in ast.walk(part) if isinstance(inner, ast.FunctionDef)
    ):
        edited = _edited_before_rebinding(function)
        parameters = {part.arg for part in ast.walk(function.args) if isinstance(part, ast.arg)} - {"self"}
        if (is_given and edited & parameters) or edited & loaded_by(function).intersection(names):
            return True
    return False


def _gives(call: ast.AST, names: Collection[str]) -> bool:
    if not isinstance(call, ast.Call):
        return False
    arguments = [*call.args, *(keyword.value for keyword in call.keywords)]
    if isinstance(call.func, ast.Attribute) and call.func.attr == "pipe":
        arguments.append(call.func.value)
    return any(not _members(argument).isdisjoint(names) for argument in arguments)


def _edited_before_rebinding(function: ast.FunctionDef) -> set[str]:
    """What a function edits. After `table = table.copy()`, an edit no longer reaches the caller's frame."""
    edited, rebound = set[str](), set[str]()
    for statement in function.body:
        edited |= edited_by(statement) - rebound
        if isinstance(statement, ast.Assign):
            parts = outside_functions(statement)
            rebound |= {
                part.id for part in parts if isinstance(part, ast.Name) and isinstance(part.ctx, ast.Store)
            }
    return edited
