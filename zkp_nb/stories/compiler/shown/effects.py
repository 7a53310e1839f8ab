"""What a top-level statement may change, read from its code and that of the functions it names.

    for _ in range(10_000):
        means.append(df.pay.sample(frac=1, replace=True).mean())      # binds `_`, changes `means`, leaves `df`

A statement at which the compiler gives up then costs only the results that need those variables.
"""

from __future__ import annotations

import ast
import builtins
import re
from collections.abc import Iterator, Mapping, Sequence
from types import FunctionType
from typing import Final, NamedTuple

import numpy as np

from zkp_nb.frontends.pandas.table import Table
from zkp_nb.frontends.pandas.values import Values
from zkp_nb.frontends.polars.table import Table as PolarsTable
from zkp_nb.frontends.python.files import called_name
from zkp_nb.frontends.python.script import SourceText
from zkp_nb.frontends.relations.drawing import Stream
from zkp_nb.stories.compiler.control_flow.merging import is_scalar
from zkp_nb.stories.compiler.file_access.writers import is_writer
from zkp_nb.stories.compiler.libraries.modules import Module
from zkp_nb.stories.compiler.libraries.unknown_code import CHANGE_ARGUMENTS, MUTATORS
from zkp_nb.stories.compiler.objects.values import Foreign, Many, Value, parts_of
from zkp_nb.stories.compiler.prepared.origins import names_in

_UNBOUNDED_NODES: Final = (
    ast.Assert, ast.Raise, ast.Import, ast.ImportFrom, ast.Global, ast.ClassDef, ast.Match,
)  # fmt: skip
_UNBOUNDED_NAMES: Final = re.compile(
    r"exec|eval|globals|locals|vars|[sg]etattr|delattr|open|exit|quit|input|__\w+|\w*options?|save\w*|tofile"
    r"|plot\w*|hist|boxplot|get_ipython"
)
"""They may end the script, or change files, settings, charts or any variable."""

_LIBRARIES: Final = ("pandas", "numpy", "polars", "scipy", "statsmodels", "math", "statistics", "itertools")
_MAKES_NEW_OBJECT: Final = ("zeros", "ones", "empty", "full", "copy")


class Effects(NamedTuple):
    """The global names that a statement may read and assign, and those whose objects it may change.

    Attributes:
        may_make_mutator: an assigned value may be a function that changes its argument.
    """

    read: set[str]
    assigned: set[str]
    changed: set[str]
    may_make_mutator: bool


def parse_statements(code: str) -> list[ast.stmt]:
    """Empty if it is not valid Python."""
    try:
        return ast.parse(code).body
    except SyntaxError:
        return []


def effects_of(
    statements: Sequence[ast.stmt], module: ast.Module, variables: Mapping[str, Value]
) -> Effects | None:
    """Those of statements that have not run yet. None if they cannot be bounded."""
    own = [node for statement in statements for node in _walk_with_literal_code(statement)]
    if any(isinstance(node, ast.FunctionDef) for node in own):
        return None
    nodes = [*own]
    read: set[str] = set()
    for node in nodes:  # It grows by the code of each function that is named.
        name = getattr(node, "id", None) or getattr(node, "attr", "")
        if isinstance(node, _UNBOUNDED_NODES) or _UNBOUNDED_NAMES.fullmatch(name) or is_writer(name):
            return None
        if isinstance(node, ast.Name) and name in variables and name not in read:
            read.add(name)
            if definitions := _definitions_of(variables[name], module, variables):
                nodes += (part for definition in definitions for part in ast.walk(definition))
            elif not all(map(_is_passive, parts_of(variables[name]))):
                return None
    if _may_use_hidden_name(nodes, module, variables):
        return None
    changed: set[str] = set()
    for target in _changed_objects(nodes):
        is_exact = isinstance(target, ast.Name) and _is_never_an_alias(target.id, nodes)
        changed |= {ast.unparse(target)} & read if is_exact else read
    if any(isinstance(variables[name], Module) for name in changed):
        return None
    assigned = {node.id for node in own if isinstance(node, ast.Name) and not isinstance(node.ctx, ast.Load)}
    has_function = any(isinstance(node, ast.FunctionDef | ast.Lambda) for node in nodes)
    return Effects(read, assigned, changed, has_function and any(_changed_objects(nodes)))


def likely_effects(
    statements: Sequence[ast.stmt], module: ast.Module, variables: Mapping[str, Value]
) -> Effects:
    """Guesses, where `effects_of` fails, that statements change all tables that they name, but a list only visibly."""
    names = names_in(statements, module)
    read = {name for name in names.read if name in variables}
    tables = {name for name in read if isinstance(variables[name], Table | PolarsTable)}
    nodes = [node for statement in statements for node in ast.walk(statement)]
    for definition in module.body:
        if isinstance(definition, ast.FunctionDef | ast.ClassDef) and definition.name in read:
            nodes += ast.walk(definition)
    mentioned = set(map(_variable_behind, _changed_objects(nodes)))
    containers = {
        name for name in mentioned & read if isinstance(variables[name], list | dict | set | np.ndarray)
    }
    return Effects(read, set(names.assigned), tables | containers, may_make_mutator=False)


def _variable_behind(target: ast.AST) -> str:
    """Returns the variable through which an object is reached, such as `a` in `a.get(b)[c]`, or ""."""
    while isinstance(target, ast.Attribute | ast.Subscript | ast.Call):
        target = target.func if isinstance(target, ast.Call) else target.value
    return target.id if isinstance(target, ast.Name) else ""


def may_show(statements: Sequence[ast.stmt], text: SourceText) -> bool:
    """Whether statements end their cell with a value, or name a function that prints or displays."""
    module = ast.parse(text.code)
    last = statements[-1]
    cell = text.location(last.lineno).cell
    is_last = not any(
        other.lineno > last.lineno and text.location(other.lineno).cell == cell for other in module.body
    )
    names = names_in(statements, module).read
    return (is_last and isinstance(last, ast.Expr)) or not {"print", "display", "pprint"}.isdisjoint(names)


def _walk_with_literal_code(node: ast.AST) -> Iterator[ast.AST]:
    """As `ast.walk`, with the code of `exec("...")` in the place of that call."""
    children: Sequence[ast.AST] = [*ast.iter_child_nodes(node)]
    match node:
        case ast.Call(func=ast.Name(id="exec" | "eval"), args=[ast.Constant(value=str(code))], keywords=[]):
            children = parse_statements(code) or children
    yield node
    for child in children:
        yield from _walk_with_literal_code(child)


def _may_use_hidden_name(
    nodes: Sequence[ast.AST], module: ast.Module, variables: Mapping[str, Value]
) -> bool:
    """Whether a name that is undefined here may come from Jupyter's history, or from `import *`."""
    names = [node for node in nodes if isinstance(node, ast.Name)]
    bound = {node.id for node in names if isinstance(node.ctx, ast.Store)}
    bound |= {node.arg for node in nodes if isinstance(node, ast.arg)}
    undefined = {node.id for node in names} - {*bound, *variables, *vars(builtins)}
    has_star = any(isinstance(node, ast.alias) and node.name == "*" for node in ast.walk(module))
    return any(has_star or name == "Out" or name.startswith("_") for name in undefined)


def _definitions_of(
    value: Value, module: ast.Module, variables: Mapping[str, Value]
) -> list[ast.FunctionDef]:
    """The code of a plain top-level function."""
    if (
        not isinstance(value, FunctionType)
        or value.__globals__ is not variables
        or hasattr(value, "__wrapped__")
    ):
        return []
    definitions = [
        node for node in ast.walk(module) if isinstance(node, ast.FunctionDef) and node.name == value.__name__
    ]
    defaults = [*(value.__defaults__ or ()), *(value.__kwdefaults__ or {}).values()]
    return (
        definitions
        if all(node in module.body for node in definitions) and all(map(is_scalar, defaults))
        else []
    )


def _is_passive(value: Value) -> bool:
    """Whether using it changes nothing, unless the code visibly asks for that."""
    if isinstance(value, Module):
        return value.dotted_name.partition(".")[0] in _LIBRARIES
    if isinstance(value, Foreign):
        is_mutator = value.name in (*MUTATORS, *CHANGE_ARGUMENTS)
        return (
            type(value) is Foreign
            and value.only_reads
            and not (value.is_display or value.aliases or is_mutator)
        )
    is_data = isinstance(value, Values | Stream | PolarsTable) or is_scalar(value)
    return is_data or type(value) in (list, tuple, dict, set, range, np.ndarray, Many)


def _changed_objects(nodes: Sequence[ast.AST]) -> Iterator[ast.AST]:
    for node in nodes:
        match node:
            case ast.Subscript() | ast.Attribute() if not isinstance(node.ctx, ast.Load):
                is_indexer = isinstance(node.value, ast.Attribute) and node.value.attr in (
                    "loc",
                    "iloc",
                    "at",
                    "iat",
                )
                yield getattr(node.value, "value", node) if is_indexer else node.value
            case ast.AugAssign():
                yield node.target
            case ast.Attribute(attr=name) if name in CHANGE_ARGUMENTS:
                yield node
            case ast.Attribute(value=ast.Name(id="list" | "dict" | "set"), attr=name) if name in MUTATORS:
                yield node
            case ast.Attribute(attr=name) if name in (*MUTATORS, "partition", "symmetric_difference_update"):
                yield node.value
            case ast.keyword(arg="inplace" | "in_place" | "out" | "copy" | "overwrite_input" | None):
                yield node
            case ast.Call(func=ast.Attribute(attr=name)) if isinstance(vars(np).get(name), np.ufunc):
                yield from node.args[vars(np)[name].nin :]  # These are its `out`.


def _is_never_an_alias(name: str, nodes: Sequence[ast.AST]) -> bool:
    """Whether the code gives the name only new objects, if any."""
    harmless: set[ast.AST] = {node.target for node in nodes if isinstance(node, ast.AugAssign)}
    for node in nodes:
        if isinstance(node, ast.Assign) and (
            isinstance(node.value, ast.Constant | ast.List | ast.Dict)
            or called_name(node.value) in _MAKES_NEW_OBJECT
        ):
            harmless.update(node.targets)
    return not any(
        (isinstance(node, ast.arg) and node.arg == name)
        or (isinstance(node, ast.Name) and node.id == name and isinstance(node.ctx, ast.Store))
        for node in nodes
        if node not in harmless
    )
