"""Splits a SQL file into self-contained queries: its views and tables become common table expressions."""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import dataclass, replace
from itertools import groupby
from pathlib import PurePath
from typing import Final

from sqlglot import Dialect, TokenType, exp
from sqlglot.errors import SqlglotError
from sqlglot.tokenizer_core import Token

from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.frontends.sql.syntax import folded, identifier, parse, stored_tables

# These match the `_outline` of a statement.
_NAME: Final = r'(?:\w+|") '
_CREATE: Final = re.compile(
    r"create (?:or replace )?(?:temp |temporary )?(?:view|table) (?:if not exists )?"
    rf"(?P<head>{_NAME}(?:\( [^()]+\) )?)as (?P<query>.+)"
)
_COPY: Final = re.compile(
    rf"copy (?:\( (?P<query>.+)\) |(?P<table>{_NAME}))to (?P<file>' )(?:with )?(?P<options>.*)"
)
_DROP: Final = re.compile(rf"drop (?:view|table) if exists (?P<name>{_NAME})")
_CHANGE: Final = re.compile(
    rf"(?:delete from|update|insert into|drop (?:view|table)(?: if exists)?) (?P<name>{_NAME})(?!\.)"
)
_CHANGE_AFTER_WITH: Final = re.compile(r"with .*\) (delete from|insert (into|or)|merge into|update .+ set) ")
_ONLY_READS: Final = re.compile(r"(describe|show|summarize|pivot|unpivot|values) ")
_QUERY: Final = re.compile(r"(select|with|from|\() ")

_OPTIONS: Final = {
    ".csv": re.compile(r"((format csv|csv|header( true| 1)?|(delimiter|delim|sep) ,|[(),]) )*"),
    ".parquet": re.compile(r"((format parquet|[(),]) )*"),
}


@dataclass(frozen=True, eq=False)
class Statement:
    """A statement of a SQL file.

    Attributes:
        query: reads only `tables`; it has the `steps` that it needs, directly or not, in a WITH clause.
        file: the target of a COPY.
        definition: the common table expression of a view or table.
    """

    line: int
    is_output: bool = False
    query: str = ""
    tables: tuple[str, ...] = ()
    steps: tuple[Statement, ...] = ()
    file: str = ""
    definition: str = ""
    error: Unsupported | None = None


def split_statements(text: str) -> list[Statement]:
    """The statements of a file, each with its query or its error."""
    tokenizer = Dialect.get_or_raise("duckdb").tokenizer()
    try:
        tokens = tokenizer.tokenize(text)
    except SqlglotError:
        line = tokenizer.tokens[-1].line if tokenizer.tokens else 1
        return [Statement(line, error=Unsupported("A quote or comment is not closed.", todo="Close it."))]
    reader = _Reader(text)
    runs = groupby(tokens, lambda token: token.token_type == TokenType.SEMICOLON)
    return [reader.with_changes(reader.read([*run])) for is_end, run in runs if not is_end]


def _outline(tokens: Sequence[Token]) -> str:
    """One word and a blank for each token. A string or quoted name is only its quote."""
    quotes = {TokenType.STRING: "'", TokenType.IDENTIFIER: '"'}
    return "".join(quotes.get(it.token_type, re.sub(r"\s", "_", folded(it.text))) + " " for it in tokens)


class _Reader:
    def __init__(self, text: str) -> None:
        self._text = text
        self._steps: dict[str, Statement] = {}
        self._taken: set[str] = set()
        self._changes: dict[Statement, str | None] = {}
        """The table that each unsupported statement changes; None if it may change any, as a setting does."""

    def read(self, tokens: Sequence[Token]) -> Statement:
        outline, line = _outline(tokens), tokens[0].line

        def part(match: re.Match[str], group: str) -> Sequence[Token]:
            start, end = (outline.count(" ", 0, offset) for offset in match.span(group))
            return tokens[start:end]

        if _QUERY.match(outline) and not _CHANGE_AFTER_WITH.match(outline):
            return replace(self._query(line, tokens), is_output=True)
        if match := _CREATE.fullmatch(outline):
            return self._step(line, part(match, "head"), part(match, "query"))
        if match := _COPY.fullmatch(outline):
            rows = self._query(line, part(match, "query")) if match["query"] else self._table(line, tokens[1])
            file = part(match, "file")[0].text
            error = rows.error or _copy_error(file, part(match, "options"))
            return replace(rows, is_output=True, file=file, error=error)
        if _DROP.fullmatch(outline) and folded(tokens[-1].text) not in self._taken:
            return Statement(line)
        error = Unsupported(
            f"This {outline.split(' ')[0].upper()} statement is not supported.",
            todo="Use only SELECT, CREATE VIEW name AS, CREATE TABLE name AS and COPY (query) TO 'file'.",
        )
        statement = Statement(line, error=error)
        if change := _CHANGE.match(outline):
            self._changes[statement] = folded(part(change, "name")[0].text)
        elif not _ONLY_READS.match(outline):
            self._changes[statement] = None
        return statement

    def with_changes(self, statement: Statement) -> Statement:
        """The statement, with the unsupported ones so far that may have changed what it reads among its steps."""
        names = {None, *map(folded, statement.tables)}
        names.update(name for name, step in self._steps.items() if step in statement.steps)
        changes = [change for change, name in self._changes.items() if name in names]
        return replace(statement, steps=(*statement.steps, *changes)) if statement.is_output else statement

    def _source(self, tokens: Sequence[Token]) -> str:
        return self._text[tokens[0].start : tokens[-1].end + 1]

    def _step(self, line: int, head: Sequence[Token], body: Sequence[Token]) -> Statement:
        step, name = self._query(line, body), folded(head[0].text)
        if name in self._taken:
            error = Unsupported(
                f"There is already a table {head[0].text!r}.", todo="Give this step a new name."
            )
            step = replace(step, error=error)
            self._changes[step] = name
            return step
        self._taken.add(name)
        step = replace(step, definition=f"{self._source(head)} AS ({self._source(body)})")
        if len(head) > 1:  # It renames its columns.
            definitions = ", ".join(it.definition for it in (*step.steps, step))
            step = replace(step, query=f"WITH {definitions} FROM {self._source(head[:1])}")
        self._steps[name] = step
        return step

    def _table(self, line: int, name: Token) -> Statement:
        """All rows of a table. The query of a step is used itself, to keep its order."""
        if step := self._steps.get(folded(name.text)):
            return Statement(line, query=step.query, tables=step.tables, steps=(*step.steps, step))
        self._taken.add(folded(name.text))
        return Statement(line, query=f"FROM {self._source([name])}", tables=(name.text,))

    def _query(self, line: int, tokens: Sequence[Token]) -> Statement:
        query = self._source(tokens)
        try:
            # The blank lines make a syntax error name its line in the file.
            names = [*map(_table_name, stored_tables(parse("\n" * (tokens[0].line - 1) + query, ())))]
        except Unsupported as error:
            return Statement(line, error=error)
        self._taken.update(map(folded, names))
        tables: dict[str, str] = {}
        needed: set[Statement] = set()
        for name in names:
            if step := self._steps.get(folded(name)):
                needed.update(step.steps, [step])
            for table in step.tables if step else [name]:
                tables.setdefault(folded(table), table)
        if steps := tuple(step for step in self._steps.values() if step in needed):
            rest = f", {self._source(tokens[1:])}" if tokens[0].token_type == TokenType.WITH else f" {query}"
            query = f"WITH {', '.join(step.definition for step in steps)}{rest}"
        return Statement(line, query=query, tables=tuple(tables.values()), steps=steps)


def _table_name(table: exp.Table) -> str:
    if type(table.this) is not exp.Identifier:
        raise Unsupported(
            "The query reads a table through a function.",
            todo="Write a table name there, and give its file after the SQL file, as NAME=FILE.",
        )
    return identifier(table.this)


def _copy_error(file: str, options: Sequence[Token]) -> Unsupported | None:
    allowed = _OPTIONS.get(PurePath(file).suffix.lower())
    if allowed is None or "://" in file:
        return Unsupported("COPY cannot write this file.", todo="Name a local .csv or .parquet file.")
    if not allowed.fullmatch("".join(f"{folded(token.text)} " for token in options)):
        return Unsupported("COPY has an option that changes how the file is written.", todo="Leave it out.")
    return None
