"""Runs statements. One that cannot be followed makes what it assigns `Unknown`."""

from __future__ import annotations

import ast
from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import partial
from operator import delitem
from typing import Any

from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.frontends.python.branches import fails, in_a_row_function, is_rejoining
from zkp_nb.frontends.python.evaluator import OPERATORS, Evaluator, TooLong, operated, rejoined
from zkp_nb.frontends.python.libraries import Library
from zkp_nb.frontends.python.scopes import Class, Scope
from zkp_nb.frontends.python.slicing import changed_by
from zkp_nb.frontends.symbolic import Symbolic, Unknown


class _Jump(BaseException):
    """`return`, `break` or `continue`, by the class of its node."""

    def __init__(self, kind: type[ast.stmt], value: Any = None) -> None:
        self.kind, self.value = kind, value


class _Added(list[Any]):
    """What one iteration of a loop over rows appends to a list. Unlike a plain list, merging never replaces it."""


class Interpreter:
    """One run of some statements.

    Args:
        guesses: the outcomes to assume for the first conditions that depend on the data; true for all later ones.

    Attributes:
        guessed: how many such conditions there were.
    """

    def __init__(self, evaluator: Evaluator, guesses: Sequence[bool] = ()) -> None:
        self._evaluator, self._guesses = evaluator, guesses
        self.globals, self.guessed = Scope(), 0
        evaluator.run_body = self._returned

    def run(self, statement: ast.stmt) -> None:
        """Runs a statement of a cell."""
        self._evaluator.steps = 0
        try:
            self._block([statement], self.globals)
        except TooLong, _Jump, RecursionError:
            self._give_up(statement, self.globals, Unsupported("It takes too many steps to follow."))

    def _block(self, body: Sequence[ast.stmt], scope: Scope) -> None:
        for statement in body:
            try:
                if is_rejoining() and _may_branch(statement):
                    _merged(partial(self._statement, statement, scope), scope)
                else:
                    self._statement(statement, scope)
            except Exception as error:
                if scope.outer is not None and any(
                    isinstance(each, ast.Return) for each in ast.walk(statement)
                ):
                    raise  # the call has no known result
                self._give_up(statement, scope, error)

    def _give_up(self, statement: ast.stmt, scope: Scope, error: BaseException) -> None:
        unknown = self._evaluator.unknown(statement, error)
        self._evaluator.steps = 0
        for node in ast.walk(statement):
            if isinstance(node, (ast.Name, ast.Subscript, ast.Attribute)) and isinstance(node.ctx, ast.Store):
                self._evaluator.assign(node, unknown, scope)
        for name in _shortened_in_place(statement):
            self._evaluator.forget(ast.Name(name), scope, unknown)

    def _statement(self, statement: ast.stmt, scope: Scope) -> None:
        evaluator = self._evaluator
        match statement:
            case ast.Expr(value=value):
                if isinstance(found := evaluator.value(value, scope), Unknown):
                    for changed in changed_by(value):
                        evaluator.forget(changed, scope, found)
            case ast.Assign(targets=targets, value=value):
                evaluator.expect(targets[0])
                found = evaluator.value(value, scope)
                for target in targets:
                    evaluator.assign(target, found, scope)
            case ast.AnnAssign(target=target, value=ast.expr() as value):
                evaluator.assign(target, evaluator.value(value, scope), scope)
            case ast.AugAssign(target=target, op=op, value=value):
                sides = evaluator.value(target, scope), evaluator.value(value, scope)
                evaluator.assign(target, operated(f"i{OPERATORS[type(op)]}", *sides), scope)
            case ast.Delete(targets=targets):
                for target in targets:
                    self._delete(target, scope)
            case ast.If(test=test, body=body, orelse=orelse):
                if self._holds(test, scope):
                    self._block(body, scope)
                elif is_rejoining() and len(orelse) == 1:  # An `elif` is merged with its `if`.
                    self._statement(orelse[0], scope)
                else:
                    self._block(orelse, scope)
            case ast.For():
                self._loop(statement, scope)
            case ast.While(test=test, body=body):
                while evaluator.value(test, scope) and self._turn(body, scope):
                    pass
            case ast.With(items=items, body=body):
                for item in items:
                    if item.optional_vars:
                        evaluator.assign(item.optional_vars, evaluator.value(item.context_expr, scope), scope)
                self._block(body, scope)
            case ast.Try(body=body, handlers=handlers, orelse=orelse, finalbody=final):
                failed = bool(handlers) and fails(lambda: self._block(body, scope))
                self._block(
                    [*(handlers[0].body if failed else orelse), *final] if handlers else [*body, *final],
                    scope,
                )
            case ast.FunctionDef(name=name, args=spec, body=body):
                scope.set(
                    name, evaluator.function(name, spec, scope, lambda inner: self._returned(body, inner))
                )
            case ast.ClassDef():
                scope.set(statement.name, self._class(statement, scope))
            case ast.Import(names=names):
                for each in names:
                    package = each.name.partition(".")[0]
                    scope.set(each.asname or package, Library(each.name if each.asname else package))
            case ast.ImportFrom(module=module, names=names):
                for each in names:
                    scope.set(each.asname or each.name, Library(module or "").member(each.name))
            case ast.Global(names=declared):
                scope.declared_global.update(declared)
            case ast.Return(value=result):
                raise _Jump(ast.Return, result and evaluator.value(result, scope))
            case ast.Break() | ast.Continue():
                raise _Jump(type(statement))
            case ast.Raise() if scope.outer is not None:
                raise _Jump(ast.Return)  # no row took this path, or the cell would have failed
            case ast.Match() | ast.Nonlocal():
                raise Unsupported("This statement is not supported.")

    def _holds(self, test: ast.expr, scope: Scope) -> bool:
        """A plan is checked against the data, so a condition that cannot be evaluated may be guessed."""
        value = self._evaluator.value(test, scope)
        try:
            return bool(value)
        except Unsupported:
            if in_a_row_function():
                raise
        return self.guess()

    def guess(self) -> bool:
        """The next of the assumed outcomes."""
        self.guessed += 1
        return self._guesses[self.guessed - 1] if self.guessed <= len(self._guesses) else True

    def _loop(self, loop: ast.For, scope: Scope) -> None:
        self._evaluator.expect(loop.target)
        source = self._evaluator.value(loop.iter, scope)
        if isinstance(source, Symbolic) and source.is_over_rows():
            self._loop_over_rows(loop, source, scope)
            return
        # A stand-in may branch on whether it has another item, which a loop that ends early need not ask.
        is_lazy = isinstance(source, Symbolic) and in_a_row_function()
        for item in source if is_lazy else self._evaluator.items(source):
            self._evaluator.assign(loop.target, item, scope)
            if not self._turn(loop.body, scope):
                return
        self._block(loop.orelse, scope)

    def _loop_over_rows(self, loop: ast.For, source: Symbolic, scope: Scope) -> None:
        """Follows a loop that appends to lists, adds to totals, assigns cells or drops rows. All else is unknown."""
        unknown = self._evaluator.unknown(loop, Unsupported("The loop carries a value from row to row."))
        bound, appended, assigned = set[str](), dict[str, Any](), dict[str, Any]()
        for node in ast.walk(loop):
            match node:
                case ast.Name(id=name, ctx=ast.Store()):
                    bound.add(name)
                case ast.Call(func=ast.Attribute(value=ast.Name(id=name), attr="append")):
                    appended[name] = scope.holder(name).values.get(name)
                case ast.Subscript(value=base, ctx=ast.Store()) | ast.Attribute(value=base, ctx=ast.Store()):
                    name = ast.unparse(base).partition("[")[0].partition(".")[0]
                    assigned[name] = scope.holder(name).values.get(name)
        for name in _shortened_in_place(loop):
            assigned[name] = scope.holder(name).values.get(name)
        for name in _shortened_in(loop):
            if isinstance(frame := scope.holder(name).values.get(name), Symbolic) and hasattr(
                type(frame), "drop"
            ):
                bound.discard(name)
                # The loop rebinds the variable, so other names of the frame must keep their rows.
                assigned[name] = frame.copy()
                scope.set(name, assigned[name])
        lists = [
            name for name, it in appended.items() if name not in bound and isinstance(it, list) and not it
        ]
        frames = {name: it for name, it in assigned.items() if name not in bound and isinstance(it, Symbolic)}
        starts = {name: scope.holder(name).values.get(name) for name in _totals_in(loop)}
        starts = {name: start for name, start in starts.items() if type(start) in (int, float)}

        def forget(names: Iterable[str]) -> None:
            for name in names:
                (scope if name in bound else scope.holder(name)).set(name, unknown)

        def turn(item: Any) -> list[list[Any]]:
            forget(bound)
            added: list[list[Any]] = [_Added() for _ in lists]
            for name, each in zip(lists, added, strict=True):
                scope.holder(name).set(name, each)
            for name in starts:
                scope.set(name, 0)
            self._evaluator.assign(loop.target, item, scope)
            self._turn(loop.body, scope)
            for name in frames.keys() & {*_shortened_in(loop), *_shortened_in_place(loop)}:
                _keep_in_variable(name, frames[name], scope.holder(name))
            return [*added, *([scope.holder(name).values[name]] for name in starts)]

        try:
            made = source.for_each(turn, list(frames.values()))
        finally:
            forget({*bound, *appended, *assigned} - frames.keys())
        for name, each in zip(lists, made, strict=False):
            scope.holder(name).set(name, each)
        for (name, start), terms in zip(starts.items(), made[len(lists) :], strict=True):
            total = terms.as_argument_of("sum")
            scope.set(name, total + start if start else total)

    def _turn(self, body: Sequence[ast.stmt], scope: Scope) -> bool:
        """Runs the body of a loop, and says whether the loop goes on."""
        if is_rejoining() and _contains(body, ast.Continue):
            return bool(_merged(partial(self._plain_turn, body, scope), scope))
        return self._plain_turn(body, scope)

    def _plain_turn(self, body: Sequence[ast.stmt], scope: Scope) -> bool:
        try:
            self._block(body, scope)
        except _Jump as jump:
            if jump.kind is ast.Return:
                raise
            return jump.kind is ast.Continue
        return True

    def _returned(self, body: Sequence[ast.stmt], scope: Scope) -> Any:
        if any(isinstance(node, (ast.Yield, ast.YieldFrom)) for each in body for node in ast.walk(each)):
            return Unknown("Generator functions are not supported.")
        try:
            self._block(body, scope)
        except _Jump as jump:
            return jump.value
        return None

    def _delete(self, target: ast.expr, scope: Scope) -> None:
        value = self._evaluator.value
        if isinstance(target, ast.Subscript):
            self._evaluator.change(
                target, scope, lambda: delitem(value(target.value, scope), value(target.slice, scope))
            )

    def _class(self, node: ast.ClassDef, scope: Scope) -> Class:
        body = Scope(scope)
        for base in (self._evaluator.value(each, scope) for each in reversed(node.bases)):
            body.values |= vars(base)["_members"] if isinstance(base, Class) else {}
        self._block(node.body, body)
        fields = [ast.unparse(each.target) for each in node.body if isinstance(each, ast.AnnAssign)]
        return Class(body.values | {"__fields__": fields, "__name__": node.name})


def _may_branch(statement: ast.stmt) -> bool:
    """Whether paths that part in a statement can meet at its end, and no sooner."""
    if isinstance(statement, ast.For | ast.While):
        return _contains(statement.body, ast.Break)
    return isinstance(statement, ast.If | ast.Try)


def _contains(body: Sequence[ast.stmt], kind: type[ast.stmt]) -> bool:
    return any(isinstance(node, kind) for statement in body for node in ast.walk(statement))


def _merged(run: Callable[[], Any], scope: Scope) -> Any:
    """Runs statements, and merges the paths that leave them in the same way."""

    def ending() -> tuple[type[ast.stmt] | None, Any]:
        try:
            return None, run()
        except _Jump as jump:
            return jump.kind, jump.value

    kind, value = rejoined(ending, scope)
    if kind:
        raise _Jump(kind, value)
    return value


def _keep_in_variable(name: str, frame: Symbolic, scope: Scope) -> None:
    """After `df = df.drop(label)` in a turn, gives the new value to the stand-in that the loop follows."""
    value = scope.values[name]
    if isinstance(value, Unknown):
        raise Unsupported(value.reason)
    if value is not frame:
        frame.become(value)
        scope.values[name] = frame


def _shortened_in_place(statement: ast.stmt) -> Iterator[str]:
    """The variables from which a statement drops rows with `inplace`."""
    for node in ast.walk(statement):
        match node:
            case ast.Call(func=ast.Attribute(value=ast.Name(id=name), attr="drop"), keywords=words):
                options = {word.arg: ast.unparse(word.value) for word in words}
                drops_columns = "columns" in options or options.get("axis") in ("1", "'columns'")
                if options.get("inplace") == "True" and not drops_columns:
                    yield name


def _shortened_in(loop: ast.For) -> Iterator[str]:
    """The variables that a loop assigns as in `df = df.drop(label)`."""
    for node in ast.walk(loop):
        match node:
            case ast.Assign(
                targets=[ast.Name(id=name)],
                value=ast.Call(func=ast.Attribute(value=ast.Name(id=owner), attr="drop")),
            ) if name == owner:
                yield name


def _totals_in(loop: ast.For) -> list[str]:
    """The variables that a loop uses only with `+=` and `-=`, if it visits every row."""
    nodes = [*ast.walk(loop)]
    if any(isinstance(node, ast.Break | ast.Return) for node in nodes):
        return []
    targets = {
        node.target
        for node in nodes
        if isinstance(node, ast.AugAssign) and isinstance(node.op, ast.Add | ast.Sub)
    }
    names = [node for node in nodes if isinstance(node, ast.Name)]
    return sorted({name.id for name in names} - {name.id for name in names if name not in targets})
