"""What code says about values that other rows give: those before, the last ones, those of the same key.

Guesses, like all hints: see hints.py.
"""

from __future__ import annotations

import ast
from collections.abc import Callable, Sequence
from contextlib import suppress
from decimal import Decimal
from typing import Any, Final, get_args

from zkp_nb.notebook.code.choicehints import Choices
from zkp_nb.notebook.code.constants import Constants
from zkp_nb.notebook.code.hint import Hint, Steps, elsewhere
from zkp_nb.notebook.code.spelling import UnclearError, Writer, column_node, column_text
from zkp_nb.notebook.code.totalhints import totals_of
from zkp_nb.statements.expressions.formula import Formula, col, formula_of
from zkp_nb.statements.windows.rank_order import Method

_ORDER: Final = {
    "shift": "lag", "diff": "difference", "cumsum": "running_sum", "cum_sum": "running_sum",
    "cummax": "running_max", "cum_max": "running_max", "cummin": "running_min", "cum_min": "running_min",
    "ffill": "ffill", "forward_fill": "ffill", "bfill": "bfill", "backward_fill": "bfill",
}  # fmt: skip

_PLACE: Final = ", place"
"""Behind a column's name, that of one which counts the rows of each key."""

_RANKS: Final[dict[str, Method]] = {**{each: each for each in get_args(Method)}, "ordinal": "first"}
"""Which rank equal values have, as claims call it."""


class OtherRows:
    """Reads such values; `made` gives the steps that make a value and the column in which it then stands, `of` the same
    for a hint about one, `number` what code calculates.
    """

    def __init__(
        self,
        writer: Writer,
        constants: Constants,
        choices: Choices,
        made: Callable[[str, ast.expr], tuple[Steps, str]],
        of: Callable[..., tuple[Steps, str]],
        number: Callable[[ast.expr], Decimal],
    ) -> None:
        self._writer = writer
        self._constants = constants
        self._plain = constants.plain
        self._choices = choices
        self._made = made
        self._of = of
        self._number = number

    def in_order(self, name: str, value: ast.expr) -> tuple[Steps, str]:
        """What other rows give. pandas and polars agree on most names."""
        match value:
            case ast.Call(
                func=ast.Attribute(
                    value=ast.Call(func=ast.Attribute(value=subject, attr="rolling")) as rolling,
                    attr="sum" | "max" | "min" as function,
                ),
                args=[],
            ):
                return self._rolling(name, subject, rolling, function)
            case ast.Call(
                func=ast.Attribute(
                    value=subject, attr="rolling_sum" | "rolling_max" | "rolling_min" as method
                )
            ):
                return self._rolling(name, subject, value, method.removeprefix("rolling_"))
            case ast.Call(func=ast.Attribute(value=subject, attr="cumsum" | "cum_sum"), args=[]):
                steps, column = self._made(name, subject)
                sums = self._summed(name, column, lambda of, into: Hint("order", of, into, ("running_sum",)))
                return (*steps, *sums), name
            case ast.Call(func=ast.Attribute(value=subject, attr=method)) if method in _ORDER:
                steps, _ = self._of("order", name, subject, _ORDER[method], *self._periods(value))
                return (*steps, *self._beyond(name, value)), name
        raise UnclearError

    def _summed(self, name: str, column: str, sums: Callable[[str, str], Hint]) -> Steps:
        """Sums up to each row, `sums` from one column into another. A null adds nothing, and stays."""
        if not self.has_gaps(column):
            return (sums(column, name),)
        made, there = f"{name}, part 2" if name == column else name, f"{column_text(column)} is not null"
        return (
            Hint("choose", "", made, (((there, col(column).formula),), formula_of(0))),
            sums(made, made),
            Hint("choose", "", name, (((there, col(made).formula),), formula_of(None))),
        )

    def has_gaps(self, column: str) -> bool:
        """Whether a column has nulls, as far as that is known."""
        subject = column_node(column)
        with suppress(UnclearError):
            return bool(self._writer.total(subject, "count") < self._writer.total(subject, "__len__"))
        return False

    def numbered(self, value: ast.expr) -> ast.expr:
        """The numbers of rows, `d.index + 1` or `range(len(d))`, as a sum up to each.

        Raises:
            UnclearError: the code is something else.
        """
        match value:
            case ast.BinOp(left=index, op=ast.Add(), right=ast.Constant(value=int(more))):
                first = more + self._first_label(index)
            case ast.Attribute():
                first = self._first_label(value)
            case ast.Call(
                func=ast.Name(id="range") | ast.Attribute(attr="arange"),
                args=[ast.Call(func=ast.Name(id="len"))],
            ):
                first = 0
            case ast.Call(func=ast.Name(id="range") | ast.Attribute(attr="arange"), args=[begin, end]) if (
                "len(" in ast.unparse(end)
            ):
                first = self._plain(begin)
            case _:
                raise UnclearError
        places: ast.expr = ast.Call(ast.Attribute(ast.Constant(1), "cumsum"), [], [])
        if first == 1:
            return places
        sign = ast.Add() if first > 1 else ast.Sub()
        return ast.BinOp(places, sign, ast.Constant(abs(first - 1)))

    def _first_label(self, index: ast.expr) -> int:
        """With which number the rows of a frame of pandas begin that are numbered one after the other."""
        match index:
            case ast.Attribute(value=ast.Name(id=frame), attr="index"):
                labels = getattr(self._writer.held(frame), "index", None)
                start, step = getattr(labels, "start", None), getattr(labels, "step", None)
                if isinstance(start, int) and step == 1:
                    return start
        raise UnclearError

    def _rolling(self, name: str, subject: ast.expr, call: ast.Call, function: str) -> tuple[Steps, str]:
        """What the last rows give."""
        words = self._constants.words(call)
        window = self._plain(call.args[0]) if call.args else words.get("window", words.get("window_size"))
        fewer = words.get("min_periods", words.get("min_samples")) == 1
        if function == "sum":
            return self._of("order", name, subject, "rolling_sum", window, *([True] * fewer))
        steps, column = self._made(name, subject)
        sign = ">=" if function == "max" else "<="
        return (*steps, *self._choices.of_window(name, column, window, sign, fewer=fewer)), name

    def _periods(self, call: ast.Call) -> Sequence[Any]:
        """How many rows a method looks back, where it says so."""
        words = self._constants.words(call)
        return [
            *map(self._plain, call.args[:1]),
            *(words[each] for each in ("periods", "n") if each in words),
        ]

    def _beyond(self, name: str, call: ast.Call) -> Steps:
        """What stands where there is no row to look at: `shift(1, fill_value=0)`."""
        return elsewhere(name, self._constants.words(call).get("fill_value"))

    def ranked(self, name: str, value: ast.expr) -> tuple[Steps, str]:
        """Ranks, among all rows or those of each key; as shares of the greatest one, too."""
        by: Sequence[ast.expr] = ()
        match value:
            case ast.Call(func=ast.Attribute(value=ranks, attr="over"), args=by):
                value = ranks
        match value:
            case (
                ast.Call(func=ast.Attribute(value=subject, attr="rank"), args=given)
                | ast.Call(
                    func=ast.Attribute(value=subject, attr="transform"),
                    args=[ast.Constant(value="rank"), *given],
                )
            ):
                pass
            case _:
                raise UnclearError
        words = self._constants.words(value)
        method = _RANKS.get(str(self._plain(given[0]) if given else words.get("method", "average")))
        descending = bool(words.get("descending", not words.get("ascending", True)))
        if method is None or words.get("na_option", "keep") != "keep":
            raise UnclearError
        with suppress(UnclearError):
            by, column = self._grouped(subject)
            subject = column_node(column)
        steps, at = self._of("rank", name, subject, self.key(by) if by else (), method, descending)
        if words.get("pct"):
            if by or method == "dense":
                raise UnclearError
            values = self._number(ast.Call(ast.Attribute(subject, "count"), [], []))
            steps = (*steps, Hint("round", at, name, (None, values)))
        return steps, at

    def of_group(self, name: str, value: ast.expr) -> tuple[Steps, str]:
        """What all rows with the same key give, `d.groupby("k").x.transform("sum")`, `pl.sum("x").over("k")`; or those
        before: `d.groupby("k").x.shift()`, `pl.col("x").cum_sum().over("k")`.
        """
        match value:
            case ast.Call(
                func=ast.Attribute(value=groups, attr="transform"),
                args=[ast.Constant(value="first" | "last" as which)],
            ):
                by, column = self._grouped(groups)
                keys, subject = self.key(by), column_node(column)
                if self._writer.total(subject, "count") == self._writer.total(subject, "__len__"):
                    return self._end(name, column, keys, which), name
                # pandas passes over nulls.
                along = "bfill" if which == "first" else "ffill"
                return (
                    Hint("within", column, name, (keys, along)),
                    *self._end(name, name, keys, which),
                ), name
            case ast.Call(
                func=ast.Attribute(
                    value=ast.Call(
                        func=ast.Attribute(value=subject, attr="first" | "last" as which), args=[]
                    ),
                    attr="over",
                ),
                args=by,
            ):
                return self._end(name, self._writer.column_named(subject), self.key(by), which), name
            case ast.Call(
                func=ast.Attribute(value=groups, attr="transform"), args=[ast.Constant(value="nunique")]
            ):
                by, column = self._grouped(groups)
                return self._different(name, column, self.key(by)), name
            case ast.Call(
                func=ast.Attribute(
                    value=ast.Call(func=ast.Attribute(value=subject, attr="n_unique"), args=[]), attr="over"
                ),
                args=by,
            ):
                return self._different(name, self._writer.column_named(subject), self.key(by)), name
            case ast.Call(func=ast.Attribute(value=groups, attr="transform"), args=[function]):
                by, column = self._grouped(groups)
                totals = totals_of(function, name, column)
            case ast.Call(func=ast.Attribute(value=ast.Call() as groups, attr="cumcount"), args=[]):
                return (Hint("within", "", name, (self.key(groups.args), "running_count")),), name
            case ast.Call(
                func=ast.Attribute(value=ast.Call(func=ast.Attribute(attr="int_range")), attr="over"), args=by
            ):
                return (Hint("within", "", name, (self.key(by), "running_count")),), name
            case ast.Call(
                func=ast.Attribute(
                    value=ast.Call(func=ast.Attribute(value=groups, attr="rolling")) as rolling, attr="sum"
                ),
                args=[],
            ):
                by, column = self._grouped(groups)
                return self._rolled(name, column, self.key(by), rolling), name
            case ast.Call(
                func=ast.Attribute(
                    value=ast.Call(
                        func=ast.Attribute(value=ast.Compare() | ast.BinOp() as subject, attr="groupby"),
                        args=by,
                    ),
                    attr=method,
                )
            ) if method in _ORDER:
                steps, at = self._made(name, subject)
                last, _ = self._within(name, at, by, method, value)
                return (*steps, *last), name
            case ast.Call(func=ast.Attribute(value=groups, attr=method)) if method in _ORDER:
                by, column = self._grouped(groups)
                return self._within(name, column, by, method, value)
            case ast.Call(
                func=ast.Attribute(
                    value=ast.Call(func=ast.Attribute(value=subject, attr=method)) as call, attr="over"
                ),
                args=by,
            ) if method in _ORDER:
                # What the subject looks at is within the group, too.
                inner = subject if self._writer.is_column(subject) else _over(subject, by)
                steps, at = self._made(name, inner)
                last, _ = self._within(name, at, by, method, call)
                return (*steps, *last), name
            case ast.Call(func=ast.Attribute(value=expression, attr="over"), args=by):
                totals = totals_of(expression, name)
            case _:
                raise UnclearError
        match [*totals]:
            case [total] if total.function == "size" or total.column:
                root = [Hint("root", name, name)] if total.root else []
                return (Hint("beside", "", name, (self.key(by), total[:3])), *root), name
        raise UnclearError

    def _grouped(self, value: ast.expr) -> tuple[Sequence[ast.expr], str]:
        """Key columns, and the column of which groups are taken."""
        match value:
            case ast.Attribute(value=ast.Call(func=ast.Attribute(attr="groupby")) as groups, attr=column) | (
                ast.Subscript(
                    value=ast.Call(func=ast.Attribute(attr="groupby")) as groups,
                    slice=ast.Constant(value=str(column)),
                )
            ):
                return groups.args, column
            case ast.Call(func=ast.Attribute(value=subject, attr="groupby"), args=by):
                return by, self._writer.column_named(subject)
        raise UnclearError

    def _within(
        self, name: str, column: str, by: Sequence[ast.expr], method: str, call: ast.Call
    ) -> tuple[Steps, str]:
        keys, periods = self.key(by), self._periods(call)
        if method == "shift" and periods and isinstance(periods[0], int) and periods[0] > 1:
            place = f"{name}{_PLACE}"
            count = Hint("within", "", place, (keys, "running_count"))
            back = Hint("back", column, name, (keys, place, periods[0]))
            return (count, back, *self._beyond(name, call)), name
        if _ORDER[method] == "running_sum":
            return self._summed(
                name, column, lambda of, into: Hint("within", of, into, (keys, "running_sum"))
            ), name
        hint = Hint("within", column, name, (keys, _ORDER[method], *periods))
        return (hint, *self._beyond(name, call)), name

    def _different(self, name: str, column: str, keys: tuple[str, ...]) -> Steps:
        """How many different values the rows with the same key have: the last of their ranks without gaps."""
        return (
            Hint("codes", "", name, (column,)),
            Hint("rank", name, name, (keys, "dense", False)),
            Hint("beside", "", name, (keys, ("max", name, name))),
        )

    def _end(self, name: str, column: str, keys: tuple[str, ...], which: str) -> Steps:
        """What the first row with the same key has, or the last one: all others get it from there."""
        place = f"{name}{_PLACE}"
        if which == "first":
            numbered, test, along = Hint("within", "", place, (keys, "running_count")), "== 0", "ffill"
        else:
            numbered, test, along = Hint("within", keys[0], place, (keys, "lag", -1)), "is null", "bfill"
        alone = ((f"{column_text(place)} {test}", col(column).formula),), formula_of(None)
        return numbered, Hint("choose", "", name, alone), Hint("within", name, name, (keys, along))

    def _rolled(self, name: str, column: str, keys: tuple[str, ...], call: ast.Call) -> Steps:
        """The sum of the last rows with the same key: that of all so far, less what it was before them."""
        words = self._constants.words(call)
        window = self._plain(call.args[0]) if call.args else words.get("window")
        if type(window) is not int or window < 2:
            raise UnclearError
        place, total, before = (f"{name}{each}" for each in (_PLACE, ", total", ", before"))
        whole = col(total) - col(before)
        cases: tuple[tuple[str, Formula], ...] = ((f"{column_text(before)} is not null", whole.formula),)
        last = col(total).formula
        if words.get("min_periods") != 1:
            cases += ((f"{column_text(place)} == {window - 1}", last),)
            last = formula_of(None)
        return (
            Hint("within", "", place, (keys, "running_count")),
            Hint("within", column, total, (keys, "running_sum")),
            Hint("back", total, before, (keys, place, window)),
            Hint("choose", "", name, (cases, last)),
        )

    def key(self, by: Sequence[ast.expr]) -> tuple[str, ...]:
        """The columns that code names."""
        keys = tuple(key for each in by for key in self._keys(each))
        if not keys:
            raise UnclearError
        return keys

    def _keys(self, value: ast.expr) -> Sequence[str]:
        """Key columns, by their names or as columns, one or several."""
        if isinstance(value, (ast.List, ast.Tuple)):
            return [key for each in value.elts for key in self._keys(each)]
        with suppress(UnclearError):
            found = self._plain(value)
            named = [found] if isinstance(found, str) else found
            if isinstance(named, (list, tuple)) and all(isinstance(each, str) for each in named):
                return named
        return [self._writer.column_named(value)]

    def coded(self, name: str, value: ast.expr) -> tuple[Steps, str]:
        """A number for each different key."""
        match value:
            case (
                ast.Attribute(value=ast.Attribute(value=subject, attr="cat"), attr="codes")
                | ast.Call(func=ast.Attribute(value=subject, attr="to_physical"), args=[])
            ):
                steps, column = self._made(name, subject)
                keys: tuple[str, ...] = (column,)
            case ast.Call(func=ast.Attribute(value=ast.Call() as groups, attr="ngroup"), args=[]):
                steps, keys = (), self.key(groups.args)
            case _:
                raise UnclearError
        return (*steps, Hint("codes", "", name, keys)), name


def _over(value: ast.expr, by: list[ast.expr]) -> ast.expr:
    """What polars makes of each group, where the value looks at other rows."""
    match value:
        case ast.Call(func=ast.Attribute(attr=method)) if method in _ORDER:
            return ast.Call(ast.Attribute(value, "over"), by, [])
    return value
