"""Evaluates expressions. One that cannot be followed is `Unknown`, with a reason that names it."""

from __future__ import annotations

import ast
import builtins
import operator
import re
import sys
from collections import Counter
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from functools import lru_cache, partial, reduce
from itertools import islice
from types import BuiltinFunctionType, FunctionType
from typing import Any, Final, TypeAlias

import numpy as np

from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.frontends.python import live
from zkp_nb.frontends.python.branches import is_rejoining
from zkp_nb.frontends.python.column_expressions import ColumnExpression, applied, deferred
from zkp_nb.frontends.python.files import called_name, reads_a_file
from zkp_nb.frontends.python.libraries import (
    ASKED_OF_STAND_INS,
    BUILTINS,
    Library,
    attribute,
    front_end,
    member_of_library,
    stand_in,
)
from zkp_nb.frontends.python.own_modules import OwnFunction, OwnModule, as_own_code
from zkp_nb.frontends.python.scopes import Function, Scope
from zkp_nb.frontends.symbolic import CONTEXT, Source, Symbolic, Unknown
from zkp_nb.util.reasons import Reason, as_reason

MAX_STEPS: Final = 50_000
"""Expressions that one statement of a cell may evaluate, and items of one loop."""

_QUERY: Final = re.compile(r"\bselect\b.*\bfrom\b", re.IGNORECASE | re.DOTALL)

_MAY_BRANCH: Final = (ast.Call, ast.IfExp, ast.BoolOp, ast.UnaryOp, ast.Compare)

OPERATORS: Final[dict[type[ast.AST], str]] = {
    ast.Add: "add", ast.Sub: "sub", ast.Mult: "mul", ast.Div: "truediv", ast.FloorDiv: "floordiv", ast.Mod: "mod",
    ast.Pow: "pow", ast.MatMult: "matmul", ast.BitAnd: "and", ast.BitOr: "or", ast.BitXor: "xor",
    ast.LShift: "lshift", ast.RShift: "rshift", ast.USub: "neg", ast.UAdd: "pos", ast.Invert: "invert",
    ast.Eq: "eq", ast.NotEq: "ne", ast.Lt: "lt", ast.LtE: "le", ast.Gt: "gt", ast.GtE: "ge",
}  # fmt: skip


Site: TypeAlias = str
"""Identifies a call by its code."""


def site_of(call: ast.Call) -> Site:
    """The site of a call. Calls with the same code share one, and are told apart by their order."""
    return ast.unparse(call)


class TooLong(BaseException):
    """A statement takes too many steps. It is no `Exception`, so that it ends the whole statement."""


class Evaluator:
    """The expressions of one translation.

    Args:
        session: the real global variables.
        columns: names that reasons may quote.

    Attributes:
        captured: what calls that read a table gave, by their site; each is taken once.
        any_file: what every other such call is taken to give.
        scope: that of the call that is being made, for `df.query("x > @least")`.
        run_body: gives what the statements of a function return. The interpreter sets it.
    """

    def __init__(self, session: Mapping[str, Any], columns: Collection[str]) -> None:
        self._session, self._columns = session, frozenset(columns)
        self.captured: dict[Site, list[Any]] = {}
        self.any_file: Source | None = None
        self.steps = 0
        self.scope = Scope()
        self.run_body: Callable[[Sequence[ast.stmt], Scope], Any] = lambda *_: Unknown(
            "Calls are not followed."
        )

    def value(self, node: ast.expr, scope: Scope) -> Any:
        """What an expression stands for."""
        self.steps += 1
        if self.steps > MAX_STEPS:
            raise TooLong
        try:
            if isinstance(node, _MAY_BRANCH) and is_rejoining():
                return rejoined(lambda: self._value(node, scope), scope)
            return self._value(node, scope)
        except Exception as error:  # noqa: BLE001 - stand-ins raise whatever Python raises for an unknown argument
            return self.unknown(node, error)

    def unknown(self, node: ast.AST, error: BaseException) -> Unknown:
        """What stands for code that raised. The first reason, which names the innermost expression, is kept."""
        cause = error.what if isinstance(error, Unsupported) else "This form is not supported."
        reason = as_reason(cause)
        if reason.code == "located":
            return Unknown(cause)
        located = f"In `{_masked_code(node, self._columns)}`: {reason.cause}"
        rewrite = reason.rewrite or (error.todo if isinstance(error, Unsupported) else "")
        return Unknown(Reason(located, rewrite, aside=reason.aside, code="located"))

    def variable(self, name: str, scope: Scope) -> Any:
        """A variable. For a global one that could not be followed, its plain value in the session."""
        holder = scope.holder(name)
        fault = "cannot be translated" if name in vars(builtins) else "is not a committed table"
        value = holder.values.get(name, BUILTINS.get(name, Unknown(f"`{name}` {fault}.")))
        real = self._session if holder.real is None else holder.real
        if holder.outer is not None or not isinstance(value, Unknown | Library) or name not in real:
            return value
        if own_code := as_own_code(real[name]):
            return own_code if isinstance(own_code, OwnModule) else self._own_function(own_code)
        if isinstance(value, Library):
            return value
        if isinstance(real[name], type | FunctionType | BuiltinFunctionType | np.ufunc):
            member = member_of_library(real[name])
            return value if member is None else member
        found = live.read(real[name])
        if isinstance(found, Unknown):
            return value
        CONTEXT.get().computed |= not isinstance(found, Library)
        return found

    def _own_function(self, function: OwnFunction) -> Function:
        node = function.node
        return self.function(
            node.name, node.args, Scope(real=function.globals), partial(self.run_body, node.body)
        )

    def _attribute(self, owner: Any, name: str) -> Any:
        if isinstance(owner, OwnModule):
            return self.variable(name, Scope(real=owner.globals))
        return _imported(owner, name) if isinstance(owner, Library) else attribute(owner, name)

    def function(self, name: str, spec: ast.arguments, scope: Scope, run: Callable[[Scope], Any]) -> Function:
        """A function with its defaults evaluated."""
        positional = [*spec.posonlyargs, *spec.args][::-1]
        pairs = [
            *zip(positional, spec.defaults[::-1], strict=False),
            *zip(spec.kwonlyargs, spec.kw_defaults, strict=True),
        ]
        return Function(
            name, spec, {it.arg: self.value(node, scope) for it, node in pairs if node}, scope, run
        )

    def expect(self, target: ast.expr) -> None:
        """Notes the real values of a tuple of variables that is about to be assigned."""
        names = _unpacked_names(target) if isinstance(target, (ast.Tuple, ast.List)) else []
        CONTEXT.get().assigned = [self._session.get(name) for name in names]

    def assign(self, target: ast.expr, value: Any, scope: Scope) -> None:
        """Binds a name, unpacks, or changes an object."""
        match target:
            case ast.Name(id=name):
                scope.set(name, value)
            case ast.Tuple(elts=parts) | ast.List(elts=parts):
                for part, each in zip(parts, self._unpacked(target, parts, value), strict=True):
                    self.assign(part.value if isinstance(part, ast.Starred) else part, each, scope)
            case ast.Subscript(value=base, slice=key):
                self.change(target, scope, lambda: self._set_item(base, key, value, scope))
            case ast.Attribute(value=base, attr=name):
                self.change(target, scope, lambda: _set_attribute(self.value(base, scope), name, value))

    def _set_item(self, base: ast.expr, key: ast.expr, value: Any, scope: Scope) -> None:
        """An array of numbers cannot hold stand-ins, so one of objects takes its place."""
        held = self.value(base, scope)
        if not isinstance(held, np.ndarray):
            held[self.value(key, scope)] = value
        elif (changed := front_end("numpy").with_item(held, self.value(key, scope), value)) is not held:
            scope.replace(held, changed)
            if not isinstance(base, ast.Name):
                self.assign(base, changed, scope)

    def change(self, target: ast.expr, scope: Scope, apply: Callable[[], object]) -> None:
        """Changes an object in place. If that fails, the variable that holds it is no longer followed."""
        try:
            apply()
        except Exception as error:  # noqa: BLE001 - as in `value`
            self.forget(target, scope, self.unknown(target, error))

    def items(self, value: Any) -> list[Any]:
        """What a loop runs over."""
        found = [*islice(value, MAX_STEPS + 1)]
        if len(found) > MAX_STEPS:
            raise TooLong
        return found

    def _value(self, node: ast.expr, scope: Scope) -> Any:
        def of(each: ast.expr | None) -> Any:
            return None if each is None else self.value(each, scope)

        match node:
            case ast.Constant(value=constant):
                # It may be a cell of a typed-in frame, or a value that a followed script had at run time.
                return constant and CONTEXT.get().mask(constant)
            case ast.Name(id=name):
                return self.variable(name, scope)
            case ast.Attribute(value=base, attr=name):
                return applied(self._attribute, of(base), name)
            case ast.Subscript(value=base, slice=key):
                return _subscripted(of(base), of(key))
            case ast.Slice(lower=lower, upper=upper, step=step):
                return slice(of(lower), of(upper), of(step))
            case ast.Call():
                return self._call(node, scope)
            case ast.BinOp(left=left, op=op, right=right):
                return applied(operated, OPERATORS[type(op)], of(left), of(right))
            case ast.UnaryOp(op=ast.Not(), operand=operand):
                return not of(operand)
            case ast.UnaryOp(op=op, operand=operand):
                return applied(operated, OPERATORS[type(op)], of(operand))
            case ast.BoolOp(op=op, values=[*first, last]):
                return self._logic(op, first, last, scope)
            case ast.Compare(left=left, ops=ops, comparators=others):
                sides = [of(left), *map(of, others)]
                *earlier, final = map(partial(applied, _compared), ops, sides, sides[1:])
                return all(earlier) and final
            case ast.IfExp(test=test, body=body, orelse=orelse):
                return of(body if of(test) else orelse)
            case ast.List(elts=parts) | ast.Tuple(elts=parts) | ast.Set(elts=parts):
                kind = {ast.List: list, ast.Tuple: tuple, ast.Set: set}[type(node)]
                return _comparable(kind(self._spread(parts, scope)))
            case ast.Dict(keys=keys, values=values):
                pairs = zip(keys, map(of, values), strict=True)
                return dict(
                    it for key, value in pairs for it in ([(of(key), value)] if key else value.items())
                )
            case ast.ListComp(elt=item) | ast.GeneratorExp(elt=item) | ast.SetComp(elt=item):
                found = self._comprehension(
                    node.generators, scope, lambda inner: [*self._spread([item], inner)]
                )
                return _called(set, [found], {}) if isinstance(node, ast.SetComp) else found
            case ast.DictComp(key=mapping, value=None, generators=loops):
                pairs = self._comprehension(loops, scope, lambda inner: [*self.value(mapping, inner).items()])
                return _called(dict, [pairs], {})
            case ast.DictComp(key=key, value=ast.expr() as item, generators=loops):
                found = self._comprehension(
                    loops, scope, lambda it: [(self.value(key, it), self.value(item, it))]
                )
                return _called(dict, [found], {})
            case ast.Lambda(args=spec, body=body):
                return self.function("<lambda>", spec, scope, lambda inner: self.value(body, inner))
            case ast.JoinedStr(values=parts):
                pieces = [*map(of, parts)]
                if _QUERY.search(" ".join(each for each in pieces if isinstance(each, str))):
                    return "".join(self._in_query(each, scope) for each in parts)
                return reduce(lambda a, b: operated("add", a, b), pieces) if parts else ""
            case ast.FormattedValue(value=value, conversion=conversion, format_spec=spec):
                shown = _called(repr if conversion == ord("r") else lambda it: it, [of(value)], {})
                return _called(format, [shown, of(spec) or ""], {})
            case ast.NamedExpr(target=target, value=value):
                self.assign(target, found := of(value), scope)
                return found
        raise Unsupported("This form is not supported.")

    def _in_query(self, part: ast.expr, scope: Scope) -> str:
        """A part of an f-string that is a query, which can only be parsed with the real values in it."""
        if not isinstance(part, ast.FormattedValue):
            return str(self.value(part, scope))
        value = CONTEXT.get().constant(self.value(part.value, scope))
        spec = self.value(part.format_spec, scope) if part.format_spec else ""
        return format(repr(value) if part.conversion == ord("r") else value, spec)

    def _logic(self, op: ast.boolop, first: Sequence[ast.expr], last: ast.expr, scope: Scope) -> Any:
        for each in first:
            value = self.value(each, scope)
            if bool(value) == isinstance(op, ast.Or):
                return value
        return self.value(last, scope)

    def _call(self, node: ast.Call, scope: Scope) -> Any:
        if self.captured and (waiting := self.captured.get(site_of(node))):
            return waiting.pop(0)
        if self.any_file and reads_a_file(node):
            return stand_in(self.any_file)
        function = self.value(node.func, scope)
        if isinstance(function, Unknown) and reads_a_file(node) and CONTEXT.get().spreads:
            raise Unsupported(
                "The table that it reads is not committed. Assign it to a variable and call its `zkp.commit()`, "
                "or run `%zkp_track on` before reading it."
            )
        args, options = [*self._spread(node.args, scope)], dict[str, Any]()
        for word in node.keywords:
            value = self.value(word.value, scope)
            options |= {word.arg: value} if word.arg else value
        self.scope = scope
        if isinstance(function, ColumnExpression) or _is_ufunc_of_expression(node, args):
            return deferred(_called, function, args, options)
        try:
            return _called(function, args, options)
        except Exception as error:  # noqa: BLE001 - as in `value`
            unknown = next((each for each in (*args, *options.values()) if isinstance(each, Unknown)), None)
            cause = (
                Unsupported(unknown.reason)
                if unknown is not None and not isinstance(function, Unknown)
                else error
            )
            if options.get("inplace") is True:
                self.forget(node.func, scope, self.unknown(node, cause))
            raise cause from None

    def _spread(self, nodes: Iterable[ast.expr], scope: Scope) -> Iterator[Any]:
        for node in nodes:
            if isinstance(node, ast.Starred):
                yield from self.items(self.value(node.value, scope))
            else:
                yield self.value(node, scope)

    def _comprehension(
        self, loops: Sequence[ast.comprehension], scope: Scope, entries: Callable[[Scope], list[Any]]
    ) -> Any:
        if not loops:
            return entries(scope)
        source, inner = self.value(loops[0].iter, scope), Scope(scope)

        def turn(item: Any) -> Any:
            self.assign(loops[0].target, item, inner)
            is_taken = all(self.value(each, inner) for each in loops[0].ifs)
            return self._comprehension(loops[1:], inner, entries) if is_taken else []

        if isinstance(source, Symbolic) and source.is_over_rows():
            return source.for_each(lambda item: [turn(item)], ())[0]
        elements: Any = []
        for item in self.items(source):
            added = rejoined(partial(turn, item), inner)
            if isinstance(added, Symbolic) and is_rejoining():
                elements = elements + added  # `+=` would branch on each of its items.
            else:
                elements += added
        return elements

    def _unpacked(self, target: ast.expr, parts: Sequence[ast.expr], value: Any) -> list[Any]:
        try:
            items = self.items(value)
        except Exception as error:  # noqa: BLE001 - as in `value`
            return [self.unknown(target, error)] * len(parts)
        for at, part in enumerate(parts):
            if isinstance(part, ast.Starred):
                end = len(items) - (len(parts) - at - 1)
                items[at:end] = [items[at:end]]
        return items if len(items) == len(parts) else [self.unknown(target, ValueError())] * len(parts)

    def forget(self, node: ast.expr, scope: Scope, unknown: Unknown) -> None:
        """Stops following the variable that holds an object, which has changed in an unknown way."""
        while isinstance(node, (ast.Attribute, ast.Subscript)):
            node = node.value
        if isinstance(node, ast.Name):
            values = scope.holder(node.id).values
            if isinstance(held := values.get(node.id), Unknown | Library):
                return
            if isinstance(held, Symbolic):
                held.forget(unknown.reason)
            values[node.id] = unknown


def rejoined(region: Callable[[], Any], scope: Scope) -> Any:
    """Runs a statement or an expression. In a row function with many paths, it merges those through this code."""
    if not is_rejoining():
        return region()
    from zkp_nb.frontends.python import rejoining  # It needs pandas.

    return rejoining.rejoined(region, scope)


@lru_cache(maxsize=256)
def _masked_code(node: ast.AST, columns: frozenset[str]) -> str:
    """The end of the code, with `...` for part literal that is not a column name. Loops ask for it in every turn."""
    node = ast.parse(ast.unparse(node))
    for part in ast.walk(node):
        if isinstance(part, ast.Constant) and type(part.value) not in (bool, type(None)):
            is_text = isinstance(part.value, str)
            part.value = part.value if is_text and part.value in columns else "..." if is_text else ...
    text = ast.unparse(node).partition("\n")[0].replace("`", "'")
    return text if len(text) <= 80 else f"...{text[-77:]}"


def _subscripted(owner: Any, key: Any) -> Any:
    """A frame takes an expression as a key itself."""
    return deferred(_item, owner, key) if isinstance(owner, ColumnExpression) else _item(owner, key)


def _is_ufunc_of_expression(call: ast.Call, args: Sequence[Any]) -> bool:
    has_expression = any(isinstance(arg, ColumnExpression) for arg in args)
    return has_expression and isinstance(getattr(np, called_name(call), None), np.ufunc)


def _unpacked_names(target: ast.expr) -> list[str]:
    if isinstance(target, (ast.Tuple, ast.List)):
        return [name for part in target.elts for name in _unpacked_names(part)]
    return [target.id if isinstance(target, ast.Name) else ""]


def _imported(library: Library, name: str) -> Any:
    """A member of an installed module; of one without a stand-in, the plain value that it has."""
    found = library.member(name)
    if isinstance(found, Unknown) and name in getattr(sys.modules.get(library.name), "__dict__", ()):
        real = live.read(vars(sys.modules[library.name])[name])
        if not isinstance(real, (Symbolic, Library)):
            CONTEXT.get().computed = True
            return real
    return found


def operated(name: str, *operands: Any) -> Any:
    """The result of an operator, by the name of its special method."""
    _require_known(operands)
    if name == "mod" and isinstance(template := operands[0], str):
        # A string would print the stand-ins themselves.
        given = operands[1]
        named = given if isinstance(given, dict) else {}
        args = [] if named else [*given] if isinstance(given, tuple) else [given]
        if any(isinstance(each, Symbolic) for each in (*args, *named.values())):
            return _called(template.__mod__, args, named)
    if hasattr(type(operands[0]), "as_scalar") and type(operands[-1]).__module__.startswith(
        "zkp_nb.frontends.polars"
    ):
        # A number leaves the operation to an expression or a series, but its stand-in would not.
        reflected = {"lt": "gt", "le": "ge", "gt": "lt", "ge": "le", "eq": "eq", "ne": "ne"}.get(
            name, f"r{name}"
        )
        return getattr(operands[1], f"__{reflected}__")(operands[0])
    return getattr(operator, f"__{name}__")(*operands)


def _require_known(values: Iterable[Any]) -> None:
    for each in values:
        if isinstance(each, Unknown):
            raise Unsupported(each.reason)


def _compared(op: ast.cmpop, left: Any, right: Any) -> Any:
    if isinstance(op, (ast.Is, ast.IsNot)):
        _require_known((left, right))
        found: Any = left is right
        if isinstance(left, Symbolic) and not found:
            with suppress(Unsupported):
                found = left.as_argument_of("is", right)
        return found if isinstance(op, ast.Is) else _negated(found)
    if not isinstance(op, (ast.In, ast.NotIn)):
        return operated(OPERATORS[type(op)], left, right)
    _require_known((left, right))
    if isinstance(left, Symbolic):
        found = left.as_argument_of("in", right)
    elif isinstance(right, Symbolic) and hasattr(type(right), "__contains__"):
        found = right.__contains__(left)  # `in` would take the truth value of a stand-in
    else:
        found = left in right
    return found if isinstance(op, ast.In) else _negated(found)


def _negated(value: Any) -> Any:
    return operated("invert", value) if isinstance(value, Symbolic) else not value


def _item(base: Any, key: Any) -> Any:
    _require_known((base, key))
    if isinstance(key, Symbolic) and not isinstance(base, Symbolic) and "zkp_nb" not in type(base).__module__:
        return key.as_argument_of("getitem", base)
    return base[key]


def _set_attribute(base: Any, name: str, value: Any) -> None:
    _require_known([base])
    names_an_axis = name in ("name", "names") and type(base).__module__.startswith("pandas")
    if not isinstance(base, Symbolic) and not names_an_axis:
        raise Unsupported(f"Assigning `{name}` is not supported.")
    setattr(base, name, value)


def _called(function: Any, args: list[Any], options: dict[str, Any]) -> Any:
    _require_known([function])
    if isinstance(function, (Function, Symbolic)) or "zkp_nb" in (getattr(function, "__module__", "") or ""):
        return function(*args, **options)
    owner = getattr(function, "__self__", None)
    if not isinstance(owner, (list, dict)):
        _require_known(args)
    first = next((each for each in args if isinstance(each, Symbolic)), None)
    if first is not None and any(function is each for each in (zip, enumerate, range)):
        with suppress(Unsupported):
            return first.iterated_by(function.__name__, *args)
    items = args[0] if args and isinstance(owner, str) and isinstance(args[0], list) else ()
    for each in (each for each in (*args, *options.values(), *items) if isinstance(each, Symbolic)):
        with suppress(Unsupported):
            return each.passed_to(function, *args, **options)
    if args and isinstance(args[0], Symbolic):
        if isinstance(owner, dict) and function.__name__ == "get":
            return args[0].as_argument_of("get", owner, *args[1:])
        if name := ASKED_OF_STAND_INS.get(function):
            return _asked(name, function, args, options)
        if isinstance(owner, str) or function is repr:
            raise Unsupported("Formatting a value of the data is not supported.")
    return _comparable(function(*args, **options))


def _comparable(value: Any) -> Any:
    """Refuses a real set or counter of stand-ins, which it would tell apart even where their values are equal."""
    if isinstance(value, (set, frozenset, Counter)) and any(isinstance(each, Symbolic) for each in value):
        _require_known(value)
        raise Unsupported("A set of single values of the data is not supported.")
    return value


def _asked(name: str, function: Callable[..., Any], args: list[Any], options: dict[str, Any]) -> Any:
    """A built-in function of a stand-in. One that lists constants, such as the columns, can just be iterated."""
    try:
        if options and name != "sorted":
            raise Unsupported(f"`{name}` with keyword arguments is not supported here.")
        return args[0].as_argument_of(name, *args[1:], **options)
    except Unsupported:
        if name in ("str", "format", "isinstance"):
            raise
        return _comparable(function(*args, **options))
