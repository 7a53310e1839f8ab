"""Lets a script go on after a refused action, so that it loses only the results that depend on that action.

    reply = requests.post(url, json=totals)     # refused, so `reply` is missing
    reply.raise_for_status()                    # fails and uses `reply`, so it is skipped too
    totals.to_csv("totals.csv")                 # runs

Each statement of the user's code becomes `try: STATEMENT`, `except errors_to_skip(...): pass`. No wrong result follows
from a skipped statement: the compiler has no translation for such an action, and so for nothing that depends on it.
"""

from __future__ import annotations

import ast
import re
import sys
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import Future
from contextlib import contextmanager
from dataclasses import dataclass, field
from importlib.machinery import SourceFileLoader
from types import CodeType
from typing import Final, TypeVar
from unittest.mock import patch

from zkp_nb.stories.methods.running.refusals import record_refusal
from zkp_nb.stories.methods.running.runs import Failure
from zkp_nb.util.effects import NATIVE_CLIENTS

_NATIVE_REFUSAL: Final = re.compile(
    r"(?i)permission ?(denied|error)|operation not permitted|readonly database|unable to open database"
    r"|(resolve|translate) host|name resolution|could(n't| not) (connect|establish)|can't (connect|create)"
    r"|error sending request|dns error|network_connection|disabled by configuration"
)
"""How native libraries report that the operating system has refused a file or a socket."""

_COMPILING_DECORATOR: Final = re.compile(r"jit|vectorize|script")
"""Compilers such as Numba would not accept the added code."""

_MAX_DEPTH: Final = 6
"""Python allows only 20 nested blocks."""

_MAX_REPORTED: Final = 100
_UNFAILING: Final = (ast.Pass, ast.Break, ast.Continue, ast.Global, ast.Nonlocal)
_BLOCK_PARTS: Final = (ast.stmt, ast.ExceptHandler, ast.match_case)

_Statement = TypeVar("_Statement", bound=ast.stmt)


@dataclass
class _Skips:
    """The state of one run.

    Attributes:
        missing: the names that skipped statements would have set or changed.
        passed_on: the latest error that followed from a refusal, and was left to the caller.
        untaken: the first error that was skipped since the last call of `take_skipped_error`.
    """

    describe: Callable[[BaseException], Failure]
    failures: list[Failure] = field(default_factory=list)
    missing: set[str] = field(default_factory=set)
    passed_on: BaseException | None = None
    untaken: BaseException | None = None


_runs: list[_Skips] = []


@contextmanager
def skipping_refusals(
    is_local: Callable[[str], bool], describe: Callable[[BaseException], Failure]
) -> Iterator[list[Failure]]:
    """Collects why statements were skipped. The local modules that are imported inside it can skip them too.

    Args:
        is_local: whether a file holds the user's own code.
        describe: says why an exception stopped the script.
    """
    get_code = SourceFileLoader.get_code

    def get_skipping_code(loader: SourceFileLoader, name: str) -> CodeType | None:
        if is_local(loader.path):
            return compile_skipping(loader.get_data(loader.path), loader.path)
        return get_code(loader, name)

    # Pools and retrying decorators keep an error in a future, and may never raise it in the user's code.
    set_exception = Future.set_exception

    def set_noted_exception(future: Future[object], error: BaseException | None) -> None:
        note_error(error)
        set_exception(future, error)

    _runs.append(_Skips(describe))
    try:
        with (
            patch.object(SourceFileLoader, "get_code", get_skipping_code),
            patch.object(Future, "set_exception", set_noted_exception),
        ):
            yield _runs[-1].failures
    finally:
        _runs.pop()


def compile_skipping(source: str | bytes | ast.Module, file: str) -> CodeType:
    """Compiles a module whose statements can be skipped."""
    tree = source if isinstance(source, ast.Module) else ast.parse(source, file)
    _wrap_blocks(tree, 0, frozenset())
    return compile(tree, file, "exec", dont_inherit=True)


def errors_to_skip(
    used: tuple[str, ...], changed: tuple[str, ...], can_skip: bool
) -> tuple[type[BaseException], ...]:
    """What the handler around a failing statement catches.

    Args:
        used, changed: the names that the statement reads, and those that it sets or changes.
    """
    error = sys.exception()
    note_error()
    if not _runs or not isinstance(error, Exception | SystemExit):
        return ()
    skips = _runs[-1]
    is_exit = isinstance(error, SystemExit)
    uses_missing = not is_exit and not skips.missing.isdisjoint(used)
    if not (uses_missing or error is skips.passed_on or _follows_refusal(error)):
        return ()
    if not can_skip:
        skips.passed_on = error
        return ()
    skips.missing.update(changed)
    if skips.untaken is None:
        skips.untaken = error
    if len(skips.failures) < _MAX_REPORTED:
        skips.failures.append(skips.describe(error))
    return (BaseException,)


def note_error(error: BaseException | None = None) -> None:
    """Records an error, by default the one being handled, if it is a refusal. No audit hook sees a native one."""
    if _follows_refusal(error or sys.exception()):
        record_refusal("native")


def take_skipped_error() -> BaseException | None:
    """The first error that was skipped since the last call. The code around it has not run in full."""
    if not _runs:
        return None
    error, _runs[-1].untaken = _runs[-1].untaken, None
    return error


def _follows_refusal(error: BaseException | None) -> bool:
    """Libraries raise errors of their own in the place of the refusal."""
    seen = set()
    while error is not None and id(error) not in seen:
        seen.add(id(error))
        library = type(error).__module__.partition(".")[0]
        if (
            isinstance(error, PermissionError)
            or library in NATIVE_CLIENTS
            or _NATIVE_REFUSAL.search(str(error))
        ):
            return True
        error = error.__cause__ or error.__context__
    return False


def _wrap_blocks(node: ast.AST, depth: int, with_fallback: frozenset[str]) -> None:
    """Wraps the statements inside a node.

    Args:
        with_fallback: the names that the script's own handlers around the node set after an error.
    """
    if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef):
        if any(_COMPILING_DECORATOR.search(ast.unparse(decorator)) for decorator in node.decorator_list):
            return
        depth, with_fallback = 0, frozenset()
    for part in (*getattr(node, "handlers", ()), *getattr(node, "cases", ())):
        _wrap_blocks(part, depth, with_fallback)
        if isinstance(part, ast.ExceptHandler):  # The statement that failed may be too deep to be wrapped.
            part.body.insert(0, _located(ast.Expr(_own_call("note_error()")), part))
    for name in ("body", "orelse", "finalbody"):
        block: list[ast.stmt] = getattr(node, name, [])
        handled = with_fallback
        if isinstance(node, ast.Try) and name == "body":
            handled = with_fallback.union(_changed_names(node.handlers))
        is_elif = isinstance(node, ast.If) and name == "orelse" and list(map(type, block)) == [ast.If]
        for position, statement in enumerate(block):
            if depth < _MAX_DEPTH and not is_elif and _may_be_refused(statement):
                block[position] = _wrapped(statement, handled)
                _wrap_blocks(statement, depth + 1, handled)
            else:
                _wrap_blocks(statement, depth, handled)


def _may_be_refused(statement: ast.stmt) -> bool:
    match statement:
        case ast.ImportFrom(module="__future__") | ast.Expr(value=ast.Constant()):
            return False
        case ast.FunctionDef() | ast.AsyncFunctionDef() | ast.ClassDef():
            return False
    return not isinstance(statement, _UNFAILING)


def _wrapped(statement: ast.stmt, with_fallback: frozenset[str]) -> ast.Try:
    changed = _changed_names([statement])
    # The inner statements of a block have handlers of their own, which know best what they use.
    parts = [child for child in ast.iter_child_nodes(statement) if not isinstance(child, _BLOCK_PARTS)]
    used = {node.id for part in parts for node in ast.walk(part) if isinstance(node, ast.Name)}
    gives_value = any(isinstance(node, ast.Return) and node.value for node in ast.walk(statement))
    # Skipping a `raise` could run the code that it is meant to prevent.
    can_skip = not (gives_value or isinstance(statement, ast.Raise) or changed & with_fallback)

    call = _own_call(f"errors_to_skip({tuple(used)}, {tuple(changed)}, {can_skip})")
    wrapper = _located(ast.Try([], [ast.ExceptHandler(call, None, [ast.Pass()])], [], []), statement)
    wrapper.body = [statement]
    return wrapper


def _own_call(call: str) -> ast.expr:
    """Parses a call of a function of this module. It uses no variable, so that it also works in another process."""
    return ast.parse(f"__import__({__name__!r}, fromlist=['note_error']).{call}", mode="eval").body


def _located(statement: _Statement, original: ast.AST) -> _Statement:
    """Gives all nodes of a new statement the position of another node."""
    for node in ast.walk(statement):
        ast.copy_location(node, original)
    return statement


def _changed_names(nodes: Iterable[ast.AST]) -> set[str]:
    """The variables that some code sets, and those of which it sets a part."""
    names = set()
    for node in (inner for outer in nodes for inner in ast.walk(outer)):
        if isinstance(node, ast.alias):
            names.add(node.asname or node.name.partition(".")[0])
        elif isinstance(getattr(node, "ctx", None), ast.Store):
            target = node
            while isinstance(target, ast.Attribute | ast.Subscript):
                target = target.value
            if isinstance(target, ast.Name):
                names.add(target.id)
    return names
