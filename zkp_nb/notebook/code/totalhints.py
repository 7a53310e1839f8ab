"""What code says about totals: which function it took, of which column, under which name.

`g.agg(total=("price", "sum"))`, `g.max()`, `pl.len().alias("n")`, `pivot_table(..., aggfunc="sum")`. Keys are found
from the data; see hints.py for what hints are.
"""

from __future__ import annotations

import ast
from collections.abc import Iterator
from typing import Final

from zkp_nb.notebook.code.aggregates import FUNCTIONS
from zkp_nb.notebook.code.spelling import UnclearError, literal
from zkp_nb.statements.groups.aggregates import Function
from zkp_nb.statements.inference.totals import Total

_FUNCTIONS: Final[dict[str, Function]] = {**FUNCTIONS, "value_counts": "size"}

_PIVOTED: Final = {
    "pivot_table": ("values", "index", "columns", "aggfunc"),
    "crosstab": ("index", "columns", "values"),
    "pivot": (),
}
"""Arguments by their place."""


def read_totals(call: ast.Call) -> tuple[Total, ...]:
    """The totals that a call takes; none where it takes others than statements know, or is no such call."""
    assert isinstance(call.func, ast.Attribute)
    words = {word.arg: word.value for word in call.keywords if word.arg}
    chosen = _chosen(call.func.value)
    try:
        match call.func.attr:
            case "agg" | "aggregate":
                named = [*(("", each) for each in call.args), *words.items()]
                return tuple(total for name, value in named for total in totals_of(value, name, chosen))
            case "apply" if call.args and _is_of_groups(call.func.value):
                return tuple(totals_of(call.args[0], column=chosen))
            case "pivot_table" | "crosstab" | "pivot":
                return tuple(_pivoted(call))
            case method if method in _FUNCTIONS:
                return (Total(_FUNCTIONS[method], chosen, root=method == "std"),)
    except UnclearError:
        pass
    return ()


def _pivoted(call: ast.Call) -> Iterator[Total]:
    """The totals of a pivot table. One without a function has one row for each of its cells mostly, which is their sum.

    Raises:
        UnclearError: they are none that statements know.
    """
    assert isinstance(call.func, ast.Attribute)
    method = call.func.attr
    of_pandas = isinstance(call.func.value, ast.Name) and call.func.value.id in ("pd", "pandas")
    given = call.args[1:] if of_pandas and method == "pivot_table" else call.args
    words = dict(zip(_PIVOTED[method], given, strict=False))
    words |= {word.arg: word.value for word in call.keywords if word.arg}
    across = method != "pivot_table" or "columns" in words
    match words.get("values"):
        case ast.Constant(value=str(column)) | ast.Attribute(attr=column):
            pass
        case ast.Subscript(slice=ast.Constant(value=str(column))):
            pass
        case _:
            column = ""
    function = words.get("aggfunc", words.get("aggregate_function"))
    if function is not None:
        totals = [*totals_of(function, column=column)]
    elif method == "crosstab":
        totals = [Total("size")]
    else:
        totals = [Total("sum" if across else "mean", column)]
    yield from (each._replace(across=across) for each in totals)


def _is_of_groups(value: ast.expr) -> bool:
    """Whether an expression is a frame that was grouped, or columns of one."""
    match value:
        case ast.Call(func=ast.Attribute(attr="groupby" | "group_by")):
            return True
        case ast.Subscript(value=inner) | ast.Attribute(value=inner):
            return _is_of_groups(inner)
    return False


def _chosen(grouped: ast.expr) -> str:
    """The one column of `d.groupby("k")["x"]`; "" where there are several or all."""
    match grouped:
        case (
            ast.Subscript(
                value=ast.Call(func=ast.Attribute(attr="groupby")), slice=ast.Constant(value=str(name))
            )
            | ast.Attribute(value=ast.Call(func=ast.Attribute(attr="groupby")), attr=name)
        ):
            return name
    return ""


def totals_of(value: ast.expr, name: str = "", column: str = "") -> Iterator[Total]:
    """What stands in the place of a function: its name, itself, a pair, several of them, an expression of polars.

    Raises:
        UnclearError: it is none that statements know.
    """
    match value:
        case ast.Constant(value=str(function)) | ast.Name(id=function) | ast.Attribute(attr=function):
            if function not in _FUNCTIONS:
                raise UnclearError
            yield Total(_FUNCTIONS[function], column, name, function == "std")
        case ast.Tuple(elts=[ast.Constant(value=str(given)), function]) if name:
            yield from totals_of(function, name, given)
        case ast.List(elts=several) | ast.Tuple(elts=several):
            for each in several:
                yield from totals_of(each, name, column)
        case ast.Dict(keys=keys, values=values):
            for key, function in zip(keys, values, strict=True):
                yield from totals_of(function, name, str(literal(key)) if key is not None else "")
        case ast.Lambda(args=ast.arguments(args=[ast.arg(arg=group)]), body=body):
            yield from _of_group(body, group, name, column)
        case ast.Call(func=ast.Attribute(attr="NamedAgg"), args=arguments, keywords=words):
            of, taken = [*arguments, *(word.value for word in words)]
            yield from totals_of(taken, name, str(literal(of)))
        case ast.Call(func=ast.Attribute(value=inner, attr="alias"), args=[ast.Constant(value=str(alias))]):
            yield from totals_of(inner, alias, column)
        case ast.Call(func=ast.Attribute(value=ast.Call() as total, attr="round")):
            # To how many digits the data say.
            yield from totals_of(total, name, column)
        case ast.Call(func=ast.Attribute(value=subject, attr="quantile"), args=[ast.Constant(value=0.5), *_]):
            yield from totals_of(ast.Call(ast.Attribute(subject, "median"), [], []), name, column)
        case ast.Call(func=ast.Attribute(value=subject, attr=function), args=arguments):
            # pl.col("x").sum(), or pl.sum("x")
            named = subject.args if isinstance(subject, ast.Call) else arguments
            of_column = literal(named[0]) if named else ""
            yield from totals_of(ast.Name(function), name, of_column if isinstance(of_column, str) else "")
        case _:
            raise UnclearError


def _of_group(value: ast.expr, group: str, name: str, column: str) -> Iterator[Total]:
    """What a function of one group gives: `len(g)`, `g.price.sum()`, or several of them in a `pd.Series`.

    Raises:
        UnclearError: it is no total.
    """
    match value:
        case ast.Call(func=ast.Attribute(attr="Series"), args=[ast.Dict(keys=keys, values=values)]):
            for key, each in zip(keys, values, strict=True):
                yield from _of_group(each, group, str(literal(key)) if key is not None else "", column)
            return
        case ast.Call(func=ast.Attribute(value=ast.Call() as total, attr="round")):
            yield from _of_group(total, group, name, column)
            return
        case ast.Call(func=ast.Attribute(value=of, attr=function), args=[], keywords=[]):
            pass
        case ast.Call(func=ast.Name(id=function), args=[of], keywords=[]):
            pass
        case _:
            raise UnclearError
    match of:
        case ast.Name(id=one) if one == group:
            pass
        case (
            ast.Attribute(value=ast.Name(id=one), attr=column)
            | ast.Subscript(value=ast.Name(id=one), slice=ast.Constant(value=str(column)))
        ) if one == group:
            pass
        case _:
            raise UnclearError
    yield from totals_of(ast.Name(function), name, column)
