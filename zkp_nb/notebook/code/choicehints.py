"""What code says about values that other columns of the same row give: `np.where(d.x > 5, d.x, d.y)`,
`d.x.fillna(d.y)`, `d[["x", "y"]].max(axis=1)`.

Guesses, like all hints: see hints.py.
"""

from __future__ import annotations

import ast
from collections.abc import Callable, Sequence
from typing import Any, Final

from zkp_nb.notebook.code.hint import Hint, Steps
from zkp_nb.notebook.code.respelling import one_spelling
from zkp_nb.notebook.code.spelling import UnclearError, Writer, column_text
from zkp_nb.statements.expressions.formula import Constant, Formula, col, formula_of
from zkp_nb.statements.expressions.parser import read_formula

Into = Callable[[str, ast.expr], Steps]
Free = Callable[[str, Steps, ast.expr], str]

_FILLED: Final = ("fillna", "fill_null", "combine_first")
_LARGER: Final = {
    **dict.fromkeys(("max", "max_horizontal", "maximum", "fmax"), ">="),
    **dict.fromkeys(("min", "min_horizontal", "minimum", "fmin"), "<="),
}

_MAX_WINDOW: Final = 64
"""Rows of which the greatest or least value is taken: twice as many take two steps more."""


class Choices:
    """Reads choices; `writer` knows columns and formulas, `plain` constants, `into` the steps that make a value, and
    `free` the column in which it is made where others are still needed.
    """

    def __init__(self, writer: Writer, plain: Callable[[ast.expr], Any], into: Into, free: Free) -> None:
        self._writer = writer
        self._plain = plain
        self._into = into
        self._free = free

    def first(self, name: str, value: ast.expr) -> Steps:
        """The value of the first test that holds, as `np.where` nests them. One value may take steps of its own."""
        tests: list[ast.expr] = []
        values: list[ast.expr] = []
        while _is_where(value := one_spelling(value)):
            test, found, value = value.args  # type: ignore[attr-defined]
            tests.append(test)
            values.append(found)
        if not tests:
            raise UnclearError
        values.append(value)
        steps: Steps = ()
        formulas: list[Formula] = []
        for value in values:
            try:
                formulas.append(self.value(value))
            except UnclearError:
                if steps:
                    raise
                others = [*tests, *(each for each in values if each is not value)]
                made = self._free(name, (), ast.Tuple(others))
                steps = self._into(made, value)
                formulas.append(col(made).formula)
        *found, last = formulas
        cases = zip(map(self._writer.logic, tests), found, strict=True)
        return (*steps, Hint("choose", "", name, (tuple(cases), last)))

    def put(self, name: str, mask: ast.expr, value: ast.expr) -> Hint:
        """What `frame.loc[mask, name] = value` says."""
        return Hint("put", self._writer.logic(mask), name, (self.value(_WithoutMask(mask).visit(value)),))

    def value(self, value: ast.expr) -> Formula:
        """A column, arithmetic, or a constant."""
        if self._writer.is_column(value) or isinstance(value, ast.BinOp):
            return read_formula(self._writer.formula(value))
        return self._constant(value)

    def _constant(self, value: ast.expr) -> Constant:
        found = self._plain(value)
        if isinstance(found, (list, tuple, dict)):
            raise UnclearError
        return Constant(op="constant", value=found)

    def beside(self, name: str, value: ast.expr) -> Steps:
        """A constant; another column where one has no value; the larger or smaller one of several."""
        match value:
            case ast.Call(func=ast.Attribute(value=subject, attr=method), args=[other]) if (
                method in _FILLED and self._writer.is_column(other)
            ):
                return self._without_gaps(name, [subject, other])
            case ast.Call(func=ast.Attribute(value=subject, attr=method), args=[other]) if (
                method in _FILLED and _is_of_groups(other)
            ):
                missing = ast.Call(ast.Attribute(subject, "isna"), [], [])
                return self.first(
                    name, ast.Call(ast.Attribute(subject, "where"), [missing, other, subject], [])
                )
            case ast.Call(func=ast.Attribute(attr="coalesce"), args=given):
                return self._without_gaps(name, _columns(given))
            case ast.Call(
                func=ast.Attribute(value=ast.Subscript(slice=ast.List(elts=given)), attr=method),
                keywords=[ast.keyword(arg="axis", value=ast.Constant(value=1 | "columns"))],
            ) if method in _LARGER:
                return self._extreme(name, _LARGER[method], _columns(given))
            case ast.Call(func=ast.Attribute(value=ast.Name(), attr=method), args=[left, right]) if (
                method in _LARGER and not isinstance(left, ast.Constant)
            ):
                try:
                    bound = self._plain(right)
                except UnclearError:
                    return self._extreme(name, _LARGER[method], _columns([left, right]))
                ends = (bound, None) if _LARGER[method] == ">=" else (None, bound)
                return (*self._into(name, left), Hint("clip", "", name, ends))
            case ast.Call(func=ast.Attribute(attr=method), args=given) if method in _LARGER:
                return self._extreme(name, _LARGER[method], _columns(given))
        return self.everywhere(name, value)

    def above_zero(self, name: str, column: ast.expr) -> tuple[Steps, str]:
        """A column as divisor: null where it is 0, where code takes no quotient of it, or makes it null later."""
        found = self._writer.column_named(column)
        try:
            whole = self._writer.total(column, "min") > 0
        except (UnclearError, TypeError):
            whole = True
        if whole:
            return (), found
        chosen = ((f"{column_text(found)} > 0", col(found).formula),), formula_of(None)
        return (Hint("choose", "", name, chosen),), name

    def everywhere(self, name: str, value: ast.expr) -> Steps:
        """A constant in all rows."""
        return (Hint("choose", "", name, ((), self._constant(value))),)

    def _without_gaps(self, name: str, columns: Sequence[ast.expr]) -> Steps:
        *others, last = columns
        names = map(self._writer.column_named, others)
        cases = tuple((f"{column_text(each)} is not null", col(each).formula) for each in names)
        return (Hint("choose", "", name, (cases, self.value(last))),)

    def _extreme(self, name: str, sign: str, columns: Sequence[ast.expr]) -> Steps:
        first, *others = (self._writer.column_named(each) for each in columns)
        # Of the first two, and then of what that gave and each further one.
        return tuple(
            Hint("extreme", name if at else first, name, (each, sign)) for at, each in enumerate(others)
        )

    def of_window(self, name: str, column: str, window: object, sign: str, *, fewer: bool) -> Steps:
        """The greatest (`>=`) or least value of the last rows: that of half of them, and of as many before these.

        Args:
            fewer: rows with fewer before them have that of what there is; else they are null.
        """
        if type(window) is not int or not 2 <= window <= _MAX_WINDOW:
            raise UnclearError
        steps: Steps = ()
        other, rows = f"{name}, part 2", 1
        while rows < window:
            before = min(rows, window - rows)
            test = f"{column_text(column)} {sign} {column_text(other)}"
            if fewer:
                test += f" or {column_text(other)} is null"
            chosen = ((test, col(column).formula),), col(other).formula
            steps += Hint("order", column, other, ("lag", before)), Hint("choose", "", name, chosen)
            column, rows = name, rows + before
        return steps


class _WithoutMask(ast.NodeTransformer):
    """Columns as they stand, where code takes the same rows of them that it sets."""

    def __init__(self, mask: ast.expr) -> None:
        self._mask = ast.dump(mask)

    def visit_Subscript(self, node: ast.Subscript) -> ast.AST:
        match node:
            case ast.Subscript(
                value=ast.Attribute(attr="loc"),
                slice=ast.Tuple(elts=[mask, ast.Constant(value=str()) as name]),
            ) if ast.dump(mask) == self._mask:
                return ast.Call(ast.Name("col", ast.Load()), [name], [])
        return self.generic_visit(node)


def _is_of_groups(value: ast.expr) -> bool:
    """Whether a value is made of rows with the same key: it is no constant for all."""
    return any(
        isinstance(each, ast.Attribute) and each.attr in ("transform", "over") for each in ast.walk(value)
    )


def _is_where(value: ast.expr) -> bool:
    match value:
        case ast.Call(func=ast.Attribute(attr="where"), args=[_, _, _]):
            return True
    return False


def _columns(given: Sequence[ast.expr]) -> Sequence[ast.expr]:
    """Columns that are named, each as an expression."""
    if len(given) == 1 and isinstance(given[0], ast.List):
        given = given[0].elts
    if len(given) < 2:
        raise UnclearError
    return [
        ast.Call(ast.Name("col"), [each], [])
        if isinstance(each, ast.Constant) and isinstance(each.value, str)
        else each
        for each in given
    ]
