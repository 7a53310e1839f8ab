"""One way of writing for what pandas, polars and numpy have several: all of them as syntax trees, none is run."""

from __future__ import annotations

import ast
from typing import Final

from zkp_nb.notebook.code.replacing import Replaced, copied
from zkp_nb.notebook.code.spelling import UnclearError
from zkp_nb.statements.expressions.formats import MONTHS

_FUNCTIONS: Final = ("round", "clip", "floor", "ceil", "abs", "sqrt")

_COMPARISONS: Final[dict[str, type[ast.cmpop]]] = {
    "gt": ast.Gt, "ge": ast.GtE, "lt": ast.Lt, "le": ast.LtE, "eq": ast.Eq, "ne": ast.NotEq,
}  # fmt: skip

ARITHMETIC: Final[dict[str, type[ast.operator]]] = {
    "add": ast.Add, "sub": ast.Sub, "subtract": ast.Sub, "mul": ast.Mult, "multiply": ast.Mult, "div": ast.Div,
    "divide": ast.Div, "truediv": ast.Div, "floordiv": ast.FloorDiv, "mod": ast.Mod, "pow": ast.Pow,
}  # fmt: skip

_OPPOSITES: Final[dict[type[ast.cmpop], type[ast.cmpop]]] = {
    ast.Gt: ast.LtE, ast.GtE: ast.Lt, ast.Lt: ast.GtE, ast.LtE: ast.Gt, ast.NotEq: ast.Eq,
}  # fmt: skip

_FILLED_ALONG: Final = {
    "forward": "ffill",
    "ffill": "ffill",
    "pad": "ffill",
    "backward": "bfill",
    "bfill": "bfill",
}


_PARTS_OF_SECOND: Final = {"ms": 1e-3, "us": 1e-6}

_IN_ORDER: Final = ("ffill", "bfill", "shift", "diff", "cumsum", "cummax", "cummin")
"""Methods of groups that `transform` may name, too."""

SHARES: Final = "shares_of_rows"
"""Stands for a method that pandas does not have: the shares that `crosstab` gives, one below the other."""

IN_LIST: Final = "place_in_list"
"""Stands for a method that pandas does not have, either: the place of each value in a list, -1 where it has none."""

_DAYS: Final = ("Monday", "Tuesday", "Wednesday", "Thursday", "Friday", "Saturday", "Sunday")

_TIMES: Final = {
    "day_name": f"x.dt.weekday.map({dict(enumerate(_DAYS))})",
    "month_name": f"x.dt.month.map({dict(enumerate(MONTHS, 1))})",
    "strftime %A": f"x.dt.weekday.map({dict(enumerate(_DAYS))})",
    "strftime %a": f"x.dt.weekday.map({ {at: day[:3] for at, day in enumerate(_DAYS)} })",
    "strftime %B": f"x.dt.month.map({dict(enumerate(MONTHS, 1))})",
    "strftime %b": f"x.dt.month.map({ {at: month[:3] for at, month in enumerate(MONTHS, 1)} })",
    "strftime %m": f"x.dt.month.map({ {month: f'{month:02}' for month in range(1, 13)} })",
    "strftime %Y": "x.dt.year.map(str)",
    "strftime %Y-%m": "(x.dt.year * 100 + x.dt.month).map(str)",
    "to_period M": "(x.dt.year * 100 + x.dt.month).map(str)",
    "to_period Q": "(x.dt.year * 10 + x.dt.quarter).map(str)",
}
"""What methods of times make of a column, by their first argument, with parts of these; what `str` makes of a number is
looked up in the data.
"""


def column_wise(value: ast.expr) -> ast.expr:
    """What a function of each value calculates, as a calculation with the column; what `np.select` chooses, by tests
    one after the other.
    """
    match value:
        case ast.Call(
            func=ast.Attribute(value=subject, attr="map" | "apply" | "map_elements"),
            args=[ast.Lambda(args=ast.arguments(args=[ast.arg(arg=name)]), body=body)],
        ):
            return chosen(Replaced(ast.Name(name, ast.Load()), subject).visit(copied(body)))
        case ast.Call(
            func=ast.Attribute(value=subject, attr="map" | "apply" | "map_elements"),
            args=[ast.Name(id="int" | "float") as kind],
        ):
            return ast.Call(ast.Attribute(subject, "astype"), [kind], [])
        case ast.Call(
            func=ast.Attribute(value=subject, attr="map" | "apply" | "map_elements"),
            args=[(ast.Name(id=name) | ast.Attribute(attr=name)) as function],
        ) if name in _FUNCTIONS:
            return ast.Call(function, [subject], [])
        case ast.Call(
            func=ast.Attribute(attr="select"),
            args=[ast.List(elts=tests), ast.List(elts=values), *default],
            keywords=words,
        ) if len(tests) == len(values):
            last = [*default, *(word.value for word in words if word.arg == "default"), ast.Constant(0)][0]
            for test, found in zip(reversed(tests), reversed(values), strict=True):
                last = _where(test, found, last)
            return last
    raise UnclearError


def chosen(value: ast.expr) -> ast.expr:
    """`a if test else b` as pandas writes it of columns."""
    match value:
        case ast.IfExp(test=test, body=yes, orelse=no):
            return _where(test, chosen(yes), chosen(no))
    return value


def _where(*parts: ast.expr) -> ast.Call:
    return ast.Call(ast.Attribute(ast.Name("np", ast.Load()), "where"), [*parts], [])


def one_spelling(value: ast.expr) -> ast.expr:
    """The same value as it is read here: functions as methods, comparing methods as comparisons."""
    match value:
        case ast.Call(
            func=ast.Name(id="round" | "abs" as method)
            | ast.Attribute(value=ast.Name(id="np" | "numpy"), attr=method),
            args=[subject, *rest],
        ) if method in _FUNCTIONS:
            return one_spelling(ast.Call(ast.Attribute(subject, method), rest, value.keywords))
        case ast.Call(
            func=ast.Attribute(value=ast.Name(id="pd" | "pandas"), attr="melt"), args=[subject, *rest]
        ):
            return ast.Call(ast.Attribute(subject, "melt"), rest, value.keywords)
        case ast.Call(func=ast.Attribute(value=subject, attr="floor"), args=[]):
            match subject:
                case ast.BinOp(left=left, op=ast.Div(), right=right):
                    return ast.BinOp(left, ast.FloorDiv(), right)
            return ast.BinOp(subject, ast.FloorDiv(), ast.Constant(1))
        case ast.Call(func=ast.Attribute(value=subject, attr=method), args=[other]) if method in _COMPARISONS:
            return ast.Compare(subject, [_COMPARISONS[method]()], [other])
        case ast.Call(func=ast.Attribute(value=subject, attr=method), args=[other]) if method in ARITHMETIC:
            return ast.BinOp(subject, ARITHMETIC[method](), other)
        case ast.Call(
            func=ast.Attribute(value=ast.Attribute(value=subject, attr="dt"), attr=method), args=given
        ) if (written := " ".join([method, *map(_text, given)])) in _TIMES:
            made: ast.expr = Replaced(ast.Name("x"), subject).visit(
                ast.parse(_TIMES[written], mode="eval").body
            )
            return made
        case (
            ast.Attribute(
                value=ast.Call(
                    func=ast.Attribute(value=ast.Attribute(value=subject, attr="dt"), attr="isocalendar")
                ),
                attr="week",
            )
            | ast.Call(
                func=ast.Attribute(value=ast.Attribute(value=subject, attr="dt"), attr="week"), args=[]
            )
        ):
            # Of a year are the weeks whose Thursdays are.
            week = ast.parse(
                "((x.dt.floor('W') + timedelta(days=3)).dt.dayofyear + 6) // 7", mode="eval"
            ).body
            counted: ast.expr = Replaced(ast.Name("x"), subject).visit(week)
            return counted
        case ast.Subscript(
            value=ast.Call(func=ast.Attribute(value=ast.Name(), attr="factorize"), args=[subject])
            | ast.Call(func=ast.Attribute(value=subject, attr="factorize"), args=[]),
            slice=ast.Constant(value=0),
        ):
            return ast.Attribute(ast.Attribute(subject, "cat"), "codes")
        case ast.Attribute(
            value=ast.Call(
                func=ast.Attribute(attr="Categorical") | ast.Name(id="Categorical"),
                args=[subject],
                keywords=[ast.keyword(arg="categories", value=listed), *_],
            ),
            attr="codes",
        ):
            return ast.Call(ast.Attribute(subject, IN_LIST), [listed], [])
        case ast.Call(
            func=ast.Attribute(value=groups, attr="transform"),
            args=[ast.Lambda(args=ast.arguments(args=[ast.arg(arg=name)]), body=body)],
        ):
            calculated: ast.expr = _OfGroups(name, groups).visit(copied(body))
            return calculated
        case ast.Call(
            func=ast.Attribute(value=groups, attr="transform"), args=[ast.Constant(value=str(method)), *given]
        ) if method in _IN_ORDER:
            return ast.Call(ast.Attribute(groups, method), given, value.keywords)
        case ast.BinOp(left=subject, op=ast.Pow(), right=ast.Constant(value=0.5)):
            return ast.Call(ast.Attribute(subject, "sqrt"), [], [])
        case ast.Call(func=ast.Attribute(value=subject, attr="pct_change"), args=rows):
            before = ast.Call(ast.Attribute(subject, "shift"), rows, value.keywords)
            return _beyond(_ungrouped(subject), before)
        case ast.BinOp(
            left=ast.BinOp(left=now, op=ast.Sub(), right=before), op=ast.Div(), right=ast.Call() as divisor
        ) if ast.dump(before) == ast.dump(divisor):
            return _beyond(now, divisor)
        case ast.Call(
            func=ast.Attribute(
                value=ast.Call(func=ast.Attribute(value=subject, attr="rolling"), args=[]) as rows,
                attr=method,
            )
        ) if windows := [word.value for word in rows.keywords if word.arg == "window"]:
            others = [word for word in rows.keywords if word.arg != "window"]
            rows = ast.Call(rows.func, windows, others)
            return one_spelling(ast.Call(ast.Attribute(rows, method), value.args, value.keywords))
        case ast.Call(
            func=ast.Attribute(
                value=ast.Call(
                    func=ast.Attribute(value=subject, attr="rolling"),
                    args=[ast.Constant(value=int(number))],
                    keywords=[],
                ),
                attr="std",
            ),
            args=[],
        ) if not _keys(subject):
            return _deviation(subject, number)
        case ast.Call(
            func=ast.Attribute(
                value=ast.Call(func=ast.Attribute(attr="rolling"), args=[window]) as rows, attr="mean"
            )
        ):
            below: ast.expr = window
            if any(word.arg == "min_periods" and _text(word.value) == "1" for word in rows.keywords):
                upper = [ast.keyword("upper", window)]
                below = ast.Call(ast.Attribute(_places(rows.func.value), "clip"), [], upper)  # type: ignore[attr-defined]
            return ast.BinOp(ast.Call(ast.Attribute(rows, "sum"), [], []), ast.Div(), below)
        case (
            ast.Call(func=ast.Attribute(value=subject, attr="rolling_mean"), args=[window], keywords=[])
            | ast.Call(
                func=ast.Attribute(value=subject, attr="rolling_mean"),
                args=[],
                keywords=[ast.keyword(arg="window_size", value=window)],
            )
        ):
            total = ast.Call(ast.Attribute(subject, "rolling_sum"), [window], [])
            return ast.BinOp(total, ast.Div(), window)
        case (
            ast.Call(
                func=ast.Attribute(value=ast.Name(), attr="to_datetime"),
                args=[subject],
                keywords=[ast.keyword(arg="unit", value=ast.Constant(value=str(unit)))],
            )
            | ast.Call(
                func=ast.Attribute(value=ast.Name(), attr="from_epoch"),
                args=[subject],
                keywords=[ast.keyword(arg="time_unit", value=ast.Constant(value=str(unit)))],
            )
        ):
            seconds, short = _named(subject), unit in _PARTS_OF_SECOND
            if short:
                seconds = ast.BinOp(seconds, ast.Mult(), ast.Constant(_PARTS_OF_SECOND[unit]))
            of = ast.keyword("unit", ast.Constant("s" if short else unit))
            since = ast.Call(ast.Attribute(ast.Name("pd"), "to_timedelta"), [seconds], [of])
            return ast.BinOp(ast.parse("Timestamp('1970-01-01')", mode="eval").body, ast.Add(), since)
        case ast.Call(
            func=ast.Attribute(value=ast.Name(), attr="to_datetime" | "to_numeric"),
            args=[ast.Attribute() | ast.Subscript() | ast.Call() as subject],
        ):
            return one_spelling(subject)  # where it was text, the data say so
        case ast.Call(
            func=ast.Attribute(
                value=ast.Call(func=ast.Attribute(value=subject, attr="expanding"), args=[], keywords=[]),
                attr="sum" | "max" | "min" | "mean" as method,
            ),
            args=[],
        ):
            if method != "mean":
                return ast.Call(ast.Attribute(subject, f"cum{method}"), [], [])
            return ast.BinOp(ast.Call(ast.Attribute(subject, "cumsum"), [], []), ast.Div(), _places(subject))
        case (
            ast.Call(
                func=ast.Attribute(value=ast.Attribute(value=period, attr="dt"), attr="to_timestamp"),
                args=[],
                keywords=[],
            )
            | ast.Attribute(value=ast.Attribute(value=period, attr="dt"), attr="start_time")
        ):
            match period:
                case ast.Call(
                    func=ast.Attribute(value=times, attr="to_period"),
                    args=[ast.Constant(value="M" | "W" as unit)],
                ):
                    return ast.Call(
                        ast.Attribute(times, "floor"), [ast.Constant({"M": "MS"}.get(unit, unit))], []
                    )
        case ast.Call(
            func=ast.Attribute(
                value=ast.Call(
                    func=ast.Attribute(value=subject, attr="rolling_mean" | "rolling_sum" as method),
                    args=given,
                ) as rolling,
                attr="over",
            ),
            args=by,
        ):
            names = {"window_size": "window", "min_samples": "min_periods"}
            words = {names.get(word.arg or "", word.arg): word.value for word in rolling.keywords}
            length = [*given, *([words.pop("window")] if "window" in words else [])]
            groups = ast.Call(ast.Attribute(subject, "groupby"), by, [])
            more = [ast.keyword(name, each) for name, each in words.items()]
            last = ast.Call(ast.Attribute(groups, "rolling"), length, more)
            return one_spelling(ast.Call(ast.Attribute(last, method.removeprefix("rolling_")), [], []))
        case ast.Call(
            func=ast.Attribute(value=ast.Call(func=ast.Attribute(attr="fill_null")) as filled, attr="over"),
            args=by,
        ):
            return ast.Call(ast.Attribute(one_spelling(filled), "over"), by, value.keywords)
        case ast.Call(
            func=ast.Attribute(value=subject, attr="fill_null" | "fillna"),
            args=[],
            keywords=[ast.keyword(arg="strategy" | "method", value=ast.Constant(value=str(strategy)))],
        ):
            return _filled(subject, strategy)
        case ast.Call(func=ast.Attribute(value=tests, attr="otherwise"), args=[last]):
            return _first_of(tests, _named(last))
        case ast.Call(func=ast.Attribute(value=ast.Call(func=ast.Attribute(attr="when")), attr="then")):
            return _first_of(value, ast.Constant(None))
        case ast.Call(
            func=ast.Attribute(value=subject, attr="where" | "mask" as method), args=[test, *other]
        ) if len(other) < 2:
            parts = [subject, *other, ast.Constant(None)][:2]
            return _where(test, *(parts if method == "where" else reversed(parts)))
    return value


def _deviation(subject: ast.expr, window: int) -> ast.expr:
    """The standard deviation of the last rows, of the sums of their values and of the squares."""
    total = f"x.rolling({window}).sum()"
    spread = f"(x * x).rolling({window}).sum() * {window} - {total} * {total}"
    written = ast.parse(f"(({spread}) / {window * (window - 1)}).sqrt()", mode="eval").body
    found: ast.expr = Replaced(ast.Name("x"), subject).visit(written)
    return found


def unstacked(call: ast.Call) -> ast.Call:
    """A pivot table as groups whose last key becomes columns, but for one of sums or numbers of rows that has 0 where
    there are none.
    """
    match call:
        case ast.Call(
            func=ast.Attribute(value=ast.Name(id="pd" | "pandas"), attr="crosstab"),
            args=[
                ast.Attribute(value=frame, attr=rows)
                | ast.Subscript(value=frame, slice=ast.Constant(value=rows)),
                ast.Attribute(attr=columns) | ast.Subscript(slice=ast.Constant(value=columns)),
            ],
            keywords=[ast.keyword(arg="normalize", value=ast.Constant(value=whole))],
        ):
            shares: list[ast.expr] = [ast.Constant(each) for each in (rows, columns, whole)]
            return ast.Call(
                ast.Attribute(ast.Call(ast.Attribute(frame, SHARES), shares, []), "unstack"), [], []
            )
        case ast.Call(
            func=ast.Attribute(value=ast.Name(id="pd" | "pandas"), attr="pivot_table" as method),
            args=[frame, *given],
        ):
            pass
        case ast.Call(func=ast.Attribute(value=frame, attr="pivot_table" | "pivot" as method), args=given):
            pass
        case _:
            return call
    words = dict(zip(("values", "index", "columns", "aggfunc"), given, strict=False))
    words |= {str(word.arg): word.value for word in call.keywords}
    default = ast.Constant("mean" if method == "pivot_table" else "")  # else each cell has one row
    function = words.get("aggfunc", words.get("aggregate_function", default))
    across = words.get("columns", words.get("on"))
    match words.get("index"), across, words.get("values"):
        case (ast.Constant() | ast.List()) as index, ast.Constant(), ast.Constant() as values if _text(
            function
        ) not in ("", *(("sum", "count", "size", "len") if "fill_value" in words else ())):
            assert isinstance(across, ast.Constant)
            keys = ast.List([*(index.elts if isinstance(index, ast.List) else [index]), across])
            groups = ast.Subscript(ast.Call(ast.Attribute(frame, "groupby"), [keys], []), values)
            taken = ast.Call(ast.Attribute(groups, _text(function)), [], [])
            return ast.Call(ast.Attribute(taken, "unstack"), [], [])
    return call


def _places(subject: ast.expr) -> ast.expr:
    """The number of each row from 1 on, of groups among the rows of its own."""
    match subject:
        case ast.Call(func=ast.Attribute(attr="groupby")):
            return ast.BinOp(ast.Call(ast.Attribute(subject, "cumcount"), [], []), ast.Add(), ast.Constant(1))
        case ast.Attribute(value=ast.Call() as groups) | ast.Subscript(value=ast.Call() as groups) if _keys(
            subject
        ):
            return ast.BinOp(ast.Call(ast.Attribute(groups, "cumcount"), [], []), ast.Add(), ast.Constant(1))
    return ast.Call(ast.Attribute(ast.Constant(1), "cumsum"), [], [])


class _OfGroups(ast.NodeTransformer):
    """What a function makes of each group, as a calculation with columns: `s / s.sum()`."""

    def __init__(self, name: str, groups: ast.expr) -> None:
        self._name = name
        self._groups = groups

    def visit_Call(self, node: ast.Call) -> ast.AST:
        match node:
            case ast.Call(
                func=ast.Attribute(value=ast.Call(func=ast.Attribute(attr=first)), attr=second)
            ) if {first, second} <= {*_IN_ORDER}:
                # Both look at the rows of a group, as polars says of a whole expression.
                column = Replaced(ast.Name(self._name, ast.Load()), _ungrouped(self._groups)).visit(node)
                return ast.Call(ast.Attribute(column, "over"), _keys(self._groups), [])
            case ast.Call(
                func=ast.Attribute(value=ast.Call(func=ast.Attribute(attr="rolling" | "expanding")))
            ):
                return self._windows(node)
            case ast.Call(func=ast.Attribute(value=ast.Name(id=name), attr=method), args=[], keywords=[]) if (
                name == self._name
            ):
                return one_spelling(
                    ast.Call(ast.Attribute(self._groups, "transform"), [ast.Constant(method)], [])
                )
        return self.generic_visit(node)

    def _windows(self, node: ast.Call) -> ast.expr:
        """Totals of windows; those of rows before are as many rows before those of the rows themselves."""
        window = node.func.value  # type: ignore[attr-defined]
        match window.func.value:
            case ast.Call(func=ast.Attribute(value=ast.Name(), attr="shift") as shift, args=rows):
                window.func.value = self._groups
                return ast.Call(
                    ast.Attribute(ast.Call(ast.Attribute(one_spelling(node), shift.attr), rows, []), "over"),
                    _keys(self._groups),
                    [],
                )
        window.func.value = self._groups
        return one_spelling(node)

    def visit_Name(self, node: ast.Name) -> ast.expr:
        return _ungrouped(self._groups) if node.id == self._name else node


def _beyond(value: ast.expr, other: ast.expr) -> ast.expr:
    """By which part of another value one is above it."""
    return ast.BinOp(ast.BinOp(value, ast.Div(), other), ast.Sub(), ast.Constant(1))


def _ungrouped(column: ast.expr) -> ast.expr:
    """The column of the frame that a column of its groups is."""
    match column:
        case ast.Attribute(value=ast.Call(func=ast.Attribute(value=frame, attr="groupby")), attr=name):
            return ast.Attribute(frame, name)
        case ast.Subscript(value=ast.Call(func=ast.Attribute(value=frame, attr="groupby")), slice=name):
            return ast.Subscript(frame, name)
    return column


def _keys(column: ast.expr) -> list[ast.expr]:
    """The keys of the groups that a column is of."""
    match column:
        case ast.Attribute(value=ast.Call(args=by)) | ast.Subscript(value=ast.Call(args=by)):
            return by
    return []


def _text(value: ast.expr) -> str:
    return str(value.value) if isinstance(value, ast.Constant) else ""


def opposite(test: ast.expr) -> ast.expr:
    """The test that holds where another one does not, if there is a value.

    Raises:
        UnclearError: it has no opposite that is as short.
    """
    match one_spelling(test):
        case ast.UnaryOp(op=ast.Invert(), operand=operand):
            return operand
        case ast.Compare(left=left, ops=[op], comparators=right) if type(op) in _OPPOSITES:
            return ast.Compare(left, [_OPPOSITES[type(op)]()], right)
        case ast.Call(func=ast.Attribute(value=subject, attr="notna" | "notnull" | "is_not_null")):
            return ast.Call(ast.Attribute(subject, "isna"), [], [])
    raise UnclearError


def _filled(subject: ast.expr, strategy: str) -> ast.Call:
    """Nulls filled by a strategy that has a name."""
    if strategy in _FILLED_ALONG:
        return ast.Call(ast.Attribute(subject, _FILLED_ALONG[strategy]), [], [])
    constant = {"zero": 0, "one": 1}.get(strategy)
    filling = (
        ast.Call(ast.Attribute(subject, strategy), [], []) if constant is None else ast.Constant(constant)
    )
    return ast.Call(ast.Attribute(subject, "fill_null"), [filling], [])


def _first_of(tests: ast.expr, last: ast.expr) -> ast.expr:
    """`when(test).then(value)` of polars, one or several after each other, as pandas nests them."""
    match tests:
        case ast.Call(
            func=ast.Attribute(
                value=ast.Call(func=ast.Attribute(value=before, attr="when"), args=[test]), attr="then"
            ),
            args=[value],
        ):
            return _first_of(before, _where(test, _named(value), last))
    return last


def _named(value: ast.expr) -> ast.expr:
    """What polars takes for a value: a text is a column's name."""
    match value:
        case ast.Constant(value=str()):
            return ast.Call(ast.Name("col", ast.Load()), [value], [])
    return value
