"""Parsing, and the checks that keep any part of a syntax tree from being ignored."""

from __future__ import annotations

import re
import string
from collections.abc import Collection, Iterator
from itertools import pairwise
from typing import Any, Final, TypeAlias

from sqlglot import Dialect, TokenType, exp
from sqlglot.errors import ParseError, SqlglotError

from zkp_nb.formats.plan.expressions import Unsupported

Syntax: TypeAlias = Any
"""A node of sqlglot's tree, whose arguments are untyped."""

_STARTS: Final = (TokenType.SELECT, TokenType.WITH, TokenType.FROM, TokenType.L_PAREN)
_BEFORE_KEY: Final = (TokenType.ORDER_BY, TokenType.GROUP_BY, TokenType.COMMA, TokenType.L_PAREN)
_CALLED: Final = (TokenType.VAR, TokenType.LEFT, TokenType.RIGHT, TokenType.FIRST)
_SPECIAL: Final = ("substring", "trim")
"""Functions with keywords between their arguments, which are left to the parser."""

_MARK: Final = "\0"
_LOWER: Final = str.maketrans(string.ascii_uppercase, string.ascii_lowercase)


def unsupported(construct: str) -> Unsupported:
    """The error for a construct that has no plan."""
    return Unsupported(f"The query uses {construct}, which is not supported.")


def unsupported_node(node: Syntax) -> Unsupported:
    """The error for a node, which names its kind and none of its contents."""
    if isinstance(node, exp.Anonymous):
        return unsupported(f"the function {function_name(node).upper()!r}")
    return unsupported(re.sub("(?<=[a-z])(?=[A-Z])", " ", type(node).__name__).upper())


def parse(query: str, functions: Collection[str], *, nulls_largest: bool = False) -> Syntax:
    """The syntax tree of a single query.

    Args:
        functions: their calls are parsed as `Anonymous`, since sqlglot would reorder, add and merge arguments.
        nulls_largest: nulls come first in a descending order, as in polars.
    """
    dialect = Dialect.get_or_raise("duckdb")
    if nulls_largest:
        dialect.NULL_ORDERING = "nulls_are_large"
    if _MARK in query:
        raise unsupported("a NUL character")
    try:
        tokens = dialect.tokenize(query)
        ends = [each.token_type == TokenType.SEMICOLON for each in tokens]
        if not tokens or tokens[0].token_type not in _STARTS or ends != sorted(ends):
            raise Unsupported("The text is not a single SELECT query.")
        # sqlglot drops a unary plus, but `ORDER BY +2` is not `ORDER BY 2`.
        if any(a.token_type in _BEFORE_KEY and b.token_type == TokenType.PLUS for a, b in pairwise(tokens)):
            raise unsupported("a unary plus")
        for token, after in pairwise(tokens):
            name = folded(token.text)
            is_call = token.token_type in _CALLED and after.token_type == TokenType.L_PAREN
            if is_call and name in functions and name not in _SPECIAL:
                token.token_type, token.text = TokenType.VAR, token.text + _MARK
        return dialect.parser().parse(tokens, query)[0]
    except SqlglotError as error:  # its message quotes the query
        if isinstance(error.__cause__, RecursionError):
            raise unsupported("such deep nesting") from None
        line = error.errors[0].get("line") if isinstance(error, ParseError) and error.errors else None
        raise Unsupported(f"The query has a syntax error{f' in line {line}' if line else ''}.") from None


def table_names(query: str) -> list[str]:
    """The tables that a query reads, in the order of the text."""
    tables = stored_tables(parse(query, ()))
    if not (found := {folded(name): name for name in reversed([identifier(each.this) for each in tables])}):
        raise unsupported("SELECT without FROM")
    return [*reversed(found.values())]


def stored_tables(query: Syntax) -> Iterator[exp.Table]:
    """The tables of a query that are neither common table expressions nor series."""
    tables = query.find_all(exp.Table, bfs=False)
    return (table for table in tables if cte_of(table) is None and type(table.this) is not exp.GenerateSeries)


def cte_names(query: str) -> list[str]:
    """The names of the common table expressions of a query."""
    return [each.alias for each in parse(query, ()).find_all(exp.CTE)]


def has_inner_order(query: str) -> bool:
    """Whether a subquery or common table expression has an ORDER BY."""
    top = parse(query, ())
    while type(top) is exp.Subquery:
        top = top.this
    return any(each is not top and each.args.get("order") for each in top.find_all(exp.Query))


def calls(query: str, function: str) -> bool:
    """Whether a query calls the function with this name in lower case."""
    return function in map(function_name, parse(query, [function]).find_all(exp.Anonymous))


def has_double(query: str) -> bool:
    """Whether a query has a literal with an exponent or a cast to DOUBLE, which a plan takes for an exact number."""
    tree = parse(query, ())
    return any(not each.is_string and "e" in each.this.lower() for each in tree.find_all(exp.Literal)) or any(
        each.is_type("double") for each in tree.find_all(exp.DataType)
    )


def cte_of(table: exp.Table) -> exp.CTE | None:
    """The CTE that a table name refers to: the innermost one defined before it. Case does not matter."""
    node: exp.Expr = table
    while (parent := node.parent) is not None:
        visible: list[exp.CTE] = []
        if isinstance(parent, exp.With) and isinstance(node, exp.CTE):
            visible = parent.expressions[: (node.index or 0) + bool(parent.args.get("recursive"))]
        elif isinstance(defined := parent.args.get("with_"), exp.With) and node is not defined:
            visible = defined.expressions
        for each in reversed(visible):
            if folded(each.alias) == folded(table.name):
                return each
        node = parent
    return None


def only(node: Syntax, *handled: str) -> None:
    """Refuses a node that has any argument but these."""
    for name, value in node.args.items():
        if name not in handled and not (value is None or value is False or value == []):
            raise unsupported(f"{name.strip('_').replace('_', ' ').upper()} in {node.key.upper()}")


def expect(node: Syntax, kind: type, *handled: str) -> Syntax:
    """The node, if it is of exactly this kind and has no other arguments."""
    if type(node) is not kind:
        raise unsupported_node(node)
    only(node, *handled)
    return node


def identifier(node: Syntax) -> str:
    """The name in an identifier."""
    return str(expect(node, exp.Identifier, "this", "quoted").this).removesuffix(_MARK)


def function_name(node: Syntax) -> str:
    """The name of the function that a node calls, in lower case; empty for other nodes."""
    return folded(node.name).removesuffix(_MARK) if type(node) is exp.Anonymous else ""


def folded(name: str) -> str:
    """A name as DuckDB compares it: without the case of ASCII letters, quoted or not."""
    return name.translate(_LOWER)


def bare(node: Syntax) -> Syntax:
    """The expression without parentheses around it."""
    while type(node) is exp.Paren:
        node = expect(node, exp.Paren, "this").this
    return node


def terms(node: Syntax, kind: type[exp.And | exp.Or]) -> list[Syntax]:
    """The operands of a chain of AND or of OR."""
    found, rest = [], [node]
    while rest:
        each = bare(rest.pop())
        if each.key == kind.key:
            only(each, "this", "expression")
            rest += [each.expression, each.this]
        else:
            found.append(each)
    return found


def natural(node: Syntax) -> int | None:
    """The value of a literal of digits alone."""
    digits = type(node) is exp.Literal and not node.is_string and re.fullmatch("[0-9]{1,15}", node.this)
    return int(node.this) if digits else None
