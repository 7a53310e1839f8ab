"""What a top-level statement may change, read from its code and that of the functions it names.

    for _ in range(10_000):
        means.append(df.pay.sample(frac=1, replace=True).mean())      # binds `_`, changes `means`, leaves `df`

A statement at which the compiler gives up then costs only the results that need those variables.
"""

from __future__ import annotations

import ast
import re
from collections.abc import Iterator, Mapping, Sequence
from types import FunctionType
from typing import Final, NamedTuple

import numpy as np

from zkp_nb.frontends.pandas.values import Values
from zkp_nb.frontends.polars.table import Table as PolarsTable
from zkp_nb.frontends.python.files import called_name
from zkp_nb.frontends.relations.drawing import Stream
from zkp_nb.methods.compiler.merging import is_scalar
from zkp_nb.methods.compiler.modules import Module
from zkp_nb.methods.compiler.unknown_code import CHANGE_ARGUMENTS, MUTATORS
from zkp_nb.methods.compiler.values import Foreign, Many, Value, parts_of
from zkp_nb.methods.compiler.writers import is_writer

_UNBOUNDED_NODES: Final = (
    ast.Assert, ast.Raise, ast.Import, ast.ImportFrom, ast.Global, ast.ClassDef, ast.Match,
)  # fmt: skip
_UNBOUNDED_NAMES: Final = re.compile(
    r"exec|eval|globals|locals|vars|[sg]etattr|delattr|open|exit|quit|input|__\w+|\w*options?|save\w*|tofile"
    r"|plot\w*|hist|boxplot"
)
"""They may end the script, or change files, settings, charts or any variable."""

_LIBRARIES: Final = ("pandas", "numpy", "polars", "scipy", "statsmodels", "math", "statistics", "itertools")
_MAKES_NEW_OBJECT: Final = ("zeros", "ones", "empty", "full", "copy")


class Effects(NamedTuple):
    """The global names that a statement may read and assign, and those whose objects it may change."""

    read: set[str]
    assigned: set[str]
    changed: set[str]


def effects_of(module: ast.Module, line: int, variables: Mapping[str, Value]) -> Effects | None:
    """Those of the statements on a line, which have not run yet. None if they cannot be bounded."""
    own = [node for statement in module.body if statement.lineno == line for node in ast.walk(statement)]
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
    changed: set[str] = set()
    for target in _changed_objects(nodes):
        is_exact = isinstance(target, ast.Name) and _is_never_an_alias(target.id, nodes)
        changed |= {ast.unparse(target)} & read if is_exact else read
    if any(isinstance(variables[name], Module) for name in changed):
        return None
    assigned = {node.id for node in own if isinstance(node, ast.Name) and not isinstance(node.ctx, ast.Load)}
    return Effects(read, assigned, changed)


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
            case ast.Attribute(attr=name) if name in MUTATORS:
                yield node.value
            case ast.keyword(arg="inplace" | "in_place" | "out" | None):
                yield node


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
