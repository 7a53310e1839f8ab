"""What code takes of each group, taken apart: columns that are calculated before, totals, and what is calculated with
these.

`(s > 500).sum()` is a column of flags and its sum, `s.max() - s.min()` two totals and their difference. All of it stays
a syntax tree, in which columns are written as in polars. See hints.py for what hints are.
"""

from __future__ import annotations

import ast
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from fractions import Fraction
from typing import Any, Final, NamedTuple

from zkp_nb.notebook.code.expressions import of_one_column, output_name
from zkp_nb.notebook.code.replacing import Replaced, copied
from zkp_nb.notebook.code.spelling import UnclearError, column_node, literal
from zkp_nb.statements.groups.aggregates import Function
from zkp_nb.statements.inference.totals import Total

FUNCTIONS: Final[dict[str, Function]] = {
    "sum": "sum",
    "count": "count",
    "mean": "mean",
    "median": "median",
    "min": "min",
    "max": "max",
    "var": "var",
    "std": "var",
    "size": "size",
    "len": "size",
}
"""Of one column, as pandas and polars call them."""

_DIFFERENT: Final = ("nunique", "n_unique")
_ENDS: Final = ("first", "last")
_ROUNDED: Final = ("round", "cast", "astype")
"""Methods after which a total is the same, but for its digits and type, which the data tell."""

_PART: Final = ", part "
"""Between the name of a result and the number of a column that it is calculated of."""

Calculated = tuple[str, ast.expr]
"""The name of a column, and what stands in it."""


@dataclass
class Aggregates:
    """What groups give.

    Attributes:
        results: their names.
        before: columns that are calculated in each row.
        totals: of these and others, all with names: those of results, or of what these are calculated of.
        different: columns of which each group's different values are counted, by the names of the numbers.
        ends: columns of which the first or last value is taken, by the names of the results: name, column, which.
        after: what results are calculated of totals, by their names.
    """

    results: list[str] = field(default_factory=list)
    before: list[Calculated] = field(default_factory=list)
    totals: list[Total] = field(default_factory=list)
    different: list[tuple[str, str]] = field(default_factory=list)
    ends: list[tuple[str, str, str]] = field(default_factory=list)
    after: dict[str, ast.expr] = field(default_factory=dict)

    @property
    def plain(self) -> bool:
        """Whether they are nothing but totals of columns that have a name of their own."""
        quantiles = any(isinstance(each.function, Fraction) for each in self.totals)
        return not (self.before or self.different or self.ends or self.after or quantiles)

    @property
    def adds_up(self) -> bool:
        """Whether they are sums and numbers alone."""
        return self.plain and {each.function for each in self.totals} <= {"sum", "count", "size"}

    def rename(self, names: Mapping[str, str]) -> None:
        """Gives results other names, by their old ones, and with them what they are calculated of."""
        found = {name: names.get(name, name) for name in self.results}

        def new(name: str) -> str:
            result, comma, part = name.partition(_PART)
            return found[result] + comma + part

        held = [
            *(each.name for each in self.totals),
            *(name for name, *_ in (*self.different, *self.ends)),
        ]
        self.results = [*found.values()]
        self.totals = [each._replace(name=new(each.name)) for each in self.totals]
        self.different = [(new(name), column) for name, column in self.different]
        self.ends = [(new(name), column, which) for name, column, which in self.ends]
        self.after = {found[name]: value for name, value in self.after.items()}
        for old in held:
            column = Replaced(column_node(old), column_node(new(old)))
            self.after = {name: column.visit(value) for name, value in self.after.items()}

    def calculate(self, change: Callable[[ast.expr], ast.expr]) -> None:
        """Changes every result."""
        self.after = {name: change(self.after.get(name, column_node(name))) for name in self.results}


def taken_apart(outputs: Sequence[Calculated]) -> Aggregates:
    """What makes these results of groups.

    Raises:
        UnclearError: they are no totals, or none that statements know.
    """
    taken = Aggregates()
    known = {name for _, value in outputs for name in _columns(value)}
    for name, value in outputs:
        parts = _Parts(name, taken, known)
        made: ast.expr = parts.visit(_bare(value))
        if not parts.names or not {*_columns(made)} <= {*parts.names}:
            raise UnclearError
        if ast.dump(made) != ast.dump(column_node(name)):
            taken.after[name] = made
        taken.results.append(name)
    if not taken.results:
        raise UnclearError
    return taken


def _bare(value: ast.expr) -> ast.expr:
    """A total without what only changes its digits."""
    match value:
        case (
            ast.Call(func=ast.Attribute(value=ast.Call() as inner, attr=method))
            | ast.Call(func=ast.Name(id=method), args=[ast.Call() as inner, *_])
        ) if method in _ROUNDED and _total(_bare(inner)) is not None:
            return _bare(inner)
    return value


class _Total(NamedTuple):
    """A total as code writes it: the function or quantile that it takes, of what; of nothing where rows are counted."""

    function: str | Fraction
    of: ast.expr | None


def _total(node: ast.expr) -> _Total | None:
    match node:
        case ast.Call(func=ast.Name(id="len"), args=[of]):
            return _counted(of)
        case ast.Call(func=ast.Attribute(value=ast.Name(), attr="len" | "count"), args=[]):
            return _Total("size", None)
        case ast.Call(func=ast.Attribute(value=ast.Name(), attr=method), args=[of]) if method in (
            *FUNCTIONS,
            *_DIFFERENT,
        ):
            # `np.sum(d.x)`, or `pl.sum("x")`
            named = literal(of)
            return _Total(method, column_node(named) if isinstance(named, str) else of)
        case ast.Call(
            func=ast.Attribute(value=ast.Name(), attr="quantile" | "percentile" as method), args=[of, share]
        ):
            return _Total(_quantile(share, 100 if method == "percentile" else 1), of)
        case ast.Call(func=ast.Attribute(value=of, attr="quantile"), args=given, keywords=words) if {
            word.arg for word in words
        } <= {"q", "interpolation"}:
            shares = [*given, *(word.value for word in words if word.arg == "q"), ast.Constant(0.5)]
            return _Total(_quantile(shares[0]), of)
        case (
            ast.Call(func=ast.Attribute(value=of, attr="size" | "len")) | ast.Attribute(value=of, attr="size")
        ):
            return _counted(of)
        case ast.Call(
            func=ast.Attribute(
                value=ast.Call(func=ast.Attribute(value=of, attr="drop_nulls")), attr="n_unique"
            )
        ):
            return _Total("n_unique", of)
        case ast.Call(func=ast.Attribute(value=of, attr=method), args=[]) if method in (
            *FUNCTIONS,
            *_DIFFERENT,
            *_ENDS,
        ):
            return _Total(method, of)
        case ast.Subscript(value=ast.Attribute(value=of, attr="iloc"), slice=place) if literal(place) in (
            0,
            -1,
        ):
            return _Total(_ENDS[literal(place)], of)
    return None


def _quantile(share: ast.expr, whole: int = 1) -> str | Fraction:
    """The share of a quantile; half of it is the median."""
    found = literal(share)
    if not isinstance(found, (int, float)):
        raise UnclearError
    part = Fraction(str(found)) / whole
    return "median" if part == Fraction(1, 2) else part


def _counted(rows: ast.expr) -> _Total:
    """A number of rows, all of the group or those that a test chooses."""
    match rows:
        case ast.Subscript(slice=test) | ast.Call(func=ast.Attribute(attr="filter"), args=[test]):
            return _Total("sum", test)
    return _Total("size", None)


class _Parts(ast.NodeTransformer):
    """Puts columns that hold totals in their places, under the name of the result and others made of it."""

    def __init__(self, name: str, taken: Aggregates, known: set[str]) -> None:
        self._name = name
        self._taken = taken
        self._known = known
        self.names: list[str] = []

    def visit(self, node: ast.AST) -> Any:
        total = _total(node) if isinstance(node, ast.expr) else None
        return super().visit(node) if total is None else self._held(total)

    def visit_Call(self, node: ast.Call) -> ast.AST:
        match node:
            case ast.Call(
                func=ast.Attribute(attr="average"),
                args=[value],
                keywords=[ast.keyword(arg="weights", value=weights)],
            ):
                total = _Total("sum", ast.BinOp(value, ast.Mult(), weights))
                return ast.BinOp(self._held(total), ast.Div(), self._held(_Total("sum", weights)))
            case ast.Call(func=ast.Attribute(value=inner, attr="any"), args=[]):
                return ast.Compare(self._held(_Total("sum", inner)), [ast.Gt()], [ast.Constant(0)])
            case ast.Call(func=ast.Attribute(value=inner, attr="all"), args=[]):
                others = _Total("sum", ast.UnaryOp(ast.Invert(), inner))
                return ast.Compare(self._held(others), [ast.Eq()], [ast.Constant(0)])
            case ast.Call(func=ast.Attribute(value=inner, attr="total_seconds"), args=[]):
                return ast.Call(
                    ast.Attribute(ast.Attribute(self.visit(inner), "dt"), "total_seconds"), [], []
                )
        return self.generic_visit(node)

    def visit_Attribute(self, node: ast.Attribute) -> ast.AST:
        if node.attr == "days":  # of one duration, as columns have it in `dt`
            return ast.Attribute(ast.Attribute(self.visit(node.value), "dt"), "days")
        return self.generic_visit(node)

    def _held(self, total: _Total) -> ast.expr:
        at = f"{self._name}{_PART}{len(self.names) + 1}" if self.names else self._name
        self.names.append(at)
        function, of = total
        if of is None:
            self._taken.totals.append(Total("size", "", at))
            return column_node(at)
        column = self._column(at, of)
        if function in _DIFFERENT:
            self._taken.different.append((at, column))
            return column_node(at)
        if function in _ENDS:
            self._taken.ends.append((at, column, str(function)))
            return column_node(at)
        taken = function if isinstance(function, Fraction) else FUNCTIONS[function]
        self._taken.totals.append(Total(taken, column, at, root=function == "std"))
        return (
            ast.Call(ast.Attribute(column_node(at), "sqrt"), [], []) if function == "std" else column_node(at)
        )

    def _column(self, at: str, value: ast.expr) -> str:
        """The column that a total is of; one that is calculated has the total's name, where no other has it."""
        value = _OfRows().visit(value)
        if any(isinstance(each, ast.expr) and _total(each) for each in ast.walk(value)):
            raise UnclearError
        match value:
            case ast.Call(func=ast.Name(id="col"), args=[ast.Constant(value=str(name))]):
                return name
        if not any(_columns(value)):
            raise UnclearError
        name = f"{at}, each" if at in self._known else at
        self._taken.before.append((name, value))
        return name


class _OfRows(ast.NodeTransformer):
    """Writes the values of rows that a test chooses as a column that has no others."""

    def visit_Subscript(self, node: ast.Subscript) -> ast.AST:
        self.generic_visit(node)
        return node if isinstance(node.slice, ast.Constant) else _where(node.slice, node.value)

    def visit_Call(self, node: ast.Call) -> ast.AST:
        self.generic_visit(node)
        match node:
            case ast.Call(func=ast.Attribute(value=column, attr="filter"), args=[test]):
                return _where(test, column)
        return node


def _where(test: ast.expr, value: ast.expr) -> ast.Call:
    return ast.Call(ast.Attribute(ast.Name("np"), "where"), [test, value, ast.Constant(None)], [])


def _columns(value: ast.AST) -> Iterator[str]:
    """The names of the columns in a calculation."""
    for node in ast.walk(value):
        match node:
            case ast.Call(func=ast.Name(id="col"), args=[ast.Constant(value=str(name))]):
                yield name


class _OfGroup(ast.NodeTransformer):
    """Writes the columns of one group, which a function gets as a frame, as columns."""

    def __init__(self, group: str) -> None:
        self._group = group

    def visit_Attribute(self, node: ast.Attribute) -> ast.AST:
        match node.value:
            case ast.Name(id=name) if name == self._group and node.attr not in ("loc", "shape"):
                return column_node(node.attr)
            case ast.Subscript(value=ast.Name(id=name), slice=test) if name == self._group and not isinstance(
                test, ast.Constant
            ):
                return _where(self.visit(test), column_node(node.attr))
        return self.generic_visit(node)

    def visit_Subscript(self, node: ast.Subscript) -> ast.AST:
        match node:
            case ast.Subscript(
                value=ast.Attribute(value=ast.Name(id=name), attr="shape"), slice=ast.Constant(value=0)
            ):
                return ast.Call(ast.Name("len"), [ast.Name(name)], [])
            case ast.Subscript(value=ast.Name(id=name), slice=ast.Constant(value=str(column))) if (
                name == self._group
            ):
                return column_node(column)
            case ast.Subscript(
                value=ast.Attribute(value=ast.Name(id=name), attr="loc"),
                slice=ast.Tuple(elts=[test, ast.Constant(value=str(column))]),
            ) if name == self._group:
                return _where(self.visit(test), column_node(column))
        return self.generic_visit(node)


def beside_rows(value: ast.expr, group: str, groups: ast.expr, key: str) -> ast.expr:
    """What a function calculates of totals of a group, calculated of these totals beside each row.

    Args:
        group: what the function calls the group.
        key: of the groups, one column.
    """

    class Beside(ast.NodeTransformer):
        def visit(self, node: ast.AST) -> Any:
            total = _total(node) if isinstance(node, ast.expr) else None
            match total:
                case None:
                    return super().visit(node)
                case _Total(function=str(function), of=None):
                    column = key
                case _Total(
                    function=str(function),
                    of=ast.Call(func=ast.Name(id="col"), args=[ast.Constant(value=str(column))]),
                ):
                    pass
                case _:
                    raise UnclearError
            chosen = ast.Subscript(groups, ast.Constant(column))
            return ast.Call(ast.Attribute(chosen, "transform"), [ast.Constant(function)], [])

    found: ast.expr = Beside().visit(_OfGroup(group).visit(copied(value)))
    return found


class _Polars(ast.NodeTransformer):
    """Writes `pl.col("x")` and `pl.col.x` as `col("x")`."""

    def visit_Call(self, node: ast.Call) -> ast.AST:
        match node:
            case ast.Call(func=ast.Attribute(attr="col"), args=[ast.Constant(value=str(name))]):
                return column_node(name)
        return self.generic_visit(node)

    def visit_Attribute(self, node: ast.Attribute) -> ast.AST:
        match node:
            case ast.Attribute(value=ast.Name(id="col") | ast.Attribute(attr="col"), attr=name):
                return column_node(name)
        return self.generic_visit(node)


def outputs(
    call: ast.Call, chosen: Sequence[str], decided: Callable[[ast.expr], ast.expr]
) -> Iterator[Calculated]:
    """The results that a method of groups gives, with their names.

    Args:
        chosen: the columns of the groups that the code chose.
        decided: puts functions that the notebook defines in the place of their names.

    Raises:
        UnclearError: the code does not say what they are called, or what they are.
    """
    assert isinstance(call.func, ast.Attribute)
    words = {word.arg: word.value for word in call.keywords if word.arg}
    match call.func.attr, call.args:
        case (("agg" | "aggregate"), [*given]) if "group_by" in ast.unparse(call.func):
            several = (each for one in given for each in (one.elts if isinstance(one, ast.List) else [one]))
            for expression in (one for each in several for one in of_one_column(each)):
                if (name := output_name(expression)) is None:
                    name = "len" if _total(expression) == _Total("size", None) else ""
                yield _named(name), _Polars().visit(_unaliased(expression))
            for name, expression in words.items():
                yield name, _Polars().visit(copied(expression))
        case (("agg" | "aggregate"), []):
            for name, taken in words.items():
                match taken:
                    case ast.Tuple(elts=[ast.Constant(value=str(column)), function]):
                        pass
                    case ast.Call(func=ast.Attribute(attr="NamedAgg"), args=given, keywords=more):
                        first, function = [*given, *(word.value for word in more)]
                        column = str(literal(first))
                    case _:
                        column, function = _only(chosen), taken
                yield name, _of(column, decided(function))
        case (("agg" | "aggregate"), [ast.Dict(keys=keys, values=functions)]):
            for key, function in zip(keys, functions, strict=True):
                column = _named(key and literal(key))
                yield column, _of(column, decided(function))
        case (("agg" | "aggregate"), [ast.List(elts=functions)]):
            for function in functions:
                yield _function_name(function), _of(_only(chosen), decided(function))
        case (("agg" | "aggregate"), [function]):
            yield from ((column, _of(column, decided(function))) for column in chosen)
        case "apply", [function]:
            yield from _applied(decided(function), chosen)
        case ((("size" | "len") as method), given):
            named = [*given, *(word for name, word in words.items() if name == "name")]  # as polars lets it
            name = _named(literal(named[0])) if named else method
            yield name, ast.Call(ast.Name("len"), [ast.Name("group")], [])
        case "describe", []:
            column = _only(chosen)
            for name, method in {
                "count": "count",
                "mean": "mean",
                "std": "std",
                "min": "min",
                "max": "max",
            }.items():
                yield name, ast.Call(ast.Attribute(column_node(column), method), [], [])
            for share in (25, 50, 75):
                quantile = ast.Attribute(column_node(column), "quantile")
                yield f"{share}%", ast.Call(quantile, [ast.Constant(share / 100)], [])
        case method, given if method in (*FUNCTIONS, *_DIFFERENT, "quantile"):
            yield from (
                (column, ast.Call(ast.Attribute(column_node(column), method), given, [])) for column in chosen
            )
        case _:
            raise UnclearError


def _applied(function: ast.expr, chosen: Sequence[str]) -> Iterator[Calculated]:
    """What a function of one group gives: one result, which has no name yet, or several in a `pd.Series`."""
    match function:
        case ast.Lambda(args=ast.arguments(args=[ast.arg(arg=group)]), body=body):
            pass
        case _:
            raise UnclearError
    if len(chosen) == 1:
        yield chosen[0], _of(chosen[0], function)
        return
    match body:
        case ast.Call(func=ast.Attribute(attr="Series"), args=[ast.Dict(keys=keys, values=values)]):
            for key, value in zip(keys, values, strict=True):
                yield _named(key and literal(key)), _OfGroup(group).visit(copied(value))
        case _:
            yield "0", _OfGroup(group).visit(copied(body))


def _of(column: str, function: ast.expr) -> ast.expr:
    """What a function takes of a column, by its name or written out."""
    match function:
        case ast.Lambda(args=ast.arguments(args=[ast.arg(arg=name)]), body=body):
            made: ast.expr = Replaced(ast.Name(name), column_node(column)).visit(copied(body))
            return made
    return ast.Call(ast.Attribute(column_node(column), _function_name(function)), [], [])


def _function_name(function: ast.expr) -> str:
    match function:
        case ast.Constant(value=str(name)) | ast.Name(id=name) | ast.Attribute(attr=name):
            return name
    raise UnclearError


def _unaliased(expression: ast.expr) -> ast.expr:
    match expression:
        case ast.Call(func=ast.Attribute(value=inner, attr="alias")):
            return copied(inner)
    return copied(expression)


def _only(names: Sequence[str]) -> str:
    with suppress(ValueError):
        (name,) = names
        return name
    raise UnclearError


def _named(name: object) -> str:
    if isinstance(name, str) and name:
        return name
    raise UnclearError
