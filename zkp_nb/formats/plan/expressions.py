"""Scalar expressions. Nulls propagate, and logic has three values, as in SQL."""

from __future__ import annotations

import hashlib
import json
import typing
from collections.abc import Callable, Container, Iterable, Iterator, Mapping, Sequence
from datetime import date, datetime
from decimal import Decimal
from functools import wraps
from itertools import repeat
from operator import is_
from typing import Annotated, Any, Final, TypeAlias, TypeVar, cast

from pydantic import ConfigDict, Field

from zkp_nb.errors import StatementError
from zkp_nb.formats.parsing import FailFastModel
from zkp_nb.formats.plan.functions import FUNCTIONS, UNKNOWN, Function


class Unsupported(StatementError):
    """A query or plan uses something that cannot be proven. The message names it, and holds no literal."""


class Node(FailFastModel):
    """A part of a plan: immutable, and equal to any other with the same content.

    Nodes are compared by a cached SHA-256 of their content, since plans share parts and are far larger as trees.
    """

    # Unlike an attribute, a slot is not passed on to changed copies.
    __slots__ = ("_derived", "_digest")

    model_config = ConfigDict(frozen=True, extra="forbid", strict=True, defer_build=True)

    def __eq__(self, other: object) -> bool:
        if type(self) is not type(other):
            return NotImplemented
        return self is other or _digest_of(self) == _digest_of(other)

    def __hash__(self) -> int:
        try:
            return hash(_get_digest(self))
        except AttributeError:
            return hash(_digest_of(self))


AnyNode = TypeVar("AnyNode", bound=Node)
Derived = TypeVar("Derived")

_DIGEST: Final = vars(Node)["_digest"]
_DERIVED: Final = vars(Node)["_derived"]
_get_digest: Final = _DIGEST.__get__
_get_derived: Final = _DERIVED.__get__


def cached_on_node(function: Callable[[AnyNode], Derived]) -> Callable[[AnyNode], Derived]:
    """Caches a pure function of one node for as long as that node lives. Callers must not change its results."""

    @wraps(function)
    def cached(node: AnyNode) -> Derived:
        try:
            known: Derived = _get_derived(node)[function]
        except AttributeError, KeyError:
            pass
        else:
            return known
        result = _results_on(node)[function] = function(node)
        return result

    return cached


def folded_on_nodes(step: Callable[[Node, list[Derived]], Derived]) -> Callable[[Node], Derived]:
    """Like `cached_on_node`, for a result that follows from those of the node's children. It does not recurse."""

    def folded(root: Node) -> Derived:
        stack = [root]
        while stack:
            node = stack.pop()
            results = _results_on(node)
            if step not in results:
                children = children_of(node)
                if missing := [child for child in children if step not in _results_on(child)]:
                    stack += [node, *missing]
                else:
                    results[step] = step(node, [_get_derived(child)[step] for child in children])
        return cast("Derived", _get_derived(root)[step])

    return folded


def _results_on(node: Node) -> dict[object, object]:
    try:
        results: dict[object, object] = _get_derived(node)
    except AttributeError:
        results = {}
        _DERIVED.__set__(node, results)
    return results


def _digest_of(node: Node) -> str:
    try:
        digest: str = _get_digest(node)
    except AttributeError:
        for child in children_of(node):  # The encoder would take five times the stack.
            _digest_of(child)
        digest = hashlib.sha256(content_text([type(node).__name__, vars(node)]).encode()).hexdigest()
        _DIGEST.__set__(node, digest)
    return digest


content_text: Final = json.JSONEncoder(
    check_circular=False, sort_keys=True, default=lambda node: {"ref": _digest_of(node)}
).encode
"""JSON with the digest of each node in its place. It identifies any value that has no key `ref` of its own."""


class Column(Node):
    """A column of the operator's input."""

    op: typing.Literal["column"] = "column"
    name: str


class Literal(Node):
    """A constant as it was written.

    Attributes:
        value: a number in plain decimal digits, a date or timestamp in ISO 8601, "true" or "false", bytes in
            hexadecimal; "" for null.
    """

    op: typing.Literal["literal"] = "literal"
    type: typing.Literal["number", "string", "bool", "date", "timestamp", "bytes", "null"]
    value: str = ""

    def as_python(self) -> object:
        """Its value. A number is an `int` or a `Decimal`."""
        match self.type:
            case "number":
                return int(self.value) if self.value.lstrip("-").isdigit() else Decimal(self.value)
            case "bytes":
                return bytes.fromhex(self.value)
            case "date" | "timestamp":
                return (date if self.type == "date" else datetime).fromisoformat(self.value)
        return {"bool": self.value == "true", "null": None}.get(self.type, self.value)


class Call(Node):
    """A call of one of `FUNCTIONS`. Any name parses, so that a verifier can say which function it lacks."""

    op: typing.Literal["call"] = "call"
    function: str
    args: tuple[Expr, ...]

    @property
    def definition(self) -> Function:
        """The definition of its function."""
        return FUNCTIONS.get(self.function, UNKNOWN)


class Opaque(Node):
    """Values that are computed in a way that cannot be proven. In a statement it can only be a whole output column.

    Attributes:
        reason: for the user who made the plan. It is in no document.
    """

    op: typing.Literal["opaque"] = "opaque"
    reason: str = Field(default="", exclude=True)


Expr: TypeAlias = Annotated[Column | Literal | Call | Opaque, Field(discriminator="op")]

TRUE: Final = Literal(type="bool", value="true")
NULL: Final = Literal(type="null")


def call(function: str, *args: Expr) -> Call:
    """A call with positional arguments."""
    return Call(function=function, args=args)


def with_args(expr: Call, args: tuple[Expr, ...]) -> Call:
    """The call with other arguments. If they are its own, it keeps all that is cached on it."""
    is_same = len(args) == len(expr.args) and all(map(is_, args, expr.args))
    return expr if is_same else call(expr.function, *args)


def walk(*exprs: Expr) -> Iterator[Expr]:
    """The expressions and all that they contain. A call that occurs again is skipped."""
    stack, seen = [*reversed(exprs)], set[Expr]()
    while stack:
        if type(expr := stack.pop()) is Call:
            if expr in seen:
                continue
            seen.add(expr)
            stack += reversed(expr.args)
        yield expr


def nodes_of(value: object) -> Iterator[Node]:
    """All nodes in a part of a plan as often as they occur, the inputs first. See also `distinct_nodes`."""
    parts = vars(value).values() if isinstance(value, Node) else value if isinstance(value, tuple) else ()
    for part in parts:
        yield from nodes_of(part)
    if isinstance(value, Node):
        yield value


@cached_on_node
def children_of(node: Node) -> Sequence[Node]:
    """The nodes in its fields, in order."""
    fields = (value if isinstance(value, tuple) else (value,) for value in vars(node).values())
    # `isinstance` is slow for the strings, since models are abstract classes.
    return [part for parts in fields for part in parts if Node in type(part).__mro__]


def has_call(roots: Sequence[Node], function: str) -> bool:
    """Whether any of these parts of plans calls the function."""
    return any(function in _called_functions(root) for root in roots)


@cached_on_node
def _called_functions(root: Node) -> frozenset[str]:
    return frozenset(node.function for node in distinct_nodes([root]) if isinstance(node, Call))


def distinct_nodes(roots: Sequence[Node], known: Container[Node] = ()) -> Iterator[Node]:
    """Each distinct node in some parts of plans, after those that it contains. It does not enter `known` ones."""
    seen: set[Node] = set()
    stack = [(root, False) for root in reversed(roots)]
    while stack:
        node, is_complete = stack.pop()
        if is_complete:
            yield node
        elif node not in seen and node not in known:
            seen.add(node)
            if children := children_of(node):
                stack.append((node, True))
                stack += zip(reversed(children), repeat(False))
            else:
                yield node


def rewrite(root: AnyNode, change: Callable[[Node], Node], done: dict[Node, Node] | None = None) -> AnyNode:
    """Applies a change once to each distinct node, after the nodes in it.

    Args:
        done: the results so far, to share between calls with the same change.
    """
    results = {} if done is None else done

    def replace(value: object) -> object:
        if isinstance(value, tuple):
            return tuple(map(replace, value))
        return results[value] if isinstance(value, Node) else value

    for node in distinct_nodes([root], results):
        is_same = all(results[child] == child for child in children_of(node))
        results[node] = change(
            node if is_same else node.model_copy(update={name: replace(value) for name, value in node})
        )
    return cast(AnyNode, results[root])


def columns_of(*exprs: Expr | None) -> set[str]:
    """The names of the columns that the expressions read."""
    if len(exprs) == 1 and exprs[0]:
        return {*_columns_in(exprs[0])}
    return {each.name for each in walk(*filter(None, exprs)) if type(each) is Column}


@cached_on_node
def _columns_in(expr: Expr) -> tuple[str, ...]:
    return tuple(dict.fromkeys(part.name for part in walk(expr) if type(part) is Column))


def substitute(expr: Expr, new: Mapping[Any, Expr]) -> Expr:
    """The expression with some of its parts replaced, the largest first."""
    done: dict[Expr, Expr] = {}

    def replace(part: Expr) -> Expr:
        if part in new or not isinstance(part, Call):
            return new.get(part, part)
        if part not in done:
            done[part] = with_args(part, tuple(map(replace, part.args)))
        return done[part]

    return replace(expr) if new else expr


def all_of(terms: Iterable[Expr]) -> Expr:
    """The conjunction of any number of terms."""
    listed = tuple(terms)
    return call("and", *listed) if len(listed) > 1 else listed[0] if listed else TRUE


def sum_of(terms: Sequence[Expr]) -> Expr:
    """The sum of at least one term, as a balanced tree: documents cannot nest deeply."""
    half = (len(terms) + 1) // 2
    return call("+", sum_of(terms[:half]), sum_of(terms[half:])) if len(terms) > 1 else terms[0]


def conjuncts(expr: Expr) -> list[Expr]:
    """Terms whose conjunction is the expression. A term that all branches of an OR share is taken out of it."""
    if isinstance(expr, Call) and expr.function == "and":
        return [term for arg in expr.args for term in conjuncts(arg)]
    if isinstance(expr, Call) and expr.function == "or" and expr.args:
        branches = [conjuncts(arg) for arg in expr.args]
        if shared := [term for term in branches[0] if all(term in branch for branch in branches)]:
            rests = (all_of(term for term in branch if term not in shared) for branch in branches)
            return [*shared, call("or", *rests)]
    return [] if expr == TRUE else [expr]
