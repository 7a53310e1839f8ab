"""The source files of a script: finds the statement on a line, and the call that ends at a position."""

from __future__ import annotations

import ast
import linecache
import os
import sys
import sysconfig
from collections.abc import Iterable, Iterator, Mapping
from itertools import chain, pairwise
from pathlib import Path
from types import CodeType, FrameType

from zkp_nb.notebook.code.marimo import functions_of
from zkp_nb.notebook.scripts.cell_synthesis import Place, is_compound, place
from zkp_nb.util.installed import is_installed

_COMPREHENSIONS = (ast.ListComp, ast.GeneratorExp, ast.SetComp, ast.DictComp)
_OWN_SCOPE = (ast.FunctionDef, ast.AsyncFunctionDef, ast.ClassDef, ast.Lambda)


class Source:
    """The syntax tree of a file, indexed by position.

    Attributes:
        repeated: calls in comprehensions, which may run several times in one statement.
        shared: the statements that semicolons join, by the line that they share.
    """

    def __init__(self, path: str) -> None:
        self._tree = tree = ast.parse("".join(linecache.getlines(path)), path)
        nodes = [*ast.walk(tree)]
        functions = (each for each in nodes if isinstance(each, ast.FunctionDef))
        self._functions = {_first_line(each): each for each in functions}
        comprehensions = (each for each in nodes if isinstance(each, _COMPREHENSIONS))
        self.repeated = {
            call for each in comprehensions for call in ast.walk(each) if isinstance(call, ast.Call)
        }
        self.shared = dict(_joined(nodes))
        # marimo runs the body of a cell without its indentation.
        indents = {each: cell.body[0].col_offset for cell in functions_of(tree) for each in ast.walk(cell)}
        self._calls: dict[Place, ast.Call] = {}
        for call in (each for each in nodes if isinstance(each, ast.Call)):
            line, column = place(call)
            self._calls[line, (column or 0) - indents.get(call, 0)] = call

    def statements(self, function: ast.FunctionDef | None) -> dict[int, ast.stmt]:
        """The innermost statement on each line of a function, or of the file itself without its functions."""
        if function is None:
            cells = (self.statements(each) for each in functions_of(self._tree))
            return dict(chain(_by_line(self._tree).items(), *(each.items() for each in cells)))
        return _by_line(function)

    def function(self, code: CodeType) -> ast.FunctionDef | None:
        """The definition of a function that runs; None of a lambda, a class, a comprehension."""
        found = self._functions.get(code.co_firstlineno)
        return found if found is not None and found.name == code.co_name else None

    def call(self, frame: FrameType) -> ast.Call | None:
        """The call that a frame of this file is in."""
        for at, (_, line, _, column) in enumerate(frame.f_code.co_positions()):
            if at == frame.f_lasti // 2:
                return self._calls.get((line, column))
        return None


class Sources:
    """The user's own code: files in the script's folder, other than installed packages.

    Attributes:
        foreign: files that were looked up and are not the user's.
    """

    def __init__(self, folder: Path) -> None:
        self._folder = folder.resolve()
        self._own: dict[str, Source] = {}
        self.foreign = set[str]()

    def of(self, file: str) -> Source | None:
        """The parsed file; None if it is not the user's."""
        if file in self.foreign:
            return None
        if file not in self._own:
            if not self._is_own(Path(file)):
                self.foreign.add(file)
                return None
            self._own[file] = Source(file)
        return self._own[file]

    def define(self, value: object) -> bool:
        """Whether the object's class is defined in the user's code."""
        module = sys.modules.get(type(value).__module__)
        return self.of(getattr(module, "__file__", None) or "") is not None

    def _is_own(self, file: Path) -> bool:
        file = file.resolve()  # Python also resolves symlinks to find a script's modules
        if not file.is_relative_to(self._folder) or not file.is_file():
            return False
        installed = (os.path.realpath(sysconfig.get_path(each)) for each in ("stdlib", "purelib", "platlib"))
        return not any(map(file.is_relative_to, installed)) and not is_installed(str(file))


def _by_line(scope: ast.AST) -> dict[int, ast.stmt]:
    found: dict[int, ast.stmt] = {}
    for each in within(scope):  # nested nodes come after their statement
        # `if late: return` is one statement.
        if isinstance(each, ast.stmt) and not (
            each.lineno in found and _begins(found[each.lineno], each.lineno)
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


def _begins(statement: ast.stmt, line: int) -> bool:
    return statement.lineno == line and is_compound(statement)


def _first_line(statement: ast.stmt) -> int:
    """The first line of a statement, including its decorators."""
    return min([statement.lineno, *(each.lineno for each in getattr(statement, "decorator_list", ()))])


def within(function: ast.AST) -> Iterator[ast.AST]:
    """The nodes of a function, without the contents of nested functions and classes."""
    for child in ast.iter_child_nodes(function):
        yield child
        if not isinstance(child, _OWN_SCOPE):
            yield from within(child)


def given(function: ast.FunctionDef, call: ast.Call) -> Mapping[str, ast.expr]:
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


def received(function: ast.FunctionDef, call: ast.Call, statement: ast.stmt | None) -> Mapping[str, str]:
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


def stored(function: ast.FunctionDef) -> set[str]:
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
