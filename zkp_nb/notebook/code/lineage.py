"""Finds the values from which a cell's code derived each variable.

A walk over the syntax tree that follows assignments in order. Within a cell a variable may hold several
values; only two can be looked at: the one from before the cell and the one after it. A value in between
stands for what it was made from. So `a["x"] = 1; b = a[a.x > 0]` makes `b` from `a` after the cell, and
`t = a.head(); t = t.query("x > 0")` makes `t` from `a`.

The analysis is a heuristic. Whether a frame really came from another one is decided by the data.
"""

from __future__ import annotations

import ast
import dis
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import lru_cache
from types import CodeType, FunctionType
from typing import Any, Final, Literal

from zkp_nb.frontends.python.files import statements_of
from zkp_nb.frontends.python.slicing import edited_by, loaded_by, outside_functions, written_by
from zkp_nb.util.graphs import reachable

Moment = Literal["before", "after"]
Ref = tuple[str, Moment]
"""A variable's value before or after the cell."""


@dataclass(frozen=True)
class Made:
    """What a variable's value after the cell was made from.

    Attributes:
        sources: values that went into it.
        code: the statements that made it, in order.
    """

    sources: frozenset[Ref]
    code: str


_DEFINITIONS: Final = (ast.FunctionDef, ast.AsyncFunctionDef, ast.ClassDef)


def globals_read(variables: Mapping[str, Any], name: str) -> Collection[str]:
    """The global variables that a notebook's function reads, or the methods of its class; otherwise none."""
    value = variables.get(name)
    if type(value) is FunctionType:
        return _globals_of_code(value.__code__) if value.__module__ == "__main__" else ()
    kind = value if issubclass(type(value), type) else type(value)
    if getattr(kind, "__module__", "") != "__main__":
        return ()
    members = (getattr(member, "__func__", member) for member in vars(kind).values())
    methods = (member for member in members if type(member) is FunctionType)
    return tuple(dict.fromkeys(read for method in methods for read in _globals_of_code(method.__code__)))


@lru_cache(maxsize=1024)
def _globals_of_code(code: CodeType) -> tuple[str, ...]:
    names = [
        step.argval for step in dis.get_instructions(code) if step.opname in ("LOAD_GLOBAL", "LOAD_NAME")
    ]
    for constant in code.co_consts:
        if isinstance(constant, CodeType):
            names += _globals_of_code(constant)
    return tuple(dict.fromkeys(names))


def loop_variables(code: str) -> set[str]:
    """Names that the loops of a cell bind: each turn gives them another value, which may have a name of its own."""
    return set[str]().union(*map(_looped, statements_of(code)))


def _looped(statement: ast.stmt) -> set[str]:
    targets = (node.target for node in ast.walk(statement) if isinstance(node, ast.For))
    return {node.id for target in targets for node in ast.walk(target) if isinstance(node, ast.Name)}


def read_cell(
    code: str,
    globals_of: Callable[[str], Collection[str]] = lambda name: (),
    touched: Collection[str] = (),
    failed_at: int | None = None,
    reads: Mapping[str, int] | None = None,
) -> Mapping[str, Made]:
    """What each variable that a cell assigns or edits was made from.

    Args:
        code: plain Python, magics transformed. Code that cannot be parsed makes nothing.
        globals_of: names of the global variables that a function of the user's reads.
        touched: variables whose content is known to have changed although no statement names them as a
            target, such as arguments that a function edits; they count as edited where they are mentioned.
        failed_at: line at which the cell raised; what stands below did not run.
        reads: names for the tables that the cell read from files, each with its line. They count as variables.
    """
    body = statements_of(code)
    if failed_at is not None:
        body = [statement for statement in body if statement.lineno <= failed_at]
    return _Walk(body, globals_of, touched, reads).made()


def read_statements(
    code: str, globals_of: Callable[[str], Collection[str]]
) -> Iterator[tuple[ast.stmt, Mapping[str, Made]]]:
    """Each statement of a cell, with the earlier values from which it derived each variable."""
    for statement in statements_of(code):
        yield statement, _Walk([statement], globals_of, ()).made()


class _Walk:
    def __init__(
        self,
        body: Sequence[ast.stmt],
        globals_of: Callable[[str], Collection[str]],
        touched: Collection[str],
        reads: Mapping[str, int] | None = None,
    ) -> None:
        self._reads = reads or {}
        self._body = body
        self._globals_of = globals_of
        self._state: dict[str, frozenset[Ref]] = {}
        self._code: dict[str, tuple[str, ...]] = {}
        written = [*map(written_by, body)]
        self._touched = set(touched).difference(*written)
        self._writes = [
            set[str]() if isinstance(each, _DEFINITIONS) else names | (self._touched & loaded_by(each))
            for each, names in zip(body, written, strict=True)
        ]

    def made(self) -> dict[str, Made]:
        last = {name: position for position, names in enumerate(self._writes) for name in names}
        found: dict[str, Made] = {}
        for position, statement in enumerate(self._body):
            self._statement(statement)
            # Frames before the names that a loop gives them, which may have come from each of those looped over.
            looped = _looped(statement)
            for name in sorted(self._writes[position] - looped) + sorted(self._writes[position] & looped):
                if name not in self._state:  # a name set inside an expression
                    self._write(name, self._read(statement), statement)
                if last[name] == position:
                    found[name] = Made(self._state[name], "\n".join(self._code.get(name, ())))
                    self._state[name] = frozenset({(name, "after")})
        return found

    def _of(self, name: str) -> frozenset[Ref]:
        return self._state.get(name, frozenset({(name, "before")}))

    def _read(self, *nodes: ast.AST | None) -> frozenset[Ref]:
        names = [name for node in nodes if node is not None for name in loaded_by(node)]
        calls = [
            each
            for node in nodes
            if node and self._reads
            for each in ast.walk(node)
            if isinstance(each, ast.Call)
        ]
        names += (
            name
            for name, line in self._reads.items()
            if any(it.lineno <= line <= (it.end_lineno or 0) for it in calls)
        )
        return frozenset().union(*map(self._of, reachable(names, self._globals_of)))

    def _write(self, name: str, sources: frozenset[Ref], statement: ast.stmt, *, edit: bool = False) -> None:
        code = ast.unparse(statement)
        before = self._code.get(name, ())
        self._state[name] = sources | self._of(name) if edit else sources
        self._code[name] = before if code in before else (*before, code)

    def _statement(self, statement: ast.stmt) -> None:
        match statement:
            case ast.Assign(targets=targets, value=value):
                for name in edited_by(value):  # as in `X = scaler.fit_transform(train)`
                    self._write(name, self._read(value), statement, edit=True)
                for target in targets:
                    self._assign(target, value, statement)
            case ast.AnnAssign(target=target, value=value) if value is not None:
                self._assign(target, value, statement)
            case ast.For(target=target, iter=over, body=body, orelse=orelse):
                for name in written_by(ast.Assign([target], over)):
                    self._write(name, self._read(over), statement)
                # A second round lets what one round made flow into the next.
                self._block([*body, *body, *orelse])
                # A counter comes from what is looped over, though `n += 1` does not name that.
                for node in outside_functions(statement):
                    if isinstance(node, ast.AugAssign) and isinstance(node.target, ast.Name):
                        self._write(node.target.id, self._read(over), statement, edit=True)
            case ast.While(body=body, orelse=orelse):
                self._block([*body, *body, *orelse])
            case ast.If(body=body, orelse=orelse):
                self._branches(body, orelse)
            case ast.Match(subject=subject, cases=cases):
                for case in cases:
                    for name in written_by(case.pattern):
                        self._write(name, self._read(subject), statement)
                    self._branches(case.body, [])
            case ast.With(items=items, body=body):
                for item in items:
                    if item.optional_vars is not None:
                        self._assign(item.optional_vars, item.context_expr, statement)
                self._block(body)
            case ast.Try(body=body, handlers=handlers, orelse=orelse, finalbody=final):
                self._block([*body, *orelse])
                for handler in handlers:
                    self._branches(handler.body, [])
                self._block(final)
            case ast.FunctionDef() | ast.AsyncFunctionDef() | ast.ClassDef():
                return
            case _:
                for name in written_by(statement):
                    edit = name in edited_by(statement)
                    self._write(name, self._read(statement), statement, edit=edit)
        for name in self._touched & loaded_by(statement):
            self._write(name, frozenset(), statement, edit=True)

    def _block(self, body: Sequence[ast.stmt]) -> None:
        for statement in body:
            self._statement(statement)

    def _branches(self, first: Sequence[ast.stmt], second: Sequence[ast.stmt]) -> None:
        start = dict(self._state)
        self._block(first)
        one = self._state
        self._state = start
        self._block(second)
        other = self._state
        untouched = {name: frozenset[Ref]({(name, "before")}) for name in {*one, *other}}
        self._state = {
            name: one.get(name, alone) | other.get(name, alone) for name, alone in untouched.items()
        }

    def _assign(self, target: ast.expr, value: ast.expr, statement: ast.stmt) -> None:
        if isinstance(target, (ast.Tuple, ast.List)):
            values: Sequence[ast.expr] = [value] * len(target.elts)
            if isinstance(value, (ast.Tuple, ast.List)) and len(value.elts) == len(target.elts):
                values = value.elts
            sources = [self._read(each) for each in values]
            for each, source in zip(target.elts, sources, strict=True):
                for name in written_by(ast.Assign([each], value)):
                    self._write(name, source, statement)
            return
        if isinstance(target, ast.Starred):
            target = target.value
        # A plain name gets a new value; df["x"], df.loc[...] and df.x edit the one that is there.
        edit = not isinstance(target, ast.Name)
        for name in written_by(target):
            self._write(name, self._read(value, *([target] if edit else [])), statement, edit=edit)
