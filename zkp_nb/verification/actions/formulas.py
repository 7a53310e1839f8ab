"""Expressions over the columns of a step's inputs, and their text.

The names of a plan's intermediate columns are its author's, so none is shown: each is replaced by its definition.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from itertools import islice
from typing import Final

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import listed
from zkp_nb.formats.plan.conditions import is_check
from zkp_nb.formats.plan.expression_text import Sql, to_sql
from zkp_nb.formats.plan.expressions import TRUE, Call, Column, Expr, Literal, call, nodes_of, walk
from zkp_nb.formats.plan.operators import Measure, SortKey
from zkp_nb.formats.plan.recursion import cache_recursion

GAP: Final = "\0"
"""Marks where text was left out. No name or string can hold it, as those are escaped."""

MAX_TEXT: Final = 300
"""Characters of one formula, list or description of rows."""

_MAX_NODES: Final = 120
"""The most nodes in an expression. Inlining columns could otherwise make it grow exponentially."""

_MAX_LISTED: Final = 12
_WHITESPACE: Final = frozenset(" \t\n\r\x0b\x0c\xa0")
_TRIMS: Final = ("trim", "ltrim", "rtrim")
_SQL_QUOTES: Final = re.compile(r"""(['"])(.*?)\1""")
_WORD: Final = re.compile(r"(?:`[^`]*`|[^ `])+")


@dataclass(eq=False)
class Leaf:
    """A value that a formula shows as one term.

    Attributes:
        text: as SQL.
        column: its name, if it is a column of an input.
        table: the alias of that input, if `text` needs it.
        measure, partition: if it is an aggregate or a window function. They read other leaves.
        scopes: the rows among which `text` needs no explanation; see `Formulas.scope_notes`.
        meaning: the explanation, such as "over `sales`"; "" if it never needs one.
        reads: the leaves that it is computed from.
        encodes: if it numbers the categories of a value, that value. Its `meaning` then tells which categories.
    """

    text: str
    table: str = ""
    column: str | None = None
    measure: Measure | None = None
    partition: tuple[Expr, ...] = ()
    scopes: frozenset[object] = frozenset()
    meaning: str = ""
    reads: Sequence[Leaf] = field(default=(), repr=False)
    encodes: Expr | None = None

    def is_clear_in(self, scopes: frozenset[object]) -> bool:
        """Whether its text needs no explanation in a sentence about these rows."""
        return not self.meaning or not self.scopes.isdisjoint(scopes)


class Formulas:
    """The leaves of one plan. In an expression, a column stands for the leaf that its name numbers."""

    def __init__(self) -> None:
        self._leaves: dict[str, Leaf] = {}
        self.whitespace = self.add(Leaf("whitespace()"))
        """Stands for the dozens of characters that `str.strip()` removes."""

    def add(self, leaf: Leaf) -> Column:
        """The column that stands for a new leaf."""
        name = str(len(self._leaves))
        self._leaves[name] = leaf
        return Column(name=name)

    def leaf(self, expr: Expr | None) -> Leaf | None:
        """The leaf that an expression is, if it is one."""
        return self._leaves[expr.name] if isinstance(expr, Column) else None

    def leaves(self, *exprs: Expr) -> list[Leaf]:
        """The distinct leaves of expressions."""
        return [*dict.fromkeys(leaf for expr in exprs for part in walk(expr) if (leaf := self.leaf(part)))]

    def source_columns(self, *exprs: Expr) -> list[Leaf]:
        """The columns of the inputs that expressions are computed from."""
        leaves = self.leaves(*exprs)
        seen = {*leaves}
        for leaf in leaves:
            leaves += [read for read in leaf.reads if read not in seen]
            seen.update(leaf.reads)
        return [leaf for leaf in leaves if leaf.column is not None]

    @cache_recursion
    def inline(self, expr: Expr, columns: Mapping[str, Expr]) -> Expr:
        """An expression of the plan with the definitions of its columns; one leaf without text if that is large."""
        if isinstance(expr, Column):
            return columns[expr.name]
        if not isinstance(expr, Call):
            return expr
        # A check changes no value, since there is no proof if it fails. A filter that only checks keeps its text.
        if is_check(expr) and expr.args[1] != TRUE:
            return self.inline(expr.args[1], columns)
        args = [self.inline(arg, columns) for arg in expr.args]
        if expr.function in _TRIMS and len(args) == 2 and _is_whitespace(args[1]):
            args[1] = self.whitespace
        whole = call(expr.function, *args)
        if next(islice(nodes_of(whole), _MAX_NODES, None), None) is None:
            return whole
        return self.add(Leaf(GAP, reads=self.leaves(*args)))

    def leaf_labels(self, *exprs: Expr) -> dict[str, Sql]:
        """The text of each leaf of expressions. Primes tell apart those that differ only in their meaning."""
        meanings: dict[str, list[str]] = {}
        labels = {}
        for name in dict.fromkeys(it.name for expr in exprs for it in walk(expr) if isinstance(it, Column)):
            leaf = self._leaves[name]
            known = meanings.setdefault(leaf.text, [])
            known += [] if leaf.meaning in known else [leaf.meaning]
            labels[name] = Sql(leaf.text + "\N{PRIME}" * known.index(leaf.meaning))
        return labels

    def sql(self, expr: Expr) -> str:
        """An expression as SQL."""
        return to_sql(expr, self.leaf_labels(expr)).text

    def code_spans(self, *exprs: Expr) -> list[str]:
        """The expressions of one sentence, in backticks. As SQL, a name such as `"age > 18"` is no formula."""
        labels = self.leaf_labels(*exprs)
        return [code_span(to_sql(expr, labels).text) for expr in exprs]

    def order_text(self, keys: Sequence[SortKey]) -> str:
        """`` `a` descending, then `b` ``."""
        texts = self.code_spans(*(key.expr for key in keys))
        return ", then ".join(
            text + " descending" * key.descending + " with missing values first" * key.nulls_first
            for text, key in zip(texts, keys, strict=True)
        )

    def scope_notes(self, scopes: frozenset[object], *exprs: Expr) -> str:
        """The clause that explains the leaves that are about other rows than their sentence; "" if there is none."""
        groups: dict[str, dict[str, None]] = {}
        for name, label in self.leaf_labels(*exprs).items():
            if not (leaf := self._leaves[name]).is_clear_in(scopes) and GAP not in label.text:
                groups.setdefault(leaf.meaning, {})[code_span(label.text)] = None
        clauses = [f"{short_list(labels)} {meaning}" for meaning, labels in groups.items()]
        return f", with {truncate(', and '.join(clauses))}" if clauses else ""


def _is_whitespace(expr: Expr) -> bool:
    """Whether it is a string of all common whitespace characters, and no others."""
    return isinstance(expr, Literal) and {*expr.value} >= _WHITESPACE and expr.value.isspace()


def code_span(sql: str) -> str:
    """SQL in backticks. Its quoted parts are escaped like the names in any sentence."""
    if len(sql) > MAX_TEXT or sql == GAP:
        return GAP

    def escape(part: re.Match[str]) -> str:
        is_plain = part[2].isascii() and "`" not in part[2] and "  " not in part[2]
        return part[0] if is_plain else f"{part[1]}{fence(part[2])[1:-1]}{part[1]}"

    return f"`{_SQL_QUOTES.sub(escape, sql)}`"


def short_list(words: Iterable[str], last: str = "and") -> str:
    """A list, of which only the beginning is shown if it is long."""
    items = [*words]
    if len(items) > _MAX_LISTED:
        items[_MAX_LISTED - 2 :] = [f"{len(items) - _MAX_LISTED + 2:,} more{GAP}"]
    return listed(items, last)


def truncate(text: str, limit: int = MAX_TEXT) -> str:
    """The text, or its beginning. It is not cut between backticks."""
    if len(text) <= limit:
        return text
    return f"{text[: max((word.end() for word in _WORD.finditer(text) if word.end() <= limit), default=0)]} {GAP}"


def as_sentence(clause: str) -> str:
    """An action as a sentence, which says so if anything was left out."""
    clause = truncate(clause, 2 * MAX_TEXT)
    text = re.sub(f"more{GAP}|( ?{GAP})$", lambda gap: "" if gap[1] else "more", clause).replace(GAP, "…")
    return f"{text[0].upper()}{text[1:]}{' (shortened; see the query)' * (GAP in clause)}."
