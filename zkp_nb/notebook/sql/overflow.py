"""Integer arithmetic in queries that does not wrap around.

polars computes in the type of the operands and wraps silently: the sum of an int32 column is an int32, and
`x - 1` of an unsigned zero is 2^32 - 1. So each operation gets a 128-bit operand, by inserting a factor of one into
the query's text. The text is not regenerated from a syntax tree, because sqlglot does not write polars' dialect.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from typing import Final, NamedTuple

import polars as pl
import sqlglot
from sqlglot.tokenizer_core import Token, TokenType

from zkp_nb.errors import StatementError

_ONE: Final = "CAST(1 AS HUGEINT)"
_FUNCTIONS: Final = frozenset({"SUM", "ABS", "POW", "POWER"})
"""Functions whose result has the type of their first argument but may exceed it."""

_SIGNS: Final = (TokenType.PLUS, TokenType.DASH)
_BEFORE_WILDCARD: Final = frozenset({"SELECT", "DISTINCT", "ALL", ",", ".", "("})
_BINDS_FIRST: Final = frozenset({"/", "//", "%", "^", "**"})
"""After these the operand of a sign needs parentheses: `a / -1 * b` is not `a / -b`."""


class _Operation(NamedTuple):
    """An operation that may overflow.

    Attributes:
        spelling: the tokens around it; equal for the same expression in SELECT and in GROUP BY.
        insertions: positions in the query, and the text that widens it.
    """

    spelling: tuple[str, ...]
    insertions: tuple[tuple[int, str], ...]


def execute(query: str, tables: Mapping[str, pl.DataFrame], *, streaming: bool = False) -> pl.DataFrame:
    """The result of a query. Its columns have the types that polars gives them, or 64 bits if their values need more.

    Raises:
        StatementError: a result needs more than 64 bits.
        PolarsError: the query cannot be run.
    """
    operations = list(_operations(sqlglot.tokenize(query, read="duckdb")))
    if not operations:
        return _run(query, tables, streaming)
    empty = {name: each.clear() for name, each in tables.items()}
    try:
        schema = _run(query, empty).schema
    except pl.exceptions.PolarsError:  # The query is wrong, or needs rows.
        schema = _run(query, tables, streaming).schema
        empty = dict(tables)
    wide = _run(_widened(query, _on_numbers(query, operations, empty, schema)), tables, streaming)
    columns = zip(wide, schema.items(), strict=True)
    return pl.DataFrame([_narrowed(column.alias(name), dtype) for column, (name, dtype) in columns])


def _run(query: str, tables: Mapping[str, pl.DataFrame], streaming: bool = False) -> pl.DataFrame:
    return (
        pl.SQLContext(tables).execute(query, eager=False).collect(engine="streaming" if streaming else "auto")
    )


def _operations(tokens: Sequence[Token]) -> Iterator[_Operation]:
    words = ["'" if each.token_type == TokenType.STRING else each.text.upper() for each in tokens]

    def enclosed(first: int, end: int) -> _Operation:
        insertions = (tokens[first].start, " (("), (tokens[end - 1].end + 1, f") * {_ONE})")
        return _Operation(tuple(words[first - 1 : end]), insertions)

    for at, token in enumerate(tokens[1:-1], 1):
        is_sign = token.token_type in _SIGNS
        before = next((words[i] for i in reversed(range(at)) if tokens[i].token_type not in _SIGNS), "")
        if is_sign and before in _BINDS_FIRST:
            yield enclosed(at + 1, _end_of_operand(tokens, at + 1))
        elif is_sign or (token.token_type == TokenType.STAR and before not in _BEFORE_WILDCARD):
            yield _Operation(tuple(words[at - 1 : at + 2]), ((token.end + 1, f" {_ONE} * "),))
        elif words[at] in _FUNCTIONS and tokens[at + 1].token_type == TokenType.L_PAREN:
            first = at + 2 + (tokens[at + 2].token_type in (TokenType.DISTINCT, TokenType.ALL))
            yield enclosed(first, _closing(tokens, first, TokenType.COMMA, TokenType.R_PAREN))


def _end_of_operand(tokens: Sequence[Token], first: int) -> int:
    """The index after a qualified name, a call or an expression in parentheses."""
    kinds = [*(each.token_type for each in tokens), None]
    at = first + (kinds[first] != TokenType.L_PAREN)
    while kinds[at] == TokenType.DOT:
        at += 2
    return _closing(tokens, at + 1, TokenType.R_PAREN) + 1 if kinds[at] == TokenType.L_PAREN else at


def _closing(tokens: Sequence[Token], first: int, *ends: TokenType) -> int:
    """The index of the next token of these types that is not nested in brackets."""
    depth = 0
    for at in range(first, len(tokens)):
        kind = tokens[at].token_type
        if depth == 0 and kind in ends:
            return at
        depth += kind in (TokenType.L_PAREN, TokenType.L_BRACKET)
        depth -= kind in (TokenType.R_PAREN, TokenType.R_BRACKET)
    return len(tokens) - 1


def _on_numbers(
    query: str, operations: list[_Operation], empty: Mapping[str, pl.DataFrame], schema: pl.Schema
) -> list[_Operation]:
    """The operations that can be widened. A run on empty tables rules out those on dates or strings, for example."""

    def fits(chosen: list[_Operation]) -> bool:
        try:
            found = _run(_widened(query, chosen), empty).dtypes
        except pl.exceptions.PolarsError, pl.exceptions.PanicException:
            return False
        return len(found) == len(schema) and all(map(_same_but_for_width, found, schema.dtypes()))

    if fits(operations):
        return operations
    alike: dict[tuple[str, ...], list[_Operation]] = defaultdict(list)
    for operation in operations:
        alike[operation.spelling].append(operation)
    chosen: list[_Operation] = []
    for group in alike.values():
        if fits(chosen + group):
            chosen += group
        elif len(group) > 1:
            for operation in group:
                chosen += [operation] if fits([*chosen, operation]) else []
    return chosen


def _widened(query: str, operations: Sequence[_Operation]) -> str:
    for position, text in sorted((each for one in operations for each in one.insertions), reverse=True):
        query = query[:position] + text + query[position:]
    return query


def _same_but_for_width(one: object, other: object) -> bool:
    match one, other:
        case pl.List(inner=left), pl.List(inner=right):
            return _same_but_for_width(left, right)
        case pl.DataType() as left, pl.DataType() as right if left.is_integer():
            return right.is_integer()
        case (pl.Float32() | pl.Float64(), pl.Float32() | pl.Float64()):
            return True
        case pl.Decimal(scale=left_scale), pl.Decimal(scale=right_scale):
            return left_scale == right_scale
    return one == other


def _narrowed(column: pl.Series, dtype: pl.DataType) -> pl.Series:
    wider: list[pl.DataType] = [pl.Int64(), pl.UInt64()] if dtype.is_integer() else [column.dtype]
    if isinstance(dtype, pl.List) and dtype.inner.is_integer():
        wider = [pl.List(pl.Int64)]
    for each in (dtype, *wider):
        try:
            return column.cast(each)
        except pl.exceptions.InvalidOperationError:
            continue
    raise StatementError(
        f"The column {column.name!r} of the query's result does not fit in 64-bit integers.",
        todo="Compute it in floats, as in SUM(CAST(x AS DOUBLE)), or divide it in the query.",
    )
