"""Rewrites each operation in an expression as a call of a hook, which knows constants, stand-ins and unknown values."""

from __future__ import annotations

import ast
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field, replace
from typing import Final, TypeAlias

from zkp_nb.frontends.python.evaluator import OPERATORS
from zkp_nb.stories.compiler.conventions.cut_points import CUT
from zkp_nb.stories.compiler.objects.values import HOOKS

_COMPARISONS: Final = {**OPERATORS, ast.In: "in", ast.NotIn: "not in", ast.Is: "is", ast.IsNot: "is not"}

Pattern: TypeAlias = "str | tuple[Pattern, ...]"
"""The shape of an assignment's target: "" for one value, "*" for a starred one, or a tuple of patterns."""


@dataclass(frozen=True)
class Scope:
    """Where code stands.

    Attributes:
        is_native: its blocks cannot become functions, as in a class or a coroutine, so it cannot branch on the data.
        is_eager: it is a generator that is computed at once.
        receiver: the first parameter of the enclosing method, for `super()`.
    """

    nonlocals: frozenset[str] = field(default_factory=frozenset)
    globals: frozenset[str] = field(default_factory=frozenset)
    is_native: bool = False
    is_eager: bool = False
    class_name: str = ""
    receiver: str = ""


def hook(name: str, *args: ast.expr | str | int | Pattern | None) -> ast.Call:
    """A call of the function of that name in `hooks`."""
    nodes = [arg if isinstance(arg, ast.expr) else ast.Constant(arg) for arg in args]  # type: ignore[arg-type]
    return ast.Call(ast.Attribute(ast.Name(HOOKS, ast.Load()), name, ast.Load()), nodes, [])


def parameters(names: Sequence[str]) -> ast.arguments:
    """Plain positional parameters."""
    return ast.arguments([], [ast.arg(name) for name in names], None, [], [], None, [])


def lazy(body: ast.expr, *names: str) -> ast.Lambda:
    """An expression as a function."""
    return ast.Lambda(parameters(names), body)


def pattern_of(target: ast.expr) -> Pattern:
    """The shape of a target."""
    if isinstance(target, ast.Tuple | ast.List):
        return tuple(map(pattern_of, target.elts))
    return "*" if isinstance(target, ast.Starred) else ""


def leaves_of(target: ast.expr) -> Iterator[ast.expr]:
    """The single targets in a target, from left to right."""
    if isinstance(target, ast.Tuple | ast.List):
        for part in target.elts:
            yield from leaves_of(part)
    else:
        yield target.value if isinstance(target, ast.Starred) else target


class ExpressionRewriter:
    """Rewrites the expressions of one scope."""

    def __init__(self, scope: Scope) -> None:
        self.scope = scope

    def expression(self, node: ast.expr | None) -> ast.expr:
        """The rewritten expression, on the line that a traceback would name."""
        if node is None:
            return ast.Constant(None)
        named = node.func if isinstance(node, ast.Call) else node
        line = named.end_lineno if isinstance(named, ast.Attribute) else node.lineno
        rewritten = self._rewrite(node)
        rewritten.lineno = rewritten.end_lineno = line or node.lineno
        rewritten.col_offset = rewritten.end_col_offset = 0
        return rewritten

    def attribute_name(self, name: str) -> str:
        """The name with Python's mangling of private attributes."""
        is_private = name.startswith("__") and not name.endswith("__") and self.scope.class_name
        return f"_{self.scope.class_name.lstrip('_')}{name}" if is_private else name

    def rewrite_defaults(self, signature: ast.arguments) -> None:
        """Rewrites the default values of a function's parameters in place."""
        signature.defaults = [*map(self.expression, signature.defaults)]
        signature.kw_defaults = [default and self.expression(default) for default in signature.kw_defaults]

    def _rewrite(self, node: ast.expr) -> ast.expr:
        rewrite, is_native = self.expression, self.scope.is_native
        match node:
            case ast.Name(id=name):
                return hook("load", ast.Name(name, ast.Load()))
            case ast.Attribute(value=owner, attr=name):
                return hook("attribute", rewrite(owner), self.attribute_name(name))
            case ast.Subscript(value=owner, slice=key):
                return hook("item", rewrite(owner), rewrite(key))
            case ast.Slice(lower=lower, upper=upper, step=step):
                return hook("make_slice", *map(rewrite, (lower, upper, step)))
            case ast.Call(func=ast.Name(id="super"), args=[]) if self.scope.receiver:
                return ast.Call(
                    node.func, [ast.Name(it, ast.Load()) for it in ("__class__", self.scope.receiver)], []
                )
            case ast.Call(func=ast.Name(id=name), args=[value, site]) if name == CUT:
                return ast.Call(node.func, [rewrite(value), site], [])
            case ast.Call(func=function, args=args, keywords=keywords):
                called = hook("call", rewrite(function), *map(rewrite, args))
                for keyword in keywords:
                    argument = rewrite(keyword.value)
                    called.keywords.append(
                        ast.keyword(keyword.arg, argument if keyword.arg else hook("keywords", argument))
                    )
                return called
            case ast.Starred(value=value):
                return ast.Starred(hook("entries_of", rewrite(value)), ast.Load())
            case ast.UnaryOp(op=ast.Not(), operand=operand):
                return hook("logical_not", rewrite(operand))
            case ast.UnaryOp(op=operator, operand=operand):
                return hook("operate", OPERATORS[type(operator)], rewrite(operand))
            case ast.BinOp(left=left, op=operator, right=right):
                return hook("operate", OPERATORS[type(operator)], rewrite(left), rewrite(right))
            case ast.BoolOp(op=operator, values=[*firsts, last]) if is_native:
                return ast.BoolOp(
                    operator, [*(hook("constant", rewrite(it)) for it in firsts), rewrite(last)]
                )
            case ast.BoolOp(op=operator, values=values):
                return hook("logic", isinstance(operator, ast.Or), *(lazy(rewrite(it)) for it in values))
            case ast.IfExp(test=test, body=then, orelse=otherwise) if is_native:
                return ast.IfExp(hook("constant", rewrite(test)), rewrite(then), rewrite(otherwise))
            case ast.IfExp(test=test, body=then, orelse=otherwise):
                return hook("branch", rewrite(test), lazy(rewrite(then)), lazy(rewrite(otherwise)))
            case ast.Compare(left=left, ops=operators, comparators=[right, *others]):
                names = tuple(_COMPARISONS[type(operator)] for operator in operators)
                return hook(
                    "compare", names, rewrite(left), rewrite(right), *(lazy(rewrite(it)) for it in others)
                )
            case ast.List(elts=parts) | ast.Tuple(elts=parts):
                return type(node)([*map(rewrite, parts)], ast.Load())
            case ast.Set(elts=parts):
                return hook("collect", "set", ast.List([*map(rewrite, parts)], ast.Load()))
            case ast.Dict(keys=keys, values=values):
                pairs = [
                    ast.Tuple([rewrite(key), rewrite(value)], ast.Load())
                    if key
                    else ast.Starred(hook("pairs_of", rewrite(value)), ast.Load())
                    for key, value in zip(keys, values, strict=True)
                ]
                return hook("collect", "dict", ast.List([*pairs], ast.Load()))
            case ast.ListComp() | ast.SetComp() | ast.GeneratorExp():
                kind = {ast.ListComp: "list", ast.SetComp: "set", ast.GeneratorExp: "generator"}[type(node)]
                return hook("collect", kind, self._comprehension(node.generators, node.elt))
            case ast.DictComp(key=mapping, value=None, generators=loops):
                items = ast.Call(ast.Attribute(mapping, "items", ast.Load()), [], [])
                unpacked = ast.fix_missing_locations(ast.copy_location(ast.Starred(items, ast.Load()), node))
                return hook("collect", "dict", self._comprehension(loops, unpacked))
            case ast.DictComp(key=key, value=ast.expr() as value, generators=loops):
                pair = ast.copy_location(ast.Tuple([key, value], ast.Load()), node)
                return hook("collect", "dict", self._comprehension(loops, pair))
            case ast.Lambda(args=signature, body=body):
                self.rewrite_defaults(signature)
                return ast.Lambda(signature, hook("function", lazy(self._inner().expression(body))))
            case ast.JoinedStr(values=parts):
                return hook("join_strings", *map(rewrite, parts))
            case ast.FormattedValue(value=value, conversion=conversion, format_spec=spec):
                return hook("format_field", rewrite(value), conversion, rewrite(spec) if spec else "")
            case ast.NamedExpr(target=ast.Name(id=name), value=value) if not is_native:
                return hook("bind", name, lazy(ast.Name(name, ast.Load())), rewrite(value))
            case ast.NamedExpr() | ast.Yield() | ast.YieldFrom() | ast.Await():
                node.value = rewrite(node.value)
        return node

    def _inner(self) -> ExpressionRewriter:
        return ExpressionRewriter(replace(self.scope, is_native=False))

    def _comprehension(self, loops: Sequence[ast.comprehension], element: ast.expr) -> ast.expr:
        """An expression for the list of a comprehension's entries."""
        if not loops:
            return ast.List([self.expression(element)], ast.Load())
        loop, inner = loops[0], self._inner()
        entries = inner._comprehension(loops[1:], element)
        names = [ast.unparse(leaf) for leaf in leaves_of(loop.target)]
        # A target may repeat a name, such as `_`, and a function may not.
        names = [
            f"{HOOKS}{place}__" if name in names[place + 1 :] else name for place, name in enumerate(names)
        ]
        tests = [lazy(inner.expression(test), *names) for test in loop.ifs]
        return hook(
            "comprehend", self.expression(loop.iter), pattern_of(loop.target), lazy(entries, *names), *tests
        )
