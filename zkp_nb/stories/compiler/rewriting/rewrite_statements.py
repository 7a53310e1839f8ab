"""Rewrites a module so that the compiler controls its flow: each block becomes a function, which a hook calls."""

from __future__ import annotations

import ast
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from itertools import count
from typing import Final

from zkp_nb.frontends.python.evaluator import OPERATORS
from zkp_nb.stories.compiler.objects.values import HOOKS, SCRIPT_CLASS
from zkp_nb.stories.compiler.rewriting.rewrite_expressions import (
    ExpressionRewriter,
    Scope,
    hook,
    lazy,
    leaves_of,
    parameters,
    pattern_of,
)

_ARGUMENT: Final = f"{HOOKS}argument__"
_YIELDED: Final = f"{HOOKS}yielded__"
_SCOPES: Final = (ast.FunctionDef, ast.AsyncFunctionDef, ast.ClassDef)
_numbers: Final = count()


def rewrite_module(tree: ast.Module) -> ast.Module:
    """The module, with the same meaning on constants."""
    rewriter = _StatementRewriter(Scope(globals=_bound_names(tree.body)))
    rewriter.emit(ast.Call(rewriter.block(tree.body), [], []))
    return ast.fix_missing_locations(ast.Module([*_docstring(tree), *rewriter.statements], []))


def _docstring(node: ast.Module | ast.FunctionDef | ast.AsyncFunctionDef) -> list[ast.stmt]:
    return node.body[:1] if ast.get_docstring(node) is not None else []


def _own_nodes(nodes: Iterable[ast.AST]) -> Iterator[ast.AST]:
    """The nodes of one scope."""
    for node in nodes:
        yield node
        if isinstance(node, ast.comprehension):
            yield from _own_nodes([node.iter, *node.ifs])
        elif not isinstance(node, _SCOPES):
            yield from _own_nodes(ast.iter_child_nodes(node))


def _bound_names(body: Sequence[ast.stmt]) -> frozenset[str]:
    names: set[str | None] = set()
    for node in _own_nodes(body):
        if isinstance(node, ast.Name) and not isinstance(node.ctx, ast.Load):
            names.add(node.id)
        elif isinstance(node, ast.alias):
            names.add(node.asname or node.name.partition(".")[0])
        elif isinstance(node, (*_SCOPES, ast.ExceptHandler, ast.MatchAs, ast.MatchStar)):
            names.add(node.name)
        elif isinstance(node, ast.MatchMapping):
            names.add(node.rest)
    return frozenset(name for name in names if name and name != "*")


def _read(name: str) -> ast.Name:
    return ast.Name(name, ast.Load())


def _define(name: str, names: Sequence[str], body: list[ast.stmt]) -> ast.stmt:
    (definition,) = ast.parse(f"def {name}(): pass").body  # Its fields differ between versions of Python.
    assert isinstance(definition, ast.FunctionDef)
    definition.args, definition.body = parameters(names), body
    return definition


class _StatementRewriter(ExpressionRewriter):
    """Writes the statements of one block."""

    def __init__(self, scope: Scope, line: int = 1) -> None:
        super().__init__(scope)
        self.statements: list[ast.stmt] = []
        self._line = line

    def emit(self, node: ast.stmt | ast.expr) -> None:
        statement = ast.Expr(node) if isinstance(node, ast.expr) else node
        statement.lineno = statement.end_lineno = self._line
        statement.col_offset = statement.end_col_offset = 0
        self.statements.append(statement)

    def body(self, statements: Sequence[ast.stmt], target: ast.expr | None = None) -> list[ast.stmt]:
        """Rewritten statements, which first assign `_ARGUMENT` to a target."""
        inner = _StatementRewriter(self.scope, self._line)
        if target:
            inner._assign(target, _read(_ARGUMENT))
        for statement in statements:
            inner._line = statement.lineno
            if not (self.scope.is_native and inner._rewrite_native(statement)):
                inner._rewrite_statement(statement)
        return inner.statements or [ast.Pass()]

    def block(self, statements: Sequence[ast.stmt], *targets: ast.expr | None) -> ast.expr:
        """Defines a function that runs statements in this scope. With a target, it takes the value for that."""
        name = f"{HOOKS}{next(_numbers)}__"
        declarations: list[ast.stmt] = [
            declare(sorted(names))
            for declare, names in ((ast.Nonlocal, self.scope.nonlocals), (ast.Global, self.scope.globals))
            if names
        ]
        self.emit(_define(name, [_ARGUMENT] * len(targets), declarations + self.body(statements, *targets)))
        return _read(name)

    def _temporary(self, value: ast.expr) -> ast.Name:
        name = f"{HOOKS}{next(_numbers)}__"
        self.emit(ast.Assign([ast.Name(name, ast.Store())], value))
        return _read(name)

    def _assign(self, target: ast.expr, value: ast.expr) -> None:
        match target:
            case ast.Name(id=name):
                self.emit(ast.Assign([ast.Name(name, ast.Store())], hook("named", name, value)))
            case ast.Attribute(value=owner, attr=name):
                value = self._temporary(value)
                self.emit(hook("set_attribute", self.expression(owner), self.attribute_name(name), value))
            case ast.Subscript(value=owner, slice=key):
                value = self._temporary(value)
                self.emit(hook("set_item", self.expression(owner), self.expression(key), value))
            case _:
                parts = self._temporary(hook("unpack", pattern_of(target), value))
                for place, leaf in enumerate(leaves_of(target)):
                    self._assign(leaf, ast.Subscript(parts, ast.Constant(place), ast.Load()))

    def _rewrite_statement(self, node: ast.stmt) -> None:
        rewrite, block, emit = self.expression, self.block, self.emit
        match node:
            case ast.Expr(value=ast.Yield(value=value) | ast.YieldFrom(value=value)) if self.scope.is_eager:
                method = "append" if isinstance(node.value, ast.Yield) else "extend"
                emit(hook("call", ast.Attribute(_read(_YIELDED), method, ast.Load()), rewrite(value)))
            case ast.Expr(value=value):
                emit(rewrite(value))
            case (
                ast.Assign(targets=[target], value=value)
                | ast.AnnAssign(target=target, value=ast.expr() as value)
            ):
                self._assign(target, rewrite(value))
            case ast.Assign(targets=targets, value=value):
                shared = self._temporary(rewrite(value))
                for target in targets:
                    self._assign(target, shared)
            case ast.AugAssign():
                self._augment(node)
            case ast.Delete(targets=targets):
                self._delete([leaf for target in targets for leaf in leaves_of(target)])
            case ast.If(test=test, body=then, orelse=otherwise):
                lines = [side[0].lineno for side in (then, otherwise) if side]
                emit(hook("branch", rewrite(test), block(then), block(otherwise), *lines))
            case ast.For(target=target, iter=items, body=body, orelse=otherwise):
                emit(hook("for_loop", rewrite(items), block(body, target), block(otherwise)))
            case ast.While(test=test, body=body, orelse=otherwise):
                emit(hook("while_loop", lazy(rewrite(test)), block(body), block(otherwise)))
            case ast.Return(value=value):
                emit(hook("jump", "function", rewrite(value)))
            case ast.Break() | ast.Continue():
                emit(hook("jump", "loop" if isinstance(node, ast.Break) else "iteration"))
            case ast.Assert(test=test):
                emit(hook("assert_true", rewrite(test)))
            case ast.Raise(exc=error):
                emit(hook("throw", rewrite(error)))
            case ast.Try():
                self._try(node)
            case ast.With(items=[first, *others], body=body):
                inner = [ast.copy_location(ast.With(others, body), node)] if others else body
                emit(hook("within", rewrite(first.context_expr), block(inner, first.optional_vars)))
            case ast.Match():
                self._match(node)
            case ast.FunctionDef() | ast.AsyncFunctionDef():
                self._function(node)
            case ast.ClassDef():
                self._class(node)
            case ast.Import() | ast.ImportFrom():
                self._import(node)
            case ast.Global() | ast.Nonlocal() | ast.Pass() | ast.AnnAssign():
                emit(ast.Pass())
            case ast.TypeAlias():
                node.value = rewrite(node.value)
                emit(node)
            case _:
                emit(hook("refuse_statement", type(node).__name__))

    def _rewrite_native(self, node: ast.stmt) -> bool:
        """Keeps a statement that controls the flow, and requires constants for it. Says whether it is one."""
        match node:
            case ast.If() | ast.While():
                node.test = hook("constant", self.expression(node.test))
                node.body, node.orelse = self.body(node.body), self.body(node.orelse)
            case ast.For():
                node.iter = hook("constant_entries", self.expression(node.iter))
                node.body, node.orelse = self.body(node.body, node.target), self.body(node.orelse)
                node.target = ast.Name(_ARGUMENT, ast.Store())
            case ast.Try():
                node.body = self.body(node.body)
                for clause in node.handlers:
                    clause.body = self.body(clause.body)
                node.orelse, node.finalbody = (
                    node.orelse and self.body(node.orelse),
                    self.body(node.finalbody),
                )
            case ast.With():
                for item in node.items:
                    item.context_expr = hook("context_manager", self.expression(item.context_expr))
                node.body = self.body(node.body)
            case ast.Return() | ast.AnnAssign(target=ast.Name()):
                node.value = node.value and self.expression(node.value)
            case ast.Break() | ast.Continue() | ast.Global() | ast.Nonlocal():
                pass
            case _:
                return False
        self.emit(node)
        return True

    def _augment(self, node: ast.AugAssign) -> None:
        operator, target = OPERATORS[type(node.op)], node.target
        if isinstance(target, ast.Name):
            self._assign(
                target, hook("augment", operator, self.expression(target), self.expression(node.value))
            )
            return
        owner = self._temporary(self.expression(target.value))
        if isinstance(target, ast.Attribute):
            kind, key = "attribute", self._temporary(ast.Constant(self.attribute_name(target.attr)))
        else:
            kind, key = "item", self._temporary(hook("existing_key", owner, self.expression(target.slice)))
        value = hook("augment", operator, hook(kind, owner, key), self.expression(node.value))
        self.emit(hook(f"set_{kind}", owner, key, value))

    def _delete(self, targets: Sequence[ast.expr]) -> None:
        for target in targets:
            if isinstance(target, ast.Subscript):
                self.emit(hook("delete_item", self.expression(target.value), self.expression(target.slice)))
            elif isinstance(target, ast.Attribute):
                name = self.attribute_name(target.attr)
                self.emit(hook("call", _read("delattr"), self.expression(target.value), name))
            else:
                self.emit(ast.Delete([target]))

    def _try(self, node: ast.Try) -> None:
        clauses = []
        for handler in node.handlers:
            target = ast.Name(handler.name, ast.Store()) if handler.name else None
            types = lazy(self.expression(handler.type))
            clauses.append(ast.Tuple([types, self.block(handler.body, target)], ast.Load()))
        attempt = hook("attempt", self.block(node.body), self.block(node.orelse), *clauses)
        self.emit(
            hook("with_cleanup", lazy(attempt), self.block(node.finalbody)) if node.finalbody else attempt
        )

    def _match(self, node: ast.Match) -> None:
        """Patterns of plain values become an `if`, so that their subject may depend on the data."""
        subject = self._temporary(self.expression(node.subject))
        tests = [_test_of(subject, case.pattern) for case in node.cases]
        if all(tests):
            chain: list[ast.stmt] = []
            for case, test in zip(node.cases[::-1], filter(None, tests[::-1]), strict=True):
                condition = ast.BoolOp(ast.And(), [test, case.guard]) if case.guard else test
                branch = ast.copy_location(ast.If(condition, case.body, chain), case.pattern)
                chain = [ast.fix_missing_locations(branch)]
            self.statements += self.body(chain)
            return
        node.subject = hook("constant", subject)
        for case in node.cases:
            case.guard = case.guard and hook("constant", self.expression(case.guard))
            case.body = self.body(case.body)
        self.emit(node)

    def _function(self, node: ast.FunctionDef | ast.AsyncFunctionDef) -> None:
        own = [*_own_nodes(node.body)]
        yields = [part for part in own if isinstance(part, ast.Yield | ast.YieldFrom)]
        statements = [part.value for part in own if isinstance(part, ast.Expr)]
        is_lazy = bool(node.decorator_list) or any(isinstance(part, ast.While) for part in own)
        is_eager = bool(yields) and not is_lazy and all(part in statements for part in yields)
        declared = {
            kind: frozenset(name for part in own if isinstance(part, kind) for name in part.names)
            for kind in (ast.Global, ast.Nonlocal)
        }
        names = [part.arg for part in ast.iter_child_nodes(node.args) if isinstance(part, ast.arg)]
        local = _bound_names(node.body).union(names, [_YIELDED] * is_eager).difference(*declared.values())
        scope = replace(
            self.scope, nonlocals=local | declared[ast.Nonlocal], globals=declared[ast.Global], is_eager=is_eager,
            is_native=isinstance(node, ast.AsyncFunctionDef) or (bool(yields) and not is_eager),
            receiver=names[0] if names and self.scope.class_name else "",
        )  # fmt: skip
        inner = _StatementRewriter(scope, node.lineno)
        # A bare annotation makes a name local, which the blocks' `nonlocal` needs.
        for name in sorted(local):
            inner.emit(ast.AnnAssign(ast.Name(name, ast.Store()), ast.Constant(None), None, 1))
        if scope.is_native:
            inner.statements += inner.body(node.body)
        elif is_eager:
            inner._assign(_read(_YIELDED), hook("collect", "generator", ast.List([], ast.Load())))
            inner.emit(hook("function", inner.block(node.body)))
            inner.emit(ast.Return(_read(_YIELDED)))
        else:
            inner.emit(ast.Return(hook("function", inner.block(node.body))))
        node.body = [*_docstring(node), *inner.statements]
        self.rewrite_defaults(node.args)
        self._decorate(node)

    def _class(self, node: ast.ClassDef) -> None:
        inner = _StatementRewriter(Scope(is_native=True, class_name=node.name), node.lineno)
        node.bases = [hook("base_class", self.expression(base)) for base in node.bases]
        node.body = [
            *inner.body(node.body),
            ast.Assign([ast.Name(SCRIPT_CLASS, ast.Store())], ast.Constant(True)),
        ]
        self._decorate(node)

    def _decorate(self, node: ast.FunctionDef | ast.AsyncFunctionDef | ast.ClassDef) -> None:
        node.decorator_list = [hook("decorator", self.expression(it)) for it in node.decorator_list]
        self.emit(node)

    def _import(self, node: ast.Import | ast.ImportFrom) -> None:
        for alias in node.names:
            name = alias.asname or alias.name.partition(".")[0]
            if isinstance(node, ast.Import):
                self.emit(value := hook("import_module", alias.name))
                value = value if alias.asname else hook("import_module", name)
            else:
                value = hook("import_from", "." * node.level + (node.module or ""), alias.name)
            self.emit(value if name == "*" else ast.Assign([ast.Name(name, ast.Store())], value))


def _test_of(subject: ast.Name, pattern: ast.pattern) -> ast.expr | None:
    match pattern:
        case ast.MatchValue(value=value):
            return ast.Compare(subject, [ast.Eq()], [value])
        case ast.MatchAs(pattern=None, name=None):
            return ast.Constant(True)
        case ast.MatchOr(patterns=patterns):
            tests = [test for part in patterns if (test := _test_of(subject, part))]
            return ast.BoolOp(ast.Or(), tests) if len(tests) == len(patterns) else None
    return None
