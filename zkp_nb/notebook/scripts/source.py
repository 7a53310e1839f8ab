"""The source files of a script: finds the statement on a line, and the call that ends at a position."""

from __future__ import annotations

import ast
import linecache
import os
import sys
from collections.abc import Iterable, Iterator, Mapping
from functools import lru_cache
from itertools import chain, islice, pairwise
from pathlib import Path
from types import CodeType, FrameType
from typing import Any, Final

from zkp_nb.frontends.python.own_modules import is_own_file
from zkp_nb.notebook.code.marimo import functions_of
from zkp_nb.notebook.scripts.cell_synthesis import Place, is_compound, place
from zkp_nb.notebook.scripts.row_loops import is_row_loop

type Function = ast.FunctionDef | ast.AsyncFunctionDef

_OURS: Final = Path(__file__).parents[2]
_COMPREHENSIONS = (ast.ListComp, ast.GeneratorExp, ast.SetComp, ast.DictComp)
_OWN_SCOPE = (ast.FunctionDef, ast.AsyncFunctionDef, ast.ClassDef, ast.Lambda)


class Source:
    """The syntax tree of a file, indexed by position.

    Attributes:
        repeated: calls in comprehensions and in loops over rows, which may run several times in one statement.
        shared: the statements that semicolons join, by the line that they share.
    """

    def __init__(self, path: str, text: str) -> None:
        self.tree = tree = ast.parse(text, path)
        self._lines: dict[Function | None, dict[int, ast.stmt]] = {}
        nodes = [*ast.walk(tree)]
        functions = (each for each in nodes if isinstance(each, ast.FunctionDef | ast.AsyncFunctionDef))
        self._functions = {_first_line(each): each for each in functions}
        comprehensions = (each for each in nodes if isinstance(each, _COMPREHENSIONS))
        self.repeated = {
            call for each in comprehensions for call in ast.walk(each) if isinstance(call, ast.Call)
        }
        in_row_loops = {node for loop in filter(is_row_loop, nodes) for node in ast.walk(loop)}
        self.repeated |= {node for node in in_row_loops if isinstance(node, ast.Call)}
        self.shared = dict(_joined(node for node in nodes if node not in in_row_loops))
        # marimo runs the body of a cell without its indentation.
        indents = {each: cell.body[0].col_offset for cell in functions_of(tree) for each in ast.walk(cell)}
        self._calls: dict[Place, ast.Call] = {}
        for call in (each for each in nodes if isinstance(each, ast.Call)):
            line, column = place(call)
            self._calls[line, (column or 0) - indents.get(call, 0)] = call

    def statements(self, function: Function | None) -> dict[int, ast.stmt]:
        """The innermost statement on each line of a function, or of the file itself without its functions."""
        if function not in self._lines:
            scopes = [self.tree, *functions_of(self.tree)] if function is None else [function]
            self._lines[function] = dict(chain.from_iterable(_by_line(scope).items() for scope in scopes))
        return self._lines[function]

    def function(self, code: CodeType) -> Function | None:
        """The definition of a function that runs; None of a lambda, a class, a comprehension."""
        found = self._functions.get(code.co_firstlineno)
        return found if found is not None and found.name == code.co_name else None

    def call(self, frame: FrameType) -> ast.Call | None:
        """The call that a frame of this file is in."""
        _, line, _, column = next(islice(frame.f_code.co_positions(), frame.f_lasti // 2, None))
        return self._calls.get((line, column))


class Sources:
    """The user's own code: any file of neither Python nor an installed package, and the package that is tracked."""

    def __init__(self) -> None:
        self._parsed: dict[str, Source] = {}
        self._is_own: dict[str, bool] = {}
        self._packages: list[Path] = []

    def adopt(self, file: str, members: Mapping[str, Any]) -> None:
        """Counts a file as the user's, with its package, even if that is installed. `members` are its globals."""
        if package := members.get("__package__"):
            self._packages += Path(file).parents[package.count(".") :][:1]
        self._is_own = {file: True} | {known: True for known, is_own in self._is_own.items() if is_own}

    def has(self, file: str) -> bool:
        """Whether a file is the user's. Any thread may ask."""
        if (is_own := self._is_own.get(file)) is None:
            path = Path(file)
            is_adopted = any(map(path.is_relative_to, self._packages))
            is_own = (
                (is_adopted or is_own_file(file)) and not path.is_relative_to(_OURS) and os.path.isfile(file)
            )
            self._is_own[file] = is_own
        return is_own

    def of(self, file: str) -> Source | None:
        """The parsed file; None if it is not the user's."""
        if not self.has(file):
            return None
        if file not in self._parsed:
            linecache.checkcache(file)
            self._parsed[file] = _source_of(file, "".join(linecache.getlines(file)))
        return self._parsed[file]

    def define(self, value: object) -> bool:
        """Whether the object's class is defined in the user's code."""
        module = sys.modules.get(type(value).__module__)
        return self.has(getattr(module, "__file__", None) or "")


_source_of: Final = lru_cache(maxsize=64)(Source)


def _by_line(scope: ast.AST) -> dict[int, ast.stmt]:
    found: dict[int, ast.stmt] = {}
    for each in within(scope):  # nested nodes come after their statement
        # `if late: return` is one statement.
        if isinstance(each, ast.stmt) and not (
            each.lineno in found and _keeps_line(found[each.lineno], each.lineno)
        ):
            lines = range(_first_line(each), (each.end_lineno or each.lineno) + 1)
            found |= dict.fromkeys(lines, each)
    return found


def _joined(nodes: Iterable[ast.AST]) -> Iterator[tuple[int, list[ast.stmt]]]:
    """Each line on which one statement of a block ends and another begins, with the statements on it."""
    for node in nodes:
        for block in (getattr(node, name, None) for name in ("body", "orelse", "finalbody")):
            # A block on the line of its header is a part of that statement.
            if isinstance(block, list) and block and block[0].lineno != getattr(node, "lineno", 0):
                for line in {
                    later.lineno for earlier, later in pairwise(block) if earlier.end_lineno == later.lineno
                }:
                    yield line, [each for each in block if each.lineno <= line <= each.end_lineno]


def _keeps_line(statement: ast.stmt, line: int) -> bool:
    """Returns whether a statement inside this one, on that line, counts as a part of it."""
    return is_row_loop(statement) or (statement.lineno == line and is_compound(statement))


def _first_line(statement: ast.stmt) -> int:
    """The first line of a statement, including its decorators."""
    return min([statement.lineno, *(each.lineno for each in getattr(statement, "decorator_list", ()))])


def within(function: ast.AST) -> Iterator[ast.AST]:
    """The nodes of a function, without the contents of nested functions and classes."""
    for child in ast.iter_child_nodes(function):
        yield child
        if not isinstance(child, _OWN_SCOPE):
            yield from within(child)


def given(function: Function, call: ast.Call) -> Mapping[str, ast.expr]:
    """The argument for each parameter, as far as the call passes them individually."""
    parameters = [each.arg for each in (*function.args.posonlyargs, *function.args.args)]
    if parameters[:1] in (["self"], ["cls"]):
        parameters = parameters[1:]
    found = dict[str, ast.expr]()
    for name, value in zip(parameters, call.args, strict=False):
        if isinstance(value, ast.Starred):
            break
        found[name] = value
    return found | {word.arg: word.value for word in call.keywords if word.arg}


def received(function: Function, call: ast.Call, statement: ast.stmt | None) -> Mapping[str, str]:
    """The function's variables that it returns, with the variables that get them: `part` and `adults`, where
    `adults = chosen(loans)` and `chosen` ends with `return part`.
    """
    match statement:
        case ast.Assign(targets=[target], value=value) if value is call:
            returned = [each.value for each in within(function) if isinstance(each, ast.Return)]
            pairs = {pair for each in returned for pair in _paired(each, target)}
            found = dict(pairs)
            # If the returns disagree, the mapping is ambiguous.
            return found if len(found) == len(pairs) == len({*found.values()}) else {}
    return {}


@lru_cache(maxsize=256)
def stored(function: Function) -> set[str]:
    """The names that a function assigns."""
    names = (each for each in within(function) if isinstance(each, ast.Name))
    return {each.id for each in names if not isinstance(each.ctx, ast.Load)}


def _paired(value: ast.expr | None, target: ast.expr) -> Iterator[tuple[str, str]]:
    match value, target:
        case ast.Name(id=returned), ast.Name(id=name):
            yield returned, name
        case ast.Tuple(elts=values), ast.Tuple(elts=targets) if len(values) == len(targets):
            for each in zip(values, targets, strict=True):
                yield from _paired(*each)
