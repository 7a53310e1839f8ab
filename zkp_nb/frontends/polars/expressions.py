"""The stand-in for an expression: a function from a frame to named columns."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from functools import partial
from typing import Any, Final

from zkp_nb.formats.plan.conditions import is_check
from zkp_nb.formats.plan.expressions import Unsupported, call
from zkp_nb.frontends.pandas import arithmetic as a
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.cols import Col
from zkp_nb.frontends.pandas.scalars import Scalar
from zkp_nb.frontends.pandas.values import Values, by_cases, invoked
from zkp_nb.frontends.polars import compound_cells, dtypes, elementwise, namespaces, nans, sequences
from zkp_nb.frontends.polars.values import Scope, Series, Value, combined, masked, sort_keys
from zkp_nb.frontends.symbolic import Symbolic, Unknown, ignore
from zkp_nb.util.lazy_polars import pl
from zkp_nb.util.reason_kinds import unsupported_call, unsupported_name

_NAMESPACES: Final[dict[str, Mapping[str, Callable[..., Col]]]] = {
    "str": namespaces.STR | compound_cells.STR,
    "dt": namespaces.DT,
    "list": compound_cells.LIST,
    "struct": compound_cells.STRUCT,
}


class Expr(Symbolic):
    """What it does not support gives an opaque column, so that the other columns of a frame are still proven."""

    def __init__(self, evaluate: Callable[[Scope], list[Value]]) -> None:
        self.evaluate = evaluate

    def __getattr__(self, name: str) -> Any:
        if name.startswith("_"):
            raise AttributeError(name)
        if name in ("str", "dt", "list", "arr", "struct", "cat", "bin"):
            return _Namespace(self, name, _NAMESPACES.get(name, {}))
        if name in sequences.METHODS:
            return partial(self.sequential, name, sequences.METHODS[name])
        return partial(self.applied, name, elementwise.METHODS.get(name))

    def __hash__(self) -> int:
        return id(self)

    def each(self, name: str, function: Callable[..., Value], *operands: Any) -> Expr:
        """A function of the scope and of one value of itself and of each operand."""

        def evaluate(scope: Scope) -> list[Value]:
            found = []
            for values in _broadcast(
                [self.evaluate(scope), *(operand(it).evaluate(scope) for it in operands)]
            ):
                try:
                    found.append(function(scope, *values))
                except (Unsupported, TypeError, ValueError, LookupError, AttributeError) as error:
                    reason = error.what if isinstance(error, Unsupported) else unsupported_call(f"`{name}`")
                    found.append(Value.of(values[0].name, c.opaque(reason)))
            return found

        return Expr(evaluate)

    def applied(self, name: str, function: Callable[..., Col] | None, /, *args: Any, **options: Any) -> Expr:
        """An elementwise method. Arguments that are expressions arrive as columns."""
        operands, call = _separated(name, function, args, options)
        return self.each(name, lambda _, *values: combined(call, values), *operands)

    def sequential(self, name: str, function: Callable[..., Value], /, *args: Any, **options: Any) -> Expr:
        """A method that reads many rows."""
        operands, call = _separated(name, function, args, options)
        if name == "fill_null" and operands:
            if isinstance(operands[0], Scalar):  # polars raises for None.
                operands[0] = operands[0].each(c.require_present, ValueError)
            return self.applied(name, nans.fill_null, *operands)
        return self.each(
            name, lambda scope, own, *others: call(Series(scope, own), *(it.col for it in others)), *operands
        )

    def alias(self, name: str) -> Expr:
        return self.name.map(lambda _: name)

    @property
    def name(self) -> _Names:
        return _Names(self)

    def pipe(self, function: Callable[..., Any], *args: Any, **options: Any) -> Any:
        return function(self, *args, **options)

    def exclude(self, *columns: Any) -> Expr:
        def evaluate(scope: Scope) -> list[Value]:
            dropped = evaluated(replace(scope, columns=_Lenient(scope.columns)), columns)
            names = {each.name for each in dropped}
            kept = [each for each in self.evaluate(scope) if each.name not in names]
            return [replace(each, col=keep_type_conditions(scope, dropped, each.col)) for each in kept]

        return Expr(evaluate)

    def over(self, *keys: Any, partition_by: Any = None, order_by: Any = None, **order: Any) -> Expr:
        def evaluate(scope: Scope) -> list[Value]:
            by = evaluated(scope, [*keys, *([] if partition_by is None else [partition_by])])
            inner = replace(scope, partition=(*scope.partition, *(each.in_rows().expr for each in by)))
            if order_by is not None:
                ordering = sort_keys((each.in_rows() for each in evaluated(scope, [order_by])), **order)
                inner = replace(inner, rows=scope.rows.sort(ordering))
            elif order:
                return [
                    Value(each.name, c.opaque("This form of `over` is not supported."))
                    for each in self.evaluate(scope)
                ]
            return [Value(each.name, each.in_rows()) for each in self.evaluate(inner)]

        return Expr(evaluate)

    def filter(self, *predicates: Any, **constraints: Any) -> Expr:
        return self.each(
            "filter", lambda scope, own: Series(scope, own).kept(condition(scope, predicates, constraints))
        )

    def sort_by(self, *by: Any, descending: Any = False, nulls_last: Any = False, **options: Any) -> Expr:
        ignore(options, "multithreaded maintain_order")

        def ordered(scope: Scope, own: Value) -> Value:
            keys = [each.col for each in evaluated(scope, by)]
            return sequences.sorted_by(Series(scope, own), keys, descending, nulls_last)

        return self.each("sort_by", ordered)

    def has_nulls(self) -> Any:
        return self.is_null().any()

    def max_by(self, by: Any) -> Any:
        return self.sort_by(by, descending=True, nulls_last=True).first()

    def min_by(self, by: Any) -> Any:
        return self.sort_by(by, nulls_last=True).first()

    def is_between(self, lower_bound: Any, upper_bound: Any, closed: str = "both") -> Expr:
        return self.applied(
            "is_between", elementwise.between, parsed(lower_bound), parsed(upper_bound), closed
        )

    def is_in(self, other: Any, *, nulls_equal: bool = False) -> Expr:
        if not isinstance(other, Symbolic) or isinstance(other, Unknown):
            return self.applied("is_in", elementwise.is_in, other, nulls_equal=nulls_equal)
        rows, wanted = (other.rows, other.col) if isinstance(other, Values) else other.as_column()
        keys = rows.group([wanted.expr])

        def test(col: Col) -> Col:
            found = Col(
                keys.lookup(c.constant(True).expr, keys.key, [col.expr], nulls_match=nulls_equal), "bool"
            )
            if nulls_equal:
                return c.not_null(found)
            return c.case([(c.not_null(col), c.not_null(found))], c.constant(None))

        return self.applied("is_in", test)

    def map_elements(self, function: Any, return_dtype: Any = None, *, skip_nulls: bool = True) -> Expr:
        def mapped(col: Col) -> Col:
            argument = Scalar(
                replace(col, masked=False, is_python=True, nullable=col.nullable and not skip_nulls)
            )
            (found,), _ = by_cases(lambda: invoked(function, argument), lambda result: [c.constant(result)])
            if return_dtype is not None and dtypes.kind_of(dtypes.resolved(return_dtype)) == "float":
                found = replace(c.number(found), kind="float")
            else:
                found = dtypes.require_whole(found)
            return c.case([(c.not_null(col), found)], c.constant(None)) if skip_nulls else found

        return self.applied("map_elements", mapped)

    def __neg__(self) -> Expr:
        return self.applied("-", a.negative)

    def __invert__(self) -> Expr:
        return self.applied("~", a.invert)

    def __abs__(self) -> Expr:
        return self.applied("abs", a.UNARY["abs"])

    def __pos__(self) -> Expr:
        return self


def _add_operators(name: str, function: Callable[[Col, Col], Col]) -> None:
    setattr(Expr, f"__{name}__", lambda self, other: self.applied(name, function, operand(other)))
    setattr(Expr, f"__r{name}__", lambda self, other: operand(other).applied(name, function, self))


for _name, _function in elementwise.BINARY.items():
    _add_operators(_name, _function)


class _Lenient(dict[str, Col]):
    def __missing__(self, _: str) -> Col:
        return c.constant(None)


class _Namespace(Symbolic):
    def __init__(self, expr: Expr, name: str, methods: Mapping[str, Callable[..., Col]], *bound: Any) -> None:
        self._expr, self._name, self._methods, self._bound = expr, name, methods, bound

    @property
    def _stands_for(self) -> str:
        title = {"str": "String", "dt": "DateTime", "list": "List", "struct": "Struct"}.get(self._name)
        return f"polars.expr.{title.lower()}:Expr{title}NameSpace" if title else ""

    def __getattr__(self, name: str) -> Any:
        if name.startswith("_"):
            raise AttributeError(name)
        if (self._name, name) == ("str", "split"):
            return partial(_Parts, self._expr)
        return partial(self._expr.applied, f"{self._name}.{name}", self._methods.get(name), *self._bound)


class _Parts(Expr):
    """The lists that `str.split` gives."""

    def __init__(self, expr: Expr, by: str) -> None:
        super().__init__(expr.applied("str.split", compound_cells.split, by).evaluate)
        self.list = _Namespace(expr, "list", compound_cells.AFTER_SPLIT, by)


class _Names(Symbolic):
    def __init__(self, expr: Expr) -> None:
        self._expr = expr

    def map(self, function: Callable[[str], str]) -> Expr:
        return Expr(lambda scope: [replace(it, name=function(it.name)) for it in self._expr.evaluate(scope)])

    def prefix(self, prefix: str) -> Expr:
        return self.map(lambda name: prefix + name)

    def suffix(self, suffix: str) -> Expr:
        return self.map(lambda name: name + suffix)

    def to_lowercase(self) -> Expr:
        return self.map(str.lower)

    def to_uppercase(self) -> Expr:
        return self.map(str.upper)

    def keep(self) -> Expr:
        return self._expr


def _separated(
    name: str, function: Callable[..., Any] | None, args: Sequence[Any], options: Mapping[str, Any]
) -> tuple[list[Any], Callable[..., Any]]:
    """The arguments that are stand-ins, and the function of the subject and of their columns."""
    given: dict[Any, Any] = {**dict(enumerate(args)), **options}
    # The expression is evaluated later, and the code may change a list until then.
    given |= {key: value.copy() for key, value in given.items() if isinstance(value, list | set | dict)}
    places = [key for key, each in given.items() if isinstance(each, Symbolic)]

    def call(subject: Any, *cols: Col) -> Any:
        if function is None:
            raise Unsupported(unsupported_name(name))
        if unknown := next((each.reason for each in given.values() if isinstance(each, Unknown)), None):
            raise Unsupported(unknown)
        filled = given | dict(zip(places, cols, strict=True))
        return function(
            subject, *(filled[at] for at in range(len(args))), **{key: filled[key] for key in options}
        )

    call.__name__ = name
    return [given[key] for key in places], call


def _broadcast(outputs: Sequence[list[Value]]) -> Iterable[tuple[Value, ...]]:
    """Expressions with one output are repeated for those with several."""
    width = next((len(each) for each in outputs if len(each) != 1), 1)
    return zip(*(each * width if len(each) == 1 else each for each in outputs), strict=True)


def selection(selector: Any) -> Expr:
    """The columns that a name, a type or a real selector picks."""

    def evaluate(scope: Scope) -> list[Value]:
        if isinstance(selector, str) and selector != "*" and not selector.startswith("^"):
            return [Value(selector, scope.columns[selector])]
        real, cols = selector if isinstance(selector, pl.Expr) else pl.col(selector), scope.columns
        names = scope.expanded(real)
        scope.note_selection(real)
        # A fraction in the real data would move a column of integers into the selection, or out of it.
        widened = [name for name, col in cols.items() if col.kind == "int" and col.whole_if]
        if not widened or not (moved := sorted({*names} ^ {*scope.expanded(real, widened)})):
            return [Value(name, cols[name]) for name in names]
        if not names:
            raise Unsupported("The data decide which columns have this type.", todo="Name the columns.")
        return [Value(name, dtypes.require_whole(cols[name], *(cols[it] for it in moved))) for name in names]

    return Expr(evaluate)


def keep_type_conditions(scope: Scope, selected: Iterable[Value], col: Col) -> Col:
    """A column with the conditions of a `selection` of which only the names are used."""
    for value in selected:
        if is_check(check := value.col.expr) and check != scope.columns[value.name].expr:
            return replace(col, expr=call("checked", check.args[0], col.expr))
    return col


def operand(value: Any) -> Expr:
    """An expression, a series or a constant as an expression. A string is a constant."""
    if isinstance(value, Expr):
        return value
    if hasattr(type(value), "as_expr"):
        found: Expr = value.as_expr()
        return found
    return Expr(lambda _: [Value.of("literal", c.guarded(c.constant, value))])


def parsed(value: Any) -> Expr:
    """The same, where a string or a data type names columns."""
    return selection(value) if isinstance(value, str | pl.DataType | type(pl.Int64)) else operand(value)


def flattened(inputs: Iterable[Any]) -> list[Any]:
    """Arguments that may also be given as lists."""
    return [
        it for each in inputs for it in (each if isinstance(each, list | tuple | set | Iterator) else [each])
    ]


def evaluated(scope: Scope, inputs: Iterable[Any], named: Mapping[str, Any] | None = None) -> list[Value]:
    """The columns of the arguments of `select`."""
    exprs = [
        *map(parsed, flattened(inputs)),
        *(parsed(each).alias(name) for name, each in (named or {}).items()),
    ]
    return [value for each in exprs for value in each.evaluate(scope)]


def condition(scope: Scope, predicates: Iterable[Any], constraints: Mapping[str, Any]) -> Col:
    """The conjunction of the arguments of `filter`."""
    equalities = [selection(name) == each for name, each in constraints.items()]
    return c.logic("and", (masked(each.in_rows()) for each in evaluated(scope, [*predicates, *equalities])))
